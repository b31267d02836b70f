package dev.grapevine.cli.replay;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints the replay of one node for people. */
final class ReplayPage {
    private ReplayPage() {}

    static Page of(ReplayResult result) {
        Page page = new Page(result.node() + " of cluster " + result.cluster() + ", generation " + result.generation()
                + ", started " + result.started());
        boolean replayed = result.inputs() > 0 || !result.verdict().equals("incomplete");
        Map<String, String> figures = new LinkedHashMap<>();
        figures.put(
                "inputs",
                (replayed ? result.inputs() + " replayed" : sum(result.kinds()) + " read") + " in "
                        + Numbers.format(result.seconds()) + " s" + counts(result.kinds()));
        if (replayed) figures.put("effects", sum(result.effects()) + counts(result.effects()));
        figures.put("events", sum(result.events()) + counts(result.events()));
        if (replayed) figures.put("replayed", "in " + Numbers.millis(result.wallMillis()));
        ReplayResult.Different difference = result.difference();
        if (difference != null) {
            figures.put(
                    "input",
                    "#" + difference.input() + " at " + Numbers.format(difference.seconds()) + " s: "
                            + difference.given());
            figures.put("differs", difference.what());
            figures.put("place", difference.place());
        }
        if (result.tornBytes() > 0)
            figures.put(
                    "end",
                    "the process died while it wrote; " + result.tornBytes()
                            + " bytes of an incomplete record are left out");
        else if (result.verdict().equals("same") && !result.endedInOrder())
            figures.put("end", "the process was killed; the last 250 ms may be missing");
        ReplayResult.Broke broke = result.brokeAt();
        if (broke != null)
            figures.put(
                    "stopped",
                    "at input #" + broke.input() + ", " + Numbers.format(broke.seconds()) + " s: " + broke.sentence());
        page.summary(figures);
        if (broke != null) broke.why().forEach(page::text);
        page.table(
                replayed
                        ? "Members as " + result.node() + " saw them at " + Numbers.format(result.seconds()) + " s"
                        : "What " + result.node() + " recorded about members until " + Numbers.format(result.seconds())
                                + " s",
                List.of("name", "status", "address", "incarnation", "why"),
                result.members().stream()
                        .map(each -> List.of(
                                each.name(),
                                each.status(),
                                each.address(),
                                Long.toString(each.incarnation()),
                                each.note()))
                        .toList());
        boolean good = result.verdict().equals("same") || result.verdict().equals("stopped");
        return page.outcome(good, verdict(result));
    }

    private static String verdict(ReplayResult result) {
        return switch (result.verdict()) {
            case "same" -> "The same, byte for byte: every effect is as it was recorded.";
            case "stopped" -> "The same, byte for byte, up to here; the recording goes on.";
            case "different" -> "DIFFERENT: a defect, or other code than was recorded.";
            default ->
                result.inputs() == 0
                        ? "Not replayed: " + result.obstacle()
                        : "Incomplete: the same up to here; " + result.obstacle();
        };
    }

    private static long sum(Map<String, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    private static String counts(Map<String, Long> counts) {
        return counts.isEmpty()
                ? ""
                : counts.entrySet().stream()
                        .map(each -> each.getValue() + " "
                                + Page.label(each.getKey()).strip())
                        .collect(Collectors.joining(", ", ": ", ""));
    }
}
