package dev.grapevine.inspect.redis;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.redis.RedisNodeLine.Migration;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks that redirections lead clients to their keys. Resharding opens slots and makes views differ all the time, so
 * only what lasts from one poll to the next is a violation.
 */
record RedisRouting(RedisTopology cluster, RedisTopology earlier, Condition.Builder routing) {
    void check(Collection<String> warnings, Collection<String> notes) {
        BitSet leftOpen = new BitSet();
        for (RedisNodeLine server : cluster.responding()) {
            checkSlotMap(server, warnings);
            if (!server.is("slave"))
                leftOpen.or(checkOpenSlots(server, notes)); // Valkey's replicas repeat their master's
        }
        if (!leftOpen.isEmpty()) {
            routing.degraded(describe(leftOpen) + " left open, with no keys moving");
            warnings.add(
                    "In an open slot, requests for several keys can fail with TRYAGAIN, and a failover can hide keys."
                            + " Close it with: redis-cli --cluster fix "
                            + cluster.responding().getFirst().name());
        }
        if (!cluster.masters().stream().allMatch(cluster::responds))
            routing.notObserved("only a master that responds shows its open slots");
    }

    private void checkSlotMap(RedisNodeLine server, Collection<String> warnings) {
        BitSet differing = differingSlots(cluster, server);
        differing.and(differingSlots(earlier, server));
        if (differing.isEmpty()) {
            routing.verified("CLUSTER NODES names the same owners everywhere");
            return;
        }
        Set<String> owners = new TreeSet<>();
        for (RedisNodeLine seen : cluster.replyOf(server).nodes().values())
            if (seen.slots().intersects(differing)) owners.add(cluster.nameOf(seen.id()));
        // Clients that take their slot map from two masters which both claim a slot do not see each other's writes.
        // That takes a claim in both polls: a server that was silent or new in the earlier one differed in every slot.
        BitSet claimed = (BitSet) server.slots().clone();
        claimed.and(earlier.replyOf(server).self().map(RedisNodeLine::slots).orElseGet(BitSet::new));
        if (claimed.intersects(differing) && !cluster.replyOf(server).isClusterDown())
            routing.down(server.name() + " serves slots that belong to another master");
        else routing.degraded("the servers disagree about who owns slots");
        warnings.add(server.name() + " sees " + differing.cardinality() + " slots with different owners: "
                + (owners.isEmpty() ? "none" : String.join(", ", owners)));
    }

    private static BitSet differingSlots(RedisTopology topology, RedisNodeLine server) {
        Map<String, RedisNodeLine> view = topology.replyOf(server).nodes();
        BitSet differing = new BitSet();
        for (RedisNodeLine node : topology.nodes()) {
            RedisNodeLine seen = view.get(node.id());
            BitSet slots = (BitSet) topology.slotsOf(node).clone();
            if (seen != null) slots.xor(seen.slots());
            differing.or(slots);
        }
        return differing;
    }

    /** Returns the slots that are left open on a master. */
    private BitSet checkOpenSlots(RedisNodeLine master, Collection<String> notes) {
        Set<Migration> before = Set.copyOf(
                earlier.replyOf(master).self().map(RedisNodeLine::migrations).orElse(List.of()));
        BitSet leftOpen = new BitSet();
        Map<String, BitSet> deadEnds = new TreeMap<>();
        for (Migration migration : master.migrations()) {
            RedisNodeLine peer = cluster.node(migration.peer());
            String peerName = cluster.nameOf(migration.peer());
            if (before.contains(migration) && !isSendingKeys(migration.isOutgoing() ? master : peer)) {
                leftOpen.set(migration.slot());
                String problem = migration.isOutgoing() && master.slots().get(migration.slot())
                        ? problemOfTarget(peer, migration.slot())
                        : "";
                if (!problem.isEmpty())
                    deadEnds.computeIfAbsent(peerName + ", " + problem, key -> new BitSet())
                            .set(migration.slot());
            } else if (migration.isOutgoing()) notes.add(master.name() + " is moving slots to " + peerName + ".");
        }
        deadEnds.forEach(
                (target, slots) -> routing.down(describe(slots) + " redirected by " + master.name() + " to " + target));
        return leftOpen;
    }

    private boolean isSendingKeys(@Nullable RedisNodeLine source) {
        return source != null && cluster.replyOf(source).hasRisen("cmdstat_migrate", earlier.replyOf(source));
    }

    /** Returns why clients that follow an {@code ASK} to a node fail there; empty if nothing shows that they do. */
    private String problemOfTarget(@Nullable RedisNodeLine target, int slot) {
        if (target == null) return "which has left the cluster";
        if (!cluster.responds(target)) return cluster.problemOf(target);
        if (target.is("slave")) return "which is no longer a master";
        boolean accepts = target.slots().get(slot)
                || target.migrations().stream().anyMatch(open -> open.slot() == slot && !open.isOutgoing());
        return accepts ? "" : "which is not importing";
    }

    private static String describe(BitSet slots) {
        String ranges = RedisNodeLine.ranges(slots);
        return slots.cardinality() == 1 ? "slot " + ranges + " is" : "slots " + ranges + " are";
    }
}
