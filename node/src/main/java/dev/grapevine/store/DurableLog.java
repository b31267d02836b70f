package dev.grapevine.store;

import dev.grapevine.runtime.Answer;
import dev.grapevine.state.StorageRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the changes of a map that its owner keeps in memory. {@link #append} returns at once. A separate thread writes
 * the changes in batches, and forces them to disk after a while or on {@link #flush}. It writes only the last of several
 * changes of a key. Now and then it needs the whole map, to write a shorter file ({@link #wantsAll}). A thread that waits
 * for a flush writes itself if the other one sleeps.
 *
 * <p>If the disk fails, the log reports that ({@link #onTrouble}) and tries again every second until everything is
 * stored. Opening accepts whatever a crash or a bad sector left. Thread-safe. A directory has one owner at a time.
 */
public final class DurableLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DurableLog.class);
    private static final long PIECE_BYTES = 1 << 18;
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final Key DAMAGED = new Key(new byte[0]); // in the file until the owner has made up for the damage

    private final ReentrantLock turn = new ReentrantLock(); // to use the log and the requests
    private final MapLog log;
    private final List<Answer<Void>> requests = new ArrayList<>();
    private final long forceAfterNanos;
    private final String where;
    private final boolean isWhole;
    private final Thread writer =
            Thread.ofPlatform().daemon().name("grapevine-store").unstarted(this::run);
    // Guarded by this:
    private Work waiting = new Work();
    private Consumer<? super @Nullable IOException> trouble = failed -> {};
    private @Nullable IOException failure; // until everything is stored again
    private boolean closed;
    private int appends; // since the last flush
    private boolean flushesEach; // the owner waits for the disk after each change
    private Thread flusher = writer; // wrote for the last flush: the thread that waited for it, or the writer
    private long looksAtNanos; // when the writer wakes up by itself
    private volatile long forceAtNanos = System.nanoTime(); // an earlier process may not have forced its last changes
    private volatile boolean isCopying;
    private volatile long checkAfterNanos = System.nanoTime(); // the directory was fine until shortly before
    private volatile boolean isUnchecked; // something was written since

    private volatile boolean wantsAll;

    /** The writer's next step. */
    private static final class Work {
        final Map<Key, byte @Nullable []> changes = new LinkedHashMap<>();
        final List<Answer<Void>> flushes = new ArrayList<>();

        @Nullable
        Iterator<StorageRecord> all;

        boolean isLast;
        boolean isUrgent; // a flush will follow at once, so the disk begins now

        boolean isEmpty() {
            return changes.isEmpty() && flushes.isEmpty() && all == null;
        }
    }

    private DurableLog(MapLog log, long forceAfterNanos, String where, boolean isWhole) {
        this.log = log;
        this.forceAfterNanos = forceAfterNanos;
        this.where = where;
        this.isWhole = isWhole;
    }

    /**
     * Reads what an earlier run left in {@code directory}, and continues there.
     *
     * @param directory created if missing
     * @param sync how long after a change it is forced to disk, {@code >= 0}
     * @param found receives the map
     * @throws UncheckedIOException if the directory cannot be read or written, another owner has it, or another version
     *     of this library wrote it
     */
    public static DurableLog open(Path directory, Duration sync, Map<Key, byte[]> found) {
        boolean interrupted = Thread.interrupted(); // an interrupt would close the files
        try {
            return open(new DirectoryDisk(directory), sync, PIECE_BYTES, found);
        } catch (IOException failed) {
            String why = failed instanceof FileSystemException file
                    ? Objects.requireNonNullElse(file.getFile(), directory) + ": " + DirectoryLock.reason(failed)
                    : String.valueOf(failed.getMessage());
            throw new UncheckedIOException(
                    why.contains(directory.toString()) ? why : directory + " cannot be used: " + why, failed);
        } finally {
            if (interrupted) Thread.currentThread().interrupt();
        }
    }

    static DurableLog open(Disk disk, Duration sync, long pieceBytes, Map<Key, byte[]> found) throws IOException {
        try {
            MapLog log = new MapLog(disk, pieceBytes);
            Recovery recovery = log.open(found);
            if (recovery.isMissing()) LOG.warn("{}: {} is missing, and all that was stored in it", disk, MapLog.LOG);
            if (recovery.damagedBytes() > 0) {
                found.put(DAMAGED, new byte[0]);
                LOG.warn(
                        "{}: {} bytes of {} are damaged; all else is there, and {} has the file as it was",
                        disk,
                        recovery.damagedBytes(),
                        MapLog.LOG,
                        MapLog.DAMAGED);
            }
            if (recovery.tornBytes() > 0)
                LOG.info("{}: the last {} bytes of {} were not stored in full", disk, recovery.tornBytes(), MapLog.LOG);
            if (!log.isUsable()) {
                log.beginCopy(found.entrySet().stream()
                        .map(each -> new StorageRecord(each.getKey().bytes(), each.getValue()))
                        .iterator());
                while (!log.copy()) {}
            }
            DurableLog opened = new DurableLog(log, sync.toNanos(), disk.toString(), found.remove(DAMAGED) == null);
            opened.writer.start();
            return opened;
        } catch (IOException | RuntimeException | Error failed) {
            disk.close();
            throw failed;
        }
    }

    /** Whether nothing was damaged when this log was opened, or before without a call of {@link #repaired}. */
    public boolean isWhole() {
        return isWhole;
    }

    /** The owner has made up for the damage. */
    public void repaired() {
        if (!isWhole) append(List.of(new StorageRecord(DAMAGED.bytes(), null)));
    }

    /** The listener receives each failure to store something, and null once everything is stored again. */
    public synchronized void onTrouble(Consumer<? super @Nullable IOException> listener) {
        trouble = listener;
    }

    /**
     * Stores changes. After a crash, either all of them are stored or none. The caller must not change the arrays
     * afterwards.
     *
     * @throws IllegalArgumentException if a key is longer than 65,535 bytes, or a key and its value than 128 MiB
     */
    public void append(List<StorageRecord> changes) {
        for (StorageRecord each : changes) Records.check(each.key(), each.value());
        synchronized (this) {
            if (closed) return;
            for (StorageRecord each : changes) waiting.changes.put(new Key(each.key()), each.value());
            waiting.isUrgent = ++appends == 1 && flushesEach;
            wake(waiting.isUrgent && flusher != writer);
        }
    }

    /** Whether the owner should call {@link #offer}. */
    public boolean wantsAll() {
        return wantsAll;
    }

    /**
     * Provides the whole map as it is now, after all earlier changes.
     *
     * @param all read later by another thread
     */
    public synchronized void offer(Iterator<StorageRecord> all) {
        wantsAll = false;
        waiting.all = all;
        notifyAll();
    }

    /** Completes when all earlier changes are written and forced to disk. Fails if the disk fails. */
    public synchronized CompletableFuture<Void> flush() {
        Function<Object, @Nullable Void> nothing = done -> null;
        Answer<Void> flush = new Answer<>(nothing, hasArrived -> help());
        if (closed) flush.completeExceptionally(new IOException(where + " is closed"));
        else waiting.flushes.add(flush);
        flushesEach = appends == 1;
        appends = 0;
        wake(flushesEach && flusher == Thread.currentThread());
        return flush;
    }

    /** Wakes the writer, unless another thread will probably write and the writer looks soon anyway. */
    private void wake(boolean isOthersTurn) {
        boolean looksSoon = looksAtNanos != Long.MAX_VALUE && looksAtNanos - System.nanoTime() <= CHECK_NANOS;
        if (!isOthersTurn || !looksSoon) notifyAll();
    }

    // ---- the writer ----

    private void run() {
        for (boolean isLast = false; !isLast; ) {
            awaitWork();
            turn.lock();
            try {
                isLast = pass();
            } finally {
                turn.unlock();
            }
        }
        try {
            log.close();
        } catch (IOException failed) {
            LOG.warn("{}: cannot close", where, failed);
        }
    }

    private synchronized void awaitWork() {
        long retryNanos = System.nanoTime() + RETRY_NANOS;
        while (failure != null && !closed && await(retryNanos)) {}
        while (waiting.isEmpty() && !closed && failure == null && !isCopying && await(dueNanos())) {}
        // An owner who always waits for the disk will do so at once, and then writes itself.
        long soonNanos = System.nanoTime() + PATIENCE_NANOS;
        while (waiting.isUrgent && waiting.flushes.isEmpty() && !closed && await(soonNanos)) {}
    }

    /** When the writer has something to do without new work. */
    private long dueNanos() {
        return isUnchecked ? Math.min(forceAtNanos, checkAfterNanos) : forceAtNanos;
    }

    /** A thread that waits for the disk writes itself, unless another one has begun. That saves changes of threads. */
    private void help() {
        boolean canHelp = turn.tryLock();
        if (canHelp) {
            try {
                canHelp = isSimple();
                if (canHelp) pass();
            } finally {
                turn.unlock();
            }
        }
        if (!canHelp) {
            synchronized (this) {
                notifyAll();
            }
        }
    }

    private synchronized boolean isSimple() {
        return !waiting.isEmpty() && waiting.all == null && !closed && failure == null && !isCopying;
    }

    private synchronized Work take() {
        Work next = waiting;
        if (!next.flushes.isEmpty()) flusher = Thread.currentThread();
        next.isLast = closed;
        waiting = new Work();
        return next;
    }

    /** Stores what waits. The caller has the turn. Returns whether nothing can follow. */
    private boolean pass() {
        Work next = take();
        long forceAt = forceAtNanos;
        boolean wasUnchecked = isUnchecked;
        boolean isEarly = System.nanoTime() - dueNanos() < 0;
        if (next.isEmpty() && !next.isLast && failure == null && !isCopying && isEarly)
            return false; // another thread was faster
        requests.addAll(next.flushes);
        try {
            if (System.nanoTime() - checkAfterNanos >= 0) {
                log.check();
                checkAfterNanos = System.nanoTime() + CHECK_NANOS;
                isUnchecked = false;
            } else if (!next.changes.isEmpty()) isUnchecked = true;
            if (next.all != null) log.beginCopy(next.all);
            log.append(next.changes);
            if (forceAt == Long.MAX_VALUE && !next.changes.isEmpty()) forceAt = System.nanoTime() + forceAfterNanos;
            boolean isDue = next.isUrgent || !requests.isEmpty() || next.isLast || System.nanoTime() - forceAt >= 0;
            if (forceAt != Long.MAX_VALUE && isDue) {
                log.force();
                forceAt = Long.MAX_VALUE;
            }
            log.copy();
            if (log.isUsable()) {
                report(null);
                if (forceAt == Long.MAX_VALUE) addSatisfied(requests);
                complete(requests, null);
            } else if (!log.isCopying())
                throw failure == null ? new IOException("everything must be written again") : failure;
        } catch (IOException | RuntimeException | Error failed) {
            log.giveUpCopy();
            IOException why = failed instanceof IOException io ? io : new IOException(failed);
            if (log.isUsable()) retry(next.changes);
            wantsAll = log.shouldCopy();
            report(why);
            complete(requests, why);
        }
        synchronized (this) {
            forceAtNanos = forceAt;
            isCopying = log.isCopying();
            wantsAll = log.shouldCopy() && waiting.all == null;
            if (failure != null || isCopying || isUnchecked && !wasUnchecked) notifyAll(); // the writer continues
        }
        return next.isLast && (log.isUsable() || !log.isCopying());
    }

    /** Everything taken so far is on disk. Adds the requests that came meanwhile, unless there are newer changes. */
    private synchronized void addSatisfied(List<Answer<Void>> requests) {
        if (!waiting.changes.isEmpty()) return;
        requests.addAll(waiting.flushes);
        waiting.flushes.clear();
    }

    /** Waits for a change. Returns false once {@code untilNanos} has passed. */
    @SuppressWarnings("WaitNotInLoop") // the callers loop
    private boolean await(long untilNanos) {
        long nanos = untilNanos == Long.MAX_VALUE ? Long.MAX_VALUE : untilNanos - System.nanoTime();
        looksAtNanos = untilNanos;
        try {
            TimeUnit.NANOSECONDS.timedWait(this, nanos); // returns at once if it is late
        } catch (InterruptedException nobodyDoes) {
            return false;
        }
        return nanos > 0;
    }

    /** Adds changes that were not stored to those that wait, unless these are newer. */
    private synchronized void retry(Map<Key, byte @Nullable []> changes) {
        changes.forEach((key, value) -> {
            if (!waiting.changes.containsKey(key)) waiting.changes.put(key, value);
        });
    }

    private void report(@Nullable IOException now) {
        Consumer<? super @Nullable IOException> listener;
        synchronized (this) {
            if (failure == null && now == null) return;
            if (now == null) LOG.info("{}: all is stored again", where);
            else if (failure == null) LOG.error("{}: cannot store; trying again every second", where, now);
            failure = now;
            listener = trouble;
        }
        listener.accept(now);
    }

    private static void complete(List<Answer<Void>> requests, @Nullable IOException failed) {
        for (Answer<Void> each : requests) each.arrived(failed == null ? true : failed, Thread::startVirtualThread);
        requests.clear();
    }

    /**
     * Writes and forces all changes, and waits until that is done.
     *
     * @throws UncheckedIOException if the disk fails; changes that were not stored are lost
     */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        boolean interrupted = false;
        while (true) {
            try {
                writer.join();
                break;
            } catch (InterruptedException later) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
        IOException lost = failure; // the writer has ended
        if (lost != null)
            throw new UncheckedIOException(where + " is closed, and not all is stored: " + lost.getMessage(), lost);
    }
}
