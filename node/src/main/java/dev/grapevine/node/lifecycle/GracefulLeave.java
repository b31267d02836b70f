package dev.grapevine.node.lifecycle;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.LeaveResult;
import dev.grapevine.core.Command;
import dev.grapevine.node.backing.StoredMaps;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.Drain;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/** The steps of a graceful leave: hand off ring keys, drain acknowledged writes, announce the leave, and answer the last requests. Thread-safe. */
public final class GracefulLeave {
    private static final long ANNOUNCE_TIMEOUT_NANOS = 4_000_000_000L;
    private static final int MAX_LOGGED_ITEMS = 10;

    private final String name;
    private final Driver driver;
    private final ListenerRegistry listeners;
    private final Supplier<CompletableFuture<Void>> handOff;
    private final Supplier<CompletableFuture<List<String>>> save;
    private final Supplier<List<String>> setAside;
    private final long drainTimeoutNanos;
    private final IntSupplier collectionsOnlyInMemory;
    private @Nullable CompletableFuture<LeaveResult> drained; // guarded by this
    private @Nullable CompletableFuture<LeaveResult> left; // guarded by this

    /**
     * @param handOff hands off ring keys, and then passes buffered writes to the machine; idempotent
     * @param save passes the drained writes to the backing store, and returns what that has not confirmed
     * @param setAside describes the values that are set aside
     */
    public GracefulLeave(
            String name,
            Driver driver,
            ListenerRegistry listeners,
            Supplier<CompletableFuture<Void>> handOff,
            Supplier<CompletableFuture<List<String>>> save,
            Supplier<List<String>> setAside,
            Duration drainTimeout,
            IntSupplier collectionsOnlyInMemory) {
        this.name = name;
        this.driver = driver;
        this.listeners = listeners;
        this.handOff = handOff;
        this.save = save;
        this.setAside = setAside;
        this.collectionsOnlyInMemory = collectionsOnlyInMemory;
        this.drainTimeoutNanos = Math.min(TimeUnit.NANOSECONDS.convert(drainTimeout), Long.MAX_VALUE / 4);
    }

    /** Starts the leave, or repeats the steps that failed. */
    public synchronized CompletableFuture<LeaveResult> start() {
        if (left == null || left.isCompletedExceptionally())
            left = drain().thenCompose(result -> submit(new MemberCommand.Leave(), done -> result));
        return left.copy();
    }

    private synchronized CompletableFuture<LeaveResult> drain() {
        if (drained == null || drained.isCompletedExceptionally())
            drained = handOff.get()
                    .thenCompose(done -> submit(new Drain.Start(drainTimeoutNanos), Drain.Result.class::cast))
                    .thenCompose(result -> save.get().thenApply(unsaved -> report(result, unsaved)));
        return drained;
    }

    /** Bypasses the limit of the command queue, which the application may have filled. */
    private <T> CompletableFuture<T> submit(Command command, Function<Object, T> conversion) {
        return driver.commandLazily(() -> command).thenApply(conversion);
    }

    /** Leaves, and blocks until that has succeeded, failed or timed out. */
    public void await() {
        try {
            handOff.get().get();
            start().get(
                            drainTimeoutNanos + StoredMaps.STOP_TIMEOUT.toNanos() + ANNOUNCE_TIMEOUT_NANOS,
                            TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            LOG.warn("{} was interrupted while leaving; its latest writes may be lost", name);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("{} closed without a graceful leave: {}", name, e.toString());
        }
    }

    private LeaveResult report(Drain.Result drain, List<String> unsaved) {
        // What the backing store has confirmed needs no node that stays.
        List<String> undrained = unsaved.isEmpty() ? drain.unstored() : drain.unconfirmed();
        List<String> stranded = new ArrayList<>(unsaved);
        stranded.addAll(setAside.get());
        List<String> unconfirmed = new ArrayList<>(undrained);
        unconfirmed.addAll(stranded);
        LeaveResult result = new LeaveResult(unconfirmed, undrained.isEmpty() ? List.of() : drain.missing());
        for (String writes : stranded) LOG.warn("{} leaves, and could not pass on {}", name, writes);
        int collections = drain.isLast() ? collectionsOnlyInMemory.getAsInt() : 0;
        if (collections > 0)
            LOG.warn(
                    "{} stops as the last live member and has no data directory, so the replicated state ({}) ends with it: set a data directory to keep it",
                    name,
                    collections == 1 ? "1 collection" : collections + " collections");
        if (result.isDrained()) return result;
        listeners.publish(result);
        if (undrained.isEmpty()) return result;
        boolean isExpected = drain.missing().isEmpty() && (collections > 0 || !drain.timedOut());
        Level expected = drain.isLast() ? Level.DEBUG : Level.INFO; // when all stop, nobody can confirm anything
        LOG.atLevel(isExpected ? expected : Level.WARN)
                .log(
                        "{} leaves with data that no staying member has confirmed: {}{}",
                        name,
                        abbreviate(undrained, "; ").replaceAll("\\p{Cc}", "?"),
                        drain.missing().isEmpty() ? "" : "; missing: " + abbreviate(drain.missing(), ", "));
        return result;
    }

    private static String abbreviate(List<String> items, String separator) {
        int shown = Math.min(items.size(), MAX_LOGGED_ITEMS);
        return String.join(separator, items.subList(0, shown))
                + (shown < items.size() ? " and " + (items.size() - shown) + " more" : "");
    }
}
