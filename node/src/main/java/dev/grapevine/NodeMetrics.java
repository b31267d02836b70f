package dev.grapevine;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.rumor.RumorProtocol;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.topic.TopicProtocol;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.util.Locale;
import java.util.Map;

/** Collects a node's protocol counters and gauges under their metric names. */
final class NodeMetrics {
    private NodeMetrics() {}

    /** Adds the node's metrics to {@code all}. Must be called on the event loop. */
    static void collect(NodeMachine machine, Map<String, Long> metrics) {
        long[] members = new long[Status.values().length];
        for (Member member : machine.membership().members())
            members[member.status().ordinal()]++;
        for (Status status : Status.values()) metrics.put("members_" + lowercase(status), members[status.ordinal()]);
        metrics.put("local_health", (long) machine.membership().localHealth());
        RumorProtocol.Metrics rumors = machine.rumors().metrics();
        metrics.put("rumors_delivered", rumors.deliveries());
        metrics.put("rumor_payloads_in", rumors.payloads());
        metrics.put("state_keys", (long) machine.state().store().size());
        metrics.put("state_used_bytes", machine.state().quotas().usedBytes());
        metrics.put("state_limit_bytes", machine.state().quotas().limitBytes());
        machine.sentBytes().forEach((protocol, bytes) -> metrics.put("sent_bytes_" + protocol, bytes));
        collectTopics(machine.topics().metrics(), metrics);
        for (Reason reason : Reason.values())
            metrics.put("bad_packets_" + lowercase(reason), machine.badPackets(reason));
    }

    /** Adds one gauge per kind of reason: 0 if it does not apply, else the number of peers affected, or 1. */
    static void collectHealth(NodeHealth health, Map<String, Long> metrics) {
        metrics.put("state_staleness_millis", health.staleness().toMillis());
        for (NodeHealth.Kind kind : NodeHealth.Kind.values()) metrics.put("unhealthy_" + lowercase(kind), 0L);
        for (NodeHealth.Reason reason : health.reasons())
            metrics.put(
                    "unhealthy_" + lowercase(reason.kind()),
                    Math.max(1L, reason.members().size()));
    }

    static void collectTopics(TopicProtocol.Metrics topics, Map<String, Long> metrics) {
        metrics.put("topic_messages_published", topics.published());
        metrics.put("topic_messages_delivered", topics.delivered());
        metrics.put("topic_messages_lost", topics.lost());
        metrics.put("topic_payloads_out", topics.payloadsSent());
        metrics.put("topic_payloads_in", topics.payloadsReceived());
        metrics.put("topic_control_out", topics.controlSent());
    }

    private static String lowercase(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
