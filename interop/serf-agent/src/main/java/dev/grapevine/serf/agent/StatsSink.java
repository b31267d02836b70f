package dev.grapevine.serf.agent;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends metrics as {@code name:value|type} lines to statsd (UDP packets of up to 1,400 bytes) or statsite (one TCP
 * connection, reopened on failure), batched over 100 ms. Up to 4,096 lines are queued; the rest are dropped. An
 * unreachable server is logged once and retried. Source: armon/go-metrics, statsd.go and statsite.go.
 */
final class StatsSink implements AutoCloseable {
    enum Type {
        GAUGE("g"),
        COUNTER("c"),
        SAMPLE("ms");

        private final String suffix;

        Type(String suffix) {
            this.suffix = suffix;
        }
    }

    private static final int MAX_QUEUED = 4_096;
    private static final int MAX_PACKET_BYTES = 1_400;
    private static final long FLUSH_NANOS = 100_000_000;
    private static final int CONNECT_MILLIS = 5_000;

    private final String address;
    private final boolean tcp;
    private final AgentLog log;
    private final Worker worker = new Worker("stats", MAX_QUEUED, () -> {});
    private final StringBuilder packet = new StringBuilder();
    private @Nullable Socket connection;
    private boolean errorLogged;

    private StatsSink(String address, boolean tcp, AgentLog log) {
        this.address = address;
        this.tcp = tcp;
        this.log = log;
    }

    /** Creates a UDP sink for the statsd at {@code host:port}. */
    static StatsSink statsd(String address, AgentLog log) {
        return new StatsSink(address, false, log);
    }

    /** Creates a TCP sink for the statsite at {@code host:port}. */
    static StatsSink statsite(String address, AgentLog log) {
        return new StatsSink(address, true, log);
    }

    /** Queues a metric without blocking. */
    void add(String name, double value, Type type) {
        String line = name.replace(':', '_').replace(' ', '_') + ":" + String.format(Locale.ROOT, "%f", value) + "|"
                + type.suffix + "\n";
        worker.execute(() -> write(line));
    }

    private void write(String line) {
        if (packet.length() + line.length() > MAX_PACKET_BYTES) flush();
        packet.append(line);
        if (worker.getQueue().isEmpty()) LockSupport.parkNanos(FLUSH_NANOS);
        if (worker.getQueue().isEmpty()) flush();
    }

    private void flush() {
        byte[] bytes = packet.toString().getBytes(StandardCharsets.UTF_8);
        packet.setLength(0);
        try {
            if (tcp) connected().getOutputStream().write(bytes);
            else {
                try (DatagramSocket socket = new DatagramSocket()) {
                    socket.send(new DatagramPacket(bytes, bytes.length, HostPort.parse(address, "")));
                }
            }
            errorLogged = false;
        } catch (IOException | UserError e) {
            if (!errorLogged) log.error("agent: Error sending metrics to " + address + ": " + e.getMessage());
            errorLogged = true;
            disconnect();
        }
    }

    private Socket connected() throws IOException, UserError {
        Socket socket = connection;
        if (socket != null) return socket;
        InetSocketAddress resolved = HostPort.parse(address, "");
        socket = new Socket();
        connection = socket;
        socket.connect(resolved, CONNECT_MILLIS);
        return socket;
    }

    private void disconnect() {
        Socket socket = connection;
        connection = null;
        if (socket == null) return;
        try {
            socket.close();
        } catch (IOException e) {
            log.debug("agent: " + e.getMessage());
        }
    }

    @Override
    public void close() {
        worker.stop();
        disconnect();
    }
}
