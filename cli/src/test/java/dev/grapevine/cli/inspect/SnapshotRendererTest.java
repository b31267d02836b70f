package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.output.Output;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.dashboard.InspectorApi;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class SnapshotRendererTest {
    @Command(name = "show")
    private static final class Show {
        @Mixin
        private Output output = new Output();
    }

    private static String printed(InspectionSnapshot snapshot, String... options) {
        Show show = new Show();
        StringWriter buffer = new StringWriter();
        new CommandLine(show).setOut(new PrintWriter(buffer)).parseArgs(options);
        show.output.print(snapshot, SnapshotRenderer.render(snapshot));
        return buffer.toString();
    }

    @Test
    void escapeSequencesFromPeersAreSanitized() {
        MemberInfo hostile =
                new MemberInfo("a\u001b]0;title\u0007b", "10.0.0.1:1", "alive", Map.of("tag", "\u009b2J\u001b[2J"));
        InspectionSnapshot snapshot = new InspectionSnapshot(
                "Serf",
                "10.0.0.1:1",
                new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of()),
                List.of(hostile),
                List.of(),
                List.of(),
                List.of());
        assertThat(printed(snapshot)).contains("a?]0;title?b").doesNotContain("\u001b", "\u009b");
        assertThat(printed(snapshot, "--json")).contains("\\u009b2J").doesNotContain("\u001b", "\u009b");
    }

    @Test
    void escapeSequencesInErrorsAreSanitized() {
        Show show = new Show();
        StringWriter buffer = new StringWriter();
        new CommandLine(show).setErr(new PrintWriter(buffer)).parseArgs();
        show.output.printError("ERR \u001b]0;title\u0007 \u001b[8mhidden");
        assertThat(buffer.toString()).isEqualToIgnoringNewLines("ERR ?]0;title? ?[8mhidden");
    }

    @Test
    void aMemberCanNeitherForgeNorWidenTheRowsOfOthers() {
        List<MemberInfo> members = Stream.of("a\nforged  alive", "b".repeat(10_000), "c")
                .map(name -> new MemberInfo(name, "10.0.0.1:1", "alive", Map.of()))
                .toList();
        List<ClusterEvent> events =
                List.of(new ClusterEvent("", "event", "a\nforged", "b\nforged", List.of("c\nforged")));
        InspectionSnapshot snapshot = new InspectionSnapshot(
                "Serf",
                "10.0.0.1:1",
                new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of()),
                members,
                List.of(),
                List.of(),
                events);
        assertThat(printed(snapshot).lines())
                .noneMatch(line -> line.startsWith("forged"))
                .filteredOn(line -> line.length() > 100)
                .hasSize(1);
    }

    @Test
    void eachSuspectedMemberHasARow() {
        List<MemberView> views = List.of(
                MemberView.of("a", Map.of("c", "failed")),
                MemberView.of("b", Map.of("c", "suspect")),
                MemberView.unreachable("c", "refused"));
        assertThat(printed(new InspectionSnapshot(
                        "Serf",
                        "10.0.0.1:1",
                        new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of()),
                        List.of(),
                        views,
                        List.of(),
                        List.of())))
                .containsPattern("member +seen by a +seen by b\\Rc +failed +suspect")
                .contains("No response from c: refused");
    }

    private static InspectionSnapshot withViews(MemberView... views) {
        return new InspectionSnapshot(
                "Cassandra",
                "a",
                new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of()),
                List.of(),
                List.of(views),
                List.of(),
                List.of());
    }

    @Test
    void aGuessIsNeverCalledAgreement() {
        assertThat(printed(withViews(MemberView.inferred("a", Map.of()), MemberView.inferred("b", Map.of()))))
                .contains("Inferred, not reported: the view of a, b.")
                .doesNotContain("agree");
    }

    @Test
    void aGuessIsNotMergedWithAnEqualReport() {
        InspectionSnapshot snapshot =
                withViews(MemberView.of("a", Map.of("c", "failed")), MemberView.inferred("b", Map.of("c", "failed")));
        assertThat(printed(snapshot)).containsPattern("member +seen by a +inferred for b");
        assertThat(snapshot.reportsOn("c"))
                .containsExactly("failed in the view of a", "failed (inferred) in the view of b");
        assertThat(InspectorApi.report(snapshot))
                .containsOnlyOnce("\"inferred\":true")
                .doesNotContain("\"inferred\":false");
    }

    @Test
    void eachEventShowsItsEvidence() {
        ClusterEvent failed = new ClusterEvent(
                "2026-01-01T00:00:00Z",
                "failed",
                "b",
                "a majority declared b failed",
                List.of("a suspected it", "c too"));
        InspectionSnapshot snapshot = new InspectionSnapshot(
                "Redis",
                "10.0.0.1:1",
                new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of()),
                List.of(),
                List.of(),
                List.of(),
                List.of(failed));
        assertThat(printed(snapshot))
                .containsSubsequence("2026-01-01T00:00:00Z", "a majority declared b failed", "a suspected it", "c too");
    }
}
