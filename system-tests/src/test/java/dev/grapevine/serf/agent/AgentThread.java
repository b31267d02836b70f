package dev.grapevine.serf.agent;

import java.io.FileWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs {@code grapevine serf agent} on a thread of this JVM, with real sockets. It has no PID and gets no signals. */
final class AgentThread extends Process {
    private static final ClientCommand AGENT = ClientCommand.ALL.stream()
            .filter(command -> command.name().equals("agent"))
            .findFirst()
            .orElseThrow();

    private final Thread thread;
    private volatile int exitCode = -1;

    AgentThread(List<String> flags, Path log) throws IOException {
        PrintWriter out = new PrintWriter(new FileWriter(log.toFile(), StandardCharsets.UTF_8, true), true);
        thread = Thread.ofPlatform().daemon().name("serf-agent").start(() -> {
            try (out) {
                exitCode = AgentCommand.run(new Invocation(AGENT, flags, out, out, Map.of()), (signal, handler) -> {});
            }
        });
    }

    @Override
    public int waitFor() throws InterruptedException {
        thread.join();
        return exitCode;
    }

    @Override
    public int exitValue() {
        if (thread.isAlive()) throw new IllegalThreadStateException("the agent is running");
        return exitCode;
    }

    /** Stops the agent without leaving. */
    @Override
    public void destroy() {
        thread.interrupt();
    }

    @Override
    public OutputStream getOutputStream() {
        return OutputStream.nullOutputStream();
    }

    @Override
    public InputStream getInputStream() {
        return InputStream.nullInputStream();
    }

    @Override
    public InputStream getErrorStream() {
        return InputStream.nullInputStream();
    }
}
