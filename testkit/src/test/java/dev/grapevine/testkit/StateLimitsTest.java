package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import java.util.List;
import java.util.Map;

class StateLimitsTest {
    @GrapevineTest(nodes = 1, seeds = 1)
    void valuesMayTakeAQuarterOfTheHeap(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("small").heapBytes(128 << 20));
        LwwMap<byte[]> map = cluster.node(0).state().lwwMap("m", Codec.BYTES);
        for (int i = 0; i < 8; i++) map.put("k" + i, new byte[4 << 20]).join();
        assertThatThrownBy(() -> map.put("more", new byte[1]).join())
                .hasMessageContaining("the limit is " + (32 << 20));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anOversizedValueIsRejectedAndChangesNothing(SimulatedCluster cluster) {
        LwwMap<byte[]> map = cluster.node(0).state().lwwMap("m", Codec.BYTES);
        byte[] oversized = new byte[(4 << 20) + 1];
        for (var write : List.of(map.put("k", oversized), map.putAll(Map.of("a", new byte[1], "k", oversized))))
            assertThatThrownBy(write::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RejectedException.class, e -> assertThat(e.reason()).isEqualTo(RejectionReason.TOO_LARGE));
        assertThat(map.keys()).isEmpty();
    }
}
