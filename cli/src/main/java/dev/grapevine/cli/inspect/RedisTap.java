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

/** Asks each node of a Redis or Valkey cluster for its view, by {@code CLUSTER NODES}. This changes nothing. */
final class RedisTap {
    private static final int SLOTS = 16_384;
    private static final Pattern RANGE = Pattern.compile("\\d{1,5}(-\\d{1,5})?|\\[\\d{1,5}-[<>]-\\w+]");

    /**
     * A line of {@code CLUSTER NODES}.
     *
     * @param busPort where the other nodes reach it
     * @param slots ranges such as {@code 0-5460}
     */
    record Line(
            String id, String address, int busPort, List<String> flags, String master, long epoch, List<String> slots) {
        private static Line of(String text) {
            String[] fields = text.split(" ");
            if (fields.length < 8 || !Arrays.stream(fields).skip(8).allMatch(RANGE.asMatchPredicate()))
                throw new IllegalArgumentException("an answer that is none: " + text);
            return new Line(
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
         * Its address for clients; its id if nobody knows the address.
         *
         * @param asked the host that has answered: a node may not know its own
         */
        private String name(String asked) {
            int colon = address.lastIndexOf(':');
            if (address.endsWith(":0")) return id;
            String host = address.substring(0, colon);
            if (host.contains(":")) host = "[" + host + "]"; // IPv6
            return (host.isEmpty() ? asked : host) + address.substring(colon);
        }

        /** A slot on its way to or from another node; only the node itself shows it. */
        private static boolean isMove(String slots) {
            return slots.startsWith("[");
        }
    }

    private final JedisClientConfig config;

    RedisTap(JedisClientConfig config) {
        this.config = config;
    }

    /**
     * Asks the node at {@code first}, and then all others that it knows.
     *
     * @throws IOException if the first one does not answer, or has no cluster
     */
    InspectionSnapshot look(HostAndPort first) throws IOException, InterruptedException {
        List<Line> lines = askFirst(first);
        Map<String, String> names = names(first, lines);
        List<MemberInfo> members = new ArrayList<>();
        for (Line each : lines) members.add(seen(each, names));
        members.sort(Comparator.comparing(MemberInfo::name));

        Map<String, List<Line>> answers = new TreeMap<>();
        List<MemberView> views = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Map<String, Future<List<Line>>> asked = new TreeMap<>();
            names.forEach((id, name) -> {
                if (name.equals(id)) views.add(MemberView.unreachable(name, "nobody knows its address"));
                else asked.put(name, threads.submit(() -> ask(HostAndPort.from(name))));
            });
            for (Map.Entry<String, Future<List<Line>>> each : asked.entrySet())
                try {
                    answers.put(each.getKey(), each.getValue().get());
                    views.add(MemberView.of(each.getKey(), listed(answers.get(each.getKey()), names)));
                } catch (ExecutionException silent) {
                    views.add(MemberView.unreachable(each.getKey(), reason(silent)));
                }
        }
        return new InspectionSnapshot(
                "Redis",
                first.toString(),
                members,
                MemberView.ofLists(views, List.of()),
                remarks(lines, answers, names),
                List.of());
    }

    /** The names of nodes by their ids. */
    static Map<String, String> names(HostAndPort asked, List<Line> lines) {
        Map<String, String> names = new LinkedHashMap<>();
        for (Line each : lines) names.put(each.id(), each.name(asked.getHost()));
        return names;
    }

    /**
     * The nodes that the user's node knows.
     *
     * @throws IOException if it does not answer, with what the user can do
     */
    List<Line> askFirst(HostAndPort first) throws IOException {
        try {
            return ask(first);
        } catch (JedisException refused) {
            String reason = reason(refused);
            String advice = reason.startsWith("NOAUTH")
                    ? " Put the password into the variable REDISCLI_AUTH."
                    : refused instanceof JedisConnectionException
                            ? config.isSsl()
                                    ? " (does this port have TLS, and does Java trust its certificate?)"
                                    : " (is this a node's port for clients without TLS?)"
                            : "";
            throw new IOException(first + ": " + reason + advice);
        }
    }

    /** The nodes that one node knows. */
    List<Line> ask(HostAndPort node) {
        try (Jedis jedis = new Jedis(node, config)) {
            return jedis.clusterNodes().lines().map(Line::of).toList();
        }
    }

    /** Makes a node forget another one. Returns why it refuses; empty if it does not know that one (any more). */
    String forget(HostAndPort node, String id) {
        try (Jedis jedis = new Jedis(node, config)) {
            jedis.clusterForget(id);
            return "";
        } catch (JedisException refused) {
            return reason(refused).contains("Unknown node") ? "" : reason(refused);
        }
    }

    /** How long a node may be silent before the others suspect it. */
    Duration timeout(HostAndPort node) {
        return Duration.ofMillis(
                Long.parseLong(setting(node, "cluster-node-timeout", "" + RedisSettings.DEFAULT_TIMEOUT_MILLIS)));
    }

    /** Whether the nodes use TLS among themselves. */
    boolean isBusEncrypted(HostAndPort node) {
        return setting(node, "tls-cluster", config.isSsl() ? "yes" : "no").equals("yes");
    }

    /** A node's setting; {@code otherwise} if it has none, or if this user may not ask. */
    private String setting(HostAndPort node, String name, String otherwise) {
        try (Jedis jedis = new Jedis(node, config)) {
            return jedis.configGet(name).getOrDefault(name, otherwise);
        } catch (JedisException refused) {
            return otherwise;
        }
    }

    static String reason(Throwable fault) {
        Throwable cause = fault;
        for (Throwable next = fault.getCause(); next != null; next = next.getCause()) cause = next;
        return String.valueOf(cause.getMessage());
    }

    private static MemberInfo seen(Line line, Map<String, String> names) {
        Map<String, String> tags = new LinkedHashMap<>();
        boolean replica = line.flags().contains("slave");
        String master = line.master().equals("-") ? "nobody" : names.getOrDefault(line.master(), line.master());
        tags.put("role", replica ? "replica of " + master : "master");
        tags.put("slots", owned(line));
        tags.put("epoch", String.valueOf(line.epoch()));
        tags.put("id", line.id());
        String name = String.valueOf(names.get(line.id()));
        return new MemberInfo(name, name, line.status(), tags);
    }

    private static String owned(Line line) {
        return line.slots().stream().filter(each -> !Line.isMove(each)).collect(Collectors.joining(","));
    }

    private static Map<String, String> listed(List<Line> lines, Map<String, String> names) {
        Map<String, String> listed = new TreeMap<>();
        // A node that was started anew has two lines with one address: the doubt counts.
        for (Line each : lines)
            listed.merge(
                    names.getOrDefault(each.id(), each.address()),
                    each.status(),
                    (one, other) -> one.equals("alive") ? other : one);
        return listed;
    }

    /** What an operator should look at: slots that nobody serves or that move, different views, equal epochs. */
    private static List<String> remarks(List<Line> lines, Map<String, List<Line>> answers, Map<String, String> names) {
        List<String> remarks = new ArrayList<>();
        String[] owners = owners(lines);
        long missing = Arrays.stream(owners).filter(String::isEmpty).count();
        if (missing > 0) remarks.add(missing + " of " + SLOTS + " slots have no owner.");
        for (Line each : lines)
            if (!owned(each).isEmpty()
                    && (each.flags().contains("fail") || each.flags().contains("noaddr")))
                remarks.add("Nobody serves the slots " + owned(each) + " of " + names.get(each.id())
                        + (each.flags().contains("fail")
                                ? ", which has failed."
                                : ": another node is at its address."));
        answers.forEach((name, answer) -> {
            Map<String, List<String>> moves = new TreeMap<>();
            for (Line each : answer)
                for (String move : each.slots())
                    if (Line.isMove(move)) { // [93->-id] or [93-<-id]
                        String[] ends = move.substring(1, move.length() - 1).split("-[<>]-");
                        String other = names.getOrDefault(ends[1], ends[1]);
                        moves.computeIfAbsent(
                                        (move.contains(">") ? " to " : " from ") + other, none -> new ArrayList<>())
                                .add(ends[0]);
                    }
            moves.forEach((where, slots) ->
                    remarks.add(name + " is moving slots" + where + ": " + String.join(", ", slots) + "."));
        });
        for (Map.Entry<String, List<Line>> each : answers.entrySet()) {
            String[] theirs = owners(each.getValue());
            TreeSet<String> others = new TreeSet<>();
            int differing = 0;
            for (int slot = 0; slot < SLOTS; slot++)
                if (!theirs[slot].equals(owners[slot])) {
                    differing++;
                    others.add(theirs[slot].isEmpty() ? "nobody" : names.getOrDefault(theirs[slot], theirs[slot]));
                }
            if (differing > 0)
                remarks.add(
                        each.getKey() + " sees " + differing + " slots at other owners: " + String.join(", ", others));
        }
        Map<Long, List<String>> epochs = new TreeMap<>();
        for (Line each : lines)
            if (!each.flags().contains("slave") && !each.slots().isEmpty())
                epochs.computeIfAbsent(each.epoch(), none -> new ArrayList<>()).add(names.get(each.id()));
        epochs.forEach((epoch, masters) -> {
            if (masters.size() > 1) remarks.add(String.join(" and ", masters) + " have the same epoch, " + epoch + ".");
        });
        return remarks;
    }

    /** The id of the master of each slot; empty for none. */
    private static String[] owners(Collection<Line> lines) {
        String[] owners = new String[SLOTS];
        Arrays.fill(owners, "");
        for (Line each : lines)
            for (String range : each.slots()) {
                if (Line.isMove(range)) continue;
                String[] ends = range.split("-");
                int last = Math.min(SLOTS - 1, Integer.parseInt(ends[ends.length - 1]));
                for (int slot = Integer.parseInt(ends[0]); slot <= last; slot++) owners[slot] = each.id();
            }
        return owners;
    }
}
