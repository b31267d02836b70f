package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.CertificateOptions;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Output;
import dev.grapevine.inspect.node.Credentials;
import dev.grapevine.inspect.node.NodeClient;
import dev.grapevine.management.Key;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.runtime.TlsCredentials;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select the node to ask, and the credentials for it. */
final class TargetNode implements Credentials {
    @Option(
            names = "--addr",
            paramLabel = "HOST[:PORT]",
            description = "Any node of the cluster (default: ${DEFAULT-VALUE}).")
    private String hostAndPort = "127.0.0.1:" + NodeClient.DEFAULT_PORT;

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

    NodeClient client() {
        return new NodeClient(hostAndPort, cluster, this);
    }

    /** Returns the options with which another command reaches the same node, without credentials. */
    String options() {
        return "--addr " + quoted(hostAndPort) + (cluster.equals("default") ? "" : " --cluster " + quoted(cluster));
    }

    private static String quoted(String value) {
        return value.matches("[\\w.:-]+") ? value : "'" + value + "'";
    }

    /** Sends one request. An invalid one is a usage error, like an address or credentials that cannot be used. */
    <R extends Record> R ask(ManagementRequest<R> request, Output output) {
        try {
            return output.validated(() -> client().ask(request));
        } catch (ManagementException e) {
            throw e.isInvalid() ? output.usageError(e.getMessage()) : e;
        }
    }

    /** Returns whether a key or a certificate is given. */
    boolean hasCredentials(Output output) throws IOException {
        return !keys.load(output).isEmpty() || certificates.load(output) != null;
    }

    /** Stops using a key that the node is about to remove, since it could not respond with that one. */
    void dropKey(String fingerprint, Output output) throws IOException {
        if (certificates.load(output) != null) return;
        List<byte[]> others = keys.load(output).stream()
                .filter(key -> !Key.of(key).fingerprint().equals(fingerprint))
                .toList();
        if (others.isEmpty())
            throw output.usageError("this is the key that you connect with: give the new one with --key-file");
        remainingKeys = others;
    }

    @Override
    public List<byte[]> keys() throws IOException {
        return remainingKeys != null ? remainingKeys : keys.read();
    }

    @Override
    public @Nullable TlsCredentials tls() {
        return certificates.read();
    }
}
