package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Rng;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Measures SWIM's figures (Das, Gupta and Motivala 2002) on real nodes: how many periods pass until some member probes
 * a crashed one, and what a quiet member sends.
 */
public final class SwimStudy {
    /**
     * One comparison.
     *
     * @param what      in words
     * @param nodes     in the cluster
     * @param reference SWIM's figure, which assumes that each probe picks any member
     * @param expected  the figure for an order that all nodes share, like ours
     * @param rounding  tolerance for the rounding of the expected value
     * @param ours      mean over the runs
     * @param sd        of one run
     * @param runs      how many
     */
    public record Figure(
            String what,
            int nodes,
            double reference,
            double expected,
            double rounding,
            double ours,
            double sd,
            int runs) {
        /** Standard errors between our value and the expected one. */
        public double deviation() {
            double excess = Math.abs(ours - expected) - rounding;
            return excess <= 0 ? 0 : sd == 0 ? Double.POSITIVE_INFINITY : excess / (sd / Math.sqrt(runs));
        }
    }

    private static final long SECOND = 1_000_000_000L;
    private static final int QUIET_SECONDS = 24; // joining is over, and the coordinates of newcomers are stable
    private static final int WATCHED_SECONDS = 4;

    private SwimStudy() {}

    /**
     * Runs clusters of {@code nodes}, each until the first probe of a member that lost power at a random moment.
     *
     * @param stop checked before every run; true ends with the runs done
     * @return three figures: periods to the first probe, share probed within one, datagrams that a member sends in a
     *     period
     */
    public static List<Figure> run(int nodes, int runs, long seed, BooleanSupplier stop) {
        double[] periods = new double[runs];
        double[] within = new double[runs];
        double[] load = new double[runs];
        double late = 0;
        int done = 0;
        for (; done < runs && !stop.getAsBoolean(); done++) {
            Trial trial = new Trial(nodes, seed * 1_000_003 + done);
            periods[done] = trial.periods();
            within[done] = periods[done] <= 1 ? 1 : 0;
            load[done] = trial.datagrams;
            late += unprobed(trial.moments);
        }
        if (done == 0) return List.of();
        int others = nodes - 1;
        double missed = Math.pow(1 - 1.0 / others, others);
        late /= done;
        return List.of(
                figure("periods to first probe", nodes, 1 / (1 - missed), 1 + late, 0, periods, done),
                figure("probed within a period", nodes, 1 - missed, 1 - late, 0, within, done),
                // The theory gives "2.0": half a unit of its last digit.
                figure("datagrams in a period", nodes, 2, 2, 0.05, load, done));
    }

    /**
     * The chance that nobody probes a given member within a period from a random moment; within two, somebody surely does.
     * One member probes it in each period of the wall clock. The gap to the next probe exceeds a period by as much as the
     * next member's moment is later. For evenly spread moments that is a sixth on average; members that joined together
     * have closer ones.
     *
     * @param moments when in a period each member probes, 0 to 1
     */
    private static double unprobed(double[] moments) {
        double excess = 0;
        for (double one : moments) for (double next : moments) excess += Math.max(0, next - one);
        return excess / moments.length / (moments.length - 1);
    }

    private static Figure figure(
            String what, int nodes, double reference, double expected, double rounding, double[] values, int count) {
        double sum = 0;
        for (int i = 0; i < count; i++) sum += values[i];
        double mean = sum / count;
        double squares = 0;
        for (int i = 0; i < count; i++) squares += (values[i] - mean) * (values[i] - mean);
        double sd = count < 2 ? 0 : Math.sqrt(squares / (count - 1));
        return new Figure(what, nodes, reference, expected, rounding, mean, sd, count);
    }

    private static final class Trial implements Observer {
        private final Simulation sim;
        private final long periodNanos;
        private final RandomGenerator random;
        private final double[] moments; // by host
        private double datagrams;
        private @Nullable Address victim;
        private boolean ticking;
        private long probedAtNanos = -1;

        Trial(int nodes, long seed) {
            Map<String, String> quiet =
                    Map.of("nodes", "" + nodes, "ramp-up", "1s", "duration", "1h", "faults", "[]", "expect", "{}");
            ScenarioRun run = new ScenarioRun(Scenario.read("crash-ten", seed, quiet));
            periodNanos = run.scenario().settings.probeIntervalNanos();
            sim = run.simulation();
            random = Rng.generator(~seed);
            moments = new double[nodes];
            sim.observe(this);
        }

        /** Whole periods from the crash to the end of the one with the first probe. */
        double periods() {
            sim.runFor(Duration.ofSeconds(QUIET_SECONDS));
            long before = sent();
            sim.runFor(Duration.ofSeconds(WATCHED_SECONDS));
            datagrams =
                    (sent() - before) / (double) sim.hosts().size() / (WATCHED_SECONDS * SECOND / (double) periodNanos);
            sim.runFor(Duration.ofNanos(random.nextLong(periodNanos)));
            Host host = sim.hosts().get(random.nextInt(sim.hosts().size()));
            victim = host.address();
            long crashed = sim.nowNanos();
            sim.powerOff(host);
            sim.runUntil(
                    () -> probedAtNanos >= 0,
                    Duration.ofNanos(4 * periodNanos * sim.hosts().size()));
            if (probedAtNanos < 0) throw new IllegalStateException("nobody probed " + host + " in two rounds");
            return Math.ceil((probedAtNanos - crashed) / (double) periodNanos);
        }

        private long sent() {
            long sent = 0;
            for (Host host : sim.hosts()) sent += host.traffic().datagramsSent();
            return sent;
        }

        @Override
        public void handling(long atNanos, Host host, Input input) {
            ticking = input instanceof Input.Tick;
        }

        @Override
        public void performing(long atNanos, Host host, Effect effect) {
            // In a quiet cluster, a datagram that a tick sends to a member is a probe. Answers follow a datagram.
            if (!ticking || !(effect instanceof Effect.SendDatagram send)) return;
            if (victim == null) moments[host.index()] = atNanos % periodNanos / (double) periodNanos;
            else if (probedAtNanos < 0 && send.to().equals(victim)) probedAtNanos = atNanos;
        }
    }
}
