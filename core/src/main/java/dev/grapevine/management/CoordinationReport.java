package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * A page of the jobs, the locks or the rate limiters of all coordination groups. The other two lists are empty. Times are in ISO 8601.
 *
 * @param next see {@link Paging}
 * @param unreachable why a member that was asked has not answered, by name
 */
public record CoordinationReport(
        String node,
        List<JobInfo> jobs,
        List<LockInfo> locks,
        List<LimiterInfo> limiters,
        String next,
        Map<String, String> unreachable) {
    /** What to list. */
    public enum Part {
        JOBS,
        LOCKS,
        LIMITS
    }

    /** An element of one of the lists. */
    public sealed interface Row {
        String group();

        String name();
    }

    /**
     * A scheduled job.
     *
     * @param schedule several, separated by semicolons, while its members disagree
     * @param members those that have its code
     * @param nextRun empty for none
     * @param retries when the pending ones are due
     * @param runs the latest first
     * @param status the first that applies of {@code stopped} (its group has), {@code stuck}, {@code paused}, {@code overdue}, {@code no_node},
     *     {@code failing}, {@code running_late}, {@code running}, {@code unknown} (the member of its run is gone), {@code skipped}, {@code late},
     *     {@code retrying}, {@code not_run_yet} and {@code on_schedule}. While a run is under way, a job is not paused or overdue
     * @param explanation of the status, as a sentence about this job alone; empty if it needs none
     */
    public record JobInfo(
            String group,
            String name,
            String schedule,
            boolean paused,
            List<String> members,
            String nextRun,
            List<String> retries,
            List<RunInfo> runs,
            String status,
            String explanation)
            implements Row {}

    /**
     * One run of a job.
     *
     * @param started for a run that was skipped, when it should have
     * @param outcome {@code running}, {@code succeeded}, {@code failed}, {@code lost}, {@code timed_out}, {@code cancelled} or {@code skipped};
     *     {@code unknown} if its member is gone, and the group has not recorded its end
     */
    public record RunInfo(
            String scheduled,
            int attempt,
            boolean triggered,
            String member,
            long token,
            String started,
            long durationMillis,
            String outcome,
            String error) {}

    /**
     * One member's use of a lock.
     *
     * @param token the fencing token; 0 if the member only waits
     * @param waiters the member's acquisitions that wait
     */
    public record LockInfo(String group, String name, String member, long token, long heldMillis, int waiters)
            implements Row {}

    /**
     * One member's decisions, since the limiter was last idle there for ten minutes. Each is either allowed or denied.
     *
     * @param fallbacks how many of the allowed and the denied ones were made without the key's owner
     * @param status {@code working}; after 20 s of fallbacks {@code failing_open} or {@code failing_closed}
     */
    public record LimiterInfo(
            String group,
            String name,
            String member,
            String limit,
            long allowed,
            long denied,
            long fallbacks,
            String status)
            implements Row {}
}
