package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Flags;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The node table and the epochs. */
final class Cluster {
    private static final int MAX_NODES = 10_000; // Redis recommends at most 1,000
    private static final int MAX_HANDSHAKES = 256;
    private static final long BLACKLIST_MILLIS = 60_000;

    final ClusterNode self;
    long currentEpoch;
    long lastVoteEpoch; // the last epoch in which this node voted
    boolean dirty; // since the table was last saved
    private final Map<String, ClusterNode> nodes = new LinkedHashMap<>();
    private final Collection<ClusterNode> view = Collections.unmodifiableCollection(nodes.values());
    private final Map<String, Long> blacklist = new LinkedHashMap<>(); // forgotten ids and their expiry

    Cluster(ClusterNode self) {
        this.self = self;
        nodes.put(self.id, self);
    }

    /** Returns all nodes, the local one first. */
    Collection<ClusterNode> nodes() {
        return view;
    }

    /** Returns a copy of the node list without the local node. */
    List<ClusterNode> others() {
        List<ClusterNode> others = new ArrayList<>(nodes.values());
        others.remove(self);
        return others;
    }

    @Nullable
    ClusterNode find(String id) {
        return nodes.get(id);
    }

    /** Sets a node's address, and clears it from any NOADDR node that had it before. */
    void setAddress(ClusterNode node, Address bus) {
        for (ClusterNode member : nodes.values())
            if (member != node && member.is(Flags.NOADDR) && bus.equals(member.bus)) member.bus = null;
        node.bus = bus;
    }

    /** Finds a node by id or name; returns null if there is none. */
    @Nullable
    ClusterNode findByIdOrName(String text) {
        ClusterNode node = nodes.get(text);
        if (node != null) return node;
        for (ClusterNode member : nodes.values()) if (member.name().equals(text)) return member;
        return null;
    }

    boolean isFull() {
        return nodes.size() >= MAX_NODES;
    }

    /** Returns whether the limit on concurrent handshakes is reached. */
    boolean hasTooManyHandshakes() {
        int handshakes = 0;
        for (ClusterNode member : nodes.values()) if (member.is(Flags.HANDSHAKE)) handshakes++;
        return handshakes >= MAX_HANDSHAKES;
    }

    /** Returns whether this node belongs to a cluster, connected or not. */
    boolean isJoined() {
        for (ClusterNode member : nodes.values()) if (member != self && !member.is(Flags.HANDSHAKE)) return true;
        return false;
    }

    void add(ClusterNode node) {
        nodes.put(node.id, node);
        dirty = true;
    }

    void rename(ClusterNode node, String id) {
        nodes.remove(node.id);
        node.id = id;
        add(node);
    }

    void remove(ClusterNode node) {
        nodes.remove(node.id);
        for (ClusterNode member : nodes.values()) {
            member.failureReports.remove(node.id);
            if (member.master == node) member.master = null;
        }
        dirty = true;
    }

    /** Blacklists an id, so that gossip from nodes that have not forgotten it yet cannot add it again. */
    void addToBlacklist(String id, long seconds, long now) {
        blacklist.values().removeIf(until -> until <= now);
        if (blacklist.size() < MAX_NODES) blacklist.put(id, now + Math.min(seconds * 1000, BLACKLIST_MILLIS * 60));
    }

    boolean isBlacklisted(String id, long now) {
        return blacklist.getOrDefault(id, 0L) > now;
    }

    /** Returns the number of masters with slots, including failed ones. */
    int size() {
        int size = 0;
        for (ClusterNode member : nodes.values()) if (member.isVoting()) size++;
        return size;
    }

    /** The reports that a node has failed or is suspected, by the known node that sent each. */
    Map<ClusterNode, ClusterNode.FailureReport> suspicionsOf(ClusterNode node) {
        Map<ClusterNode, ClusterNode.FailureReport> suspicions = new LinkedHashMap<>();
        node.failureReports.forEach((id, report) -> {
            ClusterNode reporter = find(id);
            if (reporter != null && report.flags() != 0) suspicions.put(reporter, report);
        });
        return suspicions;
    }

    int quorum() {
        return size() / 2 + 1;
    }

    /** Makes the node a replica; {@code master} is null if it is not known yet. */
    void setReplicaOf(ClusterNode node, @Nullable ClusterNode master) {
        node.flags = node.flags & ~(Flags.MASTER | Flags.MIGRATE_TO) | Flags.REPLICA;
        detachFromMaster(node);
        node.master = master;
        if (master != null) master.set(Flags.MIGRATE_TO);
        dirty = true;
    }

    /** Promotes a replica to master and marks it as a target for replica migration. */
    void setMaster(ClusterNode node) {
        if (node.master != null) node.formerMaster = node.master.id;
        node.flags = node.flags & ~Flags.REPLICA | Flags.MASTER | Flags.MIGRATE_TO;
        detachFromMaster(node);
        dirty = true;
    }

    private void detachFromMaster(ClusterNode replica) {
        ClusterNode master = replica.master;
        replica.master = null;
        if (master != null && replicasOf(master).isEmpty()) master.clear(Flags.MIGRATE_TO);
    }

    boolean hasReplicas() {
        for (ClusterNode member : nodes.values()) if (member.master != null) return true;
        return false;
    }

    List<ClusterNode> replicasOf(ClusterNode master) {
        List<ClusterNode> replicas = new ArrayList<>();
        for (ClusterNode member : nodes.values()) if (member.master == master) replicas.add(member);
        return replicas;
    }
}
