package dev.grapevine.serf.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.RejectedException;
import dev.grapevine.core.Address;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.MemberStatus;
import dev.grapevine.serf.QueryKey;
import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.Timings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests {@link SerfNode} clusters on real sockets. */
@Timeout(60)
class SerfNodeIT {
    private static SerfNodeBuilder node(String name) {
        return SerfNode.builder()
                .name(name)
                .bind(Address.loopback(0))
                .settings(settings -> settings.timings(Timings.LOCAL));
    }

    private static SerfNode joined(String name, SerfNode seed) throws IOException {
        return node(name).seeds(List.of(seed.address().toString())).start();
    }

    private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(30, TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        return next;
    }

    @Test
    void aListenerThatThrowsDoesNotHideTheEventFromOthers() throws Exception {
        BlockingQueue<SerfEvent.UserEventReceived> events = new LinkedBlockingQueue<>();
        try (SerfNode node = node("alone").start()) {
            node.onUserEvent("first", event -> {
                throw new IllegalStateException("a bug in the application");
            });
            node.onUserEvent("first", events::add);
            node.onUserEvent("second", events::add);
            node.sendUserEvent("first", Bytes.EMPTY).join();
            node.sendUserEvent("second", Bytes.EMPTY).join();
            assertThat(next(events).name()).isEqualTo("first");
        }
    }

    @Test
    void eventsQueriesAndLeavesReachTheOtherNode() throws Exception {
        BlockingQueue<SerfEvent.MembersChanged> changes = new LinkedBlockingQueue<>();
        BlockingQueue<SerfEvent.UserEventReceived> events = new LinkedBlockingQueue<>();
        try (SerfNode seed = node("seed").tags(Map.of("role", "db")).start();
                SerfNode joiner = joined("joiner", seed)) {
            seed.onMembersChanged(changes::add);
            joiner.onUserEvent("deploy", events::add);
            joiner.onQuery("load", query -> Bytes.utf8("0.5 for " + query.sourceNode() + query.asString()));
            assertThat(joiner.members()).extracting(SerfMember::name).containsExactlyInAnyOrder("seed", "joiner");
            seed.sendUserEvent("deploy", Bytes.utf8("v2")).join();
            assertThat(next(events).asString()).isEqualTo("v2");
            SerfQuery.Result result = seed.query("load", null).join();
            assertThat(result.responses()).containsExactly(Map.entry("joiner", Bytes.utf8("0.5 for seed")));
            assertThat(result.acks()).isEmpty();
            joiner.setTags(Map.of("dc", "1")).join();
            joiner.leave().join();
            SerfEvent.MembersChanged change = next(changes);
            while (change.change() != SerfEvent.MemberEventType.LEAVE) change = next(changes);
            assertThat(change.members().getFirst().member().name()).isEqualTo("joiner");
            assertThat(change.members().getFirst().member().status()).isEqualTo(MemberStatus.LEFT);
        }
    }

    @Test
    void idleConnectionsDoNotBlockAJoin() throws Exception {
        List<Socket> silent = new ArrayList<>();
        try (SerfNode seed =
                node("seed").settings(settings -> settings.timings(Timings.WAN)).start()) {
            int port = Integer.parseInt(seed.address().toString().replaceFirst(".*:", ""));
            for (int i = 0; i < 100; i++) silent.add(new Socket(InetAddress.getByName("127.0.0.1"), port));
            try (SerfNode joiner = joined("joiner", seed)) {
                assertThat(joiner.members()).hasSize(2);
            }
        } finally {
            for (Socket socket : silent) socket.close();
        }
    }

    @Test
    void failuresAreReportedAsOurNativeNodesReportThem() throws Exception {
        BlockingQueue<MembershipEvent.MemberChanged> changes = new LinkedBlockingQueue<>();
        try (SerfNode watcher = node("watcher").start()) {
            watcher.onMembership(event -> {
                if (event instanceof MembershipEvent.MemberChanged changed) changes.add(changed);
            });
            try (SerfNode victim = joined("victim", watcher)) {
                MembershipEvent.MemberChanged change = next(changes);
                while (!change.member().name().equals("victim")) change = next(changes);
                assertThat(change.kind()).isEqualTo(MembershipEvent.Kind.JOINED);
                assertThat(change.before()).isNull();
                assertThat(change.evidence().source()).isEqualTo("victim");
                assertThat(change.member().address()).isEqualTo(victim.address().address());
            } // closed without a graceful leave
            MembershipEvent.MemberChanged suspected = next(changes);
            assertThat(suspected.kind()).isEqualTo(MembershipEvent.Kind.SUSPECTED);
            MembershipEvent.MemberChanged failed = next(changes);
            assertThat(failed.kind()).isEqualTo(MembershipEvent.Kind.FAILED);
            assertThat(failed.member().status()).isEqualTo(Status.FAILED);
            assertThat(failed.evidence().source()).isEqualTo("watcher");
            assertThat(failed.evidence().observations())
                    .extracting(Observation::type)
                    .containsExactly(ProbeType.UDP, ProbeType.TCP);
            assertThat(watcher.why("victim"))
                    .extracting(Evidence::status)
                    .containsExactly(Status.ALIVE, Status.SUSPECT, Status.FAILED);
            assertThat(watcher.why("unknown")).isEmpty();
        }
    }

    @Test
    void fastAcksAreNotLost() throws Exception {
        try (SerfNode alone = node("alone").start()) {
            for (int i = 0; i < 10; i++) {
                long timeoutNanos = i == 0 ? 2_000_000_000L : 200_000_000L; // the first one also loads the classes
                var query = new SerfCommand.Query("q", null, List.of(), Map.of(), true, 0, timeoutNanos);
                SerfQuery running = alone.query(query, SerfQuery.noOpListener()).join();
                assertThat(running.result().join().acks()).containsExactly("alone");
            }
        }
    }

    @Test
    void aSeedThatDoesNotAnswerIsAnIoExceptionAndThePortIsFreeAgain() throws Exception {
        Address port;
        try (SerfNode first = node("first").start()) {
            port = first.address().address();
        }
        Address free = port;
        assertThatThrownBy(() ->
                        node("late").bind(free).seeds(List.of("127.0.0.1:1")).start())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("Failed to join 127.0.0.1");
        try (SerfNode again = node("again").bind(free).start()) {
            assertThat(again.address().address()).isEqualTo(free);
        }
    }

    @Test
    void anOversizedPayloadIsTooLargeAndOversizedTagsThrow() throws Exception {
        try (SerfNode node = node("node").start()) {
            Bytes large = Bytes.of(new byte[1024]);
            for (CompletableFuture<?> sent : List.of(
                    node.sendUserEvent("e", large),
                    node.sendUserEvent("e", Bytes.of(new byte[511])), // too large only once it is encoded
                    node.query("q", large),
                    node.respond(new QueryKey(1, 1), large)))
                assertThatThrownBy(sent::join).cause().hasFieldOrPropertyWithValue("reason", RejectionReason.TOO_LARGE);
            assertThatIllegalArgumentException().isThrownBy(() -> node.setTags(Map.of("k", "v".repeat(512))));
            assertThat(node.respond(new QueryKey(1, 1), null)
                            .handle((done, error) -> error.getCause())
                            .join())
                    .isInstanceOfSatisfying(
                            RejectedException.class, e -> assertThat(e.reason()).isEqualTo(RejectionReason.EXPIRED));
        }
    }

    @Test
    void aClosedNodeRejectsCommands() throws Exception {
        SerfNode node = node("node").start();
        node.close();
        node.close();
        assertThatThrownBy(() -> node.sendUserEvent("x", null).join())
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(RejectedException.class);
    }
}
