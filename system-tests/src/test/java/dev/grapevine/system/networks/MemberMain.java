package dev.grapevine.system.networks;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.Topic;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.transport.TransportMode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** A member that uses each feature on request. It reads one command per line and prints {@code answer TEXT} for each. */
final class MemberMain {
    static final String KEY = "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=";
    static final int RING_KEYS = 60;
    static final Duration LIMIT = Duration.ofSeconds(10);

    private final Set<String> declaredFailed = new ConcurrentSkipListSet<>();
    private final AtomicInteger received = new AtomicInteger();
    private final Grapevine node;
    private final Duration startTime;
    private final LwwMap<byte[]> map;
    private final Topic<byte[]> topic;
    private final Ring ring;

    private MemberMain(Grapevine.Builder builder) {
        long startNanos = System.nanoTime();
        node = builder.start(starting -> {
            starting.rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .onRequest(request -> request.respond(request.value()));
            starting.query("who", Codec.STRING, Codec.STRING).onRequest(query -> query.respond("here"));
            starting.topic("topic", Codec.BYTES).onMessage(message -> received.incrementAndGet());
            starting.onMember(change -> {
                if (change.kind() == MembershipEvent.Kind.FAILED)
                    declaredFailed.add(change.member().name());
            });
        });
        startTime = Duration.ofNanos(System.nanoTime() - startNanos);
        map = node.state().lwwMap("map", Codec.BYTES);
        topic = node.topic("topic", Codec.BYTES);
        ring = node.ring("ring", RingOptions.exclusive(3));
    }

    /** Takes the node's name. The system properties {@code seeds}, {@code advertise} and {@code transport} configure it. */
    public static void main(String[] arguments) throws IOException {
        Grapevine.Builder builder = Grapevine.builder(arguments[0])
                .bind("0.0.0.0:7946")
                .encryptionKey(KEY)
                .seeds(System.getProperty("seeds").split(","))
                .transport(TransportMode.valueOf(System.getProperty("transport", "AUTO")));
        if (System.getProperty("advertise") != null) builder.advertise(System.getProperty("advertise"));
        MemberMain member = new MemberMain(builder);
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = commands.readLine()) != null; ) {
            try {
                System.out.println("answer " + member.perform(line.split(" ")));
            } catch (RuntimeException failure) {
                System.out.println("answer " + failure);
            }
        }
        System.exit(0); // the test has died
    }

    private Object perform(String[] words) {
        return switch (words[0]) {
            case "start" -> startTime;
            case "sync" -> node.initialSync(LIMIT).thenApply(done -> "ready").join();
            case "live" ->
                node.members().stream().filter(Member::isLive).map(Member::name).toList();
            case "known" -> node.members().stream().map(Member::name).toList();
            case "failed" -> declaredFailed;
            case "put" -> put(Integer.parseInt(words[1]), Integer.parseInt(words[2]));
            case "keys" -> map.keys().size();
            case "publish" -> publish(Integer.parseInt(words[1]), Integer.parseInt(words[2]));
            case "received" -> received.get();
            case "request" ->
                node.rpc()
                        .method("echo", Codec.BYTES, Codec.BYTES)
                        .request(words[1], bytes(Integer.parseInt(words[2])), LIMIT)
                        .join()
                        .value()
                        .length;
            case "query" ->
                node.query("who", Codec.STRING, Codec.STRING)
                        .send("")
                        .join()
                        .responses()
                        .size();
            case "owned" ->
                IntStream.range(0, RING_KEYS)
                        .filter(key -> ring.owns("key" + key))
                        .count();
            default -> throw new IllegalArgumentException("unknown command " + words[0]);
        };
    }

    private String put(int count, int size) {
        IntStream.range(0, count)
                .mapToObj(i -> map.put(node.name() + "-" + size + "-" + i, bytes(size)))
                .toList()
                .getLast()
                .thenCompose(write -> write.replicatedToAll(LIMIT))
                .join();
        return "replicated";
    }

    private String publish(int count, int size) {
        IntStream.range(0, count)
                .mapToObj(i -> topic.publish(bytes(size)))
                .toList()
                .getLast()
                .thenCompose(publication -> publication.deliveredToAll(LIMIT))
                .join();
        return "delivered";
    }

    /** Returns bytes that do not compress. */
    private static byte[] bytes(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }
}
