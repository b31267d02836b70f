package dev.grapevine.agent.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP port of an agent or a tap: the JDK's server, with a thread for each request, since many are held for minutes. */
public final class ApiServer implements AutoCloseable {
    /** Answers requests; returns null for those of others. */
    @FunctionalInterface
    public interface Part {
        @Nullable
        Response answer(Request request) throws Exception;
    }

    /** The page loads nothing from elsewhere, and no other page shows it in a frame of its own. */
    private static final String PAGES =
            "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src data:; frame-ancestors 'none'";

    private static final int MOST_WAITING = 1_000; // connections that come at the same moment; others wait for a second

    private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);

    static {
        // Answers have a head and a body: without this the body may wait 40 ms for a confirmation.
        setUnlessGiven("sun.net.httpserver.nodelay", "true");
        // A client that never ends its request, or comes again and again, does not keep others out for ever.
        setUnlessGiven("sun.net.httpserver.maxReqTime", "60"); // seconds
        setUnlessGiven("jdk.httpserver.maxConnections", "10000");
        setUnlessGiven("sun.net.httpserver.maxReqHeaderSize", "32768"); // bytes, which strangers could send on each
        // Services report their health every 10 or 30 seconds. A connection that is closed just then loses a report.
        setUnlessGiven("sun.net.httpserver.idleInterval", "300"); // seconds
        setUnlessGiven("sun.net.httpserver.maxIdleConnections", "10000");
    }

    private static void setUnlessGiven(String property, String value) {
        if (System.getProperty(property) == null) System.setProperty(property, value);
    }

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final AuthFilter gate;
    private final EventStream events;
    private final Part[] parts;

    /** @param tls null for HTTP without TLS */
    public ApiServer(
            InetSocketAddress address, @Nullable SSLContext tls, AuthFilter gate, EventStream events, Part... parts)
            throws IOException {
        this.gate = gate;
        this.events = events;
        this.parts = parts;
        if (tls == null) server = HttpServer.create(address, MOST_WAITING);
        else {
            HttpsServer secure = HttpsServer.create(address, MOST_WAITING);
            secure.setHttpsConfigurator(new HttpsConfigurator(tls));
            server = secure;
        }
        server.setExecutor(threads);
        server.createContext("/", this::handle);
        server.start();
    }

    /** As clients write it. */
    public String address() {
        InetSocketAddress bound = server.getAddress();
        return (server instanceof HttpsServer ? "https://" : "http://")
                + Address.of(bound.getAddress().getAddress(), bound.getPort());
    }

    private void handle(HttpExchange exchange) {
        try (exchange) {
            Response answer;
            try {
                gate.check(exchange);
                Request request = new Request(exchange);
                if (request.method.equals("GET") && request.path.equals(EventStream.PATH)) {
                    follow(exchange);
                    return;
                }
                answer = answer(request);
            } catch (HttpException refusal) {
                answer = Response.text(refusal.status, refusal.getMessage() + "\n");
            } catch (InterruptedException stop) {
                Thread.currentThread().interrupt();
                answer = Response.text(503, "this program stops\n");
            } catch (Exception fault) {
                LOG.warn("{} {} failed", exchange.getRequestMethod(), exchange.getRequestURI(), fault);
                answer = Response.text(500, fault + "\n");
            }
            send(exchange, answer);
        } catch (IOException gone) {
            LOG.debug("a client went away: {}", gone.toString());
        }
    }

    private void follow(HttpExchange exchange) {
        try {
            events.stream(exchange);
        } catch (IOException gone) {
            LOG.debug("a client no longer follows the events: {}", gone.toString());
        }
    }

    private Response answer(Request request) throws Exception {
        for (Part part : parts) {
            Response answer = part.answer(request);
            if (answer != null) return answer;
        }
        return Response.text(404, "there is no " + request.method + " /" + request.rest(0) + "\n");
    }

    private static void send(HttpExchange exchange, Response answer) throws IOException {
        exchange.getResponseHeaders().set("Content-Type", answer.type());
        answer.headers().forEach(exchange.getResponseHeaders()::set);
        exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
        if (answer.type().startsWith("text/html")) exchange.getResponseHeaders().set("Content-Security-Policy", PAGES);
        boolean head = exchange.getRequestMethod().equals("HEAD");
        boolean empty = head || answer.body().length == 0;
        exchange.sendResponseHeaders(answer.status(), empty ? -1 : answer.body().length);
        if (!empty) exchange.getResponseBody().write(answer.body());
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
