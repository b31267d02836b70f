package dev.grapevine.bench.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A JVM that reads a command per line, and answers each with "= NUMBER" or "= ! REASON". Not thread-safe. */
public final class ChildJvm implements AutoCloseable {
    private static final String ANSWER = "= ";
    private static final String FAILURE = "= ! ";

    /** The child's side. */
    public interface Handler {
        Number run(String command) throws Exception;
    }

    private final Process process;
    private final Path log;

    /** Starts {@code main} on this JVM's class path, and appends its standard error to {@code log}. */
    public ChildJvm(List<String> jvmOptions, Class<?> main, List<String> arguments, Path log) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(arguments);
        this.log = log;
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    public void send(String command) throws IOException {
        process.outputWriter(UTF_8).append(command).append('\n').flush();
    }

    /**
     * Waits for the next answer.
     *
     * @throws IOException if the command fails, the child ends, or the timeout passes, which kills the child
     */
    public double answer(Duration timeout) throws IOException {
        CompletableFuture<Boolean> timedOut = new CompletableFuture<>();
        timedOut.completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenRun(process.toHandle()::destroyForcibly);
        try {
            for (String line; (line = process.inputReader(UTF_8).readLine()) != null; ) {
                if (line.startsWith(FAILURE)) throw new IOException(line.substring(FAILURE.length()));
                if (line.startsWith(ANSWER)) return Double.parseDouble(line.substring(ANSWER.length()));
                System.err.println(line); // from the JVM itself, for example that it is out of memory
            }
            throw new IOException(
                    timedOut.isDone()
                            ? "timed out after " + timeout.toSeconds() + " s"
                            : "the process ended; see " + log);
        } finally {
            timedOut.cancel(false);
        }
    }

    /** Kills the child, and waits for its end. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    /** Runs in the child: answers commands until one fails or the parent has gone, then halts. */
    public static void serve(Callable<Handler> start) {
        PrintStream out = System.out;
        System.setOut(System.err);
        try (var in = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            Handler handler = start.call();
            for (String line; (line = in.readLine()) != null; ) out.println(ANSWER + handler.run(line));
        } catch (Exception e) {
            e.printStackTrace();
            Throwable cause = e;
            while (cause.getCause() != null) cause = cause.getCause();
            out.println(FAILURE + cause.toString().replace('\n', ' '));
        }
        Runtime.getRuntime().halt(0);
    }
}
