package dev.grapevine.bench.library;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One member of a library under test. An adapter overrides the methods for what its library offers. Each of them opens
 * a feature, so that a member pays only for the features that its workload uses.
 *
 * <p>An adapter has a public constructor that takes the {@link Library} and a {@link Placement}, and starts the member.
 */
public interface Peer {
    /** What {@link #members} returns if the library has no member list. */
    int NO_MEMBER_LIST = -1;

    /** Requests between members, which answer each with its own bytes. */
    interface Rpc {
        /** Sends a request to the member with this index, and waits for the response. */
        byte[] call(int member, byte[] request) throws Exception;
    }

    /** Messages to all members, in the order of each publisher. */
    interface Topic {
        void subscribe(Listener listener) throws Exception;

        /** Sends a message without waiting for the other members. */
        void publish(byte[] message) throws Exception;

        /** Also waits until the local member has accepted the message, if that is how the library slows a publisher. */
        default void publishAndWait(byte[] message) throws Exception {
            publish(message);
        }

        /** Says that the publisher is about to pause. Only plain TCP needs to know. */
        default void flush() throws Exception {}
    }

    /** Receives each message, which starts at {@code offset}. */
    interface Listener {
        void arrived(byte[] bytes, int offset);
    }

    /** A map that every member holds whole, and that is replicated asynchronously. */
    interface ReplicatedMap {
        /** Completes when the local member has the write. A library without an asynchronous put blocks. */
        CompletableFuture<?> put(String key, byte[] value);

        default CompletableFuture<?> put(String key, byte[] value, Duration timeToLive) {
            throw new UnsupportedOperationException();
        }

        default CompletableFuture<?> remove(String key) {
            throw new UnsupportedOperationException();
        }

        byte @Nullable [] get(String key);

        /** Returns the number of entries in this member's own replica. */
        int size();

        /** Returns the number of threads that must call {@link #put} to keep the library busy. */
        default int writers() {
            return 1;
        }

        /** Returns when all members have this write and the earlier ones. */
        default void putEverywhere(String key, byte[] value) {
            throw new UnsupportedOperationException();
        }

        /** Passes on the value of each new key, whoever wrote it. Do not overwrite keys meanwhile. */
        default void onNewKey(Consumer<byte[]> listener) {
            throw new UnsupportedOperationException();
        }

        default void onChange(Runnable listener) {
            throw new UnsupportedOperationException();
        }
    }

    /** Returns the number of live members that this one sees, itself included. */
    default int members() {
        return NO_MEMBER_LIST;
    }

    /** Leaves the cluster gracefully. Only the suite {@code topics} needs it. */
    default void leave() throws Exception {
        throw new UnsupportedOperationException();
    }

    /** Stops without leaving. Returns false if the library cannot do that inside a process. */
    default boolean kill() throws Exception {
        return false;
    }

    /** Starts counting the signs that a member was suspected. Only Grapevine counts them. */
    default LongSupplier suspicions() {
        return () -> 0;
    }

    /** Starts answering requests. Call it once. */
    default Rpc rpc() throws Exception {
        throw new UnsupportedOperationException();
    }

    default Topic topic(String name) {
        throw new UnsupportedOperationException();
    }

    /** For a member that joins late, the entries may arrive before or after this returns. */
    default ReplicatedMap map() {
        throw new UnsupportedOperationException();
    }

    /** Writes these entries to a replicated map of objects, and returns a live view of this member's replica. */
    default Map<String, Profile> profiles(Map<String, Profile> entries) {
        throw new UnsupportedOperationException();
    }

    /** Like {@link #profiles}, for a replicated set. A library that has none uses the keys of a map. */
    default Iterable<String> set(Set<String> elements) {
        throw new UnsupportedOperationException();
    }

    /** Returns a put that waits until the write is fsynced. */
    default BiConsumer<String, byte[]> durablePut() {
        throw new UnsupportedOperationException();
    }

    /** Returns a put that waits until another member has the write too, so that it survives a crash of this one. */
    default BiConsumer<String, byte[]> synchronousPut() {
        throw new UnsupportedOperationException();
    }

    /** Returns an operation that adds one to a replicated counter, and completes as {@link ReplicatedMap#put} does. */
    default Supplier<CompletableFuture<?>> counter(String name) {
        throw new UnsupportedOperationException();
    }

    /** Returns the value of a counter in this member's replica. */
    default long counterValue(String name) {
        throw new UnsupportedOperationException();
    }

    /** Returns an operation that acquires the lock of a name and releases it, and waits for both. */
    default Consumer<String> lockAndUnlock() {
        throw new UnsupportedOperationException();
    }

    /** Returns an operation that waits for the lock of a name, and never releases it. */
    default Consumer<String> lockForGood() {
        throw new UnsupportedOperationException();
    }

    /** Returns an operation that asks for one of a key's 100 permits a second. */
    default Consumer<String> takePermit() {
        throw new UnsupportedOperationException();
    }
}
