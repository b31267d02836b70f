package dev.grapevine.system.soak;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** Messages and expiring keys, too many to record: the subscriber itself checks that each stream has no gap or duplicate. */
final class TrafficLoad {
    private final Grapevine node;
    private final Journal journal;
    private final Topic<byte[]> topic;
    private final Map<Long, Long> lastByProcess = new HashMap<>();
    private long sent;

    TrafficLoad(Grapevine node, Journal journal) {
        this.node = node;
        this.journal = journal;
        topic = node.topic("traffic", Codec.BYTES, new TopicOptions(Guarantee.FIFO, Duration.ofMinutes(2)));
        topic.onMessage(this::check);
        topic.onLost(loss -> journal.write("lost " + loss));
    }

    void start() {
        journal.writeEvery(Journal.INTERVAL_MILLIS, this::publish);
        LwwMap<byte[]> sessions = node.state().lwwMap("sessions", Codec.BYTES);
        journal.writeEvery(
                Journal.INTERVAL_MILLIS,
                () -> sessions.put(UUID.randomUUID().toString(), payload(), Duration.ofSeconds(20))
                        .join());
    }

    private void publish() {
        topic.publish(ByteBuffer.wrap(payload())
                        .putLong(journal.startNanos)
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
            journal.write("wrong message " + number + " of " + message.origin() + " follows " + last);
    }
}
