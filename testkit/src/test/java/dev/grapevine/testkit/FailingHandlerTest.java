package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import java.io.IOException;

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
}
