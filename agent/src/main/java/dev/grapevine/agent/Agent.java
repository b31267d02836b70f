package dev.grapevine.agent;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.ReloadingKeyStore;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** A member for everything on its host: a node, the services of the host, and the ports by which programs ask. */
public final class Agent implements AutoCloseable {
    private final Grapevine node;
    private final List<AutoCloseable> parts = new ArrayList<>(); // closed in this order
    private final CountDownLatch ended = new CountDownLatch(1);
    private String http = "off";
    private String dns = "off";
    private int dnsPort;
    private @Nullable LocalServices services;
    private List<String> fromFile = List.of(); // ids of services that the settings name

    private Agent(Grapevine node) {
        this.node = node;
    }

    /**
     * Starts an agent.
     *
     * @throws IllegalArgumentException with a sentence for the user if a setting is wrong
     * @throws UncheckedIOException with a sentence for the user if an address or the directory cannot be used
     */
    public static Agent start(Settings settings) {
        InetSocketAddress http = address(settings, "http.address", 8500);
        InetSocketAddress dns = address(settings, "dns.address", 8600);
        String token = settings.text("http.token");
        if (http != null) AuthFilter.checkProtected(http, token, settings.flag("http.open"));
        Agent agent = new Agent(node(settings));
        try {
            agent.open(settings, http, dns, token.isEmpty() ? null : token);
            return agent;
        } catch (IOException failed) {
            agent.close();
            throw new UncheckedIOException(failed.getMessage(), failed);
        } catch (RuntimeException failed) {
            agent.close();
            throw failed;
        }
    }

    private static Grapevine node(Settings settings) {
        String name = settings.text("name");
        Grapevine.Builder builder = Grapevine.builder(name.isEmpty() ? hostName() : name)
                .cluster(settings.text("cluster"))
                .bind(settings.text("bind"))
                .seeds(settings.list("join").toArray(String[]::new))
                .tags(settings.tags());
        if (!settings.text("advertise").isEmpty()) builder.advertise(settings.text("advertise"));
        if (!settings.text("key").isEmpty()) builder.encryptionKey(settings.text("key"));
        if (settings.flag("in-clear")) builder.allowPlaintext();
        if (!settings.text("directory").isEmpty()) builder.dataDirectory(Path.of(settings.text("directory")));
        try {
            return builder.start();
        } catch (UncheckedIOException failed) {
            IOException cause = Objects.requireNonNull(failed.getCause());
            throw new UncheckedIOException(cause.getMessage(), cause);
        }
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException nameless) {
            throw new IllegalArgumentException("this host has no name: set --name");
        }
    }

    private static @Nullable InetSocketAddress address(Settings settings, String name, int port) {
        String text = settings.text(name);
        if (text.isEmpty()) return null;
        Address address = Address.parse(text.replaceFirst("^localhost(?=:|$)", "127.0.0.1"), port);
        if (address == null)
            throw new IllegalArgumentException(name + " = " + text + " is no address like 127.0.0.1:" + port);
        try {
            return new InetSocketAddress(InetAddress.getByAddress(address.ip()), address.port());
        } catch (UnknownHostException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    private void open(
            Settings settings,
            @Nullable InetSocketAddress httpAddress,
            @Nullable InetSocketAddress dnsAddress,
            @Nullable String token)
            throws IOException {
        String directory = settings.text("directory");
        if (!directory.isEmpty()) Files.createDirectories(Path.of(directory));
        Catalog catalog = new Catalog(node, settings.text("datacenter"), settings.flag("keep-when-cut-off"));
        LocalServices local = new LocalServices(
                node.services(), settings.flag("checks.scripts"), directory.isEmpty() ? null : Path.of(directory));
        parts.add(local);
        services = local;
        reload(settings);
        local.withdrawOthers(node.name());
        if (httpAddress != null) {
            Set<String> names = new HashSet<>(AuthFilter.localHostNames());
            names.addAll(settings.list("http.names"));
            Events events = new Events(catalog);
            SSLContext tls = tls(settings);
            ApiServer api = listening(
                    "http.address = " + settings.text("http.address"),
                    () -> new ApiServer(
                            httpAddress,
                            tls,
                            new AuthFilter(token, names),
                            events.stream,
                            new ConsulApi(catalog, local, token != null),
                            new KeyValues(catalog),
                            new Metrics(node),
                            events,
                            new NodeApi(catalog),
                            new Dashboard()));
            parts.add(api);
            http = api.address();
        }
        if (dnsAddress != null) {
            DnsServer server = listening(
                    "dns.address = " + settings.text("dns.address"),
                    () -> new DnsServer(dnsAddress, new DnsNames(catalog, settings.number("dns.ttl"))));
            parts.add(server);
            dnsPort = server.port();
            dns = dnsAddress.getAddress().getHostAddress() + ":" + dnsPort;
        }
    }

    private static @Nullable SSLContext tls(Settings settings) {
        String certificate = settings.text("http.certificate");
        String key = settings.text("http.private-key");
        if (certificate.isEmpty() && key.isEmpty()) return null;
        return ReloadingKeyStore.context(Path.of(certificate), Path.of(key));
    }

    @FunctionalInterface
    private interface Opening<T> {
        T open() throws IOException;
    }

    private static <T> T listening(String setting, Opening<T> opening) throws IOException {
        try {
            return opening.open();
        } catch (java.net.BindException taken) {
            throw new IOException(setting + " cannot be used: " + taken.getMessage(), taken);
        }
    }

    /**
     * Applies the tags and services of new settings; all others hold from the next start on.
     *
     * @throws IllegalArgumentException if a service or tag is wrong; then nothing changes
     */
    public synchronized void reload(Settings settings) {
        LocalServices local = Objects.requireNonNull(services);
        try {
            List<Registration> wanted = settings.services();
            List<String> ids = wanted.stream().map(Registration::serviceId).toList();
            if (ids.stream().distinct().count() < ids.size())
                throw new HttpException(400, "two have the same ID, which is the Name unless you set it: " + ids);
            for (Registration each : wanted) local.check(each);
            node.setTags(settings.tags()); // the last step that may find a fault
            for (String gone : fromFile) if (!ids.contains(gone)) local.deregister(gone);
            fromFile = ids;
            for (Registration each : wanted) local.register(each, false);
        } catch (HttpException wrong) {
            throw new IllegalArgumentException("services: " + wrong.getMessage(), wrong);
        }
    }

    /** Where an agent listens; {@code --json} prints this once it does. */
    public record Started(String name, String address, String http, String dns) {
        public String sentence() {
            return name + " is member " + address + ", HTTP " + http + ", DNS " + dns;
        }
    }

    public Started started() {
        return new Started(node.name(), node.address().toString(), http, dns);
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
        ended.await();
    }

    @Override
    public synchronized void close() {
        for (AutoCloseable part : parts)
            try {
                part.close();
            } catch (Exception failed) {
                org.slf4j.LoggerFactory.getLogger(Agent.class).warn("{} did not close", part, failed);
            }
        parts.clear();
        node.close();
        ended.countDown();
    }
}
