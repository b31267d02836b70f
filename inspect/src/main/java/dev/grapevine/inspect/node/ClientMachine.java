package dev.grapevine.inspect.node;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementMessage;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.membership.Member;
import dev.grapevine.transport.engine.CheckPath;
import dev.grapevine.transport.engine.Source;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.transport.engine.TransportHost;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A transport without membership, so it cannot join a cluster. It sends management requests, runs {@link
 * CheckPath}, and answers a member's path probes.
 */
final class ClientMachine implements Machine, TransportHost {
    /**
     * Sends a request and completes with an {@link Attempt}. Invalid replies cannot be matched to requests, so only one
     * per protocol may be pending.
     */
    record Ask(Address to, ManagementRequest<?> request, byte[] encoded, boolean overTcp) implements Command {
        boolean isDiagnostic() {
            return request instanceof ManagementRequest.Diagnostic;
        }

        /** Returns how long the member may be silent once it has answered the hello, unless the request is diagnostic. */
        long silenceNanos() {
            return request instanceof ManagementRequest.Overview ? HELLO_TIMEOUT_NANOS : CLUSTER_TIMEOUT_NANOS;
        }
    }

    private static final long DIAGNOSTIC_TIMEOUT_NANOS = 3_000_000_000L;
    private static final long HELLO_TIMEOUT_NANOS = 5_000_000_000L;
    private static final long CLUSTER_TIMEOUT_NANOS = 20_000_000_000L; // the member may wait for others
    private static final long SHORT_TIMEOUT_NANOS = 1_500_000_000L; // once the peer has answered; covers a lost SYN
    private static final long RESEND_NANOS = 250_000_000;
    private static final long MS = 1_000_000;

    private static final class Pending {
        final long command;
        final Ask ask;
        final long sentNanos;
        long deadlineNanos;
        long resendNanos = Long.MAX_VALUE;
        long stream;
        boolean isConnected;
        boolean hasBytes;

        @Nullable
        Reason rejection;

        Pending(long command, Ask ask, long sentNanos) {
            this.command = command;
            this.ask = ask;
            this.sentNanos = sentNanos;
            deadlineNanos = sentNanos + (ask.isDiagnostic() ? DIAGNOSTIC_TIMEOUT_NANOS : HELLO_TIMEOUT_NANOS);
        }

        int id() {
            return (int) command;
        }
    }

    private final Member self;
    private final Transport transport;
    private final List<Pending> pending = new ArrayList<>();
    private final long[] badPackets = new long[Reason.values().length];
    private Effects effects = new Effects();
    private long nowNanos;
    private volatile @Nullable PeerIdentity certificate;
    private long startMillis; // the wall clock at time 0

    ClientMachine(Transport.Config config, Member self) {
        this.self = self;
        transport = new Transport(config, self, this);
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
        transport.begin(nowNanos, effects, self, 1);
        Pending concerned = observe(input);
        transport.handle(input);
        Reason rejection = newRejection();
        if (concerned != null && rejection != null && rejection != Reason.REPLAYED) {
            concerned.rejection = rejection;
            shortenTimeouts();
        }
        switch (input) {
            case Input.WallClock(long epochMillis) -> startMillis = epochMillis - nowNanos / MS;
            case Input.CommandReceived(long id, CheckPath check) -> transport.checkPath(id, check);
            case Input.CommandReceived(long id, Ask ask) -> {
                pending.add(new Pending(id, ask, nowNanos));
                send(pending.getLast());
            }
            case Input.Tick() -> tick();
            default -> {}
        }
        transport.flush();
    }

    /** Notes the signs of life that the transport does not pass on. Returns the request that the input is about. */
    private @Nullable Pending observe(Input input) {
        for (Pending request : pending) {
            // A host with several addresses may reply from another one, so only the port tells a reply from a stray
            // packet.
            boolean hasBytes = request.ask.overTcp()
                    ? input instanceof Input.StreamBytes bytes && bytes.stream() == request.stream
                    : input instanceof Input.Datagram datagram
                            && datagram.from().port() == request.ask.to().port();
            request.isConnected |= input instanceof Input.StreamConnected(long stream) && stream == request.stream;
            request.hasBytes |= hasBytes;
            if (hasBytes && !request.ask.isDiagnostic()) request.deadlineNanos = nowNanos + request.ask.silenceNanos();
            if (hasBytes) return request;
        }
        return null;
    }

    private @Nullable Reason newRejection() {
        Reason latest = null;
        for (Reason reason : Reason.values()) {
            if (transport.badPackets(reason) > badPackets[reason.ordinal()]) latest = reason;
            badPackets[reason.ordinal()] = transport.badPackets(reason);
        }
        return latest;
    }

    private void send(Pending request) {
        TypedMessage message = new TypedMessage(
                ManagementMessage.TYPE, new ManagementMessage(request.id(), false, request.ask.encoded()));
        if (request.ask.overTcp()) {
            transport.exchange(
                    request.ask.to(),
                    request.id(),
                    message,
                    HELLO_TIMEOUT_NANOS,
                    2 * CLUSTER_TIMEOUT_NANOS); // the deadline comes first
            if (effects.list().getLast() instanceof Effect.OpenStream open) request.stream = open.stream();
        } else {
            transport.sendToAnyProcess(request.ask.to(), message, false);
            request.resendNanos = nowNanos + RESEND_NANOS;
        }
    }

    private void tick() {
        for (Pending request : List.copyOf(pending)) {
            // With several keys, the rejection of one does not rule out the others.
            boolean isFinal =
                    request.rejection == Reason.OTHER_CLUSTER || request.rejection == Reason.ENCRYPTION_MISMATCH;
            if (isFinal || nowNanos >= request.deadlineNanos) complete(request, null, null);
            else if (nowNanos >= request.resendNanos) send(request);
        }
    }

    private void shortenTimeouts() {
        for (Pending request : pending)
            request.deadlineNanos = Math.min(request.deadlineNanos, nowNanos + SHORT_TIMEOUT_NANOS);
    }

    private void complete(Pending request, byte @Nullable [] response, @Nullable CloseReason closeReason) {
        pending.remove(request);
        request.hasBytes |= response != null;
        if (request.hasBytes) shortenTimeouts();
        Record report = null;
        ManagementException refusal = null;
        Reason rejection = response == null ? request.rejection : null;
        try {
            if (response != null) report = ManagementCodec.decodeResponse(request.ask.request(), response);
        } catch (ManagementException e) {
            refusal = e;
        } catch (MalformedPacketException e) {
            rejection = e.reason();
        }
        effects.add(new Effect.Complete(
                request.command,
                new Attempt<>(
                        report,
                        refusal,
                        request.isConnected,
                        request.hasBytes,
                        rejection,
                        closeReason,
                        startMillis + request.sentNanos / MS,
                        (nowNanos - request.sentNanos) / MS)));
    }

    @Override
    public long nextDeadlineNanos() {
        long nextNanos = transport.nextDeadlineNanos();
        for (Pending request : pending)
            nextNanos = Math.min(nextNanos, Math.min(request.resendNanos, request.deadlineNanos));
        return nextNanos;
    }

    @Override
    public @Nullable Encodable decode(int type, ByteBuffer fields) {
        return type == ManagementMessage.TYPE ? ManagementMessage.decode(fields) : null;
    }

    @Override
    public void onMessage(TypedMessage message, Source from) {
        if (!(message.message() instanceof ManagementMessage response && response.isResponse())) return;
        if (from.peer() != null) certificate = from.peer().identity();
        for (Pending request : List.copyOf(pending))
            if (request.id() == response.id()) complete(request, response.body(), null);
    }

    @Override
    public void onExchangeFailed(Address peer, int id, CloseReason reason) {
        for (Pending request : List.copyOf(pending)) if (request.id() == id) complete(request, null, reason);
    }

    @Nullable
    PeerIdentity certificate() {
        return certificate;
    }
}
