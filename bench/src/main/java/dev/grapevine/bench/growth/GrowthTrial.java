package dev.grapevine.bench.growth;

import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.core.RejectionReason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Times the calls of one {@link Subject} at each size, on a node without peers. */
public record GrowthTrial(String type, List<Integer> sizes) implements Request<List<GrowthTrial.Times>> {
    private static final long ROUND_NANOS = 5_000_000;
    private static final long SLOW_NANOS = 200_000_000;
    private static final int MIN_ROUNDS = 5;
    private static final int WRITES_AT_ONCE = 1_000;

    /** The nanoseconds of a {@link Call} at each size; NaN where its entries exceed the limit of the state. */
    public record Times(String label, String method, List<Double> nanos) {}

    @Override
    public List<Times> run(Worker worker) {
        Grapevine node = Grapevine.builder("growth").bind("127.0.0.1:0").start();
        try {
            Subject subject = new Subject(node, type);
            for (int i = 0; i < 2; i++) timeAll(node, subject, sizes.getFirst()); // for the JIT compiler
            Map<String, Times> times = new LinkedHashMap<>();
            for (Call call : subject.calls)
                times.put(call.label(), new Times(call.label(), call.method(), new ArrayList<>()));
            for (int size : sizes) {
                Map<String, Double> nanos = timeAll(node, subject, size);
                times.forEach((label, each) -> each.nanos().add(nanos.getOrDefault(label, Double.NaN)));
            }
            return List.copyOf(times.values());
        } finally {
            node.kill();
        }
    }

    private static Map<String, Double> timeAll(Grapevine node, Subject subject, int size) {
        Map<String, Double> nanos = new LinkedHashMap<>();
        if (fits(() -> fill(node, subject, size)))
            for (Call call : subject.calls) fits(() -> nanos.put(call.label(), time(node, subject, call)));
        return nanos;
    }

    /** Returns false if the state has reached its limit, as it does before a million counters. */
    private static boolean fits(Runnable writes) {
        try {
            writes.run();
            return true;
        } catch (CompletionException e) {
            if (e.getCause() instanceof RejectedException rejected
                    && rejected.reason() == RejectionReason.LIMIT_EXCEEDED) return false;
            throw e;
        }
    }

    private static void fill(Grapevine node, Subject subject, int entries) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (int i = 0; i < entries; i++) {
            writes.add(subject.write.apply(i));
            if (writes.size() == WRITES_AT_ONCE || i == entries - 1) awaitApplied(node, writes);
        }
    }

    private static void awaitApplied(Grapevine node, List<CompletableFuture<?>> writes) {
        writes.forEach(CompletableFuture::join);
        writes.clear();
        node.state().status().digest(); // the event loop answers after it has applied what was accepted
    }

    /** Returns the mean of the fastest round. A write counts until it is applied. */
    private static double time(Grapevine node, Subject subject, Call call) {
        if (call.method().matches("ORSet\\.(clear|expireAfter).*"))
            return timeRound(node, call, 1); // they change all entries
        double fastest = Double.MAX_VALUE;
        long startNanos = System.nanoTime();
        int calls = 1;
        // The first round may decode what later ones find kept. A fast call gets more, since any may meet a pause.
        for (int round = 0;
                round < 2 || System.nanoTime() - startNanos < (round < MIN_ROUNDS ? SLOW_NANOS : ROUND_NANOS);
                round++) {
            double nanos = timeRound(node, call, calls);
            fastest = Math.min(fastest, nanos);
            if (call.method().matches(".*\\.(remove|delete).*")) fill(node, subject, calls);
            if (nanos * calls < ROUND_NANOS) calls = Math.min(4 * calls, Subject.USED_ENTRIES);
        }
        return fastest;
    }

    private static double timeRound(Grapevine node, Call call, int calls) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        Object[] results = new Object[calls];
        long startNanos = System.nanoTime();
        for (int i = 0; i < calls; i++) results[i] = call.action().apply(i);
        if (results[0] instanceof CompletableFuture) {
            for (Object result : results) writes.add((CompletableFuture<?>) result);
            awaitApplied(node, writes);
        }
        return (double) (System.nanoTime() - startNanos) / calls;
    }
}
