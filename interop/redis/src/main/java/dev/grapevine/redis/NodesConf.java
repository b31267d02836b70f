package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Flags;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The table of nodes as text: Redis' file nodes.conf, whose lines are also those of {@code CLUSTER NODES}. */
final class NodesConf {
    private static final int FIELDS = 8;
    private static final int BUS_OFFSET = 10_000;
    private static final String SHARD = ",shard-id=";

    private NodesConf() {}

    static String text(Context context) {
        Cluster cluster = context.cluster;
        return lines(context, true) + "vars currentEpoch " + cluster.currentEpoch + " lastVoteEpoch "
                + cluster.votedEpoch + "\n";
    }

    /** @param isStored whether the shards are part of it */
    static String lines(Context context, boolean isStored) {
        StringBuilder text = new StringBuilder();
        for (ClusterNode each : context.cluster.nodes()) {
            if (each.is(Flags.HANDSHAKE)) continue;
            boolean isSelf = each == context.cluster.self;
            Address bus = each.is(Flags.NOADDR) ? null : each.bus;
            text.append(each.id)
                    .append(' ')
                    .append(bus == null || bus.isWildcard() ? "" : bus.host())
                    .append(':')
                    .append(bus == null ? 0 : each.port)
                    .append('@')
                    .append(bus == null ? 0 : bus.port());
            boolean hasShard = isStored && !each.shard.isEmpty();
            if (hasShard || !each.hostname.isEmpty()) text.append(',').append(each.hostname);
            if (hasShard) text.append(SHARD).append(each.shard);
            text.append(' ')
                    .append(Flags.text(each.flags))
                    .append(' ')
                    .append(each.master == null ? "-" : each.master.id)
                    .append(' ')
                    .append(context.wall(each.pingSent))
                    .append(' ')
                    .append(context.wall(each.pongReceived))
                    .append(' ')
                    .append(each.configEpoch)
                    .append(isSelf || each.isLinked() ? " connected" : " disconnected");
            if (!each.slots.isEmpty()) text.append(' ').append(Slots.text(each.slots));
            text.append('\n');
        }
        return text.toString();
    }

    /**
     * Fills the table of a new node.
     *
     * @throws IllegalArgumentException if the text is no nodes.conf, or that of another node
     */
    static void read(String text, Context context) {
        Cluster cluster = context.cluster;
        Map<ClusterNode, String> masters = new LinkedHashMap<>();
        Map<ClusterNode, BitSet> slots = new LinkedHashMap<>();
        for (String line : text.lines().filter(each -> !each.isBlank()).toList()) {
            List<String> fields = new ArrayList<>(List.of(line.split(" ")));
            if (fields.getFirst().equals("vars")) {
                cluster.currentEpoch = Long.parseLong(fields.get(fields.indexOf("currentEpoch") + 1));
                cluster.votedEpoch = Long.parseLong(fields.get(fields.indexOf("lastVoteEpoch") + 1));
                continue;
            }
            if (fields.size() < FIELDS) throw new IllegalArgumentException("no line of nodes.conf: " + line);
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
                if (!range.startsWith("[")) Slots.add(range, owned); // one in brackets is on its way
            slots.put(node, owned);
            if (!isSelf) cluster.add(node);
        }
        masters.forEach((node, master) -> cluster.follow(node, cluster.find(master)));
        slots.forEach((node, owned) -> context.claims.claim(node, owned, node.configEpoch));
        for (ClusterNode each : cluster.nodes())
            cluster.currentEpoch = Math.max(cluster.currentEpoch, each.configEpoch);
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
