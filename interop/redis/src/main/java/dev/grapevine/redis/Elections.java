package dev.grapevine.redis;

import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Greeting;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * How replicas take over from masters that failed. A replica begins a new epoch and asks the masters for their votes.
 * Each master votes once in an epoch, so at most one replica wins it. An observer only watches.
 */
final class Elections {
    private static final long LEAST_MILLIS = 2_000; // for the votes to come
    private static final long DELAY_MILLIS = 500; // until all masters know of the failure
    private static final long RANK_MILLIS = 1_000; // replicas with less data wait longer

    private final Context context;
    private final Set<String> votes = new LinkedHashSet<>();
    private long startAt;
    private long epoch;
    private int rank;
    private boolean isAsked = true;
    private boolean isForced;

    Elections(Context context) {
        this.context = context;
    }

    private long patience() {
        return Math.max(2 * context.timeout(), LEAST_MILLIS);
    }

    void tick() {
        ClusterNode self = context.cluster.self;
        ClusterNode master = self.master;
        if (master == null || master.slots.isEmpty()) return;
        if (!isForced && (!master.is(Flags.FAIL) || self.is(Flags.NOFAILOVER))) return;
        long now = context.now();
        if (now - startAt > 2 * patience()) {
            rank = rank(master);
            startAt = isForced
                    ? now
                    : now + DELAY_MILLIS + context.random.nextInt((int) DELAY_MILLIS) + rank * RANK_MILLIS;
            isAsked = false;
            votes.clear();
            // The others must know how much of the data this one has.
            for (ClusterNode each : context.cluster.replicasOf(master))
                if (each.outbound != null && each.outbound.isUp) context.gossips.greet(each.outbound, Greeting.PONG);
        }
        if (isAsked) return;
        int present = isForced ? 0 : rank(master);
        if (present > rank) {
            startAt += (present - rank) * RANK_MILLIS;
            rank = present;
        }
        if (now < startAt) return;
        isAsked = true;
        epoch = ++context.cluster.currentEpoch;
        context.store();
        context.links.broadcast(new Message.VoteRequest(), isForced ? Header.FORCED : 0);
        isForced = false;
    }

    private int rank(ClusterNode master) {
        ClusterNode self = context.cluster.self;
        int better = 0;
        for (ClusterNode each : context.cluster.replicasOf(master))
            if (each != self && !each.is(Flags.NOFAILOVER) && each.offset > self.offset) better++;
        return better;
    }

    void force() {
        isForced = true;
        startAt = 0;
    }

    /** A replica asks for this node's vote. */
    void onRequest(ClusterNode replica, Header header) {
        ClusterNode master = replica.master;
        boolean isForcedRequest = header.has(Header.FORCED);
        if (master == null) return;
        context.journal.note(
                Kind.VOTES_ASKED,
                replica,
                replica.name() + " asks for votes to replace " + master.name() + " in epoch " + header.currentEpoch(),
                List.of(
                        "it has the data up to offset " + header.offset(),
                        isForcedRequest
                                ? "it asks for votes whether or not the master is known to have failed"
                                : "it sees the master as failed"));
        if (!context.cluster.self.isVoting() || !maySupport(master, header)) return;
        context.cluster.votedEpoch = context.cluster.currentEpoch;
        master.votedAt = context.now();
        context.store();
        context.links.send(replica, new Message.Vote(), 0);
    }

    private boolean maySupport(ClusterNode master, Header header) {
        Cluster cluster = context.cluster;
        if (header.currentEpoch() < cluster.currentEpoch || cluster.votedEpoch == cluster.currentEpoch) return false;
        if (!master.is(Flags.FAIL) && !header.has(Header.FORCED)) return false;
        if (master.votedAt != 0 && context.now() - master.votedAt < 2 * context.timeout()) return false;
        return !context.claims.isOutdated(header.slots(), header.configEpoch());
    }

    void onVote(ClusterNode voter, Header header) {
        Cluster cluster = context.cluster;
        ClusterNode self = cluster.self;
        ClusterNode master = self.master;
        if (master == null || !isAsked || header.currentEpoch() < epoch || context.now() - startAt > patience()) return;
        if (!voter.isVoting()) return;
        votes.add(voter.id);
        if (votes.size() < cluster.quorum()) return;
        self.configEpoch = epoch;
        lead((BitSet) master.slots.clone());
        context.claims.tellOfPromotion(self, master);
    }

    private void lead(BitSet slots) {
        ClusterNode self = context.cluster.self;
        context.cluster.lead(self);
        context.claims.take(slots);
        announce();
    }

    /** Stores this node's new claims, and then lets everybody know them at once. */
    void announce() {
        context.store();
        for (ClusterNode each : context.cluster.nodes())
            if (each.outbound != null && !each.is(Flags.HANDSHAKE)) context.gossips.greet(each.outbound, Greeting.PONG);
    }

    /** Two masters must not have the same epoch: the one with the smaller id takes a new one. */
    void onHeader(ClusterNode sender, Header header) {
        ClusterNode self = context.cluster.self;
        if (context.settings.isObserver() || !self.isMaster() || !sender.isMaster()) return;
        if (self.configEpoch != header.configEpoch() || self.id.compareTo(sender.id) > 0) return;
        self.configEpoch = ++context.cluster.currentEpoch;
        context.store();
    }

    /** A node has lost slots to another one. Who has lost all, or has lost its master in this way, follows the winner. */
    void onLost(ClusterNode loser, ClusterNode winner) {
        ClusterNode self = context.cluster.self;
        if (context.settings.isObserver() || !loser.slots.isEmpty()) return;
        if ((loser == self || loser == self.master) && winner != self) follow(winner);
    }

    void follow(ClusterNode master) {
        ClusterNode self = context.cluster.self;
        context.cluster.follow(self, master);
        startAt = 0; // votes that still arrive were for the slots of the one before
        if (!master.shard.isEmpty()) self.shard = master.shard;
        context.store();
        context.journal.note(Kind.FOLLOWS, self, "this node is now a replica of " + master.name(), List.of());
    }
}
