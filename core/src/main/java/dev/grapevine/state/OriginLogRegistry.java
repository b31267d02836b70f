package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The logs of all origins, and one hash over them.
 *
 * <p>A shared origin is <em>retired</em> once its process has ended and all its values were overwritten. Its empty log
 * stays, to recognize the stale copies of a member that returns. It is <em>archived</em>, and so left out of all digests,
 * once a {@link Checkpoint} lists it, and is forgotten with that.
 */
final class OriginLogRegistry {
    static final int MAX_BUCKETS = 256;

    Interner interner = Interner.NONE; // for the origins

    private final long hashSecret;
    private final int maxBufferedRanges;
    // The key is an Origin or its hash.
    private final RowTable<Object, OriginLog> logs = new RowTable<>() {
        @Override
        boolean hasKey(OriginLog log, Object key) {
            return key instanceof Long originHash ? log.origin.hash() == originHash : log.origin.equals(key);
        }

        @Override
        int hashOfKeyIn(OriginLog log) {
            return tableHash(log.origin.hash());
        }
    };
    private ToLongFunction<Origin> generationOf = origin -> 0;
    private Predicate<Origin> hasEnded = origin -> false;
    private Consumer<OriginLog> onChanged = log -> {};
    private Consumer<Origin> onDropped = origin -> {};
    private long hash;
    private int[] bucketHashes = {}; // MAX_BUCKETS once there are updates
    private int activeCount;
    private long created;
    private boolean hasShared;
    private @Nullable OriginLog recent; // a batch of updates asks for the same log again and again

    /** Creates an empty registry. The secret protects against hash flooding, and affects no result or order. */
    OriginLogRegistry(long hashSecret, Limits limits) {
        maxBufferedRanges = limits.get(Limit.BUFFERED_RANGES);
        this.hashSecret = hashSecret;
    }

    private int tableHash(long originHash) {
        return (int) Hash.mix(originHash ^ hashSecret);
    }

    /** Returns the log of an origin; null if there is none. */
    @Nullable
    OriginLog get(Origin origin) {
        if (recent == null || !recent.origin.equals(origin)) recent = logs.get(tableHash(origin.hash()), origin);
        return recent;
    }

    @Nullable
    OriginLog get(long originHash) {
        return logs.get(tableHash(originHash), originHash);
    }

    /** Registers listeners for changed logs and for those that are dropped. */
    void setListeners(Consumer<OriginLog> onChanged, Consumer<Origin> onDropped) {
        this.onChanged = onChanged;
        this.onDropped = onDropped;
    }

    /** Returns the log of an origin, created if there is none. */
    OriginLog of(Origin origin) {
        OriginLog log = get(origin);
        if (log != null) return log;
        log = new OriginLog(interner.intern(origin), maxBufferedRanges);
        logs.add(tableHash(origin.hash()), log);
        created++;
        hasShared |= origin.shared();
        log.ended = hasEnded.test(origin);
        log.startedMillis = generationOf.applyAsLong(origin);
        onLogChanged(log);
        return log;
    }

    /** Sets the members, which tell when an origin's process has started and whether it has ended. */
    void setMembers(ReplicaMembers members) {
        hasEnded = origin -> origin.shared() && members.hasEnded(origin);
        generationOf =
                origin -> origin.shared() && members.writer(origin) instanceof Member member ? member.generation() : 0;
    }

    /** Checks again whether an origin's process has ended. Returns its log if that is news, otherwise null. */
    @Nullable
    OriginLog updateEnded(Origin origin) {
        OriginLog log = get(origin);
        if (log == null || log.ended == hasEnded.test(origin)) return null;
        log.ended = !log.ended;
        if (!log.ended) log.startedMillis = generationOf.applyAsLong(origin);
        onLogChanged(log);
        return log.ended ? log : null;
    }

    /** Returns whether there has been a log of a shared origin. */
    boolean hasShared() {
        return hasShared;
    }

    boolean isCompleted(Origin origin, long version) {
        return get(origin) instanceof OriginLog log ? log.complete >= version : version <= 0;
    }

    /** Notes the versions of a checkpoint that this replica has passed. */
    void onCheckpoint(long id, VersionVector completed, VersionVector retired) {
        for (int i = 0; i < completed.size(); i++) {
            if (!(get(completed.origin(i)) instanceof OriginLog log) || completed.version(i) < log.checkpointed)
                continue;
            log.checkpointed = completed.version(i);
            log.checkpointedIn = id;
        }
        for (int i = 0; i < retired.size(); i++) {
            if (!(get(retired.origin(i)) instanceof OriginLog log)) continue;
            log.checkpointed = Math.max(log.checkpointed, retired.version(i));
            log.archived = Math.max(log.archived, retired.version(i));
            CoverageProbe.ORIGIN_ARCHIVED.hit();
            setDigest(log, log.digest());
        }
    }

    /** Closes the gaps that are still as a checkpoint has listed them. */
    void closeGaps(VersionVector gaps, Runnable onClosed) {
        for (int i = 0; i < gaps.size(); i++) {
            if (!(get(gaps.origin(i)) instanceof OriginLog log) || log.gapDigest() != gaps.version(i)) continue;
            CoverageProbe.GAP_CLOSED.hit();
            log.closeGap();
            onLogChanged(log);
            onClosed.run();
        }
    }

    void unarchiveAll() {
        for (OriginLog log : all()) {
            log.archived = 0;
            setDigest(log, log.digest());
        }
    }

    /** Removes a shared origin's log, also from the disk. */
    void drop(Origin origin) {
        remove(origin);
        onDropped.accept(origin);
    }

    boolean hasEnded(Origin origin) {
        OriginLog log = get(origin);
        return log != null && log.ended;
    }

    /** Returns a new list of all logs, in an order that depends only on the registry's history. */
    List<OriginLog> all() {
        List<OriginLog> all = new ArrayList<>(activeCount);
        logs.forEach(all::add);
        return all;
    }

    /** Returns how many logs have been created so far. */
    long created() {
        return created;
    }

    /** Returns the number of logs that have anything to offer to peers. */
    int activeCount() {
        return activeCount;
    }

    /** Returns a hash that is equal on nodes with the same updates. */
    long hash() {
        return hash;
    }

    static int fold(long hash) {
        return (int) (hash ^ hash >>> 32);
    }

    /** Returns one hash per {@linkplain #bucket bucket}; {@code count} is a power of two up to {@link #MAX_BUCKETS}. */
    int[] bucketHashes(int count) {
        if (count == 1) return new int[] {fold(hash)};
        int[] hashes = new int[count];
        for (int i = 0; i < bucketHashes.length; i++) hashes[i * count / MAX_BUCKETS] ^= bucketHashes[i];
        return hashes;
    }

    /** Returns the logs with anything to offer that are in these of {@code count} buckets. */
    List<OriginLog> activeIn(List<Integer> buckets, int count) {
        List<OriginLog> found = new ArrayList<>();
        BitSet selected = new BitSet();
        buckets.forEach(selected::set);
        if (!selected.isEmpty())
            logs.forEach(log -> {
                if (selected.get(bucket(log, count)) && log.isActive()) found.add(log);
            });
        return found;
    }

    /** Returns which of {@code count} buckets a log is in: the leading bits of its origin's hash. */
    static int bucket(OriginLog log, int count) {
        return count == 1 ? 0 : (int) (log.origin.hash() >>> 64 - Integer.numberOfTrailingZeros(count));
    }

    /** Updates the hashes after a log changed. */
    void onLogChanged(OriginLog log) {
        setDigest(log, log.digest());
        onChanged.accept(log);
    }

    private void setDigest(OriginLog log, long digest) {
        if (digest == log.lastDigest) return;
        if (bucketHashes.length == 0) bucketHashes = new int[MAX_BUCKETS];
        activeCount += (digest == 0 ? 0 : 1) - (log.lastDigest == 0 ? 0 : 1);
        Invariant.check(activeCount >= 0, "each active log is counted once");
        hash ^= log.lastDigest ^ digest;
        bucketHashes[bucket(log, MAX_BUCKETS)] ^= fold(log.lastDigest ^ digest);
        log.lastDigest = digest;
    }

    /** Removes a log and returns it; null if there is none. */
    @Nullable
    OriginLog remove(Origin origin) {
        OriginLog log = get(origin);
        if (log == null) return null;
        recent = null;
        logs.remove(tableHash(origin.hash()), logs.find(tableHash(origin.hash()), origin));

        setDigest(log, 0);
        return log;
    }

    /** Returns a version vector over all logs whose {@code version} is above 0. */
    VersionVector vector(ToLongFunction<OriginLog> version) {
        Map<Origin, Long> versions = new TreeMap<>();
        logs.forEach(log -> {
            long number = version.applyAsLong(log);
            if (number != 0) versions.put(log.origin, number);
        });
        return VersionVector.of(versions);
    }
}
