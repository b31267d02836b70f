package dev.grapevine.bench.peers;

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
            node.rpc().onRequest("echo", request -> request.respond(request.bytes()));
            nodes.add(node);
        }
        for (Grapevine node : nodes) node.awaitMembers(members, Duration.ofSeconds(60));
    }

    @Override
    public byte[] request(int from, int to, byte[] payload) {
        return nodes.get(from)
                .rpc()
                .request("member-" + to, "echo", payload)
                .join()
                .bytes();
    }

    @Override
    public void close() {
        nodes.forEach(Grapevine::close);
    }
}
