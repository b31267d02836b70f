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

/** The options of a simulated epidemic. */
final class EpidemicOptions {
    private static final int MEMBERLIST_FANOUT = 3;
    private static final int MEMBERLIST_MULTIPLIER = 4;

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, 1 to 1e9 (default: 1e6).")
    int nodes = 1_000_000;

    @Option(
            names = "--exchange",
            paramLabel = "MODE",
            description = "push, pull or push-pull; the default fits the rule.")
    @Nullable
    String exchange;

    @Option(names = "--fanout", paramLabel = "K", description = "Distinct peers called each round (default: 1).")
    @Nullable
    Integer fanout;

    @Option(names = "--loss", paramLabel = "P", description = "Chance that a message is lost, such as 0.2 or 20%%.")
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

    @Option(names = "--overlay", paramLabel = "regular:D", description = "Floods over a random regular graph.")
    @Nullable
    String overlay;

    @Option(names = "--crash", paramLabel = "P", description = "Share of the nodes that are down (default: 0).")
    double crash = 0;

    @Option(names = "--runs", paramLabel = "N", description = "How many runs (default: 100, fewer from 1e6 nodes on).")
    @Nullable
    Integer runs;

    @Option(names = "--threads", paramLabel = "N", description = "Threads; they change no result (default: all).")
    int threads = Runtime.getRuntime().availableProcessors();

    /** @throws IllegalArgumentException if an option is wrong; the message names it */
    Experiment experiment(long seed) {
        int given = (rumor == null ? 0 : 1) + (forward == null ? 0 : 1) + (overlay == null ? 0 : 1);
        if (given > 1) throw new IllegalArgumentException("choose one of --rumor, --forward and --overlay");
        if (!(crash >= 0 && crash < 1)) throw new IllegalArgumentException("crash must be within [0, 1), not " + crash);
        int live = nodes - (int) Math.round(nodes * crash);
        if (nodes > 0 && live == 0)
            throw new IllegalArgumentException("a crash of " + crash + " leaves none of " + nodes + " nodes");
        Exchange way = exchange != null ? Exchange.of(exchange) : given == 0 ? Exchange.PUSH_PULL : Exchange.PUSH;
        Dissemination spread = spread();
        Epidemic epidemic = new Epidemic(nodes, live, way, fanout(), Clock.of(clock), LinkReliability.withLoss(loss));
        long bytes = bytes(epidemic, spread);
        // Arrays live in the old generation, which has two thirds of the heap.
        if (bytes + bytes / 2 > Runtime.getRuntime().maxMemory())
            throw new IllegalArgumentException(
                    "needs about " + (bytes + bytes / 2 >> 20) + " MB of heap, and the JVM may use only "
                            + (Runtime.getRuntime().maxMemory() >> 20) + " MB: set GRAPEVINE_OPTS=-Xmx...");
        int count = runs != null ? runs : nodes < 1_000_000 ? 100 : nodes < 100_000_000 ? 10 : 1;
        return new Experiment(epidemic, spread, count, seed, threads);
    }

    /** The command line that repeats this run. */
    String again(long seed) {
        StringBuilder line = new StringBuilder("grapevine sim epidemic --nodes " + nodes);
        add(line, "--exchange", exchange);
        add(line, "--fanout", fanout);
        if (loss > 0) add(line, "--loss", loss);
        add(line, "--clock", clock);
        add(line, "--rumor", rumor);
        add(line, "--forward", forward);
        add(line, "--overlay", overlay);
        if (crash > 0) add(line, "--crash", crash);
        add(line, "--runs", runs);
        add(line, "--seed", seed);
        return line.toString();
    }

    private static void add(StringBuilder line, String option, @Nullable Object value) {
        if (value != null) line.append(' ').append(option).append(' ').append(value);
    }

    private int fanout() {
        String rule = forward;
        if (rule != null && rule.startsWith("infect-and-die")) {
            if (fanout != null)
                throw new IllegalArgumentException("infect-and-die:K already sets the fanout: leave out --fanout");
            return number("the K of infect-and-die:K", after(rule), Epidemic.MAX_NODES);
        }
        if (fanout != null) return fanout;
        return rule == null ? 1 : MEMBERLIST_FANOUT;
    }

    private Dissemination spread() {
        if (rumor != null) return new Dissemination.RumorMongering(StopRule.of(rumor));
        if (overlay != null) {
            if (!overlay.startsWith("regular:"))
                throw new IllegalArgumentException("unknown overlay '" + overlay + "': give regular:D, D links a node");
            return new Dissemination.Flooding(number("the D of regular:D", after(overlay), 1000));
        }
        if (forward == null) return new Dissemination.AntiEntropy();
        if (forward.startsWith("infect-and-die:")) return new Dissemination.InfectAndDie();
        if (forward.equals("memberlist")) return new Dissemination.Retransmit(MEMBERLIST_MULTIPLIER);
        if (forward.startsWith("memberlist:"))
            return new Dissemination.Retransmit(number("memberlist's multiplier", after(forward), 100));
        throw new IllegalArgumentException("unknown rule '" + forward + "': infect-and-die:K or memberlist:MULTIPLIER");
    }

    /** Roughly the memory that the runs need, bytes. Each thread has one run at a time. */
    private long bytes(Epidemic epidemic, Dissemination spread) {
        long n = epidemic.nodes();
        long each = Integer.valueOf(1).equals(runs) ? 1 : threads;
        return switch (spread) {
            case Dissemination.AntiEntropy() ->
                (epidemic.clock() == Clock.SYNCHRONOUS && n >= 1 << 19 ? n / 4 : each * n / 4) + (32 << 20);
            case Dissemination.RumorMongering mongering -> each * n * 4 + (32 << 20);
            case Dissemination.InfectAndDie() -> each * n * 9 + (32 << 20);
            case Dissemination.Retransmit retransmit -> each * n * 9 + (32 << 20);
            case Dissemination.Flooding(int degree) -> each * n * (8L * degree + 12) + (32 << 20);
        };
    }

    private static String after(String text) {
        return text.substring(text.indexOf(':') + 1);
    }

    private static int number(String name, String text, int most) {
        int number;
        try {
            number = new Numbers.IntegerConverter().convert(text);
        } catch (TypeConversionException wrong) {
            throw new IllegalArgumentException(name + ": " + wrong.getMessage());
        }
        if (number < 1 || number > most)
            throw new IllegalArgumentException(name + " must be within 1 to " + most + ", not " + number);
        return number;
    }
}
