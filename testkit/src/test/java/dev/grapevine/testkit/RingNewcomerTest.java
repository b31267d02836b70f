package dev.grapevine.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A node opens an exclusive ring at its start, and is then busy with its initial sync for a long time. */
class RingNewcomerTest {
    private static final int KEYS = 200;

    private static long ownedBy(Ring ring) {
        return IntStream.range(0, KEYS).filter(key -> ring.owns("k" + key)).count();
    }

    private static Deployment<Ring> deployWithMuchState(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).stateBytesPerSecond(10_000));
        Deployment<Ring> rings = cluster.deploy(node -> node.ring("jobs", RingOptions.exclusive(3)));
        cluster.awaitJoined();
        LwwMap<byte[]> map = cluster.node(0).state().lwwMap("m", Codec.BYTES);
        for (int i = 0; i < 200; i++) map.put("k" + i, new byte[10_000]).join();
        cluster.runFor(ofMinutes(10));
        return rings;
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void itTakesNoKeysUntilItHasCaughtUp(SimulatedCluster cluster) {
        Deployment<Ring> rings = deployWithMuchState(cluster);
        Grapevine newcomer = cluster.add();
        CompletableFuture<Void> sync = newcomer.initialSync(ofMinutes(10));

        cluster.always("it owns nothing", ofSeconds(20), () -> ownedBy(rings.on(newcomer)) == 0);
        assertThat(sync).isNotDone();
        sync.join();
        cluster.eventually("it has its share", ofSeconds(5), () -> ownedBy(rings.on(newcomer)) > 0);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void itTakesKeysAllTheSameIfTheOthersGo(SimulatedCluster cluster) {
        Deployment<Ring> rings = deployWithMuchState(cluster);
        Ring first = rings.on(cluster.add());
        Ring second = rings.on(cluster.add());
        cluster.runFor(ofSeconds(5));
        for (int i = 0; i < 3; i++) cluster.node(i).close();

        cluster.eventually("every key has an owner", ofSeconds(5), () -> ownedBy(first) + ownedBy(second) == KEYS);
    }
}
