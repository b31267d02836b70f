package dev.grapevine.cli.agent;

import dev.grapevine.agent.NodeOptions;
import dev.grapevine.cli.output.Output;
import dev.grapevine.settings.Setting;
import dev.grapevine.settings.Setting.Type;
import dev.grapevine.settings.SettingTable;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Gives the agent an option for each of the node's settings that is a single value, and no secret. */
final class SettingOptions implements IModelTransformer {
    private static final List<Setting<?>> SETTINGS = NodeOptions.ALL.stream()
            .filter(setting -> setting.type() != Type.LIST && setting.type() != Type.MAP)
            .filter(setting -> !setting.equals(SettingTable.ENCRYPTION_KEY))
            .filter(setting -> !setting.name().startsWith("tls."))
            .toList();

    @Override
    public CommandSpec transform(CommandSpec command) {
        for (Setting<?> setting : SETTINGS) command.addOption(option(setting));
        return new Output.WithoutReport().transform(command);
    }

    /** Adds the values that were given, by their names in the configuration file. */
    static void addTo(Map<String, Object> settings, CommandSpec command) {
        for (Setting<?> setting : SETTINGS)
            if (command.findOption(nameOf(setting)).getValue() instanceof Object value)
                settings.put(setting.name(), value);
    }

    private static String nameOf(Setting<?> setting) {
        return setting.equals(SettingTable.DATA_DIRECTORY) ? "--data-dir" : "--" + setting.name();
    }

    private static OptionSpec option(Setting<?> setting) {
        boolean isFlag = setting.type() == Type.FLAG;
        String firstSentence = setting.meaning().replaceFirst("(?<=\\.) [A-Z].*", "");
        String byDefault = isFlag ? "" : Setting.format(NodeOptions.defaultOf(setting));
        return OptionSpec.builder(nameOf(setting))
                .type(isFlag ? Boolean.class : String.class)
                .paramLabel(label(setting))
                .description(
                        firstSentence.replace("`", "") + (byDefault.isEmpty() ? "" : " Default: " + byDefault + "."))
                .build();
    }

    /** Returns the label that other commands have for an option of this name. */
    private static String label(Setting<?> setting) {
        if (setting.equals(SettingTable.FANOUT)) return "K";
        return switch (setting.type()) {
            case CHOICE -> setting.choices().stream().map(Setting::format).collect(Collectors.joining("|"));
            case TEXT -> setting.equals(SettingTable.CLUSTER) ? "NAME" : "ADDRESS[:PORT]";
            case PATH -> "DIR";
            default -> setting.type().name();
        };
    }
}
