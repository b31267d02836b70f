package dev.grapevine.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.Codec;
import dev.grapevine.Ring;
import dev.grapevine.Service;
import dev.grapevine.caffeine.ClusterCache;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.transport.engine.Refusal;
import dev.grapevine.transport.engine.StreamSession;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.ProcessSecret;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Test vectors for what two releases must compute alike: sessions, hashes, services, the owners of keys, and the ids of cache keys. */
class VectorsTest {
    @ParameterizedTest
    @MethodSource("dev.grapevine.compatibility.Releases#all")
    void thisBuildComputesWhatTheReleaseDid(Path release) throws IOException {
        assertThat(compute()).containsAll(Files.readAllLines(release.resolve("vectors.txt")));
    }

    static List<String> compute() {
        List<String> lines = new ArrayList<>();
        Envelope plaintext = new Envelope(Releases.CLUSTER, null, ProcessSecret.simulated(1));
        Envelope encrypted =
                new Envelope(Releases.CLUSTER, EncryptionKeys.of(RecordedPacket.KEY), ProcessSecret.simulated(1));
        lines.add("tcp " + session(new StreamSession(plaintext, 1, 0), new StreamSession(plaintext, -1, 0)));
        lines.add("tcp-with-key " + session(new StreamSession(encrypted, 1, 0), new StreamSession(encrypted, -1, 0)));
        lines.add("tcp-inside-tls "
                + session(StreamSession.insideTls(plaintext, 1, "a"), StreamSession.insideTls(plaintext, -1, "b")));
        ByteBuffer datagram = ByteBuffer.allocate(64);
        plaintext.encryptPairwise(
                ByteBuffer.wrap(new byte[] {1, 2, 3}), new SecretKeySpec(RecordedPacket.KEY, "AES"), 4, 5, datagram);
        lines.add("udp-beside-tls " + hex(datagram.flip()));
        for (Refusal refusal : Refusal.values())
            lines.add("refusal " + refusal + " " + hex((ByteBuffer) call(refusal, "frame")));
        lines.add("service " + service());
        Member member = new Member("a", 1, 2, Status.ALIVE, Address.loopback(3), Tags.NONE, 1, 1);
        lines.add("name-tag " + MemberHashes.nameTag(member));
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            addOwners(cluster, lines);
            addEvictions(cluster, lines);
        }
        return lines;
    }

    private static Object service() {
        Service service = Service.named("web")
                .address("host")
                .port(80)
                .tags("a b")
                .metadata(Map.of("team", "shop"))
                .weight(2)
                .warningWeight(3)
                .taggedAddresses(Map.of("wan", new Service.Endpoint("other", 81)))
                .expiry(Duration.ofHours(1))
                .with(new Service.Check("id", "name", Service.Health.WARNING, "output", "ttl", "notes"));
        Class<?> codec = Formats.load("dev.grapevine.node.services.ServiceCodec");
        Object text = call(codec, "withGeneration", service.urlEncoded(), 4L);
        assertThat(call(codec, "parse", service.id(), text + "&of-a-later-release=1"))
                .isEqualTo(service);
        return text;
    }

    private static void addOwners(SimulatedCluster cluster, List<String> lines) {
        List<Ring> rings =
                cluster.nodes().stream().map(node -> node.ring("ring")).toList();
        cluster.runFor(Duration.ofSeconds(30));
        for (int key = 0; key < 10; key++)
            lines.add("owners " + key + " " + rings.getFirst().owners("key-" + key, 3));
    }

    private static void addEvictions(SimulatedCluster cluster, List<String> lines) {
        // The first eight digits count the caches of this JVM.
        cluster.node(1)
                .topic("grapevine.cache.users", Codec.STRING)
                .onMessage(message -> lines.add("eviction " + message.value().substring(8)));
        try (ClusterCache<Object, String> cache =
                ClusterCache.of(cluster.node(0), "users", Caffeine.newBuilder().<Object, String>build())) {
            for (Object key : List.of("text", 1, 2L, new UUID(3, 4), List.of(5, "six")))
                cluster.await(cache.invalidate(key));
            cluster.await(cache.invalidateAll());
            cluster.runFor(Duration.ofSeconds(10));
        }
    }

    /** Returns both hellos, and a frame in each direction. */
    private static String session(StreamSession client, StreamSession server) {
        ByteBuffer clientHello = client.clientHello(7);
        call(server, "onClientHello", clientHello.duplicate().position(Integer.BYTES));
        ByteBuffer serverHello = (ByteBuffer) call(server, "serverHello");
        client.onServerHello(serverHello.duplicate().position(Integer.BYTES));
        return String.join(
                " ",
                hex(clientHello),
                hex(serverHello),
                hex(server.encodeFrame(new Effects())),
                hex(client.encodeFrame(new Effects())));
    }

    private static Object call(Object target, String name, Object... arguments) {
        Class<?> type = target instanceof Class<?> ofStatic ? ofStatic : target.getClass();
        Method method = Stream.of(type.getDeclaredMethods())
                .filter(each -> each.getName().equals(name))
                .findFirst()
                .orElseThrow();
        return ReflectionSupport.invokeMethod(method, target, arguments);
    }

    private static String hex(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
