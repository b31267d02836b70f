package dev.grapevine.cli.sim;

import dev.grapevine.sim.scenario.Scenario;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The scenario of a run, and the settings that override its own. */
public final class ScenarioOptions {
    /** A placeholder in a command's footer for {@link #list}. */
    public static final String LIST = "{scenarios}";

    @Parameters(paramLabel = "SCENARIO", description = "A file (HOCON), or one of the scenarios listed below.")
    String scenario = "";

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes there are at the start.")
    @Nullable
    Integer nodes;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Replace a value of the scenario, for example --set network.loss=0.1; may be repeated.")
    Map<String, String> set = new LinkedHashMap<>();

    /** The scenarios of the library, with a line on each. */
    public static String list() {
        return Scenario.LIBRARY.stream()
                .map(name -> "  %-16s  %s%n".formatted(name, Scenario.about(name)))
                .collect(Collectors.joining("", "\nScenarios:\n", ""));
    }

    Map<String, String> settings() {
        Map<String, String> settings = new LinkedHashMap<>(set);
        if (nodes != null) settings.put("nodes", nodes.toString());
        return settings;
    }

    /** The command line that repeats this run. */
    static String replay(String scenario, long seed, Map<String, String> settings) {
        StringBuilder line = new StringBuilder("grapevine sim run " + scenario + " --seed " + seed);
        settings.forEach((key, value) ->
                line.append(key.equals("nodes") ? " --nodes " + value : " --set '" + key + "=" + value + "'"));
        return line.toString();
    }
}
