package dev.grapevine.inspect.node;

import dev.grapevine.inspect.HostPort;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.stack.Inspection;
import dev.grapevine.stack.InspectionReport;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.MalformedPacketException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import javax.net.ssl.SSLException;

/**
 * Asks one Grapevine node, over a new TCP connection for each request. A request throws an {@link
 * IllegalArgumentException} if the address or the credentials cannot be used.
 */
public final class NodeClient implements Management {
    public static final int DEFAULT_PORT = 7946;

    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int MANAGEMENT_TIMEOUT_MILLIS = 20_000; // the node may wait for other members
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

    String address() {
        return hostAndPort;
    }

    /** Returns a client for another member of the same cluster, with the same credentials. */
    public NodeClient at(String address) {
        return new NodeClient(address, cluster, credentials);
    }

    /**
     * Requests a report on one member, or on all if {@code member} is empty.
     *
     * @throws IOException if there is no response; the message suggests a remedy
     */
    public InspectionReport fetchReport(String member) throws IOException {
        return exchange(new Inspection.Request(member), InspectionReport::decode);
    }

    @Override
    @SuppressWarnings("unchecked") // a response has the type that its request declares
    public <R extends Record> R ask(ManagementRequest<R> request) {
        try {
            return (R) exchange(
                    new Inspection.Request("", ManagementCodec.encodeRequest(request)),
                    response -> ManagementCodec.decodeResponse(request, response));
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    private <T> T exchange(Inspection.Request request, Function<byte[], T> decoder) throws IOException {
        List<byte[]> keyList = credentials.keys();
        EncryptionKeys keyRing = keyList.isEmpty() ? null : EncryptionKeys.ofAll(keyList);
        InetSocketAddress address = HostPort.resolve(hostAndPort, DEFAULT_PORT);
        TlsCredentials tls = credentials.tls();
        InspectionClient client = new InspectionClient(cluster, keyRing, tls != null, request);
        int timeoutMillis = TIMEOUT_MILLIS;

        try (Socket socket =
                tls == null ? new Socket() : tls.context().getSocketFactory().createSocket()) {
            socket.connect(address, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            byte[] buffer = new byte[1 << 16];
            while (true) {
                socket.getOutputStream().write(client.nextOutput());
                if (client.hasSentRequest() && request.management().length > 0)
                    timeoutMillis = MANAGEMENT_TIMEOUT_MILLIS;
                socket.setSoTimeout(timeoutMillis);
                int count = socket.getInputStream().read(buffer);
                if (count < 0)
                    throw new IOException(
                            describeClose(address, hostAndPort + " closed the connection: see 'grapevine doctor'"));

                byte[] response = client.received(ByteBuffer.wrap(buffer, 0, count), hostAndPort);
                if (response != null) return decoder.apply(response);
            }
        } catch (SocketTimeoutException e) {
            throw new IOException(hostAndPort + " did not respond within " + timeoutMillis / 1000 + " s");
        } catch (SSLException e) {
            throw new IOException(Objects.requireNonNull(tls).describe(hostAndPort, e), e);
        } catch (ConnectException e) {
            throw new IOException("nothing listens at " + hostAndPort + " (" + e.getMessage() + ")");
        } catch (SocketException e) {
            throw new IOException(
                    describeClose(address, hostAndPort + " reset the connection (" + e.getMessage() + ")"));
        } catch (MalformedPacketException e) {
            throw new IOException(
                    switch (e.reason()) {
                        case OTHER_CLUSTER -> hostAndPort + " is not in cluster \"" + cluster + "\": see --cluster";
                        case UNKNOWN_KEY, DECRYPTION_FAILED -> hostAndPort + " does not know this key";
                        case ENCRYPTION_MISMATCH ->
                            hostAndPort
                                    + (keyRing == null
                                            ? " requires the cluster's key: set "
                                            : " is not encrypted: unset ")
                                    + Credentials.KEY_VARIABLE;
                        default -> hostAndPort + " does not speak Grapevine's protocol, or another version of it";
                    });
        }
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
