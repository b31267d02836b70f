package dev.grapevine.bench.sweep;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.harness.ChildJvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/**
 * The process that runs trials, each on a new cluster. All members are in it, so that they share compiled code; they talk
 * through sockets. A failure ends the process.
 */
final class Worker {
    static final JsonMapper JSON = new JsonMapper();

    /** For how long a trial discards the samples in which the JIT compiler was busy. */
    static final int MAX_JIT_SECONDS = 15;

    private Worker() {}

    /** Argument: where to put data directories. Answers each {@link Trial} with operations per second. */
    public static void main(String[] args) {
        ChildJvm.serve(() -> line -> run(JSON.readValue(line, Trial.class), Path.of(args[0])));
    }

    private static double run(Trial trial, Path work) throws Exception {
        Path data = Files.createTempDirectory(work, "data");
        List<Grapevine> nodes = start(trial, data);
        Load load = Load.prepare(trial, nodes);
        perSecond(load, trial.get(Parameter.CALLERS), trial.warmUpMillis());
        // A new value may take new branches. Compiling those would look like a cliff on a machine with few cores.
        CompilationMXBean jit = ManagementFactory.getCompilationMXBean();
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(MAX_JIT_SECONDS);
        double perSecond;
        long jitMillis;
        do {
            long before = jit.getTotalCompilationTime();
            perSecond = perSecond(load, trial.get(Parameter.CALLERS), trial.measureMillis());
            jitMillis = jit.getTotalCompilationTime() - before;
        } while (jitMillis > trial.measureMillis() / 5 && System.nanoTime() - deadlineNanos < 0);
        stop(nodes, data);
        return perSecond;
    }

    private static void stop(List<Grapevine> nodes, Path data) {
        nodes.forEach(Grapevine::kill); // a leave takes longer than a trial

        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.toList().reversed()) Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Grapevine> start(Trial trial, Path data) {
        List<Grapevine> nodes = new ArrayList<>();
        for (int i = 0; i < trial.get(Parameter.MEMBERS); i++) {
            Grapevine.Builder builder = Grapevine.builder("m" + i).bind("127.0.0.1:0");

            if (i > 0) builder.seeds("127.0.0.1:" + nodes.getFirst().port());
            if (trial.series().hasDataDirectory()) builder.dataDirectory(data.resolve("m" + i));
            nodes.add(builder.start());
        }
        for (Grapevine node : nodes) node.awaitMembers(nodes.size(), Duration.ofMinutes(1));
        return nodes;
    }

    private static double perSecond(Load load, int callers, int millis) throws Exception {
        try (var pool = Executors.newFixedThreadPool(callers)) {
            AtomicLong start = new AtomicLong();
            CyclicBarrier ready = new CyclicBarrier(callers, () -> start.set(System.nanoTime()));
            Callable<Long> caller = () -> {
                ready.await();
                long end = start.get() + TimeUnit.MILLISECONDS.toNanos(millis);
                return load.run(() -> System.nanoTime() - end < 0);
            };
            long count = 0;
            for (var result : pool.invokeAll(Collections.nCopies(callers, caller))) count += result.get();
            load.drain();
            return count * 1e9 / (System.nanoTime() - start.get());
        }
    }
}
