package dev.grapevine;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Shards keys across the members that have opened this ring, by weighted rendezvous hashing. Every member looks up the
 * owner of a key locally, and a member that joins or leaves moves only its own keys.
 * <pre>{@code
 * Ring jobs = node.ring("jobs", RingOptions.exclusive(5));
 * jobs.onRevoked(lost -> List.copyOf(running).stream().filter(lost).forEach(this::stop));
 * jobs.onAssigned(mine -> allJobs.stream().filter(mine).forEach(this::start));
 * jobs.fencingToken("invoice-7").ifPresent(token -> database.write("invoice-7", result, token));
 * }</pre>
 *
 * <p><b>In an {@linkplain RingOptions#exclusive exclusive} ring, two members never own a key at the same time.</b> Ownership is a
 * lease of 4 s that a majority renews every second. This assumes that clock rates differ by less than 10 %. No lease can stop a process that
 * pauses between checking {@link #owns} and acting, so pass the {@link #fencingToken} to whatever you write to.
 *
 * <p><b>Any other ring stays available on both sides of a partition</b>, and each side has its own owners.
 *
 * <p>Hand-off is ordered: the old owner's {@link #onRevoked} listeners and {@link RpcMethod#requestOwner} handlers return before
 * the new owner owns the key, unless the old owner has lost its lease or, in a ring that is not exclusive, was declared failed.
 *
 * <p>A member's {@code weight} tag, an integer from 0 to 1000 (default 1), sets its relative share of the keys. Its
 * {@code zone} tag names its failure domain. A key is 1 to 1024 bytes of UTF-8. Thread-safe; no method blocks.
 */
public interface Ring {
    /**
     * Returns the member that owns a key, or is about to. Empty while this node cannot know; see {@link
     * #unavailableReason}.
     */
    Optional<String> owner(String key);

    /**
     * Returns the preference list for replicating a key: its {@link #owner}, the member that succeeds the owner, and then
     * members of zones that are not in the list yet. Three replicas thus span at least two zones.
     *
     * @param count maximum number of members, {@code >= 0}
     */
    List<String> owners(String key, int count);

    /** Returns the number of members that keys are spread over; empty while this node knows of no owners. */
    OptionalInt size();

    /**
     * Returns whether this node owns the key at this moment. It checks the lease against the monotonic and the wall
     * clock, so it turns false on time even if the node's own thread is stalled.
     */
    boolean owns(String key);

    /**
     * Returns the fencing token of a key that this node owns; empty if it does not, or if the ring is not exclusive. The
     * token is positive, stays the same while this node keeps the key, and is higher than that of every earlier owner.
     * Storage that rejects tokens below the highest it has seen is safe from a former owner's late writes.
     */
    OptionalLong fencingToken(String key);

    /** Returns whether a key has at most one owner even in a partition; see {@link RingOptions#exclusive}. */
    default boolean isExclusive() {
        return options().isExclusive();
    }

    /**
     * Returns whether this node takes part and knows of no hand-off in progress. A member that has just failed is not
     * yet such a hand-off. A newcomer that a ring without an arbiter needs as a voter is stable only once it is one.
     */
    boolean isStable();

    /**
     * Returns why this node cannot own keys now, for example which members are missing for a quorum; empty if nothing
     * prevents it. The node logs a reason that lasts.
     */
    Optional<String> unavailableReason();

    /**
     * Returns a warning about the ring's options; empty if there is none. It reports members that expect another size,
     * invalid weights, a ring without owners and, unless it is exclusive, failed members that may still own keys and live ones
     * that hold up a hand-off. The node logs a warning that lasts.
     */
    Optional<String> configWarning();

    /**
     * Adds a listener for keys assigned to this node. It is first called with the keys that the node already owns. A
     * ring's listeners run sequentially and may block; those of other rings do not wait for them.
     */
    Subscription onAssigned(Consumer<? super Predicate<String>> listener);

    /**
     * Adds a listener for keys revoked from this node; {@link #owns} is already false for them. The next owner waits until
     * the listener has returned, and for request handlers still running for those keys, but not beyond this node's lease.
     */
    Subscription onRevoked(Consumer<? super Predicate<String>> listener);

    /** Returns the ring's name. */
    String name();

    /** Returns the options that the ring was opened with. */
    RingOptions options();
}
