package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.StreamDecoder;
import dev.grapevine.serf.msgpack.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles all streams: full exchanges, fallback pings, reliable user messages. */
final class Exchanger {
    /** Full exchanges served at once. */
    static final int MAX_SERVED = 128;
    /** Bytes held for all streams that are not complete. */
    static final int MAX_HELD_BYTES = 64 * 1024 * 1024;

    private static final int MAX_ACCEPTED = 512;

    /** One stream and its purpose. */
    private static final class Conversation {
        final long id;
        final @Nullable Message request; // null when accepted
        final StreamDecoder decoder;
        final Address peer;
        final @Nullable Consumer<@Nullable String> finished; // null error: success
        boolean whole; // its message has arrived, and may take some time to process
        boolean done;
        boolean closed;

        Conversation(
                long id,
                @Nullable Message request,
                StreamDecoder decoder,
                Address peer,
                @Nullable Consumer<@Nullable String> finished) {
            this.id = id;
            this.request = request;
            this.decoder = decoder;
            this.peer = peer;
            this.finished = finished;
        }
    }

    private final SerfContext context;
    private final StreamCodec codec;
    private final Map<Long, Conversation> open = new LinkedHashMap<>();
    private long nextStream = 1;
    private long heldBytes;
    private int accepted;
    private long refused;
    private long bytesSent;

    Exchanger(SerfContext context, StreamCodec codec) {
        this.context = context;
        this.codec = codec;
    }

    long refused() {
        return refused;
    }

    long bytesSent() {
        return bytesSent;
    }

    /** Starts a full exchange with {@code to}. {@code finished} receives null, or the error. */
    void exchange(Address to, boolean join, Consumer<@Nullable String> finished) {
        // The state is added when the stream is up: see onConnected.
        dial(to, new PushPull(join, List.of(), Bytes.EMPTY), context.settings.timings.streamTimeoutNanos(), finished);
    }

    /** Starts a full exchange that is announced as a join. */
    void join(Address to, Consumer<@Nullable String> finished) {
        exchange(to, true, finished);
    }

    /** Pings a node that did not answer datagrams. */
    void ping(Node target, long seqNo, long withinNanos) {
        Message.Ping ping = new Message.Ping(
                seqNo,
                target.name,
                context.settings.address.ip(),
                context.settings.address.port(),
                context.settings.name);
        dial(target.address.address(), ping, withinNanos, null);
    }

    /** Sends {@code payload} to the layer above at {@code to}. */
    void user(Address to, Bytes payload, Consumer<@Nullable String> finished) {
        dial(to, new Message.User(payload), context.settings.timings.streamTimeoutNanos(), finished);
    }

    private void dial(Address to, Message request, long withinNanos, @Nullable Consumer<@Nullable String> finished) {
        long id = nextStream++;
        open.put(id, new Conversation(id, request, new StreamDecoder(codec, true), to, finished));
        context.timers.set(Timer.Kind.STREAM_DEADLINE.of(id), context.now() + withinNanos);
        context.effects.add(new Effect.OpenStream(id, to, withinNanos));
    }

    void onConnected(long id) {
        Conversation talk = open.get(id);
        // The stream may come up just after we gave it up.
        if (talk == null || talk.done || talk.request == null) return;
        Message request = talk.request;
        if (request instanceof PushPull empty) {
            context.detail(() -> "Initiating push/pull sync with: " + nameAt(talk.peer) + " " + talk.peer);
            // As in the reference, the answer has as much time as the connection had.
            sendState(talk, localState(empty.join(), List.of()), () -> allow(id));
            return;
        }
        write(id, codec.seal(request, true));
        if (request instanceof Message.User) {
            context.effects.add(new Effect.EndStream(id));
            finish(talk, null);
        }
    }

    private String nameAt(Address address) {
        for (Node node : context.nodes.all()) if (node.address.address().equals(address)) return node.name;
        return "";
    }

    /** Our whole state, for a peer that knows {@code remote}. */
    private PushPull localState(boolean join, List<PushPull.NodeState> remote) {
        List<PushPull.NodeState> nodes = new ArrayList<>(context.nodes.size());
        for (Node node : context.nodes.all()) nodes.add(node.toWire());
        // A newcomer knows only itself. If it left long ago, some members may still remember that, and accept its
        // return only if it refutes. So it receives its old entry.
        if (join && remote.size() == 1) {
            PushPull.NodeState newcomer = remote.getFirst();
            PushPull.NodeState buried = context.graveyard.get(newcomer.name(), newcomer.incarnation());
            if (buried != null) nodes.add(buried);
        }
        return new PushPull(join, nodes, context.delegate.localState(join));
    }

    /** Sends a whole state, which may take some time to compress. */
    private void sendState(Conversation talk, PushPull state, Runnable then) {
        context.chores.add(codec.sealing(state, talk.request != null, bytes -> {
            if (!talk.closed) write(talk.id, bytes);
            then.run();
        }));
    }

    private void write(long id, Bytes bytes) {
        ByteBuffer out = context.effects.buffer(bytes.size());
        bytes.putInto(out);
        context.effects.add(new Effect.WriteStream(id, out.flip()));
        bytesSent += bytes.size();
    }

    void onAccepted(long id, Address from) {
        if (accepted >= MAX_ACCEPTED) {
            refused++;
            context.effects.add(new Effect.CloseStream(id));
            return;
        }
        accepted++;
        context.detail(() -> "Stream connection from=" + from);
        open.put(id, new Conversation(id, null, new StreamDecoder(codec, false), from, null));
        allow(id);
    }

    /** Restarts the stream's timeout. */
    private void allow(long id) {
        long until = context.now() + context.settings.timings.streamTimeoutNanos();
        context.timers.set(Timer.Kind.STREAM_DEADLINE.of(id), until);
    }

    void onBytes(long id, ByteBuffer bytes) {
        Conversation talk = open.get(id);
        if (talk == null || talk.done || talk.whole) return;
        heldBytes -= talk.decoder.heldBytes();
        if (heldBytes + talk.decoder.heldBytes() + bytes.remaining() > MAX_HELD_BYTES) {
            heldBytes += talk.decoder.heldBytes();
            refused++;
            finish(talk, "too many bytes are waiting on streams");
            return;
        }
        StreamDecoder.Outcome outcome = talk.decoder.take(bytes);
        heldBytes += talk.decoder.heldBytes();
        if (outcome == StreamDecoder.Outcome.More.NEEDED) return;
        talk.whole = true;
        if (outcome == StreamDecoder.Outcome.More.WORKING) context.chores.add(() -> goOn(talk));
        else received(talk, outcome);
    }

    private boolean goOn(Conversation talk) {
        StreamDecoder.Outcome outcome = talk.decoder.work();
        if (outcome == StreamDecoder.Outcome.More.WORKING) return true;
        received(talk, outcome);
        return false;
    }

    private void received(Conversation talk, StreamDecoder.Outcome outcome) {
        switch (outcome) {
            case StreamDecoder.Outcome.More more -> throw new IllegalStateException("the message is not complete");
            case StreamDecoder.Outcome.Complete(Message message) -> {
                if (talk.request == null) serve(talk, message);
                else answered(talk, talk.request, message);
            }
            case StreamDecoder.Outcome.Useless(String reason, String reply) -> {
                refused++;
                if (talk.request == null && reply != null) write(talk.id, codec.seal(new Message.Err(reply), false));
                context.warnBelow("failed to receive: " + reason + " from=" + talk.peer);
                finish(talk, reason);
            }
        }
    }

    private void serve(Conversation talk, Message message) {
        switch (message) {
            case PushPull remote -> {
                int serving = 0;
                for (Conversation one : open.values()) if (one.request == null && one.whole) serving++;
                if (serving > MAX_SERVED) {
                    refused++;
                    break;
                }
                // Taken before merging, as the peer expects, so that the peer receives what we knew before.
                sendState(
                        talk,
                        localState(remote.join(), remote.nodes()),
                        () -> context.memberlist.merge(remote, error -> {
                            if (error != null)
                                context.warnBelow("push/pull merge failed: " + error + " from=" + talk.peer);
                            finish(talk, null);
                        }));
                return;
            }
            case Message.Ping ping -> {
                if (ping.node().isEmpty() || ping.node().equals(context.settings.name)) {
                    write(talk.id, codec.seal(new Message.Ack(ping.seqNo(), null), false));
                }
            }
            case Message.User(Bytes payload) -> context.delegate.onUserMessage(payload);
            default -> refused++;
        }
        finish(talk, null);
    }

    private void answered(Conversation talk, Message request, Message message) {
        if (message instanceof Message.Err(String error)) {
            finish(talk, "remote error: " + error);
            return;
        }
        if (request instanceof Message.Ping ping && message instanceof Message.Ack ack) {
            finish(talk, null);
            if (ack.seqNo() == ping.seqNo()) context.prober.streamAnswered(ping.seqNo());
            return;
        }
        if (request instanceof PushPull && message instanceof PushPull remote) {
            context.memberlist.mergeAnswer(remote, talk.peer, error -> finish(talk, error));
            return;
        }
        finish(talk, "an answer of another kind");
    }

    void onEnded(long id) {
        Conversation talk = open.get(id);
        if (talk != null && !talk.done && !talk.whole) finish(talk, "EOF");
    }

    void onClosed(long id, CloseReason reason) {
        Conversation talk = open.remove(id);
        if (talk == null) return;
        context.timers.cancel(Timer.Kind.STREAM_DEADLINE.of(id));
        talk.closed = true;
        if (talk.request == null) accepted--;
        if (!talk.whole) finish(talk, text(talk.peer, reason));
    }

    /** The error text of a Go program, so that logs can be compared. */
    private static String text(Address peer, CloseReason reason) {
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

    void deadline(long id) {
        Conversation talk = open.get(id);
        if (talk == null) return;
        if (talk.whole && !talk.done) allow(id);
        else if (talk.done) {
            // Closed long ago, though the driver still waits for the peer to read. That no longer concerns us.
            open.remove(id);
            if (talk.request == null) accepted--;
        } else finish(talk, "read tcp " + talk.peer + ": i/o timeout");
    }

    private void finish(Conversation talk, @Nullable String error) {
        if (talk.done) return;
        talk.done = true;
        heldBytes -= talk.decoder.heldBytes();
        if (!talk.closed) context.effects.add(new Effect.CloseStream(talk.id));
        if (talk.finished != null) talk.finished.accept(error);
    }

    int openStreams() {
        return open.size();
    }
}
