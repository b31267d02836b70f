package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.DecodingException;
import dev.grapevine.NodeHealth;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import java.io.IOException;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

class FailingHandlerTest {
    /** Throws a checked exception without declaring it, as Kotlin code does. */
    @SuppressWarnings("unchecked")
    private static <E extends Exception> void throwUndeclared(Exception error) throws E {
        throw (E) error;
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aCheckedExceptionFailsTheRequest(SimulatedCluster cluster) {
        RpcMethod<String, String> read = cluster.node(0).rpc().method("read", Codec.STRING, Codec.STRING);
        read.onRequest(request -> throwUndeclared(new IOException("no such file")));

        assertThatThrownBy(() -> read.request("node-0", "").join())
                .cause()
                .hasMessageContaining("no such file")
                .isInstanceOfSatisfying(
                        RpcException.class, error -> assertThat(error.reason()).isEqualTo(RpcException.Reason.FAILED));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aLeaderWhoseListenerThrowsOneStepsDown(SimulatedCluster cluster) {
        List<DistributedLock> locks = cluster.nodes().stream()
                .map(node -> Coordination.open(node, "shop", RingOptions.exclusive(2))
                        .lock("leader"))
                .toList();
        AtomicBoolean hasLed = new AtomicBoolean();
        locks.getFirst().onElected(term -> {
            hasLed.set(true);
            throwUndeclared(new IOException("no such file"));
        });
        cluster.eventually("it has led", Duration.ofSeconds(30), hasLed::get);

        assertThat(locks.getLast().acquire(Duration.ofSeconds(30)).join().isHeld())
                .isTrue();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aLossListenerThatThrowsOneDoesNotSilenceTheNext(SimulatedCluster cluster) {
        Lease lease = Coordination.open(cluster.node(0), "shop", RingOptions.exclusive(1))
                .lock("stock")
                .acquire(Duration.ofSeconds(30))
                .join();
        AtomicBoolean isTold = new AtomicBoolean();
        lease.onLost(() -> throwUndeclared(new IOException("no such file")));
        lease.onLost(() -> isTold.set(true));

        cluster.pause(0);
        cluster.runFor(Duration.ofSeconds(30));
        cluster.resume(0);

        cluster.eventually("the second listener is told", Duration.ofSeconds(5), isTold::get);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aHealthCheckThatThrowsOneIsReported(SimulatedCluster cluster) {
        cluster.node(0).onHealthCheck(() -> {
            throwUndeclared(new IOException("no such file"));
            return List.of();
        });

        assertThat(cluster.node(0).health().reasons())
                .anySatisfy(reason -> assertThat(reason.message()).contains("no such file"));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aHealthCheckThatThrowsOneEachSecondIsReported(SimulatedCluster cluster) {
        cluster.node(0).onHealthCheck(new NodeHealth.Check() {
            @Override
            public List<NodeHealth.Reason> reasons() {
                return List.of();
            }

            @Override
            public void onSecond() {
                throwUndeclared(new IOException("no such file"));
            }
        });

        cluster.runFor(Duration.ofSeconds(2));

        assertThat(cluster.node(0).health().reasons())
                .anySatisfy(reason -> assertThat(reason.message()).contains("no such file"));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aCodecThatThrowsOneIsADecodingFailure(SimulatedCluster cluster) {
        Codec<String> failing = new Codec<>() {
            @Override
            public byte[] encode(String value) {
                return new byte[0];
            }

            @Override
            public String decode(byte[] bytes) {
                throwUndeclared(new ParseException("no date", 0));
                return "";
            }
        };
        cluster.node(0).state().lwwMap("m", Codec.STRING).put("k", "v").join();

        assertThatThrownBy(() -> cluster.node(0).state().lwwMap("m", failing).get("k"))
                .isInstanceOf(DecodingException.class);
    }
}
