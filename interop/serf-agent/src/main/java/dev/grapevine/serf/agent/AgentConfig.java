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
 * The settings of an agent, by the names of {@link AgentSetting}. Later sources win: defaults, then files in order,
 * then flags. As in the real agent, lists grow, tags merge, switches can only be turned on, and empty values change
 * nothing.
 */
final class AgentConfig {
    private static final long MIN_NANOS = 1_000_000_000L;

    private final Map<String, Object> values = new LinkedHashMap<>();

    /** Reads the flags alone. */
    static GoFlags flags(List<String> args) throws UserError {
        GoFlags flags = new GoFlags().list("config-file", "config-dir");
        for (AgentSetting setting : AgentSetting.flags())
            switch (setting.kind()) {
                case TEXT, DURATION -> flags.with(setting.flag(), "");
                case TEXTS, TAGS -> flags.list(setting.flag());
                case SWITCH -> flags.with(setting.flag(), false);
                case NUMBER -> flags.with(setting.flag(), 0L);
            }
        flags.parse(args);
        return flags;
    }

    /** The settings from all sources. */
    static AgentConfig read(GoFlags flags) throws UserError {
        AgentConfig config = new AgentConfig();
        for (AgentSetting setting : AgentSetting.ALL)
            if (!setting.byDefault().isEmpty()) config.set(setting.name(), setting.read(setting.byDefault()));
        config.merge(ConfigFiles.read(flags.texts("config-file")));
        AgentConfig given = new AgentConfig();
        try {
            for (AgentSetting setting : AgentSetting.flags()) {
                String flag = setting.flag();
                given.set(
                        setting.name(),
                        switch (setting.kind()) {
                            case TEXT, DURATION -> setting.read(flags.text(flag));
                            case TEXTS -> flags.texts(flag);
                            case TAGS -> ClientCall.tags(flags.texts(flag));
                            case SWITCH -> flags.bool(flag);
                            case NUMBER -> flags.number(flag);
                        });
            }
        } catch (UserError | IllegalArgumentException wrong) {
            throw new UserError("Error: " + wrong.getMessage());
        }
        config.merge(given);
        return config;
    }

    /** Sets a value of the type of its {@link AgentSetting.Kind}: String, List, Map, Boolean or Long. */
    void set(String name, Object value) {
        values.put(name, value);
    }

    void merge(AgentConfig later) {
        later.values.forEach((name, value) -> {
            if (value instanceof List<?>) {
                List<String> all = texts(name);
                all.addAll(later.texts(name));
                set(name, all);
            } else if (value instanceof Map<?, ?>) {
                Map<String, String> all = tags();
                all.putAll(later.tags());
                set(name, all);
            } else if (!value.equals("")
                    && !value.equals(0L)
                    // Compression is the one switch that is on by default, so "off" must count.
                    && (!value.equals(false) || name.equals("enable_compression"))
                    && !(name.equals("protocol") && later.number(name) < 0)) set(name, value);
        });
    }

    /** Checks settings that exclude each other, and completes those that depend on this computer. */
    AgentConfig checked(Ui ui) throws UserError {
        if (!has("node_name")) {
            try {
                set("node_name", SerfNodeBuilder.hostName());
            } catch (IllegalStateException unknown) {
                throw new UserError("Error determining hostname: " + unknown.getMessage());
            }
        }
        for (EventScript script : EventScript.parseAll(texts("event_handlers")))
            if (!script.filter().isValid()) throw new UserError("Invalid event script: " + script.described());
        if (has("mdns.interface")) {
            if (!has("discover")) throw new UserError("mDNS interface specified without enabling mDNS discovery");
            if (interfaceOf(text("mdns.interface")) == null)
                throw new UserError("Invalid mDNS network interface: route ip+net: no such network interface");
            if (isOn("mdns.disable_ipv4") && isOn("mdns.disable_ipv6"))
                throw new UserError("Invalid mDNS configuration: both IPv4 and IPv6 are disabled");
        }
        if (has("role")) {
            ui.output("Deprecation warning: 'Role' has been replaced with 'Tags'");
            Map<String, String> tags = tags();
            tags.put("role", text("role"));
            set("tags", tags);
        }
        atLeastOneSecond("retry_interval", "RetryInterval", ui);
        atLeastOneSecond("broadcast_timeout", "BroadcastTimeout", ui);
        if (isOn("rejoin_after_leave") && !has("snapshot_path"))
            ui.output("Warning: 'RejoinAfterLeave' enabled without snapshot file");
        return this;
    }

    private void atLeastOneSecond(String name, String called, Ui ui) {
        if (number(name) >= MIN_NANOS) return;
        set(name, MIN_NANOS);
        ui.output("Warning: '" + called + "' is too low. Setting to 1s");
    }

    static @Nullable NetworkInterface interfaceOf(String name) {
        try {
            return NetworkInterface.getByName(name);
        } catch (SocketException unknown) {
            return null;
        }
    }

    String text(String name) {
        return values.get(name) instanceof String text ? text : "";
    }

    boolean has(String name) {
        return !text(name).isEmpty();
    }

    List<String> texts(String name) {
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

    boolean isOn(String name) {
        return Boolean.TRUE.equals(values.get(name));
    }

    boolean compression() {
        return !isOn("disable-compression") && !Boolean.FALSE.equals(values.get("enable_compression"));
    }

    long number(String name) {
        return values.get(name) instanceof Long number ? number : 0;
    }
}
