package dev.grapevine.inspect.serf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.serf.memberlist.Message;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** In each test, a third node has failed, so that no other relay can show which node is healthy. */
class SerfReachabilityTest {
    private static final Message NACK = new Message.Nack(1);

    @Test
    void aRelayThatReportsAFailedPingHasResponded() {
        assertThat(SerfReachability.judge(Set.of("a", "b"), Map.of("a", Map.of("b", NACK), "b", Map.of()))
                        .evidence())
                .isEqualTo(
                        "no member reaches b over UDP, so queries fail there and events are late: check the firewall");
    }

    @Test
    void twoNodesThatCannotPingEachOtherShowOnlyABrokenPath() {
        assertThat(SerfReachability.judge(Set.of("a", "b"), Map.of("a", Map.of("b", NACK), "b", Map.of("a", NACK)))
                        .evidence())
                .isEqualTo("UDP pings fail from b to a, from a to b: check the firewall");
    }
}
