package dev.grapevine.examples;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.ReplicatedState;
import dev.grapevine.WriteResult;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Feature flags that any node can set and all nodes read. The last write wins. */
public final class FeatureFlags {
    private final ReplicatedState state;
    private final LwwMap<String> flags;

    /** Opens the flags of the node's cluster. */
    public FeatureFlags(Grapevine node) {
        this.state = node.state();
        this.flags = state.lwwMap("flags", Codec.STRING);
    }

    /** Sets a flag. Use the result to wait until the write has replicated. */
    public CompletableFuture<WriteResult> set(String name, boolean on) {
        return flags.put(name, Boolean.toString(on));
    }

    /**
     * Sets a flag, and completes when the node's backing store has it. If saving fails, the flag is set all the same, and the node
     * goes on trying.
     */
    public CompletableFuture<Void> setAndSave(String name, boolean on) {
        return set(name, on).thenCompose(write -> state.flush());
    }

    /** Returns whether a flag is on; a flag that was never set is off. */
    public boolean isOn(String name) {
        return flags.get(name).map(Boolean::parseBoolean).orElse(false);
    }

    /** Returns all flags by name. */
    public Map<String, Boolean> all() {
        Map<String, Boolean> all = new TreeMap<>();
        for (String name : flags.keys()) all.put(name, isOn(name));
        return all;
    }

    /** Runs two nodes in one process. The optional argument is a flag name. */
    public static void main(String[] arguments) {
        String flag = arguments.length > 0 ? arguments[0] : "dark-mode";
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            b.awaitMembers(2, Duration.ofSeconds(5));
            new FeatureFlags(a).set(flag, true).join().replicatedToAll().join();
            System.out.println("b sees " + new FeatureFlags(b).all());
        }
    }
}
