package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.ApplicationState;
import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.VersionedValue;
import dev.grapevine.core.Address;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The newest state of every node, and whether it is up. */
final class EndpointTable {
    private static final int MOST = Gossip.MOST_ENDPOINTS;
    private static final long MOST_TEXT = 64 << 20; // characters; a node with 256 tokens has 6,000
    private static final int MOST_FORGOTTEN = 1_000;
    private static final long YEAR_SECONDS = 365 * 24 * 3_600L;
    private static final long STILL_NANOS = 10_000_000_000L;

    private final double phiThreshold;
    private final boolean trustsHeartbeats;
    private final Consumer<CassandraEvent> events;
    private final Map<Address, Known> all = new TreeMap<>();
    private final Map<Address, Integer> forgotten = new LinkedHashMap<>(); // their last generations
    private long text; // characters of all values
    private long nowNanos;
    private long epochMillis;

    /**
     * @param trustsHeartbeats whether a node is up as soon as its heartbeat moves. Cassandra's nodes also want an answer
     */
    EndpointTable(double phiThreshold, boolean trustsHeartbeats, Consumer<CassandraEvent> events) {
        this.phiThreshold = phiThreshold;
        this.trustsHeartbeats = trustsHeartbeats;
        this.events = events;
    }

    void begin(long nowNanos, long epochMillis) {
        this.nowNanos = nowNanos;
        this.epochMillis = epochMillis;
    }

    Collection<Known> all() {
        return all.values();
    }

    @Nullable
    Known get(Address endpoint) {
        return all.get(endpoint);
    }

    private Evidence evidence(Address from, String fact) {
        return new Evidence(from, epochMillis, fact);
    }

    /** Takes over what is newer in {@code states}. Returns how many were refused as impossible. */
    int apply(Map<Address, EndpointState> states, Address from) {
        int refused = 0;
        for (Map.Entry<Address, EndpointState> each : states.entrySet()) {
            Known known = all.get(each.getKey());
            if (each.getValue().generation() > epochMillis / 1_000 + YEAR_SECONDS
                    || text + each.getValue().length() > MOST_TEXT) refused++;
            else if (known != null) update(known, each.getValue(), from);
            else if (all.size() < MOST) add(each.getKey(), each.getValue(), from);
            else refused++;
        }
        return refused;
    }

    private void add(Address address, EndpointState state, Address from) {
        Known known = new Known(address, state, evidence(from, "it is in the answer of " + from), nowNanos);
        all.put(address, known);
        text += state.length();
        Integer earlier = forgotten.remove(address);
        if (earlier != null && earlier == state.generation())
            events.accept(new CassandraEvent.Returned(
                    address, evidence(from, from + " still knew it, with the generation of before")));
        else events.accept(new CassandraEvent.Seen(address, known.evidence));
        if (state.generation() != 0) known.arrivals.report(nowNanos);
        followStatus(known, from);
    }

    @SuppressWarnings("ReferenceEquality") // merge returns the same object if nothing is newer
    private void update(Known known, EndpointState news, Address from) {
        EndpointState before = known.state;
        EndpointState after = before.merge(news);
        if (after == before) return;
        known.state = after;
        text += after.length() - before.length();
        boolean restarted = after.generation() > before.generation();
        if (restarted && before.generation() != 0) {
            if (known.liveness != Liveness.UP) known.arrivals = new PhiAccrual();
            // Nodes that remove another one raise its generation, so that everybody believes them.
            if (!Endpoint.isDead(after))
                events.accept(new CassandraEvent.Restarted(
                        known.address,
                        evidence(
                                from,
                                "its generation rose from " + before.generation() + " to " + after.generation())));
        }
        boolean heard = restarted || news.heartbeat() > before.maxVersion();
        if (heard) {
            known.arrivals.report(nowNanos);
            known.movedNanos = nowNanos;
        }
        publishChanges(known.address, before, after, from);
        followStatus(known, from);
        if (heard && !restarted) {
            known.hasMoved = true;
            if (trustsHeartbeats)
                up(known, from, "its heartbeat moved from " + before.heartbeat() + " to " + after.heartbeat());
        }
    }

    private void publishChanges(Address address, EndpointState before, EndpointState after, Address from) {
        for (Map.Entry<Integer, VersionedValue> each : after.values().entrySet()) {
            int number = each.getKey();
            if (isTwin(number, after)) continue;
            VersionedValue old = before.values().get(number);
            String earlier = old == null ? "" : old.value();
            String later = each.getValue().value();
            if (number == ApplicationState.TOKENS.ordinal()) {
                List<?> tokens = Partitioner.tokens(later);
                List<?> previous = Partitioner.tokens(earlier);
                if (new HashSet<>(tokens).equals(new HashSet<>(previous))) continue; // their order has no meaning
                later = tokens.size() + " tokens";
                earlier = previous.isEmpty() ? "" : previous.size() + " tokens";
            } else if (earlier.equals(later)) continue;
            String name = number == ApplicationState.STATUS_WITH_PORT.ordinal()
                    ? ApplicationState.STATUS.name()
                    : ApplicationState.name(number);
            events.accept(new CassandraEvent.Changed(
                    address,
                    name,
                    earlier,
                    later,
                    evidence(
                            from, from + " has it as version " + each.getValue().version())));
        }
    }

    /** Whether the value only repeats another one without its port. */
    private static boolean isTwin(int number, EndpointState state) {
        return number == ApplicationState.STATUS.ordinal()
                        && state.values().containsKey(ApplicationState.STATUS_WITH_PORT.ordinal())
                || number == ApplicationState.RPC_ADDRESS.ordinal()
                || number == ApplicationState.INTERNAL_IP.ordinal();
    }

    private void followStatus(Known known, Address from) {
        if (known.mayBeUp()) return;
        down(
                known,
                from,
                known.state.generation() == 0
                        ? "nodes have it on record, and none has heard of it since they started"
                        : "its status is " + Endpoint.status(known.state));
    }

    /** The node itself has answered. */
    void answered(Address endpoint) {
        Known known = all.get(endpoint);
        if (known == null) return;
        known.arrivals.touch(nowNanos);
        up(known, endpoint, "it answered");
    }

    private void up(Known known, Address from, String fact) {
        if (known.liveness == Liveness.UP || !known.mayBeUp()) return;
        known.liveness = Liveness.UP;
        known.evidence = evidence(from, fact);
        events.accept(new CassandraEvent.Up(known.address, known.evidence));
    }

    private void down(Known known, Address from, String fact) {
        if (known.liveness == Liveness.DOWN) return;
        known.liveness = Liveness.DOWN;
        known.evidence = evidence(from, fact);
        events.accept(new CassandraEvent.Down(known.address, known.evidence));
    }

    /**
     * Decides whether a silent node is down.
     *
     * @param cannotBeReached whether the observer itself has tried to connect to the node, in vain
     */
    void judge(Known known, Address self, boolean cannotBeReached) {
        if (known.liveness == Liveness.DOWN) return;
        double phi = known.arrivals.phi(nowNanos);
        double seconds = known.arrivals.silentNanos(nowNanos) / 1e9;
        boolean neverMoved = !known.hasMoved && nowNanos - known.sinceNanos >= STILL_NANOS;
        if (phi > phiThreshold)
            down(
                    known,
                    self,
                    String.format(
                            Locale.ROOT, "no node has had a newer heartbeat for %.1f s: phi is %.1f", seconds, phi));
        else if (cannotBeReached && neverMoved && known.liveness == Liveness.UNKNOWN)
            down(known, self, "its heartbeat does not move, and no connection can be opened to it");
    }

    void forget(Known known, Evidence evidence) {
        all.remove(known.address);
        text -= known.state.length();
        if (forgotten.size() == MOST_FORGOTTEN)
            forgotten.remove(forgotten.keySet().iterator().next());
        forgotten.put(known.address, known.state.generation());
        events.accept(new CassandraEvent.Forgotten(known.address, evidence));
    }
}
