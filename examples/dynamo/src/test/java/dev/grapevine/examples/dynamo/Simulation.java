package dev.grapevine.examples.dynamo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** One seed: clients that read and write, random faults, and the checks against a {@link CausalHistory}. */
final class Simulation {
    private static final List<String> KEYS = List.of("k0", "k1", "k2", "k3", "k4", "k5");
    private static final int MAX_NODES = 8;

    /** A defect for the checks to find. */
    enum Sabotage {
        NONE,
        DISKS_DROP_WRITES,
        ACTORS_ARE_REUSED,
        CONTEXTS_ARE_IGNORED
    }

    private record Acknowledged(String key, Value value, List<MemoryDisk> disks) {}

    private final SimulatedCluster cluster;
    private final Sabotage sabotage;
    private final RandomGenerator random;
    private final Replication replication;
    private final boolean losesDisks;
    private final Map<String, MemoryDisk> disks = new TreeMap<>();
    private final Map<String, CausalHistory> histories = new TreeMap<>();
    private final List<Acknowledged> acknowledged = new ArrayList<>();
    private final List<Fault> cuts = new ArrayList<>();
    private final List<AssertionError> violations = new ArrayList<>();
    private final Deployment<Dynamo> dynamo;
    private int writes;
    private int busyClients;

    Simulation(SimulatedCluster cluster, Sabotage sabotage) {
        this.cluster = cluster;
        this.sabotage = sabotage;
        random = new Random(cluster.random().nextLong());
        replication =
                new Replication(3, random.nextInt(1, 4), List.of(1, 2, 2, 3).get(random.nextInt(4)));
        // A cleanup passes the duty to keep a write on to other disks, so a seed has either cleanups or lost disks.
        losesDisks = random.nextInt(3) > 0;
        for (String key : KEYS) histories.put(key, new CausalHistory());
        RandomGenerator actors = sabotage == Sabotage.ACTORS_ARE_REUSED ? () -> 0 : random;
        dynamo = cluster.deploy(
                node -> Dynamo.start(node, replication, disks.computeIfAbsent(node.name(), CheckedDisk::new), actors));
    }

    void run() {
        for (int step = 0; step < 120; step++) {
            if (step % 5 == 4) injectFault();
            inBackground(this::readAndWrite);
            cluster.runFor(Duration.ofMillis(random.nextInt(500)));
            if (!violations.isEmpty()) throw violations.getFirst();
        }
        healNetwork();
        disks.values().forEach(disk -> disk.setFull(false));
        for (int i = 0; i < cluster.size(); i++) cluster.start(i);
        cluster.awaitJoined();
        cluster.eventually("the clients finish", Duration.ofMinutes(2), () -> busyClients == 0);
        checkOutcome();
    }

    private void readAndWrite() {
        String key = KEYS.get(random.nextInt(KEYS.size()));
        DottedVersionVectorSet read = random.nextInt(8) == 0
                ? DottedVersionVectorSet.EMPTY
                : anyNode().coordinator().get(key);
        histories.get(key).check("a read of " + key, MemoryDisk.valuesOf(read), List.of());
        if (random.nextInt(4) == 0) cluster.runFor(Duration.ofMillis(random.nextInt(8000))); // the context gets old

        Value value = new Value("write " + writes++, random.nextInt(6) == 0);
        histories.get(key).onWrite(value, MemoryDisk.valuesOf(read));
        VersionVector context = sabotage == Sabotage.CONTEXTS_ARE_IGNORED ? VersionVector.EMPTY : read.history();
        Map<String, MemoryDisk> before = new TreeMap<>(disks);
        Set<String> nodes = anyNode().coordinator().put(key, context, value);

        assertThat(nodes).hasSize(replication.w());
        List<MemoryDisk> holders = new ArrayList<>();
        for (String node : nodes) {
            // If a disk was replaced during the write, it is unknown which of the two has acknowledged it.
            MemoryDisk disk = disks.get(node);
            boolean mayBeTheOldDisk =
                    before.containsKey(node) && !before.get(node).equals(disk);
            if (mayBeTheOldDisk && !histories.get(key).closure(disk.values(key)).contains(value)) continue;
            holders.add(disk);
            if (losesDisks) histories.get(key).check(node + ", which acknowledged,", disk.values(key), List.of(value));
        }
        acknowledged.add(new Acknowledged(key, value, holders));
    }

    private void injectFault() {
        int index = random.nextInt(cluster.size());
        int other = (index + random.nextInt(1, cluster.size())) % cluster.size();
        switch (random.nextInt(12)) {
            case 0, 1 ->
                cuts.add(cluster.partition(IntStream.range(0, cluster.size())
                        .filter(i -> i == index || i != other && random.nextBoolean())
                        .toArray()));
            case 2 -> cuts.add(cluster.oneWay(index, other));
            case 3, 4 -> healNetwork();
            case 5 -> kill(index);
            case 6 -> {
                kill(index);
                cluster.start(index);
            }
            case 7, 8 -> {
                if (losesDisks) loseDisk(index);
                else for (Grapevine node : cluster.up()) inBackground(() -> cleanUp(node));
            }
            case 9 -> {
                if (cluster.size() < MAX_NODES) cluster.add();
            }
            case 10 -> {
                MemoryDisk disk = disks.get(cluster.node(index).name());
                if (disk != null && cluster.fault("the disk of node-" + index + " is full for 5 s")) {
                    disk.setFull(true);
                    cluster.after(Duration.ofSeconds(5), () -> disk.setFull(false));
                }
            }
            default -> IntStream.range(0, cluster.size()).forEach(cluster::start);
        }
    }

    private void kill(int index) {
        if (random.nextBoolean()) cluster.crash(index);
        else cluster.powerOff(index);
    }

    private void loseDisk(int index) {
        kill(index);
        if (!cluster.node(index).isClosed()) return; // shrinking has skipped the fault
        String name = cluster.node(index).name();
        if (cluster.fault(name + " loses its disk")) disks.put(name, new CheckedDisk(name));
        if (random.nextBoolean()) cluster.start(index);
    }

    private void cleanUp(Grapevine node) {
        if (!node.isClosed()) dynamo.on(node).handoff().cleanUp();
    }

    private void healNetwork() {
        cuts.forEach(Fault::heal);
        cuts.clear();
    }

    /** Without a read, which would repair them, the homes must come to hold the concurrent writes on all disks. */
    private void checkOutcome() {
        for (int second = 0; second < 60 && !KEYS.stream().allMatch(this::hasConverged); second++)
            cluster.runFor(Duration.ofSeconds(1));
        for (String key : KEYS) {
            List<Value> promised = acknowledged.stream()
                    .filter(write -> write.key().equals(key))
                    .filter(write -> write.disks().stream().anyMatch(disks::containsValue))
                    .map(Acknowledged::value)
                    .toList();
            Set<Value> concurrent = concurrentWrites(key);
            for (String home : homes(key)) {
                histories.get(key).check(key + " on " + home, disks.get(home).values(key), promised);
                assertThat(disks.get(home).values(key))
                        .as("%s on %s", key, home)
                        .containsExactlyInAnyOrderElementsOf(concurrent);
            }
            assertThat(MemoryDisk.valuesOf(anyNode().coordinator().get(key)))
                    .as("the last read of %s", key)
                    .containsExactlyInAnyOrderElementsOf(concurrent);
        }
        if (!violations.isEmpty()) throw violations.getFirst();
        assertThat(acknowledged).as("acknowledged writes").isNotEmpty();
    }

    private boolean hasConverged(String key) {
        return cluster.up().stream()
                        .allMatch(node -> dynamo.on(node)
                                .coordinator()
                                .preferenceList(key)
                                .homes()
                                .equals(homes(key)))
                && homes(key).stream()
                        .allMatch(
                                home -> Set.copyOf(disks.get(home).values(key)).equals(concurrentWrites(key)));
    }

    private Set<Value> concurrentWrites(String key) {
        return histories
                .get(key)
                .latest(disks.values().stream()
                        .flatMap(disk -> disk.values(key).stream())
                        .toList());
    }

    private List<String> homes(String key) {
        return dynamo.on(cluster.node(0)).coordinator().preferenceList(key).homes();
    }

    private Dynamo anyNode() {
        List<Grapevine> up = cluster.up();
        if (up.isEmpty()) throw new UnavailableException("all nodes are down");
        return dynamo.on(up.get(random.nextInt(up.size())));
    }

    private void inBackground(Runnable client) {
        busyClients++;
        cluster.after(Duration.ZERO, () -> {
            try {
                client.run();
            } catch (UnavailableException | TooManySiblingsException e) {
                // not acknowledged, so the write may or may not take effect
            } catch (AssertionError e) {
                violations.add(e);
            } finally {
                busyClients--;
            }
        });
    }

    /** Checks every change: a write may leave a disk only for one that has it in its past. */
    private final class CheckedDisk extends MemoryDisk {
        private final String node;

        CheckedDisk(String node) {
            this.node = node;
        }

        @Override
        public void put(String key, byte[] bytes) {
            if (sabotage == Sabotage.DISKS_DROP_WRITES && random.nextInt(10) == 0) return;
            List<Value> before = values(key);
            super.put(key, bytes);
            try {
                histories.get(key).check(key + " on " + node, values(key), before);
            } catch (AssertionError e) {
                violations.add(e); // if thrown, it would only fail the request
            }
        }
    }
}
