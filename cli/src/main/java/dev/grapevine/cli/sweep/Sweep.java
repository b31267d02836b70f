package dev.grapevine.cli.sweep;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigValue;
import dev.grapevine.sim.scenario.Scenario;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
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
import java.util.function.Function;
import java.util.zip.CRC32;

/**
 * A scenario, the settings to vary, and the seeds of each combination. Keys of {@code settings}, {@code rumors} and
 * {@code state}, and the {@code profile}, are <b>choices</b>; all others are <b>conditions</b>, which nobody can choose.
 * Each combination of conditions also runs with the default settings, so that there is something to compare with.
 */
public final class Sweep {
    /** The value of a choice that the scenario decides. */
    public static final String DEFAULT = "default";

    /** Sweeps that ship with the library, with the tables that they made. */
    public static final List<String> LIBRARY = List.of("profiles", "lan", "local", "wan");

    /** What a planner asks for: speed first, then the price, then mistakes. */
    private static final List<String> USUAL =
            List.of("detectionAllSeconds.max", "settledBytesPerNodePerSecond", "liveMembersFailed");

    private static final int SAMPLES = 50;

    private static final Set<String> KEYS = Set.of("scenario", "set", "vary", "seeds", "measures", "about");

    private final String source;
    private final String scenario;
    private final String text;
    private final Map<String, String> set = new LinkedHashMap<>();
    private final List<Grid> grids = new ArrayList<>();
    private final int seeds;
    private final List<String> measures;

    /** Every combination of some conditions and choices. */
    private record Grid(List<Values> conditions, List<Values> choices) {
        long size() {
            return size(conditions) * (choices.isEmpty() ? 1 : 1 + size(choices));
        }

        static long size(List<Values> all) {
            double size = 1; // above 2^53 it is not exact, and far beyond any limit
            for (Values each : all) size *= each.count();
            return (long) Math.min(size, 1e15);
        }

        Map<String, String> point(long number) {
            long perCondition = choices.isEmpty() ? 1 : 1 + size(choices);
            Map<String, String> point = new LinkedHashMap<>();
            put(conditions, number / perCondition, point);
            long choice = number % perCondition;
            if (choice == 0) for (Values each : choices) point.put(each.key(), DEFAULT);
            else put(choices, choice - 1, point);
            return point;
        }

        private static void put(List<Values> all, long number, Map<String, String> point) {
            long rest = size(all);
            for (Values each : all) {
                rest /= each.count();
                point.put(each.key(), each.at().apply((int) (number / rest % each.count())));
            }
        }
    }

    private Sweep(String source, Config file) {
        this.source = source;
        new TreeMap<>(file.root()).forEach((key, value) -> {
            if (!KEYS.contains(key))
                throw Values.wrong(
                        value, "unknown key " + key + ": known are " + String.join(", ", new TreeSet<>(KEYS)));
        });
        scenario = file.hasPath("scenario") ? file.getString("scenario") : "plan";
        text = Scenario.text(scenario);
        if (file.hasPath("set")) leaves("", file.getObject("set"), (key, value) -> set.put(key, Values.text(value)));
        double count = file.hasPath("seeds") ? file.getDouble("seeds") : 3;
        seeds = (int) count;
        if (seeds < 1 || seeds != count)
            throw Values.wrong(file.getValue("seeds"), "seeds must be a whole number, at least 1");
        measures = file.hasPath("measures") ? List.copyOf(file.getStringList("measures")) : USUAL;
        if (measures.isEmpty()) throw Values.wrong(file.getValue("measures"), "measures is empty");
        ConfigValue vary = file.hasPath("vary")
                ? file.getValue("vary")
                : ConfigFactory.empty().root();
        for (ConfigValue grid : vary instanceof com.typesafe.config.ConfigList several ? several : List.of(vary)) {
            if (!(grid instanceof ConfigObject section)) throw Values.wrong(grid, "vary must be a section, { ... }");
            List<Values> values = new ArrayList<>();
            leaves("", section, (key, value) -> values.add(Values.of(key, value)));
            grids.add(new Grid(
                    values.stream().filter(each -> !isChoice(each.key())).toList(),
                    values.stream().filter(each -> isChoice(each.key())).toList()));
            if (!grids.getLast()
                    .point(0)
                    .keySet()
                    .equals(grids.getFirst().point(0).keySet()))
                throw Values.wrong(grid, "all sections of vary need the same keys");
        }
    }

    /**
     * Reads a sweep.
     *
     * @param source the name of one in the {@link #LIBRARY}, or a file
     * @throws IllegalArgumentException if it is wrong; one line with the place
     */
    public static Sweep read(String source) {
        ConfigParseOptions options = ConfigParseOptions.defaults().setOriginDescription(source);
        try {
            String text = LIBRARY.contains(source) ? resource(source + ".conf") : Files.readString(Path.of(source));
            return new Sweep(source, ConfigFactory.parseString(text, options).resolve());
        } catch (IOException missing) {
            throw new SweepException(
                    source + ": no such file; the library has the sweeps " + String.join(", ", LIBRARY));
        } catch (ConfigException wrong) {
            throw new SweepException(
                    String.valueOf(wrong.getMessage()).lines().findFirst().orElse(source));
        }
    }

    static String resource(String name) {
        try (InputStream in = Sweep.class.getResourceAsStream(name)) {
            if (in == null) throw new IllegalStateException(name + " is missing from the library");
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether a user of the library can set this; otherwise the network and the load decide it. */
    public static boolean isChoice(String key) {
        return key.equals("profile") || key.matches("(settings|rumors|state)\\..*");
    }

    private interface Leaf {
        void add(String key, ConfigValue value);
    }

    /** Finds the keys below a section, in the order of the file. */
    private static void leaves(String path, ConfigObject section, Leaf leaf) {
        section.entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<String, ConfigValue> entry) ->
                                entry.getValue().origin().lineNumber())
                        .thenComparing(Map.Entry::getKey))
                .forEach(entry -> {
                    String key = path + entry.getKey();
                    if (entry.getValue() instanceof ConfigObject inner && !Values.isRange(inner))
                        leaves(key + ".", inner, leaf);
                    else leaf.add(key, entry.getValue());
                });
    }

    /** The keys that vary: the conditions, then the choices. */
    public List<String> keys() {
        return List.copyOf(grids.getFirst().point(0).keySet());
    }

    /** What each run measures. */
    public List<String> measures() {
        return measures;
    }

    /** The scenario's name or file. */
    public String scenario() {
        return scenario;
    }

    /** How many runs there are: combinations, times seeds. */
    public long size() {
        return grids.stream().mapToLong(Grid::size).sum() * seeds;
    }

    /** Changes when the scenario or a fixed setting does, so that rows of different sweeps are never mixed. */
    String mark() {
        CRC32 sum = new CRC32();
        sum.update((text + set).getBytes(StandardCharsets.UTF_8));
        return "%08x".formatted(sum.getValue());
    }

    /** The settings of a run, without those that all runs share. Runs with the same ones differ by their seed. */
    public Map<String, String> point(long run) {
        long point = run / seeds;
        for (Grid grid : grids) {
            if (point < grid.size()) return grid.point(point);
            point -= grid.size();
        }
        throw new IndexOutOfBoundsException("run " + run);
    }

    /** A run, from 0 to {@link #size}. */
    public Run run(long number) {
        return new Run(scenario, text, settings(point(number)), number % seeds + 1, measures);
    }

    /** What must be set in the scenario to repeat a point. */
    public Map<String, String> settings(Map<String, String> point) {
        Map<String, String> all = new LinkedHashMap<>(set);
        point.forEach((key, value) -> {
            if (!value.equals(DEFAULT)) all.put(key, value);
        });
        return all;
    }

    /**
     * The processor time of all runs together, in seconds: a guess from some of them.
     *
     * @throws IllegalArgumentException if none of these can run
     */
    public double seconds() {
        long size = size();
        long tried = Math.min(size, SAMPLES);
        double sum = 0;
        int good = 0;
        SweepException wrong = null;
        for (long i = 0; i < tried; i++) {
            try {
                sum += checked(i * size / tried, Run::seconds);
                good++;
            } catch (SweepException cannotRun) {
                wrong = cannotRun;
            }
        }
        if (good == 0 && wrong != null) throw wrong;
        return sum * size / good;
    }

    /**
     * Reads every combination as a run would.
     *
     * @throws IllegalArgumentException if one of them cannot run; one line that names it
     */
    public void check() {
        for (long i = 0; i < size(); i += seeds) checked(i, Run::scenario);
        run(0).checkMeasures();
    }

    private <T> T checked(long number, Function<Run, T> question) {
        try {
            return question.apply(run(number));
        } catch (IllegalArgumentException wrong) {
            Map<String, String> point = point(number);
            // A scenario names settings as options of "sim run", and here they stand in a file.
            throw new SweepException(source + ": "
                    + String.valueOf(wrong.getMessage()).replaceFirst("^--set [^ ]+:\\d+: ", "")
                    + (point.isEmpty() ? "" : " (with " + Point.words(point) + ")"));
        }
    }
}
