package dev.grapevine.docs;

import static dev.grapevine.docs.Markdown.code;
import static dev.grapevine.docs.Markdown.escape;

import dev.grapevine.cli.CommandTree;
import dev.grapevine.cli.sim.ScenarioOptions;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Describes every command and option from picocli's model. */
final class CommandsPage {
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
        commands.forEach(command -> describe(command, page));
        return page;
    }

    private static Stream<CommandSpec> below(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .distinct()
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .flatMap(command -> Stream.concat(Stream.of(command.getCommandSpec()), below(command)));
    }

    private static void describe(CommandSpec command, Markdown page) {
        UsageMessageSpec usage = command.usageMessage();
        page.block("## " + command.qualifiedName()).block(text(usage.description()));
        List<? extends ArgSpec> arguments = Stream.concat(
                        command.positionalParameters().stream(),
                        command.options().stream().filter(option -> !option.usageHelp() && !option.versionHelp()))
                .filter(argument -> !argument.hidden())
                .toList();
        if (!arguments.isEmpty()) page.table("argument", "meaning");
        for (ArgSpec argument : arguments)
            page.row(code(syntax(argument)), (argument.required() ? "Required. " : "") + text(argument.description()));

        page.block("Exit codes: "
                + String.join(
                        "; ",
                        usage.exitCodeList().entrySet().stream()
                                .map(exit -> code(exit.getKey().strip()) + " " + text(exit.getValue()))
                                .toList())
                + ".");
        List<String> examples = Arrays.stream(usage.footer())
                .filter(line -> !line.equals(ScenarioOptions.LIST))
                .map(String::strip)
                .toList();
        if (!examples.isEmpty()) page.block("```\n" + String.join("\n", examples) + "\n```");
        if (command.qualifiedName().equals("grapevine sim run")) page.block("```" + ScenarioOptions.list() + "```");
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
