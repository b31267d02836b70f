package dev.grapevine.bench.sweep;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.LocalCluster;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Library;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** One measurement of operations per second on a new cluster, in which the parameter of the series has this value. */
record Trial(Series series, int value, int warmUpMillis, int measureMillis) implements Request<Double> {
    /** For how long a trial discards the samples in which the JIT compiler was busy. */
    static final int MAX_JIT_SECONDS = 15;

    int get(Parameter parameter) {
        return parameter == series.parameter() ? value : parameter.usual;
    }

    byte[] payload() {
        return Callers.payload(get(Parameter.SIZE));
    }

    @Override
    public Double run(Worker worker) throws Exception {
        LocalCluster cluster = new LocalCluster(
                series.hasDataDirectory() ? Library.PERSISTENT : Library.GRAPEVINE, get(Parameter.MEMBERS));
        Load load = Load.prepare(this, cluster.members());
        perSecond(load, warmUpMillis);
        // A new value may take new branches. Compiling those would look like a cliff on a machine with few cores.
        CompilationMXBean jit = ManagementFactory.getCompilationMXBean();
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(MAX_JIT_SECONDS);
        double perSecond;
        long jitMillis;
        do {
            long before = jit.getTotalCompilationTime();
            perSecond = perSecond(load, measureMillis);
            jitMillis = jit.getTotalCompilationTime() - before;
        } while (jitMillis > measureMillis / 5 && System.nanoTime() - deadlineNanos < 0);
        cluster.stop();
        return perSecond;
    }

    private double perSecond(Load load, int millis) throws Exception {
        AtomicLong start = new AtomicLong();
        CyclicBarrier ready = new CyclicBarrier(get(Parameter.CALLERS), () -> start.set(System.nanoTime()));
        long count = Callers.count(ready.getParties(), () -> {
            ready.await();
            return load.runUntil(start.get() + TimeUnit.MILLISECONDS.toNanos(millis));
        });
        load.drain();
        return count * 1e9 / (System.nanoTime() - start.get());
    }
}
