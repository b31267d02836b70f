package dev.grapevine.bench;

import dev.grapevine.core.Address;
import dev.grapevine.state.reconcile.IdMap;
import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.state.reconcile.Reconciler;
import dev.grapevine.state.reconcile.Reconciler.Effect;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Measures bytes, round trips and CPU time (both sides) of a set reconciliation between two nodes, with half of the
 * differences on each side.
 */
final class ReconcileBench {
    /** {@code bench/run reconcile}. */
    @Command(
            name = "reconcile",
            description = "Bytes, round trips and CPU time of a set reconciliation between two nodes.",
            showDefaultValues = true,
            footer = "  bench/run reconcile --common 1000000 10 1000")
    static final class Subcommand implements Runnable {
        @Option(names = "--common", paramLabel = "N", description = "The entries that both nodes have.")
        private int common = 100_000;

        @Parameters(paramLabel = "DIFFERENCES", description = "The numbers of entries that only one has.")
        private List<Integer> differences = List.of(0, 1, 8, 64, 1000, 10_000);

        @Spec
        private @Nullable CommandSpec spec;

        @Override
        public void run() {
            if (common < 0 || Collections.min(differences) < 0)
                throw new CommandLine.ParameterException(
                        Objects.requireNonNull(spec).commandLine(), "the numbers must not be negative");
            print(common, differences);
        }
    }

    private final List<IdMap> sets = List.of(new IdMap(0), new IdMap(0));
    private final List<Reconciler> nodes = new ArrayList<>();
    private final SplittableRandom random;
    private final ArrayDeque<Sent> link = new ArrayDeque<>();
    private long bytes;
    private long trips;
    private Reconciler.Method method = Reconciler.Method.NONE;

    private record Sent(int to, ReconcileMessage message) {}

    private ReconcileBench(int common, int differences) {
        random = new SplittableRandom(differences);
        for (int i = 0; i < common; i++) {
            long id = random.nextLong() >>> 16;
            for (IdMap set : sets) set.put(id, 0);
        }
        for (IdMap set : sets) nodes.add(new Reconciler(set, 2_000_000_000L, random));
    }

    private static void print(int common, List<Integer> counts) {
        System.out.printf("%9s %10s %9s %11s %9s %8s%n", "differ", "bytes", "each", "round trips", "us each", "method");
        for (int differences : counts) {
            int runs = Math.max(1, Math.min(200, 20_000 / Math.max(1, differences)));
            ReconcileBench bench = new ReconcileBench(common, differences);
            for (int run = 0; run < runs / 2; run++) bench.exchange(differences); // to warm up
            bench.bytes = 0;
            bench.trips = 0;
            long nanos = 0;
            for (int run = 0; run < runs; run++) nanos += bench.exchange(differences);
            double all = (double) runs * Math.max(1, differences);
            System.out.printf(
                    Locale.ROOT,
                    "%9d %10.0f %9.2f %11.1f %9.2f %8s%n",
                    differences,
                    (double) bench.bytes / runs,
                    bench.bytes / all,
                    (double) bench.trips / runs,
                    nanos / 1e3 / all,
                    bench.method);
        }
    }

    /** Adds differences and runs one reconciliation. Returns its CPU time. */
    private long exchange(int differences) {
        for (int i = 0; i < differences; i++) {
            long id = random.nextLong() >>> 16;
            sets.get(random.nextInt(2)).put(id, 0);
        }
        // CPU time, so that other programs do not affect the result.
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();

        perform(nodes.get(0).start(address(1), 0));
        for (Sent next; (next = link.poll()) != null; ) {

            perform(nodes.get(next.to()).onMessage(address(1 - next.to()), next.message(), 0));
        }
        long took = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
        if (sets.get(0).digest() != sets.get(1).digest())
            throw new IllegalStateException("the sets differ after an exchange");
        return took;
    }

    private static Address address(int node) {
        return Address.loopback(1 + node);
    }

    private void perform(List<Effect> effects) {
        for (Effect effect : effects) {
            switch (effect) {
                case Effect.Send(Address to, ReconcileMessage message) -> {
                    bytes += message.sizeBytes();
                    link.add(new Sent(to.port() - 1, message));
                }
                case Effect.Started begun -> {}
                case Effect.Ended ended -> {
                    method = ended.method();
                    trips += ended.roundTrips();
                    bytes += 6L * ended.remoteOnly().length; // to request them
                    give(address(0), ended.remoteOnly());
                    give(ended.peer(), ended.localOnly());
                }
            }
        }
    }

    private void give(Address to, long[] ids) {
        for (long id : ids) sets.get(to.port() - 1).put(id, 0);
    }
}
