package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limits;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.ProtocolContext;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** What the parts of one ring can see and do while an input is handled. */
interface RingContext {
    /** Returns the node's context. */
    ProtocolContext node();

    /** Returns the ring's id. */
    long ringId();

    RandomGenerator random();

    /** Sends to this address, which may be the node's own, over UDP if the message fits. */
    void send(Address to, RingMessage.Body message);

    /** Returns the highest fencing token on this node's disk; 0 if there is none. */
    long persistedToken();

    /** Returns whether a restart would start above this token. If not, asks for it to be persisted. */
    boolean ensurePersisted(long token);

    /** Publishes a {@link RingEvent.CallArbiter}. */
    void callArbiter(long id, @Nullable String expected, @Nullable String next);

    /** Sends to a member, even a failed one. Does nothing if the member is unknown. */
    default void send(String member, RingMessage.Body message) {
        Member target = node().member(member);
        if (target != null) send(target.address(), message);
    }

    /** Returns by how much each configuration raises the epoch. */
    default int epochStep() {
        return 1;
    }

    default Limits limits() {
        return node().limits();
    }

    default long nowNanos() {
        return node().nowNanos();
    }

    default String selfName() {
        return node().self().name();
    }

    default Deadline after(long nanos) {
        return new Deadline(nowNanos() + nanos, node().epochMillis() + nanos / 1_000_000);
    }

    default boolean hasPassed(Deadline deadline) {
        return deadline.hasPassed(nowNanos(), node().epochMillis());
    }
}
