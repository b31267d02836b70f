package dev.grapevine.query;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.TimedOut;
import dev.grapevine.query.QueryMessage.Relay;
import dev.grapevine.query.QueryMessage.Request;
import dev.grapevine.query.QueryMessage.Response;
import dev.grapevine.wire.Wire;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Scatter-gather queries: sends a request to many members and collects their acks and responses until a deadline. The
 * sender knows all members, so it contacts each directly, paced, in up to {@value #ROUNDS} rounds. In the last two
 * rounds, {@value #RELAYS} other members relay each request and its response. The default timeout is Serf's
 * (serf/serf.go).
 *
 * <p>A query costs at most {@value #MAX_MESSAGES_PER_MEMBER} messages per member, each within one UDP packet. A relay
 * forwards each message once. Responses are addressed by member name, never to an address taken from a packet, which
 * prevents reflection attacks.
 */
public final class QueryProtocol implements Protocol<QueryMessage, QueryCommand> {
    private static final int ROUNDS = 4;
    private static final int DIRECT_ROUNDS = 2;
    private static final int RELAYS = 2;

    /**
     * Worst case: 2 direct requests and 4 relayed ones of two hops each. Each is acked on the same path, and the
     * response takes all paths.
     */
    static final int MAX_MESSAGES_PER_MEMBER = (2 + 2 * 4) + (2 + 2 * 4) + (1 + 2 * 4);

    /**
     * The result of a query.
     *
     * @param recipients number of members queried
     * @param acknowledged names of the members that acked the request
     * @param missing names of the members that did not respond, sorted
     */
    public record Result(
            int recipients, List<String> acknowledged, List<MemberResponse> responses, List<String> missing) {}

    /** One member's response. */
    public record MemberResponse(String member, byte[] payload) {}

    private sealed interface Timer {
        record SendRound(long id) implements Timer {}

        record Deadline(long id) implements Timer {}

        record End(Slot slot) implements Timer {}

        record Expire(Slot slot) implements Timer {}
    }

    private record Slot(String sender, int number) {
        static Slot of(String sender, long id) {
            return new Slot(sender, QueryIds.slotOf(id));
        }
    }

    /** A query that this node started. */
    private static final class OutgoingQuery {
        final long command;
        final QueryCommand.Start start;
        final long deadlineNanos;
        final Set<String> recipients = new LinkedHashSet<>();
        final Set<String> acknowledged = new LinkedHashSet<>();
        final Map<String, MemberResponse> responses = new LinkedHashMap<>();
        int round;

        @Nullable
        Iterator<String> remainingRecipients; // null while the query waits for this node to join

        OutgoingQuery(long command, QueryCommand.Start start, long deadlineNanos) {
            this.command = command;
            this.start = start;
            this.deadlineNanos = deadlineNanos;
        }
    }

    /** A query from another member. */
    private static final class IncomingQuery {
        final String sender;
        final long id;
        final long deadlineNanos;
        final Set<String> returnPaths = new LinkedHashSet<>(); // names of the members that sent or relayed it

        byte @Nullable [] response;

        IncomingQuery(String sender, long id, long deadlineNanos) {
            this.sender = sender;
            this.id = id;
            this.deadlineNanos = deadlineNanos;
        }
    }

    /** Beside the slots of the live members, a node has room for so many of processes that have ended. */
    private static final int SPARE_SLOTS = 1024;

    private static final long BATCH_INTERVAL_NANOS = 5_000_000;
    private static final long LINGER_NANOS = 1_000_000_000; // for repeats that are still on their way
    private static final long MAX_TIMEOUT_NANOS = 3_600_000_000_000L;

    private final long gossipIntervalNanos;
    private final QueryIds ids;
    private final Timers<Timer> timers = new Timers<>();
    private final Map<Long, OutgoingQuery> running = new LinkedHashMap<>();
    private final Map<Slot, IncomingQuery> incoming = new LinkedHashMap<>();

    /**
     * Creates the protocol.
     *
     * @param gossipIntervalNanos the gossip interval, {@code > 0}; default timeouts are multiples of it
     */
    public QueryProtocol(long gossipIntervalNanos, RandomGenerator random) {
        this.gossipIntervalNanos = gossipIntervalNanos;
        ids = new QueryIds(random);
    }

    /** Returns the default timeout: 16 gossip intervals per power of ten of members (serf/serf.go). */
    static long defaultTimeoutNanos(int members, long gossipIntervalNanos) {
        return 16 * gossipIntervalNanos * (long) Math.max(1, Math.ceil(Math.log10(members + 1.0)));
    }

    @Override
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    @Override
    public void handle(
            Input<QueryMessage, QueryCommand> input, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        switch (input) {
            case Input.CommandReceived(long id, QueryCommand.Start start) -> begin(id, start, context, effects);
            case Input.CommandReceived(long id, QueryCommand.Respond(String sender, long query, byte[] payload)) -> {
                respond(sender, query, payload, context, effects);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.Received(Address from, Request request) -> onRequest(request, context, effects);
            case Input.Received(Address from, Relay(String target, Request request)) -> {
                if (target.equals(context.self().name())) onRequest(request, context, effects);
                // Add our name, so that the response is routed back through this node.
                else send(target, request.via(context.self().name()), context, effects);
            }
            case Input.Received(Address from, Response response) -> onResponse(response, context, effects);
            default -> {}
        }
        for (Timer due; (due = timers.pollDue(context.nowNanos())) != null; ) {
            switch (due) {
                case Timer.SendRound(long id) -> sendRound(id, context, effects);
                case Timer.Deadline(long id) -> finish(id, effects);
                // Counted from now, since repeats may have waited during a pause.
                case Timer.End(Slot slot) -> timers.set(new Timer.Expire(slot), context.nowNanos() + LINGER_NANOS);
                case Timer.Expire(Slot slot) -> incoming.remove(slot);
            }
        }
    }

    private static void send(
            String name, QueryMessage message, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        Member member = context.member(name);
        if (member != null
                && member.isLive()
                && !member.address().equals(context.self().address()))
            effects.add(new Effect.Send<>(member.address(), message));
    }

    private static boolean matches(Member member, Map<String, String> tags) {
        return member.tags().asMap().entrySet().containsAll(tags.entrySet());
    }

    // ---- outgoing queries

    private void begin(
            long command, QueryCommand.Start start, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        checkPayload("query", start.payload().length);
        checkName(start.name());
        checkTags(start.tags());
        checkTimeout(start.timeoutNanos());
        if (context.limits().isReached(Limit.RUNNING_QUERIES, running.size()))
            throw new CommandRejectedException(
                    RejectionReason.OVERLOADED,
                    "too many running queries: the limit is " + context.limits().get(Limit.RUNNING_QUERIES));
        long timeoutNanos = start.timeoutNanos() > 0
                ? start.timeoutNanos()
                : defaultTimeoutNanos(context.liveMembers(), gossipIntervalNanos);
        long id = ids.acquire();
        running.put(id, new OutgoingQuery(command, start, context.nowNanos() + timeoutNanos));
        timers.set(new Timer.Deadline(id), context.nowNanos() + timeoutNanos);
        sendRound(id, context, effects);
    }

    /** Throws {@link IllegalArgumentException} if no query can have this name. */
    public static void checkName(String name) {
        Wire.checkName("query name", name, QueryMessage.MAX_NAME_BYTES);
    }

    /** Throws {@link IllegalArgumentException} if a query cannot carry this filter. */
    public static void checkTags(Map<String, String> tags) {
        if (tags.size() > QueryMessage.MAX_TAGS)
            throw new IllegalArgumentException(
                    "query must have at most " + QueryMessage.MAX_TAGS + " tags: " + tags.size());
        tags.forEach((key, value) -> {
            Wire.checkName("tag key", key, QueryMessage.MAX_TAG_BYTES);
            if (!value.isEmpty()) Wire.checkName("tag value", value, QueryMessage.MAX_TAG_BYTES);
        });
    }

    /** Throws {@link IllegalArgumentException} if the timeout is out of range. */
    public static void checkTimeout(long nanos) {
        if (nanos < 0 || nanos > MAX_TIMEOUT_NANOS)
            throw new IllegalArgumentException(
                    "query timeout must be between 0 and 1 hour: " + nanos / 1_000_000 + " ms");
    }

    /**
     * Throws {@link CommandRejectedException} if the payload is too large.
     *
     * @param kind {@code query} or {@code response}, for the error message
     */
    public static void checkPayload(String kind, int bytes) {
        if (bytes > QueryMessage.MAX_PAYLOAD_BYTES)
            throw new CommandRejectedException(
                    RejectionReason.TOO_LARGE,
                    kind + " payload is " + bytes + " bytes, the limit is " + QueryMessage.MAX_PAYLOAD_BYTES
                            + " bytes");
    }

    private void sendRound(long id, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        OutgoingQuery query = running.get(id);
        if (query == null) return;
        long remainingNanos = query.deadlineNanos - context.nowNanos();
        if (remainingNanos <= 0) return; // after a pause; the deadline's timer is due too
        if (query.remainingRecipients == null) {
            // A node that has yet to reach the others would ask only itself, and find nobody missing.
            if (context.isJoining() && !context.isColdStart()) {
                timers.set(new Timer.SendRound(id), context.nowNanos() + gossipIntervalNanos);
                return;
            }
            for (Member member : context.freshSnapshot().members())
                if (member.isLive() && matches(member, query.start.tags())) query.recipients.add(member.name());
            query.remainingRecipients = query.recipients.iterator();
            if (query.recipients.isEmpty()) {
                finish(id, effects);
                return;
            }
        }
        String self = context.self().name();
        Request request = new Request(
                id,
                self,
                "",
                query.start.name(),
                (int) (remainingNanos / 1_000_000),
                query.start.tags(),
                query.start.payload());
        for (int sent = 0;
                query.remainingRecipients.hasNext() && !context.limits().isReached(Limit.QUERY_BATCH, sent); ) {
            String member = query.remainingRecipients.next();
            if (query.responses.containsKey(member)) continue;
            // A member that acked needs no relay. It is asked again all the same, since its response may be lost.
            boolean direct = query.round < DIRECT_ROUNDS || query.acknowledged.contains(member);
            sent++;
            if (member.equals(self)) onRequest(request, context, effects);
            else if (direct) send(member, request, context, effects);
            else
                for (Address relay : context.samplePeers(RELAYS))
                    effects.add(new Effect.Send<>(relay, new Relay(member, request)));
        }
        if (query.remainingRecipients.hasNext()) {
            timers.set(new Timer.SendRound(id), context.nowNanos() + BATCH_INTERVAL_NANOS);
        } else if (++query.round < ROUNDS) {
            query.remainingRecipients = query.recipients.iterator();
            timers.set(new Timer.SendRound(id), context.nowNanos() + Math.max(1, remainingNanos / (ROUNDS + 1)));
        }
    }

    private void onResponse(Response response, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        if (!response.sender().equals(context.self().name())) {
            send(response.sender(), response, context, effects);
            return;
        }
        OutgoingQuery query = running.get(response.id());
        if (query == null || !query.recipients.contains(response.member())) return;
        query.acknowledged.add(response.member());
        if (!response.hasPayload()) return;
        query.responses.putIfAbsent(response.member(), new MemberResponse(response.member(), response.payload()));
        if (query.responses.size() == query.recipients.size()) finish(response.id(), effects);
    }

    private void finish(long id, List<Effect<QueryMessage>> effects) {
        OutgoingQuery query = running.remove(id);
        if (query == null) return;
        ids.release(id);
        timers.cancel(new Timer.Deadline(id));
        timers.cancel(new Timer.SendRound(id));
        effects.add(new Effect.Complete<>(
                query.command,
                query.remainingRecipients == null
                        ? new TimedOut("no seed has responded yet", List.of())
                        : new Result(
                                query.recipients.size(),
                                List.copyOf(query.acknowledged),
                                List.copyOf(query.responses.values()),
                                query.recipients.stream()
                                        .filter(name -> !query.responses.containsKey(name))
                                        .sorted()
                                        .toList())));
    }

    // ---- incoming queries

    private void onRequest(Request request, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        if (!matches(context.self(), request.tags())) return; // the sender may have stale tags
        Slot slot = Slot.of(request.sender(), request.id());
        IncomingQuery query = incoming.get(slot);
        // Without an ack, the sender tries again, and at last reports this member as missing.
        if (query == null && incoming.size() >= QueryIds.SLOTS * context.liveMembers() + SPARE_SLOTS) return;
        if (query == null || QueryIds.isAfter(request.id(), query.id)) query = accept(slot, request, context, effects);
        if (query.id != request.id()) return; // it has ended
        String returnPath = request.relay().isEmpty() ? request.sender() : request.relay();
        if (query.returnPaths.size() <= (ROUNDS - DIRECT_ROUNDS) * RELAYS) query.returnPaths.add(returnPath);
        sendResponse(query, returnPath, context, effects);
    }

    /** Gives a slot to a new query. The slot is remembered until all its queries are past their deadlines. */
    private IncomingQuery accept(
            Slot slot, Request request, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        long deadlineNanos = context.nowNanos() + Math.min(request.remainingMillis() * 1_000_000L, MAX_TIMEOUT_NANOS);
        IncomingQuery query = new IncomingQuery(request.sender(), request.id(), deadlineNanos);
        incoming.put(slot, query);
        timers.cancel(new Timer.Expire(slot));
        Timer end = new Timer.End(slot);
        if (!timers.isSet(end) || timers.deadlineNanos(end) < deadlineNanos) timers.set(end, deadlineNanos);
        effects.add(new Effect.Publish<>(
                new QueryReceived(request.sender(), request.id(), request.name(), request.payload(), deadlineNanos)));
        return query;
    }

    private void respond(
            String sender, long id, byte[] payload, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        checkPayload("response", payload.length);
        IncomingQuery query = incoming.get(Slot.of(sender, id));
        if (query == null || query.id != id || context.nowNanos() > query.deadlineNanos)
            throw new CommandRejectedException(
                    RejectionReason.EXPIRED, "response is too late: the query from " + sender + " has expired");
        if (query.response != null)
            throw new CommandRejectedException(
                    RejectionReason.CONFLICT, "already responded to the query from " + sender);
        query.response = payload;
        for (String returnPath : query.returnPaths) sendResponse(query, returnPath, context, effects);
    }

    private void sendResponse(
            IncomingQuery query, String returnPath, ProtocolContext context, List<Effect<QueryMessage>> effects) {
        String self = context.self().name();
        byte[] payload = query.response;
        Response reply =
                new Response(query.id, query.sender, self, payload != null, payload == null ? new byte[0] : payload);
        if (returnPath.equals(self)) onResponse(reply, context, effects);
        else send(returnPath, reply, context, effects);
    }
}
