package dev.grapevine.ring;

import dev.grapevine.protocol.ProtocolContext;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Why a node cannot own keys now. */
sealed interface Obstacle {
    /** Returns the explanation for an operator. */
    String text();

    /** The obstacles that need no details. */
    enum Plain implements Obstacle {
        NAME_CONFLICT("another node has this node's name"),
        NOT_JOINED("this node has not joined the cluster yet"),
        NOT_EXCLUSIVE("other members have opened it as exclusive, and this node has not"),
        SEEDS("waiting for seeds that may have started the ring already"),
        VOTERS("waiting for a quorum of voters"),
        LEASE("waiting for a lease"),
        STORE(
                "waiting for a lease: the voters need the arbiter to admit or drop a member, and after their grace period"),
        RUNS_ELSEWHERE("no quorum: according to the arbiter, it runs on members that this node cannot reach"),
        GRACE_PERIOD("no quorum: waiting for the grace period of its last members to pass, and then taking over"),
        FIRST_READ("no quorum: waiting for the arbiter's first answer"),
        NO_RECORD(
                "no quorum: the arbiter has no record of it, so it starts unless somebody writes one within a lease time"),
        NO_ARBITER("this node stays out, because the ring uses an arbiter and this node has none"),
        OTHER_ARBITER("this node stays out, because the ring uses another arbiter: give all members the same one"),
        NO_HEARTBEAT("this node stays out until it sees a write of the ring in the arbiter; if that lasts, the members"
                + " cannot write, or this node's store is a copy of theirs"),
        FIRST_START(
                "no quorum: the arbiter has no record of it, and it may run without one at the seeds that do not"
                        + " respond; start a majority of its members, or use RingOptions.exclusive() if it never ran without an arbiter");

        private final String text;

        Plain(String text) {
            this.text = text;
        }

        @Override
        public String text() {
            return text;
        }
    }

    record TooFew(int needed, int reachable, Collection<String> missing) implements Obstacle {
        @Override
        public String text() {
            return "no quorum: " + needed + " members are needed and " + reachable + " can be reached"
                    + (missing.isEmpty() ? "" : "; missing: " + RingMembers.list(missing));
        }
    }

    record MayRunAt(Collection<String> missing) implements Obstacle {
        @Override
        public String text() {
            return "no quorum: these unreachable members may have one: " + RingMembers.list(missing)
                    + "; if they are gone for good and the ring runs nowhere else, remove them with grapevine force-leave";
        }
    }

    record TooLarge(int expected, int members) implements Obstacle {
        @Override
        public String text() {
            return "this node stays out, because its size exclusive(" + expected + ") would stop a ring of " + members
                    + " members: correct the size, or start more members";
        }
    }

    record ArbiterFails(String failure) implements Obstacle {
        @Override
        public String text() {
            return "no quorum, and " + failure;
        }
    }

    /** Returns why this node's member list cannot be trusted to be that of the cluster; null if it can. */
    static @Nullable Obstacle ofMembership(ProtocolContext node) {
        if (node.hasNameConflict()) return Plain.NAME_CONFLICT;
        return node.isJoining() && !node.isColdStart() ? Plain.NOT_JOINED : null;
    }
}
