package dev.grapevine.serf.agent;

import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfEvent.MemberChange;
import dev.grapevine.serf.node.SerfQuery;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The streams of one client: event streams, a monitor, queries it sent and queries it may respond to. Each stream has
 * its own {@link Worker}, so a slow client only loses its own records.
 */
final class RpcStreams {
    private static final int MAX_STREAMS = 64; // each has a buffer; Serf has no limit
    private static final int MAX_PENDING = 4_096;
    /** Queue size of a stream or monitor, as in Serf. */
    private static final int MAX_RECORDS = 512;
    /** Queue size of a query: one ack and one response from each member of a large cluster. */
    private static final int MAX_QUERY_RECORDS = 32_768;

    private final SerfAgent agent;
    private final RpcSession session;
    private final ScheduledExecutorService timer;
    private final Map<Long, Runnable> streams = new LinkedHashMap<>(); // stop actions; session thread only
    private final Map<Long, Worker> queries = new ConcurrentHashMap<>();
    private final Map<Long, SerfEvent.QueryReceived> pending = new ConcurrentHashMap<>();
    private final AtomicLong lastQueryId = new AtomicLong();
    private @Nullable Long monitor;

    RpcStreams(SerfAgent agent, RpcSession session, ScheduledExecutorService timer) {
        this.agent = agent;
        this.session = session;
        this.timer = timer;
    }

    private Worker worker(long seq, int capacity, String kind) {
        // Log asynchronously: the log may be notifying its monitors right now.
        Runnable dropped = () -> timer.execute(
                () -> agent.log().warn("agent.ipc: Dropping " + kind + " to ipc.client: " + session.peer()));
        return new Worker("rpc-records-" + seq, capacity, dropped);
    }

    private Runnable sendTask(long seq, RpcBody record) {
        return () -> {
            try {
                session.send("", seq, record);
            } catch (IOException e) {
                // the session's reader will notice too
            }
        };
    }

    void stream(String type, long seq) throws UserError {
        List<EventFilter> filters = EventFilter.parse(type);
        if (!filters.stream().allMatch(EventFilter::isValid)) throw new UserError("Invalid event filter");
        if (streams.containsKey(seq)) throw new UserError("Stream with given sequence exists");
        if (streams.size() >= MAX_STREAMS) throw tooMany("streams");
        Worker records = worker(seq, MAX_RECORDS, "event");
        Consumer<SerfEvent> handler = event -> {
            if (filters.stream().anyMatch(filter -> filter.matches(event)))
                records.execute(sendTask(seq, record(event)));
        };
        agent.addHandler(handler);
        streams.put(seq, () -> {
            agent.removeHandler(handler);
            records.stop();
        });
    }

    private static UserError tooMany(String kind) {
        return new UserError("no more than " + MAX_STREAMS + " " + kind + " on one connection");
    }

    private RpcBody record(SerfEvent event) {
        return switch (event) {
            case SerfEvent.MembersChanged changed ->
                new RpcBody.MemberEvent(
                        changed.change().wireName(),
                        RpcSession.rpcMembers(changed.members().stream()
                                .map(MemberChange::member)
                                .toList()));
            case SerfEvent.UserEventReceived user ->
                new RpcBody.UserEvent(user.lTime(), user.name(), user.payload(), user.coalesce());
            case SerfEvent.QueryReceived query ->
                new RpcBody.QueryEvent(register(query), query.key().lTime(), query.name(), query.payload());
            default -> throw new IllegalArgumentException("no record for " + event);
        };
    }

    private long register(SerfEvent.QueryReceived query) {
        long id = lastQueryId.incrementAndGet();
        long remainingNanos = agent.node().timeUntil(query.deadlineNanos()).toNanos();
        if (remainingNanos <= 0 || pending.size() >= MAX_PENDING) return id;
        pending.put(id, query);
        timer.schedule(() -> pending.remove(id), remainingNanos, TimeUnit.NANOSECONDS);
        return id;
    }

    /** Responds to a query received on a stream. */
    void respond(long id, @Nullable Bytes payload) throws UserError {
        SerfEvent.QueryReceived query = pending.get(id);
        if (query == null) throw new UserError("No pending queries matching ID");
        SerfAgent.await(agent.node().respond(query.key(), payload));
    }

    void monitor(String levelName, long seq) throws UserError {
        LogLevel level = LogLevel.parse(levelName);
        if (level == null) throw new UserError("Unknown log level: " + levelName.toUpperCase(Locale.ROOT));
        if (monitor != null) throw new UserError("Monitor already exists");
        Worker records = worker(seq, MAX_RECORDS, "logs");
        BiConsumer<LogLevel, String> lines = (lineLevel, line) -> {
            if (lineLevel.compareTo(level) >= 0) records.execute(sendTask(seq, new RpcBody.Log(line)));
        };
        agent.log().addMonitor(lines);
        monitor = seq;
        streams.put(seq, () -> {
            agent.log().removeMonitor(lines);
            records.stop();
        });
    }

    void query(RpcRequest.Query request, long seq) throws UserError {
        if (queries.size() >= MAX_STREAMS) throw tooMany("queries at a time");
        Worker records = worker(seq, MAX_QUERY_RECORDS, "query records");
        var listener = new SerfQuery.Listener() {
            @Override
            public void onAck(String from) {
                records.execute(sendTask(seq, new RpcBody.QueryRecord(RpcBody.QueryRecord.ACK, from, null)));
            }

            @Override
            public void onResponse(String from, @Nullable Bytes payload) {
                records.execute(sendTask(seq, new RpcBody.QueryRecord(RpcBody.QueryRecord.RESPONSE, from, payload)));
            }

            @Override
            public void onDone() {
                records.executeLast(sendTask(seq, new RpcBody.QueryRecord(RpcBody.QueryRecord.DONE, "", null)));
                queries.remove(seq);
            }
        };
        queries.put(seq, records);
        try {
            agent.query(
                    new SerfCommand.Query(
                            request.name(),
                            request.payload(),
                            Objects.requireNonNullElse(request.filterNodes(), List.of()),
                            Objects.requireNonNullElse(request.filterTags(), Map.of()),
                            request.requestAck(),
                            request.relayFactor(),
                            Math.max(0, request.timeoutNanos())),
                    listener);
        } catch (UserError e) {
            queries.remove(seq);
            throw e;
        }
    }

    /** Stops the stream or monitor with this sequence number, if any. */
    void stop(long seq) {
        if (monitor != null && monitor == seq) monitor = null;
        Runnable end = streams.remove(seq);
        if (end != null) end.run();
    }

    /** Stops all streams after the client has disconnected. */
    void close() {
        streams.values().forEach(Runnable::run);
        queries.values().forEach(Worker::stop);
    }
}
