package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.ToLongBiFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * State shared by the components of membership: settings, randomness, timers, the table, and the time and effects of
 * the current input.
 */
final class MembershipContext {
    private static final int MAX_PACKETS_PER_ROUND = 12;
    private static final int UPDATES_PER_PACKET = 25;
    private static final int SHORT_QUEUE_SIZE = 4;
    // About as long as an update spreads: log2 N rounds in the largest clusters.
    private static final int BURST_ROUNDS = 16;
    private static final int CANDIDATES_PER_TARGET = 4;

    final MembershipSettings settings;
    final Limits limits;
    final RandomGenerator random;
    final Timers<Timer> timers = new Timers<>();
    final MemberTable table = new MemberTable();
    final Tombstones tombstones = new Tombstones(this);
    final ZoneSampler zones = new ZoneSampler(this);
    final UpdateQueue queue = new UpdateQueue();
    final LocalHealth health;
    final FlapDamper flapDamper;
    /** This node's own row. */
    final MemberState self;

    Handshakes handshakes = Handshakes.NONE;
    Interner interner = Interner.NONE;
    ToLongBiFunction<Member, Member> detour = (relay, target) -> -1; // relays with a short one are preferred
    Predicate<Address> usesTcp = address -> false; // labels the evidence of direct probes
    long nowNanos;
    List<Effect> effects = new ArrayList<>();
    /** When the table last changed in a way that must spread. */
    long changedNanos;
    /** When this node last sent a join to a seed. */
    long lastJoinNanos = Long.MIN_VALUE / 2;
    /** Whether a seed has admitted this node, and so has sent it the member table. */
    boolean hasTable;
    /** Digest of other state, compared along with the table's. */
    int extraDigest;

    /** The wall clock at monotonic time 0. */
    long startMillis;

    private int recentUpdates; // how many were queued, halved every BURST_ROUNDS gossip intervals
    private long burstPeriod;
    private long lastGossipNanos; // when the latest gossip round began
    private long previousGossipNanos; // when the previous round began
    private Provenance provenance = new Provenance(0, null, 0);
    private @Nullable ViewStrategy view; // set after construction, because it depends on this context

    MembershipContext(MembershipSettings settings, Limits limits, Member self, RandomGenerator random) {
        this.settings = settings;
        this.limits = limits;
        this.random = random;
        lastGossipNanos = previousGossipNanos = -settings.gossipIntervalNanos();
        this.health = new LocalHealth(this);
        this.flapDamper = new FlapDamper(this, health);
        this.self = table.state(table.add(self, provenance));
    }

    /** Returns whether the table is too large to be sent over UDP to each newcomer. */
    boolean hasLargeTable() {
        return limits.isExceeded(Limit.UDP_TABLE_MEMBERS, table.live());
    }

    /** Converts monotonic time to epoch milliseconds. */
    long epochMillis(long atNanos) {
        return startMillis + atNanos / 1_000_000;
    }

    void setView(ViewStrategy view) {
        this.view = view;
    }

    ViewStrategy view() {
        return Objects.requireNonNull(view);
    }

    /**
     * Returns whether all nodes must agree on the member table. Only then are tables compared, and only then is a false
     * suspicion expensive; a wrongly dropped neighbor is easily replaced.
     */
    boolean needsAgreement() {
        return !settings.partialView();
    }

    /** Returns whether a member with this name is in the table, or is known to have left. */
    boolean hasHeardOf(String name) {
        return table.row(name) >= 0 || tombstones.get(name) != null;
    }

    /**
     * Returns whether this node must join also through seeds that it knows as members. The probes and joins of others can
     * find a restarted node first, and they bring no member table.
     */
    boolean lacksTable() {
        return !hasTable && needsAgreement();
    }

    /** Sends a join to a seed; {@code udpFailed} if several earlier attempts got no response. */
    void contactSeed(Address seed, int receiver, boolean udpFailed) {
        if (self.member.status() == Status.LEFT) return;
        lastJoinNanos = nowNanos;
        view().join(seed, receiver);
        if (!udpFailed) return;

        // TCP may get through where UDP is blocked.
        Message join = new Message.Join(self.member, seed, receiver);
        effects.add(new Effect.SendByStream(seed, -1, join, 2 * settings.maxProbeTimeoutNanos()));
    }

    void begin(long nowNanos, List<Effect> effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    /** Returns the provenance of an update that arrives now. Updates from one message share an instance. */
    Provenance provenance(@Nullable Address from, int hops) {
        Provenance last = provenance;
        if (last.atNanos() == nowNanos && last.hops() == hops && Objects.equals(last.from(), from)) return last;
        return provenance = new Provenance(nowNanos, from, hops);
    }

    String selfName() {
        return self.member.name();
    }

    /** Returns the digest to send in probes. Never 0, which stands for none. */
    int digest() {
        int digest = needsAgreement() ? table.digest() ^ extraDigest : extraDigest;
        return digest == 0 ? 1 : digest;
    }

    /** Returns this node's suspicion of that member as an update. */
    Update suspicionOf(Member member) {
        return new Update.Suspect(member.name(), member.generation(), member.incarnation(), selfName(), 0);
    }

    void send(Address to, Message message) {
        effects.add(new Effect.Send(ReturnAddress.datagram(to), message));
    }

    void send(ReturnAddress to, Message message) {
        effects.add(new Effect.Send(to, message));
    }

    void publish(MembershipEvent event) {
        effects.add(new Effect.Publish(event));
    }

    void disseminate(Update update) {
        view().disseminate(update);
    }

    /**
     * Queues an update and starts a gossip round immediately, unless one began within the gossip interval. A short queue
     * may start a second round in that time, so that a failure declaration need not wait behind the preceding suspicion.
     */
    void enqueue(Update update) {
        long period = nowNanos / (BURST_ROUNDS * settings.gossipIntervalNanos());
        recentUpdates = (recentUpdates >> Math.clamp(period - burstPeriod, 0, Integer.SIZE - 1)) + 1;
        burstPeriod = period;
        queue.add(update);
        changedNanos = nowNanos;
        long lastNanos = queue.size() <= SHORT_QUEUE_SIZE ? previousGossipNanos : lastGossipNanos;
        long dueNanos = Math.max(nowNanos, lastNanos + health.backOff(settings.gossipIntervalNanos()));
        if (timers.deadlineNanos(new Timer.GossipDue()) > dueNanos) timers.set(new Timer.GossipDue(), dueNanos);
    }

    /** Returns the live members except the named one. */
    List<Member> liveMembersExcept(String name) {
        List<Member> live = new ArrayList<>();
        for (int i = 0; i < table.size(); i++) {
            Member member = table.member(i);
            if (member.isLive() && !member.name().equals(name)) live.add(member);
        }
        return live;
    }

    /** Returns the live peers at the {@code length} positions after {@code start} on the ring of name hashes, in that order. */
    List<Member> livePeersInArc(long start, long length) {
        if (length == 0) return List.of();
        List<Integer> rows = new ArrayList<>();
        for (int row : table.rowsInRange(start + 1, start + length))
            if (row != self.row && table.member(row).isLive()) rows.add(row);
        if (rows.size() > 1) rows.sort((a, b) -> Long.compareUnsigned(table.hash(a) - start, table.hash(b) - start));
        List<Member> peers = new ArrayList<>(rows.size());
        for (int row : rows) peers.add(table.member(row));
        return peers;
    }

    /** Runs one gossip round: sends queued updates to random members. */
    void gossip() {
        if (queue.isEmpty()) return;
        previousGossipNanos = lastGossipNanos;
        lastGossipNanos = nowNanos;

        // A burst of updates (a mass join, a healed partition) may need several packets per round.
        int packets = Math.min(MAX_PACKETS_PER_ROUND, 1 + queue.size() / UPDATES_PER_PACKET);
        for (Member target : gossipTargets()) effects.add(new Effect.Gossip(target.address(), packets));
        timers.set(new Timer.GossipDue(), nowNanos + health.backOff(settings.gossipIntervalNanos()));
    }

    /** In a burst, each update is sent only a few times, so those must not go to the suspects of a partition. */
    private List<Member> gossipTargets() {
        int fanout = settings.gossipFanout();
        if (retransmitLimit() == settings.retransmitLimit(table.live()))
            return zones.preferOwnZone(table.sample(fanout, self, null, random), random);
        List<Member> candidates = table.sample(CANDIDATES_PER_TARGET * fanout, self, null, random);
        candidates.sort(Comparator.comparing(Member::status));
        return candidates.subList(0, Math.min(fanout, candidates.size()));
    }

    /** Returns how often an update is sent. A queue that drains as fast as it fills may hold a burst too. */
    int retransmitLimit() {
        return settings.retransmitLimit(table.live(), Math.max(queue.size(), recentUpdates));
    }

    /** Returns {@code nanos} with ±50 % jitter, so that nodes do not synchronize. */
    long jittered(long nanos) {
        return nanos / 2 + random.nextLong(Math.max(1, nanos));
    }
}
