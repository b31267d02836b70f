package dev.grapevine.inspect.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.management.MembersReport.MemberInfo;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemberEventsTest {
    private final MemberEvents events = new MemberEvents();
    private List<MemberInfo> listed =
            List.of(member("a", 1, "alive"), member("b", 1, "alive"), member("c", 1, "failed"));

    private static MemberInfo member(String name, long generation, String status) {
        return new MemberInfo(name, status, "10.0.0.1:1", Map.of(), List.of(), "", "", List.of(), generation);
    }

    private List<String> next(MemberInfo... members) {
        List<MemberInfo> before = listed;
        listed = List.of(members);
        return events.between(before, listed, "a").stream()
                .map(event -> event.subject() + " " + event.kind())
                .toList();
    }

    @Test
    void aNewGenerationIsARestartWhateverTheStatus() {
        assertThat(next(member("a", 2, "alive"), member("b", 2, "failed"), member("c", 2, "alive")))
                .containsExactly("a restarted", "b restarted", "b failed", "c restarted");
        assertThat(next(member("a", 2, "alive"), member("b", 2, "alive"), member("c", 2, "alive")))
                .containsExactly("b returned");
    }

    @Test
    void nodesThatTheFirstToRestartDoesNotKnowVanishAndAreRecognizedLater() {
        assertThat(next(member("a", 2, "alive"))).containsExactly("a restarted", "b vanished", "c reaped");
        assertThat(next(member("a", 2, "alive"), member("b", 2, "alive"), member("d", 2, "alive")))
                .containsExactly("b restarted", "d joined");
    }
}
