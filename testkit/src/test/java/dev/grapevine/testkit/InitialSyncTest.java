package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import dev.grapevine.transport.TransportMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class InitialSyncTest {
    @Test
    @Tag("slow")
    void allMembersWithAPartialViewBecomeReadyAfterAColdStart() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).partialView());
            List<CompletableFuture<Void>> synced = new ArrayList<>();
            cluster.deploy(node -> synced.add(node.initialSync(Duration.ofSeconds(10))));
            while (cluster.size() < 100) cluster.add();
            cluster.runFor(Duration.ofSeconds(10));
            assertThat(synced).allMatch(future -> future.state() == Future.State.SUCCESS);
        }
    }

    /** A starved node probes rarely and puts off anti-entropy, like a cold JVM under a CPU limit. */
    @GrapevineTest(nodes = 4, seeds = 12)
    void aStarvedNewcomerFetchesWhatItLacksWithoutWaitingForProbes(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).transport(TransportMode.TCP));
        cluster.awaitJoined();
        cluster.node(1).topic("orders", Codec.STRING).publish("a message");
        cluster.runFor(Duration.ofSeconds(5));

        Grapevine late = cluster.add();
        starve(cluster.simulation(), cluster.host(4));
        late.topic("orders", Codec.STRING).onMessage(message -> {});
        CompletableFuture<Void> synced = late.initialSync(Duration.ofMinutes(1));

        Fault starting = cluster.partition(4);
        cluster.runFor(Duration.ofSeconds(2));
        starting.heal();
        cluster.eventually("it has joined", Duration.ofSeconds(30), () -> late.liveMembers() == 5);

        // One poll interval to notice, and a few round trips of 200 ms.
        cluster.eventually("it is in sync", Duration.ofMillis(2_500), synced::isDone);
    }

    private static void starve(Simulation simulation, Host host) {
        simulation.pause(host);
        simulation.after(Duration.ofMillis(150), () -> {
            simulation.resume(host);
            simulation.after(Duration.ofMillis(50), () -> starve(simulation, host));
        });
    }

    @GrapevineTest(nodes = 6, seeds = 4)
    @Tag("slow")
    void aNewcomerHasWhatTheOthersHadDespiteAPartitionAndLoss(SimulatedCluster cluster) {
        for (int i = 0; i < 2000; i++)
            cluster.node(i % 6).state().lwwMap("config", Codec.STRING).put("key-" + i, "value " + i);
        cluster.node(1).state().lwwMap("config", Codec.STRING).put("large", "x".repeat(300_000));
        cluster.node(2).gossip(Codec.STRING, "a rumor");
        cluster.node(3).topic("orders", Codec.STRING).publish("a message");
        cluster.runFor(Duration.ofSeconds(5));
        cluster.loss(0.1);

        Grapevine late = cluster.add();
        List<String> received = new ArrayList<>();
        late.onRumor(Codec.STRING, rumor -> received.add(rumor.value()));
        late.topic("orders", Codec.STRING).onMessage(message -> received.add(message.value()));
        Fault split = cluster.partition(6);
        CompletableFuture<Void> synced = late.initialSync(Duration.ofMinutes(5));
        cluster.runFor(Duration.ofSeconds(3));
        assertThat(synced).isNotDone();
        split.heal();
        for (int i = 0; i < 100; i++)
            cluster.node(i % 6).state().lwwMap("config", Codec.STRING).put("later-" + i, "value");

        cluster.await(synced);
        for (int i = 0; i < 2000; i++)
            assertThat(late.state().lwwMap("config", Codec.STRING).get("key-" + i))
                    .contains("value " + i);
        assertThat(late.state().lwwMap("config", Codec.STRING).get("large")).isPresent();
        assertThat(received).containsExactlyInAnyOrder("a rumor", "a message");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aNodeWithoutSeedsIsReadyAtOnceAndAPartitionedOneReportsWhyNot(SimulatedCluster cluster) {
        cluster.await(cluster.node(0).initialSync(Duration.ofSeconds(1)));
        Grapevine late = cluster.add();
        cluster.partition(1);
        assertThatThrownBy(() -> cluster.await(late.initialSync(Duration.ofSeconds(9))))
                .hasMessageContaining("no seed has responded");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aColdStartDoesNotRestOnResponsesFromBeforeTheWaitForASeed(SimulatedCluster cluster) {
        cluster.node(0).initialSync().join();
        cluster.node(0)
                .state()
                .lwwMap("config", Codec.STRING)
                .put("mode", "blue")
                .join();
        Grapevine waiting = cluster.add();
        Grapevine lucky = cluster.add();
        Fault fromSeed = cluster.partition(0);
        waiting.join(lucky.address().toString());
        CompletableFuture<Void> synced = waiting.initialSync(Duration.ofMinutes(5));
        cluster.runFor(Duration.ofSeconds(18));

        Fault fromAll = cluster.partition(1);
        fromSeed.heal();
        lucky.join(cluster.node(0).address().toString());
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(lucky.state().lwwMap("config", Codec.STRING).get("mode")).isPresent();
        assertThat(synced).as("its seed has been silent for 20 s").isNotDone();

        fromAll.heal();
        cluster.await(synced);
        assertThat(waiting.state().lwwMap("config", Codec.STRING).get("mode")).contains("blue");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void initialSyncDuringStartupWaitsForTheSeeds(SimulatedCluster cluster) {
        cluster.node(0)
                .state()
                .lwwMap("config", Codec.STRING)
                .put("mode", "blue")
                .join();
        var seen = cluster.deploy(node -> node.initialSync(Duration.ofSeconds(9))
                .thenApply(ready -> node.state().lwwMap("config", Codec.STRING).get("mode")));
        assertThat(seen.on(cluster.add()).join()).contains("blue");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aNewcomerSaysWhyItListsAMemberAsFailed(SimulatedCluster cluster) {
        cluster.crash(2);
        cluster.runFor(Duration.ofSeconds(60));
        Grapevine newcomer = cluster.add();
        cluster.runFor(Duration.ofSeconds(30));
        assertThat(newcomer.describe("node-2")).contains("failed: already failed when first reported by");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void manyNewcomersSoonAgreeThatTheLastMemberInSyncHasEnded(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).stateBytesPerSecond(16_384));
        cluster.node(0).initialSync().join();
        for (int i = 0; i < 2_000; i++)
            cluster.node(0)
                    .state()
                    .lwwMap("m", Codec.BYTES)
                    .put("k" + i, new byte[500])
                    .join();
        for (int i = 0; i < 30; i++) cluster.add().initialSync();
        cluster.runFor(Duration.ofSeconds(4));
        cluster.restart(0);
        cluster.eventually(
                "all are ready",
                Duration.ofSeconds(15),
                () -> cluster.up().stream().allMatch(node -> node.health().isReady()));
    }
}
