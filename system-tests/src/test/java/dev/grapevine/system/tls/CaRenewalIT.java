package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcMethod;
import dev.grapevine.TlsOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.system.Conditions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** cert-manager has renewed its CA with a new key, and the kubelets deliver the members' Secret one after the other. */
@Timeout(300)
class CaRenewalIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    private final Issued old = Issued.root("ca");
    private final Issued renewed = Issued.root("ca");
    private final List<Grapevine> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(Grapevine::kill);
    }

    private SecretVolume volume(String pod) {
        return new SecretVolume(directory.resolve(pod));
    }

    private Grapevine start(String pod, Issued ca, Duration overlap) throws IOException {
        volume(pod).deliver(ca);
        Grapevine node = Grapevine.builder(pod)
                .seeds(nodes.stream().map(each -> each.address().toString()).toArray(String[]::new))
                .suspicionTimeout(Duration.ofSeconds(3)) // other tests may starve this one
                .tls(TlsOptions.of(volume(pod).provider()).caOverlap(overlap))
                .start();
        ping(node).onRequest(request -> request.respond("pong"));
        nodes.add(node);
        for (Grapevine each : nodes) each.awaitMembers(nodes.size(), TIMEOUT);
        return node;
    }

    private static RpcMethod<byte[], String> ping(Grapevine node) {
        return node.rpc().method("ping", Codec.BYTES, Codec.STRING);
    }

    /** Each member calls each, over UDP and over TCP. Throws if a call fails. */
    private void callAll() {
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (Grapevine from : nodes)
            for (Grapevine to : nodes)
                for (int size : List.of(100, 20_000))
                    calls.add(ping(from).request(to.name(), new byte[size], Duration.ofSeconds(20)));
        calls.forEach(CompletableFuture::join);
    }

    /** Keeps calling until the node has reloaded. */
    private void renew(Grapevine node) throws IOException {
        Issued leaf = renewed.leaf(200);
        volume(node.name()).deliver(List.of(renewed), List.of(leaf), leaf);
        Conditions.within(TIMEOUT).until(() -> {
            callAll();
            return node.metrics().get("certificate_remaining_millis")
                    > Duration.ofDays(100).toMillis();
        });
        callAll();
    }

    private void callFor(Duration time) {
        Conditions.within(time.plus(TIMEOUT)).during(time).until(() -> {
            callAll();
            return true;
        });
    }

    @Test
    void noCallFails() throws IOException {
        for (String pod : List.of("a", "b", "c")) start(pod, old, Duration.ofMinutes(10));
        for (Grapevine node : nodes) renew(node);
    }

    @Test
    @Tag("long")
    void noCallFailsAndNoLockIsLostFromTheFirstDeliveryUntilAfterTheLastOverlap() throws IOException {
        Duration apart = Duration.ofSeconds(10);
        Duration overlap = apart.multipliedBy(3);
        for (String pod : List.of("a", "b", "c")) start(pod, old, overlap);
        List<Coordination> groups = nodes.stream()
                .map(node -> Coordination.open(node, "orders", RingOptions.exclusive(3)))
                .toList();
        List<String> lost = new CopyOnWriteArrayList<>();
        for (int i = 0; i < groups.size(); i++) {
            String lock = "lock-" + i;
            groups.get(i).lock(lock).acquire(TIMEOUT).join().onLost(() -> lost.add(lock));
        }
        for (Grapevine node : nodes) {
            renew(node);
            callFor(apart);
        }
        callFor(overlap);
        assertThat(lost).isEmpty();
        assertThat(nodes).allSatisfy(node -> assertThat(node.health().reasons()).isEmpty());
    }

    /** The new pod and the one that lags behind have no CA in common, so the third relays between them. */
    @Test
    @Tag("long")
    void aPodThatStartsHalfwayWithOnlyTheNewCaJoinsThroughAMemberThatHasBoth() throws IOException {
        Grapevine first = start("a", old, Duration.ofMinutes(10));
        Grapevine lagging = start("b", old, Duration.ofMinutes(10));
        renew(first);
        start("new", renewed, Duration.ofMinutes(10));
        callFor(Duration.ofSeconds(15));
        renew(lagging);
    }

    @Test
    @Tag("long")
    void aMemberThatKeepsTheOldCaIsEvictedAfterTheOverlap() throws IOException {
        Grapevine first = start("a", old, Duration.ofSeconds(5));
        start("b", old, Duration.ofSeconds(5));
        renew(first);
        Conditions.within(TIMEOUT).until(() -> first.health().has(NodeHealth.Kind.ISOLATED));
    }
}
