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
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The logs of all origins, and one hash over them.
 *
 * <p>A shared origin is <em>retired</em> once its process has ended and all its values were overwritten. Its log is
 * then archived: only its progress is kept ({@link RetiredOrigins}), to recognize stale copies that a member brings back after a long outage.
 */
final class OriginLogRegistry {
    // By then, all members have pruned the origin from their vectors.
    private static final long ARCHIVE_DELAY_NANOS = LwwTombstones.CATCH_UP_NANOS;

    static final int MAX_BUCKETS = 256;

    RetiredOrigins retired = RetiredOrigins.NONE;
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
    private final Map<Origin, Long> retiredSinceNanos = new HashMap<>(); // never iterated
    private final Set<Origin> newlyRetired = new LinkedHashSet<>();
    private ToLongFunction<Origin> generationOf = origin -> 0;
    private Predicate<Origin> hasEnded = origin -> false;
    private Consumer<OriginLog> onChanged = log -> {};
    private Consumer<Origin> onDropped = origin -> {};
    private long hash;
    private int[] bucketHashes = {}; // MAX_BUCKETS once there are updates
    private int activeCount;
    private long created;

    /** Creates an empty registry. The secret protects against hash flooding, and affects no result or order. */
    OriginLogRegistry(long hashSecret, Limits limits) {
        maxBufferedRanges = limits.get(Limit.BUFFERED_RANGES);
        this.hashSecret = hashSecret;
    }

    private int tableHash(long originHash) {
        return (int) Hash.mix(originHash ^ hashSecret);
    }

    private @Nullable OriginLog current(Origin origin) {
        return logs.get(tableHash(origin.hash()), origin);
    }

    private @Nullable OriginLog current(long originHash) {
        return logs.get(tableHash(originHash), originHash);
    }

    /** Registers listeners for changed logs and for those that are dropped. */
    void setListeners(Consumer<OriginLog> onChanged, Consumer<Origin> onDropped) {
        this.onChanged = onChanged;
        this.onDropped = onDropped;
    }

    /** Returns the log of an origin, created if there is none. */
    OriginLog of(Origin origin) {
        OriginLog log = current(origin);
        if (log != null) return log;
        log = get(origin); // reactivates an archived log
        if (log != null) CoverageProbe.ARCHIVED_ORIGIN_REACTIVATED.hit();
        if (log == null) log = new OriginLog(interner.intern(origin), maxBufferedRanges);
        logs.add(tableHash(origin.hash()), log);
        created++;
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
        OriginLog log = current(origin);
        if (log == null && !hasEnded.test(origin) && retired.lastVersion(origin.hash()) > 0)
            of(origin); // the member returned after a long outage
        if (log == null || log.ended == hasEnded.test(origin)) return null;
        log.ended = !log.ended;
        if (!log.ended) log.startedMillis = generationOf.applyAsLong(origin);
        onLogChanged(log);
        return log.ended ? log : null;
    }

    /** Returns the log of an origin, to read only; null if there is none. */
    @Nullable
    OriginLog get(Origin origin) {
        OriginLog log = current(origin);
        return log == null && origin.shared() ? fromArchive(origin.hash()) : log;
    }

    /** Returns the log of an origin, to read only; null if there is none. */
    @Nullable
    OriginLog get(long originHash) {
        OriginLog log = current(originHash);
        return log == null ? fromArchive(originHash) : log;
    }

    /** Rebuilds a log from the archive; null if it is not there. */
    private @Nullable OriginLog fromArchive(long originHash) {
        long version = retired.lastVersion(originHash);
        if (version == 0) return null;
        OriginLog log = new OriginLog(Origin.writer(originHash));
        log.markComplete(version);
        log.collected = version;
        log.ended = true;
        return log;
    }

    /** Returns whether an origin is archived and complete up to {@code version}. */
    boolean isArchived(long originHash, long version) {
        return current(originHash) == null && retired.lastVersion(originHash) >= Math.max(1, version);
    }

    RetiredOrigins.Position position() {
        return retired.position();
    }

    boolean hasNewRetirements() {
        return !newlyRetired.isEmpty();
    }

    /** Adds the logs that have retired to {@link #retired}. Only then can they be archived. */
    void recordRetirements(long epochMillis) {
        for (Origin origin : newlyRetired) {
            OriginLog log = current(origin);
            if (log != null && log.isRetired())
                retired = retired.with(origin.hash(), log.complete, Math.max(epochMillis, log.startedMillis));
        }
        newlyRetired.clear();
    }

    /** Returns the last versions that a peer's history has for the origins of this node's logs. */
    VersionVector retiredIn(RetiredOrigins history) {
        return vector(log -> log.origin.shared() ? history.lastVersion(log.origin.hash()) : 0);
    }

    /** Adopts the {@link OriginLog#startedMillis} that another node knows. */
    void adoptStarts(VersionVector starts) {
        for (OriginLog log : all())
            if (log.startedMillis == 0) log.startedMillis = Math.min(starts.get(log.origin), Origin.MAX_GENERATION);
    }

    /** Archives the logs that have been retired for a minute. */
    void archiveRetired(long nowNanos) {
        archiveRetired(nowNanos, ARCHIVE_DELAY_NANOS);
    }

    /** Archives the logs that have been retired for {@code delayNanos}. */
    void archiveRetired(long nowNanos, long delayNanos) {
        for (OriginLog log : all()) {
            if (!log.origin.shared()) continue;
            if (!log.isRetired()) retiredSinceNanos.remove(log.origin);
            if (!log.isRetired() || retiredSinceNanos.merge(log.origin, nowNanos, Math::min) > nowNanos - delayNanos)
                continue;
            if (retired.lastVersion(log.origin.hash()) >= log.complete) {
                CoverageProbe.ORIGIN_ARCHIVED.hit();
                drop(log.origin);
            } else newlyRetired.add(log.origin);
        }
    }

    /** Removes a shared origin's log, also from the disk. */
    void drop(Origin origin) {
        remove(origin);
        onDropped.accept(origin);
    }

    /**
     * Returns how long each log has been retired, in milliseconds. Peers adopt these ages, so that logs are archived on
     * time.
     */
    VersionVector ages(long nowNanos) {
        return vector(log -> log.isRetired()
                ? 1 + Math.max(0, nowNanos - retiredSinceNanos.getOrDefault(log.origin, nowNanos)) / 1_000_000
                : 0);
    }

    /** Adopts another node's {@link #ages}. */
    void adoptAges(VersionVector ages, long nowNanos) {
        for (int i = 0; i < ages.size(); i++) {
            OriginLog log = current(ages.origin(i));
            long sinceNanos = nowNanos - Math.min(ages.version(i), ARCHIVE_DELAY_NANOS / 1_000_000) * 1_000_000;
            if (log != null) retiredSinceNanos.merge(log.origin, sinceNanos, Math::min);
        }
    }

    boolean hasEnded(Origin origin) {
        OriginLog log = current(origin);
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
        if (log.isRetired()) newlyRetired.add(log.origin);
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
        OriginLog log = current(origin);
        if (log == null) return null;
        logs.remove(tableHash(origin.hash()), logs.find(tableHash(origin.hash()), origin));

        retiredSinceNanos.remove(origin);
        setDigest(log, 0);
        return log;
    }

    /** Returns a version vector over all logs whose {@code version} is above 0, except archived ones. */
    VersionVector vector(ToLongFunction<OriginLog> version) {
        Map<Origin, Long> versions = new TreeMap<>();
        logs.forEach(log -> {
            long number = version.applyAsLong(log);
            if (number != 0) versions.put(log.origin, number);
        });
        return VersionVector.of(versions);
    }
}
