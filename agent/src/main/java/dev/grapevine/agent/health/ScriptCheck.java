package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import dev.grapevine.internal.GoDuration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;

/** One run of a script check: exit code 0 passes, 1 warns. A timeout or an interrupt kills all its processes. */
final class ScriptCheck {
    private final CheckSpec spec;
    private final byte[] tail; // a ring buffer; guarded by this
    private long totalBytes; // guarded by this

    ScriptCheck(CheckSpec spec) {
        this.spec = spec;
        tail = new byte[spec.maxOutputChars()];
    }

    CheckResult run() throws IOException, InterruptedException {
        ProcessGroup processes = new ProcessGroup(spec.command());
        Thread reader;
        OptionalInt code = OptionalInt.empty();
        try {
            // A platform thread: reading a pipe would pin the carrier of a virtual one.
            reader = Thread.ofPlatform().daemon().name("script-output").start(() -> capture(processes.output()));
            code = processes.awaitExit(spec.timeoutDuration());
        } finally {
            if (code.isEmpty()) processes.kill();
        }
        reader.join(1_000);
        String output = output();
        if (code.isEmpty())
            return new CheckResult(
                    Health.CRITICAL,
                    "Timed out (" + GoDuration.format(spec.timeoutDuration().toNanos()) + ") running check"
                            + (output.isEmpty() ? "" : "\n\n" + output));
        Health health = switch (code.getAsInt()) {
            case 0 -> Health.PASSING;
            case 1 -> Health.WARNING;
            default -> Health.CRITICAL;
        };
        return new CheckResult(health, output);
    }

    private void capture(InputStream in) {
        byte[] chunk = new byte[8192];
        try (in) {
            for (int count; (count = in.read(chunk)) >= 0; )
                synchronized (this) {
                    for (int i = 0; i < count; i++) tail[(int) (totalBytes++ % tail.length)] = chunk[i];
                }
        } catch (IOException closed) {
            // what was read so far is the output
        }
    }

    /** Returns the end of the output, in Consul's format. */
    private synchronized String output() {
        byte[] kept = new byte[(int) Math.min(totalBytes, tail.length)];
        for (int i = 0; i < kept.length; i++) kept[i] = tail[(int) ((totalBytes - kept.length + i) % tail.length)];
        return (totalBytes > kept.length ? "Captured " + kept.length + " of " + totalBytes + " bytes\n...\n" : "")
                + new String(kept, StandardCharsets.UTF_8);
    }
}
