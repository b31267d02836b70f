package dev.grapevine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StorageRecord;
import dev.grapevine.store.DurableLog;
import dev.grapevine.store.Key;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Persists a node's generation, peer addresses and replicated state in the write-ahead log. It keeps no in-memory copy
 * of the replicated state.
 */
final class NodeStore implements AutoCloseable {
    // Keys of replicated state use other prefixes.
    private static final Key GENERATION = new Key(new byte[] {'g'});
    private static final Key ADDRESSES = new Key(new byte[] {'a'});
    private static final int PIECE_BYTES = 1 << 20;

    private final DurableLog log;
    private final Map<Key, byte[]> found = new LinkedHashMap<>(); // read at startup; emptied by restore
    private final Map<Key, byte[]> own = new LinkedHashMap<>(); // the generation and the addresses
    private @Nullable StateReplica state;

    /**
     * Opens the store and recovers its contents.
     *
     * @param directory created if missing
     * @throws UncheckedIOException if it is unusable or locked by another node
     */
    NodeStore(Path directory, Duration sync) {
        log = DurableLog.open(directory, sync, found);
        for (Key each : List.of(GENERATION, ADDRESSES)) {
            byte[] value = found.remove(each);
            if (value != null) own.put(each, value);
        }
    }

    /**
     * Returns a generation higher than all previous ones: {@code epochMillis}, unless the clock went backwards. It is
     * fsynced before this method returns.
     *
     * @throws UncheckedIOException if it cannot be written
     */
    long nextGeneration(long epochMillis) {
        byte[] last = own.get(GENERATION);
        long next = last == null || last.length != Long.BYTES
                ? epochMillis
                : Math.max(epochMillis, ByteBuffer.wrap(last).getLong() + 1);
        put(GENERATION, ByteBuffer.allocate(Long.BYTES).putLong(next).array());
        try {
            log.flush().join();
        } catch (CompletionException failed) {
            Throwable why = failed.getCause();
            throw new UncheckedIOException(
                    "a node cannot start, since its directory cannot be written: "
                            + (why == null ? failed : why).getMessage(),
                    new IOException(why));
        }
        return next;
    }

    private void put(Key key, byte[] value) {
        own.put(key, value);
        log.append(List.of(new StorageRecord(key.bytes(), value)));
    }

    /** Returns the persisted peer addresses. */
    List<Address> addresses() {
        byte[] stored = own.get(ADDRESSES);
        List<Address> addresses = new ArrayList<>();
        if (stored != null)
            for (String text : new String(stored, StandardCharsets.UTF_8).split("\n")) {
                Address address = Address.parse(text, 0);
                if (address != null) addresses.add(address);
            }
        return addresses;
    }

    /** Persists the event if it is one that needs persisting. Called between two inputs of the machine. */
    void onEvent(Event event) {
        if (event instanceof NodeEvent.KnownPeersChanged(List<Address> addresses)) {
            StringBuilder text = new StringBuilder();
            for (Address each : addresses) text.append(each).append('\n');
            put(ADDRESSES, text.toString().getBytes(StandardCharsets.UTF_8));
        } else if (event instanceof StateEvent.Persist(List<StorageRecord> items)) log.append(items);
        offerAll();
    }

    private void offerAll() {
        StateReplica replica = state;
        if (replica == null || !log.wantsAll()) return;
        List<StorageRecord> small = new ArrayList<>();
        own.forEach((key, value) -> small.add(new StorageRecord(key.bytes(), value)));
        log.offer(Stream.concat(
                        small.stream(), replica.persistentRecords().stream().map(each -> each.get()))
                .iterator());
    }

    /**
     * Feeds the recovered entries to a new machine in batches, releasing them as it goes. The caller must pass the
     * resulting events to {@link #onEvent}.
     *
     * @param replica the machine's replica
     */
    void restore(StateReplica replica, Consumer<? super Command> node) {
        Iterator<Map.Entry<Key, byte[]>> rest = found.entrySet().iterator();
        while (rest.hasNext()) {
            List<StorageRecord> piece = new ArrayList<>();
            for (long size = 0; rest.hasNext() && size < PIECE_BYTES; size += take(rest, piece)) {}
            node.accept(new StateCommand.Restore(piece, log.isWhole(), rest.hasNext()));
        }
        log.repaired();
        state = replica;
    }

    // A method of its own, since the JVM compiles a method after a few hundred calls and a loop after 60,000 rounds.
    private static long take(Iterator<Map.Entry<Key, byte[]>> rest, List<StorageRecord> piece) {
        Map.Entry<Key, byte[]> next = rest.next();
        rest.remove();
        piece.add(new StorageRecord(next.getKey().bytes(), next.getValue()));
        return (long) next.getKey().bytes().length + next.getValue().length;
    }

    /** Sets the listener for write failures. It receives null once the store has recovered. */
    void onTrouble(Consumer<? super @Nullable IOException> listener) {
        log.onTrouble(listener);
    }

    /** Returns a future that completes when all earlier events are fsynced. */
    CompletableFuture<Void> flush() {
        return log.flush();
    }

    /**
     * Writes all pending changes and closes the log. The node must have stopped.
     *
     * @throws UncheckedIOException on a disk failure
     */
    @Override
    public void close() {
        offerAll();
        log.close();
    }
}
