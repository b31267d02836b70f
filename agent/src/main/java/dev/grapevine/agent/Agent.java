package dev.grapevine.agent;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.api.Routes;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.dns.DnsResolver;
import dev.grapevine.agent.dns.DnsServer;
import dev.grapevine.agent.health.LocalServices;
import dev.grapevine.agent.health.Registration;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.ReloadingKeyStore;
import dev.grapevine.agent.http.Route;
import dev.grapevine.core.Address;
import dev.grapevine.runtime.HostName;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The daemon of one host: a cluster node, the host's services with their health checks, and the HTTP and DNS servers.
 */
public final class Agent implements AutoCloseable {
    private final Grapevine node;
    private final List<AutoCloseable> resources = new ArrayList<>(); // closed in this order
    private final CountDownLatch terminated = new CountDownLatch(1);
    private String http = "off";
    private String dns = "off";
    private int dnsPort;
    private @Nullable LocalServices services;
    private List<String> configuredServiceIds = List.of(); // ids of the services in the configuration file

    private Agent(Grapevine node) {
        this.node = node;
    }

    /**
     * Starts an agent.
     *
     * @throws IllegalArgumentException if a setting is invalid
     * @throws UncheckedIOException if an address or the data directory cannot be used
     */
    public static Agent start(Settings settings) {
        InetSocketAddress http = address(settings, "http.address", 8500);
        InetSocketAddress dns = address(settings, "dns.address", 8600);
        String token = settings.getString("http.token");
        if (http != null) AuthFilter.checkProtected(http, token, settings.getBoolean("http.open"));
        // Checked before the node starts, so that an agent that will exit does not join.
        Duration maxStale = settings.getDuration("max-stale");
        validatedServices(settings, settings.getBoolean("checks.scripts"));
        Agent agent = new Agent(startNode(settings));
        try {
            agent.open(settings, http, dns, token.isEmpty() ? null : token, maxStale);
            return agent;
        } catch (IOException e) {
            agent.close();
            throw new UncheckedIOException(e.getMessage(), e);
        } catch (RuntimeException e) {
            agent.close();
            throw e;
        }
    }

    private static Grapevine startNode(Settings settings) {
        try {
            return builder(settings).start();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(withSettingNames(e.getMessage()), e);
        } catch (UncheckedIOException e) {
            IOException cause = Objects.requireNonNull(e.getCause());
            throw new UncheckedIOException(withSettingNames(cause.getMessage()), cause);
        }
    }

    /** The library's errors name builder methods; an operator needs the names of the agent's settings. */
    private static String withSettingNames(@Nullable String message) {
        return String.valueOf(message)
                .replace("an encryptionKey", "a key")
                .replace("encryptionKey", "key")
                .replace("encryptionMode", "encryption-mode")
                .replace("maxPacketBytes", "max-packet-bytes")
                .replace("allowPlaintext", "allow-plaintext")
                .replace("dataDirectory", "data-directory");
    }

    private static Grapevine.Builder builder(Settings settings) {
        String name = settings.getString("name");
        Grapevine.Builder builder = Grapevine.builder(name.isEmpty() ? hostName() : name)
                .cluster(settings.getString("cluster"))
                .bind(settings.getString("bind"))
                .transport(settings.getEnum("transport", TransportMode.class))
                .maxPacketBytes(Math.clamp(settings.getLong("max-packet-bytes"), 0, Integer.MAX_VALUE))
                .encryptionMode(settings.getEnum("encryption-mode", EncryptionMode.class))
                .seeds(settings.getList("join").toArray(String[]::new))
                .tags(settings.tags());
        if (!settings.getString("advertise").isEmpty()) builder.advertise(settings.getString("advertise"));
        if (!settings.getString("key").isEmpty()) builder.encryptionKey(settings.getString("key"));
        if (settings.getBoolean("allow-plaintext")) builder.allowPlaintext();
        if (!settings.getString("data-directory").isEmpty())
            builder.dataDirectory(Path.of(settings.getString("data-directory")));
        return builder;
    }

    private static String hostName() {
        return HostName.find()
                .orElseThrow(() -> new IllegalArgumentException("cannot determine the host name: set --name"));
    }

    private static @Nullable InetSocketAddress address(Settings settings, String name, int port) {
        String text = settings.getString(name);
        if (text.isEmpty()) return null;
        Address address = Address.parse(text.replaceFirst("^localhost(?=:|$)", "127.0.0.1"), port);
        if (address == null)
            throw new IllegalArgumentException(name + " = " + text + " is not an address like 127.0.0.1:" + port);
        try {
            return new InetSocketAddress(InetAddress.getByAddress(address.ip()), address.port());
        } catch (UnknownHostException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void open(
            Settings settings,
            @Nullable InetSocketAddress httpAddress,
            @Nullable InetSocketAddress dnsAddress,
            @Nullable String token,
            Duration maxStale)
            throws IOException {
        String directory = settings.getString("data-directory");
        if (!directory.isEmpty()) Files.createDirectories(Path.of(directory));
        Catalog catalog = new Catalog(
                node, settings.getString("datacenter"), settings.getBoolean("keep-health-when-isolated"), maxStale);
        LocalServices local = new LocalServices(
                node.services(),
                settings.getBoolean("checks.scripts"),
                directory.isEmpty() ? null : Path.of(directory));
        resources.add(local);
        services = local;
        reload(settings);
        local.removeStale(node.name());
        if (httpAddress != null) {
            Set<String> names = new HashSet<>(AuthFilter.localHostNames());
            names.addAll(settings.getList("http.names"));
            List<Route> routes = new Routes(catalog, local, token != null).table();
            SSLContext tls = tls(settings);
            ApiServer api = listen(
                    "http.address = " + settings.getString("http.address"),
                    () -> new ApiServer(httpAddress, tls, new AuthFilter(token, names), routes));
            resources.add(api);
            http = api.address();
        }
        if (dnsAddress != null) {
            DnsServer server = listen(
                    "dns.address = " + settings.getString("dns.address"),
                    () -> new DnsServer(dnsAddress, new DnsResolver(catalog, settings.getLong("dns.ttl"))));
            resources.add(server);
            dnsPort = server.port();
            dns = Address.of(dnsAddress.getAddress().getAddress(), dnsPort).toString();
        }
    }

    private static @Nullable SSLContext tls(Settings settings) {
        String certificate = settings.getString("http.certificate");
        String key = settings.getString("http.private-key");
        if (certificate.isEmpty() && key.isEmpty()) return null;
        return ReloadingKeyStore.context(Path.of(certificate), Path.of(key));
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

    /**
     * Applies the tags and services of new settings. All other settings need a restart.
     *
     * @throws IllegalArgumentException if a service or tag is invalid, in which case nothing changes
     */
    public synchronized void reload(Settings settings) {
        LocalServices local = Objects.requireNonNull(services);
        List<Registration> configured = validatedServices(settings, local.allowsScripts());
        List<String> ids = configured.stream().map(Registration::serviceId).toList();
        try {
            node.setTags(settings.tags()); // the last step that can reject its input
            for (String previousId : configuredServiceIds) if (!ids.contains(previousId)) local.deregister(previousId);
            configuredServiceIds = ids;
            for (Registration registration : configured) local.register(registration, false);
        } catch (HttpException e) {
            throw new IllegalArgumentException("services: " + e.getMessage(), e);
        }
    }

    private static List<Registration> validatedServices(Settings settings, boolean allowScripts) {
        try {
            List<Registration> configured = settings.services();
            List<String> ids = configured.stream().map(Registration::serviceId).toList();
            if (ids.stream().distinct().count() < ids.size())
                throw new HttpException(400, "duplicate ID (it defaults to the Name): " + ids);
            for (Registration registration : configured) LocalServices.validate(registration, allowScripts);
            return configured;
        } catch (HttpException e) {
            throw new IllegalArgumentException("services: " + e.getMessage(), e);
        }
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

    Grapevine node() {
        return node;
    }

    String httpAddress() {
        return http;
    }

    int dnsPort() {
        return dnsPort;
    }

    /** Blocks until the agent is closed. */
    public void awaitTermination() throws InterruptedException {
        terminated.await();
    }

    @Override
    public synchronized void close() {
        for (AutoCloseable resource : resources)
            try {
                resource.close();
            } catch (Exception e) {
                LoggerFactory.getLogger(Agent.class).warn("failed to close {}", resource, e);
            }
        resources.clear();
        node.close();
        terminated.countDown();
    }
}
