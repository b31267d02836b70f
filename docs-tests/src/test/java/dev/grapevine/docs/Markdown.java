package dev.grapevine.docs;

import static java.util.stream.Collectors.joining;

import java.util.Arrays;

/** Builds a generated page. */
final class Markdown {
    private final StringBuilder content = new StringBuilder();

    /** Adds a heading, a paragraph or a code block. */
    Markdown block(String text) {
        content.append(content.isEmpty() ? "" : "\n").append(text.strip()).append('\n');
        return this;
    }

    Markdown table(String... columns) {
        content.append('\n');
        row(columns);
        content.append("|---".repeat(columns.length)).append("|\n");
        return this;
    }

    void row(String... cells) {
        content.append(Arrays.stream(cells)
                .map(cell -> cell.strip().replaceAll("\\s+", " ").replace("|", "\\|"))
                .collect(joining(" | ", "| ", " |\n")));
    }

    static String code(String text) {
        return text.isEmpty() ? "" : "`" + text + "`";
    }

    /** Escapes what Markdown would interpret in plain text. */
    static String escape(String text) {
        return text.replaceAll("[*<\\\\]", "\\\\$0");
    }

    @Override
    public String toString() {
        return content.toString();
    }
}
