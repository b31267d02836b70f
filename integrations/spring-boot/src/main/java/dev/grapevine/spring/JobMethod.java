package dev.grapevine.spring;

import dev.grapevine.coordination.Job;
import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.coordination.Schedule;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ReflectionUtils;

/** A method with a {@link GrapevineJob}, checked and with its placeholders resolved. */
record JobMethod(String name, Schedule schedule, JobOptions options, BeanMethod method) implements Job.Task {
    /** Returns nothing for a job that is switched off. */
    static Optional<JobMethod> of(BeanMethod method, GrapevineJob job, UnaryOperator<String> resolve) {
        checkSignature(method);
        String name = resolve.apply(job.name());
        if (name.isEmpty()) throw new IllegalArgumentException("name must not be empty");
        JobOptions options = JobOptions.DEFAULT
                .withMisfire(job.misfire(), duration("misfireThreshold", resolve.apply(job.misfireThreshold())))
                .withRetries(job.retries(), duration("retryDelay", resolve.apply(job.retryDelay())));
        String timeout = resolve.apply(job.timeout());
        JobOptions timed = timeout.isEmpty() ? options : options.withTimeout(duration("timeout", timeout));
        return parseSchedule(resolve.apply(job.cron()), resolve.apply(job.zone()), resolve.apply(job.fixedRate()))
                .map(schedule -> new JobMethod(name, schedule, timed, method));
    }

    private static void checkSignature(BeanMethod method) {
        Method declared = method.declared();
        if (declared.getParameterCount() > 0
                && !List.of(declared.getParameterTypes()).equals(List.of(JobRun.class)))
            throw new IllegalArgumentException("the method must take a JobRun or nothing");
        if (declared.getReturnType() != void.class
                || AnnotatedElementUtils.hasAnnotation(declared, Async.class)
                || AnnotatedElementUtils.hasAnnotation(method.type(), Async.class))
            throw new IllegalArgumentException(
                    "the method must return void and not be @Async, because the run ends when it returns");
        if (!AnnotatedElementUtils.findMergedRepeatableAnnotations(declared, Scheduled.class)
                .isEmpty())
            throw new IllegalArgumentException("remove @Scheduled, which would run the method on every instance");
    }

    private static Optional<Schedule> parseSchedule(String cron, String zone, String rate) {
        if (cron.isEmpty() == rate.isEmpty()) throw new IllegalArgumentException("set either cron or fixedRate");
        if (cron.equals(Scheduled.CRON_DISABLED) || rate.equals(Scheduled.CRON_DISABLED)) return Optional.empty();
        if (rate.isEmpty()) return Optional.of(Schedule.cron(cron, parseZone(zone)));
        if (!zone.isEmpty()) throw new IllegalArgumentException("a zone needs cron instead of fixedRate");
        return Optional.of(Schedule.fixedRate(duration("fixedRate", rate)));
    }

    private static ZoneId parseZone(String text) {
        try {
            return ZoneId.of(text.isEmpty() ? "UTC" : text);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("zone must be one like Europe/Berlin: " + text, e);
        }
    }

    static Duration duration(String attribute, String text) {
        try {
            return DurationStyle.detectAndParse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(attribute + " must be a time like 30s: " + text, e);
        }
    }

    @Override
    public void run(JobRun run) throws Exception {
        try {
            if (method.declared().getParameterCount() == 0) method.invocable().invoke(method.bean());
            else method.invocable().invoke(method.bean(), run);
        } catch (InvocationTargetException e) {
            ReflectionUtils.rethrowException(e.getTargetException());
        }
    }
}
