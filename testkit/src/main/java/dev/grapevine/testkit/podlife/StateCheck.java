package dev.grapevine.testkit.podlife;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import dev.grapevine.Service;
import dev.grapevine.WriteResult;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** Keeps writing new keys and removing the oldest, and checks that no write is lost and no removed key returns. */
@SuppressWarnings("FutureReturnValueIgnored") // a write may fail during a fault, and then promises nothing
final class StateCheck implements Application {
    private static final int KEYS = 20;

    private final Set<String> replicated = new TreeSet<>(); // on a quorum, and not removed since
    private final Set<String> removing = new TreeSet<>();
    private final Set<String> removed = new HashSet<>(); // on all pods
    private int writes;

    private static LwwMap<String> map(Grapevine node) {
        return node.state().lwwMap("pod-life", Codec.STRING);
    }

    private static PNCounter counter(Grapevine node) {
        return node.state().counter("pod-life-requests");
    }

    private static ORSet<String> set(Grapevine node) {
        return node.state().set("pod-life-features", Codec.STRING);
    }

    @Override
    public void start(Grapevine node) {
        node.services().registerUntilRestart(Service.named("pod-life"));
    }

    @Override
    public void work(Grapevine node, RandomGenerator random) {
        String key = String.format(Locale.ROOT, "key-%07d", ++writes);
        map(node)
                .put(key, node.name())
                .thenCompose(WriteResult::replicatedToQuorum)
                .thenRun(() -> {
                    if (!removing.contains(key) && !removed.contains(key)) replicated.add(key);
                });
        counter(node).add(1);
        set(node).add("feature-" + writes % 3);
        map(node).keys().stream()
                .sorted(Comparator.reverseOrder())
                .skip(KEYS)
                .filter(old -> !removed.contains(old))
                .forEach(old -> {
                    replicated.remove(old);
                    removing.add(old);
                    map(node).remove(old);
                });
    }

    /** Forgets the writes that end with their last replica. */
    void onLoss(Grapevine lost, List<Grapevine> running) {
        Predicate<String> hasNoOtherReplica = key -> running.stream()
                .noneMatch(node -> !node.equals(lost) && map(node).get(key).isPresent());
        replicated.removeIf(key -> map(lost).get(key).isPresent() && hasNoOtherReplica.test(key));
    }

    @Override
    public void verify(List<Grapevine> nodes) {
        Grapevine first = nodes.getFirst();
        Set<String> keys = map(first).keys();
        for (String key : replicated) require(keys.contains(key), first, "has lost the replicated " + key);
        for (String key : keys) require(!removed.contains(key), first, "has resurrected " + key);
        require(counter(first).value() <= writes, first, "has counted requests twice");
        for (Grapevine node : nodes) {
            require(
                    map(node).keys().equals(keys)
                            && counter(node).value() == counter(first).value()
                            && set(node).elements().equals(set(first).elements()),
                    node,
                    "has other state than " + first.name());
            List<String> instances = node.services().find("pod-life").stream()
                    .map(instance -> instance.node().name())
                    .sorted()
                    .toList();
            require(
                    instances.equals(
                            nodes.stream().map(Grapevine::name).sorted().toList()),
                    node,
                    "lists the instances " + instances);
        }
        removing.removeIf(key -> !keys.contains(key) && removed.add(key));
    }

    /** Makes a write that completes once a quorum and all members have it. */
    static CompletableFuture<?> probe(Grapevine node) {
        return node.state()
                .lwwMap("pod-life-probe", Codec.STRING)
                .put("last", "")
                .thenCompose(write -> write.replicatedToQuorum().thenCompose(quorum -> write.replicatedToAll()));
    }

    private static void require(boolean condition, Grapevine node, String problem) {
        if (!condition) throw new AssertionError(node.name() + " " + problem);
    }
}
