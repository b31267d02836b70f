package dev.grapevine.system.networks;

import static dev.grapevine.system.networks.MemberMain.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Conditions;
import dev.grapevine.system.MemberJvm;
import dev.grapevine.system.Prerequisites;
import dev.grapevine.system.TestNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;

/** Four processes named {@code orders-N}, each on its own host, with a key and otherwise default settings. */
final class RealCluster implements AutoCloseable {
    static final List<Integer> HOSTS = List.of(1, 2, 3, 4);
    static final int FIRST = 1;
    static final int LAST = 4;
    /** A host without a member, for tools. */
    static final int OUTSIDE = 9;

    /**
     * On a busy machine Lifeguard slows failure detection down on purpose. {@code NetworksTest} holds it to ten seconds in
     * virtual time.
     */
    private static final Duration DETECTION_LIMIT = Duration.ofMinutes(1);

    private static final int VICTIM = 2;
    private static final int SEEDS = 3;

    private final TestNetwork network;
    private final Map<Integer, MemberProcess> members = new TreeMap<>(); // by host
    private final List<MemberProcess> started = new ArrayList<>();
    private final List<Process> proxies = new ArrayList<>();
    private IntFunction<String> addresses;
    private IntFunction<List<String>> options = host -> List.of();
    private List<String> launcher = List.of();

    RealCluster(TestNetwork network) {
        this.network = network;
        addresses = host -> network.address(host) + ":7946";
    }

    /** Sets how the members are listed as seeds, and how tools address them. */
    void addresses(IntFunction<String> addresses) {
        this.addresses = addresses;
    }

    String address(int host) {
        return addresses.apply(host);
    }

    /** Sets the system properties of each host's {@link MemberMain}. */
    void options(IntFunction<List<String>> options) {
        this.options = options;
    }

    /** Sets a command that prepares a process's surroundings and then runs its arguments. */
    void launcher(String... command) {
        launcher = List.of(command);
    }

    /** Redirects a host's inbound connections to a proxy that waits for the client's first bytes, as Istio's does. */
    void addSidecar(int host, Path folder) throws IOException {
        Prerequisites.requireProgram("haproxy", "Debian package haproxy");
        Path config =
                Files.writeString(folder.resolve("haproxy-" + host + ".cfg"), """
                global
                    maxconn 200
                    nbthread 1
                listen inbound
                    mode tcp
                    bind :15006
                    timeout connect 5s
                    timeout client 1h
                    timeout server 1h
                    tcp-request inspect-delay 1h
                    tcp-request content accept if { req.len gt 0 }
                    server application %s:7946 source 127.0.0.6
                """.formatted(network.address(host)));
        List<String> command = new ArrayList<>(network.on(host));
        command.addAll(List.of("haproxy", "-db", "-f", config.toString()));
        proxies.add(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("haproxy-" + host + ".log").toFile())
                .start());
        network.addChain(host, "nat hook prerouting priority -100", "tcp dport 7946 redirect to :15006");
    }

    /** Starts all members, and waits until their {@code start()} has returned. */
    void start() throws Exception {
        for (int host : HOSTS) launch(host);
        for (MemberProcess member : members.values()) member.awaitStart();
    }

    private MemberProcess launch(int host) throws IOException {
        String seeds = HOSTS.stream().limit(SEEDS).map(this::address).collect(Collectors.joining(","));
        members.put(host, launch(host, "orders-" + host, seeds));
        return members.get(host);
    }

    /** Starts a process, which need not belong to this cluster. */
    MemberProcess launch(int host, String name, String seeds) throws IOException {
        List<String> command = on(host);
        command.addAll(MemberJvm.command(128));
        command.addAll(options.apply(host));
        command.addAll(List.of(
                "-Dorg.slf4j.simpleLogger.log.dev.grapevine.Grapevine=info",
                "-Dorg.slf4j.simpleLogger.showDateTime=true",
                "-Dseeds=" + seeds,
                MemberMain.class.getName(),
                name));
        started.add(new MemberProcess(name, command));
        return started.getLast();
    }

    /** Returns the mutable prefix of a command line that runs on a host. */
    List<String> on(int host) throws IOException {
        List<String> command = new ArrayList<>(network.on(host));
        command.addAll(launcher);
        return command;
    }

    MemberProcess member(int host) {
        return members.get(host);
    }

    void kill(int host) {
        members.remove(host).close();
    }

    /** Uses every feature, between the first and the last member where it has two ends. Each step has ten seconds. */
    void useEveryFeature() throws Exception {
        MemberProcess first = member(FIRST);
        MemberProcess last = member(LAST);
        step("membership", this::assertAllKnowEachOther);
        step("initial sync", () -> assertAllAnswer("sync", "ready"));
        perform(first, "put 200 40", "replicated");
        perform(last, "put 1 2000", "replicated");
        perform(last, "put 1 200000", "replicated");
        step("state", () -> assertAllAnswer("keys", 202));
        perform(first, "publish 1 1310", "delivered");
        perform(first, "publish 200 100", "delivered");
        perform(last, "publish 1 1048576", "delivered");
        step("topics", () -> assertAllAnswer("received", 202));
        for (int bytes : new int[] {10, 1_280, 100_000}) {
            perform(first, "request " + last.name() + " " + bytes, bytes);
            perform(last, "request " + first.name() + " " + bytes, bytes);
        }
        perform(first, "query", HOSTS.size());
        perform(last, "query", HOSTS.size());
        step("ownership", this::assertEveryKeyIsOwned);
        assertAllAnswer("failed", List.of());

        assertThat(member(VICTIM).ask("owned")).isNotEqualTo("0");
        kill(VICTIM);
        step("failover", this::assertEveryKeyIsOwned);
        step("failure detection", DETECTION_LIMIT, this::assertAllKnowEachOther);
        perform(last, "put 200 100", "replicated");
        MemberProcess restarted = launch(VICTIM);
        restarted.awaitStart();
        perform(restarted, "sync", "ready");
        perform(restarted, "keys", 402);
        step("rejoin", this::assertAllKnowEachOther);
        for (MemberProcess member : members.values())
            assertThat(member.ask("failed")).isIn("[]", "[" + restarted.name() + "]");
    }

    private void assertAllKnowEachOther() throws InterruptedException {
        assertAllAnswer(
                "live", members.values().stream().map(MemberProcess::name).toList());
    }

    private void assertEveryKeyIsOwned() throws InterruptedException {
        int owned = 0;
        for (MemberProcess member : members.values()) owned += Integer.parseInt(member.ask("owned"));
        assertThat(owned).as("keys with an owner").isEqualTo(MemberMain.RING_KEYS);
    }

    void assertAllAnswer(String command, Object expected) throws InterruptedException {
        for (MemberProcess member : members.values())
            assertThat(member.ask(command)).as("%s: %s", member.name(), command).isEqualTo(expected.toString());
    }

    private static void perform(MemberProcess member, String command, Object expected) throws InterruptedException {
        long start = System.nanoTime();
        assertThat(member.ask(command)).as("%s: %s", member.name(), command).isEqualTo(expected.toString());
        report(command, start);
    }

    private static void step(String name, ThrowingRunnable assertion) {
        step(name, LIMIT, assertion);
    }

    private static void step(String name, Duration limit, ThrowingRunnable assertion) {
        long start = System.nanoTime();
        Conditions.within(limit).alias(name).untilAsserted(assertion);
        report(name, start);
    }

    private static void report(String step, long startNanos) {
        System.out.printf("%6d ms  %s%n", (System.nanoTime() - startNanos) / 1_000_000, step);
    }

    /** Returns what all processes have logged. */
    String logs() {
        return started.stream()
                .map(member -> "-- " + member.name() + "\n" + member.log())
                .collect(Collectors.joining());
    }

    @Override
    public void close() {
        started.forEach(MemberProcess::close);
        for (Process proxy : proxies) proxy.destroyForcibly().onExit().join();
    }
}
