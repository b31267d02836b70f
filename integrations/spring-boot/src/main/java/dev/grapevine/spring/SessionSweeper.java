package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineException;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the sessions that have timed out, removes what ended ones leave behind, and publishes the events of both.
 *
 * <p>Every instance sweeps, and none needs another to. But it first catches up with a majority. Otherwise an instance that was
 * paused or cut off would end the sessions that are in use on the others. For the same reason it does not trust its own clock, and
 * waits until the time of access has been purged.
 */
final class SessionSweeper implements SessionStore.Watcher, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SessionSweeper.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final ExtensionHost host;
    private final SessionStore store;
    private final BoundedStaleness staleness;
    private final Consumer<Event> events;
    private final long startMillis;
    private final List<Subscription> subscriptions = new ArrayList<>();
    private final Map<String, List<String>> ids = new ConcurrentHashMap<>(); // by key, also former ones; never iterated
    private final Set<String> unannounced = ConcurrentHashMap.newKeySet(); // keys; never iterated
    private final Set<String> unended = ConcurrentHashMap.newKeySet(); // keys, as the listener knows; never iterated
    // A listener that lags hears nothing of a key that came and went, but it does of its id, which lingers.
    private final Map<String, Publisher> heardOnlyById = new ConcurrentSkipListMap<>(); // by key
    private final NavigableSet<String> idle = new ConcurrentSkipListSet<>();
    private final SequencedMap<String, Long> orphanedNanos = new LinkedHashMap<>(); // oldest first; guarded by itself
    private boolean hasSweptAll;

    /** {@code end} is null if the session was created. */
    record Event(String key, String id, SessionStore.@Nullable End end) {}

    /** Who publishes the events of a session. */
    private enum Publisher {
        UNDECIDED,
        SWEEP
    }

    SessionSweeper(Grapevine node, SessionStore store, BoundedStaleness staleness, Consumer<Event> events) {
        this.store = store;
        this.staleness = staleness;
        this.events = events;
        host = ExtensionHost.of(node);
        startMillis = host.driver().epochMillis();
        subscriptions.addAll(store.watch(this));
        subscriptions.add(node.onHealthCheck(store::reasons));
        subscriptions.add(node.every(INTERVAL, this::sweep));
    }

    @Override
    public void onId(String id, String key) {
        ids.merge(
                key,
                List.of(id),
                (known, added) ->
                        Stream.concat(known.stream(), added.stream()).distinct().toList());
    }

    @Override
    public void onKey(String key) {
        unended.add(key);
    }

    @Override
    public void onCreated(String key) {
        synchronized (orphanedNanos) {
            if (store.hasRoot(key)) orphanedNanos.remove(key);
        }
        if (!isLeftToListener(key) || !host.hasSynced()) return;
        unannounced.add(key);
        announce(key);
    }

    @Override
    public void onIdAdded(String key) {
        if (unannounced.contains(key)) announce(key);
        else if (host.hasSynced() && ids.getOrDefault(key, List.of()).size() == 1)
            heardOnlyById.putIfAbsent(key, Publisher.UNDECIDED);
    }

    private boolean isLeftToListener(String key) {
        return heardOnlyById.remove(key, Publisher.UNDECIDED) || !heardOnlyById.containsKey(key);
    }

    private void publishIfGone(String key) {
        List<String> known = ids.get(key);
        if (known == null || !store.hasEnded(key)) return;
        String id = known.getLast();
        if (store.dataOf(id).createdMillis() < startMillis
                || !heardOnlyById.replace(key, Publisher.UNDECIDED, Publisher.SWEEP)) return;
        events.accept(new Event(key, id, null));
        events.accept(new Event(key, id, store.endOf(key)));
    }

    /** The data of a session moves with its id. If this listener has yet to hear of that id, it tries again when it does. */
    private void announce(String key) {
        for (String id : ids.getOrDefault(key, List.of())) {
            if (store.keyOf(id) == null) continue;
            if (store.dataOf(id).createdMillis() == 0) staleness.catchUp(); // packets can overtake each other
            long createdMillis = store.dataOf(id).createdMillis();
            if (createdMillis == 0) continue;
            unannounced.remove(key);
            boolean isOfInitialSync = createdMillis < startMillis; // this listener may lag behind it
            if (!isOfInitialSync) events.accept(new Event(key, id, null));
            return;
        }
    }

    @Override
    public void onEnded(String key) {
        unannounced.remove(key);
        List<String> known = ids.get(key);
        boolean isLeft = isLeftToListener(key);
        unended.remove(key);
        if (!isLeft || known == null) return;
        List<String> current =
                known.stream().filter(id -> store.keyOf(id) != null).toList();
        for (String id : current.isEmpty() ? List.of(known.getLast()) : current)
            events.accept(new Event(key, id, store.endOf(key)));
    }

    @Override
    public void onIdle(String key) {
        idle.add(key);
    }

    @Override
    public void onOrphan(String key) {
        synchronized (orphanedNanos) {
            orphanedNanos.putIfAbsent(key, host.driver().nowNanos());
        }
    }

    /** Returns the keys that became orphans longer ago than a login takes, or than the listeners of an end may take. */
    private List<String> oldOrphans() {
        long limitNanos = host.driver().nowNanos() - SessionStore.LINGER.toNanos();
        synchronized (orphanedNanos) {
            return orphanedNanos.entrySet().stream()
                    .takeWhile(orphan -> orphan.getValue() <= limitNanos)
                    .map(Map.Entry::getKey)
                    .toList();
        }
    }

    private void sweepOrphan(String key) {
        if (store.isOrphan(key)) {
            await(store.removeAccess(key));
            hasSweptAll &= ids.containsKey(key); // otherwise nothing leads to its attributes
        }
        synchronized (orphanedNanos) {
            if (!store.isOrphan(key)) orphanedNanos.remove(key);
        }
    }

    private void sweep() {
        heardOnlyById.keySet().forEach(this::publishIfGone);
        List<String> orphans = oldOrphans();
        // Only what was seen before catching up: all earlier writes of its writer are here afterwards.
        List<String> keys =
                idle.stream().filter(key -> !store.isIdleOnlyHere(key)).toList();
        if (keys.isEmpty() && orphans.isEmpty() && hasSweptAll || !host.hasSynced()) return;
        Set<String> withData = hasSweptAll ? Set.of() : store.idsWithData();
        try {
            if (!staleness.catchUpWithMajority()) return;
            keys.forEach(this::sweep);
            for (String id : withData) if (store.keyOf(id) == null) await(store.removeId(id)); // its instance crashed
            hasSweptAll = true;
            orphans.forEach(this::sweepOrphan);
        } catch (GrapevineException e) {
            LOG.debug("expired sessions are removed later: {}", e.getMessage()); // health has the reason
        }
    }

    private void sweep(String key) {
        idle.remove(key); // first, so that a later notice is not lost
        if (!store.isIdle(key)) return;
        if (store.isIdleOnlyHere(key)) { // a later access has arrived while catching up
            idle.add(key);
            return;
        }
        try {
            if (store.hasRoot(key)) {
                await(store.end(key, SessionStore.End.EXPIRED));
                return;
            }
            for (String id : ids.getOrDefault(key, List.of())) await(store.removeId(id));
            if (unended.contains(key)) return; // the listener needs the ids for its event, and then reports the key
            heardOnlyById.remove(key);
            ids.remove(key);
        } catch (GrapevineException e) {
            idle.add(key);
            throw e;
        }
    }

    private static void await(@Nullable CompletableFuture<WriteResult> write) {
        if (write != null) BoundedStaleness.join(write);
    }

    @Override
    public void close() {
        subscriptions.forEach(Subscription::close);
    }
}
