package dev.grapevine.management;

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
}
