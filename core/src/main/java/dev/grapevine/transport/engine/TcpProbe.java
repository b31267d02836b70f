package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Tests whether a new connection reaches a peer's process. A host or proxy that merely accepts it does not count. */
final class TcpProbe implements Stream.Handler {
    private final Streams streams;
    private final Consumer<Boolean> callback;
    private boolean isAnswered;

    private TcpProbe(Streams streams, Consumer<Boolean> callback) {
        this.streams = streams;
        this.callback = callback;
    }

    static void start(TransportContext context, Streams streams, Address to, Consumer<Boolean> callback) {
        Stream stream = streams.open(
                to,
                context.host.receiverTag(to),
                PooledConnection.CONNECT_TIMEOUTS * context.timeoutNanos,
                new TcpProbe(streams, callback));
        long handshakeNanos = context.settings.dialsTls() ? Transport.HANDSHAKE_TIMEOUT_NANOS : 0;
        streams.setDeadline(
                stream, context.nowNanos + handshakeNanos + PooledConnection.STALL_TIMEOUTS * context.timeoutNanos);
    }

    @Override
    public void onReady(Stream stream) {
        isAnswered = true;
        streams.finish(stream.id);
    }

    @Override
    public boolean onPacket(Stream stream, ByteBuffer body) {
        return false;
    }

    @Override
    public void onDeadline(Stream stream) {
        streams.finish(stream.id);
    }

    @Override
    public void onClosed(Stream stream, CloseReason reason) {
        callback.accept(isAnswered);
    }
}
