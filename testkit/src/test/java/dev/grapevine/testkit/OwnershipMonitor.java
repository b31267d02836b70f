package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Opens an exclusive ring on every process, and checks after each of their inputs that no key has two owners and
 * that its fencing token grows with every change of owner.
 */
final class OwnershipMonitor {
    private static final String RING = "leader";
    static final List<String> KEYS =
            IntStream.range(0, 12).mapToObj(i -> "key-" + i).toList();

    private record Tenure(Ring owner, long token) {}

    private final SimulatedCluster cluster;
    private final Map<Integer, Ring> rings = new HashMap<>(); // by host; the latest process
    private final Map<String, Tenure> tenures = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private RingOptions options;

    OwnershipMonitor(SimulatedCluster cluster, int expectedMembers) {
        this.cluster = cluster;
        expectMembers(expectedMembers);
        cluster.deploy(node -> {
            Ring ring = node.ring(RING, options);
            rings.put(cluster.nodes().indexOf(node), ring);
            return ring;
        });
        cluster.simulation().onEvent(new Observer() {
            @Override
            public void handled(long atNanos, Host host) {
                // Only an input can give a process a key.
                Ring ring = rings.get(host.index());
                if (ring != null && violations.isEmpty()) for (String key : KEYS) check(ring, key);
            }
        });
    }

    /** Opens the ring with the size of the cluster, and waits until every key has an owner. */
    static OwnershipMonitor started(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, cluster.size());
        monitor.awaitOwners(Duration.ofSeconds(10));
        monitor.runFor(Duration.ofSeconds(2).plusMillis(cluster.random().nextInt(1000)));
        return monitor;
    }

    /** Sets the expected size for the processes that start from now on. */
    void expectMembers(int count) {
        options = RingOptions.exclusive(count);
    }

    private void check(Ring ring, String key) {
        OptionalLong token = ring.fencingToken(key);
        if (token.isEmpty()) return;
        Tenure last = tenures.put(key, new Tenure(ring, token.getAsLong()));
        if (last == null || last.owner.equals(ring) && last.token <= token.getAsLong()) return;
        if (!last.owner.equals(ring) && last.owner.owns(key))
            violations.add(key + " has the owners " + ownersOf(key) + " at " + cluster.now());
        else if (last.token >= token.getAsLong())
            violations.add(
                    "the token of " + key + " went from " + last.token + " to " + token + " at " + cluster.now());
    }

    Ring ring(int node) {
        return rings.get(node);
    }

    List<Integer> ownersOf(String key) {
        return IntStream.range(0, cluster.size())
                .filter(i -> ring(i).owns(key))
                .boxed()
                .toList();
    }

    /** Returns the owner of the first key. */
    int leader() {
        return ownersOf(KEYS.getFirst()).getFirst();
    }

    boolean allOwned() {
        return KEYS.stream().noneMatch(key -> ownersOf(key).isEmpty());
    }

    boolean noneOwned() {
        return KEYS.stream().allMatch(key -> ownersOf(key).isEmpty());
    }

    void awaitOwners(Duration within) {
        boolean owned = cluster.runUntil(this::allOwned, within);
        verify();
        assertThat(owned)
                .as(() -> "every key has an owner within " + within + ": " + describe())
                .isTrue();
    }

    /** Waits until every key has an owner outside these nodes. */
    void awaitOwnersOutside(List<Integer> nodes, Duration within) {
        boolean owned = cluster.runUntil(
                () -> KEYS.stream().allMatch(key -> ownersOf(key).stream().anyMatch(owner -> !nodes.contains(owner))),
                within);
        verify();
        assertThat(owned)
                .as(() -> "every key has an owner outside " + nodes + " within " + within + ": " + describe())
                .isTrue();
    }

    void runFor(Duration time) {
        cluster.runFor(time);
        verify();
    }

    private void verify() {
        assertThat(violations).isEmpty();
    }

    private String describe() {
        StringBuilder text = new StringBuilder("at " + cluster.now());
        for (int i = 0; i < cluster.size(); i++) {
            Grapevine node = cluster.node(i);
            text.append('\n').append(node.name()).append(": ").append(ring(i));
        }
        return text.toString();
    }
}
