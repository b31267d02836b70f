package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Disturbance.Cause;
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
            case LOSES_REPLIES -> applyUnseen(operation);
            case HANGS -> cluster.sleep(HANG_SECONDS);
            case APPLIES_LATE -> {
                cluster.after(random.nextDouble(HANG_SECONDS), () -> applyLate(operation));
                cluster.sleep(HANG_SECONDS);
            }
        }
        throw new IOException("the connection has failed");
    }

    @SuppressWarnings("ReturnValueIgnored") // the reply is lost
    private void applyUnseen(Supplier<?> operation) {
        cluster.after(0, operation::get);
    }

    /** The fault lasts until then: a compare-and-set that succeeds looks like a sign of life of its writer, who may be dead. */
    private void applyLate(Supplier<?> operation) {
        if (operation.get() instanceof Boolean isWritten && isWritten)
            cluster.begin(Cause.ARBITER_OUTAGE, Topology.all(), "a delayed write reaches the arbiter", 0);
    }

    private <T> T slowly(double seconds, Supplier<T> operation) {
        boolean takesEffectFirst = random.nextBoolean();
        if (!takesEffectFirst) cluster.sleep(seconds);
        T result = operation.get();
        if (takesEffectFirst) cluster.sleep(seconds);
        return result;
    }
}
