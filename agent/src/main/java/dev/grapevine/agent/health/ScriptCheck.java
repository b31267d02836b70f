package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** One run of a script check: exit code 0 passes, 1 warns. */
final class ScriptCheck {
    private ScriptCheck() {}

    static CheckResult run(CheckSpec spec) throws IOException, InterruptedException {
        Process process = ZombieReaper.start(new ProcessBuilder(spec.command())
                .redirectErrorStream(true)
                .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null"))));
        try {
            CompletableFuture<byte[]> output = new CompletableFuture<>();
            // A platform thread: reading a pipe would pin the carrier of a virtual one.
            Thread.ofPlatform().daemon().name("script-output").start(() -> {
                try (InputStream in = process.getInputStream()) {
                    output.complete(in.readNBytes(spec.maxOutputChars() + 1));
                    in.transferTo(OutputStream.nullOutputStream());
                } catch (IOException closed) {
                    output.complete(new byte[0]);
                }
            });
            if (!process.waitFor(spec.timeoutDuration().toMillis(), TimeUnit.MILLISECONDS))
                throw new SocketTimeoutException();
            // A background child process may keep the output open.
            byte[] head =
                    output.completeOnTimeout(new byte[0], 1, TimeUnit.SECONDS).join();
            String text = new String(head, StandardCharsets.UTF_8).strip();
            int code = process.exitValue();
            if (code == 0) return new CheckResult(Health.PASSING, text);
            return new CheckResult(code == 1 ? Health.WARNING : Health.CRITICAL, "exit " + code + ": " + text);
        } finally {
            List<ProcessHandle> descendants =
                    process.isAlive() ? process.descendants().toList() : List.of();
            process.toHandle().destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
