package dev.grapevine.bench.growth;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Times the calls of one {@link Subject} at each size, on a node without peers. */
public record GrowthTrial(String type, List<Integer> sizes) implements Request<List<GrowthTrial.Times>> {
    private static final long CALL_BUDGET_NANOS = 10_000_000;
    private static final int WRITES_AT_ONCE = 1_000;

    /** The nanoseconds of a {@link Call} at each size. */
    public record Times(String label, String method, List<Double> nanos) {}

    @Override
    public List<Times> run(Worker worker) {
        Grapevine node = Grapevine.builder("growth").bind("127.0.0.1:0").start();
        try {
            Subject subject = new Subject(node, type);
            timeAll(node, subject, sizes.getFirst()); // for the JIT compiler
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
        fill(node, subject, size);
        Map<String, Double> nanos = new LinkedHashMap<>();
        for (Call call : subject.calls) nanos.put(call.label(), time(node, subject, call));
        return nanos;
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
        long endNanos = System.nanoTime() + CALL_BUDGET_NANOS;
        // The rounds grow, so that a call that is slow at this size is not repeated.
        for (int calls = 1;
                System.nanoTime() < endNanos || calls == 1;
                calls = Math.min(4 * calls, Subject.USED_ENTRIES)) {
            fastest = Math.min(fastest, timeRound(node, call, calls));
            if (call.method().matches(".*\\.(remove|delete).*")) fill(node, subject, calls);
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
