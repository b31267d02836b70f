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
 * Looks for what a ring must never do, in clusters with random faults: two settled owners of one key, an owner outside
 * the quorum, a call answered by an earlier process, and keys that move for no reason. Run it with more seeds by {@code
 * -Dgrapevine.seeds=10000}.
 */
class RingHuntTest {
    private static final List<String> KEYS =
            IntStream.range(0, 30).mapToObj(i -> "key-" + i).toList();

    /** Within this time members notice a fault, and its end. */
    private static final Duration NOTICED = Duration.ofSeconds(15);

    /** A process; {@code ended} is null while it runs. */
    private static final class Life {
        final String name;
        Duration ended;

        Life(String name) {
            this.name = name;
        }
    }

    private static final class Hunt {
        final SimulatedCluster cluster;
        final Map<Grapevine, Life> lives = new HashMap<>(); // looked up only
        final Map<String, Duration> twice = new HashMap<>(); // since when a key has had two owners
        final List<String> found = new ArrayList<>();
        final int quorum;
        Duration calmSince = Duration.ZERO;
        boolean disturbed;
        List<Integer> cutOff = List.of(); // the smaller side of a partition
        int asleep = -1;
        int questions;

        Hunt(SimulatedCluster cluster) {
            this.cluster = cluster;
            this.quorum = cluster.random().nextBoolean() ? cluster.size() : 1;
            cluster.deploy(node -> {
                Life life = new Life(node.name() + " since " + cluster.now().toMillis());
                lives.put(node, life);
                node.rpc().onRequest("keys", call -> call.respond(call.asString() + "|" + life.name));
                Ring ring = node.ring("keys").quorum(quorum);
                ring.onRevoked(lost -> lostKeys(node, ring, lost));
                return ring;
            });
        }

        private void lostKeys(Grapevine node, Ring ring, Predicate<String> lost) {
            boolean slept = node.name().equals("node-" + asleep);
            for (String key : KEYS)
                if (!slept && lost.test(key) && ring.owner(key).orElse("").equals(node.name()))
                    found.add(node.name() + " lost " + key + " at " + cluster.now() + " and owns it");
        }

        void pass(Duration time) {
            for (Duration end = cluster.now().plus(time); cluster.now().compareTo(end) < 0; ) {
                cluster.runFor(Duration.ofMillis(100));
                boolean calm = !disturbed && cluster.now().minus(calmSince).compareTo(NOTICED) > 0;
                for (String key : KEYS) look(key, calm);
                if (cluster.random().nextInt(10) == 0) ask();
            }
        }

        private void look(String key, boolean calm) {
            List<String> owners = new ArrayList<>();
            for (Grapevine node : cluster.up())
                if (node.ring("keys").isStable() && node.ring("keys").owns(key)) owners.add(node.name());
            boolean mayBeTwo = quorum == 1 && !cutOff.isEmpty() || asleep >= 0;
            if (owners.size() < 2 || mayBeTwo) twice.remove(key);
            else {
                Duration since = twice.computeIfAbsent(key, first -> cluster.now());
                if (calm || cluster.now().minus(since).compareTo(NOTICED) > 0)
                    found.add(key + " has the owners " + owners + " at " + cluster.now());
            }
            boolean noticed = cluster.now().minus(calmSince).compareTo(NOTICED) > 0;
            for (int member : cutOff)
                if (quorum > 1 && noticed && cluster.node(member).ring("keys").owns(key))
                    found.add("node-" + member + " is cut off and owns " + key + " at " + cluster.now());
        }

        private void ask() {
            Grapevine asker =
                    cluster.up().get(cluster.random().nextInt(cluster.up().size()));
            if (asker.name().equals("node-" + asleep)) return;
            String text = "question " + ++questions;
            Duration asked = cluster.now();
            asker.rpc()
                    .requestOwner("keys", KEYS.get(cluster.random().nextInt(KEYS.size())), text)
                    .thenAccept(answer -> {
                        String[] parts = answer.asString().split("\\|", 2);
                        boolean tooOld = lives.values().stream()
                                .anyMatch(life -> life.name.equals(parts[1])
                                        && life.ended != null
                                        && life.ended.compareTo(asked) < 0);
                        if (!parts[0].equals(text) || tooOld)
                            found.add(text + " of " + asked + " got the answer " + answer.asString());
                    });
        }

        void end(int member, IntConsumer fault) {
            Grapevine before = cluster.node(member);
            boolean ran = !before.isClosed();
            fault.accept(member);
            if (ran && before.isClosed()) lives.get(before).ended = cluster.now();
        }

        void disturb(Runnable begin, Duration time, Runnable end) {
            disturbed = true;
            calmSince = cluster.now();
            begin.run();
            pass(time);
            end.run();
            cutOff = List.of();
            calmSince = cluster.now();
            disturbed = false;
        }

        void oneFault() {
            int member = cluster.random().nextInt(cluster.size());
            Duration time = Duration.ofMillis(cluster.random().nextInt(25_000));
            switch (cluster.random().nextInt(5)) {
                case 0 -> disturb(() -> end(member, cluster::crash), time, () -> cluster.start(member));
                case 1 -> disturb(() -> end(member, cluster::restart), Duration.ZERO, () -> {});
                case 2 -> {
                    int other = (member + 1) % cluster.size();
                    Fault split = cluster.partition(member, other);
                    disturb(() -> cutOff = List.of(member, other), time, split::heal);
                }
                case 3 -> {
                    disturb(
                            () -> {
                                cluster.pause(member);
                                asleep = member;
                            },
                            time,
                            () -> cluster.resume(member));
                    pass(Duration.ofSeconds(3));
                    asleep = -1;
                }
                default -> {
                    cluster.loss(0.1);
                    disturb(() -> {}, time, () -> cluster.loss(0));
                }
            }
        }
    }

    @GrapevineTest(nodes = 5, seeds = 30)
    void ringsKeepTheirPromises(SimulatedCluster cluster) {
        Hunt hunt = new Hunt(cluster);
        hunt.pass(Duration.ofSeconds(5));
        for (int i = 0; i < 2; i++) {
            hunt.oneFault();
            hunt.pass(Duration.ofSeconds(cluster.random().nextInt(20)));
        }
        hunt.pass(NOTICED);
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
        assertThat(hunt.found).isEmpty();
    }
}
