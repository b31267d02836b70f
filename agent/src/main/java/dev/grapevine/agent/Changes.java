package dev.grapevine.agent;

import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * An index for each thing that clients watch, which grows when it changes. So a service that flaps wakes only those who
 * ask for it. The first index is the time in milliseconds, to be above all that were given before a restart.
 *
 * <p>Names share a limited number of places, since clients can ask for any name. Two names rarely meet in one place;
 * then a change of one also answers who waits for the other.
 */
final class Changes {
    private static final int PLACES = 1 << 16;

    private static final class Thing {
        final ReentrantLock lock = new ReentrantLock();
        final Condition changed = lock.newCondition();
        long index; // guarded by lock

        Thing(long index) {
            this.index = index;
        }
    }

    private final AtomicLong last = new AtomicLong(System.currentTimeMillis());
    private final long first = last.get();
    private final AtomicReferenceArray<@Nullable Thing> things = new AtomicReferenceArray<>(PLACES);

    private Thing thing(String name) {
        int hash = name.hashCode() * 0x9E3779B9;
        int place = hash >>> 16;
        Thing known = things.get(place);
        if (known != null) return known;
        things.compareAndSet(place, null, new Thing(first));
        return Objects.requireNonNull(things.get(place));
    }

    void changed(String name) {
        Thing thing = thing(name);
        thing.lock.lock();
        try {
            thing.index = last.incrementAndGet();
            thing.changed.signalAll();
        } finally {
            thing.lock.unlock();
        }
    }

    /** The present index of a thing, {@code > 0}. Read it before the thing itself, so that no change is missed. */
    long index(String name) {
        Thing thing = thing(name);
        thing.lock.lock();
        try {
            return thing.index;
        } finally {
            thing.lock.unlock();
        }
    }

    /** Waits until the index differs from {@code known}, or the time is over. */
    void await(String name, long known, Duration time) throws InterruptedException {
        Thing thing = thing(name);
        long left = time.toNanos();
        thing.lock.lockInterruptibly();
        try {
            while (thing.index == known && left > 0) left = thing.changed.awaitNanos(left);
        } finally {
            thing.lock.unlock();
        }
    }

    /** Waits as a request asks for by {@code index} and {@code wait}; without an index it does not wait. */
    void await(String name, Request request) throws InterruptedException {
        String index = request.query("index");
        if (index == null || index.isEmpty()) return;
        long known;
        try {
            known = Long.parseLong(index);
        } catch (NumberFormatException malformed) {
            throw new HttpException(400, "the index '" + index + "' is no number");
        }
        String wait = request.query("wait");
        Duration time = wait == null || wait.isEmpty() ? Duration.ofMinutes(5) : Durations.parse(wait);
        await(name, known, time.compareTo(Duration.ofMinutes(10)) > 0 ? Duration.ofMinutes(10) : time);
    }
}
