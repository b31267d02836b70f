package dev.grapevine.history;

import dev.grapevine.Codec;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Publishes unique messages. Every process has a quick subscriber on each topic, and one that may be slow. */
final class TopicWorkload implements Workload {
    /** Retained for longer than the run. */
    static final String RELIABLE = "reliable";

    /** Retained for longer than the run, and ordered. */
    static final String FIFO = "fifo";

    /** Retained for less than a partition lasts. */
    static final String BRIEF = "brief";

    private static final List<String> TOPICS = List.of(RELIABLE, FIFO, BRIEF);
    private static final double RECEIPT_TIMEOUT = 30;

    record Publish(String topic, String message, int bytes) {}

    record Published(String topic, String message, long sequence) {}

    record Received(String topic, String message, long sequence, boolean slow) {}

    record Lost(String topic, Topic.Loss loss) {}

    record AwaitReceipts(String message, double timeout) implements History.Timed {}

    /** All receipts have arrived. The publisher listed these members as live both before and after the wait. */
    record Confirmed(String message, double since, List<String> live) {}

    private final Cluster cluster;
    private final History history;
    private boolean mayBurst;
    private int messages;

    TopicWorkload(Cluster cluster) {
        this.cluster = cluster;
        this.history = cluster.history;
        this.mayBurst = cluster.random.nextInt(8) == 0;
    }

    @Override
    public void open(Instance instance) {
        for (String name : TOPICS) {
            Topic<byte[]> topic = topic(instance, name);
            topic.onMessage(message -> received(instance, name, message, false));
            topic.onMessage(message -> {
                cluster.blockIfSlow(instance);
                received(instance, name, message, true);
            });
            topic.onLost(loss -> history.add(instance, new Lost(name, loss)));
        }
    }

    private static Topic<byte[]> topic(Instance instance, String name) {
        return instance.node.topic(name, Codec.BYTES, options(name));
    }

    static TopicOptions options(String name) {
        return new TopicOptions(
                name.equals(FIFO) ? Guarantee.FIFO : Guarantee.RELIABLE,
                name.equals(BRIEF) ? Duration.ofSeconds(5) : Duration.ofHours(12));
    }

    private void received(Instance instance, String topic, Topic.Message<byte[]> message, boolean slow) {
        history.add(instance, new Received(topic, StateWorkload.label(message.value()), message.sequence(), slow));
    }

    @Override
    public void step(Instance instance) {
        if (mayBurst && cluster.active().stream().anyMatch(other -> other.slowUntil > history.now() + 2)) {
            mayBurst = false;
            for (int i = 0; i < 8; i++) publish(instance, BRIEF, 700_000);
        }
        if (cluster.random.nextBoolean()) return;
        String topic = cluster.pick(TOPICS);
        int count = cluster.random.nextInt(6) == 0 ? 4 : 1; // several at once share a batch
        for (int i = 0; i < count; i++) publish(instance, topic, cluster.random.nextInt(15) == 0 ? 20_000 : 0);
    }

    @Override
    public void beforeEnd(Instance instance) {
        String topic = cluster.pick(TOPICS);
        publish(instance, topic, cluster.random.nextBoolean() ? 20_000 : 0);
        publish(instance, topic, 0);
    }

    private void publish(Instance instance, String name, int bytes) {
        Topic<byte[]> topic = topic(instance, name);
        String message = "m" + messages++;
        byte[] payload = Arrays.copyOf(message.getBytes(StandardCharsets.UTF_8), message.length() + bytes);
        history.call(
                        instance,
                        new Publish(name, message, bytes),
                        () -> topic.publish(payload).thenApply(Sent::new))
                .thenAccept(sent -> {
                    history.add(
                            instance,
                            new Published(name, message, sent.publication().sequence()));
                    if (name.equals(RELIABLE)) awaitReceipts(instance, message, sent.publication());
                });
    }

    private void awaitReceipts(Instance instance, String message, Topic.Publication publication) {
        double since = history.now();
        List<String> live = new ArrayList<>(Cluster.liveMembers(instance));
        history.call(instance, new AwaitReceipts(message, RECEIPT_TIMEOUT), publication::deliveredToAll)
                .thenRun(() -> {
                    live.retainAll(Cluster.liveMembers(instance));
                    history.add(instance, new Confirmed(message, since, live));
                });
    }

    /** Keeps the identity hash of a publication out of the history, which is the same in every run of a seed. */
    private record Sent(Topic.Publication publication) {
        @Override
        public String toString() {
            return "";
        }
    }
}
