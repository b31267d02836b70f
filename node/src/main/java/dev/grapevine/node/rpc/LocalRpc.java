package dev.grapevine.node.rpc;

import dev.grapevine.Codec;
import dev.grapevine.Rpc;
import dev.grapevine.RpcMethod;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.codec.DecodingFailures;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.Spans;

/** Opens the methods, which share one {@link RpcDispatcher}. */
public final class LocalRpc implements Rpc {
    private final RpcDispatcher dispatcher;
    private final OwnerRequests ownerRequests;
    private final DecodingFailures failures;

    /** @param bufferBytes see {@link dev.grapevine.stack.ProtocolSettings#bufferBytes} */
    public LocalRpc(
            Driver driver,
            MemberList members,
            RingRegistry rings,
            LocalMeters meters,
            Spans spans,
            FailingOperations operations,
            DecodingFailures failures,
            long bufferBytes) {
        this.failures = failures;
        dispatcher = new RpcDispatcher(driver, rings, meters, spans, operations, bufferBytes);
        ownerRequests = new OwnerRequests(driver, dispatcher, rings, members::snapshot, operations);
    }

    /** Queues an incoming request. Called on the event loop. */
    public void onRequestReceived(RequestReceived received) {
        dispatcher.onRequestReceived(received);
    }

    @Override
    public <Q, R> RpcMethod<Q, R> method(String name, Codec<Q> requests, Codec<R> responses) {
        RpcProtocol.checkHandler(name);
        return new LocalRpcMethod<>(
                dispatcher,
                ownerRequests,
                name,
                dispatcher.spans().traces(name),
                new CheckedCodec<>(requests, "RPC request", name, failures),
                new CheckedCodec<>(responses, "RPC response", name, failures));
    }
}
