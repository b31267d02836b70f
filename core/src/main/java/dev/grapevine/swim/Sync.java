package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.Arrays;

/**
 * Anti-entropy of the member table.
 *
 * <p>Probes carry a digest of the whole table, so equal tables cost nothing. If the digests differ, bucket hashes find
 * the differing buckets, summaries of these buckets find the differing members, and only their rows are sent. Each
 * message contains all that its answer needs. Nodes keep no state per exchange, so none can be lost or leak.
 */
final class Sync {
    private static final int MAX_SUMMARY = 120; // members per summary, to fit a packet
    private static final int MAX_PULL = 240; // 960 bytes, to fit a packet
    private static final int MAX_SERVED = 64; // requests answered per gossip period
    private static final int MAX_ROW_BYTES = 11_200; // in the answer to one request: eight packets
    private static final int CHECKS = 12; // most probes in quick succession
    private static final int FORCED_SYNCS = 10; // probe periods after which a node compares even while news spreads

    private final Turn turn;
    private final View view;
    private final Prober prober;
    private long startedNanos = Long.MIN_VALUE / 2;
    private int checks; // probes in quick succession still to come
    private long servedSinceNanos;
    private int served;

    Sync(Turn turn, View view, Prober prober) {
        this.turn = turn;
        this.view = view;
        this.prober = prober;
    }

    /** A peer sent its digest. If it differs from ours, this may start a comparison. */
    void onDigest(Route from, int digest) {
        if (digest == turn.digest()) {
            onEqual();
            return;
        }
        long gossip = turn.settings.gossipIntervalNanos();
        long sinceSync = turn.nowNanos - startedNanos;
        // News on its way explains a difference. Wait until it should have arrived.
        long quiet = turn.nowNanos - turn.changedNanos;
        boolean now = isBehind()
                ? quiet >= gossip / 4 && sinceSync >= gossip / 4
                : sinceSync >= turn.settings.probeIntervalNanos() && quiet >= 2 * gossip && turn.queue.isEmpty();
        if (now || sinceSync >= FORCED_SYNCS * turn.settings.probeIntervalNanos()) request(from);
    }

    /** A failed member is back: compares tables at once, even while other news spreads. */
    void onReturn(Route returned) {
        if (turn.nowNanos - startedNanos >= 2 * turn.settings.gossipIntervalNanos()) request(returned);
    }

    /** A member let this node in, which now lacks everything that the others share. */
    void joined(Route by) {
        if (!isBehind() && !by.isStream()) turn.effects.add(new Membership.Effect.DigestMismatch(by.address()));
        checkSoon();
    }

    /**
     * This node may have missed something, since it has just joined or many members have changed. It probes in quick
     * succession until the digests of two members equal its own.
     */
    void checkSoon() {
        checks = CHECKS;
        long dueNanos = turn.nowNanos + turn.jittered(turn.settings.gossipIntervalNanos() / 2);
        if (dueNanos < turn.timers.deadlineNanos(new Timer.ProbeDue())) turn.timers.set(new Timer.ProbeDue(), dueNanos);
    }

    /** The time until the next regular probe. */
    long probeNanos() {
        if (checks == 0) return turn.health.probeNanos();
        checks--;
        return turn.jittered(turn.settings.gossipIntervalNanos() / 2);
    }

    /** Whether this node is catching up. The other nodes then mostly know the members that it learns of. */
    boolean isBehind() {
        return checks > 0;
    }

    /** A peer's table is equal to ours. */
    private void onEqual() {
        checks = Math.max(0, checks - CHECKS / 2);
    }

    void request(Route to) {
        startedNanos = turn.nowNanos;
        int bits = Digests.bits(turn.table.size());
        if (!turn.settings.partialView())
            turn.send(to, new Message.SyncRequest(bits, Digests.buckets(turn.table, bits)));
        turn.effects.add(new Membership.Effect.DigestMismatch(to.address()));
    }

    void onRequest(Message.SyncRequest request, Route from) {
        if (turn.nowNanos - servedSinceNanos >= turn.settings.gossipIntervalNanos()) {
            servedSinceNanos = turn.nowNanos;
            served = 0;
        }
        if (++served > MAX_SERVED) return;
        int bits = request.bits();
        int[] theirs = request.hashes();
        int[] ours = Digests.buckets(turn.table, bits);
        int buckets = 1 << bits;
        // The answer is limited. With a random start, repeated requests get all of it.
        int offset = turn.random.nextInt(buckets);
        int budget = MAX_ROW_BYTES;
        boolean same = true;
        for (int i = 0; i < buckets && budget > 0; i++) {
            int bucket = offset + i & buckets - 1;
            if (ours[bucket] == theirs[bucket]) continue;
            same = false;
            budget -= theirs[bucket] == 0 ? sendAll(bits, bucket, from) : sendSummary(bits, bucket, from);
        }
        if (same) turn.send(from, new Message.SyncPull(new int[0]));
    }

    private int[] inBucket(int bucket, int bits) {
        long from = (long) bucket << 64 - bits;
        return turn.table.between(from, from + (-1L >>> bits));
    }

    private int sendAll(int bits, int bucket, Route to) {
        int bytes = 0;
        for (int row : inBucket(bucket, bits)) {
            Member member = turn.table.member(row);
            if (member.status() == Status.LEFT) continue;
            turn.send(to, new Message.MemberRecord(member));
            bytes += MessageFields.sizeBytes(member);
        }
        return bytes;
    }

    private int sendSummary(int bits, int bucket, Route to) {
        long[] rows = Arrays.stream(inBucket(bucket, bits))
                .filter(row -> turn.table.member(row).status() != Status.LEFT)
                .mapToLong(row -> (long) (tag(row) ^ Integer.MIN_VALUE) << 32 | row) // in the order of unsigned tags
                .sorted()
                .toArray();
        int low = 0;
        for (int start = 0; start == 0 || start < rows.length; start += MAX_SUMMARY) {
            int count = Math.min(rows.length - start, MAX_SUMMARY);
            int[] names = new int[count];
            int[] versions = new int[count];
            for (int i = 0; i < count; i++) {
                names[i] = tag((int) rows[start + i]);
                versions[i] = turn.table.versionHash((int) rows[start + i]);
            }
            int high = start + count == rows.length ? -1 : names[count - 1];
            turn.send(to, new Message.SyncSummary(bits, bucket, low, high, names, versions));
            low = high + 1;
        }
        return 16 + 8 * rows.length;
    }

    private int tag(int row) {
        return Digests.nameTag(turn.table.hash(row));
    }

    void onSummary(Message.SyncSummary summary, Route from) {
        int[] tags = summary.nameTags();
        int[] pull = tags.clone(); // names that we lack move to the front
        boolean[] known = new boolean[tags.length];
        for (int row : inBucket(summary.bucket(), summary.bits())) {
            Member member = turn.table.member(row);
            int tag = tag(row);
            if (Integer.compareUnsigned(tag, summary.low()) < 0 || Integer.compareUnsigned(tag, summary.high()) > 0)
                continue;
            int place = 0; // a bucket holds few members
            while (place < tags.length && (tags[place] != tag || known[place])) place++;
            boolean theirs = place < tags.length;
            if (theirs) known[place] = true;
            // Only a peer that still lists a member needs to know that it left.
            boolean differs = theirs && summary.versions()[place] != turn.table.versionHash(row);
            if (differs || !theirs && member.status() != Status.LEFT) turn.send(from, new Message.MemberRecord(member));
            if (differs && member.status() == Status.FAILED) prober.probe(turn.table.entry(row), Prober.Purpose.RETURN);
        }
        int wanted = 0;
        for (int i = 0; i < tags.length && wanted < MAX_PULL; i++) if (!known[i]) pull[wanted++] = tags[i];
        if (wanted > 0) turn.send(from, new Message.SyncPull(Arrays.copyOf(pull, wanted)));
    }

    void onPull(Message.SyncPull pull, Route from) {
        if (pull.nameTags().length == 0) {
            // An empty pull answers a request: nothing differs.
            onEqual();
            return;
        }
        int[] wanted = pull.nameTags().clone();
        Arrays.sort(wanted);
        int budget = MAX_ROW_BYTES;
        for (int i = 0; i < turn.table.size() && budget > 0; i++) {
            Member member = turn.table.member(i);
            if (member.status() == Status.LEFT || Arrays.binarySearch(wanted, tag(i)) < 0) continue;
            turn.send(from, new Message.MemberRecord(member));
            budget -= MessageFields.sizeBytes(member);
        }
    }

    void onKnown(Message.MemberRecord known, Route from) {
        Member claim = known.member();
        int row = turn.table.row(claim.name());
        if (row == turn.self.row) {
            view.self.claimed(claim.generation(), claim.incarnation(), claim.status(), claim, from);
            return;
        }
        Member ours = row < 0 ? null : turn.table.member(row);
        if (ours != null && !ours.isOlderThan(claim.generation(), claim.incarnation(), claim.status())) {
            // Our record is newer. Send it back, so that one exchange updates both sides.
            if (claim.isOlderThan(ours.generation(), ours.incarnation(), ours.status())
                    && ours.versionHash() != claim.versionHash()) turn.send(from, new Message.MemberRecord(ours));
            if (claim.isLive() && ours.status() == Status.FAILED)
                prober.probe(turn.table.entry(row), Prober.Purpose.RETURN);
            return;
        }
        switch (claim.status()) {
            case ALIVE -> {
                // The other nodes already know these members.
                if (ours == null && isBehind()) view.learnQuietly(claim, 1, from);
                else view.learn(claim, 1, from);
            }
            case SUSPECT -> {
                view.learn(claim, 1, from);
                Entry now = turn.table.entry(claim.name());
                if (now != null && now.suspicion == null && now.member.isLive()) prober.doubt(now, claim);
            }
            case FAILED -> {
                if (ours == null) view.rememberFailed(claim, from);
                else if (ours.isLive()) {
                    if (ours.generation() < claim.generation()) view.learn(claim, 1, from);
                    prober.doubt(turn.table.entry(row), claim);
                } else {
                    Entry entry = turn.table.entry(row);
                    view.replace(entry, claim);
                    view.probeLater(entry);
                }
            }
            case LEFT -> {
                String name = claim.name();
                view.onLeft(new Message.Update.Left(name, claim.generation(), claim.incarnation(), name, 1), from);
            }
        }
    }
}
