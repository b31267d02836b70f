package dev.grapevine.store;

import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.state.StorageRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * A write-ahead log for a map that its owner keeps in memory. {@link #append} does not block: a writer thread batches
 * changes, coalesces those of one key, and fsyncs after an interval or on {@link #flush} (group commit). To compact the
 * log it asks the owner for a snapshot ({@link #needsSnapshot}).
 *
 * <p>Disk errors are reported ({@link #onError}) and retried every second. Recovery tolerates torn writes and corrupt
 * sectors. Thread-safe; the directory is locked exclusively.
 */
public final class WriteAheadLog implements AutoCloseable {
    /** How long a write may take, including its wait for the one before, until the disk counts as failing. */
    public static final Duration STALL = Duration.ofSeconds(20);

    private static final Logger LOG = LoggerFactory.getLogger(WriteAheadLog.class);
    private static final long COMPACTION_STEP_BYTES = 1 << 18;
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final StoreKey CORRUPTION_MARKER =
            new StoreKey(new byte[0]); // marks a corrupt log until the owner has repaired it

    private final MapLog log;
    private final List<CompletableFuture<Void>> pendingFlushes = new ArrayList<>();
    private final long fsyncIntervalNanos;
    private final String location;
    private final boolean isIntact;
    private final boolean wasMissing;
    private final @Nullable SimulatedStorage simulated;
    private final Logger logger;
    private final Writer writer;
    // Guarded by this:
    private Batch pending = new Batch();
    private Consumer<? super @Nullable IOException> errorListener = error -> {};
    private volatile @Nullable IOException failure; // set until the disk recovers
    private boolean closed;
    // Used only by the writer thread:
    private long nextFsyncNanos;
    private boolean isCompacting;
    private long nextCheckNanos; // when the lock and file are next verified
    private boolean isUnchecked; // written since the last verification

    private volatile boolean needsSnapshot;
    private volatile LongConsumer fsyncListener = nanos -> {};
    private volatile long writingSinceNanos = Long.MAX_VALUE;
    private volatile boolean hasFallenBehind; // the last fsync came too late, and newer changes wait for the next

    /** The writer's next batch. */
    private static final class Batch {
        final Map<StoreKey, byte @Nullable []> changes = new LinkedHashMap<>();
        final List<CompletableFuture<Void>> flushes = new ArrayList<>();

        @Nullable
        Iterator<StorageRecord> snapshot;

        boolean isLast;
        boolean isFsyncDue;
        boolean hasFailed;
        long queuedNanos = Long.MAX_VALUE; // of its first change or flush
        long writtenNanos;

        boolean isEmpty() {
            return changes.isEmpty() && flushes.isEmpty() && snapshot == null;
        }
    }

    private WriteAheadLog(
            MapLog log,
            long fsyncIntervalNanos,
            String location,
            boolean isIntact,
            boolean wasMissing,
            @Nullable SimulatedStorage simulated) {
        this.log = log;
        this.fsyncIntervalNanos = fsyncIntervalNanos;
        this.location = location;
        this.isIntact = isIntact;
        this.wasMissing = wasMissing;
        this.simulated = simulated;
        logger = loggerFor(simulated);
        writer = simulated == null ? new ThreadWriter() : new SimulatedWriter(simulated);
        nextFsyncNanos = nowNanos(); // a previous process may not have fsynced
        nextCheckNanos = nextFsyncNanos;
    }

    private static Logger loggerFor(@Nullable SimulatedStorage simulated) {
        return simulated == null ? LOG : NOPLogger.NOP_LOGGER;
    }

    private long nowNanos() {
        return simulated == null ? System.nanoTime() : simulated.nowNanos();
    }

    /**
     * Recovers the log in {@code directory} and opens it for appending.
     *
     * @param directory created if missing
     * @param fsyncInterval maximum delay between a change and its fsync, {@code >= 0}
     * @param recovered receives the recovered map
     * @throws UncheckedIOException if the directory is unusable or locked, or has an unsupported format version
     */
    public static WriteAheadLog open(Path directory, Duration fsyncInterval, Map<StoreKey, byte[]> recovered) {
        return open(directory, fsyncInterval, recovered, null);
    }

    /** Like {@link #open(Path, Duration, Map)}, in a simulation unless {@code simulated} is null. */
    public static WriteAheadLog open(
            Path directory,
            Duration fsyncInterval,
            Map<StoreKey, byte[]> recovered,
            @Nullable SimulatedStorage simulated) {
        boolean interrupted = Thread.interrupted(); // an interrupt would close the files
        try {
            Disk disk = simulated == null ? new DirectoryDisk(directory) : simulated.open(directory);
            return open(disk, fsyncInterval, COMPACTION_STEP_BYTES, recovered, simulated);
        } catch (IOException error) {
            String cause = error instanceof FileSystemException file
                    ? Objects.requireNonNullElse(file.getFile(), directory) + ": " + DirectoryLock.reason(error)
                    : String.valueOf(error.getMessage());
            throw new UncheckedIOException(
                    cause.contains(directory.toString()) ? cause : directory + " cannot be used: " + cause, error);
        } finally {
            if (interrupted) Thread.currentThread().interrupt();
        }
    }

    static WriteAheadLog open(Disk disk, Duration fsyncInterval, long stepBytes, Map<StoreKey, byte[]> recovered)
            throws IOException {
        return open(disk, fsyncInterval, stepBytes, recovered, null);
    }

    private static WriteAheadLog open(
            Disk disk,
            Duration fsyncInterval,
            long stepBytes,
            Map<StoreKey, byte[]> recovered,
            @Nullable SimulatedStorage simulated)
            throws IOException {
        Logger logger = loggerFor(simulated);
        try {
            MapLog log = new MapLog(disk, stepBytes);
            Recovery recovery = log.open(recovered);
            if (recovery.isMissing()) logger.warn("{}: {} is missing; its contents are lost", disk, MapLog.LOG);
            if (recovery.corruptBytes() > 0) {
                logger.warn(
                        "{}: {} is corrupt or truncated: at least {} bytes are lost, and {} records remain; the original file is preserved as {}",
                        disk,
                        MapLog.LOG,
                        recovery.corruptBytes(),
                        recovered.size(),
                        MapLog.CORRUPT);
                recovered.put(CORRUPTION_MARKER, new byte[0]);
            }
            if (recovery.tornBytes() > 0)
                logger.info(
                        "{}: discarded a torn write of {} bytes at the end of {}",
                        disk,
                        recovery.tornBytes(),
                        MapLog.LOG);
            if (!log.isUsable()) {
                log.startCompaction(recovered.entrySet().stream()
                        .map(record -> new StorageRecord(record.getKey().bytes(), record.getValue()))
                        .iterator());
                while (!log.compactStep()) {}
            }
            WriteAheadLog opened = new WriteAheadLog(
                    log,
                    fsyncInterval.toNanos(),
                    disk.toString(),
                    recovered.remove(CORRUPTION_MARKER) == null,
                    recovery.isMissing(),
                    simulated);
            opened.writer.start();
            return opened;
        } catch (IOException | RuntimeException | Error error) {
            disk.close();
            throw error;
        }
    }

    /**
     * Returns false if corruption was found, by this process or an earlier one, and {@link #markRepaired} has not been
     * called since.
     */
    public boolean isIntact() {
        return isIntact;
    }

    /** Returns whether the directory had been used before, but had no log. */
    public boolean wasMissing() {
        return wasMissing;
    }

    /** Returns where the log of this directory is preserved if it is corrupt. */
    public static Path damagedCopy(Path directory) {
        return directory.resolve(DirectoryDisk.FILES).resolve(MapLog.CORRUPT);
    }

    /** Clears the corruption marker, once the owner has dealt with the lost data. */
    public void markRepaired() {
        if (!isIntact) append(List.of(new StorageRecord(CORRUPTION_MARKER.bytes(), null)));
    }

    /** Sets the listener for write failures. It receives null once the disk has recovered. */
    public synchronized void onError(Consumer<? super @Nullable IOException> listener) {
        errorListener = listener;
    }

    /** Sets who gets the nanoseconds that each fsync took, on the writer thread. */
    public void onFsync(LongConsumer listener) {
        fsyncListener = listener;
    }

    /** Reports to the listeners of a closed log, which this one continues. */
    public void takeListenersOf(WriteAheadLog earlier) {
        onError(earlier.errorListener);
        onFsync(earlier.fsyncListener);
    }

    /** Returns how many changed records wait for the writer thread. */
    public synchronized int queuedRecords() {
        return pending.changes.size();
    }

    /**
     * Appends a batch of changes atomically. The caller must not modify the arrays afterwards.
     *
     * @throws IllegalArgumentException if a key exceeds 65,535 bytes, or a key and value together 128 MiB
     */
    public void append(List<StorageRecord> changes) {
        for (StorageRecord record : changes) RecordCodec.check(record.key(), record.value());
        synchronized (this) {
            if (closed) return;
            for (StorageRecord record : changes) pending.changes.put(new StoreKey(record.key()), record.value());
            if (!changes.isEmpty()) noteQueued();
            writer.wake();
        }
    }

    private void noteQueued() {
        if (pending.queuedNanos == Long.MAX_VALUE) pending.queuedNanos = nowNanos();
    }

    /** Returns whether the owner should call {@link #offerSnapshot}, because a compaction is due. */
    public boolean needsSnapshot() {
        return needsSnapshot;
    }

    /**
     * Provides a snapshot of the map that includes all changes appended so far.
     *
     * @param snapshot iterated later by the writer thread
     */
    public synchronized void offerSnapshot(Iterator<StorageRecord> snapshot) {
        needsSnapshot = false;
        pending.snapshot = snapshot;
        writer.wake();
    }

    /**
     * Returns a future that completes when all earlier changes are fsynced, or fails on a disk error. Its stages may run on the
     * writer thread, so they must not block.
     */
    public synchronized CompletableFuture<Void> flush() {
        if (closed) return CompletableFuture.failedFuture(new IOException(location + " is closed"));
        CompletableFuture<Void> flush = new CompletableFuture<>();
        pending.flushes.add(flush);
        noteQueued();
        writer.wake();
        return flush;
    }

    /**
     * Blocks for a {@link #flush}. In a simulation it takes no time.
     *
     * @throws java.util.concurrent.CompletionException on a disk error
     */
    public void flushAndWait() {
        writer.await(flush());
    }

    /**
     * Says why changes do not reach the disk: the last write has failed, or writes have stalled and not caught up since.
     *
     * @param atRisk what a crash would lose
     */
    public List<Reason> reasons(Path directory, String atRisk) {
        Object problem = hasFallenBehind || isStalled() ? "the disk is too slow or does not respond" : failure;
        if (problem == null) return List.of();
        String message = "cannot write to " + directory + " (" + problem + "), so a crash would lose " + atRisk
                + ": free space or repair the volume";
        return List.of(new Reason(
                Kind.DISK_FAILING, List.of(directory.toString()), Instant.EPOCH, message, "df -h " + directory));
    }

    private boolean isStalled() {
        return writingSinceNanos < nowNanos() - STALL.toNanos();
    }

    // ---- writer thread ----

    /** Writes each batch when it is due. */
    private interface Writer {
        void start();

        /** Called under the lock of the log when there is new work. */
        void wake();

        void await(CompletableFuture<Void> flush);

        /** Waits until the closed log is finished. Returns false if it is not within the timeout. */
        boolean join(Duration timeout);
    }

    private final class ThreadWriter implements Writer {
        private final Thread thread =
                Thread.ofPlatform().daemon().name("grapevine-store").unstarted(this::run);

        private void run() {
            for (boolean isLast = false; !isLast; ) {
                awaitWork();
                isLast = finish(write());
            }
            closeFiles();
        }

        @Override
        public void start() {
            thread.start();
        }

        @Override
        public void wake() {
            WriteAheadLog.this.notifyAll();
        }

        @Override
        public void await(CompletableFuture<Void> flush) {
            flush.join();
        }

        @Override
        public boolean join(Duration timeout) {
            long untilNanos = nowNanos() + timeout.toNanos();
            boolean interrupted = false;
            while (true) {
                try {
                    TimeUnit.NANOSECONDS.timedJoin(thread, untilNanos - nowNanos());
                    break;
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) Thread.currentThread().interrupt();
            return !thread.isAlive();
        }
    }

    /** Takes the thread's turns as events of a simulation. It never blocks, since callers hold locks while they close the log. */
    private final class SimulatedWriter implements Writer {
        private final SimulatedStorage storage;
        private long turnNanos = Long.MAX_VALUE;
        private long retryNanos;
        private boolean hasEnded;
        private @Nullable Batch unfinished; // written, and waiting for its fsync

        SimulatedWriter(SimulatedStorage storage) {
            this.storage = storage;
        }

        @Override
        public void start() {
            wake();
        }

        @Override
        public void wake() {
            long dueNanos = awaitsRetry() ? retryNanos : pending.isEmpty() && !isCompacting ? dueNanos() : nowNanos();
            if (closed || unfinished != null || dueNanos >= turnNanos) return;
            turnNanos = dueNanos;
            storage.after(Math.max(0, dueNanos - nowNanos()), () -> {
                if (turnNanos == dueNanos && !closed) takeTurn();
            });
        }

        private void takeTurn() {
            turnNanos = Long.MAX_VALUE;
            Batch batch = write();
            unfinished = batch;
            if (batch.isFsyncDue) storage.afterFsyncTime(this::endTurn);
            else endTurn();
        }

        private void endTurn() {
            if (unfinished == null) return;
            finish(unfinished);
            unfinished = null;
            retryNanos = nowNanos() + RETRY_NANOS;
            wake();
        }

        @Override
        public void await(CompletableFuture<Void> flush) {
            endTurn();
            while (!flush.isDone()) finish(write());
            flush.join();
        }

        @Override
        public boolean join(Duration timeout) {
            if (hasEnded) return true;
            hasEnded = true;
            if (storage.hasCrashed()) {
                unfinished = null;
                failure = null; // nobody is left to be told
                pendingFlushes.addAll(take().flushes);
                completeFlushes(new IOException(location + " is closed"));
            } else {
                endTurn();
                while (!finish(write())) {}
            }
            closeFiles();
            return true;
        }
    }

    private void closeFiles() {
        try {
            if (simulated != null && simulated.hasCrashed()) log.abandon();
            else log.close();
        } catch (IOException error) {
            logger.warn("{}: failed to close the log", location, error);
        }
    }

    private synchronized void awaitWork() {
        long retryNanos = nowNanos() + RETRY_NANOS;
        while (awaitsRetry() && !closed && await(retryNanos)) {}
        while (pending.isEmpty() && !closed && failure == null && !isCompacting && await(dueNanos())) {}
    }

    /** A failure aborts any compaction, so one that runs is the retry, and it may take thousands of steps. */
    private boolean awaitsRetry() {
        return failure != null && !isCompacting;
    }

    /** Returns when the next fsync or verification is due. */
    private long dueNanos() {
        return isUnchecked ? Math.min(nextFsyncNanos, nextCheckNanos) : nextFsyncNanos;
    }

    private synchronized Batch take() {
        Batch next = pending;

        next.isLast = closed;
        pending = new Batch();
        return next;
    }

    /** Hands the pending batch to the operating system. {@link #finish} must follow. */
    private Batch write() {
        Batch next = take();
        writingSinceNanos = Math.min(next.queuedNanos, nowNanos());
        pendingFlushes.addAll(next.flushes);
        try {
            if (nowNanos() - nextCheckNanos >= 0) {
                log.check();
                nextCheckNanos = nowNanos() + CHECK_NANOS;
                isUnchecked = false;
            } else if (!next.changes.isEmpty()) isUnchecked = true;
            if (next.snapshot != null) log.startCompaction(next.snapshot);
            log.append(next.changes);
            if (nextFsyncNanos == Long.MAX_VALUE && !next.changes.isEmpty())
                nextFsyncNanos = nowNanos() + fsyncIntervalNanos;
            next.isFsyncDue = nextFsyncNanos != Long.MAX_VALUE
                    && (!pendingFlushes.isEmpty() || next.isLast || nowNanos() - nextFsyncNanos >= 0);
            next.writtenNanos = nowNanos();
        } catch (IOException | RuntimeException | Error error) {
            onFailure(next, error);
        }
        return next;
    }

    private void fsyncAndCompact(Batch next) {
        try {
            if (next.isFsyncDue) {
                log.fsync();
                fsyncListener.accept(nowNanos() - next.writtenNanos);
                nextFsyncNanos = Long.MAX_VALUE;
            }
            log.compactStep();
            if (log.isUsable()) {
                report(null);
                if (nextFsyncNanos == Long.MAX_VALUE) addSatisfied(pendingFlushes);
                completeFlushes(null);
            } else if (!log.isCompacting())
                throw failure == null ? new IOException("the log must be rewritten") : failure;
        } catch (IOException | RuntimeException | Error error) {
            onFailure(next, error);
        }
    }

    private void onFailure(Batch next, Throwable error) {
        next.hasFailed = true;
        log.abortCompaction();
        IOException cause = error instanceof IOException io ? io : new IOException(error);
        if (log.isUsable()) retry(next.changes);
        needsSnapshot = log.shouldCompact();
        report(cause);
        completeFlushes(cause);
    }

    /** Ends the work on a batch that is written. Returns whether the log is closed and finished. */
    private boolean finish(Batch next) {
        if (!next.hasFailed) fsyncAndCompact(next);
        synchronized (this) {
            if (nextFsyncNanos == Long.MAX_VALUE) hasFallenBehind = isStalled() && !pending.changes.isEmpty();
            writingSinceNanos = Long.MAX_VALUE;
            isCompacting = log.isCompacting();
            needsSnapshot = log.shouldCompact() && pending.snapshot == null;
        }
        return next.isLast && (log.isUsable() || !log.isCompacting());
    }

    /** After an fsync, adds the flushes requested meanwhile, unless they wait for newer changes. */
    private synchronized void addSatisfied(List<CompletableFuture<Void>> pendingFlushes) {
        if (!pending.changes.isEmpty()) return;
        pendingFlushes.addAll(pending.flushes);
        pending.flushes.clear();
        pending.queuedNanos = Long.MAX_VALUE;
    }

    /** Waits for a notification. Returns false once {@code untilNanos} has passed. */
    @SuppressWarnings("WaitNotInLoop") // the callers loop
    private boolean await(long untilNanos) {
        long nanos = untilNanos == Long.MAX_VALUE ? Long.MAX_VALUE : untilNanos - nowNanos();

        try {
            TimeUnit.NANOSECONDS.timedWait(this, nanos); // returns at once if nanos <= 0
        } catch (InterruptedException e) {
            return false;
        }
        return nanos > 0;
    }

    /** Requeues changes after a failed write, unless they have been superseded. */
    private synchronized void retry(Map<StoreKey, byte @Nullable []> changes) {
        changes.forEach((key, value) -> {
            if (!pending.changes.containsKey(key)) pending.changes.put(key, value);
        });
    }

    private void report(@Nullable IOException now) {
        Consumer<? super @Nullable IOException> listener;
        synchronized (this) {
            if (failure == null && now == null) return;
            if (now == null) logger.info("{}: disk recovered, all changes are written", location);
            else if (failure == null) logger.error("{}: write failed; retrying every second", location, now);
            failure = now;
            listener = errorListener;
        }
        listener.accept(now);
    }

    private void completeFlushes(@Nullable IOException error) {
        for (CompletableFuture<Void> flush : pendingFlushes) {
            if (error == null) flush.complete(null);
            else flush.completeExceptionally(error);
        }
        pendingFlushes.clear();
    }

    /**
     * Writes and fsyncs all pending changes, and closes the log. If that takes longer than {@link #STALL}, the writer
     * thread goes on alone, and keeps the directory locked until it has finished.
     *
     * @throws UncheckedIOException on a disk error or after that time; unwritten changes are lost
     */
    @Override
    public void close() {
        close(STALL);
    }

    void close(Duration timeout) {
        synchronized (this) {
            closed = true;
            writer.wake();
        }
        IOException lost = writer.join(timeout)
                ? failure
                : new IOException("the disk has not taken them within " + timeout.toMillis() + " ms");
        if (lost != null)
            throw new UncheckedIOException(location + " was closed with unwritten changes: " + lost.getMessage(), lost);
    }
}
