package dev.grapevine.cli;

import static dev.grapevine.tls.internal.CertificateAuthority.CA;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.tls.internal.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine tls}. */
@Command(
        name = "tls",
        description = "Make a CA and certificates for mutual TLS between nodes.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {TlsCommand.Ca.class, TlsCommand.Issue.class},
        footer = {
            "  grapevine tls ca",
            "  grapevine tls issue a",
            "  grapevine agent --name a --tls-ca ca.pem --tls-cert a.pem --tls-key a.key"
        })
final class TlsCommand {
    private record Result(String certificate, String privateKey, String expires) {}

    @Command(modelTransformer = Output.WithoutReport.class)
    abstract static class Step extends ReportingCommand {
        @Option(
                names = "--dir",
                paramLabel = "DIR",
                description = "The directory of the CA and its certificates (default: the current one).")
        private Path directory = Path.of(".");

        @Option(names = "--days", paramLabel = "N", description = "How long it is valid (default: ${DEFAULT-VALUE}).")
        private int days;

        Step(int days) {
            this.days = days;
        }

        /** Writes a certificate and its key, and returns their name. */
        abstract String write(CertificateAuthority authority, Instant notAfter)
                throws IOException, GeneralSecurityException;

        @Override
        public Integer call() throws IOException, GeneralSecurityException {
            output.checkRange("--days", days, 1, 36_500);
            output.checkDirectory("--dir", directory);
            CertificateAuthority authority = new CertificateAuthority(directory);
            Instant notAfter = Instant.now().truncatedTo(ChronoUnit.SECONDS).plus(Duration.ofDays(days));
            try {
                String name = write(authority, notAfter);
                Result result = new Result(
                        authority.certificate(name).toString(),
                        authority.privateKey(name).toString(),
                        notAfter.toString());
                output.print(
                        result,
                        new Page("Wrote " + result.certificate + " and its secret key " + result.privateKey
                                + ", valid until " + notAfter));
                return ExitCode.OK;
            } catch (IllegalArgumentException e) {
                throw output.usageError(e.getMessage());
            }
        }
    }

    @Command(
            name = "ca",
            description = "Make a CA: ca.pem for all nodes, and ca.key for none of them.",
            footer = "  grapevine tls ca --dir pki")
    static final class Ca extends Step {
        Ca() {
            super(3_650);
        }

        @Override
        String write(CertificateAuthority authority, Instant notAfter) throws IOException, GeneralSecurityException {
            authority.create(notAfter);
            return CA;
        }
    }

    @Command(
            name = "issue",
            description = "Make or renew the certificate of a node or an operator: NAME.pem and NAME.key.",
            footer = "  grapevine tls issue orders-1 --dir pki --san spiffe://example.org/orders")
    static final class Issue extends Step {
        @Parameters(paramLabel = "NAME", description = "Its common name and first subject alternative name.")
        private String name = "";

        @Option(
                names = "--san",
                paramLabel = "NAME",
                description = "A further DNS name, URI or IP address (default: those it had).")
        private List<String> alternativeNames = new ArrayList<>();

        Issue() {
            super(365);
        }

        @Override
        String write(CertificateAuthority authority, Instant notAfter) throws IOException, GeneralSecurityException {
            if (!Files.exists(authority.privateKey(CA)))
                throw new IllegalArgumentException(
                        authority.privateKey(CA) + " is missing: run \"grapevine tls ca\" first, or see --dir");
            authority.issue(name, alternativeNames, notAfter);
            return name;
        }
    }
}
