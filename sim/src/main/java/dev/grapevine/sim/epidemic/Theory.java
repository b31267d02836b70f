package dev.grapevine.sim.epidemic;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Reference values from theory and papers. Tests check the epidemic engine against them, and reports print them next to
 * the measured values.
 */
public final class Theory {
    /** The metric of a {@link Summary} that a reference value describes. */
    public enum Metric {
        /** Rounds, periods or hops until the last delivery. */
        ROUNDS("rounds"),
        /** Rounds until all forwarding stops, including the redundant round of the last nodes reached. */
        ROUNDS_TO_QUIET("roundsToQuiet"),
        /** Mean round of reception. */
        T_AVE("tAve"),
        /** Payloads sent per node. */
        PAYLOADS_PER_NODE("payloadsPerNode"),
        /** Payloads per delivery with digests first. */
        PAYLOADS_PER_DELIVERY("payloadsPerDelivery"),
        /** Fraction of nodes never reached. */
        RESIDUE("residue"),
        /** Fraction of nodes reached. */
        REACHED("reached"),
        /** Fraction of runs that reached every node. */
        COMPLETE("complete");

        private final String label;

        Metric(String label) {
            this.label = label;
        }

        /** Returns the name in tables. */
        public String label() {
            return label;
        }

        /** Extracts this metric from a summary. */
        public Summary.Statistic of(Summary summary) {
            return switch (this) {
                case ROUNDS -> summary.rounds();
                case ROUNDS_TO_QUIET ->
                    new Summary.Statistic(
                            summary.rounds().mean() + 1, summary.rounds().sd());
                case T_AVE -> summary.meanReception();
                case PAYLOADS_PER_NODE -> summary.payloadsPerNode();
                case PAYLOADS_PER_DELIVERY -> summary.payloadsPerDelivery();
                case RESIDUE -> summary.residue();
                case REACHED ->
                    new Summary.Statistic(
                            1 - summary.residue().mean(), summary.residue().sd());
                case COMPLETE -> summary.complete();
            };
        }

        static Metric of(String label) {
            for (Metric metric : values()) {
                if (metric.label.equals(label)) return metric;
            }
            throw new IllegalStateException("unknown metric " + label);
        }
    }

    /**
     * A reference value.
     *
     * @param section its section in {@code docs/explanation/theory.md}
     * @param epidemic the epidemic it applies to
     * @param spread the dissemination strategy it applies to
     * @param metric the metric
     * @param value the reference value
     * @param sd standard deviation of one run, or NaN if not given
     * @param runs its sample size, or 0 if it is exact
     * @param rounding half a unit of its last printed digit
     * @param adjusted the value that its formula gives for this experiment if it is not directly comparable, otherwise
     *     NaN
     * @param note the reason for the adjustment, or empty
     */
    public record Reference(
            String section,
            Epidemic epidemic,
            Dissemination spread,
            Metric metric,
            double value,
            double sd,
            int runs,
            double rounding,
            double adjusted,
            String note) {
        /** Returns the value that the simulation must match. */
        public double expected() {
            return Double.isNaN(adjusted) ? value : adjusted;
        }
    }

    private static final List<Reference> REFERENCES = read();

    private Theory() {}

    /** Returns all reference values, in document order. */
    public static List<Reference> references() {
        return REFERENCES;
    }

    /** Returns the reference values for exactly this experiment. */
    public static List<Reference> referencesFor(Epidemic epidemic, Dissemination spread) {
        return REFERENCES.stream()
                .filter(reference -> reference.epidemic.equals(epidemic) && reference.spread.equals(spread))
                .toList();
    }

    /**
     * Returns the informed fraction over time in the mean-field approximation: the recurrence for synchronous rounds,
     * or the logistic curve for Poisson clocks.
     *
     * @param points the number of points, including the start
     * @return empty if there is no such curve
     */
    public static double[] curve(Epidemic epidemic, Dissemination spread, int points) {
        if (!(spread instanceof Dissemination.AntiEntropy)
                || epidemic.clock() == Clock.PERIODIC
                || epidemic.nodes() < 2) return new double[0];
        double push = epidemic.exchange().pushes() ? epidemic.link().push() : 0;
        double pull = epidemic.exchange().pulls() ? epidemic.link().pull() : 0;
        double calls = epidemic.fanout();
        double liveFraction =
                (epidemic.live() - 1.0) / (epidemic.nodes() - 1.0); // probability that a contact reaches a live peer
        double[] curve = new double[points];
        double informed = 1.0 / epidemic.live();
        for (int i = 0; i < points; i++) {
            curve[i] = informed;
            if (epidemic.clock() == Clock.POISSON) {
                double growth = calls * (push + pull) * liveFraction;
                informed = 1 / (1 + (epidemic.live() - 1.0) * StrictMath.exp(-growth * (i + 1)));
            } else {
                double missed = StrictMath.exp(-calls * push * informed * liveFraction)
                        * StrictMath.pow(1 - pull * informed * liveFraction, calls);
                informed = 1 - (1 - informed) * missed;
            }
        }
        return curve;
    }

    /**
     * Parses {@code anti-entropy}, {@code infect-and-die}, {@code memberlist:4}, {@code regular:5} or a {@link
     * StopRule} label.
     *
     * @throws IllegalArgumentException if the name is unknown
     */
    static Dissemination spread(String name) {
        if (name.equals("anti-entropy")) return new Dissemination.AntiEntropy();
        if (name.equals("infect-and-die")) return new Dissemination.InfectAndDie();
        if (name.startsWith("memberlist:")) return new Dissemination.Retransmit(Integer.parseInt(name.substring(11)));
        if (name.startsWith("regular:")) return new Dissemination.Flooding(Integer.parseInt(name.substring(8)));
        return new Dissemination.RumorMongering(StopRule.of(name));
    }

    private static List<Reference> read() {
        List<Reference> references = new ArrayList<>();
        try (InputStream bytes = Objects.requireNonNull(Theory.class.getResourceAsStream("theory.csv"));
                BufferedReader lines = new BufferedReader(new InputStreamReader(bytes, StandardCharsets.UTF_8))) {
            for (String line; (line = lines.readLine()) != null; ) {
                if (!line.startsWith("#")) references.add(reference(line.split(",", -1)));
            }
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
        return List.copyOf(references);
    }

    private static Reference reference(String[] cells) {
        int nodes = Integer.parseInt(cells[7]);
        int live = nodes - (int) Math.round(nodes * Double.parseDouble(cells[6]));
        Epidemic epidemic = new Epidemic(
                nodes,
                live,
                Exchange.of(cells[2]),
                Integer.parseInt(cells[3]),
                Clock.of(cells[4]),
                LinkReliability.withLoss(Double.parseDouble(cells[5])));
        return new Reference(
                cells[0],
                epidemic,
                spread(cells[1]),
                Metric.of(cells[8]),
                Double.parseDouble(cells[9]),
                cells[10].isEmpty() ? Double.NaN : Double.parseDouble(cells[10]),
                Integer.parseInt(cells[11]),
                Double.parseDouble(cells[12]),
                cells.length > 13 ? Double.parseDouble(cells[13]) : Double.NaN,
                cells.length > 14 ? cells[14] : "");
    }
}
