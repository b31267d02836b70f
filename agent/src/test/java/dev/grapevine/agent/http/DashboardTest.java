package dev.grapevine.agent.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.NodeHealth;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DashboardTest {
    @Test
    void theHealthReasonsThatTheScriptsNameExist() {
        List<String> named = Stream.of("harm", "jobs", "locks", "cluster")
                .map(module -> Dashboard.resource("/dev/grapevine/agent/http/" + module + ".js"))
                .flatMap(source -> Pattern.compile("(?<=')[A-Z_]{2,}(?=')|[A-Z]+_[A-Z_]+(?=: ')")
                        .matcher(source)
                        .results())
                .map(match -> match.group())
                .filter(name -> !name.equals("NOTHING"))
                .toList();

        assertThat(named)
                .contains("RING_UNAVAILABLE", "UDP_BLOCKED")
                .isSubsetOf(Stream.of(NodeHealth.Kind.values()).map(Enum::name).toList());
    }
}
