package dev.grapevine.bench.peers;

/** A library with many members in this process, each of which can send a message to all others. */
interface Spreader extends AutoCloseable {
    /** Receives what arrives; members are counted from 0. Called by any thread. */
    interface Arrivals {
        void arrived(int member, byte[] message);
    }

    /** Starts one more member. */
    void add() throws Exception;

    /** How many live members this member sees, itself included. */
    int sees(int member);

    /** Waits until messages reach all members, if a library needs longer for that than for its list of members. */
    default void settle() throws Exception {}

    /** Sends a message to all. Returns when the library lets its sender go on. */
    void publish(int member, byte[] message) throws Exception;

    /** Sends a message to all without waiting for its turn, if the library has such a choice. */
    default void publishAtOnce(int member, byte[] message) throws Exception {
        publish(member, message);
    }

    /** Writes a value that all members have. Returns false if the library replicates no state. */
    default boolean write(int member, byte[] value) throws Exception {
        return false;
    }

    /** Loses this share of all datagrams from now on. Returns false if the benchmark cannot do so with this library. */
    default boolean lose(double share) throws Exception {
        return false;
    }

    /** Ends a member without a good-bye. Returns false if the library cannot do so within a process. */
    boolean kill(int member) throws Exception;

    /** Ends all members; the process ends after that. */
    @Override
    default void close() {}
}
