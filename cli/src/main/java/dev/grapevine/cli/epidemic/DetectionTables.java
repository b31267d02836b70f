package dev.grapevine.cli.epidemic;

import dev.grapevine.sim.epidemic.Verification;
import dev.grapevine.sim.scenario.LifeguardSweep;
import dev.grapevine.sim.scenario.SwimStudy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Compares failure detection by real nodes with SWIM's formulas and Lifeguard's published table. */
final class DetectionTables {
    /** A figure of SWIM. */
    record Swim(
            String section,
            String figure,
            int nodes,
            double reference,
            double comparedWith,
            double ours,
            double sd,
            int runs,
            double standardErrors,
            boolean passed) {
        static Swim of(SwimStudy.Figure figure) {
            return new Swim(
                    "2.1",
                    figure.what(),
                    figure.nodes(),
                    figure.reference(),
                    figure.expected(),
                    figure.ours(),
                    figure.sd(),
                    figure.runs(),
                    figure.deviation(),
                    figure.deviation() <= Verification.LIMIT);
        }
    }

    /**
     * A line of Lifeguard's table.
     *
     * @param passed null for published lines, and for variants that Grapevine does not ship
     */
    record Lifeguard(
            String section,
            String who,
            double runs,
            double falsePositivesPerRun,
            double falsePositivesByHealthyPerRun,
            double medianSeconds,
            double p99Seconds,
            double p999Seconds,
            @Nullable Double bytesPerSecond,
            @Nullable Boolean passed) {
        static Lifeguard of(LifeguardSweep.Row row) {
            return new Lifeguard(
                    "2.2",
                    row.who(),
                    row.runs(),
                    row.falseInAll(),
                    row.falseByHealthy(),
                    row.medianSeconds(),
                    row.p99Seconds(),
                    row.p999Seconds(),
                    Double.isNaN(row.bytesPerSecond()) ? null : row.bytesPerSecond(),
                    row.who().equals("ours") ? (Boolean) DetectionTables.passed(row) : null);
        }
    }

    private DetectionTables() {}

    /** The sizes and runs of the comparison with SWIM. */
    static List<int[]> swimSizes(boolean quick) {
        return quick
                ? List.of(new int[] {10, 150})
                : List.of(new int[] {10, 2000}, new int[] {30, 600}, new int[] {100, 150});
    }

    /** Whether healthy members reported healthy members as failed at most as often as in Lifeguard's table. */
    static boolean passed(LifeguardSweep.Row ours) {
        double lifeguard = LifeguardSweep.published().getLast().falseByHealthy();
        // A count of rare events has the error of a Poisson number. The spread of our own runs is no measure, because
        // it grows with our failures.
        double error = Math.sqrt(lifeguard / ours.runs());
        return ours.falseByHealthy() <= lifeguard + Verification.LIMIT * error;
    }
}
