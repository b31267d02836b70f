package dev.grapevine.sim.epidemic;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the epidemic engine against all reference values, with up to 10⁸ nodes, and prints the table.
 *
 * <pre>{@code
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=VerificationIT -Dfailsafe.failIfNoSpecifiedTests=false
 * }</pre>
 */
@Tag("long")
class VerificationIT {
    @Test
    void allReferencesMatchWithinFourStandardErrors() {
        List<Verification.Check> checks = Verification.run(
                Verification.Extent.FULL,
                Long.getLong("grapevine.seed", 1),
                Runtime.getRuntime().availableProcessors(),
                (check, done, total) -> print(check));
        assertThat(checks).hasSizeGreaterThan(300).allMatch(Verification.Check::passed);
    }

    private static void print(Verification.Check check) {
        Theory.Reference reference = check.reference();
        Epidemic epidemic = reference.epidemic();
        System.out.printf(
                Locale.ROOT,
                "%-4s §%s %-9s K=%-3d %-11s loss=%.2f live=%d/%d %s: expected %.4f, measured %.4f (%d runs, %.2f s.e.) %s %s%n",
                check.passed() ? "ok" : "FAIL",
                reference.section(),
                epidemic.exchange().label(),
                epidemic.fanout(),
                epidemic.clock().label(),
                1 - epidemic.link().push(),
                epidemic.live(),
                epidemic.nodes(),
                reference.metric().label(),
                reference.expected(),
                check.measured().mean(),
                check.runs(),
                check.deviation(),
                reference.spread(),
                reference.note());
    }
}
