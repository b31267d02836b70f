package dev.grapevine.redis.node;

import dev.grapevine.core.Address;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Sends {@code CLUSTER FORGET} to the servers' client ports, since the bus has no message for leaving. */
final class Departure {
    private static final int TIMEOUT_MILLIS = 3_000;
    private static final int MAX_REPLY_BYTES = 512; // the rest of a longer error is not read

    private final List<String> credentials;
    private final @Nullable SSLContext tls;

    /**
     * Sets how to log in.
     *
     * @param credentials the arguments of {@code AUTH}; empty if the servers need none
     */
    Departure(List<String> credentials, @Nullable SSLContext tls) {
        this.credentials = credentials;
        this.tls = tls;
    }

    /** Asks the servers in parallel to forget a node, and returns the reason for each failure by server. */
    Map<String, String> forget(Collection<Address> servers, String id) {
        Map<String, String> failures = new ConcurrentSkipListMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Address server : servers)
                threads.execute(() -> {
                    try {
                        forget(server, id);
                    } catch (IOException e) {
                        failures.put(server.toString(), String.valueOf(e.getMessage()));
                    }
                });
        }
        return failures;
    }

    private void forget(Address server, String id) throws IOException {
        try (Socket socket = tls == null ? new Socket() : tls.getSocketFactory().createSocket()) {
            socket.connect(new InetSocketAddress(InetAddress.getByAddress(server.ip()), server.port()), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            // The reply to AUTH is not repeated: a server that lacks the command quotes its arguments.
            if (!credentials.isEmpty() && !call(socket, "AUTH", credentials).equals("+OK"))
                throw new IOException("it rejects the credentials");
            String reply = call(socket, "CLUSTER", List.of("FORGET", id));
            if (!reply.equals("+OK") && !reply.contains("Unknown node")) throw new IOException(reply);
        }
    }

    /** Sends a command in RESP and returns the first line of the reply. */
    private static String call(Socket socket, String command, List<String> arguments) throws IOException {
        StringBuilder request = new StringBuilder("*" + (1 + arguments.size()) + "\r\n");
        Stream.concat(Stream.of(command), arguments.stream())
                .forEach(word ->
                        request.append("$" + word.getBytes(StandardCharsets.UTF_8).length + "\r\n" + word + "\r\n"));
        socket.getOutputStream().write(request.toString().getBytes(StandardCharsets.UTF_8));
        InputStream in = socket.getInputStream();
        StringBuilder line = new StringBuilder();
        for (int next; line.length() < MAX_REPLY_BYTES && (next = in.read()) != '\n'; ) {
            if (next < 0) throw new EOFException("it closed the connection");
            if (!Character.isISOControl(next)) line.append((char) next);
        }
        return line.toString();
    }
}
