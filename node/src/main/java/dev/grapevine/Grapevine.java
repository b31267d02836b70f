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
import org.jspecify.annotations.Nullable;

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
     * caught up can confirm that; if all such members become unreachable, this node keeps waiting for them. It
     * does not wait for the node state of failed members.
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
     * Replaces all of this node's tags, which are visible to all members. That includes {@code host} and {@code zone},
     * which the Spring starter may have set, so start from the present {@link Member#tags}.
     *
     * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the {@code weight} tag
     *     is not a valid {@link Ring} weight
     */
    CompletableFuture<Void> setTags(Map<String, String> tags);

    /**
     * Changes this node's advertised address, for example after a port mapping changed.
     *
     * @throws IllegalArgumentException if it is a wildcard or has port 0
     */
    CompletableFuture<Void> setAdvertised(Address address);

    /** Returns the encryption keys, for rotating them without downtime. */
    Keyring keyring();

    /**
     * Removes a failed member from the member list of every node, without waiting for it to be reaped. It also declares
     * the member dead to rings that wait for it, even if it was reaped already; see {@link Ring#unavailableReason}. Be
     * sure that its process has ended: if it is only partitioned, a key can get a second owner.
     *
     * @return fails with a {@link RejectedException}: {@code CONFLICT} if the member is live, or has left and no ring waits
     *     for it, and {@code UNKNOWN_MEMBER} if the name is not known
     */
    CompletableFuture<Void> forceLeave(String member);

    /**
     * Leaves the cluster gracefully: hands off this node's ring keys, waits up to {@link Builder#drainTimeout} until
     * other members hold the writes, reliable topic messages and rumors that it has acknowledged, and announces the
     * leave. From the drain on, new ones are rejected. Within the same timeout it answers the RPC requests that are under
     * way. Afterwards the node sends nothing, and its own requests that are still under way fail. It still needs {@link #close}.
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
    <T extends @Nullable Object> CompletableFuture<T> newFuture();

    /** Returns the {@link System#nanoTime} that the timestamps in this node's events are relative to. */
    long startNanos();

    /** Returns whether the node was closed or killed, or its event loop has terminated. */
    boolean isClosed();

    /**
     * Leaves the cluster gracefully (see {@link #leave}) and releases the ports. Blocks for a few gossip rounds, at
     * most {@link Builder#drainTimeout} and four seconds, plus up to a minute while {@link Ring#onRevoked} listeners are
     * running, up to 10 s for a backing store, and up to 20 s each for a data directory and a recording whose disk
     * hangs. What could not be handed over is logged. Events published earlier are still delivered. Concurrent
     * callers block too.
     *
     * <p>The nodes of a process share their threads. Closing the last one ends them all, and waits up to a second for those
     * that are still running the application's code.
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

    /**
     * Configures and starts a node. The defaults suit a single data center. A method throws {@link IllegalArgumentException}
     * for a value that is malformed or out of its range. Not thread-safe.
     */
    interface Builder {
        /**
         * The cluster's name. Packets from other clusters are dropped before they are decoded. The default is
         * {@code default}.
         */
        Builder cluster(String cluster);

        /**
         * The kind of network, which selects the timeouts. It is one of {@code local}, {@code lan}, {@code wan}. The
         * default is {@code lan}.
         */
        Builder profile(Profile profile);

        /**
         * The time between the failure detector's probes. A longer one sends less traffic and detects crashes later;
         * {@code grapevine sim sweep} shows by how much. The default comes from the profile (LAN: 1 s). It must be
         * positive and at most ten years.
         */
        Builder probeInterval(Duration interval);

        /**
         * How long a suspect has to refute before it is declared failed, in a cluster of ten. It grows with the cluster. A
         * longer one tolerates longer pauses and detects crashes later. The default comes from the profile (LAN: 400 ms).
         * It must be positive and at most ten years.
         */
        Builder suspicionTimeout(Duration duration);

        /**
         * The threshold of the phi accrual failure detector (Hayashibara et al., 2004), typically 8. That detector adapts
         * the time until a suspicion to the delays that it has seen from each node, in proportion to the threshold. By
         * default it is off, and a node has half a probe interval to respond. It must be positive.
         */
        Builder phiAccrual(double threshold);

        /**
         * How long a node stays failed before it is reaped. It then counts as having left, and its node state and
         * services are deleted. The shortest setting in the cluster applies. It must be positive and at most ten years.
         * The default is {@code 72h}.
         */
        Builder reapFailedAfter(Duration duration);

        /**
         * Keeps a partial view (HyParView) instead of the full member list, for very large clusters. All nodes of the
         * cluster must use it. Rumors, topics and aggregates still reach every node; features that need the full member
         * list are rejected.
         */
        Builder partialView();

        /**
         * The IP address to bind for both UDP and TCP, such as {@code 10.0.0.5} or {@code [::]:7946}. Without a port it is
         * 7946, and port 0 picks a free one. Either wildcard, {@code 0.0.0.0} or {@code [::]}, serves IPv4 and IPv6, as
         * far as the host has them. The default is {@code 127.0.0.1:0}.
         */
        Builder bind(String address);

        /**
         * The address at which other nodes reach this one, if it differs from the bound address. It is an IP address, an
         * interface such as {@code eth0}, or a host name, which is resolved again and again; without a port, the bound one
         * applies. By default a node on a wildcard advertises the address that reaches its seeds, and then the one that a
         * peer observes.
         */
        Builder advertise(String address);

        /**
         * The IP protocols: UDP and TCP, or only TCP, in which case no UDP socket is opened. It is one of {@code auto},
         * {@code tcp}. The default is {@code auto}.
         */
        Builder transport(TransportMode mode);

        /**
         * The largest UDP payload that path MTU discovery tries. It must be from 548 to 8952. The default is {@code 1400}.
         */
        Builder maxPacketBytes(int bytes);

        /**
         * The nodes to join through, as {@code host:port} or {@code [v6]:port}. Without a port, this node's own applies.
         * A host name stands for all its addresses. The node resolves it again and retries indefinitely.
         *
         * <p>Each call adds to the earlier ones, and one string may hold several, separated by commas.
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
         * Sets the arbiter of this node's exclusive rings, the same on every node; there is none by default. With one,
         * a ring needs no majority, runs with any number of nodes, and keeps its fencing tokens growing across a full
         * stop. In return it needs the arbiter to admit or drop a node, and after its {@linkplain
         * RingOptions#withGracePeriod grace period}.
         */
        Builder arbiter(Arbiter arbiter);

        /**
         * Keeps these {@linkplain LwwMap LWW maps} in a store, so that they survive a stop of all nodes without data
         * directories. Give it to every node that uses them. Writes reach the store in the background, and {@link
         * ReplicatedState#flush} waits for that. The initial sync includes the maps: from the store, or from a peer while the
         * store is down.
         *
         * @throws IllegalArgumentException if there is no map, or no collection can have one of the names
         */
        Builder backingStore(BackingStore store, String... maps);

        /** Traces RPC requests, topic messages and jobs; by default nothing is traced. */
        Builder tracing(Tracing tracing);

        /**
         * How long the seeds may stay silent before this node assumes that no cluster is running yet, and becomes ready
         * without them. A node cannot tell that from a partition, so choose a long timeout if starting empty is worse than
         * starting late. Seeds that are this node itself are not waited for. There is no cold start while a seed has
         * another key, certificate or cluster name, or a provider lists one as ready. It must be positive. The default is
         * {@code 20s}.
         */
        Builder coldStartTimeout(Duration timeout);

        /**
         * This node's tags, which all nodes see. Together they may take 512 bytes.
         *
         * <p>No key may be empty, and the tag {@code weight} must be a valid {@link Ring} weight.
         */
        Builder tags(Map<String, String> tags);

        /** Like {@link #encryptionKey(String)}, with the 32 bytes of one key. */
        Builder encryptionKey(byte[] key);

        /**
         * The key that encrypts all traffic with AES-256-GCM, the same on all nodes. It is 32 bytes in Base64, as
         * {@code grapevine keygen} prints them, or 64 hexadecimal digits. Up to seven further keys may follow after
         * commas; they only decrypt.
         *
         * <p>Null counts as a key that is missing, and is rejected. No error message includes the key.
         */
        Builder encryptionKey(String text);

        /**
         * Uses mutual TLS 1.3 between nodes, in place of an encryption key. Each node needs a certificate that is valid for
         * both clients and servers, and TCP to the others. {@link #start} throws {@link IllegalArgumentException} if there is no
         * certificate. A node whose certificate is invalid starts, says so in its health, and waits for a new one.
         */
        Builder tls(TlsOptions options);

        /**
         * The stage of switching encryption on or off, or of moving from a key to TLS. It is one of {@code accept},
         * {@code prefer}, {@code require}. The default is {@code require}.
         */
        Builder encryptionMode(EncryptionMode mode);

        /**
         * Allows unencrypted traffic on an address other than loopback, where anyone on the network can read and forge
         * packets. Without this, such a node fails to start unless it has an encryption key or TLS.
         */
        Builder allowPlaintext();

        /**
         * The directory in which the node's generation, peer addresses and replicated state survive a restart. Each node
         * needs its own. By default nothing is persisted.
         */
        Builder dataDirectory(Path directory);

        /**
         * The longest delay between a write and its fsync. Zero syncs every batch of writes at once. This bounds what a
         * power failure can lose; a crash of the process loses nothing that was handed to the operating system. It must be
         * from zero to ten years. The default is {@code 1s}.
         *
         * <p>To wait for the fsync, use {@link ReplicatedState#flush}.
         */
        Builder fsyncInterval(Duration interval);

        /**
         * How long a graceful leave waits for other nodes to confirm this node's acknowledged writes. A limit on the
         * bandwidth of state replication slows that down. It must be positive. The default is {@code 20s}.
         *
         * <p>It applies to {@link Grapevine#leave} and {@link Grapevine#close}.
         */
        Builder drainTimeout(Duration timeout);

        /**
         * How rumors are exchanged. It is one of {@code push}, {@code pull}, {@code push-pull}. The default is
         * {@code push-pull}.
         */
        Builder gossipMode(GossipMode mode);

        /**
         * The number of random peers that are contacted in each rumor round. It must be from 1 to 32. The default is
         * {@code 1}.
         */
        Builder fanout(int fanout);

        /**
         * The time between rumor rounds. The default comes from the profile (LAN: 200 ms). It must be positive and at most
         * ten years.
         */
        Builder gossipInterval(Duration interval);

        /**
         * Sets the executor for listeners; the default is a worker thread. The event loop never calls it directly, so it
         * may block or run tasks on the calling thread. A listener that blocks holds one of its threads.
         */
        Builder executor(Executor executor);

        /**
         * The heap that the node's queues and buffers are sized for. Each listener's queue holds a sixteenth of it,
         * between 4 and 64 MiB, and decoded values take up to an eighth.
         * Set it if several nodes share a JVM. The default is the JVM's maximum heap, and 1 GiB in
         * the testkit. It must be positive.
         */
        Builder heapBytes(long bytes);

        /**
         * The memory for topic messages that are retained for retransmission. The default is 1/32 of the heap, between 2
         * and 32 MiB. It must be at least 2 MiB.
         */
        Builder topicBufferBytes(long bytes);

        /**
         * A limit on the average bandwidth of state replication, to protect a shared or metered link. Small writes have
         * priority, with up to half of it. By default only the network and the receivers set the pace. It must be at least
         * 1 KiB.
         */
        Builder stateBytesPerSecond(long bytes);

        /**
         * For how long nodes may be apart, cut off or stopped, and still merge their replicated state exactly. One that
         * returns later sets its state aside. Deletes are remembered for this long, at 24 bytes each. It must be from
         * 10 s to ten years. The default is {@code 96h}.
         */
        Builder maxSeparation(Duration time);

        /**
         * Discards replicated state that this node must not merge with the cluster's, as suits a cache. By default the node
         * keeps it and reports {@code STATE_SET_ASIDE}, until an operator imports or discards it.
         */
        Builder discardSetAside();

        /**
         * Rejects the requests of tools such as {@code grapevine members} and {@code doctor}. By default the node responds
         * to any client that has the encryption key, or to any client at all in an unencrypted cluster.
         */
        Builder disableInspection();

        /**
         * Lets the CLI change the cluster through this node, as {@code grapevine force-leave}, {@code state import},
         * {@code state delete} and {@code keyring} do. The caller needs the encryption key or an admitted certificate; in
         * an unencrypted cluster it must be on this host. Each write is logged with its caller.
         */
        Builder allowManagementWrites();

        /**
         * The directory in which all inputs of this node are recorded, so that {@code grapevine replay} can reproduce the
         * run exactly.
         *
         * <p>The recording takes up to 64 MiB.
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
         * <p>Peers can know the node while the callback runs, above all after a restart. No request fails with {@code
         * NO_HANDLER} meanwhile: it waits for its handler, within its timeout. A handler can be called as soon as it is
         * registered. If the callback throws, the node stops as in a crash.
         *
         * <p>The node contacts its seeds once the callback returns, or calls {@code initialSync} or {@code awaitMembers}.
         *
         * @param setup called with the node before any event is delivered, so the listeners it adds miss nothing. It
         *     should add them before it waits: one that is added after 16,384 events misses the later ones, which health reports
         */
        Grapevine start(Consumer<? super Grapevine> setup);
    }
}
