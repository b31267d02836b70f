package dev.grapevine.caffeine;

import com.github.benmanes.caffeine.cache.Cache;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the age of a cache's entries while it may miss evictions. It drops a fifteenth of the keys at a time, other ones
 * on each member, so that the source of the data sees no burst. Thread-safe.
 *
 * <p>A node that may be the one that is cut off begins at once: its first two passes over all keys take 30 s each, and each further
 * one twice as long as the last. For a node that hears from most members, a silent one has most likely died, so it begins after an hour.
 */
final class GradualExpiry {
    /** How often {@link #tick} must be called. */
    static final Duration TICK = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterCache.class);
    private static final int PARTS = 15;
    private static final int MAX_TICKS_PER_PART = 16; // a pass in 8 minutes
    private static final int TICKS_PER_HOUR = 1_800;

    private final String name;
    private final Cache<?, ?> cache;
    private final EvictionClock clock;
    private final int salt;

    private Set<StalenessRisk> risks = Set.of();
    private boolean isInMinority;
    private boolean isLogged;
    private int partsOwed; // for risks that have ended
    private int part; // never reset, so that frequent changes starve no key
    private int partsSinceChange;
    private int ticksPerPart = 1;
    private int ticks;

    GradualExpiry(String member, String name, Cache<?, ?> cache, EvictionClock clock) {
        this.salt = member.hashCode();
        this.name = name;
        this.cache = cache;
        this.clock = clock;
    }

    /** @param isInMinority whether this node hears from at most half of the members that have the cache */
    synchronized void setRisks(Set<StalenessRisk> current, boolean isInMinority) {
        if (current.equals(risks) && isInMinority == this.isInMinority) return;
        // Or a failure every hour would put the expiry off for ever.
        boolean goesOn = !risks.isEmpty() && !isInMinority && !this.isInMinority;
        risks = Set.copyOf(current);
        this.isInMinority = isInMinority;
        partsSinceChange = 0;
        ticksPerPart = isInMinority ? 1 : TICKS_PER_HOUR / PARTS;
        if (!goesOn) ticks = isInMinority ? 0 : -TICKS_PER_HOUR;
    }

    /** Drops each entry, and each load that is under way, once more within 30 s. Call it when the risks change. */
    synchronized void expireAll() {
        clock.clear();
        partsOwed = PARTS;
    }

    /** Call it before the cache is cleared. */
    synchronized void onClear() {
        partsOwed = 0;
    }

    void tick() {
        int due = nextPart();
        if (due >= 0) cache.asMap().keySet().removeIf(key -> partOf(key) == due);
    }

    /** Returns -1 if none is due. */
    private synchronized int nextPart() {
        // A crash has had its line with the clear.
        Optional<StalenessRisk> notable = risks.stream()
                .filter(risk -> risk.cause() != StalenessRisk.Cause.REFUSING)
                .findAny();
        if (isLogged == notable.isEmpty()) {
            isLogged = !isLogged;
            if (notable.isPresent())
                LOG.warn(
                        "cache {}: entries expire {}, since evictions may be missed: {}",
                        name,
                        isInMinority ? "early" : "after one to two hours",
                        notable.get());
            else LOG.info("cache {}: entries no longer expire early", name);
        }
        if (partsOwed > 0) partsOwed--;
        else if (risks.isEmpty() || ++ticks < ticksPerPart) return -1;
        else {
            ticks = 0;
            boolean endsPass = ++partsSinceChange % PARTS == 0 && partsSinceChange > PARTS;
            if (endsPass && (ticksPerPart < MAX_TICKS_PER_PART || risks.stream().allMatch(StalenessRisk::fades)))
                ticksPerPart *= 2;
        }
        part = (part + 1) % PARTS;
        return part;
    }

    private int partOf(Object key) {
        return (int) ((((long) key.hashCode() + salt) * 0x9E3779B97F4A7C15L >>> 32) * PARTS >>> 32);
    }
}
