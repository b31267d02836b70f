package dev.grapevine.bench.peers;

/** A cluster of one library in this process, whose members can broadcast. */
interface BroadcastCluster extends AutoCloseable {
    /** Receives delivered messages by member index, on any thread. */
    interface Deliveries {
        void arrived(int member, byte[] message);
    }

    /** Starts one more member. */
    void add() throws Exception;

    /** Returns the number of live members that this member sees, including itself. */
    int liveMembers(int member);

    /** Waits until broadcasts reach all members, for libraries in which that lags behind the membership. */
    default void settle() throws Exception {}

    /** Broadcasts a message, honoring the library's backpressure. */
    void publish(int member, byte[] message) throws Exception;

    /** Broadcasts a message without waiting, if the library supports that. */
    default void publishAsync(int member, byte[] message) throws Exception {
        publish(member, message);
    }

    /** Writes a replicated value. Returns false if the library has no replicated state. */
    default boolean write(int member, byte[] value) throws Exception {
        return false;
    }

    /** Drops this fraction of UDP packets from now on. Returns false if that is not possible with this library. */
    default boolean setLoss(double share) throws Exception {
        return false;
    }

    /** Stops a member without a graceful leave. Returns false if the library cannot do so in-process. */
    boolean kill(int member) throws Exception;

    /** Stops all members; the process exits afterwards. */
    @Override
    default void close() {}
}
