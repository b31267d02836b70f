package dev.grapevine.node.storage;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StorageRecord;
import dev.grapevine.store.SimulatedStorage;
import dev.grapevine.store.StoreKey;
import dev.grapevine.store.WriteAheadLog;
import dev.grapevine.swim.Generations;
import dev.grapevine.swim.KnownPeer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Persists a node's generation, peer addresses, fencing token and replicated state in the write-ahead log. On sockets it keeps no in-memory copy
 * of the replicated state.
 */
public final class NodeStore implements AutoCloseable, NodeHealth.Check {
    // Keys of replicated state use other prefixes.
    private static final StoreKey GENERATION = new StoreKey(new byte[] {'g'});
    private static final StoreKey ADDRESSES = new StoreKey(new byte[] {'a'});
    private static final StoreKey FENCING_TOKEN = new StoreKey(new byte[] {'k'});
    private static final StoreKey SUSPENSION = new StoreKey(new byte[] {'z'});
    private static final byte SET_ASIDE = 'x'; // and the record's id
    private static final int RESTORE_BATCH_BYTES = 1 << 20;

    /** @param records of what was set aside, by id; null for one that is deleted */
    public record SetAsideChanged(Map<Long, byte @Nullable []> records) implements Event {}

    /** @param mark is in the log until somebody opens it */
    private record Suspended(byte[] mark, List<Event> events) {}

    private final Path directory;
    private final Duration fsyncInterval;
    private final boolean isSimulated;
    private final Map<StoreKey, byte[]> recovered = new LinkedHashMap<>(); // read at startup; emptied by restore
    private final Map<StoreKey, byte[]> metadata = new LinkedHashMap<>(); // everything but replicated state
    private volatile WriteAheadLog log;
    private volatile @Nullable Suspended suspended; // written on the event loop
    private @Nullable StateReplica state;
    private @Nullable Map<StoreKey, byte[]>
            appended; // only in a simulation with real files: the replicated state as the log has it

    /**
     * Opens the store and recovers its contents.
     *
     * @param directory created if missing
     * @throws UncheckedIOException if it is unusable or locked by another node
     */
    public NodeStore(Path directory, Duration fsyncInterval) {
        this(directory, fsyncInterval, null);
    }

    /** @param simulated null for real files */
    public NodeStore(Path directory, Duration fsyncInterval, @Nullable SimulatedStorage simulated) {
        this.directory = directory.toAbsolutePath();
        this.fsyncInterval = fsyncInterval;
        isSimulated = simulated != null;
        log = WriteAheadLog.open(directory, fsyncInterval, recovered, simulated);
        if (recovered.remove(SUSPENSION) != null) mark(null);
        List<StoreKey> keys = new ArrayList<>(List.of(GENERATION, ADDRESSES, FENCING_TOKEN));
        recovered.keySet().stream().filter(NodeStore::isSetAside).forEach(keys::add);
        for (StoreKey key : keys) {
            byte[] value = recovered.remove(key);
            if (value != null) metadata.put(key, value);
        }
    }

    /** Returns whether the directory is not on the real disk. */
    public boolean isSimulated() {
        return isSimulated;
    }

    /**
     * Returns a generation higher than all previous ones: {@code epochMillis}, unless the clock went backwards. It is
     * fsynced before this method returns.
     *
     * @throws UncheckedIOException if it cannot be written
     */
    public long nextGeneration(long epochMillis) {
        byte[] last = metadata.get(GENERATION);
        long next = last == null || last.length < Long.BYTES
                ? epochMillis
                : Math.max(epochMillis, Generations.after(ByteBuffer.wrap(last).getLong(), epochMillis));
        put(GENERATION, ByteBuffer.allocate(Long.BYTES).putLong(next).array());
        try {
            log.flushAndWait();
        } catch (CompletionException e) {
            Throwable cause = e.getCause();
            throw new UncheckedIOException(
                    "cannot write to the data directory: " + (cause == null ? e : cause).getMessage(),
                    new IOException(cause));
        }
        return next;
    }

    private void put(StoreKey key, byte[] value) {
        metadata.put(key, value);
        log.append(List.of(new StorageRecord(key.bytes(), value)));
    }

    /** Returns the persisted peers. Each is a line with its address and its URL-encoded name; a later release may add words. */
    public List<KnownPeer> knownPeers() {
        byte[] stored = metadata.get(ADDRESSES);
        List<KnownPeer> peers = new ArrayList<>();
        if (stored != null)
            for (String line : new String(stored, StandardCharsets.UTF_8).split("\n")) {
                String[] fields = line.split(" ", 3);
                Address address = Address.parse(fields[0], 0);
                String name = fields.length == 1 ? "" : URLDecoder.decode(fields[1], StandardCharsets.UTF_8);
                if (address != null) peers.add(new KnownPeer(name, address));
            }
        return peers;
    }

    /**
     * Makes {@link #restore} independent of the timing of the log's thread. That decides the order of the records, and when a
     * snapshot replaces them. The replica's snapshot has changes that need no write, so a copy of the records takes its place.
     */
    public void makeDeterministic() {
        appended = new TreeMap<>(Comparator.comparing(StoreKey::bytes, Arrays::compare));
        appended.putAll(recovered);
        recovered.clear();
        recovered.putAll(appended);
    }

    private long fencingToken() {
        byte[] stored = metadata.get(FENCING_TOKEN);
        return stored == null || stored.length < Long.BYTES
                ? 0
                : ByteBuffer.wrap(stored).getLong();
    }

    /** Persists the event if it is one that needs persisting. Called between two inputs of the machine. */
    public void onEvent(Event event) {
        if (suspended != null) suspended.events.add(event);
        else persist(event);
    }

    private void persist(Event event) {
        if (event instanceof NodeEvent.KnownPeersChanged(List<KnownPeer> peers)) {
            StringBuilder text = new StringBuilder();
            for (KnownPeer peer : peers)
                text.append(peer.address())
                        .append(' ')
                        .append(URLEncoder.encode(peer.name(), StandardCharsets.UTF_8))
                        .append('\n');
            put(ADDRESSES, text.toString().getBytes(StandardCharsets.UTF_8));
        } else if (event instanceof RingEvent.PersistToken(long token)) {
            put(
                    FENCING_TOKEN,
                    ByteBuffer.allocate(Long.BYTES)
                            .putLong(Math.max(token, fencingToken()))
                            .array());
        } else if (event instanceof StateEvent.Persist(List<StorageRecord> items)) append(items);
        else if (event instanceof SetAsideChanged changed) persist(changed);
        offerSnapshot();
    }

    private void persist(SetAsideChanged changed) {
        List<StorageRecord> records = new ArrayList<>();
        changed.records().forEach((id, value) -> {
            byte[] key = ByteBuffer.allocate(1 + Long.BYTES)
                    .put(SET_ASIDE)
                    .putLong(id)
                    .array();
            metadata.compute(new StoreKey(key), (same, old) -> value);
            records.add(new StorageRecord(key, value));
        });
        log.append(records);
    }

    private static boolean isSetAside(StoreKey key) {
        return key.bytes().length == 1 + Long.BYTES && key.bytes()[0] == SET_ASIDE;
    }

    /** Returns the records of what earlier processes have set aside, by id. Called before the machine runs. */
    public Map<Long, byte[]> setAsideRecords() {
        Map<Long, byte[]> records = new TreeMap<>();
        metadata.forEach((key, value) -> {
            if (isSetAside(key)) records.put(ByteBuffer.wrap(key.bytes()).getLong(1), value);
        });
        return records;
    }

    private void append(List<StorageRecord> records) {
        log.append(records);
        if (appended != null)
            for (StorageRecord record : records)
                appended.compute(new StoreKey(record.key()), (key, old) -> record.value());
    }

    /** Closes the files and gives up the directory's lock. Changes wait in memory until {@link #resume}. */
    public void suspend(Driver driver) {
        Suspended next =
                new Suspended(UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8), new ArrayList<>());
        driver.read(() -> {
            offerSnapshot();
            suspended = next;
            return true;
        });
        mark(next.mark);
        log.close();
    }

    /** @throws UncheckedIOException if the directory is in use, or is not as {@link #suspend} has left it */
    public void resume(Driver driver) {
        Suspended since = suspended;
        if (since == null) return;
        Map<StoreKey, byte[]> found = new HashMap<>();
        WriteAheadLog reopened = WriteAheadLog.open(directory, fsyncInterval, found);
        if (!reopened.isIntact() || !Arrays.equals(found.get(SUSPENSION), since.mark)) {
            reopened.close();
            throw new UncheckedIOException(
                    new IOException(directory + " has changed while the node was suspended: start a new process"));
        }
        reopened.takeListenersOf(log);
        driver.read(() -> {
            synchronized (this) { // so that no flush overtakes these events
                log = reopened;
                suspended = null;
                mark(null);
                since.events.forEach(this::persist);
            }
            return true;
        });
    }

    private void mark(byte @Nullable [] value) {
        log.append(List.of(new StorageRecord(SUSPENSION.bytes(), value)));
    }

    @Override
    public List<Reason> reasons() {
        return log.reasons(directory, "this node's copy of recent writes");
    }

    private void offerSnapshot() {
        StateReplica replica = state;
        if (replica == null || !log.needsSnapshot()) return;
        log.offerSnapshot(
                Stream.concat(copyOf(metadata), appended == null ? replica.persistentRecords() : copyOf(appended))
                        .iterator());
    }

    private static Stream<StorageRecord> copyOf(Map<StoreKey, byte[]> values) {
        List<StorageRecord> records = new ArrayList<>();
        values.forEach((key, value) -> records.add(new StorageRecord(key.bytes(), value)));
        return records.stream();
    }

    /**
     * Feeds the recovered entries to a new machine in batches, releasing them as it goes. The caller must pass the
     * resulting events to {@link #onEvent}.
     *
     * @param replica the machine's replica
     */
    public void restore(StateReplica replica, Consumer<? super Command> node) {
        Iterator<Map.Entry<StoreKey, byte[]>> remaining = recovered.entrySet().iterator();
        while (remaining.hasNext()) {
            List<StorageRecord> batch = new ArrayList<>();
            for (long size = 0; remaining.hasNext() && size < RESTORE_BATCH_BYTES; ) {
                Map.Entry<StoreKey, byte[]> entry = remaining.next();
                remaining.remove();
                batch.add(new StorageRecord(entry.getKey().bytes(), entry.getValue()));
                size += entry.getKey().bytes().length + entry.getValue().length;
            }
            node.accept(new StateCommand.Restore(batch, log.isIntact(), remaining.hasNext()));
        }
        if (fencingToken() > 0) node.accept(new RingCommand.TokenPersisted(fencingToken()));
        log.markRepaired();
        state = replica;
    }

    /** Reports failed writes and the recovery to the driver, and fsyncs and the queue to the meters. */
    public void reportTo(Driver driver, LocalMeters meters) {
        log.onError(driver::reportDiskError);
        log.onFsync(nanos -> meters.record(Metric.DISK_FSYNCS, nanos / 1e9));
        meters.add(samples -> samples.add(sample(Metric.DISK_QUEUE_RECORDS, log.queuedRecords())));
    }

    /** Returns a future that completes when all earlier events are fsynced. Its stages must not block. */
    public synchronized CompletableFuture<Void> flush() {
        return suspended == null
                ? log.flush()
                : CompletableFuture.failedFuture(new IOException("the node is suspended"));
    }

    /**
     * Writes all pending changes and closes the log. The node must have stopped.
     *
     * @throws UncheckedIOException on a disk failure
     */
    @Override
    public void close() {
        offerSnapshot();
        log.close();
    }
}
