package dev.grapevine.agent;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.grapevine.Grapevine;
import dev.grapevine.settings.InvalidSettingException;
import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The rows of the {@link SettingTable} as the agent's settings. */
public final class NodeOptions {
    /** All but the partial view, since the catalog needs the full member list. */
    public static final List<Setting<?>> ALL = SettingTable.ALL.stream()
            .filter(setting -> !setting.equals(SettingTable.PARTIAL_VIEW))
            .toList();

    private NodeOptions() {}

    /** Returns a setting's name in the agent. {@code join} is Consul's word, and the CLI shares {@code GRAPEVINE_KEY}. */
    public static String nameOf(Setting<?> setting) {
        return setting.equals(SettingTable.SEEDS)
                ? "join"
                : setting.equals(SettingTable.ENCRYPTION_KEY) ? "key" : setting.name();
    }

    /** Returns a setting's default in the agent, as a configuration file has it; an empty string if there is none. */
    public static Object defaultOf(Setting<?> setting) {
        if (setting.equals(SettingTable.BIND)) return "127.0.0.1"; // an agent needs the well-known port
        Object value = Objects.requireNonNullElse(setting.defaultValue(), "");
        return value instanceof Enum || value instanceof Duration ? Setting.format(value) : value;
    }

    static Config defaults() {
        return ConfigFactory.parseMap(
                ALL.stream().collect(Collectors.toMap(NodeOptions::nameOf, NodeOptions::defaultOf)), "default");
    }

    /**
     * Gives a builder all values that are set.
     *
     * @throws InvalidSettingException if one is invalid
     */
    static Grapevine.Builder apply(Settings settings, Grapevine.Builder builder) {
        for (Setting<?> setting : ALL) {
            String name = nameOf(setting);
            if (settings.isEmpty(name) && setting.defaultValue() == null) continue;
            Object value = switch (setting.type()) {
                case FLAG -> settings.getBoolean(name);
                case CHOICE -> settings.getChoice(name, setting.choices());
                case INTEGER -> settings.getLong(name);
                case SIZE -> settings.getBytes(name);
                case NUMBER -> settings.getDouble(name);
                case DURATION -> settings.getDuration(name);
                case TEXT -> settings.getString(name);
                case PATH -> Path.of(settings.getString(name));
                case LIST ->
                    setting.equals(SettingTable.SEEDS)
                            ? JoinSetting.seeds(settings.getList(name))
                            : settings.getList(name);
                case MAP -> settings.getMap(name);
            };
            setting.applyTo(builder, value);
        }
        return builder;
    }

    /** Runs a step whose errors name the builder's methods; an operator needs the names of the agent's settings. */
    static <T> T naming(Supplier<T> step) {
        try {
            return step.get();
        } catch (InvalidSettingException e) {
            throw new IllegalArgumentException(e.describe(NodeOptions::nameOf), e);
        }
    }
}
