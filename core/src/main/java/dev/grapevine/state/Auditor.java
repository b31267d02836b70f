package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.AuditMessage.Ballot;
import dev.grapevine.state.AuditMessage.Hashed;
import dev.grapevine.state.AuditMessage.Mismatch;
import dev.grapevine.state.AuditMessage.Outvoted;
import dev.grapevine.state.AuditMessage.Poll;
import dev.grapevine.state.AuditMessage.Slice;
import dev.grapevine.state.AuditResult.Difference;
import dev.grapevine.state.AuditVote.VoteResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds and repairs values that differ although the versions agree, which only a bug or damaged memory can cause.
 *
 * <ol>
 * <li>This node walks through its logs ({@link AuditPass}), and sends the hashes of each slice to a random peer. If they
 *     differ, the peer lists a hash for each key.
 * <li>A value that the peer lacks is a <em>suspect</em>. Most were just overwritten, and are cleared when this node has
 *     completed what the peer had.
 * <li>The rest goes to a vote ({@link AuditVote}). A replica repairs only itself, after a vote of its own, and without a
 *     write. So a wrong repair stays one replica's fault, and the next vote corrects it.
 * </ol>
 */
final class Auditor {
    private static final int STEP_INTERVALS = 5; // about the time in which an update reaches all members
    private static final int SLICE_STEPS = 10; // a choice: about 25 bytes a second, for 400 entries a second
    private static final int MAX_STEPS = 32; // of a wait for a replica that is behind; a later pass tries again
    private static final int MAX_SUSPECTS = 8 * AuditMessage.MAX_KEYS; // two full slices

    /**
     * @param entry as this node had it
     * @param completed what the peer had completed
     * @param tellsOthers false if the peer has held the first vote, so that two members do not call votes for ever
     */
    private record Suspect(
            Entry entry, Address peer, CompletedUpdates completed, long sinceNanos, boolean tellsOthers) {}

    /** Hears what becomes of suspects. */
    interface Listener {
        void onDifference(Difference difference);

        /** Some were given up, because a replica was behind or silent. */
        void onUndecided();
    }

    private final ReplicaContext context;
    private final StateStore store;
    private final Outbox outbox;
    private final GossipRounds rounds;
    private final SizeLimit limit;
    private final Purges purges;
    private final Listener listener;
    private final Map<StateKey, Suspect> suspects = new LinkedHashMap<>();
    private @Nullable AuditPass pass;
    private @Nullable AuditVote vote;
    private @Nullable Suspect firstInVote;
    private int voteSteps;
    private int lastVoteId;

    Auditor(
            ReplicaContext context,
            Outbox outbox,
            GossipRounds rounds,
            SizeLimit limit,
            Purges purges,
            Listener listener) {
        this.purges = purges;
        this.context = context;
        this.outbox = outbox;
        this.rounds = rounds;
        this.limit = limit;
        this.listener = listener;
        store = context.store;
        lastVoteId = (int) context.sharedOrigin.hash(); // a ballot for an earlier process must not count
    }

    static long stepNanos(ReplicaContext context) {
        return STEP_INTERVALS * context.settings.intervalNanos();
    }

    /** Returns whether there is no suspect and no vote. */
    boolean isIdle() {
        return suspects.isEmpty() && vote == null;
    }

    /** Returns whether the suspects of another slice would fit. */
    boolean hasRoom() {
        return suspects.size() <= MAX_SUSPECTS / 2;
    }

    /** A replica that has applied a delete which it has not completed lacks a value for no reason that it could name. */
    boolean mayVote() {
        return !limit.hasOverflowed()
                && !purges.isApplying()
                && store.logs.all().stream().allMatch(log -> log.collected <= log.complete);
    }

    // ---- slices ----

    void onHeartbeat() {
        if (pass != null || store.logs.activeCount() == 0) return;
        pass = new AuditPass(context, context.sharedOrigin.hash());
        sendSlice();
    }

    void sendSlice() {
        if (pass == null) return;
        if (hasRoom() && outbox.hasBulkBytes()) {
            Address peer = rounds.randomPeer();
            List<Hashed> slice = peer == null ? List.of() : pass.next();
            if (peer == null || slice.isEmpty()) {
                pass = null;
                return;
            }
            outbox.sendBulk(peer, new StateMessage.Audit(new Slice(0, slice)), false);
        }
        context.schedule(ReplicaContext.Timer.NEXT_SLICE, context.nowNanos + SLICE_STEPS * stepNanos(context));
    }

    void onSlice(Address from, Slice slice) {
        SliceReader reader = new SliceReader(context, 2);
        List<Hashed> differing = new ArrayList<>();
        Set<String> owners = new TreeSet<>();
        for (Hashed remote : slice.ranges()) {
            SliceReader.Part local = reader.read(remote.range());
            boolean isSame =
                    local.range().equals(remote.range()) && Arrays.equals(remote.hashes(), new int[] {local.hash()});
            if (isSame) continue;
            differing.add(new Hashed(local.range(), local.itemHashes()));
            if (store.logs.get(remote.range().origin()) instanceof OriginLog log) owners.add(log.origin.node());
        }
        if (differing.isEmpty() && slice.id() == 0) return;
        CompletedUpdates completed = differing.isEmpty() ? CompletedUpdates.NONE : CompletedUpdates.of(store, owners);
        outbox.sendBulk(from, new StateMessage.Audit(new Mismatch(slice.id(), differing, completed)), false);
    }

    void onMismatch(Address from, Mismatch mismatch) {
        SliceReader reader = new SliceReader(context, 2);
        for (Hashed remote : mismatch.ranges()) {
            int[] hashes = Arrays.stream(remote.hashes()).sorted().toArray();
            for (SliceReader.Item item : reader.read(remote.range()).items())
                if (Arrays.binarySearch(hashes, item.hash()) < 0)
                    suspect(item.key(), new Suspect(item.entry(), from, mismatch.completed(), context.nowNanos, true));
        }
        advance();
    }

    private void suspect(StateKey key, Suspect suspect) {
        if (suspects.size() < MAX_SUSPECTS) suspects.putIfAbsent(key, suspect);
        else listener.onUndecided();
    }

    // ---- votes ----

    void onOutvoted(Address from, Outvoted outvoted) {
        for (StateKey key : outvoted.keys())
            suspect(key, new Suspect(store.entryOf(key), from, CompletedUpdates.NONE, context.nowNanos, false));
        advance();
    }

    /** A ballot holds values, so it gives way to replication, which may be what ends the difference. The peer asks again. */
    void onPoll(Address from, Poll poll) {
        Ballot ballot = mayVote() && outbox.hasBulkBytes() ? AuditVote.ballot(context, poll) : null;
        if (ballot != null) outbox.sendBulk(from, new StateMessage.Audit(ballot), true);
    }

    void onBallot(Address from, Ballot ballot) {
        if (vote == null) return;
        vote.onBallot(from, ballot);
        advance();
    }

    void onStep() {
        // Ever more rarely, since a ballot may be on its way over a slow link.
        if (vote != null && Integer.bitCount(++voteSteps) == 1 && voteSteps < MAX_STEPS) vote.ask(outbox);
        advance();
    }

    private void advance() {
        if (vote != null && firstInVote != null && (vote.isComplete() || voteSteps >= MAX_STEPS))
            endVote(vote, firstInVote);
        if (vote == null && !suspects.isEmpty()) startVote();
        if (!isIdle()) context.schedule(ReplicaContext.Timer.AUDIT, context.nowNanos + stepNanos(context));
    }

    private void startVote() {
        boolean mayVote = mayVote();
        Map<StateKey, Entry> entries = new LinkedHashMap<>();
        Suspect first = null;
        for (var iterator = suspects.entrySet().iterator(); iterator.hasNext(); ) {
            if (entries.size() == AuditMessage.MAX_KEYS) break;
            Map.Entry<StateKey, Suspect> next = iterator.next();
            Suspect suspect = next.getValue();
            if (first != null && !(first.peer.equals(suspect.peer) && first.tellsOthers == suspect.tellsOthers))
                continue;
            Entry entry = store.entryOf(next.getKey());
            if (!entry.hasValuesOf(suspect.entry)) {
                iterator.remove();
            } else if (mayVote && store.hasSeen(entry.context()) && suspect.completed.isCoveredBy(store)) {
                if (first == null) first = suspect;
                entries.put(next.getKey(), entry);
                iterator.remove();
            } else if (context.nowNanos - suspect.sinceNanos > MAX_STEPS * stepNanos(context)) {
                listener.onUndecided();
                iterator.remove();
            }
        }
        if (first == null) return;
        firstInVote = first;
        voteSteps = 0;
        vote = new AuditVote(context, ++lastVoteId, entries, first.peer);
        vote.ask(outbox);
    }

    private void endVote(AuditVote ended, Suspect first) {
        vote = null;
        firstInVote = null;
        boolean mayVote = mayVote();
        if (!mayVote || !ended.hasCounted(first.peer)) listener.onUndecided();
        if (!mayVote) return;
        List<VoteResult> results = ended.count();
        for (StateKey key : ended.leftOut())
            suspect(
                    key,
                    new Suspect(store.entryOf(key), first.peer, first.completed, context.nowNanos, first.tellsOthers));

        Map<Address, List<StateKey>> outvoted = new LinkedHashMap<>();
        for (VoteResult result : results) {
            listener.onDifference(result.difference());
            for (Address peer : result.outvoted())
                outvoted.computeIfAbsent(peer, absent -> new ArrayList<>())
                        .add(result.difference().key());
        }
        if (first.tellsOthers)
            outvoted.forEach((peer, keys) -> outbox.sendBulk(peer, new StateMessage.Audit(new Outvoted(keys)), true));
        repair(results);
    }

    private void repair(List<VoteResult> results) {
        List<StateKey> repaired = new ArrayList<>();
        List<StateKey> unresolved = new ArrayList<>();
        Map<StateKey, Entry> dropped = new TreeMap<>();
        for (VoteResult result : results) {
            StateKey key = result.difference().key();
            Entry before = store.entryOf(key);
            Entry agreed = result.agreed();
            if (agreed == null) unresolved.add(key);
            if (agreed == null || AuditVote.audited(key, before).hasValuesOf(agreed)) continue;
            boolean losesValue = before.liveSiblings().stream()
                    .anyMatch(sibling -> agreed.siblings().stream().noneMatch(sibling::isCopyOf));
            if (losesValue && key.isShared()) dropped.put(key, before);
            store.repair(key, agreed);
            repaired.add(key);
        }
        if (!dropped.isEmpty())
            context.publish(new StateEvent.SetAside(
                    dropped, "a majority of the replicas does not have these values", context.nowNanos));
        if (!repaired.isEmpty() || !unresolved.isEmpty())
            context.publish(new StateEvent.Diverged(repaired, unresolved));
    }
}
