package dev.grapevine.sim.scenario;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigResolveOptions;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Profile;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Loss;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.engine.TransportSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A parsed scenario file, with all ranges and probabilities resolved from the seed. */
public final class Scenario {
    /** The scenarios that ship with the simulator. */
    public static final List<String> LIBRARY = List.of(
            "crash-ten",
            "plan",
            "lifeguard",
            "flip-flop",
            "one-way",
            "loss-80",
            "halves",
            "join-storm",
            "rolling-restart",
            "mass-restart",
            "mass-crash",
            "churn",
            "two-clusters",
            "networks",
            "address-reuse",
            "failover",
            "overload",
            "month",
            "state-writers",
            "state-churn",
            "state-backup",
            "state-node-state",
            "state-joiner",
            "state-hot-key",
            "state-deletions",
            "state-large");

    private static final long SECOND = 1_000_000_000L;
    private static final String NATIVE = "native";
    private static final List<String> NATIVE_ONLY_FAULTS = List.of("move", "gossip", "publish");

    final String name;
    final long seed;
    final int nodes;
    final int clusters;
    /** The number of zones, assigned to the hosts of each cluster in turn; 0 for none. */
    final int zones;
    /** The number of seed nodes that a joining node is given. */
    final int seeds;

    /** Whether nodes join through a DNS name that resolves to all hosts, instead of through addresses. */
    final boolean joinByName;

    final boolean encrypted;

    /** Whether all clusters have the same name, as when no application sets one. */
    final boolean hasOneClusterName;

    final TransportSettings transport;

    /** The protocol of the nodes; null for the native one. */
    final @Nullable Protocol protocol;

    final MembershipSettings settings;
    final RumorSettings rumors;
    final ProtocolSettings protocolSettings;
    /** Fraction of writes that wait for replication to all nodes. */
    final double awaitFraction;

    /** The expected size of a ring that all nodes open; 0 for no ring. */
    final int ringExpectedMembers;

    final long rampUpNanos;
    final long durationNanos;
    final Link link;
    final long bytesPerSecond;

    /** The address families, assigned to the hosts of each cluster in turn. */
    final List<IpStack> ipStacks;

    final List<Fault> faults = new ArrayList<>();
    final List<Workload> writes = new ArrayList<>();
    final Expectations expect;

    private Scenario(String source, Config config, long seed) {
        ConfigSection root = new ConfigSection(config.root(), "", seed);
        this.seed = seed;
        name = root.text("name", source);
        nodes = root.integer("nodes", 10, 1, 100_000);
        clusters = root.integer("clusters", 1, 1, nodes);
        zones = root.integer("zones", 0, 0, nodes);
        seeds = root.integer("seeds", 1, 1, 100);
        joinByName = root.has("join-by-name") && root.sampleChance("join-by-name");
        encrypted = root.has("encrypted") && root.sampleChance("encrypted");
        hasOneClusterName = root.flag("same-cluster-name");
        protocol = protocol(root);
        settings = SettingsParser.membership(
                root.section("settings"),
                MembershipSettings.of(Profile.valueOf(root.choice("profile", List.of("local", "lan", "wan"), "lan")
                        .toUpperCase(Locale.ROOT))));
        rumors = SettingsParser.rumors(root.section("rumors"), settings);
        transport = SettingsParser.transport(root);
        ConfigSection state = root.section("state");
        protocolSettings = SettingsParser.protocolSettings(state);
        awaitFraction = state.number("await-fraction", 0, 0, 1);
        state.rejectUnknownKeys();
        ringExpectedMembers = root.integer("ring-expected-members", 0, 0, OpenRing.MAX_EXPECTED);
        if (clusters > 1 && ringExpectedMembers > 0)
            throw root.error("ring-expected-members requires clusters = 1, not " + clusters);
        rampUpNanos = root.nanos("ramp-up", 0);
        durationNanos = root.nanos("duration", 60 * SECOND);
        if (durationNanos == 0) throw root.error("duration must be positive");
        ConfigSection network = root.section("network");
        bytesPerSecond = (long) network.number("bytes-per-second", 0, 0, 1e12);
        ipStacks = switch (network.choice("ip", List.of("ipv4", "ipv6", "dual", "mixed"), "ipv4")) {
            case "ipv4" -> List.of(IpStack.IPV4);
            case "ipv6" -> List.of(IpStack.IPV6);
            case "dual" -> List.of(IpStack.DUAL);
            default -> List.of(IpStack.DUAL, IpStack.IPV6);
        };
        if (protocol != null && ipStacks.contains(IpStack.DUAL))
            throw network.error(protocol.name() + " does not support hosts with two addresses");
        link = readLink(network, seed);
        for (ConfigSection section : root.sections("faults")) {
            Fault fault = Fault.read(section, nodes); // null if the seed leaves it out
            if (fault == null) continue;
            if (fault.atNanos() >= durationNanos)
                throw section.error("'at' must be before the end of the run (" + durationNanos / SECOND + " s)");
            if (protocol != null && NATIVE_ONLY_FAULTS.contains(fault.kind()))
                throw section.error(protocol.name() + " does not support the fault " + fault.kind());
            faults.add(fault);
        }
        for (ConfigSection section : root.sections("writes")) {
            Workload workload = Workload.read(section, nodes); // null if the seed leaves it out
            if (workload == null) continue;
            if (workload.atNanos() >= durationNanos) throw section.error("'at' must be before the end of the run");
            writes.add(workload);
        }
        if (clusters > 1 && !writes.isEmpty()) throw root.error("writes require clusters = 1, not " + clusters);
        expect = Expectations.read(root.section("expect"));
        root.text("about", "");
        root.has("let"); // values that the rest of the file refers to, as ${let.name}
        root.rejectUnknownKeys();
    }

    /**
     * Reads a scenario.
     *
     * @param source a name from {@link #LIBRARY}, or a file
     * @param seed resolves ranges and probabilities
     * @param settings overrides, as HOCON keys and values
     * @throws ScenarioException if the scenario does not exist or is invalid
     */
    public static Scenario read(String source, long seed, Map<String, String> settings) {
        return read(source, text(source), seed, settings);
    }

    /** Parses a scenario whose {@link #text} has already been loaded, possibly on another host. */
    public static Scenario read(String source, String text, long seed, Map<String, String> settings) {
        try {
            return new Scenario(source, parse(source, text, settings), seed);
        } catch (ConfigException e) {
            ConfigOrigin origin = e.origin();
            String message = String.valueOf(e.getMessage()).lines().findFirst().orElse("bad syntax");
            if (origin == null) throw new ScenarioException(source + ": " + message);
            String place = origin.filename() == null ? source : origin.filename();
            String line = origin.lineNumber() > 0 ? ":" + origin.lineNumber() : "";
            throw new ScenarioException(place + line + ": " + message.replaceFirst("^.*?: \\d+: ", ""));
        }
    }

    private static @Nullable Protocol protocol(ConfigSection root) {
        Map<String, Protocol> others = new TreeMap<>();
        for (Protocol other : ServiceLoader.load(Protocol.class)) others.put(other.name(), other);
        List<String> names = new ArrayList<>(List.of(NATIVE));
        names.addAll(others.keySet());
        String chosen = root.choice("protocol", names, NATIVE);
        if (chosen.equals(NATIVE)) return null;
        for (String key : List.of(
                "settings",
                "zones",
                "profile",
                "rumors",
                "state",
                "writes",
                "ring-expected-members",
                "transport",
                "max-packet-bytes",
                "encryption-mode",
                "tls"))
            if (root.has(key)) throw root.error(key + " applies only to the native protocol, not to " + chosen);
        return others.get(chosen);
    }

    /** Returns how many hosts there are at the start. */
    public int nodes() {
        return nodes;
    }

    /** Returns the gossip interval in nanoseconds. */
    public long gossipNanos() {
        return settings.gossipIntervalNanos();
    }

    /** Returns the gossip fanout. */
    public int gossipFanout() {
        return settings.gossipFanout();
    }

    /** Returns the length of the run, nanoseconds of virtual time. */
    public long durationNanos() {
        return durationNanos;
    }

    /** A fault that this seed has drawn. It starts and ends at once if it is instant or permanent. */
    public record FaultPeriod(String kind, double fromSeconds, double toSeconds) {}

    /** Returns when the faults happen. */
    public List<FaultPeriod> faultPeriods() {
        return faults.stream()
                .map(fault -> new FaultPeriod(fault.kind(), fault.atNanos() / 1e9, fault.endsNanos() / 1e9))
                .toList();
    }

    private static Config parse(String source, String text, Map<String, String> settings) {
        ConfigParseOptions options = ConfigParseOptions.defaults().setOriginDescription(source);
        Config file = ConfigFactory.parseString(text, options);
        Config config = ConfigFactory.empty();
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            if (setting.getKey().startsWith("let.") && !file.hasPathOrNull(setting.getKey()))
                throw new ScenarioException(source + ": undefined variable " + setting.getKey());
            ConfigParseOptions origin = ConfigParseOptions.defaults().setOriginDescription("--set " + setting.getKey());
            Config override = ConfigFactory.parseString(setting.getKey() + " = " + setting.getValue(), origin);
            config = override.withFallback(config);
        }
        // Substitutions see only the scenario itself: the environment would make runs differ between machines.
        return config.withFallback(file).resolve(ConfigResolveOptions.defaults().setUseSystemEnvironment(false));
    }

    /** Describes a scenario of the {@link #LIBRARY} in one line. */
    public static String about(String name) {
        return ConfigFactory.parseString(text(name)).getString("about");
    }

    /**
     * Returns the text of a scenario of the {@link #LIBRARY} or of a file.
     *
     * @throws ScenarioException if there is no such scenario
     */
    public static String text(String source) {
        if (LIBRARY.contains(source)) {
            var resource = Scenario.class.getResourceAsStream(source + ".conf");
            if (resource == null)
                throw new IllegalStateException("scenario " + source + " is missing from the library");
            try (resource) {
                return new String(resource.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        Path path = Path.of(source);
        if (!Files.isReadable(path) || Files.isDirectory(path))
            throw new ScenarioException(
                    source + ": no such scenario or file; the library has " + String.join(", ", LIBRARY));
        try {
            return Files.readString(path);
        } catch (IOException e) {
            throw new ScenarioException(source + ": cannot be read: " + e.getMessage());
        }
    }

    private static Link readLink(ConfigSection network, long seed) {
        ConfigSection latency = network.section("latency");
        Latency model = switch (latency.choice(
                "model", List.of("constant", "uniform", "log-normal", "matrix", "distance"), "uniform")) {
            case "constant" -> new Latency.Constant(latency.nanos("value", 400_000));
            case "log-normal" ->
                new Latency.LogNormal(
                        Math.max(1, latency.nanos("median", 400_000)), latency.number("sigma", 0.3, 0, 3));
            case "matrix" -> new Latency.Matrix(latency.matrix("between"));
            case "distance" ->
                new Latency.Distance(latency.nanos("base", 200_000), latency.nanos("side", 50_000_000), seed);
            default -> uniform(latency);
        };
        latency.rejectUnknownKeys();
        ConfigSection burst = network.section("burst");
        Loss loss = network.has("burst")
                ? new Loss.Bursty(
                        burst.number("to-bad", 0.01, 0, 1),
                        burst.number("to-good", 0.2, 0, 1),
                        burst.number("loss-good", 0, 0, 1),
                        burst.number("loss-bad", 0.5, 0, 1))
                : new Loss.Independent(network.number("loss", 0, 0, 1));
        burst.rejectUnknownKeys();
        Link link = Link.LAN
                .latency(model)
                .jitter(network.nanos("jitter", 0))
                .loss(loss)
                .duplicate(network.number("duplicate", 0, 0, 1))
                .reorder(network.number("reorder", 0, 0, 1), network.nanos("reorder-by", 10_000_000))
                .corrupt(network.number("corrupt", 0, 0, 1))
                .mtu(network.integer("mtu", 65_507, 64, 65_507));
        network.rejectUnknownKeys();
        return link;
    }

    private static Latency uniform(ConfigSection latency) {
        long min = latency.nanos("min", 200_000);
        long max = latency.nanos("max", Math.max(min, 600_000));
        if (max < min) throw latency.error("min must not exceed max");
        return new Latency.Uniform(min, max);
    }
}
