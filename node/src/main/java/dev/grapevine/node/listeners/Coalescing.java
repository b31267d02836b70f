package dev.grapevine.node.listeners;

import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.state.StateEvent.Changed;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How events are merged for a listener that has fallen behind, so that its queue holds one event per key.
 *
 * @param key returns what an event is about
 * @param isLossless whether a listener misses nothing by a merge, so that it need not have fallen far behind
 */
public record Coalescing<E extends Event>(
        Class<E> type, Function<E, Object> key, Merger<E> merger, boolean isLossless) {
    public Coalescing(Class<E> type, Function<E, Object> key, Merger<E> merger) {
        this(type, key, merger, false);
    }

    /** Merges two events with the same key. */
    public interface Merger<E> {
        /** Returns null if they cancel out. */
        @Nullable
        E merge(E older, E newer);
    }

    /** A key that came and went is forgotten, or short-lived keys would fill the queue. */
    public static final Coalescing<Changed> STATE = new Coalescing<>(
            Changed.class,
            Changed::key,
            (older, newer) -> older.before().hasValue() || newer.after().hasValue()
                    ? new Changed(newer.key(), older.before(), newer.after())
                    : null);

    /** Likewise for a member that came and went. */
    public static final Coalescing<MemberChanged> MEMBERS = new Coalescing<>(
            MemberChanged.class,
            change -> change.member().name(),
            (older, newer) -> older.before() != null || newer.kind() != Kind.REAPED
                    ? new MemberChanged(newer.kind(), newer.member(), older.before(), newer.evidence())
                    : null);

    /** Keeps the newest event of each key, for listeners that read the current state instead of applying events. */
    public static <E extends Event> Coalescing<E> newest(Class<E> type, Function<E, Object> key) {
        return new Coalescing<>(type, key, (older, newer) -> newer);
    }

    /** For events that only say what to read again. */
    public static <E extends Event> Coalescing<E> distinct(Class<E> type) {
        return new Coalescing<>(type, event -> event, (older, newer) -> newer, true);
    }

    Object keyOf(Event event) {
        return key.apply(type.cast(event));
    }

    @Nullable
    Event merge(Event older, Event newer) {
        return merger.merge(type.cast(older), type.cast(newer));
    }
}
