package dev.grapevine.inspect.serf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.Condition;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SerfHealthTest {
    private static SerfState.Member member(String status, int port, Map<String, String> tags) {
        return new SerfState.Member(status, new InetSocketAddress("127.0.0.1", port), tags);
    }

    private static SerfState sees(int port, String... names) {
        Map<String, SerfState.Member> members = new TreeMap<>();
        for (String name : names) members.put(name, member("alive", port, Map.of()));
        return new SerfState(1, members, List.of());
    }

    @Test
    void aMemberThatOneViewLacksIsNotHealthy() {
        Condition views = SerfHealth.views(
                Map.of("a", sees(1, "a", "b", "c"), "b", sees(1, "a", "b"), "c", sees(1, "a", "b", "c")));
        assertThat(views.status()).isEqualTo(Status.DEGRADED);
        assertThat(views.evidence()).isEqualTo("c responds, but is unknown in the view of b");
    }

    private static SerfState suspects(String... names) {
        Map<String, SerfState.Member> members =
                new TreeMap<>(sees(1, "a", "b", "c", "d").members());
        for (String name : names) members.put(name, member("suspect", 1, Map.of()));
        return new SerfState(1, members, List.of());
    }

    @Test
    void aDisagreementIsBlamedOnTheNodeThatDisagreesWithMost() {
        assertThat(SerfHealth.views(new TreeMap<>(
                                Map.of("a", suspects("d"), "b", suspects("d"), "c", suspects(), "d", suspects("a"))))
                        .evidence())
                .isEqualTo("d responds, but is suspect in the view of a");
        assertThat(SerfHealth.views(new TreeMap<>(
                                Map.of("a", suspects(), "b", suspects(), "c", suspects(), "d", suspects("a", "b"))))
                        .evidence())
                .isEqualTo("d does not list a, b as alive, although they respond");
    }

    @Test
    void oneNameAtTwoAddressesIsNotHealthy() {
        Condition views = SerfHealth.views(Map.of("a", sees(1, "a", "b"), "b", sees(2, "a", "b")));
        assertThat(views.status()).isEqualTo(Status.DEGRADED);
        assertThat(views.evidence()).contains("127.0.0.1:1", "127.0.0.1:2");
    }
}
