package dev.grapevine.serf.node;

import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.core.Event;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.ListenerCalls;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.serf.QueryKey;
import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMachine;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.SerfStats;
import dev.grapevine.serf.adapter.MembershipEventAdapter;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A member of a Serf cluster, or of a Consul LAN gossip pool.
 * <pre>{@code
 * try (SerfNode node = SerfNode.join("10.0.0.5")) {
 *     node.onUserEvent("deploy", event -> System.out.println(event.asString()));
 *     node.sendUserEvent("hello", Bytes.utf8("from Java"));
 *     node.members().forEach(member -> System.out.println(member.name() + " is " + member.status()));
 * }
 * }</pre>
 *
 * <p>Thread-safe. Listeners are called in order, one event at a time, on a worker thread; they may block and may call
 * the node. An event, query or response beyond Serf's size limits is rejected as {@code TOO_LARGE}; such tags throw {@link
 * IllegalArgumentException}. A rejected command fails its future with {@link RejectedException}, also after {@link
 * #close}. Call {@link #leave} before {@link #close}
 * for a graceful leave; otherwise the other members report a failure.
 */
public final class SerfNode implements AutoCloseable {
    private static final int MAX_INBOUND_STREAMS = 512; // matches the machine's limit
    private static final int MAX_OUTBOUND_STREAMS = 64;

    private final String name;
    private final NodeAddress address;
    private final EventLoop loop;
    private final @Nullable SnapshotFile snapshot;
    private final @Nullable KeyringFile keyring;
    private final Map<Long, SerfQuery> queries = new ConcurrentHashMap<>(); // running queries by id
    private final CopyOnWriteArrayList<Consumer<? super SerfEvent>> listeners = new CopyOnWriteArrayList<>();
    private final CopyOnWriteArrayList<Consumer<? super MembershipEvent>> membershipListeners =
            new CopyOnWriteArrayList<>();
    private final MembershipEventAdapter adapter;
    private final long startNanos;
    private final SerfMachine machine;
    private final SocketDriver host;

    SerfNode(
            SerfSettings settings,
            EventLoop loop,
            Sockets sockets,
            RandomGenerator random,
            @Nullable SnapshotFile snapshot,
            @Nullable KeyringFile keyring,
            List<Consumer<? super SerfEvent>> listeners) {
        this.name = settings.name();
        this.address = settings.address();
        this.loop = loop;
        this.snapshot = snapshot;
        this.keyring = keyring;
        this.startNanos = System.nanoTime();
        this.adapter = new MembershipEventAdapter(name);
        this.listeners.addAll(listeners);
        DriverSettings limits = DriverSettings.named(name).maxStreams(MAX_INBOUND_STREAMS, MAX_OUTBOUND_STREAMS);
        this.machine = new SerfMachine(settings, random);
        this.host = loop.start(machine, sockets, limits, this::onEvent);
    }

    /**
     * Starts a node named after the host, on all its addresses and port 7946, and joins a cluster. Blocks until a seed
     * has responded.
     *
     * @param seeds members of the cluster: {@code host} or {@code host:port}
     * @throws IOException if the sockets cannot be opened or no seed responds; the node is then closed
     */
    public static SerfNode join(String... seeds) throws IOException {
        return builder().seeds(List.of(seeds)).start();
    }

    /** Returns a builder for a node with custom settings. */
    public static SerfNodeBuilder builder() {
        return new SerfNodeBuilder();
    }

    public String name() {
        return name;
    }

    /** Returns the advertised address. */
    public NodeAddress address() {
        return address;
    }

    /** Joins through any of {@code targets}; {@code ignoreOld} skips user events from before the join. */
    public CompletableFuture<SerfCommand.Joined> join(List<String> targets, boolean ignoreOld) {
        return command(new SerfCommand.Join(targets, ignoreOld), SerfCommand.Joined.class);
    }

    /** Leaves gracefully. Completes once the leave has had time to propagate; call {@link #close} afterwards. */
    public CompletableFuture<Void> leave() {
        return command(new SerfCommand.Leave(), SerfCommand.Done.class).thenRun(() -> {});
    }

    /** Returns all known members, including the local node. */
    public List<SerfMember> members() {
        @SuppressWarnings("unchecked")
        List<SerfMember> members = (List<SerfMember>) host.call(new SerfCommand.Members());
        return members;
    }

    /** Returns the clocks, queue depths, health score and metrics. */
    public SerfStats stats() {
        return (SerfStats) host.call(new SerfCommand.Stats());
    }

    /** Broadcasts a user event that may be coalesced. Completes when the event has been queued. */
    public CompletableFuture<Void> sendUserEvent(String event, @Nullable Bytes payload) {
        return command(new SerfCommand.SendUserEvent(event, payload, true), Long.class)
                .thenRun(() -> {});
    }

    /** Broadcasts a query. Completes with all responses when the query times out. */
    public CompletableFuture<SerfQuery.Result> query(String query, @Nullable Bytes payload) {
        return query(SerfCommand.Query.toAll(query, payload), SerfQuery.noOpListener())
                .thenCompose(SerfQuery::result);
    }

    /** Broadcasts a query with custom options. Completes when the query has been queued. */
    public CompletableFuture<SerfQuery> query(SerfCommand.Query query, SerfQuery.Listener listener) {
        long id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
        SerfCommand.Query identified = query.withId(id);

        SerfQuery running = new SerfQuery(listener);
        queries.put(id, running); // register first: the local ack may arrive immediately
        return command(identified, SerfCommand.QueryStarted.class)
                .whenComplete((started, failure) -> {
                    if (failure != null) queries.remove(id);
                })
                .thenApply(started -> running);
    }

    /** Responds to a query, at most once and before its deadline. */
    public CompletableFuture<Void> respond(QueryKey query, @Nullable Bytes payload) {
        return command(new SerfCommand.Respond(query, payload), SerfCommand.Done.class)
                .thenRun(() -> {});
    }

    public CompletableFuture<Void> setTags(Map<String, String> tags) {
        return command(new SerfCommand.SetTags(tags), SerfCommand.Done.class).thenRun(() -> {});
    }

    /** Runs any command; {@link SerfCommand} documents the result types. */
    public <T> CompletableFuture<T> command(SerfCommand command, Class<T> resultType) {
        if (command instanceof SerfCommand.SetTags(Map<String, String> tags)) machine.checkTags(tags);
        return host.command(command).thenApply(resultType::cast);
    }

    /** Adds a listener for all events. Closing the result removes it. */
    public Subscription onEvent(Consumer<? super SerfEvent> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    public Subscription onMembersChanged(Consumer<SerfEvent.MembersChanged> listener) {
        return onEvent(event -> {
            if (event instanceof SerfEvent.MembersChanged changed) listener.accept(changed);
        });
    }

    /**
     * Adds a listener for member changes as Grapevine {@link MembershipEvent}s with evidence, so that an application
     * can treat Serf and Grapevine clusters alike.
     */
    public Subscription onMembership(Consumer<? super MembershipEvent> listener) {
        membershipListeners.add(listener);
        return () -> membershipListeners.remove(listener);
    }

    /** Returns the evidence for a member's status, oldest first; empty for an unknown member. */
    public List<Evidence> why(String member) {
        synchronized (adapter) {
            return adapter.why(member);
        }
    }

    /** Adds a listener for user events with the given name. */
    public Subscription onUserEvent(String expectedName, Consumer<SerfEvent.UserEventReceived> listener) {
        return onEvent(event -> {
            if (event instanceof SerfEvent.UserEventReceived user && user.name().equals(expectedName))
                listener.accept(user);
        });
    }

    /** Adds a handler for queries with the given name. If it returns null, no response is sent. */
    public Subscription onQuery(String expectedName, Function<SerfEvent.QueryReceived, @Nullable Bytes> handler) {
        return onEvent(event -> {
            if (!(event instanceof SerfEvent.QueryReceived query)
                    || !query.name().equals(expectedName)) return;
            Bytes response = handler.apply(query);
            if (response != null) host.post(new SerfCommand.Respond(query.key(), response));
        });
    }

    /** Returns the time until a deadline from one of this node's events or results; negative if it has passed. */
    public Duration timeUntil(long deadlineNanos) {
        return Duration.ofNanos(deadlineNanos - (System.nanoTime() - startNanos));
    }

    private void onEvent(Event event) {
        if (event instanceof SerfEvent published) onSerfEvent(published); // other events only feed the metrics
    }

    private void onSerfEvent(SerfEvent published) {
        switch (published) {
            case SerfEvent.SnapshotLine(var line) -> {
                if (snapshot != null) snapshot.add(line);
            }
            case SerfEvent.KeyringChanged(long change, List<Bytes> keys) ->
                host.post(new SerfCommand.KeyringStored(change, store(keys)));
            case SerfEvent.QueryAcked(QueryKey key, String from) -> running(key).ifPresent(query -> query.ack(from));
            case SerfEvent.QueryResponseReceived(QueryKey key, String from, Bytes payload) ->
                running(key).ifPresent(query -> query.response(from, payload));
            case SerfEvent.QueryDone(QueryKey key) -> {
                running(key).ifPresent(SerfQuery::end);
                queries.remove(key.id());
            }
            default -> {
                // only of interest to listeners
            }
        }
        ListenerCalls.deliver(published, listeners);
        List<MembershipEvent> translated = new ArrayList<>(1);
        synchronized (adapter) {
            adapter.translate(published, translated::add);
        }
        for (MembershipEvent event : translated) ListenerCalls.deliver(event, membershipListeners);
    }

    private Optional<SerfQuery> running(QueryKey key) {
        return Optional.ofNullable(queries.get(key.id()));
    }

    /** Writes the keyring file, if one is configured. Returns an error or null. */
    private @Nullable String store(List<Bytes> keys) {
        try {
            if (keyring != null) keyring.write(keys);
            return null;
        } catch (IOException e) {
            return "Failed to write keyring file: " + e.getMessage();
        }
    }

    /** Stops immediately, without a graceful leave, and releases the ports. */
    @Override
    public void close() {
        host.close();
        loop.close();
        for (SerfQuery query : queries.values())
            query.fail(new RejectedException(RejectionReason.CLOSED, name + " is closed"));
        if (snapshot != null) snapshot.close();
    }
}
