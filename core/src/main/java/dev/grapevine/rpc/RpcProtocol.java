package dev.grapevine.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.core.Address;
import dev.grapevine.core.DeadlineHeap;
import dev.grapevine.core.DeadlineHeap.Alarm;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.rpc.RpcChannel.Due;
import dev.grapevine.rpc.RpcMessage.Body;
import dev.grapevine.wire.Wire;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Calls a single member and returns its answer. Calls between two members arrive once and in order, and each ends with
 * one {@link RpcStatus}. If a member restarts after a call was made, its new process never gets the call.
 */
public final class RpcProtocol implements Protocol<RpcMessage, RpcCommand> {
    /**
     * The end of a call.
     *
     * @param payload the answer, or the message of a handler that failed
     */
    public record Result(RpcStatus status, byte[] payload) {}

    /** A call that this node made. */
    private record Open(long command, String member, Alarm<Due> timeout) {}

    private record Key(String caller, Session session, long id) {}

    /** A call to this node without an answer. */
    private record Asked(int bytes, long deadlineNanos) {}

    private static final long MAX_HELD_BYTES = 64 << 20; // waiting for one peer; and the same of all unanswered calls
    private static final byte[] NO_ROOM =
            "the answer is dropped, since 128 MiB wait for the caller: ask for less at a time".getBytes(UTF_8);
    private static final int MAX_UNANSWERED = 4096;
    private static final long MAX_TIMEOUT_NANOS = 3_600_000_000_000L;
    private static final long SWEEP_NANOS = 1_000_000_000;
    private static final int MAX_STRANGERS = 64;
    private static final byte[] NOTHING = new byte[0];

    private final DeadlineHeap<Due> timers = new DeadlineHeap<>();
    private final Alarm<Due> sweep = new Alarm<>((moment, effects) -> sweep(moment.nowNanos()));
    private final Map<String, RpcChannel> links = new LinkedHashMap<>();
    private final Map<Long, Open> open = new LinkedHashMap<>();
    private final Map<Key, Asked> asked = new LinkedHashMap<>();
    private final Set<String> handlers = new HashSet<>(); // only looked up, never iterated
    private long lastCall;
    private long sessions;
    private long askedBytes;

    @Override
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    @Override
    public void handle(Input<RpcMessage, RpcCommand> input, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        switch (input) {
            case Input.CommandReceived(long id, RpcCommand.Request call) -> call(id, call, moment, effects);
            case Input.CommandReceived(
                    long id,
                    RpcCommand.Respond(RequestReceived call, RpcStatus status, byte[] payload)) -> {
                reply(call, status, payload, moment, effects);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.CommandReceived(long id, RpcCommand.SetHandler(String handler, boolean there)) -> {
                checkHandler(handler);
                if (there) handlers.add(handler);
                else handlers.remove(handler);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.Received(Address from, RpcMessage message) -> received(from, message, moment, effects);
            case Input.MembershipChanged(MemberChanged change) -> onMemberChanged(change, moment, effects);
            case Input.StreamFailed(Address peer) -> broken(peer, moment, effects);
            default -> {}
        }
        for (Due due; (due = timers.peekDue(moment.nowNanos())) != null; ) due.run(moment, effects);
    }

    private void sweep(long nowNanos) {
        for (RpcChannel link : links.values()) link.clean(false, nowNanos);
        asked.values().removeIf(call -> {
            if (call.deadlineNanos() > nowNanos) return false;
            askedBytes -= call.bytes();
            return true;
        });
        boolean again = !asked.isEmpty() || links.values().stream().anyMatch(link -> link.heldBytes > 0);
        timers.set(sweep, again ? nowNanos + SWEEP_NANOS : Long.MAX_VALUE);
    }

    private void sweepSoon(long nowNanos) {
        if (sweep.atNanos() == Long.MAX_VALUE) timers.set(sweep, nowNanos + SWEEP_NANOS);
    }

    // ---- outgoing calls

    private void call(long command, RpcCommand.Request call, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        checkPayload("a call", call.payload());
        checkHandler(call.handler());
        if (Wire.utf8Size(call.key()) > RpcMessage.MAX_KEY_BYTES)
            throw new IllegalArgumentException("a key has up to " + RpcMessage.MAX_KEY_BYTES + " bytes of UTF-8, not "
                    + Wire.utf8Size(call.key()));
        if (call.timeoutNanos() <= 0 || call.timeoutNanos() > MAX_TIMEOUT_NANOS)
            throw new IllegalArgumentException(
                    "a call waits for more than 0 and up to an hour, not " + call.timeoutNanos() / 1_000_000 + " ms");
        Member member = moment.member(call.member());
        if (member == null) throw new IllegalArgumentException("no member is called " + call.member());
        if (!member.isLive()) {
            effects.add(new Effect.Complete<>(command, new Result(RpcStatus.MEMBER_GONE, NOTHING)));
            return;
        }
        boolean toSelf = member.name().equals(moment.self().name());
        RpcChannel link = toSelf ? null : links.get(member.name());
        if (!toSelf && (link == null || link.peerSession.generation() < member.generation()))
            link = begin(member.name(), new Session(member.generation(), 0), member.address(), moment, effects);
        if (link != null && link.heldBytes + call.payload().length > MAX_HELD_BYTES)
            throw new IllegalArgumentException(
                    "64 MiB wait for " + link.peer + ": call again when some calls have ended");
        long id = ++lastCall;
        long untilNanos = moment.nowNanos() + call.timeoutNanos();
        Alarm<Due> timeout = new Alarm<>((then, ends) -> end(id, RpcStatus.TIMED_OUT, NOTHING, ends));
        open.put(id, new Open(command, member.name(), timeout));
        timers.set(timeout, untilNanos);
        int millis = (int) Math.max(1, call.timeoutNanos() / 1_000_000);
        Body.Request body = new Body.Request(id, call.handler(), call.key(), millis, call.payload());
        if (link == null) {
            onCall(null, new Key(member.name(), new Session(member.generation(), 0), id), body, moment, effects);
            return;
        }
        add(link, body, call.payload().length, untilNanos, moment, effects);
    }

    /** Throws an {@link IllegalArgumentException} if no handler can have this name. */
    public static void checkHandler(String name) {
        int bytes = Wire.utf8Size(name);
        if (bytes < 1 || bytes > RpcMessage.MAX_HANDLER_BYTES)
            throw new IllegalArgumentException(
                    "a handler's name has 1 to " + RpcMessage.MAX_HANDLER_BYTES + " bytes of UTF-8, not " + bytes);
    }

    /**
     * Throws an {@link IllegalArgumentException} if the payload is too large.
     *
     * @param what {@code a call} or {@code an answer}
     */
    public static void checkPayload(String what, byte[] payload) {
        if (payload.length > RpcMessage.MAX_PAYLOAD_BYTES)
            throw new IllegalArgumentException(what + " of " + payload.length + " bytes is refused: the limit is "
                    + RpcMessage.MAX_PAYLOAD_BYTES + " bytes");
    }

    private void end(long call, RpcStatus status, byte[] payload, List<Effect<RpcMessage>> effects) {
        Open ended = open.remove(call);
        if (ended == null) return;
        timers.remove(ended.timeout());
        effects.add(new Effect.Complete<>(ended.command(), new Result(status, payload)));
    }

    private void endAll(RpcChannel link, RpcStatus status, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        link.clean(true, moment.nowNanos());
        for (Map.Entry<Long, Open> each : List.copyOf(open.entrySet()))
            if (each.getValue().member().equals(link.peer)) end(each.getKey(), status, NOTHING, effects);
    }

    // ---- incoming calls

    private void onCall(
            @Nullable RpcChannel link,
            Key key,
            Body.Request call,
            ProtocolContext moment,
            List<Effect<RpcMessage>> effects) {
        int bytes = call.payload().length;
        RpcStatus refusal = null;
        if (!handlers.contains(call.handler())) refusal = RpcStatus.NO_HANDLER;
        else if (asked.size() >= MAX_UNANSWERED || askedBytes + bytes > MAX_HELD_BYTES) refusal = RpcStatus.BUSY;
        long deadlineNanos = moment.nowNanos() + call.timeoutMillis() * 1_000_000L;
        if (refusal != null) {
            if (link == null) end(key.id(), refusal, NOTHING, effects);
            else link.add(new Body.Response(key.id(), refusal, NOTHING), 0, deadlineNanos);
            return;
        }
        asked.put(key, new Asked(bytes, deadlineNanos));
        askedBytes += bytes;
        sweepSoon(moment.nowNanos());
        effects.add(new Effect.Publish<>(new RequestReceived(
                key.caller(),
                key.session().generation(),
                key.session().number(),
                key.id(),
                call.handler(),
                call.key(),
                call.payload(),
                deadlineNanos)));
    }

    private void reply(
            RequestReceived call,
            RpcStatus status,
            byte[] payload,
            ProtocolContext moment,
            List<Effect<RpcMessage>> effects) {
        checkPayload("an answer", payload);
        Session session = new Session(call.generation(), call.session());
        Asked known = asked.remove(new Key(call.sender(), session, call.id()));
        if (known != null) askedBytes -= known.bytes();
        if (moment.nowNanos() >= call.deadlineNanos())
            throw new IllegalArgumentException("the answer is too late: " + call.sender() + " has stopped waiting");
        if (known == null) throw new IllegalArgumentException("the call of " + call.sender() + " was answered");
        if (call.session() == 0) {
            end(call.id(), status, payload, effects);
            return;
        }
        RpcChannel link = links.get(call.sender());
        if (link == null || !link.peerSession.equals(session)) return; // the caller has gone
        boolean fits = link.heldBytes + payload.length <= 2 * MAX_HELD_BYTES; // so that calls leave room for answers
        Body.Response body = new Body.Response(call.id(), fits ? status : RpcStatus.FAILED, fits ? payload : NO_ROOM);
        add(link, body, fits ? payload.length : 0, known.deadlineNanos(), moment, effects);
    }

    // ---- links

    private void add(
            RpcChannel link,
            Body body,
            int bytes,
            long untilNanos,
            ProtocolContext moment,
            List<Effect<RpcMessage>> effects) {
        link.add(body, bytes, untilNanos);
        sweepSoon(moment.nowNanos());
        link.flush(moment, effects);
    }

    private RpcChannel begin(
            String peer,
            Session peerSession,
            Address address,
            ProtocolContext moment,
            List<Effect<RpcMessage>> effects) {
        RpcChannel before = links.get(peer);
        if (before != null) {
            boolean restarted = before.peerSession.generation() != peerSession.generation();
            remove(before, restarted ? RpcStatus.RESTARTED : RpcStatus.MEMBER_GONE, moment, effects);
        }
        Member self = moment.self();
        Session session = new Session(self.generation(), ++sessions);
        RpcChannel link = new RpcChannel(self.name(), session, peer, peerSession, address, timers);
        links.put(peer, link);
        return link;
    }

    private void remove(RpcChannel link, RpcStatus status, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        endAll(link, status, moment, effects);
        link.close();
        links.remove(link.peer);
    }

    private void received(Address from, RpcMessage message, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        String peer = message.from();
        Session theirs = message.session();
        Member member = moment.member(peer);
        if (theirs.number() == 0 || peer.equals(moment.self().name())) return;
        if (member == null
                ? links.size() >= moment.liveMembers() + MAX_STRANGERS
                : member.generation() > theirs.generation()) return;
        RpcChannel link = links.get(peer);
        if (link != null && theirs.compareTo(link.peerSession) < 0) return; // from an earlier session
        if (link == null || !link.peerSession.matches(theirs)) link = begin(peer, theirs, from, moment, effects);
        link.peerSession = theirs;
        link.address = from;
        if (!message.to().matches(link.session)) { // informs the peer of this node's new session
            link.confirm(effects);
            return;
        }
        if (message.to().number() > 0) link.confirmed(message.ack());
        if (message.sequence() > 0 && link.accept(message, moment.nowNanos()))
            onAccepted(link, message.body(), moment, effects);
        link.flush(moment, effects);
    }

    private void onAccepted(RpcChannel link, Body body, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        switch (body) {
            case Body.Empty() -> {}
            case Body.Request call ->
                onCall(link, new Key(link.peer, link.peerSession, call.id()), call, moment, effects);
            case Body.Response(long id, RpcStatus status, byte[] payload) -> {
                Open call = open.get(id);
                if (call != null && call.member().equals(link.peer)) end(id, status, payload, effects);
            }
        }
    }

    private void broken(Address peer, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        for (RpcChannel link : links.values()) {
            if (!link.address.equals(peer)) continue;
            Member member = moment.member(link.peer);
            link.broke(member == null || member.isLive(), moment.nowNanos());
            link.flush(moment, effects);
        }
    }

    private void onMemberChanged(MemberChanged change, ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        Member member = change.member();
        RpcChannel link = links.get(member.name());
        if (link == null) return;
        if (change.kind() == Kind.REAPED) {
            remove(link, RpcStatus.MEMBER_GONE, moment, effects);
        } else if (member.generation() > link.peerSession.generation()) {
            remove(link, RpcStatus.RESTARTED, moment, effects);
        } else if (!member.isLive()) {
            endAll(link, RpcStatus.MEMBER_GONE, moment, effects);
        } else {
            link.address = member.address();
            link.resume();
            link.flush(moment, effects);
        }
    }
}
