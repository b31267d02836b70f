package dev.grapevine.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.DeadlineHeap;
import dev.grapevine.internal.DeadlineHeap.Alarm;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.SelfChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.rpc.RpcChannel.TimerTask;
import dev.grapevine.rpc.RpcMessage.Body;
import dev.grapevine.wire.Wire;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Request-response RPC between members. Requests between two members are delivered at most once and in order, and each
 * ends with exactly one {@link RpcStatus}. A request is never delivered to a process that started after it was sent.
 * Every request is published as a {@link RequestReceived}, since only the application's side knows its handlers. Whoever
 * queues these events must bound them, and respond to those that exceed the bound or have no handler. A node that
 * leaves still answers what is under way: see {@link LeavingPeers}.
 */
public final class RpcProtocol implements Protocol<RpcMessage, RpcCommand> {
    /**
     * The result of a request.
     *
     * @param payload the response, or the error message of a failed handler or of a refusal
     */
    public record Result(RpcStatus status, byte[] payload) {}

    /** An outgoing request that awaits its response. */
    private record OutgoingRequest(long command, String member, Alarm<TimerTask> timeout) {}

    /** The handler that every node has, through which members answer an operator together. */
    public static final String MANAGEMENT_HANDLER = "grapevine/management";

    /** A coordination group also calls failed members: its ring decides who takes part, and one in quarantine has a lease. */
    private static final String GROUP_HANDLER_PREFIX = "grapevine/group/";

    private static final long MAX_TIMEOUT_NANOS = 3_600_000_000_000L;
    private static final long SWEEP_NANOS = 1_000_000_000;
    private static final int MAX_UNKNOWN_PEERS = 64;
    private static final byte[] NO_BYTES = new byte[0];

    private final DeadlineHeap<TimerTask> timers = new DeadlineHeap<>();
    private final Alarm<TimerTask> sweep = new Alarm<>((context, effects) -> sweep(context, effects));
    private final Map<String, RpcChannel> channels = new LinkedHashMap<>();
    private final ClosedChannels closed = new ClosedChannels();
    private final Map<Long, OutgoingRequest> outgoing = new LinkedHashMap<>();

    private final FairShare<String> queuedBytes = new FairShare<>();

    private final long capacityBytes; // for queued requests
    private final LeavingPeers departures;
    private long lastRequestId;
    private long sessions;

    /**
     * Creates the protocol.
     *
     * @param bufferBytes the most that may be queued for one peer; twice that for all
     * @param gossipIntervalNanos a node runs for at least three of these after it has announced its leave
     */
    public RpcProtocol(long bufferBytes, long gossipIntervalNanos) {
        departures = new LeavingPeers(2 * gossipIntervalNanos);
        capacityBytes = 2 * bufferBytes;
    }

    @Override
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    @Override
    public void handle(Input<RpcMessage, RpcCommand> input, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        switch (input) {
            case Input.CommandReceived(long id, RpcCommand.Request request) ->
                sendRequest(id, request, context, effects);
            case Input.CommandReceived(
                    long id,
                    RpcCommand.Respond(RequestReceived request, RpcStatus status, byte[] payload)) -> {
                respond(request, status, payload, context, effects);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.Received(Address from, RpcMessage message) -> onMessage(from, message, context, effects);
            case Input.MembershipChanged(MemberChanged change) -> onMemberChanged(change, context, effects);
            case Input.MembershipChanged(SelfChanged(Member self, Member before)) -> {
                // Peers take a new generation for a restart, and no longer accept the old sessions.
                if (self.generation() != before.generation())
                    for (RpcChannel channel : List.copyOf(channels.values()))
                        remove(channel, RpcStatus.MEMBER_GONE, context, effects);
            }
            case Input.SendFailed(Address peer) -> onSendFailed(peer, context, effects);
            case Input.Refused(Address peer, String reason) -> {
                for (RpcChannel channel : channels.values())
                    if (channel.address.equals(peer))
                        failAll(channel, new Result(RpcStatus.REFUSED, reason.getBytes(UTF_8)), context, effects);
            }
            default -> {}
        }
        for (TimerTask due; (due = timers.peekDue(context.nowNanos())) != null; ) due.run(context, effects);
    }

    private void sweep(ProtocolContext context, List<Effect<RpcMessage>> effects) {
        long nowNanos = context.nowNanos();
        boolean owesResponses = false;
        for (RpcChannel channel : channels.values()) {
            channel.dropExpired(false, nowNanos);
            // The acks of a leaving peer may wait behind a long response.
            if (departures.contains(channel.peer) && context.isReceivingFrom(channel.address))
                departures.onHeard(channel.peer);
            owesResponses |= channel.owesResponse(nowNanos);
            if (context.self().status() == Status.LEFT) channel.keepCallerWaiting(nowNanos, effects);
        }
        for (String gone : departures.sweep())
            if (channels.get(gone) instanceof RpcChannel channel)
                failAll(channel, new Result(RpcStatus.MEMBER_GONE, NO_BYTES), context, effects);
        boolean isIdle = queuedBytes.isEmpty() && !owesResponses && departures.isEmpty();
        timers.set(sweep, isIdle ? Long.MAX_VALUE : nowNanos + SWEEP_NANOS);
    }

    private void sweepSoon(ProtocolContext context) {
        if (sweep.atNanos() == Long.MAX_VALUE) timers.set(sweep, context.nowNanos() + SWEEP_NANOS);
    }

    /** Returns whether a caller that still runs waits for a response of this node. */
    public boolean isServing(ProtocolContext context) {
        for (RpcChannel channel : channels.values()) {
            Member caller = context.member(channel.peer);
            boolean isLive = caller != null && caller.isLive();
            if ((isLive || departures.contains(channel.peer)) && channel.owesResponse(context.nowNanos())) return true;
            // One that leaves too may have stopped without an ack.
            if (isLive && channel.hasQueuedResponse(context.nowNanos())) return true;
        }
        return false;
    }

    /** Returns the addresses of the live members with which this node has exchanged requests. */
    public List<Address> peers(ProtocolContext context) {
        return channels.values().stream()
                .filter(channel -> context.member(channel.peer) instanceof Member member && member.isLive())
                .map(channel -> channel.address)
                .toList();
    }

    // ---- outgoing requests

    private void sendRequest(
            long command, RpcCommand.Request request, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        checkPayload("request", request.payload());
        checkHandler(request.handler());
        if (Wire.utf8Size(request.key()) > RpcMessage.MAX_KEY_BYTES)
            throw new IllegalArgumentException("key must be at most " + RpcMessage.MAX_KEY_BYTES + " bytes of UTF-8: "
                    + Wire.utf8Size(request.key()));
        checkTimeout(request.timeoutNanos());
        if (request.depth() < 0) throw new IllegalArgumentException("depth must not be negative: " + request.depth());
        Member member = context.member(request.member());
        if (member == null)
            throw new CommandRejectedException(RejectionReason.UNKNOWN_MEMBER, "unknown member: " + request.member());
        boolean mayRun = member.status() == Status.LEFT
                ? departures.takesRequest(member.name(), request.depth() > 0, context.nowNanos())
                        || request.depth() > 0
                                && member.name().equals(context.self().name())
                : member.isLive() || request.handler().startsWith(GROUP_HANDLER_PREFIX);
        if (!mayRun) {
            effects.add(new Effect.Complete<>(command, new Result(RpcStatus.MEMBER_GONE, NO_BYTES)));
            return;
        }
        boolean toSelf = member.name().equals(context.self().name());
        RpcChannel channel = toSelf ? null : channels.get(member.name());
        if (!toSelf && (channel == null || channel.peerSession.generation() < member.generation()))
            channel =
                    openChannel(member.name(), new Session(member.generation(), 0), member.address(), context, effects);
        if (channel != null && !member.isLive()) channel.resume();
        int bytes = request.payload().length + request.headers().length;
        if (channel != null && !hasRoom(channel, bytes, capacityBytes))
            throw new CommandRejectedException(
                    RejectionReason.OVERLOADED, queueFull(channel.peer, queuedBytes.heldBy(channel.peer)));
        long id = ++lastRequestId;
        long deadlineNanos = context.nowNanos() + request.timeoutNanos();
        Alarm<TimerTask> timeout =
                new Alarm<>((laterContext, laterEffects) -> complete(id, RpcStatus.TIMED_OUT, NO_BYTES, laterEffects));
        outgoing.put(id, new OutgoingRequest(command, member.name(), timeout));
        timers.set(timeout, deadlineNanos);
        int millis = (int) Math.max(1, request.timeoutNanos() / 1_000_000);
        Body.Request body = new Body.Request(
                id, request.handler(), request.key(), millis, request.depth(), request.payload(), request.headers());
        if (channel == null) onRequest(null, body, null, context, effects);
        else enqueue(channel, body, bytes, deadlineNanos, context, effects);
    }

    private boolean hasRoom(RpcChannel channel, int bytes, long capacityBytes) {
        return queuedBytes.fits(channel.peer, RpcChannel.FRAME_OVERHEAD_BYTES + bytes, capacityBytes);
    }

    /** Returns the error message for a request that is rejected because this much is queued for its member. */
    public static String queueFull(String member, long queuedBytes) {
        String size = queuedBytes < 1 << 20 ? (queuedBytes >> 10) + " KiB" : (queuedBytes >> 20) + " MiB";
        return "send queue for " + member + " is full (" + size + "); retry later";
    }

    /** Throws {@link IllegalArgumentException} if this is not a valid handler name. */
    public static void checkHandler(String name) {
        Wire.checkName("handler name", name, RpcMessage.MAX_HANDLER_BYTES);
    }

    /** Throws {@link IllegalArgumentException} if a request cannot have this timeout. */
    public static void checkTimeout(long nanos) {
        if (nanos <= 0 || nanos > MAX_TIMEOUT_NANOS)
            throw new IllegalArgumentException(
                    "request timeout must be positive and at most 1 hour: " + nanos / 1_000_000 + " ms");
    }

    /**
     * Throws {@link CommandRejectedException} if the payload is too large.
     *
     * @param kind {@code request} or {@code response}, for the error message
     */
    public static void checkPayload(String kind, byte[] payload) {
        if (payload.length > RpcMessage.MAX_PAYLOAD_BYTES)
            throw new CommandRejectedException(
                    RejectionReason.TOO_LARGE,
                    kind + " payload is " + payload.length + " bytes, the limit is " + RpcMessage.MAX_PAYLOAD_BYTES
                            + " bytes");
    }

    private void complete(long id, RpcStatus status, byte[] payload, List<Effect<RpcMessage>> effects) {
        OutgoingRequest ended = outgoing.remove(id);
        if (ended == null) return;
        timers.remove(ended.timeout());
        effects.add(new Effect.Complete<>(ended.command(), new Result(status, payload)));
    }

    private void failAll(RpcChannel channel, Result result, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        channel.dropExpired(true, context.nowNanos());
        for (Map.Entry<Long, OutgoingRequest> entry : List.copyOf(outgoing.entrySet()))
            if (entry.getValue().member().equals(channel.peer))
                complete(entry.getKey(), result.status(), result.payload(), effects);
    }

    // ---- incoming requests

    private void onRequest(
            @Nullable RpcChannel channel,
            Body.Request request,
            @Nullable PeerIdentity identity,
            ProtocolContext context,
            List<Effect<RpcMessage>> effects) {

        long deadlineNanos = context.nowNanos() + request.timeoutMillis() * 1_000_000L;
        if (channel != null) {
            channel.unanswered.put(request.id(), deadlineNanos);
            sweepSoon(context);
        }
        Session session = channel == null ? new Session(context.self().generation(), 0) : channel.peerSession;
        effects.add(new Effect.Publish<>(new RequestReceived(
                channel == null ? context.self().name() : channel.peer,
                session.generation(),
                session.number(),
                request.id(),
                request.handler(),
                request.key(),
                request.depth(),
                request.payload(),
                request.headers(),
                deadlineNanos,
                identity)));
    }

    private void respond(
            RequestReceived request,
            RpcStatus status,
            byte[] payload,
            ProtocolContext context,
            List<Effect<RpcMessage>> effects) {
        checkPayload("response", payload);
        Session session = new Session(request.generation(), request.session());

        if (context.nowNanos() >= request.deadlineNanos())
            throw new CommandRejectedException(
                    RejectionReason.EXPIRED,
                    "response is too late: the request from " + request.sender() + " has timed out");

        if (request.session() == 0) {
            complete(request.id(), status, payload, effects);
            return;
        }
        RpcChannel channel = channels.get(request.sender());
        if (channel == null || channel.peerSession.compareTo(session) != 0) return; // the caller is gone
        channel.unanswered.remove(request.id());
        // Without this room, the caller does not read responses.
        if (status == RpcStatus.NO_HANDLER && !hasRoom(channel, 0, 4 * capacityBytes)) return;
        // Twice the limit, so that queued requests leave room for responses.
        Body.Response body = new Body.Response(request.id(), status, payload);
        if (payload.length > 0 && !hasRoom(channel, payload.length, 2 * capacityBytes)) {
            String error = "response dropped: " + (queuedBytes.heldBy(channel.peer) >> 20)
                    + " MiB are already queued for the caller";
            body = new Body.Response(request.id(), RpcStatus.FAILED, error.getBytes(UTF_8));
        }
        enqueue(channel, body, body.payload().length, request.deadlineNanos(), context, effects);
    }

    // ---- channels

    private void enqueue(
            RpcChannel channel,
            Body body,
            int bytes,
            long deadlineNanos,
            ProtocolContext context,
            List<Effect<RpcMessage>> effects) {
        channel.add(body, bytes, deadlineNanos);
        sweepSoon(context);
        channel.flush(context, effects);
    }

    private RpcChannel openChannel(
            String peer,
            Session peerSession,
            Address address,
            ProtocolContext context,
            List<Effect<RpcMessage>> effects) {
        RpcChannel previous = channels.get(peer);
        if (previous != null) {
            boolean restarted = previous.peerSession.generation() != peerSession.generation();
            remove(previous, restarted ? RpcStatus.RESTARTED : RpcStatus.MEMBER_GONE, context, effects);
        }
        Member self = context.self();
        // Frames that named the peer's old session cannot reach its new one, so ours may stay. If both sides always
        // answered a new session with a new one, they would never settle.
        Session session = previous != null && !previous.openedBlindly && peerSession.number() > 0
                ? previous.session
                : new Session(self.generation(), ++sessions);
        RpcChannel channel =
                new RpcChannel(self.name(), session, peer, peerSession, address, timers, queuedBytes, context.limits());
        closed.handOverTo(channel);
        channels.put(peer, channel);
        return channel;
    }

    private void remove(
            RpcChannel channel, RpcStatus status, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        failAll(channel, new Result(status, NO_BYTES), context, effects);
        if (status == RpcStatus.RESTARTED) CoverageProbe.RPC_PEER_RESTARTED.hit();
        channel.close();
        Invariant.check(queuedBytes.heldBy(channel.peer) == 0, "a closed channel holds no memory");
        channels.remove(channel.peer);
        closed.add(channel, context.limits());
    }

    private void onMessage(
            Address from, RpcMessage message, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        String peer = message.from();
        Session remoteSession = message.session();
        Member member = context.member(peer);
        if (remoteSession.number() == 0 || peer.equals(context.self().name())) return;
        if (member != null && member.generation() > remoteSession.generation()) return;
        RpcChannel channel = channels.get(peer);
        if (message.to().generation() != context.self().generation())
            return; // for an earlier process at this address, which may have had another name
        if (channel == null && member == null && !makeRoomForUnknownPeer(context, effects)) {
            // Nothing sends a reliable frame again. So name a session that will never exist, and the peer soon starts
            // another.
            Session refused = new Session(context.self().generation(), ++sessions);
            var ack = new RpcMessage(
                    context.self().name(), refused, remoteSession, message.isReliable(), 0, 0, new Body.Empty());
            effects.add(new Effect.Send<>(from, ack, ack.isReliable()));
            return;
        }
        if (channel != null && remoteSession.compareTo(channel.peerSession) < 0) return; // from an earlier session
        if (channel == null || !channel.peerSession.matches(remoteSession))
            channel = openChannel(peer, remoteSession, from, context, effects);
        channel.peerSession = remoteSession;
        if (member != null && !member.isLive()) {
            channel.resume(); // it runs, and may wait for a response
            departures.onHeard(peer);
        }
        // A connection that was opened before a dual-stack member swapped its addresses still names the other one.
        channel.moveTo(member != null && member.hasAddress(from) ? member.address() : from);
        if (!message.to().matches(channel.session)) { // tells the peer our new session
            channel.sendAck(effects);
            return;
        }
        if (message.to().number() > 0) channel.onAck(message.ack());
        if (message.sequence() > 0) channel.receive(message, context.senderIdentity(), context.nowNanos());
        for (RpcChannel.Received frame; (frame = channel.poll()) != null; )
            onAccepted(channel, frame, context, effects);
        channel.flush(context, effects);
    }

    /** Returns whether there is room. No event tells that an unknown peer has gone, so the oldest idle one gives way. */
    private boolean makeRoomForUnknownPeer(ProtocolContext context, List<Effect<RpcMessage>> effects) {
        List<RpcChannel> unknown = channels.values().stream()
                .filter(channel -> context.member(channel.peer) == null)
                .toList();
        if (unknown.size() < MAX_UNKNOWN_PEERS) return true;
        for (RpcChannel channel : unknown) {
            if (channel.owesResponse(context.nowNanos()) || channel.hasQueuedResponse(context.nowNanos())) continue;
            remove(channel, RpcStatus.MEMBER_GONE, context, effects);
            return true;
        }
        return false;
    }

    private void onAccepted(
            RpcChannel channel, RpcChannel.Received frame, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        switch (frame.message().body()) {
            case Body.Empty() -> {}
            case Body.Request request -> {
                if (request.id() <= channel.lastRequestId) return;
                channel.lastRequestId = request.id();
                onRequest(channel, request, frame.identity(), context, effects);
            }
            case Body.Response(long id, RpcStatus status, byte[] payload) -> {
                OutgoingRequest request = outgoing.get(id);
                if (request != null && request.member().equals(channel.peer)) complete(id, status, payload, effects);
            }
        }
    }

    private void onSendFailed(Address peer, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        for (RpcChannel channel : channels.values()) {
            if (!channel.address.equals(peer)) continue;
            Member member = context.member(channel.peer);
            channel.onSendFailed(member == null || member.isLive(), context.nowNanos());
            channel.flush(context, effects);
        }
    }

    private void onMemberChanged(MemberChanged change, ProtocolContext context, List<Effect<RpcMessage>> effects) {
        Member member = change.member();
        boolean isDeparting = change.kind() == Kind.LEFT
                && change.before() instanceof Member before
                && before.isLive()
                && before.generation() == member.generation()
                && change.evidence().source().equals(member.name());
        if (isDeparting) {
            departures.add(member.name(), context.nowNanos());
            sweepSoon(context);
            return;
        }
        departures.remove(member.name());
        RpcChannel channel = channels.get(member.name());
        if (channel == null) return;
        if (change.kind() == Kind.REAPED) {
            remove(channel, RpcStatus.MEMBER_GONE, context, effects);
        } else if (member.generation() > channel.peerSession.generation()) {
            remove(channel, RpcStatus.RESTARTED, context, effects);
        } else if (!member.isLive()) {
            failAll(channel, new Result(RpcStatus.MEMBER_GONE, NO_BYTES), context, effects);
        } else {
            channel.moveTo(member.address());
            channel.resume();
            channel.flush(context, effects);
        }
    }
}
