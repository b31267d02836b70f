package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.CassandraEvent.Down.Cause;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Evidence;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.core.Address;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The latest state and liveness of every endpoint. */
final class EndpointTable {
    private static final int MAX_ENDPOINTS = Gossip.MAX_ENDPOINTS;
    private static final long MAX_TOTAL_CHARS = 64 << 20; // characters; a node with 256 tokens has 6,000
    private static final int MAX_REMOVED = 1_000;
    private static final long YEAR_SECONDS = 365 * 24 * 3_600L;
    private static final long HEARTBEAT_TIMEOUT_NANOS = 10_000_000_000L;

    private final double phiThreshold;
    private final boolean trustsHeartbeats;
    private final Consumer<CassandraEvent> events;
    private final Map<Address, EndpointEntry> entries = new TreeMap<>();
    private final Map<Address, Integer> removedGenerations = new LinkedHashMap<>(); // last generation of each
    private long totalChars; // total length of all values
    private long nowNanos;
    private long epochMillis;

    /**
     * Creates an empty table.
     *
     * @param trustsHeartbeats whether an advancing heartbeat is enough to mark a node up; Cassandra also requires an
     *     echo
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

    Collection<EndpointEntry> all() {
        return entries.values();
    }

    @Nullable
    EndpointEntry get(Address endpoint) {
        return entries.get(endpoint);
    }

    private Evidence evidence(Address from, String reason) {
        return new Evidence(from, epochMillis, reason);
    }

    /** Merges the newer parts of {@code states}. Returns the number rejected as implausible or over a limit. */
    int apply(Map<Address, EndpointState> states, Address from) {
        return apply(states, from, false);
    }

    /**
     * Merges the newer parts of {@code states}.
     *
     * @param isBaseline whether a higher heartbeat may be an old one that the nodes asked so far have missed, and so is
     *     no sign of life
     */
    int apply(Map<Address, EndpointState> states, Address from, boolean isBaseline) {
        int rejected = 0;
        for (Map.Entry<Address, EndpointState> entry : states.entrySet()) {
            EndpointEntry endpointEntry = entries.get(entry.getKey());
            if (entry.getValue().generation() > epochMillis / 1_000 + YEAR_SECONDS
                    || totalChars + entry.getValue().length() > MAX_TOTAL_CHARS) rejected++;
            else if (endpointEntry != null) update(endpointEntry, entry.getValue(), from, isBaseline);
            else if (entries.size() < MAX_ENDPOINTS) add(entry.getKey(), withImpliedShutdown(entry.getValue()), from);
            else rejected++;
        }
        return rejected;
    }

    private void add(Address address, EndpointState state, Address from) {
        EndpointEntry endpointEntry =
                new EndpointEntry(address, state, evidence(from, "listed in the response from " + from), nowNanos);
        entries.put(address, endpointEntry);
        totalChars += state.length();
        Integer removedGeneration = removedGenerations.remove(address);
        if (removedGeneration != null && removedGeneration == state.generation())
            events.accept(new CassandraEvent.Reappeared(
                    address, evidence(from, from + " still lists it, with the old generation")));
        else events.accept(new CassandraEvent.Discovered(address, endpointEntry.evidence));
        if (state.generation() != 0) endpointEntry.detector.report(nowNanos);
        applyStatus(endpointEntry, from);
    }

    @SuppressWarnings("ReferenceEquality") // merge returns the same object if nothing is newer
    private void update(EndpointEntry endpointEntry, EndpointState received, Address from, boolean isBaseline) {
        EndpointState before = endpointEntry.state;
        EndpointState after = before.merge(received);
        if (after == before) return;
        after = withImpliedShutdown(after);
        endpointEntry.state = after;
        totalChars += after.length() - before.length();
        boolean restarted = after.generation() > before.generation();
        if (restarted && endpointEntry.liveness == Liveness.DOWN && endpointEntry.mayBeUp())
            endpointEntry.liveness = Liveness.UNKNOWN; // it was the previous run that went down
        if (restarted && before.generation() != 0) {
            if (endpointEntry.liveness != Liveness.UP) endpointEntry.detector = new PhiAccrual();
            // Removing a node also bumps its generation, so that the removal wins; that is not a restart.
            if (!after.isDead())
                events.accept(new CassandraEvent.Restarted(
                        endpointEntry.address,
                        evidence(
                                from,
                                "its generation rose from " + before.generation() + " to " + after.generation())));
        }
        boolean heartbeatAdvanced = restarted || !isBaseline && received.heartbeat() > before.maxVersion();
        if (heartbeatAdvanced) {
            endpointEntry.detector.report(nowNanos);
            endpointEntry.lastHeartbeatNanos = nowNanos;
        }
        publishChanges(endpointEntry.address, before, after, from);
        applyStatus(endpointEntry, from);
        if (heartbeatAdvanced && !restarted) {
            endpointEntry.heartbeatAdvanced = true;
            if (trustsHeartbeats)
                markUp(
                        endpointEntry,
                        from,
                        "its heartbeat advanced from " + before.heartbeat() + " to " + after.heartbeat());
        }
    }

    private void publishChanges(Address address, EndpointState before, EndpointState after, Address from) {
        for (Map.Entry<Integer, VersionedValue> entry : after.values().entrySet()) {
            int number = entry.getKey();
            if (isLegacyDuplicate(number, after)) continue;
            VersionedValue old = before.values().get(number);
            String oldValue = old == null ? "" : old.value();
            String newValue = entry.getValue().value();
            if (number == ApplicationState.TOKENS.ordinal()) {
                List<?> tokens = after.tokens();
                List<?> previous = before.tokens();
                if (new HashSet<>(tokens).equals(new HashSet<>(previous))) continue; // token order is not significant
                newValue = tokens.size() + " tokens";
                oldValue = previous.isEmpty() ? "" : previous.size() + " tokens";
            } else if (oldValue.equals(newValue)) continue;
            String name = number == ApplicationState.STATUS_WITH_PORT.ordinal()
                    ? ApplicationState.STATUS.name()
                    : ApplicationState.name(number);
            events.accept(new CassandraEvent.Changed(
                    address,
                    name,
                    oldValue,
                    newValue,
                    evidence(
                            from,
                            from + " has it as version " + entry.getValue().version())));
        }
    }

    /** Returns whether the state is the legacy duplicate of a state that includes the port. */
    private static boolean isLegacyDuplicate(int number, EndpointState state) {
        return number == ApplicationState.STATUS.ordinal()
                        && state.values().containsKey(ApplicationState.STATUS_WITH_PORT.ordinal())
                || number == ApplicationState.RPC_ADDRESS.ordinal()
                || number == ApplicationState.INTERNAL_IP.ordinal();
    }

    private void applyStatus(EndpointEntry endpointEntry, Address from) {
        if (endpointEntry.mayBeUp()) return;
        EndpointState state = endpointEntry.state;
        markDown(
                endpointEntry,
                state.hasLeft() ? Cause.LEFT : state.isShutDown() ? Cause.SHUT_DOWN : Cause.FAILED,
                from,
                state.generation() == 0
                        ? "it is only a saved endpoint: no node has heard from it since starting"
                        : "its status is " + state.statusName());
    }

    /** Records a direct response from the node. */
    void onResponse(Address endpoint) {
        EndpointEntry endpointEntry = entries.get(endpoint);
        if (endpointEntry == null) return;
        endpointEntry.detector.touch(nowNanos);
        markUp(endpointEntry, endpoint, "it responded");
    }

    private void markUp(EndpointEntry endpointEntry, Address from, String reason) {
        if (endpointEntry.liveness == Liveness.UP || !endpointEntry.mayBeUp()) return;
        endpointEntry.liveness = Liveness.UP;
        endpointEntry.evidence = evidence(from, reason);
        events.accept(new CassandraEvent.Up(endpointEntry.address, endpointEntry.evidence));
    }

    private void markDown(EndpointEntry endpointEntry, Cause cause, Address from, String reason) {
        if (endpointEntry.liveness == Liveness.DOWN && endpointEntry.downCause == cause) return;
        endpointEntry.downCause = cause;
        endpointEntry.liveness = Liveness.DOWN;
        endpointEntry.evidence = evidence(from, reason);
        events.accept(new CassandraEvent.Down(endpointEntry.address, cause, endpointEntry.evidence));
    }

    /**
     * Marks a silent node as down if the failure detector convicts it.
     *
     * @param unreachable whether the observer's own connection attempts have failed
     */
    void interpret(EndpointEntry endpointEntry, Address self, boolean unreachable) {
        if (endpointEntry.liveness == Liveness.DOWN) return;
        double phi = endpointEntry.detector.phi(nowNanos);
        double seconds = endpointEntry.detector.silentNanos(nowNanos) / 1e9;
        boolean neverAdvanced =
                !endpointEntry.heartbeatAdvanced && nowNanos - endpointEntry.sinceNanos >= HEARTBEAT_TIMEOUT_NANOS;
        if (phi > phiThreshold)
            markDown(
                    endpointEntry,
                    Cause.FAILED,
                    self,
                    String.format(
                            Locale.ROOT, "no node has had a newer heartbeat for %.1f s: phi is %.1f", seconds, phi));
        else if (unreachable && neverAdvanced && endpointEntry.liveness == Liveness.UNKNOWN)
            markDown(endpointEntry, Cause.FAILED, self, "its heartbeat is not advancing and connections to it fail");
    }

    void remove(EndpointEntry endpointEntry, Evidence evidence) {
        entries.remove(endpointEntry.address);
        totalChars -= endpointEntry.state.length();
        if (removedGenerations.size() == MAX_REMOVED)
            removedGenerations.remove(removedGenerations.keySet().iterator().next());
        removedGenerations.put(endpointEntry.address, endpointEntry.state.generation());
        events.accept(new CassandraEvent.Removed(endpointEntry.address, evidence));
    }

    /**
     * Returns the state with the status {@code shutdown} if its heartbeat says so. A node that is told of a shutdown sets
     * the heartbeat to the highest version ({@code Gossiper.markAsShutdown}). With messaging version 12 it numbers the
     * new status from its own counter, which may be so low that the status never spreads.
     */
    static EndpointState withImpliedShutdown(EndpointState state) {
        if (state.heartbeat() != Integer.MAX_VALUE || state.isDead()) return state;
        SortedMap<Integer, VersionedValue> values = new TreeMap<>(state.values());
        values.put(
                ApplicationState.STATUS_WITH_PORT.ordinal(),
                new VersionedValue("shutdown,true", state.statusVersion()));
        values.computeIfPresent(
                ApplicationState.RPC_READY.ordinal(), (key, ready) -> new VersionedValue("false", ready.version()));
        return new EndpointState(state.generation(), state.heartbeat(), values);
    }
}
