package dev.grapevine.testkit.guarantees;

import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.util.List;
import java.util.OptionalLong;

/** Opens three rings, and asks each member what it owns whenever that may have changed. */
final class RingWorkload implements Workload {
    static final String NAME = "rings";

    /** A ring with a quorum. */
    static final String LEASED = "leased";

    /** A ring without a quorum. */
    static final String OPEN = "open";

    /** A ring whose revocation listener may be slow, which must not matter to the other two. */
    static final String BATCH = "batch";

    static final List<String> KEYS = List.of("k0", "k1", "k2", "k3", "k4", "k5");

    /** How one member sees a key: its preference list, all that can own keys, and whether it owns the key and has a token for it. */
    record View(
            String ring, String key, List<String> replicas, List<String> candidates, boolean owns, boolean hasToken) {}

    /** The revocation listener for a key runs until the given time. */
    record Revoking(String resource, double until) {}

    private final Claims claims = new Claims();
    private final RingWatch watch = new RingWatch();

    static String resource(String ring, String key) {
        return ring + "/" + key;
    }

    /** Returns the rings that the participants open. */
    static List<String> rings(Setup setup) {
        if (!setup.workloads().contains(NAME)) return List.of();
        return setup.has(Option.ONE_RING) ? List.of(LEASED) : List.of(LEASED, OPEN, BATCH);
    }

    /** Returns those whose keys are asked for. */
    static List<String> used(Instance instance) {
        return rings(instance.history().setup()).stream()
                .filter(ring -> !ring.equals(BATCH))
                .toList();
    }

    @Override
    public void start(Instance instance) {
        if (!instance.pod().isParticipant()) return;
        List<String> rings = rings(instance.history().setup());
        for (String name : rings) {
            Ring ring = ring(instance, name);
            for (String key : KEYS)
                claims.add(
                        instance,
                        resource(name, key),
                        ring.isExclusive()
                                ? () -> ring.fencingToken(key)
                                : () -> ring.owns(key) ? OptionalLong.of(Claims.NO_TOKEN) : OptionalLong.empty());
            ring.onAssigned(keys -> claims.sample(instance));
            ring.onRevoked(keys -> claims.sample(instance));
        }
        if (!rings.contains(BATCH)) return;
        ring(instance, BATCH).onRevoked(lost -> {
            double seconds = Math.max(instance.remaining(Cause.SLOW_LISTENERS), 0.05);
            for (String key : KEYS)
                if (lost.test(key))
                    instance.record(new Revoking(
                            resource(BATCH, key), instance.history().now() + seconds));
            instance.sleep(seconds);
        });
    }

    private static Ring ring(Instance instance, String name) {
        return instance.node().ring(name, name.equals(LEASED) ? instance.pod().ringOptions() : RingOptions.DEFAULT);
    }

    @Override
    public void step(Instance instance) {
        if (instance.pod().isParticipant() && instance.random().nextInt(8) == 0)
            view(instance, instance.pick(used(instance)), instance.pick(KEYS));
    }

    @Override
    public void sample(Instance instance) {
        if (!instance.pod().isParticipant()) return;
        claims.sample(instance);
        if (instance.isAwake()) watch.sample(instance, ring(instance, LEASED));
    }

    @Override
    public boolean isRecovering(Instance instance) {
        return watch.isStopped(instance);
    }

    @Override
    public void beforeEnd(Instance instance) {
        if (instance.pod().isParticipant())
            for (String ring : used(instance)) for (String key : KEYS) view(instance, ring, key);
    }

    private static void view(Instance instance, String name, String key) {
        if (instance.history().setup().has(Option.REAL_PROCESSES)) return; // the three reads are not atomic there
        Ring ring = ring(instance, name);
        instance.record(new View(
                name,
                key,
                ring.owners(key, 2),
                ring.owners(key, Integer.MAX_VALUE),
                ring.owns(key),
                ring.fencingToken(key).isPresent()));
    }
}
