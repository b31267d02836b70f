package dev.grapevine.bitcoin.node;

import dev.grapevine.bitcoin.BitcoinCommand;
import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinMachine;
import dev.grapevine.bitcoin.BitcoinSettings;
import dev.grapevine.bitcoin.BitcoinStatus;
import dev.grapevine.bitcoin.Spread;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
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
 * A relaying node of a Bitcoin network.
 *
 * <pre>{@code
 * try (BitcoinNode node = BitcoinNode.start(Network.REGTEST, Address.loopback(0),
 *         settings -> settings.peers(List.of(Address.loopback(18444))))) {
 *     node.onEvent(event -> System.out.println(event));
 *     node.newest(10).join().forEach(spread -> System.out.println(spread.id() + " came from " + spread.delivered()));
 * }
 * }</pre>
 *
 * <p>Thread-safe. Listeners are called in order, one event at a time, on a virtual thread; they may block and may call
 * back. If the node refuses a command, the future fails with {@link dev.grapevine.core.RejectedException}, whose message
 * says why.
 */
public final class BitcoinNode implements AutoCloseable {
    private static final Duration IDLE = Duration.ofMinutes(20); // the machine itself pings, and ends silent links
    private static final int MOST_LINKS = 4_096; // the machine has lower limits of its own
    private static final int BUFFERED_BYTES = 12 << 20; // more than two of the largest messages

    private final EventLoop loop;
    private final SocketDriver host;
    private final CopyOnWriteArrayList<Consumer<? super BitcoinEvent>> listeners = new CopyOnWriteArrayList<>();

    private BitcoinNode(EventLoop loop, Sockets sockets, BitcoinSettings settings) {
        this.loop = loop;
        DriverSettings limits = DriverSettings.named(
                        "bitcoin-" + sockets.address().port())
                .maxStreams(MOST_LINKS, MOST_LINKS)
                .streamIdle(IDLE)
                .maxBufferedBytes(BUFFERED_BYTES);
        this.host = loop.start(new BitcoinMachine(settings, new SecureRandom()), sockets, limits, this::onEvent);
    }

    /**
     * Starts a node.
     *
     * @param bind where it listens, and what it tells others; port 0 picks a free one
     * @param more changes any other setting
     * @throws IOException if the port is taken
     */
    public static BitcoinNode start(Network network, Address bind, UnaryOperator<BitcoinSettings> more)
            throws IOException {
        Sockets sockets = Sockets.bind(bind);
        try {
            EventLoop loop = EventLoop.start("bitcoin");
            try {
                return new BitcoinNode(loop, sockets, more.apply(BitcoinSettings.of(network, sockets.address())));
            } catch (RuntimeException unfit) {
                loop.close();
                throw unfit;
            }
        } catch (IOException | RuntimeException failed) {
            sockets.close();
            throw failed;
        }
    }

    /** Where it listens. */
    public Address address() {
        return host.address();
    }

    /** Adds a listener for everything that happens from now on. */
    public void onEvent(Consumer<? super BitcoinEvent> listener) {
        listeners.add(listener);
    }

    private void onEvent(Event event) {
        if (event instanceof BitcoinEvent happened)
            for (Consumer<? super BitcoinEvent> each : listeners) each.accept(happened);
    }

    /** Its chain, its pool and its peers. */
    public CompletableFuture<BitcoinStatus> status() {
        return host.command(new BitcoinCommand.Status(), BitcoinStatus.class::cast);
    }

    /** How the newest transactions and blocks came here and went on, the newest first. */
    public CompletableFuture<List<Spread>> newest(int most) {
        return host.command(
                new BitcoinCommand.Newest(most),
                answer -> ((List<?>) answer).stream().map(Spread.class::cast).toList());
    }

    /** How one transaction or block came here and went on. */
    public CompletableFuture<Spread> trace(Hash id) {
        return host.command(new BitcoinCommand.Trace(id), Spread.class::cast);
    }

    /** Connects with a node, and stays connected. */
    public CompletableFuture<Void> connect(Address address) {
        return host.command(new BitcoinCommand.Connect(address)).thenRun(() -> {});
    }

    /** Relays a transaction. */
    public CompletableFuture<Void> send(Transaction transaction) {
        return host.command(new BitcoinCommand.Send(transaction)).thenRun(() -> {});
    }

    /** Runs any other command; {@link BitcoinCommand} names the type of each answer. */
    public CompletableFuture<Object> command(BitcoinCommand command) {
        return host.command(command);
    }

    /** Stops at once and frees the port. */
    @Override
    public void close() {
        host.close();
        loop.close();
    }
}
