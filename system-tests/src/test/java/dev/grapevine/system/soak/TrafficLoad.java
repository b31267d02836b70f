package dev.grapevine.system.soak;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.core.Guarantee;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Messages, expiring keys and names of locks and limits, too many to record: the subscriber itself checks that each stream
 * has no gap or duplicate, and {@link ResourceUse} that nothing is left of them.
 */
final class TrafficLoad {
    private static final long INTERVAL_MILLIS = 1_000 / SoakSetup.RATE;

    private final Grapevine node;
    private final Tasks tasks;
    private final Topic<byte[]> topic;
    private final Map<Long, Long> lastByProcess = new HashMap<>();
    private long sent;

    TrafficLoad(Tasks tasks) {
        this.tasks = tasks;
        node = tasks.instance.node();
        topic = node.topic("traffic", Codec.BYTES, new TopicOptions(Guarantee.FIFO, Duration.ofMinutes(2)));
        topic.onMessage(this::check);
        topic.onLost(loss -> tasks.complain(Complaint.Kind.WRONG, "lost " + loss));
    }

    private Coordination group() {
        return Coordination.open(node, "traffic", tasks.instance.pod().ringOptions());
    }

    /** Opens the group, and waits for it as the Spring starter does before it reports readiness. */
    void awaitGroup() {
        group().available(Duration.ofSeconds(20)).exceptionally(missing -> null).join();
    }

    void start() {
        tasks.writeEvery(INTERVAL_MILLIS, this::publish);
        LwwMap<byte[]> sessions = node.state().lwwMap("sessions", Codec.BYTES);
        tasks.writeEvery(
                INTERVAL_MILLIS,
                () -> sessions.put(UUID.randomUUID().toString(), payload(), Duration.ofSeconds(20))
                        .join());
        tasks.every(2 * INTERVAL_MILLIS, this::useOnce);
    }

    private void useOnce() {
        String name = UUID.randomUUID().toString();
        RateLimiter limiter = group().rateLimiter("api", RateLimit.of(5, Duration.ofSeconds(1)));
        if (limiter.tryAcquire(name).join().isFallback() && tasks.instance.isAwake())
            tasks.complain(Complaint.Kind.FELL_BACK, "the rate limiter fell back");
        group().lock(name).acquire(Duration.ofSeconds(10)).join().close();
    }

    private void publish() {
        topic.publish(ByteBuffer.wrap(payload())
                        .putLong(tasks.instance.id())
                        .putLong(sent)
                        .array())
                .join();
        sent++;
    }

    /** One in a hundred is too large for UDP. */
    private static byte[] payload() {
        return new byte[ThreadLocalRandom.current().nextInt(100) == 0 ? 20_000 : 100];
    }

    private void check(Topic.Message<byte[]> message) {
        ByteBuffer fields = ByteBuffer.wrap(message.value());
        long process = fields.getLong();
        long number = fields.getLong();
        Long last = lastByProcess.put(process, number);
        if (last != null && number != last + 1)
            tasks.complain(Complaint.Kind.WRONG, "message " + number + " of " + message.origin() + " follows " + last);
    }
}
