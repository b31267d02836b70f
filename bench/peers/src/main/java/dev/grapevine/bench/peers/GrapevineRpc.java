package dev.grapevine.bench.peers;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** {@link dev.grapevine.Rpc} with default settings. */
final class GrapevineRpc implements RpcCluster {
    private final List<Grapevine> nodes = new ArrayList<>();

    GrapevineRpc(int members, UnaryOperator<Grapevine.Builder> settings) {
        for (int i = 0; i < members; i++) {
            Grapevine.Builder builder = settings.apply(Grapevine.builder("member-" + i));
            if (i > 0) builder.seeds("127.0.0.1:" + nodes.getFirst().port());
            Grapevine node = builder.start();
            node.rpc().method("echo", Codec.BYTES, Codec.BYTES).onRequest(request -> request.respond(request.value()));
            nodes.add(node);
        }
        for (Grapevine node : nodes) node.awaitMembers(members, Duration.ofSeconds(60));
    }

    @Override
    public byte[] request(int from, int to, byte[] payload) {
        return nodes.get(from)
                .rpc()
                .method("echo", Codec.BYTES, Codec.BYTES)
                .request("member-" + to, payload)
                .join()
                .value();
    }

    @Override
    public void close() {
        nodes.forEach(Grapevine::close);
    }
}
