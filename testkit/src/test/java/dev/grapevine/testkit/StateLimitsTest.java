package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;

class StateLimitsTest {
    @GrapevineTest(nodes = 1, seeds = 1)
    void valuesMayTakeAQuarterOfTheHeap(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("small").heapBytes(128 << 20));
        LwwMap<byte[]> map = cluster.node(0).state().lwwMap("m", Codec.BYTES);
        for (int i = 0; i < 8; i++) map.put("k" + i, new byte[4 << 20]).join();
        assertThatThrownBy(() -> map.put("more", new byte[1]).join())
                .hasMessageContaining("the limit is " + (32 << 20));
    }
}
