package dev.grapevine.inspect.redis;

import dev.grapevine.redis.engine.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * The views of all responding servers, combined. A server is believed about itself, the most recent view about those
 * that do not respond, and a slot belongs to the claim with the highest config epoch, as in Redis.
 */
final class RedisTopology {
    private final Map<String, RedisReply> replies;
    private final Map<String, RedisFailure> errors;
    private final Map<String, RedisNodeLine> nodes = new LinkedHashMap<>();
    private final Map<String, BitSet> owned = new HashMap<>();
    private final BitSet unassigned = new BitSet();

    /**
     * Combines the replies.
     *
     * @param replies by node id
     * @param errors why a node did not respond, by id
     */
    RedisTopology(Map<String, RedisReply> replies, Map<String, RedisFailure> errors) {
        this.replies = replies;
        this.errors = errors;
        Map<String, RedisNodeLine> lines = new HashMap<>();
        replies.values().stream()
                .sorted(Comparator.comparingLong(RedisReply::epoch))
                .forEach(reply -> lines.putAll(reply.nodes()));
        for (RedisReply reply : replies.values()) reply.self().ifPresent(self -> lines.put(self.id(), self));
        lines.values().stream()
                .sorted(Comparator.comparing(RedisNodeLine::name).thenComparing(RedisNodeLine::id))
                .forEach(node -> nodes.put(node.id(), node));
        unassigned.set(0, Slots.COUNT);
        List<RedisNodeLine> newestFirst = new ArrayList<>(nodes.values());
        newestFirst.sort(Comparator.comparingLong(RedisNodeLine::epoch).reversed());
        for (RedisNodeLine node : newestFirst) {
            BitSet slots = (BitSet) node.slots().clone();
            slots.and(unassigned);
            unassigned.andNot(slots);
            owned.put(node.id(), slots);
        }
    }

    /** Returns all nodes, sorted by name. */
    Collection<RedisNodeLine> nodes() {
        return nodes.values();
    }

    /** Returns the nodes without the observers. */
    List<RedisNodeLine> servers() {
        return nodes.values().stream().filter(node -> !node.isObserver()).toList();
    }

    List<RedisNodeLine> responding() {
        return nodes.values().stream().filter(this::responds).toList();
    }

    /** Returns the masters that own slots; only they vote. */
    List<RedisNodeLine> masters() {
        return nodes.values().stream().filter(node -> !slotsOf(node).isEmpty()).toList();
    }

    List<RedisNodeLine> replicasOf(RedisNodeLine master) {
        return nodes.values().stream()
                .filter(node -> node.master().equals(master.id()))
                .toList();
    }

    BitSet slotsOf(RedisNodeLine node) {
        return owned.getOrDefault(node.id(), new BitSet());
    }

    BitSet unassigned() {
        return unassigned;
    }

    @Nullable
    RedisNodeLine node(String id) {
        return nodes.get(id);
    }

    String nameOf(String id) {
        RedisNodeLine node = nodes.get(id);
        return node == null ? id : node.name();
    }

    boolean responds(RedisNodeLine node) {
        return replies.containsKey(node.id());
    }

    /** Returns a node's reply; one without content if it did not respond. */
    RedisReply replyOf(RedisNodeLine node) {
        return replies.getOrDefault(node.id(), RedisReply.NONE);
    }

    /** Returns why a node that does not respond does not. */
    RedisFailure errorOf(RedisNodeLine node) {
        return errors.getOrDefault(
                node.id(), new RedisFailure(RedisFailure.Kind.UNREACHABLE, "its address is unknown"));
    }

    /** Returns every address to which some server sends a node's clients. */
    List<HostAndPort> routesTo(RedisNodeLine node) {
        List<HostAndPort> routes = replies.values().stream()
                .flatMap(reply -> Stream.ofNullable(reply.routes().get(node.id())))
                .distinct()
                .toList();
        return routes.isEmpty() ? List.of(new HostAndPort(node.host(), node.port())) : routes;
    }

    boolean isLoading(RedisNodeLine node) {
        return responds(node)
                ? replyOf(node).field("loading").equals("1")
                : errorOf(node).isLoading();
    }

    /** Returns whether a node's process replies, if only with an error. */
    boolean isRunning(RedisNodeLine node) {
        return responds(node) || errorOf(node).isErrorReply();
    }

    /** Returns why a node is out of service, as a relative clause; empty if nothing shows that it is. */
    String problemOf(RedisNodeLine node) {
        if (isLoading(node)) return "which is loading its data";
        if (statusOf(node).equals("failed"))
            return isRunning(node) ? "which responds but is marked as failed" : "which has failed";
        if (isRunning(node) || !isLost(node)) return "";
        return node.is("noaddr") ? "whose address another node has taken" : "which does not respond";
    }

    /** Returns the other servers' lines about a node. */
    List<RedisNodeLine> reportsOn(RedisNodeLine node) {
        List<RedisNodeLine> reports = new ArrayList<>();
        replies.forEach((id, reply) -> {
            @Nullable RedisNodeLine report = reply.nodes().get(node.id());
            if (report != null && !id.equals(node.id())) reports.add(report);
        });
        return reports;
    }

    /** Returns whether a node does not respond, and a server cannot reach it either. */
    boolean isLost(RedisNodeLine node) {
        return !responds(node)
                && reportsOn(node).stream()
                        .anyMatch(report ->
                                !report.isConnected() || !report.status().equals("alive"));
    }

    /**
     * Returns a node's status. That nobody suspects it yet does not make a silent server alive. One that responds has failed
     * only if most others say so, since a server that is cut off keeps its old flags.
     */
    String statusOf(RedisNodeLine node) {
        List<RedisNodeLine> reports = reportsOn(node);
        long failures = reports.stream().filter(report -> report.is("fail")).count();
        long suspicions = reports.stream().filter(report -> report.is("fail?")).count();
        if (isRunning(node) ? 2 * failures > reports.size() : failures > 0) return "failed";
        if (responds(node)) return 2 * (failures + suspicions) > reports.size() ? "suspect" : "alive";
        if (failures + suspicions > 0) return "suspect";
        return node.isObserver() && reports.stream().anyMatch(RedisNodeLine::isConnected) ? "alive" : "unknown";
    }

    static String names(Collection<RedisNodeLine> nodes) {
        return String.join(", ", nodes.stream().map(RedisNodeLine::name).toList());
    }
}
