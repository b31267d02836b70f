package dev.grapevine.system;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of a lock and a running job when real processes or their store fail. A subclass brings the store. */
@Tag("long")
abstract class ArbiterDrills {
    private static final Duration TWO_LEASES = ofSeconds(9);

    /** The table or the scope of this test's records. */
    final String records = "drill_" + UUID.randomUUID().toString().substring(0, 8);

    private final Map<ChildProcess, String> addresses = new LinkedHashMap<>();

    /** Returns the properties with which {@link ReplicaMain} reaches the store. */
    abstract List<String> store();

    /** Lets each write of the {@link #records} take 2.5 s, and returns any properties that replicas need for it. */
    abstract List<String> slowDownWrites() throws Exception;

    abstract void stopStore() throws Exception;

    abstract void startStore() throws Exception;

    /** Keeps the output of the replicas in {@code target}. */
    @AfterEach
    void killReplicas(TestInfo test) throws IOException {
        addresses.keySet().forEach(ChildProcess::close);
        Files.write(
                Path.of("target", getClass().getSimpleName() + "-" + records + ".log"),
                addresses.keySet().stream()
                        .map(replica -> "== " + test.getDisplayName() + "\n" + replica.output())
                        .toList());
    }

    /** Starts a replica whose seeds are those that run. A property replaces an earlier one of its name. */
    ChildProcess start(String... properties) throws IOException {
        String address = "127.0.0.1:" + Ports.free();
        List<String> seeds = new ArrayList<>(List.of(address));
        addresses.forEach((other, seed) -> {
            if (other.handle().isAlive()) seeds.add(seed);
        });
        List<String> all = new ArrayList<>(store());
        all.addAll(List.of("name=replica-" + addresses.size(), "cluster=shop", "records=" + records));
        all.addAll(List.of("bind=" + address, "seeds=" + String.join(",", seeds)));
        all.addAll(List.of(properties));
        List<String> command = new ArrayList<>(MemberJvm.command(64));
        command.add("-Dorg.slf4j.simpleLogger.log.dev.grapevine.Grapevine=info");
        command.add("-Dorg.slf4j.simpleLogger.showDateTime=true");
        for (String property : all) command.add("-D" + property);
        command.add(ReplicaMain.class.getName());
        ChildProcess replica = new ChildProcess(new ProcessBuilder(command));
        addresses.put(replica, address);
        return replica;
    }

    /** Returns how long after opening its group the replica had a lease. */
    static Duration awaitAvailable(ChildProcess replica) {
        return Duration.ofMillis(
                Long.parseLong(replica.awaitOutput("^available after (\\d+) ms").group(1)));
    }

    /** Waits until the replica has the lock and runs the job, and returns the lock's fencing token. */
    static long awaitWork(ChildProcess replica) {
        replica.awaitOutput("^runs the job");
        return Long.parseLong(
                replica.awaitOutput("^holds the lock with token (\\d+)").group(1));
    }

    static void assertKeepsItsWork(ChildProcess replica, Duration time) {
        await().during(time).atMost(time.plusSeconds(5)).untilAsserted(() -> {
            assertThat(replica.output()).doesNotContain("has lost the");
            assertThat(replica.handle().isAlive()).isTrue();
        });
    }

    private static void stopGracefully(ChildProcess replica) throws InterruptedException {
        replica.handle().destroy();
        replica.awaitExit(ofSeconds(30));
    }

    @ParameterizedTest(name = "the idle replica is the older one: {0}")
    @ValueSource(booleans = {false, true})
    void aReplicaKeepsItsWorkWhenItsIdlePeerPausesOrCrashes(boolean isIdleOlder) throws Exception {
        ChildProcess older = start("idle=" + isIdleOlder);
        awaitAvailable(older);
        ChildProcess younger = start("idle=" + !isIdleOlder);
        awaitAvailable(younger);
        ChildProcess idle = isIdleOlder ? older : younger;
        ChildProcess busy = isIdleOlder ? younger : older;
        awaitWork(busy);
        assertKeepsItsWork(busy, ofSeconds(3));

        ChildProcess.signal("STOP", idle.handle().pid());
        assertKeepsItsWork(busy, TWO_LEASES);
        ChildProcess.signal("CONT", idle.handle().pid());
        assertKeepsItsWork(busy, TWO_LEASES);
        assertThat(idle.output().lines().filter(line -> line.matches("has a lease.*|.* is not available.*")))
                .as("it is back in the group")
                .last()
                .asString()
                .startsWith("has a lease");

        idle.close();
        assertKeepsItsWork(busy, TWO_LEASES);
    }

    @Test
    void anOutageWithinTheGracePeriodCostsNothing() throws Exception {
        ChildProcess busy = start();
        long token = awaitWork(busy);
        ChildProcess standby = start();
        awaitAvailable(standby);
        assertKeepsItsWork(busy, ofSeconds(3));

        stopStore();
        try {
            assertKeepsItsWork(busy, ofSeconds(30));
            assertThat(busy.output() + standby.output()).contains("ARBITER_FAILING");
        } finally {
            startStore();
        }
        assertKeepsItsWork(busy, ofSeconds(30)); // beyond the grace period of the last write before the outage
        assertThat(standby.output()).doesNotContain("holds the lock", "runs the job");

        busy.close();
        assertThat(awaitWork(standby)).isGreaterThan(token);
    }

    @Test
    void aNewcomerTakesOverAfterTheGracePeriodIfAllHaveCrashed() throws Exception {
        ChildProcess busy = start("graceSeconds=20");
        long token = awaitWork(busy);
        ChildProcess idle = start("graceSeconds=20", "idle=true");
        awaitAvailable(idle);
        assertKeepsItsWork(busy, ofSeconds(3));
        busy.close();
        idle.close();

        ChildProcess newcomer = start("graceSeconds=20");

        assertThat(awaitAvailable(newcomer)).isBetween(ofSeconds(20), ofSeconds(30));
        assertThat(awaitWork(newcomer)).isGreaterThan(token);
    }

    @Test
    void nobodyWaitsForTheGracePeriodAfterAGracefulStopOrTheCrashOfTheOnlyReplica() throws Exception {
        ChildProcess busy = start();
        long first = awaitWork(busy);
        ChildProcess idle = start("idle=true");
        awaitAvailable(idle);
        stopGracefully(idle);
        stopGracefully(busy);

        ChildProcess successor = start();
        assertThat(awaitAvailable(successor)).as("less than a lease").isLessThan(ofSeconds(4));
        long second = awaitWork(successor);
        // The first call of a new JVM takes seconds, and a ring allows for slow calls with a longer grace period.
        assertKeepsItsWork(successor, TWO_LEASES);
        successor.close();

        ChildProcess restarted = start();
        assertThat(awaitAvailable(restarted)).isLessThan(ofSeconds(15));
        assertThat(List.of(first, second, awaitWork(restarted))).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void takeoversEndThoughWritesAreSlow() throws Exception {
        List<String> properties = new ArrayList<>(slowDownWrites());
        properties.add("graceSeconds=20");
        String[] slow = properties.toArray(String[]::new);
        ChildProcess first = start(slow);
        long firstToken = awaitWork(first);
        ChildProcess standby = start(slow);
        awaitAvailable(standby);

        first.close();
        long secondToken = awaitWork(standby);
        standby.close();
        long thirdToken = awaitWork(start(slow));

        assertThat(List.of(firstToken, secondToken, thirdToken)).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aNewcomerWithAnotherArbiterStaysOutAndSaysWhy() throws Exception {
        ChildProcess busy = start();
        awaitWork(busy);

        ChildProcess stranger = start("records=other_" + records);

        stranger.awaitOutput("not available: .*give all members the same one");
        assertKeepsItsWork(busy, ofSeconds(20));
        assertThat(stranger.output()).doesNotContain("available after");
    }
}
