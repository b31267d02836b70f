package dev.grapevine.sim.epidemic;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TheoryTest {

    @Test
    void figuresThatCannotBeComparedHaveAnotherExpectedValue() {
        var labelled = Theory.references().stream()
                .filter(Theory.Reference::isAdjusted)
                .toList();
        assertThat(labelled).isNotEmpty().allMatch(r -> r.expected() != r.value());
        assertThat(Theory.references().stream().filter(r -> !r.isAdjusted())).allMatch(r -> r.expected() == r.value());
    }

    @Test
    void referencesAreFoundByExperiment() {
        assertThat(Theory.referencesFor(Epidemic.of(1_000_000, Exchange.PUSH_PULL, 1), new Dissemination.AntiEntropy()))
                .extracting(Theory.Reference::value)
                .contains(16.31, 12.7, 7.2);
    }
}
