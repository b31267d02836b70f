package dev.grapevine.sim.epidemic;

import java.util.Arrays;

/** Counts the informed nodes after each round. */
final class Tally {
    private long[] informed = new long[64];
    private int size;

    Tally(long atStart) {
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

    /** Mean round of delivery over the nodes reached: each round adds those that were uninformed when it began. */
    private double meanReception() {
        double waiting = 0;
        for (int i = 0; i < size - 1; i++) waiting += last() - informed[i];
        return waiting / last();
    }

    RunResult outcome(double rounds, long payloads, long checkedPayloads, long contacts, long live) {
        return new RunResult(
                rounds,
                Arrays.copyOf(informed, size),
                payloads,
                checkedPayloads,
                contacts,
                meanReception(),
                live - last());
    }
}
