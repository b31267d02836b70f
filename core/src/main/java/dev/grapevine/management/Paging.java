package dev.grapevine.management;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Selects a page of a sorted list.
 *
 * @param from the {@code next} of the previous page, which is empty on the last one; empty for the first page
 * @param limit the most items on the page, {@code 1..MAX_LIMIT}
 */
public record Paging(String from, int limit) {
    public static final int MAX_LIMIT = 5_000;
    public static final Paging FIRST = new Paging("", 1_000);

    public Paging {
        if (limit < 1 || limit > MAX_LIMIT)
            throw new IllegalArgumentException("limit must be in 1.." + MAX_LIMIT + ": " + limit);
    }

    /** Fetches all pages of a report, in order. */
    public static <R> List<R> all(Function<Paging, R> fetch, Function<R, String> next) {
        List<R> pages = new ArrayList<>(List.of(fetch.apply(FIRST)));
        for (String from; !(from = next.apply(pages.getLast())).isEmpty(); )
            pages.add(fetch.apply(new Paging(from, FIRST.limit)));
        return pages;
    }
}
