package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.CertificateOptions;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Output;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.stack.InspectionReport;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.MalformedPacketException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select the node to inspect, and the TCP connection to it. */
final class TargetNode {
    private static final int DEFAULT_PORT = 7946;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int CLOSING_MILLIS = 200;

    @Option(
            names = "--addr",
            paramLabel = "HOST[:PORT]",
            description = "Any node of the cluster (default: ${DEFAULT-VALUE}).")
    private String hostAndPort = "127.0.0.1:" + DEFAULT_PORT;

    @Option(names = "--cluster", paramLabel = "NAME", description = "The cluster's name (default: ${DEFAULT-VALUE}).")
    private String cluster = "default";

    @Mixin
    private CertificateOptions certificates = new CertificateOptions();

    @Mixin
    private KeyOptions keys = new KeyOptions();

    /**
     * Requests a report on one member, or on all if {@code member} is empty.
     *
     * @throws IOException if there is no response; the message suggests a remedy
     */
    InspectionReport fetchReport(String member, Output output) throws IOException {
        List<byte[]> keyList = keys.load(output);
        EncryptionKeys keyRing = keyList.isEmpty() ? null : EncryptionKeys.of(keyList.getFirst());
        InetSocketAddress address = output.address(hostAndPort, DEFAULT_PORT);
        TlsCredentials tls = certificates.load(output);
        InspectionClient client = new InspectionClient(cluster, keyRing, tls != null, member);

        try (Socket socket =
                tls == null ? new Socket() : tls.context().getSocketFactory().createSocket()) {
            socket.connect(address, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            byte[] buffer = new byte[1 << 16];
            while (true) {
                socket.getOutputStream().write(client.nextOutput());
                int count = socket.getInputStream().read(buffer);
                if (count < 0)
                    throw new IOException(
                            describeClose(address, hostAndPort + " closed the connection: see 'grapevine doctor'"));

                InspectionReport report = client.received(ByteBuffer.wrap(buffer, 0, count), hostAndPort);
                if (report != null) return report;
            }
        } catch (SocketTimeoutException e) {
            throw new IOException(hostAndPort + " did not respond within " + TIMEOUT_MILLIS / 1000 + " s");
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
