package dev.grapevine.serf.agent;

import dev.grapevine.core.Address;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.memberlist.Timings;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.node.KeyringFile;
import dev.grapevine.serf.node.SerfNode;
import dev.grapevine.serf.node.SerfNodeBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Turns a configuration into a running agent. Errors have the real agent's texts. */
final class AgentStart {
    private static final long SECOND = 1_000_000_000L;

    private final AgentConfig config;
    private final Ui ui;
    private final AgentLog log;

    AgentStart(AgentConfig config, Ui ui, AgentLog log) {
        this.config = config;
        this.ui = ui;
        this.log = log;
    }

    /** Checks the configuration before anything starts. The message of an exception is for the user. */
    Prepared prepare() throws UserError {
        Address bind = address("Invalid bind address: ", config.text("bind"));
        if (config.has("interface")) bind = onInterface(bind);
        Address advertise =
                config.has("advertise") ? address("Invalid advertise address: ", config.text("advertise")) : null;
        Bytes key = Bytes.EMPTY;
        try {
            if (config.has("encrypt_key")) key = GoBase64.decode(config.text("encrypt_key"));
        } catch (IllegalArgumentException wrong) {
            throw new UserError("Invalid encryption key: " + wrong.getMessage());
        }
        Timings timings = switch (config.text("profile")) {
            case "lan" -> Timings.LAN;
            case "wan" -> Timings.WAN;
            case "local" -> Timings.LOCAL;
            default -> throw new UserError("Unknown profile: " + config.text("profile"));
        };
        return new Prepared(bind, advertise, key, timings);
    }

    /** The checked settings. */
    record Prepared(Address bind, @Nullable Address advertise, Bytes key, Timings timings) {}

    private Address address(String complaint, String text) throws UserError {
        try {
            String withPort = text;
            if (text.indexOf(':') < 0 || text.startsWith("[") && text.endsWith("]"))
                withPort = text + ":" + SerfNodeBuilder.DEFAULT_PORT;
            String[] parts = HostPort.split(withPort);
            InetSocketAddress at = HostPort.resolve(parts[0], parts[1]);
            return Address.of(at.getAddress().getAddress(), at.getPort());
        } catch (IllegalArgumentException wrong) {
            throw new UserError(complaint + wrong.getMessage());
        }
    }

    private Address onInterface(Address bind) throws UserError {
        String name = config.text("interface");
        try {
            NetworkInterface found = NetworkInterface.getByName(name);
            if (found == null)
                throw new UserError("Invalid network interface: route ip+net: no such network interface");
            // The system lists IPv4 first, and the real agent follows it; Java lists IPv6 first.
            List<InetAddress> ips = found.inetAddresses()
                    .sorted(Comparator.comparingInt(ip -> ip.getAddress().length))
                    .toList();
            if (ips.isEmpty()) throw new UserError("Interface '" + name + "' has no addresses");
            if (!bind.isWildcard()) {
                for (InetAddress ip : ips)
                    if (Address.of(ip.getAddress(), bind.port()).equals(bind)) return bind;
                throw new UserError("Interface '" + name + "' has no '" + bind.host() + "' address");
            }
            for (InetAddress ip : ips) {
                if (ip.isLinkLocalAddress()) continue;
                Address chosen = Address.of(ip.getAddress(), bind.port());
                ui.output("Using interface '" + name + "' address '" + chosen.host() + "'");
                return chosen;
            }
            throw new UserError("Failed to find usable address for interface '" + name + "'");
        } catch (SocketException failed) {
            throw new UserError("Failed to get interface addresses: " + failed.getMessage());
        }
    }

    /** Starts the node and what belongs to it. */
    SerfAgent start(Prepared prepared, ScriptRunner scripts) throws UserError {
        Map<String, String> tags = config.tags();
        Path tagsFile = config.has("tags_file") ? Path.of(config.text("tags_file")) : null;
        if (tagsFile != null) tags = tagsOf(tagsFile, tags);
        if (config.has("keyring_file")) checkKeyring(Path.of(config.text("keyring_file")));
        log.info("agent: Serf agent starting");
        warnOfPlainText(prepared);
        var handlers = new CopyOnWriteArrayList<Consumer<SerfEvent>>(List.of(scripts::offer));
        SerfNode node = node(prepared, tags, handlers);
        return new SerfAgent(node, log, tags, tagsFile, handlers, scripts);
    }

    private static String setup(String why) {
        return "Failed to setup the Serf agent: " + why;
    }

    private void checkKeyring(Path ring) throws UserError {
        if (config.has("encrypt_key")) throw new UserError(setup("Encryption key not allowed while using a keyring"));
        if (!Files.exists(ring)) throw new UserError(setup("stat " + ring + ": no such file or directory"));
        try {
            int keys = new KeyringFile(ring).read().size();
            log.info("agent: Restored keyring with " + keys + " keys from " + ring);
        } catch (IOException failed) {
            boolean unreadable = failed instanceof FileSystemException || Files.isDirectory(ring);
            throw new UserError(
                    setup((unreadable ? "Failed to read keyring file: " : "") + GoErrors.text(failed, "open", ring)));
        }
    }

    private void warnOfPlainText(Prepared prepared) {
        Address announced = prepared.advertise() == null ? prepared.bind() : prepared.advertise();
        if (prepared.key().size() == 0 && !config.has("keyring_file") && HostPort.isPublic(announced))
            log.warn("memberlist: Binding to public address without encryption!");
    }

    private Map<String, String> tagsOf(Path file, Map<String, String> configured) throws UserError {
        if (!configured.isEmpty()) throw new UserError(setup("Tags config not allowed while using tag files"));
        if (!Files.exists(file)) return configured;
        Map<String, String> tags = new LinkedHashMap<>();
        try {
            Object root = GoJsonReader.only(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
            if (!(root == null || root instanceof Map<?, ?>)) throw new UserError("a JSON object is expected");
            if (root instanceof Map<?, ?> map)
                for (Map.Entry<?, ?> tag : map.entrySet()) {
                    if (!(tag.getValue() instanceof String value))
                        throw new UserError("the value of '" + tag.getKey() + "' is no string");
                    tags.put((String) tag.getKey(), value);
                }
        } catch (IOException failed) {
            throw new UserError(setup("Failed to read tags file: " + GoErrors.text(failed, "open", file)));
        } catch (UserError wrong) {
            throw new UserError(setup("Failed to decode tags file: " + wrong.why()));
        }
        log.info("agent: Restored " + tags.size() + " tag(s) from " + file);
        return tags;
    }

    private SerfNode node(Prepared prepared, Map<String, String> tags, List<Consumer<SerfEvent>> handlers)
            throws UserError {
        String failed = "Failed to start the Serf agent: Error creating Serf: ";
        long protocol = config.number("protocol");
        if (protocol < 2)
            throw new UserError(failed + "Protocol version '" + protocol + "' too low. Must be in range: [2, 5]");
        if (protocol > 5)
            throw new UserError(failed + "Protocol version '" + protocol + "' too high. Must be in range: [2, 5]");
        int keyBytes = prepared.key().size();
        if (keyBytes != 0 && keyBytes != 16 && keyBytes != 24 && keyBytes != 32)
            throw new UserError(failed + "Failed to create memberlist: key size must be 16, 24 or 32 bytes");
        long events = config.number("user_event_size_limit");
        if (events > 9216) throw new UserError(failed + "user event size limit exceeds limit of 9216 bytes");
        SerfNodeBuilder builder = SerfNode.builder()
                .name(config.text("node_name"))
                .bind(prepared.bind())
                .tags(tags)
                .onWarning(text -> log.warn("serf: " + text))
                .listener(event -> SerfAgent.onEvent(event, log, handlers))
                .settings(settings -> more(settings, prepared.timings()));
        if (prepared.advertise() != null) builder.advertise(prepared.advertise());
        if (keyBytes != 0) builder.keys(List.of(prepared.key()));
        if (config.has("keyring_file")) builder.keyring(Path.of(config.text("keyring_file")));
        Path snapshot = config.has("snapshot_path") ? Path.of(config.text("snapshot_path")) : null;
        if (snapshot != null) builder.snapshot(snapshot, config.isOn("rejoin_after_leave"));
        try {
            return builder.start();
        } catch (FileSystemException wrong) {
            throw new UserError(failed + "Failed to setup snapshot: failed to open snapshot: "
                    + GoErrors.text(wrong, "open", Path.of(wrong.getFile())));
        } catch (java.net.BindException taken) {
            throw new UserError(failed + "Failed to create memberlist: Could not set up network"
                    + " transport: failed to obtain an address: " + bindProblem(taken, prepared.bind()));
        } catch (IOException wrong) {
            throw new UserError(failed + "Failed to create memberlist: " + wrong.getMessage());
        } catch (IllegalArgumentException wrong) {
            throw new UserError(failed + wrong.getMessage());
        }
    }

    private static String bindProblem(java.net.BindException taken, Address bind) {
        String message = String.valueOf(taken.getMessage());
        String why = message.contains("in use") ? "address already in use" : message.replaceAll(".*: ", "");
        if (message.contains("Cannot assign")) why = "cannot assign requested address";
        // The real agent tries TCP first. If the port is taken for both, both programs must report the same error.
        String protocol = message.contains("UDP") && isFreeForTcp(bind) ? "udp" : "tcp";
        return "Failed to start " + protocol.toUpperCase(java.util.Locale.ROOT) + " listener on \"" + bind.host()
                + "\" port " + bind.port() + ": listen " + protocol + " " + bind + ": bind: " + why;
    }

    private static boolean isFreeForTcp(Address bind) {
        try (var probe = new java.net.ServerSocket(bind.port(), 1, InetAddress.getByAddress(bind.ip()))) {
            return probe.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    private SerfSettings more(SerfSettings settings, Timings timings) {
        settings.timings(timings)
                .protocol((int) config.number("protocol"))
                .compression(config.compression())
                .coordinates(!config.isOn("disable_coordinates"))
                .debugLogging(log.shows(LogLevel.DEBUG))
                .resolveConflicts(!config.isOn("disable_name_resolution"))
                .sizeLimits((int) config.number("user_event_size_limit"), (int) config.number("query_size_limit"), (int)
                        config.number("query_response_size_limit"))
                .broadcastTimeoutNanos(config.number("broadcast_timeout"))
                .coalesce(3 * SECOND, SECOND);
        if (config.number("reconnect_interval") > 0) settings.reconnectNanos(config.number("reconnect_interval"));
        settings.reapAfterNanos(config.number("reconnect_timeout"), config.number("tombstone_timeout"));
        // An isolated node keeps trying the members that it was configured to join.
        List<String> targets = config.texts("start_join");
        targets.addAll(config.texts("retry_join"));
        return settings.rejoinTargets(targets);
    }
}
