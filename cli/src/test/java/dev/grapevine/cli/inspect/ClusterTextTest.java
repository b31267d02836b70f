package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.cli.output.Output;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class ClusterTextTest {
    @Command(name = "show")
    private static final class Show {
        @Mixin
        private Output output = new Output();
    }

    private static String printed(InspectionSnapshot view, String... options) {
        Show show = new Show();
        StringWriter shown = new StringWriter();
        new CommandLine(show).setOut(new PrintWriter(shown)).parseArgs(options);
        show.output.print(view, SnapshotRenderer.render(view));
        return shown.toString();
    }

    @Test
    void membersOfAnotherClusterHaveNoPowerOverTheTerminal() {
        MemberInfo hostile =
                new MemberInfo("a\u001b]0;title\u0007b", "10.0.0.1:1", "alive", Map.of("tag", "\u009b2J\u001b[2J"));
        InspectionSnapshot view =
                new InspectionSnapshot("Serf", "10.0.0.1:1", List.of(hostile), List.of(), List.of(), List.of());
        assertThat(printed(view)).contains("a?]0;title?b").doesNotContain("\u001b", "\u009b");
        assertThat(printed(view, "--json")).contains("\\u009b2J").doesNotContain("\u001b", "\u009b");
    }

    @Test
    void aComplaintHasNoPowerOverTheTerminal() {
        Show show = new Show();
        StringWriter shown = new StringWriter();
        new CommandLine(show).setErr(new PrintWriter(shown)).parseArgs();
        show.output.printError("ERR \u001b]0;title\u0007 \u001b[8mhidden");
        assertThat(shown.toString()).isEqualToIgnoringNewLines("ERR ?]0;title? ?[8mhidden");
    }

    @Test
    void aMemberCanNeitherForgeNorWidenTheRowsOfOthers() {
        List<MemberInfo> members = Stream.of("a\nforged  alive", "b".repeat(10_000), "c")
                .map(name -> new MemberInfo(name, "10.0.0.1:1", "alive", Map.of()))
                .toList();
        List<ClusterEvent> events =
                List.of(new ClusterEvent("", "event", "a\nforged", "b\nforged", List.of("c\nforged")));
        InspectionSnapshot view = new InspectionSnapshot("Serf", "10.0.0.1:1", members, List.of(), List.of(), events);
        assertThat(printed(view).lines())
                .noneMatch(line -> line.startsWith("forged"))
                .filteredOn(line -> line.length() > 100)
                .hasSize(1);
    }

    @Test
    void eachDoubtedMemberHasARowAsOnThePage() {
        List<MemberView> views = List.of(
                MemberView.of("a", Map.of("c", "failed")),
                MemberView.of("b", Map.of("c", "suspect")),
                MemberView.unreachable("c", "refused"));
        assertThat(printed(new InspectionSnapshot("Serf", "10.0.0.1:1", List.of(), views, List.of(), List.of())))
                .containsPattern("member +for a +for b\\Rc +failed +suspect")
                .contains("No answer from c: refused");
    }

    @Test
    void eachEventShowsItsEvidence() {
        ClusterEvent failed = new ClusterEvent(
                "2026-01-01T00:00:00Z", "failed", "b", "a majority gave up b", List.of("a suspected it", "c too"));
        InspectionSnapshot view =
                new InspectionSnapshot("Redis", "10.0.0.1:1", List.of(), List.of(), List.of(), List.of(failed));
        assertThat(printed(view))
                .containsSubsequence("2026-01-01T00:00:00Z", "a majority gave up b", "a suspected it", "c too");
    }
}
