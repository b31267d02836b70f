package dev.grapevine.cli.output;

import dev.grapevine.TlsProvider;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.tls.PemTlsProvider;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The files for mutual TLS with members. The variables are those of the agent's settings. */
public final class CertificateOptions {
    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            description = "The nodes' CAs in PEM, for mutual TLS (default: the variable GRAPEVINE_TLS_CA).")
    private @Nullable Path ca;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description = "The certificate to present (default: the variable GRAPEVINE_TLS_CERTIFICATE).")
    private @Nullable Path certificate;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "Its private key (default: the variable GRAPEVINE_TLS_PRIVATE_KEY).")
    private @Nullable Path key;

    private @Nullable TlsProvider provider;
    private @Nullable TlsCredentials credentials;

    /** Adds the given options under the names of the agent's settings. */
    public void addTo(Map<String, Object> settings) {
        if (ca != null) settings.put("tls.ca", ca.toString());
        if (certificate != null) settings.put("tls.certificate", certificate.toString());
        if (key != null) settings.put("tls.private-key", key.toString());
    }

    /** Returns what the files hold now; null if none is given. A file that cannot be used is a usage error. */
    public @Nullable TlsCredentials load(Output output) {
        return output.validated(() -> Optional.ofNullable(read())).orElse(null);
    }

    /** Like {@link #load}, with an {@link IllegalArgumentException} for a file that cannot be used. */
    public synchronized @Nullable TlsCredentials read() {
        if (provider == null) {
            List<Path> files = Stream.of(
                            orVariable(ca, "CA"),
                            orVariable(certificate, "CERTIFICATE"),
                            orVariable(key, "PRIVATE_KEY"))
                    .flatMap(Optional::stream)
                    .toList();
            if (files.isEmpty()) return null;
            if (files.size() < 3)
                throw new IllegalArgumentException("--tls-ca, --tls-cert and --tls-key must be given together");
            provider = new PemTlsProvider(files.get(0), files.get(1), files.get(2));
        }
        SSLContext context = provider.context();
        if (credentials == null || !credentials.context().equals(context)) credentials = TlsCredentials.check(context);
        return credentials;
    }

    private static Optional<Path> orVariable(@Nullable Path option, String suffix) {
        String variable = System.getenv().getOrDefault("GRAPEVINE_TLS_" + suffix, "");
        return Optional.ofNullable(option != null || variable.isEmpty() ? option : Path.of(variable));
    }
}
