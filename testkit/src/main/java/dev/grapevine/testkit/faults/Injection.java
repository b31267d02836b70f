package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Instance;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** One step while it is performed: its cluster, its own random generator, and its duration. */
final class Injection {
    final Cluster cluster;
    final RandomGenerator random;
    final double seconds;

    Injection(Cluster cluster, RandomGenerator random, double seconds) {
        this.cluster = cluster;
        this.random = random;
        this.seconds = seconds;
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    /** Returns a process that is awake, and that no other step is about to end. */
    Optional<Instance> victim() {
        List<Instance> candidates = aim(cluster.available());
        return candidates.isEmpty() ? Optional.empty() : Optional.of(pick(candidates));
    }

    /**
     * Narrows the candidates, most of the time. Faults are worst when they meet, so it prefers one side of the fault that
     * lasts, and the youngest or the oldest process.
     */
    List<Instance> aim(List<Instance> candidates) {
        int draw = random.nextInt(10);
        List<Disturbance> active = cluster.writer.active();
        if (candidates.isEmpty() || draw < 3) return candidates;
        if (draw == 3) return List.of(candidates.getFirst());
        if (draw == 4 || active.isEmpty()) return draw < 6 ? List.of(candidates.getLast()) : candidates;
        List<Instance> side = candidates.stream()
                .filter(instance -> active.getFirst().hits(instance) == draw < 8)
                .toList();
        return side.isEmpty() ? candidates : side;
    }

    /** Returns one of these, or up to half of them; none if there are none. */
    List<Instance> someOf(List<Instance> candidates) {
        int half = candidates.size() / 2;
        return random.nextBoolean()
                ? take(aim(candidates), 1)
                : take(candidates, Math.max(1, random.nextBoolean() ? half : random.nextInt(half + 1)));
    }

    List<Instance> take(List<Instance> candidates, int count) {
        List<Instance> shuffled = new ArrayList<>(candidates);
        Collections.shuffle(shuffled, random);
        return List.copyOf(shuffled.subList(0, Math.min(count, shuffled.size())));
    }

    /** Returns a number of seconds whose logarithm is uniform. */
    double between(double min, double max) {
        return Swarm.logUniform(random, min, max);
    }

    /** Returns the same step with another duration. */
    Injection lasting(double otherSeconds) {
        return new Injection(cluster, random, otherSeconds);
    }

    /** Records a disturbance that lasts as long as this step, and undoes it then. */
    void disturb(Disturbance.Cause cause, BitSet hosts, String description, Runnable undo) {
        cluster.begin(cause, hosts, description, seconds);
        cluster.after(seconds, undo);
    }
}
