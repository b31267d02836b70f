package dev.grapevine.spring;

import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.coordination.Jobs;
import dev.grapevine.coordination.Schedule;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method on a schedule, each time on one of the application's instances. {@link Jobs} has the guarantees.
 *
 * <pre>
 * &#64;GrapevineJob(name = "invoices", cron = "0 0 2 * * *", zone = "Europe/Berlin", timeout = "30m", retries = 3)
 * void sendInvoices(JobRun run) { ... }
 * </pre>
 *
 * <p>The method belongs to a singleton, returns {@code void}, and takes a {@link JobRun} or nothing. It is called through the
 * bean's proxy, so {@code @Transactional} applies, and a cancelled run is rolled back. All texts may contain {@code ${placeholders}}. Times are written as
 * {@code 30s} or {@code PT30S}; a bare number means milliseconds. A mistake stops the application's start.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface GrapevineJob {
    /** Identifies the job in its group. It has no default, because a renamed method would then run twice during its rollout. */
    String name();

    /** A {@linkplain Schedule#cron cron expression}, or {@code -} to switch the job off. Set this or {@link #fixedRate}. */
    String cron() default "";

    /** The time zone of {@link #cron}. The default is UTC and not the machine's, in which instances may differ. */
    String zone() default "";

    /** The {@linkplain Schedule#fixedRate period}, or {@code -} to switch the job off. */
    String fixedRate() default "";

    /** What becomes of occurrences that are later than the {@link #misfireThreshold}. */
    JobOptions.Misfire misfire() default JobOptions.Misfire.RUN_ONCE;

    /** An occurrence that is less late simply runs; at least a second. */
    String misfireThreshold() default "1m";

    /** How often an occurrence is tried again after the method has thrown or timed out, or its instance has died. With 0 it starts at most once. */
    int retries() default 0;

    /** The time before the first retry. It doubles with each of the next six. */
    String retryDelay() default "1s";

    /** The time after which a run is {@linkplain JobRun#isCancelled cancelled}, like ShedLock's {@code lockAtMostFor}; by default none. */
    String timeout() default "";
}
