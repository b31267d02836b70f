package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.sim.Host;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for a driver's TLS, without cryptography. The dialer sends its certificate, the other side answers with its own,
 * and the dialer confirms. Either may send an alert instead. A record is its type, as in RFC 8446, two bytes of length and a
 * text, so a node without TLS sees the first byte that it would see on sockets. What follows the handshake is plaintext.
 */
public final class SimulatedTls implements Machine {
    private static final byte ALERT = 21;
    private static final byte HANDSHAKE = 22;
    private static final int HEADER_BYTES = 3;

    /** Why a handshake has failed. */
    public enum Failure {
        EXPIRED,
        UNTRUSTED,
        NOT_TLS,
        REFUSED_BY_PEER
    }

    /** One node's certificate, and whom it trusts. */
    @FunctionalInterface
    public interface Certificates {
        /** Returns what the node's present certificate says. */
        PeerIdentity own();

        /**
         * Returns whether every node has TLS with this same valid certificate. Then no records are sent, so that a run
         * measures only the traffic of the protocols.
         */
        default boolean isUniversal() {
            return false;
        }

        /** Returns whether the streams that the node opens use TLS. */
        default boolean dials() {
            return true;
        }

        /** Returns null if the peer's certificate is valid. */
        default @Nullable Failure verify(PeerIdentity peer) {
            return null;
        }

        /** Returns the event to publish for a failed handshake, if any. */
        default @Nullable Event report(Address remote, Failure failure, boolean isDialed) {
            return null;
        }
    }

    /** One certificate that all nodes have, and that never expires. */
    record Universal() implements Certificates {
        private static final PeerIdentity IDENTITY = new PeerIdentity("", List.of(), Long.MAX_VALUE);

        @Override
        public PeerIdentity own() {
            return IDENTITY;
        }

        @Override
        public boolean isUniversal() {
            return true;
        }
    }

    private record Due(long nanos, long stream) {}

    /** A stream that is not secured yet. */
    private static final class Handshake {
        final long stream;
        final Address remote;
        ByteBuffer received = ByteBuffer.allocate(0);
        boolean isClosing;

        @Nullable
        PeerIdentity peer;

        Handshake(long stream, Address remote) {
            this.stream = stream;
            this.remote = remote;
        }

        boolean isDialed() {
            return stream > 0;
        }
    }

    private final Machine node;
    private final Certificates certificates;
    private final LongSupplier handshakeNanos;
    private final RandomGenerator random;
    private final Map<Long, Handshake> handshakes = new HashMap<>(); // never iterated
    private final ArrayDeque<Due> hellos = new ArrayDeque<>();

    /** @param handshakeNanos the time that a handshake takes in addition to its round trip */
    public SimulatedTls(Machine node, Certificates certificates, LongSupplier handshakeNanos, RandomGenerator random) {
        this.node = node;
        this.certificates = certificates;
        this.handshakeNanos = handshakeNanos;
        this.random = random;
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        if (input instanceof Input.StreamAccepted(long stream, Address from))
            handshakes.put(stream, new Handshake(stream, from));
        else if (input instanceof Input.StreamConnected(long stream) && handshakes.containsKey(stream))
            hellos.add(new Due(nowNanos + handshakeNanos.getAsLong(), stream));
        else if (input instanceof Input.StreamClosed closed) handshakes.remove(closed.stream());

        if (input instanceof Input.StreamBytes(long stream, ByteBuffer bytes)
                && handshakes.get(stream) instanceof Handshake handshake) receive(handshake, bytes, nowNanos, effects);
        else node.handle(input, nowNanos, effects);
        trackStreams(effects);

        while (!hellos.isEmpty() && hellos.element().nanos <= nowNanos) {
            Handshake handshake = handshakes.get(hellos.remove().stream);
            if (handshake == null || handshake.isClosing) continue;
            if (certificates.isUniversal()) secure(handshake, certificates.own(), nowNanos, effects);
            else send(handshake.stream, HANDSHAKE, encode(certificates.own()), effects);
            trackStreams(effects);
        }
    }

    private void trackStreams(Effects effects) {
        for (Effect effect : effects.list()) {
            if (effect instanceof Effect.OpenStream open && certificates.dials())
                handshakes.putIfAbsent(open.stream(), new Handshake(open.stream(), open.to()));
            else if (effect instanceof Effect.CloseStream(long stream)
                    && handshakes.get(stream) instanceof Handshake handshake) handshake.isClosing = true;
        }
    }

    private void receive(Handshake handshake, ByteBuffer bytes, long nowNanos, Effects effects) {
        if (handshake.isClosing) return;
        if (certificates.isUniversal()) secure(handshake, certificates.own(), nowNanos, effects);
        ByteBuffer all = ByteBuffer.allocate(handshake.received.remaining() + bytes.remaining())
                .put(handshake.received)
                .put(bytes)
                .flip();
        handshake.received = all;
        while (all.hasRemaining() && handshakes.containsKey(handshake.stream)) {
            byte type = all.get(all.position());
            if (type == HANDSHAKE) {
                if (all.remaining() < HEADER_BYTES || all.remaining() < HEADER_BYTES + all.getChar(all.position() + 1))
                    return;
                all.get();
                byte[] text = new byte[all.getChar()];
                all.get(text);
                if (!onRecord(handshake, new String(text, StandardCharsets.UTF_8), nowNanos, effects)) return;
            } else if (handshake.isDialed() || handshake.peer != null) {
                fail(handshake, type == ALERT ? Failure.REFUSED_BY_PEER : Failure.NOT_TLS, effects);
                return;
            } else {
                handshakes.remove(handshake.stream); // the machine decides on a peer without TLS
            }
        }
        if (all.hasRemaining()) node.handle(new Input.StreamBytes(handshake.stream, all), nowNanos, effects);
    }

    /** Returns false if the handshake has failed. */
    private boolean onRecord(Handshake handshake, String text, long nowNanos, Effects effects) {
        PeerIdentity peer = handshake.peer;
        if (peer == null) {
            peer = decode(text);
            if (certificates.verify(peer) instanceof Failure failure) {
                fail(handshake, failure, effects);
                return false;
            }
            handshake.peer = peer;
            send(handshake.stream, HANDSHAKE, handshake.isDialed() ? "" : encode(certificates.own()), effects);
            if (!handshake.isDialed()) return true;
        }
        secure(handshake, peer, nowNanos, effects);
        return true;
    }

    private void secure(Handshake handshake, PeerIdentity peer, long nowNanos, Effects effects) {
        handshakes.remove(handshake.stream);
        node.handle(new Input.StreamSecured(handshake.stream, peer, ProcessSecret.generate(random)), nowNanos, effects);
    }

    private void fail(Handshake handshake, Failure failure, Effects effects) {
        if (failure != Failure.REFUSED_BY_PEER) send(handshake.stream, ALERT, "", effects);
        if (certificates.report(handshake.remote, failure, handshake.isDialed()) instanceof Event event)
            effects.add(new Effect.Publish(event));
        effects.add(new Effect.CloseStream(handshake.stream));
    }

    private static void send(long stream, byte type, String text, Effects effects) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteBuffer record = effects.buffer(HEADER_BYTES + bytes.length);
        effects.add(new Effect.WriteStream(
                stream, record.put(type).putChar((char) bytes.length).put(bytes).flip()));
    }

    private static String encode(PeerIdentity identity) {
        StringBuilder text = new StringBuilder(identity.notAfterMillis() + "\n" + identity.subject());
        for (String name : identity.alternativeNames()) text.append('\n').append(name);
        return text.toString();
    }

    private static PeerIdentity decode(String text) {
        List<String> lines = List.of(text.split("\n", -1));
        return new PeerIdentity(lines.get(1), lines.subList(2, lines.size()), Long.parseLong(lines.getFirst()));
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(node.nextDeadlineNanos(), hellos.isEmpty() ? Long.MAX_VALUE : hellos.element().nanos);
    }

    /** Returns the machine of a host, without this wrapper. */
    public static @Nullable Machine unwrap(Host host) {
        return host.machine() instanceof Machine machine ? unwrap(machine) : null;
    }

    /** Returns a machine without this wrapper. */
    public static Machine unwrap(Machine machine) {
        return machine instanceof SimulatedTls tls ? tls.node : machine;
    }
}
