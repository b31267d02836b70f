package dev.grapevine.bench.peers;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** {@link dev.grapevine.Rpc} with default settings. */
final class GrapevineRpc implements RpcCluster {
    private final List<Grapevine> nodes = new ArrayList<>();

    GrapevineRpc(int members) {
        for (int i = 0; i < members; i++) {
            Grapevine node = i == 0
                    ? Grapevine.start("member-0")
                    : Grapevine.start(
                            "member-" + i, "127.0.0.1:" + nodes.getFirst().port());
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
