package dev.grapevine.system.networks;

import static dev.grapevine.system.networks.TrafficMain.FIRST_PORT;
import static dev.grapevine.system.networks.TrafficMain.HOSTS;
import static dev.grapevine.system.networks.TrafficMain.MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import dev.grapevine.system.MemberJvm;
import dev.grapevine.system.TestNetwork;
import dev.grapevine.system.networks.TrafficMain.Application;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs one application on 200 real members and in the simulator, and compares what they send. The real bytes are those of
 * IP packets, counted by the kernel. Each network namespace has one JVM, since 200 would not fit a small machine.
 */
@Tag("long")
class SimulatorTrafficIT {
    private static final Duration WARM_UP = Duration.ofSeconds(40);
    private static final Duration WINDOW = Duration.ofSeconds(60);
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final String ALL = "all";

    private final TestNetwork network = new TestNetwork();
    private final List<MemberProcess> hosts = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        hosts.forEach(MemberProcess::close);

        network.close();
    }

    @Test
    void realMembersSendWhatSimulatedOnesDo() throws Exception {

        Map<String, Double> rates = runOnSockets();
        hosts.forEach(MemberProcess::close);
        double[] simulated = simulate();
        double[] real = IntStream.range(0, MEMBERS)
                .mapToDouble(i -> rates.getOrDefault("node-" + i, 0.0))
                .toArray();
        double realMean = rates.getOrDefault(ALL, 0.0) / MEMBERS;
        double simulatedMean = Arrays.stream(simulated).sum() / MEMBERS;

        System.out.printf("| bytes/s | simulated | real |%n| mean | %.0f | %.0f |%n", simulatedMean, realMean);

        assertThat(realMean).isCloseTo(simulatedMean, withinPercentage(20));
        // Start times decide which members forward, so they are compared by rank and not by name.
        Arrays.sort(real);
        Arrays.sort(simulated);
        System.out.printf("| busiest | %.0f | %.0f |%n", simulated[MEMBERS - 1], real[MEMBERS - 1]);
        for (int i = 0; i < MEMBERS; i++)
            assertThat(real[i]).as("rank %d", i).isCloseTo(simulated[i], withinPercentage(20));
    }

    private static double[] simulate() {
        try (SimulatedCluster cluster = SimulatedCluster.of(MEMBERS, 1)) {
            cluster.settings(TrafficMain::builder);

            List<Application> members = IntStream.range(0, MEMBERS)
                    .mapToObj(i -> new Application(cluster.node(i), i))
                    .toList();
            cluster.eventually("all are ready", PATIENCE, () -> members.stream().allMatch(Application::isReady));
            members.forEach(Application::startLoad);
            cluster.runFor(WARM_UP);
            IntToDoubleFunction sent = i -> (double) cluster.host(i).traffic().bytesSent();
            double[] before = IntStream.range(0, MEMBERS).mapToDouble(sent).toArray();
            cluster.runFor(WINDOW);
            return IntStream.range(0, MEMBERS)
                    .mapToDouble(i -> (sent.applyAsDouble(i) - before[i]) / WINDOW.toSeconds())
                    .toArray();
        }
    }

    /** Returns bytes per second by counter. */
    private Map<String, Double> runOnSockets() throws Exception {
        for (int host = 0; host < HOSTS; host++) start(host);
        await().atMost(PATIENCE).pollInterval(Duration.ofSeconds(1)).until(() -> askAll("ready"));

        askAll("load");
        Thread.sleep(WARM_UP);
        long startNanos = System.nanoTime();
        Map<String, Double> before = readCounters();
        Thread.sleep(WINDOW);
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        Map<String, Double> rates = readCounters();
        rates.replaceAll((name, bytes) -> (bytes - before.getOrDefault(name, 0.0)) / seconds);
        assertThat(askAll("ready")).as("all are still ready").isTrue();
        return rates;
    }

    /** A connection that a member opens has another source port, so its bytes count only for the mean. */
    private void start(int host) throws IOException {
        List<String> rules = new ArrayList<>(List.of("counter comment \"" + ALL + "\""));
        for (int i = host; i < MEMBERS; i += HOSTS)
            rules.add("meta l4proto { tcp, udp } th sport %d counter comment \"node-%d\"".formatted(FIRST_PORT + i, i));
        network.addChain(host + 1, "filter hook output priority 0", rules.toArray(String[]::new));
        network.configure(host + 1, "link set lo mtu 1500");
        List<String> command = new ArrayList<>(network.on(host + 1));
        command.addAll(MemberJvm.command(1024));
        command.add("-Xms1g");
        command.addAll(List.of(
                TrafficMain.class.getName(),
                "" + host,
                network.address(host + 1),
                network.address(1) + ":" + FIRST_PORT));
        hosts.add(new MemberProcess("host-" + host, command));
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(hosts.getLast().log()).containsPattern("(?m)^started$"));
    }

    private boolean askAll(String command) throws InterruptedException {
        boolean areReady = true;
        for (MemberProcess host : hosts) areReady &= Boolean.parseBoolean(host.ask(command, PATIENCE));
        return areReady;
    }

    private Map<String, Double> readCounters() throws IOException, InterruptedException {
        Map<String, Double> sums = new HashMap<>();
        for (int host = 1; host <= HOSTS; host++)
            network.countedBytes(host).forEach((name, bytes) -> sums.merge(name, (double) bytes, Double::sum));
        return sums;
    }
}
