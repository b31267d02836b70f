package dev.grapevine.caffeine;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeState;
import dev.grapevine.ReplicationResult;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows which members have a cache, from their node state, and clears it when one of them may have evicted unheard. A
 * member that is failed or gone may run on behind a partition, so the cache is cleared again at doubling intervals until
 * that member is back. Thread-safe.
 */
final class CachePeers implements AutoCloseable {
    /** The key in node state of {@link ClusterCache#announceApplication}. */
    static final String APPLICATION = "grapevine.cache";

    private static final Duration FIRST_INTERVAL = Duration.ofSeconds(30);
    private static final Duration MAX_INTERVAL_WHILE_FAILED = Duration.ofMinutes(8);

    private final Grapevine node;
    private final NodeState<String> state;
    private final String key;
    private final Runnable clear;
    private final Runnable clearOthers;
    private final List<Subscription> subscriptions;

    // Changed under this lock. Node state is dropped with its member, maybe before the listener hears of that.
    private final Set<String> peers = ConcurrentHashMap.newKeySet();
    private final Set<String> unconfirmed =
            new HashSet<>(); // silent since this cache was opened; so may theirs have been
    private final Set<String> failed = ConcurrentHashMap.newKeySet();
    private boolean isAnyGone;
    private boolean isClosed;
    private Subscription timer = () -> {};

    /**
     * @param key in the node state of each member that has the cache
     * @param clearOthers also reaches the members that started too late to know of one that is gone
     */
    CachePeers(Grapevine node, String key, Runnable clear, Runnable clearOthers) {
        this.clearOthers = clearOthers;
        this.node = node;
        this.state = node.state().nodeState(Codec.STRING);
        this.key = key;
        this.clear = clear;
        subscriptions = List.of(
                node.onMember(this::onMember),
                state.onKeyChange(key, this::onAnnounced),
                state.onKeyChange(APPLICATION, this::onAnnounced));
        synchronized (this) {
            for (Member member : node.members()) {
                if (member.isLive()) unconfirmed.add(member.name());
                lookUp(member);
            }
        }
        state.put(key, state.get(node.name(), key).orElse(""))
                .thenCompose(WriteResult::replicatedToAll)
                .thenAccept(this::onConfirmed);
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
            clear.run(); // this listener was too slow to see how it ended
    }

    private void lookUp(Member member) {
        String name = member.name();
        Optional<String> application = state.get(name, APPLICATION);
        boolean hasCache = state.get(name, key).isPresent()
                || application.isPresent() && application.equals(state.get(node.name(), APPLICATION));
        if (!hasCache || member.status() == Status.LEFT) return;
        if (peers.add(name) && member.status() == Status.FAILED && failed.add(name)) clearRepeatedly(FIRST_INTERVAL);
    }

    private synchronized void onMember(MemberChanged change) {
        String name = change.member().name();
        lookUp(change.member());
        if (!peers.contains(name) && !unconfirmed.contains(name) && !failed.contains(name)) return;
        switch (change.kind()) {
            case FAILED -> {
                if (failed.add(name)) clearRepeatedly(FIRST_INTERVAL);
            }
            case RESTARTED, RETURNED -> {
                if (failed.remove(name) || !followsLeave(change)) clear.run();
                if (failed.isEmpty() && !isAnyGone) timer.close();
            }
            case LEFT, REAPED -> {
                peers.remove(name);
                unconfirmed.remove(name);
                boolean isGraceful = change.evidence().source().equals(name);
                if (!failed.remove(name) && isGraceful) return; // it has handed its evictions over
                isAnyGone = true;
                clearRepeatedly(FIRST_INTERVAL);
            }
            case JOINED, UPDATED, SUSPECTED, REFUTED -> {}
        }
    }

    /** Returns whether half of the members with this cache, or more, have failed. Does not block. */
    boolean isCutOff() {
        long down = failed.stream().filter(peers::contains).count();
        return down > 0 && 2 * down >= peers.size();
    }

    private static boolean followsLeave(MemberChanged change) {
        Member before = change.before();
        return before != null
                && before.status() == Status.LEFT
                && before.generation() != change.member().generation();
    }

    private synchronized void clearRepeatedly(Duration interval) {
        timer.close();
        if (isClosed) return;
        clear.run();
        if (isAnyGone && !interval.equals(FIRST_INTERVAL)) clearOthers.run();
        boolean doubles = failed.isEmpty() || interval.compareTo(MAX_INTERVAL_WHILE_FAILED) < 0;
        timer = node.every(interval, () -> clearRepeatedly(doubles ? interval.multipliedBy(2) : interval));
    }

    @Override
    public void close() {
        subscriptions.forEach(Subscription::close);
        synchronized (this) {
            isClosed = true;
            timer.close();
        }
    }
}
