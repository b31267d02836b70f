package dev.grapevine.bench.peers;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** {@link dev.grapevine.Rpc} with default settings. */
final class GrapevineCaller implements Caller {
    private final List<Grapevine> nodes = new ArrayList<>();

    GrapevineCaller(int members) {
        for (int i = 0; i < members; i++) {
            Grapevine node = i == 0
                    ? Grapevine.start("member-0")
                    : Grapevine.start(
                            "member-" + i, "127.0.0.1:" + nodes.getFirst().port());
            node.rpc().onRequest("echo", call -> call.respond(call.bytes()));
            nodes.add(node);
        }
        for (Grapevine node : nodes) node.awaitMembers(members, Duration.ofSeconds(60));
    }

    @Override
    public byte[] ask(int from, int to, byte[] question) {
        return nodes.get(from)
                .rpc()
                .request("member-" + to, "echo", question)
                .join()
                .bytes();
    }

    @Override
    public void close() {
        nodes.forEach(Grapevine::close);
    }
}
