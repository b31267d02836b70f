package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.Ring;
import dev.grapevine.SeedProvider;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Recovery after the command queue was full and rejected commands and reads. */
class FullQueueTest {
    private static final Duration SETTLE_TIME = Duration.ofSeconds(8);
    private static final List<String> KEYS =
            IntStream.range(0, 50).mapToObj(i -> "key-" + i).toList();

    private boolean isFull;

    /** Adds a member whose queue is full while {@link #isFull} is set. */
    private Grapevine addOverloaded(SimulatedCluster cluster) {
        Grapevine node = OverloadedNode.addTo(cluster, () -> isFull);
        cluster.runFor(SETTLE_TIME);
        return node;
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void keysMoveWhenTheQueueHasRoomAgain(SimulatedCluster cluster) {
        Ring overloaded = addOverloaded(cluster).ring("r");
        Ring other = cluster.node(0).ring("r");
        cluster.runFor(SETTLE_TIME);
        isFull = true;
        Ring joiner = cluster.node(1).ring("r");
        cluster.runFor(SETTLE_TIME);
        assertThat(joiner.isStable()).isFalse();
        isFull = false;
        cluster.runFor(Duration.ofSeconds(2));
        assertThat(KEYS)
                .allMatch(key -> Stream.of(overloaded, other, joiner)
                                .filter(ring -> ring.owns(key))
                                .count()
                        == 1);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aRejectedHandlerCanBeRegisteredLater(SimulatedCluster cluster) {
        Grapevine node = addOverloaded(cluster);
        isFull = true;
        assertThatThrownBy(() ->
                        node.rpc().method("h", Codec.STRING, Codec.STRING).onRequest(request -> request.respond("")))
                .isInstanceOf(RejectedException.class);
        isFull = false;
        node.rpc().method("h", Codec.STRING, Codec.STRING).onRequest(request -> request.respond("here"));
        assertThat(cluster.node(0)
                        .rpc()
                        .method("h", Codec.STRING, Codec.STRING)
                        .request(node.name(), "")
                        .join()
                        .value())
                .isEqualTo("here");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aSeedProviderIsStillPolledAfterwards(SimulatedCluster cluster) {
        AtomicInteger polls = new AtomicInteger();
        SeedProvider provider = node -> {
            polls.incrementAndGet();
            return List.of(node.address().toString());
        };
        OverloadedNode.addTo(cluster, () -> isFull, builder -> builder.seedProvider(provider));
        cluster.runFor(SETTLE_TIME);
        isFull = true;
        cluster.runFor(provider.pollInterval());
        isFull = false;
        polls.set(0);
        cluster.runFor(provider.pollInterval().multipliedBy(3));
        assertThat(polls).hasValueGreaterThanOrEqualTo(3);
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

    @GrapevineTest(nodes = 1, seeds = 1)
    void anExpiringServiceThatArrivesMeanwhileIsListedAndExpires(SimulatedCluster cluster) {
        ServiceRegistry services = addOverloaded(cluster).services();
        isFull = true;
        Grapevine newcomer = cluster.add();
        newcomer.services().register(Service.named("web").expiry(Duration.ofSeconds(5)));
        cluster.runFor(SETTLE_TIME);
        isFull = false;
        cluster.runFor(SETTLE_TIME);
        assertThat(services.healthy("web")).hasSize(1);
        newcomer.kill();
        cluster.runFor(Duration.ofSeconds(30));
        assertThat(services.names()).isEmpty();
    }
}
