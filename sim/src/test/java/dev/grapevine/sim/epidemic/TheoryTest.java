package dev.grapevine.sim.epidemic;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TheoryTest {

    @Test
    void onlyAdjustedReferencesHaveADifferentExpectedValue() {
        var adjusted = Theory.references().stream()
                .filter(reference -> !reference.note().isEmpty())
                .toList();
        assertThat(adjusted).isNotEmpty().allMatch(reference -> reference.expected() != reference.value());
        assertThat(Theory.references().stream()
                        .filter(reference -> reference.note().isEmpty()))
                .allMatch(reference -> reference.expected() == reference.value());
    }

    @Test
    void referencesAreFoundByExperiment() {
        assertThat(Theory.referencesFor(Epidemic.of(1_000_000, Exchange.PUSH_PULL, 1), new Dissemination.AntiEntropy()))
                .extracting(Theory.Reference::value)
                .contains(16.31, 12.7, 7.2);
    }
}
