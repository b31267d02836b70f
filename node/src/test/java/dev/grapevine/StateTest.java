package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Convergence;
import dev.grapevine.membership.MembershipSettings.Profile;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Replicated state through the public API, on real sockets. */
@Timeout(60)
class StateTest {
    private Grapevine a = Grapevine.named("a").profile(Profile.LOCAL).start();
    private Grapevine b = Grapevine.named("b")
            .profile(Profile.LOCAL)
            .seeds("127.0.0.1:" + a.port())
            .start();

    @BeforeEach
    void meet() {
        a.awaitMembers(2, Duration.ofSeconds(20));
        b.awaitMembers(2, Duration.ofSeconds(20));
    }

    @AfterEach
    void stop() {
        a.kill();
        b.kill();
    }

    private static Seen everyone(CompletableFuture<Update> update) throws Exception {
        return update.get(20, TimeUnit.SECONDS).awaitSeenByEveryone().get(20, TimeUnit.SECONDS);
    }

    @Test
    void aFactSeenByEveryoneCanBeReadEverywhereAndReachesListeners() throws Exception {
        CompletableFuture<String> changes = new CompletableFuture<>();
        b.facts().listen("ro", change -> changes.complete(change.owner() + " " + change.key() + "=" + change.text()));
        Seen seen = everyone(a.facts().put("role", "primary"));
        assertThat(seen.members()).containsExactly("a", "b");
        assertThat(seen.count()).isEqualTo(2);
        assertThat(b.facts().text("a", "role")).contains("primary");
        assertThat(changes.get(20, TimeUnit.SECONDS)).isEqualTo("a role=primary");
        everyone(a.facts().remove("role"));
        assertThat(b.facts().of("a")).isEmpty();
    }

    @Test
    void factsDieWithTheirNode() throws Exception {
        everyone(b.facts().put("load", "3"));
        assertThat(a.facts().text("b", "load")).contains("3");
        CompletableFuture<String> gone = new CompletableFuture<>();
        a.facts().listen("", change -> {
            if (change.bytes() == null) gone.complete(change.owner());
        });
        b.close();
        assertThat(gone.get(20, TimeUnit.SECONDS)).isEqualTo("b");
        assertThat(a.facts().of("b")).isEmpty();
    }

    @Test
    void collectionsAreTheSameOnBothNodes() throws Exception {
        everyone(a.counter("visits").add(5));
        everyone(b.counter("visits").add(-2));
        everyone(a.set("drained").add("rack-1"));
        everyone(b.set("drained").add("rack-2"));
        everyone(b.set("drained").remove("rack-1"));
        everyone(a.latest("config").put("mode", "blue"));
        everyone(b.latest("config").put("mode", "green"));
        for (Grapevine node : List.of(a, b)) {
            assertThat(node.counter("visits").value()).isEqualTo(3);
            assertThat(node.set("drained").elements()).containsExactly("rack-2");
            assertThat(node.latest("config").text("mode")).contains("green");
        }
        assertThat(a.state().digest()).isEqualTo(b.state().digest());
    }

    @Test
    void listenersReceiveChangesOfMapsAndSetsFromOtherNodes() throws Exception {
        BlockingQueue<String> changes = new LinkedBlockingQueue<>();
        b.latest("config").listen("mode", change -> changes.add(change.key() + "=" + change.text()));
        b.set("drained").listen(change -> changes.add(change.element() + (change.isIn() ? " comes" : " goes")));
        everyone(a.latest("config").put("mode", "blue"));
        everyone(a.latest("config").put("other", "1"));
        everyone(a.latest("config").remove("mode"));
        everyone(a.set("drained").add("rack-1"));
        everyone(a.set("drained").remove("rack-1"));
        for (String expected : List.of("mode=blue", "mode=null", "rack-1 comes", "rack-1 goes"))
            assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(expected);
    }

    @Test
    void aListenerToOneKeyReceivesItsChangesOnceAndInOrder() throws Exception {
        BlockingQueue<String> changes = new LinkedBlockingQueue<>();
        b.facts().listenToKey("step", change -> changes.add(change.owner() + " step=" + change.text()));
        b.facts().listenToKey("b", "step", change -> changes.add("b's own=" + change.text()));
        b.shared("carts")
                .listenToKey("al", change -> changes.add("al=" + change.now().texts()));
        b.latest("config").listenToKey("mode", change -> changes.add("mode=" + change.text()));
        for (int step = 1; step <= 3; step++) {
            everyone(a.facts().put("steps", "no"));
            everyone(a.facts().put("step", Integer.toString(step)));
        }
        everyone(a.shared("carts").put("alice", "no"));
        everyone(a.shared("carts").put("al", "apple"));
        everyone(a.latest("config").put("model", "no"));
        everyone(a.latest("config").put("mode", "blue"));
        everyone(b.facts().put("step", "4"));
        for (String expected :
                List.of("a step=1", "a step=2", "a step=3", "al=[apple]", "mode=blue", "b step=4", "b's own=4"))
            assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(expected);
        assertThat(changes).isEmpty();
    }

    @Test
    void aNodeReportsThatAllMembersHaveAllWrites() throws Exception {
        a.facts().put("role", "primary").get(20, TimeUnit.SECONDS);
        CompletableFuture<Convergence> all = new CompletableFuture<>();
        a.state().onConvergence(now -> {
            if (now.upToDate() == 2 && now.lagNanos() == 0) all.complete(now);
        });
        a.counter("visits").add(1).get(20, TimeUnit.SECONDS);
        assertThat(all.get(20, TimeUnit.SECONDS).fraction()).isEqualTo(1);
        assertThat(b.facts().text("a", "role")).contains("primary");
        assertThat(a.state().convergence().upToDate()).isEqualTo(2);
    }

    @Test
    void aCounterListenerReceivesChangesFromEveryNode() throws Exception {
        BlockingQueue<Long> changes = new LinkedBlockingQueue<>();
        everyone(a.counter("visits").add(1));
        b.counter("visits").listen(changes::add);
        everyone(a.counter("others").add(7));
        everyone(a.counter("visits").add(5));
        assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(6);
        everyone(b.counter("visits").add(-2)); // changes in quick succession may arrive as one
        assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(4);
    }

    @Test
    void aWriteReplacesTheValuesThatItsWriterHasSeen() throws Exception {
        SharedMap here = a.shared("carts");
        everyone(here.put("alice", "apple"));
        SharedMap.Read before = here.get("alice");
        everyone(here.put("alice", "banana"));
        everyone(b.shared("carts").put("alice", "cherry".getBytes(java.nio.charset.StandardCharsets.UTF_8), before));
        assertThat(here.get("alice").texts()).containsExactlyInAnyOrder("banana", "cherry");
        everyone(here.put("alice", "both".getBytes(java.nio.charset.StandardCharsets.UTF_8), here.get("alice")));
        assertThat(b.shared("carts").get("alice").texts()).containsExactly("both");
    }

    @Test
    void aLargeValueArrivesAndATooLargeOneIsRefused() throws Exception {
        byte[] large = new byte[1 << 20];
        new java.util.Random(1).nextBytes(large);
        everyone(a.facts().put("model", large));
        assertThat(b.facts().get("a", "model").orElseThrow()).isEqualTo(large);
        assertThatThrownBy(
                        () -> a.facts().put("model", new byte[(16 << 20) + 1]).join())
                .hasMessageContaining("the limit is 16777216");
        CompletableFuture<Update> refused = a.facts().put("x".repeat(256), "y"); // does not throw here
        assertThatThrownBy(refused::join).hasMessageContaining("the limit is 255");
        assertThatThrownBy(() -> a.shared("x".repeat(128)))
                .hasMessageContaining("128 bytes of UTF-8, the limit is 127");
    }
}
