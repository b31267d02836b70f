package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Setup.Option;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * The subject of a history. A bug needs its workload, its options and its faults together, so a seed draws them together.
 * Under each focus everything else remains possible.
 */
enum Focus {
    /** Rings, locks, jobs and rate limits. */
    LEASES("rings", "locks", "jobs", "rate-limits"),
    /** Replicated state, and what it forgets. */
    STATE("ledger", "registers", "sessions", "counters", "sets", "expiry", "services"),
    /** Topics, RPC and the network. */
    MESSAGES("topics", "rpc", "ledger"),
    /** Features that meet. */
    ALL;

    @SuppressWarnings("ImmutableEnumChecker") // an immutable set
    private final Set<String> workloads;

    Focus(String... workloads) {
        this.workloads = Set.of(workloads);
    }

    static Focus draw(RandomGenerator random) {
        double draw = random.nextDouble();
        return draw < 0.36 ? LEASES : draw < 0.72 ? STATE : draw < 0.94 ? MESSAGES : ALL;
    }

    double probability(String workload) {
        return this == ALL ? 0.6 : workloads.contains(workload) ? (this == MESSAGES ? 0.7 : 0.5) : 0.04;
    }

    double probability(Option option) {
        return switch (option) {
            case ARBITER -> this == LEASES ? 0.42 : 0.35;
            case DISKS, DATABASE_SEEDS -> this == STATE ? 0.5 : 0.25;
            case EARLY_REAPING -> this == STATE ? 0.3 : 0.15;
            case KUBERNETES, NEW_ADDRESSES, LONG_COLD_START -> 0.4;
            case THREE_VOTERS -> 0.5;
            case ZONES, SLOW_REPLICATION, SHARED_MACHINES -> 0.3;
            case AGED -> this == STATE ? 0.4 : 0.1;
            case STAGGERED_START -> this == LEASES ? 0.4 : 0.15;
            case REORDERING -> this == LEASES ? 0.08 : 0.25;
            case LARGE_VALUES, FOREIGN_PODS, LIGHT_LOAD -> 0.2;
            case BYSTANDERS, CUSTOM_TIMES, CUSTOM_GOSSIP, ARBITER_REQUIRED, ENDLESS_LOAD -> 0.12;
            case IPV6, TLS, ENCRYPTION_KEY, DISCONNECTED_PAIR -> this == MESSAGES ? 0.2 : 0.06;
            case TCP_ONLY, UDP_DROPPED, SMALL_MTU, SIDECARS, PORT_MAPPINGS, BURSTS, TCP_DROPPED, TCP_REJECTED ->
                this == MESSAGES ? 0.12 : 0.03;
            case LARGE_STATE -> this == STATE ? 0.025 : 0.002;
            case QUIET_NIGHTS -> 0.012;
            case REAL_PROCESSES -> 0;
        };
    }

    /** A fault that needs a rare option is chosen more often when it is possible. */
    int weight(FaultKind kind) {
        return switch (kind) {
            case SMALL_HEAP -> 100;
            case PARTITION -> 16;
            case SHIFTING_PARTITION -> 10;
            case CRASH_ON_EVENT -> 6;
            case CRASH, RESTART, MASS_CRASH, CLOCK_JUMP, EXPIRED_CERTIFICATE -> 7;
            case SLOW_ARBITER, STUCK_PODS, ADD_ARBITER -> this == LEASES ? 8 : 1;
            case ARBITER_OUTAGE, FULL_STOP, PAUSE, ISOLATE_ALL, CHANGE_SETTINGS -> this == LEASES ? 5 : 2;
            case HANGING_CODE, THROWING_CODE, ABANDONED_FUTURES, BAD_ROLLOUT, REPEATED_PAUSES -> this == LEASES ? 2 : 1;
            case CHURN -> this == STATE ? 8 : 2;
            case CRASH_LOOP, SCALE_OUT, ROLLOUT -> this == STATE ? 5 : 3;
            case LOSS, ONE_WAY, NO_TCP, FIREWALL, SLOW_LISTENERS -> this == MESSAGES ? 5 : 2;
            case REPLAYED_PACKETS, STOP, SCALE_IN, ZONE_OUTAGE, FULL_DISK, REINSTALL -> 2;
            default -> 1;
        };
    }
}
