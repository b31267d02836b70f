package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Flags;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads and writes the node table in the format of nodes.conf and {@code CLUSTER NODES}. */
final class NodesConf {
    private static final int FIELDS = 8;
    private static final int BUS_OFFSET = 10_000;
    private static final String SHARD = ",shard-id=";

    private NodesConf() {}

    static String text(RedisContext context) {
        Cluster cluster = context.cluster;
        return lines(context, true) + "vars currentEpoch " + cluster.currentEpoch + " lastVoteEpoch "
                + cluster.lastVoteEpoch + "\n";
    }

    /** Returns one line per node; {@code withShards} adds the shard ids, as in the file. */
    static String lines(RedisContext context, boolean withShards) {
        StringBuilder text = new StringBuilder();
        for (ClusterNode node : context.cluster.nodes()) {
            if (node.is(Flags.HANDSHAKE)) continue;
            boolean isSelf = node == context.cluster.self;
            Address bus = node.is(Flags.NOADDR) ? null : node.bus;
            text.append(node.id)
                    .append(' ')
                    .append(bus == null || bus.isWildcard() ? "" : bus.host())
                    .append(':')
                    .append(bus == null ? 0 : node.port)
                    .append('@')
                    .append(bus == null ? 0 : bus.port());
            boolean hasShard = withShards && !node.shard.isEmpty();
            if (hasShard || !node.hostname.isEmpty()) text.append(',').append(node.hostname);
            if (hasShard) text.append(SHARD).append(node.shard);
            text.append(' ')
                    .append(Flags.text(node.flags))
                    .append(' ')
                    .append(node.master == null ? "-" : node.master.id)
                    .append(' ')
                    .append(context.toEpochMillis(node.pingSent))
                    .append(' ')
                    .append(context.toEpochMillis(node.pongReceived))
                    .append(' ')
                    .append(node.configEpoch)
                    .append(isSelf || node.isConnected() ? " connected" : " disconnected");
            if (!node.slots.isEmpty()) text.append(' ').append(Slots.text(node.slots));
            text.append('\n');
        }
        return text.toString();
    }

    /**
     * Loads the table of a new node.
     *
     * @throws IllegalArgumentException if the text is not a valid nodes.conf, or belongs to another node
     */
    static void read(String text, RedisContext context) {
        Cluster cluster = context.cluster;
        Map<ClusterNode, String> masters = new LinkedHashMap<>();
        Map<ClusterNode, BitSet> slots = new LinkedHashMap<>();
        for (String line :
                text.lines().filter(candidate -> !candidate.isBlank()).toList()) {
            List<String> fields = new ArrayList<>(List.of(line.split(" ")));
            if (fields.getFirst().equals("vars")) {
                cluster.currentEpoch = Long.parseLong(fields.get(fields.indexOf("currentEpoch") + 1));
                cluster.lastVoteEpoch = Long.parseLong(fields.get(fields.indexOf("lastVoteEpoch") + 1));
                continue;
            }
            if (fields.size() < FIELDS) throw new IllegalArgumentException("invalid line in nodes.conf: " + line);
            int flags = Flags.parse(fields.get(2));
            boolean isSelf = (flags & Flags.MYSELF) != 0;
            ClusterNode node = isSelf ? cluster.self : new ClusterNode(fields.getFirst(), flags, context.now());
            if (isSelf && !fields.getFirst().equals(node.id))
                throw new IllegalArgumentException(
                        "this nodes.conf belongs to " + fields.getFirst() + ", not to " + node.id);
            node.flags = flags & ~Flags.PFAIL;
            if (node.is(Flags.FAIL)) node.failedAt = context.now();
            if (!isSelf) address(node, fields.get(1));
            int shard = fields.get(1).indexOf(SHARD) + SHARD.length();
            if (shard >= SHARD.length())
                node.shard = fields.get(1).substring(shard).replaceFirst(",.*", "");
            if (!fields.get(3).equals("-")) masters.put(node, fields.get(3));
            else node.configEpoch = Long.parseLong(fields.get(6));
            BitSet owned = new BitSet();
            for (String range : fields.subList(FIELDS, fields.size()))
                if (!range.startsWith("[")) Slots.add(range, owned); // brackets mark a migration in progress
            slots.put(node, owned);
            if (!isSelf) cluster.add(node);
        }
        masters.forEach((node, master) -> cluster.setReplicaOf(node, cluster.find(master)));
        slots.forEach((node, owned) -> context.slots.claim(node, owned, node.configEpoch));
        for (ClusterNode node : cluster.nodes())
            cluster.currentEpoch = Math.max(cluster.currentEpoch, node.configEpoch);
    }

    private static void address(ClusterNode node, String text) {
        String plain = text.replaceFirst(",.*", "");
        int at = plain.indexOf('@');
        String client = at < 0 ? plain : plain.substring(0, at);
        int colon = client.lastIndexOf(':');
        node.port = Integer.parseInt(client.substring(colon + 1));
        node.bus = Address.parse(
                client.substring(0, colon),
                at < 0 ? node.port + BUS_OFFSET : Integer.parseInt(plain.substring(at + 1)));
        if (node.bus == null) node.set(Flags.NOADDR);
    }
}
