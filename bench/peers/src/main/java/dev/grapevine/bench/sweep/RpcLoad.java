package dev.grapevine.bench.sweep;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcMethod;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Calls random other members, which echo. */
final class RpcLoad implements Load {
    private final Trial trial;
    private final RpcMethod<byte[], byte[]> echo;
    private final List<String> others;

    RpcLoad(Trial trial, List<Grapevine> nodes) {
        this.trial = trial;
        echo = echo(nodes.getFirst());
        others = nodes.stream().skip(1).map(Grapevine::name).toList();
        for (Grapevine node : nodes) echo(node).onRequest(request -> request.respond(request.value()));
    }

    private static RpcMethod<byte[], byte[]> echo(Grapevine node) {
        return node.rpc().method("echo", Codec.BYTES, Codec.BYTES);
    }

    @Override
    public long run(BooleanSupplier goesOn) {
        return Load.repeat(
                goesOn,
                () -> echo.request(Load.any(others), Load.payload(trial)).join());
    }
}
