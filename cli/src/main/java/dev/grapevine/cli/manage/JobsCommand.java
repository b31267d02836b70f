package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.CoordinationReport.JobInfo;
import dev.grapevine.management.CoordinationReport.RunInfo;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.JobAction;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine jobs}. */
@Command(
        name = "jobs",
        description = "Show the last and next runs of scheduled jobs; trigger, pause, resume and cancel them.",
        subcommands = {
            JobsCommand.Trigger.class,
            JobsCommand.Pause.class,
            JobsCommand.Resume.class,
            JobsCommand.Cancel.class
        },
        footer = {"  grapevine jobs --addr 10.0.0.5:7946", "  grapevine jobs invoices --json"})
public final class JobsCommand extends CoordinationCommand {
    JobsCommand() {
        super(CoordinationReport.Part.JOBS);
    }

    @Override
    Page page(CoordinationReport report) {
        if (!name.isEmpty() && report.jobs().isEmpty() && report.unreachable().isEmpty())
            throw output.usageError("there is no job '" + name + "': 'grapevine jobs' lists them");
        Page page = new Page(Numbers.count(report.jobs().size(), "job"))
                .table(
                        "Jobs",
                        List.of("group", "job", "status", "schedule", "members", "last run", "outcome", "next run"),
                        report.jobs().stream().map(JobsCommand::row).toList());
        for (JobInfo job : report.jobs())
            if (!job.explanation().isEmpty()) page.text(oneLine(job.name() + ": " + job.explanation()));
        if (!name.isEmpty())
            for (JobInfo job : report.jobs())
                page.table(
                        "Runs in " + job.group(),
                        List.of("scheduled", "attempt", "started", "took", "outcome", "error"),
                        job.runs().stream().map(JobsCommand::runRow).toList());
        return page;
    }

    private static List<String> row(JobInfo job) {
        Optional<RunInfo> last = job.runs().stream().findFirst();
        String next = job.nextRun().isEmpty() ? "none" : job.nextRun();
        return List.of(
                job.group(),
                oneLine(job.name()),
                job.status().replace('_', ' '),
                job.schedule(),
                String.valueOf(job.members().size()),
                last.map(run -> toSeconds(run.started())).orElse("none"),
                last.map(JobsCommand::outcome).orElse(""),
                next
                        + (job.retries().isEmpty()
                                ? ""
                                : "; retry " + job.retries().getFirst()));
    }

    private static String toSeconds(String time) {
        return Instant.parse(time).truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private static List<String> runRow(RunInfo run) {
        return List.of(
                run.scheduled() + (run.triggered() ? " (triggered)" : ""),
                String.valueOf(run.attempt()),
                run.started(),
                List.of("running", "unknown", "lost", "skipped").contains(run.outcome())
                        ? ""
                        : Numbers.millis((double) run.durationMillis()),
                outcome(run),
                run.error());
    }

    private static String outcome(RunInfo run) {
        return run.outcome().equals("skipped") ? "skipped" : run.outcome().replace('_', ' ') + " on " + run.member();
    }

    abstract static class Control extends WriteCommand {
        @Parameters(paramLabel = "JOB", description = "The job's name.")
        private String job = "";

        @Option(names = "--group", paramLabel = "NAME", description = "Its group, if several have such a job.")
        private String group = "";

        private final JobAction action;

        Control(JobAction action) {
            this.action = action;
        }

        @Override
        ManagementRequest.Write request(ManagementRequest.Mode mode) {
            return new ManagementRequest.ControlJob(group, job, action, mode);
        }
    }

    @Command(
            name = "trigger",
            description = "Run a job once now, also if it is paused.",
            footer = "  grapevine jobs trigger invoices --addr 10.0.0.5:7946")
    static final class Trigger extends Control {
        Trigger() {
            super(JobAction.TRIGGER);
        }
    }

    @Command(
            name = "pause",
            description = "Drop a job's occurrences until it is resumed.",
            footer = "  grapevine jobs pause invoices --addr 10.0.0.5:7946")
    static final class Pause extends Control {
        Pause() {
            super(JobAction.PAUSE);
        }
    }

    @Command(
            name = "resume",
            description = "End the pause of a job.",
            footer = "  grapevine jobs resume invoices --addr 10.0.0.5:7946")
    static final class Resume extends Control {
        Resume() {
            super(JobAction.RESUME);
        }
    }

    @Command(
            name = "cancel",
            description =
                    "Interrupt the run that is under way. The job goes on within 10 s, without a retry, under a higher fencing token.",
            footer = "  grapevine jobs cancel invoices --addr 10.0.0.5:7946")
    static final class Cancel extends Control {
        Cancel() {
            super(JobAction.CANCEL);
        }
    }
}
