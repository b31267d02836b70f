package dev.grapevine.testkit.history;

import java.util.BitSet;

/** Something that is done to a cluster: a fault, or the start or stop of a process. */
public final class Disturbance {
    /** What sort of thing it is. */
    public enum Cause {
        /** A process starts. */
        START,
        /** A process leaves gracefully. */
        LEAVE,
        /** A process is killed, or its machine loses power. */
        CRASH,
        /** A process is paused or suspended. */
        PAUSE,
        /** Some hosts exchange no packets with all the others. */
        PARTITION,
        /** The network loses or delays packets in any other way. */
        NETWORK,
        /** A wall clock jumps. */
        CLOCK,
        /** The clocks' rates differ by up to 9 %. What they gain or lose stays. */
        DRIFT,
        /** The arbiter answers every call within its timeout, but slowly. */
        SLOW_ARBITER,
        /** Calls of the arbiter fail or time out, and may take effect all the same. */
        ARBITER_OUTAGE,
        /** The seed provider is slow or fails. */
        SEEDS_OUTAGE,
        /** The seed provider lists pods that do not run. */
        STUCK_PODS,
        /** The seed provider does not list pods that run. */
        UNLISTED_PODS,
        /** A disk is full or slow. */
        DISK,
        /** A certificate has expired, or a member has a wrong key. */
        CREDENTIALS,
        /** A rollout changes settings, so that members differ in them. */
        ROLLOUT,
        /** A member has a wrong ring size, another arbiter or too small a heap. */
        MISCONFIGURATION,
        /** Listeners block. Unlike all other causes, this one leaves the cluster healthy. */
        SLOW_LISTENERS,
        /** Handlers, jobs and holders of locks block. */
        HANGING_CODE,
        /** Handlers and jobs throw exceptions. */
        THROWING_CODE,
        /** The application gives up on futures without cancelling them. */
        ABANDONED_FUTURES,
        /** The application says that it is not ready. */
        UNREADY
    }

    private final Cause cause;
    private final BitSet hosts;
    private final String description;
    private final double from;
    double to;

    Disturbance(Cause cause, BitSet hosts, String description, double from, double to) {
        this.cause = cause;
        this.hosts = hosts;
        this.description = description;
        this.from = from;
        this.to = to;
    }

    /** Returns what sort of thing it is. */
    public Cause cause() {
        return cause;
    }

    /** Returns when it began. */
    public double from() {
        return from;
    }

    /** Returns when it ends; {@link History#NEVER} while that is not known. */
    public double to() {
        return to;
    }

    /** Returns whether it affects a process. Of the two sides of a partition, it affects one. */
    public boolean hits(Instance instance) {
        return hosts.get(instance.pod().host()) && instance.startedAt() <= to && instance.endedAt() >= from;
    }

    @Override
    public String toString() {
        return description;
    }
}
