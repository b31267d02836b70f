package dev.grapevine.redis.node;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.redis.RedisCommand;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.RedisMachine;
import dev.grapevine.redis.RedisMember;
import dev.grapevine.redis.RedisSettings;
import dev.grapevine.redis.Slots;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.runtime.TlsMachine;
import dev.grapevine.store.PrivateFile;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * An observer inside a Redis or Valkey cluster. It is a member like the others, but has no data: it owns no slots, never
 * votes, accuses nobody, and spreads nothing that the others do not spread. So it learns what no client can ask for.
 *
 * <pre>{@code
 * try (RedisNode node = RedisNode.join("10.0.0.5:6379")) {
 *     node.onEvent(event -> System.out.println(event.sentence() + " " + event.evidence()));
 *     node.ownerOf("user:1000").ifPresent(owner -> System.out.println(owner.name()));
 * }
 * }</pre>
 *
 * <p>The protocol has no good-bye. After {@link #close} the others list the node as failed, until an operator gives
 * {@code CLUSTER FORGET} and the node's {@link #id} to each of them. A node that comes back should therefore keep its
 * {@linkplain RedisNodeBuilder#directory directory}.
 *
 * <p>Thread-safe. Listeners are called in order, one event at a time, on a virtual thread; they may block and may call
 * back.
 */
public final class RedisNode implements AutoCloseable {
    private static final int MOST_STREAMS = 8_192;
    private static final int ATTEMPTS = 3;
    private static final long LEAST_MILLIS = 3_000;
    private static final Duration IDLE = Duration.ofDays(1); // the machine closes what is broken

    private final RedisSettings settings;
    private final @Nullable Path file;
    private final CopyOnWriteArrayList<Consumer<? super RedisEvent>> listeners;
    private final CountDownLatch accepted = new CountDownLatch(1);
    private final EventLoop loop;
    private final SocketDriver host;
    private final ClientPort clients;

    RedisNode(
            RedisSettings settings,
            String nodesConf,
            @Nullable Path file,
            EventLoop loop,
            Sockets bus,
            ServerSocket clients,
            @Nullable SSLContext tls,
            RandomGenerator random,
            List<Consumer<? super RedisEvent>> listeners) {
        this.settings = settings;
        this.file = file;
        this.loop = loop;
        this.listeners = new CopyOnWriteArrayList<>(listeners);
        DriverSettings limits = DriverSettings.named("redis-" + settings.port())
                .maxStreams(MOST_STREAMS, MOST_STREAMS)
                .streamIdle(IDLE);
        Machine machine = new RedisMachine(settings, nodesConf, random);
        this.host = loop.start(tls == null ? machine : new TlsMachine(machine, tls), bus, limits, this::onEvent);
        this.clients = new ClientPort(host, clients);
    }

    /**
     * Joins the cluster of any of these nodes, from a free port of this computer.
     *
     * @param seeds nodes and their ports for clients, {@code 10.0.0.5:6379}; see {@link RedisNodeBuilder#seeds}
     * @throws IOException if no seed answers
     */
    public static RedisNode join(String... seeds) throws IOException {
        return builder().seeds(List.of(seeds)).start();
    }

    /** Joins a cluster with settings of your own. */
    public static RedisNodeBuilder builder() {
        return new RedisNodeBuilder();
    }

    /** This node's id in the cluster. */
    public String id() {
        return settings.id();
    }

    /** The port for clients of Redis. They learn here where the keys are. */
    public int port() {
        return settings.port();
    }

    /** Where the bus listens. */
    public Address bus() {
        return host.address();
    }

    /** All nodes, this one first. */
    @SuppressWarnings("unchecked") // the command names the type
    public List<RedisMember> members() {
        return (List<RedisMember>) ask(new RedisCommand.Members());
    }

    /** What an operator should look at, such as slots without an owner. */
    @SuppressWarnings("unchecked") // the command names the type
    public List<String> remarks() {
        return (List<String>) ask(new RedisCommand.Remarks());
    }

    /**
     * What has happened to a node, with the evidence, oldest first.
     *
     * @param node its name or id
     * @throws dev.grapevine.core.RejectedException if there is no such node
     */
    @SuppressWarnings("unchecked") // the command names the type
    public List<RedisEvent.Happened> why(String node) {
        return (List<RedisEvent.Happened>) ask(new RedisCommand.Why(node));
    }

    /** The master that has a key; empty if nobody owns its slot. */
    @SuppressWarnings("unchecked") // the command names the type
    public Optional<RedisMember> ownerOf(String key) {
        return (Optional<RedisMember>) ask(new RedisCommand.OwnerOf(Slots.of(key)));
    }

    /** How many messages this node has sent and received of each type, and how many were bad. */
    @SuppressWarnings("unchecked") // the command names the type
    public Map<String, Long> counters() {
        return (Map<String, Long>) ask(new RedisCommand.Counts());
    }

    /** Gives a message to those who have subscribed to a channel, at whichever node. Nobody confirms it. */
    public void publish(String channel, String message) {
        ask(new RedisCommand.Publish(
                ByteBuffer.wrap(channel.getBytes(StandardCharsets.UTF_8)),
                ByteBuffer.wrap(message.getBytes(StandardCharsets.UTF_8))));
    }

    /** Runs any other command; {@link RedisCommand} names the type of each answer. */
    public CompletableFuture<Object> command(RedisCommand command) {
        return host.command(command);
    }

    /** Adds a listener for what happens in the cluster. */
    public void onEvent(Consumer<RedisEvent.Happened> listener) {
        listeners.add(event -> {
            if (event instanceof RedisEvent.Happened happened) listener.accept(happened);
        });
    }

    /** Adds a listener for messages that clients publish, at whichever node, except those of more than 1 MiB. */
    public void onPublished(Consumer<RedisEvent.Published> listener) {
        listeners.add(event -> {
            if (event instanceof RedisEvent.Published published) listener.accept(published);
        });
    }

    /**
     * Joins the cluster of any of these nodes, if this one has none yet.
     *
     * @param seeds see {@link RedisNodeBuilder#seeds}
     * @throws IOException if no seed accepts this node
     */
    public void meet(List<String> seeds) throws IOException {
        List<Address> targets = new ArrayList<>();
        for (String seed : seeds) targets.add(RedisNodeBuilder.bus(seed));
        try {
            // A handshake that takes longer than the cluster's timeout fails, and nobody says so.
            for (int i = 0; i < ATTEMPTS; i++) {
                for (Address target : targets) host.post(new RedisCommand.Meet(target));
                if (accepted.await(Math.max(LEAST_MILLIS, settings.timeoutMillis() / 2), TimeUnit.MILLISECONDS)) return;
            }
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        }
        throw new IOException(
                "the cluster's bus at " + targets + " has not accepted this node: can both reach each other,"
                        + " this computer at port " + bus().port() + "?");
    }

    private Object ask(RedisCommand command) {
        try {
            return host.command(command).join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof RuntimeException cause) throw cause;
            throw failed;
        }
    }

    private void onEvent(Event event) {
        if (!(event instanceof RedisEvent published)) return; // others are in the counters
        if (published instanceof RedisEvent.Changed(String nodesConf) && file != null)
            try {
                PrivateFile.write(file, nodesConf);
                host.reportDiskError(null);
            } catch (IOException failed) {
                host.reportDiskError(failed);
            }
        if (published instanceof RedisEvent.Happened happened && happened.kind() == RedisEvent.Kind.ACCEPTED)
            accepted.countDown();
        for (Consumer<? super RedisEvent> listener : listeners) listener.accept(published);
    }

    /** Stops at once, and frees the ports. */
    @Override
    public void close() {
        clients.close();
        host.close();
        loop.close();
    }
}
