package dev.grapevine.sim.broadcast;

import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.PublisherId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;

/**
 * Compares broadcast protocols in the papers' setting (Leitão, Pereira, Rodrigues, DSN and SRDS 2007: 10,000 nodes,
 * active views of 5, passive views of 30): eager push to random members, flooding over HyParView, Plumtree over
 * HyParView, and Grapevine's topics over rings.
 *
 * @param nodes {@code 100..1000000}
 * @param messages the number of messages averaged per protocol, {@code 1..1000}
 */
public record BroadcastStudy(int nodes, int messages, long seed) {
    private static final long MS = 1_000_000;
    private static final long SECOND = 1_000 * MS;
    private static final int CYCLES = 30; // before the first message; the paper has 50
    private static final int SENDERS = 10;

    public BroadcastStudy {
        if (nodes < 100 || nodes > 1_000_000)
            throw new IllegalArgumentException("nodes must be in 100..1000000: " + nodes);
        if (messages < 1 || messages > 1_000)
            throw new IllegalArgumentException("messages must be in 1..1000: " + messages);
    }

    /**
     * The cost of one broadcast protocol.
     *
     * @param redundancy relative message redundancy: payloads per delivery, minus one
     * @param lastHop mean last delivery hop
     * @param published the papers' values for 10,000 nodes, or empty
     */
    public record ProtocolCost(
            String name,
            double coverage,
            double redundancy,
            double control,
            double lastHop,
            double meanHops,
            String published) {
        private static ProtocolCost stream(String name, List<BroadcastResult> results, String published) {
            double coverage = 0;
            double payloads = 0;
            double control = 0;
            double lastHop = 0;
            double meanHops = 0;
            for (BroadcastResult result : results) {
                coverage += result.coverage();
                payloads += result.payloadsPerDelivery() - 1;
                control += result.controlPerDelivery();
                lastHop += result.lastHop();
                meanHops += result.meanHops();
            }
            int count = results.size();
            return new ProtocolCost(
                    name,
                    coverage / count,
                    payloads / count,
                    control / count,
                    lastHop / count,
                    meanHops / count,
                    published);
        }
    }

    /**
     * The fraction of survivors that receive a message after a mass crash.
     *
     * @param before flooding over the old links
     * @param expected the theoretical value of {@code before} for a random overlay of this degree
     * @param reacted flooding after every survivor has replaced its broken links
     * @param cycles flooding two membership cycles later
     * @param tree the first Plumtree message after the links were replaced
     * @param topicsBeforeDetection a topic message within 2.5 s, before the crash is detected
     * @param topics the same message after the crash is detected
     */
    public record Crash(
            int percent,
            double before,
            double expected,
            double reacted,
            double cycles,
            double tree,
            double topicsBeforeDetection,
            double topics) {}

    /**
     * The result of a throughput run on topics.
     *
     * @param perSecond the total publish rate
     * @param deliveries the observed count; compare with {@code expected}
     */
    public record Storm(
            int nodes,
            int publishers,
            int perSecond,
            long published,
            long deliveries,
            long expected,
            double received,
            double sent,
            double p50Millis,
            double p99Millis,
            int violations,
            double wallSeconds) {}

    private RandomGenerator random(int stream) {
        return RandomGeneratorFactory.of("L64X128MixRandom").create(seed * 31 + stream);
    }

    private PartialViews views() {
        PartialViews views = new PartialViews(nodes, seed);
        for (int i = 0; i < CYCLES; i++) views.cycle();
        return views;
    }

    /** Measures the cost of each protocol. {@code listener} receives each result when it is done. */
    public List<ProtocolCost> costs(Consumer<ProtocolCost> listener) {
        List<ProtocolCost> costs = new ArrayList<>();
        PartialViews views = views();
        RandomGenerator random = random(1);
        int logFanout = (int) Math.ceil(Math.log(nodes)) + 5; // reaches all with a chance of 0.993
        for (int fanout : new int[] {4, logFanout}) {
            List<BroadcastResult> results = new ArrayList<>();
            for (int i = 0; i < messages; i++)
                results.add(BroadcastResult.push(views, random.nextInt(nodes), fanout, random));
            add(
                    costs,
                    ProtocolCost.stream(
                            "push to " + fanout + " random members", results, fanout == 4 ? "coverage .980" : ""),
                    listener);
        }
        List<BroadcastResult> floods = new ArrayList<>();
        for (int i = 0; i < messages; i++) floods.add(BroadcastResult.flood(views, random.nextInt(nodes)));
        add(costs, ProtocolCost.stream("flood over HyParView", floods, "redundancy 3, last hop 9.0"), listener);
        Plumtree single = new Plumtree(views, seed);
        add(
                costs,
                ProtocolCost.stream("Plumtree, one sender", tree(single, random, 1), "redundancy 0, control 3.0"),
                listener);
        Plumtree shared = new Plumtree(views, seed);
        add(
                costs,
                ProtocolCost.stream(
                        "Plumtree, " + SENDERS + " senders",
                        tree(shared, random, SENDERS),
                        "redundancy 0, control 3.9"),
                listener);
        add(costs, topics("topics, one publisher", 1), listener);
        add(costs, topics("topics, " + SENDERS + " publishers", SENDERS), listener);
        return costs;
    }

    private static void add(List<ProtocolCost> costs, ProtocolCost cost, Consumer<ProtocolCost> listener) {
        costs.add(cost);
        listener.accept(cost);
    }

    private List<BroadcastResult> tree(Plumtree cluster, RandomGenerator random, int senders) {
        int[] from = new int[senders];
        for (int i = 0; i < senders; i++) from[i] = random.nextInt(nodes);
        for (int i = 0; i < 10 * senders; i++) cluster.broadcast(from[i % senders]);
        List<BroadcastResult> results = new ArrayList<>();
        for (int i = 0; i < messages; i++) results.add(cluster.broadcast(from[i % senders]));
        return results;
    }

    private TopicCluster cluster(int size) {
        return new TopicCluster(size, seed);
    }

    private ProtocolCost topics(String name, int publishers) {
        TopicCluster cluster = cluster(nodes);
        for (int i = 0; i < 3 * publishers; i++) {
            cluster.publish(i % publishers, Guarantee.RELIABLE, new byte[16]);
            cluster.run(200 * MS);
        }
        cluster.run(3 * SECOND);
        List<BroadcastResult> results = new ArrayList<>();
        for (int i = 0; i < messages; i++) {
            cluster.reset();
            cluster.publish(i % publishers, Guarantee.RELIABLE, new byte[16]);
            cluster.run(SECOND);
            TopicCluster.Metrics metrics = cluster.metrics();
            results.add(new BroadcastResult(
                    nodes,
                    (int) metrics.deliveries() + 1,
                    metrics.payloadsSent(),
                    metrics.controlSent(),
                    metrics.lastHop(),
                    metrics.hops()));
        }
        return ProtocolCost.stream(name, results, "");
    }

    /** Measures the effect when {@code percent} of the nodes stop at once. */
    public Crash crash(int percent) {
        RandomGenerator random = random(100 + percent);
        int[] victims = victims(percent, random);
        PartialViews views = views();
        Plumtree tree = new Plumtree(views, seed);
        for (int i = 0; i < 5; i++) tree.broadcast(0);
        views.crash(victims);
        double before = flood(views);
        views.repairLinks();
        double reacted = flood(views);
        tree.relink();
        double first = tree.broadcast(0).coverage();
        views.cycle();
        views.cycle();
        double cycles = flood(views);
        TopicCluster cluster = cluster(nodes);
        for (int i = 0; i < 5; i++) {
            cluster.publish(0, Guarantee.RELIABLE, new byte[16]);
            cluster.run(200 * MS);
        }
        List<Integer> crashed = new ArrayList<>();
        for (int victim : victims) crashed.add(victim);
        cluster.crash(crashed);
        cluster.publish(0, Guarantee.RELIABLE, new byte[16]);
        cluster.run(2_500 * MS);
        double beforeDetection = received(cluster, 6);
        cluster.run(10 * SECOND);
        return new Crash(
                percent,
                before,
                expected(percent / 100.0),
                reacted,
                cycles,
                first,
                beforeDetection,
                received(cluster, 6));
    }

    /**
     * Returns the fraction of HyParView's survivors that a flood reaches: before link repair, after it, and after each
     * of two cycles.
     */
    public double[] views(int percent) {
        PartialViews views = new PartialViews(nodes, seed);
        for (int i = 0; i < 10; i++) views.cycle();
        double[] coverage = new double[4];
        views.crash(victims(percent, random(100 + percent)));
        coverage[0] = flood(views);
        views.repairLinks();
        coverage[1] = flood(views);
        views.cycle();
        coverage[2] = flood(views);
        views.cycle();
        coverage[3] = flood(views);
        return coverage;
    }

    private int[] victims(int percent, RandomGenerator random) {
        int[] order = new int[nodes - 1]; // node 0 sends
        for (int i = 0; i < order.length; i++) order[i] = i + 1;
        int count = (int) ((long) nodes * percent / 100);
        for (int i = 0; i < count; i++) {
            int other = i + random.nextInt(order.length - i);
            int swapped = order[i];
            order[i] = order[other];
            order[other] = swapped;
        }
        return Arrays.copyOf(order, count);
    }

    // Returns the best coverage from several survivors, so that a single isolated source does not skew the result.
    private static double flood(PartialViews views) {
        double best = 0;
        for (int node = 0, tries = 0; node < views.size() && tries < 20; node++) {
            if (views.isDown(node)) continue;
            tries++;
            best = Math.max(best, BroadcastResult.flood(views, node).coverage());
        }
        return best;
    }

    // u = f + (1 - f) u^(d - 1); the share of survivors in the giant component is 1 - u^d (degree 5).
    private static double expected(double crashed) {
        double unreached = 0;
        for (int i = 0; i < 10_000; i++) unreached = crashed + (1 - crashed) * Math.pow(unreached, 4);
        return Math.max(0, 1 - Math.pow(unreached, 5));
    }

    private static double received(TopicCluster cluster, long sequence) {
        PublisherId source = cluster.publishers().iterator().next();
        int live = 0;
        int received = 0;
        for (int i = 1; i < cluster.size(); i++) {
            if (cluster.isDown(i)) continue;
            live++;
            if (cluster.deliveries(i, source).contains(sequence)) received++;
        }
        return live == 0 ? 1 : received / (double) live;
    }

    /**
     * Partitions {@code size} nodes in half for 30 s while both sides publish. Returns the seconds from healing to
     * complete delivery.
     */
    public double partition(int size) {
        TopicCluster cluster = cluster(size);
        cluster.publish(0, Guarantee.RELIABLE, new byte[16]);
        cluster.run(SECOND);
        cluster.partition(size / 2);
        for (int i = 0; i < 60; i++) {
            cluster.publish(i % 2 == 0 ? 0 : size - 1, Guarantee.RELIABLE, new byte[16]);
            cluster.run(500 * MS);
        }
        cluster.partition(0);
        long healed = cluster.nowNanos();
        while (cluster.nowNanos() - healed < 60 * SECOND) {
            boolean complete = true;
            for (PublisherId source : cluster.publishers())
                complete &= cluster.violations(source).isEmpty();
            if (complete) return (cluster.nowNanos() - healed) / 1e9;
            cluster.run(100 * MS);
        }
        return Double.POSITIVE_INFINITY;
    }

    /**
     * Publishes {@code perSecond} messages a second, by {@code publishers} of {@code size} nodes in turn. Five seconds
     * after the last, every node must have all.
     */
    public Storm storm(int size, int publishers, int perSecond, double seconds) {
        long startNanos = System.nanoTime();
        TopicCluster cluster = cluster(size);
        for (int i = 0; i < publishers; i++) cluster.publish(i, Guarantee.FIFO, new byte[16]);
        cluster.run(SECOND);
        cluster.reset();
        long published = (long) (perSecond * seconds);
        for (long i = 0; i < published; i++) {
            cluster.publish((int) (i % publishers), Guarantee.FIFO, new byte[100]);
            cluster.run(SECOND / perSecond);
        }
        cluster.run(5 * SECOND);
        int violations = 0;
        for (PublisherId source : cluster.publishers())
            violations += cluster.violations(source).size();
        TopicCluster.Metrics metrics = cluster.metrics();
        return new Storm(
                size,
                publishers,
                perSecond,
                published,
                metrics.deliveries(),
                published * (size - 1),
                metrics.receivedPerDelivery(),
                metrics.sentPerDelivery(),
                metrics.latencyMillis(0.5),
                metrics.latencyMillis(0.99),
                violations,
                (System.nanoTime() - startNanos) / 1e9);
    }
}
