package dev.grapevine.redis;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** The parts of one node, and the present moment. */
final class Context {
    private static final long MILLI = 1_000_000;
    private static final long SOME_DAY = 1_000_000_000_000L; // so that no time is 0, which means never
    private static final long SKEW_MILLIS = 500;

    final RedisSettings settings;
    final RandomGenerator random;
    final Map<String, Long> counts = new TreeMap<>(); // of messages, and of what was wrong with some
    final Cluster cluster;
    final Journal journal;
    final Links links;
    final Gossips gossips;
    final Claims claims;
    final Detector detector;
    final Elections elections;
    final Handover handover;
    private Effects effects = new Effects();
    private long base = SOME_DAY;
    private boolean hasClock;
    private long skew;
    private long now = SOME_DAY;

    Context(RedisSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.cluster = new Cluster(new ClusterNode(settings.id(), Flags.MYSELF | Flags.MASTER, 0));
        this.journal = new Journal(this);
        this.links = new Links(this);
        this.gossips = new Gossips(this);
        this.claims = new Claims(this);
        this.detector = new Detector(this);
        this.elections = new Elections(this);
        this.handover = new Handover(this);
    }

    void begin(long nowNanos, Effects effects) {
        this.effects = effects;
        this.now = base + nowNanos / MILLI;
    }

    /** Milliseconds; never runs backwards. Near the wall clock, but see {@link #wall}. */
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

    /** The wall clock at a moment; 0 for never. */
    long wall(long moment) {
        return moment == 0 ? 0 : moment + skew;
    }

    /** The moment of a wall-clock time that another node named in seconds. */
    long moment(long epochSeconds) {
        return epochSeconds * 1000 - skew;
    }

    /** Publishes the table of nodes, to be stored before anything that follows is sent. */
    void store() {
        cluster.isChanged = false;
        add(new Effect.Publish(new RedisEvent.Changed(NodesConf.text(this))));
    }

    void add(Effect effect) {
        effects.add(effect);
    }

    void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    long timeout() {
        return settings.timeoutMillis();
    }

    /** What this node says of itself in every message. */
    Header header(int marks) {
        ClusterNode self = cluster.self;
        ClusterNode owner = self.master == null ? self : self.master;
        return new Header(
                settings.port(),
                cluster.currentEpoch,
                owner.configEpoch,
                self.offset,
                self.id,
                owner.slots,
                self.master == null ? "" : self.master.id,
                settings.ip(),
                0,
                settings.busPort(),
                self.flags,
                claims.isDown(),
                marks | handover.marks() | Header.EXTENSIBLE);
    }
}
