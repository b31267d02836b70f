package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Convergence;
import dev.grapevine.membership.Profile;
import dev.grapevine.runtime.Driver;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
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
class ReplicatedStateIT {
    private Grapevine a = Grapevine.builder("a").profile(Profile.LOCAL).start();
    private Grapevine b = Grapevine.builder("b")
            .profile(Profile.LOCAL)
            .seeds("127.0.0.1:" + a.port())
            .start();

    @BeforeEach
    void awaitCluster() {
        a.awaitMembers(2, Duration.ofSeconds(20));
        b.awaitMembers(2, Duration.ofSeconds(20));
    }

    @AfterEach
    void stop() {
        a.kill();
        b.kill();
    }

    private static ReplicationResult replicate(CompletableFuture<WriteResult> update) throws Exception {
        return update.get(20, TimeUnit.SECONDS).replicatedToAll().get(20, TimeUnit.SECONDS);
    }

    @Test
    void nodeStateReplicatesAndReachesListeners() throws Exception {
        CompletableFuture<String> changes = new CompletableFuture<>();
        b.state()
                .nodeState()
                .listen(
                        "ro",
                        change -> changes.complete(change.owner() + " " + change.key() + "=" + change.asString()));
        ReplicationResult result = replicate(a.state().nodeState().put("role", "primary"));
        assertThat(result.members()).containsExactly("a", "b");
        assertThat(result.count()).isEqualTo(2);
        assertThat(b.state().nodeState().getString("a", "role")).contains("primary");
        assertThat(changes.get(20, TimeUnit.SECONDS)).isEqualTo("a role=primary");
        replicate(a.state().nodeState().remove("role"));
        assertThat(b.state().nodeState().of("a")).isEmpty();
    }

    @Test
    void writesOfOneBatchKeepTheirOrderAndNeitherFailNorBlockEachOther() throws Exception {
        LwwMap map = a.state().lwwMap("x");
        Field driver = Grapevine.class.getDeclaredField("driver");
        driver.setAccessible(true);
        // On the event loop, so that it cannot take the batch in between.
        List<CompletableFuture<?>> results = ((Driver) driver.get(a)).read(() -> {
            CompletableFuture<WriteResult> first = map.put("k", "1");
            CompletableFuture<WriteResult> invalid = a.state().counter("c").add(Long.MIN_VALUE);
            CompletableFuture<WriteResult> last = map.put("k", "2");
            return List.of(first.thenRun(last::join), invalid);
        });
        results.getFirst().get(20, TimeUnit.SECONDS);
        assertThatThrownBy(results.getLast()::join).hasMessageContaining("counter delta must be at most");
        assertThat(map.getString("k")).contains("2");
    }

    @Test
    void aThreadReadsItsOwnWriteWithoutWaitingForItsFuture() {
        LwwMap map = a.state().lwwMap("own");
        for (int i = 0; i < 200; i++) {
            map.put("k", "v" + i);
            assertThat(map.getString("k")).contains("v" + i);
        }
    }

    @Test
    void aKeyThatPeersCouldNotDecodeIsRejected() {
        assertThatThrownBy(a.state().lwwMap("m").put("half \uD83D", "v")::join)
                .hasMessageContaining("unpaired surrogate");
    }

    @Test
    void readsDoNotNeedTheEventLoop() throws Exception {
        ReplicatedState state = a.state();
        CompletableFuture.allOf(
                        state.lwwMap("x").put("k", "l"),
                        state.multiValueMap("x").put("k", "m"),
                        state.set("x").add("k"),
                        state.counter("x").add(3),
                        state.nodeState().put("k", "n"))
                .join();
        Field driver = Grapevine.class.getDeclaredField("driver");
        driver.setAccessible(true);
        Runnable reads = () -> {
            assertThat(state.lwwMap("x").getString("k")).contains("l");
            assertThat(state.lwwMap("x").keys()).containsExactly("k");
            assertThat(state.multiValueMap("x").get("k").asStrings()).containsExactly("m");
            assertThat(state.set("x").contains("k")).isTrue();
            assertThat(state.counter("x").value()).isEqualTo(3);
            assertThat(state.nodeState().of("a")).containsOnlyKeys("k");
            assertThat(state.status().size()).isEqualTo(5);
        };
        // The loop is blocked until another thread has done the reads.
        ((Driver) driver.get(a))
                .read(() -> CompletableFuture.runAsync(reads, task -> new Thread(task).start())
                        .orTimeout(10, TimeUnit.SECONDS)
                        .join());
    }

    @Test
    void aReadSeesACompletedWriteAndAListenersChange() throws Exception {
        int writes = 500;
        CompletableFuture<Void> allSeen = new CompletableFuture<>();
        LwwMap remote = b.state().lwwMap("x");
        remote.listen("", change -> {
            int changed = Integer.parseInt(String.valueOf(change.asString()));
            if (Integer.parseInt(remote.getString("k").orElse("0")) < changed)
                allSeen.completeExceptionally(new AssertionError("the listener could not read " + changed));
            if (changed == writes) allSeen.complete(null);
        });
        LwwMap local = a.state().lwwMap("x");
        for (int i = 1; i <= writes; i++) {
            local.put("k", Integer.toString(i)).join();
            assertThat(local.getString("k")).contains(Integer.toString(i));
        }
        allSeen.get(20, TimeUnit.SECONDS);
    }

    @Test
    void nodeStateIsDeletedWhenItsNodeLeaves() throws Exception {
        replicate(b.state().nodeState().put("load", "3"));
        assertThat(a.state().nodeState().getString("b", "load")).contains("3");
        CompletableFuture<String> gone = new CompletableFuture<>();
        a.state().nodeState().listen("", change -> {
            if (change.bytes() == null) gone.complete(change.owner());
        });
        b.close();
        assertThat(gone.get(20, TimeUnit.SECONDS)).isEqualTo("b");
        assertThat(a.state().nodeState().of("b")).isEmpty();
    }

    @Test
    void collectionsAreTheSameOnBothNodes() throws Exception {
        replicate(a.state().counter("visits").add(5));
        replicate(b.state().counter("visits").add(-2));
        replicate(a.state().set("drained").add("rack-1"));
        replicate(b.state().set("drained").add("rack-2"));
        replicate(b.state().set("drained").remove("rack-1"));
        replicate(a.state().lwwMap("config").put("mode", "blue"));
        replicate(b.state().lwwMap("config").put("mode", "green"));
        for (Grapevine node : List.of(a, b)) {
            assertThat(node.state().counter("visits").value()).isEqualTo(3);
            assertThat(node.state().set("drained").elements()).containsExactly("rack-2");
            assertThat(node.state().lwwMap("config").getString("mode")).contains("green");
        }
        assertThat(a.state().status().digest()).isEqualTo(b.state().status().digest());
    }

    @Test
    void listenersReceiveChangesOfMapsAndSetsFromOtherNodes() throws Exception {
        BlockingQueue<String> changes = new LinkedBlockingQueue<>();
        b.state().lwwMap("config").listen("mode", change -> changes.add(change.key() + "=" + change.asString()));
        b.state()
                .set("drained")
                .listen(change -> changes.add(change.element() + (change.present() ? " comes" : " goes")));
        replicate(a.state().lwwMap("config").put("mode", "blue"));
        replicate(a.state().lwwMap("config").put("other", "1"));
        replicate(a.state().lwwMap("config").remove("mode"));
        replicate(a.state().set("drained").add("rack-1"));
        replicate(a.state().set("drained").remove("rack-1"));
        for (String expected : List.of("mode=blue", "mode=null", "rack-1 comes", "rack-1 goes"))
            assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(expected);
    }

    @Test
    void aListenerToOneKeyReceivesItsChangesOnceAndInOrder() throws Exception {
        BlockingQueue<String> changes = new LinkedBlockingQueue<>();
        b.state().nodeState().listenToKey("step", change -> changes.add(change.owner() + " step=" + change.asString()));
        b.state().nodeState().listenToKey("b", "step", change -> changes.add("b's own=" + change.asString()));
        b.state()
                .multiValueMap("carts")
                .listenToKey(
                        "al", change -> changes.add("al=" + change.current().asStrings()));
        b.state().lwwMap("config").listenToKey("mode", change -> changes.add("mode=" + change.asString()));
        for (int step = 1; step <= 3; step++) {
            replicate(a.state().nodeState().put("steps", "no"));
            replicate(a.state().nodeState().put("step", Integer.toString(step)));
        }
        replicate(a.state().multiValueMap("carts").put("alice", "no"));
        replicate(a.state().multiValueMap("carts").put("al", "apple"));
        replicate(a.state().lwwMap("config").put("model", "no"));
        replicate(a.state().lwwMap("config").put("mode", "blue"));
        replicate(b.state().nodeState().put("step", "4"));
        List<String> received = new ArrayList<>();
        for (int i = 0; i < 7; i++) received.add(changes.poll(10, TimeUnit.SECONDS));
        assertThat(received) // there is an order within one listener, but none between listeners
                .containsSubsequence("a step=1", "a step=2", "a step=3", "b step=4")
                .contains("al=[apple]", "mode=blue", "b's own=4");
        assertThat(changes).isEmpty();
    }

    @Test
    void aNodeReportsThatAllMembersHaveAllWrites() throws Exception {
        a.state().nodeState().put("role", "primary").get(20, TimeUnit.SECONDS);
        CompletableFuture<Convergence> all = new CompletableFuture<>();
        a.state().status().onConvergence(now -> {
            if (now.upToDate() == 2 && now.lagNanos() == 0) all.complete(now);
        });
        a.state().counter("visits").add(1).get(20, TimeUnit.SECONDS);
        assertThat(all.get(20, TimeUnit.SECONDS).fraction()).isEqualTo(1);
        assertThat(b.state().nodeState().getString("a", "role")).contains("primary");
        assertThat(a.state().status().convergence().upToDate()).isEqualTo(2);
    }

    @Test
    void aCounterListenerReceivesChangesFromEveryNode() throws Exception {
        BlockingQueue<Long> changes = new LinkedBlockingQueue<>();
        replicate(a.state().counter("visits").add(1));
        b.state().counter("visits").listen(changes::add);
        replicate(a.state().counter("others").add(7));
        replicate(a.state().counter("visits").add(5));
        assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(6);
        replicate(b.state().counter("visits").add(-2)); // rapid changes may be coalesced
        assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(4);
    }

    @Test
    void aWriteReplacesTheValuesThatItsWriterHasSeen() throws Exception {
        MultiValueMap here = a.state().multiValueMap("carts");
        replicate(here.put("alice", "apple"));
        MultiValueMap.Read before = here.get("alice");
        replicate(here.put("alice", "banana"));
        replicate(b.state()
                .multiValueMap("carts")
                .put("alice", "cherry".getBytes(java.nio.charset.StandardCharsets.UTF_8), before));
        assertThat(here.get("alice").asStrings()).containsExactlyInAnyOrder("banana", "cherry");
        replicate(here.put("alice", "both".getBytes(java.nio.charset.StandardCharsets.UTF_8), here.get("alice")));
        assertThat(b.state().multiValueMap("carts").get("alice").asStrings()).containsExactly("both");
    }

    @Test
    void aLargeValueReplicatesAndAnOversizedOneIsRejected() throws Exception {
        byte[] large = new byte[1 << 20];
        new java.util.Random(1).nextBytes(large);
        replicate(a.state().nodeState().put("model", large));
        assertThat(b.state().nodeState().get("a", "model").orElseThrow()).isEqualTo(large);
        assertThatThrownBy(() -> a.state()
                        .nodeState()
                        .put("model", new byte[(16 << 20) + 1])
                        .join())
                .hasMessageContaining("the limit is 16777216");
        CompletableFuture<WriteResult> rejected =
                a.state().nodeState().put("x".repeat(256), "y"); // does not throw here
        assertThatThrownBy(rejected::join).hasMessageContaining("the limit is 255");
        assertThatThrownBy(() -> a.state().multiValueMap("x".repeat(128)))
                .hasMessageContaining("128 bytes of UTF-8, the limit is 127");
    }
}
