package dev.grapevine.coordination.engine;

import dev.grapevine.wire.MalformedPacketException;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each register of a job in one record of the arbiter. A write is done when the record has its version or a later one. It
 * is a compare-and-set against an earlier version, so however late it takes effect, it never replaces a later one.
 */
public final class ArbiterJobStore implements JobStore {
    /** Few, so that a store with many jobs has room for the calls on which leases depend. */
    private static final int MAX_OPERATIONS = 2;

    /** To forget a version costs one more read. */
    private static final int MAX_SEEN = 1 << 14;

    /** The calls of the arbiter. The result of each must follow in a later input. */
    public interface Calls {
        void read(String key, Consumer<Result> onResult);

        void compareAndSet(String key, @Nullable String expected, String value, Consumer<Result> onResult);
    }

    /** How a call has ended. */
    public sealed interface Result {
        /** What was read or written; null for no record. */
        record Value(@Nullable String text) implements Result {}

        /** The record did not have the expected value. */
        record Refused() implements Result {}

        /** The outcome is unknown. */
        record Failed(String message, boolean isTimeout) implements Result {}
    }

    private final Calls calls;
    private final SequencedMap<String, Register> seen = new LinkedHashMap<>();
    private final ArrayDeque<Operation> waiting = new ArrayDeque<>();
    private int running;

    public ArbiterJobStore(Calls calls) {
        this.calls = calls;
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public boolean isReplicated() {
        return false;
    }

    @Override
    public Register get(String key) {
        return seen.getOrDefault(key, Register.absent(key));
    }

    @Override
    public Set<String> keys(String prefix) {
        return Set.of();
    }

    @Override
    public void read(String key, Runnable onDone, Consumer<Failure> onFailure) {
        write(Register.absent(key), Register.absent(key), onDone, onFailure);
    }

    @Override
    public void write(Register previous, Register next, Runnable onDone, Consumer<Failure> onFailure) {
        waiting.add(new Operation(previous, next, onDone, onFailure));
        startWaiting();
    }

    private void startWaiting() {
        while (running < MAX_OPERATIONS && !waiting.isEmpty()) {
            running++;
            waiting.remove().start();
        }
    }

    /** Those that wait hold the locks of their jobs, which members that reach the store could use. */
    private void failWaiting(Failure failure) {
        List<Operation> failed = List.copyOf(waiting);
        waiting.clear();
        for (Operation operation : failed) operation.onFailure.accept(failure);
    }

    private static Failure failure(String message) {
        return new Failure(null, message, List.of());
    }

    /** Lets the store have a version or a later one. For an absent version, that is a read. */
    private final class Operation {
        final Register previous;
        final Register next;
        final Runnable onDone;
        final Consumer<Failure> onFailure;

        Operation(Register previous, Register next, Runnable onDone, Consumer<Failure> onFailure) {
            this.previous = previous;
            this.next = next;
            this.onDone = onDone;
            this.onFailure = onFailure;
        }

        void start() {
            if (next.isNewerThan(previous)) replace(previous.exists() ? RegisterText.encode(previous) : null);
            else read(text -> succeed());
        }

        void replace(@Nullable String expected) {
            calls.compareAndSet(next.key(), expected, RegisterText.encode(next), result -> {
                switch (result) {
                    case Result.Value written -> {
                        remember(next);
                        succeed();
                    }
                    case Result.Refused refused ->
                        read(text -> {
                            if (isStored()) succeed();
                            else if (!Objects.equals(text, expected)) replace(text);
                            else fail("the arbiter refused a write although its record is unchanged");
                        });
                    case Result.Failed failed -> {
                        if (failed.isTimeout()) failWaiting(failure(failed.message()));
                        read(text -> {
                            if (isStored()) succeed(); // only the reply was lost
                            else fail(failed.message());
                        });
                    }
                }
            });
        }

        void read(Consumer<@Nullable String> onValue) {
            calls.read(next.key(), result -> {
                switch (result) {
                    case Result.Value(String text) -> onValue(text, onValue);
                    case Result.Refused refused -> throw new IllegalStateException("only a write can be refused");
                    case Result.Failed failed -> {
                        if (failed.isTimeout()) failWaiting(failure(failed.message()));
                        fail(failed.message());
                    }
                }
            });
        }

        void onValue(@Nullable String text, Consumer<@Nullable String> onValid) {
            try {
                remember(text == null ? Register.absent(next.key()) : RegisterText.decode(next.key(), text));
            } catch (MalformedPacketException e) {
                fail("the arbiter has a record that this release cannot read");
                return;
            }
            onValid.accept(text);
        }

        void remember(Register version) {
            seen.putLast(version.key(), version);
            if (seen.size() > MAX_SEEN) seen.pollFirstEntry();
        }

        boolean isStored() {
            return !next.isNewerThan(get(next.key()));
        }

        void succeed() {
            running--;
            onDone.run();
            startWaiting();
        }

        void fail(String message) {
            running--;
            onFailure.accept(failure(message));
            startWaiting();
        }
    }
}
