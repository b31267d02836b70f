package dev.grapevine.runtime;

import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Resource limits for one machine on an event loop. The defaults suit clusters of up to 10,000 members, where a full
 * sync is about 1 MiB and a join emits 10,000 events at once. Mutable: use one instance per machine.
 */
public final class DriverSettings {
    /** The upper limit of {@link #readBytes}. */
    public static final int MAX_READ_BYTES = 256 << 10;

    final String name;
    int readBytes = 64 << 10;
    int maxInboundStreams = 64;
    int maxOutboundStreams = 64;
    int maxBufferedBytes = 8 << 20;
    long streamIdleNanos = 30_000_000_000L;
    int maxQueuedCommands = 16_384;
    int maxQueuedEvents = 16_384;
    DatagramFilter filter = DatagramFilter.NONE;
    String reportAdvice = "";

    @Nullable
    Executor listeners;

    @Nullable
    StreamTls tls;

    private DriverSettings(String name) {
        this.name = name;
    }

    /**
     * Returns the default settings.
     *
     * @param name used in thread names and logs
     */
    public static DriverSettings named(String name) {
        return new DriverSettings(name);
    }

    RuntimeException closed() {
        return new RejectedException(RejectionReason.CLOSED, name + " is closed");
    }

    /** Returns the machine's name. */
    public String name() {
        return name;
    }

    /** Limits open TCP connections. Excess inbound connections are reset; excess outbound ones fail as overloaded. */
    public DriverSettings maxStreams(int inbound, int outbound) {
        if (inbound < 0 || outbound < 0) throw new IllegalArgumentException("maxStreams must not be negative");
        maxInboundStreams = inbound;
        maxOutboundStreams = outbound;
        return this;
    }

    /** Limits the send buffer of one connection. A connection whose peer reads too slowly is closed as overloaded. */
    public DriverSettings maxBufferedBytes(int bytes) {
        maxBufferedBytes = positive(bytes);
        return this;
    }

    /** Sets the most bytes that one input from a connection has: up to {@link #MAX_READ_BYTES}, by default 64 KiB. */
    public DriverSettings readBytes(int bytes) {
        if (bytes > MAX_READ_BYTES) throw new IllegalArgumentException("readBytes must be at most 256 KiB: " + bytes);
        readBytes = positive(bytes);
        return this;
    }

    /** Sets the idle timeout of a connection. */
    public DriverSettings streamIdle(Duration idle) {
        if (idle.isNegative() || idle.isZero()) throw new IllegalArgumentException("streamIdle must be positive");
        streamIdleNanos = idle.toNanos();
        return this;
    }

    /** Returns the TLS of all streams; null for none. */
    public @Nullable StreamTls tls() {
        return tls;
    }

    /** Sets the TLS of all streams; null for none. */
    public DriverSettings tls(@Nullable StreamTls tls) {
        this.tls = tls;
        return this;
    }

    /** Sets the UDP packet filter. */
    public DriverSettings filter(DatagramFilter filter) {
        this.filter = filter;
        return this;
    }

    /** Sets the executor for the listener; null for worker threads. */
    public DriverSettings listeners(@Nullable Executor listeners) {
        this.listeners = listeners;
        return this;
    }

    /** Sets what else a report of a violated invariant should contain, for the end of the message in the log. */
    public DriverSettings reportAdvice(String advice) {
        reportAdvice = " " + advice;
        return this;
    }

    private static int positive(int limit) {
        if (limit <= 0) throw new IllegalArgumentException("limit must be positive: " + limit);
        return limit;
    }
}
