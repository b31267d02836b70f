package dev.grapevine.query;

import dev.grapevine.core.Address;
import dev.grapevine.core.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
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
 * Asks many members a question, and collects their acknowledgements and answers until a deadline. The asking node knows
 * all members, so it asks each of them itself, at a steady pace, in up to {@value #ROUNDS} rounds. In the last two
 * rounds {@value #RELAYS} other members relay each question and its reply. The default deadline is that of Serf
 * (serf/serf.go).
 *
 * <p>A query costs at most {@value #MOST_MESSAGES} messages per member, none larger than a datagram. A relay passes
 * each message on once. Replies go to a member by its name, never to an address in a packet.
 */
public final class QueryProtocol implements Protocol<QueryMessage, QueryCommand> {
    private static final int ROUNDS = 4;
    private static final int DIRECT_ROUNDS = 2;
    private static final int RELAYS = 2;

    /**
     * Most messages per member. There are 2 direct questions and 4 relayed ones of two steps each. Each gets an
     * acknowledgement on the same path, and the answer takes all paths.
     */
    static final int MOST_MESSAGES = (2 + 2 * 4) + (2 + 2 * 4) + (1 + 2 * 4);

    /**
     * The results of a query.
     *
     * @param recipients number of members asked
     * @param acknowledged names of the members that received the question
     */
    public record Result(int recipients, List<String> acknowledged, List<MemberResponse> responses) {}

    /** The answer of one member. */
    public record MemberResponse(String member, byte[] payload) {}

    private sealed interface Timer {
        record Ask(long id) implements Timer {}

        record Deadline(long id) implements Timer {}

        record Forget(Key key) implements Timer {}
    }

    private record Key(String asker, long id) {}

    /** A query that this node started. */
    private static final class Running {
        final long command;
        final QueryCommand.Start ask;
        final long deadlineNanos;
        final Set<String> asked;
        final Set<String> acknowledged = new LinkedHashSet<>();
        final Map<String, MemberResponse> responses = new LinkedHashMap<>();
        int round;
        Iterator<String> next;

        Running(long command, QueryCommand.Start ask, long deadlineNanos, Set<String> asked) {
            this.command = command;
            this.ask = ask;
            this.deadlineNanos = deadlineNanos;
            this.asked = asked;
            next = asked.iterator();
        }
    }

    /** A question from another member. */
    private static final class Put {
        final long deadlineNanos;
        final Set<String> ways = new LinkedHashSet<>(); // names of the members that sent or relayed it

        byte @Nullable [] answer;

        Put(long deadlineNanos) {
            this.deadlineNanos = deadlineNanos;
        }
    }

    private static final int MAX_RUNNING = 64;
    private static final int MAX_PUT = 1024;
    private static final int BURST = 64;
    private static final long BURST_NANOS = 5_000_000;
    private static final long MAX_TIMEOUT_NANOS = 3_600_000_000_000L;

    private final long gossipNanos;
    private final RandomGenerator random;
    private final Timers<Timer> timers = new Timers<>();
    private final Map<Long, Running> running = new LinkedHashMap<>();
    private final LinkedHashMap<Key, Put> put = new LinkedHashMap<>();

    /** @param gossipNanos the cluster's gossip interval, nanoseconds, {@code > 0}; deadlines are multiples of it */
    public QueryProtocol(long gossipNanos, RandomGenerator random) {
        this.gossipNanos = gossipNanos;
        this.random = random;
    }

    /** The default deadline for that many members: 16 gossip intervals for each power of ten (serf/serf.go). */
    static long defaultTimeoutNanos(int members, long gossipNanos) {
        return 16 * gossipNanos * (long) Math.max(1, Math.ceil(Math.log10(members + 1.0)));
    }

    @Override
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    @Override
    public void handle(
            Input<QueryMessage, QueryCommand> input, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        switch (input) {
            case Input.CommandReceived(long id, QueryCommand.Start ask) -> begin(id, ask, moment, effects);
            case Input.CommandReceived(long id, QueryCommand.Respond(String asker, long query, byte[] payload)) -> {
                answer(new Key(asker, query), payload, moment, effects);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.Received(Address from, Request question) -> questioned(question, moment, effects);
            case Input.Received(Address from, Relay(String target, Request question)) -> {
                if (target.equals(moment.self().name())) questioned(question, moment, effects);
                // Add our name, so that the reply can return through this node.
                else send(target, question.via(moment.self().name()), moment, effects);
            }
            case Input.Received(Address from, Response reply) -> replied(reply, moment, effects);
            default -> {}
        }
        for (Timer due; (due = timers.pollDue(moment.nowNanos())) != null; ) {
            switch (due) {
                case Timer.Ask(long id) -> ask(id, moment, effects);
                case Timer.Deadline(long id) -> finish(id, effects);
                case Timer.Forget(Key key) -> put.remove(key);
            }
        }
    }

    private static void send(
            String name, QueryMessage message, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        Member member = moment.member(name);
        if (member != null
                && member.isLive()
                && !member.address().equals(moment.self().address()))
            effects.add(new Effect.Send<>(member.address(), message));
    }

    private static boolean matches(Member member, Map<String, String> tags) {
        return member.tags().asMap().entrySet().containsAll(tags.entrySet());
    }

    // ---- outgoing queries

    private void begin(
            long command, QueryCommand.Start ask, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        limit("a query", ask.payload().length);
        int name = Wire.utf8Size(ask.name());
        if (name < 1 || name > QueryMessage.MAX_NAME_BYTES)
            throw new IllegalArgumentException(
                    "a query's name has 1 to " + QueryMessage.MAX_NAME_BYTES + " bytes of UTF-8, not " + name);
        if (ask.tags().size() > QueryMessage.MAX_TAGS)
            throw new IllegalArgumentException("a query names at most " + QueryMessage.MAX_TAGS + " tags, not "
                    + ask.tags().size());
        if (ask.timeoutNanos() < 0 || ask.timeoutNanos() > MAX_TIMEOUT_NANOS)
            throw new IllegalArgumentException(
                    "a query waits up to an hour, not " + ask.timeoutNanos() / 1_000_000 + " ms");
        if (running.size() >= MAX_RUNNING)
            throw new IllegalArgumentException(
                    MAX_RUNNING + " queries of this node are running: ask again when one is done");
        long timeoutNanos =
                ask.timeoutNanos() > 0 ? ask.timeoutNanos() : defaultTimeoutNanos(moment.liveMembers(), gossipNanos);
        Set<String> asked = new LinkedHashSet<>();
        for (Member member : moment.freshSnapshot().members())
            if (member.isLive() && matches(member, ask.tags())) asked.add(member.name());
        long id = random.nextLong();
        running.put(id, new Running(command, ask, moment.nowNanos() + timeoutNanos, asked));
        timers.set(new Timer.Deadline(id), moment.nowNanos() + timeoutNanos);
        if (asked.isEmpty()) finish(id, effects);
        else ask(id, moment, effects);
    }

    private static void limit(String what, int bytes) {
        if (bytes > QueryMessage.MAX_PAYLOAD_BYTES)
            throw new IllegalArgumentException(what + " of " + bytes + " bytes is refused: the limit is "
                    + QueryMessage.MAX_PAYLOAD_BYTES + " bytes");
    }

    private void ask(long id, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        Running query = running.get(id);
        if (query == null) return;
        long leftNanos = query.deadlineNanos - moment.nowNanos();
        String self = moment.self().name();
        Request question = new Request(
                id, self, "", query.ask.name(), (int) (leftNanos / 1_000_000), query.ask.tags(), query.ask.payload());
        boolean direct = query.round < DIRECT_ROUNDS;
        for (int sent = 0; sent < BURST && query.next.hasNext(); ) {
            String member = query.next.next();
            // A member that acknowledged may only need time, so it gets no relayed question.
            if (query.responses.containsKey(member) || !direct && query.acknowledged.contains(member)) continue;
            sent++;
            if (member.equals(self)) questioned(question, moment, effects);
            else if (direct) send(member, question, moment, effects);
            else
                for (Address relay : moment.samplePeers(RELAYS))
                    effects.add(new Effect.Send<>(relay, new Relay(member, question)));
        }
        if (query.next.hasNext()) {
            timers.set(new Timer.Ask(id), moment.nowNanos() + BURST_NANOS);
        } else if (++query.round < ROUNDS) {
            query.next = query.asked.iterator();
            timers.set(new Timer.Ask(id), moment.nowNanos() + Math.max(1, leftNanos / (ROUNDS + 1)));
        }
    }

    private void replied(Response reply, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        if (!reply.sender().equals(moment.self().name())) {
            send(reply.sender(), reply, moment, effects);
            return;
        }
        Running query = running.get(reply.id());
        if (query == null || !query.asked.contains(reply.member())) return;
        query.acknowledged.add(reply.member());
        if (!reply.hasPayload()) return;
        query.responses.putIfAbsent(reply.member(), new MemberResponse(reply.member(), reply.payload()));
        if (query.responses.size() == query.asked.size()) finish(reply.id(), effects);
    }

    private void finish(long id, List<Effect<QueryMessage>> effects) {
        Running query = running.remove(id);
        if (query == null) return;
        timers.cancel(new Timer.Deadline(id));
        timers.cancel(new Timer.Ask(id));
        effects.add(new Effect.Complete<>(
                query.command,
                new Result(
                        query.asked.size(), List.copyOf(query.acknowledged), List.copyOf(query.responses.values()))));
    }

    // ---- incoming queries

    private void questioned(Request question, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        if (!matches(moment.self(), question.tags())) return; // the asking node may know older tags
        Key key = new Key(question.sender(), question.id());
        Put known = put.get(key);
        if (known == null) {
            known = new Put(moment.nowNanos() + Math.min(question.remainingMillis() * 1_000_000L, MAX_TIMEOUT_NANOS));
            put.put(key, known);
            timers.set(new Timer.Forget(key), known.deadlineNanos + 1_000_000_000L);
            if (put.size() > MAX_PUT)
                timers.cancel(new Timer.Forget(put.pollFirstEntry().getKey()));
            effects.add(new Effect.Publish<>(new QueryReceived(
                    question.sender(), question.id(), question.name(), question.payload(), known.deadlineNanos)));
        }
        String way = question.relay().isEmpty() ? question.sender() : question.relay();
        if (known.ways.size() <= (ROUNDS - DIRECT_ROUNDS) * RELAYS) known.ways.add(way);
        reply(key, known.answer, way, moment, effects);
    }

    private void answer(Key key, byte[] payload, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        limit("an answer", payload.length);
        Put known = put.get(key);
        if (known == null || moment.nowNanos() > known.deadlineNanos)
            throw new IllegalArgumentException("the answer is too late: the query of " + key.asker() + " is over");
        if (known.answer != null) throw new IllegalArgumentException("the query of " + key.asker() + " was answered");
        known.answer = payload;
        for (String way : known.ways) reply(key, payload, way, moment, effects);
    }

    private void reply(
            Key key, byte @Nullable [] answer, String way, ProtocolContext moment, List<Effect<QueryMessage>> effects) {
        String self = moment.self().name();
        Response reply =
                new Response(key.id(), key.asker(), self, answer != null, answer == null ? new byte[0] : answer);
        if (way.equals(self)) replied(reply, moment, effects);
        else send(way, reply, moment, effects);
    }
}
