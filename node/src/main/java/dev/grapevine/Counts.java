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
final class Counts {
    private Counts() {}

    /** Adds the node's metrics to {@code all}. Must be called on the event loop. */
    static void node(NodeMachine machine, Map<String, Long> all) {
        long[] members = new long[Status.values().length];
        for (Member member : machine.membership().members())
            members[member.status().ordinal()]++;
        for (Status status : Status.values()) all.put("members_" + word(status), members[status.ordinal()]);
        all.put("local_health", (long) machine.membership().localHealth());
        RumorProtocol.Metrics rumors = machine.rumors().metrics();
        all.put("rumors_delivered", rumors.deliveries());
        all.put("rumor_payloads_in", rumors.payloads());
        all.put("state_keys", (long) machine.state().store().size());
        machine.sentBytes().forEach((protocol, bytes) -> all.put("sent_bytes_" + protocol, bytes));
        topics(machine.topics().metrics(), all);
        for (Reason reason : Reason.values()) all.put("bad_packets_" + word(reason), machine.badPackets(reason));
    }

    static void topics(TopicProtocol.Metrics topics, Map<String, Long> all) {
        all.put("topic_messages_published", topics.published());
        all.put("topic_messages_delivered", topics.delivered());
        all.put("topic_messages_lost", topics.lost());
        all.put("topic_payloads_out", topics.payloadsSent());
        all.put("topic_payloads_in", topics.payloadsReceived());
        all.put("topic_control_out", topics.controlSent());
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
