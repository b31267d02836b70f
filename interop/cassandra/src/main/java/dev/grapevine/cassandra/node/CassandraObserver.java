package dev.grapevine.cassandra.node;

import dev.grapevine.cassandra.CassandraCommand;
import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ObserverMachine;
import dev.grapevine.cassandra.ObserverSettings;
import dev.grapevine.cassandra.Picture;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.runtime.TlsMachine;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * An observer of a live Cassandra cluster.
 *
 * <pre>{@code
 * List<Address> nodes = List.of(Address.parse("10.0.0.5", 7000));
 * try (CassandraObserver observer = CassandraObserver.open("my cluster", nodes, System.out::println)) {
 *     observer.look().endpoints().forEach(System.out::println);
 * }
 * }</pre>
 *
 * <p>The nodes must be able to connect to this computer, since Cassandra answers on connections of its own. Thread-safe.
 * The listener receives one event at a time, on a virtual thread.
 */
public final class CassandraObserver implements AutoCloseable {
    private static final int MOST_NODES = 4_096;
    private static final Duration IDLE = Duration.ofHours(2); // nodes close idle links themselves

    private final Address address;
    private final EventLoop loop;
    private final SocketDriver host;
    private final AtomicReference<String> refusal;

    private CassandraObserver(Address address, EventLoop loop, SocketDriver host, AtomicReference<String> refusal) {
        this.address = address;
        this.loop = loop;
        this.host = host;
        this.refusal = refusal;
    }

    /**
     * Opens an observer on a free port of the address that leads to the first node.
     *
     * @param cluster the name of the cluster, {@code cluster_name} in its configuration
     * @param contacts nodes to begin with, at their storage ports
     */
    public static CassandraObserver open(
            String cluster, List<Address> contacts, Consumer<? super CassandraEvent> listener) throws IOException {
        Address listen = towards(contacts.getFirst());
        return open(cluster, listen, listen, null, contacts, settings -> settings, listener);
    }

    /**
     * Opens an observer.
     *
     * @param listen where to listen; port 0 picks a free one
     * @param advertise the address at which the nodes reach this one; port 0 stands for the port that it listens on
     * @param tls for clusters with {@code server_encryption_options}: a key and its certificate, which the nodes must
     *     trust, and whom this observer trusts. Null for clusters without
     * @param more changes other settings
     * @throws IllegalArgumentException if a node might be started at the advertised address some day
     */
    public static CassandraObserver open(
            String cluster,
            Address listen,
            Address advertise,
            @Nullable SSLContext tls,
            List<Address> contacts,
            UnaryOperator<ObserverSettings> more,
            Consumer<? super CassandraEvent> listener)
            throws IOException {
        Sockets sockets = Sockets.bind(listen);
        EventLoop loop = null;
        try {
            Address known =
                    advertise.port() == 0 ? advertise.withPort(sockets.address().port()) : advertise;
            ObserverSettings settings = more.apply(ObserverSettings.of(cluster, known, contacts));
            Machine machine = new ObserverMachine(settings, new SplittableRandom(new SecureRandom().nextLong()));
            AtomicReference<String> refusal = new AtomicReference<>("");
            loop = EventLoop.start("cassandra-observer");
            SocketDriver host = loop.start(
                    tls == null ? machine : new TlsMachine(machine, tls),
                    sockets,
                    DriverSettings.named("cassandra-observer")
                            .maxStreams(2 * MOST_NODES, MOST_NODES)
                            .streamIdle(IDLE),
                    event -> pass(event, listener, refusal));
            return new CassandraObserver(known, loop, host, refusal);
        } catch (IOException | RuntimeException failed) {
            if (loop != null) loop.close();
            sockets.close();
            throw failed;
        }
    }

    /** This computer's address on the way to {@code node}, without a port. Nothing is sent. */
    public static Address towards(Address node) throws IOException {
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(new InetSocketAddress(InetAddress.getByAddress(node.ip()), node.port()));
            return Address.of(route.getLocalAddress().getAddress(), 0);
        }
    }

    private static void pass(Event event, Consumer<? super CassandraEvent> listener, AtomicReference<String> refusal) {
        if (event instanceof CassandraEvent published) listener.accept(published);
        else if (event instanceof TlsMachine.Rejected(String reason)) refusal.set(reason);
    }

    /** The address at which nodes reach this observer. */
    public Address address() {
        return address;
    }

    /** Why TLS failed with a node the last time; empty if it never did. */
    public String tlsRefusal() {
        return refusal.get();
    }

    /** What the observer knows at this moment. */
    public Picture look() {
        return host.command(new CassandraCommand.Look(), Picture.class::cast).join();
    }

    /** Waits for the answers that are on their way, so that no node tries to deliver one in vain, and frees the port. */
    @Override
    public void close() {
        try {
            host.command(new CassandraCommand.Leave()).get(5, TimeUnit.SECONDS);
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        } catch (java.util.concurrent.ExecutionException | TimeoutException closed) {
            // nothing left to wait for
        }
        host.close();
        loop.close();
    }
}
