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
 * <p>A <em>past life</em> is a writer of shared entries whose process has ended and whose values were all replaced.
 * Nobody needs its updates. A node only notes how far it knew them, to recognise old copies that a member brings back
 * after a long absence.
 */
final class OriginLogs {
    private static final long PAST_NANOS = 60_000_000_000L; // by then, all members have forgotten an ended life's past
    private static final int MOST_PAST_LIVES = 500;

    private record PastLife(long complete, long collected) {}

    private final Map<Origin, OriginLog> logs = new LinkedHashMap<>();
    private final Map<Long, OriginLog> byHash = new HashMap<>(); // only looked up
    private final LinkedHashMap<Long, PastLife> pastLives = new LinkedHashMap<>(); // by hash, oldest first
    private Predicate<Origin> isOver = origin -> false;
    private Consumer<OriginLog> onChanged = log -> {};
    private Consumer<Origin> onForgotten = origin -> {};
    private long hash;
    private int inUse;

    /** From now on, tells of each change of a log, and of each origin about which nothing is known any more. */
    void watch(Consumer<OriginLog> onChanged, Consumer<Origin> onForgotten) {
        this.onChanged = onChanged;
        this.onForgotten = onForgotten;
    }

    /** The log of an origin, created if there is none. */
    OriginLog of(Origin origin) {
        OriginLog log = logs.get(origin);
        if (log != null) return log;
        log = get(origin); // a past life continues
        if (log == null) log = new OriginLog(origin);
        logs.put(origin, log);
        byHash.put(origin.hash(), log);
        log.ended = isOver.test(origin);
        changed(log);
        return log;
    }

    /**
     * The members changed.
     *
     * @param writers of shared entries, in the members' present processes
     * @param isOver whether an origin's process has ended
     * @return the logs whose process has ended since the last call
     */
    List<OriginLog> judge(Collection<Origin> writers, Predicate<Origin> isOver) {
        this.isOver = isOver;
        for (Origin each : writers) if (pastLives.containsKey(each.hash())) of(each); // it was away for long
        List<OriginLog> ended = new ArrayList<>();
        for (OriginLog log : logs.values()) {
            boolean was = log.ended;
            log.ended = isOver.test(log.origin);
            if (log.ended == was) continue;
            changed(log);
            if (log.ended) ended.add(log);
        }
        return ended;
    }

    /** The log of an origin, to read only; null if there is none. */
    @Nullable
    OriginLog get(Origin origin) {
        OriginLog log = logs.get(origin);
        return log == null && origin.shared() ? past(origin.hash()) : log;
    }

    /** The log of an origin, to read only; null if there is none. */
    @Nullable
    OriginLog get(long originHash) {
        OriginLog log = byHash.get(originHash);
        return log == null ? past(originHash) : log;
    }

    /** A new log that continues where a past life stopped; null if there is no such life. */
    private @Nullable OriginLog past(long originHash) {
        PastLife life = pastLives.get(originHash);
        if (life == null) return null;
        OriginLog log = new OriginLog(Origin.writer(originHash));
        log.completed(life.complete());
        log.collected = life.collected();
        log.ended = true;
        log.stored();
        return log;
    }

    /** Whether an origin has been at rest for long, and this node knows it up to {@code version}. */
    boolean isPast(long originHash, long version) {
        PastLife life = byHash.containsKey(originHash) ? null : pastLives.get(originHash);
        return life != null && life.complete() >= version;
    }

    /** The bytes of a large value that this key waited for are here, or no longer needed. */
    void release(StateKey key) {
        for (OriginLog log : logs.values()) if (log.release(key)) changed(log);
    }

    /** Replaces each log that has been at rest for a minute by a short note. */
    void rest(long nowNanos) {
        rest(nowNanos, PAST_NANOS);
    }

    /** Replaces each log that has been at rest for {@code patienceNanos} by a short note. */
    void rest(long nowNanos, long patienceNanos) {
        for (OriginLog log : List.copyOf(logs.values())) {
            log.restsSinceNanos = log.isAtRest() ? Math.min(log.restsSinceNanos, nowNanos) : Long.MAX_VALUE;
            if (log.restsSinceNanos > nowNanos - patienceNanos) continue;
            remove(log.origin);
            if (log.clock == 0) onForgotten.accept(log.origin);
            else pastLives.put(log.origin.hash(), new PastLife(log.complete, log.collected));
            if (pastLives.size() <= MOST_PAST_LIVES) continue;
            long oldest = pastLives.pollFirstEntry().getKey();
            if (!byHash.containsKey(oldest)) onForgotten.accept(Origin.writer(oldest));
        }
    }

    /** For how long each log has been at rest, in milliseconds. Its age travels with it, so that it is forgotten in time. */
    VersionVector ages(long nowNanos) {
        Map<Origin, Long> ages = new TreeMap<>();
        for (OriginLog log : logs.values())
            if (log.isAtRest()) ages.put(log.origin, 1 + Math.max(0, nowNanos - log.restsSinceNanos) / 1_000_000);
        return VersionVector.of(ages);
    }

    /** Another node's {@link #ages}. */
    void aged(VersionVector ages, long nowNanos) {
        for (int i = 0; i < ages.size(); i++) {
            OriginLog log = logs.get(ages.origin(i));
            long sinceNanos = nowNanos - Math.min(ages.version(i), PAST_NANOS / 1_000_000) * 1_000_000;
            if (log != null) log.restsSinceNanos = Math.min(log.restsSinceNanos, sinceNanos);
        }
    }

    boolean isOver(Origin origin) {
        OriginLog log = logs.get(origin);
        return log != null && log.ended;
    }

    /** All logs in the order of their creation. */
    Collection<OriginLog> all() {
        return Collections.unmodifiableCollection(logs.values());
    }

    /** All logs, those of past lives first; to read only. */
    List<OriginLog> everything() {
        List<OriginLog> all = new ArrayList<>();
        for (long life : pastLives.keySet()) if (!byHash.containsKey(life)) all.add(Objects.requireNonNull(past(life)));
        all.addAll(logs.values());
        return all;
    }

    Set<Origin> origins() {
        return Collections.unmodifiableSet(logs.keySet());
    }

    /** Number of logs that others can learn something from. */
    int inUse() {
        return inUse;
    }

    /** Equal on nodes that have the same updates of all origins. */
    long hash() {
        return hash;
    }

    /** Updates the hash after a log changed. */
    void changed(OriginLog log) {
        if (log.counted != 0) inUse--;
        hash ^= log.counted;
        log.counted = log.term();
        hash ^= log.counted;
        if (log.counted != 0) inUse++;
        onChanged.accept(log);
    }

    /** Removes a log and returns it; null if there is none. */
    @Nullable
    OriginLog remove(Origin origin) {
        OriginLog log = logs.remove(origin);
        if (log == null) return null;
        byHash.remove(origin.hash());
        if (log.counted != 0) inUse--;
        hash ^= log.counted;
        return log;
    }

    /**
     * A version vector over all logs whose {@code version} is above 0, for a peer to learn from. Leaves out most lives
     * that are over and left nothing, but not those {@code old} ones of which the peer still has values.
     */
    VersionVector vector(Set<Long> old, ToLongFunction<OriginLog> version) {
        Map<Origin, Long> versions = new TreeMap<>();
        for (OriginLog log : everything()) {
            boolean isNeeded = logs.containsKey(log.origin) || old.contains(log.origin.hash());
            if (isNeeded && version.applyAsLong(log) > 0) versions.put(log.origin, version.applyAsLong(log));
        }
        return VersionVector.of(versions);
    }
}
