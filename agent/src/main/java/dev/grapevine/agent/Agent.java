package dev.grapevine.agent;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.api.AgentControl;
import dev.grapevine.agent.api.Routes;
import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Writes;
import dev.grapevine.agent.dns.DnsResolver;
import dev.grapevine.agent.dns.DnsServer;
import dev.grapevine.agent.health.ExternalChecks;
import dev.grapevine.agent.health.LocalServices;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Route;
import dev.grapevine.core.Address;
import dev.grapevine.runtime.CertificateReloader;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.NetAddresses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The daemon of one host: a cluster node, the host's services with their health checks, and the HTTP and DNS servers.
 */
public final class Agent implements AutoCloseable, AgentControl {
    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    private final Grapevine node;
    private final Settings initial;
    private final Supplier<Settings> loader;

    private volatile Consumer<Settings> onReload = settings -> {};
    private final List<AutoCloseable> resources = new ArrayList<>(); // closed in this order
    private final CountDownLatch terminated = new CountDownLatch(1);
    private volatile @Nullable RuntimeException closeFailure;
    private List<Route> routes = List.of();
    private String http = "off";
    private volatile String dns = "off";
    private @Nullable LocalServices services;

    private Agent(Grapevine node, Settings initial, Supplier<Settings> loader) {
        this.node = node;
        this.initial = initial;
        this.loader = loader;
    }

    /**
     * Starts an agent.
     *
     * @param loader returns the current settings for each {@link #reload}
     * @throws IllegalArgumentException if a setting is invalid
     * @throws UncheckedIOException if an address or the data directory cannot be used
     */
    public static Agent start(Settings settings, Supplier<Settings> loader) {
        for (String variable : settings.unknownVariables())
            LOG.warn(
                    "ignoring the variable {}, which sets nothing: 'grapevine agent --print-config' lists the settings",
                    variable);
        InetSocketAddress http = address(settings, "http.address", 8500);
        InetSocketAddress dns = address(settings, "dns.address", 8600);
        String token = settings.getString("http.token");
        if (http != null) AuthFilter.checkProtected(http, token, settings.getBoolean("http.open"));
        AuthFilter.checkReadToken(token, settings.getString("http.read-token"));
        // Checked before the node starts, so that an agent that will exit does not join.
        settings.getDuration("max-stale");
        settings.getDuration("checks.min-deregister-after");
        CertificateReloader tls = http == null
                ? null
                : ApiServer.certificate(settings.getString("http.certificate"), settings.getString("http.private-key"));
        Definitions.load(settings, settings.getBoolean("checks.scripts"));

        Agent agent = new Agent(NodeFactory.start(settings), settings, loader);
        try {
            agent.open(http, tls, dns);
            ExtensionHost.of(agent.node).setAwaitingHandlers(false);
            return agent;
        } catch (IOException e) {
            agent.close();
            throw new UncheckedIOException(e.getMessage(), e);
        } catch (RuntimeException e) {
            agent.close();
            throw e;
        }
    }

    private static @Nullable InetSocketAddress address(Settings settings, String name, int port) {
        String text = settings.getString(name);
        if (text.isEmpty()) return null;
        Address address = Address.parse(text.replaceFirst("^localhost(?=:|$)", "127.0.0.1"), port);
        if (address == null)
            throw new IllegalArgumentException(name + " = " + text + " is not an address like 127.0.0.1:" + port);
        return NetAddresses.socketAddress(address);
    }

    private void open(
            @Nullable InetSocketAddress httpAddress,
            @Nullable CertificateReloader tls,
            @Nullable InetSocketAddress dnsAddress)
            throws IOException {
        Path directory = initial.dataDirectory();
        if (directory != null) Files.createDirectories(directory);
        Catalog catalog = new Catalog(
                node,
                initial.getString("datacenter"),
                initial.getBoolean("keep-health-when-isolated"),
                initial.getDuration("max-stale"),
                new BlockingQueryIndex(directory == null ? null : directory.resolve("index")));
        Duration minDeregisterAfter = initial.getDuration("checks.min-deregister-after");
        LocalServices local =
                new LocalServices(catalog, initial.getBoolean("checks.scripts"), minDeregisterAfter, directory);
        resources.add(local);
        resources.add(new ExternalChecks(catalog, minDeregisterAfter));
        services = local;
        apply(initial);
        if (httpAddress != null) {
            String token = initial.getString("http.token");
            routes = new Routes(
                            catalog,
                            initial.getString("cluster"),
                            local,
                            new Writes(node, directory != null),
                            this,
                            !token.isEmpty(),
                            initial.hasTls() || !initial.isEmpty("key"),
                            initial.getBoolean("http.prefer-zone"))
                    .table();
            AuthFilter auth =
                    new AuthFilter(token, initial.getString("http.read-token"), initial.getList("http.names"));
            int connections = (int) Math.min(initial.getLong("http.max-connections-per-client"), Integer.MAX_VALUE);
            ApiServer api = listen(
                    "http.address = " + initial.getString("http.address"),
                    () -> new ApiServer(httpAddress, tls, auth, routes, connections));
            resources.add(api);
            if (tls != null) node.onHealthCheck(tls);
            http = api.address();
        }
        if (dnsAddress != null) {
            DnsServer server = listen(
                    "dns.address = " + initial.getString("dns.address"),
                    () -> new DnsServer(dnsAddress, new DnsResolver(catalog, initial.dns())));
            resources.add(server);
            dns = Address.of(dnsAddress.getAddress().getAddress(), server.port())
                    .toString();
        }
    }

    @FunctionalInterface
    private interface ServerFactory<T> {
        T open() throws IOException;
    }

    private static <T> T listen(String setting, ServerFactory<T> factory) throws IOException {
        try {
            return factory.open();
        } catch (BindException e) {
            throw new IOException(setting + " cannot be used: " + e.getMessage(), e);
        }
    }

    /** Applies the tags, services and checks of the current configuration. */
    @Override
    public synchronized List<String> reload() {
        Settings settings = loader.get();
        apply(settings);
        onReload.accept(settings);
        List<String> needRestart = settings.changedSince(initial);
        LOG.info(
                "configuration reloaded{}",
                needRestart.isEmpty() ? "" : "; restart the agent to change " + String.join(", ", needRestart));
        return needRestart;
    }

    /** Sets a listener for the settings of each successful {@link #reload}. */
    public void onReload(Consumer<Settings> listener) {
        onReload = listener;
    }

    @Override
    public void checkKeyringAccess() {
        if (!initial.isEmpty("key") && initial.getString("http.token").isEmpty())
            throw new HttpException(403, "keyring operations need a token: set http.token on the agent");
    }

    private synchronized void apply(Settings settings) {
        LocalServices local = Objects.requireNonNull(services);
        Definitions configured = Definitions.load(settings, initial.getBoolean("checks.scripts"));
        node.setTags(settings.getMap("tags")); // the last step that can reject its input
        local.configure(configured.services(), configured.checks());
        configured.warnings().forEach(LOG::warn);
    }

    /** The addresses that an agent listens on; the output of {@code --json}. */
    public record Addresses(String name, String address, String http, String dns) {
        public String summary() {
            return name + " is listening: gossip " + address + ", HTTP " + http + ", DNS " + dns;
        }
    }

    public Addresses addresses() {
        return new Addresses(node.name(), node.address().toString(), http, dns);
    }

    @Override
    public String dnsAddress() {
        return dns.equals("off") ? "" : dns;
    }

    List<Route> routes() {
        return routes;
    }

    Grapevine node() {
        return node;
    }

    /**
     * Blocks until the agent is closed.
     *
     * @throws dev.grapevine.RejectedException if the last changes could not be written; the agent is closed all the same
     */
    public void awaitTermination() throws InterruptedException {
        terminated.await();
        RuntimeException failure = closeFailure;
        if (failure != null) throw failure;
    }

    @Override
    public synchronized void close() {
        for (AutoCloseable resource : resources)
            try {
                resource.close();
            } catch (Exception e) {
                LOG.warn("failed to close {}", resource, e);
            }
        resources.clear();
        try {
            node.close();
        } catch (RuntimeException e) {
            closeFailure = e;
            throw e;
        } finally {
            terminated.countDown();
        }
    }
}
