package dev.grapevine.inspect.cassandra;

import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.cassandra.CassandraJmx.Report;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.rmi.ConnectIOException;
import java.rmi.NotBoundException;
import java.rmi.registry.LocateRegistry;
import java.rmi.server.RMIClientSocketFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.management.BadAttributeValueExpException;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.rmi.RMIConnector;
import javax.management.remote.rmi.RMIServer;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/** The JMX connection to one Cassandra node. It only reads attributes. Thread-safe. */
final class CassandraJmxClient implements AutoCloseable {
    private static final String STORAGE_SERVICE = "org.apache.cassandra.db:type=StorageService";
    private static final int CONNECT_MILLIS = 3_000;
    private static final int FIRST_SAMPLE_MILLIS = 3_000;
    private static final long LOGIN_RETRY_NANOS = 300_000_000_000L; // a node may log each failure, or lock the account

    /** RMI deserializes whatever the server sends; this admits stubs, lists of strings and the JDK's exceptions. */
    private static final ObjectInputFilter EXPECTED_CLASSES = ObjectInputFilter.Config.createFilter(
            "maxdepth=20;maxarray=100000;maxbytes=10000000;java.lang.*;java.lang.reflect.Proxy;java.util.ArrayList;"
                    + "java.util.Collections$*;java.rmi.**;javax.management.remote.rmi.*;javax.rmi.ssl.*;"
                    + "jdk.proxy*;com.sun.proxy.*");

    private static final ThreadLocal<Boolean> IS_CALLING = ThreadLocal.withInitial(() -> false);

    static {
        // RMI has these settings only for the whole process. Without them it waits for a response forever.
        System.getProperties().putIfAbsent("sun.rmi.transport.tcp.responseTimeout", "15000");
        System.getProperties().putIfAbsent("sun.rmi.transport.tcp.handshakeTimeout", "15000");
        if (ObjectInputFilter.Config.getSerialFilter() == null)
            ObjectInputFilter.Config.setSerialFilter(
                    info -> IS_CALLING.get() ? check(info) : ObjectInputFilter.Status.UNDECIDED);
    }

    /** Connects to the registry with a timeout. A record, because RMI shares connections between equal factories. */
    private record RegistrySockets(boolean tls) implements RMIClientSocketFactory {
        @Override
        public Socket createSocket(String host, int port) throws IOException {
            Socket socket = (tls ? SSLSocketFactory.getDefault() : SocketFactory.getDefault()).createSocket();
            socket.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
            return socket;
        }
    }

    private final InetSocketAddress address;
    private final CassandraAccess access;
    private @Nullable JMXConnector connector;
    private @Nullable Report rejection;
    private long rejectedNanos;
    private @Nullable CassandraRequestCounts counts;

    CassandraJmxClient(InetSocketAddress address, CassandraAccess access) {
        this.address = address;
        this.access = access;
    }

    private static ObjectInputFilter.Status check(ObjectInputFilter.FilterInfo info) {
        ObjectInputFilter.Status status = EXPECTED_CLASSES.checkInput(info);
        Class<?> type = info.serialClass();
        if (status != ObjectInputFilter.Status.UNDECIDED || type == null) return status;
        boolean isJdkException = Exception.class.isAssignableFrom(type)
                && type.getName().startsWith("java")
                && !type.equals(BadAttributeValueExpException.class); // calls toString() on its content
        return isJdkException || type.equals(byte[].class)
                ? ObjectInputFilter.Status.ALLOWED
                : ObjectInputFilter.Status.REJECTED;
    }

    /** Returns the node's view, provided that it has this host ID. An empty ID matches any. */
    synchronized Report read(String hostId) throws InterruptedException {
        if (rejection != null && System.nanoTime() - rejectedNanos < LOGIN_RETRY_NANOS) return rejection;
        String where = address.getHostString() + ":" + address.getPort();
        IS_CALLING.set(true);
        try {
            MBeanServerConnection server = connect().getMBeanServerConnection();
            ObjectName bean = new ObjectName(STORAGE_SERVICE);
            Object actualId = server.getAttribute(bean, "LocalHostId");
            if (!hostId.isEmpty() && !hostId.equals(actualId))
                return Report.failed(
                        where + " leads to another node, with the host ID " + actualId + ". See --jmx-address");
            return new Report(
                    nodes(server.getAttribute(bean, "LiveNodesWithPort")),
                    nodes(server.getAttribute(bean, "UnreachableNodesWithPort")),
                    Boolean.TRUE.equals(server.getAttribute(bean, "NativeTransportRunning")),
                    failures(server),
                    "");
        } catch (RuntimeException e) {
            close();
            Throwable denial = e instanceof SecurityException ? e : e.getCause(); // Cassandra 5.0 wraps it
            if (!(denial instanceof SecurityException)) return Report.failed(where + ": " + e);
            rejectedNanos = System.nanoTime();
            rejection = Report.failed(where + " denies access: " + denial.getMessage() + ". See --jmx-user and "
                    + CassandraJmx.PASSWORD_VARIABLE);
            return rejection;
        } catch (JMException | NotBoundException e) {
            return Report.failed(where + " is not Cassandra 4.0 or later, or is still starting: " + e.getMessage());
        } catch (IOException e) {
            close();
            return Report.failed(where + ": " + diagnosis(e));
        } finally {
            IS_CALLING.remove();
        }
    }

    private List<CassandraProbe.Finding> failures(MBeanServerConnection server)
            throws IOException, JMException, InterruptedException {
        CassandraRequestCounts earlier = counts;
        if (earlier == null) {
            earlier = new CassandraRequestCounts(server);
            if (earlier.hasErrors()) Thread.sleep(FIRST_SAMPLE_MILLIS);
        }
        counts = new CassandraRequestCounts(server);
        List<CassandraProbe.Finding> findings = new ArrayList<>(counts.failuresSince(earlier));
        CassandraWriteQueues queues = () -> busyWriteStages(server);
        findings.addAll(queues.stalls(ClusterHealth.Status.DEGRADED));
        return findings;
    }

    private static Map<String, Long> busyWriteStages(MBeanServerConnection server) throws IOException {
        Map<String, Long> stages = new HashMap<>();
        for (String stage : CassandraWriteQueues.STAGES)
            if (tasks(server, stage, "Active") + tasks(server, stage, "Pending") > 0)
                stages.put(stage, tasks(server, stage, "Completed"));
        return stages;
    }

    private static long tasks(MBeanServerConnection server, String stage, String state) throws IOException {
        String bean = "org.apache.cassandra.metrics:type=ThreadPools,path=request,scope=" + stage + ",name=" + state
                + "Tasks";
        try {
            return server.getAttribute(new ObjectName(bean), "Value") instanceof Number count ? count.longValue() : 0;
        } catch (JMException e) {
            return 0; // a stage is created by its first task
        }
    }

    private static String diagnosis(IOException failure) {
        Throwable cause = failure;
        for (int depth = 0; depth < 10 && cause.getCause() != null; depth++) cause = cause.getCause();
        String message = cause.getMessage() == null ? "the connection was closed" : cause.getMessage();
        if (cause instanceof ConnectException)
            return message
                    + ". By default Cassandra accepts JMX only from its own host (LOCAL_JMX); see --jmx-port and --jmx-address";
        boolean isTcpFailure = cause instanceof SocketTimeoutException || cause instanceof NoRouteToHostException;
        return failure instanceof ConnectIOException && !isTcpFailure
                ? message + ". The TLS settings differ (see --jmx-tls), or this is not a JMX port"
                : message;
    }

    private JMXConnector connect() throws IOException, NotBoundException {
        if (connector != null) return connector;
        // Not through JNDI, which would follow a reference to another server.
        Object stub = LocateRegistry.getRegistry(
                        address.getHostString(), address.getPort(), new RegistrySockets(access.tls()))
                .lookup("jmxrmi");
        if (!(stub instanceof RMIServer server)) throw new NotBoundException("jmxrmi");
        Map<String, Object> environment = new HashMap<>();
        environment.put("jmx.remote.x.client.connection.check.period", 0L); // every poll is a check
        if (access.user() != null)
            environment.put(JMXConnector.CREDENTIALS, new String[] {access.user(), access.password()});
        JMXConnector opened = new RMIConnector(server, environment);
        opened.connect();
        connector = opened;
        return opened;
    }

    private static Set<Address> nodes(@Nullable Object attribute) throws IOException {
        if (!(attribute instanceof List<?> names)) throw new IOException("the response is not a list of nodes");
        Set<Address> nodes = new HashSet<>();
        for (Object name : names) {
            Address node = Address.parse(String.valueOf(name), 0);
            if (node == null) throw new IOException("the response lists '" + name + "', which is not an address");
            nodes.add(node);
        }
        return nodes;
    }

    @Override
    public synchronized void close() {
        IS_CALLING.set(true);
        try {
            if (connector != null) connector.close();
        } catch (IOException e) {
            // the node is gone, and the connection with it
        } finally {
            connector = null;
            counts = null;
            IS_CALLING.remove();
        }
    }
}
