package dev.grapevine.node.management;

import dev.grapevine.management.Paging;
import java.util.List;
import java.util.TreeMap;

/** Keeps one page of items that arrive in any order, in memory for that page only. */
final class PageCollector<T> {
    private final Paging paging;
    private final TreeMap<String, T> page = new TreeMap<>();
    private String next = "";
    private long total;

    PageCollector(Paging paging) {
        this.paging = paging;
    }

    /** Returns the position of an item that is sorted by these names. */
    static String position(String... names) {
        return String.join("\t", names);
    }

    void add(String position, T item) {
        total++;
        if (position.compareTo(paging.from()) < 0 || !next.isEmpty() && position.compareTo(next) >= 0) return;
        page.put(position, item);
        if (page.size() > paging.limit()) next = page.pollLastEntry().getKey();
    }

    /** Ends the page before this position, unless it is empty. */
    void endBefore(String position) {
        if (position.isEmpty() || !next.isEmpty() && position.compareTo(next) >= 0) return;
        page.tailMap(position).clear();
        next = position;
    }

    List<T> items() {
        return List.copyOf(page.values());
    }

    String next() {
        return next;
    }

    long total() {
        return total;
    }
}
