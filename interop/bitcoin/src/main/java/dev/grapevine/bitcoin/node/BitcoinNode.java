package dev.grapevine.bitcoin.node;

import dev.grapevine.Subscription;
import dev.grapevine.bitcoin.BitcoinCommand;
import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinSettings;
import dev.grapevine.bitcoin.BitcoinStatus;
import dev.grapevine.bitcoin.Hash;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.bitcoin.NetworkReport;
import dev.grapevine.bitcoin.Propagation;
import dev.grapevine.bitcoin.Transaction;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.ListenerCalls;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A Bitcoin relay node.
 * <pre>{@code
 * try (BitcoinNode node = BitcoinNode.start(Network.REGTEST, Address.loopback(0),
 *         settings -> settings.peers(List.of(Address.loopback(18444))))) {
 *     node.onEvent(event -> System.out.println(event));
 *     node.newest(10).join().forEach(item -> System.out.println(item.id() + " came from " + item.delivered()));
 * }
 * }</pre>
 *
 * <p>Thread-safe. Listeners are called in order, one event at a time, on a worker thread; they may block and may call
 * the node. A rejected command fails its future with {@link dev.grapevine.RejectedException}.
 */
public final class BitcoinNode implements AutoCloseable {
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(20); // the machine has its own ping timeout
    private static final int MAX_CONNECTIONS = 4_096; // the machine enforces lower limits
    private static final int BUFFERED_BYTES = 12 << 20; // more than two maximum-size messages

    private final EventLoop loop;
    private final SocketDriver host;
    private final CopyOnWriteArrayList<Consumer<? super BitcoinEvent>> listeners = new CopyOnWriteArrayList<>();

    private BitcoinNode(EventLoop loop, Sockets sockets, BitcoinSettings settings) {
        this.loop = loop;
        DriverSettings limits = DriverSettings.named(
                        "bitcoin-" + sockets.address().port())
                .maxStreams(MAX_CONNECTIONS, MAX_CONNECTIONS)
                .streamIdle(IDLE_TIMEOUT)
                .maxBufferedBytes(BUFFERED_BYTES);
        this.host = loop.start(settings.newMachine(new SecureRandom()), sockets, limits, this::onEvent);
    }

    /**
     * Starts a node.
     *
     * @param bind the address to listen on and advertise; port 0 picks a free port
     * @param customizer customizes the remaining settings
     * @throws IOException if the port is in use
     */
    public static BitcoinNode start(Network network, Address bind, UnaryOperator<BitcoinSettings> customizer)
            throws IOException {
        Sockets sockets = Sockets.bind(bind);
        EventLoop loop = null;
        try {
            loop = EventLoop.start("bitcoin");
            return new BitcoinNode(loop, sockets, customizer.apply(BitcoinSettings.of(network, sockets.address())));
        } catch (IOException | RuntimeException e) {
            if (loop != null) loop.close();
            sockets.close();
            throw e;
        }
    }

    /** Returns the listen address. */
    public Address address() {
        return host.address();
    }

    /** Adds a listener for all future events. */
    public Subscription onEvent(Consumer<? super BitcoinEvent> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    private void onEvent(Event event) {
        if (event instanceof BitcoinEvent published) ListenerCalls.deliver(published, listeners);
    }

    /** Returns the state of the chain, the mempool and the peers. */
    public CompletableFuture<BitcoinStatus> status() {
        return host.command(new BitcoinCommand.Status(), BitcoinStatus.class::cast);
    }

    /** Returns what a node that is set to {@link BitcoinSettings#listenOnly} has observed; fails for other nodes. */
    public CompletableFuture<NetworkReport> report() {
        return host.command(new BitcoinCommand.Report(), NetworkReport.class::cast);
    }

    /** Returns the propagation of the most recent transactions and blocks, newest first. */
    public CompletableFuture<List<Propagation>> newest(int limit) {
        return host.command(
                new BitcoinCommand.Newest(limit),
                result ->
                        ((List<?>) result).stream().map(Propagation.class::cast).toList());
    }

    /** Returns the propagation of one transaction or block. */
    public CompletableFuture<Propagation> trace(Hash id) {
        return host.command(new BitcoinCommand.Trace(id), Propagation.class::cast);
    }

    /** Connects to a peer and keeps reconnecting. */
    public CompletableFuture<Void> connect(Address address) {
        return host.command(new BitcoinCommand.Connect(address)).thenRun(() -> {});
    }

    /** Relays a transaction. */
    public CompletableFuture<Void> send(Transaction transaction) {
        return host.command(new BitcoinCommand.Send(transaction)).thenRun(() -> {});
    }

    /** Runs any command; {@link BitcoinCommand} documents the result types. */
    public CompletableFuture<Object> command(BitcoinCommand command) {
        return host.command(command);
    }

    /** Stops immediately and releases the port. */
    @Override
    public void close() {
        host.close();
        loop.close();
    }
}
