package dev.grapevine.bench.flow;

import dev.grapevine.bench.harness.Numbers;
import dev.grapevine.bench.harness.Setup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** All runs of one benchmark, as they are stored in JSON. Unknown figures are NaN. */
record Results(Setup setup, List<Run> runs) {
    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

    /**
     * One library in one run.
     *
     * @param number from 1; figures are compared only within one run
     * @param loadBefore the machine's load average when it started, which includes the library before it
     * @param suspicions see {@link Peer#suspicions}; 0 if it failed
     * @param failure why it ended early
     */
    record Run(
            int number,
            Library library,
            double loadBefore,
            long suspicions,
            @Nullable String failure,
            List<Measurement> measurements) {
        double figure(Scenario scenario, Figure figure) {
            for (Measurement measurement : measurements)
                if (measurement.scenario().equals(scenario))
                    return measurement.figures().getOrDefault(figure, Double.NaN);
            return Double.NaN;
        }
    }

    static Results read(Path file) {
        return JSON.readValue(file, Results.class);
    }

    void write(Path file) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp"); // so that an interrupt loses nothing
        Files.writeString(temporary, JSON.writeValueAsString(this) + "\n");
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    List<Library> libraries() {
        return runs.stream().map(Run::library).distinct().toList();
    }

    List<Scenario> scenarios() {
        return runs.stream()
                .flatMap(run -> run.measurements.stream())
                .map(Measurement::scenario)
                .distinct()
                .toList();
    }

    /** Returns the median over the runs. */
    double median(Library library, Scenario scenario, Figure figure) {
        return Numbers.median(runsOf(library)
                .mapToDouble(run -> run.figure(scenario, figure))
                .filter(Double::isFinite)
                .toArray());
    }

    /** Returns, in ascending order, the ratio to the best of the peers in each run that has all their figures. */
    double[] ratios(Library library, List<Library> peers, Scenario scenario, Figure figure) {
        return runsOf(library)
                .mapToDouble(run -> run.figure(scenario, figure) / best(run.number, peers, scenario, figure))
                .filter(Double::isFinite)
                .sorted()
                .toArray();
    }

    private double best(int number, List<Library> peers, Scenario scenario, Figure figure) {
        DoubleStream figures = peers.stream()
                .mapToDouble(peer -> runsOf(peer)
                        .filter(run -> run.number == number)
                        .mapToDouble(run -> run.figure(scenario, figure))
                        .findFirst()
                        .orElse(Double.NaN));
        return (figure.isHigherBetter() ? figures.max() : figures.min()).orElse(Double.NaN);
    }

    Stream<Run> runsOf(Library library) {
        return runs.stream().filter(run -> run.library == library);
    }
}
