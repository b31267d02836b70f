package dev.grapevine.agent.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ClientConnectionsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final AtomicInteger waiting = new AtomicInteger();

    private ApiServer start(int connectionsPerClient, ApiServer.Timeouts timeouts) throws IOException {
        Route wait = Route.route(Route.Methods.GET, "/wait/<millis>", request -> {
            waiting.incrementAndGet();
            try {
                boolean connected = request.whileConnected(() -> Thread.sleep(Long.parseLong(request.pathParam())));
                return Response.EMPTY.withStatus(connected ? 200 : 202);
            } finally {
                waiting.decrementAndGet();
            }
        });
        return new ApiServer(
                new InetSocketAddress("127.0.0.1", 0),
                null,
                new AuthFilter("", "", Set.of()),
                List.of(wait),
                connectionsPerClient,
                timeouts);
    }

    private static Socket connect(ApiServer server) throws IOException {
        Socket socket = new Socket("127.0.0.1", URI.create(server.address()).getPort());
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        return socket;
    }

    private static Socket send(Socket socket, long millis) throws IOException {
        socket.getOutputStream()
                .write(("GET /wait/" + millis + " HTTP/1.1\r\nHost: localhost\r\n\r\n")
                        .getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static String head(Socket socket) throws IOException {
        StringBuilder head = new StringBuilder();
        for (int next;
                head.indexOf("\r\n\r\n") < 0 && (next = socket.getInputStream().read()) >= 0; )
            head.append((char) next);
        return head.toString();
    }

    @Test
    void clientsBeyondTheLimitGet429UntilOthersHangUp() throws Exception {
        try (ApiServer server = start(50, ApiServer.Timeouts.DEFAULT)) {
            List<Socket> sockets = new ArrayList<>();
            for (int i = 0; i < 50; i++) sockets.add(send(connect(server), 600_000));
            await().atMost(TIMEOUT).until(() -> waiting.get() == 50);
            try (Socket excess = send(connect(server), 0)) {
                assertThat(head(excess)).startsWith("HTTP/1.1 429").contains("Connection: close");
            }

            sockets.getFirst().setSoLinger(true, 0); // one reset among the orderly closes
            for (Socket socket : sockets) socket.close();
            await().atMost(TIMEOUT).until(() -> waiting.get() == 0);
            await().atMost(TIMEOUT).untilAsserted(() -> {
                try (Socket next = send(connect(server), 0)) {
                    assertThat(head(next)).startsWith("HTTP/1.1 200");
                }
            });
        }
    }

    @Test
    void aConnectionIsReusedAfterEachWait() throws Exception {
        try (ApiServer server = start(1, ApiServer.Timeouts.DEFAULT);
                Socket socket = connect(server)) {
            for (int i = 0; i < 200; i++) assertThat(head(send(socket, i % 2))).startsWith("HTTP/1.1 200");
        }
    }

    @Test
    void aWaitOutlastsTheIdleTimeout() throws Exception {
        try (ApiServer server = start(1, new ApiServer.Timeouts(TIMEOUT, Duration.ofSeconds(1)));
                Socket socket = send(connect(server), 2_500)) {
            assertThat(head(socket)).startsWith("HTTP/1.1 200");
        }
    }

    @Test
    void connectionsThatSendNothingCountToo() throws Exception {
        try (ApiServer server = start(1, ApiServer.Timeouts.DEFAULT);
                Socket one = connect(server);
                Socket other = connect(server)) {
            await().atMost(TIMEOUT)
                    .until(() -> one.getInputStream().available()
                                    + other.getInputStream().available()
                            > 0);
            Socket excess = one.getInputStream().available() > 0 ? one : other;
            assertThat(excess.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 429");
        }
    }

    /** Otherwise the client would send its next request on a connection that the server is closing. */
    @Test
    void aResponseThatOvertakesItsRequestsBodyAnnouncesTheClose() throws Exception {
        try (ApiServer server = start(1, ApiServer.Timeouts.DEFAULT);
                Socket socket = connect(server)) {
            socket.getOutputStream()
                    .write("PUT /wait/0 HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(head(socket)).startsWith("HTTP/1.1 405").contains("Connection: close");
        }
    }
}
