package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.CertificateOptions;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Output;
import dev.grapevine.management.Key;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementException;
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
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select the node to inspect, and the TCP connection to it. */
final class TargetNode {
    private static final int DEFAULT_PORT = 7946;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int MANAGEMENT_TIMEOUT_MILLIS = 20_000; // the node may wait for other members
    private static final int CLOSING_MILLIS = 200;

    @Option(
            names = "--addr",
            paramLabel = "HOST[:PORT]",
            description = "Any node of the cluster (default: ${DEFAULT-VALUE}).")
    private String hostAndPort = "127.0.0.1:" + DEFAULT_PORT;

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            defaultValue = "${env:GRAPEVINE_CLUSTER:-default}",
            description = "The cluster's name (default: the variable GRAPEVINE_CLUSTER, or default).")
    private String cluster = "default";

    @Mixin
    private CertificateOptions certificates = new CertificateOptions();

    @Mixin
    private KeyOptions keys = new KeyOptions();

    private @Nullable List<byte[]> remainingKeys; // see dropKey

    /**
     * Requests a report on one member, or on all if {@code member} is empty.
     *
     * @throws IOException if there is no response; the message suggests a remedy
     */
    InspectionReport fetchReport(String member, Output output) throws IOException {
        return exchange(new Inspection.Request(member), InspectionReport::decode, output);
    }

    String address() {
        return hostAndPort;
    }

    /** Returns another member of the same cluster, with the same credentials. */
    TargetNode at(String address) {
        TargetNode other = new TargetNode();
        other.hostAndPort = address;
        other.cluster = cluster;
        other.certificates = certificates;
        other.keys = keys;
        return other;
    }

    /** Returns whether a key or a certificate is given. */
    boolean hasCredentials(Output output) throws IOException {
        return !keys(output).isEmpty() || certificates.load(output) != null;
    }

    /** Returns a client that opens a connection for each request. */
    Management management(Output output) {
        return new Management() {
            @Override
            @SuppressWarnings("unchecked") // a response has the type that its request declares
            public <R extends Record> R ask(ManagementRequest<R> request) {
                try {
                    return (R) exchange(
                            new Inspection.Request("", ManagementCodec.encodeRequest(request)),
                            response -> ManagementCodec.decodeResponse(request, response),
                            output);
                } catch (IOException e) {
                    throw new UncheckedIOException(e.getMessage(), e);
                }
            }
        };
    }

    /** Sends one request. An invalid one is a usage error. */
    <R extends Record> R ask(ManagementRequest<R> request, Output output) {
        try {
            return management(output).ask(request);
        } catch (ManagementException e) {
            throw e.isInvalid() ? output.usageError(e.getMessage()) : e;
        }
    }

    /** Stops using a key that the node is about to remove, since it could not respond with that one. */
    void dropKey(String fingerprint, Output output) throws IOException {
        if (certificates.load(output) != null) return;
        List<byte[]> others = keys(output).stream()
                .filter(key -> !Key.of(key).fingerprint().equals(fingerprint))
                .toList();
        if (others.isEmpty())
            throw output.usageError("this is the key that you connect with: give the new one with --key-file");
        remainingKeys = others;
    }

    private List<byte[]> keys(Output output) throws IOException {
        return remainingKeys != null ? remainingKeys : keys.load(output);
    }

    private <T> T exchange(Inspection.Request request, Function<byte[], T> decoder, Output output) throws IOException {
        List<byte[]> keyList = keys(output);
        EncryptionKeys keyRing = keyList.isEmpty() ? null : output.validated(() -> EncryptionKeys.ofAll(keyList));
        InetSocketAddress address = output.address(hostAndPort, DEFAULT_PORT);
        TlsCredentials tls = certificates.load(output);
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
                                    + KeyOptions.VARIABLE;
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
