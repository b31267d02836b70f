package dev.grapevine.inspect.redis;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.time.Duration;

/** A socket whose reads fail after a deadline. A socket's own timeout starts again with every byte that arrives. */
final class DeadlineSocket extends Socket {
    private final long startNanos = System.nanoTime();
    private final Duration limit;

    DeadlineSocket(Duration limit) {
        this.limit = limit;
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return new FilterInputStream(super.getInputStream()) {
            @Override
            public int read() throws IOException {
                checkDeadline();
                return in.read();
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                checkDeadline();
                return in.read(buffer, offset, length);
            }
        };
    }

    /** It is no {@code SocketTimeoutException}, which would blame the server: only this host's link may be slow. */
    private void checkDeadline() throws IOException {
        if (System.nanoTime() - startNanos > limit.toNanos())
            throw new IOException("no complete response within " + limit.toSeconds() + " s");
    }
}
