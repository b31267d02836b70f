package dev.grapevine.cli.demo;

import dev.grapevine.Builder;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectedException;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.sim.Quantile;
import dev.grapevine.topic.TopicAim;
import dev.grapevine.topic.TopicEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/** Publishes messages on a topic between real nodes in this process, each with its own sockets on loopback. */
final class BroadcastDemo implements AutoCloseable {
    private static final String TOPIC = "demo";
    private static final int OUTSTANDING = 256; // publications that wait to be accepted
    private static final int OUTSTANDING_BYTES = 8 << 20; // likewise; a node allows twice as much
    private static final long PATIENCE_NANOS = 20_000_000_000L; // without any delivery
    private static final long MOST_KEPT_BYTES = 64L << 20; // on each node; older messages leave the window
    // Guarantee.BEST_EFFORT promises this coverage while links lose no more than this.
    private static final double BEST_EFFORT_COVERAGE = 0.99;
    private static final double BEST_EFFORT_LOSS = 0.1;

    /** The messages that one node received. Guarded by its own lock. */
    private static final class Receiver {
        final long[][] at; // when each message came, nanoseconds, by sender and sequence - 1; 0 for never
        final int[] last;
        long received;
        long twice;
        long outOfOrder;
        long relayed;
        long hops;
        int lastHop;
        int newestHop; // of the newest message of sender 0, with the node that sent it

        @Nullable
        Address newestFrom;

        Receiver(int senders, int messages) {
            at = new long[senders][messages / senders + 1];
            last = new int[senders];
        }

        synchronized void take(int sender, int sequence, long atNanos, int hop, @Nullable Address from) {
            if (at[sender][sequence - 1] != 0) twice++;
            else received++;
            at[sender][sequence - 1] = atNanos;
            if (sequence < last[sender]) outOfOrder++;
            last[sender] = Math.max(last[sender], sequence);
            if (hop > 0) relayed++;
            hops += hop;
            lastHop = Math.max(lastHop, hop);
            if (sender != 0 || sequence != last[0]) return;
            newestHop = hop;
            newestFrom = from;
        }

        synchronized long received() {
            return received;
        }
    }

    private final BroadcastCommand options;
    private final TopicAim aim;
    private final long seed;
    private final Progress progress;
    private final Cluster cluster;
    private final List<Grapevine> nodes = new ArrayList<>();
    private final Map<String, Integer> byName = new HashMap<>();
    private final List<Receiver> receivers = new ArrayList<>();
    private final int[] accepted;
    private Topic.@Nullable Publication last;
    private long everywhere;
    private final Set<Integer> contradicting = ConcurrentHashMap.newKeySet(); // nodes that cannot meet the aim

    BroadcastDemo(BroadcastCommand options, TopicAim aim, long seed, Progress progress) throws IOException {
        this.options = options;
        this.aim = aim;
        this.seed = seed;
        this.progress = progress;
        this.cluster = new Cluster(options.nodes, seed);
        this.accepted = new int[options.senders];
    }

    BroadcastResult run() throws IOException, InterruptedException {
        start();
        // A node with a partial view has fewer than five neighbours while others are still looking for theirs.
        int known = options.partial ? Math.min(4, nodes.size()) : nodes.size();
        Duration patience = Duration.ofMinutes(2).plusMillis(nodes.size() * 100L);
        for (Grapevine node : nodes) node.awaitMembers(known, patience);
        for (int i = 0; i < nodes.size(); i++) {
            int node = i;
            nodes.get(i).listen(event -> onEvent(node, event));
        }
        long bytesBefore = sum("datagram_bytes_out") + sum("stream_bytes_out");
        long began = System.nanoTime();
        publish();
        double seconds = (awaitDeliveries() - began) / 1e9;
        return result(seconds, sum("datagram_bytes_out") + sum("stream_bytes_out") - bytesBefore);
    }

    private void start() throws IOException {
        // All nodes share one heap, and messages may fill half of it.
        long kept = Math.clamp(Runtime.getRuntime().maxMemory() / 2 / options.nodes, 4L << 20, MOST_KEPT_BYTES);
        for (int i = 0; i < options.nodes; i++) {
            Builder builder = cluster.next()
                    .profile(Profile.LAN)
                    .topicMemory(kept)
                    .topicAim(aim.bytesPerSecond(), aim.coverage());
            if (options.partial) builder.partialView();
            Grapevine node = cluster.world(options.loss).start(builder::start);
            cluster.started(node.address());
            nodes.add(node);
            receivers.add(new Receiver(options.senders, options.messages));
            byName.put(node.name(), i);
        }
    }

    private void onEvent(int node, Event event) {
        if (event instanceof TopicEvent.Aimed aimed) {
            if (aimed.met()) contradicting.remove(node);
            else contradicting.add(node);
        }
        if (!(event instanceof TopicEvent.Delivered delivered)
                || !delivered.publisher().topic().equals(TOPIC)) return;
        int sender = byName.getOrDefault(delivered.publisher().origin(), -1);
        if (sender < 0 || sender >= options.senders) return;
        long atNanos = nodes.get(node).startNanos() + delivered.atNanos();
        receivers.get(node).take(sender, (int) delivered.sequence(), atNanos, delivered.hops(), delivered.from());
    }

    private void publish() throws InterruptedException {
        byte[] bytes = new byte[options.size];
        cluster.random.nextBytes(bytes);
        List<Topic> topics = new ArrayList<>();
        for (int i = 0; i < options.senders; i++)
            topics.add(nodes.get(i).topic(TOPIC).withGuarantee(options.guarantee));
        ArrayDeque<CompletableFuture<Topic.Publication>> waiting = new ArrayDeque<>();
        int most = Math.clamp(OUTSTANDING_BYTES / options.size, 1, OUTSTANDING);
        long began = System.nanoTime();
        for (int i = 0; i < options.messages; i++) {
            if (i == options.messages / 3) kill();
            if (options.rate > 0) {
                long due = began + i * 1_000_000_000L / options.rate;
                for (long left; (left = due - System.nanoTime()) > 0; ) TimeUnit.NANOSECONDS.sleep(left);
            }
            int sender = i % options.senders;
            while (waiting.size() >= most) settle(waiting);
            waiting.add(topics.get(sender).publish(bytes));
            accepted[sender]++;
            progress.at(i);
        }
        while (!waiting.isEmpty()) settle(waiting);
    }

    private void settle(ArrayDeque<CompletableFuture<Topic.Publication>> waiting) {
        try {
            last = waiting.removeFirst().join();
        } catch (CompletionException refused) {
            if (refused.getCause() instanceof RejectedException reason)
                throw new IllegalStateException("a message was refused: " + reason.getMessage(), refused);
            throw refused;
        }
    }

    private void kill() {
        for (int i = 0; i < options.kill; i++) nodes.get(victim(i)).kill();
    }

    // The killed nodes are spread over those that do not publish.
    private int victim(int i) {
        int first = options.senders;
        return first + (int) ((long) i * (options.nodes - first) / Math.max(1, options.kill));
    }

    private boolean isVictim(int node) {
        for (int i = 0; i < options.kill; i++) if (victim(i) == node) return true;
        return false;
    }

    /**
     * Waits until all surviving nodes have everything, or no more deliveries come. Returns the time of the last
     * delivery.
     */
    private long awaitDeliveries() throws InterruptedException {
        long due = (long) (options.nodes - options.kill) * options.messages;
        long before = -1;
        long changed = System.nanoTime();
        while (true) {
            long now = 0;
            for (int i = 0; i < receivers.size(); i++)
                if (!isVictim(i)) now += receivers.get(i).received();
            progress.at((int) (now / (options.nodes - options.kill)));
            if (now != before) changed = System.nanoTime();
            before = now;
            boolean quiet =
                    options.guarantee == Guarantee.BEST_EFFORT && System.nanoTime() - changed > PATIENCE_NANOS / 2;
            if (now >= due || quiet || System.nanoTime() - changed > PATIENCE_NANOS) break;
            TimeUnit.MILLISECONDS.sleep(20);
        }
        if (isReported()) awaitReports();
        return changed;
    }

    private boolean isReported() {
        return options.guarantee.isReliable() && !options.partial;
    }

    // Killed members are not waited for once they are known to be dead.
    private void awaitReports() throws InterruptedException {
        Topic.Publication newest = last;
        if (newest == null) return;
        try {
            newest.awaitDelivered().get(PATIENCE_NANOS, TimeUnit.NANOSECONDS);
            everywhere = newest.sequence();
        } catch (ExecutionException | TimeoutException missing) {
            everywhere = 0;
        }
    }

    private BroadcastResult result(double seconds, long bytes) {
        long due = (long) (options.nodes - options.kill) * options.messages;
        long got = 0;
        long twice = 0;
        long outOfOrder = 0;
        long deliveries = 0;
        long hops = 0;
        int lastHop = 0;
        for (int i = 0; i < nodes.size(); i++) {
            Receiver receiver = receivers.get(i);
            synchronized (receiver) {
                if (!isVictim(i)) got += receiver.received;
                twice += receiver.twice;
                outOfOrder += receiver.outOfOrder;
                deliveries += receiver.relayed;
                hops += receiver.hops;
                lastHop = Math.max(lastHop, receiver.lastHop);
            }
        }
        long sent = sum("topic_payloads_out");
        long received = sum("topic_payloads_in");
        long control = sum("topic_control_out");
        double[] millis = latencies();
        boolean complete = got == due;
        boolean held = twice == 0
                && switch (options.guarantee) {
                    case BEST_EFFORT -> got >= leastCoverage() * due;
                    case RELIABLE -> complete;
                    case FIFO -> complete && outOfOrder == 0;
                };
        boolean byStream = options.size > 1_200;
        return new BroadcastResult(
                options.nodes,
                options.partial,
                options.guarantee.toString(),
                options.size,
                options.messages,
                options.senders,
                options.loss,
                options.kill,
                Arrays.stream(accepted).sum(),
                Math.floor(got * 1e6 / due) / 1e6,
                twice,
                outOfOrder,
                Numbers.round((double) received / Math.max(1, deliveries)),
                Numbers.round((double) sent / Math.max(1, deliveries)),
                Numbers.round(byStream ? 1 : 1 / (1 - options.loss)),
                lastHop,
                Numbers.round(Math.log(options.nodes) / Math.log(5) + 1.7), // degree 6, fitted to 6.0, 7.1, 9.0, 10.7
                Numbers.round((double) hops / Math.max(1, deliveries)),
                quantile(millis, 0.5),
                quantile(millis, 0.99),
                quantile(millis, 1),
                Numbers.round(seconds),
                Numbers.round(options.messages / seconds),
                bytes / options.nodes,
                deliveries * options.size / options.nodes,
                Numbers.round((double) control / Math.max(1, deliveries)),
                isReported() ? everywhere : null,
                aim.isSet() ? contradicting.size() : null,
                held,
                tree(),
                seed);
    }

    // A requested coverage is met, or some node reports that it cannot be.
    private double leastCoverage() {
        if (aim.coverage() > 0) return contradicting.isEmpty() ? aim.coverage() : 0;
        return options.loss > BEST_EFFORT_LOSS || aim.isSet() ? 0 : BEST_EFFORT_COVERAGE;
    }

    private double[] latencies() {
        DoubleStream.Builder millis = DoubleStream.builder();
        for (int i = 0; i < nodes.size(); i++) {
            for (int sender = 0; sender < options.senders; sender++) {
                if (i == sender) continue;
                long[] published = receivers.get(sender).at[sender];
                long[] at = receivers.get(i).at[sender];
                for (int j = 0; j < at.length; j++)
                    if (at[j] != 0 && published[j] != 0) millis.add(Math.max(0, (at[j] - published[j]) / 1e6));
            }
        }
        return millis.build().sorted().toArray();
    }

    private static double quantile(double[] sorted, double share) {
        if (sorted.length == 0) return 0;
        return Numbers.round(sorted[Quantile.index(sorted.length, share)]);
    }

    private List<Delivery> tree() {
        List<Delivery> tree = new ArrayList<>();
        int newest = accepted[0];
        for (int i = 0; i < nodes.size(); i++) {
            Receiver receiver = receivers.get(i);
            synchronized (receiver) {
                if (receiver.last[0] != newest) continue;
                double millis = (receiver.at[0][newest - 1] - receivers.get(0).at[0][newest - 1]) / 1e6;
                Integer from = receiver.newestHop == 0 ? null : cluster.at(receiver.newestFrom);
                tree.add(new Delivery(i, from, Numbers.round(millis), receiver.newestHop));
            }
        }
        tree.sort(Comparator.comparingInt(Delivery::hop).thenComparing(Delivery::millis));
        return tree;
    }

    private long sum(String counter) {
        return nodes.stream()
                .mapToLong(node -> node.counters().getOrDefault(counter, 0L))
                .sum();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
