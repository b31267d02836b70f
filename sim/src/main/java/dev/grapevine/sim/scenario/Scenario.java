package dev.grapevine.sim.scenario;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigResolveOptions;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Loss;
import dev.grapevine.stack.ProtocolSettings;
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

/** A scenario to run: a scenario file with every open value drawn from the seed. */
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
            "swarm",
            "years",
            "overload",
            "hours",
            "month",
            "state-writers",
            "state-churn",
            "state-backup",
            "state-node-state",
            "state-joiner",
            "state-hot-key",
            "state-deletions",
            "state-large",
            "state-swarm");

    private static final long SECOND = 1_000_000_000L;
    private static final String NATIVE = "native";
    private static final List<String> OURS_ONLY = List.of("move", "gossip");

    final String name;
    final long seed;
    final int nodes;
    final int clusters;
    /** How many members a newcomer gets to join. */
    final int seeds;

    /** Whether newcomers join through one name that stands for all hosts, instead of through addresses. */
    final boolean named;

    final boolean sealed;

    /** The protocol of the nodes; null for our own. */
    final @Nullable Protocol protocol;

    final MembershipSettings settings;
    final RumorSettings rumors;
    final ProtocolSettings parts;
    /** Share of the writes whose author waits until all nodes have them. */
    final double awaits;

    /** How long members keep the messages of topics. */
    final int retentionMillis;

    final long startOverNanos;
    final long durationNanos;
    final Link link;
    final long bytesPerSecond;
    final List<Fault> faults = new ArrayList<>();
    private final int listedFaults;
    final List<Workload> writes = new ArrayList<>();
    final Expectations expect;

    private Scenario(String source, Config config, long seed) {
        ConfigSection root = new ConfigSection(config.root(), "", seed);
        this.seed = seed;
        name = root.text("name", source);
        nodes = root.whole("nodes", 10, 1, 100_000);
        clusters = root.whole("clusters", 1, 1, nodes);
        seeds = root.whole("seeds", 1, 1, 100);
        named = root.has("join-by-name") && root.happens("join-by-name");
        sealed = root.has("encrypted") && root.happens("encrypted");
        protocol = protocol(root);
        settings = SettingsParser.membership(
                root.section("settings"),
                MembershipSettings.of(
                        MembershipSettings.Profile.valueOf(root.choice("profile", List.of("local", "lan", "wan"), "lan")
                                .toUpperCase(Locale.ROOT))));
        rumors = SettingsParser.rumors(root.section("rumors"), settings);
        ConfigSection state = root.section("state");
        parts = SettingsParser.parts(state);
        awaits = state.number("await-fraction", 0, 0, 1);
        state.finish();
        retentionMillis = (int) (root.nanos("retention", 600 * SECOND) / 1_000_000);
        startOverNanos = root.nanos("ramp-up", 0);
        durationNanos = root.nanos("duration", 60 * SECOND);
        if (durationNanos == 0) throw root.wrong("duration is 0");
        ConfigSection network = root.section("network");
        bytesPerSecond = (long) network.number("bytes-per-second", 0, 0, 1e12);
        link = readLink(network, seed);
        List<Integer> without = root.wholes("without");
        List<ConfigSection> sections = root.sections("faults");
        listedFaults = sections.size();
        for (int i = 0; i < sections.size(); i++) {
            Fault fault = Fault.read(sections.get(i), nodes); // null if the seed leaves it out
            if (without.contains(i) || fault == null) continue;
            if (fault.atNanos() >= durationNanos)
                throw sections.get(i)
                        .wrong("it would begin after the end of the run, at " + durationNanos / SECOND + " s");
            if (protocol != null && OURS_ONLY.contains(fault.kind()))
                throw sections.get(i).wrong(protocol.name() + " has no way to " + fault.kind());
            faults.add(fault);
        }
        for (ConfigSection section : root.sections("writes")) {
            Workload writing = Workload.read(section, nodes); // null if the seed leaves it out
            if (writing == null) continue;
            if (writing.atNanos() >= durationNanos) throw section.wrong("it would begin after the end of the run");
            writes.add(writing);
        }
        if (clusters > 1 && !writes.isEmpty())
            throw root.wrong("writes are for one cluster, and there are " + clusters);
        expect = Expectations.read(root.section("expect"));
        root.text("about", "");
        root.has("let"); // values that the rest of the file refers to, as ${let.name}
        root.finish();
    }

    /**
     * Reads a scenario.
     *
     * @param source the name of one in {@link #LIBRARY}, or a file
     * @param seed for the values that the file leaves open
     * @param settings {@code key -> value} that override the file, in HOCON
     * @throws ScenarioException if there is no such scenario or it is wrong; one line with the place
     */
    public static Scenario read(String source, long seed, Map<String, String> settings) {
        return read(source, text(source), seed, settings);
    }

    /** The same for a scenario whose {@link #text} was read before, perhaps on another machine. */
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
        for (String ours : List.of("settings", "profile", "rumors", "state", "writes"))
            if (root.has(ours)) throw root.wrong(ours + " is for our own protocol, and this is " + chosen);
        return others.get(chosen);
    }

    /** How many faults the scenario lists, also those that the seed leaves out. */
    int listedFaults() {
        return listedFaults;
    }

    /** How many hosts there are at the start. */
    public int nodes() {
        return nodes;
    }

    /** Time between two gossip rounds of a node, nanoseconds. */
    public long gossipNanos() {
        return settings.gossipIntervalNanos();
    }

    /** Receivers of each such round. */
    public int gossipFanout() {
        return settings.gossipFanout();
    }

    /** The length of the run, nanoseconds of virtual time. */
    public long durationNanos() {
        return durationNanos;
    }

    private static Config parse(String source, String text, Map<String, String> settings) {
        ConfigParseOptions whole = ConfigParseOptions.defaults().setOriginDescription(source);
        Config file = ConfigFactory.parseString(text, whole);
        Config config = ConfigFactory.empty();
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            if (setting.getKey().startsWith("let.") && !file.hasPathOrNull(setting.getKey()))
                throw new ScenarioException(source + ": it has no value " + setting.getKey());
            ConfigParseOptions origin = ConfigParseOptions.defaults().setOriginDescription("--set " + setting.getKey());
            Config one = ConfigFactory.parseString(setting.getKey() + " = " + setting.getValue(), origin);
            config = one.withFallback(config);
        }
        // Substitutions see only the scenario itself: the environment would make runs differ between machines.
        return config.withFallback(file).resolve(ConfigResolveOptions.defaults().setUseSystemEnvironment(false));
    }

    /** Describes a scenario of the {@link #LIBRARY} in one line. */
    public static String about(String name) {
        return ConfigFactory.parseString(text(name)).getString("about");
    }

    /**
     * The text of a scenario of the {@link #LIBRARY} or of a file.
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
        latency.finish();
        ConfigSection burst = network.section("burst");
        Loss loss = network.has("burst")
                ? new Loss.Bursty(
                        burst.number("to-bad", 0.01, 0, 1),
                        burst.number("to-good", 0.2, 0, 1),
                        burst.number("loss-good", 0, 0, 1),
                        burst.number("loss-bad", 0.5, 0, 1))
                : new Loss.Independent(network.number("loss", 0, 0, 1));
        burst.finish();
        Link link = Link.LAN
                .latency(model)
                .jitter(network.nanos("jitter", 0))
                .loss(loss)
                .duplicate(network.number("duplicate", 0, 0, 1))
                .reorder(network.number("reorder", 0, 0, 1), network.nanos("reorder-by", 10_000_000))
                .corrupt(network.number("corrupt", 0, 0, 1))
                .mtu(network.whole("mtu", 65_507, 64, 65_507));
        network.finish();
        return link;
    }

    private static Latency uniform(ConfigSection latency) {
        long least = latency.nanos("min", 200_000);
        long most = latency.nanos("max", Math.max(least, 600_000));
        if (most < least) throw latency.wrong("least is above most");
        return new Latency.Uniform(least, most);
    }
}
