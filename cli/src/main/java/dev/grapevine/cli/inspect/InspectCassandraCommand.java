package dev.grapevine.cli.inspect;

import dev.grapevine.cassandra.Partitioner;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.cli.output.Output;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine inspect cassandra}. */
@Command(
        name = "cassandra",
        description = {
            "Look into a running Cassandra cluster without joining it: its nodes, and who believes what of whom.",
            "It asks one node a second, and no node lists it. The nodes must be able to connect to this computer."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "  grapevine inspect cassandra 10.0.0.5 --cluster 'Test Cluster'",
            "  grapevine inspect cassandra 10.0.0.5 --cluster prod --http 127.0.0.1:8501",
            "  grapevine inspect cassandra 10.0.0.5 --cluster prod --bind 10.0.0.9:7099 --once --json"
        })
public final class InspectCassandraCommand implements Callable<Integer> {
    private static final int PORT = 7000;

    @Parameters(
            arity = "0..1",
            paramLabel = "HOST[:PORT]",
            description = "Any node; its storage port, not the one for clients.")
    private String at = "";

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            required = true,
            description = "The cluster's name, cluster_name in cassandra.yaml.")
    private String cluster = "";

    @Option(
            names = "--partitioner",
            paramLabel = "CLASS",
            description = "The cluster's partitioner, if it is not Murmur3Partitioner.")
    private String partitioner = Partitioner.MURMUR3.className();

    @Option(
            names = "--bind",
            paramLabel = "ADDRESS[:PORT]",
            description = "Where to take the nodes' answers (default: a free port).")
    private @Nullable String bind;

    @Option(
            names = "--advertise",
            paramLabel = "ADDRESS[:PORT]",
            description = "The same address as the nodes see it, if that differs.")
    private @Nullable String advertise;

    @Option(
            names = "--tls",
            description = {
                "Use TLS, for clusters with server_encryption_options. Keys and trust are those of Java:",
                "JAVA_TOOL_OPTIONS='-Djavax.net.ssl.keyStore=FILE -Djavax.net.ssl.trustStore=FILE ...'"
            })
    private boolean tls;

    @Mixin
    private InspectOptions looks = new InspectOptions();

    @Mixin
    private Output output = new Output();

    @Override
    public Integer call() throws IOException, InterruptedException {
        Address contact = address(looks.contactAddress(output, at, PORT));
        Address here = bind == null ? CassandraObserver.localAddressFor(contact) : address(output.address(bind, 0));
        Address seen = advertise == null ? here : address(output.address(advertise, here.port()));
        String className = partitioner.contains(".") ? partitioner : "org.apache.cassandra.dht." + partitioner;
        try (CassandraTap tap = new CassandraTap(contact, listener -> {
            try {
                return CassandraObserver.open(
                        cluster,
                        here,
                        seen,
                        tls ? SSLContext.getDefault() : null,
                        List.of(contact),
                        settings -> settings.partitioner(className),
                        listener);
            } catch (NoSuchAlgorithmException unusable) {
                throw new IOException("the keys of Java cannot be used: " + unusable.getMessage(), unusable);
            } catch (IllegalArgumentException refused) {
                throw output.usageError(refused.getMessage());
            }
        })) {
            // Also after Ctrl-C no node shall have an answer left that it cannot deliver.
            Runtime.getRuntime().addShutdownHook(new Thread(tap::close));
            return looks.run(output, tap);
        }
    }

    private static Address address(InetSocketAddress address) {
        return Address.of(address.getAddress().getAddress(), address.getPort());
    }
}
