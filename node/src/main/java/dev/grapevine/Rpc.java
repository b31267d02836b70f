package dev.grapevine;

/** Request-response between members, addressed by member name or by ring key; see {@link RpcMethod}. Thread-safe. */
public final class Rpc {
    private final RpcDispatcher dispatcher;
    private final OwnerRequests ownerRequests;
    private final DecodingFailures failures;

    Rpc(RpcDispatcher dispatcher, OwnerRequests ownerRequests, DecodingFailures failures) {
        this.failures = failures;
        this.dispatcher = dispatcher;
        this.ownerRequests = ownerRequests;
    }

    /**
     * Returns the method with this name, to serve or to call it.
     *
     * @param name 1 to 128 bytes of UTF-8
     */
    public <Q, R> RpcMethod<Q, R> method(String name, Codec<Q> requests, Codec<R> responses) {
        return new RpcMethod<>(
                dispatcher,
                ownerRequests,
                name,
                new CheckedCodec<>(requests, "RPC request", name, failures),
                new CheckedCodec<>(responses, "RPC response", name, failures));
    }
}
