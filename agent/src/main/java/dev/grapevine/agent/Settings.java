package dev.grapevine.agent;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import com.typesafe.config.ConfigValueType;
import dev.grapevine.agent.http.Records;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the agent. An option of the command line counts before a variable such as {@code
 * GRAPEVINE_HTTP_ADDRESS}, this before the file, and the file before the defaults.
 */
public final class Settings {
    private static final String DEFAULTS = """
            name = ""            # unique in the cluster; empty for the name of this host
            cluster = default    # agents and services with another name are ignored
            datacenter = dc1     # what clients of Consul see
            bind = "127.0.0.1"   # where other members reach this one, with UDP and TCP; the port is 7946
            advertise = ""       # the address that others use, if it differs
            join = []            # members to join: HOST:PORT, or a name that stands for all its addresses
            key = ""             # 32 bytes in Base64, equal on all members: grapevine keygen
            in-clear = false     # run without a key although others can reach the address
            directory = ""       # what survives a restart; empty for nothing
            tags {}              # attributes of this member that all others see
            http {
              address = "127.0.0.1:8500" # as Consul's; empty for none
              token = ""                 # what clients must send; needed outside loopback
              open = false               # let everybody on the network ask without a token
              certificate = ""           # a PEM file with the certificate and its chain, for HTTPS
              private-key = ""           # a PEM file with its key
              names = []                 # host names by which clients call this agent, besides its own
            }
            dns {
              address = "127.0.0.1:8600" # as Consul's; empty for none
              ttl = 0                    # seconds that clients may keep an answer
            }
            keep-when-cut-off = false    # while nobody answers this agent, answer as before that
            checks.scripts = false       # let health checks run programs
            services = []                # services of this host, with Consul's names for their fields
            """;

    private final Config config;

    private Settings(Config config) {
        this.config = config;
    }

    /**
     * Reads all sources.
     *
     * @param options from the command line, by the name of the setting
     * @throws IllegalArgumentException with one sentence if the file cannot be read or has an unknown setting
     */
    public static Settings of(Map<String, Object> options, @Nullable Path file, Map<String, String> environment) {
        try {
            Config defaults = ConfigFactory.parseString(
                    DEFAULTS, ConfigParseOptions.defaults().setOriginDescription("default"));
            Config given = file == null ? ConfigFactory.empty() : read(file);
            Set<String> known = new TreeSet<>(names(defaults));
            for (String name : names(given))
                if (!known.contains(name) && !name.startsWith("tags."))
                    throw new IllegalArgumentException(
                            given.getValue(name).origin().description() + ": there is no setting '" + name + "'");
            Config all = ConfigFactory.parseMap(options, "command line")
                    .withFallback(variables(known, environment))
                    .withFallback(given)
                    .withFallback(defaults)
                    .resolve();
            for (Map.Entry<String, ConfigValue> each : defaults.entrySet())
                checkKind(all, each.getKey(), each.getValue().valueType());
            return new Settings(all);
        } catch (ConfigException wrong) {
            throw new IllegalArgumentException(wrong.getMessage(), wrong);
        }
    }

    /** @throws ConfigException if the value is of another kind than its default */
    private static void checkKind(Config all, String name, ConfigValueType kind) {
        switch (kind) {
            case BOOLEAN -> all.getBoolean(name);
            case LIST -> all.getList(name);
            case NUMBER -> {
                if (all.getLong(name) < 0) throw new IllegalArgumentException(name + " is below 0");
            }
            case STRING -> all.getString(name);
            case OBJECT, NULL -> {}
        }
    }

    private static Config read(Path file) {
        if (!Files.isReadable(file) || Files.isDirectory(file))
            throw new IllegalArgumentException("the file " + file + " cannot be read");
        return ConfigFactory.parseFile(file.toFile());
    }

    /** Also names of empty objects and lists, which have no entries. */
    private static Set<String> names(Config config) {
        Set<String> names = new TreeSet<>();
        for (Map.Entry<String, ConfigValue> each : config.entrySet()) names.add(each.getKey());
        if (config.hasPath("tags")) names.add("tags");
        return names;
    }

    private static Config variables(Set<String> names, Map<String, String> environment) {
        Config found = ConfigFactory.empty();
        for (String name : names) {
            String variable = "GRAPEVINE_"
                    + name.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
            String value = environment.get(variable);
            if (value == null || name.equals("tags") || name.equals("services")) continue;
            Object parsed = name.equals("join") || name.equals("http.names") ? List.of(value.split(",")) : value;
            found = found.withValue(name, ConfigValueFactory.fromAnyRef(parsed, "variable " + variable));
        }
        return found;
    }

    /** Empty if it is not set. */
    String text(String name) {
        return config.getString(name).strip();
    }

    boolean flag(String name) {
        return config.getBoolean(name);
    }

    long number(String name) {
        return config.getLong(name);
    }

    List<String> list(String name) {
        List<String> list = new ArrayList<>(config.getStringList(name));
        list.removeIf(String::isBlank);
        return list;
    }

    /** An agent runs no application, so it owns no keys of rings unless its settings give it a weight. */
    Map<String, String> tags() {
        Map<String, String> tags = new TreeMap<>(Map.of("weight", "0"));
        config.getConfig("tags").root().forEach((name, value) -> tags.put(name, String.valueOf(value.unwrapped())));
        return tags;
    }

    /** @throws IllegalArgumentException if one is described wrongly */
    List<Registration> services() {
        try {
            return config.getList("services").stream()
                    .map(each -> Records.STRICT.from(each.unwrapped(), Registration.class))
                    .toList();
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException("services: " + wrong.getMessage(), wrong);
        }
    }

    /** Settings that were different before and hold from the next start on: all but the tags and services. */
    public List<String> changedSince(Settings before) {
        List<String> changed = new ArrayList<>();
        for (Map.Entry<String, ConfigValue> each : config.entrySet()) {
            String name = each.getKey();
            if (!name.startsWith("tags.")
                    && !name.equals("services")
                    && !each.getValue().unwrapped().equals(before.config.getAnyRef(name))) changed.add(name);
        }
        return changed;
    }

    /** Each setting with its value and where that comes from. Secrets are not shown: the key, the token, and what checks send. */
    public Map<String, Source> sources() {
        Map<String, Source> sources = new TreeMap<>();
        for (Map.Entry<String, ConfigValue> each : config.entrySet()) {
            Object value = each.getKey().equals("services")
                    ? services().stream().map(Registration::serviceId).toList()
                    : each.getValue().unwrapped();
            boolean secret = each.getKey().equals("key") || each.getKey().equals("http.token");
            sources.put(
                    each.getKey(),
                    new Source(
                            secret && !value.toString().isEmpty() ? "(set)" : value,
                            each.getValue().origin().description().replaceFirst("^default: .*", "default")));
        }
        return sources;
    }

    /** A value and where it comes from. */
    public record Source(Object value, String from) {}
}
