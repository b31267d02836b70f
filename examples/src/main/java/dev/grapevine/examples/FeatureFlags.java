package dev.grapevine.examples;

import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.WriteResult;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Switches that any node of a service can flip and all nodes see. The newest flip wins everywhere. */
public final class FeatureFlags {
    private final LwwMap flags;

    /** The flags of the cluster that a node belongs to. */
    public FeatureFlags(Grapevine node) {
        this.flags = node.state().lwwMap("flags");
    }

    /** Flips a flag for all nodes; the update tells how far that has come. */
    public CompletableFuture<WriteResult> set(String name, boolean on) {
        return flags.put(name, Boolean.toString(on));
    }

    /** Whether a flag is on; off for one that nobody has set. */
    public boolean isOn(String name) {
        return flags.getString(name).map(Boolean::parseBoolean).orElse(false);
    }

    /** All flags that were ever set, by name. */
    public Map<String, Boolean> all() {
        Map<String, Boolean> all = new TreeMap<>();
        for (String name : flags.keys()) all.put(name, isOn(name));
        return all;
    }

    /** Two nodes of one process; run with the name of a flag. */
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
