package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.ReplicatedState;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Workload;

/** Writes, removes, counts and publishes, so that no two replicas are ever equal for long. */
@SuppressWarnings("FutureReturnValueIgnored") // no invariant looks at it
final class EndlessLoad implements Workload {
    private static final String NAME = "endless";

    @Override
    public void step(Instance instance) {
        ReplicatedState state = instance.node().state();
        String key = "b" + instance.random().nextInt(16);
        switch (instance.random().nextInt(6)) {
            case 0 -> state.lwwMap(NAME, Codec.STRING).put(key, "");
            case 1 -> state.lwwMap(NAME, Codec.STRING).remove(key);
            case 2 -> state.set(NAME, Codec.STRING).add(key);
            case 3 -> state.set(NAME, Codec.STRING).remove(key);
            case 4 -> state.counter(NAME).add(1);
            default -> instance.node().topic(NAME, Codec.STRING).publish(key);
        }
    }
}
