package dev.grapevine.testkit.faults;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The way from the pods to an arbiter or a seed provider, on which calls are slow, fail, or take effect too late. */
final class RemoteService {
    /** Beyond the ten seconds after which a node interrupts a call. */
    private static final double HANG_SECONDS = 30;

    enum Mode {
        /** A call takes long, and takes effect at its start or its end. */
        SLOW,
        /** A call fails at once, without effect. */
        REFUSES,
        /** A call takes effect, and then fails. */
        LOSES_REPLIES,
        /** A call times out, without effect. */
        HANGS,
        /** A call times out, and takes effect at some time before or after that. */
        APPLIES_LATE
    }

    record Trouble(BitSet hosts, double until, Mode mode, double readSeconds, double writeSeconds) {}

    private final Cluster cluster;
    private final RandomGenerator random;
    private final List<Trouble> troubles = new ArrayList<>();

    RemoteService(Cluster cluster, String name) {
        this.cluster = cluster;
        this.random = cluster.setup.random(name);
    }

    void add(Trouble trouble) {
        troubles.add(trouble);
    }

    <T> T call(int host, boolean isWrite, Supplier<T> operation) throws IOException {
        troubles.removeIf(trouble -> trouble.until <= cluster.history.now());
        Trouble trouble = troubles.stream()
                .filter(any -> any.hosts.get(host))
                .max(Comparator.comparing(Trouble::mode))
                .orElse(null);
        if (trouble == null) return operation.get();
        switch (trouble.mode) {
            case SLOW -> {
                return slowly(isWrite ? trouble.writeSeconds : trouble.readSeconds, operation);
            }
            case REFUSES -> {}
            case LOSES_REPLIES -> applyUnseen(0, operation);
            case HANGS -> cluster.sleep(HANG_SECONDS);
            case APPLIES_LATE -> {
                applyUnseen(random.nextDouble(HANG_SECONDS), operation);
                cluster.sleep(HANG_SECONDS);
            }
        }
        throw new IOException("the connection has failed");
    }

    @SuppressWarnings("ReturnValueIgnored") // the reply is lost
    private void applyUnseen(double delay, Supplier<?> operation) {
        cluster.after(delay, operation::get);
    }

    private <T> T slowly(double seconds, Supplier<T> operation) {
        boolean takesEffectFirst = random.nextBoolean();
        if (!takesEffectFirst) cluster.sleep(seconds);
        T result = operation.get();
        if (takesEffectFirst) cluster.sleep(seconds);
        return result;
    }
}
