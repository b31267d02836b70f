package dev.grapevine.cassandra.node;

import dev.grapevine.RejectedException;
import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ObserverSettings;
import dev.grapevine.cassandra.engine.CassandraCommand;
import dev.grapevine.cassandra.engine.ObserverMachine;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.MachineObserver;
import dev.grapevine.runtime.RuntimeEvent;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * An observer of a live Cassandra cluster.
 * <pre>{@code
 * List<Address> nodes = List.of(Address.parse("10.0.0.5", 7000));
 * try (CassandraObserver observer = CassandraObserver.open("my cluster", nodes, System.out::println)) {
 *     observer.snapshot().endpoints().forEach(System.out::println);
 * }
 * }</pre>
 *
 * <p>The nodes must be able to connect to this host, since Cassandra responds on separate connections. Thread-safe. The
 * listener receives one event at a time, on a worker thread.
 */
public final class CassandraObserver implements AutoCloseable {
    private static final int FIRST_PORT = 7610;
    private static final int LAST_PORT = 7673;
    private static final int MAX_NODES = 4_096;
    private static final Duration IDLE_TIMEOUT = Duration.ofHours(2); // nodes close idle links themselves

    private final Address address;
    private final EventLoop loop;
    private final SocketDriver host;
    private final AtomicReference<String> tlsError;

    private CassandraObserver(Address address, EventLoop loop, SocketDriver host, AtomicReference<String> tlsError) {
        this.address = address;
        this.loop = loop;
        this.host = host;
        this.tlsError = tlsError;
    }

    /**
     * Opens an observer on the default port of the local address that routes to the first contact.
     *
     * @param cluster the cluster's {@code cluster_name}
     * @param contacts the nodes to contact first, with their storage ports
     */
    public static CassandraObserver open(
            String cluster, List<Address> contacts, Consumer<? super CassandraEvent> listener) throws IOException {
        Address listen = localAddressFor(contacts.getFirst());
        return open(cluster, listen, listen, null, contacts, settings -> settings, listener);
    }

    /**
     * Opens an observer.
     *
     * @param listen the bind address; port 0 picks the first free one from 7610 to 7673
     * @param advertise the address that nodes connect to; port 0 means the bind port
     * @param tls for clusters with {@code server_encryption_options}: a certificate that the nodes trust, and a trust
     *     store for theirs; otherwise null
     * @param customizer customizes the remaining settings
     * @throws IllegalArgumentException if the advertised port is a contact's storage port
     */
    public static CassandraObserver open(
            String cluster,
            Address listen,
            Address advertise,
            @Nullable SSLContext tls,
            List<Address> contacts,
            UnaryOperator<ObserverSettings> customizer,
            Consumer<? super CassandraEvent> listener)
            throws IOException {
        Sockets sockets = listen.port() == 0 ? bindDefaultPort(listen, contacts) : Sockets.bind(listen);
        EventLoop loop = null;
        try {
            Address advertised =
                    advertise.port() == 0 ? advertise.withPort(sockets.address().port()) : advertise;
            ObserverSettings settings = customizer.apply(ObserverSettings.of(cluster, advertised, contacts));
            Machine machine = new ObserverMachine(settings, new SplittableRandom(new SecureRandom().nextLong()));
            AtomicReference<String> tlsError = new AtomicReference<>("");
            loop = EventLoop.start("cassandra-observer");
            SocketDriver host = loop.start(
                    machine,
                    sockets,
                    DriverSettings.named("cassandra-observer")
                            .tls(tls == null ? null : tls::createSSLEngine)
                            .maxStreams(2 * MAX_NODES, MAX_NODES)
                            .streamIdle(IDLE_TIMEOUT),
                    event -> {
                        if (event instanceof CassandraEvent published) listener.accept(published);
                    },
                    recordingTo(tlsError));
            return new CassandraObserver(advertised, loop, host, tlsError);
        } catch (IOException | RuntimeException e) {
            if (loop != null) loop.close();
            sockets.close();
            throw e;
        }
    }

    /**
     * Binds the same port in every run, if it is free. A node keeps metrics for each address and port that has ever
     * connected, until it restarts.
     */
    private static Sockets bindDefaultPort(Address listen, List<Address> contacts) throws IOException {
        Set<Integer> storagePorts = contacts.stream().map(Address::port).collect(Collectors.toSet());
        String problem = "";
        for (int port = FIRST_PORT; port <= LAST_PORT; port++) {
            try {
                if (!storagePorts.contains(port)) return Sockets.bind(listen.withPort(port));
            } catch (BindException e) {
                if (problem.isEmpty()) problem = String.valueOf(e.getMessage());
            }
        }
        throw new BindException(problem + "; the ports up to " + LAST_PORT + " fail too");
    }

    /** Returns the local address that routes to {@code node}, with port 0. Sends nothing. */
    public static Address localAddressFor(Address node) throws IOException {
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(new InetSocketAddress(InetAddress.getByAddress(node.ip()), node.port()));
            return Address.of(route.getLocalAddress().getAddress(), 0);
        }
    }

    /** Runs on the event loop: a listener might learn of the error only after a snapshot has shown the failure. */
    private static MachineObserver recordingTo(AtomicReference<String> tlsError) {
        return new MachineObserver() {
            @Override
            public boolean wants(Event event) {
                if (event instanceof RuntimeEvent.TlsFailed failed) tlsError.set(failed.message());
                return true;
            }
        };
    }

    /** Returns the advertised address. */
    public Address address() {
        return address;
    }

    /** Returns the last TLS error, or an empty string if there was none. */
    public String lastTlsError() {
        return tlsError.get();
    }

    /**
     * Returns the observer's current view of the cluster.
     *
     * @throws RejectedException if the observer is closed
     */
    public ClusterSnapshot snapshot() {
        return (ClusterSnapshot) host.call(new CassandraCommand.GetSnapshot());
    }

    /** Waits for outstanding responses, so that no node fails to deliver one, and then releases the port. */
    @Override
    public void close() {
        try {
            host.command(new CassandraCommand.Leave()).get(5, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (java.util.concurrent.ExecutionException | TimeoutException e) {
            // already closed, or timed out
        }
        host.close();
        loop.close();
    }
}
