package dev.grapevine.coordination;

import dev.grapevine.coordination.engine.ArbiterJobStore;
import dev.grapevine.coordination.engine.ArbiterJobStore.Result;
import dev.grapevine.runtime.ArbiterRecords;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Performs the calls of the arbiter that a group's jobs ask for, and gives the machine their results. */
final class JobRecordCalls implements ArbiterJobStore.Calls {
    private final GroupRunner runner;
    private final ArbiterRecords records;
    private final String folder;

    JobRecordCalls(GroupRunner runner, String group, ArbiterRecords records) {
        this.runner = runner;
        this.records = records;
        // A slash in the group's name would let its keys meet those of another group.
        folder = "grapevine/jobs/" + group.replace("%", "%25").replace("/", "%2F");
    }

    @Override
    public void read(String key, Consumer<Result> onResult) {
        call(() -> records.read(folder, key), text -> new Result.Value(text.orElse(null)), onResult);
    }

    @Override
    public void compareAndSet(String key, @Nullable String expected, String value, Consumer<Result> onResult) {
        call(
                () -> records.compareAndSet(folder, key, expected, value),
                isWritten -> isWritten ? new Result.Value(value) : new Result.Refused(),
                onResult);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // each outcome is handled
    private <T> void call(
            Supplier<CompletableFuture<T>> call, Function<T, Result> toResult, Consumer<Result> onResult) {
        runner.later(() -> call.get()
                .whenCompleteAsync(
                        (value, error) -> runner.run(
                                machine -> onResult.accept(error == null ? toResult.apply(value) : failed(error))),
                        runner.driver.executor()));
    }

    private static Result failed(Throwable error) {
        return new Result.Failed(String.valueOf(error.getMessage()), error instanceof TimeoutException);
    }
}
