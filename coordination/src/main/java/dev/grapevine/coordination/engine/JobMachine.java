package dev.grapevine.coordination.engine;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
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
 *
 * <p>The read also shows whether another member is {@linkplain JobFitness fitter} for the attempt, which is then left to that one.
 */
public final class JobMachine {

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long YIELD_NANOS = 1_000_000_000;

    /** A fitter member asks for the lock within {@link GroupClock#MAX_SKEW_MILLIS}, or after the waves of a large group. */
    private static final long MAX_YIELD_NANOS = 20_000_000_000L;

    private static final Consumer<Failure> ONLY_WHEN_CLOSED = failure -> {};

    /** The application's side of a job. */
    public interface Listener {
        /** Runs the task. A call of {@link #onTaskEnded} or {@link #onTaskSkipped} must follow. */
        void onStart(JobRecord.Attempt attempt, Acquisition lock, byte[] triggerHeaders);

        /** Tells the task to stop. */
        void onCancel();

        /** Called if the job goes on without a task that has not stopped in time. */
        void onAbandoned();

        /** Called on the member that records an outcome, also that of a run which it has found lost. */
        void onOutcome(JobRecord.Attempt attempt, long durationNanos);
    }

    private record Cancelled(JobRecord.Outcome outcome, String reason) {}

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
    private final Runnable timeOut = () -> cancel(JobRecord.Outcome.TIMED_OUT, "");
    private final Runnable abandon = this::abandon;
    private final JobFitness fitness;
    private Phase phase = Phase.IDLE;
    private @Nullable Acquisition lock;
    private Register version; // that the next write follows
    private JobRecord unclaimed = JobRecord.NONE;
    private @Nullable Cancelled cancelled; // the present run
    private long readNanos;
    private long runNanos;
    private long yieldedSequence = -1; // of the record
    private long yieldedNanos; // when this member first left that version to another
    private long notBeforeNanos;
    private long loadedSession;
    private long loadNanos; // the earliest time for the next try
    private boolean isCopyStale;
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
        fitness = new JobFitness(group.self);
        version = Register.absent(Keys.JOB_RECORD + name);
    }

    /** Asks for the lock if there is work. Called every second, since the wall clock may jump and others change the record. */
    void check() {
        isCopyStale |= group.view.lacksTag() && !table.store.isReplicated();
        if (phase == Phase.RUNNING && isClaimCancelled()) cancel(JobRecord.Outcome.CANCELLED, "");
        if (phase != Phase.IDLE || !isActive()) return;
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
                cancel(JobRecord.Outcome.LOST, "it lost its lease");
            }
        });
    }

    /** Returns whether an operator has cancelled the attempt that this member has claimed. */
    private boolean isClaimCancelled() {
        JobRecord claimed = JobRecord.of(version);
        return table.control(name).cancels(claimed.attempts().getFirst().of(), claimed);
    }

    private boolean isActive() {
        return !isStopped && !table.isSuspended && table.store.isReady() && group.hasLease();
    }

    /** Notes that some member reads the record. Returns this member's fitness, or 0 unless it is about to ask for the lock. */
    long onRead() {
        standby.onRead();
        long own = fitness(table.record(name)); // in any case, so that it sees every attempt
        boolean isAble = isActive() && isLoaded() && storeError.isEmpty();
        return isAble && millisUntilWork() <= GroupClock.MAX_SKEW_MILLIS ? own : 0;
    }

    /** Judges as of when the attempt is due, since another member's clock may already show that time. */
    private long fitness(JobRecord record) {
        long startMillis = table.clock.estimate(record) + Math.min(millisUntilWork(), GroupClock.MAX_SKEW_MILLIS);
        boolean isRetryNext = policy.isRetryNext(record, table.control(name), startMillis, ageMillis());
        return fitness.of(record, isRetryNext, group.isReady);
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
            isCopyStale = false;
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

    /** Returns whether this node has stayed out of the group, where no writes reach it, and has not loaded the record since. */
    public boolean isCopyStale() {
        return isCopyStale;
    }

    /** Judges by this node's copy and clock. */
    private long millisUntilWork() {
        JobRecord record = table.record(name);
        JobControl control = table.control(name);
        hasAnnouncedSchedule |= record.schedule().equals(policy.schedule());
        if (!hasAnnouncedSchedule
                || !table.clock.hasBeenRead() && standby.isFirst()
                || JobPolicy.isOutdated(record, control, group.epochMillis)) return 0;
        long now = table.clock.estimate(record);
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

    private void plan(Survey survey) {
        if (!mayStart()) {
            release();
            return;
        }
        Invariant.check(phase == Phase.READING, "an attempt is planned once for each read");
        readNanos = group.nowNanos;
        version = table.latest(Keys.JOB_RECORD + name);
        JobRecord stored = JobRecord.of(version);
        long now = table.clock.onRead(survey.clocks().toList(), stored.cursor());
        JobControl control = table.control(name);
        unclaimed = catchUp(stored, control, now);
        JobRecord claimed = policy.start(unclaimed, control, now, group.self, lock().token);
        if (claimed.isRunning() && !yieldsTo(survey.fitness(), stored)) {
            claim(claimed, control);
            return;
        }
        if (claimed.isRunning()) notBeforeNanos = group.nowNanos + YIELD_NANOS;
        else if (stored.equals(unclaimed)) // this node's clock may be ahead of the others
        notBeforeNanos = group.nowNanos
                + Math.clamp(
                                Math.min(Math.abs(group.epochMillis - now), policy.due(stored, control, now) - now),
                                1,
                                GroupClock.MAX_SKEW_MILLIS)
                        * NANOS_PER_MILLI;
        if (stored.equals(unclaimed)) release();
        else finish(unclaimed);
    }

    private boolean yieldsTo(long fittest, JobRecord stored) {
        if (fittest <= fitness(stored)) return false;
        CoverageProbe.JOB_LEFT_TO_FITTER.hit();
        if (yieldedSequence != version.sequence()) yieldedNanos = group.nowNanos;
        yieldedSequence = version.sequence();
        return group.nowNanos - yieldedNanos < MAX_YIELD_NANOS;
    }

    private JobRecord catchUp(JobRecord stored, JobControl control, long now) {
        JobRecord record = policy.adopt(stored, control, now, ageMillis());
        hasAnnouncedSchedule = true;
        if (record.isRunning()) {
            record = policy.end(record, JobRecord.Outcome.LOST, "", now, control);
            CoverageProbe.JOB_RUN_LOST.hit();
            JobRecord.Attempt lost = record.attempts().getFirst();
            listener.onOutcome(lost, lost.durationMillis() * NANOS_PER_MILLI);
        }
        record = policy.dropCancelledRetry(record, control, now);
        if (stored.next() <= record.cursor() && (control.isPaused() || stored.next() <= control.resumed()))
            record = skip(record, stored.next(), "it was paused", now);
        if (control.isPaused()) return record;
        JobRecord onTime = policy.dropMisfires(record, now);
        if (onTime.next() == record.next()) return onTime;
        CoverageProbe.JOB_MISFIRED.hit();
        return skip(onTime, record.next(), "it was late, and the misfire policy is " + policy.misfire(), now);
    }

    private JobRecord skip(JobRecord record, long first, String cause, long now) {
        JobRecord skipped = policy.skip(record, first, cause, now, group.self, lock().token);
        listener.onOutcome(skipped.attempts().getFirst(), 0);
        return skipped;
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
        cancelled = null;
        runNanos = group.nowNanos;
        if (!mayStart() || isClaimCancelled()) {
            onTaskSkipped(lock().token);
            return;
        }
        if (policy.timeout() != Long.MAX_VALUE) group.after(policy.timeout() * NANOS_PER_MILLI, timeOut);
        listener.onStart(attempt, lock(), control.headersFor(attempt));
    }

    /** Tells a task that runs to stop. It gets this outcome however it ends, and after the grace period if it does not. */
    public void cancel(JobRecord.Outcome outcome, String reason) {
        if (phase != Phase.RUNNING || cancelled != null) return;
        cancelled = new Cancelled(outcome, reason);
        group.after(GroupMachine.CANCELLATION_GRACE_NANOS, abandon);
        listener.onCancel();
    }

    private void abandon() {
        CoverageProbe.JOB_RUN_ABANDONED.hit();
        listener.onAbandoned();
        onTaskEnded(lock().token, JobRecord.Outcome.LOST, "");
    }

    private boolean isRunning(long token) {
        return phase == Phase.RUNNING && lock().token == token;
    }

    /** Withdraws the claim of an attempt that has not begun, so that it is made again, unless it was cancelled or has timed out. */
    public void onTaskSkipped(long token) {
        if (!isRunning(token)) return;
        if (isClaimCancelled()) onTaskEnded(token, JobRecord.Outcome.CANCELLED, "");
        else if (cancelled == null || cancelled.outcome == JobRecord.Outcome.LOST) finish(unclaimed);
        else onTaskEnded(token, cancelled.outcome, "");
    }

    /** Records the outcome, unless the run was abandoned. That is harmless after the lock was lost: whatever a successor has written wins. */
    public void onTaskEnded(long token, JobRecord.Outcome outcome, String error) {
        if (!isRunning(token)) return;
        JobRecord claimed = JobRecord.of(version);
        JobRecord ended = policy.end(
                claimed,
                cancelled == null ? outcome : cancelled.outcome,
                cancelled == null || cancelled.reason.isEmpty() ? error : cancelled.reason,
                claimed.attempts().getFirst().started() + (group.nowNanos - readNanos) / NANOS_PER_MILLI,
                table.control(name));
        listener.onOutcome(ended.attempts().getFirst(), group.nowNanos - runNanos);
        finish(ended);
    }

    /** The members do not wait for the store here, so any of them can repair it. */
    private void finish(JobRecord record) {
        Invariant.check(
                phase == Phase.READING || phase == Phase.CLAIMING || phase == Phase.RUNNING, "an attempt ends once");
        phase = Phase.RECORDING;
        group.timers.cancel(timeOut);
        group.timers.cancel(abandon);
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
        if (isStopped) table.remove(this);
        else check();
    }

    /** Starts no more attempts. The job stays in the table until its attempt has ended, so that a cancellation reaches it. */
    public void stop() {
        isStopped = true;
        if (isIdle()) table.remove(this);
        group.timers.cancel(wake);
        if (phase == Phase.LOCKING || phase == Phase.READING) release();
    }

    /** Returns whether the task runs. */
    public boolean isRunning() {
        return phase == Phase.RUNNING;
    }

    /** Returns for how many milliseconds the task has been running; 0 if it is not. */
    public long runningMillis() {
        return isRunning() ? (group.nowNanos - runNanos) / NANOS_PER_MILLI : 0;
    }

    /** Returns whether no attempt is under way. */
    public boolean isIdle() {
        return phase == Phase.IDLE || phase == Phase.LOADING;
    }
}
