package dev.grapevine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Eventually consistent state that is fully replicated to every member: CRDTs that any node may write, and per-node
 * state that only its owner writes. Reads and writes are local and stay available during a partition; replicas converge
 * by anti-entropy. A collection exists as soon as it is named. Its {@link Codec} is a view of the stored bytes: a read
 * gets what they decode to, also on the node that wrote them. That is a new copy, unless the codec's values are {@linkplain
 * Codec#isImmutable immutable}.
 *
 * <pre>{@code
 * node.state().lwwMap("config", Codec.STRING).put("mode", "blue").join().replicatedToAll().join();
 * }</pre>
 *
 * <p><b>Writes</b> are accepted on the caller's thread, and their futures are usually complete at once. Writes of one key that
 * follow each other faster than the node takes them are coalesced, so listeners may see only the last. A write waits while
 * other members cannot keep up. A value has at most 4 MiB; beyond that the future fails as {@code TOO_LARGE}.
 *
 * <p><b>Reads</b> run on the caller's thread, never wait for a lock and do not delay the node. They wait for it only right after a write:
 * one of this thread that is unfinished, or one to the same counter or key of a {@link MultiValueMap}.
 * <ul>
 * <li>A read sees every write of this node whose future has completed, and a read in a listener sees that listener's
 *     change, or something later. A write that waits for flow control is not visible yet, even to its writer.
 * <li>A read of one key is atomic, and never returns an older state of it than a read before it did.
 * <li>A read of many keys is <em>weakly consistent</em>, like an iterator of {@link
 *     java.util.concurrent.ConcurrentHashMap}: it has each key as it was at some moment during the call. There are no
 *     transactions over several keys.
 * </ul>
 *
 * <p><b>Views</b>, such as {@link LwwMap#asMap}, {@link LwwMap#keys()} and {@link ORSet#asSet}, are live and read-only.
 * <ul>
 * <li>Iteration neither sorts nor copies the collection. It has each key that is present throughout, and none twice. Its order
 *     differs between members, and repeats in a simulation.
 * <li>A size includes this node's writes at once. While such a write races with another change of the same key, the size can be
 *     off by that key for a moment.
 * <li>A value or an element that cannot be decoded counts in {@code size}, and its key is contained and listed. But {@code get}
 *     returns null for it, and iteration over values, entries or elements skips it and {@linkplain Grapevine#onDecodingFailure
 *     reports} it. So a copy is smaller than the view then: compare copies, not views.
 * </ul>
 *
 * <p><b>Costs.</b> Each method of a collection states how its time grows, including what it causes on this node's event loop. It
 * also encodes or decodes the values that it takes or returns, and each change is tested against each listener. The views cost:
 * <ul>
 * <li>O(1): {@code size}, {@code isEmpty}, {@code containsKey}, {@code contains} of a set, {@code get}, {@code getOrDefault},
 *     {@code keySet}, {@code values} and {@code entrySet}. Only those that return or compare a value decode one.
 * <li>O(1): {@code iterator}, {@code spliterator}, {@code stream} and {@code parallelStream}, which first note those of this
 *     node's writes that it has not applied yet.
 * <li>O(m): {@code containsAll} of a set, for m elements.
 * <li>O(n): a whole pass, and so {@code forEach}, {@code toArray}, {@code containsValue} or any search of the values, {@code equals},
 *     {@code hashCode} and {@code toString}. As in a {@link java.util.HashMap}, n is the largest size that the collection has had, here with
 *     the deleted keys that it remembered.
 * </ul>
 *
 * <p><b>Immutable values</b> stay decoded once they have been read, until their key changes. They take about an eighth of the
 * {@linkplain Grapevine.Builder#heapBytes heap} at most, estimated at twice their stored size; beyond that, some are dropped at random.
 * Views share them if their codecs are equal. Those of {@link Codec#STRING} and {@link Codec#LONG} are cheap to decode, and not kept.
 *
 * <p><b>Expiry.</b> A value that is written with a time to live carries a deadline, by the writer's wall clock. Each member
 * hides it when its own clock passes that, also while it is cut off, and tells its listeners. So members differ by at most
 * their clock skew. The next write of the key replaces the deadline, or removes it if it has no time to live.
 */
public interface ReplicatedState {
    /** Returns the per-node state, with all its keys. Each node writes only its own. */
    default <V> NodeState<V> nodeState(Codec<V> codec) {
        return nodeState("", codec);
    }

    /**
     * Returns the part of the per-node state whose keys have this prefix, which keeps values of other types out. The keys that
     * its methods take and return do not include the prefix.
     */
    <V> NodeState<V> nodeState(String prefix, Codec<V> codec);

    /** Returns the last-writer-wins map with this name. */
    <V> LwwMap<V> lwwMap(String name, Codec<V> codec);

    /** Returns the map with this name that keeps concurrent writes as siblings. */
    <V> MultiValueMap<V> multiValueMap(String name, Codec<V> codec);

    /** Returns the PN-counter with this name. */
    PNCounter counter(String name);

    /** Returns the observed-remove set with this name. */
    <E> ORSet<E> set(String name, Codec<E> codec);

    /**
     * Sets the quota of each collection with this name. A write that would exceed it fails as {@code LIMIT_EXCEEDED}, with the
     * {@linkplain RejectedException#collection collection}; a delete never does. Each member checks its own writes against the
     * whole collection as it knows it, so set the quota on every writer, after each start. A quota that an operator has set
     * with {@code grapevine state quota} holds instead, until it is reset.
     *
     * <p>Without a quota, a collection may take four times the space that is still free: at most 80 % of the {@linkplain
     * ReplicationStatus#limitBytes limit}, so that a full one leaves room for the others.
     *
     * @param bytes as {@link ReplicationStatus#usedBytes(String)} counts them, {@code > 0}
     * @return completes when the quota applies
     * @throws IllegalArgumentException if {@code bytes} is not positive, or no collection can have that name
     */
    CompletableFuture<Void> setQuota(String collection, long bytes);

    /**
     * Has all members compare all their values now, while writes go on. They do that in the background anyway, a slice at a
     * time. A replica that differs from the majority repairs itself.
     *
     * @param timeout after which the future completes with what is known, and names the members that have not finished
     */
    CompletableFuture<Verification> verify(Duration timeout);

    /** Returns the convergence and size of this node's replica. */
    ReplicationStatus status();

    /** Returns the calls that export and import this state, and what this node has set aside. */
    StateBackup backup();

    /** Like {@link #flush(Duration)}, with a timeout of 30 s. */
    default CompletableFuture<Void> flush() {
        return flush(Duration.ofSeconds(30));
    }

    /**
     * Fsyncs all writes that were made before this call, unless they are rejected, to the {@link Grapevine.Builder#dataDirectory data directory}, and saves
     * them to the {@linkplain Grapevine.Builder#backingStore backing store} if their map has one.
     *
     * @param timeout after which the future fails with a {@link ClusterTimeoutException} that names this node, or says why
     *     the backing store fails
     * @return fails with {@link RejectedException} on a disk error, or if the node has neither a data directory nor a backing store
     */
    CompletableFuture<Void> flush(Duration timeout);
}
