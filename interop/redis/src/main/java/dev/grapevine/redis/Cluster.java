package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Flags;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The table of nodes, and the epochs. */
final class Cluster {
    private static final int MOST_NODES = 10_000; // Redis advises a thousand at most
    private static final int MOST_HANDSHAKES = 256;
    private static final long BAN_MILLIS = 60_000;

    final ClusterNode self;
    long currentEpoch;
    long votedEpoch; // the last one in which this node gave its vote
    boolean isChanged; // since the table was last stored
    private final Map<String, ClusterNode> nodes = new LinkedHashMap<>();
    private final Collection<ClusterNode> view = Collections.unmodifiableCollection(nodes.values());
    private final Map<String, Long> banned = new LinkedHashMap<>(); // forgotten ids, and until when

    Cluster(ClusterNode self) {
        this.self = self;
        nodes.put(self.id, self);
    }

    /** All nodes, this one first. */
    Collection<ClusterNode> nodes() {
        return view;
    }

    /** All but this one; may be changed meanwhile. */
    List<ClusterNode> others() {
        List<ClusterNode> others = new ArrayList<>(nodes.values());
        others.remove(self);
        return others;
    }

    @Nullable
    ClusterNode find(String id) {
        return nodes.get(id);
    }

    /** The node is at this address. Who was there before is no longer called by it. */
    void place(ClusterNode node, Address bus) {
        for (ClusterNode each : nodes.values())
            if (each != node && each.is(Flags.NOADDR) && bus.equals(each.bus)) each.bus = null;
        node.bus = bus;
    }

    /** By id or name; null if there is none. */
    @Nullable
    ClusterNode named(String text) {
        ClusterNode node = nodes.get(text);
        if (node != null) return node;
        for (ClusterNode each : nodes.values()) if (each.name().equals(text)) return each;
        return null;
    }

    boolean isFull() {
        return nodes.size() >= MOST_NODES;
    }

    /** Whether strangers have to wait until others have become members or were dropped. */
    boolean isBusy() {
        int handshakes = 0;
        for (ClusterNode each : nodes.values()) if (each.is(Flags.HANDSHAKE)) handshakes++;
        return handshakes >= MOST_HANDSHAKES;
    }

    /** Whether this node has a cluster, be it connected or not. */
    boolean isJoined() {
        for (ClusterNode each : nodes.values()) if (each != self && !each.is(Flags.HANDSHAKE)) return true;
        return false;
    }

    void add(ClusterNode node) {
        nodes.put(node.id, node);
        isChanged = true;
    }

    void rename(ClusterNode node, String id) {
        nodes.remove(node.id);
        node.id = id;
        add(node);
    }

    void remove(ClusterNode node) {
        nodes.remove(node.id);
        for (ClusterNode each : nodes.values()) {
            each.doubts.remove(node.id);
            if (each.master == node) each.master = null;
        }
        isChanged = true;
    }

    /** Gossip must not bring the node back for a while: others may not have forgotten it yet. */
    void ban(String id, long seconds, long now) {
        banned.values().removeIf(until -> until <= now);
        if (banned.size() < MOST_NODES) banned.put(id, now + Math.min(seconds * 1000, BAN_MILLIS * 60));
    }

    boolean isBanned(String id, long now) {
        return banned.getOrDefault(id, 0L) > now;
    }

    /** Masters with slots, those that failed included. */
    int size() {
        int size = 0;
        for (ClusterNode each : nodes.values()) if (each.isVoting()) size++;
        return size;
    }

    int quorum() {
        return size() / 2 + 1;
    }

    /** The node is a replica now; of nobody yet if the master is null. */
    void follow(ClusterNode node, @Nullable ClusterNode master) {
        node.flags = node.flags & ~(Flags.MASTER | Flags.MIGRATE_TO) | Flags.REPLICA;
        leave(node);
        node.master = master;
        if (master != null) master.set(Flags.MIGRATE_TO);
        isChanged = true;
    }

    /** A replica has become a master, which should have replicas of its own. */
    void lead(ClusterNode node) {
        node.flags = node.flags & ~Flags.REPLICA | Flags.MASTER | Flags.MIGRATE_TO;
        leave(node);
        isChanged = true;
    }

    private void leave(ClusterNode replica) {
        ClusterNode master = replica.master;
        replica.master = null;
        if (master != null && replicasOf(master).isEmpty()) master.clear(Flags.MIGRATE_TO);
    }

    boolean hasReplicas() {
        for (ClusterNode each : nodes.values()) if (each.master != null) return true;
        return false;
    }

    List<ClusterNode> replicasOf(ClusterNode master) {
        List<ClusterNode> replicas = new ArrayList<>();
        for (ClusterNode each : nodes.values()) if (each.master == master) replicas.add(each);
        return replicas;
    }
}
