package dev.grapevine.ring;

import dev.grapevine.wire.Fields;

/** How long one member's leases last, and the times that follow from it. */
public record LeaseTime(int millis) {
    /** The shortest lease, which leaves time for two retries of a renewal. */
    public static final int MIN_MILLIS = 1_000;

    /** The longest lease. A choice: a failover takes as long. */
    public static final int MAX_MILLIS = 300_000;

    /** With drift and a round of Paxos, this keeps the 6 s of the guarantee crash-failover. */
    public static final LeaseTime DEFAULT = new LeaseTime(4_000);

    /** Returns how long to wait for the end of another's period, whose clock may run up to 10 % slower. */
    static long withDrift(long nanos) {
        return nanos * 11 / 10;
    }

    /** Returns how long a lease lasts for its holder. */
    long durationNanos() {
        return millis * 1_000_000L;
    }

    /** Returns how long it lasts for a voter. */
    long promiseNanos() {
        return withDrift(durationNanos());
    }

    long renewNanos() {
        return durationNanos() / 4;
    }

    /** Returns after what silence a process has missed a renewal. */
    long overdueNanos() {
        return renewNanos() + MemberLease.RETRY_NANOS;
    }

    /** Returns for how long a voter counts as reachable. That survives one lost renewal. */
    long contactNanos() {
        return renewNanos() + overdueNanos();
    }

    /** Returns after what silence a node stops relying on a parent or a voter, which leaves it time to find another way. */
    long silenceNanos() {
        return durationNanos() / 2;
    }

    /** Returns how long each step of that may wait for other members. */
    long patienceNanos() {
        return silenceNanos() / 4;
    }

    LeaseTime max(LeaseTime other) {
        return millis >= other.millis ? this : other;
    }

    LeaseTime visitFields(Fields f) {
        return new LeaseTime(f.varint(millis, MIN_MILLIS, MAX_MILLIS));
    }
}
