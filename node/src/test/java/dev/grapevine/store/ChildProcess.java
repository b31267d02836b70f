package dev.grapevine.store;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A child JVM on the test class path that writes files until it is killed, and prints its progress. */
public final class ChildProcess implements AutoCloseable {
    private static final int MAX_GENERATIONS = 25; // per directory, since each generation adds to the stored data

    private final Process process;
    private final BufferedReader output;

    private ChildProcess(Process process) {
        this.process = process;
        output = process.inputReader();
    }

    /** Starts a process that runs {@code main}. */
    public static ChildProcess start(Class<?> main, Object... arguments) throws IOException {
        String classes = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                + File.pathSeparator
                + System.getProperty("jdk.module.path", "");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(
                java,
                "@../.mvn/c1.options",
                "-Xmx64m",
                "-Dslf4j.internal.verbosity=ERROR",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                classes));
        command.add(main.getName());
        for (Object argument : arguments) command.add(argument.toString());
        return new ChildProcess(new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start());
    }

    /** Prints a progress line from the child process, and exits if the parent is gone. */
    public static void report(String line) {
        System.out.println(line);
        if (System.out.checkError()) System.exit(1);
    }

    /** Reads the next line of output. */
    public String line() throws IOException {
        String line = output.readLine();
        if (line == null) throw new AssertionError("the process ended by itself");
        return line;
    }

    /** Kills the process (SIGKILL) within the next three milliseconds. Returns the rest of its output. */
    public List<String> kill(SplittableRandom random) throws IOException, InterruptedException {
        if (process.waitFor(random.nextLong(3_000_000), TimeUnit.NANOSECONDS))
            throw new AssertionError("the process ended by itself");
        process.toHandle().destroyForcibly(); // unlike Process.destroyForcibly, this leaves the output readable
        List<String> rest = output.lines().toList();
        process.waitFor();
        return rest;
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
    }

    /** Runs and kills a sequence of processes on one directory. */
    @FunctionalInterface
    public interface KillSequence {
        void run(Path directory, int kills, SplittableRandom random) throws Exception;
    }

    /**
     * Runs {@code -Dgrapevine.kills=} processes in total, on one directory per CPU core at a time.
     *
     * @param kills the default number
     */
    public static void kill(int kills, Path directory, KillSequence sequence) throws Exception {
        int all = Integer.getInteger("grapevine.kills", kills);
        int parallelism = Runtime.getRuntime().availableProcessors();
        int perDirectory = Math.clamp(all / parallelism, 1, MAX_GENERATIONS);
        SplittableRandom random = new SplittableRandom(Long.getLong("grapevine.seed", 1));
        ExecutorService threads = Executors.newFixedThreadPool(parallelism);
        try {
            List<Future<?>> tasks = new ArrayList<>();
            for (int done = 0; done < all; done += perDirectory) {
                Path dataDirectory = Files.createDirectories(directory.resolve("run-" + done));
                SplittableRandom split = random.split();
                int count = Math.min(perDirectory, all - done);
                tasks.add(threads.submit(() -> {
                    sequence.run(dataDirectory, count, split);
                    return null;
                }));
            }
            for (Future<?> task : tasks) task.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) throw error;
            throw e;
        } finally {
            threads.shutdownNow();
            threads.close(); // waits for all of them
        }
    }
}
