package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Setup.Option;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The subject of a history. A bug needs its workload, its options and its faults together, and a history costs about as
 * much as it has workloads. So a seed draws a subject, and from it a few parts that belong together. Under each subject
 * everything else remains possible.
 */
enum Focus {
    /** One or two faults while the first members start. These histories are the shortest. */
    START(18, "rings", "rings", "rings", "rings", "ledger"),
    /** An exclusive ring that depends on a majority of its voters. */
    QUORUM(15, "rings", "rings", "rings", "jobs"),
    /** A ring that has an arbiter, or gets one. */
    ARBITER(14, "rings", "rings", "locks", "jobs"),
    /** What is built on leases, and the application's code and clocks. */
    COORDINATION(13, "jobs", "jobs", "locks", "rate-limits"),
    /** Replicated state, and what it forgets. */
    STATE(16, "counters", "counters", "counters", "sessions", "sessions", "sessions", "sets", "registers"),
    /** Values with a time to live, and the clocks that end them. */
    EXPIRY(5, "expiry"),
    /** Newcomers, and the data that they must have. */
    READINESS(9, "ledger", "ledger", "ledger", "services", "sets"),
    /** Topics, RPC and the network. */
    MESSAGES(9, "topics", "rpc"),
    /** Features that meet. */
    ALL(1);

    private final int percent;

    @SuppressWarnings("ImmutableEnumChecker") // an immutable list
    private final List<String> workloads;

    /** @param workloads each as often as it should be the main one */
    Focus(int percent, String... workloads) {
        this.percent = percent;
        this.workloads = List.of(workloads);
    }

    static Focus draw(RandomGenerator random) {
        int draw = random.nextInt(100);
        for (Focus focus : values()) if ((draw -= focus.percent) < 0) return focus;
        throw new AssertionError("the shares do not add up");
    }

    /** Returns the candidates for the one workload that the history certainly has. */
    List<String> mainWorkloads() {
        return workloads;
    }

    /** Returns the probability of a further workload. */
    double probability(String workload) {
        return this == ALL ? 0.5 : workloads.contains(workload) ? 0.06 : this == START ? 0.004 : 0.012;
    }

    /** Returns the relative frequencies of clusters of 1, 2, 3, 4 and 5 members, and of larger ones. */
    int[] sizes() {
        return switch (this) {
            case START -> new int[] {4, 14, 54, 24, 3, 1};
            case QUORUM -> new int[] {2, 6, 46, 40, 5, 1};
            case ARBITER, COORDINATION -> new int[] {24, 38, 34, 2, 1, 1};
            default -> new int[] {14, 24, 54, 5, 1, 2};
        };
    }

    /** Returns the probability that a fault lasts minutes, and not seconds. */
    double longFaults() {
        return switch (this) {
            case START -> 0;
            case STATE, QUORUM, EXPIRY -> 0.3;
            case ARBITER -> 0.12;
            default -> 0.08;
        };
    }

    /** Returns the probability that limits are shrunk. */
    double shrunkLimits() {
        return switch (this) {
            case STATE -> 0.7;
            case MESSAGES, READINESS, ALL -> 0.45;
            default -> 0.25;
        };
    }

    /** Returns the probability that the first fault strikes before the cluster has settled. */
    double faultsAtStart() {
        return this == START ? 1 : this == ARBITER ? 0.4 : 0.2;
    }

    /** Returns the most faults in a small cluster. */
    int maxFaults() {
        return this == START ? 2 : 9;
    }

    boolean hasLeases() {
        return this == START || this == QUORUM || this == ARBITER || this == COORDINATION;
    }

    double probability(Option option) {
        boolean hasLeases = hasLeases();
        boolean hasData = this == STATE || this == READINESS || this == EXPIRY;
        return switch (option) {
            case ARBITER -> this == QUORUM ? 0 : this == ARBITER ? 0.6 : this == START ? 0.2 : 0.3;
            case KUBERNETES -> this == ARBITER ? 0.7 : 0.35;
            case PLAIN_LISTING -> this == ARBITER ? 0.5 : 0.15;
            case DATABASE_SEEDS -> hasData ? 0.45 : 0.25;
            case DISKS -> hasData ? 0.5 : 0.2;
            case EARLY_REAPING -> this == STATE || this == QUORUM ? 0.55 : 0.15;
            case SHORT_SEPARATION -> hasData ? 0.6 : 0.15;
            case NEW_ADDRESSES -> 0.5;
            case LONG_COLD_START, ZONES -> 0.25;
            case SHARED_MACHINES -> this == EXPIRY ? 0.7 : 0.3;
            case THREE_VOTERS -> this == QUORUM || this == START ? 0.8 : 0.4;
            case ONE_RING -> hasLeases ? 0.85 : 0.2;
            case LIGHT_LOAD -> hasLeases && this != COORDINATION ? 0.75 : 0.2;
            case SLOW_REPLICATION, LARGE_VALUES -> this == READINESS ? 0.5 : 0.12;
            case AGED -> this == STATE ? 0.25 : this == START ? 0 : 0.04;
            case STAGGERED_START -> this == START ? 0.6 : 0.15;
            case REORDERING -> hasLeases ? 0.08 : 0.25;
            case ADDRESS_REUSE -> 0.15;
            case BYSTANDERS, CUSTOM_TIMES, CUSTOM_GOSSIP -> 0.1;
            case SHORT_GRACE_PERIOD -> 0.6;
            case NO_RING_SIZE -> 0.4;
            case ENDLESS_LOAD -> hasLeases ? 0.03 : 0.12;
            case IPV6, TLS, ENCRYPTION_KEY, DISCONNECTED_PAIR -> this == MESSAGES ? 0.2 : 0.04;
            case TCP_ONLY, UDP_DROPPED, SMALL_MTU, SIDECARS, PORT_MAPPINGS, BURSTS, TCP_DROPPED, TCP_REJECTED ->
                this == MESSAGES ? 0.12 : 0.02;
            case SMALL_TOPIC_BUFFER -> this == MESSAGES ? 0.3 : 0;
            case LARGE_STATE -> this == STATE ? 0.03 : 0;
            case QUIET_NIGHTS -> this == START ? 0 : 0.01;
            case REAL_PROCESSES -> 0;
        };
    }

    /** Returns how often a fault is chosen, compared with 1 for those that have little to do with the subject. */
    int weight(FaultKind kind) {
        return switch (kind) { // these need a rare option
            case SMALL_HEAP -> 3_000;
            case EXPIRED_CERTIFICATE, REPLAYED_PACKETS -> 12;
            default -> weightInSubject(kind);
        };
    }

    private int weightInSubject(FaultKind kind) {
        return switch (this) {
            case START ->
                switch (kind) {
                    case CRASH_ON_EVENT -> 90;
                    case PARTITION -> 70;
                    case PAUSE_ON_EVENT, PARTITION_ON_EVENT -> 15;
                    case CRASH, STOP, RESTART, MASS_CRASH, SCALE_OUT, PAUSE, SHIFTING_PARTITION, LOSS -> 8;
                    case SLOW_ARBITER, STUCK_PODS, PARTITION_WITH_CHURN, PARTITION_FROM_ARBITER ->
                        0; // they take minutes
                    default -> 1;
                };
            case QUORUM ->
                switch (kind) {
                    case SHIFTING_PARTITION -> 90;
                    case MASS_CRASH -> 50;
                    case PARTITION_WITH_CHURN, PARTITION_ON_EVENT, PAUSE_ON_EVENT, BAD_ROLLOUT -> 10;
                    case PARTITION, FULL_STOP, CRASH_ON_EVENT -> 20;
                    case CRASH, STOP, RESTART, SCALE_OUT, SCALE_IN, ROLLOUT, PAUSE, ISOLATE_ALL, CHANGE_SETTINGS -> 5;
                    default -> 1;
                };
            case ARBITER ->
                switch (kind) {
                    case ADD_ARBITER -> 200;
                    case SLOW_ARBITER -> 60;
                    case PARTITION_FROM_ARBITER, STUCK_PODS, ARBITER_OUTAGE -> 35;
                    case PARTITION, CRASH, MASS_CRASH, BAD_ROLLOUT -> 20;
                    case PAUSE,
                            FULL_STOP,
                            PARTITION_WITH_CHURN,
                            PAUSE_ON_EVENT,
                            SHIFTING_PARTITION,
                            CRASH_ON_EVENT,
                            SCALE_IN -> 8;
                    default -> 1;
                };
            case COORDINATION ->
                switch (kind) {
                    case PARTITION, CLOCK_JUMP, SHIFTING_PARTITION, THROWING_CODE -> 30;
                    case PAUSE_ON_EVENT, CHANGE_SETTINGS, ISOLATE_ALL, CRASH -> 18;
                    case HANGING_CODE, ABANDONED_FUTURES, UNREADY, PAUSE -> 10;
                    case ROLLOUT, FULL_STOP, CRASH_ON_EVENT, PARTITION_ON_EVENT -> 6;
                    default -> 1;
                };
            case STATE ->
                switch (kind) {
                    case PARTITION_WITH_CHURN -> 70;
                    case PARTITION, SHIFTING_PARTITION, RELAYED_PARTITION -> 35;
                    case CLOCK_JUMP, RESTART, CHURN -> 18;
                    case CRASH_LOOP, MASS_CRASH, PAUSE, SCALE_OUT, SCALE_IN, ROLLOUT, REINSTALL, FULL_DISK -> 6;
                    default -> 1;
                };
            case EXPIRY ->
                switch (kind) {
                    case CLOCK_JUMP -> 120;
                    case PARTITION -> 40;
                    case SUSPEND, PAUSE, RESTART, CLOCK_DRIFT, SHIFTING_PARTITION, PARTITION_WITH_CHURN -> 10;
                    default -> 1;
                };
            case READINESS ->
                switch (kind) {
                    case SCALE_OUT, ROLLOUT, CRASH_ON_EVENT, PARTITION, NO_TCP, REINSTALL -> 20;
                    case CRASH, RESTART, MASS_CRASH, LOSS, SHIFTING_PARTITION, SCALE_IN, FULL_STOP -> 8;
                    case PARTITION_ON_EVENT, PARTITION_WITH_CHURN -> 8;
                    default -> 1;
                };
            case MESSAGES ->
                switch (kind) {
                    case CRASH, STOP -> 25;
                    case PARTITION, LOSS, NO_TCP, RESTART, ROLLOUT -> 15;
                    case ONE_WAY, FIREWALL, SLOW_LISTENERS, SCALE_OUT, SHIFTING_PARTITION, PAUSE -> 7;
                    default -> 1;
                };
            case ALL -> kind == FaultKind.PARTITION ? 8 : 1;
        };
    }
}
