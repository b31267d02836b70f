package dev.grapevine.swim;

import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Anti-entropy for the member table.
 *
 * <p>Probes carry a digest of the whole table, so equal tables cost nothing. On a mismatch, bucket hashes locate the
 * differing buckets, summaries of those locate the differing members, and only their records are sent. The exchange is
 * stateless: each message contains everything needed to reply to it.
 */
final class AntiEntropy {
    private static final int MAX_PULL = 240; // 960 bytes, to fit a packet
    private static final int MAX_RESPONSE_BYTES = 11_200; // per response: eight packets
    private static final int CATCH_UP_PROBES = 12; // maximum probes in one catch-up burst
    // Then tables are compared even while updates spread. A choice: less fetches what gossip would bring.
    private static final int FORCED_SYNC_INTERVALS = 10;

    private final MembershipContext context;
    private final MemberUpdates memberUpdates;
    private final Prober prober;
    private final SeedList seeds;
    private long lastSyncNanos = Long.MIN_VALUE / 2;
    private int catchUpProbes; // remaining in the catch-up burst
    private long catchUpNanos = Long.MIN_VALUE / 2; // when the last burst in a large cluster began
    private long servedSinceNanos;
    private int served;

    AntiEntropy(MembershipContext context, MemberUpdates memberUpdates, Prober prober, SeedList seeds) {
        this.context = context;
        this.memberUpdates = memberUpdates;
        this.prober = prober;
        this.seeds = seeds;
    }

    /** Handles a peer's digest. A mismatch may start a comparison. */
    void onDigest(ReturnAddress from, int digest) {
        if (digest == context.digest()) {
            onTablesEqual();
            return;
        }
        long gossipIntervalNanos = context.settings.gossipIntervalNanos();
        long sinceSyncNanos = context.nowNanos - lastSyncNanos;
        // Updates in flight explain a mismatch. Wait until they should have arrived.
        long sinceChangeNanos = context.nowNanos - context.changedNanos;
        // On a starved host that takes longer, and fetching them one by one would hold up the announcements.
        if (context.health.wasPausedRecently()
                && context.health.hasHighScore()
                && sinceChangeNanos < context.health.scale(2 * gossipIntervalNanos)
                && context.nowNanos - Math.max(0, lastSyncNanos)
                        < context.health.scale(FORCED_SYNC_INTERVALS * context.settings.probeIntervalNanos())) return;
        boolean isDue = isCatchingUp()
                ? sinceChangeNanos >= gossipIntervalNanos / 4 && sinceSyncNanos >= gossipIntervalNanos / 4
                : sinceSyncNanos >= context.settings.probeIntervalNanos()
                        && sinceChangeNanos >= 2 * gossipIntervalNanos
                        && context.queue.isEmpty();
        if (isDue || sinceSyncNanos >= FORCED_SYNC_INTERVALS * context.settings.probeIntervalNanos()) request(from);
    }

    /**
     * Asks a member for the peers from before a restart without which this node has no majority. If they have left, neither the
     * table that a joiner gets nor a digest shows that.
     */
    void pullAwaitedPeers(ReturnAddress from) {
        if (isCatchingUp() || !context.needsAgreement()) return;
        List<KnownPeer> awaited = new ArrayList<>(seeds.awaitedPeers());
        if (awaited.isEmpty()) return;
        if (awaited.size() > MAX_PULL) Collections.shuffle(awaited, context.random);
        int[] tags = awaited.stream()
                .limit(MAX_PULL)
                .mapToInt(peer -> tag(peer.name()))
                .distinct()
                .toArray();
        context.send(from, new Message.SyncPull(tags));
    }

    /** Handles this node's admission, after which it lacks all shared state. */
    void onJoined(ReturnAddress from) {
        if (!isCatchingUp() && !from.isStream())
            context.effects.add(new Membership.Effect.DigestMismatch(from.address()));
        startCatchUp();
    }

    /**
     * Starts a catch-up burst after a join or a mass change: probes in quick succession until two members' digests
     * match.
     */
    void startCatchUp() {
        catchUpProbes = CATCH_UP_PROBES;
        if (context.hasLargeTable()) catchUpNanos = context.nowNanos;
        long dueNanos = context.nowNanos + catchUpDelayNanos();
        if (dueNanos < context.timers.deadlineNanos(new Timer.ProbeDue()))
            context.timers.set(new Timer.ProbeDue(), dueNanos);
    }

    /** Returns the time until the next regular probe. */
    long nextProbeDelayNanos() {
        if (catchUpProbes == 0) {
            // A mass change raises the local health score, just when a lost announcement may need repair.
            long rampNanos = Math.max(context.settings.probeIntervalNanos(), (context.nowNanos - catchUpNanos) / 4);
            return Math.min(context.flapDamper.probeIntervalNanos(), rampNanos);
        }
        catchUpProbes--;
        return catchUpDelayNanos();
    }

    private long catchUpDelayNanos() {
        return context.health.backOff(context.jittered(context.settings.gossipIntervalNanos() / 2));
    }

    /** Returns whether this node is in a catch-up burst. */
    boolean isCatchingUp() {
        return catchUpProbes > 0;
    }

    /** Returns whether members that are new to this node are probably known to the others, and so need no gossip. */
    boolean isBehind() {
        return isCatchingUp() || context.health.isOverloaded() || context.health.wasPausedRecently();
    }

    /** Records that a peer's table equals ours. */
    private void onTablesEqual() {
        catchUpProbes = Math.max(0, catchUpProbes - CATCH_UP_PROBES / 2);
    }

    void request(ReturnAddress to) {
        lastSyncNanos = context.nowNanos;
        int bits = TableDigest.bits(context.table.size());
        if (context.needsAgreement())
            context.send(to, new Message.SyncRequest(bits, TableDigest.buckets(context.table, bits)));
        context.effects.add(new Membership.Effect.DigestMismatch(to.address()));
    }

    void onRequest(Message.SyncRequest request, ReturnAddress from) {
        if (context.nowNanos - servedSinceNanos >= context.settings.gossipIntervalNanos()) {
            servedSinceNanos = context.nowNanos;
            served = 0;
        }
        if (context.limits.isExceeded(Limit.COMPARISONS_PER_INTERVAL, ++served)) return;
        int bits = request.bits();
        int[] remote = request.hashes();
        int[] local = TableDigest.buckets(context.table, bits);
        int buckets = 1 << bits;
        // The response is size-limited. A random start lets repeated requests cover all buckets.
        int offset = context.random.nextInt(buckets);
        int budget = MAX_RESPONSE_BYTES;
        boolean same = true;
        for (int i = 0; i < buckets && budget > 0; i++) {
            int bucket = offset + i & buckets - 1;
            if (local[bucket] == remote[bucket]) continue;
            same = false;
            budget -= sendSummary(bits, bucket, from);
        }
        if (same) context.send(from, new Message.SyncPull(new int[0]));
    }

    private int[] inBucket(int bucket, int bits) {
        long from = (long) bucket << 64 - bits;
        return context.table.rowsInRange(from, from + (-1L >>> bits));
    }

    private int sendSummary(int bits, int bucket, ReturnAddress to) {
        long[] rows = Arrays.stream(inBucket(bucket, bits))
                .filter(row -> context.table.member(row).status() != Status.LEFT)
                .mapToLong(row -> (long) (tag(row) ^ Integer.MIN_VALUE) << 32 | row) // in the order of unsigned tags
                .sorted()
                .toArray();
        int low = 0;
        int maxCount = context.limits.get(Limit.MEMBERS_PER_SUMMARY); // to fit a packet
        Limit.MEMBERS_PER_SUMMARY.crossedIf(rows.length > maxCount);
        for (int start = 0; start == 0 || start < rows.length; start += maxCount) {
            int count = Math.min(rows.length - start, maxCount);
            int[] names = new int[count];
            int[] versions = new int[count];
            for (int i = 0; i < count; i++) {
                names[i] = tag((int) rows[start + i]);
                versions[i] = context.table.versionHash((int) rows[start + i]);
            }
            int high = start + count == rows.length ? -1 : names[count - 1];
            context.send(to, new Message.SyncSummary(bits, bucket, low, high, names, versions));
            low = high + 1;
        }
        return 16 + 8 * rows.length;
    }

    private int tag(int row) {
        return TableDigest.nameTag(context.table.hash(row));
    }

    private static int tag(String name) {
        return TableDigest.nameTag(MemberHashes.hash(name));
    }

    void onSummary(Message.SyncSummary summary, ReturnAddress from) {
        int[] tags = summary.nameTags();
        int[] pull = tags.clone(); // names that we lack move to the front
        boolean[] matched = new boolean[tags.length];
        for (int row : inBucket(summary.bucket(), summary.bits())) {
            Member member = context.table.member(row);
            int tag = tag(row);
            if (Integer.compareUnsigned(tag, summary.low()) < 0 || Integer.compareUnsigned(tag, summary.high()) > 0)
                continue;
            int index = 0; // a bucket holds few members
            while (index < tags.length && (tags[index] != tag || matched[index])) index++;
            boolean listed = index < tags.length;
            if (listed) matched[index] = true;
            // Only a peer that still lists a member needs to know that it left.
            boolean differs = listed && summary.versions()[index] != context.table.versionHash(row);
            if (differs || !listed && member.status() != Status.LEFT) context.send(from, memberUpdates.recordOf(row));
            if (differs && member.status() == Status.FAILED)
                prober.probe(context.table.state(row), Prober.Purpose.BULK_RECONNECT);
        }
        int missing = 0;
        for (int i = 0; i < tags.length && missing < MAX_PULL; i++) if (!matched[i]) pull[missing++] = tags[i];
        if (missing > 0) context.send(from, new Message.SyncPull(Arrays.copyOf(pull, missing)));
    }

    void onPull(Message.SyncPull pull, ReturnAddress from) {
        if (pull.nameTags().length == 0) {
            // An empty pull is the reply to a request: nothing differs.
            onTablesEqual();
            return;
        }
        int[] requested = pull.nameTags().clone();
        Arrays.sort(requested);
        long filter = 0; // most pulls ask for a few members, so this rules out most rows
        for (int tag : requested) filter |= 1L << tag;
        int budget = MAX_RESPONSE_BYTES;
        int found = 0;
        for (int i = 0; i < context.table.size() && budget > 0; i++) {
            if ((filter & 1L << tag(i)) == 0) continue;
            if (Arrays.binarySearch(requested, tag(i)) < 0) continue;
            context.send(from, memberUpdates.recordOf(i));
            budget -= MessageCodec.sizeBytes(context.table.member(i));
            found++;
        }
        if (found >= requested.length || budget <= 0) return;
        for (Member left : context.tombstones.members()) {
            if (budget <= 0 || Arrays.binarySearch(requested, tag(left.name())) < 0) continue;
            context.send(from, new Message.MemberRecord(left));
            budget -= MessageCodec.sizeBytes(left);
        }
    }

    void onMemberRecord(Message.MemberRecord record, ReturnAddress from) {
        Member remote = record.member();
        int row = context.table.row(remote.name());
        if (row == context.self.row) {
            memberUpdates.self.onClaim(remote.generation(), remote.incarnation(), remote.status(), remote, from);
            return;
        }
        Member local = row < 0 ? null : context.table.member(row);
        if (local != null
                && !MemberOrder.isOlderThan(local, remote.generation(), remote.incarnation(), remote.status())) {
            // Our record is newer. Send it back, so that one exchange updates both sides.
            if (MemberOrder.isOlderThan(remote, local.generation(), local.incarnation(), local.status())
                    && MemberHashes.versionHash(local) != MemberHashes.versionHash(remote))
                context.send(from, memberUpdates.recordOf(row));
            if (remote.isLive() && local.status() == Status.FAILED)
                prober.probe(context.table.state(row), Prober.Purpose.BULK_RECONNECT);
            return;
        }
        switch (remote.status()) {
            case ALIVE -> {
                // The other nodes already know these members.
                if (local == null && isBehind()) memberUpdates.applyAliveQuietly(remote, 1, from);
                else memberUpdates.applyAlive(remote, 1, from);
            }
            case SUSPECT -> {
                memberUpdates.applyAlive(remote, 1, from);
                MemberState suspect = context.table.state(remote.name());
                if (suspect != null && suspect.suspicion == null && suspect.member.isLive())
                    prober.checkClaim(suspect, remote);
            }
            case FAILED -> {
                if (local == null) memberUpdates.addFailed(remote, record.failedMillis(), from);
                else if (local.isLive()) {
                    if (local.generation() < remote.generation()) memberUpdates.applyAlive(remote, 1, from);
                    prober.checkClaim(context.table.state(row), remote);
                } else {
                    MemberState state = context.table.state(row);
                    memberUpdates.replace(state, remote);
                    memberUpdates.onFailed(state, record.failedMillis());
                }
            }
            case LEFT -> {
                String name = remote.name();
                if (seeds.isMissing(name)) memberUpdates.addTombstone(remote);
                memberUpdates.onLeft(
                        new Message.Update.Left(name, remote.generation(), remote.incarnation(), "", 1), remote, from);
            }
        }
    }
}
