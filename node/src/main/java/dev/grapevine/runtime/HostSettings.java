package dev.grapevine.runtime;

import dev.grapevine.core.Event;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Resource limits for one machine on an event loop. The defaults suit clusters of up to 10,000 members, where a full
 * sync is about 1 MiB and a join emits 10,000 events at once. Mutable: use one instance per machine.
 */
public final class HostSettings {
    final String name;
    int maxInboundStreams = 64;
    int maxOutboundStreams = 64;
    int maxBufferedBytes = 8 << 20;
    long streamIdleNanos = 30_000_000_000L;
    int maxWaitingCommands = 16_384;
    int maxWaitingEvents = 16_384;
    DatagramFilter filter = DatagramFilter.NONE;
    boolean held;

    @Nullable
    Executor listeners;

    private HostSettings(String name) {
        this.name = name;
    }

    /**
     * Returns the default settings.
     *
     * @param name used in thread names and logs
     */
    public static HostSettings named(String name) {
        return new HostSettings(name);
    }

    /** Returns the machine's name. */
    public String name() {
        return name;
    }

    /** Limits open TCP connections. Excess inbound connections are reset; excess outbound ones fail as overloaded. */
    public HostSettings maxStreams(int inbound, int outbound) {
        if (inbound < 0 || outbound < 0) throw new IllegalArgumentException("negative stream limit");
        maxInboundStreams = inbound;
        maxOutboundStreams = outbound;
        return this;
    }

    /** Limits the send buffer of one connection. A connection whose peer reads too slowly is closed as overloaded. */
    public HostSettings maxBufferedBytes(int bytes) {
        maxBufferedBytes = positive(bytes);
        return this;
    }

    /** Sets the idle timeout of a connection. */
    public HostSettings streamIdle(Duration idle) {
        if (idle.isNegative() || idle.isZero()) throw new IllegalArgumentException("streamIdle must be positive");
        streamIdleNanos = idle.toNanos();
        return this;
    }

    /**
     * Sets the capacities of the command queue and the {@link Event} queue. Excess commands are rejected, and excess
     * events dropped.
     */
    public HostSettings maxWaiting(int commands, int events) {
        maxWaitingCommands = positive(commands);
        maxWaitingEvents = positive(events);
        return this;
    }

    /** Sets the UDP packet filter. */
    public HostSettings filter(DatagramFilter filter) {
        this.filter = filter;
        return this;
    }

    /** Sets the executor for the listener; null for virtual threads. */
    public HostSettings listeners(@Nullable Executor listeners) {
        this.listeners = listeners;
        return this;
    }

    private static int positive(int limit) {
        if (limit <= 0) throw new IllegalArgumentException("a limit must be positive, not " + limit);
        return limit;
    }
}
