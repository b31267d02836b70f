package dev.grapevine.cli.demo;

import dev.grapevine.Grapevine;
import dev.grapevine.MultiValueMap;
import dev.grapevine.WriteResult;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.core.Address;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.runtime.DatagramFilter;
import dev.grapevine.state.StateEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code grapevine demo state}: real nodes write while datagrams are lost and the network is cut in two. After the heal
 * they all agree.
 */
@Command(
        name = "state",
        description = "Real nodes write to replicated state despite loss and a partition, and agree once it heals.",
        mixinStandardHelpOptions = true,
        exitCodeList = {"0:all nodes have the same state, and know it", "1:they do not", "2:wrong usage"},
        footer = {"  grapevine demo state", "  grapevine demo state --nodes 30 --loss 20% --json"})
public final class StateDemo implements Callable<Integer> {
    private static final int ROUNDS = 12;
    private static final int CUT_ROUND = 4; // the partition lasts from this round to the last
    private static final long ROUND_MILLIS = 150;
    private static final long PATIENCE_MILLIS = 60_000;

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, 1 to 500 (default: 8).")
    private int count = 8;

    @Option(names = "--loss", paramLabel = "P", description = "Share of datagrams to drop (default: 10%%).")
    private double loss = 0.1;

    @Option(names = "--record", paramLabel = "DIR", description = "Record every node there, for 'grapevine replay'.")
    private @Nullable Path directory;

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    private final List<Grapevine> nodes = new ArrayList<>();
    private final AtomicLong changes = new AtomicLong();
    private volatile boolean cut;
    private int writes;

    /**
     * The JSON document.
     *
     * @param writes of all nodes together
     * @param converged whether all nodes ended with the same digest, the counter right and the last update seen by
     *     everyone
     * @param convergedMillis from the end of the partition until all digests were equal; -1 if they never were
     * @param seenMillis from then until node 0 knew that every node had its last update; -1 if it never did
     * @param stateBytes that all nodes sent for state in {@code convergedMillis}
     * @param changes entries that nodes learned in {@code convergedMillis}, counted at each node
     * @param counterExpected how often the counter was incremented
     */
    record Result(
            int nodes,
            double loss,
            long seed,
            int writes,
            boolean converged,
            double joinMillis,
            double partitionMillis,
            double convergedMillis,
            double seenMillis,
            long stateBytes,
            long changes,
            long counter,
            long counterExpected) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        output.within("--nodes", count, 1, 500);
        output.within("--loss", loss, 0, 0.9);
        output.checkDirectory("--record", directory);
        long seed = output.seed();
        Result result;
        try (Cluster cluster = new Cluster(count, seed)) {
            result = run(cluster, seed);
            for (Grapevine node : nodes) node.kill(); // a recording is complete only when its node has been closed
        }
        return output.show(result, page(result), result.converged());
    }

    private Result run(Cluster cluster, long seed) throws IOException, InterruptedException {
        long began = System.nanoTime();
        for (int i = 0; i < count; i++) start(cluster, i);
        for (Grapevine node : nodes) node.awaitMembers(count, Duration.ofSeconds(60));
        double joined = millisSince(began);
        output.printLine(
                count + (count == 1 ? " node is up" : " nodes know each other") + " after " + Numbers.millis(joined));
        for (Grapevine node : nodes)
            node.listen(event -> {
                if (event instanceof StateEvent.Changed) changes.incrementAndGet();
            });
        List<CompletableFuture<WriteResult>> made = new ArrayList<>();
        long cutNanos = System.nanoTime();
        for (int round = 0; round < ROUNDS; round++) {
            if (round == CUT_ROUND && count > 1) {
                cut = true;
                cutNanos = System.nanoTime();
                output.printLine("The network is cut in two; both halves go on writing");
            }
            for (int node = 0; node < count; node++) write(cluster, node, round, made);
            TimeUnit.MILLISECONDS.sleep(ROUND_MILLIS);
        }
        for (CompletableFuture<WriteResult> each : made) each.join();
        long changesBefore = changes.get();
        long bytesBefore = bytes();
        double partition = cut ? millisSince(cutNanos) : 0;
        cut = false;
        long healed = System.nanoTime();
        output.printLine("The network is whole after " + Numbers.millis(partition) + " and " + writes + " writes");
        double converged = awaitSameDigest(healed);
        long bytes = bytes() - bytesBefore;
        long differences = changes.get() - changesBefore;
        double seen = converged < 0 ? -1 : awaitSeen();
        long counter = nodes.getFirst().state().counter("visits").value();
        long expected = (long) ROUNDS * count;
        return new Result(
                count,
                loss,
                seed,
                writes,
                isSame() && converged >= 0 && seen >= 0 && counter == expected,
                Numbers.round(joined),
                Numbers.round(partition),
                Numbers.round(converged),
                Numbers.round(seen),
                bytes,
                differences,
                counter,
                expected);
    }

    private void start(Cluster cluster, int self) throws IOException {
        DatagramFilter losing = DatagramFilter.loss(loss, cluster.random.split());
        Grapevine.Builder builder = cluster.next().profile(Profile.LOCAL).gossipInterval(Duration.ofMillis(100));
        if (directory != null) builder.record(directory);
        nodes.add(cluster.world(0)
                .withFilter((peer, outgoing) -> !isCut(self, cluster.at(peer)) && losing.passes(peer, outgoing))
                .start(builder::start));
        Address address = nodes.getLast().address();
        cluster.started(address);
    }

    private boolean isCut(int self, @Nullable Integer peer) {
        return cut && peer != null && self % 2 != peer % 2;
    }

    private void write(Cluster cluster, int index, int round, List<CompletableFuture<WriteResult>> made) {
        Grapevine node = nodes.get(index);
        made.add(node.state().nodeState().put("load", Integer.toString(cluster.random.nextInt(100))));
        made.add(node.state().counter("visits").add(1));
        MultiValueMap carts = node.state().multiValueMap("carts");
        String cart = "cart-" + cluster.random.nextInt(3);
        if (cluster.random.nextInt(4) == 0) made.add(carts.remove(cart, carts.get(cart)));
        else made.add(carts.put(cart, "item-" + index + "-" + round, carts.get(cart)));
        made.add(node.state().lwwMap("config").put("mode", "mode-" + index + "-" + round));
        String rack = "rack-" + cluster.random.nextInt(5);
        if (cluster.random.nextInt(3) == 0) made.add(node.state().set("drained").remove(rack));
        else made.add(node.state().set("drained").add(rack));
        writes += 5;
    }

    private boolean isSame() {
        return nodes.stream()
                        .mapToLong(node -> node.state().status().digest())
                        .distinct()
                        .count()
                == 1;
    }

    private double awaitSameDigest(long sinceNanos) throws InterruptedException {
        while (!isSame()) {
            if (millisSince(sinceNanos) > PATIENCE_MILLIS) return -1;
            TimeUnit.MILLISECONDS.sleep(5);
        }
        return millisSince(sinceNanos);
    }

    private double awaitSeen() throws InterruptedException {
        long began = System.nanoTime();
        try {
            WriteResult last = nodes.getFirst()
                    .state()
                    .lwwMap("config")
                    .put("mode", "done")
                    .join();
            last.replicatedToAll().get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            return -1;
        }
        boolean seen = nodes.stream()
                .allMatch(
                        node -> node.state().lwwMap("config").getString("mode").equals(Optional.of("done")));
        return seen ? millisSince(began) : -1;
    }

    private long bytes() {
        return nodes.stream()
                .mapToLong(node -> node.state().status().sentBytes())
                .sum();
    }

    private static double millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e6;
    }

    private static Page page(Result result) {
        return new Page("\nReplicated state on " + result.nodes() + " nodes, seed " + result.seed())
                .figures(result, "nodes", "seed", "converged")
                .verdict(result.converged(), result.converged() ? "All nodes agree." : "The nodes do not agree.");
    }
}
