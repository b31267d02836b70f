package dev.grapevine.micrometer;

import org.jspecify.annotations.Nullable;

/** What each counter of a node counts. Prometheus shows it as the line {@code HELP}. */
final class Descriptions {
    private Descriptions() {}

    /** Null for a counter of a newer library. */
    static @Nullable String of(String counter) {
        return switch (counter) {
            case "udp_packets_in" -> "Datagrams that this node received";
            case "udp_bytes_in" -> "Bytes of the datagrams that this node received, without headers";
            case "udp_packets_out" -> "Datagrams that this node sent";
            case "udp_bytes_out" -> "Bytes of the datagrams that this node sent, without headers";
            case "dropped_buffer_full" -> "Datagrams that found the socket's send buffer full";
            case "dropped_send_failed" -> "Datagrams that the operating system refused to send";
            case "dropped_by_filter" -> "Datagrams that a filter dropped";
            case "tcp_connections_accepted" -> "Streams that peers opened";
            case "tcp_connections_rejected" -> "Streams of peers that this node closed at once because of a limit";
            case "tcp_connections_opened" -> "Streams that this node tried to open";
            case "tcp_connections_failed" -> "Streams that were refused, timed out, reset or overloaded";
            case "tcp_bytes_in" -> "Bytes that this node received on streams";
            case "tcp_bytes_out" -> "Bytes that this node sent on streams";
            case "inputs" -> "Packets, commands, ticks and other inputs that this node handled";
            case "events" -> "Events that this node queued for its listeners";
            case "events_lost" -> "Events that this node dropped because its listeners were too slow";
            case "commands_rejected" -> "Commands that this node refused because too many waited";
            case "pauses" -> "Times that this node stood still";
            case "paused_nanos" -> "Nanoseconds that this node stood still";
            case "internal_errors" -> "Exceptions in the protocols, which are bugs";
            case "disk_failures" -> "Seconds in which a write to the disk failed";
            case "local_health" -> "How much this node doubts its own verdicts; 0 is healthy";
            case "rumors_delivered" -> "Rumors that this node delivered";
            case "rumor_payloads_in" -> "Payloads of rumors that this node received, copies included";
            case "state_keys" -> "Keys of replicated state that this node holds";
            case "topic_messages_published" -> "Messages that this node published on topics";
            case "topic_messages_delivered" -> "Messages of topics that this node delivered";
            case "topic_messages_lost" -> "Messages of topics that this node reported as lost";
            case "topic_payloads_out" -> "Payloads of topics that this node sent";
            case "topic_payloads_in" -> "Payloads of topics that this node received, copies included";
            case "topic_control_out" -> "Messages of topics without a payload that this node sent";
            default -> null;
        };
    }
}
