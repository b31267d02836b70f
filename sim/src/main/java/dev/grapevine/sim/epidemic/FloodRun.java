package dev.grapevine.sim.epidemic;

import java.util.Arrays;

/**
 * Flooding over a random regular graph after a simultaneous crash and before any repair. The source is in the largest
 * connected component of the survivors, so the residue is the fraction outside it.
 */
final class FloodRun {
    private final int live;
    private final int degree;
    private final int[] neighbors;
    private final int[] queue;
    private final int[] component; // 0 = not visited
    private final RandomStream random;

    FloodRun(Epidemic epidemic, int degree, long seed, long run) {
        this.live = epidemic.live();
        this.degree = degree;
        this.random = RandomStream.of(seed, run, 0, 0, 0);
        this.neighbors = graph(epidemic.nodes());
        this.queue = new int[live];
        this.component = new int[live];
    }

    /**
     * Builds the graph with the pairing model: shuffles all edge ends and pairs them up, then swaps the ends of
     * self-loops and parallel edges with random ends until none remain.
     */
    private int[] graph(int nodes) {
        int[] ends = new int[nodes * degree];
        for (int i = 0; i < ends.length; i++) ends[i] = i / degree;
        for (int i = ends.length - 1; i > 0; i--) {
            int j = random.nextInt(i + 1);
            int swap = ends[i];
            ends[i] = ends[j];
            ends[j] = swap;
        }
        int[] to = new int[ends.length];
        int[] degrees = new int[nodes];
        boolean rewired = true;
        while (rewired) {
            rewired = false;
            Arrays.fill(degrees, 0);
            for (int i = 0; i < ends.length; i += 2) {
                join(to, degrees, ends[i], ends[i + 1]);
                join(to, degrees, ends[i + 1], ends[i]);
            }
            for (int i = 0; i < ends.length; i += 2) {
                if (ends[i] != ends[i + 1] && edges(to, ends[i], ends[i + 1]) == 1) continue;
                int j = random.nextInt(ends.length);
                int swap = ends[i];
                ends[i] = ends[j];
                ends[j] = swap;
                rewired = true;
            }
        }
        return to;
    }

    private void join(int[] to, int[] degrees, int a, int b) {
        to[a * degree + degrees[a]++] = b;
    }

    private int edges(int[] to, int a, int b) {
        int count = 0;
        for (int i = a * degree; i < (a + 1) * degree; i++) count += to[i] == b ? 1 : 0;
        return count;
    }

    RunResult run() {
        int largest = 0;
        int size = 0;
        int components = 0;
        for (int node = 0; node < live; node++) {
            if (component[node] != 0) continue;
            int reached = flood(node, ++components, new InformedCounts(1));
            if (reached > size) {
                size = reached;
                largest = components;
            }
        }
        int source;
        do source = random.nextInt(live);
        while (component[source] != largest);
        InformedCounts tally = new InformedCounts(1);
        flood(source, components + 1, tally);
        long sent = 1 + size * (degree - 1L); // including crashed neighbors; the source sends to all of its neighbors
        return tally.toResult(tally.rounds(), sent, size - 1L, sent, live);
    }

    private int flood(int source, int mark, InformedCounts tally) {
        int before = component[source];
        component[source] = mark;
        queue[0] = source;
        int known = 1;
        for (int from = 0; from < known; ) {
            int frontierEnd = known;
            for (; from < frontierEnd; from++) {
                int node = queue[from];
                for (int i = node * degree; i < (node + 1) * degree; i++) {
                    int peer = neighbors[i];
                    if (peer >= live || component[peer] != before) continue;
                    component[peer] = mark;
                    queue[known++] = peer;
                }
            }
            if (known > frontierEnd) tally.add(known);
        }
        return known;
    }
}
