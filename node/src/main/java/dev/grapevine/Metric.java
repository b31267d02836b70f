package dev.grapevine;

import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Everything that a node measures; see {@link Meters}. Later versions add constants. */
public enum Metric {
    // The node
    UNHEALTHY(
            Type.GAUGE,
            "0 if the reason does not apply; else 1, or the number of peers whose paths have the fault",
            "feature",
            "reason"),
    EVENT_LOOP_DELAY(Type.TIME_GAUGE, "How long the event loop took to answer this reading, or has been silent"),
    INPUTS(Type.COUNTER, "Packets, commands, ticks and other inputs that this node handled"),
    COMMANDS_REJECTED(Type.COUNTER, "Commands rejected because the command queue was full"),
    EVENTS(Type.COUNTER, "Events that this node queued for its listeners"),
    EVENTS_LOST(Type.COUNTER, "Events that this node dropped because its listeners were too slow"),
    LISTENER_QUEUE_BYTES(Type.GAUGE, "Memory of the events and topic messages that wait for listeners"),
    DECODING_FAILURES(Type.COUNTER, "Values that a codec of the application could not decode"),
    PAUSES(Type.COUNTER, "Process pauses detected"),
    PAUSED_NANOS(Type.COUNTER, "Total duration of process pauses in nanoseconds"),
    INTERNAL_ERRORS(Type.COUNTER, "Exceptions in the protocols, which are bugs"),
    CERTIFICATE_REMAINING(Type.TIME_GAUGE, "Time until this node's certificate expires; only with TLS"),

    // Membership
    MEMBERS(Type.GAUGE, "Nodes that this node knows, itself included", "status"),
    MEMBER_CHANGES(Type.COUNTER, "Membership changes by kind: joined, suspected, refuted, failed and so on", "kind"),
    LOCAL_HEALTH(Type.GAUGE, "Lifeguard local health score; 0 is healthy"),
    SEED_POLLS(Type.TIMER, "Polls of the seed providers", "outcome"),
    SEEDS_LISTED(Type.GAUGE, "Seeds in the last answers of the seed providers"),

    // The network
    UDP_PACKETS_IN(Type.COUNTER, "UDP packets received"),
    UDP_BYTES_IN(Type.COUNTER, "UDP payload bytes received"),
    UDP_PACKETS_OUT(Type.COUNTER, "UDP packets sent"),
    UDP_BYTES_OUT(Type.COUNTER, "UDP payload bytes sent"),
    DROPPED_BUFFER_FULL(Type.COUNTER, "UDP packets dropped because the socket's send buffer was full"),
    DROPPED_SEND_FAILED(Type.COUNTER, "UDP packets that the operating system failed to send"),
    DROPPED_BY_FILTER(Type.COUNTER, "UDP packets dropped by a test filter"),
    TCP_CONNECTIONS_ACCEPTED(Type.COUNTER, "Inbound TCP connections accepted"),
    TCP_CONNECTIONS_REJECTED(Type.COUNTER, "Inbound TCP connections rejected because of a limit"),
    TCP_CONNECTIONS_OPENED(Type.COUNTER, "Outbound TCP connection attempts"),
    TCP_CONNECTIONS_FAILED(Type.COUNTER, "TCP connections that were refused, timed out, reset or overloaded"),
    TCP_BYTES_IN(Type.COUNTER, "TCP payload bytes received"),
    TCP_BYTES_OUT(Type.COUNTER, "TCP payload bytes sent"),
    PACKETS_BAD(Type.COUNTER, "Packets rejected", "reason"),
    SENT_BYTES(Type.COUNTER, "Bytes of the messages that this node has sent", "protocol"),
    ZONE_SENT_BYTES(
            Type.COUNTER, "UDP and TCP payload bytes that a node with a zone has sent to each zone", "destination"),

    // Replicated state
    STATE_KEYS(Type.GAUGE, "Keys of replicated state that this node holds"),
    STATE_TOMBSTONES(Type.GAUGE, "Tombstones of removed keys that this node has not collected yet"),
    STATE_USED_BYTES(Type.GAUGE, "Memory that collections and node state take"),
    STATE_EXPIRED_BYTES(Type.GAUGE, "Memory that expired values take until they are removed for all nodes"),
    STATE_LIMIT_BYTES(Type.GAUGE, "Memory that collections and node state may take"),
    STATE_COLLECTION_BYTES(
            Type.GAUGE,
            "Memory of a collection that has a quota or takes at least 256 KiB; node state is named node:OWNER",
            "collection"),
    STATE_QUOTA_USAGE(
            Type.RATIO,
            "Share of its quota that a collection uses, if it has one set or takes at least 256 KiB",
            "collection"),
    STATE_WRITES(Type.COUNTER, "Writes on this node, including rejected ones"),
    STATE_WRITES_REJECTED(Type.COUNTER, "Writes that were rejected, for example by a quota or a full queue"),
    STATE_WRITE_QUEUE_BYTES(Type.GAUGE, "Memory of the writes that are not applied yet"),
    STATE_WRITE_WAIT(Type.TIMER, "Wait of each batch of writes that could not be acknowledged at once"),
    STATE_MAX_SEPARATION(
            Type.TIME_GAUGE, "Time for which a node that returns now can have been apart, and still merge"),
    STATE_LAG(Type.TIME_GAUGE, "Age of the oldest write of this node that some node may lack"),
    STATE_STALENESS(Type.TIME_GAUGE, "Time since this node last knew that it had all the state that a peer had"),
    DISK_FSYNCS(Type.TIMER, "Fsyncs of the write-ahead log"),
    DISK_QUEUE_RECORDS(Type.GAUGE, "Changed records that wait to be written; only with a data directory"),
    DISK_FAILURES(Type.COUNTER, "Failed disk writes, retried once per second"),

    // Rumors and topics
    RUMORS_DELIVERED(Type.COUNTER, "Rumors that this node delivered"),
    RUMOR_PAYLOADS_IN(Type.COUNTER, "Rumor payloads received, including duplicates"),
    TOPIC_MESSAGES_PUBLISHED(Type.COUNTER, "Messages that this node published on topics"),
    TOPIC_MESSAGES_DELIVERED(Type.COUNTER, "Topic messages delivered"),
    TOPIC_MESSAGES_LOST(Type.COUNTER, "Topic messages reported as lost"),
    TOPIC_PAYLOADS_OUT(Type.COUNTER, "Topic payloads sent"),
    TOPIC_PAYLOADS_IN(Type.COUNTER, "Topic payloads received, including duplicates"),
    TOPIC_CONTROL_OUT(Type.COUNTER, "Topic control messages sent"),
    TOPIC_MESSAGES_REJECTED(Type.COUNTER, "Messages that could not be published"),
    TOPIC_PUBLISH_QUEUE_BYTES(Type.GAUGE, "Memory of the messages that wait for flow control"),
    TOPIC_LISTENER_MESSAGES(Type.COUNTER, "Messages in the batches that a topic's listeners have taken", "topic"),
    TOPIC_LISTENER_WAIT(Type.TIMER, "Time from the arrival of a batch of messages until a listener takes it", "topic"),

    // RPC
    RPC_CLIENT_REQUESTS(
            Type.TIMER,
            "Requests of this node, until their result; one to a key's owner counts once with its retries",
            "method",
            "outcome"),
    RPC_CLIENT_PENDING(Type.GAUGE, "Requests of this node that wait for a response"),
    RPC_SERVER_REQUESTS(
            Type.TIMER,
            "Requests that a handler took, until it has returned and responded, or missed the deadline",
            "method",
            "outcome"),
    RPC_SERVER_PENDING(Type.GAUGE, "Requests that are queued or being handled"),
    RPC_SERVER_SHED(Type.COUNTER, "Requests that were answered with BUSY"),

    // Rings
    RING_OWNED(Type.RATIO, "Share of the keys that this node owns", "ring"),
    RING_UNOWNED(Type.RATIO, "Share of the keys for which this node knows no live owner", "ring"),
    RING_REVOCATIONS(Type.COUNTER, "Times that keys were taken from this node", "ring"),
    RING_VOTERS(Type.GAUGE, "Voters of an exclusive ring that this node takes part in", "ring"),
    RING_VOTERS_ALIVE(Type.GAUGE, "Voters that have neither failed nor left", "ring"),
    RING_QUORUM(Type.GAUGE, "Voters that a lease needs", "ring"),
    ARBITER_CALLS(Type.TIMER, "Calls of the arbiter", "ring", "outcome"),

    // Services and caches
    SERVICE_INSTANCES(Type.GAUGE, "Service instances that this node knows, in any health", "service_name"),
    SERVICE_LOCAL_INSTANCES(
            Type.GAUGE,
            "Service instances that this process has registered, by the result of their own checks",
            "service_name",
            "health"),
    SERVICE_REGISTRATIONS(Type.TIMER, "Registrations and updates of this node's services", "outcome"),
    CACHE_EVICTIONS_SENT(
            Type.TIMER, "Evictions for the other nodes, until the topic has accepted them", "cache", "outcome"),
    CACHE_EVICTIONS_RECEIVED(Type.COUNTER, "Keys evicted for other nodes", "cache"),
    CACHE_CLEARS(
            Type.COUNTER, "Times that a cache was cleared for another node, or because evictions may be lost", "cache"),
    LOCK_ACQUISITIONS(Type.TIMER, "Attempts to acquire a lock; `busy` if another held it", "group", "outcome"),
    LOCKS_LOST(Type.COUNTER, "Locks that this node lost while it held them", "group"),
    LOCK_WORK_FAILURES(
            Type.COUNTER,
            "Failures that no caller hears of: of `withLock` if nobody waits for it, and of a leader's listener",
            "group"),
    JOB_RUNS(
            Type.TIMER,
            "Runs of scheduled jobs on this node, and those of others that it found `lost`",
            "name",
            "outcome"),
    JOB_SINCE_FAILURE(
            Type.TIME_GAUGE, "Time since the last final outcome of a job, on any node, that was not a success", "name"),
    JOB_MISFIRES(Type.COUNTER, "Times that a job has skipped occurrences, by its misfire policy or in a pause", "name"),
    RATE_LIMIT_DECISIONS(
            Type.COUNTER,
            "Decisions: `allowed`, `denied`, `fallback_allowed` or `fallback_denied`",
            "limiter",
            "outcome");

    /** What a value means. */
    public enum Type {
        /** A total that only grows. */
        COUNTER,
        /** A present amount. */
        GAUGE,
        /** A present share, where 1 is the whole. */
        RATIO,
        /** A present duration, in seconds. */
        TIME_GAUGE,
        /** The duration of one operation, in seconds. */
        TIMER
    }

    private static final Set<String> NAME_TAGS =
            Set.of("collection", "topic", "method", "ring", "service_name", "cache", "group", "name", "limiter");

    private final Type type;
    private final String description;

    private final List<String> tags;

    Metric(Type type, String description, String... tags) {
        this.type = type;
        this.description = description;
        this.tags = List.of(tags);
    }

    /** Returns the name for a metrics library, such as {@code grapevine.ring.voters.alive}. */
    public String meterName() {
        return "grapevine." + name().toLowerCase(Locale.ROOT).replace('_', '.');
    }

    public Type type() {
        return type;
    }

    public String description() {
        return description;
    }

    /** Returns the keys of the tags, in the order of {@link Meters.Sample#tags}. */
    public List<String> tags() {
        return tags;
    }

    /** Returns whether the first tag is a name that the application chose. All other tags have a few fixed values. */
    public boolean hasNameTag() {
        return !tags.isEmpty() && NAME_TAGS.contains(tags.getFirst());
    }
}
