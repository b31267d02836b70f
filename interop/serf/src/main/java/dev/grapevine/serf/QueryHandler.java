package dev.grapevine.serf;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.wire.QueryFilter;
import dev.grapevine.serf.wire.Re2;
import dev.grapevine.serf.wire.SerfMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives queries, and sends and relays their responses. Source: hashicorp/serf, serf/query.go and
 * serf/serf.go, Query, handleQuery.
 */
final class QueryHandler {
    private static final String RESPONSE_FAILED = "failed to respond to key query: ";

    /** Limit on received queries that are waiting for a response. */
    private static final int MAX_INBOUND = 4096;

    private static final long MAX_TIMEOUT_NANOS = 24L * 3600 * 1_000_000_000L;

    /** Receives the acks and responses to a query sent by this node. */
    interface Listener {
        default void onAck(QueryKey key, String from) {}

        void onResponse(QueryKey key, String from, @Nullable Bytes payload);

        void onDone(QueryKey key);
    }

    private record OutboundQuery(Bytes message, Listener listener, Set<String> acks, Set<String> responses) {}

    private final SerfContext context;
    private final Map<QueryKey, OutboundQuery> outbound = new LinkedHashMap<>();
    private final Map<QueryKey, SerfMessage.Query> inbound = new LinkedHashMap<>();
    private final Set<QueryKey> responded = new LinkedHashSet<>();
    private final EventWindow<Long> window;
    private final Map<String, Re2> expressions = new LinkedHashMap<>();
    private final long minTime;

    QueryHandler(SerfContext context) {
        this.context = context;
        this.window = new EventWindow<>(problem -> context.warn("the query buffer " + problem));
        long snapshotTime = context.settings.snapshot.queryClock();
        this.minTime = snapshotTime == 0 ? 0 : snapshotTime + 1;
    }

    /** Returns the default query timeout for the current cluster size. */
    long defaultTimeoutNanos() {
        int live = context.nodes.liveCount();
        return context.settings.timings.gossipNanos() * 16 * (long) Math.ceil(Math.log10(live + 1.0));
    }

    /** Sends a query and returns null, or returns an error. {@code onStarted} receives the key before any response. */
    @Nullable
    CommandRejectedException send(SerfCommand.Query query, Listener listener, Consumer<QueryKey> onStarted) {
        if (context.settings.protocol < 4)
            return new CommandRejectedException(RejectionReason.UNSUPPORTED, "Feature not supported");
        long timeout = query.timeoutNanos() > 0 ? query.timeoutNanos() : defaultTimeoutNanos();
        long id = query.id() > 0 ? query.id() : context.random.nextInt(Integer.MAX_VALUE);
        SerfMessage.Query message = message(context.settings, query, context.queryClock.time(), id, timeout);
        Bytes encoded = message.encode();
        int limit = context.settings.querySizeLimit;
        if (encoded.size() > limit)
            return new CommandRejectedException(
                    RejectionReason.TOO_LARGE, "query exceeds limit of " + limit + " bytes");
        QueryKey key = new QueryKey(message.lTime(), message.id());
        outbound.put(key, new OutboundQuery(encoded, listener, new LinkedHashSet<>(), new LinkedHashSet<>()));
        context.timers.set(new Timer.QueryEnd(key), context.now() + timeout);
        onStarted.accept(key);
        receive(message);
        context.queryQueue.add(encoded, null, null);
        return null;
    }

    static SerfMessage.Query message(
            SerfSettings settings, SerfCommand.Query query, long lTime, long id, long timeoutNanos) {
        List<Bytes> filters = new ArrayList<>();
        if (!query.filterNodes().isEmpty()) filters.add(new QueryFilter.Nodes(query.filterNodes()).encode());
        query.filterTags().forEach((tag, expr) -> filters.add(new QueryFilter.Tag(tag, expr).encode()));
        return new SerfMessage.Query(
                lTime,
                id,
                settings.address.ip(),
                settings.address.port(),
                settings.name,
                filters.isEmpty() ? null : filters,
                query.requestAck() ? SerfMessage.QUERY_FLAG_ACK : 0,
                query.relayFactor(),
                timeoutNanos,
                query.name(),
                query.payload());
    }

    void onTimeout(QueryKey key) {
        OutboundQuery query = outbound.remove(key);
        if (query != null) query.listener.onDone(key);
    }

    /** Resends the query directly to each member that has not responded, since gossip occasionally misses one. */
    void resend(QueryKey key) {
        OutboundQuery query = outbound.get(key);
        if (query == null) return;
        for (MemberTable.Entry entry : context.members.alivePeers().toList())
            if (!query.responses.contains(entry.name)) context.outbox.sendUser(entry.address.address(), query.message);
    }

    /** Stops collecting responses. */
    void cancel(QueryKey key) {
        outbound.remove(key);
        context.timers.cancel(new Timer.QueryResend(key));
        context.timers.cancel(new Timer.QueryEnd(key));
    }

    /** Handles a query and returns whether to rebroadcast it. */
    boolean receive(SerfMessage.Query query) {
        if (!LamportClock.isValid(query.lTime())) return false;
        context.queryClock.witness(query.lTime());
        if (query.lTime() < minTime) return false;
        if (!window.add(query.lTime(), context.queryClock.time(), query.id(), Long.BYTES)) return false;
        boolean rebroadcast = (query.flags() & SerfMessage.QUERY_FLAG_NO_BROADCAST) == 0
                && !window.isFlooded(query.lTime(), context.members.size());
        if (!matchesFilters(query.filters())) return rebroadcast;
        context.snapshotter.onQuery(query.lTime());
        if ((query.flags() & SerfMessage.QUERY_FLAG_ACK) != 0)
            reply(
                    query,
                    new SerfMessage.QueryResponse(
                            query.lTime(), query.id(), context.settings.name, SerfMessage.RESPONSE_FLAG_ACK, null));
        long timeout = Math.max(0, Math.min(query.timeoutNanos(), MAX_TIMEOUT_NANOS));
        QueryKey key = new QueryKey(query.lTime(), query.id());
        inbound.put(key, query);
        if (inbound.size() > MAX_INBOUND) {
            QueryKey oldest = inbound.keySet().iterator().next();
            inbound.remove(oldest);
            context.timers.cancel(new Timer.ResponseDeadline(oldest));
        }
        context.timers.set(new Timer.ResponseDeadline(key), context.now() + timeout);
        if (query.name().startsWith("_serf_")) handleInternal(key, query);
        else
            context.publish(new SerfEvent.QueryReceived(
                    key, query.name(), query.payload(), query.sourceNode(), context.now() + timeout));
        return rebroadcast;
    }

    private void handleInternal(QueryKey key, SerfMessage.Query query) {
        switch (query.name()) {
            case "_serf_ping" -> {} // only needs the ack
            case NameConflictResolver.QUERY -> {
                Bytes vote = context.conflicts.vote(query);
                if (vote != null) respond(key, vote);
            }
            case KeyManager.INSTALL, KeyManager.USE, KeyManager.REMOVE, KeyManager.LIST ->
                context.keyManager.handle(query.name(), query);
            default -> context.warn("Unhandled internal query '" + query.name() + "'");
        }
    }

    void onResponseDeadline(QueryKey key) {
        inbound.remove(key);
    }

    private boolean matchesFilters(@Nullable List<Bytes> filters) {
        if (filters == null) return true;
        for (Bytes filter : filters) {
            try {
                boolean matches = switch (QueryFilter.decode(filter)) {
                    case QueryFilter.Nodes(List<String> names) -> names.contains(context.settings.name);
                    case QueryFilter.Tag(String tag, String expr) ->
                        expression(expr).find(localTags().getOrDefault(tag, ""));
                };
                if (!matches) return false;
            } catch (MalformedMessageException | IllegalArgumentException e) {
                return false;
            }
        }
        return true;
    }

    private Map<String, String> localTags() {
        MemberTable.Entry self = context.members.get(context.settings.name);
        return self == null ? context.settings.tags : self.tags;
    }

    private Re2 expression(String expr) {
        if (expressions.size() > 64) expressions.clear();
        return expressions.computeIfAbsent(expr, Re2::new);
    }

    /** Responds to a query, at most once. Returns null on success, otherwise the error. */
    @Nullable
    CommandRejectedException respond(QueryKey key, @Nullable Bytes payload) {
        var response = new SerfMessage.QueryResponse(key.lTime(), key.id(), context.settings.name, 0, payload);
        int limit = context.settings.queryResponseSizeLimit;
        if (response.encode().size() > limit)
            return new CommandRejectedException(
                    RejectionReason.TOO_LARGE, RESPONSE_FAILED + "response exceeds limit of " + limit + " bytes");
        SerfMessage.Query query = inbound.get(key);
        if (query == null)
            return responded.contains(key)
                    ? new CommandRejectedException(RejectionReason.CONFLICT, RESPONSE_FAILED + "response already sent")
                    : new CommandRejectedException(
                            RejectionReason.EXPIRED, RESPONSE_FAILED + "response is past the deadline");
        inbound.remove(key);
        context.timers.cancel(new Timer.ResponseDeadline(key));
        responded.add(key);
        if (responded.size() > MAX_INBOUND)
            responded.remove(responded.iterator().next());
        reply(query, response);
        return null;
    }

    private void reply(SerfMessage.Query query, SerfMessage.QueryResponse response) {
        NodeAddress to = NodeAddress.of(query.addr(), query.port());
        if (to == null) return;
        Bytes encoded = response.encode();
        context.outbox.sendUser(to.address(), encoded);
        if (query.relayFactor() == 0 || context.members.size() < query.relayFactor() + 1) return;
        Bytes relayed = new SerfMessage.Relay(
                        new SerfMessage.RelayHeader(
                                new SerfMessage.UdpAddress(query.addr(), query.port(), ""), query.sourceNode()),
                        encoded)
                .encode();
        if (relayed.size() > context.settings.queryResponseSizeLimit) return;
        List<Node> relays = context.nodes.sample(
                query.relayFactor(),
                node -> context.members.isAlivePeer(node.name) && node.versions.protocolMax() >= 5);
        for (Node relay : relays) context.outbox.sendUser(relay.address.address(), relayed);
    }

    void onResponse(SerfMessage.QueryResponse response) {
        QueryKey key = new QueryKey(response.lTime(), response.id());
        OutboundQuery query = outbound.get(key);
        if (query == null) return;
        boolean ack = (response.flags() & SerfMessage.RESPONSE_FLAG_ACK) != 0;
        Set<String> from = ack ? query.acks : query.responses;
        // Drop duplicates, and bound the set in case of forged responses.
        if (from.size() >= 2 * context.members.size() + 64 || !from.add(response.from())) return;
        if (ack) query.listener.onAck(key, response.from());
        else query.listener.onResponse(key, response.from(), response.payload());
    }

    /** Forwards a relayed query response. Relay messages with any other content are dropped. */
    void onRelay(SerfMessage.Relay relay) {
        SerfMessage.UdpAddress target = relay.header().destAddr();
        if (target.port() < 1 || target.port() > 0xFFFF) return;
        NodeAddress to = NodeAddress.of(target.ip(), (int) target.port());
        if (to == null || !SerfMessage.hasType(SerfMessage.QueryResponse.class, relay.message())) return;
        context.outbox.sendUser(to.address(), relay.message());
    }
}
