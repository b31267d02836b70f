package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limits;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.internal.Interner;
import dev.grapevine.membership.Member;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Protocol} can see of its node while it handles one input. Values are computed on demand. Valid only
 * during the call.
 */
public interface ProtocolContext {
    /** Returns the monotonic time since this node started. */
    long nowNanos();

    /** Returns the wall clock in epoch milliseconds. */
    long epochMillis();

    /** Returns this node's own member record. */
    Member self();

    /** Returns the member with this name; null if there is none. It may have failed or left. */
    @Nullable
    Member member(String name);

    /** Returns the number of live members, this node included. */
    int liveMembers();

    /**
     * Returns whether this node has seeds but has not yet reached another member. Its member list may then be
     * incomplete.
     */
    default boolean isJoining() {
        return false;
    }

    /** Returns whether this node has yet to meet a majority of its seeds, or of the peers that it had before a restart. */
    default boolean hasStartedInMinority() {
        return isJoining();
    }

    /** Returns whether this node has completed its initial sync. No input announces it. */
    default boolean isInSync() {
        return true;
    }

    /** Returns whether nothing has arrived for three probe intervals, and probes have failed meanwhile. No input announces it. */
    default boolean isIsolated() {
        return false;
    }

    /** Returns whether this process was paused or starved within its last two probes. No input announces the end. */
    default boolean wasPausedRecently() {
        return false;
    }

    /** Returns the names of the missing peers for whose sake it {@link #hasStartedInMinority}, sorted. */
    default List<String> awaitedPeers() {
        return List.of();
    }

    /**
     * Returns the names of the peers from before a restart that this node has not heard of since, sorted. It forgets them when
     * others have taken their places, or a majority without them has lasted. No input announces that.
     */
    default List<String> unmetPeers() {
        return List.of();
    }

    /** Returns whether some seed is neither this node nor a live member, and the cold start timeout has not passed. */
    default boolean isAwaitingSeeds() {
        return isJoining();
    }

    /**
     * Returns whether this node {@linkplain #isJoining is joining} but assumes that it is the first, because no seed
     * has responded within the cold start timeout. It may also be partitioned. No input announces the change.
     */
    default boolean isColdStart() {
        return isJoining() && !isAwaitingSeeds();
    }

    /** Returns why this node will not assume a cold start however long it waits; empty if it will. */
    default String coldStartWaitReason() {
        return "";
    }

    /** Returns whether some seed, configured or provided, is neither this node nor a live member, or may not be. */
    default boolean hasSilentSeeds() {
        return isJoining();
    }

    /** Returns what the seed providers list besides the live members; null while one fails or has dropped this node. */
    default @Nullable List<Address> unreachableSeeds() {
        return List.of();
    }

    /** Returns whether this node is excluded from the cluster because another one has its name. */
    default boolean hasNameConflict() {
        return false;
    }

    /** Returns the addresses of up to {@code count} distinct random live peers. */
    List<Address> samplePeers(int count);

    /** Returns the live peers at the {@code length} positions after {@code start} on the ring of name hashes, in that order. */
    default List<Member> livePeersInArc(long start, long length) {
        return List.of();
    }

    /** Returns whether a live member has this address. */
    default boolean hasLiveMemberAt(Address address) {
        return false;
    }

    /** Turns a uniformly random peer into one to gossip with: mostly one of this node's zone, and just often enough the same. */
    default Address preferOwnZone(Address peer) {
        return peer;
    }

    /** Like {@link #samplePeers}, but only from this node's zone, and the oldest process first. Empty unless several zones are known. */
    default List<Address> sampleZonePeers(int count) {
        return List.of();
    }

    /** Returns whether a peer is known to be in another zone than this node. */
    default boolean isInOtherZone(Address peer) {
        return false;
    }

    /**
     * Returns a cached snapshot of all members. Building one is O(N), so during churn it may be stale by half a gossip
     * interval or half a millisecond per member, whichever is longer. The same instance means that nothing changed.
     */
    MemberSnapshot snapshot();

    /** Returns an up-to-date snapshot of all members. */
    MemberSnapshot freshSnapshot();

    /** Returns the size of the largest message that fits in one packet on any ordinary path, for batching. */
    int maxDatagramBytes();

    /** Returns whether a reliable message from this peer has arrived in part and is making progress, as a long one does on a slow link. */
    default boolean isReceivingFrom(Address peer) {
        return false;
    }

    /** Returns the certificate of the member that the message being handled has come from; null without TLS, or if it was relayed without proof. */
    default @Nullable PeerIdentity senderIdentity() {
        return null;
    }

    /** Returns whether many small messages to one peer cost less if they are reliable, because those are batched. */
    default boolean batchesReliable() {
        return false;
    }

    /** Returns how many bytes of reliable messages, of all protocols, wait to be sent to this peer. */
    default long backlogBytes(Address peer) {
        return 0;
    }

    /** Returns the internal limits, which never change. */
    default Limits limits() {
        return Limits.DEFAULT;
    }

    /** Returns what lets this node share values with the others in its JVM. */
    default Interner interner() {
        return Interner.NONE;
    }
}
