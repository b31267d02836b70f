package dev.grapevine.node.codec;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.DecodingException;
import dev.grapevine.NodeHealth;
import dev.grapevine.Subscription;
import dev.grapevine.membership.Member;
import dev.grapevine.node.health.RecentFaults;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Origin;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports the values that a node's codecs reject: to listeners, in a metric and in the log. Thread-safe. */
public final class DecodingFailures {
    private record Failed(DecodingException failure) implements ListenerRegistry.InternalEvent {}

    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;

    public final RecentFaults recent = new RecentFaults();

    private final String node;
    private final Driver driver;
    private final ListenerRegistry listeners;
    private final Supplier<List<Member>> members;
    private final AtomicLong count = new AtomicLong();
    private final AtomicLong nextLogNanos = new AtomicLong(Long.MIN_VALUE);

    public DecodingFailures(String node, Driver driver, ListenerRegistry listeners, Supplier<List<Member>> members) {
        this.node = node;
        this.driver = driver;
        this.listeners = listeners;
        this.members = members;
    }

    public Subscription listen(Consumer<? super DecodingException> listener) {
        return listeners.add("decoding failures", Failed.class::isInstance, event -> {
            if (event instanceof Failed(DecodingException failure)) listener.accept(failure);
        });
    }

    void report(DecodingException failure) {
        long total = count.incrementAndGet();
        listeners.publish(new Failed(failure));
        String message = String.valueOf(failure.getMessage()).replaceAll("\\R", " ");
        recent.add(new NodeHealth.Reason(
                NodeHealth.Kind.DECODING_FAILED, List.of(), message + ": compare the versions of writer and reader"));
        long now = driver.nowNanos();
        long due = nextLogNanos.get();
        if (now >= due && nextLogNanos.compareAndSet(due, now + LOG_INTERVAL_NANOS))
            LOG.warn("{}: {}; decoding failures so far: {}", node, message, total);
    }

    public long count() {
        return count.get();
    }

    /** Returns the name of the member that wrote the visible value of a shared entry; null if it is unknown. */
    public @Nullable String writerOf(@Nullable Entry entry) {
        return entry == null || !entry.hasValue() ? null : nameOf(entry.latest().origin());
    }

    /** Returns the name of the member behind the origin of a shared entry; null if it has restarted or been reaped. */
    public @Nullable String nameOf(Origin origin) {
        for (Member member : members.get())
            if (new Origin(member.name(), member.generation(), true).equals(origin)) return member.name();
        return null;
    }
}
