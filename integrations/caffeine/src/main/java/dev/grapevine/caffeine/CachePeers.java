package dev.grapevine.caffeine;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeState;
import dev.grapevine.ReplicationResult;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.caffeine.StalenessRisk.Cause;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Knows which members have a cache, from their node state, and what it means to lose one. The evictions that it had not
 * sent by then are covered by one clear. It may also run on behind a partition, which is a {@link StalenessRisk} under which
 * entries expire. If it seems to have {@linkplain Crashes crashed}, they do so only slowly. Thread-safe.
 */
final class CachePeers implements AutoCloseable {
    /** The key in node state of {@link ClusterCache#announceApplication}. */
    static final String APPLICATION = "grapevine.cache";

    private static final int TICKS_TO_TERMINATE = 15; // 30 s, the usual grace period of a process that is told to stop
    private static final int TICKS_PER_HEALTH_CHECK = 5;
    private static final int MAX_REMOVED = 100;

    private final Grapevine node;
    private final NodeState<String> state;
    private final String key;
    private final String removedKey; // in the node state while a removed member may still run
    private final StaggeredClear clear;
    private final GradualExpiry expiry;
    private final List<Subscription> subscriptions;
    private volatile boolean lacksHalf;

    // Guarded by this lock. Node state is dropped with its member, maybe before the listener hears of that.
    private final Crashes crashes;
    private final Set<String> peers = new HashSet<>();
    private final Set<String> unconfirmed = new HashSet<>(); // silent since this cache was opened, and may have it too
    private final Set<String> failed = new HashSet<>(); // and cleared for
    private final SequencedMap<String, Long> removed = new LinkedHashMap<>(); // with the tick that ends the risk
    private final Set<String> reporters = new HashSet<>(); // the others that have the removedKey
    private Set<StalenessRisk> risks = Set.of();
    private boolean isOutside;
    private boolean isIsolated;
    private boolean isReporting;
    private long ticks;

    /** @param key in the node state of each member that has the cache */
    CachePeers(Grapevine node, String key, StaggeredClear clear, GradualExpiry expiry) {
        this.node = node;
        this.state = node.state().nodeState(Codec.STRING);
        this.key = key;
        this.removedKey = "grapevine.removed." + key;
        this.clear = clear;
        this.expiry = expiry;
        this.crashes = new Crashes(node);
        ExtensionHost host = ExtensionHost.of(node);
        subscriptions = host.listenInternally(() -> List.of(
                node.onMember(this::onMember),
                state.onKeyChange(key, this::onAnnounced),
                state.onKeyChange(APPLICATION, this::onAnnounced),
                state.onKeyChange(Crashes.KEY, this::onCrashReport),
                state.onKeyChange(removedKey, this::onRemovalReport),
                host.every(GradualExpiry.TICK, this::tick)));
        synchronized (this) {
            for (Member member : node.members()) {
                if (member.isLive()) unconfirmed.add(member.name());
                if (state.get(member.name(), removedKey).isPresent()) reporters.add(member.name());
                lookUp(member);
            }
            isReporting = reporters.remove(node.name());
        }
        state.put(key, state.get(node.name(), key).orElse(""))
                .thenCompose(WriteResult::replicatedToAll)
                .thenAccept(this::onConfirmed);
    }

    /** Returns whether half of the members that may have this cache, or more, are silent. Does not block. */
    boolean lacksHalf() {
        return lacksHalf;
    }

    /** Clears the cache, unless the loss of this member has done that already. */
    synchronized void onMissedEvictions(String member) {
        if (!failed.contains(member) && !removed.containsKey(member))
            clear("some from " + member + " have not arrived");
    }

    synchronized void clear(String reason) {
        clear.request(
                reason,
                peers.stream()
                        .filter(peer -> !failed.contains(peer) && !peer.equals(node.name()))
                        .toList());
    }

    private synchronized void onConfirmed(ReplicationResult result) {
        result.members().forEach(unconfirmed::remove);
    }

    private synchronized void onAnnounced(NodeState.Change<String> change) {
        if (change.value() == null) return;
        Optional<Member> owner = node.member(change.owner()).filter(member -> member.status() != Status.LEFT);
        if (change.owner().equals(node.name())) node.members().forEach(this::lookUp);
        else if (owner.isPresent()) lookUp(owner.get());
        else if (change.key().equals(key) && !peers.contains(change.owner()))
            onMissedEvictions(change.owner()); // this listener was too slow to see how it ended
    }

    private synchronized void onCrashReport(NodeState.Change<String> change) {
        if (change.value() == null) return;
        crashes.onReport(change.value());
        updateRisks();
    }

    private synchronized void onRemovalReport(NodeState.Change<String> change) {
        if (change.value() == null) reporters.remove(change.owner());
        else if (!change.owner().equals(node.name())) reporters.add(change.owner());
    }

    private void lookUp(Member member) {
        String name = member.name();
        Optional<String> application = state.get(name, APPLICATION);
        boolean hasCache = state.get(name, key).isPresent()
                || (application.isPresent() && application.equals(state.get(node.name(), APPLICATION)));
        if (hasCache && member.status() != Status.LEFT && peers.add(name) && member.status() == Status.FAILED)
            onFailed(name);
    }

    private synchronized void onMember(MemberChanged change) {
        Member member = change.member();
        String name = member.name();
        boolean hadCrashed = crashes.contains(name);
        if (change.kind() == Kind.REAPED) crashes.forget(name);
        else crashes.onStatus(member, change.evidence());
        if (change.kind() != Kind.REAPED) lookUp(member);
        boolean wasRemoved = member.isLive() && removed.remove(name) != null;
        if (!peers.contains(name) && !unconfirmed.contains(name) && !failed.contains(name) && !wasRemoved) return;
        switch (change.kind()) {
            case FAILED -> onFailed(name);
            case RESTARTED, RETURNED -> onBack(change, wasRemoved);
            case LEFT, REAPED -> onGone(change, hadCrashed);
            case JOINED, UPDATED, SUSPECTED, REFUTED -> failed.remove(name); // a slow listener may skip its return
        }
        updateRisks();
    }

    private void onFailed(String name) {
        if (failed.add(name)) clear(name + (crashes.contains(name) ? " has crashed" : " has failed"));
    }

    private void onBack(MemberChanged change, boolean wasRemoved) {
        String name = change.member().name();
        Member before = change.before();
        boolean isCleared = failed.remove(name) || wasRemoved;
        updateRisks(); // first, since a clear makes the last pass of the expiry needless
        if (before == null || before.generation() == change.member().generation()) clear(name + " is back");
        else if (!isCleared && before.status() != Status.LEFT) clear(name + " has restarted");
    }

    private void onGone(MemberChanged change, boolean hadCrashed) {
        String name = change.member().name();
        String source = change.evidence().source();
        peers.remove(name);
        unconfirmed.remove(name);
        boolean isCleared = failed.remove(name);
        if (hadCrashed || source.equals(name)) return; // one that leaves hands its evictions over
        if (!isCleared) clear(name + " was removed");
        // An operator or a successor at its address says that it has ended. Otherwise that is only presumed.
        boolean isCertain = change.kind() == Kind.LEFT && !source.isEmpty();
        removed.put(name, isCertain ? ticks + TICKS_TO_TERMINATE : Long.MAX_VALUE);
        if (removed.size() > MAX_REMOVED) removed.pollFirstEntry();
    }

    private void tick() {
        boolean checksHealth;
        synchronized (this) {
            if (++ticks == 1) crashes.catchUp();
            checksHealth = ticks == 1 || isOutside || ticks % TICKS_PER_HEALTH_CHECK == 0;
        }
        if (checksHealth) onHealth(node.health()); // which calls the checks of other features, so not under this lock
        synchronized (this) {
            removed.values().removeIf(end -> end < ticks);
            updateRisks();
        }
        expiry.tick();
    }

    private synchronized void onHealth(NodeHealth health) {
        boolean wasOutside = isOutside;
        isOutside = health.has(NodeHealth.Kind.NOT_JOINED) || health.has(NodeHealth.Kind.NAME_CONFLICT);
        isIsolated = health.has(NodeHealth.Kind.ISOLATED) && mayHavePeers();
        if (wasOutside && !isOutside) clear("this node has joined late"); // maybe after one that evicted has died
    }

    private boolean mayHavePeers() {
        return !removed.isEmpty()
                || peers.stream().anyMatch(peer -> !peer.equals(node.name()) && !crashes.contains(peer));
    }

    private void updateRisks() {
        Set<StalenessRisk> current = new HashSet<>();
        int crashed = 0;
        int silent = 0;
        for (String name : failed) {
            int weight = peers.contains(name) ? 1 : 0;
            if (crashes.contains(name)) {
                crashed += weight;
                current.add(new StalenessRisk(Cause.REFUSING, name));
            } else {
                silent += weight;
                current.add(new StalenessRisk(Cause.SILENT, name));
            }
        }
        lacksHalf = silent > 0 && 2 * silent >= peers.size() - crashed;
        for (String name : removed.keySet()) current.add(new StalenessRisk(Cause.REMOVED, name));
        if (!failed.containsAll(reporters)) current.add(new StalenessRisk(Cause.REPORTED, node.name()));
        if (isOutside || isIsolated) current.add(new StalenessRisk(Cause.CUT_OFF, node.name()));
        // A node that was cut off clears its cache when it is back, or gets the evictions from the topic.
        if (risks.stream()
                .anyMatch(risk -> !current.contains(risk)
                        && risk.cause() != Cause.CUT_OFF
                        && risk.cause() != Cause.REFUSING
                        && !crashes.contains(risk.member()))) expiry.expireAll();
        risks = current;
        expiry.setRisks(current, lacksHalf || isOutside || isIsolated);
        if (isReporting == removed.isEmpty()) {
            isReporting = !isReporting;
            if (isReporting) state.put(removedKey, "");
            else state.remove(removedKey);
        }
    }

    @Override
    public void close() {
        subscriptions.forEach(Subscription::close);
        clear.close();
        synchronized (this) {
            if (isReporting) state.remove(removedKey);
        }
    }
}
