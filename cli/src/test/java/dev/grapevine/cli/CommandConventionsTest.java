package dev.grapevine.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.grapevine.cli.sim.ScenarioOptions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi.Style;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Checks that all commands follow the same conventions for options, output and help. */
class CommandConventionsTest {
    private static final String PREFIX = "grapevine ";
    private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");
    private static final CommandLine PROGRAM = Main.program();
    private static final List<CommandSpec> COMMANDS = withSubcommands(PROGRAM).toList();

    private static Stream<CommandSpec> withSubcommands(CommandLine command) {
        return Stream.concat(
                Stream.of(command.getCommandSpec()),
                command.getSubcommands().values().stream().flatMap(CommandConventionsTest::withSubcommands));
    }

    @Test
    void anOptionHasOneNameAndTheSameParameterEverywhere() {
        Map<String, Set<String>> labelsByOption = new TreeMap<>();
        for (CommandSpec command : COMMANDS)
            for (OptionSpec option : command.options()) {
                if (option.usageHelp() || option.versionHelp()) continue;
                assertThat(option.names()).hasSize(1);
                labelsByOption
                        .computeIfAbsent(option.longestName(), name -> new TreeSet<>())
                        .add(option.arity().max() == 0 ? "nothing" : option.paramLabel());
            }
        labelsByOption.remove("--join"); // inspect takes the host as its argument, so "--join HOST" reads the same
        assertThat(labelsByOption)
                .allSatisfy((option, labels) -> assertThat(labels).as(option).hasSize(1));
    }

    @Test
    void eachCommandWithAResultPrintsJson() {
        assertThat(COMMANDS)
                .filteredOn(command -> command.subcommands().isEmpty() && command.findOption("--json") == null)
                .extracting(CommandSpec::name)
                .containsExactlyInAnyOrder("keygen", "trace", "serf");
    }

    @Test
    void eachCommandHasExamplesThatCanBeCopied() {
        for (CommandSpec command : COMMANDS) {
            List<String> examples = Stream.of(command.usageMessage().footer())
                    .filter(line -> !line.startsWith("  # ") && !line.equals(ScenarioOptions.LIST))
                    .filter(line -> !line.startsWith("  curl ") && !line.startsWith("  dig "))
                    .toList();
            assertThat(examples)
                    .as(command.qualifiedName())
                    .anyMatch(line -> line.contains(command.qualifiedName()))
                    .allMatch(line -> line.contains(PREFIX));
            for (String example : examples)
                assertThatCode(() -> PROGRAM.parseArgs(arguments(example)))
                        .as(example)
                        .doesNotThrowAnyException();
        }
    }

    @Test
    void theHelpIsReadableOnALightTerminal() {
        assertThat(COMMANDS)
                .flatExtracting(
                        command -> command.commandLine().getColorScheme().optionStyles())
                .containsOnly(Style.bold);
    }

    /** Splits an example into the arguments that a shell would pass. */
    private static String[] arguments(String example) {
        String rest = example.substring(example.indexOf(PREFIX) + PREFIX.length())
                .replaceFirst("((?:'[^']*'|[^|)])*).*", "$1");
        return WORD.matcher(rest).results().map(MatchResult::group).toArray(String[]::new);
    }
}
