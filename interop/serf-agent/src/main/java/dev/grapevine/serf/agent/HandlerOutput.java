package dev.grapevine.serf.agent;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/** Reads what an event handler prints, and keeps the end of it. Thread-safe. */
final class HandlerOutput {
    private static final int MAX_BYTES = 8 << 10; // as in Serf

    /** A daemon that the handler has started keeps the pipe open. Serf then waits for ever. */
    private static final Duration END_TIMEOUT = Duration.ofSeconds(2);

    /** The last bytes of the output, and the length of all of it. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Tail(byte[] bytes, long totalBytes) {}

    private volatile Tail tail = new Tail(new byte[0], 0);
    private final Thread reader;

    private HandlerOutput(InputStream pipe) {
        reader = Thread.ofPlatform().daemon().name("handler-output").unstarted(() -> read(pipe));
    }

    /** Reads the output of a pipeline. If that gets no thread, kills the pipeline, which nobody would ever wait for. */
    static HandlerOutput read(List<Process> pipeline) throws IOException {
        try {
            HandlerOutput output = new HandlerOutput(pipeline.getLast().getInputStream());
            output.reader.start();
            return output;
        } catch (OutOfMemoryError e) { // the process's limit of threads
            pipeline.forEach(Process::destroyForcibly);
            throw new IOException(e.getMessage(), e);
        }
    }

    private void read(InputStream pipe) {
        byte[] chunk = new byte[MAX_BYTES];
        try (pipe) {
            for (int length; (length = pipe.read(chunk)) >= 0; ) {
                Tail before = tail;
                int end = before.bytes.length;
                int kept = Math.min(end, MAX_BYTES - length);
                byte[] bytes = Arrays.copyOfRange(before.bytes, end - kept, end + length);
                System.arraycopy(chunk, 0, bytes, kept, length);
                tail = new Tail(bytes, before.totalBytes + length);
            }
        } catch (IOException e) {
            // The output ends here.
        }
    }

    /** Returns the output of a handler that has exited. */
    Tail await() throws InterruptedException {
        reader.join(END_TIMEOUT);
        return tail;
    }
}
