package dev.grapevine.agent;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import com.typesafe.config.ConfigValueType;
import dev.grapevine.Grapevine;
import dev.grapevine.agent.dns.DnsSettings;
import dev.grapevine.agent.health.Registration;
import dev.grapevine.agent.http.Json;
import dev.grapevine.internal.GoDuration;
import dev.grapevine.settings.Setting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The agent's settings. In order of precedence: command-line options, environment variables such as {@code
 * GRAPEVINE_HTTP_ADDRESS}, the configuration file, and the defaults.
 */
public final class Settings {
    /** Those of the agent itself. {@link NodeOptions} has those of its node. */
    private static final String DEFAULTS = """
            name = ""            # unique in the cluster; defaults to the host name
            datacenter = dc1     # reported to Consul clients
            tls {
              ca = ""                    # a PEM file with the CAs of the nodes, for mutual TLS in place of a key
              certificate = ""           # a PEM file with this node's certificate and its chain
              private-key = ""           # a PEM file with its key
            }
            http {
              address = "127.0.0.1:8500" # as Consul's; empty for none
              token = ""                 # required from clients; mandatory outside loopback
              read-token = ""            # a second token, for reads and the dashboard only
              max-connections-per-client = 200 # an address with more gets 429; 0 for no limit
              prefer-zone = false        # the default of ?prefer-zone; see dns.prefer-zone
              open = false               # allow access from the network without a token
              certificate = ""           # a PEM file with the certificate and its chain, for HTTPS
              private-key = ""           # a PEM file with its key
              names = []                 # host names by which clients call this agent, besides its own
            }
            dns {
              address = "127.0.0.1:8600" # as Consul's; empty for none
              ttl = 0s                   # how long clients may cache an answer
              only-passing = false       # omit service instances whose health is a warning
              prefer-zone = false        # answer with this agent's zone (tags.zone), or else the nearest
            }
            log {
              level = info               # error, warn, info or debug
              format = text              # or json: one object per line
            }
            keep-health-when-isolated = false # while no node is reachable, serve the last known health
            max-stale = 15s      # how long state may lag before reads without ?stale, and DNS, fail
            checks.scripts = false       # let health checks run programs
            checks.min-deregister-after = 1m # a shorter DeregisterCriticalServiceAfter is raised to this
            config-dir = []              # directories with Consul's JSON files of services and checks
            services = []                # services of this host, with Consul's names for their fields
            """;

    /** Those of the launcher and the CLI, and those that Kubernetes sets for a Service whose name begins like ours. */
    private static final Pattern OTHER_VARIABLES =
            Pattern.compile("GRAPEVINE_(OPTS=|TRACE=|\\w*(SERVICE_(HOST|PORT)|PORT_\\d|PORT=\\w+://))");

    private final Config config;
    private final List<String> unknownVariables;

    private Settings(Config config, List<String> unknownVariables) {
        this.unknownVariables = unknownVariables;
        this.config = config;
    }

    /**
     * Loads and merges all sources.
     *
     * @param options values from the command line, by setting name
     * @throws IllegalArgumentException if the file cannot be read, or a setting is unknown or has the wrong type
     */
    public static Settings of(Map<String, Object> options, @Nullable Path file, Map<String, String> environment) {
        try {
            Config own = ConfigFactory.parseString(
                    DEFAULTS, ConfigParseOptions.defaults().setOriginDescription("default"));
            Config defaults = own.withFallback(NodeOptions.defaults());
            Config fromFile = file == null ? ConfigFactory.empty() : read(file);
            Set<String> known = new TreeSet<>(names(defaults));
            for (String name : names(fromFile))
                if (!known.contains(name) && !name.startsWith("tags."))
                    throw new IllegalArgumentException(
                            fromFile.getValue(name).origin().description() + ": unknown setting '" + name
                                    + "': 'grapevine agent --print-config' lists all");
            Config merged = ConfigFactory.parseMap(options, "command line")
                    .withFallback(variables(defaults, environment))
                    .withFallback(fromFile)
                    .withFallback(defaults)
                    .resolve();
            Settings settings = new Settings(merged, unknownVariables(known, environment));
            for (Map.Entry<String, ConfigValue> entry : own.entrySet())
                settings.checkType(entry.getKey(), entry.getValue().valueType());
            settings.validate(); // before a start joins, or a reload changes anything
            return settings;
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Checks that a value has the same type as its default. */
    private void checkType(String name, ConfigValueType type) {
        switch (type) {
            case BOOLEAN -> getBoolean(name);
            case LIST -> config.getList(name);
            case NUMBER -> {
                if (getLong(name) < 0) throw new IllegalArgumentException(name + " must not be negative");
            }
            case STRING -> getString(name);
            case OBJECT, NULL -> {}
        }
    }

    private static Config read(Path file) {
        if (!Files.isReadable(file) || Files.isDirectory(file))
            throw new IllegalArgumentException("cannot read the configuration file " + file);
        return ConfigFactory.parseFile(file.toFile());
    }

    /** Returns the names of all settings, including {@code tags}, which has no entries when it is empty. */
    private static Set<String> names(Config config) {
        Set<String> names = new TreeSet<>();
        for (Map.Entry<String, ConfigValue> entry : config.entrySet()) names.add(entry.getKey());
        if (config.hasPath("tags")) names.add("tags");
        return names;
    }

    private static Config variables(Config defaults, Map<String, String> environment) {
        Config config = ConfigFactory.empty();
        for (String name : names(defaults)) {
            String variable = variableOf(name);
            String value = environment.get(variable);
            if (value == null || !hasVariable(name)) continue;
            Object parsed =
                    defaults.getValue(name).valueType() == ConfigValueType.LIST ? List.of(value.split(",")) : value;
            if (name.equals("join")) parsed = JoinSetting.split(value);
            config = config.withValue(name, ConfigValueFactory.fromAnyRef(parsed, "variable " + variable));
        }
        return config;
    }

    private static boolean hasVariable(String name) {
        return !name.equals("tags") && !name.equals("services");
    }

    private static String variableOf(String name) {
        return "GRAPEVINE_" + name.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    private static List<String> unknownVariables(Set<String> names, Map<String, String> environment) {
        Set<String> unknown = new TreeSet<>(environment.keySet());
        unknown.removeIf(variable -> !variable.startsWith("GRAPEVINE_")
                || OTHER_VARIABLES
                        .matcher(variable + "=" + environment.get(variable))
                        .lookingAt());
        for (String name : names) if (hasVariable(name)) unknown.remove(variableOf(name));
        return List.copyOf(unknown);
    }

    /** Returns the variables that look like settings and are none. They are no error, since an application may use them. */
    List<String> unknownVariables() {
        return unknownVariables;
    }

    /** Returns a string setting; empty if it is not set. */
    String getString(String name) {
        return config.getString(name).strip();
    }

    /** Returns whether any setting of TLS between members is set. */
    boolean hasTls() {
        return !Set.of("", List.of())
                .containsAll(config.getObject("tls").unwrapped().values());
    }

    boolean getBoolean(String name) {
        return read(name, "true or false", config::getBoolean);
    }

    long getLong(String name) {
        return read(name, "an integer", path -> Long.valueOf(getString(path)));
    }

    long getBytes(String name) {
        return read(name, "a size such as 1400 or 256MiB", config::getBytes);
    }

    double getDouble(String name) {
        return read(name, "a number", config::getDouble);
    }

    private <T> T read(String name, String expected, Function<String, T> parser) {
        try {
            return parser.apply(name);
        } catch (ConfigException | NumberFormatException e) {
            throw new IllegalArgumentException(name + " = " + config.getAnyRef(name) + " is not " + expected, e);
        }
    }

    boolean isEmpty(String name) {
        return config.getAnyRef(name) instanceof String text && text.isBlank();
    }

    /**
     * Returns the constant that a setting names, in any case.
     *
     * @throws IllegalArgumentException if there is none
     */
    <E> E getChoice(String name, List<E> choices) {
        for (E choice : choices)
            if (Setting.format(choice).equalsIgnoreCase(getString(name).replace('_', '-'))) return choice;
        throw new IllegalArgumentException(name + " = " + getString(name) + " is not one of "
                + choices.stream().map(Setting::format).collect(Collectors.joining(", ")));
    }

    /** @throws IllegalArgumentException if the setting is not a duration in Go's syntax */
    Duration getDuration(String name) {
        try {
            long nanos = GoDuration.parse(getString(name));
            if (nanos >= 0) return Duration.ofNanos(nanos);
        } catch (IllegalArgumentException e) {
            // reported below
        }
        throw new IllegalArgumentException(name + " = " + getString(name) + " is not a duration such as 15s or 1m30s");
    }

    List<String> getList(String name) {
        List<String> list = new ArrayList<>(config.getStringList(name));
        list.replaceAll(String::strip);
        list.removeIf(String::isEmpty);
        return list;
    }

    DnsSettings dns() {
        return new DnsSettings(ttlSeconds(), getBoolean("dns.only-passing"), getBoolean("dns.prefer-zone"));
    }

    private long ttlSeconds() {
        long seconds = getString("dns.ttl").matches("[0-9]{1,10}")
                ? getLong("dns.ttl")
                : getDuration("dns.ttl").toSeconds();
        if (seconds > Integer.MAX_VALUE)
            throw new IllegalArgumentException("dns.ttl is too long: " + getString("dns.ttl"));
        return seconds;
    }

    private void validate() {
        logLevel();
        logFormat();
        dns();
        NodeOptions.naming(() -> NodeOptions.apply(this, Grapevine.builder("any")));
        JoinSetting.validate(getList("join"));
        if (!getString("datacenter").matches("[\\w-]{1,63}"))
            throw new IllegalArgumentException("datacenter must be 1 to 63 letters, digits, dashes or underscores");
        if (getString("name").chars().anyMatch(Character::isISOControl))
            throw new IllegalArgumentException("name must not contain control characters");
        Path directory = dataDirectory();
        if (directory != null && Files.exists(directory) && !Files.isDirectory(directory))
            throw new IllegalArgumentException("data-directory = " + directory + " is not a directory");
        if (directory != null && Files.exists(directory.resolve("services.jsonl")))
            throw new IllegalArgumentException(
                    "data-directory = " + directory
                            + " has the format of Grapevine 0.2.0 and was left unchanged, so run that version or use an empty directory");
    }

    @Nullable
    Path dataDirectory() {
        return getString("data-directory").isEmpty() ? null : Path.of(getString("data-directory"));
    }

    /** The least severe messages that are logged. */
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG
    }

    /** How log messages are written. */
    public enum LogFormat {
        TEXT,
        JSON
    }

    public LogLevel logLevel() {
        return getChoice("log.level", List.of(LogLevel.values()));
    }

    public LogFormat logFormat() {
        return getChoice("log.format", List.of(LogFormat.values()));
    }

    Map<String, String> getMap(String name) {
        Map<String, String> map = new TreeMap<>();
        Config entries = config.getConfig(name);
        entries.root().forEach((key, value) -> {
            if (value.valueType() == ConfigValueType.OBJECT || value.valueType() == ConfigValueType.LIST)
                throw new IllegalArgumentException(name + "." + key + " must be text: put a name with dots in quotes");
            // As written: the number 1.10 would become 1.1.
            if (value.valueType() != ConfigValueType.NULL) map.put(key, entries.getString(ConfigUtil.joinPath(key)));
        });
        return map;
    }

    /**
     * Returns the configured services.
     *
     * @throws IllegalArgumentException if a definition is invalid
     */
    List<Registration> services() {
        try {
            return config.getList("services").stream()
                    .map(definition -> Json.convertStrictly(
                            Objects.requireNonNullElse(asWritten(definition), Map.of()), Registration.class))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("services: " + e.getMessage(), e);
        }
    }

    /** Unwraps a value, but keeps the text of a number that would print differently, such as the version 1.10. */
    private static @Nullable Object asWritten(ConfigValue value) {
        if (value instanceof ConfigList list)
            return list.stream().map(Settings::asWritten).toList();
        if (value instanceof ConfigObject object) {
            Map<String, @Nullable Object> fields = new TreeMap<>();
            object.forEach((key, field) -> fields.put(key, asWritten(field)));
            return fields;
        }
        if (value.valueType() != ConfigValueType.NUMBER) return value.unwrapped();
        String text = value.atKey("number").getString("number");
        return text.equals(value.unwrapped().toString()) ? value.unwrapped() : text;
    }

    /** Returns the changed settings that need a restart, which is all but tags, services and logging. */
    public List<String> changedSince(Settings previous) {
        List<String> changed = new ArrayList<>();
        for (Map.Entry<String, ConfigValue> entry : config.entrySet()) {
            String name = entry.getKey();
            if (!name.startsWith("tags.")
                    && !name.startsWith("log.")
                    && !name.equals("services")
                    && !name.equals("config-dir")
                    && !entry.getValue().unwrapped().equals(previous.config.getAnyRef(name))) changed.add(name);
        }
        return changed;
    }

    /** Returns each setting with its value and origin. Hides secrets: the key, the token and the check definitions. */
    public Map<String, Source> sources() {
        Map<String, Source> sources = new TreeMap<>();
        for (Map.Entry<String, ConfigValue> entry : config.entrySet()) {
            Object value = entry.getKey().equals("services")
                    ? services().stream().map(Registration::serviceId).toList()
                    : entry.getValue().unwrapped();
            boolean secret = entry.getKey().equals("key") || entry.getKey().matches("http\\.(read-)?token");
            sources.put(
                    entry.getKey(),
                    new Source(
                            secret && !value.toString().isEmpty() ? "(set)" : value,
                            entry.getValue().origin().description().replaceFirst("^default: .*", "default")));
        }
        return sources;
    }

    /** A value and its origin. */
    public record Source(Object value, String from) {}
}
