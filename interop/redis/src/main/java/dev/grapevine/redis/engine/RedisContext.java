package dev.grapevine.redis.engine;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** The shared state of one node: its components and the current time. */
final class RedisContext {
    private static final long MILLI = 1_000_000;
    private static final long INITIAL_MILLIS = 1_000_000_000_000L; // keeps times above 0, which means never
    private static final long SKEW_MILLIS = 500;
    /** An id that no node has. */
    private static final String NO_MASTER = "0".repeat(40);

    final RedisSettings settings;
    final RandomGenerator random;
    final Map<String, Long> metrics = new TreeMap<>(); // message and error counters
    final Cluster cluster;
    final EventHistory events;
    final LinkManager links;
    final GossipSection gossip;
    final SlotOwnership slots;
    final FailureDetector detector;
    final DuplicateIds duplicates;
    final Election election;
    final ManualFailover manualFailover;
    private Effects effects = new Effects();
    private long base = INITIAL_MILLIS;
    private boolean hasClock;
    private long skew;
    private long now = INITIAL_MILLIS;

    RedisContext(RedisSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.cluster = new Cluster(new ClusterNode(settings.id(), Flags.MYSELF | Flags.MASTER, 0));
        this.events = new EventHistory(this);
        this.links = new LinkManager(this);
        this.gossip = new GossipSection(this);
        this.slots = new SlotOwnership(this);
        this.detector = new FailureDetector(this);
        this.duplicates = new DuplicateIds(this);
        this.election = new Election(this);
        this.manualFailover = new ManualFailover(this);
    }

    void begin(long nowNanos, Effects effects) {
        this.effects = effects;
        this.now = base + nowNanos / MILLI;
    }

    /** Returns monotonic milliseconds. Close to the wall clock, but see {@link #toEpochMillis}. */
    long now() {
        return now;
    }

    void setWallClock(long epochMillis) {
        if (!hasClock) {
            base += epochMillis - now;
            now = epochMillis;
        }
        hasClock = true;
        skew = Math.abs(epochMillis - now) < SKEW_MILLIS ? 0 : epochMillis - now;
    }

    /** Converts a time to the wall clock; 0 stays 0. */
    long toEpochMillis(long time) {
        return time == 0 ? 0 : time + skew;
    }

    /** Converts a peer's wall-clock time in seconds to the local monotonic clock. */
    long fromEpochSeconds(long epochSeconds) {
        return epochSeconds * 1000 - skew;
    }

    /** Publishes nodes.conf, which must be saved before any later message is sent. */
    void saveConfig() {
        cluster.dirty = false;
        add(new Effect.Publish(new ConfigChanged(NodesConf.text(this))));
    }

    void add(Effect effect) {
        effects.add(effect);
    }

    void count(String metric) {
        metrics.merge(metric, 1L, Long::sum);
    }

    long nodeTimeout() {
        return settings.timeoutMillis();
    }

    /**
     * Returns the header for an outgoing message. An observer presents itself as a replica of no master: the servers
     * then refuse to give it slots or replicas, and it has no epoch that could collide with theirs.
     */
    Header header(int messageFlags) {
        ClusterNode self = cluster.self;
        ClusterNode owner = self.master == null ? self : self.master;
        return new Header(
                settings.port(),
                cluster.currentEpoch,
                owner.configEpoch,
                self.offset,
                self.id,
                owner.slots,
                settings.isObserver() ? NO_MASTER : self.master == null ? "" : self.master.id,
                settings.ip(),
                0,
                settings.busPort(),
                settings.isObserver() ? Flags.MYSELF | Flags.REPLICA : self.flags,
                slots.isDown(),
                messageFlags | manualFailover.messageFlags() | Header.EXT_DATA);
    }
}
