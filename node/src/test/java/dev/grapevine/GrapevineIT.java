package dev.grapevine;

import static dev.grapevine.Clusters.TIMEOUT;
import static dev.grapevine.Clusters.knows;
import static dev.grapevine.Clusters.local;
import static dev.grapevine.Clusters.next;
import static dev.grapevine.Clusters.rumors;
import static dev.grapevine.Clusters.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import dev.grapevine.settings.SeedParser;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.swim.KnownPeer;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("smoke")
class GrapevineIT {
    @Test
    void aRumorReachesTheOtherNode() throws Exception {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            BlockingQueue<String> received = rumors(b);
            b.awaitMembers(2, TIMEOUT);
            a.gossip(Codec.STRING, "Secret Code: 1234");
            assertThat(next(received)).isEqualTo("Secret Code: 1234");
        }
    }

    @Test
    void manyNodesOnOneLoopKnowEachOtherAndReceiveALargeRumor() throws Exception {
        List<Grapevine> nodes = new ArrayList<>();
        try (EventLoop loop = EventLoop.start("shared")) {
            for (int i = 0; i < 20; i++) {
                Grapevine.Builder builder = local("n" + i);
                if (i > 0) builder.seeds(seed(nodes.get(0)));
                nodes.add(SocketEnvironment.on(loop).start(builder::start));
            }
            for (Grapevine node : nodes) node.awaitMembers(20, TIMEOUT);
            List<BlockingQueue<String>> received =
                    nodes.stream().map(Clusters::rumors).toList();
            String large = "x".repeat(100_000);
            nodes.get(7).gossip(Codec.STRING, large);
            for (BlockingQueue<String> queue : received) assertThat(next(queue)).isEqualTo(large);
            assertThat(nodes.get(3).members())
                    .extracting(Member::name)
                    .hasSize(20)
                    .isSorted();
        }
        for (Grapevine node : nodes) assertThat(node.isClosed()).isTrue();
    }

    @Test
    void otherNodesSeeAMemberLeave() {
        try (Grapevine a = local("a").start()) {
            Grapevine b = local("b").seeds(seed(a)).start();
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT); // otherwise b would have no peer to announce its leave to
            b.close();
            a.awaitMembers(knows("b", Status.LEFT), TIMEOUT);
            assertThat(a.liveMembers()).isEqualTo(1);
            assertThat(a.why("b")).last().extracting(Evidence::status).isEqualTo(Status.LEFT);
        }
    }

    @Test
    void aKilledNodeIsReportedAsFailedWithEvidence() {
        try (Grapevine a = local("a").start();
                Grapevine b = local("b").seeds(seed(a)).start()) {
            Grapevine c = local("c").seeds(seed(a)).start();
            for (Grapevine node : List.of(a, b, c)) node.awaitMembers(3, TIMEOUT);
            c.kill();
            for (Grapevine node : List.of(a, b)) {
                node.awaitMembers(knows("c", Status.FAILED), TIMEOUT);
                List<Evidence> chain = node.why("c");
                assertThat(chain).last().extracting(Evidence::status).isEqualTo(Status.FAILED);
                assertThat(chain)
                        .anySatisfy(link -> assertThat(link.observations()).isNotEmpty());
                assertThat(chain.getLast().at()).isBetween(Instant.now().minusSeconds(60), Instant.now());
                assertThat(node.describe("c")).contains("failed: ", "reported by ", " after ");
            }
            assertThat(a.why("missing")).isEmpty();
        }
    }

    @Test
    void aNodeReturnsWithTheSameNameOnTheSamePort() throws Exception {
        try (Grapevine a = local("a").start()) {
            BlockingQueue<Kind> kinds = new LinkedBlockingQueue<>();
            a.onMember(change -> kinds.add(change.kind()));
            Grapevine b = local("b").seeds(seed(a)).start();
            a.awaitMembers(2, TIMEOUT);
            long generation = member(a, "b").generation();
            b.kill();
            a.awaitMembers(knows("b", Status.FAILED), TIMEOUT);
            try (Grapevine restarted =
                    local("b").bind(b.address().toString()).seeds(seed(a)).start()) {
                a.awaitMembers(knows("b", Status.ALIVE), TIMEOUT);
                restarted.awaitMembers(2, TIMEOUT);
                assertThat(member(a, "b").generation()).isGreaterThan(generation);
            }
            List<Kind> seen = new ArrayList<>();
            for (Kind kind; (kind = kinds.poll(10, TimeUnit.SECONDS)) != Kind.RETURNED; ) seen.add(kind);
            assertThat(seen).startsWith(Kind.JOINED).contains(Kind.FAILED);
        }
    }

    @Test
    void aNodeThatRestartsAtAnotherPortIsTheSameMember() {
        try (Grapevine a = local("a").start()) {
            Grapevine b = local("b").seeds(seed(a)).start();
            a.awaitMembers(2, TIMEOUT);
            b.kill();
            try (Grapevine moved = local("b").seeds(seed(a)).start()) {
                a.awaitMembers(
                        members -> members.stream()
                                .anyMatch(member -> member.name().equals("b")
                                        && member.status() == Status.ALIVE
                                        && member.address().equals(moved.address())),
                        TIMEOUT);
                assertThat(a.members()).hasSize(2);
            }
        }
    }

    @Test
    void aNewAdvertisedAddressAndNewTagsAreSeen() throws Exception {
        try (Grapevine a = local("a").start();
                Grapevine b = local("b").seeds(seed(a)).start()) {
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT);
            b.setTags(Map.of("role", "db")).get();
            a.awaitMembers(members -> member(members, "b").tags().asMap().equals(Map.of("role", "db")), TIMEOUT);
            Address elsewhere = Address.parse("127.0.0.2:" + b.port(), 0);
            assertThat(elsewhere).isNotNull();
            b.setAdvertised(elsewhere).get();
            a.awaitMembers(members -> member(members, "b").address().equals(elsewhere), TIMEOUT);
        }
    }

    @Test
    void oversizedTagsAreRejectedImmediately() {
        Map<String, String> large = Map.of("key", "v".repeat(Tags.MAX_BYTES));
        assertThatThrownBy(() -> local("a").tags(large))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("limit is " + Tags.MAX_BYTES);
        try (Grapevine a = local("a").tags(Map.of("small", "tag")).start()) {
            assertThatThrownBy(() -> a.setTags(large)).isInstanceOf(IllegalArgumentException.class);
            assertThat(member(a, "a").tags().asMap()).containsEntry("small", "tag");
        }
    }

    @Test
    void anOversizedRumorIsRejected() {
        try (Grapevine a = local("a").start()) {
            assertThatThrownBy(
                            () -> a.gossip(Codec.BYTES, new byte[(1 << 20) + 1]).get())
                    .hasMessageContaining("1048576");
        }
    }

    @Test
    void clustersOnOneNetworkDoNotMerge() throws Exception {
        try (Grapevine a = local("a").cluster("one").start();
                Grapevine b = local("b").cluster("one").seeds(seed(a)).start();
                Grapevine x = local("x").cluster("two").seeds(seed(a)).start()) {
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT);
            Clusters.eventually("a drops what x sends", () -> Clusters.badPackets(a) > 0);
            // After three join attempts, the clusters would have merged if they could.
            Clusters.eventually("x keeps asking", () -> x.metrics().get("udp_packets_out") >= 3);
            assertThat(a.members()).extracting(Member::name).containsExactly("a", "b");
            assertThat(x.members()).extracting(Member::name).containsExactly("x");
        }
    }

    @Test
    void peerAddressesSurviveARestart(@TempDir Path directory) throws Exception {
        Path dataDirectory = directory.resolve("b");
        try (Grapevine a = local("a").start()) {
            long first;
            try (Grapevine b =
                    local("b").seeds(seed(a)).dataDirectory(dataDirectory).start()) {
                b.awaitMembers(2, TIMEOUT);
                first = member(b, "b").generation();
                assertThatThrownBy(() -> local("c").dataDirectory(dataDirectory).start())
                        .isInstanceOf(UncheckedIOException.class)
                        .hasMessageContaining("in use by another node");
            }
            long second;
            // The machine persists peer addresses at most once a minute, so write one directly.
            try (NodeStore store = new NodeStore(dataDirectory, Duration.ofDays(1))) {
                second = store.nextGeneration(0);
                assertThat(second).isGreaterThan(first);
                store.onEvent(new NodeEvent.KnownPeersChanged(List.of(new KnownPeer(a.name(), a.address()))));
            }
            try (Grapevine restarted = local("b").dataDirectory(dataDirectory).start()) {
                restarted.awaitMembers(2, TIMEOUT);
                assertThat(member(restarted, "b").generation()).isGreaterThan(second);
            }
        }
    }

    @Test
    void aNodeOutsideLoopbackNeedsAKey() {
        assertThatThrownBy(() ->
                        local("a").bind("0.0.0.0:0").advertise("192.0.2.1").start())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("encryptionKey is not set");
        assertThatThrownBy(() -> local("a").bind("somewhere"))
                .hasMessageContaining("invalid bind address \"somewhere\"");
    }

    @Test
    void aBindFailureNamesTheAddress() {
        try (Grapevine a = local("a").start()) {
            String taken = a.address().toString();
            assertThatThrownBy(() -> local("b").bind(taken).start())
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContaining(taken);
        }
    }

    @Test
    void aListenerMayWaitForItsNode() throws Exception {
        try (Grapevine a = local("a").start()) {
            CountDownLatch saw = new CountDownLatch(1);
            a.onRumor(Codec.BYTES, rumor -> {
                a.setTags(Map.of("heard", "yes")).join();
                if (member(a, "a").tags().asMap().containsKey("heard")) saw.countDown();
            });
            a.gossip(Codec.STRING, "x");
            assertThat(saw.await(10, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void aFailedWaitReportsTheNumberOfMembers() {
        try (Grapevine a = local("a").start()) {
            assertThatThrownBy(() -> a.awaitMembers(2, Duration.ofMillis(20)))
                    .isInstanceOf(ClusterTimeoutException.class)
                    .hasMessageContaining("for 2 live members; it sees 1");
        }
    }

    @Test
    void aNodeCanLeaveTwice() throws Exception {
        try (Grapevine a = local("a").start()) {
            a.leave().get(10, TimeUnit.SECONDS);
            a.leave().get(10, TimeUnit.SECONDS);
        }
    }

    @Test
    void aClosedNodeStillReturnsItsLastKnownMembers() {
        Grapevine a = local("a").start();
        a.close();
        a.close();
        assertThat(a.isClosed()).isTrue();
        assertThat(a.members()).extracting(Member::name).containsExactly("a");
        assertThat(a.why("a")).isNotEmpty();
        assertThatThrownBy(() -> a.gossip(Codec.STRING, "x").get()).hasCauseInstanceOf(RejectedException.class);
    }

    private static Member member(Grapevine node, String name) {
        return member(node.members(), name);
    }

    private static Member member(List<Member> members, String name) {
        return members.stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aSeedWithoutAPortNeedsAFixedBindPort() {
        assertThatThrownBy(() -> local("a").seeds("localhost").start())
                .hasMessageContaining("seed \"localhost\" needs a port")
                .hasMessageContaining("HOST:PORT");
        assertThat(SeedParser.hasPort("[::1]")).isFalse();
        assertThat(SeedParser.hasPort("[::1]:1")).isTrue();
        assertThat(SeedParser.hasPort("a:1")).isTrue();
    }

    @Test
    void joinAddsNoSeedIfOneIsMalformed() {
        try (Grapevine a = local("a").start();
                Grapevine b = local("b").start()) {
            assertThatThrownBy(() -> b.join("10.0.0.5:79a6", seed(a)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("10.0.0.5:79a6");
            assertThat(b.liveMembers()).isOne();
            b.join(seed(a));
            b.awaitMembers(2, TIMEOUT);
        }
    }

    @Test
    void allowPlaintextStartsANodeOutsideLoopbackWithoutAKey() {
        try (Grapevine a = local("a").advertise("192.0.2.1").allowPlaintext().start()) {
            assertThat(member(a, "a").address().host()).isEqualTo("192.0.2.1");
        }
    }

    @Test
    void invalidDurationsNameTheirSetting() {
        assertThatThrownBy(() -> local("a").probeInterval(Duration.ZERO))
                .hasMessage("probeInterval must be positive and at most ten years: 0s");
        assertThatThrownBy(() -> local("a").suspicionTimeout(Duration.ZERO)).hasMessageStartingWith("suspicionTimeout");
        assertThatThrownBy(() -> local("a").fsyncInterval(Duration.ofSeconds(-1)))
                .hasMessageStartingWith("fsyncInterval");
        assertThatThrownBy(() -> local("a").gossipInterval(Duration.ZERO)).hasMessageStartingWith("gossipInterval");
        assertThatThrownBy(() -> local("a").reapFailedAfter(Duration.ZERO)).hasMessageStartingWith("reapFailedAfter");
    }
}
