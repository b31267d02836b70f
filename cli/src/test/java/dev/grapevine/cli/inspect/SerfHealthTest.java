package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.inspect.ClusterHealth.Status;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SerfHealthTest {
    private static final Map<String, String> SERVER = Map.of("role", "consul", "expect", "3");

    private static MemberInfo member(String name, String status, Map<String, String> tags) {
        return new MemberInfo(name, "", status, tags);
    }

    /** Returns the state of a member that lists these members as alive. */
    private static SerfState sees(String... names) {
        Map<String, SerfState.Member> members = new TreeMap<>();
        for (String name : names) members.put(name, new SerfState.Member("alive", null, Map.of()));
        return new SerfState(1, members, List.of());
    }

    private static ClusterHealth consul(List<MemberInfo> members, Map<String, SerfState> responses) {
        return ConsulPool.health(members, responses, SerfHealth.of(members, responses, members.size()));
    }

    @Test
    void aMemberThatOneViewLacksIsNotHealthy() {
        List<MemberInfo> members =
                List.of(member("a", "alive", Map.of()), member("b", "alive", Map.of()), member("c", "alive", Map.of()));
        assertThat(SerfHealth.of(
                        members, Map.of("a", sees("a", "b", "c"), "b", sees("a", "b"), "c", sees("a", "b", "c")), 3))
                .isEqualTo(ClusterHealth.degraded("c responds, but is unknown in the view of b"));
    }

    @Test
    void consulIsDownWithoutAMajorityOfServersEvenAfterTheirTagsAreGone() {
        List<MemberInfo> members =
                List.of(member("a", "alive", SERVER), member("b", "failed", Map.of()), member("c", "failed", Map.of()));
        ClusterHealth health = consul(members, Map.of("a", sees("a")));
        assertThat(health.status()).isEqualTo(Status.DOWN);
        assertThat(health.summary()).contains("1 of 3 servers", "inferred");
    }

    @Test
    void serversThatHaveLeftMayStillCountInRaft() {
        List<MemberInfo> members = List.of(member("a", "alive", SERVER), member("b", "left", SERVER));
        assertThat(consul(members, Map.of("a", sees("a"))).status()).isEqualTo(Status.UNKNOWN);
    }

    @Test
    void consulIsOnlyDegradedWhileOneSideOfASplitHasAMajority() {
        List<MemberInfo> members =
                List.of(member("a", "alive", SERVER), member("b", "alive", SERVER), member("c", "alive", SERVER));
        assertThat(consul(members, Map.of("a", sees("a"), "b", sees("b", "c"), "c", sees("b", "c")))
                        .status())
                .isEqualTo(Status.DEGRADED);
        assertThat(consul(members, Map.of("a", sees("a"), "b", sees("b"), "c", sees("c")))
                        .status())
                .isEqualTo(Status.DOWN);
    }
}
