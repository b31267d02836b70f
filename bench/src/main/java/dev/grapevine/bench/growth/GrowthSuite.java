package dev.grapevine.bench.growth;

import dev.grapevine.bench.harness.ChildJvm;
import dev.grapevine.bench.harness.Suite;
import dev.grapevine.bench.results.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.json.JsonMapper;

/** {@code bench/run growth}. */
@Command(
        name = "growth",
        description = "Every call of every collection at growing sizes, against the cost that its Javadoc states.",
        footer = {"  bench/run growth", "  bench/run growth LwwMap ORSet --entries 100000"})
public final class GrowthSuite extends Suite {
    private static final int MIN_ENTRIES = 1_000;
    /** For the processor's caches and the garbage collector. A cost that is wrong by a factor of n exceeds it from 100,000 entries on. */
    private static final int TOLERANCE = 20;

    private static final List<String> TYPES =
            StatedCosts.COLLECTIONS.stream().map(Class::getSimpleName).toList();

    @Parameters(paramLabel = "COLLECTION", description = "The types to measure.")
    private List<String> types = TYPES;

    @Option(names = "--entries", paramLabel = "N", description = "The largest size. Sizes grow tenfold from 1,000.")
    private int entries = 1_000_000;

    @Override
    protected void validate() {
        require(TYPES.containsAll(types), "a collection is one of " + String.join(", ", TYPES));
        requireRange("--entries", entries, 10 * MIN_ENTRIES, 1_000_000);
    }

    @Override
    protected boolean run() throws IOException {
        StatedCosts costs = new StatedCosts(Path.of(""));
        List<Integer> sizes = IntStream.iterate(MIN_ENTRIES, size -> size <= entries, size -> 10 * size)
                .boxed()
                .toList();
        List<GrowthTrial.Times> all = new ArrayList<>();
        for (String type : types)
            try (ChildJvm jvm = startJvm(type, List.of(), List.of("-XX:+UseParallelGC", "-Xms1g", "-Xmx4g"))) {
                all.addAll(jvm.ask(new GrowthTrial(type, sizes), Duration.ofMinutes(10)));
            }
        List<String> columns = new ArrayList<>(List.of("stated"));
        for (int size : sizes) columns.add(String.format(Locale.ROOT, "%,d", size));
        Table table = new Table("nanoseconds at so many entries", columns);
        StringBuilder failures = new StringBuilder();
        for (GrowthTrial.Times times : all) {
            String cost = costs.of(times.method());
            List<String> cells = new ArrayList<>(List.of(cost));
            for (int i = 0; i < sizes.size(); i++) {
                double nanos = times.nanos().get(i);
                cells.add(Double.isNaN(nanos) ? "does not fit" : String.format(Locale.ROOT, "%,.0f", nanos));
                double growth = nanos / times.nanos().getFirst();
                if (growth > TOLERANCE * StatedCosts.growth(cost, MIN_ENTRIES, sizes.get(i)))
                    failures.append(String.format(
                            Locale.ROOT,
                            "%n%s is %s, but takes %,.0f times as long at %,d entries.%n",
                            times.label(),
                            cost,
                            growth,
                            sizes.get(i)));
            }
            table.row(times.label(), cells);
        }
        Files.writeString(file().path(), JsonMapper.shared().writeValueAsString(all));
        print(table.toString() + failures);
        return failures.isEmpty();
    }
}
