package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.Query;
import dev.grapevine.Request;
import dev.grapevine.RpcMethod;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/** Sends unique requests: plain ones, chains that go back and forth, floods, queries, and requests to the owners of keys. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class RpcWorkload implements Workload {
    static final double TIMEOUT = 5;
    private static final double OWNER_TIMEOUT = 20;
    private static final int FLOOD_REQUESTS = 3_000;

    /** A request whose handler makes {@code hops} further requests, each back to its sender and {@code isChained}. */
    record Ask(String request, String member, int hops, boolean isChained, double timeout) implements Call.Timed {}

    record AskOwner(String request, String ring, String key, double timeout) implements Call.Timed {}

    /** A request to a member that is about to end. Its handler outlasts the announcement of a leave. */
    record AskLast(String member, double timeout) implements Call.Timed {}

    record Handled(String request) {}

    record Answered(String request, String member, String value) {}

    /** The process sends thousands of requests to a slow handler. They are not recorded. */
    record Flood(String member) {}

    /** A query to all members has ended. */
    record Gathered(double since, int targets, int responses) {}

    private boolean hasFlooded;

    @Override
    public void start(Instance instance) {
        method(instance, "echo").onRequest(1, request -> echo(instance, request));
        method(instance, "slow").onRequest(1, request -> {
            instance.sleep(1);
            request.respond("");
        });
        method(instance, "last").onRequest(request -> {
            instance.sleep(2);
            request.respond("");
        });
        query(instance).onRequest(request -> request.respond(""));
        if (!hasRings(instance)) return;
        for (String ring : RingWorkload.used(instance))
            method(instance, ring).onRequest(request -> {
                instance.record(new Handled(request.value()));
                misbehave(instance);
                double now = instance.history().now();
                if (!instance.history().isHealthy(now, now))
                    instance.sleep(0.3); // so that faults strike between request and response
                request.respond(request.value());
            });
    }

    /** Hangs or throws while a fault says so. */
    static void misbehave(Instance instance) {
        double seconds = instance.remaining(Cause.HANGING_CODE);
        if (seconds > 0) instance.sleep(seconds);
        if (instance.remaining(Cause.THROWING_CODE) > 0) throw new IllegalStateException("this member is sick");
    }

    private static boolean hasRings(Instance instance) {
        return instance.pod().isParticipant()
                && instance.history().setup().workloads().contains(RingWorkload.NAME);
    }

    private static void echo(Instance instance, Request<String, String> request) {
        String[] parts = request.value().split(" ", -1);
        instance.record(new Handled(parts[0]));
        misbehave(instance);
        int hops = Integer.parseInt(parts[1]);
        if (hops > 0)
            ask(instance, request.sender(), hops - 1, true)
                    .handle((done, error) -> true)
                    .join();
        request.respond(parts[0]);
    }

    @Override
    public void step(Instance instance) {
        RandomGenerator random = instance.random();
        History history = instance.history();
        List<String> live = MemberWorkload.liveMembers(instance);
        if (live.isEmpty()) return;
        String member = instance.pick(live);
        if (!hasFlooded
                && history.setup().has(Option.BURSTS)
                && history.isHealthy(history.now(), history.now())
                && !member.equals(instance.name())) {
            hasFlooded = true;
            instance.record(new Flood(member));
            for (int i = 0; i < FLOOD_REQUESTS; i++) method(instance, "slow").request(member, "", seconds(TIMEOUT));
        } else if (hasRings(instance) && random.nextInt(3) == 0)
            askOwner(instance, instance.pick(RingWorkload.used(instance)));
        else if (random.nextInt(20) == 0) ask(instance, member, random.nextInt(1, 4), false);
        else if (random.nextInt(20) == 0) {
            double since = history.now();
            for (int i = random.nextInt(4) == 0 ? 4 : 1; i > 0; i--)
                query(instance)
                        .send("")
                        .thenAccept(result -> instance.record(new Gathered(
                                since, result.targets(), result.responses().size())));
        } else for (int i = random.nextInt(3); i > 0; i--) ask(instance, member, 0, false);
    }

    /** Spares most processes, whose leaves stay as quick as they can be. */
    @Override
    public void beforeEnd(Instance instance) {
        if (instance.id() % 3 != 1) return;
        instance.history().running().stream()
                .filter(other -> other != instance && other.isAwake() && other.isReady())
                .findFirst()
                .ifPresent(caller -> caller.after(
                        0,
                        () -> caller.call(
                                new AskLast(instance.name(), TIMEOUT),
                                () -> method(caller, "last").request(instance.name(), "", seconds(TIMEOUT)))));
    }

    private static CompletableFuture<?> ask(Instance instance, String member, int hops, boolean isChained) {
        String request = instance.unique("q");
        String text = request + " " + hops + " " + (instance.random().nextInt(20) == 0 ? "x".repeat(5_000) : "");
        return instance.call(
                        new Ask(request, member, hops, isChained, TIMEOUT),
                        () -> method(instance, "echo").request(member, text, seconds(TIMEOUT)))
                .thenAccept(response -> instance.record(new Answered(request, response.member(), response.value())));
    }

    private static void askOwner(Instance instance, String ring) {
        String request = instance.unique("q");
        String key = instance.pick(RingWorkload.KEYS);
        instance.call(
                        new AskOwner(request, ring, key, OWNER_TIMEOUT),
                        () -> method(instance, ring).requestOwner(key, request, seconds(OWNER_TIMEOUT)))
                .thenAccept(response -> instance.record(new Answered(request, response.member(), response.value())));
    }

    static Duration seconds(double seconds) {
        return Duration.ofNanos((long) (seconds * 1e9));
    }

    private static RpcMethod<String, String> method(Instance instance, String name) {
        return instance.node().rpc().method(name, Codec.STRING, Codec.STRING);
    }

    private static Query<String, String> query(Instance instance) {
        Query<String, String> query = instance.node().query("load", Codec.STRING, Codec.STRING);
        return instance.history().setup().has(Option.REAL_PROCESSES)
                ? query.tag(Guarantees.TAG, Guarantees.TAG)
                : query;
    }
}
