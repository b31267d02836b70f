package dev.grapevine.inspect.node;

import dev.grapevine.management.EntriesReport;
import dev.grapevine.management.Paging;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Finds the entries of replicated state that have changed from one poll of a node to the next. */
public final class EntryWatcher {
    /** @param values empty if the key was deleted or has expired */
    public record Change(String time, String key, List<EntriesReport.ValueInfo> values) {}

    private final Function<Paging, EntriesReport> pages;
    private final Map<String, String> versions = new TreeMap<>(); // by key
    private String digest = "";
    private String node = "";

    /** @param pages fetches a page of the entries to watch */
    public EntryWatcher(Function<Paging, EntriesReport> pages) {
        this.pages = pages;
    }

    /** Returns the name of the node that the entries are from; empty before the first poll. */
    public String node() {
        return node;
    }

    /** Returns the changes since the last call. For the first call, every entry is new. */
    public List<Change> poll() {
        String before = pages.apply(new Paging("", 1)).digest();
        if (before.equals(digest)) return List.of();
        List<EntriesReport> all =
                Paging.all(page -> pages.apply(new Paging(page.from(), Paging.MAX_LIMIT)), EntriesReport::next);
        digest = before.equals(all.getLast().digest()) ? before : ""; // otherwise the pages are of different times
        node = all.getLast().node();
        String time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
        Map<String, String> previous = new TreeMap<>(versions);
        versions.clear();
        List<Change> changes = new ArrayList<>();
        for (EntriesReport page : all)
            for (EntriesReport.EntryInfo entry : page.entries()) {
                versions.put(entry.key(), entry.version());
                if (!entry.version().equals(previous.remove(entry.key())))
                    changes.add(new Change(time, entry.key(), entry.values()));
            }
        for (String key : previous.keySet()) changes.add(new Change(time, key, List.of()));
        return changes;
    }
}
