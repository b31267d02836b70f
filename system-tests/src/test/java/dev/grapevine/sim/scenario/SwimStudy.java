package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.internal.Rng;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Measures SWIM's analytical results (Das, Gupta and Motivala 2002) on complete nodes: the periods until a crashed
 * member is first probed, and the message load of an idle member.
 */
public final class SwimStudy {
    /**
     * One comparison.
     *
     * @param metric the metric
     * @param nodes the cluster size
     * @param reference SWIM's value, which assumes uniformly random probe targets
     * @param expected the value for a probe order shared by all nodes, as in Grapevine
     * @param rounding tolerance for the rounding of the expected value
     * @param measured the measured mean
     * @param sd the standard deviation of one run
     * @param runs the number of runs
     */
    public record Comparison(
            String metric,
            int nodes,
            double reference,
            double expected,
            double rounding,
            double measured,
            double sd,
            int runs) {
        /** Returns the difference between the measured and the expected value, in standard errors. */
        public double deviation() {
            double excess = Math.abs(measured - expected) - rounding;
            return excess <= 0 ? 0 : sd == 0 ? Double.POSITIVE_INFINITY : excess / (sd / Math.sqrt(runs));
        }
    }

    private static final long SECOND = 1_000_000_000L;
    private static final int WARMUP_SECONDS = 24; // by then all nodes have joined and their coordinates are stable
    private static final int MEASURED_SECONDS = 4;

    private SwimStudy() {}

    /**
     * Runs clusters of {@code nodes}, each until the first probe of a member that lost power at a random time.
     *
     * @return the periods to the first probe, the fraction probed within one period, and the datagrams per member and
     *     period
     */
    public static List<Comparison> run(int nodes, int runs, long seed) {
        double[] periods = new double[runs];
        double[] within = new double[runs];
        double[] load = new double[runs];
        double late = 0;
        int done = 0;
        for (; done < runs; done++) {
            Trial trial = new Trial(nodes, seed * 1_000_003 + done);
            periods[done] = trial.periods();
            within[done] = periods[done] <= 1 ? 1 : 0;
            load[done] = trial.datagrams;
            late += unprobed(trial.phases);
        }

        int others = nodes - 1;
        double missed = Math.pow(1 - 1.0 / others, others);
        late /= done;
        return List.of(
                compare("periods to first probe", nodes, 1 / (1 - missed), 1 + late, 0, periods, done),
                compare("probed within a period", nodes, 1 - missed, 1 - late, 0, within, done),
                // The theory gives "2.0": half a unit of its last digit.
                compare("datagrams in a period", nodes, 2, 2, 0.05, load, done));
    }

    /**
     * Returns the probability that a given member is not probed within one period of a random instant; within two it
     * always is. Exactly one member probes it in each wall-clock period, so the gap between probes exceeds a period by
     * the difference of the probers' phases. For uniform phases the mean excess is a sixth; members that joined
     * together have closer phases.
     *
     * @param phases each member's probe phase, 0 to 1
     */
    private static double unprobed(double[] phases) {
        double excess = 0;
        for (double phase : phases) for (double next : phases) excess += Math.max(0, next - phase);
        return excess / phases.length / (phases.length - 1);
    }

    private static Comparison compare(
            String metric, int nodes, double reference, double expected, double rounding, double[] values, int count) {
        double sum = 0;
        for (int i = 0; i < count; i++) sum += values[i];
        double mean = sum / count;
        double squares = 0;
        for (int i = 0; i < count; i++) squares += (values[i] - mean) * (values[i] - mean);
        double sd = count < 2 ? 0 : Math.sqrt(squares / (count - 1));
        return new Comparison(metric, nodes, reference, expected, rounding, mean, sd, count);
    }

    private static final class Trial implements Observer {
        private final Simulation sim;
        private final long periodNanos;
        private final RandomGenerator random;
        private final double[] phases; // by host
        private double datagrams;
        private @Nullable Address victim;
        private boolean ticking;
        private long probedAtNanos = -1;

        Trial(int nodes, long seed) {
            Map<String, String> overrides =
                    Map.of("nodes", "" + nodes, "ramp-up", "1s", "duration", "1h", "faults", "[]", "expect", "{}");
            ScenarioRun run = new ScenarioRun(Scenario.read("crash-ten", seed, overrides));
            periodNanos = run.scenario().settings.probeIntervalNanos();
            sim = run.simulation();
            random = Rng.generator(~seed);
            phases = new double[nodes];
            sim.onEvent(this);
        }

        /** Returns the number of periods from the crash to the first probe, rounded up. */
        double periods() {
            sim.runFor(Duration.ofSeconds(WARMUP_SECONDS));
            long before = sent();
            sim.runFor(Duration.ofSeconds(MEASURED_SECONDS));
            datagrams = (sent() - before)
                    / (double) sim.hosts().size()
                    / (MEASURED_SECONDS * SECOND / (double) periodNanos);
            sim.runFor(Duration.ofNanos(random.nextLong(periodNanos)));
            Host host = sim.hosts().get(random.nextInt(sim.hosts().size()));
            victim = host.address();
            long crashed = sim.nowNanos();
            sim.powerOff(host);
            sim.runUntil(
                    () -> probedAtNanos >= 0,
                    Duration.ofNanos(4 * periodNanos * sim.hosts().size()));
            if (probedAtNanos < 0) throw new IllegalStateException(host + " was not probed within two rounds");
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
            // In an idle cluster, a datagram sent on a tick is a probe; acks are sent in response to a datagram.
            if (!ticking || !(effect instanceof Effect.SendDatagram send)) return;
            if (victim == null) phases[host.index()] = atNanos % periodNanos / (double) periodNanos;
            else if (probedAtNanos < 0 && send.to().equals(victim)) probedAtNanos = atNanos;
        }
    }
}
