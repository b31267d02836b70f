package dev.grapevine.serf.agent;

import dev.grapevine.core.Address;
import dev.grapevine.runtime.NetAddresses;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.node.KeyringFile;
import dev.grapevine.serf.node.SerfNode;
import dev.grapevine.serf.node.SerfNodeBuilder;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.Timings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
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

/** Builds a running agent from a configuration. Error messages follow Serf's. */
record AgentFactory(AgentConfig config, Ui ui, AgentLog log) {
    private static final long SECOND = 1_000_000_000L;

    /** Validates the configuration before anything starts. */
    ValidatedSettings validate() throws UserError {
        Address bind = address("Invalid bind address: ", config.string("bind"));
        if (config.has("interface")) bind = onInterface(bind);
        Address advertise =
                config.has("advertise") ? address("Invalid advertise address: ", config.string("advertise")) : null;
        Bytes key = config.has("encrypt_key")
                ? SerfAgent.decodeKey(config.string("encrypt_key"), "Invalid encryption key: ")
                : Bytes.EMPTY;
        Timings timings = switch (config.string("profile")) {
            case "lan" -> Timings.LAN;
            case "wan" -> Timings.WAN;
            case "local" -> Timings.LOCAL;
            default -> throw new UserError("Unknown profile: " + config.string("profile"));
        };
        return new ValidatedSettings(bind, advertise, key, timings);
    }

    /** The validated settings. */
    record ValidatedSettings(Address bind, @Nullable Address advertise, Bytes key, Timings timings) {}

    private Address address(String errorPrefix, String text) throws UserError {
        boolean lacksPort = text.indexOf(':') < 0 || text.startsWith("[") && text.endsWith("]");
        String withPort = lacksPort ? text + ":" + SerfNodeBuilder.DEFAULT_PORT : text;
        return NetAddresses.address(HostPort.parse(withPort, errorPrefix));
    }

    private Address onInterface(Address bind) throws UserError {
        String name = config.string("interface");
        try {
            NetworkInterface found = NetworkInterface.getByName(name);
            if (found == null) throw new UserError("Invalid network interface: " + name);
            // Prefer IPv4, as Serf does; Java lists IPv6 first.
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
        } catch (SocketException e) {
            throw new UserError("Failed to get interface addresses: " + e.getMessage());
        }
    }

    /** Starts the node and wraps it in an agent. */
    SerfAgent start(ValidatedSettings prepared, ScriptRunner scripts) throws UserError {
        Map<String, String> tags = config.tags();
        Path tagsFile = config.has("tags_file") ? Path.of(config.string("tags_file")) : null;
        if (tagsFile != null) tags = loadTags(tagsFile, tags);
        if (config.has("keyring_file")) checkKeyring(Path.of(config.string("keyring_file")));
        log.info("agent: Serf agent starting");
        warnIfUnencrypted(prepared);
        var handlers = new CopyOnWriteArrayList<Consumer<SerfEvent>>(List.of(scripts::offer));
        SerfNode node = node(prepared, tags, handlers);
        return new SerfAgent(node, log, tags, tagsFile, handlers, scripts);
    }

    private static UserError setupError(String reason) {
        return new UserError("Failed to setup the Serf agent: " + reason);
    }

    private void checkKeyring(Path file) throws UserError {
        if (config.has("encrypt_key")) throw setupError("Encryption key not allowed while using a keyring");
        if (!Files.exists(file))
            throw setupError("Failed to read keyring file: " + file + ": no such file or directory");
        try {
            int keys = new KeyringFile(file).read().size();
            log.info("agent: Restored keyring with " + keys + " keys from " + file);
        } catch (IOException e) {
            boolean unreadable = e instanceof FileSystemException || Files.isDirectory(file);
            String reason = unreadable ? "Failed to read keyring file: " + JsonFiles.describe(e, file) : e.getMessage();
            throw setupError(String.valueOf(reason));
        }
    }

    private void warnIfUnencrypted(ValidatedSettings prepared) {
        Address advertised = prepared.advertise() == null ? prepared.bind() : prepared.advertise();
        if (prepared.key().size() == 0 && !config.has("keyring_file") && HostPort.isPublic(advertised))
            log.warn("memberlist: Binding to public address without encryption!");
    }

    private Map<String, String> loadTags(Path file, Map<String, String> configured) throws UserError {
        if (!configured.isEmpty()) throw setupError("Tags config not allowed while using tag files");
        if (!Files.exists(file)) return configured;
        Map<String, String> tags = new LinkedHashMap<>();
        try {
            Object root = JsonFiles.read(file);
            if (!(root == null || root instanceof Map<?, ?>)) throw new UserError("a JSON object is expected");
            if (root instanceof Map<?, ?> map)
                for (Map.Entry<?, ?> tag : map.entrySet()) {
                    if (!(tag.getValue() instanceof String value))
                        throw new UserError("the value of '" + tag.getKey() + "' is not a string");
                    tags.put((String) tag.getKey(), value);
                }
        } catch (IOException e) {
            throw setupError("Failed to read tags file: " + JsonFiles.describe(e, file));
        } catch (UserError e) {
            throw setupError("Failed to decode tags file: " + e.reason());
        }
        log.info("agent: Restored " + tags.size() + " tag(s) from " + file);
        return tags;
    }

    private SerfNode node(ValidatedSettings prepared, Map<String, String> tags, List<Consumer<SerfEvent>> handlers)
            throws UserError {
        String errorPrefix = "Failed to start the Serf agent: Error creating Serf: ";
        long protocol = config.number("protocol");
        if (protocol < 2)
            throw new UserError(errorPrefix + "Protocol version '" + protocol + "' too low. Must be in range: [2, 5]");
        if (protocol > 5)
            throw new UserError(errorPrefix + "Protocol version '" + protocol + "' too high. Must be in range: [2, 5]");
        int keyBytes = prepared.key().size();
        if (keyBytes != 0 && keyBytes != 16 && keyBytes != 24 && keyBytes != 32)
            throw new UserError(errorPrefix + "Failed to create memberlist: key size must be 16, 24 or 32 bytes");
        long eventSizeLimit = config.number("user_event_size_limit");
        if (eventSizeLimit > 9216)
            throw new UserError(errorPrefix + "user event size limit exceeds limit of 9216 bytes");
        SerfNodeBuilder builder = SerfNode.builder()
                .name(config.string("node_name"))
                .bind(prepared.bind())
                .tags(tags)
                .onWarning(text -> log.warn("serf: " + text))
                .onEvent(event -> SerfAgent.onEvent(event, log, handlers))
                .settings(settings -> configure(settings, prepared.timings()));
        if (prepared.advertise() != null) builder.advertise(prepared.advertise());
        if (keyBytes != 0) builder.keys(List.of(prepared.key()));
        if (config.has("keyring_file")) builder.keyring(Path.of(config.string("keyring_file")));
        Path snapshot = config.has("snapshot_path") ? Path.of(config.string("snapshot_path")) : null;
        if (snapshot != null) builder.snapshot(snapshot, config.isEnabled("rejoin_after_leave"));
        try {
            return builder.start();
        } catch (FileSystemException e) {
            throw new UserError(errorPrefix + "Failed to setup snapshot: failed to open snapshot: "
                    + JsonFiles.describe(e, Path.of(e.getFile())));
        } catch (java.net.BindException e) {
            throw new UserError(errorPrefix + "Failed to create memberlist: Could not set up network"
                    + " transport: failed to obtain an address: " + e.getMessage());
        } catch (IOException e) {
            throw new UserError(errorPrefix + "Failed to create memberlist: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw new UserError(errorPrefix + e.getMessage());
        }
    }

    private SerfSettings configure(SerfSettings settings, Timings timings) {
        settings.timings(timings)
                .protocol((int) config.number("protocol"))
                .compression(config.compression())
                .coordinates(!config.isEnabled("disable_coordinates"))
                .debugLogging(log.isEnabled(LogLevel.DEBUG))
                .resolveConflicts(!config.isEnabled("disable_name_resolution"))
                .sizeLimits((int) config.number("user_event_size_limit"), (int) config.number("query_size_limit"), (int)
                        config.number("query_response_size_limit"))
                .broadcastTimeoutNanos(config.number("broadcast_timeout"))
                .coalesce(3 * SECOND, SECOND);
        if (config.number("reconnect_interval") > 0) settings.reconnectNanos(config.number("reconnect_interval"));
        settings.reapAfterNanos(config.number("reconnect_timeout"), config.number("tombstone_timeout"));
        // An isolated node keeps retrying the configured join targets.
        List<String> targets = config.strings("start_join");
        targets.addAll(config.strings("retry_join"));
        return settings.rejoinTargets(targets);
    }
}
