package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.AuditMessage.Ballot;
import dev.grapevine.state.AuditMessage.Poll;
import dev.grapevine.state.AuditResult.Difference;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A vote of up to five replicas on the values of some keys.
 *
 * <p>No update in flight can look like a fault, whatever the delays. A voter responds only once it has completed what this
 * node had at the start, and its ballot counts only once this node has completed what the voter had. So the voter's state
 * lies between two states of this node. If a key's values are the same in those two, the voter must have them too.
 */
final class AuditVote {
    static final int MAX_VOTERS = 5;
    static final int MAX_BYTES = 256 << 10; // of the values in a ballot, which takes at least one entry

    /**
     * A fault.
     *
     * @param agreed what the replicas should hold; null if the vote has no outcome
     * @param outvoted the peers that hold something else
     */
    record VoteResult(Difference difference, @Nullable Entry agreed, List<Address> outvoted) {}

    private final ReplicaContext context;
    private final StateStore store;
    private final Map<StateKey, Entry> own;
    private final Poll poll;
    private final List<Address> voters = new ArrayList<>();
    private final Map<Address, Ballot> ballots = new LinkedHashMap<>();

    /**
     * @param own this node's entries, all of whose updates it has completed
     * @param peer the member that seemed to differ
     */
    AuditVote(ReplicaContext context, int id, Map<StateKey, Entry> own, Address peer) {
        this.context = context;
        this.own = own;
        store = context.store;
        List<StateKey> keys = List.copyOf(own.keySet());
        poll = new Poll(id, keys, CompletedUpdates.of(store, owners(keys)));
        List<Address> others = new ArrayList<>(context.members.livePeers());
        if (others.remove(peer)) voters.add(peer);
        while (voters.size() < MAX_VOTERS - 1 && !others.isEmpty())
            voters.add(others.remove(context.random.nextInt(others.size())));
    }

    private static Set<String> owners(List<StateKey> keys) {
        return keys.stream().map(StateKey::owner).collect(Collectors.toSet()); // never iterated
    }

    /** Returns this node's ballot for another's vote; null if it is behind. */
    static @Nullable Ballot ballot(ReplicaContext context, Poll poll) {
        if (!poll.completed().isCoveredBy(context.store)) return null;
        List<KeyedEntry> entries = new ArrayList<>();
        long bytes = 0;
        for (StateKey key : poll.keys()) {
            if (bytes > MAX_BYTES) break;
            entries.add(new KeyedEntry(key, context.store.entryOf(key)));
            bytes += entries.getLast().entry().valueBytes();
        }
        CompletedUpdates completed = CompletedUpdates.of(context.store, owners(poll.keys()));
        return new Ballot(poll.id(), context.nodeStateOrigin.node(), entries, completed);
    }

    /** Asks the voters that have not responded. */
    void ask(Outbox outbox) {
        for (Address voter : voters)
            if (!ballots.containsKey(voter)) outbox.sendBulk(voter, new StateMessage.Audit(poll), true);
    }

    void onBallot(Address from, Ballot ballot) {
        List<StateKey> keys = ballot.entries().stream().map(KeyedEntry::key).toList();
        boolean matches =
                ballot.id() == poll.id() && keys.equals(poll.keys().subList(0, Math.min(keys.size(), own.size())));
        if (matches && voters.contains(from)) ballots.putIfAbsent(from, ballot);
    }

    /** Returns whether all voters' ballots count. */
    boolean isComplete() {
        return validBallots().size() == voters.size();
    }

    /** Returns whether this voter's ballot counts. */
    boolean hasCounted(Address voter) {
        return validBallots().containsKey(voter);
    }

    private Map<Address, Ballot> validBallots() {
        Map<Address, Ballot> valid = new LinkedHashMap<>(ballots);
        valid.values().removeIf(ballot -> !ballot.completed().isCoveredBy(store));
        return valid;
    }

    /** Returns the keys for which a ballot had no room. */
    List<StateKey> leftOut() {
        int count = ballots.values().stream()
                .mapToInt(ballot -> ballot.entries().size())
                .min()
                .orElse(own.size());
        return poll.keys().subList(Math.max(1, count), own.size());
    }

    /** Returns the faults that the ballots so far prove. */
    List<VoteResult> count() {
        Map<Address, Ballot> valid = validBallots();
        List<VoteResult> results = new ArrayList<>();
        int counted = own.size() - leftOut().size();
        for (int i = 0; i < counted; i++) {
            StateKey key = poll.keys().get(i);
            Entry local = store.entryOf(key);
            if (!local.hasValuesOf(own.getOrDefault(key, Entry.ABSENT))) continue;
            local = audited(key, local);
            Map<Address, Entry> votes = new LinkedHashMap<>();
            for (Map.Entry<Address, Ballot> ballot : valid.entrySet())
                if (i < ballot.getValue().entries().size())
                    votes.put(
                            ballot.getKey(),
                            audited(key, ballot.getValue().entries().get(i).entry()));
            if (votes.values().stream().allMatch(local::hasValuesOf)) continue;
            // A purge misses a slot that its writer has moved meanwhile, and a later one makes up for that.
            if (hasExpired(local) || votes.values().stream().anyMatch(this::hasExpired)) continue;
            if (votes.values().stream().allMatch(this::predatesVote)) results.add(result(key, local, votes));
        }
        return results;
    }

    /** Returns an entry without what replicas may differ in. */
    static Entry audited(StateKey key, Entry entry) {
        return SliceReader.isAudited(key, entry) ? entry : new Entry(entry.context(), List.of());
    }

    private boolean hasExpired(Entry entry) {
        return entry.siblings().stream()
                .anyMatch(sibling -> sibling.hasDeadline() && sibling.deadlineMillis() <= context.clock.wallMillis());
    }

    private boolean predatesVote(Entry entry) {
        return entry.context().isCoveredBy((origin, version) -> poll.completed().covers(origin, version, store));
    }

    private VoteResult result(StateKey key, Entry local, Map<Address, Entry> votes) {
        List<Entry> all = new ArrayList<>(votes.values());
        all.add(local);
        Entry agreed = outcome(key, all);
        List<Address> outvoted = new ArrayList<>();
        List<String> members = new ArrayList<>();
        ballots.forEach((voter, ballot) -> {
            Entry vote = votes.get(voter);
            if (vote == null || agreed != null && vote.hasValuesOf(agreed)) return;
            outvoted.add(voter);
            members.add(ballot.member());
        });
        if (agreed == null || !local.hasValuesOf(agreed)) members.add(context.nodeStateOrigin.node());
        members.sort(null);
        return new VoteResult(new Difference(key, members, agreed != null), agreed, outvoted);
    }

    /** Failed members count towards the majority, so that a small side of a partition decides nothing. */
    private @Nullable Entry outcome(StateKey key, List<Entry> votes) {
        int majority = Math.clamp(context.members.quorum(), 2, MAX_VOTERS / 2 + 1);
        if (votes.size() < majority) return null;
        for (Entry candidate : votes)
            if (votes.stream().filter(candidate::hasValuesOf).count() >= majority) return candidate.withoutHistory();
        return union(key, votes);
    }

    /** Without a majority a value wins against its absence. Returns null if values contradict each other. */
    private static @Nullable Entry union(StateKey key, List<Entry> votes) {
        Map<Sibling, Sibling> byDot = new TreeMap<>();
        VersionVector vector = VersionVector.EMPTY;
        for (Entry vote : votes) {
            vector = vector.join(vote.withoutHistory().context());
            for (Sibling sibling : vote.siblings())
                if (!byDot.computeIfAbsent(sibling, first -> sibling).isCopyOf(sibling)) return null;
        }
        Entry union = new Entry(vector, List.copyOf(byDot.values()));
        boolean holdsOneValue = Namespaces.isLww(key) || !key.isShared() || Namespaces.isCounter(key.namespace());
        return holdsOneValue && byDot.size() > 1 ? null : union;
    }
}
