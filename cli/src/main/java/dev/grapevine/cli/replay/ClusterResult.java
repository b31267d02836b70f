package dev.grapevine.cli.replay;

import dev.grapevine.membership.Member;
import dev.grapevine.sim.replay.ClusterReplay;
import dev.grapevine.sim.replay.Replay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The state of a replayed cluster at one instant. The components are the keys of the {@code --json} document.
 *
 * @param seconds the instant shown, since the first node started
 * @param endSeconds when the last recording ends
 * @param outcome {@code same} if every node was replayed to the end without divergence, otherwise {@code different} or
 *     {@code incomplete}
 * @param datagrams UDP packets sent by all nodes
 * @param matched UDP packets that were also found in the receiver's recording
 * @param uncertaintyMillis the largest clock alignment error; null if some node was aligned only by its wall clock
 * @param members the columns of the membership matrix
 */
record ClusterResult(
        String cluster,
        double seconds,
        double endSeconds,
        String outcome,
        long datagrams,
        long matched,
        @Nullable Double uncertaintyMillis,
        List<String> members,
        List<NodeRow> nodes,
        List<RumorRow> rumors) {
    /**
     * One recorded node.
     *
     * @param state {@code running}, {@code not started} or {@code stopped} at the instant shown
     * @param view its status for each member, in column order: alive, suspect, failed, left, or none if unknown; null
     *     unless it is running
     * @param uncertaintyMillis null if it was aligned only by its wall clock
     */
    record NodeRow(
            String name,
            String recording,
            String outcome,
            String problem,
            double startSeconds,
            double endSeconds,
            boolean closedCleanly,
            @Nullable Double uncertaintyMillis,
            String state,
            @Nullable List<String> view) {}

    /** One rumor, with its deliveries up to the instant shown, in order. */
    record RumorRow(String key, String origin, int payloadBytes, List<DeliveryRow> deliveries) {}

    /**
     * The arrival of a rumor at one node.
     *
     * @param from the sender; null at the origin
     * @param seconds on the cluster's timeline
     */
    record DeliveryRow(String node, @Nullable String from, double seconds, int hops) {}

    static ClusterResult at(ClusterReplay replay, long atNanos) throws IOException {
        List<@Nullable Map<String, Member>> views = replay.membersAt(atNanos);
        TreeSet<String> names = new TreeSet<>();
        for (Map<String, Member> view : views) if (view != null) names.addAll(view.keySet());
        List<String> columns = new ArrayList<>();
        for (ClusterReplay.Node node : replay.nodes()) {
            names.remove(node.name());
            if (!columns.contains(node.name())) columns.add(node.name()); // recorded nodes first, in row order
        }
        columns.addAll(names);
        List<NodeRow> nodes = new ArrayList<>();
        Double maxUncertainty = 0.0;
        String outcome = "same";
        for (int i = 0; i < views.size(); i++) {
            ClusterReplay.Node node = replay.nodes().get(i);
            Map<String, Member> view = views.get(i);
            Double uncertainty = node.uncertaintyNanos() == Long.MAX_VALUE ? null : millis(node.uncertaintyNanos());
            maxUncertainty = maxUncertainty == null || uncertainty == null
                    ? null
                    : (Double) Math.max(maxUncertainty, uncertainty);
            if (node.state() == Replay.State.DIFFERENT) outcome = "different";
            else if (node.state() == Replay.State.INCOMPLETE && outcome.equals("same")) outcome = "incomplete";
            nodes.add(new NodeRow(
                    node.name(),
                    node.folder().toString(),
                    node.state().name().toLowerCase(Locale.ROOT),
                    node.problem(),
                    NodeReplayer.seconds(node.startNanos()),
                    NodeReplayer.seconds(node.endNanos()),
                    node.closedCleanly(),
                    uncertainty,
                    view != null ? "running" : atNanos < node.startNanos() ? "not started" : "stopped",
                    view == null ? null : view(view, columns)));
        }
        return new ClusterResult(
                replay.cluster(),
                NodeReplayer.seconds(atNanos),
                NodeReplayer.seconds(replay.endNanos()),
                outcome,
                replay.sent(),
                replay.matched(),
                maxUncertainty,
                columns,
                nodes,
                rumors(replay, atNanos));
    }

    private static List<String> view(Map<String, Member> view, List<String> columns) {
        List<String> statuses = new ArrayList<>();
        for (String column : columns) {
            Member member = view.get(column);
            statuses.add(member == null ? "none" : member.status().name().toLowerCase(Locale.ROOT));
        }
        return statuses;
    }

    private static List<RumorRow> rumors(ClusterReplay replay, long atNanos) {
        List<RumorRow> rumors = new ArrayList<>();
        for (ClusterReplay.RumorTrace trace : replay.rumorTraces()) {
            List<DeliveryRow> deliveries = new ArrayList<>();
            for (ClusterReplay.Delivery delivery : trace.deliveries()) {
                if (delivery.atNanos() > atNanos) continue;
                Integer from = delivery.from();
                deliveries.add(new DeliveryRow(
                        replay.nodes().get(delivery.node()).name(),
                        from == null ? null : replay.nodes().get(from).name(),
                        NodeReplayer.seconds(delivery.atNanos()),
                        delivery.hops()));
            }
            if (!deliveries.isEmpty())
                rumors.add(new RumorRow(trace.key(), trace.origin(), trace.payloadBytes(), deliveries));
        }
        return rumors;
    }

    private static double millis(long nanos) {
        return Math.round(nanos / 1e3) / 1e3;
    }
}
