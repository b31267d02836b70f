package dev.grapevine.serf.agent;

import dev.grapevine.serf.node.SerfNodeBuilder;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The agent's configuration, keyed by {@link AgentSetting} name. Later sources win: defaults, then files in order, then
 * flags. As in Serf, lists are appended, tags are merged, booleans can only be turned on, and empty values are ignored.
 */
final class AgentConfig {
    private static final long MIN_NANOS = 1_000_000_000L;

    private final Map<String, Object> values = new LinkedHashMap<>();

    /** Declares the command-line flags. */
    static GoFlags flags() {
        GoFlags flags = new GoFlags().list("config-file", "config-dir");
        for (AgentSetting setting : AgentSetting.flags())
            switch (setting.kind()) {
                case TEXT, DURATION -> flags.with(setting.flag(), "");
                case TEXTS, TAGS -> flags.list(setting.flag());
                case SWITCH -> flags.with(setting.flag(), false);
                case NUMBER -> flags.with(setting.flag(), 0L);
            }
        return flags;
    }

    /** Merges the defaults, configuration files and flags. */
    static AgentConfig read(GoFlags flags) throws UserError {
        AgentConfig config = new AgentConfig();
        for (AgentSetting setting : AgentSetting.ALL)
            if (!setting.defaultValue().isEmpty()) config.set(setting.name(), setting.read(setting.defaultValue()));
        config.merge(ConfigFiles.read(flags.strings("config-file")));
        AgentConfig fromFlags = new AgentConfig();
        try {
            for (AgentSetting setting : AgentSetting.flags()) {
                String flag = setting.flag();
                fromFlags.set(
                        setting.name(),
                        switch (setting.kind()) {
                            case TEXT, DURATION -> setting.read(flags.string(flag));
                            case TEXTS -> flags.strings(flag);
                            case TAGS -> Invocation.tags(flags.strings(flag));
                            case SWITCH -> flags.bool(flag);
                            case NUMBER -> flags.number(flag);
                        });
            }
        } catch (UserError | IllegalArgumentException e) {
            throw new UserError("Error: " + e.getMessage());
        }
        config.merge(fromFlags);
        return config;
    }

    /** Sets a value whose type matches its {@link AgentSetting.Kind}: String, List, Map, Boolean or Long. */
    void set(String name, Object value) {
        values.put(name, value);
    }

    void merge(AgentConfig overrides) {
        overrides.values.forEach((name, value) -> {
            if (value instanceof List<?>) {
                List<String> merged = strings(name);
                merged.addAll(overrides.strings(name));
                set(name, merged);
            } else if (value instanceof Map<?, ?>) {
                Map<String, String> merged = tags();
                merged.putAll(overrides.tags());
                set(name, merged);
            } else if (!value.equals("")
                    && !value.equals(0L)
                    // Compression is the only boolean that defaults to true, so false must override it.
                    && (!value.equals(false) || name.equals("enable_compression"))
                    && !(name.equals("protocol") && overrides.number(name) < 0)) set(name, value);
        });
    }

    /** Rejects conflicting settings and fills in host-dependent defaults. */
    AgentConfig validate(Ui ui) throws UserError {
        if (!has("node_name")) {
            try {
                set("node_name", SerfNodeBuilder.hostName());
            } catch (IllegalStateException e) {
                throw new UserError("Error determining hostname: " + e.getMessage());
            }
        }
        for (EventScript script : EventScript.parseAll(strings("event_handlers")))
            if (!script.filter().isValid()) throw new UserError("Invalid event script: " + script.description());
        if (has("mdns.interface")) {
            if (!has("discover")) throw new UserError("mDNS interface specified without enabling mDNS discovery");
            if (interfaceOf(string("mdns.interface")) == null)
                throw new UserError("Invalid mDNS network interface: " + string("mdns.interface"));
            if (isEnabled("mdns.disable_ipv4") && isEnabled("mdns.disable_ipv6"))
                throw new UserError("Invalid mDNS configuration: both IPv4 and IPv6 are disabled");
        }
        if (has("role")) {
            ui.output("Deprecation warning: 'Role' has been replaced with 'Tags'");
            Map<String, String> tags = tags();
            tags.put("role", string("role"));
            set("tags", tags);
        }
        atLeastOneSecond("retry_interval", "RetryInterval", ui);
        atLeastOneSecond("broadcast_timeout", "BroadcastTimeout", ui);
        if (isEnabled("rejoin_after_leave") && !has("snapshot_path"))
            ui.output("Warning: 'RejoinAfterLeave' enabled without snapshot file");
        return this;
    }

    private void atLeastOneSecond(String name, String displayName, Ui ui) {
        if (number(name) >= MIN_NANOS) return;
        set(name, MIN_NANOS);
        ui.output("Warning: '" + displayName + "' is too low. Setting to 1s");
    }

    static @Nullable NetworkInterface interfaceOf(String name) {
        try {
            return NetworkInterface.getByName(name);
        } catch (SocketException e) {
            return null;
        }
    }

    String string(String name) {
        return values.get(name) instanceof String text ? text : "";
    }

    boolean has(String name) {
        return !string(name).isEmpty();
    }

    List<String> strings(String name) {
        List<String> copy = new ArrayList<>();
        if (values.get(name) instanceof List<?> list) for (Object text : list) copy.add((String) text);
        return copy;
    }

    Map<String, String> tags() {
        Map<String, String> copy = new LinkedHashMap<>();
        if (values.get("tags") instanceof Map<?, ?> map)
            map.forEach((key, value) -> copy.put((String) key, (String) value));
        return copy;
    }

    boolean isEnabled(String name) {
        return Boolean.TRUE.equals(values.get(name));
    }

    boolean compression() {
        return !isEnabled("disable-compression") && !Boolean.FALSE.equals(values.get("enable_compression"));
    }

    long number(String name) {
        return values.get(name) instanceof Long number ? number : 0;
    }
}
