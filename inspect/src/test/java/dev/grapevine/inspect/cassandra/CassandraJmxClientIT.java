package dev.grapevine.inspect.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.inspect.cassandra.CassandraJmx.Report;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.rmi.registry.LocateRegistry;
import java.rmi.registry.Registry;
import java.rmi.server.UnicastRemoteObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.atomic.AtomicInteger;
import javax.management.MBeanServer;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;
import javax.management.StandardMBean;
import javax.management.remote.JMXAuthenticator;
import javax.management.remote.JMXConnectorServer;
import javax.management.remote.JMXServiceURL;
import javax.management.remote.rmi.RMIConnectorServer;
import javax.management.remote.rmi.RMIJRMPServerImpl;
import javax.security.auth.Subject;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests against the JDK's JMX server, which Cassandra uses too. */
@Timeout(60)
class CassandraJmxClientIT {
    private final AtomicInteger logins = new AtomicInteger();
    private volatile List<String> live = new ArrayList<>(List.of("10.0.0.1:7000", "[0:0:0:0:0:0:0:1]:7000"));
    private int port;
    private Registry registry;
    private JMXConnectorServer server;

    /** The attributes that the client reads. */
    public interface StorageService {
        String getLocalHostId();

        boolean isNativeTransportRunning();

        List<String> getLiveNodesWithPort();

        List<String> getUnreachableNodesWithPort();
    }

    private final class Node implements StorageService {
        @Override
        public boolean isNativeTransportRunning() {
            return true;
        }

        @Override
        public String getLocalHostId() {
            return "id";
        }

        @Override
        public List<String> getLiveNodesWithPort() {
            return live;
        }

        @Override
        public List<String> getUnreachableNodesWithPort() {
            return new ArrayList<>(List.of("10.0.0.2:7000"));
        }
    }

    @BeforeEach
    void start() throws Exception {
        MBeanServer beans = MBeanServerFactory.newMBeanServer();
        beans.registerMBean(
                new StandardMBean(new Node(), StorageService.class),
                new ObjectName("org.apache.cassandra.db:type=StorageService"));
        JMXAuthenticator authenticator = credentials -> {
            logins.incrementAndGet();
            if (!Arrays.equals((String[]) credentials, new String[] {"user", "right"}))
                throw new IllegalStateException(
                        new SecurityException("Authentication failed")); // wrapped, as in Cassandra
            return new Subject();
        };
        Map<String, Object> environment = Map.of(JMXConnectorServer.AUTHENTICATOR, authenticator);
        RMIJRMPServerImpl remote = new RMIJRMPServerImpl(0, null, null, environment);
        server = new RMIConnectorServer(new JMXServiceURL("rmi", null, 0), environment, remote, beans);
        server.start();
        ServerSocket listener = new ServerSocket(0);
        port = listener.getLocalPort();
        registry = LocateRegistry.createRegistry(port, null, ignored -> listener);
        registry.bind("jmxrmi", remote.toStub());
    }

    @AfterEach
    void stop() throws IOException {
        server.stop();
        UnicastRemoteObject.unexportObject(registry, true);
    }

    private CassandraJmxClient client(String password) {
        return new CassandraJmxClient(
                new InetSocketAddress("127.0.0.1", port), new CassandraAccess("user", password, false));
    }

    @Test
    void readsTheViewOfTheRightNodeOnOneConnection() throws Exception {
        try (CassandraJmxClient client = client("right")) {
            assertThat(client.read("id"))
                    .isEqualTo(new Report(
                            Set.of(Address.parse("10.0.0.1", 7000), Address.parse("::1", 7000)),
                            Set.of(Address.parse("10.0.0.2", 7000)),
                            true,
                            List.of(),
                            ""));
            assertThat(client.read("other").error()).contains("leads to another node", "--jmx-address");
        }
        assertThat(logins).hasValue(1);
        assertThat(server.getConnectionIds()).isEmpty();
    }

    @Test
    void aRejectedPasswordIsNeitherPrintedNorRepeated() throws Exception {
        try (CassandraJmxClient client = client("wrong")) {
            for (int i = 0; i < 3; i++)
                assertThat(client.read("id").error()).contains("denies access").doesNotContain("wrong");
        }
        assertThat(logins).hasValue(1);
    }

    @Test
    @SuppressWarnings("JdkObsolete") // any harmless class that Cassandra does not send
    void anUnexpectedClassIsNotDeserialized() throws Exception {
        live = new Vector<>(live);
        try (CassandraJmxClient client = client("right")) {
            assertThat(client.read("id").error()).contains("REJECTED");
        }
    }

    @Test
    void aClosedPortIsExplained() throws Exception {
        try (ServerSocket closed = new ServerSocket(0)) {
            port = closed.getLocalPort();
        }
        try (CassandraJmxClient client = client("right")) {
            assertThat(client.read("id").error())
                    .contains("refused", "LOCAL_JMX")
                    .doesNotContain("\n");
        }
    }
}
