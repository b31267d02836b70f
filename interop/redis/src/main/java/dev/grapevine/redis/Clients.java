package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Answers clients of a node without data. {@code redis-cli} and cluster clients contact every node that they see: they
 * ask for the cluster's shape, and are sent on to the owners of their keys.
 */
final class Clients {
    private static final String VERSION = "7.0.15"; // whose commands these are
    private static final int DECIMAL = 10;
    private static final Pattern LIBRARY = Pattern.compile("name=(\\S+)");

    private final Context context;
    private final RedisMachine machine;

    Clients(Context context, RedisMachine machine) {
        this.context = context;
        this.machine = machine;
    }

    /** The answer in RESP; empty if there must be none. */
    String answer(List<String> command, boolean isThree) {
        Resp resp = new Resp(isThree);
        String name = word(command, 0);
        switch (name) {
            case "PING", "ECHO" -> {
                if (command.size() > 1) resp.word(command.get(1));
                else resp.simple("PONG");
            }
            case "HELLO" -> hello(resp, isThree);
            case "INFO" -> resp.verbatim(info());
            case "AUTH", "CLIENT", "SELECT", "READONLY", "READWRITE", "ASKING", "QUIT" -> resp.ok();
            case "COMMAND", "CONFIG", "KEYS" -> resp.array(0);
            // Lettuce asks all masters, and fails for its application if one refuses.
            case "DBSIZE", "WAIT" -> resp.number(0);
            case "SCAN" -> resp.array(2).bulk("0").array(0);
            case "RANDOMKEY" -> resp.nothing();
            case "FLUSHALL", "FLUSHDB" -> resp.ok();
            case "SCRIPT", "FUNCTION" -> scripts(resp, word(command, 1), command);
            case "PUBLISH" -> {
                if (command.size() == 3) {
                    machine.publish(bytes(command.get(1)), bytes(command.get(2)));
                    resp.number(0);
                } else resp.error("ERR too long for an observer");
            }
            // A replica that some operator gave us as its master. After an error it would try again at once, for ever.
            case "REPLCONF", "PSYNC", "SYNC" -> {}
            case "CLUSTER" -> cluster(resp, command);
            default -> redirect(resp, name, command);
        }
        return resp.toString();
    }

    private static String word(List<String> command, int index) {
        return index < command.size() ? command.get(index).toUpperCase(Locale.ROOT) : "";
    }

    private void hello(Resp resp, boolean isThree) {
        resp.map(7).bulk("server").bulk("redis").bulk("version").bulk(VERSION);
        resp.bulk("proto")
                .number(isThree ? 3 : 2)
                .bulk("id")
                .number(1)
                .bulk("mode")
                .bulk("cluster");
        resp.bulk("role").bulk("master").bulk("modules").array(0);
    }

    /** This node runs none, but names them as a server that does. */
    private static void scripts(Resp resp, String what, List<String> command) {
        String code = command.getLast();
        switch (what) {
            case "LIST" -> resp.array(0);
            case "EXISTS" -> {
                resp.array(command.size() - 2);
                for (int i = 2; i < command.size(); i++) resp.number(0);
            }
            case "LOAD" -> {
                Matcher library = LIBRARY.matcher(code);
                if (!code.startsWith("#!")) resp.bulk(sha1(code));
                else if (library.find()) resp.bulk(library.group(1));
                else resp.error("ERR Library name was not given");
            }
            default -> resp.ok();
        }
    }

    private static String sha1(String code) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-1").digest(code.getBytes(StandardCharsets.ISO_8859_1));
            return HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible); // every Java has it
        }
    }

    private static ByteBuffer bytes(String word) {
        return ByteBuffer.wrap(word.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Lettuce subscribes at the node that has fewest clients. This one delivers nothing, so it seems to be full. */
    private static String info() {
        return "# Server\r\nredis_version:" + VERSION + "\r\nredis_mode:cluster\r\n"
                + "# Clients\r\nconnected_clients:" + Integer.MAX_VALUE + "\r\n"
                + "# Replication\r\n"
                + "role:master\r\n"
                + "connected_slaves:0\r\n"
                + "# Cluster\r\n"
                + "cluster_enabled:1\r\n"
                + "# Keyspace\r\n";
    }

    /** This node has no keys, so the owner must answer. */
    private void redirect(Resp resp, String name, List<String> command) {
        int key = switch (name) {
            case "SUBSCRIBE", "PSUBSCRIBE", "ACL", "DEBUG", "LATENCY", "SLOWLOG", "MODULE", "REPLICAOF", "SLAVEOF" -> 0;
            case "EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "FCALL", "FCALL_RO", "BLMPOP", "BZMPOP" -> 3;
            case "ZUNION",
                    "ZINTER",
                    "ZDIFF",
                    "SINTERCARD",
                    "LMPOP",
                    "ZMPOP",
                    "OBJECT",
                    "MEMORY",
                    "XGROUP",
                    "XINFO",
                    "BITOP" -> 2;
            case "XREAD", "XREADGROUP" ->
                command.stream()
                                .map(each -> each.toUpperCase(Locale.ROOT))
                                .toList()
                                .indexOf("STREAMS")
                        + 1;
            default -> 1;
        };
        if (key == 0 || key >= command.size()) {
            resp.error("ERR '" + name.toLowerCase(Locale.ROOT) + "' is not for an observer, which has no data");
            return;
        }
        int slot = Slots.of(command.get(key).getBytes(StandardCharsets.ISO_8859_1));
        ClusterNode owner = context.claims.ownerOf(slot);
        if (owner == null || owner.bus == null || owner.is(Flags.NOADDR))
            resp.error("CLUSTERDOWN Hash slot not served");
        else resp.error("MOVED " + slot + " " + owner.bus.host() + ":" + owner.port);
    }

    private void cluster(Resp resp, List<String> command) {
        String what = word(command, 1);
        String argument = command.size() > 2 ? command.get(2) : "";
        Cluster cluster = context.cluster;
        switch (what) {
            case "NODES" -> resp.verbatim(NodesConf.lines(context, false));
            case "INFO" -> resp.verbatim(clusterInfo());
            case "MYID" -> resp.bulk(cluster.self.id);
            case "MYSHARDID" -> resp.bulk(cluster.self.shard);
            case "SLOTS" -> slots(resp);
            case "SHARDS" -> shards(resp);
            case "LINKS" -> links(resp);
            case "KEYSLOT" -> resp.number(Slots.of(argument.getBytes(StandardCharsets.ISO_8859_1)));
            case "COUNTKEYSINSLOT" -> resp.number(0);
            case "GETKEYSINSLOT" -> resp.array(0);
            case "COUNT-FAILURE-REPORTS", "REPLICAS", "SLAVES" -> {
                ClusterNode node = cluster.find(argument);
                if (node == null) resp.error("ERR Unknown node " + argument);
                else if (what.startsWith("COUNT")) resp.number(context.detector.reports(node));
                else
                    resp.bulks(NodesConf.lines(context, false)
                            .lines()
                            .filter(line -> line.contains(" " + node.id + " "))
                            .toList());
            }
            case "MEET" -> meet(resp, command);
            case "FORGET" -> done(resp, machine.forget(argument));
            case "RESET" -> {
                for (ClusterNode each : cluster.others()) context.gossips.forget(each, 0, "this node was reset");
                context.journal.note(
                        Kind.EVICTED,
                        cluster.self,
                        "an operator has removed this node from the cluster",
                        List.of("it was given CLUSTER RESET"));
                resp.ok();
            }
            case "SAVECONFIG" -> {
                context.store();
                resp.ok();
            }
            // redis-cli tells every master who got a moved slot. This one learns it from the owner.
            case "SETSLOT" ->
                done(resp, word(command, 3).equals("NODE") ? null : "this is an observer, which takes no slots");
            default -> resp.error("ERR '" + what + "' is not for an observer. Try another node.");
        }
    }

    private static void done(Resp resp, @Nullable String refusal) {
        if (refusal == null) resp.ok();
        else resp.error("ERR " + refusal);
    }

    private void meet(Resp resp, List<String> command) {
        try {
            int port = Integer.parseInt(command.get(3), DECIMAL);
            int busPort =
                    command.size() > 4 ? Integer.parseInt(command.get(4), DECIMAL) : port + RedisMachine.BUS_OFFSET;
            Address bus = Address.parse(command.get(2), 0);
            if (bus != null && port > 0) {
                machine.meet(bus.withPort(busPort), port);
                resp.ok();
                return;
            }
        } catch (IllegalArgumentException | IndexOutOfBoundsException wrong) {
            // as below
        }
        resp.error("ERR Invalid node address specified: " + String.join(":", command.subList(2, command.size())));
    }

    private String clusterInfo() {
        Cluster cluster = context.cluster;
        int assigned = 0;
        int suspected = 0;
        int failed = 0;
        for (ClusterNode each : cluster.nodes()) {
            int owned = each.slots.cardinality();
            assigned += owned;
            if (each.is(Flags.FAIL)) failed += owned;
            else if (each.is(Flags.PFAIL)) suspected += owned;
        }
        Map<String, Object> figures = new java.util.LinkedHashMap<>();
        figures.put("state", context.claims.isDown() ? "fail" : "ok");
        figures.put("slots_assigned", assigned);
        figures.put("slots_ok", assigned - suspected - failed);
        figures.put("slots_pfail", suspected);
        figures.put("slots_fail", failed);
        figures.put("known_nodes", cluster.nodes().size());
        figures.put("size", cluster.size());
        figures.put("current_epoch", cluster.currentEpoch);
        figures.put("my_epoch", cluster.self.configEpoch);
        for (String way : List.of("_sent", "_received")) {
            long sum = 0;
            for (Map.Entry<String, Long> each : context.counts.entrySet())
                if (each.getKey().endsWith(way)) {
                    figures.put("stats_messages_" + each.getKey(), each.getValue());
                    sum += each.getValue();
                }
            figures.put("stats_messages" + way, sum);
        }
        StringBuilder text = new StringBuilder();
        figures.forEach((name, value) ->
                text.append("cluster_").append(name).append(':').append(value).append("\r\n"));
        return text.toString();
    }

    private void slots(Resp resp) {
        Map<Integer, Integer> ranges = new TreeMap<>(); // from the first slot to the end
        for (ClusterNode each : context.cluster.nodes())
            for (int from = each.slots.nextSetBit(0); from >= 0; ) {
                int end = each.slots.nextClearBit(from);
                ranges.put(from, end);
                from = each.slots.nextSetBit(end);
            }
        resp.array(ranges.size());
        ranges.forEach((from, end) -> {
            ClusterNode owner = context.claims.ownerOf(from);
            List<ClusterNode> nodes = new ArrayList<>();
            if (owner != null) {
                nodes.add(owner);
                for (ClusterNode each : context.cluster.replicasOf(owner))
                    if (!each.is(Flags.FAIL) && each.offset != 0) nodes.add(each);
            }
            resp.array(2 + nodes.size()).number(from).number(end - 1);
            for (ClusterNode each : nodes)
                resp.array(4).bulk(host(each)).number(each.port).bulk(each.id).map(0);
        });
    }

    private static String host(ClusterNode node) {
        return node.bus == null || node.bus.isWildcard() ? "" : node.bus.host();
    }

    private void shards(Resp resp) {
        List<ClusterNode> masters =
                context.cluster.nodes().stream().filter(ClusterNode::isMaster).toList();
        resp.array(masters.size());
        for (ClusterNode master : masters) {
            List<Integer> ranges = new ArrayList<>();
            BitSet slots = master.slots;
            for (int from = slots.nextSetBit(0); from >= 0; from = slots.nextSetBit(ranges.getLast() + 1)) {
                ranges.add(from);
                ranges.add(slots.nextClearBit(from) - 1);
            }
            resp.map(2).bulk("slots").array(ranges.size());
            for (int each : ranges) resp.number(each);
            List<ClusterNode> nodes = new ArrayList<>(List.of(master));
            nodes.addAll(context.cluster.replicasOf(master));
            resp.bulk("nodes").array(nodes.size());
            for (ClusterNode each : nodes) {
                resp.map(7).bulk("id").bulk(each.id).bulk("port").number(each.port);
                resp.bulk("ip").bulk(host(each)).bulk("endpoint").bulk(host(each));
                resp.bulk("role").bulk(each.isMaster() ? "master" : "replica");
                resp.bulk("replication-offset").number(each.offset).bulk("health");
                resp.bulk(each.is(Flags.FAIL) ? "fail" : each.isMaster() || each.offset != 0 ? "online" : "loading");
            }
        }
    }

    private void links(Resp resp) {
        List<Link> links = new ArrayList<>();
        for (ClusterNode each : context.cluster.nodes()) {
            if (each.outbound != null) links.add(each.outbound);
            if (each.inbound != null) links.add(each.inbound);
        }
        resp.array(links.size());
        for (Link each : links) {
            resp.map(3).bulk("direction").bulk(each.isOurs() ? "to" : "from").bulk("node");
            resp.bulk(each.node == null ? "" : each.node.id);
            resp.bulk("create-time").number(context.wall(each.openedAt));
        }
    }
}
