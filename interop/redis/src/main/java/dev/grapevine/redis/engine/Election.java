package dev.grapevine.redis.engine;

import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.GossipType;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Replica election after a master failure. A replica increments the current epoch and requests the masters' votes. Each
 * master votes once per epoch, so at most one replica wins. An observer does not take part.
 */
final class Election {
    private static final long MIN_AUTH_TIMEOUT_MILLIS = 2_000; // to collect the votes
    private static final long DELAY_MILLIS = 500; // lets the FAIL message reach all masters
    private static final long RANK_MILLIS = 1_000; // replicas with a lower offset wait longer

    private final RedisContext context;
    private final Set<String> votes = new LinkedHashSet<>();
    private long startAt;
    private long epoch;
    private int rank;
    private boolean requestSent = true;
    private boolean isForced;

    Election(RedisContext context) {
        this.context = context;
    }

    private long authTimeout() {
        return Math.max(2 * context.nodeTimeout(), MIN_AUTH_TIMEOUT_MILLIS);
    }

    void tick() {
        ClusterNode self = context.cluster.self;
        ClusterNode master = self.master;
        if (master == null || master.slots.isEmpty()) return;
        if (!isForced && (!master.is(Flags.FAIL) || self.is(Flags.NOFAILOVER))) return;
        long now = context.now();
        if (now - startAt > 2 * authTimeout()) {
            rank = rank(master);
            startAt = isForced
                    ? now
                    : now + DELAY_MILLIS + context.random.nextInt((int) DELAY_MILLIS) + rank * RANK_MILLIS;
            requestSent = false;
            votes.clear();
            // Share our replication offset with the other replicas.
            for (ClusterNode node : context.cluster.replicasOf(master))
                if (node.outbound != null && node.outbound.isUp) context.gossip.send(node.outbound, GossipType.PONG);
        }
        if (requestSent) return;
        int currentRank = isForced ? 0 : rank(master);
        if (currentRank > rank) {
            startAt += (currentRank - rank) * RANK_MILLIS;
            rank = currentRank;
        }
        if (now < startAt) return;
        requestSent = true;
        epoch = ++context.cluster.currentEpoch;
        context.saveConfig();
        context.links.broadcast(new Message.VoteRequest(), isForced ? Header.FORCE_ACK : 0);
        isForced = false;
    }

    private int rank(ClusterNode master) {
        ClusterNode self = context.cluster.self;
        int better = 0;
        for (ClusterNode node : context.cluster.replicasOf(master))
            if (node != self && !node.is(Flags.NOFAILOVER) && node.offset > self.offset) better++;
        return better;
    }

    void force() {
        isForced = true;
        startAt = 0;
    }

    /** Handles a FAILOVER_AUTH_REQUEST. */
    void onRequest(ClusterNode replica, Header header) {
        ClusterNode master = replica.master;
        boolean isForcedRequest = header.has(Header.FORCE_ACK);
        if (master == null) return;
        context.events.record(
                Kind.VOTES_REQUESTED,
                replica,
                replica.name() + " requests votes to replace " + master.name() + " in epoch " + header.currentEpoch(),
                List.of(
                        "its replication offset is " + header.offset(),
                        isForcedRequest
                                ? "the request is forced (FORCEACK), whether or not the master has failed"
                                : "it sees the master as failed"));
        if (!context.cluster.self.isVoting() || !mayVoteFor(master, header)) return;
        context.cluster.lastVoteEpoch = context.cluster.currentEpoch;
        master.votedAt = context.now();
        context.saveConfig();
        context.links.send(replica, new Message.Vote(), 0);
    }

    private boolean mayVoteFor(ClusterNode master, Header header) {
        Cluster cluster = context.cluster;
        if (header.currentEpoch() < cluster.currentEpoch || cluster.lastVoteEpoch == cluster.currentEpoch) return false;
        if (!master.is(Flags.FAIL) && !header.has(Header.FORCE_ACK)) return false;
        if (master.votedAt != 0 && context.now() - master.votedAt < 2 * context.nodeTimeout()) return false;
        return !context.slots.isOutdated(header.slots(), header.configEpoch());
    }

    void onVote(ClusterNode voter, Header header) {
        Cluster cluster = context.cluster;
        ClusterNode self = cluster.self;
        ClusterNode master = self.master;
        if (master == null || !requestSent || header.currentEpoch() < epoch || context.now() - startAt > authTimeout())
            return;
        if (!voter.isVoting()) return;
        votes.add(voter.id);
        if (votes.size() < cluster.quorum()) return;
        self.configEpoch = epoch;
        cluster.setMaster(self);
        context.slots.assignToSelf((BitSet) master.slots.clone());
        broadcastConfig();
        context.slots.reportPromotion(self, master);
    }

    /** Saves the new configuration, then broadcasts it with a pong. */
    void broadcastConfig() {
        context.saveConfig();
        for (ClusterNode node : context.cluster.nodes())
            if (node.outbound != null && !node.is(Flags.HANDSHAKE)) context.gossip.send(node.outbound, GossipType.PONG);
    }

    /** Resolves a config epoch collision between masters: the one with the smaller id takes a new epoch. */
    void onHeader(ClusterNode sender, Header header) {
        ClusterNode self = context.cluster.self;
        if (context.settings.isObserver() || !self.isMaster() || !sender.isMaster()) return;
        if (self.configEpoch != header.configEpoch() || self.id.compareTo(sender.id) > 0) return;
        self.configEpoch = ++context.cluster.currentEpoch;
        context.saveConfig();
    }

    /**
     * Handles a loss of slots. A master that loses its last slot becomes a replica of the new owner, as do its
     * replicas.
     */
    void onSlotsLost(ClusterNode loser, ClusterNode winner) {
        ClusterNode self = context.cluster.self;
        if (context.settings.isObserver() || !loser.slots.isEmpty()) return;
        if ((loser == self || loser == self.master) && winner != self) replicate(winner);
    }

    void replicate(ClusterNode master) {
        ClusterNode self = context.cluster.self;
        context.cluster.setReplicaOf(self, master);
        startAt = 0; // late votes are for the previous master's slots
        if (!master.shard.isEmpty()) self.shard = master.shard;
        context.saveConfig();
        context.events.record(Kind.MASTER_CHANGED, self, "this node is now a replica of " + master.name(), List.of());
    }
}
