package dev.grapevine.cassandra;

/** The application states that a node publishes; the ordinal is the wire value ({@code gms/ApplicationState.java}). */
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

    /** Returns the name of a state, or a placeholder for an unknown ordinal. */
    public static String name(int number) {
        ApplicationState[] all = values();
        return number >= 0 && number < all.length ? all[number].name() : "STATE_" + number;
    }
}
