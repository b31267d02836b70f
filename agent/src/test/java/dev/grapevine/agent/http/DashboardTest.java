package dev.grapevine.agent.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.NodeHealth;
import dev.grapevine.membership.ProbeResult;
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
                .isSubsetOf(Stream.<Enum<?>>concat(
                                Stream.of(NodeHealth.Kind.values()), Stream.of(NodeHealth.Feature.values()))
                        .map(Enum::name)
                        .toList());
    }

    @Test
    void everyFeatureHasAPlaceAmongCausesAndConsequences() {
        String source = Dashboard.resource("/dev/grapevine/agent/http/harm.js");
        int start = source.indexOf("CAUSES_FIRST = [");
        String order = source.substring(start, source.indexOf(']', start));

        assertThat(NodeHealth.Feature.values()).allMatch(feature -> order.contains("'" + feature + "'"));
    }

    @Test
    void everyWayInWhichAProbeFailsIsExplained() {
        String terms = Dashboard.resource("/dev/grapevine/agent/http/terms.js");

        assertThat(ProbeResult.values())
                .filteredOn(result -> result != ProbeResult.ACK)
                .allMatch(result -> terms.contains("/: " + result + " after/"));
    }
}
