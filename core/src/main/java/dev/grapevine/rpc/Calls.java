package dev.grapevine.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.core.Address;
import dev.grapevine.core.DeadlineHeap;
import dev.grapevine.core.DeadlineHeap.Alarm;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.Moment;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.rpc.CallMessage.Body;
import dev.grapevine.rpc.Link.Due;
import dev.grapevine.wire.Wire;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Calls a single member and returns its answer. Calls between two members arrive once and in order, and each ends with
 * one {@link Outcome}. If a member restarts after a call was made, its new process never gets the call.
 */
public final class Calls implements Protocol<CallMessage, CallCommand> {
    /**
     * The end of a call.
     *
     * @param payload the answer, or the message of a handler that failed
     */
    public record Result(Outcome outcome, byte[] payload) {}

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
    private final Map<String, Link> links = new LinkedHashMap<>();
    private final Map<Long, Open> open = new LinkedHashMap<>();
    private final Map<Key, Asked> asked = new LinkedHashMap<>();
    private final Set<String> handlers = new HashSet<>(); // only looked up, never iterated
    private long lastCall;
    private long sessions;
    private long askedBytes;

    @Override
    public long nextDeadlineNanos() {
        return timers.firstNanos();
    }

    @Override
    public void handle(Input<CallMessage, CallCommand> input, Moment moment, List<Effect<CallMessage>> effects) {
        switch (input) {
            case Input.Commanded(long id, CallCommand.Call call) -> call(id, call, moment, effects);
            case Input.Commanded(long id, CallCommand.Reply(Called call, Outcome outcome, byte[] payload)) -> {
                reply(call, outcome, payload, moment, effects);
                effects.add(new Effect.Answer<>(id));
            }
            case Input.Commanded(long id, CallCommand.Handle(String handler, boolean there)) -> {
                checkHandler(handler);
                if (there) handlers.add(handler);
                else handlers.remove(handler);
                effects.add(new Effect.Answer<>(id));
            }
            case Input.Received(Address from, CallMessage message) -> received(from, message, moment, effects);
            case Input.Changed(MemberChanged change) -> onMemberChanged(change, moment, effects);
            case Input.Broken(Address peer) -> broken(peer, moment, effects);
            default -> {}
        }
        for (Due due; (due = timers.due(moment.nowNanos())) != null; ) due.run(moment, effects);
    }

    private void sweep(long nowNanos) {
        for (Link link : links.values()) link.clean(false, nowNanos);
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

    private void call(long command, CallCommand.Call call, Moment moment, List<Effect<CallMessage>> effects) {
        check("a call", call.payload());
        checkHandler(call.handler());
        if (Wire.utf8Size(call.key()) > CallMessage.MAX_KEY_BYTES)
            throw new IllegalArgumentException("a key has up to " + CallMessage.MAX_KEY_BYTES + " bytes of UTF-8, not "
                    + Wire.utf8Size(call.key()));
        if (call.timeoutNanos() <= 0 || call.timeoutNanos() > MAX_TIMEOUT_NANOS)
            throw new IllegalArgumentException(
                    "a call waits for more than 0 and up to an hour, not " + call.timeoutNanos() / 1_000_000 + " ms");
        Member member = moment.member(call.member());
        if (member == null) throw new IllegalArgumentException("no member is called " + call.member());
        if (!member.isLive()) {
            effects.add(new Effect.Answer<>(command, new Result(Outcome.GONE, NOTHING)));
            return;
        }
        boolean toSelf = member.name().equals(moment.self().name());
        Link link = toSelf ? null : links.get(member.name());
        if (!toSelf && (link == null || link.peerSession.life() < member.generation()))
            link = begin(member.name(), new Session(member.generation(), 0), member.address(), moment, effects);
        if (link != null && link.heldBytes + call.payload().length > MAX_HELD_BYTES)
            throw new IllegalArgumentException(
                    "64 MiB wait for " + link.peer + ": call again when some calls have ended");
        long id = ++lastCall;
        long untilNanos = moment.nowNanos() + call.timeoutNanos();
        Alarm<Due> timeout = new Alarm<>((then, ends) -> end(id, Outcome.TIMED_OUT, NOTHING, ends));
        open.put(id, new Open(command, member.name(), timeout));
        timers.set(timeout, untilNanos);
        int millis = (int) Math.max(1, call.timeoutNanos() / 1_000_000);
        Body.Call body = new Body.Call(id, call.handler(), call.key(), millis, call.payload());
        if (link == null) {
            onCall(null, new Key(member.name(), new Session(member.generation(), 0), id), body, moment, effects);
            return;
        }
        add(link, body, call.payload().length, untilNanos, moment, effects);
    }

    /** Throws an {@link IllegalArgumentException} if no handler can have this name. */
    public static void checkHandler(String name) {
        int bytes = Wire.utf8Size(name);
        if (bytes < 1 || bytes > CallMessage.MAX_HANDLER_BYTES)
            throw new IllegalArgumentException(
                    "a handler's name has 1 to " + CallMessage.MAX_HANDLER_BYTES + " bytes of UTF-8, not " + bytes);
    }

    /**
     * Throws an {@link IllegalArgumentException} if the payload is too large.
     *
     * @param what {@code a call} or {@code an answer}
     */
    public static void check(String what, byte[] payload) {
        if (payload.length > CallMessage.MAX_PAYLOAD_BYTES)
            throw new IllegalArgumentException(what + " of " + payload.length + " bytes is refused: the limit is "
                    + CallMessage.MAX_PAYLOAD_BYTES + " bytes");
    }

    private void end(long call, Outcome outcome, byte[] payload, List<Effect<CallMessage>> effects) {
        Open ended = open.remove(call);
        if (ended == null) return;
        timers.remove(ended.timeout());
        effects.add(new Effect.Answer<>(ended.command(), new Result(outcome, payload)));
    }

    private void endAll(Link link, Outcome outcome, Moment moment, List<Effect<CallMessage>> effects) {
        link.clean(true, moment.nowNanos());
        for (Map.Entry<Long, Open> each : List.copyOf(open.entrySet()))
            if (each.getValue().member().equals(link.peer)) end(each.getKey(), outcome, NOTHING, effects);
    }

    // ---- incoming calls

    private void onCall(
            @Nullable Link link, Key key, Body.Call call, Moment moment, List<Effect<CallMessage>> effects) {
        int bytes = call.payload().length;
        Outcome refusal = null;
        if (!handlers.contains(call.handler())) refusal = Outcome.NO_HANDLER;
        else if (asked.size() >= MAX_UNANSWERED || askedBytes + bytes > MAX_HELD_BYTES) refusal = Outcome.BUSY;
        long deadlineNanos = moment.nowNanos() + call.timeoutMillis() * 1_000_000L;
        if (refusal != null) {
            if (link == null) end(key.id(), refusal, NOTHING, effects);
            else link.add(new Body.Reply(key.id(), refusal, NOTHING), 0, deadlineNanos);
            return;
        }
        asked.put(key, new Asked(bytes, deadlineNanos));
        askedBytes += bytes;
        sweepSoon(moment.nowNanos());
        effects.add(new Effect.Publish<>(new Called(
                key.caller(),
                key.session().life(),
                key.session().count(),
                key.id(),
                call.handler(),
                call.key(),
                call.payload(),
                deadlineNanos)));
    }

    private void reply(Called call, Outcome outcome, byte[] payload, Moment moment, List<Effect<CallMessage>> effects) {
        check("an answer", payload);
        Session session = new Session(call.life(), call.session());
        Asked known = asked.remove(new Key(call.caller(), session, call.id()));
        if (known != null) askedBytes -= known.bytes();
        if (moment.nowNanos() >= call.deadlineNanos())
            throw new IllegalArgumentException("the answer is too late: " + call.caller() + " has stopped waiting");
        if (known == null) throw new IllegalArgumentException("the call of " + call.caller() + " was answered");
        if (call.session() == 0) {
            end(call.id(), outcome, payload, effects);
            return;
        }
        Link link = links.get(call.caller());
        if (link == null || !link.peerSession.equals(session)) return; // the caller has gone
        boolean fits = link.heldBytes + payload.length <= 2 * MAX_HELD_BYTES; // so that calls leave room for answers
        Body.Reply body = new Body.Reply(call.id(), fits ? outcome : Outcome.FAILED, fits ? payload : NO_ROOM);
        add(link, body, fits ? payload.length : 0, known.deadlineNanos(), moment, effects);
    }

    // ---- links

    private void add(
            Link link, Body body, int bytes, long untilNanos, Moment moment, List<Effect<CallMessage>> effects) {
        link.add(body, bytes, untilNanos);
        sweepSoon(moment.nowNanos());
        link.flush(moment, effects);
    }

    private Link begin(
            String peer, Session peerSession, Address address, Moment moment, List<Effect<CallMessage>> effects) {
        Link before = links.get(peer);
        if (before != null) {
            boolean restarted = before.peerSession.life() != peerSession.life();
            remove(before, restarted ? Outcome.RESTARTED : Outcome.GONE, moment, effects);
        }
        Member self = moment.self();
        Session session = new Session(self.generation(), ++sessions);
        Link link = new Link(self.name(), session, peer, peerSession, address, timers);
        links.put(peer, link);
        return link;
    }

    private void remove(Link link, Outcome outcome, Moment moment, List<Effect<CallMessage>> effects) {
        endAll(link, outcome, moment, effects);
        link.close();
        links.remove(link.peer);
    }

    private void received(Address from, CallMessage message, Moment moment, List<Effect<CallMessage>> effects) {
        String peer = message.from();
        Session theirs = message.session();
        Member member = moment.member(peer);
        if (theirs.count() == 0 || peer.equals(moment.self().name())) return;
        if (member == null ? links.size() >= moment.liveMembers() + MAX_STRANGERS : member.generation() > theirs.life())
            return;
        Link link = links.get(peer);
        if (link != null && theirs.compareTo(link.peerSession) < 0) return; // from an earlier session
        if (link == null || !link.peerSession.means(theirs)) link = begin(peer, theirs, from, moment, effects);
        link.peerSession = theirs;
        link.address = from;
        if (!message.to().means(link.session)) { // informs the peer of this node's new session
            link.confirm(effects);
            return;
        }
        if (message.to().count() > 0) link.confirmed(message.taken());
        if (message.number() > 0 && link.accept(message, moment.nowNanos()))
            onAccepted(link, message.body(), moment, effects);
        link.flush(moment, effects);
    }

    private void onAccepted(Link link, Body body, Moment moment, List<Effect<CallMessage>> effects) {
        switch (body) {
            case Body.Empty() -> {}
            case Body.Call call -> onCall(link, new Key(link.peer, link.peerSession, call.id()), call, moment, effects);
            case Body.Reply(long id, Outcome outcome, byte[] payload) -> {
                Open call = open.get(id);
                if (call != null && call.member().equals(link.peer)) end(id, outcome, payload, effects);
            }
        }
    }

    private void broken(Address peer, Moment moment, List<Effect<CallMessage>> effects) {
        for (Link link : links.values()) {
            if (!link.address.equals(peer)) continue;
            Member member = moment.member(link.peer);
            link.broke(member == null || member.isLive(), moment.nowNanos());
            link.flush(moment, effects);
        }
    }

    private void onMemberChanged(MemberChanged change, Moment moment, List<Effect<CallMessage>> effects) {
        Member member = change.member();
        Link link = links.get(member.name());
        if (link == null) return;
        if (change.kind() == Kind.FORGOTTEN) {
            remove(link, Outcome.GONE, moment, effects);
        } else if (member.generation() > link.peerSession.life()) {
            remove(link, Outcome.RESTARTED, moment, effects);
        } else if (!member.isLive()) {
            endAll(link, Outcome.GONE, moment, effects);
        } else {
            link.address = member.address();
            link.resume();
            link.flush(moment, effects);
        }
    }
}
