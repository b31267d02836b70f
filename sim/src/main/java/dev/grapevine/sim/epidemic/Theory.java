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
 * The reference figures from theory and papers. Tests compare the array engine with them, and reports print them beside
 * ours.
 */
public final class Theory {
    /** The figure of a {@link Summary} that a reference is about. */
    public enum Metric {
        /** Rounds, periods or hops until the last delivery. */
        ROUNDS("rounds"),
        /** Rounds until no node forwards any more: the last nodes reached still forward, in vain. */
        ROUNDS_TO_QUIET("roundsToQuiet"),
        /** Mean round of reception. */
        T_AVE("tAve"),
        /** Payloads sent per node. */
        PAYLOADS_PER_NODE("payloadsPerNode"),
        /** Payloads per delivery with digests first. */
        PAYLOADS_PER_DELIVERY("payloadsPerDelivery"),
        /** Share of the nodes never reached. */
        RESIDUE("residue"),
        /** Share of the nodes reached. */
        REACHED("reached"),
        /** Share of the runs that reached everyone. */
        COMPLETE("complete");

        private final String label;

        Metric(String word) {
            this.label = word;
        }

        /** The name in tables. */
        public String label() {
            return label;
        }

        /** Our value of this figure. */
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

        static Metric of(String word) {
            for (Metric measure : values()) {
                if (measure.label.equals(word)) return measure;
            }
            throw new IllegalStateException("unknown measure " + word);
        }
    }

    /**
     * One reference figure.
     *
     * @param section  of the document of figures
     * @param epidemic the epidemic it is about
     * @param spread   the rule it is about
     * @param measure  the kind of figure
     * @param value    the figure
     * @param sd       standard deviation of one run, or NaN if not given
     * @param runs     how many runs it comes from, 0 if exact
     * @param rounding half a unit of its last printed digit
     * @param adjusted  the value that its own rule gives for this experiment, if the figure cannot be compared directly;
     *     else NaN
     * @param note     why it cannot, else empty
     */
    public record Reference(
            String section,
            Epidemic epidemic,
            Dissemination spread,
            Metric measure,
            double value,
            double sd,
            int runs,
            double rounding,
            double adjusted,
            String note) {
        /** The value that ours must match. */
        public double expected() {
            return Double.isNaN(adjusted) ? value : adjusted;
        }

        /** Whether the figure cannot be compared directly; {@link #note} says why. */
        public boolean isAdjusted() {
            return !note.isEmpty();
        }
    }

    private static final List<Reference> REFERENCES = read();

    private Theory() {}

    /** All figures, in the order of the document. */
    public static List<Reference> references() {
        return REFERENCES;
    }

    /** The figures about exactly this experiment. */
    public static List<Reference> referencesFor(Epidemic epidemic, Dissemination spread) {
        return REFERENCES.stream()
                .filter(r -> r.epidemic.equals(epidemic) && r.spread.equals(spread))
                .toList();
    }

    /**
     * The informed share by the mean field, which ignores chance: the recurrence of synchronous rounds, or the logistic
     * curve of Poisson clocks.
     *
     * @param points how many, the first being the start
     * @return empty where there is no such curve
     */
    public static double[] curve(Epidemic epidemic, Dissemination spread, int points) {
        if (!(spread instanceof Dissemination.AntiEntropy)
                || epidemic.clock() == Clock.PERIODIC
                || epidemic.nodes() < 2) return new double[0];
        double push = epidemic.exchange().pushes() ? epidemic.link().push() : 0;
        double pull = epidemic.exchange().pulls() ? epidemic.link().pull() : 0;
        double calls = epidemic.fanout();
        double living = (epidemic.live() - 1.0) / (epidemic.nodes() - 1.0); // chance that a call meets a live peer
        double[] curve = new double[points];
        double share = 1.0 / epidemic.live();
        for (int i = 0; i < points; i++) {
            curve[i] = share;
            if (epidemic.clock() == Clock.POISSON) {
                double growth = calls * (push + pull) * living;
                share = 1 / (1 + (epidemic.live() - 1.0) * StrictMath.exp(-growth * (i + 1)));
            } else {
                double missed = StrictMath.exp(-calls * push * share * living)
                        * StrictMath.pow(1 - pull * share * living, calls);
                share = 1 - (1 - share) * missed;
            }
        }
        return curve;
    }

    /**
     * The rule of that name: {@code anti-entropy}, {@code infect-and-die}, {@code memberlist:4}, {@code regular:5}, or
     * a rumor's.
     *
     * @throws IllegalArgumentException if there is none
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
