package dev.grapevine.coordination.engine;

import dev.grapevine.core.RejectionReason;
import java.util.List;
import java.util.function.Consumer;

/**
 * One trigger, pause, resumption or cancellation. Under the lock of the {@link JobControl}, it reads from the store and from all members, and
 * then writes to both, the store first: a member that joins meanwhile finds the change in one or the other.
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
record ControlChange(
        JobTable table,
        String job,
        JobControl.Action action,
        byte[] headers,
        long timeoutNanos,
        Runnable onDone,
        Consumer<Failure> onFailure)
        implements Acquisition.Listener {
    @Override
    public void onGranted(Acquisition lock) {
        table.retries.start(
                (done, failed) -> table.load(job, done, failed), timeoutNanos, () -> read(lock), abort(lock));
    }

    @Override
    public void onFailure(Failure failure) {
        onFailure.accept(failure);
    }

    private void read(Acquisition lock) {
        table.registers.read(
                JobTable.keysOf(job),
                timeoutNanos,
                survey -> change(lock, survey.clocks().toList()),
                abort(lock));
    }

    private void change(Acquisition lock, List<Long> clocks) {
        // It may have read the change of a later holder, and would write a version above that.
        if (lock.state != Acquisition.State.HELD) {
            abort(lock).accept(Failure.unanswered(List.of()));
            return;
        }
        JobRecord record = table.record(job);
        long now = table.clock.onRead(clocks, record.cursor());
        if (!record.exists() && !table.has(job)) {
            String message =
                    "there is no such job; the group has " + table.records().keySet();
            abort(lock).accept(Failure.rejected(RejectionReason.INVALID, message));
            return;
        }
        if (action == JobControl.Action.CANCEL && !record.isRunning()) {
            abort(lock).accept(Failure.rejected(RejectionReason.CONFLICT, "no run is under way"));
            return;
        }
        Register previous = table.latest(Keys.CONTROL + job);
        JobControl control = JobControl.of(previous).after(action, headers, record, now);
        Register next = previous.next(lock, table.group.self, Register.encode(control), control.retentionNanos());
        table.retries.start(
                (done, failed) -> table.store.write(previous, next, done, failed),
                timeoutNanos,
                () -> table.registers.write(next, timeoutNanos, () -> commit(lock), abort(lock)),
                abort(lock));
    }

    private void commit(Acquisition lock) {
        if (lock.state != Acquisition.State.HELD) abort(lock).accept(Failure.unanswered(List.of()));
        else {
            table.locks.release(lock);
            onDone.run();
            table.check(job);
        }
    }

    private Consumer<Failure> abort(Acquisition lock) {
        return onFailure.andThen(failure -> table.locks.release(lock));
    }
}
