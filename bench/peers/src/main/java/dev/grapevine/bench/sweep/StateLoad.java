package dev.grapevine.bench.sweep;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.PNCounter;
import dev.grapevine.WriteResult;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Writes to random keys. When their number is the parameter, all of them exist beforehand. */
final class StateLoad implements Load {
    private static final int MAX_PENDING = 1024;

    private final Trial trial;
    private final LwwMap<byte[]> map;
    private final List<String> keys;
    private final List<PNCounter> counters;

    StateLoad(Trial trial, List<Grapevine> nodes) {
        this.trial = trial;
        map = map(nodes.getFirst());
        keys = IntStream.range(0, trial.get(Parameter.KEYS))
                .mapToObj(i -> "key-" + i)
                .toList();
        counters = trial.series().operation() == Operation.COUNTER
                ? keys.stream().map(nodes.getFirst().state()::counter).toList()
                : List.of();
        if (trial.series().parameter() == Parameter.KEYS) fill();
        for (Grapevine node : nodes.subList(1, nodes.size()))
            for (int i = 0; i < trial.get(Parameter.SUBSCRIBERS); i++) map(node).onChange(change -> {});
    }

    private static LwwMap<byte[]> map(Grapevine node) {
        return node.state().lwwMap("sweep", Codec.BYTES);
    }

    private void fill() {
        Queue<CompletableFuture<?>> pending = new ArrayDeque<>();
        for (int i = 0; i < keys.size(); i++) {
            pending.add(counters.isEmpty() ? put(keys.get(i)) : counters.get(i).add(1));
            if (pending.size() >= MAX_PENDING) pending.remove().join();
        }
        pending.forEach(CompletableFuture::join);
    }

    @Override
    public long run(BooleanSupplier goesOn) {
        return switch (trial.series().operation()) {
            case COUNTER -> Load.repeat(goesOn, () -> Load.any(counters).add(1).join());
            case QUORUM ->
                Load.repeat(
                        goesOn,
                        () -> put(Load.any(keys)).join().replicatedToQuorum().join());
            default -> putPipelined(goesOn);
        };
    }

    private long putPipelined(BooleanSupplier goesOn) {
        int window = Math.min(MAX_PENDING, WINDOW_BYTES / trial.get(Parameter.SIZE)) / trial.get(Parameter.CALLERS);
        Queue<CompletableFuture<?>> pending = new ArrayDeque<>();
        long count = Load.repeat(goesOn, () -> {
            pending.add(put(Load.any(keys)));
            if (pending.size() >= window) pending.remove().join();
        });
        pending.forEach(CompletableFuture::join);
        return count;
    }

    private CompletableFuture<WriteResult> put(String key) {
        return map.put(key, Load.payload(trial));
    }

    @Override
    public void drain() {
        if (trial.series().operation() != Operation.QUORUM)
            put("last").join().replicatedToAll().join();
    }
}
