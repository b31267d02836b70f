package dev.grapevine.node.rpc;

import dev.grapevine.DecodingException;
import dev.grapevine.Request;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.wire.Headers;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** An {@link IncomingCall} with the codecs of its method. */
final class LocalRequest<Q, R> implements Request<Q, R> {
    private final IncomingCall call;
    private final Q value;
    private final CheckedCodec<R> responses;

    /** @throws DecodingException if the codec rejects the request */
    LocalRequest(IncomingCall call, CheckedCodec<Q> requests, CheckedCodec<R> responses) {
        this.call = call;
        this.value = requests.decode(call.received.payload(), call.key(), call.received::sender);
        this.responses = responses;
    }

    @Override
    public String sender() {
        return call.received.sender();
    }

    @Override
    public Optional<PeerIdentity> identity() {
        return Optional.ofNullable(call.received.identity());
    }

    @Override
    public Optional<String> key() {
        return Optional.ofNullable(call.key());
    }

    @Override
    public Map<String, String> headers() {
        return Headers.decode(call.received.headers());
    }

    @Override
    public Q value() {
        return value;
    }

    @Override
    public CompletableFuture<Void> respond(R response) {
        return call.respond(responses.encode(call.key(), response));
    }

    @Override
    public void fail(Throwable error) {
        call.fail(Objects.requireNonNull(error, "error must not be null"));
    }
}
