package dev.grapevine.agent.api;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Request;
import dev.grapevine.agent.http.Json;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.topic.TopicEvent.Delivered;
import dev.grapevine.topic.TopicEvent.Filtered;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Traces the path of a topic message through the broadcast tree. Each agent remembers the sender and arrival time of
 * recent messages and reports them over RPC. Clocks may be skewed, so it reports the age of the arrival, which the caller
 * subtracts from the midpoint of the round trip (Cristian, "Probabilistic clock synchronization", 1989).
 */
final class DeliveryTracer {
    private static final String HANDLER = "grapevine/delivery";
    private static final int MAX_RECENT = 256;

    /**
     * How a message reached an agent.
     *
     * @param from the member that forwarded it; null at the publisher
     * @param millis since it was published
     */
    record Hop(String member, @Nullable String from, int hops, double millis) {}

    /** The RPC request. The component names are its JSON keys. */
    private record MessageId(String topic, String origin, long sequence) {}

    /** The RPC response; {@code from} is empty at the publisher. The component names are its JSON keys. */
    private record Arrival(String from, int hops, long agoNanos) {}

    /** The arrival of a batch, without its payload. */
    private record Receipt(
            PublisherId publisher,
            BiPredicate<String, Long> messages,
            @Nullable Address sender,
            int hops,
            long atNanos) {
        boolean contains(MessageId id) {
            return publisher.origin().equals(id.origin()) && messages.test(id.topic(), id.sequence());
        }
    }

    private final Grapevine node;
    private final ArrayDeque<Receipt> recent = new ArrayDeque<>(); // guarded by itself

    DeliveryTracer(Grapevine node) {
        this.node = node;
        node.onEvent(this::onEvent);
        node.rpc().method(HANDLER, Codec.BYTES, Codec.BYTES).onRequest(this::onRequest);
    }

    private void onEvent(Event event) {
        if (event instanceof Filtered batch) {
            add(new Receipt(batch.publisher(), batch::contains, batch.from(), batch.hops(), batch.atNanos()));
        } else if (event instanceof Delivered run) {
            add(new Receipt(
                    run.publisher(),
                    range(run.topic(), run.firstSequence(), run.lastSequence()),
                    run.from(),
                    run.hops(),
                    run.atNanos()));
        }
    }

    private static BiPredicate<String, Long> range(String name, long first, long last) {
        return (topic, sequence) -> topic.equals(name) && first <= sequence && sequence <= last;
    }

    private void add(Receipt receipt) {
        synchronized (recent) {
            recent.add(receipt);
            if (recent.size() > MAX_RECENT) recent.remove();
        }
    }

    private void onRequest(Request<byte[], byte[]> request) {
        MessageId id = Json.read(request.value(), MessageId.class);
        Optional<Receipt> match;
        synchronized (recent) {
            match = recent.stream().filter(receipt -> receipt.contains(id)).findFirst();
        }
        request.respond(match.map(receipt -> Json.write(new Arrival(
                        receipt.hops() == 0 ? "" : memberName(receipt.sender()),
                        receipt.hops(),
                        System.nanoTime() - node.startNanos() - receipt.atNanos())))
                .orElse(new byte[0]));
    }

    private String memberName(@Nullable Address address) {
        return node.members().stream()
                .filter(member -> member.address().equals(address))
                .map(Member::name)
                .findFirst()
                .orElse(String.valueOf(address));
    }

    /** Returns the arrival of one of this node's messages at each agent, earliest first. */
    List<Hop> trace(String topic, long sequence, long publishedNanos) {
        byte[] request = Json.write(new MessageId(topic, node.name(), sequence));
        List<Hop> estimates = ScatterGather.request(node, HANDLER, request, (response, respondedNanos) -> {
            if (response.value().length == 0) return null; // no longer among its recent messages
            Arrival arrival = Json.read(response.value(), Arrival.class);
            double millis = Math.max(0, respondedNanos - publishedNanos - arrival.agoNanos()) / 1e6;
            return new Hop(response.member(), arrival.from().isEmpty() ? null : arrival.from(), arrival.hops(), millis);
        });
        // The times are estimates: clamp them so that no member appears to have had the message before its sender.
        estimates.sort(Comparator.comparingInt(Hop::hops));
        Map<String, Double> millisByMember = new HashMap<>();
        List<Hop> path = new ArrayList<>();
        for (Hop hop : estimates) {
            double millis = Math.max(hop.millis(), millisByMember.getOrDefault(hop.from(), 0.0));
            millisByMember.put(hop.member(), millis);
            path.add(new Hop(hop.member(), hop.from(), hop.hops(), millis));
        }
        path.sort(Comparator.comparingDouble(Hop::millis));
        return path;
    }
}
