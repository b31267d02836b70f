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
 * Sends figures as lines {@code name:value|type} to a statsd (datagrams of up to 1,400 bytes) or a statsite (one TCP
 * connection, opened again when it breaks), at most every tenth of a second. Up to 4,096 lines wait; more are lost. An
 * unreachable server is logged once, and tried again. Source: armon/go-metrics, statsd.go and statsite.go.
 */
final class StatsSink implements AutoCloseable {
    enum Type {
        GAUGE("g"),
        COUNTER("c"),
        SAMPLE("ms");

        private final String letters;

        Type(String letters) {
            this.letters = letters;
        }
    }

    private static final int MAX_WAITING = 4_096;
    private static final int MAX_PACKET_BYTES = 1_400;
    private static final long FLUSH_NANOS = 100_000_000;
    private static final int CONNECT_MILLIS = 5_000;

    private final String to;
    private final boolean stream;
    private final AgentLog log;
    private final Worker worker = new Worker("stats", MAX_WAITING, () -> {});
    private final StringBuilder packet = new StringBuilder();
    private @Nullable Socket connection;
    private boolean complained;

    private StatsSink(String to, boolean stream, AgentLog log) {
        this.to = to;
        this.stream = stream;
        this.log = log;
    }

    /** Datagrams to a statsd at {@code host:port}. */
    static StatsSink statsd(String to, AgentLog log) {
        return new StatsSink(to, false, log);
    }

    /** A stream to a statsite at {@code host:port}. */
    static StatsSink statsite(String to, AgentLog log) {
        return new StatsSink(to, true, log);
    }

    /** Adds a figure; never blocks. */
    void add(String name, double value, Type type) {
        String line = name.replace(':', '_').replace(' ', '_') + ":" + String.format(Locale.ROOT, "%f", value) + "|"
                + type.letters + "\n";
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
            if (stream) connected().getOutputStream().write(bytes);
            else {
                try (DatagramSocket socket = new DatagramSocket()) {
                    socket.send(new DatagramPacket(bytes, bytes.length, HostPort.parse(to, "")));
                }
            }
            complained = false;
        } catch (IOException | UserError gone) {
            if (!complained) log.error("agent: Error sending metrics to " + to + ": " + gone.getMessage());
            complained = true;
            disconnect();
        }
    }

    private Socket connected() throws IOException, UserError {
        Socket open = connection;
        if (open != null) return open;
        InetSocketAddress at = HostPort.parse(to, "");
        open = new Socket();
        connection = open;
        open.connect(at, CONNECT_MILLIS);
        return open;
    }

    private void disconnect() {
        Socket open = connection;
        connection = null;
        if (open == null) return;
        try {
            open.close();
        } catch (IOException closed) {
            log.debug("agent: " + closed.getMessage());
        }
    }

    @Override
    public void close() {
        worker.stop();
        disconnect();
    }
}
