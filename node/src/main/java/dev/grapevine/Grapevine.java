package dev.grapevine;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Tags;
import dev.grapevine.node.NodeBuilder;
import dev.grapevine.tracing.Tracing;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A cluster node: SWIM membership and failure detection, pub/sub ({@link #topic}), replicated CRDTs ({@link #state}),
 * RPC ({@link #rpc}), sharding ({@link #ring}) and service discovery ({@link #services}).
 * <pre>{@code
 * try (Grapevine a = Grapevine.start("a"); Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
 *     b.onRumor(Codec.STRING, rumor -> System.out.println(rumor.value()));
 *     b.awaitMembers(2, Duration.ofSeconds(5));
 *     a.gossip(Codec.STRING, "Secret Code: 1234");
 * }
 * }</pre>
 *
 * <p>Thread-safe. Application code never runs on the event loop. Each listener has its own bounded queue and is called
 * in order, one event at a time; different listeners run concurrently. They may block and may call the node.
 * Methods named {@code await...} block; methods that return a future do not.
 *
 * <p><b>Errors.</b> One rule holds for this class and everything that it returns. An argument that is wrong whatever the
 * state of the cluster (an empty or oversized name, an oversized key or tags, a malformed seed, a negative
 * duration, a value that the codec cannot encode) throws {@link IllegalArgumentException}, or {@link
 * NullPointerException} for null, from the call, and changes nothing. Everything that depends on the state of the node or
 * the cluster is a {@link GrapevineException}, which fails the future if the method returns one and is thrown otherwise.
 * So is an oversized value or payload, as {@code TOO_LARGE}.
 * A closed node rejects what needs the cluster with {@link RejectionReason#CLOSED}, including new rings, topics and
 * request handlers; its last state can still be read.
 *
 * <p>The node's threads are daemon threads and do not keep the JVM alive. Call {@link #close}, for example from a
 * shutdown hook, to leave the cluster gracefully.
 */
public interface Grapevine extends AutoCloseable {
    /**
     * Starts an unencrypted node on an ephemeral port of 127.0.0.1, with the LAN profile.
     *
     * @param name unique in the cluster
     * @param seeds members to join, as {@code host:port}; retried indefinitely, so they may start later
     * @throws java.io.UncheckedIOException if no socket can be bound
     */
    static Grapevine start(String name, String... seeds) {
        return builder(name).seeds(seeds).start();
    }

    /**
     * Returns a builder for a node.
     *
     * @param name unique in the cluster, 1 to 128 bytes of UTF-8
     */
    static Builder builder(String name) {
        return new NodeBuilder(name);
    }

    /** Returns this node's name. */
    String name();

    /** Returns the bind address. The advertised address is in this node's entry of {@link #members}. */
    Address address();

    /** Returns the bound port, which is the same for UDP and TCP. */
    default int port() {
        return address().port();
    }

    /**
     * Returns an immutable snapshot of the member list, sorted by name and including this node. It contains alive,
     * suspect and failed members, and those that left recently. The snapshot is cached until the membership changes.
     */
    List<Member> members();

    /** Returns the member with this name; empty if it is unknown. Check untrusted input with {@link Member#isValidName}. */
    Optional<Member> member(String name);

    /** Returns the number of alive or suspect members, including this node. Does not block. */
    int liveMembers();

    /** Like {@link #awaitMembers(int, Duration)}, with a timeout of 30 s. */
    default void awaitMembers(int count) {
        awaitMembers(count, Duration.ofSeconds(30));
    }

    /**
     * Blocks until at least {@code count} members are live, including this node.
     *
     * @throws ClusterTimeoutException on timeout or interrupt; the interrupt flag is preserved
     */
    void awaitMembers(int count, Duration timeout);

    /**
     * Returns how well this node works, with the reasons and remedies if it is degraded. Cheap enough to call for every
     * request: it does not block, and does not wait for the event loop.
     */
    NodeHealth health();

    /** Adds the check of a feature that is built on this node to its {@link #health}. */
    Subscription onHealthCheck(NodeHealth.Check check);

    /**
     * Blocks until the member list satisfies a condition.
     *
     * @param condition evaluated against {@link #members} after each change
     * @throws ClusterTimeoutException on timeout or interrupt; the interrupt flag is preserved
     */
    void awaitMembers(Predicate<? super List<Member>> condition, Duration timeout);

    /** Like {@link #initialSync(Duration)}, with a timeout of 30 s. */
    default CompletableFuture<Void> initialSync() {
        return initialSync(Duration.ofSeconds(30));
    }

    /**
     * Returns a future that completes when this node has caught up with its peers as of this call: replicated state,
     * rumors and retained topic messages. Use it as a readiness check after startup. Only a member that has itself
     * caught up can confirm that; if all such members become unreachable, this node keeps waiting for them.
     *
     * <p>At a cold start nobody has caught up. The future then completes when this node has the data of all live
     * members, and every seed has responded, is this node, or has been silent for the {@link Builder#coldStartTimeout}.
     * It completes at once on a lone node without seeds.
     *
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the sync itself continues
     */
    CompletableFuture<Void> initialSync(Duration timeout);

    /**
     * Spreads a rumor to all members by epidemic dissemination. It is retained for a day, so members that were
     * unreachable or join later also receive it. Every node, including this one, delivers it once; see {@link
     * #onRumor}.
     *
     * @param value up to 1 MiB when encoded; a larger one is rejected as {@code TOO_LARGE}
     * @return completes once this node has accepted the rumor
     */
    <T> CompletableFuture<Void> gossip(Codec<T> codec, T value);

    /** Returns the service registry. */
    ServiceRegistry services();

    /** Returns the replicated state: CRDT maps, sets and counters, and per-node state. */
    ReplicatedState state();

    /** Returns the RPC API: requests to one member, or to the owner of a key. */
    Rpc rpc();

    /**
     * Returns the evidence for a member's current status, oldest first: which probes were sent, by whom, and their
     * outcomes. Of the members that are alive, only the 64 that changed last keep more than when this node learned so.
     *
     * @return empty if the member is unknown
     */
    List<Evidence> why(String member);

    /**
     * Returns the member's suspicion level (phi), if {@link Builder#phiAccrual} is enabled. Higher means more likely to
     * have failed: at 1, one in ten acks from a live member takes this long; at 8, one in 100 million. It is 0 while no
     * ack is outstanding. Each member is monitored by three peers, so the value is only meaningful on those.
     *
     * @return empty if the member is unknown, or this node keeps no such statistics of it
     */
    OptionalDouble phi(String member);

    /** Returns {@link #why} as human-readable text, one line per item. */
    default String describe(String member) {
        return why(member).stream().map(Evidence::describe).collect(Collectors.joining("\n"));
    }

    /** Adds a listener for all protocol events. Intended for tools: most event types are not public API. */
    Subscription onEvent(Consumer<? super Event> listener);

    /**
     * Adds a listener for all rumors, including this node's own. One that the codec cannot decode is skipped, and reported to
     * {@link #onDecodingFailure}.
     */
    default <T> Subscription onRumor(Codec<T> codec, Consumer<? super Rumor<T>> listener) {
        return onRumor(codec, listener, count -> {});
    }

    /** Like {@link #onRumor(Codec, Consumer)}; {@code onLost} gets the number of rumors that its full queue dropped. */
    <T> Subscription onRumor(Codec<T> codec, Consumer<? super Rumor<T>> listener, LongConsumer onLost);

    /**
     * Adds a listener for membership changes (join, leave, failure, update), each with its evidence. If it falls
     * behind, it gets the latest change of each member, whose {@code before} is what it last saw.
     */
    Subscription onMember(Consumer<? super MemberChanged> listener);

    /**
     * Adds seeds, in the format of {@link Builder#seeds}. The node retries them indefinitely.
     *
     * @throws IllegalArgumentException if a seed is malformed; none is added then
     */
    CompletableFuture<Void> join(String... seeds);

    /**
     * Replaces this node's tags, which are visible to all members.
     *
     * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the {@code weight} tag
     *     is not a valid {@link Ring} weight
     */
    CompletableFuture<Void> setTags(Map<String, String> tags);

    /** Changes this node's advertised address, for example after a port mapping changed. */
    CompletableFuture<Void> setAdvertised(Address address);

    /** Returns the encryption keys, for rotating them without downtime. */
    Keyring keyring();

    /**
     * Removes a failed member from the member list of every node, without waiting for it to be reaped. It also declares
     * the member dead to rings that wait for it, even if it was reaped already; see {@link Ring#unavailableReason}. Be
     * sure that its process has ended: if it is only partitioned, a key can get a second owner.
     */
    CompletableFuture<Void> forceLeave(String member);

    /**
     * Leaves the cluster gracefully: hands off this node's ring keys, waits up to {@link Builder#drainTimeout} until
     * other members hold the writes, reliable topic messages and rumors that it has acknowledged, and announces the
     * leave. From the drain on, new ones are rejected. The node sends nothing afterwards, but still needs {@link #close}.
     * Idempotent, also after {@code close}. The hand-off waits for ring listeners and {@link RpcMethod#requestOwner} handlers,
     * so these must not wait for the future.
     *
     * @return what could not be handed over, once the announcement has been gossiped
     */
    CompletableFuture<LeaveResult> leave();

    /** Returns the cluster-wide aggregate (sum, mean, count, quantiles) with this name. */
    Aggregate aggregate(String name);

    /** Like {@link #topic(String, Codec, TopicOptions)}, with {@link TopicOptions#DEFAULT}. */
    default <T> Topic<T> topic(String name, Codec<T> codec) {
        return topic(name, codec, TopicOptions.DEFAULT);
    }

    /**
     * Opens a pub/sub topic. It may be opened again, with any codec but only with equal options. A node that has more than
     * 1,024 topics forgets the options of those to which no {@link Topic} or listener refers any longer.
     *
     * @param name 1 to 128 bytes of UTF-8
     * @throws RejectedException if this node has opened it with other options
     */
    <T> Topic<T> topic(String name, Codec<T> codec, TopicOptions options);

    /**
     * Like {@link Topic#onMessage}, but does not open the topic. It is for frameworks, which cannot know the options that the
     * application opens the topic with.
     */
    <T> Subscription onMessage(String topic, Codec<T> codec, Consumer<? super Topic.Message<T>> listener);

    /**
     * Adds a listener for the values that a {@link Codec} on this node rejects, called for each attempt to decode one.
     * They are also counted in the metric {@code decoding_failures}, and logged at most every ten seconds.
     */
    Subscription onDecodingFailure(Consumer<? super DecodingException> listener);

    /** Returns the scatter-gather query with this name, to respond to it or to send it to all members. */
    <Q, R> Query<Q, R> query(String name, Codec<Q> requests, Codec<R> responses);

    /** Like {@link #ring(String, RingOptions)}, with {@link RingOptions#DEFAULT}: the ring is not exclusive. */
    default Ring ring(String name) {
        return ring(name, RingOptions.DEFAULT);
    }

    /**
     * Returns the ring with this name, which shards keys across the members. The first call opens it, and from then on this
     * node takes part in it. To only send requests to its owners, use {@link RpcMethod#requestOwner} without opening it.
     *
     * @param name 1 to 128 bytes of UTF-8
     * @throws RejectedException if this node has opened it with other options, if 64 rings are open, or with a {@link
     *     Builder#partialView}, since a ring needs the full member list
     */
    Ring ring(String name, RingOptions options);

    /**
     * Estimates the round-trip time between any two members from their Vivaldi network coordinates, which are
     * piggybacked on probes. Fails with {@link RejectedException} if a member is unknown or has no coordinate.
     */
    CompletableFuture<Duration> rtt(String from, String to);

    /** Asks a member for its Vivaldi network coordinate. Fails like {@link #rtt}. */
    CompletableFuture<Coordinate> coordinate(String member);

    /**
     * Returns a snapshot of the node's counters and gauges by name, such as {@code udp_packets_out}, {@code
     * members_failed} and {@code local_health}. Latencies, and values by ring, method and so on, are only in {@link #meters}.
     */
    Map<String, Long> metrics();

    /** Returns all metrics with their tags, for a metrics library. */
    Meters meters();

    /**
     * Returns an interface by which one of Grapevine's optional modules reaches into this node. Applications have no use for it.
     *
     * @throws IllegalArgumentException if the node has no such interface
     */
    <T> T unwrap(Class<T> type);

    /**
     * Registers this node with JMX as {@code dev.grapevine:type=Node,name="..."} until it is closed. Requires the
     * {@code java.management} module.
     *
     * @throws RejectedException if a node with this name is already registered in this JVM
     */
    void publishMBean();

    /**
     * Runs a task repeatedly until the subscription or this node is closed; in the testkit, in virtual time. The task runs
     * like a listener: it may block, and an exception is reported and does not end the repetition.
     *
     * @param delay before the first run, and from the end of each run to the next; positive
     */
    Subscription every(Duration delay, Runnable task);

    /**
     * Returns an incomplete future for combining this node's futures, for example into the first two of three responses.
     * In the testkit it waits in virtual time, where a plain {@link CompletableFuture} would block forever.
     */
    <T> CompletableFuture<T> newFuture();

    /** Returns the {@link System#nanoTime} that the timestamps in this node's events are relative to. */
    long startNanos();

    /** Returns whether the node was closed or killed, or its event loop has terminated. */
    boolean isClosed();

    /**
     * Leaves the cluster gracefully (see {@link #leave}) and releases the ports. Blocks for a few gossip rounds, at
     * most {@link Builder#drainTimeout} and four seconds, plus up to a minute while {@link Ring#onRevoked} listeners are
     * running. What could not be handed over is logged. Events published earlier are still delivered. Concurrent callers block too.
     *
     * <p>When called from a ring listener or a {@link RpcMethod#requestOwner} handler, it returns immediately and the node
     * closes in the background, because the hand-off waits for that code.
     *
     * @throws RejectedException with {@link RejectionReason#STORAGE} if the last changes could not be written; the node is
     *     closed all the same
     */
    @Override
    void close();

    /** Stops immediately without a graceful leave, so that peers see a crash. For tests and demos. */
    void kill();

    /** Configures and starts a node. The defaults suit a single data center. Not thread-safe. */
    interface Builder {
        /**
         * Sets the cluster name; the default is {@code default}. Packets from other clusters are dropped before they are
         * decoded.
         */
        Builder cluster(String cluster);

        /** Selects the timeouts for a kind of network: {@code LOCAL}, {@code LAN} (the default) or {@code WAN}. */
        Builder profile(Profile profile);

        /**
         * Sets the failure detector's probe interval; the default comes from the profile (LAN: 1 s). A longer interval
         * sends less traffic and detects crashes later; {@code grapevine sim sweep} quantifies the trade-off.
         */
        Builder probeInterval(Duration interval);

        /**
         * Sets how long a suspect has to refute before it is declared failed, in a cluster of ten; the timeout grows with
         * the cluster size. The default comes from the profile (LAN: 400 ms). A longer timeout tolerates longer pauses and
         * detects crashes later.
         */
        Builder suspicionTimeout(Duration duration);

        /**
         * Enables the phi accrual failure detector (Hayashibara et al., 2004), which adapts the time until a suspicion to
         * the delays observed for each member. Without it, a member has half a {@link #probeInterval} to respond.
         *
         * @param threshold {@code > 0}, typically 8; the time until a suspicion is proportional to it
         */
        Builder phiAccrual(double threshold);

        /**
         * Sets how long a member stays failed before it is reaped; the default is three days. As with {@link
         * Grapevine#forceLeave}, its status then becomes {@code LEFT} and its node state is deleted; later it is
         * dropped from the member list. The shortest setting in the cluster applies.
         */
        Builder reapFailedAfter(Duration duration);

        /**
         * Keeps a partial view (HyParView) instead of the full member list, for very large clusters. All nodes of the
         * cluster must use it. Rumors, topics and aggregates still reach every member; features that need the full member
         * list are rejected.
         */
        Builder partialView();

        /**
         * Sets the address to bind for both UDP and TCP. The default is {@code 127.0.0.1:0}: loopback only, on an ephemeral
         * port. Either wildcard, {@code 0.0.0.0} or {@code [::]}, serves IPv4 and IPv6, as far as the host has them.
         *
         * @param address {@code 10.0.0.5} or {@code [::]:7946}; the default port is 7946, and port 0 picks a free one
         * @throws IllegalArgumentException if it is not an IP literal
         */
        Builder bind(String address);

        /**
         * Sets the address advertised to other members, if it differs from the bind address. By default a node bound to a
         * wildcard advertises the address that reaches its seeds, and switches to the one that a peer observes.
         *
         * @param address {@code 10.0.0.5:7946}, an interface name such as {@code eth0}, or {@code host:7946}, which is
         *     re-resolved periodically and need not resolve yet; the default port is the bound port
         * @throws IllegalArgumentException if it is none of these
         */
        Builder advertise(String address);

        /** Selects the IP protocols: UDP and TCP (the default), or TCP only, in which case no UDP socket is opened. */
        Builder transport(TransportMode mode);

        /** Caps path MTU discovery at this UDP payload, {@code 548..8952} bytes; the default is 1,400. */
        Builder maxPacketBytes(int bytes);

        /**
         * Adds seeds to join through, as {@code host:port} or {@code [v6]:port}; one string may hold a comma-separated
         * list. The default port is this node's own. The node re-resolves host names and retries indefinitely.
         *
         * @throws IllegalArgumentException if a seed is malformed or empty
         */
        Builder seeds(String... seeds);

        /**
         * Adds a source of seeds that is polled for as long as the node runs, beside {@link #seeds} and other providers. A
         * node that is alone is not ready and owns no ring keys until each provider has answered; the {@link
         * #coldStartTimeout} starts then. Failures are logged and retried, and do not affect a node that has joined.
         *
         * @throws IllegalArgumentException if its {@link SeedProvider#pollInterval} is not positive
         */
        Builder seedProvider(SeedProvider provider);

        /**
         * Sets the arbiter of this node's exclusive rings, the same on every member; there is none by default. With one,
         * a ring resumes after it has lost its majority, shrinks down to one member, and keeps its fencing tokens growing
         * across a full stop. In return it depends on the arbiter while a member is missing, or all run on one host.
         */
        Builder arbiter(Arbiter arbiter);

        /** Traces RPC requests, topic messages and jobs; by default nothing is traced. */
        Builder tracing(Tracing tracing);

        /**
         * Sets how long the {@link #seeds} may stay silent before this node assumes that no cluster is running yet and
         * becomes ready without them; the default is 20 s. A node cannot tell that from a partition, so choose a long
         * timeout if starting empty is worse than starting late. Seeds that are this node itself are not waited for. There is
         * no cold start while a seed has another key, certificate or cluster name, or a provider lists one as ready.
         */
        Builder coldStartTimeout(Duration timeout);

        /**
         * Sets this node's tags, which are visible to all members.
         *
         * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the {@code weight} tag
         *     is not a valid {@link Ring} weight
         */
        Builder tags(Map<String, String> tags);

        /**
         * Encrypts all traffic with AES-256-GCM. All nodes of a cluster need the same key.
         *
         * @param key 32 bytes
         */
        Builder encryptionKey(byte[] key);

        /**
         * Like {@link #encryptionKey(byte[])}, with a Base64 key as printed by {@code grapevine keygen}.
         *
         * @param text 32 bytes in Base64, or 64 hexadecimal digits. Up to seven further keys may follow after commas; they only decrypt
         * @throws IllegalArgumentException if it is null, empty or invalid; the message does not include the key
         */
        Builder encryptionKey(String text);

        /**
         * Uses mutual TLS 1.3 between members, in place of an encryption key. Each member needs a certificate that is valid for
         * both clients and servers, and TCP to the others. {@link #start} throws {@link IllegalArgumentException} if there is no
         * certificate. A node whose certificate is invalid starts, says so in its health, and waits for a new one.
         */
        Builder tls(TlsOptions options);

        /** Sets the stage of switching encryption on or off, or of moving from a key to TLS; the default is {@code REQUIRE}. */
        Builder encryptionMode(EncryptionMode mode);

        /**
         * Allows unencrypted traffic on a non-loopback address, where anyone on the network can read and forge packets.
         * Without this, such a node fails to start unless it has an encryption key.
         */
        Builder allowPlaintext();

        /**
         * Persists the node's generation, peer addresses and replicated state in this directory, across restarts. By
         * default nothing is persisted. Each node needs its own directory.
         */
        Builder dataDirectory(Path directory);

        /**
         * Sets the maximum delay between a write and its fsync in the {@link #dataDirectory}; the default is one second. Zero
         * syncs every batch of writes at once. This bounds what a power failure can lose; a process crash loses nothing
         * that was handed to the operating system. To wait for the fsync, use {@link ReplicatedState#flush}.
         */
        Builder fsyncInterval(Duration interval);

        /**
         * Sets how long {@link Grapevine#leave} and {@link Grapevine#close} wait for other members to confirm this node's
         * acknowledged writes; the default is 20 seconds. A {@link #stateBytesPerSecond} slows that down.
         */
        Builder drainTimeout(Duration timeout);

        /** Sets how rumors are exchanged: push, pull or push-pull (the default). */
        Builder gossipMode(GossipMode mode);

        /** Sets the number of random peers contacted in each rumor round, {@code 1..32}; the default is 1. */
        Builder fanout(int fanout);

        /** Sets the interval between rumor rounds, {@code > 0}; the default comes from the profile (LAN: 200 ms). */
        Builder gossipInterval(Duration interval);

        /**
         * Sets the executor for listeners; the default is a worker thread. The event loop never calls it directly, so it
         * may block or run tasks on the calling thread. A listener that blocks holds one of its threads.
         */
        Builder executor(Executor executor);

        /**
         * Sets the heap size that the node's queues and buffers are sized for; the default is the JVM's maximum heap, and
         * 1 GiB in the testkit. Each listener's queue holds a sixteenth of it, between 4 and 64 MiB; {@code
         * docs/explanation/runtime.md} lists the other limits. Set it if several nodes share a JVM.
         */
        Builder heapBytes(long bytes);

        /**
         * Limits the memory for topic messages retained for retransmission; the default is 1/32 of {@link #heapBytes},
         * between 2 and 32 MiB.
         *
         * @throws IllegalArgumentException if less than 2 MiB
         */
        Builder topicBufferBytes(long bytes);

        /**
         * Limits the average bandwidth of state replication, to protect a shared or metered link. By default only the
         * network and the receivers set the pace. Small writes have priority, with up to half of the limit.
         *
         * @throws IllegalArgumentException if less than 1024
         */
        Builder stateBytesPerSecond(long bytes);

        /**
         * Rejects inspection requests from tools such as {@code grapevine members} and {@code doctor}. By default the node responds to
         * any client that has the encryption key, or to any client at all in an unencrypted cluster.
         */
        Builder disableInspection();

        /**
         * Lets the CLI change the cluster through this node: {@code grapevine force-leave}, {@code state delete}, {@code state quota} and
         * {@code keyring}. The caller needs the encryption key or an admitted certificate; in an unencrypted cluster it must be on this host.
         * Each write is logged with its caller.
         */
        Builder allowManagementWrites();

        /**
         * Records all inputs of this node, up to 64 MiB, so that {@code grapevine replay} can reproduce the run exactly.
         */
        Builder record(Path directory);

        /**
         * Like {@link #record(Path)}, with a size limit of at least 1 MiB. Beyond the limit the oldest segment is deleted,
         * and exact replay is no longer possible.
         */
        Builder record(Path directory, long maxBytes);

        /**
         * Binds the sockets and starts the node.
         *
         * @throws UncheckedIOException if the address cannot be bound or the data directory is unusable
         * @throws IllegalArgumentException if settings conflict or exceed a limit
         */
        Grapevine start();

        /**
         * Like {@link #start()}, with a callback for registering listeners and handlers.
         *
         * @param setup called with the node before any event is delivered, so the listeners it adds miss nothing
         */
        Grapevine start(Consumer<? super Grapevine> setup);
    }
}
