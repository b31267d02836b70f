package dev.grapevine.bench.app;

import dev.grapevine.bench.harness.Numbers;
import org.jspecify.annotations.Nullable;

/**
 * One workload of one library in one run.
 *
 * @param perSecond operations; 0 if it failed
 * @param wireBytes on loopback, per operation
 */
record Measurement(
        int run,
        String workload,
        Library library,
        double perSecond,
        double wireBytes,
        @Nullable String failure) {
    @Override
    public String toString() {
        String outcome = failure != null
                ? "FAILED: " + failure
                : "%11s/s %9s B each".formatted(Numbers.format(perSecond), Numbers.format(wireBytes));
        return "run %d  %-11s %-18s %s".formatted(run, library, workload, outcome);
    }
}
