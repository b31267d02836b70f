package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.MultiValueMap;
import dev.grapevine.ORSet;
import dev.grapevine.ReplicatedState;

/** As on a real node, a read sees the caller's own writes, although it has not waited for their futures. */
class OwnWritesTest {
    @GrapevineTest(nodes = 2, seeds = 1)
    void aReadOfSiblingsSeesThePutBeforeIt(SimulatedCluster cluster) {
        MultiValueMap<String> carts = cluster.node(0).state().multiValueMap("carts", Codec.STRING);
        carts.put("bob", "old").join();

        carts.put("bob", "");
        for (int i = 0; i < 3; i++) {
            MultiValueMap.Read<String> read = carts.get("bob");
            carts.put("bob", String.join("", read.values()) + i, read);
        }

        assertThat(carts.get("bob").values()).containsExactly("012");
    }

    /** The first write of a process, and any behind the delete of a counter, is not accepted at once. */
    @GrapevineTest(nodes = 2, seeds = 1)
    void aClearRemovesAnElementWhoseAddWaitsForTheNode(SimulatedCluster cluster) {
        ReplicatedState state = cluster.node(0).state();
        ORSet<String> admins = state.set("admins", Codec.STRING);

        admins.add("first");
        admins.clear().join();
        state.counter("visits").delete();
        admins.add("second");
        admins.clear().join();
        cluster.runFor(ofSeconds(1));

        assertThat(cluster.node(1).state().set("admins", Codec.STRING).elements())
                .isEmpty();
    }
}
