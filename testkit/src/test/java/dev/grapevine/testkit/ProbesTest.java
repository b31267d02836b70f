package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.SeedProvider;
import dev.grapevine.SeedProvider.Coverage;
import dev.grapevine.SeedProvider.Listing;
import dev.grapevine.Service;
import dev.grapevine.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Liveness and readiness after the start. */
class ProbesTest {
    private static List<Integer> ready(SimulatedCluster cluster) {
        return IntStream.range(0, cluster.size())
                .filter(i -> cluster.node(i).health().isReady())
                .boxed()
                .toList();
    }

    private static void assertSettlesAt(SimulatedCluster cluster, int seconds, Integer... ready) {
        cluster.always(
                "some are ready", ofSeconds(seconds), () -> !ready(cluster).isEmpty());
        assertThat(ready(cluster)).containsExactly(ready);
        cluster.always("no flapping", ofSeconds(200), () -> ready(cluster).equals(List.of(ready)));
    }

    private static Subscription breakDisk(Grapevine node) {
        return node.onHealthCheck(() -> List.of(new Reason(Kind.DISK_FAILING, List.of(), "full")));
    }

    /** Lists each node as it has last registered, for as long as Kubernetes lists the pods of a lost machine. */
    private static void useProvider(SimulatedCluster cluster) {
        Map<String, Duration> readyAt = new TreeMap<>();
        cluster.seedProvider(new SeedProvider() {
            @Override
            public List<String> seeds(Context node) {
                return IntStream.range(0, cluster.size())
                        .mapToObj(i -> cluster.host(i).address().toString())
                        .toList();
            }

            @Override
            public Listing list(Context node) {
                readyAt.compute(node.address().toString(), (address, before) -> node.isReady() ? cluster.now() : null);
                readyAt.values().removeIf(at -> cluster.now().minus(at).toSeconds() > 50);
                return new Listing(seeds(node), List.copyOf(readyAt.keySet()), Coverage.ALL_MEMBERS);
            }
        });
        cluster.runFor(ofSeconds(30));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aFaultOfOneTakesItOutAndOneOfAllTakesNone(SimulatedCluster cluster) {
        Subscription fault = breakDisk(cluster.node(0));
        assertSettlesAt(cluster, 12, 1, 2);
        breakDisk(cluster.node(1));
        breakDisk(cluster.node(2));
        assertSettlesAt(cluster, 12, 0, 1, 2);
        fault.close();
        assertSettlesAt(cluster, 12, 0, 1, 2);
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    @Tag("slow")
    void membersOfOtherServicesAreNoReplicas(SimulatedCluster cluster) {
        for (int i = 0; i < cluster.size(); i++)
            cluster.node(i).services().register(Service.named(i < 2 ? "orders" : "billing"));
        breakDisk(cluster.node(0));
        breakDisk(cluster.node(1));
        breakDisk(cluster.node(2));
        assertSettlesAt(cluster, 12, 0, 1, 3, 4);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aNodeThatIsCutOffGoesOutWhileTheOthersAreListedAsReady(SimulatedCluster cluster) {
        useProvider(cluster);
        Fault partition = cluster.partition(0);
        assertSettlesAt(cluster, 150, 1, 2);
        partition.heal();
        assertSettlesAt(cluster, 30, 0, 1, 2);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void halfStayReadyIfAllAreCutOff(SimulatedCluster cluster) {
        useProvider(cluster);
        cluster.loss(1);
        assertSettlesAt(cluster, 150, 0, 1);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theLastSurvivorStaysReady(SimulatedCluster cluster) {
        useProvider(cluster);
        cluster.powerOff(0);
        cluster.powerOff(1);
        assertSettlesAt(cluster, 150, 2);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aNodeIsReadyAfterItsSyncAndLiveUntilItStops(SimulatedCluster cluster) {
        Grapevine added = cluster.add();
        assertThat(added.health()).matches(health -> health.isLive() && !health.isReady());
        added.initialSync().join();
        assertThat(added.health().isReady()).isTrue();
        added.leave().join();
        cluster.node(0).kill();
        assertThat(List.of(added.health(), cluster.node(0).health()))
                .noneMatch(health -> health.isLive() || health.isReady());
    }

    @GrapevineTest(nodes = 6, seeds = 1)
    @Tag("slow")
    void agentsAreNoReplicasOfAnApplicationWithoutAService(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder((i < 2 ? "worker-" : "agent-") + i));
        cluster.runFor(ofSeconds(10));
        breakDisk(cluster.node(0));
        breakDisk(cluster.node(1));
        assertSettlesAt(cluster, 12, 0, 1, 2, 3, 4, 5);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aReplicaThatHasDeregisteredStillCounts(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) node.services().register(Service.named("orders"));
        breakDisk(cluster.node(0));
        cluster.node(0).services().deregister("orders");
        breakDisk(cluster.node(1));
        assertSettlesAt(cluster, 12, 0, 1, 2);
    }
}
