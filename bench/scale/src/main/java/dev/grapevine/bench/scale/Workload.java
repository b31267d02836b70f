package dev.grapevine.bench.scale;

import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a fleet does. The rates are those of the whole cluster, whatever its size.
 *
 * @param quorum whether the ring has one
 * @param steadySeconds how long the steady load is measured, in virtual time
 * @param partitionSeconds how long the partition lasts, in virtual time
 */
record Workload(
        Set<Part> parts,
        boolean quorum,
        int restartsPerMinute,
        int healthChangesPerMinute,
        int mapWritesPerMinute,
        int messagesPerMinute,
        long steadySeconds,
        long partitionSeconds) {
    Workload {
        parts = Collections.unmodifiableSet(new TreeSet<>(parts));
    }

    static final int ZONES = 3;
    static final int SERVICES_PER_MEMBER = 3;
    static final int SERVICE_NAMES = 50;
    static final int PUBLISHERS = 10;
    static final int MESSAGE_BYTES = 100;
    static final int MAP_KEYS = 100;

    /** The features in use, and the faults that follow the steady load. */
    enum Part {
        SERVICES,
        RING,
        TOPIC,
        MAP,
        RESTART,
        PARTITION
    }

    boolean has(Part part) {
        return parts.contains(part);
    }

    Duration steady() {
        return Duration.ofSeconds(steadySeconds);
    }

    /** Returns this workload without the features that need the full member list, and without the long partition. */
    Workload forPartialView() {
        Set<Part> left = EnumSet.of(Part.TOPIC, Part.RESTART);
        left.retainAll(parts);
        return new Workload(left, false, restartsPerMinute, 0, 0, messagesPerMinute, steadySeconds, partitionSeconds);
    }

    Workload with(Set<Part> parts, boolean quorum) {
        return new Workload(
                parts,
                quorum,
                restartsPerMinute,
                healthChangesPerMinute,
                mapWritesPerMinute,
                messagesPerMinute,
                steadySeconds,
                partitionSeconds);
    }

    /** Describes a run of {@code --features} at these rates. */
    String describeFeatures() {
        return "Each feature runs by itself, on nodes in " + ZONES + " zones. Its load includes membership and "
                + restartsPerMinute
                + " restarts per minute, and is averaged over " + steadySeconds
                + " s. Per minute in the whole cluster: topic messages "
                + messagesPerMinute + ", map writes " + mapWritesPerMinute + ", health changes "
                + healthChangesPerMinute + ". " + Operations.DESCRIPTION;
    }

    String describe() {
        StringBuilder text = new StringBuilder("Nodes in " + ZONES + " zones");
        if (has(Part.SERVICES)) text.append(", " + SERVICES_PER_MEMBER + " services each");
        if (has(Part.RING)) text.append(", one ring");
        if (has(Part.TOPIC)) text.append(", one topic with " + PUBLISHERS + " publishers");
        if (has(Part.MAP)) text.append(", one map");
        text.append(". Per minute in the whole cluster: restarts ").append(restartsPerMinute);
        if (has(Part.SERVICES)) text.append(", health changes ").append(healthChangesPerMinute);
        if (has(Part.MAP)) text.append(", map writes ").append(mapWritesPerMinute);
        if (has(Part.TOPIC))
            text.append(", messages of " + MESSAGE_BYTES + " bytes ").append(messagesPerMinute);
        text.append(". Load is averaged over ").append(steadySeconds).append(" s");
        if (has(Part.PARTITION))
            text.append("; the partition lasts ").append(partitionSeconds).append(" s");
        return text.append('.').toString();
    }
}
