package dev.grapevine.system.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The processes of the soak test. Each has its own address on the loopback interface of the test's network namespace. */
final class SoakCluster implements AutoCloseable {
    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();
    static final int AGENTS = 3;
    private static final String KEY = Base64.getEncoder().encodeToString(new byte[32]);

    private final Path directory;
    private final Map<String, String> addresses = new LinkedHashMap<>();
    private final Map<String, Process> processes = new LinkedHashMap<>();
    private final Map<String, Path> checkouts = new HashMap<>();
    private final Optional<Path> libfaketime;

    /** @param checkout the build that all processes run at first */
    SoakCluster(Path directory, int members, Path checkout) throws IOException, InterruptedException {
        this.directory = directory;
        for (int i = 1; i <= members; i++) addresses.put("m" + i, "10.7.0." + i);
        for (int i = 1; i <= AGENTS; i++) addresses.put("agent" + i, "10.7.1." + i);
        for (String name : names()) checkouts.put(name, checkout);
        try (Stream<Path> libraries = Files.list(Path.of("/usr/lib"))) {
            libfaketime = libraries
                    .map(path -> path.resolve("faketime/libfaketime.so.1"))
                    .filter(Files::exists)
                    .findAny();
        }
        // Moves the local routing table behind the rules that partition() adds.
        List<String> setup =
                new ArrayList<>(List.of("link set lo up", "rule add pref 32000 lookup local", "rule del pref 0"));
        for (String address : addresses.values()) setup.add("addr add " + address + "/32 dev lo");
        ip(setup);
    }

    List<String> names() {
        return List.copyOf(addresses.keySet());
    }

    List<String> members() {
        return names().subList(0, addresses.size() - AGENTS);
    }

    List<String> agents() {
        return names().subList(addresses.size() - AGENTS, addresses.size());
    }

    int httpPort(String agent) {
        return 8501 + agents().indexOf(agent);
    }

    int dnsPort(String agent) {
        return 8601 + agents().indexOf(agent);
    }

    Path historyFile(String member) {
        return directory.resolve(member + ".history");
    }

    boolean isRunning(String name) {
        return processes.get(name).isAlive();
    }

    /** Makes the process run another build from its next start on. */
    void useCheckout(String name, Path checkout) {
        checkouts.put(name, checkout);
    }

    /** Starts processes and blocks until all are ready. */
    void start(List<String> names) throws IOException {
        for (String name : names) {
            ProcessBuilder builder = new ProcessBuilder(command(name))
                    .redirectError(ProcessBuilder.Redirect.appendTo(
                            directory.resolve(name + ".log").toFile()));
            Map<String, String> environment = builder.environment();
            environment.put("JAVA_HOME", System.getProperty("java.home"));
            environment.put("GRAPEVINE_KEY", KEY);
            if (canSkewClocks() && members().contains(name)) {
                environment.put("LD_PRELOAD", libfaketime.orElseThrow().toString());
                environment.put("FAKETIME_TIMESTAMP_FILE", skewClock(name, "+0").toString());
                environment.put("FAKETIME_CACHE_DURATION", "1");
                environment.put("FAKETIME_DONT_FAKE_MONOTONIC", "1");
                environment.put("FAKETIME_FORCE_MONOTONIC_FIX", "0"); // the fix makes timed waits spin
            }
            processes.put(name, builder.start());
        }
        for (String name : names)
            if (processes.get(name).inputReader().readLine() == null)
                throw new IllegalStateException(name + " did not start; see " + name + ".log");
    }

    private List<String> command(String name) {
        Path checkout = checkouts.get(name);
        Path distribution = checkout.resolve("cli/target/grapevine");
        String bind = addresses.get(name) + ":7946";
        String seeds = "10.7.0.1:7946,10.7.0.2:7946,10.7.0.3:7946";
        if (agents().contains(name))
            return List.of(
                    distribution.resolve("bin/grapevine").toString(),
                    "agent",
                    "--name=" + name,
                    "--bind=" + bind,
                    "--join=" + seeds,
                    "--http=127.0.0.1:" + httpPort(name),
                    "--dns=127.0.0.1:" + dnsPort(name));
        String classPath = checkout.resolve("system-tests/target/test-classes") + ":"
                + checkout.resolve("examples/target/classes") + ":" + distribution.resolve("lib/*");
        return List.of(
                JAVA,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx48m",
                "-cp",
                classPath,
                SoakMember.class.getName(),
                name,
                bind,
                seeds,
                directory.resolve(name + ".data").toString(),
                historyFile(name).toString(),
                String.valueOf(addresses.size()));
    }

    /** Sends a signal, such as {@code STOP}, to a process. */
    void signal(String name, String signal) throws IOException, InterruptedException {
        new ProcessBuilder(
                        "sh",
                        "-c",
                        "kill -" + signal + " " + processes.get(name).pid())
                .start()
                .waitFor();
    }

    /** Sends a signal and blocks until the process has exited. */
    void stop(String name, String signal) throws IOException, InterruptedException {
        signal(name, signal);
        processes.get(name).waitFor();
    }

    /** Drops all packets between {@code side} and the other processes. */
    void partition(Collection<String> side) throws IOException, InterruptedException {
        ip(blackholeRules("add", side));
    }

    void heal(Collection<String> side) throws IOException, InterruptedException {
        ip(blackholeRules("del", side));
    }

    private List<String> blackholeRules(String action, Collection<String> side) {
        List<String> rules = new ArrayList<>();
        String rule = "rule " + action + " pref 100 from %s to %s blackhole";
        for (String inside : side) {
            for (String outside : names()) {
                if (side.contains(outside)) continue;
                rules.add(rule.formatted(addresses.get(inside), addresses.get(outside)));
                rules.add(rule.formatted(addresses.get(outside), addresses.get(inside)));
            }
        }
        return rules;
    }

    /** Silently drops all UDP packets from and to a process, as a firewall does. */
    void blockUdp(String name) throws IOException, InterruptedException {
        String drop = "add rule ip soak input ip %s " + addresses.get(name) + " meta l4proto udp drop";
        run(
                List.of("nft", "-f", "-"),
                List.of(
                        "add table ip soak",
                        "add chain ip soak input { type filter hook input priority 0; }",
                        drop.formatted("saddr"),
                        drop.formatted("daddr")));
    }

    boolean canSkewClocks() {
        return libfaketime.isPresent();
    }

    /** Sets a member's wall clock offset, such as {@code -2h}. Returns the file that libfaketime reads it from. */
    Path skewClock(String member, String offset) throws IOException {
        return Files.writeString(directory.resolve(member + ".clock"), offset);
    }

    private static void ip(List<String> commands) throws IOException, InterruptedException {
        run(List.of("ip", "-batch", "-"), commands);
    }

    private static void run(List<String> program, List<String> commands) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(program)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (var input = process.outputWriter()) {
            input.write(String.join("\n", commands) + "\n");
        }
        if (process.waitFor() != 0) throw new IOException(program.getFirst() + " failed on " + commands);
    }

    @Override
    public void close() {
        processes.values().forEach(Process::destroyForcibly);
        processes.values().forEach(process -> process.onExit().join());
    }
}
