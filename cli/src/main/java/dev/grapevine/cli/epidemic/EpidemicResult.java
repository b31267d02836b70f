package dev.grapevine.cli.epidemic;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.sim.epidemic.Dissemination;
import dev.grapevine.sim.epidemic.Epidemic;
import dev.grapevine.sim.epidemic.Experiment;
import dev.grapevine.sim.epidemic.Summary;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An experiment and its result; {@code finished} is false if it was interrupted. */
record EpidemicResult(EpidemicOptions options, long seed, Experiment experiment, Summary summary, boolean finished) {
    /**
     * The {@code --json} document. Values that were not measured or requested are null. {@code m}, {@code tAve} and
     * {@code tLast} follow the notation of Demers et al.
     */
    record Document(
            int nodes,
            String exchange,
            int fanout,
            double loss,
            String clock,
            int runs,
            long seed,
            @Nullable Rounds rounds,
            double payloadsPerNode,
            double residue,
            double[] curve,
            long contactsPerSecond,
            long wallMillis,
            String hash,
            double payloadsPerDelivery,
            double complete,
            double crash,
            @Nullable String forward,
            @Nullable String overlay,
            @Nullable String rumor,
            double m,
            double tAve,
            double tLast,
            boolean partial) {}

    /** The distribution of rounds per run. */
    record Rounds(double mean, double sd, double min, double max, double p01, double p50, double p99) {}

    Epidemic epidemic() {
        return experiment.epidemic();
    }

    double contactsPerSecond() {
        return summary.contacts() / summary.wallSeconds();
    }

    String unit() {
        if (experiment.dissemination() instanceof Dissemination.Flooding) return "hops";
        return switch (epidemic().clock()) {
            case SYNCHRONOUS -> "rounds";
            case POISSON, PERIODIC -> "periods";
        };
    }

    String title() {
        String rule = switch (experiment.dissemination()) {
            case Dissemination.AntiEntropy() -> epidemic().exchange().label();
            case Dissemination.RumorMongering(var rumor) ->
                epidemic().exchange().label() + " rumor mongering, " + rumor.label();
            case Dissemination.InfectAndDie() -> "infect and die";
            case Dissemination.Retransmit(int multiplier) -> "memberlist's rule, multiplier " + multiplier;
            case Dissemination.Flooding(int degree) -> "flooding, random regular graph of degree " + degree;
        };
        return Numbers.format(epidemic().nodes()) + (epidemic().nodes() == 1 ? " node" : " nodes")
                + (epidemic().live() == epidemic().nodes()
                        ? ""
                        : " (" + Numbers.format(epidemic().live()) + " of them live)")
                + ", " + rule
                + (experiment.dissemination() instanceof Dissemination.Flooding
                        ? ""
                        : ", fanout " + epidemic().fanout())
                + ", " + epidemic().clock().label() + " clock"
                + (options.loss == 0 ? "" : ", " + Numbers.format(100 * options.loss) + " % loss")
                + "; " + summary.runs() + " of " + experiment.runs() + (experiment.runs() == 1 ? " run" : " runs")
                + ", seed " + seed;
    }

    Document document() {
        boolean hasRuns = summary.runs() > 0;
        return new Document(
                epidemic().nodes(),
                epidemic().exchange().label(),
                epidemic().fanout(),
                options.loss,
                epidemic().clock().label(),
                summary.runs(),
                seed,
                hasRuns
                        ? new Rounds(
                                summary.rounds().mean(),
                                summary.rounds().sd(),
                                summary.quantile(Double.MIN_VALUE),
                                summary.quantile(1),
                                summary.quantile(0.01),
                                summary.quantile(0.5),
                                summary.quantile(0.99))
                        : null,
                summary.payloadsPerNode().mean(),
                summary.residue().mean(),
                summary.curve(),
                Math.round(contactsPerSecond()),
                Math.round(summary.wallSeconds() * 1e3),
                String.format(Locale.ROOT, "%016x", summary.hash()),
                summary.payloadsPerDelivery().mean(),
                summary.complete().mean(),
                options.crash,
                options.forward,
                options.overlay,
                options.rumor,
                summary.payloadsPerNode().mean(),
                summary.meanReception().mean(),
                summary.rounds().mean(),
                !finished);
    }
}
