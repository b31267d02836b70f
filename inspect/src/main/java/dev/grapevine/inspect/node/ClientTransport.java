package dev.grapevine.inspect.node;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.MachineObserver;
import dev.grapevine.runtime.RuntimeEvent;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.CheckPath;
import dev.grapevine.transport.engine.PeerRefused;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.ProcessSecret;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Carries the requests of all tools to Grapevine's nodes: runs a {@link ClientMachine} on an event loop of its own. */
public final class ClientTransport implements AutoCloseable {
    /**
     * How to talk to the cluster.
     *
     * @param keys null for plaintext
     */
    public record Settings(
            String cluster,
            @Nullable EncryptionKeys keys,
            @Nullable TlsCredentials tls) {}

    private static final long ACK_TIMEOUT_NANOS = 400_000_000; // covers a round trip between continents
    private static final long BUFFER_BYTES = 1 << 20;
    private static final long SESSION_IDLE_NANOS = 600_000_000_000L;

    private final EventLoop loop;
    private final SocketDriver driver;
    private final ClientMachine machine;
    private volatile @Nullable String refusal;

    /** Returns a transport that opens TCP connections and listens on no port. */
    static ClientTransport outbound(Settings settings) throws IOException {
        return new ClientTransport(settings, Sockets.none(), TransportSettings.DEFAULT.withMode(TransportMode.TCP));
    }

    /**
     * Returns a transport that also uses UDP, and answers a member's probes.
     *
     * @param port the local port; 0 for any
     * @param transport the largest UDP payload that {@link #checkPath} tries, and whether plaintext is accepted too
     */
    public static ClientTransport listening(Settings settings, int port, TransportSettings transport)
            throws IOException {
        Sockets sockets;
        try {
            sockets = Sockets.bindDualStack(Address.ipv4(0, port), TransportMode.AUTO);
        } catch (IOException e) {
            throw new IOException("cannot listen on port " + port + " (" + e.getMessage() + "): see --port", e);
        }
        return new ClientTransport(settings, sockets, transport);
    }

    private ClientTransport(Settings settings, Sockets sockets, TransportSettings transport) throws IOException {
        Transport.Config config = new Transport.Config(
                settings.cluster(),
                settings.keys(),
                ProcessSecret.generate(new SecureRandom()),
                transport.withTls(settings.tls() == null ? null : Admission.ANY),
                ACK_TIMEOUT_NANOS,
                BUFFER_BYTES,
                SESSION_IDLE_NANOS);
        Member self = new Member(
                "tool",
                System.currentTimeMillis(),
                0,
                Status.ALIVE,
                Address.loopback(sockets.address().port()),
                Tags.NONE,
                NodeMachine.PROTOCOL,
                NodeMachine.PROTOCOL);
        loop = EventLoop.start("tool");
        machine = new ClientMachine(config, self);
        driver = loop.start(
                machine, sockets, DriverSettings.named("tool").tls(settings.tls()), event -> {}, new MachineObserver() {
                    @Override
                    public boolean wants(Event event) { // before the request completes, unlike a listener
                        if (event instanceof PeerRefused refused) refusal = refused.message();
                        if (event instanceof RuntimeEvent.TlsFailed failed) refusal = failed.message();
                        return false;
                    }
                });
    }

    /** Returns why the last connection was refused for a reason of TLS; null if none was. */
    public @Nullable String refusal() {
        return refusal;
    }

    /** Returns the certificate of the last member that has responded; null without TLS. */
    public @Nullable PeerIdentity certificate() {
        return machine.certificate();
    }

    /** Returns the port on which this client answers UDP and TCP probes. */
    public int port() {
        return driver.address().port();
    }

    /**
     * Sends a request. At most one per protocol may be pending.
     *
     * @throws ManagementException if it is too large
     */
    @SuppressWarnings("unchecked") // a response has the type that its request declares
    public <R extends Record> CompletableFuture<Attempt<R>> ask(
            Address to, ManagementRequest<R> request, boolean overTcp) {
        return driver.command(new ClientMachine.Ask(to, request, ManagementCodec.encodeRequest(request), overTcp))
                .thenApply(attempt -> (Attempt<R>) attempt);
    }

    public CompletableFuture<PathStatus> checkPath(Address to) {
        return driver.command(new CheckPath(to)).thenApply(PathStatus.class::cast);
    }

    @Override
    public void close() {
        loop.close();
    }
}
