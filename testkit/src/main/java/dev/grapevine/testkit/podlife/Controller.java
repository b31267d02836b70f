package dev.grapevine.testkit.podlife;

import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/** Keeps the wanted number of pods of the wanted revision, as a Deployment or, with volumes, a StatefulSet does. */
final class Controller {
    final boolean hasVolumes;
    int replicas;
    Pod.Revision revision = new Pod.Revision(1, Pod.Defect.NONE);
    private final Platform platform;
    private int created;

    Controller(Platform platform, int replicas, boolean hasVolumes) {
        this.platform = platform;
        this.replicas = replicas;
        this.hasVolumes = hasVolumes;
    }

    /** Returns whether exactly the wanted processes run, ready or not. */
    boolean isDone() {
        return platform.pods.size() == replicas
                && platform.pods.stream()
                        .allMatch(pod -> pod.node != null && !pod.isTerminating && pod.revision.equals(revision));
    }

    void tick() {
        if (platform.apiOutages > 0) return;
        List<Pod> old = platform.pods(pod -> !pod.isTerminating && !pod.revision.equals(revision));
        for (Pod pod : old) pod.isTerminating |= pod.revision.defect() != Pod.Defect.NONE;
        if (hasVolumes) updateStatefulSet(old);
        else updateDeployment(old);
    }

    /** A quarter more may run during a rollout, and a quarter may be unavailable. */
    private void updateDeployment(List<Pod> old) {
        List<Pod> current = platform.pods(pod -> !pod.isTerminating && pod.revision.equals(revision));
        int wanted = Math.min(replicas, replicas + Math.ceilDiv(replicas, 4) - old.size());
        for (int i = current.size(); i < wanted; i++) platform.create("pod-" + created++, 0, revision);
        current.stream()
                .sorted(Comparator.comparing(pod -> !pod.isReportedReady))
                .skip(replicas)
                .forEach(pod -> pod.isTerminating = true);
        int spare =
                platform.pods(pod -> !pod.isTerminating && pod.isReportedReady).size() - (replicas - replicas / 4);
        for (Pod pod : old) if (!pod.isReportedReady || spare-- > 0) pod.isTerminating = true;
    }

    /** Pods are managed in parallel, and updated one at a time from the highest ordinal down. */
    private void updateStatefulSet(List<Pod> old) {
        BitSet ordinals = new BitSet();
        for (Pod pod : platform.pods) {
            ordinals.set(pod.ordinal);
            pod.isTerminating |= pod.ordinal >= replicas;
        }
        for (int i = ordinals.nextClearBit(0); i < replicas; i = ordinals.nextClearBit(i + 1))
            platform.create("pod-" + i, i, revision);
        if (platform.pods(pod -> pod.isReportedReady && !pod.isTerminating).size() == replicas)
            old.stream().max(Comparator.comparingInt(pod -> pod.ordinal)).ifPresent(pod -> pod.isTerminating = true);
    }
}
