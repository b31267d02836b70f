package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/** A graceful leave while the application keeps the command queue full. */
class FullQueueTest {
    private static final Duration SETTLE_TIME = Duration.ofSeconds(8);

    private boolean isFull;

    /** Adds a member whose queue is full while {@link #isFull} is set. */
    private Grapevine addOverloaded(SimulatedCluster cluster) {
        Grapevine node = OverloadedNode.addTo(cluster, () -> isFull);
        cluster.runFor(SETTLE_TIME);
        return node;
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void closeDrainsAndLeavesAllTheSame(SimulatedCluster cluster) {
        Grapevine node = addOverloaded(cluster);
        node.state().lwwMap("m", Codec.BYTES).put("key", new byte[2 << 20]).join();
        isFull = true;
        node.close();
        cluster.runFor(SETTLE_TIME);
        Grapevine other = cluster.node(0);
        assertThat(other.state().lwwMap("m", Codec.BYTES).keys()).containsExactly("key");
        assertThat(other.member(node.name()).map(Member::status)).contains(Status.LEFT);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void keysAreHandedOverBeforeTheLeaverCloses(SimulatedCluster cluster) {
        Grapevine node = addOverloaded(cluster);
        Ring leaver = node.ring("r");
        cluster.node(0).ring("r");
        cluster.runFor(SETTLE_TIME);
        AtomicBoolean hasStopped = new AtomicBoolean();
        leaver.onRevoked(revoked -> {
            cluster.runFor(Duration.ofSeconds(3));
            hasStopped.set(true);
        });
        isFull = true;
        node.leave().join();
        assertThat(hasStopped).isTrue();
    }
}
