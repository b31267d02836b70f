package dev.grapevine.inspect.node;

import dev.grapevine.core.CloseReason;
import dev.grapevine.inspect.HostPort;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.runtime.NetAddresses;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Objects;

/**
 * Asks one Grapevine node, over a new TCP connection for each request. A request throws an {@link
 * IllegalArgumentException} if the address or the credentials cannot be used.
 */
public final class NodeClient implements Management {
    public static final int DEFAULT_PORT = 7946;

    private static final int TIMEOUT_MILLIS = 5_000;

    private static final int CLOSING_MILLIS = 200;

    private final String hostAndPort;
    private final String cluster;
    private final Credentials credentials;

    /** @param hostAndPort the node's gossip address, which is resolved anew for each request */
    public NodeClient(String hostAndPort, String cluster, Credentials credentials) {
        this.hostAndPort = hostAndPort;
        this.cluster = cluster;
        this.credentials = credentials;
    }

    String cluster() {
        return cluster;
    }

    String address() {
        return hostAndPort;
    }

    /** Returns a client for another member of the same cluster, with the same credentials. */
    public NodeClient at(String address) {
        return new NodeClient(address, cluster, credentials);
    }

    @Override
    public <R extends Record> R ask(ManagementRequest<R> request) {
        try {
            List<byte[]> keys = credentials.keys();
            EncryptionKeys keyring = keys.isEmpty() ? null : EncryptionKeys.ofAll(keys);
            InetSocketAddress address = HostPort.resolve(hostAndPort, DEFAULT_PORT);
            var settings = new ClientTransport.Settings(cluster, keyring, credentials.tls());
            try (ClientTransport transport = ClientTransport.outbound(settings)) {
                Attempt<R> attempt = transport
                        .ask(NetAddresses.address(address), request, true)
                        .join();
                if (attempt.report() != null) return attempt.report();
                if (attempt.refusal() != null) throw attempt.refusal();
                String tlsRefusal = transport.refusal();
                if (tlsRefusal == null) throw new IOException(describe(attempt, address, keyring != null));
                throw new IOException(
                        settings.tls() == null
                                ? hostAndPort + " requires TLS: see --tls-ca, --tls-cert and --tls-key"
                                : tlsRefusal);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /** Says why there was no response, and suggests a remedy. */
    private String describe(Attempt<?> attempt, InetSocketAddress address, boolean hasKey) {
        if (attempt.rejection() != null)
            return switch (attempt.rejection()) {
                case OTHER_CLUSTER -> hostAndPort + " is not in cluster \"" + cluster + "\": see --cluster";
                case UNKNOWN_KEY, DECRYPTION_FAILED -> hostAndPort + " does not know this key";
                case ENCRYPTION_MISMATCH ->
                    hostAndPort
                            + (hasKey ? " is not encrypted: unset " : " requires the cluster's key: set ")
                            + Credentials.KEY_VARIABLE;
                default -> hostAndPort + " does not speak Grapevine's protocol, or another version of it";
            };
        return switch (Objects.requireNonNullElse(attempt.closeReason(), CloseReason.TIMED_OUT)) {
            case REFUSED -> "nothing listens at " + hostAndPort + " (Connection refused)";
            case UNREACHABLE -> "there is no route to " + hostAndPort;
            case TIMED_OUT -> hostAndPort + " did not respond within " + attempt.elapsedMillis() / 1000 + " s";
            case LOCAL, REMOTE, RESET, OVERLOADED ->
                describeClose(address, hostAndPort + " closed the connection: see 'grapevine doctor'");
        };
    }

    /** Explains a closed connection: the node either rejected the request or has just stopped. */
    private String describeClose(InetSocketAddress address, String rejection) {
        try (Socket probe = new Socket()) {
            probe.connect(address, TIMEOUT_MILLIS);
            // The listening socket may close just after the connections, which resets this one.
            probe.setSoTimeout(CLOSING_MILLIS);
            probe.getInputStream().read();
            return rejection;
        } catch (SocketTimeoutException stillListening) {
            return rejection;
        } catch (IOException e) {
            return "nothing listens at " + hostAndPort + " any more";
        }
    }
}
