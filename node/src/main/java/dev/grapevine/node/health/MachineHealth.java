package dev.grapevine.node.health;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.RuntimeEvent;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.StalenessTracker;
import dev.grapevine.state.StateEvent;
import dev.grapevine.swim.Membership;
import dev.grapevine.swim.ProbeTotals;
import dev.grapevine.topic.TopicEvent;
import dev.grapevine.transport.PathChanged;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.engine.KeyMismatch;
import dev.grapevine.transport.engine.PeerRefused;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies what a node's health depends on out of its machine, so that other threads can read it without waiting for the
 * event loop. Staleness is computed from the reader's clock, so it grows while the loop is stuck too.
 */
public final class MachineHealth {
    private static final long REFUSAL_NANOS = 60_000_000_000L; // the time within which a report must end

    private record Refused(NodeHealth.Kind kind, String message, long untilNanos) {}

    /** A member list without a quorum. It changes with every failure, so only a reader puts it into words. */
    private static final class Minority {
        private final int live;
        private final List<Member> members;
        private @Nullable Reason reason;

        Minority(int live, List<Member> members) {
            this.live = live;
            this.members = members;
        }

        synchronized Reason reason() {
            if (reason == null)
                reason = HealthReasons.noQuorum(
                        live,
                        members.stream()
                                .filter(member -> member.status() == Status.FAILED)
                                .map(Member::name)
                                .sorted()
                                .toList());
            return reason;
        }
    }

    final RecentFaults losses = new RecentFaults();

    private final SequencedMap<Address, Refused> refusals = new LinkedHashMap<>(); // oldest first; event loop only
    private final NodeMachine machine;
    private final StalenessTracker staleness;
    private final long laggingAfterNanos;
    private final Supplier<@Nullable String> unresolvedName;

    private boolean havePathsChanged; // these two are used only on the event loop
    private long quorumVersion;
    private volatile Supplier<String> providerProblems = () -> "";
    private volatile String refusal = ""; // the last on a connection that this node opened, since it last gained a peer
    private volatile Member self;
    private volatile boolean hasSynced;
    private volatile ProbeTotals probes = ProbeTotals.NONE;
    private volatile long currentAsOfNanos;
    private volatile long unresponsiveSinceNanos = Long.MAX_VALUE;
    private volatile @Nullable Minority minority;
    private volatile @Nullable Member conflicting;
    private volatile @Nullable Reason disconnected;
    private volatile List<PathStatus> blockedPaths = List.of();
    private volatile List<Reason> refusedPaths = List.of();

    /** @param unresolvedName supplies the advertised name while it has no address; thread-safe */
    public MachineHealth(NodeMachine machine, Supplier<@Nullable String> unresolvedName) {
        this.self = machine.membership().self();
        this.machine = machine;
        this.staleness = machine.staleness();
        this.laggingAfterNanos = staleness.laggingAfterNanos();
        this.unresolvedName = unresolvedName;
    }

    /** Sets the source of what is wrong with the seed providers; it must be thread-safe, and empty if nothing is. */
    public void explainNotJoined(Supplier<String> providerProblems) {
        this.providerProblems = providerProblems;
    }

    public void onEvent(Event event) {
        switch (event) {
            case MembershipEvent.MemberChanged change -> {
                havePathsChanged |= !blockedPaths.isEmpty() || !refusals.isEmpty();
                if (change.member().status() == Status.ALIVE) refusal = "";
                // The refusal came from an earlier process, or from this one before it was let in.
                if (change.kind() == MembershipEvent.Kind.RESTARTED || change.kind() == MembershipEvent.Kind.RETURNED)
                    refusals.remove(change.member().address());
            }
            case PeerRefused refused
            when refused.isDialed() ->
                onRefused(refused.address(), NodeHealth.Kind.CERTIFICATE_INVALID, refused.message());
            case RuntimeEvent.TlsFailed failed
            when failed.isDialed() -> onRefused(failed.peer(), NodeHealth.Kind.CERTIFICATE_INVALID, failed.message());
            case KeyMismatch mismatch ->
                onRefused(mismatch.address(), NodeHealth.Kind.KEY_MISMATCH, mismatch.message());
            case StateEvent.Diverged diverged -> losses.add(HealthReasons.diverged(diverged));
            case StateEvent.SiblingsDropped dropped -> losses.add(HealthReasons.siblingsDropped(dropped));
            // A gap in what a node replays from before it joined is no fault.
            case TopicEvent.Lost lost
            when machine.topics().hadJoined(lost.publishedNanos()) ->
                losses.add(HealthReasons.lost(
                        List.of(lost.topic()),
                        "messages from " + lost.publisher().origin() + " on topic " + lost.topic()));
            case TopicEvent.LostOnUnknownTopics lost
            when machine.topics().hadJoined(lost.publishedNanos()) ->
                losses.add(HealthReasons.lost(
                        List.of(), "messages from " + lost.publisher().origin()));
            case TopicEvent.Missed missed -> losses.add(HealthReasons.MISSED);
            case TopicEvent.CutOff cutOff -> losses.add(HealthReasons.cutOff(cutOff.member()));
            case RuntimeEvent.MachineError(Throwable cause) -> losses.add(HealthReasons.internalError(cause));
            case PathChanged change -> havePathsChanged = true;
            default -> {}
        }
    }

    private void onRefused(Address peer, NodeHealth.Kind kind, String message) {
        refusal = message;
        havePathsChanged = true;
        refusals.putLast(peer, new Refused(kind, message, machine.nowNanos() + REFUSAL_NANOS));
    }

    /** A path on which the handshake is refused looks blocked, but opening a port would not help. */
    private void updatePaths() {
        while (!refusals.isEmpty() && refusals.firstEntry().getValue().untilNanos < machine.nowNanos()) {
            refusals.pollFirstEntry();
            if (refusals.isEmpty() && disconnected == null) refusal = ""; // it would not explain a later isolation
            havePathsChanged = true;
        }
        if (!havePathsChanged) return;
        havePathsChanged = false;
        List<PathStatus> blocked = new ArrayList<>();
        SortedMap<String, Reason> refused = new TreeMap<>();
        for (PathStatus path : machine.transport().degradedPaths()) {
            Refused last = refusals.get(path.address());
            if (last == null) blocked.add(path);
            else refused.put(path.member(), new Reason(last.kind, List.of(path.member()), last.message));
        }
        // One that is locked out altogether looks crashed, and has no path.
        refusals.forEach((address, last) -> {
            if (last.kind == NodeHealth.Kind.KEY_MISMATCH
                    && machine.membership().memberAt(address) instanceof Member member
                    && member.status() == Status.FAILED)
                refused.put(member.name(), new Reason(last.kind, List.of(member.name()), last.message));
        });
        blockedPaths = List.copyOf(blocked);
        refusedPaths = List.copyOf(refused.values());
    }

    /** Called on the event loop after every input. */
    @SuppressWarnings("ReferenceEquality") // saves volatile writes, and compares a constant
    public void afterInput() {
        Membership membership = machine.membership();
        Member holder = membership.conflictingMember();
        Reason reason = holder == null ? disconnected(membership) : null;
        // The tracker takes a node without other members for the whole cluster.
        long asOfNanos = reason == HealthReasons.CUT_OFF_FROM_SEEDS && !membership.hasPartialView()
                ? Math.min(currentAsOfNanos, machine.nowNanos())
                : staleness.currentAsOfNanos();
        if (membership.self() != self) self = membership.self();
        if (membership.probeTotals() != probes) probes = membership.probeTotals();
        if (!hasSynced) hasSynced = machine.isReady();
        long sinceNanos = membership.hasUnresponsiveMembers()
                ? Math.min(unresponsiveSinceNanos, machine.nowNanos())
                : Long.MAX_VALUE;
        if (sinceNanos != unresponsiveSinceNanos) unresponsiveSinceNanos = sinceNanos;
        updateQuorum(membership);
        if (holder != conflicting) conflicting = holder;
        if (reason != disconnected) disconnected = reason;
        if (asOfNanos != currentAsOfNanos) currentAsOfNanos = asOfNanos;
        updatePaths();
    }

    private void updateQuorum(Membership membership) {
        int live = membership.liveMembers();
        if (live <= 1 || membership.hasPartialView() || live > membership.failedMembers()) {
            if (minority != null) minority = null;
        } else if (quorumVersion != membership.version()) {
            quorumVersion = membership.version();
            minority = new Minority(live, membership.members());
        }
    }

    private @Nullable Reason disconnected(Membership membership) {
        String waitReason = machine.lacksInSyncPeer() ? membership.coldStartWaitReason() : "";
        if (!waitReason.isEmpty()) return HealthReasons.noColdStart(waitReason);
        if (membership.isQuarantined()) return HealthReasons.QUARANTINED;
        if (membership.liveMembers() > 1) return membership.isIsolated() ? HealthReasons.ISOLATED : null;
        if (membership.isJoining()) return HealthReasons.NOT_JOINED;
        if (staleness.hasLostAllPeers()) return HealthReasons.ISOLATED;
        return membership.isCutOffFromSeeds() ? HealthReasons.CUT_OFF_FROM_SEEDS : null;
    }

    /** Returns whether another member has this node's name. Thread-safe. */
    public boolean hasNameConflict() {
        return conflicting != null;
    }

    /** Returns the degraded paths that no refusal explains; the same list until something changes. */
    public List<PathStatus> blockedPaths() {
        return blockedPaths;
    }

    /** Called on the event loop when the node was told to join, which may begin another initial sync. */
    public void onJoin() {
        hasSynced = machine.isReady();
    }

    ProbeTotals probes() {
        return probes;
    }

    Address address() {
        return self.address();
    }

    /** Returns whether the node has finished its initial sync, or has assumed a cold start. */
    public boolean hasSynced() {
        return hasSynced;
    }

    boolean isQuarantined() {
        return HealthReasons.QUARANTINED.equals(disconnected);
    }

    long stalenessNanos(long nowNanos) {
        return Math.max(0, nowNanos - currentAsOfNanos);
    }

    /** Returns what is wrong with membership, the network and state at the machine's time {@code nowNanos}. Thread-safe. */
    List<Reason> reasons(long nowNanos, long epochMillis) {
        if (self.status() == Status.LEFT) return List.of(HealthReasons.LEFT);
        long stalenessNanos = stalenessNanos(nowNanos);
        List<Reason> reasons = new ArrayList<>();
        Member holder = conflicting;
        if (holder != null) reasons.add(HealthReasons.nameConflict(holder));
        Reason reason = disconnected;
        if (HealthReasons.NOT_JOINED.equals(reason)) reason = HealthReasons.notJoined(providerProblems.get());
        String refused = refusal;
        if (reason != null) reasons.add(refused.isEmpty() ? reason : new Reason(reason.kind(), List.of(), refused));
        else if (unresponsiveSinceNanos <= nowNanos - TimeUnit.SECONDS.toNanos(HealthMonitor.STALL_SECONDS))
            reasons.add(HealthReasons.MEMBERS_UNRESPONSIVE);
        if (stalenessNanos >= laggingAfterNanos) reasons.add(HealthReasons.lagging(stalenessNanos));
        Minority side = minority;
        if (side != null) reasons.add(side.reason());
        reasons.addAll(HealthReasons.of(machine.state().quotas()));
        if (machine.state().isHistoryShortened(epochMillis))
            reasons.add(HealthReasons.separationShortened(machine.state().maxSeparationMillis(epochMillis)));
        String name = unresolvedName.get();
        if (name != null) reasons.add(HealthReasons.unresolved(name));
        List<PathStatus> paths = blockedPaths;
        if (!paths.isEmpty()) reasons.addAll(HealthReasons.of(paths));
        reasons.addAll(refusedPaths);
        return reasons;
    }
}
