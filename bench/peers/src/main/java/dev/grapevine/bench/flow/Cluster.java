package dev.grapevine.bench.flow;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The processes of one library. */
final class Cluster implements AutoCloseable {
    private static final String ENDED = "ended";

    private record Child(Process process, BlockingQueue<String> responses, Path log) {}

    private final List<Child> children = new ArrayList<>();
    private final Library library;
    private final List<String> jvmOptions;
    private final Path work;
    private final Path logs;
    private final long deadlineNanos;
    private long suspicionsOfFormerMembers;

    /**
     * @param jvmOptions in which {@code %i} stands for the member's index
     * @param timeoutSeconds after which every request fails, so that a library that hangs cannot hold up the others
     */
    Cluster(Library library, List<String> jvmOptions, Path work, Path logs, long timeoutSeconds) throws IOException {
        this.library = library;
        this.jvmOptions = jvmOptions;
        this.work = work;
        this.logs = logs;
        deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
        TopicWorkload.resetProgress(work);
    }

    int size() {
        return children.size();
    }

    /** Starts the first member, then the others at once, and waits until all see each other. */
    void start(int count) throws IOException, InterruptedException {
        launch(count);
        response(0);
        while (size() < count) launch(count);
        for (int i = 1; i < count; i++) response(i);
        askAll(Request.AWAIT_MEMBERS, count);
    }

    /** Starts one more member, and waits until its library has started. */
    void add() throws IOException, InterruptedException {
        launch(size() + 1);
        response(size() - 1);
    }

    private void launch(int count) throws IOException {
        String index = String.valueOf(size());
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseG1GC",
                "-XX:+UseTransparentHugePages",
                "-XX:-UseDynamicNumberOfCompilerThreads", // the CPU time of one that ends would count as the library's
                "-Djava.net.preferIPv4Stack=true",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dslf4j.internal.verbosity=ERROR",
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(library.jvmOptions());
        for (String option : jvmOptions) command.add(option.replace("%i", index));
        command.addAll(
                List.of(MemberProcess.class.getName(), library.name(), index, String.valueOf(count), work.toString()));
        Path log = logs.resolve(library + "-" + index + ".log");
        Process process =
                new ProcessBuilder(command).redirectError(log.toFile()).start();
        Child child = new Child(process, new LinkedBlockingQueue<>(), log);
        children.add(child);
        Thread.ofPlatform().daemon().start(() -> readResponses(child));
    }

    private static void readResponses(Child child) {
        try (BufferedReader lines = child.process.inputReader()) {
            for (String line; (line = lines.readLine()) != null; )
                if (line.startsWith(MemberProcess.RESPONSE)) child.responses.add(line);
        } catch (IOException ended) {
            // Reported below.
        }
        child.responses.add(ENDED);
    }

    private void send(int member, Request request, long... arguments) throws IOException {
        StringBuilder line = new StringBuilder(request.name());
        for (long argument : arguments) line.append(' ').append(argument);
        children.get(member).process.outputWriter().append(line).append('\n').flush();
    }

    private long[] response(int member) throws IOException, InterruptedException {
        Child child = children.get(member);
        String line = child.responses.poll(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (line == null || line.equals(ENDED))
            throw new IOException(
                    "member " + member + (line == null ? " did not respond in time" : " ended") + "; see " + child.log);
        return MemberProcess.numbersOf(line);
    }

    long[] ask(int member, Request request, long... arguments) throws IOException, InterruptedException {
        send(member, request, arguments);
        return response(member);
    }

    List<long[]> askAll(Request request, long... arguments) throws IOException, InterruptedException {
        return askFrom(0, request, arguments);
    }

    private List<long[]> askFrom(int first, Request request, long... arguments)
            throws IOException, InterruptedException {
        for (int i = first; i < size(); i++) send(i, request, arguments);
        List<long[]> all = new ArrayList<>();
        for (int i = first; i < size(); i++) all.add(response(i));
        return all;
    }

    /** Makes the last members leave, until there are {@code count}. */
    void shrink(int count) throws IOException, InterruptedException {
        suspicionsOfFormerMembers += sum(askFrom(count, Request.SUSPICIONS));
        askFrom(count, Request.LEAVE);
        while (size() > count) children.removeLast().process.destroyForcibly().waitFor();
        askAll(Request.AWAIT_MEMBERS, count);
    }

    Usage usage() throws IOException, InterruptedException {
        return Usage.of(askAll(Request.USAGE));
    }

    /** Returns the {@link Peer#suspicions} of all members so far. */
    long suspicions() throws IOException, InterruptedException {
        return suspicionsOfFormerMembers + sum(askAll(Request.SUSPICIONS));
    }

    /** Adds up the first number of each response. */
    static long sum(List<long[]> responses) {
        return responses.stream().mapToLong(response -> response[0]).sum();
    }

    @Override
    public void close() {
        for (Child child : children) child.process.destroyForcibly();
        for (Child child : children) child.process.onExit().join();
    }
}
