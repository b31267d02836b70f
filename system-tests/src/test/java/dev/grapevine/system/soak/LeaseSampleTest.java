package dev.grapevine.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The soak test's lease invariant can fail. */
class LeaseSampleTest {
    private static final LeaseSample NEW_OWNER = new LeaseSample("b", "key", 9, 10, 11);

    @Test
    void anOldTokenAfterANewOneIsASecondOwner() {
        assertThat(LeaseSample.violations(List.of(NEW_OWNER, new LeaseSample("a", "key", 7, 12, 13))))
                .singleElement()
                .asString()
                .contains("after a higher token");
    }

    @Test
    void soIsOneTokenInTwoProcesses() {
        assertThat(LeaseSample.violations(List.of(NEW_OWNER, new LeaseSample("a", "key", 9, 1, 2))))
                .singleElement()
                .asString()
                .contains("shares its token");
    }

    @Test
    void aSampleThatWasSuspendedBeforeItWasWrittenIsNot() {
        assertThat(LeaseSample.violations(List.of(NEW_OWNER, new LeaseSample("a", "key", 7, 5, 30))))
                .isEmpty();
    }
}
