package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Protocol}'s view of its node while it handles one input. Values are computed on demand. Do not store this
 * object.
 */
public interface ProtocolContext {
    /** Nanoseconds since this node started. */
    long nowNanos();

    /** The wall clock, milliseconds since 1970. */
    long epochMillis();

    /** This node as others know it. */
    Member self();

    /** The member with this name; null if there is none. It may have failed or left. */
    @Nullable
    Member member(String name);

    /** Number of live members, this node included. */
    int liveMembers();

    /**
     * Whether this node has never met another member although it was given seeds. Then there may be members that it does
     * not know.
     */
    default boolean isJoining() {
        return false;
    }

    /** Addresses of up to {@code count} distinct live peers, drawn at random. */
    List<Address> samplePeers(int count);

    /**
     * All members. Building the list takes time in proportion to their number. So while many members change, the list
     * may be half a gossip period old, or half a millisecond per member. The same object means that nothing changed.
     */
    MemberSnapshot snapshot();

    /** All members as of now. */
    MemberSnapshot freshSnapshot();

    /** Most bytes of a message that fits one datagram with its envelope. */
    int maxDatagramBytes();
}
