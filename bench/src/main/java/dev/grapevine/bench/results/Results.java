package dev.grapevine.bench.results;

import dev.grapevine.bench.library.Library;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All runs of one suite, as they are stored in JSON. A figure that is not known is NaN. */
public record Results(Setup setup, List<Run> runs) {
    /**
     * One library in one run.
     *
     * @param number from 1; figures are compared only within one run
     * @param loadBefore the machine's load average when it started, which includes the library before it
     * @param suspicions the signs that a member was suspected, if the suite counts them; 0 if it failed
     * @param failure why it ended early
     */
    public record Run(
            int number,
            Library library,
            double loadBefore,
            long suspicions,
            @Nullable String failure,
            List<Measurement> measurements) {
        private Optional<Measurement> of(Scenario scenario) {
            return measurements.stream()
                    .filter(each -> each.scenario().equals(scenario))
                    .findFirst();
        }

        private double figure(Scenario scenario, Figure figure) {
            return of(scenario).map(measurement -> measurement.get(figure)).orElse(Double.NaN);
        }
    }

    public List<Library> libraries() {
        return runs.stream().map(Run::library).distinct().toList();
    }

    public List<Scenario> scenarios() {
        return runs.stream()
                .flatMap(run -> run.measurements.stream())
                .map(Measurement::scenario)
                .distinct()
                .toList();
    }

    /** Returns a sentence for each run and each measurement that has failed. */
    public List<String> failures() {
        List<String> failures = new ArrayList<>();
        for (Run run : runs) {
            String who = run.library.label() + " failed in run " + run.number + ": ";
            for (Measurement measurement : run.measurements)
                if (measurement.failure() != null)
                    failures.add(who + measurement.scenario() + ": " + measurement.failure() + ".");
            if (run.failure != null) failures.add(who + run.failure + ".");
        }
        return failures;
    }

    /** Returns the median over the runs. */
    public double median(Library library, Scenario scenario, Figure figure) {
        return Numbers.median(runsOf(library)
                .mapToDouble(run -> run.figure(scenario, figure))
                .filter(Double::isFinite)
                .toArray());
    }

    /**
     * Returns, in ascending order, the ratio to the best of the peers in each run. A run in which a peer has failed
     * gives none, since that peer might have been the best.
     */
    public double[] ratios(Library library, List<Library> peers, Scenario scenario, Figure figure) {
        return runsOf(library)
                .mapToDouble(run -> run.figure(scenario, figure) / best(run.number, peers, scenario, figure))
                .filter(Double::isFinite)
                .sorted()
                .toArray();
    }

    /**
     * Like {@link #ratios}, but above 1 is better for every figure. Equal figures give 1, even two zeros, and a failure
     * of the library itself gives 0.
     */
    public double[] advantages(Library library, List<Library> peers, Scenario scenario, Figure figure) {
        return runsOf(library)
                .mapToDouble(run -> {
                    if (run.of(scenario).map(Measurement::failure).isPresent()) return 0;
                    double own = run.figure(scenario, figure);
                    double best = best(run.number, peers, scenario, figure);
                    return own == best ? 1 : figure.isHigherBetter() ? own / best : best / own;
                })
                .filter(ratio -> !Double.isNaN(ratio))
                .sorted()
                .toArray();
    }

    private double best(int number, List<Library> peers, Scenario scenario, Figure figure) {
        DoubleStream figures = peers.stream()
                .mapToDouble(peer -> runsOf(peer)
                        .filter(run -> run.number == number)
                        .findFirst()
                        .flatMap(run -> run.of(scenario))
                        .filter(measurement -> measurement.failure() == null)
                        .map(measurement -> measurement.get(figure))
                        .orElse(Double.NaN));
        return (figure.isHigherBetter() ? figures.max() : figures.min()).orElse(Double.NaN);
    }

    private Stream<Run> runsOf(Library library) {
        return runs.stream().filter(run -> run.library == library);
    }

    /** Returns the paragraphs that follow a table: what has failed, and how the figures were measured. */
    public String footnote() {
        StringBuilder text = new StringBuilder();
        for (String failure : failures()) text.append('\n').append(failure).append('\n');
        return text + "\n" + setup.describe(runs.getLast().number, libraries());
    }
}
