package dev.grapevine.serf.agent;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcMember;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.system.Conditions;
import dev.grapevine.system.Distribution;
import dev.grapevine.system.Prerequisites;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** An agent process, either Serf or ours, with its output in a file. */
final class SerfProcess implements AutoCloseable {
    /** The implementation to run. */
    enum Kind {
        REAL,
        OURS
    }

    private static final ScheduledThreadPoolExecutor DEADLINES = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon(true).name("deadlines").factory());

    final String name;
    final Kind kind;
    final String rpc;
    final Path log;
    private final Process process;

    private SerfProcess(String name, Kind kind, String rpc, Path log, Process process) {
        this.name = name;
        this.kind = kind;
        this.rpc = rpc;
        this.log = log;
        this.process = process;
    }

    /** Skips the test if Serf is not installed, or fails it in CI. */
    static void requireSerf() {
        Prerequisites.requireProgram("serf", "Debian package serf");
    }

    /** Returns the command line that starts {@code serf} or {@code grapevine serf}. */
    static List<String> program(Kind kind) {
        if (kind == Kind.REAL) return List.of("serf");
        List<String> command = new ArrayList<>(List.of("env"));
        if (signalsAreIgnored()) command.add("--default-signal=INT,HUP");
        command.add("JAVA_HOME=" + System.getProperty("java.home"));
        command.addAll(Distribution.command("serf"));
        return command;
    }

    /**
     * Returns whether the build runs in the background or under nohup, so that children would ignore SIGINT or SIGHUP.
     */
    private static boolean signalsAreIgnored() {
        try (Stream<String> status = Files.lines(Path.of("/proc/self/status"))) {
            return status.filter(line -> line.startsWith("SigIgn:"))
                    .anyMatch(line -> (Long.parseUnsignedLong(line.substring(7).strip(), 16) & 0b11) != 0);
        } catch (IOException e) {
            return false;
        }
    }

    /** Starts an agent whose output goes to {@code log}. */
    static SerfProcess start(Kind kind, String name, String ip, int rpcPort, Path log, String... flags)
            throws IOException {
        return startUnder(List.of(), kind, name, ip, "127.0.0.1:" + rpcPort, log, flags);
    }

    /** Starts an agent through the wrapper command {@code prefix}. */
    static SerfProcess startUnder(
            List<String> prefix, Kind kind, String name, String ip, String rpc, Path log, String... flags)
            throws IOException {
        List<String> command = new ArrayList<>(prefix);
        command.addAll(program(kind));
        command.add("agent");
        command.addAll(agentFlags(name, ip, rpc, flags));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        return new SerfProcess(name, kind, rpc, log, process);
    }

    /** Starts our agent in this JVM. */
    static SerfProcess startThread(String name, String ip, int rpcPort, Path log, String... flags) throws IOException {
        String rpc = "127.0.0.1:" + rpcPort;
        return new SerfProcess(name, Kind.OURS, rpc, log, new AgentThread(agentFlags(name, ip, rpc, flags), log));
    }

    private static List<String> agentFlags(String name, String ip, String rpc, String... flags) {
        return Stream.concat(Stream.of("-node=" + name, "-bind=" + ip, "-rpc-addr=" + rpc), Stream.of(flags))
                .toList();
    }

    long pid() {
        return process.pid();
    }

    /** Waits until the RPC port responds. */
    SerfProcess awaitUp() {
        await("the RPC of " + name, Duration.ofSeconds(60), () -> {
            if (!process.isAlive()) throw new AssertionError(name + " ended: " + output());
            try (RpcClient client = client()) {
                client.call(new RpcRequest.Stats());
                return true;
            } catch (UserError e) {
                return false;
            }
        });
        return this;
    }

    /** Waits until the agent has joined and handles signals, which is later than its RPC port responds. */
    SerfProcess awaitStarted() {
        await("the end of the start of " + name, Duration.ofSeconds(60), () -> {
            if (!process.isAlive()) throw new AssertionError(name + " ended: " + output());
            return output().contains("Log data will now stream in");
        });
        return this;
    }

    /** Returns whether the agent has the coordinate of {@code member}, which arrives with the first probe. */
    boolean hasCoordinateOf(String member) {
        try (RpcClient client = client()) {
            return ((RpcBody.Coordinate) Objects.requireNonNull(client.call(new RpcRequest.GetCoordinate(member))))
                    .ok();
        } catch (UserError e) {
            return false;
        }
    }

    /** Waits until the intent queue is empty. */
    void awaitQuiet() {
        await(name + " is quiet", Duration.ofSeconds(60), () -> {
            try (RpcClient client = client()) {
                RpcBody.Stats stats = (RpcBody.Stats) Objects.requireNonNull(client.call(new RpcRequest.Stats()));
                return "0"
                        .equals(stats.sections().getOrDefault("serf", Map.of()).get("intent_queue"));
            } catch (UserError e) {
                return false;
            }
        });
    }

    RpcClient client() throws UserError {
        return RpcClient.connect(rpc, "");
    }

    /**
     * Opens an event stream. Serf acknowledges that before it subscribes (agent/ipc.go, handleStream), so an event that
     * arrives just then is missed. It has subscribed when it answers the next request.
     */
    static void subscribe(RpcClient client, String filter) throws UserError {
        client.open(new RpcRequest.Stream(filter));
        client.call(new RpcRequest.Members());
    }

    /** Returns each member's status in this agent's view. */
    Map<String, String> statuses() {
        Map<String, String> statuses = new TreeMap<>();
        for (RpcMember member : members()) statuses.put(member.name(), member.status());
        return statuses;
    }

    List<RpcMember> members() {
        try (RpcClient client = client()) {
            return ((RpcBody.Members) Objects.requireNonNull(client.call(new RpcRequest.Members()))).members();
        } catch (UserError e) {
            return List.of();
        }
    }

    Map<String, String> tagsOf(String member) {
        for (RpcMember candidate : members())
            if (candidate.name().equals(member) && candidate.tags() != null) return new TreeMap<>(candidate.tags());
        return Map.of();
    }

    void awaitStatus(String member, String status, Duration within) {
        await(
                name + " sees " + member + " " + status,
                within,
                () -> status.equals(statuses().get(member)),
                () -> statuses() + "\n" + filteredOutput());
    }

    void awaitAlive(int count) {
        awaitAlive(count, Duration.ofSeconds(90));
    }

    void awaitAlive(int count, Duration within) {
        await(
                name + " sees " + count + " alive",
                within,
                () -> statuses().values().stream().filter("alive"::equals).count() == count,
                () -> statuses() + "\n" + filteredOutput());
    }

    /** Returns everything that the process has printed. */
    String output() {
        try {
            return Files.readString(log, StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the output without the lines about this test's RPC connections. */
    String filteredOutput() {
        return output().lines()
                .filter(line -> !line.contains("agent.ipc: Accepted client"))
                .collect(java.util.stream.Collectors.joining("\n"));
    }

    void awaitOutput(String text, Duration within) {
        await(name + " prints " + text, within, () -> output().contains(text), this::filteredOutput);
    }

    /** Sends SIGKILL. */
    void kill() throws InterruptedException {
        process.toHandle().destroyForcibly();
        process.waitFor();
    }

    /** Sends a signal such as INT, once the agent handles signals. */
    void signal(String signal) throws IOException, InterruptedException {
        if (!signal.equals("STOP") && !signal.equals("CONT")) awaitStarted();
        signalNow(signal);
    }

    /** Sends a signal immediately. */
    void signalNow(String signal) throws IOException, InterruptedException {
        new ProcessBuilder("kill", "-" + signal, String.valueOf(pid())).start().waitFor();
    }

    /** Waits up to a minute for the exit code. */
    int awaitExit() throws InterruptedException {
        if (!process.waitFor(60, TimeUnit.SECONDS)) throw new AssertionError(name + " did not exit: " + output());
        return process.exitValue();
    }

    @Override
    public void close() {
        process.destroyForcibly();
        process.onExit().join();
    }

    /** The output and the exit code of a client command. */
    record Result(int status, String out, String err) {}

    /** Runs a client command against this agent. */
    Result run(Kind client, String... args) throws IOException, InterruptedException {
        return runAt(rpc, client, args);
    }

    /** Starts a long-running client command whose output goes to {@code out}. */
    Process startClient(Kind client, Path out, String... args) throws IOException {
        List<String> command = new ArrayList<>(program(client));
        command.addAll(List.of(args));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(out.toFile());
        builder.environment().put("SERF_RPC_ADDR", rpc);
        return builder.start();
    }

    /** Runs a client command against the agent at {@code rpc}. */
    static Result runAt(String rpc, Kind client, String... args) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(program(client));
        command.addAll(List.of(args));
        Path out = Files.createTempFile("serf", ".out");
        Path err = Files.createTempFile("serf", ".err");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.environment().putAll(new LinkedHashMap<>(Map.of("SERF_RPC_ADDR", rpc)));
        Process process = builder.start();
        if (!process.waitFor(60, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError(command + " did not exit");
        }
        Result result = new Result(process.exitValue(), Files.readString(out), Files.readString(err));
        Files.delete(out);
        Files.delete(err);
        return result;
    }

    static void await(String description, Duration within, Supplier<Boolean> condition) {
        await(description, within, condition, () -> "");
    }

    /** Waits for a condition; on a timeout, the failure includes {@code state}. */
    static void await(String description, Duration within, Supplier<Boolean> condition, Supplier<String> state) {
        try {
            Conditions.within(within).until(condition::get);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("timed out after " + within + ": " + description + " " + state.get(), e);
        }
    }

    /** Waits for a matching stream record. The client is closed after a minute, which fails the wait. */
    static RpcBody awaitRecord(RpcClient client, Predicate<RpcBody> filter) throws UserError {
        ScheduledFuture<?> deadline = DEADLINES.schedule(client::close, 60, TimeUnit.SECONDS);
        try {
            while (true) {
                RpcBody body = client.next().body();
                if (body != null && filter.test(body)) return body;
            }
        } finally {
            deadline.cancel(false);
        }
    }
}
