package dev.grapevine.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Scuttlebutt as described by van Renesse et al. (LADIS 2008, §4 and §6), for comparison. In synchronous rounds of a
 * second, each participant exchanges digests and deltas with a random other one. A message holds {@code mtu} deltas,
 * and the deltas of a participant go in the order of versions. There are two orders: <em>breadth</em> (the oldest delta
 * of each participant first) and <em>depth</em> (the participant with most deltas first). There is no flow control.
 */
final class ScuttlebuttModel {
    enum Order {
        BREADTH,
        DEPTH
    }

    /**
     * The staleness at the end of a second: the age of the oldest missing update, the mean age over stale (reader,
     * owner) pairs, and the fraction of pairs that are stale.
     */
    record Sample(int second, double maxStaleness, double meanStaleness, double staleFraction) {}

    private record Delta(int owner, int version, int rank, int depth) {}

    private final int nodes;
    private final int keys;
    private final int mtu;
    private final Order order;
    private final SplittableRandom random;
    private final int[][] maxVersions; // highest version received, by [reader][owner]
    private final List<List<Integer>> keyOf = new ArrayList<>(); // per owner, the key of each version
    private final List<List<Integer>> writtenAt = new ArrayList<>();

    ScuttlebuttModel(int nodes, int keys, int mtu, Order order, long seed) {
        this.nodes = nodes;
        this.keys = keys;
        this.mtu = mtu;
        this.order = order;
        random = new SplittableRandom(seed);
        maxVersions = new int[nodes][nodes];
        for (int i = 0; i < nodes; i++) {
            keyOf.add(new ArrayList<>());
            writtenAt.add(new ArrayList<>());
        }
    }

    /** Runs the paper's workload: one update per second per node, two from 25 s to 75 s, none from 120 s on. */
    List<Sample> run(int durationSeconds) {
        List<Sample> samples = new ArrayList<>();
        for (int now = 0; now < durationSeconds; now++) {
            int rate = now >= 120 ? 0 : now >= 25 && now < 75 ? 2 : 1;
            for (int node = 0; node < nodes; node++)
                for (int i = 0; i < rate; i++) {
                    keyOf.get(node).add(random.nextInt(keys));
                    writtenAt.get(node).add(now);
                    maxVersions[node][node]++;
                }
            int[][] before = new int[nodes][];
            for (int i = 0; i < nodes; i++) before[i] = maxVersions[i].clone();
            for (int node = 0; node < nodes; node++) {
                int peer = random.nextInt(nodes - 1);
                if (peer >= node) peer++;
                send(before[node], before[peer], maxVersions[peer]);
                send(before[peer], before[node], maxVersions[node]);
            }
            samples.add(measure(now + 1));
        }
        return samples;
    }

    private void send(int[] from, int[] digest, int[] to) {
        List<Delta> deltas = new ArrayList<>();
        for (int owner = 0; owner < nodes; owner++) {
            if (from[owner] <= digest[owner]) continue;
            BitSet seenKeys = new BitSet();
            List<Integer> versions = new ArrayList<>();
            for (int version = from[owner]; version > digest[owner]; version--) {
                int key = keyOf.get(owner).get(version - 1);
                if (seenKeys.get(key)) continue; // overwritten: skipped
                seenKeys.set(key);
                versions.add(version);
            }
            for (int i = 0; i < versions.size(); i++)
                deltas.add(new Delta(owner, versions.get(versions.size() - 1 - i), i, versions.size()));
        }
        Comparator<Delta> priority = order == Order.BREADTH
                ? Comparator.comparingInt(Delta::rank)
                : Comparator.comparingInt(Delta::depth).reversed();
        deltas.sort(priority.thenComparingInt(Delta::owner).thenComparingInt(Delta::version));
        for (Delta delta : deltas.subList(0, Math.min(mtu, deltas.size())))
            to[delta.owner()] = Math.max(to[delta.owner()], delta.version());
    }

    private Sample measure(int now) {
        double max = 0;
        double sum = 0;
        int stale = 0;
        for (int[] digest : maxVersions)
            for (int owner = 0; owner < nodes; owner++) {
                if (digest[owner] >= maxVersions[owner][owner]) continue;
                double age = now - writtenAt.get(owner).get(digest[owner]);
                max = Math.max(max, age);
                sum += age;
                stale++;
            }
        return new Sample(now, max, sum / Math.max(1, stale), stale / (double) (nodes * nodes));
    }

    /** Returns the averages of max staleness, mean staleness and stale fraction over seconds {@code from..to-1}. */
    static double[] mean(List<Sample> samples, int from, int to) {
        double[] sums = new double[3];
        for (Sample second : samples.subList(from, to)) {
            sums[0] += second.maxStaleness() / (to - from);
            sums[1] += second.meanStaleness() / (to - from);
            sums[2] += second.staleFraction() / (to - from);
        }
        return sums;
    }

    @Override
    public String toString() {
        return order + " " + Arrays.toString(new int[] {nodes, keys, mtu});
    }
}
