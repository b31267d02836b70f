package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.redis.ClusterNode.Doubt;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Entry;
import dev.grapevine.redis.bus.Message.Greeting;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pings the others and finds out who does not answer. A node suspects another one on its own ({@link Flags#PFAIL}), and
 * gives it up once a majority of the masters suspects it ({@link Flags#FAIL}).
 */
final class Detector {
    private static final long LEAST_HANDSHAKE_MILLIS = 1_000;
    private static final long LEAST_EVICTION_MILLIS = 60_000;
    private static final long UNMENTIONED_MILLIS = 3_600_000;
    private static final long PING_MILLIS = 1_000;
    private static final int DRAWN = 5;
    private static final int LEAST_PINGS = 2;

    private final Context context;
    private long pingAt;
    private long pingReceived;
    private boolean isEvicted;
    private long pings;

    Detector(Context context) {
        this.context = context;
    }

    /** Ten times a second. */
    void tick() {
        long now = context.now();
        List<ClusterNode> others = context.cluster.others();
        for (ClusterNode each : others) connect(each);
        if (now >= pingAt) {
            pingAt = now + PING_MILLIS;
            pingOldest(others);
            expire(others);
            context.links.dropIdle();
        }
        for (ClusterNode each : others) if (!each.is(Flags.NOADDR | Flags.HANDSHAKE)) watch(each);
    }

    private void connect(ClusterNode node) {
        long now = context.now();
        if (node.is(Flags.HANDSHAKE) && now - node.createdAt > Math.max(context.timeout(), LEAST_HANDSHAKE_MILLIS)) {
            context.gossips.forget(node, 0, "it did not answer");
            return;
        }
        Address bus = node.bus;
        if (node.outbound == null && bus != null && !node.is(Flags.NOADDR) && now >= node.connectAt)
            context.links.connect(node, bus);
    }

    private void watch(ClusterNode node) {
        long now = context.now();
        long half = context.timeout() / 2;
        Link link = node.outbound;
        if (link != null
                && link.isUp
                && now - link.openedAt > context.timeout()
                && node.pingSent != 0
                && now - node.pingSent > half
                && now - node.dataReceived > half) context.links.close(link); // maybe only this connection is broken
        if (node.pingSent == 0) {
            if (now - node.pongReceived > half) ping(node);
            return;
        }
        long silence = Math.min(now - node.pingSent, now - node.dataReceived);
        if (silence <= context.timeout() || node.is(Flags.PFAIL | Flags.FAIL)) return;
        node.set(Flags.PFAIL);
        context.cluster.isChanged = true;
        context.journal.note(
                Kind.SUSPECTED,
                node,
                "this node suspects " + node.name(),
                List.of("no answer to the ping of " + Journal.time(context.wall(node.pingSent))));
    }

    void ping(ClusterNode node) {
        if (node.isLinked() && node.outbound != null) context.gossips.greet(node.outbound, Greeting.PING);
        else if (node.outbound != null) node.pingSent = context.now(); // the connection has not come about
    }

    private void pingOldest(List<ClusterNode> others) {
        ClusterNode oldest = null;
        for (int i = 0; i < DRAWN && !others.isEmpty(); i++) {
            ClusterNode drawn = others.get(context.random.nextInt(others.size()));
            if (!drawn.isLinked() || drawn.pingSent != 0 || drawn.is(Flags.HANDSHAKE)) continue;
            if (oldest == null || drawn.pongReceived < oldest.pongReceived) oldest = drawn;
        }
        if (oldest != null) ping(oldest);
    }

    /** Opinions, and nodes that nobody names any more, have an end. */
    private void expire(List<ClusterNode> others) {
        long now = context.now();
        boolean isAnswered = false;
        for (ClusterNode each : others) {
            each.doubts.values().removeIf(doubt -> now - doubt.at() > 2 * context.timeout());
            isAnswered |= now - each.pongReceived < context.timeout() && each.isLinked();
        }
        if (!isAnswered) return; // this node is cut off, and its silence proves nothing
        long patience = Math.max(LEAST_EVICTION_MILLIS, 4 * context.timeout());
        for (ClusterNode each : others) {
            boolean isReplaced = each.is(Flags.NOADDR) && each.slots.isEmpty(); // nobody names it in any case
            if (context.settings.isObserver()
                    && !each.is(Flags.HANDSHAKE)
                    && now - Math.max(each.mentionedAt, each.pingReceived)
                            > (isReplaced ? patience : UNMENTIONED_MILLIS))
                context.gossips.forget(each, 0, "it has not pinged this node for long, and no other one names it");
        }
        if (pingReceived == 0 || now - pingReceived <= patience || isEvicted) return;
        isEvicted = true;
        context.journal.note(
                Kind.EVICTED,
                context.cluster.self,
                "the others have forgotten this node",
                List.of("they answer its pings, and none has sent one since "
                        + Journal.time(context.wall(pingReceived))));
    }

    /**
     * A member has pinged this node. The first ping is part of its handshake, which may still fail. With the second one it
     * has accepted this node.
     */
    void onPing(ClusterNode member) {
        ClusterNode self = context.cluster.self;
        if (++pings == LEAST_PINGS)
            context.journal.note(
                    Kind.ACCEPTED,
                    self,
                    "the cluster has accepted this node",
                    List.of(member.name() + " has pinged it"));
        pingReceived = context.now();
        member.pingReceived = pingReceived;
        isEvicted = false;
    }

    /** The node has answered on our own connection. */
    void onPong(ClusterNode node) {
        node.pongReceived = context.now();
        node.pingSent = 0;
        boolean isBack =
                node.is(Flags.FAIL) && (node.slots.isEmpty() || context.now() - node.failedAt > 2 * context.timeout());
        if (!isBack && !node.is(Flags.PFAIL)) return;
        node.clear(Flags.PFAIL);
        if (isBack) node.clear(Flags.FAIL);
        context.cluster.isChanged = true;
        context.journal.note(
                isBack ? Kind.RETURNED : Kind.CLEARED,
                node,
                node.name() + " answers again",
                List.of("it has answered this node"));
    }

    /** A member names a node in its gossip, and whether it gets answers from it. */
    void onOpinion(ClusterNode sender, ClusterNode node, Entry entry) {
        long now = context.now();
        int flags = entry.flags() & (Flags.PFAIL | Flags.FAIL);
        long waitsSince = entry.pingSent() == 0 ? 0 : context.moment(entry.pingSent());
        Doubt before = node.doubts.get(sender.id);
        boolean isNew = flags != 0 && (before == null || before.flags() == 0);
        if (flags == 0 && !isLong(waitsSince)) {
            if (before == null) return;
            node.doubts.remove(sender.id);
            if (before.flags() != 0 && node.doubts.isEmpty() && !node.is(Flags.PFAIL | Flags.FAIL))
                context.journal.note(
                        Kind.CLEARED,
                        node,
                        "nobody suspects " + node.name() + " any more",
                        List.of(sender.name() + " was the last one"));
            return;
        }
        node.doubts.put(sender.id, new Doubt(isNew || before == null ? now : before.since(), now, flags, waitsSince));
        if (isNew && !node.is(Flags.FAIL))
            context.journal.note(
                    Kind.SUSPECTED,
                    node,
                    sender.name() + " suspects " + node.name(),
                    waitsSince == 0
                            ? List.of()
                            : List.of(sender.name() + " has waited for an answer since "
                                    + Journal.time(context.wall(waitsSince))));
        if (flags != 0 && node != context.cluster.self) decide(node);
    }

    private void decide(ClusterNode node) {
        if (!node.is(Flags.PFAIL)) return;
        int agreed = reports(node) + (context.cluster.self.isVoting() ? 1 : 0);
        if (agreed < context.cluster.quorum()) return;
        giveUp(node, "that is a majority: " + agreed + " of " + context.cluster.size() + " masters");
        if (!context.settings.isObserver()) context.links.broadcast(new Message.Fail(node.id), 0);
    }

    /** How many masters suspect a node. */
    int reports(ClusterNode node) {
        int reports = 0;
        for (String id : node.doubts.keySet()) if (isVote(node, id)) reports++;
        return reports;
    }

    private boolean isVote(ClusterNode node, String by) {
        ClusterNode voter = context.cluster.find(by);
        Doubt doubt = node.doubts.get(by);
        return voter != null && voter.isVoting() && doubt != null && doubt.flags() != 0;
    }

    void giveUp(ClusterNode node, String why) {
        if (node.is(Flags.FAIL) || node == context.cluster.self) return;
        node.clear(Flags.PFAIL);
        node.set(Flags.FAIL);
        node.failedAt = context.now();
        context.cluster.isChanged = true;
        List<String> evidence = opinions(node);
        evidence.add(why);
        context.journal.note(Kind.FAILED, node, "the masters have given up " + node.name(), evidence);
    }

    private List<String> opinions(ClusterNode node) {
        List<String> opinions = new ArrayList<>();
        node.doubts.forEach((id, doubt) -> {
            ClusterNode by = context.cluster.find(id);
            if (by != null && doubt.flags() != 0)
                opinions.add(by.name() + " has suspected it since " + Journal.time(context.wall(doubt.since())));
        });
        return opinions;
    }

    /** Connections on which a ping has waited for long. */
    List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        for (ClusterNode each : context.cluster.nodes()) {
            if (each.is(Flags.FAIL)) continue; // that says it all
            if (!each.is(Flags.HANDSHAKE)) addWait(remarks, null, each, each.pingSent);
            each.doubts.forEach((id, doubt) -> addWait(remarks, context.cluster.find(id), each, doubt.waitsSince()));
        }
        return remarks;
    }

    /** Whether a ping has waited for so long that the connection may hang. Others name its time in whole seconds. */
    private boolean isLong(long waitsSince) {
        return waitsSince != 0 && context.now() - waitsSince > context.timeout() / 2 + 1_000;
    }

    private void addWait(List<String> remarks, @Nullable ClusterNode by, ClusterNode node, long since) {
        long millis = context.now() - since;
        if (isLong(since))
            remarks.add((by == null ? "this node" : by.name()) + " has waited " + millis / 1000
                    + " s for an answer from " + node.name());
    }

    /** This process did not run. Pings that waited meanwhile prove nothing. */
    void onPause(long lostMillis) {
        for (ClusterNode each : context.cluster.nodes())
            if (each.pingSent != 0) each.pingSent = Math.min(context.now(), each.pingSent + lostMillis);
    }
}
