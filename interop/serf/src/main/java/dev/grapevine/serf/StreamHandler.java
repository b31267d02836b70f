package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.StreamDecoder;
import dev.grapevine.serf.types.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles all TCP streams: push/pull, fallback pings and reliable user messages. */
final class StreamHandler {
    /** Limit on concurrent inbound push/pull requests. */
    static final int MAX_PUSH_PULL_REQUESTS = 128;
    /** Limit on the bytes buffered for all incomplete streams. */
    static final int MAX_BUFFERED_BYTES = 64 * 1024 * 1024;

    private static final int MAX_INBOUND_STREAMS = 512;

    private final class Stream {
        final long id;
        final @Nullable Message request; // null for an inbound stream
        final StreamDecoder decoder;
        final Address peer;
        final @Nullable Consumer<@Nullable String> onDone; // receives null on success
        boolean received; // the message has arrived but may still be in processing
        boolean done;
        boolean closed;

        Stream(long id, @Nullable Message request, Address peer, @Nullable Consumer<@Nullable String> onDone) {
            this.id = id;
            this.request = request;
            this.decoder = new StreamDecoder(codec, request != null);
            this.peer = peer;
            this.onDone = onDone;
        }
    }

    private final SerfContext context;
    private final StreamCodec codec;
    private final Map<Long, Stream> streams = new LinkedHashMap<>();
    private long nextStream = 1;
    private long bufferedBytes;
    private int inboundStreams;
    private long rejected;
    private long bytesSent;

    StreamHandler(SerfContext context, StreamCodec codec) {
        this.context = context;
        this.codec = codec;
    }

    long rejected() {
        return rejected;
    }

    long bytesSent() {
        return bytesSent;
    }

    /** Starts a push/pull with {@code to}. {@code onDone} receives null or the error. */
    void pushPull(Address to, boolean join, Consumer<@Nullable String> onDone) {
        // The state is filled in by onConnected.
        dial(to, new PushPull(join, List.of(), Bytes.EMPTY), context.settings.timings.streamTimeoutNanos(), onDone);
    }

    /** Starts a push/pull with the join flag set. */
    void join(Address to, Consumer<@Nullable String> onDone) {
        pushPull(to, true, onDone);
    }

    /** Sends a TCP fallback ping to a node that did not answer over UDP. */
    void ping(Node target, long seqNo, long timeoutNanos) {
        Message.Ping ping = new Message.Ping(
                seqNo,
                target.name,
                context.settings.address.ip(),
                context.settings.address.port(),
                context.settings.name);
        dial(target.address.address(), ping, timeoutNanos, null);
    }

    /** Sends a user message reliably, over TCP. */
    void sendReliable(Address to, Bytes payload, Consumer<@Nullable String> onDone) {
        dial(to, new Message.User(payload), context.settings.timings.streamTimeoutNanos(), onDone);
    }

    private void dial(Address to, Message request, long timeoutNanos, @Nullable Consumer<@Nullable String> onDone) {
        long id = nextStream++;
        streams.put(id, new Stream(id, request, to, onDone));
        context.timers.set(new Timer.StreamDeadline(id), context.now() + timeoutNanos);
        context.effects.add(new Effect.OpenStream(id, to, timeoutNanos));
    }

    void onConnected(long id) {
        Stream stream = streams.get(id);
        // The connection may complete just after its timeout.
        if (stream == null || stream.done || stream.request == null) return;
        Message request = stream.request;
        if (request instanceof PushPull empty) {
            context.memberlistDebug(() -> "Initiating push/pull sync with: " + nameAt(stream.peer) + " " + stream.peer);
            // As in memberlist, the response gets a fresh timeout.
            sendState(stream, localState(empty.join(), List.of()), () -> resetTimeout(id));
            return;
        }
        write(id, codec.encode(request, true));
        if (request instanceof Message.User) {
            context.effects.add(new Effect.EndStream(id));
            finish(stream, null);
        }
    }

    private String nameAt(Address address) {
        for (Node node : context.nodes.all()) if (node.address.address().equals(address)) return node.name;
        return "";
    }

    /** Returns the full local state for a peer whose node list is {@code remote}. */
    private PushPull localState(boolean join, List<PushPull.NodeState> remote) {
        List<PushPull.NodeState> nodes = new ArrayList<>(context.nodes.size());
        for (Node node : context.nodes.all()) nodes.add(node.toWire());
        // A joining node knows only itself. If it left long ago, some members may still remember that and accept it
        // only after a refutation, so send it its old entry.
        if (join && remote.size() == 1) {
            PushPull.NodeState joining = remote.getFirst();
            PushPull.NodeState reaped = context.reapedNodes.get(joining.name(), joining.incarnation());
            if (reaped != null) nodes.add(reaped);
        }
        return new PushPull(join, nodes, context.delegate.localState(join));
    }

    /** Sends a full state. Compression runs incrementally because it can take a while. */
    private void sendState(Stream stream, PushPull state, Runnable onSent) {
        context.tasks.add(codec.encodeIncrementally(state, stream.request != null, bytes -> {
            if (!stream.closed) write(stream.id, bytes);
            onSent.run();
        }));
    }

    private void write(long id, Bytes bytes) {
        ByteBuffer out = context.effects.buffer(bytes.size());
        bytes.putInto(out);
        context.effects.add(new Effect.WriteStream(id, out.flip()));
        bytesSent += bytes.size();
    }

    void onAccepted(long id, Address from) {
        if (inboundStreams >= MAX_INBOUND_STREAMS) {
            rejected++;
            context.effects.add(new Effect.CloseStream(id));
            return;
        }
        inboundStreams++;
        context.memberlistDebug(() -> "Stream connection from=" + from);
        streams.put(id, new Stream(id, null, from, null));
        resetTimeout(id);
    }

    /** Restarts the stream's timeout. */
    private void resetTimeout(long id) {
        long deadline = context.now() + context.settings.timings.streamTimeoutNanos();
        context.timers.set(new Timer.StreamDeadline(id), deadline);
    }

    void onBytes(long id, ByteBuffer bytes) {
        Stream stream = streams.get(id);
        if (stream == null || stream.done || stream.received) return;
        if (bufferedBytes + bytes.remaining() > MAX_BUFFERED_BYTES) {
            rejected++;
            finish(stream, "stream buffer limit exceeded");
            return;
        }
        bufferedBytes -= stream.decoder.bufferedBytes();
        StreamDecoder.Outcome outcome = stream.decoder.append(bytes);
        bufferedBytes += stream.decoder.bufferedBytes();
        if (outcome == StreamDecoder.Outcome.More.NEEDED) return;
        stream.received = true;
        if (outcome == StreamDecoder.Outcome.More.WORKING) context.tasks.add(() -> decodeStep(stream));
        else onDecoded(stream, outcome);
    }

    private boolean decodeStep(Stream stream) {
        StreamDecoder.Outcome outcome = stream.decoder.step();
        if (outcome == StreamDecoder.Outcome.More.WORKING) return true;
        onDecoded(stream, outcome);
        return false;
    }

    private void onDecoded(Stream stream, StreamDecoder.Outcome outcome) {
        switch (outcome) {
            case StreamDecoder.Outcome.More more -> throw new IllegalStateException("incomplete message");
            case StreamDecoder.Outcome.Complete(Message message) -> {
                if (stream.request == null) serve(stream, message);
                else onResponse(stream, stream.request, message);
            }
            case StreamDecoder.Outcome.Invalid(String reason, String reply) -> {
                rejected++;
                if (stream.request == null && reply != null)
                    write(stream.id, codec.encode(new Message.Err(reply), false));
                context.memberlistWarn("failed to receive: " + reason + " from=" + stream.peer);
                finish(stream, reason);
            }
        }
    }

    private void serve(Stream stream, Message message) {
        switch (message) {
            case PushPull remote -> {
                int serving = 0;
                for (Stream other : streams.values()) if (other.request == null && other.received) serving++;
                if (serving > MAX_PUSH_PULL_REQUESTS) {
                    rejected++;
                    break;
                }
                // Snapshot the state before merging, as the peer expects.
                sendState(
                        stream,
                        localState(remote.join(), remote.nodes()),
                        () -> context.memberlist.merge(remote, error -> {
                            if (error != null)
                                context.memberlistWarn("push/pull merge failed: " + error + " from=" + stream.peer);
                            finish(stream, null);
                        }));
                return;
            }
            case Message.Ping ping -> {
                if (ping.node().isEmpty() || ping.node().equals(context.settings.name)) {
                    write(stream.id, codec.encode(new Message.Ack(ping.seqNo(), null), false));
                }
            }
            case Message.User(Bytes payload) -> context.delegate.onUserMessage(payload);
            default -> rejected++;
        }
        finish(stream, null);
    }

    private void onResponse(Stream stream, Message request, Message message) {
        if (message instanceof Message.Err(String error)) {
            finish(stream, "remote error: " + error);
            return;
        }
        if (request instanceof Message.Ping ping && message instanceof Message.Ack ack) {
            finish(stream, null);
            if (ack.seqNo() == ping.seqNo()) context.prober.onTcpAck(ping.seqNo());
            return;
        }
        if (request instanceof PushPull && message instanceof PushPull remote) {
            context.memberlist.mergeResponse(remote, stream.peer, error -> finish(stream, error));
            return;
        }
        finish(stream, "unexpected response type");
    }

    void onEnded(long id) {
        Stream stream = streams.get(id);
        if (stream != null && !stream.done && !stream.received) finish(stream, "EOF");
    }

    void onClosed(long id, CloseReason reason) {
        Stream stream = streams.remove(id);
        if (stream == null) return;
        context.timers.cancel(new Timer.StreamDeadline(id));
        stream.closed = true;
        if (stream.request == null) inboundStreams--;
        if (!stream.received) finish(stream, errorMessage(stream.peer, reason));
    }

    /**
     * Returns the error text that Serf prints for a failed connection, for example in the output of {@code serf join}.
     */
    private static String errorMessage(Address peer, CloseReason reason) {
        return switch (reason) {
            case REFUSED -> "dial tcp " + peer + ": connect: connection refused";
            case UNREACHABLE -> "dial tcp " + peer + ": connect: no route to host";
            case TIMED_OUT -> "dial tcp " + peer + ": i/o timeout";
            case RESET -> "connection reset by peer";
            case REMOTE -> "EOF";
            case LOCAL -> "closed";
            case OVERLOADED -> "too many open streams";
        };
    }

    void onTimeout(long id) {
        Stream stream = streams.get(id);
        if (stream == null) return;
        if (stream.received && !stream.done) resetTimeout(id);
        else if (stream.done) {
            // Already closed on our side; the driver is only waiting for the peer to read.
            streams.remove(id);
            if (stream.request == null) inboundStreams--;
        } else finish(stream, "read tcp " + stream.peer + ": i/o timeout");
    }

    private void finish(Stream stream, @Nullable String error) {
        if (stream.done) return;
        stream.done = true;
        bufferedBytes -= stream.decoder.bufferedBytes();
        if (!stream.closed) context.effects.add(new Effect.CloseStream(stream.id));
        if (stream.onDone != null) stream.onDone.accept(error);
    }

    int openStreams() {
        return streams.size();
    }
}
