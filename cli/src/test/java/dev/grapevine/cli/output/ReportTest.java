package dev.grapevine.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {
    @TempDir
    Path folder;

    @Test
    void aTableColorsStatusesAndOmitsEmptyColumns() {
        Page page =
                new Page("").table("Members", List.of("name", "tags", "status"), List.of(List.of("a", "", "failed")));
        assertThat(page.text()).contains("name  status", "a     " + Output.red("failed"));
        assertThat(page.html()).contains("<td class=\"text failed\">", ".failed,");
    }

    private Path report(String... args) {
        Path page = folder.resolve("page.html");
        List<String> commandLine = new ArrayList<>(List.of(args));
        commandLine.addAll(List.of("--report", page.toString()));
        StringWriter err = new StringWriter();
        Main.run(new PrintWriter(new StringWriter()), new PrintWriter(err), commandLine.toArray(String[]::new));
        assertThat(err.toString()).isEmpty();
        return page;
    }

    private Path epidemic() {
        return report("sim", "epidemic", "--nodes", "2000", "--runs", "40");
    }

    private Path scenario() throws IOException {
        Path source = Files.writeString(folder.resolve("small.conf"), """
                name = "a <b>small</b> one"
                nodes = 20
                duration = 20s
                faults = [{ kind = power-off, at = 8s, hosts = 2 }]
                """);
        return report("sim", "run", source.toString());
    }

    @Test
    void aReportIsSelfContainedAndEscapesItsText() throws IOException {
        for (Path page : List.of(epidemic(), scenario())) {
            String html = Files.readString(page);
            assertThat(html).doesNotContain("<link", "src=", "@import", "url(", "import(", "fetch(");
            assertThat(html).contains("<table>", "Infection curve", "hash");
        }
        assertThat(Files.readString(scenario()))
                .contains("a &lt;b&gt;small&lt;/b&gt; one")
                .doesNotContain("<b>small");
    }
}
