package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.WriteReport;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A command that changes the cluster. It prints the member's plan before it has it carried out. */
@Command(modelTransformer = Output.WithoutReport.class)
abstract class WriteCommand extends ManagementCommand {
    @Option(names = "--dry-run", description = "Only show what would be done, and its risks.")
    private boolean dryRun;

    @Option(names = "--force", description = "Go on despite the risks.")
    private boolean force;

    abstract ManagementRequest.Write request(Mode mode) throws IOException;

    /** Called once the member has accepted the plan. */
    void beforeWrite() throws IOException {}

    @Override
    public final Integer call() throws IOException {
        WriteReport plan = ask(request(Mode.DRY_RUN));
        beforeWrite();
        output.printLine("Plan: " + oneLine(plan.plan()));
        WriteReport report = dryRun ? plan : ask(request(force ? Mode.FORCE : Mode.IF_SAFE));
        boolean isAllowed = force || report.risks().isEmpty();
        Page page = new Page(
                report.applied()
                        ? (report.failures().isEmpty() ? "Done" : "Not confirmed everywhere")
                        : (dryRun ? "Dry run" : "Refused") + ": nothing was changed");
        if (!report.plan().equals(plan.plan())) page.text("By then the plan was: " + oneLine(report.plan()));
        report.risks().forEach(risk -> page.text("Risk: " + risk));
        report.failures().forEach(failure -> page.outcome(false, failure));
        report.nextSteps().forEach(step -> page.text("Still to do: " + step));
        if (!isAllowed) page.text("To go on regardless, add --force.");
        return output.show(report, page, isAllowed && report.failures().isEmpty());
    }
}
