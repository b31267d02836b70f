package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Output;
import dev.grapevine.sim.scenario.Scenario;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Options that select a scenario and override its values. */
public final class ScenarioOptions {
    /** A placeholder in a command's footer, replaced by {@link #list}. */
    public static final String LIST = "{scenarios}";

    @Parameters(paramLabel = "SCENARIO", description = "A file (HOCON), or one of the scenarios listed below.")
    String scenario = "";

    @Option(names = "--nodes", paramLabel = "N", description = "Initial number of nodes.")
    @Nullable
    Integer nodes;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Override a scenario value, for example --set network.loss=0.1; repeatable.")
    Map<String, String> overrides = new LinkedHashMap<>();

    /** Lists the built-in scenarios, one per line. */
    public static String list() {
        return Scenario.LIBRARY.stream()
                .map(name -> "  %-16s  %s%n".formatted(name, Scenario.about(name)))
                .collect(Collectors.joining("", "\nScenarios:\n", ""));
    }

    void check(Output output) {
        if (scenario.equals("pod-life"))
            throw output.usageError(
                    "pod-life is a set of faults, and no scenario: run grapevine sim check --only pod-life");
    }

    Map<String, String> settings() {
        Map<String, String> settings = new LinkedHashMap<>(overrides);
        if (nodes != null) settings.put("nodes", nodes.toString());
        return settings;
    }

    /** Returns the command line that reproduces a run. */
    static String commandLine(String scenario, long seed, Map<String, String> settings) {
        StringBuilder line = new StringBuilder("grapevine sim run " + scenario + " --seed " + seed);
        settings.forEach((key, value) ->
                line.append(key.equals("nodes") ? " --nodes " + value : " --set '" + key + "=" + value + "'"));
        return line.toString();
    }
}
