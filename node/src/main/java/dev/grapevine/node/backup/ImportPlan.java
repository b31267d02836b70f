package dev.grapevine.node.backup;

import dev.grapevine.RejectedException;
import dev.grapevine.StateBackup;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.state.CollectionType;
import dev.grapevine.node.state.Replica;
import dev.grapevine.state.CounterState;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.QuotaForecast;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import dev.grapevine.state.VersionVector;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/** The items that an import has to write, checked against the replica and the quotas. It has written nothing yet. */
public final class ImportPlan {
    /** A write gets its deadline from a time to live, so the same import leaves one that differs by the time in the queue. */
    private static final long DEADLINE_TOLERANCE_MILLIS = 1_000;

    final List<Item> items = new ArrayList<>();
    final Set<StateKey> keptCounters = new HashSet<>();
    final long importsBefore;
    final Consumer<ImportPlan> onReplicated;
    private final StateBackup.Existing existing;
    private final SortedSet<StateKey> collections = new TreeSet<>();
    private long added;
    private long overwritten;
    private long kept;
    private long unchanged;
    private long expired;

    /** @throws RejectedException if an item does not fit */
    ImportPlan(
            List<Item> input,
            StateBackup.Existing existing,
            Replica replica,
            long importsBefore,
            Consumer<ImportPlan> onReplicated) {
        this.existing = existing;
        this.importsBefore = importsBefore;
        this.onReplicated = onReplicated;
        StateStore store = replica.store();
        long nowMillis = replica.driver().epochMillis();
        QuotaForecast forecast = new QuotaForecast(store, replica.machine().quotas());
        for (Item given : inOrderOfFit(input)) {
            Item item = given.withoutExpired(nowMillis);
            Item current = Item.read(store, item.key());
            if (item.contents().isEmpty()) expired++;
            else if (isSame(item, current)) unchanged++;
            else if (!current.contents().isEmpty() && existing == StateBackup.Existing.KEEP) keep(item);
            else {
                check(item, updates(item, store, nowMillis), forecast);
                items.add(item);
                collections.add(Item.collectionOf(item.key()));
                if (current.contents().isEmpty()) added++;
                else overwritten++;
            }
        }
    }

    /**
     * A collection may take only a share of the room that is free, so the order decides what fits. If any order does, this one
     * does: it creates all collections, and then fills the largest first.
     */
    private static List<Item> inOrderOfFit(List<Item> input) {
        Map<StateKey, List<Item>> byCollection = new LinkedHashMap<>();
        for (Item item : input)
            byCollection
                    .computeIfAbsent(Item.collectionOf(item.key()), absent -> new ArrayList<>())
                    .add(item);
        List<Item> ordered = new ArrayList<>(input.size());
        for (List<Item> items : byCollection.values()) ordered.add(items.getFirst());
        byCollection.values().stream()
                .map(items ->
                        Map.entry(items.stream().mapToLong(Item::usedBytes).sum(), items))
                .sorted(Map.Entry.comparingByKey(Comparator.reverseOrder()))
                .forEach(sized -> ordered.addAll(
                        sized.getValue().subList(1, sized.getValue().size())));
        return ordered;
    }

    private void keep(Item item) {
        kept++;
        if (Namespaces.isCounter(item.key().namespace())) keptCounters.add(Item.collectionOf(item.key()));
    }

    /** Returns the updates for a planned item whose turn has come. The application may have written its key since. */
    List<StateCommand.Update> take(Item item, StateStore store, long nowMillis) {
        if (existing == StateBackup.Existing.OVERWRITE
                || Item.read(store, item.key()).contents().isEmpty()) return updates(item, store, nowMillis);
        added--;
        keep(item);
        return List.of();
    }

    private static void check(Item item, List<StateCommand.Update> updates, QuotaForecast forecast) {
        try {
            if (!updates.isEmpty()) forecast.add(updates);
        } catch (CommandRejectedException e) {
            throw new RejectedException(e.reason(), item.where() + e.getMessage());
        }
    }

    public StateBackup.Imported outcome() {
        return new StateBackup.Imported(added, overwritten, kept, unchanged, expired);
    }

    /** Returns a key of each collection that it changes. */
    public SortedSet<StateKey> collections() {
        return collections;
    }

    private static boolean isSame(Item item, Item current) {
        if (Namespaces.isCounter(item.key().namespace()))
            return sum(item, false) == sum(current, false) && sum(item, true) == sum(current, true);
        List<Item.Content> unmatched = new ArrayList<>(current.contents());
        for (Item.Content content : item.contents()) {
            Optional<Item.Content> match =
                    unmatched.stream().filter(other -> isSame(content, other)).findFirst();
            if (match.isEmpty()) return false;
            unmatched.remove(match.get());
        }
        return unmatched.isEmpty();
    }

    private static boolean isSame(Item.Content first, Item.Content second) {
        return Arrays.equals(first.bytes(), second.bytes())
                && Math.abs(first.deadlineMillis() - second.deadlineMillis()) < DEADLINE_TOLERANCE_MILLIS;
    }

    private static long sum(Item counter, boolean ofExpiring) {
        return counter.contents().stream()
                .filter(window -> (window.deadlineMillis() != 0) == ofExpiring)
                .mapToLong(Item.Content::number)
                .sum();
    }

    /** Returns the updates that make a store have this item now. */
    private static List<StateCommand.Update> updates(Item given, StateStore store, long nowMillis) {
        Item item = given.withoutExpired(nowMillis);
        CollectionType type = Item.typeOf(item.key());
        if (type == CollectionType.COUNTER) return counterUpdates(item, Item.read(store, item.key()), nowMillis);
        List<StateCommand.Update> updates = new ArrayList<>(1);
        for (Item.Content content : item.contents())
            updates.add(new StateCommand.Write(
                    item.key(),
                    content.bytes(),
                    updates.isEmpty() ? null : VersionVector.EMPTY.bytes(), // the later ones are siblings of the first
                    type == CollectionType.LWW_MAP,
                    timeToLiveMillis(content, nowMillis)));
        return updates;
    }

    private static long timeToLiveMillis(Item.Content content, long nowMillis) {
        if (content.deadlineMillis() == 0) return 0;
        return Math.min(content.deadlineMillis() - nowMillis, StateCommand.Write.MAX_TIME_TO_LIVE_MILLIS);
    }

    /** Adds the difference, so that nobody sees a zero in between. Only a delete ends a window that is open. */
    private static List<StateCommand.Update> counterUpdates(Item item, Item current, long nowMillis) {
        String name = Namespaces.collectionOf(item.key());
        List<StateCommand.Update> updates = new ArrayList<>();
        boolean keepsWindows = sum(item, true) == sum(current, true);
        boolean deletes = !keepsWindows && current.contents().stream().anyMatch(window -> window.deadlineMillis() != 0);
        if (deletes) updates.add(new StateCommand.DeleteCounter(name));
        addIncrements(name, sum(item, false) - (deletes ? 0 : sum(current, false)), 0, updates);
        if (keepsWindows) return updates;
        // The longest first, since a change joins a window that ends sooner than it would.
        item.contents().stream()
                .filter(window -> window.deadlineMillis() != 0)
                .sorted(Comparator.comparingLong(Item.Content::deadlineMillis).reversed())
                .forEach(window -> addIncrements(name, window.number(), timeToLiveMillis(window, nowMillis), updates));
        return updates;
    }

    private static void addIncrements(
            String name, long total, long timeToLiveMillis, List<StateCommand.Update> updates) {
        for (long rest = total; rest != 0; ) {
            long delta = Math.clamp(rest, -CounterState.MAX_DELTA, CounterState.MAX_DELTA);
            updates.add(new StateCommand.Increment(name, delta, timeToLiveMillis));
            rest -= delta;
        }
    }
}
