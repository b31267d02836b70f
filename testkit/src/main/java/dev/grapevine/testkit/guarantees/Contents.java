package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What a survivor's replica of one collection holds in the end. Values are labels, and empty for the elements of a set. */
record Contents(String collection, Map<String, String> entries) {
    static Contents ofKeys(String collection, Collection<String> keys) {
        Map<String, String> entries = new TreeMap<>();
        for (String key : keys) entries.put(key, "");
        return new Contents(collection, entries);
    }

    static List<Event<Contents>> of(History history, String collection) {
        return Values.finalReads(history, Contents.class).stream()
                .filter(read -> read.fact().collection.equals(collection))
                .toList();
    }

    String get(String key) {
        return entries.getOrDefault(key, Values.ABSENT);
    }

    boolean has(String key) {
        return entries.containsKey(key);
    }
}
