package dev.grapevine;

/** Request-response between members, addressed by member name or by ring key; see {@link RpcMethod}. Thread-safe. */
public interface Rpc {
    /**
     * Returns the method with this name, to serve or to call it.
     *
     * @param name 1 to 128 bytes of UTF-8
     */
    <Q, R> RpcMethod<Q, R> method(String name, Codec<Q> requests, Codec<R> responses);
}
