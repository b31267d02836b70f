package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.Happened;
import dev.grapevine.agent.http.View;
import dev.grapevine.cli.inspect.ClusterView.Seen;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Shows a cluster of any system in a terminal. */
final class ClusterText {
    private ClusterText() {}

    static Page of(ClusterView view) {
        Map<String, Long> counts = view.members().stream()
                .collect(Collectors.groupingBy(Seen::status, LinkedHashMap::new, Collectors.counting()));
        Page page = new Page("The " + view.system() + " cluster of " + view.asked() + ": "
                + counts.entrySet().stream()
                        .map(each -> each.getValue() + " " + each.getKey())
                        .collect(Collectors.joining(", ")));
        page.table(
                "Members",
                List.of("name", "status", "address", "round trip, ms", "tags"),
                view.members().stream()
                        .map(each -> List.of(
                                each.name(),
                                each.status(),
                                each.address().equals(each.name()) ? "" : each.address(),
                                each.rttMillis() == null ? "" : String.format(Locale.ROOT, "%.1f", each.rttMillis()),
                                each.tags().entrySet().stream()
                                        .filter(tag -> !tag.getValue().isEmpty())
                                        .map(Object::toString)
                                        .collect(Collectors.joining(" "))))
                        .toList());
        views(page, view.views());
        if (!view.remarks().isEmpty()) page.plain("\n" + Output.strong("Needs a look"));
        for (String remark : view.remarks()) page.text(remark);
        events(page, view.events());
        return page;
    }

    private static void events(Page page, List<Happened> events) {
        if (!events.isEmpty()) page.plain("\n" + Output.strong("What happened"));
        for (Happened each : events)
            page.plain(Page.event(each.time(), each.subject(), each.kind(), each.sentence(), each.evidence()));
    }

    /** A row for each member that somebody doubts, and a column for each opinion, as on the page. */
    private static void views(Page page, List<View> views) {
        TreeSet<String> doubted = new TreeSet<>();
        for (View view : views) doubted.addAll(view.doubts().keySet());
        if (doubted.isEmpty() && views.size() == 1 && views.getFirst().error().isEmpty()) {
            int asked = views.getFirst().members().size();
            page.text(
                    asked == 1
                            ? "The only member that answers finds every member alive."
                            : "All " + asked + " members that answer agree that every member is alive.");
            return;
        }
        List<View> opinions =
                views.stream().filter(view -> view.error().isEmpty()).toList();
        List<String> columns = new ArrayList<>(List.of("member"));
        for (View view : opinions) columns.add("for " + some(view.members()));
        List<List<String>> rows = new ArrayList<>();
        for (String name : doubted) {
            List<String> row = new ArrayList<>(List.of(name));
            for (View view : opinions) row.add(view.doubts().getOrDefault(name, "alive"));
            rows.add(row);
        }
        page.table("Who believes what of whom", columns, rows);
        for (View view : views)
            if (!view.error().isEmpty())
                page.text(("No answer from " + String.join(", ", view.members()) + ": " + view.error())
                        .replace('\n', ' '));
    }

    private static String some(List<String> members) {
        return members.size() <= 3
                ? String.join(", ", members)
                : members.get(0) + ", " + members.get(1) + " and " + (members.size() - 2) + " more";
    }
}
