package dev.grapevine.serf.node;

import dev.grapevine.core.Event;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.serf.QueryKey;
import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfDialect;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMachine;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.SerfStats;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.msgpack.Bytes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A member of a Serf cluster, also of the LAN pool that Consul agents form.
 *
 * <pre>{@code
 * try (SerfNode node = SerfNode.join("10.0.0.5")) {
 *     node.onUserEvent("deploy", event -> System.out.println(event.text()));
 *     node.sendUserEvent("hello", Bytes.utf8("from Java"));
 *     node.members().forEach(member -> System.out.println(member.name() + " is " + member.status()));
 * }
 * }</pre>
 *
 * <p>Thread-safe. Listeners are called in order, one event at a time, on a virtual thread; they may block and may call
 * back. If the node refuses a command, the future fails with {@link dev.grapevine.core.RejectedException}, whose message
 * says why. After {@link #close}, futures fail with {@link java.util.concurrent.RejectedExecutionException}.
 * {@link #close} announces nothing, so the other members will report a failure; call {@link #leave} first to leave
 * properly.
 */
public final class SerfNode implements AutoCloseable {
    private static final int MOST_INBOUND_STREAMS = 512; // as many as the machine accepts
    private static final int MOST_OUTBOUND_STREAMS = 64;

    private final String name;
    private final NodeAddress address;
    private final EventLoop loop;
    private final @Nullable SnapshotFile snapshot;
    private final @Nullable KeyringFile keyring;
    private final Map<Long, SerfQuery> queries = new ConcurrentHashMap<>(); // those that run, by the ids of their keys
    private final CopyOnWriteArrayList<Consumer<? super SerfEvent>> listeners = new CopyOnWriteArrayList<>();
    private final CopyOnWriteArrayList<Consumer<? super MembershipEvent>> membershipListeners =
            new CopyOnWriteArrayList<>();
    private final SerfDialect dialect;
    private final long startNanos;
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
        this.dialect = new SerfDialect(name);
        this.listeners.addAll(listeners);
        DriverSettings limits = DriverSettings.named(name).maxStreams(MOST_INBOUND_STREAMS, MOST_OUTBOUND_STREAMS);
        this.host = loop.start(new SerfMachine(settings, random), sockets, limits, this::onEvent);
    }

    /**
     * Starts a node named after this computer, on all its addresses and port 7946, and joins the cluster of the given
     * members. Waits until one of them has answered.
     *
     * @param seeds members of the cluster: {@code host} or {@code host:port}
     * @throws IOException if the sockets cannot be opened or no seed answers; the node is closed then
     */
    public static SerfNode join(String... seeds) throws IOException {
        return builder().seeds(List.of(seeds)).start();
    }

    /** Starts a node with settings of your own. */
    public static SerfNodeBuilder builder() {
        return new SerfNodeBuilder();
    }

    public String name() {
        return name;
    }

    /** Where other nodes reach this one. */
    public NodeAddress address() {
        return address;
    }

    /** Joins through any of {@code targets}; {@code ignoreOld} drops user events from before. */
    public CompletableFuture<SerfCommand.Joined> join(List<String> targets, boolean ignoreOld) {
        return command(new SerfCommand.Join(targets, ignoreOld), SerfCommand.Joined.class);
    }

    /**
     * Announces that this node leaves. Completes when the other members had time to receive that. Then call
     * {@link #close}.
     */
    public CompletableFuture<Void> leave() {
        return command(new SerfCommand.Leave(), SerfCommand.Done.class).thenRun(() -> {});
    }

    /** All known members, this one included. */
    public List<SerfMember> members() {
        @SuppressWarnings("unchecked")
        List<SerfMember> members = (List<SerfMember>) await(command(new SerfCommand.Members(), List.class));
        return members;
    }

    /** Clocks, queues, health and counters. */
    public SerfStats stats() {
        return await(command(new SerfCommand.Stats(), SerfStats.class));
    }

    /** Sends a user event to all members, coalescing allowed. Completes when the event is on its way. */
    public CompletableFuture<Void> sendUserEvent(String event, @Nullable Bytes payload) {
        return command(new SerfCommand.SendUserEvent(event, payload, true), Long.class)
                .thenRun(() -> {});
    }

    /** Sends a query to all members. Completes with all answers when the query's time is over. */
    public CompletableFuture<SerfQuery.Answers> ask(String query, @Nullable Bytes payload) {
        return query(SerfCommand.Query.toAll(query, payload), SerfQuery.silent())
                .thenCompose(SerfQuery::answers);
    }

    /** Sends a query with all its options. Completes when the query is on its way. */
    public CompletableFuture<SerfQuery> query(SerfCommand.Query query, SerfQuery.Listener listener) {
        long id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
        SerfQuery running = new SerfQuery(listener);
        queries.put(id, running); // before the command, since our own ack may come at once
        return command(query.withId(id), SerfCommand.QueryStarted.class)
                .whenComplete((started, failure) -> {
                    if (failure != null) queries.remove(id);
                })
                .thenApply(started -> running);
    }

    /** Answers a query, once, before its deadline. */
    public CompletableFuture<Void> respond(QueryKey query, @Nullable Bytes payload) {
        return command(new SerfCommand.Respond(query, payload), SerfCommand.Done.class)
                .thenRun(() -> {});
    }

    public CompletableFuture<Void> setTags(Map<String, String> tags) {
        return command(new SerfCommand.SetTags(tags), SerfCommand.Done.class).thenRun(() -> {});
    }

    /** Runs any other command; {@link SerfCommand} names the type of each answer. */
    public <T> CompletableFuture<T> command(SerfCommand command, Class<T> answer) {
        return host.command(command).thenApply(answer::cast);
    }

    /** Adds a listener for all events. Closing the result removes it. */
    public Registration onEvent(Consumer<? super SerfEvent> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    public Registration onMembersChanged(Consumer<SerfEvent.MembersChanged> listener) {
        return onEvent(event -> {
            if (event instanceof SerfEvent.MembersChanged changed) listener.accept(changed);
        });
    }

    /**
     * Adds a listener for member changes as the events of our own nodes, with the evidence for each. With it a program
     * may treat both kinds of cluster alike.
     */
    public Registration onMembership(Consumer<? super MembershipEvent> listener) {
        membershipListeners.add(listener);
        return () -> membershipListeners.remove(listener);
    }

    /** Why a member has its status: its chain of evidence, oldest first; empty for an unknown member. */
    public List<Evidence> why(String member) {
        synchronized (dialect) {
            return dialect.why(member);
        }
    }

    /** Adds a listener for user events with the given name. */
    public Registration onUserEvent(String wanted, Consumer<SerfEvent.UserEventReceived> listener) {
        return onEvent(event -> {
            if (event instanceof SerfEvent.UserEventReceived user && user.name().equals(wanted)) listener.accept(user);
        });
    }

    /** Answers queries with the given name. A null answer sends nothing. */
    public Registration onQuery(String wanted, Function<SerfEvent.QueryReceived, @Nullable Bytes> answerer) {
        return onEvent(event -> {
            if (!(event instanceof SerfEvent.QueryReceived query)
                    || !query.name().equals(wanted)) return;
            Bytes answer = answerer.apply(query);
            if (answer != null) host.post(new SerfCommand.Respond(query.key(), answer));
        });
    }

    /** Removes a listener when it is closed. */
    public interface Registration extends AutoCloseable {
        @Override
        void close();
    }

    /** Time left until a deadline that an event or answer of this node names; negative if the deadline has passed. */
    public Duration untilNanos(long deadlineNanos) {
        return Duration.ofNanos(deadlineNanos - (System.nanoTime() - startNanos));
    }

    private void onEvent(Event event) {
        if (event instanceof SerfEvent published) onSerfEvent(published); // others are in the counters
    }

    private void onSerfEvent(SerfEvent published) {
        switch (published) {
            case SerfEvent.SnapshotLine(var line) -> {
                if (snapshot != null) snapshot.add(line);
            }
            case SerfEvent.KeyringChanged(long change, List<Bytes> keys) ->
                host.post(new SerfCommand.KeyringStored(change, store(keys)));
            case SerfEvent.QueryAcked(QueryKey key, String from) -> running(key).ifPresent(query -> query.ack(from));
            case SerfEvent.QueryAnswered(QueryKey key, String from, Bytes payload) ->
                running(key).ifPresent(query -> query.response(from, payload));
            case SerfEvent.QueryDone(QueryKey key) -> {
                running(key).ifPresent(SerfQuery::end);
                queries.remove(key.id());
            }
            default -> {
                // for listeners alone
            }
        }
        for (Consumer<? super SerfEvent> listener : listeners) listener.accept(published);
        List<MembershipEvent> meant = new ArrayList<>(1);
        synchronized (dialect) {
            dialect.translate(published, meant::add);
        }
        for (MembershipEvent event : meant)
            for (Consumer<? super MembershipEvent> listener : membershipListeners) listener.accept(event);
    }

    private Optional<SerfQuery> running(QueryKey key) {
        return Optional.ofNullable(queries.get(key.id()));
    }

    /** Stores the keys, if there is a file for them. Returns null, or why that failed. */
    private @Nullable String store(List<Bytes> keys) {
        try {
            if (keyring != null) keyring.write(keys);
            return null;
        } catch (IOException failed) {
            return "Failed to write keyring file: " + failed.getMessage();
        }
    }

    private static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof RuntimeException cause) throw cause;
            throw failed;
        }
    }

    /** Stops at once, without an announcement, and frees the ports. */
    @Override
    public void close() {
        host.close();
        loop.close();
        for (SerfQuery query : queries.values()) query.fail(new RejectedExecutionException(name + " is closed"));
        if (snapshot != null) snapshot.close();
    }
}
