package dev.grapevine.system.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.system.TestNetwork;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.tls.internal.CertificateAuthority;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes of the soak test. Each has its own host in a {@link TestNetwork}, which ends with the test's namespaces.
 * It writes to the journal what a member cannot: its start, its end, its pauses and the jumps of its clock.
 */
final class SoakCluster implements AutoCloseable {
    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    /** These are never restarted, so that a leak has the whole run to show. */
    static final List<String> LONG_LIVED = List.of("m1", "agent1");

    static final String TOKEN = UUID.randomUUID().toString();

    private static final String OPERATOR = "operator";

    private final Path directory;
    private final Journal journal;
    private final String sessionClassPath;
    private final List<String> names = new ArrayList<>();
    private final TestNetwork network;
    private final Map<String, Process> processes = new LinkedHashMap<>();
    private final Map<String, Path> checkouts = new HashMap<>();
    private final Map<String, String> memberNames = new HashMap<>(); // where they differ from the host's
    private final Map<String, Integer> ids = new HashMap<>(); // of the members' latest processes
    private final Map<String, Duration> clockOffsets = new HashMap<>();
    private final List<String> disks = new ArrayList<>(); // the member names, whose positions number the disks
    private final Path libfaketime;
    private final CertificateAuthority ca;
    private int replacements;
    private int starts;

    /**
     * @param checkout the build that all processes run at first
     * @param sessionClassPath see {@link SessionLoad.Store}
     */
    SoakCluster(Path directory, Journal journal, Path checkout, String sessionClassPath)
            throws IOException, InterruptedException, GeneralSecurityException {
        this.directory = directory;
        this.journal = journal;
        this.sessionClassPath = sessionClassPath;
        for (int i = 1; i <= SoakSetup.SETUP.members(); i++) names.add("m" + i);
        for (int i = 1; i <= SoakSetup.AGENTS; i++) names.add("agent" + i);
        for (String name : names()) checkouts.put(name, checkout);
        try (Stream<Path> libraries = Files.list(Path.of("/usr/lib"))) {
            libfaketime = libraries
                    .map(path -> path.resolve("faketime/libfaketime.so.1"))
                    .filter(Files::exists)
                    .findAny()
                    .orElseThrow(() -> new IOException(
                            "the clock faults need libfaketime: install the Debian package of that name"));
        }
        mount(Path.of("/run")); // where ip keeps its namespaces
        network = new TestNetwork();
        for (String name : names()) mount(Files.createDirectory(disk(name)));
        ca = new CertificateAuthority(directory);
        ca.create(Instant.now().plus(Duration.ofDays(365)));
        for (String name : names) issueCertificate(name);
        issueCertificate(OPERATOR);
        Runtime.getRuntime().addShutdownHook(new Thread(this::close)); // Ctrl-C does not reach other sessions
    }

    void issueCertificate(String name) throws IOException, GeneralSecurityException {
        ca.issue(name, List.of(), Instant.now().plus(Duration.ofDays(90)));
    }

    private List<String> cli(Path checkout, String identity, String... arguments) {
        List<String> command = new ArrayList<>(
                List.of(checkout.resolve("cli/target/grapevine/bin/grapevine").toString()));
        command.addAll(List.of(arguments));
        command.add("--tls-ca=" + ca.certificate(CertificateAuthority.CA));
        command.add("--tls-cert=" + ca.certificate(identity));
        command.add("--tls-key=" + ca.privateKey(identity));
        return command;
    }

    /** Returns what {@code grapevine health --all} prints when it asks this host, or nothing if it finds all healthy. */
    Optional<String> complaints(String via) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                cli(checkouts.get(via), OPERATOR, "health", "--all", "--addr=" + address(via) + ":7946"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        Files.writeString(
                directory.resolve("health.log"), output, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        return process.waitFor() == 0 ? Optional.empty() : Optional.of(output);
    }

    private Path disk(String name) {
        return directory.resolve(name + ".disk");
    }

    /** Takes all free space of a host's disk, and returns the file to delete afterwards. */
    Path fillDisk(String name) throws IOException {
        Path filler = disk(name).resolve("filler");
        try (OutputStream out = Files.newOutputStream(filler)) {
            while (true) out.write(new byte[1 << 16]);
        } catch (IOException e) {
            if (Files.getFileStore(filler).getUsableSpace() > 0) throw e;
        }
        return filler;
    }

    String memberName(String name) {
        return memberNames.getOrDefault(name, name);
    }

    /** Gives a stopped host a new member name and an empty disk, as a Deployment does. */
    void replace(String name) throws IOException, InterruptedException {
        run("rm", "-r", disk(name).resolve(memberName(name)).toString());
        memberNames.put(name, name + "-" + ++replacements);
    }

    long pid(String name) {
        return processes.get(name).pid();
    }

    List<String> names() {
        return List.copyOf(names);
    }

    List<String> members() {
        return names().subList(0, names.size() - SoakSetup.AGENTS);
    }

    List<String> agents() {
        return names().subList(names.size() - SoakSetup.AGENTS, names.size());
    }

    String address(String name) {
        return network.address(host(name));
    }

    int host(String name) {
        return names.indexOf(name) + 1;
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
            if (members().contains(name)) recordStart(name);
            List<String> command = new ArrayList<>(network.on(host(name)));
            // Linux shares the CPU among sessions, so a JVM that starts cannot starve the other hosts with its many
            // threads.
            command.add("setsid");
            command.addAll(command(name));
            ProcessBuilder builder = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.appendTo(
                            directory.resolve(name + ".log").toFile()));
            Map<String, String> environment = builder.environment();
            environment.put("JAVA_HOME", System.getProperty("java.home"));
            environment.put("GRAPEVINE_HTTP_TOKEN", TOKEN);

            if (members().contains(name)) {
                environment.put("LD_PRELOAD", libfaketime.toString());
                environment.put(
                        "FAKETIME_TIMESTAMP_FILE",
                        writeClock(name, Duration.ZERO).toString());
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

    private void recordStart(String member) {
        if (!disks.contains(memberName(member))) disks.add(memberName(member));
        ids.put(member, starts++);
        record(member, new Journal.Started(memberName(member), host(member), disks.indexOf(memberName(member))));
    }

    /** Agents run no workloads, so they are no part of the history. */
    private void record(String name, Object fact) {
        if (ids.containsKey(name)) journal.write(ids.get(name), fact);
    }

    /** Blocks until every member has carried out a command. */
    void tellMembers(SoakMember.Command command) throws IOException {
        for (String member : members()) {
            Process process = processes.get(member);
            process.outputWriter().append(command.name()).append('\n').flush();
            if (process.inputReader().readLine() == null) throw new IOException(member + " has exited");
        }
    }

    private List<String> command(String name) {
        Path checkout = checkouts.get(name);
        Path distribution = checkout.resolve("cli/target/grapevine");
        String bind = address(name) + ":7946";
        String seeds =
                names.stream().limit(3).map(seed -> address(seed) + ":7946").collect(Collectors.joining(","));
        if (agents().contains(name))
            return cli(
                    checkout,
                    name,
                    "agent",
                    "--name=" + memberName(name),
                    "--data-dir=" + disk(name).resolve(memberName(name)),
                    "--bind=" + bind,
                    "--join=" + seeds,
                    "--max-separation=" + SoakSetup.MAX_SEPARATION.toSeconds() + "s",
                    "--http=" + address(name) + ":8500",
                    "--dns=" + address(name) + ":8600");
        // The workloads come from this build, so that all journals have the same facts.
        String classPath = location(SoakMember.class) + ":" + location(Guarantees.class) + ":"
                + distribution.resolve("lib/*") + ":" + sessionClassPath;
        return List.of(
                JAVA,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                // Otherwise the two options above cause full collections of up to 0.4 s in each new process.
                "-XX:ReservedCodeCacheSize=240m",
                "-XX:MetaspaceSize=128m",
                "-Xmx256m",
                "-Dgrapevine.rate=" + SoakSetup.RATE,
                "-Dgrapevine.separationMinutes=" + SoakSetup.MAX_SEPARATION.toMinutes(),
                "-Dgrapevine.seed=" + SoakSetup.SETUP.seed(),
                "-Dgrapevine.members=" + SoakSetup.SETUP.members(),
                "-cp",
                classPath,
                SoakMember.class.getName(),
                name,
                memberName(name),
                bind,
                seeds,
                directory.toString(),
                String.valueOf(journal.originNanos),
                String.valueOf(ids.get(name)),
                String.valueOf(host(name)),
                String.valueOf(disks.indexOf(memberName(name))));
    }

    static Path location(Class<?> type) {
        return Path.of(URI.create(
                type.getProtectionDomain().getCodeSource().getLocation().toString()));
    }

    void suspend(String name) throws IOException, InterruptedException {
        record(name, new Lifecycle.Frozen());
        signal(name, "STOP");
    }

    void resume(String name) throws IOException, InterruptedException {
        signal(name, "CONT");
        record(name, new Lifecycle.Resumed());
    }

    private void signal(String name, String signal) throws IOException, InterruptedException {
        new ProcessBuilder("sh", "-c", "kill -" + signal + " " + pid(name))
                .start()
                .waitFor();
    }

    /** Sends a signal and blocks until the process has exited. */
    void stop(String name, String signal) throws IOException, InterruptedException {
        signal(name, signal);
        processes.get(name).waitFor();
        record(name, new Lifecycle.Ended());
    }

    /** Drops all packets between {@code side} and the other processes. */
    void partition(Collection<String> side) throws IOException {
        network.cut(hosts(side::contains), hosts(name -> !side.contains(name)));
    }

    void heal(Collection<String> side) throws IOException {
        network.heal(hosts(side::contains), hosts(name -> !side.contains(name)));
    }

    private List<Integer> hosts(Predicate<String> byName) {
        return names.stream().filter(byName).map(this::host).toList();
    }

    /** Drops all UDP packets from and to a process, as a firewall does. */
    void blockUdp(String name) throws IOException {
        for (String hook : List.of("input", "output"))
            network.addChain(host(name), "filter hook " + hook + " priority 0", "meta l4proto udp drop");
    }

    void unblockUdp(String name) throws IOException, InterruptedException {
        run("ip", "netns", "exec", network.namespace(host(name)), "nft", "flush", "ruleset");
    }

    /** Sets how far a member's wall clock is off. */
    void skewClock(String member, Duration offset) throws IOException {
        long now = System.currentTimeMillis();
        long before = clockOffsets.getOrDefault(member, Duration.ZERO).toMillis();
        record(member, new Lifecycle.ClockJumped(now + before, now + offset.toMillis()));
        writeClock(member, offset);
    }

    /** Returns the file from which libfaketime reads the offset. */
    private Path writeClock(String member, Duration offset) throws IOException {
        clockOffsets.put(member, offset);
        return Files.writeString(directory.resolve(member + ".clock"), "%+d".formatted(offset.toSeconds()));
    }

    private static void mount(Path directory) throws IOException, InterruptedException {
        run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", directory.toString());
    }

    private static void run(String... command) throws IOException, InterruptedException {
        if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0)
            throw new IOException(String.join(" ", command) + " failed");
    }

    @Override
    public void close() {
        processes.values().forEach(Process::destroyForcibly);
        processes.values().forEach(process -> process.onExit().join());
    }
}
