package dev.grapevine.bench.scale;

import dev.grapevine.Codec;
import dev.grapevine.Query;
import dev.grapevine.RpcMethod;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.Schedule;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Uses a feature that {@link Changes} does not, and counts what succeeds: a feature that does not work is cheap too. */
@SuppressWarnings("FutureReturnValueIgnored") // what fails is not counted
final class Operations {
    private static final int CALLS_PER_MEMBER_AND_MINUTE = 6;
    private static final int QUERIES_PER_MINUTE = 6;
    private static final int JOBS = 10;
    private static final Duration JOB_PERIOD = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final RateLimit LIMIT = RateLimit.of(100, Duration.ofSeconds(1));

    static final String DESCRIPTION = "RPC, locks and rate limits: " + CALLS_PER_MEMBER_AND_MINUTE
            + " calls per minute and node, to a random node or one of N keys. Queries: " + QUERIES_PER_MINUTE
            + " per minute, which all answer. Aggregates: one, to which all contribute. Jobs: " + JOBS
            + ", which all nodes have, each due every " + JOB_PERIOD.toSeconds() + " s.";

    private final Fleet fleet;
    private final Feature feature;
    private boolean countsRuns;
    private int due;
    private int succeeded;

    /** Sets the feature up on every member. */
    Operations(Fleet fleet, Feature feature) {
        this.fleet = fleet;
        this.feature = feature;
        fleet.onEachProcess((node, member) -> {
            switch (feature) {
                case RPC -> echo(member).onRequest(request -> request.respond(request.value()));
                case QUERIES -> query(member).onRequest(request -> request.respond("1.0"));
                case AGGREGATES -> node.aggregate("load").contribute(member % 100);
                case LOCKS, RATE_LIMITS -> fleet.group(member);
                case JOBS -> scheduleJobs(fleet.group(member));
                default -> {}
            }
        });
    }

    /** Schedules the operations for this long. */
    void start(Duration duration) {
        int calls = CALLS_PER_MEMBER_AND_MINUTE * fleet.size();
        switch (feature) {
            case RPC -> repeat(calls, duration, this::call);
            case LOCKS -> repeat(calls, duration, this::lock);
            case RATE_LIMITS -> repeat(calls, duration, this::takePermit);
            case QUERIES -> repeat(QUERIES_PER_MINUTE, duration, this::ask);
            case AGGREGATES -> repeat(QUERIES_PER_MINUTE, duration, this::readAggregate);
            case JOBS -> {
                countsRuns = true;
                due = JOBS * (int) duration.dividedBy(JOB_PERIOD);
                fleet.cluster().after(JOB_PERIOD.multipliedBy(due / JOBS), () -> countsRuns = false);
            }
            default -> {}
        }
    }

    FeatureLoad result(Measurement.Load load) {
        return new FeatureLoad(feature, fleet.size(), load, due, succeeded);
    }

    private void repeat(int perMinute, Duration duration, Supplier<CompletableFuture<Boolean>> operation) {
        fleet.schedule(perMinute, duration, () -> {
            due++;
            operation.get().thenAccept(hasSucceeded -> succeeded += hasSucceeded ? 1 : 0);
        });
    }

    private CompletableFuture<Boolean> call() {
        return echo(any())
                .request(Fleet.nameOf(any()), new byte[Workload.MESSAGE_BYTES], TIMEOUT)
                .thenApply(response -> true);
    }

    private CompletableFuture<Boolean> lock() {
        return fleet.group(any())
                .lock("key-" + any())
                .acquire(TIMEOUT)
                .thenCompose(Lease::release)
                .thenApply(released -> true);
    }

    private CompletableFuture<Boolean> takePermit() {
        return fleet.group(any())
                .rateLimiter("api", LIMIT)
                .tryAcquire("key-" + any())
                .thenApply(decision -> !decision.isFallback());
    }

    private CompletableFuture<Boolean> ask() {
        return query(any())
                .send("")
                .thenApply(result -> isAboutAll(result.responses().size()));
    }

    private CompletableFuture<Boolean> readAggregate() {
        return fleet.node(0).aggregate("load").read().thenApply(result -> isAboutAll(result.count()));
    }

    private boolean isAboutAll(double members) {
        return Math.abs(members / fleet.size() - 1) <= 0.1;
    }

    private void scheduleJobs(Coordination group) {
        for (int i = 0; i < JOBS; i++)
            group.jobs().schedule("job-" + i, Schedule.fixedRate(JOB_PERIOD), run -> succeeded += countsRuns ? 1 : 0);
    }

    private RpcMethod<byte[], byte[]> echo(int member) {
        return fleet.node(member).rpc().method("echo", Codec.BYTES, Codec.BYTES);
    }

    private Query<String, String> query(int member) {
        return fleet.node(member).query("version", Codec.STRING, Codec.STRING);
    }

    private int any() {
        return fleet.cluster().random().nextInt(fleet.size());
    }
}
