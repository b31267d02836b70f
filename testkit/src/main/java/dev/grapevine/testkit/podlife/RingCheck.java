package dev.grapevine.testkit.podlife;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Runs an exclusive ring, and checks that each key has one owner, whose fencing token is the highest so far. */
final class RingCheck implements Application {
    static final String RING = "pod-life";

    private static final List<String> KEYS =
            IntStream.range(0, 32).mapToObj(i -> "job-" + i).toList();

    private record Owner(String name, long token) {}

    private final Map<Grapevine, Ring> rings = new LinkedHashMap<>();
    private final Map<String, Owner> lastOwners = new HashMap<>();
    private final Consumer<String> violations;

    RingCheck(Consumer<String> violations) {
        this.violations = violations;
    }

    @Override
    public void start(Grapevine node) {
        rings.keySet().removeIf(Grapevine::isClosed);
        Ring ring = node.ring(RING, RingOptions.exclusive(3));
        rings.put(node, ring);
        ring.onAssigned(assigned -> KEYS.stream()
                .filter(assigned)
                .forEach(key ->
                        ring.fencingToken(key).ifPresent(token -> onAcquired(key, new Owner(node.name(), token)))));
    }

    private void onAcquired(String key, Owner owner) {
        if (owners(key).size() > 1) violations.accept("single-owner: " + key + " is owned by " + owners(key));
        Owner before = lastOwners.put(key, owner);
        if (before != null && !before.equals(owner) && before.token >= owner.token)
            violations.accept("token-grows: " + key + " went from " + before + " to " + owner);
    }

    private List<String> owners(String key) {
        List<String> owners = new ArrayList<>(1);
        rings.forEach((node, ring) -> {
            if (ring.owns(key)) owners.add(node.name());
        });
        return owners;
    }

    /** Returns the owner of one key; empty if it has none. */
    String sampleOwner() {
        return String.join(" and ", owners(KEYS.getFirst()));
    }

    boolean areAllOwned() {
        return KEYS.stream().noneMatch(key -> owners(key).isEmpty());
    }

    @Override
    public void verify(List<Grapevine> nodes) {
        if (!areAllOwned()) throw new AssertionError("a key has no owner: " + rings.get(nodes.getFirst()));
    }
}
