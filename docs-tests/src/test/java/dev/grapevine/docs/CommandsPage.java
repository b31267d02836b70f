package dev.grapevine.docs;

import static dev.grapevine.docs.Markdown.code;
import static dev.grapevine.docs.Markdown.escape;
import static java.util.stream.Collectors.joining;

import dev.grapevine.cli.CommandTree;
import dev.grapevine.cli.sim.ScenarioOptions;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Describes every command and option from picocli's model. */
final class CommandsPage {
    /** An option that this many commands share is described once. */
    private static final int COMMON_FROM = 7;

    private static final String USUAL_EXIT_CODES = "`0` success; `1` failure; `2` usage error";

    private record Argument(String syntax, String meaning) {}

    private CommandsPage() {}

    static Markdown render() {
        List<CommandSpec> commands = below(CommandTree.create()).toList();
        Markdown page = new Markdown().block("# Commands").block("""
                In a checkout, write `./grapevine`. `--help` prints the same for one command. `grapevine serf` takes
                [Serf's own flags](serf-agent.md).
                """).table("command", "purpose");
        for (CommandSpec command : commands)
            page.row(
                    "[" + code(command.qualifiedName()) + "](#" + command.qualifiedName("-") + ")",
                    text(command.usageMessage().description()[0]));
        List<Argument> all = commands.stream().flatMap(CommandsPage::arguments).toList();
        List<Argument> common = all.stream()
                .distinct()
                .filter(argument -> Collections.frequency(all, argument) >= COMMON_FROM)
                .toList();
        table(common, page.block("## Common options"));
        page.block("Exit codes, unless a command lists its own: " + USUAL_EXIT_CODES + ".");
        commands.forEach(command -> describe(command, common, page));
        return page;
    }

    private static Stream<CommandSpec> below(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .distinct()
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .flatMap(command -> Stream.concat(Stream.of(command.getCommandSpec()), below(command)));
    }

    private static void describe(CommandSpec command, List<Argument> common, Markdown page) {
        UsageMessageSpec usage = command.usageMessage();
        page.block("## " + command.qualifiedName()).block(text(usage.description()));
        table(arguments(command).filter(argument -> !common.contains(argument)).toList(), page);
        String shared = arguments(command)
                .filter(common::contains)
                .map(argument -> code(argument.syntax().replaceFirst(" [^-].*", "")))
                .collect(joining(", "));
        if (!shared.isEmpty()) page.block("[Common options](#common-options): " + shared + ".");

        String exitCodes = usage.exitCodeList().entrySet().stream()
                .map(exit -> code(exit.getKey().strip()) + " " + text(exit.getValue()))
                .collect(joining("; "));
        if (!exitCodes.equals(USUAL_EXIT_CODES)) page.block("Exit codes: " + exitCodes + ".");
        List<String> examples = Arrays.stream(usage.footer())
                .filter(line -> !line.equals(ScenarioOptions.LIST))
                .map(String::strip)
                .toList();
        if (!examples.isEmpty()) page.block("```\n" + String.join("\n", examples) + "\n```");
        if (command.qualifiedName().equals("grapevine sim run")) page.block("```" + ScenarioOptions.list() + "```");
    }

    private static Stream<Argument> arguments(CommandSpec command) {
        return Stream.concat(
                        command.positionalParameters().stream(),
                        command.options().stream().filter(option -> !option.usageHelp() && !option.versionHelp()))
                .filter(argument -> !argument.hidden())
                .map(argument -> new Argument(
                        syntax(argument), (argument.required() ? "Required. " : "") + text(argument.description())));
    }

    private static void table(List<Argument> arguments, Markdown page) {
        if (!arguments.isEmpty()) page.table("argument", "meaning");
        arguments.forEach(argument -> page.row(code(argument.syntax()), argument.meaning()));
    }

    private static String syntax(ArgSpec argument) {
        if (!(argument instanceof OptionSpec option))
            return argument.paramLabel() + (argument.isMultiValue() ? "..." : "");
        return String.join(", ", option.names()) + (option.arity().max() > 0 ? " " + option.paramLabel() : "");
    }

    /** picocli's texts are format strings. */
    private static String text(String... lines) {
        return escape(String.join(" ", lines).replace("%n", " ").replace("%%", "%"));
    }
}
