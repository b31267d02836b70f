package dev.grapevine.compatibility;

import dev.grapevine.coordination.engine.Register;
import dev.grapevine.core.Address;
import dev.grapevine.management.Key;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.MalformedPacketException;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds samples of all messages, also of those that a cluster rarely sends. Like a coverage-guided fuzzer, it mutates recorded messages and
 * keeps those that decode to something new.
 */
final class MessageSampler {
    private static final int SEARCHES_PER_FIND = 100;
    private static final int REPAIRS = 100;
    private static final int BYTES = 300;
    private static final HexFormat HEX = HexFormat.of();

    private final SplittableRandom random = new SplittableRandom(1);
    private final Map<String, List<byte[]>> seeds = new HashMap<>();
    private final List<String> lines = new ArrayList<>();

    /** Each line has a format, the bytes, and the {@link Decoded#values}. */
    static List<String> record(List<String> packets) {
        MessageSampler sampler = new MessageSampler();
        packets.stream().map(RecordedPacket::parse).forEach(sampler::addSeeds);
        for (int type = 0; type < 256; type++)
            if (isKnown(type))
                sampler.search(
                        String.valueOf(type),
                        Formats.packet(type, new byte[BYTES]).remaining() - BYTES);
        // A frame of one long message, within which the decoder counts its offsets.
        byte[] frame = {1, 2, 3, 1, 127};
        sampler.seeds.put("frame", Collections.nCopies(50, frame));
        for (String format : Formats.VALUES.keySet())
            sampler.search(format, format.equals("frame") ? -frame.length : 0);
        for (Class<?> requests : Formats.REQUESTS)
            Formats.cases(requests).forEach(type -> sampler.addExchange(requests.getSimpleName(), type));

        return sampler.lines;
    }

    private void addSeeds(RecordedPacket packet) {
        if (packet.isEncrypted() || packet.label().contains("Handshake")) return;
        TypedMessage.forEach(packet.body(), (fields, type) -> {
            byte[] bytes = new byte[fields.remaining()];
            fields.get(bytes);
            if (bytes.length < BYTES)
                seeds.computeIfAbsent(String.valueOf(type), key -> new ArrayList<>())
                        .add(bytes);
        });
    }

    private static boolean isKnown(int type) {
        try {
            return Formats.decode(String.valueOf(type), new byte[0]) != null;
        } catch (MalformedPacketException truncated) {
            return true;
        }
    }

    private void add(String format, byte[] bytes) {
        lines.add(format + " " + HEX.formatHex(bytes) + " "
                + String.join(" ", new Decoded(Formats.decode(format, bytes)).values));
    }

    private void search(String format, int headerBytes) {
        Map<Object, byte[]> shortest = new HashMap<>(); // for each thing covered
        List<byte[]> corpus = new ArrayList<>(seeds.getOrDefault(format, List.of()));
        corpus.add(new byte[0]);
        for (int i = 0; i < SEARCHES_PER_FIND * (1 + shortest.size()); i++) {
            byte[] parent = corpus.get(random.nextInt(corpus.size()));
            byte[] bytes = Arrays.copyOf(parent, BYTES);
            int from = random.nextInt(Math.min(parent.length + 1, BYTES));
            randomize(bytes, from, random.nextBoolean() ? from + 1 : BYTES);
            Encodable message = repair(format, bytes, headerBytes);
            if (message == null) continue;
            byte[] canonical = Register.encode(message);
            Set<Object> coverage = new Decoded(Formats.decode(format, canonical)).coverage;
            if (!shortest.keySet().containsAll(coverage)) corpus.add(canonical);
            for (Object covered : coverage)
                shortest.merge(covered, canonical, (old, next) -> next.length < old.length ? next : old);
        }
        shortest.values().stream()
                .map(HEX::formatHex)
                .distinct()
                .sorted()
                .forEach(hex -> add(format, HEX.parseHex(hex)));
    }

    /** Changes the bytes that the decoder rejects, until it accepts them. */
    private @Nullable Encodable repair(String format, byte[] bytes, int headerBytes) {
        for (int i = 0; i < REPAIRS; i++)
            try {
                return (Encodable) Formats.decode(format, bytes);
            } catch (MalformedPacketException e) {
                int end = Math.clamp(e.offset() - headerBytes + 1L, 1, BYTES);
                randomize(bytes, Math.max(0, end - 2 - (random.nextInt(8) == 0 ? random.nextInt(12) : 0)), end);
            }
        return null;
    }

    /** Prefers small numbers, as flags, counts and tags are. */
    private void randomize(byte[] bytes, int from, int to) {
        int[] bounds = {2, 2, 3, 5, 8, 24, 128, 256};
        for (int i = from; i < to; i++) bytes[i] = (byte) random.nextInt(bounds[random.nextInt(bounds.length)]);
    }

    private void addExchange(String format, Class<?> request) {
        byte[] bytes = ManagementCodec.encodeRequest(create(request));
        add(format, bytes);
        Type parent = request;
        while (parent instanceof Class<?> plain) parent = plain.getGenericInterfaces()[0];
        Object response = create(((ParameterizedType) parent).getActualTypeArguments()[0]);
        add(format + "/" + HEX.formatHex(bytes), ManagementCodec.encodeResponse((Record) response));
    }

    private Object create(Type type) {
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            return arguments.length == 1
                    ? List.of(create(arguments[0]))
                    : Map.of(create(arguments[0]), create(arguments[1]));
        }
        Class<?> plain = (Class<?>) type;
        int number = random.nextInt(1, 1000);
        if (plain == Key.class) return Key.of(RecordedPacket.KEY);
        if (plain == Address.class) return Address.loopback(number);
        if (plain == String.class) return "s" + number;
        if (plain == boolean.class) return number % 2 == 0;
        if (plain == int.class) return number;
        if (plain == double.class) return (double) number;
        if (plain == long.class || plain == Long.class) return (long) number;
        if (plain.isEnum()) return plain.getEnumConstants()[number % plain.getEnumConstants().length];
        RecordComponent[] components = plain.getRecordComponents();
        try {
            Constructor<?> constructor = plain.getDeclaredConstructor(
                    Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return constructor.newInstance(Stream.of(components)
                    .map(component ->
                            component.getName().equals("maxPacketBytes") ? 1400 : create(component.getGenericType()))
                    .toArray());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
