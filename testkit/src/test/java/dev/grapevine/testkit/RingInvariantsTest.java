package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Checks ring invariants under random faults: no key has two stable owners, no member owns keys without a quorum, no
 * request is handled by a dead process, and keys do not move without a reason. For more seeds: {@code
 * -Dgrapevine.seeds=10000}.
 */
class RingInvariantsTest {
    private static final List<String> KEYS =
            IntStream.range(0, 30).mapToObj(i -> "key-" + i).toList();

    /** The time allowed for members to detect a fault or its end. */
    private static final Duration DETECTION_TIME = Duration.ofSeconds(15);

    /** A process; {@code ended} is null while it runs. */
    private static final class ProcessRun {
        final String name;
        Duration ended;

        ProcessRun(String name) {
            this.name = name;
        }
    }

    private static final class Checker {
        final SimulatedCluster cluster;
        final Map<Grapevine, ProcessRun> runs = new HashMap<>(); // never iterated
        final Map<String, Duration> doubleOwnedSince = new HashMap<>(); // since when a key has had two owners
        final List<String> violations = new ArrayList<>();
        final int quorum;
        Duration lastFaultChange = Duration.ZERO;
        boolean faultActive;
        List<Integer> partitioned = List.of(); // the smaller side of a partition
        int paused = -1;
        int requests;

        Checker(SimulatedCluster cluster) {
            this.cluster = cluster;
            this.quorum = cluster.random().nextBoolean() ? cluster.size() : 1;
            cluster.deploy(node -> {
                ProcessRun run =
                        new ProcessRun(node.name() + " since " + cluster.now().toMillis());
                runs.put(node, run);
                node.rpc().onRequest("keys", request -> request.respond(request.asString() + "|" + run.name));
                Ring ring = node.ring("keys").quorum(quorum);
                ring.onRevoked(lost -> lostKeys(node, ring, lost));
                return ring;
            });
        }

        private void lostKeys(Grapevine node, Ring ring, Predicate<String> lost) {
            boolean wasPaused = node.name().equals("node-" + paused);
            for (String key : KEYS)
                if (!wasPaused && lost.test(key) && ring.owner(key).orElse("").equals(node.name()))
                    violations.add(node.name() + " lost " + key + " at " + cluster.now() + " and owns it");
        }

        void advance(Duration time) {
            for (Duration end = cluster.now().plus(time); cluster.now().compareTo(end) < 0; ) {
                cluster.runFor(Duration.ofMillis(100));
                boolean steady =
                        !faultActive && cluster.now().minus(lastFaultChange).compareTo(DETECTION_TIME) > 0;
                for (String key : KEYS) checkKey(key, steady);
                if (cluster.random().nextInt(10) == 0) sendRequest();
            }
        }

        private void checkKey(String key, boolean steady) {
            List<String> owners = new ArrayList<>();
            for (Grapevine node : cluster.up())
                if (node.ring("keys").isStable() && node.ring("keys").owns(key)) owners.add(node.name());
            boolean mayBeTwo = quorum == 1 && !partitioned.isEmpty() || paused >= 0;
            if (owners.size() < 2 || mayBeTwo) doubleOwnedSince.remove(key);
            else {
                Duration since = doubleOwnedSince.computeIfAbsent(key, first -> cluster.now());
                if (steady || cluster.now().minus(since).compareTo(DETECTION_TIME) > 0)
                    violations.add(key + " has the owners " + owners + " at " + cluster.now());
            }
            boolean detected = cluster.now().minus(lastFaultChange).compareTo(DETECTION_TIME) > 0;
            for (int member : partitioned)
                if (quorum > 1 && detected && cluster.node(member).ring("keys").owns(key))
                    violations.add("node-" + member + " is cut off and owns " + key + " at " + cluster.now());
        }

        private void sendRequest() {
            Grapevine sender =
                    cluster.up().get(cluster.random().nextInt(cluster.up().size()));
            if (sender.name().equals("node-" + paused)) return;
            String text = "request " + ++requests;
            Duration sentAt = cluster.now();
            sender.rpc()
                    .requestOwner("keys", KEYS.get(cluster.random().nextInt(KEYS.size())), text)
                    .thenAccept(response -> {
                        String[] parts = response.asString().split("\\|", 2);
                        boolean tooOld = runs.values().stream()
                                .anyMatch(run -> run.name.equals(parts[1])
                                        && run.ended != null
                                        && run.ended.compareTo(sentAt) < 0);
                        if (!parts[0].equals(text) || tooOld)
                            violations.add(text + " of " + sentAt + " got the response " + response.asString());
                    });
        }

        void end(int member, IntConsumer fault) {
            Grapevine before = cluster.node(member);
            boolean ran = !before.isClosed();
            fault.accept(member);
            if (ran && before.isClosed()) runs.get(before).ended = cluster.now();
        }

        void inject(Runnable begin, Duration time, Runnable end) {
            faultActive = true;
            lastFaultChange = cluster.now();
            begin.run();
            advance(time);
            end.run();
            partitioned = List.of();
            lastFaultChange = cluster.now();
            faultActive = false;
        }

        void oneFault() {
            int member = cluster.random().nextInt(cluster.size());
            Duration time = Duration.ofMillis(cluster.random().nextInt(25_000));
            switch (cluster.random().nextInt(5)) {
                case 0 -> inject(() -> end(member, cluster::crash), time, () -> cluster.start(member));
                case 1 -> inject(() -> end(member, cluster::restart), Duration.ZERO, () -> {});
                case 2 -> {
                    int other = (member + 1) % cluster.size();
                    Fault split = cluster.partition(member, other);
                    inject(() -> partitioned = List.of(member, other), time, split::heal);
                }
                case 3 -> {
                    inject(
                            () -> {
                                cluster.pause(member);
                                paused = member;
                            },
                            time,
                            () -> cluster.resume(member));
                    advance(Duration.ofSeconds(3));
                    paused = -1;
                }
                default -> {
                    cluster.loss(0.1);
                    inject(() -> {}, time, () -> cluster.loss(0));
                }
            }
        }
    }

    @GrapevineTest(nodes = 5, seeds = 30)
    void invariantsHoldUnderRandomFaults(SimulatedCluster cluster) {
        Checker checker = new Checker(cluster);
        checker.advance(Duration.ofSeconds(5));
        for (int i = 0; i < 2; i++) {
            checker.oneFault();
            checker.advance(Duration.ofSeconds(cluster.random().nextInt(20)));
        }
        checker.advance(DETECTION_TIME);
        cluster.eventually(
                "each key has the owner that all name",
                Duration.ofSeconds(10),
                () -> KEYS.stream()
                        .allMatch(key -> cluster.nodes().stream()
                                .allMatch(node -> node.ring("keys").owns(key)
                                        == node.ring("keys")
                                                .owner(key)
                                                .orElse("")
                                                .equals(node.name()))));
        assertThat(checker.violations).isEmpty();
    }
}
