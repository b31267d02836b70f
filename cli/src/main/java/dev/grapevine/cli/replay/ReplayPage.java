package dev.grapevine.cli.replay;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Renders the replay of one node. */
final class ReplayPage {
    private ReplayPage() {}

    static Page of(ReplayResult result) {
        Page page = new Page(result.node() + " of cluster " + result.cluster() + ", generation " + result.generation()
                + ", started " + result.started());
        boolean replayed = result.inputs() > 0 || !result.outcome().equals("incomplete");
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put(
                "inputs",
                (replayed ? result.inputs() + " replayed" : sum(result.inputTypes()) + " read") + " in "
                        + Numbers.format(result.seconds()) + " s" + counts(result.inputTypes()));
        if (replayed) fields.put("effects", sum(result.effects()) + counts(result.effects()));
        fields.put("events", sum(result.events()) + counts(result.events()));
        if (replayed) fields.put("replayed", "in " + Numbers.millis(result.wallMillis()));
        ReplayResult.Difference difference = result.difference();
        if (difference != null) {
            fields.put(
                    "input",
                    "#" + difference.input() + " at " + Numbers.format(difference.seconds()) + " s: "
                            + difference.inputDescription());
            fields.put("differs", difference.detail());
            fields.put("location", difference.location());
        }
        if (result.tornBytes() > 0)
            fields.put(
                    "end",
                    "the process died during a write; " + result.tornBytes() + " bytes of a torn record were ignored");
        else if (result.outcome().equals("same") && !result.closedCleanly())
            fields.put("end", "the process was killed; the last 250 ms may be missing");
        ReplayResult.Breakpoint breakpoint = result.breakpoint();
        if (breakpoint != null)
            fields.put(
                    "stopped",
                    "at input #" + breakpoint.input() + ", " + Numbers.format(breakpoint.seconds()) + " s: "
                            + breakpoint.message());
        page.summary(fields);
        if (breakpoint != null) breakpoint.why().forEach(page::text);
        page.table(
                replayed
                        ? "Members as " + result.node() + " saw them at " + Numbers.format(result.seconds()) + " s"
                        : "What " + result.node() + " recorded about members until " + Numbers.format(result.seconds())
                                + " s",
                List.of("name", "status", "address", "incarnation", "why"),
                result.members().stream()
                        .map(member -> List.of(
                                member.name(),
                                member.status(),
                                member.address(),
                                Long.toString(member.incarnation()),
                                member.reason()))
                        .toList());
        boolean matched = result.outcome().equals("same") || result.outcome().equals("stopped");
        return page.outcome(matched, outcomeMessage(result));
    }

    private static String outcomeMessage(ReplayResult result) {
        return switch (result.outcome()) {
            case "same" -> "Every effect matches the recording byte for byte.";
            case "stopped" -> "Matches byte for byte up to here; the recording continues.";
            case "different" -> "DIVERGED: a bug, or the recording was made by a different version.";
            default ->
                result.inputs() == 0
                        ? "Not replayed: " + result.incompleteReason()
                        : "Incomplete: matches up to here; " + result.incompleteReason();
        };
    }

    private static long sum(Map<String, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    private static String counts(Map<String, Long> counts) {
        return counts.isEmpty()
                ? ""
                : counts.entrySet().stream()
                        .map(entry -> entry.getValue() + " "
                                + Page.label(entry.getKey()).strip())
                        .collect(Collectors.joining(", ", ": ", ""));
    }
}
