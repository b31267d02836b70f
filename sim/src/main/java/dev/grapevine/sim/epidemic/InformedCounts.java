package dev.grapevine.sim.epidemic;

import java.util.Arrays;

/** Counts the informed nodes after each round. */
final class InformedCounts {
    private long[] informed = new long[64];
    private int size;

    InformedCounts(long atStart) {
        add(atStart);
    }

    void add(long count) {
        if (size == informed.length) informed = Arrays.copyOf(informed, 2 * size);
        informed[size++] = count;
    }

    int rounds() {
        return size - 1;
    }

    long last() {
        return informed[size - 1];
    }

    /**
     * Returns the mean delivery round over the nodes reached. Each round contributes the nodes that were uninformed at
     * its start.
     */
    private double meanReception() {
        double waiting = 0;
        for (int i = 0; i < size - 1; i++) waiting += last() - informed[i];
        return waiting / last();
    }

    /** Returns the result of a run in which nodes are informed only at whole rounds. */
    RunResult toResult(double rounds, long payloads, long checkedPayloads, long contacts, long live) {
        return toResult(rounds, meanReception(), payloads, checkedPayloads, contacts, live);
    }

    RunResult toResult(
            double rounds, double meanReception, long payloads, long checkedPayloads, long contacts, long live) {
        return new RunResult(
                rounds,
                Arrays.copyOf(informed, size),
                payloads,
                checkedPayloads,
                contacts,
                meanReception,
                live - last());
    }
}
