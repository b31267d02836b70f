package dev.grapevine.coordination;

import java.time.Instant;

/** What a {@linkplain Job.Task task} is told about its run. */
public interface JobRun {
    /** Returns the time of the occurrence, which retries share, so it serves as an idempotency key. */
    Instant scheduledTime();

    /** Returns 1, or more for a retry. */
    int attempt();

    /** Returns whether the run was {@linkplain Jobs#trigger triggered}. Its scheduled time is then that of the request. */
    boolean isTriggered();

    /** Returns a positive number that is higher than that of every earlier run of this job. */
    long fencingToken();

    /**
     * Returns whether the run should stop: it has timed out or was {@linkplain Jobs#cancel cancelled}, or this node has lost its lease or
     * cannot wait any longer. Its thread is then interrupted too, and the job goes on without it after 10 s. While this is false, no other
     * run of the job has started. A cancelled run does not count as a success, however it ends.
     */
    boolean isCancelled();
}
