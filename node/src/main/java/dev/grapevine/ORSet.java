package dev.grapevine;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A replicated observed-remove set (OR-Set), a CRDT that any node may change. A remove covers only the adds that its
 * replica has seen, so an add wins against a concurrent remove. Thread-safe.
 * <pre>{@code
 * node.state().set("drained", Codec.STRING).add("rack-7");
 * }</pre>
 *
 * <p>Two elements are the same if their bytes are, so the codec must encode equal elements identically, in every version of
 * the application. An element has at most 255 bytes if they are UTF-8, and otherwise 190.
 *
 * <p>In the {@linkplain ReplicatedState costs} below, n is the number of elements.
 *
 * @param <E> the type of the elements
 */
public interface ORSet<E> {
    /** An element was added to the set or removed from it. */
    record Change<E>(E element, boolean present) {}

    /** Returns whether the local replica contains the element. Cost: O(1). */
    boolean contains(E element);

    /** Returns the same live view as {@link #asSet}. Cost: O(1). */
    default Set<E> elements() {
        return asSet();
    }

    /** Returns a live, read-only {@linkplain ReplicatedState view}. A lookup encodes one element. Cost: O(1). */
    Set<E> asSet();

    /**
     * Adds an element. Cost: O(1).
     *
     * @throws IllegalArgumentException if the codec cannot encode it, or cannot decode the result
     */
    CompletableFuture<WriteResult> add(E element);

    /**
     * Adds an element that {@linkplain ReplicatedState expires}. After concurrent adds it stays until the last of their
     * deadlines. Cost: O(1).
     *
     * @param timeToLive from when the write is accepted, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    CompletableFuture<WriteResult> add(E element, Duration timeToLive);

    /**
     * Adds several elements. This is no transaction: members may see some of them before the others. If one is invalid,
     * nothing is written. Cost: O(m) for m elements.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    CompletableFuture<WriteResult> addAll(Collection<? extends E> elements);

    /** Removes an element. Cost: O(1). */
    CompletableFuture<WriteResult> remove(E element);

    /**
     * Removes all elements of the local replica. An empty set takes no space. This is no transaction, and an element that is
     * added again before the future completes may be removed. Cost: O(n).
     *
     * @return the last write, whose replication implies that of this node's earlier ones, but not that of other nodes'
     *     removals; fails if any of the writes does
     */
    CompletableFuture<WriteResult> clear();

    /**
     * Lets the whole set expire, by {@linkplain #add(Object, Duration) adding} each element of the local replica again.
     * This is no transaction, and an element that is removed before the future completes may return. A deadline takes 32
     * bytes of the quota. Cost: O(n).
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    CompletableFuture<WriteResult> expireAfter(Duration timeToLive);

    /**
     * Adds a listener for added and removed elements. If it falls behind, it gets the net change of each, so build a
     * copy from the changes alone, and not from reads. An element that
     * cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}. Cost: O(1).
     */
    Subscription onChange(Consumer<? super Change<E>> listener);
}
