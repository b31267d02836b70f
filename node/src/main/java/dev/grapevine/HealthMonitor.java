package dev.grapevine;

import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.core.Event;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.RuntimeEvent;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.StalenessTracker;
import dev.grapevine.state.StateEvent;
import dev.grapevine.swim.Membership;
import dev.grapevine.transport.PathChanged;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.engine.PeerRefused;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies what a node's health depends on out of its machine, so that other threads can read it without waiting for the
 * event loop. Staleness is computed from the reader's clock, so it grows while the loop is stuck too.
 */
final class HealthMonitor {
    private static final long SET_ASIDE_REPORT_NANOS = 600_000_000_000L;

    private final NodeMachine machine;
    private final StalenessTracker staleness;
    private final long laggingAfterNanos;
    private final Supplier<@Nullable String> unresolvedName;
    private final @Nullable TlsWatcher tls;
    private boolean isSilent; // these two are used only on the event loop
    private boolean havePathsChanged;
    private volatile Supplier<String> providerProblems = () -> "";
    private volatile String refusal = ""; // the last on a connection that this node opened, since it last gained a peer
    private volatile Supplier<List<Reason>> ringReasons = List::of;
    private volatile long currentAsOfNanos;
    private volatile StateEvent.@Nullable SetAside setAside;
    private volatile @Nullable Member conflicting;
    private volatile @Nullable Reason disconnected;
    private volatile List<PathStatus> degradedPaths = List.of();

    /** @param unresolvedName supplies the advertised name while it has no address; thread-safe */
    HealthMonitor(NodeMachine machine, Supplier<@Nullable String> unresolvedName, @Nullable TlsWatcher tls) {
        this.tls = tls;
        this.machine = machine;
        this.staleness = machine.staleness();
        this.laggingAfterNanos = staleness.laggingAfterNanos();
        this.unresolvedName = unresolvedName;
    }

    /** Sets the source of what is wrong with the seed providers; it must be thread-safe, and empty if nothing is. */
    void explainNotJoined(Supplier<String> providerProblems) {
        this.providerProblems = providerProblems;
    }

    /** Sets the source of what is wrong with the rings; it must be thread-safe. */
    void watchRings(Supplier<List<Reason>> ringReasons) {
        this.ringReasons = ringReasons;
    }

    void onEvent(Event event) {
        switch (event) {
            case MembershipEvent.Isolated isolated -> isSilent = true;
            case MembershipEvent.Rejoined rejoined -> isSilent = false;
            case MembershipEvent.MemberChanged change -> {
                havePathsChanged |= !degradedPaths.isEmpty();
                if (change.member().status() == Status.ALIVE) refusal = "";
            }
            case PeerRefused refused when refused.isDialed() -> refusal = refused.message();
            case RuntimeEvent.TlsFailed failed when failed.isDialed() -> refusal = failed.message();
            case StateEvent.SetAside dropped -> setAside = dropped;
            case PathChanged change -> havePathsChanged = true;
            default -> {}
        }
    }

    /** Called on the event loop after every input. */
    @SuppressWarnings("ReferenceEquality") // only saves volatile writes
    void afterInput() {
        Membership membership = machine.membership();
        Member holder = membership.conflictingMember();
        Reason reason = holder == null ? disconnected(membership) : null;
        long asOfNanos = staleness.currentAsOfNanos();
        if (holder != conflicting) conflicting = holder;
        if (reason != disconnected) disconnected = reason;
        if (asOfNanos != currentAsOfNanos) currentAsOfNanos = asOfNanos;
        if (havePathsChanged) degradedPaths = List.copyOf(machine.degradedPaths());
        havePathsChanged = false;
    }

    private @Nullable Reason disconnected(Membership membership) {
        String blocker = membership.coldStartBlocker();
        if (!blocker.isEmpty() && machine.lacksInSyncPeer()) return HealthReasons.noColdStart(blocker);
        if (membership.isQuarantined()) return HealthReasons.QUARANTINED;
        if (membership.liveMembers() > 1) return isSilent ? HealthReasons.ISOLATED : null;
        if (membership.isJoining()) return HealthReasons.NOT_JOINED;
        return staleness.hasLostAllPeers() ? HealthReasons.ISOLATED : null;
    }

    /** Returns whether another member has this node's name. Thread-safe. */
    boolean hasNameConflict() {
        return conflicting != null;
    }

    /** Returns what this node's certificate says; null without TLS. Thread-safe. */
    @Nullable
    PeerIdentity identity() {
        return tls == null ? null : tls.identity();
    }

    /** Returns the same list until a path changes. */
    List<PathStatus> degradedPaths() {
        return degradedPaths;
    }

    /** Returns the health at the machine's time {@code nowNanos}. Thread-safe. */
    NodeHealth health(long nowNanos, boolean isClosed) {
        long stalenessNanos = Math.max(0, nowNanos - currentAsOfNanos);
        List<Reason> reasons = new ArrayList<>();
        if (isClosed) return new NodeHealth(List.of(HealthReasons.CLOSED), Duration.ofNanos(stalenessNanos));
        Member holder = conflicting;
        if (holder != null) reasons.add(HealthReasons.nameConflict(holder));
        Reason reason = disconnected;
        if (HealthReasons.NOT_JOINED.equals(reason)) reason = HealthReasons.notJoined(providerProblems.get());
        String refused = refusal;
        if (reason != null) reasons.add(refused.isEmpty() ? reason : new Reason(reason.kind(), List.of(), refused));
        if (tls != null) reasons.addAll(tls.reasons());
        if (stalenessNanos >= laggingAfterNanos) reasons.add(HealthReasons.lagging(stalenessNanos));
        reasons.addAll(ringReasons.get());
        StateEvent.SetAside dropped = setAside;
        if (dropped != null && nowNanos - dropped.atNanos() < SET_ASIDE_REPORT_NANOS)
            reasons.add(HealthReasons.setAside(dropped));
        reasons.addAll(HealthReasons.of(machine.state().quotas()));
        String name = unresolvedName.get();
        if (name != null) reasons.add(HealthReasons.unresolved(name));
        List<PathStatus> paths = degradedPaths;
        if (!paths.isEmpty()) reasons.addAll(HealthReasons.of(paths));
        return new NodeHealth(reasons, Duration.ofNanos(stalenessNanos));
    }
}
