package dev.grapevine.sim.epidemic;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
class VerificationTest {
    private static final Verification.Listener SILENT = (check, done, total) -> {};

    @Test
    void smallClustersMatchTheReferencesWithinFourStandardErrors() {
        var checks = Verification.run(Verification.Extent.QUICK, 1, 2, SILENT);
        assertThat(checks).hasSizeGreaterThan(130).allMatch(Verification.Check::passed);
    }

    @Test
    void wrongReferenceFailsTheCheck() {
        Epidemic epidemic = Epidemic.of(1000, Exchange.PUSH, 1);
        Summary summary =
                new Experiment(epidemic, new Dissemination.AntiEntropy(), 400, 1, 1).run(Experiment.Progress.NONE);
        Theory.Reference wrong = new Theory.Reference(
                "1.3",
                epidemic,
                new Dissemination.AntiEntropy(),
                Theory.Metric.ROUNDS,
                18.4,
                1.32,
                0,
                0.00005,
                Double.NaN,
                "");
        assertThat(Verification.check(wrong, summary).passed()).isFalse();
    }
}
