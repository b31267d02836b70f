package dev.grapevine.inspect.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.Condition;
import java.util.ArrayList;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RedisRoutingTest {
    /** Slot 100 moves from a to b between their replies, so that both claim it. */
    private static final RedisTopology BOTH_CLAIM =
            new RedisTopology(Map.of("a", reply("a", 100), "b", reply("b", 99)), Map.of());

    @Test
    void aSlotThatMovesDuringTheFirstPollThatAServerAnswersIsNoOutage() {
        RedisTopology withoutA = new RedisTopology(Map.of("b", reply("b", 100)), Map.of());

        assertThat(routing(BOTH_CLAIM, withoutA)).isLessThan(Status.DOWN);
    }

    @Test
    void twoMastersThatKeepClaimingASlotAreAnOutage() {
        assertThat(routing(BOTH_CLAIM, BOTH_CLAIM)).isEqualTo(Status.DOWN);
    }

    private static Status routing(RedisTopology cluster, RedisTopology earlier) {
        Condition.Builder routing = new Condition.Builder("routing", "slots are agreed");
        new RedisRouting(cluster, earlier, routing).check(new ArrayList<>(), new ArrayList<>());
        return routing.build().status();
    }

    private static RedisReply reply(String self, int lastSlotOfA) {
        Map<String, RedisNodeLine> nodes = new TreeMap<>();
        nodes.put("a", line("a", self, 1, "0-" + lastSlotOfA));
        nodes.put("b", line("b", self, 2, (lastSlotOfA + 1) + "-16383"));
        return new RedisReply(nodes, Map.of("cluster_state", "ok"), "", Map.of(), null);
    }

    private static RedisNodeLine line(String id, String self, int epoch, String slots) {
        String flags = id.equals(self) ? "myself,master" : "master";
        return RedisNodeLine.parse(
                "%s 10.0.0.%d:6379@16379 %s - 0 0 %d connected %s".formatted(id, epoch, flags, epoch, slots), "");
    }
}
