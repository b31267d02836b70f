package dev.grapevine.internal;

import dev.grapevine.internal.DeadlineHeap.Alarm;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The timers of a machine. Each timer is a value and its own key: setting it again reschedules it. Timers fire in
 * deadline order, and for equal deadlines in the order in which they were set.
 *
 * @param <T> a record with value equality
 */
public final class Timers<T> {
    private final Map<T, Alarm<T>> alarms = new HashMap<>(); // only looked up, never iterated
    private final DeadlineHeap<T> heap = new DeadlineHeap<>();

    /** Sets {@code timer}, or moves it if it is set already. */
    public void set(T timer, long deadlineNanos) {
        Alarm<T> alarm = alarms.get(timer);
        if (alarm == null) {
            alarm = new Alarm<>(timer);
            alarms.put(timer, alarm);
        }
        heap.reschedule(alarm, deadlineNanos);
    }

    /** Removes {@code timer}; returns whether it was set. */
    public boolean cancel(T timer) {
        Alarm<T> alarm = alarms.remove(timer);
        if (alarm == null) return false;
        heap.remove(alarm);
        return true;
    }

    /** Returns whether {@code timer} is set. */
    public boolean isSet(T timer) {
        return alarms.containsKey(timer);
    }

    /** Returns the deadline of {@code timer}; {@link Long#MAX_VALUE} if it is not set. */
    public long deadlineNanos(T timer) {
        Alarm<T> alarm = alarms.get(timer);
        return alarm == null ? Long.MAX_VALUE : alarm.atNanos();
    }

    /** Removes and returns the first timer that is due at {@code nowNanos}; null if there is none. */
    public @Nullable T pollDue(long nowNanos) {
        T due = heap.peekDue(nowNanos);
        if (due != null) cancel(due);
        return due;
    }

    /** Returns the earliest deadline; {@link Long#MAX_VALUE} if no timer is set. */
    public long nextDeadlineNanos() {
        return heap.nextDeadlineNanos();
    }

    /** Returns the number of timers that are set. */
    public int size() {
        return alarms.size();
    }
}
