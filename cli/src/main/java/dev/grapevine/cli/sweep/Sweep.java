package dev.grapevine.cli.sweep;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigValue;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.sim.scenario.Scenario;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.zip.CRC32;

/**
 * A parameter sweep: a scenario, the values to vary, and the number of seeds per combination.
 *
 * <p>{@code profile} and the keys under {@code settings}, {@code rumors} and {@code state} are <b>choices</b>, which a
 * user can tune. All other keys are <b>conditions</b> of the environment. Each combination of conditions also runs with
 * the default settings, as a baseline.
 */
public final class Sweep {
    /** Marks a choice that keeps the scenario's value. */
    public static final String DEFAULT = "default";

    /** The built-in sweeps, each shipped with its result table. */
    public static final List<String> LIBRARY = List.of("profiles", "lan", "local", "wan");

    /** Speed, cost and errors, in the order that {@link Point#mean} expects. */
    private static final List<String> DEFAULT_METRICS =
            List.of("detectionAllSeconds.max", "settledBytesPerNodePerSecond", "liveMembersFailed");

    private static final int MAX_SAMPLES = 50;

    private static final Set<String> KEYS = Set.of("scenario", "set", "vary", "seeds", "metrics", "about");

    private final String source;
    private final String scenario;
    private final String scenarioText;
    private final Map<String, String> fixedSettings = new LinkedHashMap<>();
    private final List<Grid> grids = new ArrayList<>();
    private final int seeds;
    private final List<String> metrics;

    /** The Cartesian product of conditions and choices, plus a baseline for each combination of conditions. */
    private record Grid(List<Axis> conditions, List<Axis> choices) {
        long size() {
            return size(conditions) * (choices.isEmpty() ? 1 : 1 + size(choices));
        }

        static long size(List<Axis> axes) {
            double size = 1; // inexact above 2^53, far beyond any run limit
            for (Axis axis : axes) size *= axis.count();
            return (long) Math.min(size, 1e15);
        }

        Map<String, String> point(long index) {
            long perCondition = choices.isEmpty() ? 1 : 1 + size(choices);
            Map<String, String> point = new LinkedHashMap<>();
            put(conditions, index / perCondition, point);
            long choice = index % perCondition;
            if (choice == 0) for (Axis axis : choices) point.put(axis.key(), DEFAULT);
            else put(choices, choice - 1, point);
            return point;
        }

        private static void put(List<Axis> axes, long index, Map<String, String> point) {
            long stride = size(axes);
            for (Axis axis : axes) {
                stride /= axis.count();
                point.put(axis.key(), axis.valueAt().apply((int) (index / stride % axis.count())));
            }
        }
    }

    private Sweep(String source, Config file) {
        this.source = source;
        new TreeMap<>(file.root()).forEach((key, value) -> {
            if (!KEYS.contains(key))
                throw Axis.invalid(
                        value, "unknown key " + key + ": expected one of " + String.join(", ", new TreeSet<>(KEYS)));
        });
        scenario = file.hasPath("scenario") ? file.getString("scenario") : "plan";
        scenarioText = Scenario.text(scenario);
        if (file.hasPath("set"))
            forEachLeaf("", file.getObject("set"), (key, value) -> fixedSettings.put(key, Axis.render(value)));
        double count = file.hasPath("seeds") ? file.getDouble("seeds") : 3;
        seeds = (int) count;
        if (seeds < 1 || seeds != count) throw Axis.invalid(file.getValue("seeds"), "seeds must be a positive integer");
        metrics = file.hasPath("metrics") ? List.copyOf(file.getStringList("metrics")) : DEFAULT_METRICS;
        if (metrics.isEmpty()) throw Axis.invalid(file.getValue("metrics"), "metrics must not be empty");
        for (String metric : metrics)
            if (metrics.indexOf(metric) != metrics.lastIndexOf(metric))
                throw Axis.invalid(file.getValue("metrics"), "metrics lists " + metric + " twice");
        ConfigValue vary = file.hasPath("vary")
                ? file.getValue("vary")
                : ConfigFactory.empty().root();
        for (ConfigValue grid : vary instanceof ConfigList list ? list : List.of(vary)) {
            if (!(grid instanceof ConfigObject section)) throw Axis.invalid(grid, "vary must be a section, { ... }");
            List<Axis> axes = new ArrayList<>();
            forEachLeaf("", section, (key, value) -> axes.add(Axis.of(key, value)));
            grids.add(new Grid(
                    axes.stream().filter(axis -> !isChoice(axis.key())).toList(),
                    axes.stream().filter(axis -> isChoice(axis.key())).toList()));
            if (!grids.getLast()
                    .point(0)
                    .keySet()
                    .equals(grids.getFirst().point(0).keySet()))
                throw Axis.invalid(grid, "all sections of vary need the same keys");
        }
        if (grids.isEmpty()) throw Axis.invalid(vary, "vary must not be an empty list");
    }

    /**
     * Parses a sweep.
     *
     * @param source a name from {@link #LIBRARY}, or a file
     * @throws IllegalArgumentException if it is invalid; the one-line message gives the location
     */
    public static Sweep read(String source) {
        ConfigParseOptions options = ConfigParseOptions.defaults().setOriginDescription(source);
        try {
            String text = LIBRARY.contains(source) ? resource(source + ".conf") : Files.readString(Path.of(source));
            return new Sweep(source, ConfigFactory.parseString(text, options).resolve());
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    source + ": no such file; built-in sweeps: " + String.join(", ", LIBRARY));
        } catch (ConfigException e) {
            throw new IllegalArgumentException(
                    String.valueOf(e.getMessage()).lines().findFirst().orElse(source));
        }
    }

    static String resource(String name) {
        return Dashboard.resource("/dev/grapevine/cli/sweep/" + name);
    }

    /** Returns whether a user can tune this key, as opposed to a condition such as packet loss or load. */
    public static boolean isChoice(String key) {
        return key.equals("profile") || key.matches("(settings|rumors|state)\\..*");
    }

    /** Visits the leaf keys below a section, in file order. */
    private static void forEachLeaf(String path, ConfigObject section, BiConsumer<String, ConfigValue> visitor) {
        section.entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<String, ConfigValue> entry) ->
                                entry.getValue().origin().lineNumber())
                        .thenComparing(Map.Entry::getKey))
                .forEach(entry -> {
                    String key = path + entry.getKey();
                    if (entry.getValue() instanceof ConfigObject inner && !Axis.isRange(inner))
                        forEachLeaf(key + ".", inner, visitor);
                    else visitor.accept(key, entry.getValue());
                });
    }

    /** Returns the swept keys: conditions first, then choices. */
    public List<String> keys() {
        return List.copyOf(grids.getFirst().point(0).keySet());
    }

    /** Returns the metrics that each run reports. */
    public List<String> metrics() {
        return metrics;
    }

    /** Returns the scenario's name or file. */
    public String scenario() {
        return scenario;
    }

    /** Returns the number of runs: combinations times seeds. */
    public long size() {
        return grids.stream().mapToLong(Grid::size).sum() * seeds;
    }

    /** Returns a checksum of the scenario and the fixed settings, which keeps rows of different sweeps apart. */
    String fingerprint() {
        CRC32 crc = new CRC32();
        crc.update((scenarioText + fixedSettings).getBytes(StandardCharsets.UTF_8));
        return "%08x".formatted(crc.getValue());
    }

    /** Returns a run's values of the swept keys. Runs at the same point differ only in their seed. */
    public Map<String, String> point(long run) {
        long point = run / seeds;
        for (Grid grid : grids) {
            if (point < grid.size()) return grid.point(point);
            point -= grid.size();
        }
        throw new IndexOutOfBoundsException("run " + run);
    }

    /** Returns the run at an index in {@code [0, size())}. */
    public Run run(long index) {
        return new Run(scenario, scenarioText, settings(point(index)), index % seeds + 1, metrics);
    }

    /** Returns the scenario overrides that reproduce a point. */
    public Map<String, String> settings(Map<String, String> point) {
        Map<String, String> settings = new LinkedHashMap<>(fixedSettings);
        point.forEach((key, value) -> {
            if (!value.equals(DEFAULT)) settings.put(key, value);
        });
        return settings;
    }

    /**
     * Estimates the total CPU time in seconds from a sample of the runs.
     *
     * @throws IllegalArgumentException if every sampled run is invalid
     */
    public double estimatedSeconds() {
        long size = size();
        long samples = Math.min(size, MAX_SAMPLES);
        double sum = 0;
        int validSamples = 0;
        IllegalArgumentException lastError = null;
        for (long i = 0; i < samples; i++) {
            try {
                sum += withRun(i * size / samples, Run::estimatedSeconds);
                validSamples++;
            } catch (IllegalArgumentException e) {
                lastError = e;
            }
        }
        if (validSamples == 0 && lastError != null) throw lastError;
        return sum * size / validSamples;
    }

    /**
     * Validates every combination.
     *
     * @throws IllegalArgumentException naming the first invalid one
     */
    public void validate() {
        for (long i = 0; i < size(); i += seeds) withRun(i, Run::scenario);
        run(0).checkMetrics();
    }

    private <T> T withRun(long index, Function<Run, T> action) {
        try {
            return action.apply(run(index));
        } catch (IllegalArgumentException e) {
            Map<String, String> point = point(index);
            // The scenario reports overrides as --set options, but here they come from the sweep file.
            throw new IllegalArgumentException(source + ": "
                    + String.valueOf(e.getMessage()).replaceFirst("^--set [^ ]+:\\d+: ", "")
                    + (point.isEmpty() ? "" : " (with " + Point.describe(point) + ")"));
        }
    }
}
