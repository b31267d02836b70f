package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Publishes unique messages and rumors. Every process has a quick subscriber on each topic, and one that may be slow. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class TopicWorkload implements Workload {
    /** Retained for longer than most histories last. */
    static final String RELIABLE = "reliable";

    /** Retained as long, and ordered. */
    static final String FIFO = "fifo";

    /** Retained for less than a partition lasts, and ordered. */
    static final String BRIEF = "brief";

    static final Duration RETENTION = Duration.ofHours(12);

    /** A real run lasts for hours, and must reach a steady size. */
    private static final Duration REAL_RETENTION = Duration.ofMinutes(10);

    private static final List<String> TOPICS = List.of(RELIABLE, FIFO, BRIEF);
    private static final double RECEIPT_TIMEOUT = 30;

    record Publish(String topic, String message, int bytes) {}

    record Published(String topic, String message, long sequence) {}

    record Received(String topic, String message, long sequence, boolean isSlow) {}

    /** Messages are lost: these of one publisher, or unknown ones if the origin is empty. */
    record Lost(String topic, String origin, long first, long last) {}

    record AwaitReceipts(String message, double timeout) implements Call.Timed {}

    /** All receipts have arrived. The publisher listed these members as live both before and after the wait. */
    record Confirmed(String message, double since, List<String> live) {}

    record Gossip(String rumor) {}

    record Heard(String rumor) {}

    private boolean hasBurst;

    static Duration retention(Setup setup) {
        return setup.has(Option.REAL_PROCESSES) ? REAL_RETENTION : RETENTION;
    }

    @Override
    public void start(Instance instance) {
        for (String name : TOPICS) {
            Topic<byte[]> topic = topic(instance, name);
            topic.onMessage(message ->
                    instance.record(new Received(name, Values.label(message.value()), message.sequence(), false)));
            topic.onMessage(message -> {
                RegisterWorkload.blockIfSlow(instance);
                instance.record(new Received(name, Values.label(message.value()), message.sequence(), true));
            });
            topic.onLost(loss -> instance.record(
                    loss instanceof Topic.Loss.Range(String origin, long first, long last)
                            ? new Lost(name, origin, first, last)
                            : new Lost(name, "", 0, 0)));
        }
        instance.node().onRumor(Codec.STRING, rumor -> instance.record(new Heard(rumor.value())));
    }

    private static Topic<byte[]> topic(Instance instance, String name) {
        Duration retention = name.equals(BRIEF)
                ? Duration.ofSeconds(5)
                : retention(instance.history().setup());
        return instance.node()
                .topic(
                        name,
                        Codec.BYTES,
                        new TopicOptions(name.equals(RELIABLE) ? Guarantee.RELIABLE : Guarantee.FIFO, retention));
    }

    @Override
    public void step(Instance instance) {
        History history = instance.history();
        RandomGenerator random = instance.random();
        boolean bursts = history.setup().has(Option.BURSTS) || history.setup().has(Option.SMALL_TOPIC_BUFFER);
        if (!hasBurst && bursts && history.had(history.now() + 2, history.now() + 2)) {
            hasBurst = true; // while a fault lasts, more than a subscriber's queue holds
            for (int i = 0; i < 8; i++) publish(instance, BRIEF, 700_000);
        }
        if (random.nextInt(40) == 0) {
            String rumor = instance.unique("g");
            instance.call(new Gossip(rumor), () -> instance.node().gossip(Codec.STRING, rumor));
        }
        if (random.nextBoolean()) return;
        String topic = random.nextInt(3) == 0 ? BRIEF : instance.pick(TOPICS);
        int count = random.nextInt(6) == 0 ? 4 : 1; // several at once share a batch
        for (int i = 0; i < count; i++)
            publish(instance, topic, random.nextInt(15) == 0 ? 5_000 : Values.padding(instance, 30));
    }

    @Override
    public void beforeEnd(Instance instance) {
        String topic = instance.pick(TOPICS);
        publish(instance, topic, instance.random().nextBoolean() ? 20_000 : 0);
        instance.after(0.001, () -> publish(instance, topic, 0)); // in a batch of its own, which may overtake
    }

    private static void publish(Instance instance, String name, int bytes) {
        String message = instance.unique("m");
        instance.call(
                        new Publish(name, message, bytes),
                        () -> topic(instance, name).publish(Values.of(message, bytes)))
                .thenAccept(publication -> {
                    instance.record(new Published(name, message, publication.sequence()));
                    if (name.equals(RELIABLE)) awaitReceipts(instance, message, publication);
                });
    }

    private static void awaitReceipts(Instance instance, String message, Topic.Publication publication) {
        double since = instance.history().now();
        List<String> live = new ArrayList<>(MemberWorkload.liveMembers(instance));
        instance.call(new AwaitReceipts(message, RECEIPT_TIMEOUT), publication::deliveredToAll)
                .thenRun(() -> {
                    live.retainAll(MemberWorkload.liveMembers(instance));
                    instance.record(new Confirmed(message, since, live));
                });
    }
}
