package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.Paging;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** Fetches the pages of a list. */
final class PagingOptions {
    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "Show at most N rows; 0 for all (default: ${DEFAULT-VALUE}).")
    private int limit = Paging.FIRST.limit();

    @Option(
            names = "--start",
            paramLabel = "NAME",
            description = "Begin at this name, or at the \"next\" of the JSON output.")
    private String start = "";

    /** The rows of several pages, and the last of those pages. */
    record Rows<R, T>(List<T> rows, R last) {}

    <R, T> Rows<R, T> fetch(
            Function<Paging, R> pages, Function<R, List<T>> rowsOf, Function<R, String> nextOf, Output output) {
        output.checkRange("--limit", limit, 0, Integer.MAX_VALUE);
        int wanted = limit == 0 ? Integer.MAX_VALUE : limit;
        List<T> rows = new ArrayList<>();
        for (String from = start; ; ) {
            R page = pages.apply(new Paging(from, Math.min(Paging.MAX_LIMIT, wanted - rows.size())));
            rows.addAll(rowsOf.apply(page));
            from = nextOf.apply(page);
            if (from.isEmpty() || rows.size() >= wanted) return new Rows<>(rows, page);
        }
    }

    /** Says so if there are more rows. */
    static Page addNext(Page page, String next) {
        return next.isEmpty() ? page : page.text("There are more: add --limit 0, or --start " + quote(next));
    }

    /** Quotes text for a shell. */
    private static String quote(String text) {
        String escaped = ManagementCommand.oneLine(text.replace("\\", "\\\\").replace("'", "\\'"));
        return (escaped.equals(text) ? "'" : "$'") + escaped + "'";
    }
}
