package dev.grapevine.cli.epidemic;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.sim.epidemic.Clock;
import dev.grapevine.sim.epidemic.Dissemination;
import dev.grapevine.sim.epidemic.Epidemic;
import dev.grapevine.sim.epidemic.Exchange;
import dev.grapevine.sim.epidemic.Experiment;
import dev.grapevine.sim.epidemic.LinkReliability;
import dev.grapevine.sim.epidemic.StopRule;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code sim epidemic}. */
final class EpidemicOptions {
    private static final int MEMBERLIST_FANOUT = 3;
    private static final int MEMBERLIST_MULTIPLIER = 4;

    @Option(names = "--nodes", paramLabel = "N", description = "Number of nodes, 1 to 1e9 (default: 1e6).")
    int nodes = 1_000_000;

    @Option(
            names = "--exchange",
            paramLabel = "MODE",
            description = "push, pull or push-pull; the default depends on the forwarding rule.")
    @Nullable
    String exchange;

    @Option(names = "--fanout", paramLabel = "K", description = "Distinct peers contacted per round (default: 1).")
    @Nullable
    Integer fanout;

    @Option(names = "--loss", paramLabel = "P", description = "Probability of message loss, such as 0.2 or 20%%.")
    double loss = 0;

    @Option(names = "--clock", paramLabel = "CLOCK", description = "synchronous (the default), poisson or periodic.")
    String clock = "synchronous";

    @Option(
            names = "--rumor",
            paramLabel = "VARIANT:K",
            description = "Demers' rumor mongering: feedback-counter, feedback-coin, blind-counter or blind-coin.")
    @Nullable
    String rumor;

    @Option(names = "--forward", paramLabel = "RULE", description = "infect-and-die:K or memberlist[:MULTIPLIER].")
    @Nullable
    String forward;

    @Option(names = "--overlay", paramLabel = "regular:D", description = "Flood over a random regular graph.")
    @Nullable
    String overlay;

    @Option(names = "--crash", paramLabel = "P", description = "Fraction of nodes that are down (default: 0).")
    double crash = 0;

    @Option(
            names = "--runs",
            paramLabel = "N",
            description = "Number of runs (default: 100; fewer for 1e6 nodes or more).")
    @Nullable
    Integer runs;

    @Option(names = "--threads", paramLabel = "N", description = "Threads; results are unaffected (default: all CPUs).")
    int threads = Runtime.getRuntime().availableProcessors();

    /**
     * Builds the experiment that the options describe.
     *
     * @throws IllegalArgumentException if an option is invalid; the message names it
     */
    Experiment experiment(long seed) {
        int ruleCount = (rumor == null ? 0 : 1) + (forward == null ? 0 : 1) + (overlay == null ? 0 : 1);
        if (ruleCount > 1) throw new IllegalArgumentException("choose one of --rumor, --forward and --overlay");
        if (!(crash >= 0 && crash < 1)) throw new IllegalArgumentException("--crash must be in [0, 1): " + crash);
        int liveNodes = nodes - (int) Math.round(nodes * crash);
        if (nodes > 0 && liveNodes == 0)
            throw new IllegalArgumentException("--crash " + crash + " leaves none of " + nodes + " nodes alive");
        Exchange mode = exchange != null ? Exchange.of(exchange) : ruleCount == 0 ? Exchange.PUSH_PULL : Exchange.PUSH;
        Dissemination dissemination = dissemination();
        Epidemic epidemic =
                new Epidemic(nodes, liveNodes, mode, fanout(), Clock.of(clock), LinkReliability.withLoss(loss));
        long bytes = estimateHeapBytes(epidemic, dissemination);
        // Large arrays are allocated in the old generation, which is two thirds of the heap.
        if (bytes + bytes / 2 > Runtime.getRuntime().maxMemory())
            throw new IllegalArgumentException(
                    "needs about " + (bytes + bytes / 2 >> 20) + " MB of heap, but the maximum is "
                            + (Runtime.getRuntime().maxMemory() >> 20) + " MB: set GRAPEVINE_OPTS=-Xmx...");
        int runCount = runs != null ? runs : nodes < 1_000_000 ? 100 : nodes < 100_000_000 ? 10 : 1;
        return new Experiment(epidemic, dissemination, runCount, seed, threads);
    }

    /** Returns the command line that reproduces this run. */
    String commandLine(long seed) {
        StringBuilder line = new StringBuilder("grapevine sim epidemic --nodes " + nodes);
        appendOption(line, "--exchange", exchange);
        appendOption(line, "--fanout", fanout);
        if (loss > 0) appendOption(line, "--loss", loss);
        appendOption(line, "--clock", clock);
        appendOption(line, "--rumor", rumor);
        appendOption(line, "--forward", forward);
        appendOption(line, "--overlay", overlay);
        if (crash > 0) appendOption(line, "--crash", crash);
        appendOption(line, "--runs", runs);
        appendOption(line, "--seed", seed);
        return line.toString();
    }

    private static void appendOption(StringBuilder line, String option, @Nullable Object value) {
        if (value != null) line.append(' ').append(option).append(' ').append(value);
    }

    private int fanout() {
        String rule = forward;
        if (rule != null && rule.startsWith("infect-and-die")) {
            if (fanout != null)
                throw new IllegalArgumentException("infect-and-die:K already sets the fanout: omit --fanout");
            return parseInt("the K of infect-and-die:K", afterColon(rule), Epidemic.MAX_NODES);
        }
        if (fanout != null) return fanout;
        return rule == null ? 1 : MEMBERLIST_FANOUT;
    }

    private Dissemination dissemination() {
        if (rumor != null) return new Dissemination.RumorMongering(StopRule.of(rumor));
        if (overlay != null) {
            if (!overlay.startsWith("regular:"))
                throw new IllegalArgumentException(
                        "unknown overlay '" + overlay + "': expected regular:D, where D is the degree");
            return new Dissemination.Flooding(parseInt("the D of regular:D", afterColon(overlay), 1000));
        }
        if (forward == null) return new Dissemination.AntiEntropy();
        if (forward.startsWith("infect-and-die:")) return new Dissemination.InfectAndDie();
        if (forward.equals("memberlist")) return new Dissemination.Retransmit(MEMBERLIST_MULTIPLIER);
        if (forward.startsWith("memberlist:"))
            return new Dissemination.Retransmit(parseInt("memberlist's multiplier", afterColon(forward), 100));
        throw new IllegalArgumentException(
                "unknown rule '" + forward + "': expected infect-and-die:K or memberlist:MULTIPLIER");
    }

    /** Estimates the heap that the runs need, in bytes. Each thread holds one run at a time. */
    private long estimateHeapBytes(Epidemic epidemic, Dissemination dissemination) {
        long n = epidemic.nodes();
        long concurrentRuns = Integer.valueOf(1).equals(runs) ? 1 : threads;
        return switch (dissemination) {
            case Dissemination.AntiEntropy() ->
                (epidemic.clock() == Clock.SYNCHRONOUS && n >= 1 << 19 ? n / 4 : concurrentRuns * n / 4) + (32 << 20);
            case Dissemination.RumorMongering mongering -> concurrentRuns * n * 4 + (32 << 20);
            case Dissemination.InfectAndDie() -> concurrentRuns * n * 9 + (32 << 20);
            case Dissemination.Retransmit retransmit -> concurrentRuns * n * 9 + (32 << 20);
            case Dissemination.Flooding(int degree) -> concurrentRuns * n * (8L * degree + 12) + (32 << 20);
        };
    }

    private static String afterColon(String text) {
        return text.substring(text.indexOf(':') + 1);
    }

    private static int parseInt(String name, String text, int max) {
        int number;
        try {
            number = new Numbers.IntegerConverter().convert(text);
        } catch (TypeConversionException e) {
            throw new IllegalArgumentException(name + ": " + e.getMessage());
        }
        if (number < 1 || number > max)
            throw new IllegalArgumentException(name + " must be between 1 and " + max + ": " + number);
        return number;
    }
}
