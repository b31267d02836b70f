package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Convergence;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Profile;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.state.WriteBuffer;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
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
                .nodeState(Codec.STRING)
                .onChange("ro", change -> changes.complete(change.owner() + " " + change.key() + "=" + change.value()));
        ReplicationResult result = replicate(a.state().nodeState(Codec.STRING).put("role", "primary"));
        assertThat(result.members()).containsExactly("a", "b");
        assertThat(result.count()).isEqualTo(2);
        assertThat(b.state().nodeState(Codec.STRING).get("a", "role")).contains("primary");
        assertThat(changes.get(20, TimeUnit.SECONDS)).isEqualTo("a role=primary");
        replicate(a.state().nodeState(Codec.STRING).remove("role"));
        assertThat(b.state().nodeState(Codec.STRING).asMap("a")).isEmpty();
    }

    @Test
    void writesOfOneBatchKeepTheirOrderAndNeitherFailNorBlockEachOther() throws Exception {
        LwwMap<String> map = a.state().lwwMap("x", Codec.STRING);
        Field replica = a.state().getClass().getDeclaredField("replica");
        replica.setAccessible(true);
        WriteBuffer writes = ((Replica) replica.get(a.state())).writes(); // behind the check of the arguments
        // On the event loop, so that it cannot take the batch in between.
        List<CompletableFuture<?>> results = ExtensionHost.of(a).driver().read(() -> {
            CompletableFuture<WriteResult> first = map.put("k", "1");
            CompletableFuture<WriteResult> invalid =
                    writes.add(StateKey.shared("cc", ""), new StateCommand.Increment("c", Long.MIN_VALUE));
            CompletableFuture<WriteResult> last = map.put("k", "2");
            return List.of(first.thenRun(last::join), invalid);
        });
        results.getFirst().get(20, TimeUnit.SECONDS);
        assertThatThrownBy(results.getLast()::join).hasMessageContaining("counter delta must be at most");
        assertThat(map.get("k")).contains("2");
    }

    @Test
    void aThreadReadsItsOwnWriteWithoutWaitingForItsFuture() {
        LwwMap<String> map = a.state().lwwMap("own", Codec.STRING);
        for (int i = 0; i < 200; i++) {
            map.put("k", "v" + i);
            assertThat(map.get("k")).contains("v" + i);
        }
    }

    @Test
    void aKeyThatPeersCouldNotDecodeIsRejected() {
        assertThatThrownBy(() -> a.state().lwwMap("m", Codec.STRING).put("half \uD83D", "v"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("unpaired surrogate");
    }

    @Test
    void readsDoNotNeedTheEventLoop() throws Exception {
        ReplicatedState state = a.state();
        CompletableFuture.allOf(
                        state.lwwMap("x", Codec.STRING).put("k", "l"),
                        state.multiValueMap("x", Codec.STRING).put("k", "m"),
                        state.set("x", Codec.STRING).add("k"),
                        state.counter("x").add(3),
                        state.nodeState(Codec.STRING).put("k", "n"))
                .join();
        Runnable reads = () -> {
            assertThat(state.lwwMap("x", Codec.STRING).get("k")).contains("l");
            assertThat(state.lwwMap("x", Codec.STRING).keys()).containsExactly("k");
            assertThat(state.multiValueMap("x", Codec.STRING).get("k").values()).containsExactly("m");
            assertThat(state.set("x", Codec.STRING).contains("k")).isTrue();
            assertThat(state.counter("x").value()).isEqualTo(3);
            assertThat(state.nodeState(Codec.STRING).asMap("a")).containsOnlyKeys("k");
            assertThat(state.status().size()).isEqualTo(5);
        };
        // The loop is blocked until another thread has done the reads.
        ExtensionHost.of(a)
                .driver()
                .read(() -> CompletableFuture.runAsync(reads, task -> new Thread(task).start())
                        .orTimeout(10, TimeUnit.SECONDS)
                        .join());
    }

    @Test
    void aReadSeesACompletedWriteAndAListenersChange() throws Exception {
        int writes = 500;
        CompletableFuture<Void> allSeen = new CompletableFuture<>();
        LwwMap<String> remote = b.state().lwwMap("x", Codec.STRING);
        remote.onChange(change -> {
            int changed = Integer.parseInt(String.valueOf(change.value()));
            if (Integer.parseInt(remote.get("k").orElse("0")) < changed)
                allSeen.completeExceptionally(new AssertionError("the listener could not read " + changed));
            if (changed == writes) allSeen.complete(null);
        });
        LwwMap<String> local = a.state().lwwMap("x", Codec.STRING);
        for (int i = 1; i <= writes; i++) {
            local.put("k", Integer.toString(i)).join();
            assertThat(local.get("k")).contains(Integer.toString(i));
        }
        allSeen.get(20, TimeUnit.SECONDS);
    }

    @Test
    void nodeStateIsDeletedWhenItsNodeLeaves() throws Exception {
        replicate(b.state().nodeState(Codec.STRING).put("load", "3"));
        assertThat(a.state().nodeState(Codec.STRING).get("b", "load")).contains("3");
        CompletableFuture<String> gone = new CompletableFuture<>();
        a.state().nodeState(Codec.STRING).onChange(change -> {
            if (change.value() == null) gone.complete(change.owner());
        });
        b.close();
        assertThat(gone.get(20, TimeUnit.SECONDS)).isEqualTo("b");
        assertThat(a.state().nodeState(Codec.STRING).asMap("b")).isEmpty();
    }

    @Test
    void collectionsAreTheSameOnBothNodes() throws Exception {
        replicate(a.state().counter("visits").add(5));
        replicate(b.state().counter("visits").add(-2));
        replicate(a.state().set("drained", Codec.STRING).add("rack-1"));
        replicate(b.state().set("drained", Codec.STRING).add("rack-2"));
        replicate(b.state().set("drained", Codec.STRING).remove("rack-1"));
        replicate(a.state().lwwMap("config", Codec.STRING).put("mode", "blue"));
        replicate(b.state().lwwMap("config", Codec.STRING).put("mode", "green"));
        for (Grapevine node : List.of(a, b)) {
            assertThat(node.state().counter("visits").value()).isEqualTo(3);
            assertThat(node.state().set("drained", Codec.STRING).elements()).containsExactly("rack-2");
            assertThat(node.state().lwwMap("config", Codec.STRING).get("mode")).contains("green");
        }
        assertThat(a.state().status().digest()).isEqualTo(b.state().status().digest());
    }

    @Test
    void listenersReceiveChangesOfMapsAndSetsFromOtherNodes() throws Exception {
        BlockingQueue<String> changes = new LinkedBlockingQueue<>();
        b.state()
                .lwwMap("config", Codec.STRING)
                .onChange("mode", change -> changes.add(change.key() + "=" + change.value()));
        b.state()
                .set("drained", Codec.STRING)
                .onChange(change -> changes.add(change.element() + (change.present() ? " comes" : " goes")));
        replicate(a.state().lwwMap("config", Codec.STRING).put("mode", "blue"));
        replicate(a.state().lwwMap("config", Codec.STRING).put("other", "1"));
        replicate(a.state().lwwMap("config", Codec.STRING).remove("mode"));
        replicate(a.state().set("drained", Codec.STRING).add("rack-1"));
        replicate(a.state().set("drained", Codec.STRING).remove("rack-1"));
        for (String expected : List.of("mode=blue", "mode=null", "rack-1 comes", "rack-1 goes"))
            assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(expected);
    }

    @Test
    void aListenerToOneKeyReceivesItsChangesOnceAndInOrder() throws Exception {
        BlockingQueue<String> changes = new LinkedBlockingQueue<>();
        b.state()
                .nodeState(Codec.STRING)
                .onKeyChange("step", change -> changes.add(change.owner() + " step=" + change.value()));
        b.state().nodeState(Codec.STRING).onKeyChange("b", "step", change -> changes.add("b's own=" + change.value()));
        b.state()
                .multiValueMap("carts", Codec.STRING)
                .onKeyChange(
                        "al", change -> changes.add("al=" + change.current().values()));
        b.state().lwwMap("config", Codec.STRING).onKeyChange("mode", change -> changes.add("mode=" + change.value()));
        for (int step = 1; step <= 3; step++) {
            replicate(a.state().nodeState(Codec.STRING).put("steps", "no"));
            replicate(a.state().nodeState(Codec.STRING).put("step", Integer.toString(step)));
        }
        replicate(a.state().multiValueMap("carts", Codec.STRING).put("alice", "no"));
        replicate(a.state().multiValueMap("carts", Codec.STRING).put("al", "apple"));
        replicate(a.state().lwwMap("config", Codec.STRING).put("model", "no"));
        replicate(a.state().lwwMap("config", Codec.STRING).put("mode", "blue"));
        replicate(b.state().nodeState(Codec.STRING).put("step", "4"));
        List<String> received = new ArrayList<>();
        for (int i = 0; i < 7; i++) received.add(changes.poll(10, TimeUnit.SECONDS));
        assertThat(received) // there is an order within one listener, but none between listeners
                .containsSubsequence("a step=1", "a step=2", "a step=3", "b step=4")
                .contains("al=[apple]", "mode=blue", "b's own=4");
        assertThat(changes).isEmpty();
    }

    @Test
    void aNodeReportsThatAllMembersHaveAllWrites() throws Exception {
        a.state().nodeState(Codec.STRING).put("role", "primary").get(20, TimeUnit.SECONDS);
        CompletableFuture<Convergence> all = new CompletableFuture<>();
        a.state().status().onConvergence(now -> {
            if (now.upToDate() == 2 && now.lagNanos() == 0) all.complete(now);
        });
        a.state().counter("visits").add(1).get(20, TimeUnit.SECONDS);
        assertThat(all.get(20, TimeUnit.SECONDS).fraction()).isEqualTo(1);
        assertThat(b.state().nodeState(Codec.STRING).get("a", "role")).contains("primary");
        assertThat(a.state().status().convergence().upToDate()).isEqualTo(2);
    }

    @Test
    void aCounterListenerReceivesChangesFromEveryNode() throws Exception {
        BlockingQueue<Long> changes = new LinkedBlockingQueue<>();
        replicate(a.state().counter("visits").add(1));
        b.state().counter("visits").onChange(changes::add);
        replicate(a.state().counter("others").add(7));
        replicate(a.state().counter("visits").add(5));
        assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(6);
        replicate(b.state().counter("visits").add(-2)); // rapid changes may be coalesced
        assertThat(changes.poll(10, TimeUnit.SECONDS)).isEqualTo(4);
    }

    @Test
    void aWriteReplacesTheValuesThatItsWriterHasSeen() throws Exception {
        MultiValueMap<String> here = a.state().multiValueMap("carts", Codec.STRING);
        replicate(here.put("alice", "apple"));
        MultiValueMap.Read<String> before = here.get("alice");
        replicate(here.put("alice", "banana"));
        replicate(b.state().multiValueMap("carts", Codec.STRING).put("alice", "cherry", before));
        assertThat(here.get("alice").values()).containsExactlyInAnyOrder("banana", "cherry");
        replicate(here.put("alice", "both", here.get("alice")));
        assertThat(b.state().multiValueMap("carts", Codec.STRING).get("alice").values())
                .containsExactly("both");
    }

    @Test
    void aLargeValueReplicatesAndAnOversizedOneIsRejected() throws Exception {
        byte[] large = new byte[1 << 20];
        new java.util.Random(1).nextBytes(large);
        replicate(a.state().nodeState(Codec.BYTES).put("model", large));
        assertThat(b.state().nodeState(Codec.BYTES).get("a", "model").orElseThrow())
                .isEqualTo(large);
        assertThatThrownBy(() -> a.state()
                        .nodeState(Codec.BYTES)
                        .put("model", new byte[(4 << 20) + 1])
                        .join())
                .cause()
                .isInstanceOfSatisfying(
                        RejectedException.class, e -> assertThat(e.reason()).isEqualTo(RejectionReason.TOO_LARGE))
                .hasMessageContaining("the limit is 4194304");
        assertThatThrownBy(() -> a.state().nodeState(Codec.STRING).put("x".repeat(256), "y"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("the limit is 255");
        assertThatThrownBy(() -> a.state().multiValueMap("x".repeat(128), Codec.STRING))
                .hasMessageContaining("128 bytes of UTF-8, the limit is 127");
    }
}
