package dev.grapevine.sim;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Runs all hosts of a simulation on one processor, round robin. Work takes time, so the more the nodes send, the longer
 * each waits for its turn. The costs are roughly those of a JVM on loopback sockets before the JIT has warmed up.
 */
final class SharedProcessor implements Observer {
    private static final long CALL_NANOS = 30_000;
    private static final long BYTE_NANOS = 100;
    private static final long CONNECT_NANOS = 300_000;
    private static final long MIN_ROUND_NANOS = 10_000_000;

    private final Simulation sim;
    private long workNanos;
    private int slowdown = 1;

    SharedProcessor(Simulation sim) {
        this.sim = sim;
        sim.onEvent(this);
    }

    /** Makes all work take {@code factor} times as long from now on. */
    void setSlowdown(int factor) {
        slowdown = factor;
    }

    @Override
    public void handling(long atNanos, Host host, Input input) {
        workNanos += CALL_NANOS;
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        long bytes = Traffic.sentBytes(effect);
        if (effect instanceof Effect.OpenStream) workNanos += CONNECT_NANOS;
        else if (bytes > 0) workNanos += CALL_NANOS + bytes * BYTE_NANOS;
    }

    /** Runs until the condition holds after a round. Returns false if that takes longer than {@code limit}. */
    boolean runUntil(BooleanSupplier condition, Duration limit) {
        long endNanos = sim.nowNanos() + limit.toNanos();
        while (sim.nowNanos() < endNanos) {
            runRound();
            if (condition.getAsBoolean()) return true;
        }
        return false;
    }

    void runFor(Duration time) {
        runUntil(() -> false, time);
    }

    private void runRound() {
        long earliestEndNanos = sim.nowNanos() + MIN_ROUND_NANOS;
        sim.hosts().forEach(sim::pause);
        for (Host host : sim.hosts()) {
            workNanos = 0;
            sim.resume(host);
            sim.runFor(Duration.ZERO);
            sim.pause(host);
            sim.runFor(Duration.ofNanos(workNanos * slowdown));
        }
        sim.runUntilNanos(Math.max(sim.nowNanos(), earliestEndNanos));
    }
}
