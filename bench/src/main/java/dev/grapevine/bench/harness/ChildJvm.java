package dev.grapevine.bench.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JavaType;

/** A measured JVM, which runs one {@link Request} after another. Not thread-safe. */
public final class ChildJvm implements AutoCloseable {
    private final Process process;
    private final Path log;

    /** Starts a {@link Worker} on this JVM's class path, and appends its standard error to {@code log}. */
    public ChildJvm(List<String> jvmOptions, Path log) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+ExitOnOutOfMemoryError",
                "-Djava.net.preferIPv4Stack=true",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dslf4j.internal.verbosity=ERROR",
                "-Dbench.ownNetwork=" + Usage.hasOwnNetwork(),
                "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir")));
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Worker.class.getName()));
        this.log = log;
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    /** @throws IOException if the request fails, the child ends, or the timeout passes, which kills the child */
    public <R> R ask(Request<R> request, Duration timeout) throws IOException {
        send(request);
        return answer(request, timeout);
    }

    void send(Request<?> request) throws IOException {
        String line = request.getClass().getName() + " " + Worker.JSON.writeValueAsString(request) + "\n";
        process.outputWriter(UTF_8).append(line).flush();
    }

    /** Waits for the result of the request that was sent last. */
    <R> R answer(Request<R> request, Duration timeout) throws IOException {
        JavaType result = Worker.JSON.constructType(request.getClass()).findTypeParameters(Request.class)[0];
        CompletableFuture<Boolean> timedOut = new CompletableFuture<>();
        timedOut.completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenRun(this::kill);
        try {
            for (String line; (line = process.inputReader(UTF_8).readLine()) != null; ) {
                if (line.startsWith(Worker.FAILURE)) throw new IOException(line.substring(Worker.FAILURE.length()));
                if (line.startsWith(Worker.ANSWER))
                    return Worker.JSON.readValue(line.substring(Worker.ANSWER.length()), result);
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

    /** Kills the child and the processes that it has started, without waiting. */
    public void kill() {
        List<ProcessHandle> descendants = process.descendants().toList();
        process.toHandle().destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    /** Kills the child, and waits for its end. */
    @Override
    public void close() {
        kill();
        process.onExit().join();
    }
}
