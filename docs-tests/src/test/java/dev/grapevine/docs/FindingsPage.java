package dev.grapevine.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;

/** Lists the scripts in {@code findings/}, each with the sentence that follows its shebang. */
final class FindingsPage {
    private FindingsPage() {}

    static Markdown render() {
        Markdown page =
                new Markdown().block("# Findings in other systems").block("""
                Surprising behavior of related systems. Each script reproduces one case on your machine; its header names the
                versions, what it needs, and the output that was seen. The build does not run them.
                """).table("script", "what it shows");
        for (Path script : Repository.FILES) {
            if (!script.startsWith("findings") || !script.toString().endsWith(".sh")) continue;
            List<String> lines = Repository.read(script).lines().toList();
            assertThat(lines.get(1) + "\n" + lines.get(2))
                    .as("the one-line summary of %s", script)
                    .matches("# .+\n#");
            page.row(
                    "[" + script.getFileName() + "](../../" + script + ")",
                    Markdown.escape(lines.get(1).substring(2)));
        }
        return page;
    }
}
