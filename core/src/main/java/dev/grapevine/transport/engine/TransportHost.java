package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What a {@link Transport} needs from the machine that contains it. The defaults suit a client that is no member. */
public interface TransportHost {
    /**
     * Decodes a message without acting on it.
     *
     * @return null if the type is unknown
     * @throws dev.grapevine.wire.MalformedPacketException if the bytes do not fit the type
     */
    @Nullable
    Encodable decode(int type, ByteBuffer fields);

    /** Handles a message, after all of its packet has been decoded. */
    void onMessage(TypedMessage message, Source from);

    /** Reports that {@link Delivery#RELIABLE} messages to this peer may be lost. */
    default void onSendFailed(Address peer) {}

    /** Reports that a peer and this node do not admit each other's certificates, and that no relay is in use between them. */
    default void onRefused(PeerRefused refused) {}

    /** Reports that the peer's host has accepted the connection of an exchange. Its process has not replied yet. */
    default void onExchangeAccepted(Address peer, int id) {}

    /** Reports that an exchange has ended without a reply. */
    default void onExchangeFailed(Address peer, int id, CloseReason reason) {}

    /** Returns the member at this address, a live one if there are several; null for none. */
    default @Nullable Member memberAt(Address address) {
        return null;
    }

    /** Returns the {@link dev.grapevine.protocol.MemberHashes#nameTag} of the only process that may receive what goes to this address; 0 for any. */
    default int receiverTag(Address address) {
        return 0;
    }

    /** Returns false if a peer that {@link #memberAt} does not know may still be a member, whose path needs checks. */
    default boolean knowsAllMembers() {
        return true;
    }

    /** Returns the addresses of up to {@code count} random live members. */
    default List<Address> sampleRelays(int count) {
        return List.of();
    }

    /** Returns the round trip to expect to this address, by the probes of the failure detector; 0 if there were none. */
    default long roundTripNanos(Address address) {
        return 0;
    }

    /** Returns whether silence is more likely due to overload than to a broken path. */
    default boolean isCongested() {
        return false;
    }

    /** Offers messages for the free space of a packet; {@code packer} returns false for one that does not fit. */
    default void piggyback(Predicate<TypedMessage> packer) {}

    /** Returns whether this process is a member, whose name its certificate must allow. */
    default boolean isMember() {
        return false;
    }

    /** Notes that the process at this address has another key, certificate, cluster name or version. Must send nothing. */
    default void onMismatch(Address peer) {}
}
