package dev.grapevine.micrometer;

import org.jspecify.annotations.Nullable;

/** The descriptions of a node's metrics, which Prometheus shows as {@code HELP}. */
final class Descriptions {
    private Descriptions() {}

    /** Returns a metric's description; null for a metric from a newer version of the library. */
    static @Nullable String of(String metric) {
        return switch (metric) {
            case "udp_packets_in" -> "UDP packets received";
            case "udp_bytes_in" -> "UDP payload bytes received";
            case "udp_packets_out" -> "UDP packets sent";
            case "udp_bytes_out" -> "UDP payload bytes sent";
            case "dropped_buffer_full" -> "UDP packets dropped because the socket's send buffer was full";
            case "dropped_send_failed" -> "UDP packets that the operating system failed to send";
            case "dropped_by_filter" -> "UDP packets dropped by a test filter";
            case "tcp_connections_accepted" -> "Inbound TCP connections accepted";
            case "tcp_connections_rejected" -> "Inbound TCP connections rejected because of a limit";
            case "tcp_connections_opened" -> "Outbound TCP connection attempts";
            case "tcp_connections_failed" -> "TCP connections that were refused, timed out, reset or overloaded";
            case "tcp_bytes_in" -> "TCP payload bytes received";
            case "tcp_bytes_out" -> "TCP payload bytes sent";
            case "inputs" -> "Packets, commands, ticks and other inputs that this node handled";
            case "events" -> "Events that this node queued for its listeners";
            case "decoding_failures" -> "Values that a codec of the application could not decode";
            case "events_lost" -> "Events that this node dropped because its listeners were too slow";
            case "commands_rejected" -> "Commands rejected because the command queue was full";
            case "pauses" -> "Process pauses detected";
            case "paused_nanos" -> "Total duration of process pauses in nanoseconds";
            case "internal_errors" -> "Exceptions in the protocols, which are bugs";
            case "disk_failures" -> "Failed disk writes, retried once per second";
            case "local_health" -> "Lifeguard local health score; 0 is healthy";
            case "rumors_delivered" -> "Rumors that this node delivered";
            case "rumor_payloads_in" -> "Rumor payloads received, including duplicates";
            case "state_used_bytes" -> "Memory that collections and node state take";
            case "state_limit_bytes" -> "Memory that collections and node state may take";
            case "state_keys" -> "Keys of replicated state that this node holds";
            case "topic_messages_published" -> "Messages that this node published on topics";
            case "topic_messages_delivered" -> "Topic messages delivered";
            case "topic_messages_lost" -> "Topic messages reported as lost";
            case "topic_payloads_out" -> "Topic payloads sent";
            case "topic_payloads_in" -> "Topic payloads received, including duplicates";
            case "topic_control_out" -> "Topic control messages sent";
            default -> null;
        };
    }
}
