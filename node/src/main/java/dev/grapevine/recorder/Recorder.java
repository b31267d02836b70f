package dev.grapevine.recorder;

import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.recording.EntryEncoder;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.runtime.WorkerPool;
import dev.grapevine.store.WriteAheadLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records every input of one machine, and a hash of its effects, in rotating segment files of bounded total size. The
 * event loop copies records into blocks and never waits for the disk; a worker thread writes the blocks. If the disk
 * is too slow, blocks are dropped and counted, leaving a gap. A crash loses at most the last {@value #MAX_BUFFER_MILLIS} ms
 * of inputs.
 *
 * <p>Call {@link #wrap} before the machine starts, and {@link #close} after it has stopped.
 */
public final class Recorder implements AutoCloseable {
    /** Maximum time that a record is buffered, as long as inputs keep arriving. */
    public static final long MAX_BUFFER_MILLIS = 250;

    private static final Logger LOG = LoggerFactory.getLogger(Recorder.class);
    private static final int BLOCK_BYTES = 64 << 10;
    private static final int MAX_BLOCKS = 32; // at most 2 MiB per node

    /** A buffer of whole records. */
    private static final class Block {
        ByteBuffer bytes = ByteBuffer.allocate(BLOCK_BYTES);
        long firstInput; // index of its first input
        long inputs; // number of inputs in it
        long missing; // inputs dropped before it; if any, it starts with a gap record
        long startNanos;
    }

    private final SegmentFiles segments;
    private final String name;
    private final Consumer<Runnable> writer; // runs the task that empties the queue
    private final EntryEncoder encoder = new EntryEncoder(); // used by the machine's thread
    private final EntryEncoder markerEncoder = new EntryEncoder(); // guarded by lock, like everything below
    private final Object lock = new Object();
    private final ArrayDeque<Block> full = new ArrayDeque<>();
    private final ArrayDeque<Block> empty = new ArrayDeque<>();
    private Block block = new Block();
    private long inputs;
    private long lost;
    private long written;
    private boolean draining;
    private boolean isSuspended;
    private boolean closed;
    private @Nullable IOException failure;

    private Recorder(SegmentFiles segments, String name, Consumer<Runnable> writer) {
        this.segments = segments;
        this.name = name;
        this.writer = writer;
    }

    /**
     * Starts a recording.
     *
     * @param machine the machine's type, so that a replay can instantiate it
     * @param name the node's name, used in the directory name
     * @param seed of the machine's random generator
     * @param machineSettings the remaining constructor arguments of the machine
     * @throws UncheckedIOException if the directory is unusable
     * @throws IllegalArgumentException if the settings cannot be encoded
     */
    public static Recorder open(
            RecorderSettings settings, String machine, String name, long seed, Record machineSettings) {
        return open(settings, machine, name, seed, machineSettings, WorkerPool.SHARED::execute);
    }

    /**
     * Like {@link #open}, but only warns if a writable directory takes no recording, as on a full disk. That would not
     * stop a running node either.
     */
    public static Optional<Recorder> tryOpen(
            RecorderSettings settings, String machine, String name, long seed, Record machineSettings) {
        try {
            return Optional.of(open(settings, machine, name, seed, machineSettings));
        } catch (UncheckedIOException failed) {
            if (!Files.isDirectory(settings.directory()) || !Files.isWritable(settings.directory())) throw failed;
            LOG.warn("{}: starting without a recording: {}", name, failed.getMessage());
            return Optional.empty();
        }
    }

    /** @param writer runs tasks one at a time, on another thread than the machine's */
    static Recorder open(
            RecorderSettings settings,
            String machine,
            String name,
            long seed,
            Record machineSettings,
            Consumer<Runnable> writer) {
        RecordingEntry.Header header = new RecordingEntry.Header(
                machine,
                name,
                new SecureRandom().nextLong(),
                0,
                0,
                System.currentTimeMillis(),
                seed,
                EntryEncoder.settings(machineSettings));
        try {
            return new Recorder(SegmentFiles.open(settings, header), name, writer);
        } catch (IOException failed) {
            throw new UncheckedIOException("cannot record in " + settings.directory() + ": " + failed, failed);
        }
    }

    /** Returns the directory of this recording. */
    public Path folder() {
        return segments.folder();
    }

    /** Returns the number of inputs dropped because the disk was too slow or failed. Thread-safe. */
    public long lostInputs() {
        synchronized (lock) {
            return lost;
        }
    }

    /** Returns the bytes written so far, including deleted segments. Thread-safe. */
    public long writtenBytes() {
        synchronized (lock) {
            return written;
        }
    }

    /** Wraps a machine to record it. Use one recorder per machine. */
    public Machine wrap(Machine machine) {
        return new Machine() {
            @Override
            public void handle(Input input, long nowNanos, Effects effects) {
                encoder.input(input, nowNanos);
                try {
                    machine.handle(input, nowNanos, effects);
                } catch (RuntimeException | AssertionError e) {
                    append(encoder.result(effects, machine.nextDeadlineNanos(), e), nowNanos);
                    throw e;
                }
                append(encoder.result(effects, machine.nextDeadlineNanos(), null), nowNanos);
            }

            @Override
            public long nextDeadlineNanos() {
                return machine.nextDeadlineNanos();
            }
        };
    }

    private void append(ByteBuffer record, long nowNanos) {
        synchronized (lock) {
            if (closed) return;
            boolean old = nowNanos - block.startNanos > MAX_BUFFER_MILLIS * 1_000_000;
            if (block.inputs > 0 && (old || record.remaining() > block.bytes.remaining())) enqueueBlock(MAX_BLOCKS);
            if (block.inputs == 0) {
                block.firstInput = inputs;
                block.startNanos = nowNanos;
            }
            put(record);
            block.inputs++;
            inputs++;
        }
    }

    private void put(ByteBuffer record) {
        if (record.remaining() > block.bytes.remaining()) {
            // The record is larger than a block. Grow the block, keeping any gap record in it; it will not be reused.
            ByteBuffer larger = ByteBuffer.allocate(block.bytes.position() + record.remaining());
            block.bytes = larger.put(block.bytes.flip());
        }
        block.bytes.put(record);
    }

    /** Queues the current block. If the queue is full, drops the block and starts the next one with a gap record. */
    private void enqueueBlock(int maxBlocks) {
        Block done = block;
        if (failure != null || full.size() >= maxBlocks) {
            lost += done.inputs;
            done.missing += done.inputs;
            done.inputs = 0;
            done.bytes.clear();
            done.bytes.put(markerEncoder.gap(done.missing));
            return;
        }
        full.add(done);
        Block next = empty.poll();
        block = next == null ? new Block() : next;
        startDrain();
    }

    private void startDrain() {
        if (draining || isSuspended) return;
        draining = true;
        writer.accept(this::drain);
    }

    private void drain() {
        for (Block next; (next = next()) != null; ) {
            try {
                int sizeBytes = next.bytes.flip().remaining();
                segments.write(next.bytes, next.firstInput - next.missing);
                done(next, sizeBytes);
            } catch (IOException failed) {
                LOG.warn("{}: recording to {} stopped after a write error", name, segments.folder(), failed);
                fail(failed, next);
            }
        }
    }

    private @Nullable Block next() {
        synchronized (lock) {
            Block next = failure == null ? full.poll() : null;
            if (next == null) {
                draining = false;
                lock.notifyAll();
            }
            return next;
        }
    }

    private void done(Block block, int sizeBytes) {
        synchronized (lock) {
            written += sizeBytes;
            if (block.bytes.capacity() != BLOCK_BYTES || empty.size() >= 2) return;
            block.bytes.clear();
            block.inputs = 0;
            block.missing = 0;
            empty.add(block);
        }
    }

    private void fail(IOException failed, Block block) {
        synchronized (lock) {
            failure = failed;
            lost += block.inputs;
            for (Block waiting : full) lost += waiting.inputs;
            full.clear();
        }
    }

    /** Blocks until everything recorded so far is written, or the disk has stalled. Not for the event loop. */
    public void flush() {
        synchronized (lock) {
            if (!closed && block.inputs > 0) enqueueBlock(Integer.MAX_VALUE);
        }
        awaitWritten(WriteAheadLog.STALL);
    }

    /** Closes the file. Until {@link #resume}, inputs are buffered as for a slow disk. */
    public void suspend() {
        flush();
        synchronized (lock) {
            isSuspended = true;
        }
        closeFile(WriteAheadLog.STALL);
    }

    /** Opens the file again. If that fails, the recording ends. */
    public void resume() {
        try {
            segments.reopen();
        } catch (IOException failed) {
            LOG.warn("{}: cannot reopen the recording in {}", name, segments.folder(), failed);
        }
        synchronized (lock) {
            isSuspended = false;
            startDrain();
        }
    }

    /** Returns false if the writer has not finished within the timeout. */
    private boolean awaitWritten(Duration timeout) {
        long untilNanos = System.nanoTime() + timeout.toNanos();
        boolean interrupted = false;
        boolean isWritten;
        synchronized (lock) {
            while (draining && System.nanoTime() < untilNanos) {
                try {
                    TimeUnit.NANOSECONDS.timedWait(lock, untilNanos - System.nanoTime());
                } catch (InterruptedException e) {
                    interrupted = true; // restored below
                }
            }
            isWritten = !draining;
        }
        if (interrupted) Thread.currentThread().interrupt();
        if (!isWritten) LOG.warn("{}: the disk does not respond, so the recording may lack its end", name);
        return isWritten;
    }

    /** Writes the remaining records and closes the file. Later inputs are not recorded. */
    @Override
    public void close() {
        close(WriteAheadLog.STALL);
    }

    void close(Duration timeout) {
        synchronized (lock) {
            if (!closed) {
                closed = true;
                put(markerEncoder.end(inputs));
                if (block.inputs == 0) block.firstInput = inputs;
                enqueueBlock(Integer.MAX_VALUE);
            }
        }
        closeFile(timeout);
    }

    private void closeFile(Duration timeout) {
        if (!awaitWritten(timeout)) return; // closing the file would wait for the write too
        try {
            segments.close();
        } catch (IOException failed) {
            LOG.warn("{}: failed to close the recording", name, failed);
        }
    }
}
