package dev.grapevine.coordination.engine;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Repeats the calls of a {@link JobStore} that an application waits for, until they succeed or their time is up. */
final class StoreRetries {
    static final long DELAY_NANOS = 1_000_000_000;

    private final Group group;
    private final Set<Attempts> open = new LinkedHashSet<>();

    StoreRetries(Group group) {
        this.group = group;
    }

    /** @param call starts an attempt, given its two callbacks */
    void start(
            BiConsumer<Runnable, Consumer<Failure>> call,
            long timeoutNanos,
            Runnable onDone,
            Consumer<Failure> onFailure) {
        Attempts attempts = new Attempts(call, onDone, onFailure);
        open.add(attempts);
        group.after(timeoutNanos, attempts.onTimeout);
        attempts.next();
    }

    void close() {
        for (Attempts attempts : List.copyOf(open)) attempts.fail(Failure.CLOSED);
    }

    private final class Attempts {
        final BiConsumer<Runnable, Consumer<Failure>> call;
        final Runnable onDone;
        final Consumer<Failure> onFailure;
        Failure last = new Failure(null, "the arbiter has not answered in time", List.of());
        final Runnable onTimeout = () -> fail(last);

        Attempts(BiConsumer<Runnable, Consumer<Failure>> call, Runnable onDone, Consumer<Failure> onFailure) {
            this.call = call;
            this.onDone = onDone;
            this.onFailure = onFailure;
        }

        void next() {
            if (!open.contains(this)) return;
            call.accept(this::succeed, failure -> {
                last = failure;
                group.after(DELAY_NANOS, this::next);
            });
        }

        void succeed() {
            if (end()) onDone.run();
        }

        void fail(Failure failure) {
            if (end()) onFailure.accept(failure);
        }

        boolean end() {
            group.timers.cancel(onTimeout);
            return open.remove(this);
        }
    }
}
