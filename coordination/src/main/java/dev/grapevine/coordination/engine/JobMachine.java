package dev.grapevine.coordination.engine;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One job on one member. When an attempt is due it takes the job's lock, reads the record, claims the attempt in it, runs it,
 * records the outcome and releases the lock. Other members wait for the lock meanwhile, so one of them learns if the run is lost.
 *
 * <p>A claim goes to the {@link JobStore} and then to all members, and a member loads the record from the store whenever its
 * lease begins. So the holder of the lock knows of every attempt that has started: it was a member then, or has loaded the claim
 * since. A member whose store fails withdraws its claim, and leaves the job to others until it has repaired the store's copy.
 */
public final class JobMachine {

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final Consumer<Failure> ONLY_WHEN_CLOSED = failure -> {};

    /** The application's side of a job. */
    public interface Listener {
        /** Runs the task. A call of {@link #onTaskEnded} or {@link #onTaskSkipped} must follow. */
        void onStart(JobRecord.Attempt attempt, Acquisition lock, byte[] triggerHeaders);

        /** Called if this node's lease ends while the task runs. */
        void onLockLost();

        /** Called on the member that finds a run whose end was never recorded. */
        void onRunLost(JobRecord.Attempt attempt);

        /** Called when the occurrences from this time on are dropped, up to the record's cursor. */
        void onMisfire(long firstMillis);
    }

    private enum Phase {
        IDLE,
        LOADING,
        LOCKING,
        READING,
        CLAIMING,
        RUNNING,
        RECORDING
    }

    final String name;
    final JobPolicy policy;
    final JobStandby standby;
    private final Group group;
    private final LockClient locks;
    private final Registers registers;
    private final JobTable table;
    private final Listener listener;
    private final long addedNanos;
    private final Runnable wake = this::check;
    private Phase phase = Phase.IDLE;
    private @Nullable Acquisition lock;
    private Register version; // that the next write follows
    private JobRecord unclaimed = JobRecord.NONE;
    private long readNanos;
    private long notBeforeNanos;
    private long loadedSession;
    private long loadNanos; // the earliest time for the next try
    private boolean needsRepair;
    private String storeError = "";
    private int pendingWrites;
    private boolean hasAnnouncedSchedule;
    private boolean isStopped;

    JobMachine(String name, JobPolicy policy, Listener listener, JobTable table) {
        this.name = name;
        this.policy = policy;
        this.listener = listener;
        this.table = table;
        group = table.group;
        locks = table.locks;
        registers = table.registers;
        addedNanos = group.nowNanos;
        standby = new JobStandby(name, table);
        version = Register.absent(Keys.JOB_RECORD + name);
    }

    /** Asks for the lock if there is work. Called every second, since the wall clock may jump and others change the record. */
    void check() {
        if (phase != Phase.IDLE || isStopped || table.isSuspended || !table.store.isReady() || !group.hasLease())
            return;
        // What the store lacked may only have been on its way there.
        needsRepair = !storeError.isEmpty() || needsRepair && table.isStoreBehind(name);
        if (needsRepair || !isLoaded()) {
            if (group.nowNanos >= loadNanos) load();
            return;
        }
        long waitNanos = Math.max(
                notBeforeNanos - group.nowNanos,
                Math.min(millisUntilWork(), GroupClock.MAX_SKEW_MILLIS) * NANOS_PER_MILLI);
        if (waitNanos <= 0) waitNanos = standby.waitNanos();
        if (waitNanos > 0) {
            group.after(waitNanos, wake);
            return;
        }
        Invariant.check(
                lock == null || lock.state == Acquisition.State.RELEASED,
                "a job asks for its lock only after it has released it");
        phase = Phase.LOCKING;
        lock = locks.request(Keys.JOB_LOCK + name, Acquisition.Mode.WAIT, Long.MAX_VALUE, new Acquisition.Listener() {
            @Override
            public void onGranted(Acquisition granted) {
                read();
            }

            @Override
            public void onFailure(Failure failure) {
                phase = Phase.IDLE;
            }

            @Override
            public void onLost() {
                if (phase == Phase.RUNNING) listener.onLockLost();
            }
        });
    }

    private boolean isLoaded() {
        return loadedSession == group.view.session();
    }

    private void load() {
        phase = Phase.LOADING;
        long session = group.view.session();
        Runnable onDone = () -> {
            phase = Phase.IDLE;
            loadedSession = session;
            needsRepair = false;
            storeError = "";
            check();
        };
        Consumer<Failure> onFailure = failure -> {
            phase = Phase.IDLE;
            onStoreFailed(failure);
        };
        table.load(name, needsRepair ? () -> table.repair(name, onDone, onFailure) : onDone, onFailure);
    }

    /** Called if the store may lack the latest version. */
    void repairStore() {
        needsRepair = true;
        check();
    }

    private void onStoreFailed(Failure failure) {
        storeError = failure.message();
        loadNanos = group.nowNanos + StoreRetries.DELAY_NANOS;
    }

    /** Returns why the store keeps this member from running the job; empty if it does not. */
    public String storeError() {
        return group.hasLease() ? storeError : "";
    }

    /** Judges by this node's copy and clock. */
    private long millisUntilWork() {
        JobRecord record = table.record(name);
        JobControl control = table.control(name);
        hasAnnouncedSchedule |= record.schedule().equals(policy.schedule());
        if (!hasAnnouncedSchedule
                || !table.clock.hasBeenRead() && standby.isFirst()
                || JobPolicy.isOutdated(record, control, group.epochMillis)) return 0;
        long now = table.clock.estimate();
        return Math.max(0, policy.due(record, control, now) - now);
    }

    private void read() {
        Invariant.check(
                phase == Phase.LOCKING && lock().state == Acquisition.State.HELD,
                "a job's record is read under its lock");
        if (!isLoaded() || millisUntilWork() > 0) {
            release();
            return;
        }
        phase = Phase.READING;
        registers.read(JobTable.keysOf(name), Long.MAX_VALUE, this::plan, ONLY_WHEN_CLOSED);
    }

    private boolean mayStart() {
        return !isStopped && !table.isSuspended && lock().state == Acquisition.State.HELD;
    }

    private Acquisition lock() {
        return Objects.requireNonNull(lock);
    }

    private void plan(List<Long> clocks) {
        if (!mayStart()) {
            release();
            return;
        }
        Invariant.check(phase == Phase.READING, "an attempt is planned once for each read");
        readNanos = group.nowNanos;
        version = table.latest(Keys.JOB_RECORD + name);
        JobRecord stored = JobRecord.of(version);
        long now = table.clock.onRead(clocks, stored.cursor());
        JobControl control = table.control(name);
        unclaimed = catchUp(stored, control, now);
        JobRecord claimed = policy.start(unclaimed, control, now, group.self, lock().token);
        if (claimed.isRunning()) {
            claim(claimed, control);
            return;
        }
        // This node's clock may be ahead of the others.
        if (stored.equals(unclaimed)) {
            notBeforeNanos = group.nowNanos
                    + Math.clamp(
                                    Math.min(Math.abs(group.epochMillis - now), policy.due(stored, control, now) - now),
                                    1,
                                    GroupClock.MAX_SKEW_MILLIS)
                            * NANOS_PER_MILLI;
            release();
        } else finish(unclaimed);
    }

    private JobRecord catchUp(JobRecord stored, JobControl control, long now) {
        JobRecord record = policy.adopt(stored, control, now, ageMillis());
        hasAnnouncedSchedule = true;
        if (record.isRunning()) {
            record = policy.end(record, JobRecord.Outcome.LOST, "", now);
            CoverageProbe.JOB_RUN_LOST.hit();
            listener.onRunLost(record.attempts().getFirst());
        }
        if (control.isPaused()) return record;
        JobRecord onTime = policy.dropMisfires(record, now);
        if (onTime.next() != record.next()) CoverageProbe.JOB_MISFIRED.hit();
        if (onTime.next() != record.next()) listener.onMisfire(record.next());
        return onTime;
    }

    long ageMillis() {
        return (group.nowNanos - addedNanos) / NANOS_PER_MILLI;
    }

    private void claim(JobRecord claimed, JobControl control) {
        Invariant.check(isLoaded(), "a member claims an attempt only if it has loaded the record during its lease");
        phase = Phase.CLAIMING;
        Register previous = version;
        version = nextVersion(claimed);
        Runnable onReplicated = () -> run(claimed.attempts().getFirst(), control);
        Runnable onStored = () -> {
            if (mayStart()) registers.write(version, Long.MAX_VALUE, onReplicated, ONLY_WHEN_CLOSED);
            else finish(unclaimed);
        };
        table.store.write(previous, version, onStored, failure -> {
            onStoreFailed(failure);
            finish(unclaimed); // a later version, which wins also if the claim has taken effect
        });
    }

    private void run(JobRecord.Attempt attempt, JobControl control) {
        Invariant.check(phase == Phase.CLAIMING, "a task starts only after the store and all members have its claim");
        phase = Phase.RUNNING;
        if (mayStart()) listener.onStart(attempt, lock(), control.headersFor(attempt));
        else onTaskSkipped();
    }

    /** Withdraws the claim of an attempt that has not begun. */
    public void onTaskSkipped() {
        finish(unclaimed);
    }

    /** Records the outcome. That is harmless after the lock was lost: whatever a successor has written wins. */
    public void onTaskEnded(JobRecord.Outcome outcome, String error) {
        JobRecord claimed = JobRecord.of(version);
        finish(policy.end(
                claimed,
                outcome,
                error,
                claimed.attempts().getFirst().started() + (group.nowNanos - readNanos) / NANOS_PER_MILLI));
    }

    /** The members do not wait for the store here, so any of them can repair it. */
    private void finish(JobRecord record) {
        Invariant.check(
                phase == Phase.READING || phase == Phase.CLAIMING || phase == Phase.RUNNING, "an attempt ends once");
        phase = Phase.RECORDING;
        Register previous = version;
        version = nextVersion(record);
        if (lock().state == Acquisition.State.LOST) CoverageProbe.JOB_RECORDED_AFTER_LOSS.hit();
        boolean writesToStore = lock().state == Acquisition.State.HELD && storeError.isEmpty();
        pendingWrites = writesToStore ? 2 : 1;
        if (writesToStore)
            table.store.write(previous, version, this::onWriteEnded, failure -> {
                onStoreFailed(failure);
                onWriteEnded();
            });
        registers.write(version, Long.MAX_VALUE, this::onWriteEnded, ONLY_WHEN_CLOSED);
    }

    private void onWriteEnded() {
        if (--pendingWrites == 0) release();
    }

    private Register nextVersion(JobRecord record) {
        Invariant.check(
                lock().state != Acquisition.State.WAITING,
                "a job's record is written only by a member that was granted its lock");
        return version.next(lock(), group.self, Register.encode(record), record.retentionNanos());
    }

    /** Stops waiting for the lock. A read in progress goes on, since its answer would be taken for that of a later one. */
    void withdraw() {
        if (phase == Phase.LOCKING) release();
    }

    private void release() {
        locks.release(lock());
        phase = Phase.IDLE;
        check();
    }

    /** Starts no more attempts. */
    public void stop() {
        isStopped = true;
        table.remove(this);
        group.timers.cancel(wake);
        if (phase == Phase.LOCKING || phase == Phase.READING) release();
    }

    /** Returns whether the task runs. */
    public boolean isRunning() {
        return phase == Phase.RUNNING;
    }

    /** Returns whether no attempt is under way. */
    public boolean isIdle() {
        return phase == Phase.IDLE || phase == Phase.LOADING;
    }
}
