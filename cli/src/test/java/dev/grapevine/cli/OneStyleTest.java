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

/** Who knows one command knows them all. */
class OneStyleTest {
    private static final String CALL = "grapevine ";
    private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");
    private static final CommandLine PROGRAM = Main.program();
    private static final List<CommandSpec> COMMANDS = below(PROGRAM).toList();

    private static Stream<CommandSpec> below(CommandLine command) {
        return Stream.concat(
                Stream.of(command.getCommandSpec()),
                command.getSubcommands().values().stream().flatMap(OneStyleTest::below));
    }

    @Test
    void anOptionHasOneNameAndTakesTheSameInEachCommand() {
        Map<String, Set<String>> takes = new TreeMap<>();
        for (CommandSpec command : COMMANDS)
            for (OptionSpec option : command.options()) {
                if (option.usageHelp() || option.versionHelp()) continue;
                assertThat(option.names()).hasSize(1);
                takes.computeIfAbsent(option.longestName(), none -> new TreeSet<>())
                        .add(option.arity().max() == 0 ? "nothing" : option.paramLabel());
            }
        takes.remove("--join"); // a tap has the host as its argument, so "--join HOST" reads the same
        assertThat(takes)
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
                    .allMatch(line -> line.contains(CALL));
            for (String example : examples)
                assertThatCode(() -> PROGRAM.parseArgs(arguments(example)))
                        .as(example)
                        .doesNotThrowAnyException();
        }
    }

    @Test
    void theHelpNeedsNoDarkTerminal() {
        assertThat(COMMANDS)
                .flatExtracting(
                        command -> command.commandLine().getColorScheme().optionStyles())
                .containsOnly(Style.bold);
    }

    /** What a shell gives to the program. */
    private static String[] arguments(String example) {
        String rest = example.substring(example.indexOf(CALL) + CALL.length()).replaceFirst("[|)].*", "");
        return WORD.matcher(rest).results().map(MatchResult::group).toArray(String[]::new);
    }
}
