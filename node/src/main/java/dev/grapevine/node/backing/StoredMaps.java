package dev.grapevine.node.backing;

import dev.grapevine.BackingStore;
import dev.grapevine.BackingStore.Row;
import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.GrapevineException;
import dev.grapevine.NodeHealth;
import dev.grapevine.RejectedException;
import dev.grapevine.Rpc;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.state.CollectionType;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.tasks.BlockingCalls;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import dev.grapevine.wire.Hash;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps LWW maps in a {@link BackingStore}, by write-behind: each member saves its own writes. What that misses, because a writer
 * crashed or the store was down, a {@linkplain MapReconciler reconciliation} repairs. A member runs one when it starts, when it
 * leaves, and when it is its {@linkplain ReconciliationTurns turn}. One task at a time does all that, off the event loop.
 * Thread-safe.
 */
public final class StoredMaps implements NodeHealth.Check {
    /** How long a node that stops waits for the store. */
    public static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private static final int RETRY_SECONDS = 3;
    private static final int SLOW_PASS_SECONDS = 20; // as for a disk, and before a flush times out
    private static final int MAX_UNSAVED_ROWS = 100_000; // only deletes could outgrow the replica

    private final Replica replica;
    private final Driver driver;
    private final List<String> maps;
    private final Set<String> namespaces;
    private final BooleanSupplier hasSynced;
    private final StoreCalls store;
    private final UnsavedRows unsaved = new UnsavedRows();
    private final MapReconciler reconciler;
    private final ReconciliationTurns turns;
    private final LoadedPeers peers;
    private volatile boolean isLoaded;
    private volatile boolean isLeaving;
    private volatile @Nullable String failure;
    private volatile List<String> outdated = List.of(); // as map/key
    private volatile List<String> withheld = List.of(); // the maps in which an unsynced leaver is ahead of the store
    private volatile int passSeconds; // written under this lock

    // Guarded by this. A pass does what was asked before it began.
    private final List<Wait> waits = new ArrayList<>();
    private long passes; // that have begun
    private boolean isRunning;
    private boolean hasWork;
    private boolean mustReconcile = true;
    private volatile boolean hasDroppedRows; // which only a reconciliation finds
    private int retrySeconds;
    private int outdatedSeconds;

    /** @param afterPass the last pass that is too early to end it; -1 for a wait until the maps are loaded */
    private record Wait(long afterPass, CompletableFuture<Void> future) {}

    /** @param retention for how long the store keeps the rows of deleted keys */
    public StoredMaps(
            BackingStore store,
            List<String> maps,
            String cluster,
            Duration retention,
            Replica replica,
            MemberList members,
            Rpc rpc,
            BooleanSupplier hasSynced) {
        this.replica = replica;
        this.driver = replica.driver();
        this.maps = List.copyOf(new TreeSet<>(maps));
        this.namespaces = maps.stream().map(Namespaces::lwwMap).collect(Collectors.toSet());
        this.hasSynced = hasSynced;
        this.store = new StoreCalls(store, cluster, driver);
        reconciler = new MapReconciler(replica, this.store, unsaved, retention.toMillis());
        String id = Long.toHexString(Hash.of(String.join("\n", this.maps)));
        turns = new ReconciliationTurns(replica, id);
        peers = new LoadedPeers(replica, members, rpc, id);
    }

    public void start() {
        Set<String> stored = new TreeSet<>(namespaces);
        stored.add(ReconciliationTurns.NAMESPACE); // its loss is none, since the next reconciliation writes it again
        driver.post(new StateCommand.SetStored(List.copyOf(stored)));
        peers.answer(this::isLoaded);
    }

    /** Returns whether the replica has what the store had at some time since the cluster started. */
    public boolean isLoaded() {
        return isLoaded;
    }

    /** Returns how many of the maps are not empty. */
    public int collectionCount() {
        return (int) maps.stream()
                .filter(map -> replica.machine().quotas().collectionBytes(CollectionType.LWW_MAP.collection(map)) > 0)
                .count();
    }

    /** Called on the event loop. */
    public void onChanged(StateEvent.Changed change) {
        if (!namespaces.contains(change.key().namespace()) || change.after().isTombstone()) return;
        Sibling latest = change.after().latest();
        boolean isNew =
                change.before().isTombstone() || change.before().latest().timestamp() < latest.timestamp();
        if (!isNew || !latest.origin().equals(replica.machine().sharedOrigin())) return;
        boolean fits = unsaved.size() < MAX_UNSAVED_ROWS;
        if (fits) unsaved.add(change.key(), UnsavedRows.rowOf(change.key(), latest));
        synchronized (this) {
            hasDroppedRows |= !fits;
            request(!fits);
        }
    }

    @Override
    public void onSecond() {
        store.onSecond();
        boolean isTurn = isLoaded && turns.onSecond();
        synchronized (this) {
            if (retrySeconds > 0) retrySeconds--;
            passSeconds = isRunning ? passSeconds + 1 : 0;
            // The turns may go to others, but what this node reports must stay true.
            if (!outdated.isEmpty() && ++outdatedSeconds % ReconciliationTurns.INTERVAL_SECONDS == 0) request(true);
            if (isTurn || failure != null || mustReconcile && hasSynced.getAsBoolean()) request(isTurn);
        }
    }

    /** Completes when the maps are {@linkplain #isLoaded loaded}. The node must have finished its initial sync. */
    public CompletableFuture<Void> whenLoaded(long timeoutNanos) {
        CompletableFuture<Void> loaded = driver.promise();
        synchronized (this) {
            if (!isLoaded) {
                waits.add(new Wait(-1, loaded));
                request(false);
            } else loaded.complete(null);
        }
        return limit(loaded, timeoutNanos, "has not loaded");
    }

    /** Completes when the store has all writes so far, also those that still wait for flow control. */
    public CompletableFuture<Void> flush(long timeoutNanos) {
        return limit(replica.afterAllWrites(() -> afterNextPass(false, timeoutNanos)), timeoutNanos, "has not saved");
    }

    /** Like {@link #flush}, also for accepted writes and those of others, which may have crashed. */
    public CompletableFuture<Void> saveAll() {
        return replica.afterAcceptedWrites(() -> afterNextPass(true, STOP_TIMEOUT.toNanos()));
    }

    public void reconcileSoon() {
        request(true);
    }

    /** Saves all for the last time, and returns what is unconfirmed. */
    public CompletableFuture<List<String>> finish() {
        isLeaving = true;
        return saveAll().handle((done, error) -> {
            List<String> behind = error == null ? withheld : maps;
            if (behind.isEmpty()) return List.of();
            String cause = error == null
                    ? "this node has not finished its initial sync, so its copy may be out of date and is not saved"
                    : problem();
            return List.of("the latest writes of " + String.join(", ", behind) + " in " + store + ": " + cause);
        });
    }

    private CompletableFuture<Void> afterNextPass(boolean reconciles, long timeoutNanos) {
        CompletableFuture<Void> saved = driver.promise();
        synchronized (this) {
            waits.add(new Wait(passes, saved));
            if (reconciles) retrySeconds = 0;
            request(reconciles);
        }
        return limit(saved, timeoutNanos, "has not saved");
    }

    private CompletableFuture<Void> limit(CompletableFuture<Void> future, long timeoutNanos, String what) {
        if (future.isDone()) return future;
        CompletableFuture<Void> timer = driver.delay(Math.min(timeoutNanos, Long.MAX_VALUE / 4));
        // The caller's stages must not run on the timer's thread.
        timer.whenCompleteAsync(
                (due, error) -> {
                    if (!future.isDone()) future.completeExceptionally(notDone(what));
                },
                driver.executor());
        future.whenComplete((done, error) -> {
            synchronized (this) {
                waits.removeIf(wait -> wait.future.equals(future));
            }
            timer.complete(null);
        });
        if (driver.closed().isDone()) future.completeExceptionally(notDone(what));
        return future;
    }

    private GrapevineException notDone(String what) {
        String message = replica.owner() + " " + what + " " + String.join(", ", maps);
        return driver.closed().isDone()
                ? new RejectedException(RejectionReason.CLOSED, message + ": the node is closed")
                : new ClusterTimeoutException(message + " in time (" + store + "): " + problem(), List.of());
    }

    /** Ends all waits, because the node has stopped. */
    public void onClosed() {
        for (Wait wait : waits()) wait.future.completeExceptionally(notDone("has stopped waiting for"));
    }

    private synchronized List<Wait> waits() {
        return List.copyOf(waits);
    }

    // ---- the task ----

    private synchronized void request(boolean reconciles) {
        mustReconcile |= reconciles;
        hasWork = true;
        if (isRunning || retrySeconds > 0 || driver.closed().isDone()) return;
        isRunning = true;
        driver.executor().execute(this::runPass);
    }

    private void runPass() {
        long pass = beginPass();
        String error = "an internal error";
        try {
            driver.read(() -> true); // a write completes, and a sync ends, before the event loop tells this class
            error = work(takeReconciliation());
        } finally {
            endPass(error);
        }
        if (error == null && !hasDroppedRows)
            for (Wait wait : waits()) if (wait.afterPass >= 0 && wait.afterPass < pass) wait.future.complete(null);
    }

    private synchronized long beginPass() {
        hasWork = false;
        passSeconds = 0;
        return ++passes;
    }

    /** Before the initial sync, a reconciliation would load what the peers are about to send. */
    private synchronized boolean takeReconciliation() {
        if (!mustReconcile || !hasSynced.getAsBoolean()) return false;
        mustReconcile = false;
        hasDroppedRows = false;
        return true;
    }

    private synchronized boolean isReconciliationDue() {
        return mustReconcile;
    }

    private synchronized void endPass(@Nullable String error) {
        failure = error;
        isRunning = false;
        if (error != null) retrySeconds = RETRY_SECONDS;
        else if (hasWork) request(false);
    }

    /** Returns the first failure; null if there was none. */
    private @Nullable String work(boolean reconciles) {
        Exception first = null;
        Map<String, List<Row>> rows = new TreeMap<>();
        try {
            if (reconciles) reconcile(rows);
        } catch (Exception e) {
            first = e;
            request(true);
            failure = BlockingCalls.describe(e);
            if (!isLoaded && !isLeaving && peers.awaitMaps(turns.lastMember())) onLoaded();
        }
        try {
            unsaved.saveAll(store);
            if (first == null) withheld = isLeaving && isReconciliationDue() ? mapsAheadOfStore() : List.of();
            if (first == null && reconciles && !isLeaving) {
                for (var map : rows.entrySet()) reconciler.purge(map.getKey(), map.getValue());
                turns.onReconciled();
            }
        } catch (Exception e) {
            if (first == null) first = e;
        }
        return first == null ? null : BlockingCalls.describe(first);
    }

    private void reconcile(Map<String, List<Row>> rowsByMap) throws Exception {
        List<String> found = new ArrayList<>();
        for (String map : maps) {
            long reconciledTimestamp = turns.lastTimestamp();
            List<Row> rows = store.load(map);
            rowsByMap.put(map, rows);
            MapReconciler.Differences differences = reconciler.compare(map, rows, reconciledTimestamp);
            for (String key : differences.outdated()) found.add(map + "/" + key);
            List<Row> ahead = differences.ahead();
            if (isLeaving) continue;
            if (!ahead.isEmpty() && replica.machine().quotas().hasOverflowed())
                throw new IllegalStateException("the replicated state does not fit this node's heap");
            reconciler.load(map, ahead);
        }
        outdated = found;
        if (!isLeaving) onLoaded();
    }

    /** Only compares: before the initial sync, the replica may be that of an old disk, whose deleted keys must not return. */
    private List<String> mapsAheadOfStore() throws Exception {
        List<String> ahead = new ArrayList<>();
        for (String map : maps) if (reconciler.isAheadOfStore(map)) ahead.add(map);
        return ahead;
    }

    private void onLoaded() {
        isLoaded = true;
        for (Wait wait : waits()) if (wait.afterPass < 0) wait.future.complete(null);
    }

    private String problem() {
        String delay = hasDroppedRows && !hasSynced.getAsBoolean()
                ? "so many writes are saved only after the initial sync"
                : "it is slow";
        return store.hangs() ? "it does not respond" : Objects.requireNonNullElse(failure, delay);
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        List<String> rows = outdated;
        String message;
        if (failure != null || store.hangs() || passSeconds >= SLOW_PASS_SECONDS) {
            String consequence = isLoaded ? "a stop of all members may lose recent writes" : "this node is not ready";
            message = " fails (" + problem() + "), so " + consequence + ": repair it, and keep a member running";
        } else if (!rows.isEmpty()) {
            message = " is out of date: it has " + rows.size()
                    + " keys that were deleted more than maxSeparation ago, such as " + rows.getFirst()
                    + ". They come back after a stop of all members: remove or put them again";
        } else return List.of();
        return List.of(new NodeHealth.Reason(NodeHealth.Kind.BACKING_STORE_FAILING, maps, store + message));
    }
}
