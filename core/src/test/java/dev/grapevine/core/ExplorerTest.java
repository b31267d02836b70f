package dev.grapevine.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExplorerTest {
    @Test
    void everyScheduleRunsOnceAlsoIfItsChoicesDependOnEarlierOnes() {
        List<String> schedules = new ArrayList<>();

        Explorer.Search search = Explorer.explore(explorer -> {
            String first = explorer.choose(List.of("a", "b", "c"));
            schedules.add(first.equals("b") ? first : first + explorer.choose(List.of(1, 2)));
        });

        assertThat(schedules).containsExactly("a1", "a2", "b", "c1", "c2");
        assertThat(search.schedules()).isEqualTo(5);
    }

    @Test
    void aViolationComesWithTheTraceOfItsSchedule() {
        assertThatThrownBy(() -> Explorer.explore(explorer -> {
                    int first = explorer.choose(List.of(1, 2));
                    explorer.note("plus");
                    if (first + explorer.choose(List.of(3, 5)) == 5) throw new AssertionError("five");
                }))
                .hasMessage("schedule 3: five\n  2\n  plus\n  3");
    }

    @Test
    void aTestThatDoesNotReplayIsRefused() {
        List<Integer> growing = new ArrayList<>(List.of(0));

        assertThatThrownBy(() -> Explorer.explore(explorer -> {
                    growing.add(0);
                    explorer.choose(growing);
                }))
                .hasMessageContaining("not deterministic");
    }
}
