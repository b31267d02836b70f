package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The common context of all parts of membership: settings, randomness, timers and the table, and the time and effects
 * of the present input.
 */
final class Turn {
    private static final int MAX_PACKETS = 12;
    private static final int UPDATES_PER_PACKET = 25;
    private static final int LITTLE = 4; // updates

    final MembershipSettings settings;
    final RandomGenerator random;
    final Timers<Timer> timers = new Timers<>();
    final MemberTable table = new MemberTable();
    final UpdateQueue queue = new UpdateQueue();
    final Health health;
    /** This node's own row. */
    final Entry self;

    long nowNanos;
    List<Effect> effects = new ArrayList<>();
    /** When the table last changed in a way that must spread. */
    long changedNanos;
    /** Digest of other state, compared along with the table's. */
    int extraDigest;

    /** The wall clock when this node's time began. */
    long startMillis;

    private long gossipedNanos; // when the latest gossip round began
    private long gossipedBeforeNanos; // and the one before
    private Learned learned = new Learned(0, null, 0);

    Turn(MembershipSettings settings, Member self, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        gossipedNanos = gossipedBeforeNanos = -settings.gossipIntervalNanos();
        this.health = new Health(this);
        this.self = table.entry(table.add(self, learned));
    }

    /** The wall clock at a moment of this node's time. */
    long epochMillis(long atNanos) {
        return startMillis + atNanos / 1_000_000;
    }

    void begin(long nowNanos, List<Effect> effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    /** Describes news that arrives now from {@code from}. All news of one message shares the same object. */
    Learned learned(@Nullable Address from, int hops) {
        Learned last = learned;
        if (last.atNanos() == nowNanos && last.hops() == hops && Objects.equals(last.from(), from)) return last;
        return learned = new Learned(nowNanos, from, hops);
    }

    String selfName() {
        return self.member.name();
    }

    /** The digest in probes: the table's combined with the extra one. Never 0, which stands for none. */
    int digest() {
        int digest =
                settings.partialView() ? extraDigest : table.digest() ^ extraDigest; // neighbours hold different tables
        return digest == 0 ? 1 : digest;
    }

    /** This node could not reach that member. */
    Update accusation(Member member) {
        return new Update.Suspect(member.name(), member.generation(), member.incarnation(), selfName(), 0);
    }

    void send(Address to, Message message) {
        effects.add(new Effect.Send(Route.datagram(to), message));
    }

    void send(Route to, Message message) {
        effects.add(new Effect.Send(to, message));
    }

    void publish(MembershipEvent event) {
        effects.add(new Effect.Publish(event));
    }

    /**
     * Queues news and starts a gossip round at once, unless one has begun within a gossip period. If there is little
     * news, a second one may begin in that time, so that a verdict need not wait because a suspicion has just left.
     */
    void spread(Update update) {
        if (settings.partialView()) {
            if (update instanceof Update.Alive(Member member, int hops) && member.equals(self.member))
                for (Member neighbor : live(selfName())) send(neighbor.address(), new Message.MemberRecord(member));
            return; // only its neighbours need to know
        }
        queue.add(update);
        changedNanos = nowNanos;
        long lastNanos = queue.size() <= LITTLE ? gossipedBeforeNanos : gossipedNanos;
        long dueNanos = Math.max(nowNanos, lastNanos + settings.gossipIntervalNanos());
        if (timers.deadlineNanos(new Timer.GossipDue()) > dueNanos) timers.set(new Timer.GossipDue(), dueNanos);
    }

    /** The live members but the one with that name. */
    List<Member> live(String but) {
        List<Member> live = new ArrayList<>();
        for (int i = 0; i < table.size(); i++) {
            Member member = table.member(i);
            if (member.isLive() && !member.name().equals(but)) live.add(member);
        }
        return live;
    }

    /** One gossip round: sends queued updates to random members. */
    void gossip() {
        if (queue.isEmpty()) return;
        gossipedBeforeNanos = gossipedNanos;
        gossipedNanos = nowNanos;
        // A burst of news (a storm of joins, a healed partition) may need several packets per round.
        int packets = Math.min(MAX_PACKETS, 1 + queue.size() / UPDATES_PER_PACKET);
        for (Member target : table.sample(settings.gossipFanout(), self, null, random))
            effects.add(new Effect.Gossip(target.address(), packets));
        timers.set(new Timer.GossipDue(), nowNanos + settings.gossipIntervalNanos());
    }

    /** A random time between half and one and a half of {@code nanos}, so that nodes do not fall into step. */
    long jittered(long nanos) {
        return nanos / 2 + random.nextLong(Math.max(1, nanos));
    }
}
