package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.Output;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.cassandra.CassandraAccess;
import dev.grapevine.inspect.cassandra.CassandraJmx;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --jmx} options of {@code inspect cassandra}. */
final class CassandraJmxOptions {
    private static final int PORT = 7199;

    @Option(
            names = "--jmx",
            description =
                    "Read each node's real view over JMX, as nodetool status does, and its count of failed requests. Without it, the views are inferred. The other --jmx options imply it.")
    private boolean enabled;

    @Option(names = "--jmx-port", paramLabel = "PORT", description = "The nodes' JMX port (default: 7199).")
    private @Nullable Integer port;

    @Option(
            names = "--jmx-address",
            paramLabel = "NODE=HOST[:PORT]",
            description = "The JMX address of one node, if it differs. Repeatable.")
    private List<String> addresses = new ArrayList<>();

    @Option(
            names = "--jmx-user",
            paramLabel = "NAME",
            description = "The JMX user; the password is in the variable " + CassandraJmx.PASSWORD_VARIABLE + ".")
    private @Nullable String user;

    @Option(
            names = "--jmx-tls",
            description = "Use TLS for the JMX registry, as nodetool --ssl does, with the JVM's key and trust stores.")
    private boolean tls;

    /** Returns a reader, or null if none of these options was given. */
    @Nullable
    CassandraJmx open(Output output, int storagePort) {
        if (!enabled && port == null && addresses.isEmpty() && user == null && !tls) return null;
        int jmxPort = port == null ? PORT : port;
        output.checkRange("--jmx-port", jmxPort, 1, 65_535);
        CassandraAccess access =
                InspectCassandraCommand.access(output, "--jmx-user", user, CassandraJmx.PASSWORD_VARIABLE, tls);
        Map<Address, InetSocketAddress> byNode = new HashMap<>();
        for (String mapping : addresses) {
            String[] parts = mapping.split("=", 2);
            if (parts.length < 2)
                throw output.usageError("--jmx-address '" + mapping
                        + "' must name a node and its JMX address, such as 127.0.0.2=127.0.0.1:7200");
            byNode.put(output.nodeAddress(parts[0], storagePort), output.address(parts[1], jmxPort));
        }
        return new CassandraJmx(jmxPort, byNode, access);
    }
}
