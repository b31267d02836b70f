package dev.grapevine.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A node opens its rings at its start, and is then busy with its initial sync for a long time. */
class RingNewcomerTest {
    private static final int KEYS = 200;

    private static long ownedBy(Ring ring) {
        return IntStream.range(0, KEYS).filter(key -> ring.owns("k" + key)).count();
    }

    private static Deployment<List<Ring>> deployWithMuchState(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).stateBytesPerSecond(10_000));
        Deployment<List<Ring>> rings =
                cluster.deploy(node -> List.of(node.ring("open"), node.ring("exclusive", RingOptions.exclusive(3))));
        cluster.awaitJoined();
        for (int i = 0; i < 200; i++)
            cluster.node(0)
                    .state()
                    .lwwMap("m", Codec.BYTES)
                    .put("k" + i, new byte[10_000])
                    .join();
        cluster.runFor(ofMinutes(10));
        return rings;
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void itTakesNoKeysUntilItHasCaughtUp(SimulatedCluster cluster) {
        Deployment<List<Ring>> rings = deployWithMuchState(cluster);
        Grapevine newcomer = cluster.add();
        CompletableFuture<Void> sync = newcomer.initialSync(ofMinutes(10));

        cluster.always(
                "it owns nothing",
                ofSeconds(20),
                () -> !sync.isDone() && rings.on(newcomer).stream().allMatch(ring -> ownedBy(ring) == 0));
        sync.join();
        cluster.eventually(
                "it has its share",
                ofSeconds(5),
                () -> rings.on(newcomer).stream().allMatch(ring -> ownedBy(ring) > 0));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void itTakesKeysAllTheSameIfTheOthersGo(SimulatedCluster cluster) {
        Deployment<List<Ring>> rings = deployWithMuchState(cluster);
        List<Grapevine> newcomers = List.of(cluster.add(), cluster.add());
        cluster.runFor(ofSeconds(5));
        for (int i = 0; i < 3; i++) cluster.node(i).close();

        for (int ring : List.of(0, 1))
            cluster.eventually(
                    "every key has an owner",
                    ofSeconds(5),
                    () -> ownedBy(rings.on(newcomers.get(0)).get(ring))
                                    + ownedBy(rings.on(newcomers.get(1)).get(ring))
                            == KEYS);
    }
}
