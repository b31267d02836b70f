package dev.grapevine.bench.scale;

import dev.grapevine.bench.scale.SpreadMeter.Update;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Subscribes every member to the topic, and follows each message to its subscribers. */
final class Messages {
    /** Starts every payload, so that its copies can be counted on the wire. */
    private static final long MARKER = 0xA7C3_19E5_8B4D_F261L;

    private final Fleet fleet;
    private final List<Update> published = new ArrayList<>();

    Messages(Fleet fleet) {
        this.fleet = fleet;
        if (!fleet.workload().has(Workload.Part.TOPIC)) return;
        fleet.onEachProcess((node, member) -> fleet.topic(member).onMessage(message -> {
            int number = ByteBuffer.wrap(message.value()).getInt(Long.BYTES);
            published.get(number).reached(member);
        }));
    }

    /** Publishes a message from the next publisher, and reports its deliveries to {@code update}. */
    @SuppressWarnings("FutureReturnValueIgnored") // a rejected message shows as missed
    void publish(Update update) {
        int number = published.size();
        published.add(update);
        ByteBuffer payload = ByteBuffer.allocate(Workload.MESSAGE_BYTES);
        fleet.topic(number % Workload.PUBLISHERS)
                .publish(payload.putLong(MARKER).putInt(number).array());
    }

    /** Counts the payloads in unencrypted bytes. */
    static int payloadsIn(ByteBuffer bytes) {
        int count = 0;
        for (int i = bytes.position(); i <= bytes.limit() - Long.BYTES; i++) if (bytes.getLong(i) == MARKER) count++;
        return count;
    }
}
