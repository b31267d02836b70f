package dev.grapevine.agent.http;

import dev.grapevine.GrapevineException;
import dev.grapevine.core.Address;
import dev.grapevine.runtime.BoundedRead;
import dev.grapevine.runtime.CertificateReloader;
import dev.grapevine.tls.PemTlsProvider;
import io.javalin.Javalin;
import io.javalin.compression.CompressionStrategy;
import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server of an agent or an inspector: Javalin on Jetty. Each request runs on its own virtual thread, since
 * blocking queries and event streams stay open for minutes.
 */
public final class ApiServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);
    private static final int ACCEPT_BACKLOG = 1_000;
    private static final int MAX_CONNECTIONS = 10_000;
    private static final int MAX_IO_THREADS = 200;
    private static final int MAX_HEADER_BYTES = 32 * 1024;

    /**
     * The time limits of a connection.
     *
     * @param request for receiving a whole request, against slowloris attacks
     * @param idle between requests
     */
    record Timeouts(Duration request, Duration idle) {
        /** Services send TTL updates every 10 to 30 s, and one is lost if its connection is closed just then. */
        static final Timeouts DEFAULT = new Timeouts(Duration.ofMinutes(1), Duration.ofMinutes(5));
    }

    private final ExecutorService requestThreads = Executors.newVirtualThreadPerTaskExecutor();
    private final SslContextFactory.Server ssl = new SslContextFactory.Server();
    private final Timeouts timeouts;
    private final int connectionsPerClient;
    private final Javalin javalin;
    private final String address;
    private final @Nullable CertificateReloader certificate;

    /**
     * Binds the address and starts serving.
     *
     * @param tls null for plain HTTP
     * @param connectionsPerClient beyond which an address gets 429; 0 for no limit
     * @throws java.net.BindException if the address is in use
     */
    public ApiServer(
            InetSocketAddress address,
            @Nullable CertificateReloader tls,
            AuthFilter auth,
            List<Route> routes,
            int connectionsPerClient)
            throws IOException {
        this(address, tls, auth, routes, connectionsPerClient, Timeouts.DEFAULT);
    }

    ApiServer(
            InetSocketAddress address,
            @Nullable CertificateReloader tls,
            AuthFilter auth,
            List<Route> routes,
            int connectionsPerClient,
            Timeouts timeouts)
            throws IOException {
        this.timeouts = timeouts;
        this.connectionsPerClient = connectionsPerClient;
        ServerSocketChannel channel = ServerSocketChannel.open();
        try {
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address, ACCEPT_BACKLOG);
            InetSocketAddress bound = (InetSocketAddress) channel.getLocalAddress();
            this.address = (tls == null ? "http://" : "https://")
                    + Address.of(bound.getAddress().getAddress(), bound.getPort());
            this.javalin = Javalin.start(config -> {
                configureServer(config, channel, tls);
                configureRoutes(config, auth, routes);
            });
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
        certificate = tls;
        if (tls != null) tls.watch(() -> true, this::serve);
    }

    /**
     * Reads a PEM certificate chain and its private key.
     *
     * @return null if neither is set
     * @throws IllegalArgumentException if the files cannot be used
     */
    public static @Nullable CertificateReloader certificate(String chain, String key) {
        if (chain.isEmpty() && key.isEmpty()) return null;
        try {
            checkResponsive(Path.of(chain));
            checkResponsive(Path.of(key));
            // No client is asked for a certificate, so any CA will do.
            PemTlsProvider files = new PemTlsProvider(Path.of(chain), Path.of(chain), Path.of(key));
            return new CertificateReloader("https", "http.certificate", files, any -> null); // only clients can tell
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IllegalArgumentException("http.certificate and http.private-key: " + e.getMessage(), e);
        }
    }

    /** Fails if reading a file would hang. Parsing it has no time limit, since that is slow in a JVM that is starting. */
    private static void checkResponsive(Path file) {
        new BoundedRead<>("the file " + file, false, () -> {
                    if (!Files.isRegularFile(file) || !Files.isReadable(file))
                        throw new IOException(file + " is not a readable file");
                    return Files.readAllBytes(file);
                })
                .get();
    }

    private void serve(CertificateReloader.Renewal renewal) {
        try {
            ssl.reload(factory -> factory.setSslContext(renewal.context()));
        } catch (Exception e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    private void configureServer(JavalinConfig config, ServerSocketChannel channel, @Nullable CertificateReloader tls) {
        config.startup.showJavalinBanner = false;
        config.startup.showOldJavalinVersionWarning = false;
        config.startup.startupWatcherEnabled = false;
        config.http.compressionStrategy = CompressionStrategy.NONE;
        // These threads only accept and select. Jetty's default queue and reserved threads would start JMX as a side
        // effect.
        QueuedThreadPool threads = new QueuedThreadPool(MAX_IO_THREADS, 2, new LinkedBlockingQueue<>());
        threads.setName("http");
        threads.setReservedThreads(0);
        threads.setVirtualThreadsExecutor(requestThreads);
        config.jetty.threadPool = threads;
        config.jetty.addConnector((server, http) -> connector(server, http, channel, tls));
        // Keys and ids may contain "//", "%2F" and dot segments. This is safe because no path names a file.
        config.jetty.modifyHttpConfiguration(http -> http.setUriCompliance(UriCompliance.UNSAFE));
        config.jetty.modifyServletContextHandler(
                handler -> handler.getServletHandler().setDecodeAmbiguousURIs(true));
    }

    private ServerConnector connector(
            Server server, HttpConfiguration http, ServerSocketChannel channel, @Nullable CertificateReloader tls) {
        http.setRequestHeaderSize(MAX_HEADER_BYTES);
        http.addCustomizer(new IgnoreMethodOverride());
        HttpConnectionFactory factory = new HttpConnectionFactory(http);
        ServerConnector connector;
        if (tls == null) connector = new ServerConnector(server, factory);
        else {
            ssl.setSslContext(tls.current().context());
            // Clients usually connect by IP address, which Jetty's SNI host check would reject.
            http.addCustomizer(new SecureRequestCustomizer(false));
            connector = new ServerConnector(server, ssl, factory);
        }
        connector.setIdleTimeout(timeouts.idle().toMillis());
        if (connectionsPerClient > 0) connector.addEventListener(new ConnectionLimit(connectionsPerClient));
        server.addBean(new NetworkConnectionLimit(MAX_CONNECTIONS, connector));
        server.addBean(new RequestTimeout(connector, timeouts.request()));
        try {
            connector.open(channel);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return connector;
    }

    private static void configureRoutes(JavalinConfig config, AuthFilter auth, List<Route> routes) {
        config.router.ignoreTrailingSlashes = false;
        config.routes.before(auth::check);
        Route.addAll(List.copyOf(routes), config);
        config.routes.exception(
                Exception.class,
                (failure, context) -> toResponse(failure, context).writeTo(context));
    }

    private static Response toResponse(Exception failure, Context context) {
        if (failure instanceof HttpException error) return Response.text(error.status, error.getMessage() + "\n");
        if (failure instanceof InterruptedException) return Response.text(503, "shutting down\n");
        boolean isWrapped = failure instanceof ExecutionException || failure instanceof CompletionException;
        if ((isWrapped ? failure.getCause() : failure) instanceof GrapevineException error)
            return Response.text(HttpException.statusOf(error), error.getMessage() + "\n");
        LOG.warn("{} {} failed", context.method(), context.path(), failure);
        return Response.text(500, failure + "\n");
    }

    /** Returns the base URL, such as {@code http://127.0.0.1:8500}. */
    public String address() {
        return address;
    }

    @Override
    public void close() {
        if (certificate != null) certificate.close();
        javalin.stop();
        requestThreads.shutdownNow();
    }
}
