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
 * Handles client commands on a node without data. {@code redis-cli} and cluster clients contact every node they see:
 * they get the cluster topology, and are redirected to the owners of their keys.
 */
final class ClientCommandHandler {
    private static final String VERSION = "7.0.15"; // the version whose commands are emulated
    private static final int DECIMAL = 10;
    private static final Pattern LIBRARY = Pattern.compile("name=(\\S+)");

    private final RedisContext context;
    private final RedisMachine machine;

    ClientCommandHandler(RedisContext context, RedisMachine machine) {
        this.context = context;
        this.machine = machine;
    }

    /** Returns the RESP reply, or an empty string if none must be sent. */
    String handle(List<String> command, boolean resp3) {
        Resp resp = new Resp(resp3);
        String name = word(command, 0);
        switch (name) {
            case "PING", "ECHO" -> {
                if (command.size() > 1) resp.rawBulk(command.get(1));
                else resp.simple("PONG");
            }
            case "HELLO" -> hello(resp, resp3);
            case "INFO" -> resp.verbatim(info());
            case "AUTH", "CLIENT", "SELECT", "READONLY", "READWRITE", "ASKING", "QUIT" -> resp.ok();
            case "COMMAND", "CONFIG", "KEYS" -> resp.array(0);
            // Lettuce sends these to all masters and fails if one returns an error.
            case "DBSIZE", "WAIT" -> resp.number(0);
            case "SCAN" -> resp.array(2).bulk("0").array(0);
            case "RANDOMKEY" -> resp.nil();
            case "FLUSHALL", "FLUSHDB" -> resp.ok();
            case "SCRIPT", "FUNCTION" -> scripts(resp, word(command, 1), command);
            case "PUBLISH" -> {
                if (command.size() == 3) {
                    machine.publish(bytes(command.get(1)), bytes(command.get(2)));
                    resp.number(0);
                } else resp.error("ERR too long for an observer");
            }
            // From a replica that was pointed at this node. It would retry an error immediately, in a tight loop.
            case "REPLCONF", "PSYNC", "SYNC" -> {}
            case "CLUSTER" -> cluster(resp, command);
            default -> redirect(resp, name, command);
        }
        return resp.toString();
    }

    private static String word(List<String> command, int index) {
        return index < command.size() ? command.get(index).toUpperCase(Locale.ROOT) : "";
    }

    private void hello(Resp resp, boolean resp3) {
        resp.map(7).bulk("server").bulk("redis").bulk("version").bulk(VERSION);
        resp.bulk("proto")
                .number(resp3 ? 3 : 2)
                .bulk("id")
                .number(1)
                .bulk("mode")
                .bulk("cluster");
        resp.bulk("role").bulk("master").bulk("modules").array(0);
    }

    /** Emulates the replies of a server with scripting, without storing or running anything. */
    private static void scripts(Resp resp, String subcommand, List<String> command) {
        String code = command.getLast();
        switch (subcommand) {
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
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e); // every JDK has SHA-1
        }
    }

    private static ByteBuffer bytes(String word) {
        return ByteBuffer.wrap(word.getBytes(StandardCharsets.ISO_8859_1));
    }

    /**
     * Lettuce subscribes on the node with the fewest clients. This node delivers nothing, so it reports the maximum.
     */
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

    /** Redirects a command to the owner of its key. */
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
                                .map(argument -> argument.toUpperCase(Locale.ROOT))
                                .toList()
                                .indexOf("STREAMS")
                        + 1;
            default -> 1;
        };
        if (key == 0 || key >= command.size()) {
            resp.error(
                    "ERR '" + name.toLowerCase(Locale.ROOT) + "' is not supported by an observer, which has no data");
            return;
        }
        int slot = Slots.of(command.get(key).getBytes(StandardCharsets.ISO_8859_1));
        ClusterNode owner = context.slots.ownerOf(slot);
        if (owner == null || owner.bus == null || owner.is(Flags.NOADDR))
            resp.error("CLUSTERDOWN Hash slot not served");
        else resp.error("MOVED " + slot + " " + owner.bus.host() + ":" + owner.port);
    }

    private void cluster(Resp resp, List<String> command) {
        String subcommand = word(command, 1);
        String argument = command.size() > 2 ? command.get(2) : "";
        Cluster cluster = context.cluster;
        switch (subcommand) {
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
                else if (subcommand.startsWith("COUNT")) resp.number(context.detector.failureReportCount(node));
                else
                    resp.bulks(NodesConf.lines(context, false)
                            .lines()
                            .filter(line -> line.contains(" " + node.id + " "))
                            .toList());
            }
            case "MEET" -> meet(resp, command);
            case "FORGET" -> okOrError(resp, machine.forget(argument));
            case "RESET" -> {
                for (ClusterNode member : cluster.others()) context.gossip.forget(member, 0, "this node was reset");
                context.events.record(
                        Kind.EVICTED,
                        cluster.self,
                        "an operator has removed this node from the cluster",
                        List.of("it received CLUSTER RESET"));
                resp.ok();
            }
            case "SAVECONFIG" -> {
                context.saveConfig();
                resp.ok();
            }
            // redis-cli sends SETSLOT NODE to every master after a migration. This node learns it from the new owner.
            case "SETSLOT" -> okOrError(resp, word(command, 3).equals("NODE") ? null : "an observer cannot own slots");
            default -> resp.error("ERR '" + subcommand + "' is not supported by an observer. Try another node.");
        }
    }

    private static void okOrError(Resp resp, @Nullable String error) {
        if (error == null) resp.ok();
        else resp.error("ERR " + error);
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
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            // reported below
        }
        resp.error("ERR Invalid node address specified: " + String.join(":", command.subList(2, command.size())));
    }

    private String clusterInfo() {
        Cluster cluster = context.cluster;
        int assigned = 0;
        int suspected = 0;
        int failed = 0;
        for (ClusterNode member : cluster.nodes()) {
            int owned = member.slots.cardinality();
            assigned += owned;
            if (member.is(Flags.FAIL)) failed += owned;
            else if (member.is(Flags.PFAIL)) suspected += owned;
        }
        Map<String, Object> fields = new java.util.LinkedHashMap<>();
        fields.put("state", context.slots.isDown() ? "fail" : "ok");
        fields.put("slots_assigned", assigned);
        fields.put("slots_ok", assigned - suspected - failed);
        fields.put("slots_pfail", suspected);
        fields.put("slots_fail", failed);
        fields.put("known_nodes", cluster.nodes().size());
        fields.put("size", cluster.size());
        fields.put("current_epoch", cluster.currentEpoch);
        fields.put("my_epoch", cluster.self.configEpoch);
        for (String direction : List.of("_sent", "_received")) {
            long sum = 0;
            for (Map.Entry<String, Long> entry : context.metrics.entrySet())
                if (entry.getKey().endsWith(direction)) {
                    fields.put("stats_messages_" + entry.getKey(), entry.getValue());
                    sum += entry.getValue();
                }
            fields.put("stats_messages" + direction, sum);
        }
        StringBuilder text = new StringBuilder();
        fields.forEach((name, value) ->
                text.append("cluster_").append(name).append(':').append(value).append("\r\n"));
        return text.toString();
    }

    private void slots(Resp resp) {
        Map<Integer, Integer> ranges = new TreeMap<>(); // first slot to end (exclusive)
        for (ClusterNode member : context.cluster.nodes())
            for (int from = member.slots.nextSetBit(0); from >= 0; ) {
                int end = member.slots.nextClearBit(from);
                ranges.put(from, end);
                from = member.slots.nextSetBit(end);
            }
        resp.array(ranges.size());
        ranges.forEach((from, end) -> {
            ClusterNode owner = context.slots.ownerOf(from);
            List<ClusterNode> nodes = new ArrayList<>();
            if (owner != null) {
                nodes.add(owner);
                for (ClusterNode member : context.cluster.replicasOf(owner))
                    if (!member.is(Flags.FAIL) && member.offset != 0) nodes.add(member);
            }
            resp.array(2 + nodes.size()).number(from).number(end - 1);
            for (ClusterNode member : nodes)
                resp.array(4)
                        .bulk(host(member))
                        .number(member.port)
                        .bulk(member.id)
                        .map(0);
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
            for (int bound : ranges) resp.number(bound);
            List<ClusterNode> nodes = new ArrayList<>(List.of(master));
            nodes.addAll(context.cluster.replicasOf(master));
            resp.bulk("nodes").array(nodes.size());
            for (ClusterNode member : nodes) {
                resp.map(7).bulk("id").bulk(member.id).bulk("port").number(member.port);
                resp.bulk("ip").bulk(host(member)).bulk("endpoint").bulk(host(member));
                resp.bulk("role").bulk(member.isMaster() ? "master" : "replica");
                resp.bulk("replication-offset").number(member.offset).bulk("health");
                resp.bulk(
                        member.is(Flags.FAIL)
                                ? "fail"
                                : member.isMaster() || member.offset != 0 ? "online" : "loading");
            }
        }
    }

    private void links(Resp resp) {
        List<Link> links = new ArrayList<>();
        for (ClusterNode entry : context.cluster.nodes()) {
            if (entry.outbound != null) links.add(entry.outbound);
            if (entry.inbound != null) links.add(entry.inbound);
        }
        resp.array(links.size());
        for (Link entry : links) {
            resp.map(3)
                    .bulk("direction")
                    .bulk(entry.isOutbound() ? "to" : "from")
                    .bulk("node");
            resp.bulk(entry.node == null ? "" : entry.node.id);
            resp.bulk("create-time").number(context.toEpochMillis(entry.openedAt));
        }
    }
}
