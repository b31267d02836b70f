package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.List;

/** What a {@link Step} can do. Each kind undoes its damage in the end, unless it changes the size or the settings. */
public enum FaultKind {
    /** No fault: the next step waits until the cluster is healthy, so that its effect can be timed. */
    SETTLE,

    PARTITION,
    SHIFTING_PARTITION,
    RELAYED_PARTITION,
    PARTITION_WITH_CHURN,
    PARTITION_FROM_ARBITER,
    PARTITION_ON_EVENT,
    ISOLATE_ALL,
    BRIDGE,
    ONE_WAY,
    FLAPPING,
    LOSS,
    SLOW_LINK,
    NO_TCP,
    FIREWALL,
    REPLAYED_PACKETS,

    CRASH,
    STOP,
    RESTART,
    CRASH_ON_EVENT,
    CRASH_LOOP,
    MASS_CRASH,
    PAUSE,
    PAUSE_ON_EVENT,
    SUSPEND,
    REPEATED_PAUSES,
    CLOCK_JUMP,
    CLOCK_DRIFT,

    ROLLOUT,
    CHANGE_SETTINGS,
    ADD_ARBITER,
    BAD_ROLLOUT,
    SCALE_OUT,
    SCALE_IN,
    CHURN,
    DRAIN,
    MACHINE_LOSS,
    ZONE_OUTAGE,
    FULL_STOP,
    REINSTALL,
    SMALL_HEAP,
    DUPLICATE_NAME,

    SLOW_ARBITER,
    ARBITER_OUTAGE,
    SEEDS_OUTAGE,
    STUCK_PODS,
    FULL_DISK,
    SLOW_DISK,
    EXPIRED_CERTIFICATE,

    SLOW_LISTENERS,
    HANGING_CODE,
    THROWING_CODE,
    ABANDONED_FUTURES,
    UNREADY;

    /** Returns whether the setup has what this fault breaks. */
    public boolean fits(Setup setup) {
        return switch (this) {
            case SLOW_ARBITER, ARBITER_OUTAGE, PARTITION_FROM_ARBITER -> setup.has(Option.ARBITER);
            case RELAYED_PARTITION -> setup.has(Option.SHORT_SEPARATION) && setup.members() > 2;
            case ADD_ARBITER -> !setup.has(Option.ARBITER);
            case SEEDS_OUTAGE, STUCK_PODS -> setup.hasSeedProvider();
            case FULL_DISK, SLOW_DISK, REINSTALL -> setup.has(Option.DISKS);
            case ZONE_OUTAGE -> setup.has(Option.ZONES);
            case EXPIRED_CERTIFICATE -> setup.has(Option.TLS);
            case REPLAYED_PACKETS -> setup.has(Option.ENCRYPTION_KEY) || setup.has(Option.TLS);
            case SMALL_HEAP -> setup.has(Option.LARGE_STATE);
            // A member keeps its name only if it responds in time, which a delayed datagram does not.
            case DUPLICATE_NAME ->
                !setup.has(Option.REORDERING) || !setup.has(Option.TCP_DROPPED) && !setup.has(Option.TCP_REJECTED);
            default -> true;
        };
    }

    /** Returns whether minutes of this fault can do what seconds of it cannot. */
    boolean worsensWithTime() {
        return switch (this) {
            case CRASH_ON_EVENT,
                    CRASH_LOOP,
                    REPEATED_PAUSES,
                    CHURN,
                    DRAIN,
                    ROLLOUT,
                    CRASH,
                    STOP,
                    REPLAYED_PACKETS,
                    RELAYED_PARTITION -> false;
            default -> true;
        };
    }

    /** Returns the seconds that this fault is added to its length, since it would not show sooner. */
    double incubation() {
        return switch (this) {
            case SLOW_ARBITER -> 90;
            case STUCK_PODS, SMALL_HEAP -> 90;
            case PARTITION_WITH_CHURN, PARTITION_FROM_ARBITER -> 35;
            case BAD_ROLLOUT -> 15;
            default -> 0;
        };
    }

    /** Blocks for as long as the fault needs attention. */
    void inject(Injection fault) {
        switch (this) {
            case SETTLE -> {}
            case PARTITION -> NetworkFaults.partition(fault, fault.someOf(fault.cluster.history.running()));
            case SHIFTING_PARTITION -> NetworkFaults.shiftPartition(fault);
            case RELAYED_PARTITION -> RelayedPartition.inject(fault);
            case PARTITION_WITH_CHURN -> Rollouts.churnInPartition(fault);
            case PARTITION_FROM_ARBITER -> ServiceFaults.partitionFromArbiter(fault);
            case PARTITION_ON_EVENT ->
                Trigger.await(fault).ifPresent(victim -> NetworkFaults.partition(fault, List.of(victim)));
            case ISOLATE_ALL -> NetworkFaults.isolateAll(fault);
            case BRIDGE -> NetworkFaults.bridge(fault);
            case ONE_WAY -> NetworkFaults.oneWay(fault);
            case FLAPPING -> NetworkFaults.flap(fault);
            case LOSS -> NetworkFaults.lose(fault);
            case SLOW_LINK -> NetworkFaults.slowDown(fault);
            case NO_TCP -> NetworkFaults.blockTcp(fault);
            case FIREWALL -> NetworkFaults.degrade(fault);
            case REPLAYED_PACKETS -> PacketReplay.inject(fault);
            case CRASH -> ProcessFaults.replace(fault, false);
            case STOP -> ProcessFaults.replace(fault, true);
            case RESTART -> ProcessFaults.restart(fault);
            case CRASH_ON_EVENT -> Trigger.await(fault).ifPresent(victim -> ProcessFaults.replaceAtOnce(fault, victim));
            case CRASH_LOOP -> ProcessFaults.crashLoop(fault);
            case MASS_CRASH -> ProcessFaults.crashSeveral(fault);
            case PAUSE -> ProcessFaults.pause(fault);
            case PAUSE_ON_EVENT -> Trigger.await(fault).ifPresent(victim -> ProcessFaults.freeze(fault, victim, false));
            case SUSPEND -> ProcessFaults.suspend(fault);
            case REPEATED_PAUSES -> ProcessFaults.pauseRepeatedly(fault);
            case CLOCK_JUMP -> ClockFaults.jump(fault);
            case CLOCK_DRIFT -> ClockFaults.drift(fault);
            case ROLLOUT -> Rollouts.roll(fault);
            case CHANGE_SETTINGS -> Rollouts.changeSettings(fault);
            case ADD_ARBITER -> Rollouts.addArbiter(fault);
            case BAD_ROLLOUT -> Rollouts.rollOutDefect(fault);
            case SMALL_HEAP -> Rollouts.tryDefect(fault, Revision.Defect.SMALL_HEAP);
            case CHURN -> Rollouts.churn(fault);
            case SCALE_OUT -> PlatformFaults.scaleOut(fault);
            case SCALE_IN -> PlatformFaults.scaleIn(fault);
            case DRAIN -> PlatformFaults.drain(fault);
            case MACHINE_LOSS -> PlatformFaults.loseMachine(fault);
            case ZONE_OUTAGE -> PlatformFaults.loseZone(fault);
            case FULL_STOP -> PlatformFaults.stopAll(fault);
            case REINSTALL -> PlatformFaults.reinstall(fault);
            case DUPLICATE_NAME -> DuplicateName.inject(fault);
            case SLOW_ARBITER -> ServiceFaults.slowArbiter(fault);
            case ARBITER_OUTAGE -> ServiceFaults.failArbiter(fault);
            case SEEDS_OUTAGE -> ServiceFaults.failSeeds(fault);
            case STUCK_PODS -> ServiceFaults.listStuckPods(fault);
            case FULL_DISK -> ServiceFaults.fillDisk(fault);
            case SLOW_DISK -> ServiceFaults.slowDisk(fault);
            case EXPIRED_CERTIFICATE -> ServiceFaults.expireCertificate(fault);
            case SLOW_LISTENERS -> ProcessFaults.misbehave(fault, Cause.SLOW_LISTENERS, "listeners block");
            case HANGING_CODE -> ProcessFaults.hang(fault);
            case THROWING_CODE -> ProcessFaults.misbehave(fault, Cause.THROWING_CODE, "handlers and jobs throw");
            case ABANDONED_FUTURES -> ProcessFaults.misbehave(fault, Cause.ABANDONED_FUTURES, "futures are abandoned");
            case UNREADY -> ProcessFaults.misbehave(fault, Cause.UNREADY, "the application is not ready");
        }
    }
}
