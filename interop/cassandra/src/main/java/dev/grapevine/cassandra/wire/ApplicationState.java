package dev.grapevine.cassandra.wire;

/** The values that a node publishes, by their numbers ({@code gms/ApplicationState.java}). */
public enum ApplicationState {
    STATUS,
    LOAD,
    SCHEMA,
    DC,
    RACK,
    RELEASE_VERSION,
    REMOVAL_COORDINATOR,
    INTERNAL_IP,
    RPC_ADDRESS,
    PADDING,
    SEVERITY,
    NET_VERSION,
    HOST_ID,
    TOKENS,
    RPC_READY,
    INTERNAL_ADDRESS_AND_PORT,
    NATIVE_ADDRESS_AND_PORT,
    STATUS_WITH_PORT,
    SSTABLE_VERSIONS,
    DISK_USAGE,
    INDEX_STATUS;

    /** The name of a number, also of one that this table does not have. */
    public static String name(int number) {
        ApplicationState[] all = values();
        return number >= 0 && number < all.length ? all[number].name() : "STATE_" + number;
    }
}
