package dev.grapevine.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * then archived: only its progress is kept, to recognize stale copies that a member brings back after a long outage.
 */
final class OriginLogRegistry {
    private static final long ARCHIVE_DELAY_NANOS =
            60_000_000_000L; // by then, all members have pruned the origin from their vectors
    private static final int MAX_ARCHIVED = 500;

    private record ArchivedLog(long complete, long collected) {}

    private final Map<Origin, OriginLog> logs = new LinkedHashMap<>();
    private final Map<Long, OriginLog> byHash = new HashMap<>(); // never iterated
    private final LinkedHashMap<Long, ArchivedLog> archive = new LinkedHashMap<>(); // by hash, oldest first
    private Predicate<Origin> hasEnded = origin -> false;
    private Consumer<OriginLog> onChanged = log -> {};
    private Consumer<Origin> onDropped = origin -> {};
    private long hash;
    private int activeCount;

    /** Registers listeners for changed logs and for origins that are dropped entirely. */
    void setListeners(Consumer<OriginLog> onChanged, Consumer<Origin> onDropped) {
        this.onChanged = onChanged;
        this.onDropped = onDropped;
    }

    /** Returns the log of an origin, created if there is none. */
    OriginLog of(Origin origin) {
        OriginLog log = logs.get(origin);
        if (log != null) return log;
        log = get(origin); // reactivates an archived log
        if (log == null) log = new OriginLog(origin);
        logs.put(origin, log);
        byHash.put(origin.hash(), log);
        log.ended = hasEnded.test(origin);
        onLogChanged(log);
        return log;
    }

    /**
     * Updates which origins have ended, after a membership change.
     *
     * @param writers the shared origins of the members' current processes
     * @return the logs whose process has ended since the last call
     */
    List<OriginLog> updateEnded(Collection<Origin> writers, Predicate<Origin> hasEnded) {
        this.hasEnded = hasEnded;
        for (Origin writer : writers)
            if (archive.containsKey(writer.hash())) of(writer); // the member returned after a long outage
        List<OriginLog> ended = new ArrayList<>();
        for (OriginLog log : logs.values()) {
            boolean wasEnded = log.ended;
            log.ended = hasEnded.test(log.origin);
            if (log.ended == wasEnded) continue;
            onLogChanged(log);
            if (log.ended) ended.add(log);
        }
        return ended;
    }

    /** Returns the log of an origin, to read only; null if there is none. */
    @Nullable
    OriginLog get(Origin origin) {
        OriginLog log = logs.get(origin);
        return log == null && origin.shared() ? fromArchive(origin.hash()) : log;
    }

    /** Returns the log of an origin, to read only; null if there is none. */
    @Nullable
    OriginLog get(long originHash) {
        OriginLog log = byHash.get(originHash);
        return log == null ? fromArchive(originHash) : log;
    }

    /** Rebuilds a log from the archive; null if it is not there. */
    private @Nullable OriginLog fromArchive(long originHash) {
        ArchivedLog archived = archive.get(originHash);
        if (archived == null) return null;
        OriginLog log = new OriginLog(Origin.writer(originHash));
        log.markComplete(archived.complete());
        log.collected = archived.collected();
        log.ended = true;
        log.markStored();
        return log;
    }

    /** Returns whether an origin is archived and complete up to {@code version}. */
    boolean isArchived(long originHash, long version) {
        ArchivedLog archived = byHash.containsKey(originHash) ? null : archive.get(originHash);
        return archived != null && archived.complete() >= version;
    }

    /** Releases a key whose large value has arrived or is no longer needed. */
    void release(StateKey key) {
        for (OriginLog log : logs.values()) if (log.release(key)) onLogChanged(log);
    }

    /** Archives the logs that have been retired for a minute. */
    void archiveRetired(long nowNanos) {
        archiveRetired(nowNanos, ARCHIVE_DELAY_NANOS);
    }

    /** Archives the logs that have been retired for {@code delayNanos}. */
    void archiveRetired(long nowNanos, long delayNanos) {
        for (OriginLog log : List.copyOf(logs.values())) {
            log.retiredSinceNanos = log.isRetired() ? Math.min(log.retiredSinceNanos, nowNanos) : Long.MAX_VALUE;
            if (log.retiredSinceNanos > nowNanos - delayNanos) continue;
            remove(log.origin);
            if (log.maxVersion == 0) onDropped.accept(log.origin);
            else archive.put(log.origin.hash(), new ArchivedLog(log.complete, log.collected));
            if (archive.size() <= MAX_ARCHIVED) continue;
            long oldest = archive.pollFirstEntry().getKey();
            if (!byHash.containsKey(oldest)) onDropped.accept(Origin.writer(oldest));
        }
    }

    /**
     * Returns how long each log has been retired, in milliseconds. Peers adopt these ages, so that logs are archived on
     * time.
     */
    VersionVector ages(long nowNanos) {
        Map<Origin, Long> ages = new TreeMap<>();
        for (OriginLog log : logs.values())
            if (log.isRetired()) ages.put(log.origin, 1 + Math.max(0, nowNanos - log.retiredSinceNanos) / 1_000_000);
        return VersionVector.of(ages);
    }

    /** Adopts another node's {@link #ages}. */
    void adoptAges(VersionVector ages, long nowNanos) {
        for (int i = 0; i < ages.size(); i++) {
            OriginLog log = logs.get(ages.origin(i));
            long sinceNanos = nowNanos - Math.min(ages.version(i), ARCHIVE_DELAY_NANOS / 1_000_000) * 1_000_000;
            if (log != null) log.retiredSinceNanos = Math.min(log.retiredSinceNanos, sinceNanos);
        }
    }

    boolean hasEnded(Origin origin) {
        OriginLog log = logs.get(origin);
        return log != null && log.ended;
    }

    /** Returns all logs in the order of their creation. */
    Collection<OriginLog> all() {
        return Collections.unmodifiableCollection(logs.values());
    }

    /** Returns all logs, archived ones first; read-only. */
    List<OriginLog> allIncludingArchived() {
        List<OriginLog> all = new ArrayList<>();
        for (long originHash : archive.keySet())
            if (!byHash.containsKey(originHash)) all.add(Objects.requireNonNull(fromArchive(originHash)));
        all.addAll(logs.values());
        return all;
    }

    Set<Origin> origins() {
        return Collections.unmodifiableSet(logs.keySet());
    }

    /** Returns the number of logs that have anything to offer to peers. */
    int activeCount() {
        return activeCount;
    }

    /** Returns a hash that is equal on nodes with the same updates. */
    long hash() {
        return hash;
    }

    /** Updates the hash after a log changed. */
    void onLogChanged(OriginLog log) {
        if (log.lastDigest != 0) activeCount--;
        hash ^= log.lastDigest;
        log.lastDigest = log.digest();
        hash ^= log.lastDigest;
        if (log.lastDigest != 0) activeCount++;
        onChanged.accept(log);
    }

    /** Removes a log and returns it; null if there is none. */
    @Nullable
    OriginLog remove(Origin origin) {
        OriginLog log = logs.remove(origin);
        if (log == null) return null;
        byHash.remove(origin.hash());
        if (log.lastDigest != 0) activeCount--;
        hash ^= log.lastDigest;
        return log;
    }

    /**
     * Returns a version vector over all logs whose {@code version} is above 0. Archived logs are omitted, except for
     * those in {@code referenced}, of which the peer still has values.
     */
    VersionVector vector(Set<Long> referenced, ToLongFunction<OriginLog> version) {
        Map<Origin, Long> versions = new TreeMap<>();
        for (OriginLog log : allIncludingArchived()) {
            boolean isNeeded = logs.containsKey(log.origin) || referenced.contains(log.origin.hash());
            if (isNeeded && version.applyAsLong(log) > 0) versions.put(log.origin, version.applyAsLong(log));
        }
        return VersionVector.of(versions);
    }
}
