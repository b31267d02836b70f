package dev.grapevine.bench.flow;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One member of the library under test. It implements the methods of the benchmarks that it takes part in. */
interface Peer {
    /** What {@link #members} returns if the library has no member list. */
    int NO_MEMBER_LIST = -1;

    /** Receives each message, which starts at {@code offset}. */
    interface Listener {
        void arrived(byte[] bytes, int offset);
    }

    /** Returns the number of members that this one sees, itself included. */
    int members();

    /** Leaves the cluster gracefully. */
    void leave() throws Exception;

    /** Returns how many signs of a suspected member this one has seen. Only Grapevine counts them. */
    default long suspicions() {
        return 0;
    }

    // ---- topics

    default void subscribe(Listener listener) throws Exception {
        throw new UnsupportedOperationException();
    }

    /** Sends to all members, without waiting for them. */
    default void publish(byte[] message) throws Exception {
        throw new UnsupportedOperationException();
    }

    /** Says that the publisher is about to pause. Only plain TCP needs to know. */
    default void flush() throws Exception {}

    // ---- state

    /** Opens the map. For a new member, the state may arrive before or after this returns. */
    default void openMap() {}

    /** Returns the number of threads that must call {@link #put} to keep the library busy. */
    default int writers() {
        return 1;
    }

    /** Writes an entry. Blocks only while too many writes of this thread are unfinished. */
    default void put(String key, byte[] value) {
        throw new UnsupportedOperationException();
    }

    default byte @Nullable [] get(String key) {
        throw new UnsupportedOperationException();
    }

    /** Returns the number of entries in this member's own replica. */
    default int entries() {
        throw new UnsupportedOperationException();
    }

    /** Returns a list of hosts for JGroups' discovery by TCP. */
    static String hosts(int firstPort, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "127.0.0.1[" + (firstPort + 10 * i) + "]")
                .collect(Collectors.joining(","));
    }
}
