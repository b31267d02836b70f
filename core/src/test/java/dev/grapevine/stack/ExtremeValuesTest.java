package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RingMembership;
import dev.grapevine.core.TestRuns;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryMessage;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.rumor.RumorMessage;
import dev.grapevine.state.Origin;
import dev.grapevine.state.Segment;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateMessage;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.VersionVector;
import dev.grapevine.swim.HyParView;
import dev.grapevine.swim.Members;
import dev.grapevine.swim.Message;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicEvent;
import dev.grapevine.topic.TopicMessage;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.transport.engine.TransportMessages;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.ProcessSecret;
import dev.grapevine.wire.Wire;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A member sends well-formed messages with extreme numbers in each field of each message of each protocol. No node may
 * hang, lose node state or members, or reject later messages.
 */
class ExtremeValuesTest {
    /**
     * Values at the limits of all codecs. They are in descending order, so that accepting one value never makes the
     * next one look like a small increment.
     */
    private static final long[] EXTREME_LONGS = LongStream.concat(
                    IntStream.rangeClosed(0, 51).mapToLong(bits -> Long.MAX_VALUE >> bits),
                    LongStream.of(0, -1, Long.MIN_VALUE))
            .toArray();

    private static final int NODES = 4;
    private static final int VOTES = 12; // size of the set reconciliation sketch
    private static final int MAX_DATAGRAM_BYTES = 65_507; // largest UDP payload
    private static final byte[] EMPTY_PACKET = packet(0, null); // opens a stream

    /** A captured message. */
    private record Sample(int from, int to, int type, Object message) {}

    private static final class Net extends NodeNet {
        final Set<String> received = new HashSet<>();
        final Map<String, Sample> samples = new LinkedHashMap<>();
        private final ProtocolDispatcher protocols = new ProtocolDispatcher(settings(0, null), Members.random(1));
        private int round;

        Net() {
            super(NODES, null);
            run(10 * SECOND);
            for (int i = 0; i < NODES; i++) useAllProtocols(i);
            run(30 * SECOND);
        }

        /** Returns the packet that identifies the sender on a stream. */
        byte[] senderPacket(int node) {
            return packet(
                    Transport.MESSAGE_TYPE,
                    TransportMessages.sender(nodes.get(node).membership().self().address()));
        }

        private void useAllProtocols(int node) {
            byte[] payload = payload(node);
            command(node, new PublishRumor(payload));
            command(node, new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, payload));
            command(node, new StateCommand.Write(StateKey.nodeState("n" + node, "k" + round), payload, null, false));
            command(node, new StateCommand.Write(StateKey.shared("lmap", "k" + node), payload, null, true));
            command(node, new QueryCommand.Start("q", payload, Map.of(), 0));
            command(node, new AggregateCommand.Contribute("load", node));
            command(node, new RpcCommand.Request("n" + (node + 1) % NODES, "h", "", payload, SECOND));
        }

        private byte[] payload(int node) {
            return ("word " + round + " of " + node).getBytes(StandardCharsets.UTF_8);
        }

        /** Makes the nodes send as many kinds of messages as possible. */
        void generateTraffic() {
            command(0, new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, new byte[100_000]));
            command(1, new StateCommand.Write(StateKey.shared("lmap", "large"), new byte[1 << 20], null, true));
            command(2, new SyncCommand.Await(SECOND));
            run(10 * SECOND);
            for (int i = 0; i < NODES; i++) {
                isolated = i;
                for (int j = 0; j < NODES; j++) useAllProtocols(j);
                run(30 * SECOND);
                isolated = -1;
                run(30 * SECOND);
                round++;
            }
        }

        /** Makes every node use every protocol. Returns a description of what was not delivered; empty if all was. */
        String checkAllProtocols() {
            round++;
            for (int i = 0; i < NODES; i++) useAllProtocols(i);
            run(30 * SECOND);
            List<String> failures = new ArrayList<>();
            for (int i = 0; i < NODES; i++) {
                NodeMachine node = nodes.get(i);
                if (node.membership().liveMembers() != NODES) failures.add("n" + i + " misses members");
                for (int j = 0; j < NODES; j++) {
                    String payload = new String(payload(j), StandardCharsets.UTF_8);
                    for (String protocol : List.of("rumor", "topic", "query"))
                        if (!received.contains(i + protocol + payload))
                            failures.add("n" + i + " lacks a " + protocol + " of n" + j);
                    var entry = node.state().store().get(StateKey.shared("lmap", "k" + j));
                    if (entry == null || !Arrays.equals(entry.latest().value().bytes(), payload(j)))
                        failures.add("n" + i + " lacks the entry of n" + j);
                    for (int k = 0; k <= round; k += Math.max(1, round)) {
                        var nodeState = node.state().store().get(StateKey.nodeState("n" + j, "k" + k));
                        if (nodeState == null || !nodeState.hasValue())
                            failures.add("n" + i + " lacks node state key " + k + " of n" + j);
                    }
                }
            }
            return String.join(", ", failures);
        }

        @Override
        void published(int node, Event event) {
            switch (event) {
                case Rumor rumor -> received(node, "rumor", rumor.payload());
                case TopicEvent.Delivered message ->
                    received(node, "topic", message.messages().bytes());
                case QueryReceived query -> received(node, "query", query.payload());
                case RequestReceived request ->
                    command(node, new RpcCommand.Respond(request, RpcStatus.NO_HANDLER, new byte[0]));
                default -> {}
            }
        }

        private void received(int node, String protocol, byte[] bytes) {
            received.add(node + protocol + new String(bytes, StandardCharsets.UTF_8));
        }

        @Override
        void sent(int from, int to, byte[] packet) {
            if (protocols == null || (packet[0] & 4) != 0) return; // skip packets with the handshake flag
            ByteBuffer body = ByteBuffer.wrap(
                    packet, Envelope.PLAINTEXT_OVERHEAD_BYTES, packet.length - Envelope.PLAINTEXT_OVERHEAD_BYTES);
            while (body.hasRemaining()) {
                int type = Wire.u8(body);
                int length = (int) Wire.varint(body);
                ByteBuffer fields =
                        ByteBuffer.wrap(packet, body.position(), length).slice();
                body.position(body.position() + length);
                Object message = protocols.hasProtocol(type)
                        ? protocols.decode(type, fields)
                        : type == Transport.MESSAGE_TYPE
                                ? TransportMessages.decode(fields)
                                : Message.decode(type, fields, member -> member);
                if (message == null) continue;
                samples.putIfAbsent(type + " " + shape(message), new Sample(from, to, type, message));
            }
        }
    }

    /** Each call of {@code getRecordComponents} returns new accessors, whose first use is slow. */
    private static final ClassValue<RecordComponent[]> COMPONENTS = new ClassValue<>() {
        @Override
        protected RecordComponent[] computeValue(Class<?> type) {
            return type.getRecordComponents();
        }
    };

    /** Returns the record classes that make up a message. */
    private static String shape(Object value) {
        if (value instanceof List<?> list) return list.isEmpty() ? "" : shape(list.getFirst());
        if (!(value instanceof Record)) return "";
        StringBuilder shape = new StringBuilder(value.getClass().getSimpleName());
        for (RecordComponent component : COMPONENTS.get(value.getClass())) {
            Object part = read(component, value);
            if (part != null) shape.append(' ').append(shape(part));
        }
        return shape.toString().strip();
    }

    /** Returns the captured messages, plus one of each type that the nodes never sent, built from their parts. */
    private static Map<String, Sample> withUnsentTypes(Map<String, Sample> sent) {
        Map<String, Sample> all = new LinkedHashMap<>(sent);
        Map<String, Object> parts = new HashMap<>();
        for (Sample sample : sent.values()) collect(sample.message(), parts);
        Map<Integer, Class<?>> protocols = Map.of(
                0,
                Message.class,
                32,
                RumorMessage.class,
                33,
                StateMessage.class,
                40,
                TopicMessage.class,
                42,
                QueryMessage.class);
        protocols.forEach((type, messages) -> {
            for (Object message : sampleValues(messages, "", parts))
                if (sent.values().stream()
                        .noneMatch(sample -> shape(sample.message()).equals(shape(message))))
                    all.put("unsent " + shape(message), new Sample(2, 1, type, message));
        });
        for (Encodable message : TransportMessages.rareOnes(Address.ipv4(0x0A00_0001, 7946)))
            all.put("unsent " + shape(message), new Sample(2, 1, Transport.MESSAGE_TYPE, message));
        return all;
    }

    private static void collect(Object value, Map<String, Object> parts) {
        parts.putIfAbsent(value.getClass().getName(), value);
        if (value instanceof List<?> list) for (Object item : list) collect(item, parts);
        if (!(value instanceof Record)) return;
        for (RecordComponent item : COMPONENTS.get(value.getClass())) {
            Object part = read(item, value);
            if (part == null) continue;
            parts.putIfAbsent(item.getGenericType() + " " + item.getName(), part);
            collect(part, parts);
        }
    }

    /** Returns one sample value for each concrete subtype of {@code type}, reusing captured {@code parts}. */
    private static List<Object> sampleValues(Type type, String name, Map<String, Object> parts) {
        if (type instanceof ParameterizedType list)
            return List.of(List.of(
                    sampleValues(list.getActualTypeArguments()[0], name, parts).getFirst()));
        Class<?> rawType = type == RingMembership.class ? OpenRing.class : (Class<?>) type;
        if (rawType == StateMessage.class && !name.isEmpty()) return List.of(new StateMessage.TimeRequest()); // wrapped
        if (rawType.isSealed()) {
            List<Object> all = new ArrayList<>();
            for (Class<?> subtype : rawType.getPermittedSubclasses())
                if (subtype != StateMessage.Encoded.class) all.addAll(sampleValues(subtype, name, parts));
            return all;
        }
        Object captured = parts.getOrDefault(type + " " + name, parts.get(rawType.getName()));
        if (rawType.isRecord()
                && Arrays.stream(rawType.getRecordComponents())
                        .anyMatch(component -> component.getType().isSealed())) captured = null;
        if (captured != null) return List.of(captured);
        if (rawType.isEnum()) return List.of(rawType.getEnumConstants()[0]);
        if (rawType.isRecord()) return sampleRecords(rawType, parts);
        return List.of(
                switch (rawType.getSimpleName()) {
                    case "int" -> 1;
                    case "long" -> 1L;
                    case "boolean" -> true;
                    case "String" -> "n1";
                    case "int[]" -> new int[] {1};
                    case "long[]" -> name.equals("rows") ? new long[] {1, 1, 1} : new long[] {1};
                    case "byte[]" -> new byte[name.equals("votes") ? VOTES : 1];
                    case "VersionVector" -> VersionVector.of((Origin) parts.get(Origin.class.getName()), 1);
                    case "CodedSymbols" -> newInstance(rawType, new Class<?>[] {int.class, int.class}, 0, 1);
                    default -> throw new AssertionError("no value for " + type + " " + name);
                });
    }

    private static List<Object> sampleRecords(Class<?> rawType, Map<String, Object> capturedParts) {
        // HyParView identifies members by address.
        boolean isHyParView = rawType.getEnclosingClass() == HyParView.Message.class;
        Map<String, Object> parts = isHyParView ? Map.of(String.class.getName(), "10.0.0.1:7946") : capturedParts;
        RecordComponent[] components = rawType.getRecordComponents();
        List<Object[]> all = new ArrayList<>();
        all.add(new Object[components.length]);
        for (int i = 0; i < components.length; i++) {
            List<Object[]> extended = new ArrayList<>();
            for (Object value : sampleValues(components[i].getGenericType(), components[i].getName(), parts))
                for (Object[] before : all) {
                    Object[] copy = before.clone();
                    copy[i] = value;
                    extended.add(copy);
                }
            all = extended;
        }
        List<Object> instances = new ArrayList<>();
        for (Object[] values : all) instances.add(newRecord(rawType, components, values));
        return instances;
    }

    private static byte[] packet(int type, @Nullable Object message) {
        Envelope envelope = new Envelope("c", null, ProcessSecret.simulated(7));
        ByteBuffer packet =
                ByteBuffer.allocate(4096 + (message instanceof Encodable encodable ? encodable.sizeBytes() : 0));
        envelope.beginPacket(packet);
        if (message != null)
            new TypedMessage(type, (Encodable) message).encode(packet); // a stream's first packet is empty
        envelope.finishPacket(packet, 0);
        return Arrays.copyOf(packet.array(), packet.position());
    }

    /** Passes to {@code consumer} every copy of {@code value} in which one number is replaced by an extreme one. */
    private static void forEachMutation(String path, Object value, BiConsumer<String, Object> consumer) {
        switch (value) {
            case Address address -> {} // not a number
            case Integer number -> {
                for (long extreme : EXTREME_LONGS) if (extreme == (int) extreme) consumer.accept(path, (int) extreme);
                consumer.accept(path, Integer.MIN_VALUE);
            }
            case Long number -> {
                for (long extreme : EXTREME_LONGS) consumer.accept(path, extreme);
            }
            case Double number -> {
                for (double extreme : new double[] {0, -1, Double.MAX_VALUE, -Double.MAX_VALUE, Double.MIN_VALUE})
                    consumer.accept(path, extreme);
            }
            case int[] numbers
            when numbers.length > 0 ->
                forEachMutation(path + "[0]", numbers[0], (fieldPath, mutated) -> {
                    int[] copy = numbers.clone();
                    copy[0] = (int) mutated;
                    consumer.accept(fieldPath, copy);
                });
            case long[] numbers
            when numbers.length > 0 ->
                forEachMutation(path + "[0]", numbers[0], (fieldPath, mutated) -> {
                    long[] copy = numbers.clone();
                    copy[0] = (long) mutated;
                    consumer.accept(fieldPath, copy);
                });
            case List<?> list
            when !list.isEmpty() ->
                forEachMutation(path + "[0]", list.getFirst(), (fieldPath, mutated) -> {
                    List<Object> copy = new ArrayList<>(list);
                    copy.set(0, mutated);
                    consumer.accept(fieldPath, copy);
                });
            case Record message -> {
                RecordComponent[] components = COMPONENTS.get(message.getClass());
                Object[] values = new Object[components.length];
                for (int i = 0; i < values.length; i++) values[i] = read(components[i], message);
                for (int i = 0; i < values.length; i++) {
                    int index = i;
                    if (values[i] == null) continue;
                    forEachMutation(path + "." + components[i].getName(), values[i], (fieldPath, mutated) -> {
                        Object[] copy = values.clone();
                        copy[index] = mutated;
                        Object mutatedRecord = newRecord(message.getClass(), components, copy);
                        if (mutatedRecord != null) consumer.accept(fieldPath, mutatedRecord);
                    });
                }
            }
            default -> {}
        }
    }

    private static Object read(RecordComponent component, Object record) {
        try {
            component.getAccessor().setAccessible(true);
            return component.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    /** Constructs a record; null if the constructor rejects the values. */
    private static Object newRecord(Class<?> type, RecordComponent[] components, Object[] values) {
        return newInstance(
                type, Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new), values);
    }

    private static Object newInstance(Class<?> type, Class<?>[] parameters, Object... values) {
        try {
            Constructor<?> constructor = type.getDeclaredConstructor(parameters);
            constructor.setAccessible(true);
            return constructor.newInstance(values);
        } catch (InvocationTargetException e) {
            return null;
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    @Tag("slow")
    void aForgedVersionHidesNoLaterUpdates() {
        Net net = new Net();
        StateReplica owner = net.nodes.get(1).state();
        long maxVersion = (1L << 60) - 1;
        List<Segment> forgedSegments = List.of(
                new Segment(owner.nodeStateOrigin(), 0, maxVersion, 0, 0, List.of()),
                new Segment(owner.sharedOrigin(), 0, maxVersion, 0, 0, List.of()));
        StateMessage forged = new StateMessage.Delta(forgedSegments, false);
        for (int to : new int[] {0, 3}) net.send(2, to, packet(33, forged));
        assertThat(net.checkAllProtocols()).isEmpty();
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @Tag("slow")
    void extremeNumbersNeitherHangANodeNorHideItsMessages() {
        Net first = new Net();
        assertThat(first.checkAllProtocols()).isEmpty();
        Map<String, List<byte[]>> packets = new LinkedHashMap<>();
        Map<String, Sample> samples = new LinkedHashMap<>();
        first.generateTraffic();
        withUnsentTypes(first.samples)
                .forEach((name, sample) -> forEachMutation(name, sample.message(), (path, message) -> {
                    try {
                        packets.computeIfAbsent(path, key -> new ArrayList<>()).add(packet(sample.type(), message));
                        samples.put(path, sample);
                    } catch (IllegalArgumentException
                            | BufferOverflowException
                            | MalformedPacketException notEncodable) {
                        // No node can send it.
                    }
                }));
        assertThat(packets.keySet()).hasSizeGreaterThan(100);
        Map<String, String> failures = new LinkedHashMap<>();
        Net net = new Net();
        // Checking the cluster is the expensive part, so the quick run does it only after several fields.
        int fieldsPerCheck = TestRuns.size(120, 1);
        List<String> unchecked = new ArrayList<>();
        int remaining = packets.size();
        for (Map.Entry<String, List<byte[]>> field : packets.entrySet()) {
            Sample sample = samples.get(field.getKey());
            for (int copy = 0; copy < 3; copy++)
                for (byte[] packet : field.getValue()) {
                    if (copy < 2 && packet.length < MAX_DATAGRAM_BYTES) net.send(sample.from(), sample.to(), packet);
                    else
                        net.sendByStream(
                                sample.from(), sample.to(), EMPTY_PACKET, net.senderPacket(sample.from()), packet);
                }
            unchecked.add(field.getKey());
            if (--remaining > 0 && unchecked.size() < fieldsPerCheck) continue;
            String failure = net.checkAllProtocols();
            if (!failure.isEmpty()) {
                failures.put(unchecked.toString(), failure);
                net = new Net();
            }
            unchecked.clear();
        }
        assertThat(failures).isEmpty();
    }
}
