package dev.grapevine.cli.inspect;

import static dev.grapevine.inspect.MemberNames.abbreviate;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Renders a {@link InspectionSnapshot} for the terminal. */
final class SnapshotRenderer {
    private SnapshotRenderer() {}

    static Page render(InspectionSnapshot snapshot) {
        Map<String, Long> counts = snapshot.members().stream()
                .collect(Collectors.groupingBy(MemberInfo::status, LinkedHashMap::new, Collectors.counting()));
        Page page = new Page(snapshot.health().describe(snapshot.system()).replace('\n', ' '));
        page.text("Via " + snapshot.source() + ": "
                + counts.entrySet().stream()
                        .map(entry -> entry.getValue() + " " + entry.getKey())
                        .collect(Collectors.joining(", ")));
        addConditions(page, snapshot.health());
        if (!snapshot.warnings().isEmpty()) page.plain("\n" + Output.bold("Warnings"));
        for (String warning : snapshot.warnings()) page.text(warning);
        page.table(
                "Members",
                List.of("name", "status", "address", "RTT, ms", "tags"),
                snapshot.members().stream()
                        .map(entry -> List.of(
                                entry.name(),
                                entry.status(),
                                entry.address().equals(entry.name()) ? "" : entry.address(),
                                entry.rttMillis() == null ? "" : String.format(Locale.ROOT, "%.1f", entry.rttMillis()),
                                entry.tags().entrySet().stream()
                                        .filter(tag -> !tag.getValue().isEmpty())
                                        .map(Object::toString)
                                        .collect(Collectors.joining(" "))))
                        .toList());
        addViews(page, snapshot.views());
        snapshot.notes().forEach(page::text);
        addEvents(page, snapshot.events());
        return page;
    }

    static void addConditions(Page page, ClusterHealth health) {
        page.table(
                "Conditions",
                List.of("result", "what must be true", "evidence"),
                health.conditions().stream()
                        .map(condition -> List.of(condition.result(), condition.statement(), condition.evidence()))
                        .toList());
    }

    private static void addEvents(Page page, List<ClusterEvent> events) {
        if (!events.isEmpty()) page.plain("\n" + Output.bold("Events"));
        for (ClusterEvent event : events)
            page.plain(Page.event(event.time(), event.subject(), event.kind(), event.message(), event.evidence()));
    }

    /** Renders the dashboard's matrix: a row per suspected member, a column per distinct membership view. */
    private static void addViews(Page page, List<MemberView> views) {
        TreeSet<String> suspected = new TreeSet<>();
        for (MemberView view : views) suspected.addAll(view.suspicions().keySet());
        List<String> inferred = views.stream()
                .filter(MemberView::inferred)
                .flatMap(view -> view.members().stream())
                .toList();
        if (suspected.isEmpty()
                && inferred.isEmpty()
                && views.size() == 1
                && views.getFirst().error().isEmpty()) {
            int responding = views.getFirst().members().size();
            page.text(
                    responding == 1
                            ? "The only responding member sees every member as alive."
                            : "All " + responding + " responding members agree that every member is alive.");
            return;
        }
        List<MemberView> responses =
                views.stream().filter(view -> view.error().isEmpty()).toList();
        List<String> columns = new ArrayList<>(List.of("member"));
        for (MemberView view : responses)
            columns.add((view.inferred() ? "inferred for " : "seen by ") + abbreviate(view.members()));
        List<List<String>> rows = new ArrayList<>();
        for (String name : suspected) {
            List<String> row = new ArrayList<>(List.of(name));
            for (MemberView view : responses) row.add(view.suspicions().getOrDefault(name, "alive"));
            rows.add(row);
        }
        page.table("Membership views", columns, rows);
        if (!inferred.isEmpty())
            page.text(("Inferred, not reported: the view of " + abbreviate(inferred) + "."
                            + (suspected.isEmpty() ? " There is no sign of a suspicion, but there may be one." : ""))
                    .replace('\n', ' '));
        for (MemberView view : views)
            if (!view.error().isEmpty())
                page.text(("No response from " + String.join(", ", view.members()) + ": " + view.error())
                        .replace('\n', ' '));
    }
}
