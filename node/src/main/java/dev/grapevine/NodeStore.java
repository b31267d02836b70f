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
 * Stores a node's data on disk: its last generation, addresses of members, and its replicated state as {@link
 * StateEvent.Persist} items. It holds no copy of the state.
 */
final class NodeStore implements AutoCloseable {
    // The keys of replicated state begin with other letters.
    private static final Key GENERATION = new Key(new byte[] {'g'});
    private static final Key ADDRESSES = new Key(new byte[] {'a'});
    private static final int PIECE_BYTES = 1 << 20;

    private final DurableLog log;
    private final Map<Key, byte[]> found = new LinkedHashMap<>(); // from an earlier process, until it is restored
    private final Map<Key, byte[]> own = new LinkedHashMap<>(); // the generation and the addresses
    private @Nullable StateReplica state;

    /**
     * Opens the store and reads what an earlier process left.
     *
     * @param directory created if missing
     * @throws UncheckedIOException if it is not usable, or another node uses it
     */
    NodeStore(Path directory, Duration sync) {
        log = DurableLog.open(directory, sync, found);
        for (Key each : List.of(GENERATION, ADDRESSES)) {
            byte[] value = found.remove(each);
            if (value != null) own.put(each, value);
        }
    }

    /**
     * A generation higher than all earlier ones: {@code epochMillis}, unless the clock was set back. It is on disk when
     * this method returns.
     *
     * @throws UncheckedIOException if it cannot be stored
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

    /** The addresses stored last. */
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

    /** Stores an event if it concerns the disk. Called while the node's machine is at rest. */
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
     * Passes everything that was stored to a new node, in pieces, and forgets it here. The caller must pass the node's
     * resulting events to {@link #onEvent}.
     *
     * @param replica of that node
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

    /** The listener receives each failure to store something, and null once everything is stored again. */
    void onTrouble(Consumer<? super @Nullable IOException> listener) {
        log.onTrouble(listener);
    }

    /** Completes when all earlier events are stored. */
    CompletableFuture<Void> flush() {
        return log.flush();
    }

    /**
     * Writes everything that waits. The node has stopped.
     *
     * @throws UncheckedIOException if the disk fails
     */
    @Override
    public void close() {
        offerAll();
        log.close();
    }
}
