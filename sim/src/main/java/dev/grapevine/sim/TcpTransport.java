package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Simulates TCP: reliable in-order delivery, retransmission with exponential backoff, a bounded window and an idle
 * timeout. ACKs take no time.
 */
final class TcpTransport {
    private static final long MS = 1_000_000L;
    private static final int CHUNK_BYTES = 16_384;
    private static final int MIN_CHUNK_BYTES = 1_400;
    /** How much of a limited uplink's queue a connection fills, as Linux's TCP Small Queues leave room for other packets. */
    private static final long QUEUE_NANOS = 20 * MS;

    /** Maximum number of bytes sent but not yet read by the peer's machine. */
    private static final int WINDOW_BYTES = 262_144;
    /** Initial retransmission timeout for a SYN (RFC 6298 §2.1). */
    private static final long SYN_RETRY_NANOS = 1_000 * MS;
    /** Initial retransmission timeout for a segment: Linux's minimum. */
    private static final long SEGMENT_RETRY_NANOS = 200 * MS;

    private static final long MAX_RETRY_NANOS = 120_000 * MS;
    /** Retransmissions before the connection is reset (Linux tcp_retries2). */
    private static final int MAX_RETRIES = 15;
    /** Idle timeout, as in the socket driver. */
    private static final long IDLE_NANOS = 60_000 * MS;

    /** The source address of connections that a sidecar passes on, as in Istio. */
    private static final Address SIDECAR = Address.ipv4(0x7F00_0006, 0);
    /** Linux's {@code ip_local_port_range} is 32768 to 60999. */
    private static final int FIRST_EPHEMERAL_PORT = 32_768;

    private static final int EPHEMERAL_PORTS = 28_232;

    private final Simulation simulation;

    TcpTransport(Simulation simulation) {
        this.simulation = simulation;
    }

    void open(Host host, Effect.OpenStream effect) {
        if (effect.stream() <= 0 || host.streams.containsKey(effect.stream()))
            throw new IllegalStateException(
                    host + " opened stream " + effect.stream() + ", whose ID is invalid or in use");
        Address source = host.sourceFor(effect.to());
        TcpEndpoint end = new TcpEndpoint(host, source == null ? host.address : source);
        end.attach(effect.stream());
        host.traffic.streamsOpened++;
        if (source == null) {
            fail(end, CloseReason.UNREACHABLE);
            return;
        }
        sendSyn(end, effect.to(), SYN_RETRY_NANOS);
        schedule(effect.timeoutNanos(), () -> {
            if (!end.connected) fail(end, CloseReason.TIMED_OUT);
        });
    }

    void write(Host host, Effect.WriteStream effect) {
        TcpEndpoint end = host.streams.get(effect.stream());
        if (end == null || end.closed) return; // the connection failed while the machine was writing
        if (end.closing
                || end.finSent
                || !end.outgoing.isEmpty() && end.outgoing.peekLast().end())
            throw new IllegalStateException(host + " wrote to stream " + end.id + " after closing it");
        ByteBuffer bytes = effect.bytes();
        int offset = bytes.position();
        int chunkBytes = host.bytesPerSecond == 0
                ? CHUNK_BYTES
                : Math.clamp(host.bytesPerSecond / (1_000 * MS / QUEUE_NANOS), MIN_CHUNK_BYTES, CHUNK_BYTES);
        while (offset < bytes.limit()) {
            byte[] chunk = new byte[Math.min(chunkBytes, bytes.limit() - offset)];
            bytes.get(offset, chunk);
            simulation.hash().add(chunk, 0, chunk.length);
            end.outgoing.add(new TcpEndpoint.Chunk(chunk, false, false));
            offset += chunk.length;
            end.drainPending = true;
        }
        pump(end);
    }

    void end(Host host, long stream) {
        TcpEndpoint end = host.streams.get(stream);
        if (end == null || end.closed || end.closing) return;
        end.outgoing.add(TcpEndpoint.Chunk.END);
        pump(end);
    }

    void close(Host host, long stream) {
        TcpEndpoint end = host.streams.get(stream);
        if (end == null || end.closed || end.closing) return;
        end.closing = true;
        if (end.connected) {
            end.outgoing.add(TcpEndpoint.Chunk.CLOSE);
            pump(end);
        } else {
            fail(end, CloseReason.LOCAL);
        }
    }

    /** Opens the sender's window by the bytes that the machine has read. */
    void consumed(Host host, Input.StreamBytes input) {
        TcpEndpoint end = host.streams.get(input.stream());
        if (end == null || end.peer == null) return;
        end.peer.inFlightBytes -= input.bytes().array().length;
        pump(end.peer);
    }

    /**
     * Discards the connections of a stopped machine. If the host's operating system is still running, it resets them.
     * Otherwise a peer learns of it when it sends or retransmits after the host has returned.
     */
    void abandon(Host host, boolean resetPeers) {
        List<TcpEndpoint> endpoints = new ArrayList<>(host.streams.values());
        endpoints.sort(Comparator.comparingLong(end -> end.id));
        for (TcpEndpoint end : endpoints) {
            end.closed = true;
            TcpEndpoint peer = end.peer;
            if (resetPeers && peer != null)
                schedule(latency(host, peer.host), () -> {
                    if (simulation.network().isReachable(host, peer.host, false, simulation.nowNanos()))
                        fail(peer, CloseReason.RESET);
                });
            if (!resetPeers && peer != null && peer.inFlightBytes > 0) {
                peer.inFlightBytes = 0;
                peer.outgoing.addFirst(TcpEndpoint.Chunk.RETRANSMISSION);
                pump(peer);
            }
        }
        host.streams.clear();
    }

    private void sendSyn(TcpEndpoint end, Address remote, long retryNanos) {
        if (end.connected || end.closed || !end.isOwnerUp()) return;
        schedule(retryNanos, () -> sendSyn(end, remote, retryNanos * 2));
        Host to = simulation.hostAt(remote);
        if (to == null) return;
        if (simulation.network().rejectsTcp(end.host, to, simulation.nowNanos()))
            answerWithReset(end, to, CloseReason.REFUSED);
        else if (passes(end.host, to)) schedule(latency(end.host, to), () -> onSyn(end, to, remote));
    }

    private void onSyn(TcpEndpoint end, Host to, Address remote) {
        if (end.closed || to.state == Host.State.OFF || !to.hasAddress(remote)) return;
        TcpEndpoint accepted = end.peer;
        if (accepted == null && (to.isUp() || to.hasSidecar)) {
            accepted = new TcpEndpoint(to, remote);
            accepted.peer = end;
            accepted.connected = true;
            end.peer = accepted;
            if (!to.hasSidecar) accept(accepted, end.local, end.id);
        }
        if (!passes(to, end.host)) return;
        boolean refused = accepted == null;
        schedule(latency(to, end.host), () -> {
            if (end.connected || end.closed) return;
            if (refused) {
                fail(end, CloseReason.REFUSED);
                return;
            }
            end.connected = true;
            startIdleTimer(end);
            if (!end.isOwnerUp()) return;
            simulation.deliver(end.host, new Input.StreamConnected(end.id));
            pump(end);
        });
    }

    /** Hands an inbound connection to the machine. Its source port is never the one that the client listens on. */
    private void accept(TcpEndpoint end, Address source, long clientStream) {
        end.attach(end.host.nextAcceptedStream--);
        startIdleTimer(end);
        int port = FIRST_EPHEMERAL_PORT + (int) (clientStream % EPHEMERAL_PORTS);
        simulation.deliver(end.host, new Input.StreamAccepted(end.id, source.withPort(port)));
    }

    /** Ends a connection at the sender of a segment, one round trip later. The other end is not told. */
    private void answerWithReset(TcpEndpoint sender, Host to, CloseReason reason) {
        long roundTripNanos = latency(sender.host, to) + latency(to, sender.host);
        schedule(roundTripNanos, () -> abortLocally(sender, reason));
    }

    private void startIdleTimer(TcpEndpoint end) {
        end.lastActivityNanos = simulation.nowNanos();
        schedule(IDLE_NANOS, () -> checkIdle(end));
    }

    private void checkIdle(TcpEndpoint end) {
        if (end.closed || !end.isOwnerUp()) return;
        long remainingNanos = end.lastActivityNanos + IDLE_NANOS - simulation.nowNanos();
        if (remainingNanos <= 0) fail(end, CloseReason.TIMED_OUT);
        else schedule(remainingNanos, () -> checkIdle(end));
    }

    /** Sends as much as the window allows, and reports {@code StreamDrained} once the buffer is empty. */
    private void pump(TcpEndpoint end) {
        if (!end.connected || end.closed || end.retransmitting || end.throttled) return;
        while (!end.outgoing.isEmpty() && end.inFlightBytes < WINDOW_BYTES) {
            if (throttle(end)) return;
            TcpEndpoint.Chunk chunk = end.outgoing.getFirst();
            if (!sendChunk(end, chunk)) return;
            end.outgoing.removeFirst();
            if (chunk.end()) onEnded(end);
            if (chunk.close()) finish(end, CloseReason.LOCAL);
        }
        if (!end.drainPending || !end.outgoing.isEmpty()) return;
        end.drainPending = false;
        schedule(0, () -> {
            if (!end.closed && !end.closing && end.outgoing.isEmpty() && !end.drainPending)
                simulation.deliver(end.host, new Input.StreamDrained(end.id));
        });
    }

    /** Returns whether the connection has its share of the uplink's queue. It then continues once that has room. */
    private boolean throttle(TcpEndpoint end) {
        long excessNanos = end.lastDepartureNanos - simulation.nowNanos() - QUEUE_NANOS;
        end.throttled = excessNanos > 0 && end.inFlightBytes >= MIN_CHUNK_BYTES;
        if (end.throttled)
            schedule(excessNanos, () -> {
                end.throttled = false;
                pump(end);
            });
        return end.throttled;
    }

    /** Sends a chunk. If the path is blocked, schedules a retransmission and returns false. */
    private boolean sendChunk(TcpEndpoint end, TcpEndpoint.Chunk chunk) {
        TcpEndpoint peer = end.peer;
        if (peer == null) return false;
        long now = simulation.nowNanos();
        Host to = peer.host.hasAddress(peer.local) ? peer.host : simulation.hostAt(peer.local);
        boolean blocked = to == null
                || !simulation.network().isReachable(end.host, to, false, now)
                || !simulation.network().isReachable(to, end.host, false, now)
                || end.host.blocked
                || to.blocked
                || to.state == Host.State.OFF;
        // A firewall rejects the segment, or the address now belongs to a host that does not know the connection.
        if (to != null && (blocked ? simulation.network().rejectsTcp(end.host, to, now) : to != peer.host)) {
            end.retransmitting = true;
            answerWithReset(end, to, CloseReason.RESET);
            return false;
        }
        if (blocked) {
            if (end.retries++ == MAX_RETRIES) {
                fail(end, CloseReason.RESET);
                return false;
            }
            end.retransmitting = true;
            end.retryNanos = Math.min(MAX_RETRY_NANOS, Math.max(SEGMENT_RETRY_NANOS, end.retryNanos * 2));
            schedule(end.retryNanos, () -> {
                end.retransmitting = false;
                pump(end);
            });
            return false;
        }
        end.retries = 0;
        end.retryNanos = 0;
        int count = chunk.bytes().length;
        long segments = Math.max(1, Traffic.segmentsOf(count));
        int wireBytes = (int) (count + segments * Traffic.SEGMENT_HEADER_BYTES);
        long departureNanos = simulation.udp().reserveUplink(end.host, wireBytes, now);
        long delay = latency(end.host, peer.host) + retransmissionDelay(end.host, peer.host, segments);
        end.lastArrivalNanos = Math.max(end.lastArrivalNanos, departureNanos + delay);
        end.lastActivityNanos = now;
        end.inFlightBytes += count;
        end.lastDepartureNanos = departureNanos;
        end.host.traffic.streamBytesSent += wireBytes;
        end.host.traffic.onSent(peer.host, wireBytes);
        simulation.schedule(end.lastArrivalNanos, () -> onChunk(peer, chunk, wireBytes));
        return true;
    }

    /** Samples the extra delay caused by retransmitting lost segments. */
    private long retransmissionDelay(Host from, Host to, long segments) {
        Link link = simulation.network().linkBetween(from, to);
        long delay = 0;
        for (long i = 0; i < segments; i++) {
            long timeoutNanos = SEGMENT_RETRY_NANOS;
            for (int tries = 0; tries < MAX_RETRIES && simulation.network().loses(link, from, to); tries++) {
                delay += timeoutNanos;
                timeoutNanos = Math.min(MAX_RETRY_NANOS, timeoutNanos * 2);
            }
        }
        return delay;
    }

    private void onChunk(TcpEndpoint end, TcpEndpoint.Chunk chunk, int wireBytes) {
        end.lastActivityNanos = simulation.nowNanos();
        TcpEndpoint sender = end.peer;
        if (sender == null) return;
        boolean isFin = chunk.end() || chunk.close();
        if (end.id == 0 && !isFin && !end.closed && end.host.isUp()) accept(end, SIDECAR, sender.id);
        // A running kernel answers a segment of a connection that it does not know with a reset (RFC 9293 §3.5.2).
        if ((end.aborted || !end.isOwnerUp()) && end.host.state != Host.State.OFF) {
            end.closed = true;
            schedule(latency(end.host, sender.host), () -> abortLocally(sender, CloseReason.RESET));
        }
        if (isFin) {
            onPeerEnded(end);
            return;
        }
        end.host.traffic.streamBytesReceived += wireBytes;
        if (end.closed || end.closing || !end.isOwnerUp()) {
            // Dropped, as by the lingering socket of a closed stream.
            sender.inFlightBytes -= chunk.bytes().length;
            return;
        }
        simulation.deliver(end.host, new Input.StreamBytes(end.id, ByteBuffer.wrap(chunk.bytes())));
    }

    private void onEnded(TcpEndpoint end) {
        end.finSent = true;
        if (end.finReceived) finish(end, CloseReason.REMOTE);
    }

    private void onPeerEnded(TcpEndpoint end) {
        end.finReceived = true;
        if (end.closed) return;
        if (end.finSent) finish(end, CloseReason.REMOTE);
        else if (!end.closing && end.isOwnerUp()) simulation.deliver(end.host, new Input.StreamEnded(end.id));
    }

    /** Delivers {@code StreamClosed} to the machine. Data in flight still reaches the peer. */
    private void finish(TcpEndpoint end, CloseReason reason) {
        if (end.closed) return;
        end.closed = true;
        schedule(0, () -> {
            if (end.isOwnerUp() && end.host.streams.remove(end.id, end))
                simulation.deliver(end.host, new Input.StreamClosed(end.id, end.closing ? CloseReason.LOCAL : reason));
        });
    }

    /** Aborts a connection and sends a reset to the peer. */
    private void fail(TcpEndpoint end, CloseReason reason) {
        if (end.closed) return;
        end.outgoing.clear();
        TcpEndpoint peer = end.peer;
        if (peer != null && !peer.closed)
            schedule(latency(end.host, peer.host), () -> {
                if (simulation.network().isReachable(end.host, peer.host, false, simulation.nowNanos()))
                    abortLocally(peer, CloseReason.RESET);
            });
        abortLocally(end, reason);
    }

    private void abortLocally(TcpEndpoint end, CloseReason reason) {
        end.aborted = true;
        end.outgoing.clear();
        finish(end, reason);
    }

    private boolean passes(Host from, Host to) {
        return simulation.network().isReachable(from, to, false, simulation.nowNanos())
                && !from.blocked
                && !to.blocked
                && !simulation.network().loses(simulation.network().linkBetween(from, to), from, to);
    }

    private long latency(Host from, Host to) {
        return simulation.udp().latencyNanos(simulation.network().linkBetween(from, to), from, to);
    }

    private void schedule(long nanos, Runnable action) {
        long atNanos = simulation.nowNanos() + nanos;
        simulation.schedule(atNanos < 0 ? Long.MAX_VALUE : atNanos, action);
    }
}
