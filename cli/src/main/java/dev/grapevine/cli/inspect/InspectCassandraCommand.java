package dev.grapevine.cli.inspect;

import dev.grapevine.cassandra.Partitioner;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.cassandra.CassandraAccess;
import dev.grapevine.inspect.cassandra.CassandraCql;
import dev.grapevine.inspect.cassandra.CassandraInspector;
import dev.grapevine.runtime.NetAddresses;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.List;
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
            "Inspect a running Cassandra cluster without joining it: its nodes, their membership views, and whether they serve clients.",
            "Polls one node per second and is not listed by any. The nodes must be able to connect to this host."
        },
        footer = {
            "  grapevine inspect cassandra 10.0.0.5 --cluster 'Test Cluster'",
            "  grapevine inspect cassandra 10.0.0.5 --cluster prod --jmx --http 127.0.0.1:8501",
            "  grapevine inspect cassandra 10.0.0.5 --cluster prod --cql-user monitor --probe-writes --once",
            "  grapevine inspect cassandra 10.0.0.5 --cluster prod --bind 10.0.0.9:7099 --once --json"
        })
public final class InspectCassandraCommand extends ReportingCommand {
    private static final int PORT = 7000;

    @Parameters(
            arity = "0..1",
            paramLabel = "HOST[:PORT]",
            description = "Any node, with its storage port (not the CQL port).")
    private String node = "";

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
            description =
                    "Where to listen for the nodes' responses (default: the first free port from 7610). A node keeps 51 MBeans for each address and port that it has seen.")
    private @Nullable String bind;

    @Option(
            names = "--advertise",
            paramLabel = "ADDRESS[:PORT]",
            description = "The address that the nodes connect to, if it differs from --bind.")
    private @Nullable String advertise;

    @Option(
            names = "--tls",
            description = {
                "Use TLS, for clusters with server_encryption_options. Uses the JVM's key and trust stores:",
                "JAVA_TOOL_OPTIONS='-Djavax.net.ssl.keyStore=FILE -Djavax.net.ssl.trustStore=FILE ...'"
            })
    private boolean tls;

    @Option(
            names = "--cql-user",
            paramLabel = "NAME",
            description = "The role for CQL requests; the password is in the variable " + CassandraCql.PASSWORD_VARIABLE
                    + ".")
    private @Nullable String cqlUser;

    @Option(
            names = "--cql-tls",
            description =
                    "Use TLS for CQL, for clusters with client_encryption_options, with the JVM's key and trust stores.")
    private boolean cqlTls;

    @Option(
            names = "--probe-writes",
            description =
                    "Also write one row per node that expires after a minute: to a table grapevine_probe (id uuid PRIMARY KEY) if there is one, or else to system_traces.sessions.")
    private boolean probeWrites;

    @Mixin
    private CassandraJmxOptions jmx = new CassandraJmxOptions();

    @Mixin
    private InspectOptions options = new InspectOptions(SnapshotRenderer::render);

    @Override
    public Integer call() throws IOException, InterruptedException {
        Address contact = NetAddresses.address(options.contactAddress(output, node, PORT));
        Address listen = bind == null ? CassandraObserver.localAddressFor(contact) : output.nodeAddress(bind, 0);
        Address advertised = advertise == null ? listen : output.nodeAddress(advertise, listen.port());
        String className = partitioner.contains(".") ? partitioner : "org.apache.cassandra.dht." + partitioner;
        CassandraCql cql = new CassandraCql(
                access(output, "--cql-user", cqlUser, CassandraCql.PASSWORD_VARIABLE, cqlTls),
                probeWrites ? hashing(className) : null);
        try (CassandraInspector inspector =
                new CassandraInspector(contact, cql, jmx.open(output, contact.port()), listener -> {
                    try {
                        return CassandraObserver.open(
                                cluster,
                                listen,
                                advertised,
                                tls ? SSLContext.getDefault() : null,
                                List.of(contact),
                                settings -> settings.partitioner(className),
                                listener);
                    } catch (NoSuchAlgorithmException e) {
                        throw new IOException("cannot load the default TLS context: " + e.getMessage(), e);
                    } catch (IllegalArgumentException e) {
                        throw output.usageError(e.getMessage());
                    }
                })) {
            // Wait for outstanding responses on Ctrl-C too, so that no node fails to deliver one.
            Runtime.getRuntime().addShutdownHook(new Thread(inspector::close));
            return options.run(output, inspector);
        }
    }

    /** Takes the password from the environment, where other users cannot see it. */
    static CassandraAccess access(
            Output output, String userOption, @Nullable String user, String variable, boolean tls) {
        String password = System.getenv().getOrDefault(variable, "");
        if (user != null && password.isEmpty())
            throw output.usageError(userOption + " needs the password in the variable " + variable);
        return new CassandraAccess(user, password, tls);
    }

    private Partitioner hashing(String className) {
        for (Partitioner known : Partitioner.values()) if (known.className().equals(className)) return known;
        throw output.usageError("--probe-writes needs Murmur3Partitioner or RandomPartitioner: omit it");
    }
}
