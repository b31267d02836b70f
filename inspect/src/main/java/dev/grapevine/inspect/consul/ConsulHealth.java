package dev.grapevine.inspect.consul;

import static dev.grapevine.inspect.MemberNames.abbreviate;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.Responses;
import dev.grapevine.inspect.consul.ConsulRpc.RaftPeer;
import dev.grapevine.inspect.consul.ConsulRpc.RaftStats;
import dev.grapevine.inspect.consul.ConsulRpc.Server;
import dev.grapevine.inspect.serf.SerfState;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The conditions that Consul has beyond those of its gossip pool. Real requests to the servers verify them. */
final class ConsulHealth {
    private static final Duration MAX_LAG = Duration.ofSeconds(3);
    private static final Duration LAG_POLL_INTERVAL = Duration.ofMillis(200);
    private static final int MIN_REDUNDANT_PEERS = 3;

    private final ConsulRpc rpc;
    private final ConsulAgents agents;
    private final boolean probesWrites;

    private record Leader(Server server, long lastIndex) {}

    /** @param httpApis further agents to read through */
    ConsulHealth(ConsulRpc rpc, List<InetSocketAddress> httpApis, boolean probesWrites) {
        this.rpc = rpc;
        this.agents = new ConsulAgents(rpc, httpApis);
        this.probesWrites = probesWrites;
    }

    /** @param responding the members that have just responded on their gossip port */
    List<Condition> conditions(Map<String, SerfState.Member> members, Set<String> responding)
            throws InterruptedException {
        Condition.Builder reads = new Condition.Builder("leader", "every server reaches one leader with a quorum");
        Condition.Builder replication = new Condition.Builder("replication", "every Raft peer has the leader's log");
        Condition.Builder writes = new Condition.Builder("writes", "the leader commits writes");
        Map<String, ConsulDatacenter> datacenters = ConsulDatacenter.of(members); // several in a WAN pool
        Server catalog = null;
        for (ConsulDatacenter datacenter : datacenters.values()) {
            Leader leader = findLeader(datacenter, datacenters.keySet(), reads);
            if (leader == null) {
                replication.notObserved("no leader was found in " + datacenter.name());
                writes.notObserved("no leader was found in " + datacenter.name());
                continue;
            }
            catalog = leader.server();
            checkLogs(datacenter, leader, replication);
            checkPeers(datacenter, leader.server(), replication);
            if (probesWrites) write(leader.server(), writes);
        }
        List<Condition> conditions = new ArrayList<>(List.of(reads.build(), replication.build()));
        conditions.addAll(agents.conditions(members, responding, catalog));
        if (probesWrites) conditions.add(writes.build());
        return conditions;
    }

    /** Reads from each datacenter through each server of this one. */
    private @Nullable Leader findLeader(ConsulDatacenter datacenter, Set<String> targets, Condition.Builder condition)
            throws InterruptedException {
        // A server gives its statistics without help, so a failure here may be the inspector's own.
        Responses<RaftStats> contacts = Responses.of(datacenter.servers(), (name, server) -> rpc.raftStats(server));
        contacts.forEachError((names, error) -> condition.notObserved("cannot ask " + names + ": " + error));
        Map<String, Server> reachable = new TreeMap<>(datacenter.servers());
        reachable.keySet().retainAll(contacts.byName().keySet());

        Responses<RaftStats> reads = Responses.of(reachable, (name, server) -> {
            for (String target : targets) rpc.readConsistently(server, target);
            return rpc.raftStats(server);
        });
        reads.forEachError((names, error) -> condition.down("a consistent read through " + names + " fails: " + error));
        if (reads.byName().isEmpty()) {
            explainMissingLeader(datacenter, !reachable.isEmpty(), condition);
            return null;
        }

        TreeMap<String, Leader> leaders = new TreeMap<>();
        reachable.forEach((name, server) -> {
            RaftStats stats = reads.byName().get(name);
            if (stats != null && stats.isLeader()) leaders.put(name, new Leader(server, stats.lastIndex()));
        });
        String names = abbreviate(List.copyOf(leaders.keySet()));
        if (leaders.isEmpty()) condition.notObserved("none of the servers that respond is the leader");
        else if (leaders.size() == 1)
            condition.verified(names + " leads, and serves a consistent read through every server");
        else condition.down(names + " each lead a Raft cluster with its own data: only one server may bootstrap");
        return leaders.size() == 1 ? leaders.firstEntry().getValue() : null;
    }

    private static void explainMissingLeader(
            ConsulDatacenter datacenter, boolean haveReadsFailed, Condition.Builder condition) {
        int alive = datacenter.servers().size();
        if (alive == 0) condition.down("no server of " + datacenter.name() + " is alive");
        else if (haveReadsFailed && alive < datacenter.expected())
            condition.down("bootstrap_expect is " + datacenter.expected() + ", but only " + alive
                    + (alive == 1 ? " server is" : " servers are") + " alive");
        else if (alive <= datacenter.failed())
            condition.down(datacenter.failed() + " of " + (alive + datacenter.failed())
                    + " servers have failed, so Raft has no quorum (inferred from gossip)");
    }

    /** Followers of a busy leader are always behind, so each gets time to reach the index that the leader had. */
    private void checkLogs(ConsulDatacenter datacenter, Leader leader, Condition.Builder condition)
            throws InterruptedException {
        Responses<Boolean> logs =
                Responses.of(datacenter.servers(), (name, server) -> catchesUp(server, leader.lastIndex()));
        logs.forEachError((names, error) -> condition.notObserved("cannot ask " + names + ": " + error));
        logs.byName().forEach((name, isCurrent) -> {
            if (isCurrent) condition.verified("every server has reached the leader's last index");
            else
                condition.degraded("the log of " + name + " is more than " + MAX_LAG.toSeconds()
                        + " s behind the leader's: check its disk and network");
        });
    }

    private boolean catchesUp(Server server, long index) throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (rpc.raftStats(server).lastIndex() < index) {
            if (System.nanoTime() - start > MAX_LAG.toNanos()) return false;
            Thread.sleep(LAG_POLL_INTERVAL);
        }
        return true;
    }

    /** Compares counts, since a server may have another address in Raft than in gossip. */
    private void checkPeers(ConsulDatacenter datacenter, Server leader, Condition.Builder condition) {
        try {
            int peers = rpc.peers(leader).size();
            int alive = datacenter.servers().size();
            // A lone leader is a voter, which spares it the ACL permission.
            int voters = peers == 1 ? 1 : peers - checkNonVoters(datacenter, leader, condition);
            if (peers != alive)
                condition.degraded("the number of Raft peers is " + peers + ", and that of live servers " + alive
                        + ": see `consul operator raft list-peers`");
            else if (voters < Math.min(datacenter.expected(), MIN_REDUNDANT_PEERS))
                condition.degraded("Raft is down to " + voters + " of the " + datacenter.expected()
                        + " servers of bootstrap_expect, and survives no further failure");
        } catch (IOException e) {
            condition.notObserved("cannot list the Raft peers: " + e.getMessage());
        }
    }

    /** Returns how many peers are known not to vote. A server that joins is one until autopilot promotes it. */
    private int checkNonVoters(ConsulDatacenter datacenter, Server leader, Condition.Builder condition) {
        try {
            List<RaftPeer> nonVoters = rpc.raftConfiguration(leader).stream()
                    .filter(peer -> !peer.voter())
                    .toList();
            List<String> unpromoted = nonVoters.stream()
                    .filter(peer -> !datacenter.readReplicas().contains(peer.id()))
                    .map(RaftPeer::node)
                    .sorted()
                    .toList();
            if (unpromoted.isEmpty()) condition.verified("every server votes, unless it is configured not to");
            else
                condition.degraded("Raft gives no vote to " + abbreviate(unpromoted)
                        + " yet: wait for autopilot, or see `consul operator autopilot get-config`");
            return nonVoters.size();
        } catch (IOException e) {
            condition.notObserved(
                    ConsulRpc.isDenied(e)
                            ? "ACLs hide which servers vote: " + rpc.adviceFor(leader, "operator:read")
                            : "cannot list the Raft voters: " + e.getMessage());
            return 0;
        }
    }

    private void write(Server leader, Condition.Builder condition) {
        try {
            rpc.write(leader);
            condition.verified("it has committed a delete of the key " + ConsulPool.PROBE);
        } catch (IOException e) {
            if (ConsulRpc.isDenied(e))
                condition.notObserved(
                        "the inspector may not write: " + rpc.adviceFor(leader, "key:write on " + ConsulPool.PROBE));
            else condition.down("a write fails: " + e.getMessage());
        }
    }
}
