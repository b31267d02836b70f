package dev.grapevine.history;

import dev.grapevine.Codec;
import dev.grapevine.Request;
import dev.grapevine.Response;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/** Sends unique requests: plain ones, chains that go back and forth, floods, and requests to the owners of keys. */
final class RpcWorkload implements Workload {
    static final double TIMEOUT = 5;
    static final double OWNER_TIMEOUT = 20;
    private static final int FLOOD_REQUESTS = 5000;

    /** A request whose handler makes {@code hops} further requests, each back to its sender and {@code chained}. */
    record Ask(String request, String member, int hops, boolean chained, double timeout) implements History.Timed {}

    record AskOwner(String request, String ring, String key, double timeout) implements History.Timed {}

    /** A handler starts; {@code turn} orders those that start at the same time. */
    record Handled(String request, int turn) {}

    /** The process sends thousands of requests to a slow handler. They are not recorded. */
    record Flood(String member) {}

    private final Cluster cluster;
    private final History history;
    private final boolean chains;
    private boolean mayFlood;
    private int requests;
    private int turns;

    RpcWorkload(Cluster cluster) {
        this.cluster = cluster;
        this.history = cluster.history;
        this.chains = cluster.random.nextBoolean();
        this.mayFlood = cluster.random.nextInt(12) == 0;
    }

    @Override
    public void open(Instance instance) {
        instance.node.rpc().method("echo", Codec.STRING, Codec.STRING).onRequest(1, request -> {
            echo(instance, request);
            request.respond("");
        });
        instance.node.rpc().method("slow", Codec.STRING, Codec.STRING).onRequest(1, request -> {
            cluster.sleep(1);
            request.respond("");
        });
        if (!instance.opensRings || !cluster.plan.has(Plan.Feature.RINGS)) return;
        for (String ring : List.of(RingWorkload.LEASED, RingWorkload.OPEN))
            instance.node.rpc().method(ring, Codec.STRING, Codec.STRING).onRequest(request -> {
                history.add(instance, new Handled(request.value(), turns++));
                if (cluster.hasFaults()) cluster.sleep(0.3); // so that faults strike between request and response
                request.respond(request.value());
            });
    }

    private void echo(Instance instance, Request<String, String> request) {
        String[] parts = request.value().split(" ", -1);
        history.add(instance, new Handled(parts[0], turns++));
        int hops = Integer.parseInt(parts[1]);
        if (hops > 0)
            ask(instance, request.sender(), hops - 1, true)
                    .exceptionally(error -> null)
                    .join();
        request.respond(parts[0]);
    }

    @Override
    public void step(Instance instance) {
        RandomGenerator random = cluster.random;
        List<String> live = Cluster.liveMembers(instance);
        if (live.isEmpty()) return;
        String member = cluster.pick(live);
        if (mayFlood && history.isHealthy(history.now(), history.now()) && !member.equals(instance.name)) {
            flood(instance, member);
        } else if (instance.opensRings && cluster.plan.has(Plan.Feature.RINGS) && random.nextBoolean()) {
            askOwner(instance, random.nextBoolean() ? RingWorkload.LEASED : RingWorkload.OPEN);
        } else if (chains && random.nextInt(10) == 0) {
            ask(instance, member, random.nextInt(1, 4), false);
        } else {
            for (int i = random.nextInt(3); i > 0; i--) ask(instance, member, 0, false);
        }
    }

    private CompletableFuture<Response<String>> ask(Instance instance, String member, int hops, boolean chained) {
        String request = "q" + requests++;
        String padding = cluster.random.nextInt(20) == 0 ? "x".repeat(5000) : "";
        return history.call(
                instance,
                new Ask(request, member, hops, chained, TIMEOUT),
                () -> instance.node
                        .rpc()
                        .method("echo", Codec.STRING, Codec.STRING)
                        .request(member, request + " " + hops + " " + padding, Cluster.duration(TIMEOUT)));
    }

    private void askOwner(Instance instance, String ring) {
        String request = "q" + requests++;
        String key = cluster.pick(RingWorkload.KEYS);
        history.call(
                instance,
                new AskOwner(request, ring, key, OWNER_TIMEOUT),
                () -> instance.node
                        .rpc()
                        .method(ring, Codec.STRING, Codec.STRING)
                        .requestOwner(key, request, Cluster.duration(OWNER_TIMEOUT)));
    }

    private void flood(Instance instance, String member) {
        mayFlood = false;
        history.add(instance, new Flood(member));
        for (int i = 0; i < FLOOD_REQUESTS; i++)
            instance.node
                    .rpc()
                    .method("slow", Codec.STRING, Codec.STRING)
                    .request(member, "", Cluster.duration(TIMEOUT));
    }
}
