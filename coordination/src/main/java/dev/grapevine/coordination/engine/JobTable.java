package dev.grapevine.coordination.engine;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The jobs that this member has, and access to the records of all the group's jobs. */
public final class JobTable {
    private static final int REPAIR_SECONDS = 10;

    final Group group;
    final LockClient locks;
    final Registers registers;
    final JobStore store;
    final GroupClock clock;
    final StoreRetries retries;
    private final Map<String, JobMachine> jobs = new TreeMap<>();
    private int seconds;
    boolean isSuspended;

    JobTable(Group group, LockClient locks, Registers registers, JobStore store) {
        this.group = group;
        this.locks = locks;
        this.registers = registers;
        this.store = store;
        clock = new GroupClock(group);
        retries = new StoreRetries(group);
    }

    /** Adds a job that this member does not have. */
    public JobMachine add(String name, JobPolicy policy, JobMachine.Listener listener) {
        JobMachine job = new JobMachine(name, policy, listener, this);
        jobs.put(name, job);
        job.check();
        return job;
    }

    /** Sets whether this member leaves new runs to the others. */
    public void setSuspended(boolean isSuspended) {
        this.isSuspended = isSuspended;
        jobs.values().forEach(isSuspended ? JobMachine::withdraw : JobMachine::check);
    }

    public boolean isIdle() {
        return jobs.values().stream().allMatch(JobMachine::isIdle);
    }

    void remove(JobMachine job) {
        jobs.remove(job.name, job);
    }

    static List<String> keysOf(String job) {
        return List.of(Keys.JOB_RECORD + job, Keys.CONTROL + job);
    }

    Register latest(String key) {
        Register recent = registers.get(key);
        Register durable = store.get(key);
        return durable.isNewerThan(recent) ? durable : recent;
    }

    /** Reads both registers of a job from the store. */
    void load(String job, Runnable onDone, Consumer<Failure> onFailure) {
        loadKey(Keys.JOB_RECORD + job, () -> loadKey(Keys.CONTROL + job, onDone, onFailure), onFailure);
    }

    private void loadKey(String key, Runnable onDone, Consumer<Failure> onFailure) {
        store.read(
                key,
                () -> {
                    registers.merge(store.get(key));
                    onDone.run();
                },
                onFailure);
    }

    /** Gives the store those registers of a job of which this node has a later version. */
    void repair(String job, Runnable onDone, Consumer<Failure> onFailure) {
        repairKey(Keys.JOB_RECORD + job, () -> repairKey(Keys.CONTROL + job, onDone, onFailure), onFailure);
    }

    private void repairKey(String key, Runnable onDone, Consumer<Failure> onFailure) {
        if (isAheadOfStore(key)) store.write(store.get(key), registers.get(key), onDone, onFailure);
        else onDone.run();
    }

    boolean isStoreBehind(String job) {
        return keysOf(job).stream().anyMatch(this::isAheadOfStore);
    }

    private boolean isAheadOfStore(String key) {
        return registers.get(key).isNewerThan(store.get(key));
    }

    /** Returns this node's copy. */
    public JobRecord record(String job) {
        return JobRecord.of(latest(Keys.JOB_RECORD + job));
    }

    /** Returns this node's copy. */
    public JobControl control(String job) {
        return JobControl.of(latest(Keys.CONTROL + job));
    }

    /** Returns the records of all jobs by name. Those of this member follow its schedule: the last writer's may be gone. */
    public SortedMap<String, JobRecord> records() {
        SortedMap<String, JobRecord> records = new TreeMap<>();
        jobs.forEach((name, job) -> {
            if (!record(name).schedule().equals(job.policy.schedule())) records.put(name, expected(job));
        });
        Stream.concat(store.keys(Keys.JOB_RECORD).stream(), registers.keys().stream())
                .filter(key -> key.startsWith(Keys.JOB_RECORD))
                .map(Keys::nameOf)
                .filter(name -> record(name).exists())
                .forEach(name -> records.putIfAbsent(name, record(name)));
        return records;
    }

    private JobRecord expected(JobMachine job) {
        return job.policy.adopt(record(job.name), control(job.name), group.epochMillis, job.ageMillis());
    }

    /** Returns for how many milliseconds a job of this member has been due. */
    public long overdueMillis(JobMachine job) {
        JobRecord record = record(job.name);
        long due = record.exists()
                ? job.policy.due(record, control(job.name), group.epochMillis)
                : job.policy.next().applyAsLong(group.epochMillis - job.ageMillis());
        return Math.min(job.ageMillis(), group.epochMillis - due);
    }

    /** Returns the jobs that this member does not have and that are not paused, with the last writer of each, if that has gone. */
    public SortedMap<String, String> goneWriters() {
        SortedMap<String, String> writers = new TreeMap<>();
        for (String key : registers.keys()) {
            String job = Keys.nameOf(key);
            if (key.startsWith(Keys.JOB_RECORD)
                    && !has(job)
                    && !control(job).isPaused()
                    && !group.isMember(latest(key).writer()))
                writers.put(job, latest(key).writer());
        }
        return writers;
    }

    /** Returns whether a job should have run so long ago. Only a member with a lease knows that. */
    public boolean isLate(String job, long millis) {
        return group.hasLease() && record(job).next() < group.epochMillis - millis;
    }

    /** Returns by how many milliseconds the job's schedule is ahead of the group's clock, which has then been set back. */
    public long aheadMillis(JobMachine job) {
        JobRecord record = record(job.name);
        return clock.hasBeenRead() ? record.cursor() - clock.estimate(record) : 0;
    }

    /** Returns for how many milliseconds the oldest occurrence that still has a retry has been undone. */
    public long retriedMillis(JobMachine job) {
        JobRecord record = record(job.name);
        return record.retries().stream()
                .mapToLong(retry -> clock.estimate(record) - retry.scheduled())
                .max()
                .orElse(0);
    }

    /** Triggers, pauses, resumes or cancels a job, which this member need not have. Each step gets the timeout. */
    public void control(
            String job,
            JobControl.Action action,
            byte[] headers,
            long timeoutNanos,
            Runnable onDone,
            Consumer<Failure> onFailure) {
        locks.request(
                Keys.CONTROL_LOCK + job,
                Acquisition.Mode.WAIT,
                timeoutNanos,
                new ControlChange(this, job, action, headers, timeoutNanos, onDone, onFailure));
    }

    boolean has(String job) {
        return jobs.containsKey(job);
    }

    void check(String job) {
        if (jobs.get(job) instanceof JobMachine machine) machine.check();
    }

    /** Returns how fit this member is for the job whose record another one reads. */
    long onRead(String key) {
        JobMachine job = key.startsWith(Keys.JOB_RECORD) ? jobs.get(Keys.nameOf(key)) : null;
        return job == null ? 0 : job.onRead();
    }

    void check() {
        jobs.values().forEach(JobMachine::check);
    }

    void onSecond() {
        check();
        if (++seconds % REPAIR_SECONDS != 0 || !group.hasLease() || !store.isReady()) return;
        // A write to the store may have failed, died with its writer, or lost against an earlier one.
        for (JobMachine job : jobs.values()) if (isStoreBehind(job.name) && job.standby.isFirst()) job.repairStore();
    }
}
