package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryMessage;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.rpc.RpcCommand;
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
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A member sends well-formed messages with extreme numbers, in each field of each message of each protocol. No node may
 * hang, lose facts or members, or refuse later messages.
 */
class ExtremeValuesTest {
    /** The limits of all codecs, the largest first, so that no value prepares the ground for the next. */
    private static final long[] LONGS = LongStream.concat(
                    IntStream.rangeClosed(0, 51).mapToLong(bits -> Long.MAX_VALUE >> bits),
                    LongStream.of(0, -1, Long.MIN_VALUE))
            .toArray();

    private static final int NODES = 4;
    private static final int VOTES = 12; // bytes in a comparison of sets
    private static final int MOST_BYTES = 65_507; // in a datagram
    private static final byte[] NOTHING = packet(0, null); // opens a stream

    /** A message recorded on its way. */
    private record Sample(int from, int to, int type, Object message) {}

    private static final class Net extends NodeNet {
        final Set<String> received = new HashSet<>();
        final Map<String, Sample> samples = new LinkedHashMap<>();
        private final ProtocolDispatcher protocols = new ProtocolDispatcher(settings(0, null), Members.random(1));
        private int round;

        Net() {
            super(NODES, null);
            run(10 * SECOND);
            for (int i = 0; i < NODES; i++) speak(i);
            run(30 * SECOND);
        }

        /** Names the sender of what follows on a stream. */
        byte[] introduction(int node) {
            return packet(
                    0, new Message.MemberRecord(nodes.get(node).membership().self()));
        }

        private void speak(int node) {
            byte[] word = word(node);
            command(node, new PublishRumor(word));
            command(node, new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, word));
            command(node, new StateCommand.Write(StateKey.nodeState("n" + node, "k" + round), word, null, false));
            command(node, new StateCommand.Write(new StateKey("", "s", "k" + node), word, null, true));
            command(node, new QueryCommand.Start("q", word, Map.of(), 0));
            command(node, new AggregateCommand.Contribute("load", node));
            command(node, new RpcCommand.Request("n" + (node + 1) % NODES, "h", "", word, SECOND));
        }

        private byte[] word(int node) {
            return ("word " + round + " of " + node).getBytes(StandardCharsets.UTF_8);
        }

        /** Makes the nodes send as many kinds of messages as possible. */
        void bustle() {
            command(0, new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, new byte[(1 << 20) + 1]));
            command(1, new StateCommand.Write(new StateKey("", "s", "large"), new byte[1 << 20], null, true));
            command(2, new InitialSync.Await(SECOND));
            run(10 * SECOND);
            for (int i = 0; i < NODES; i++) {
                away = i;
                for (int j = 0; j < NODES; j++) speak(j);
                run(30 * SECOND);
                away = -1;
                run(30 * SECOND);
                round++;
            }
        }

        /** Makes every node publish something new and returns what fails; empty if everything works. */
        String broken() {
            round++;
            for (int i = 0; i < NODES; i++) speak(i);
            run(30 * SECOND);
            List<String> broken = new ArrayList<>();
            for (int i = 0; i < NODES; i++) {
                NodeMachine node = nodes.get(i);
                if (node.membership().liveMembers() != NODES) broken.add("n" + i + " misses members");
                for (int j = 0; j < NODES; j++) {
                    String word = new String(word(j), StandardCharsets.UTF_8);
                    for (String way : List.of("rumor", "topic", "query"))
                        if (!received.contains(i + way + word)) broken.add("n" + i + " lacks a " + way + " of n" + j);
                    var entry = node.state().store().get(new StateKey("", "s", "k" + j));
                    if (entry == null || !Arrays.equals(entry.latest().value().bytes(), word(j)))
                        broken.add("n" + i + " lacks the entry of n" + j);
                    for (int k = 0; k <= round; k += Math.max(1, round)) {
                        var fact = node.state().store().get(StateKey.nodeState("n" + j, "k" + k));
                        if (fact == null || !fact.hasValue()) broken.add("n" + i + " lacks fact " + k + " of n" + j);
                    }
                }
            }
            return String.join(", ", broken);
        }

        @Override
        void published(int node, Event event) {
            switch (event) {
                case Rumor rumor -> received(node, "rumor", rumor.payload());
                case TopicEvent.Delivered message -> received(node, "topic", message.bytes());
                case QueryReceived question -> received(node, "query", question.payload());
                default -> {}
            }
        }

        private void received(int node, String way, byte[] bytes) {
            received.add(node + way + new String(bytes, StandardCharsets.UTF_8));
        }

        @Override
        void sent(int from, int to, byte[] packet) {
            if (protocols == null || (packet[0] & 4) != 0) return; // it begins with an introduction
            ByteBuffer body = ByteBuffer.wrap(
                    packet, Envelope.PLAINTEXT_OVERHEAD_BYTES, packet.length - Envelope.PLAINTEXT_OVERHEAD_BYTES);
            while (body.hasRemaining()) {
                int type = Wire.u8(body);
                int length = (int) Wire.varint(body);
                ByteBuffer one =
                        ByteBuffer.wrap(packet, body.position(), length).slice();
                body.position(body.position() + length);
                Object message = protocols.hasProtocol(type)
                        ? protocols.decode(type, one)
                        : Message.decode(type, one, member -> member);
                if (message == null) continue;
                samples.putIfAbsent(type + " " + shape(message), new Sample(from, to, type, message));
            }
        }
    }

    /** The record classes that make up a message. */
    private static String shape(Object value) {
        if (value instanceof List<?> list) return list.isEmpty() ? "" : shape(list.getFirst());
        if (!(value instanceof Record)) return "";
        StringBuilder shape = new StringBuilder(value.getClass().getSimpleName());
        for (RecordComponent each : value.getClass().getRecordComponents()) {
            Object part = read(each, value);
            if (part != null) shape.append(' ').append(shape(part));
        }
        return shape.toString().strip();
    }

    /** The messages that were sent, and one of each kind that the nodes had no reason to send, made of parts of those. */
    private static Map<String, Sample> everyKind(Map<String, Sample> sent) {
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
            for (Object message : kinds(messages, "", parts))
                if (sent.values().stream()
                        .noneMatch(known -> shape(known.message()).equals(shape(message))))
                    all.put("unsent " + shape(message), new Sample(2, 1, type, message));
        });
        return all;
    }

    private static void collect(Object value, Map<String, Object> parts) {
        parts.putIfAbsent(value.getClass().getName(), value);
        if (value instanceof List<?> list) for (Object each : list) collect(each, parts);
        if (!(value instanceof Record)) return;
        for (RecordComponent each : value.getClass().getRecordComponents()) {
            Object part = read(each, value);
            if (part == null) continue;
            parts.putIfAbsent(each.getGenericType() + " " + each.getName(), part);
            collect(part, parts);
        }
    }

    /** A value of each kind that a component can have. */
    private static List<Object> kinds(Type type, String name, Map<String, Object> parts) {
        if (type instanceof ParameterizedType list)
            return List.of(
                    List.of(kinds(list.getActualTypeArguments()[0], name, parts).getFirst()));
        Class<?> of = (Class<?>) type;
        if (of.isSealed()) {
            List<Object> all = new ArrayList<>();
            for (Class<?> one : of.getPermittedSubclasses())
                if (one != StateMessage.Encoded.class) all.addAll(kinds(one, name, parts));
            return all;
        }
        Object known = parts.getOrDefault(type + " " + name, parts.get(of.getName()));
        if (of.isRecord()
                && Arrays.stream(of.getRecordComponents())
                        .anyMatch(each -> each.getType().isSealed())) known = null;
        if (known != null) return List.of(known);
        if (of.isEnum()) return List.of(of.getEnumConstants()[0]);
        if (of.isRecord()) return records(of, parts);
        return List.of(
                switch (of.getSimpleName()) {
                    case "int" -> 1;
                    case "long" -> 1L;
                    case "boolean" -> true;
                    case "String" -> "n1";
                    case "int[]" -> new int[] {1};
                    case "long[]" -> new long[] {1};
                    case "byte[]" -> new byte[name.equals("votes") ? VOTES : 1];
                    case "Context" -> VersionVector.of((Origin) parts.get(Origin.class.getName()), 1);
                    case "CodedSymbols" -> create(of, new Class<?>[] {int.class, int.class}, 0, 1);
                    default -> throw new AssertionError("no value for " + type + " " + name);
                });
    }

    private static List<Object> records(Class<?> of, Map<String, Object> known) {
        // Partial views know members by their addresses.
        boolean views = of.getEnclosingClass() == HyParView.Message.class;
        Map<String, Object> parts = views ? Map.of(String.class.getName(), "10.0.0.1:7946") : known;
        RecordComponent[] components = of.getRecordComponents();
        List<Object[]> all = new ArrayList<>();
        all.add(new Object[components.length]);
        for (int i = 0; i < components.length; i++) {
            List<Object[]> more = new ArrayList<>();
            for (Object value : kinds(components[i].getGenericType(), components[i].getName(), parts))
                for (Object[] before : all) {
                    Object[] copy = before.clone();
                    copy[i] = value;
                    more.add(copy);
                }
            all = more;
        }
        List<Object> made = new ArrayList<>();
        for (Object[] values : all) made.add(make(of, components, values));
        return made;
    }

    private static byte[] packet(int type, @Nullable Object message) {
        Envelope envelope = new Envelope("c", null, 7);
        ByteBuffer packet = ByteBuffer.allocate(4096 + (message instanceof Encodable some ? some.sizeBytes() : 0));
        envelope.beginPacket(packet);
        if (message != null) new TypedMessage(type, (Encodable) message).put(packet); // a stream begins without
        envelope.finishPacket(packet, 0);
        return Arrays.copyOf(packet.array(), packet.position());
    }

    /** Passes on every copy of a value in which one number is extreme. */
    private static void vary(String path, Object value, BiConsumer<String, Object> varied) {
        switch (value) {
            case Address address -> {} // not a number
            case Integer number -> {
                for (long end : LONGS) if (end == (int) end) varied.accept(path, (int) end);
                varied.accept(path, Integer.MIN_VALUE);
            }
            case Long number -> {
                for (long end : LONGS) varied.accept(path, end);
            }
            case Double number -> {
                for (double end : new double[] {0, -1, Double.MAX_VALUE, -Double.MAX_VALUE, Double.MIN_VALUE})
                    varied.accept(path, end);
            }
            case int[] numbers
            when numbers.length > 0 ->
                vary(path + "[0]", numbers[0], (where, other) -> {
                    int[] copy = numbers.clone();
                    copy[0] = (int) other;
                    varied.accept(where, copy);
                });
            case long[] numbers
            when numbers.length > 0 ->
                vary(path + "[0]", numbers[0], (where, other) -> {
                    long[] copy = numbers.clone();
                    copy[0] = (long) other;
                    varied.accept(where, copy);
                });
            case List<?> list
            when !list.isEmpty() ->
                vary(path + "[0]", list.getFirst(), (where, other) -> {
                    List<Object> copy = new ArrayList<>(list);
                    copy.set(0, other);
                    varied.accept(where, copy);
                });
            case Record message -> {
                RecordComponent[] components = message.getClass().getRecordComponents();
                Object[] values = new Object[components.length];
                for (int i = 0; i < values.length; i++) values[i] = read(components[i], message);
                for (int i = 0; i < values.length; i++) {
                    int at = i;
                    if (values[i] == null) continue;
                    vary(path + "." + components[i].getName(), values[i], (where, other) -> {
                        Object[] copy = values.clone();
                        copy[at] = other;
                        Object made = make(message.getClass(), components, copy);
                        if (made != null) varied.accept(where, made);
                    });
                }
            }
            default -> {}
        }
    }

    private static Object read(RecordComponent component, Object of) {
        try {
            component.getAccessor().setAccessible(true);
            return component.getAccessor().invoke(of);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    /** Null if the constructor refuses the values. */
    private static Object make(Class<?> type, RecordComponent[] components, Object[] values) {
        return create(
                type, Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new), values);
    }

    private static Object create(Class<?> type, Class<?>[] parameters, Object... values) {
        try {
            Constructor<?> constructor = type.getDeclaredConstructor(parameters);
            constructor.setAccessible(true);
            return constructor.newInstance(values);
        } catch (InvocationTargetException refused) {
            return null;
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aFalseCountOfANodesUpdatesHidesNoneThatAreOnTheirWay() {
        Net net = new Net();
        StateReplica owner = net.nodes.get(1).state();
        long most = (1L << 60) - 1;
        List<Segment> claims = List.of(
                new Segment(owner.nodeStateOrigin(), 0, most, 0, 0, List.of()),
                new Segment(owner.sharedOrigin(), 0, most, 0, 0, List.of()));
        StateMessage claim = new StateMessage.Delta(claims, false);
        for (int to : new int[] {0, 3}) net.send(2, to, packet(33, claim));
        assertThat(net.broken()).isEmpty();
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void extremeNumbersNeitherHangANodeNorHideItsMessages() {
        Net first = new Net();
        assertThat(first.broken()).isEmpty();
        Map<String, List<byte[]>> packets = new LinkedHashMap<>();
        Map<String, Sample> samples = new LinkedHashMap<>();
        first.bustle();
        everyKind(first.samples)
                .forEach((name, sample) -> vary(name, sample.message(), (path, message) -> {
                    try {
                        packets.computeIfAbsent(path, key -> new ArrayList<>()).add(packet(sample.type(), message));
                        samples.put(path, sample);
                    } catch (IllegalArgumentException
                            | BufferOverflowException
                            | MalformedPacketException cannotBeWritten) {
                        // No node can send it.
                    }
                }));
        assertThat(packets.keySet()).hasSizeGreaterThan(100);
        Map<String, String> broken = new LinkedHashMap<>();
        Net net = new Net();
        for (Map.Entry<String, List<byte[]>> each : packets.entrySet()) {
            Sample sample = samples.get(each.getKey());
            for (int copy = 0; copy < 3; copy++)
                for (byte[] packet : each.getValue()) {
                    if (copy < 2 && packet.length < MOST_BYTES) net.send(sample.from(), sample.to(), packet);
                    else net.sendByStream(sample.from(), sample.to(), NOTHING, net.introduction(sample.from()), packet);
                }
            String what = net.broken();
            if (what.isEmpty()) continue;
            broken.put(each.getKey(), what);
            net = new Net();
        }
        assertThat(broken).isEmpty();
    }
}
