package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;

/** Times the requests of one user, who is logged in or passes no security filter. It uses plain sockets, since the JDK's client takes longer than the server. */
final class PortalClient implements AutoCloseable {
    /** What a request does. The first sends no cookie, and so shows the time that no store can save. */
    enum Kind {
        NO_SESSION,
        READ,
        WRITE
    }

    private record Connection(Socket socket, BufferedReader in) {}

    private final List<Connection> connections = new ArrayList<>();
    private final String path;
    private String cookie = "";
    private int requests;
    private int written;

    PortalClient(List<SpringProcess> instances, boolean isLoggedIn) throws IOException {
        path = isLoggedIn ? "/do" : "/plain";
        for (SpringProcess instance : instances) {
            Socket socket = new Socket("127.0.0.1", instance.awaitReady().port());
            socket.setTcpNoDelay(true);
            connections.add(new Connection(
                    socket,
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))));
        }
        send(
                "set:count:0",
                "Authorization: Basic "
                        + Base64.getEncoder().encodeToString("ann:secret".getBytes(StandardCharsets.US_ASCII)));
    }

    double medianMicros(Kind kind, Duration time) throws IOException {
        List<Long> nanos = new ArrayList<>();
        for (long start = System.nanoTime(), end = start + time.toNanos(); start < end; start = System.nanoTime()) {
            String expected = kind == Kind.NO_SESSION ? "ended" : Integer.toString(written);
            String body = send(
                    kind == Kind.WRITE ? "get:count,set:count:" + ++written : "get:count",
                    kind == Kind.NO_SESSION ? "Accept: */*" : cookie);
            nanos.add(System.nanoTime() - start);
            assertThat(body).as("what the last request wrote").isEqualTo(expected);
        }
        Collections.sort(nanos);
        return nanos.get(nanos.size() / 2) / 1e3;
    }

    private String send(String steps, String header) throws IOException {
        Connection connection = connections.get(requests++ % connections.size());
        String request = "GET " + path + "?steps=" + steps + " HTTP/1.1\r\nHost: portal\r\n" + header + "\r\n\r\n";
        connection.socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        int length = 0;
        for (String line; !(line = connection.in.readLine()).isEmpty(); ) {
            if (line.startsWith("Content-Length: ")) length = Integer.parseInt(line.substring(16));
            if (line.startsWith("Set-Cookie: ")) cookie = line.substring(4, line.indexOf(';'));
        }
        StringBuilder body = new StringBuilder();
        while (body.length() < length) body.append((char) connection.in.read());
        return body.toString();
    }

    @Override
    public void close() throws IOException {
        for (Connection connection : connections) connection.socket.close();
    }
}
