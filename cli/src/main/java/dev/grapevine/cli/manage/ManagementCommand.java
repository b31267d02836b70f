package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.management.ManagementRequest;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that sends management requests to one member. */
abstract class ManagementCommand extends ReportingCommand {
    @Mixin
    TargetNode target = new TargetNode();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    final <R extends Record> R ask(ManagementRequest<R> request) {
        // Otherwise "state --addr HOST delete" would silently go to the default address.
        for (CommandSpec parent = spec.parent(); parent != null; parent = parent.parent())
            if (!parent.commandLine().getParseResult().matchedOptions().isEmpty())
                throw output.usageError("put the options after '" + spec.name() + "'");
        return target.ask(request, output);
    }

    /** Adds the members that a report lacks. */
    static Page addUnreachable(Page page, Map<String, String> unreachable) {
        return page.table(
                "No answer",
                List.of("member", "reason"),
                unreachable.entrySet().stream()
                        .map(member -> List.of(member.getKey(), member.getValue()))
                        .toList());
    }

    /** Adds a warning unless the replica behind a report is current. */
    static Page addStaleness(Page page, boolean isCurrent) {
        return isCurrent ? page : page.outcome(false, "This member's replica is not current: see 'grapevine health'");
    }

    /** Keeps text within its line of a table. */
    static String oneLine(String text) {
        return text.replace("\n", "\\n").replace("\r", "\\r").replace("\t", "\\t");
    }
}
