package dev.grapevine.bench.sweep;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.PendingWrites;
import dev.grapevine.bench.library.Peer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Writes to random keys. When their number is the parameter, all of them exist beforehand. */
final class StateLoad implements Load {
    private static final int MAX_PENDING = 1024;

    private final Trial trial;
    private final Peer.ReplicatedMap map;
    private final BiConsumer<String, byte[]> synchronousPut;
    private final List<String> keys;
    private final List<Supplier<CompletableFuture<?>>> counters;

    StateLoad(Trial trial, List<Peer> members) {
        this.trial = trial;
        Peer writer = members.getFirst();
        map = writer.map();
        synchronousPut = writer.synchronousPut();
        keys = IntStream.range(0, trial.get(Parameter.KEYS))
                .mapToObj(i -> "key-" + i)
                .toList();
        counters = trial.series().operation() == Operation.COUNTER
                ? keys.stream().map(writer::counter).toList()
                : List.of();
        if (trial.series().parameter() == Parameter.KEYS) fill();
        for (Peer other : members.subList(1, members.size()))
            for (int i = 0; i < trial.get(Parameter.SUBSCRIBERS); i++)
                other.map().onChange(() -> {});
    }

    private void fill() {
        PendingWrites pending = new PendingWrites();
        for (int i = 0; i < keys.size(); i++)
            pending.add(
                    counters.isEmpty()
                            ? map.put(keys.get(i), trial.payload())
                            : counters.get(i).get());
        pending.awaitAll();
    }

    @Override
    public long runUntil(long endNanos) throws Exception {
        return switch (trial.series().operation()) {
            case COUNTER ->
                Callers.repeat(endNanos, () -> Callers.any(counters).get().join());
            case QUORUM -> Callers.repeat(endNanos, () -> synchronousPut.accept(Callers.any(keys), trial.payload()));
            default -> putPipelined(endNanos);
        };
    }

    private long putPipelined(long endNanos) throws Exception {
        int window = Math.min(MAX_PENDING, WINDOW_BYTES / trial.get(Parameter.SIZE)) / trial.get(Parameter.CALLERS);
        Queue<CompletableFuture<?>> pending = new ArrayDeque<>();
        long count = Callers.repeat(endNanos, () -> {
            pending.add(map.put(Callers.any(keys), trial.payload()));
            if (pending.size() >= window) pending.remove().join();
        });
        pending.forEach(CompletableFuture::join);
        return count;
    }

    @Override
    public void drain() {
        if (trial.series().operation() != Operation.QUORUM) map.putEverywhere("last", trial.payload());
    }
}
