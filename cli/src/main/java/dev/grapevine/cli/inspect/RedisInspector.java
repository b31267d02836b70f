package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.redis.RedisSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisException;

/** Inspects a Redis or Valkey cluster by running the read-only {@code CLUSTER NODES} on each node. */
final class RedisInspector {
    private static final int SLOTS = 16_384;
    private static final Pattern RANGE = Pattern.compile("\\d{1,5}(-\\d{1,5})?|\\[\\d{1,5}-[<>]-\\w+]");

    /**
     * A line of {@code CLUSTER NODES}.
     *
     * @param slots ranges such as {@code 0-5460}
     */
    record NodeLine(
            String id, String address, int busPort, List<String> flags, String master, long epoch, List<String> slots) {
        private static NodeLine of(String text) {
            String[] fields = text.split(" ");
            if (fields.length < 8 || !Arrays.stream(fields).skip(8).allMatch(RANGE.asMatchPredicate()))
                throw new IllegalArgumentException("invalid CLUSTER NODES line: " + text);
            return new NodeLine(
                    fields[0],
                    fields[1].replaceFirst("[@,].*", ""),
                    Integer.parseInt(fields[1].replaceFirst("^[^@]*@?", "0").replaceFirst(",.*", "")),
                    List.of(fields[2].split(",")),
                    fields[3],
                    Long.parseLong(fields[6]),
                    Arrays.stream(fields).skip(8).toList());
        }

        String status() {
            if (flags.contains("fail")) return "failed";
            if (flags.contains("fail?")) return "suspect";
            return flags.contains("handshake") || flags.contains("noaddr") ? "unknown" : "alive";
        }

        /**
         * Returns the node's client address, or its id if the address is unknown.
         *
         * @param respondingHost the host that responded, since a node may not know its own IP address
         */
        private String name(String respondingHost) {
            int colon = address.lastIndexOf(':');
            if (address.endsWith(":0")) return id;
            String host = address.substring(0, colon);
            if (host.contains(":")) host = "[" + host + "]"; // IPv6
            return (host.isEmpty() ? respondingHost : host) + address.substring(colon);
        }

        /** Returns whether this is a slot being migrated or imported, which only the node itself lists. */
        private static boolean isMigration(String slots) {
            return slots.startsWith("[");
        }
    }

    private final JedisClientConfig config;

    RedisInspector(JedisClientConfig config) {
        this.config = config;
    }

    /**
     * Queries the seed and then every node that it lists.
     *
     * @throws IOException if the seed does not respond or is not in cluster mode
     */
    InspectionSnapshot snapshot(HostAndPort seed) throws IOException, InterruptedException {
        List<NodeLine> lines = querySeed(seed);
        Map<String, String> names = names(seed, lines);
        List<MemberInfo> members = new ArrayList<>();
        for (NodeLine entry : lines) members.add(toMemberInfo(entry, names));
        members.sort(Comparator.comparing(MemberInfo::name));

        Map<String, List<NodeLine>> responses = new TreeMap<>();
        List<MemberView> views = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Map<String, Future<List<NodeLine>>> pending = new TreeMap<>();
            names.forEach((id, name) -> {
                if (name.equals(id)) views.add(MemberView.unreachable(name, "its address is unknown"));
                else pending.put(name, threads.submit(() -> query(HostAndPort.from(name))));
            });
            for (Map.Entry<String, Future<List<NodeLine>>> entry : pending.entrySet())
                try {
                    responses.put(entry.getKey(), entry.getValue().get());
                    views.add(MemberView.of(entry.getKey(), listed(responses.get(entry.getKey()), names)));
                } catch (ExecutionException e) {
                    views.add(MemberView.unreachable(entry.getKey(), reason(e)));
                }
        }
        return new InspectionSnapshot(
                "Redis",
                seed.toString(),
                ClusterHealth.unknown("TODO"),
                members,
                MemberView.ofLists(views, List.of()),
                warnings(lines, responses, names),
                List.of());
    }

    /** Returns the node names by id. */
    static Map<String, String> names(HostAndPort responder, List<NodeLine> lines) {
        Map<String, String> names = new LinkedHashMap<>();
        for (NodeLine entry : lines) names.put(entry.id(), entry.name(responder.getHost()));
        return names;
    }

    /**
     * Returns the seed's node list.
     *
     * @throws IOException if it does not respond; the message suggests a remedy
     */
    List<NodeLine> querySeed(HostAndPort seed) throws IOException {
        try {
            return query(seed);
        } catch (JedisException e) {
            String reason = reason(e);
            String advice = reason.startsWith("NOAUTH")
                    ? " Set the password in REDISCLI_AUTH."
                    : e instanceof JedisConnectionException
                            ? config.isSsl()
                                    ? " (does this port have TLS, and does Java trust its certificate?)"
                                    : " (is this a node's plaintext client port?)"
                            : "";
            throw new IOException(seed + ": " + reason + advice);
        }
    }

    /** Returns one node's node list. */
    List<NodeLine> query(HostAndPort node) {
        try (Jedis jedis = new Jedis(node, config)) {
            return jedis.clusterNodes().lines().map(NodeLine::of).toList();
        }
    }

    /** Sends {@code CLUSTER FORGET}. Returns the error, or an empty string if the node no longer knows the id. */
    String forget(HostAndPort node, String id) {
        try (Jedis jedis = new Jedis(node, config)) {
            jedis.clusterForget(id);
            return "";
        } catch (JedisException e) {
            return reason(e).contains("Unknown node") ? "" : reason(e);
        }
    }

    /** Returns the node's {@code cluster-node-timeout}. */
    Duration nodeTimeout(HostAndPort node) {
        return Duration.ofMillis(
                Long.parseLong(setting(node, "cluster-node-timeout", "" + RedisSettings.DEFAULT_TIMEOUT_MILLIS)));
    }

    /** Returns whether the cluster bus uses TLS. */
    boolean isBusEncrypted(HostAndPort node) {
        return setting(node, "tls-cluster", config.isSsl() ? "yes" : "no").equals("yes");
    }

    /** Returns a configuration value, or {@code fallback} if it is absent or the user lacks permission. */
    private String setting(HostAndPort node, String name, String fallback) {
        try (Jedis jedis = new Jedis(node, config)) {
            return jedis.configGet(name).getOrDefault(name, fallback);
        } catch (JedisException e) {
            return fallback;
        }
    }

    static String reason(Throwable error) {
        Throwable cause = error;
        for (Throwable next = error.getCause(); next != null; next = next.getCause()) cause = next;
        return String.valueOf(cause.getMessage());
    }

    private static MemberInfo toMemberInfo(NodeLine line, Map<String, String> names) {
        Map<String, String> tags = new LinkedHashMap<>();
        boolean replica = line.flags().contains("slave");
        String master = line.master().equals("-") ? "none" : names.getOrDefault(line.master(), line.master());
        tags.put("role", replica ? "replica of " + master : "master");
        tags.put("slots", owned(line));
        tags.put("epoch", String.valueOf(line.epoch()));
        tags.put("id", line.id());
        String name = String.valueOf(names.get(line.id()));
        return new MemberInfo(name, name, line.status(), tags);
    }

    private static String owned(NodeLine line) {
        return line.slots().stream()
                .filter(range -> !NodeLine.isMigration(range))
                .collect(Collectors.joining(","));
    }

    private static Map<String, String> listed(List<NodeLine> lines, Map<String, String> names) {
        Map<String, String> listed = new TreeMap<>();
        // A reset node has two lines with the same address; keep the status that is not alive.
        for (NodeLine entry : lines)
            listed.merge(
                    names.getOrDefault(entry.id(), entry.address()),
                    entry.status(),
                    (one, other) -> one.equals("alive") ? other : one);
        return listed;
    }

    /** Returns warnings about uncovered or migrating slots, diverging slot maps and epoch collisions. */
    private static List<String> warnings(
            List<NodeLine> lines, Map<String, List<NodeLine>> responses, Map<String, String> names) {
        List<String> warnings = new ArrayList<>();
        String[] owners = owners(lines);
        long missing = Arrays.stream(owners).filter(String::isEmpty).count();
        if (missing > 0) warnings.add(missing + " of " + SLOTS + " slots have no owner.");
        for (NodeLine entry : lines)
            if (!owned(entry).isEmpty()
                    && (entry.flags().contains("fail") || entry.flags().contains("noaddr")))
                warnings.add("Uncovered: slots " + owned(entry) + " of " + names.get(entry.id())
                        + (entry.flags().contains("fail")
                                ? ", which has failed."
                                : ": another node is at its address."));
        responses.forEach((name, response) -> {
            Map<String, List<String>> moves = new TreeMap<>();
            for (NodeLine entry : response)
                for (String move : entry.slots())
                    if (NodeLine.isMigration(move)) { // [93->-id] or [93-<-id]
                        String[] ends = move.substring(1, move.length() - 1).split("-[<>]-");
                        String other = names.getOrDefault(ends[1], ends[1]);
                        moves.computeIfAbsent(
                                        (move.contains(">") ? " to " : " from ") + other, key -> new ArrayList<>())
                                .add(ends[0]);
                    }
            moves.forEach((direction, slots) ->
                    warnings.add(name + " is moving slots" + direction + ": " + String.join(", ", slots) + "."));
        });
        for (Map.Entry<String, List<NodeLine>> entry : responses.entrySet()) {
            String[] reported = owners(entry.getValue());
            TreeSet<String> others = new TreeSet<>();
            int differing = 0;
            for (int slot = 0; slot < SLOTS; slot++)
                if (!reported[slot].equals(owners[slot])) {
                    differing++;
                    others.add(reported[slot].isEmpty() ? "none" : names.getOrDefault(reported[slot], reported[slot]));
                }
            if (differing > 0)
                warnings.add(entry.getKey() + " sees " + differing + " slots with different owners: "
                        + String.join(", ", others));
        }
        Map<Long, List<String>> epochs = new TreeMap<>();
        for (NodeLine entry : lines)
            if (!entry.flags().contains("slave") && !entry.slots().isEmpty())
                epochs.computeIfAbsent(entry.epoch(), key -> new ArrayList<>()).add(names.get(entry.id()));
        epochs.forEach((epoch, masters) -> {
            if (masters.size() > 1)
                warnings.add(String.join(" and ", masters) + " have the same epoch, " + epoch + ".");
        });
        return warnings;
    }

    /** Returns the id of each slot's master; empty if it is unassigned. */
    private static String[] owners(Collection<NodeLine> lines) {
        String[] owners = new String[SLOTS];
        Arrays.fill(owners, "");
        for (NodeLine entry : lines)
            for (String range : entry.slots()) {
                if (NodeLine.isMigration(range)) continue;
                String[] ends = range.split("-");
                int last = Math.min(SLOTS - 1, Integer.parseInt(ends[ends.length - 1]));
                for (int slot = Integer.parseInt(ends[0]); slot <= last; slot++) owners[slot] = entry.id();
            }
        return owners;
    }
}
