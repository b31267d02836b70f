package dev.grapevine.testkit.podlife;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;

/** What happens to a service, and how often in a year. */
final class Events {
    enum Kind {
        ROLLOUT(52),
        AUTOSCALING(52),
        DRAIN(18),
        SPOT_LOSS(18),
        CRASHES(12),
        CRASH_LOOP(6),
        PARTITION(12),
        ARBITER_OUTAGE(12),
        BAD_ROLLOUT(6),
        PAUSES(4),
        ZONE_OUTAGE(4),
        PEAK(2),
        FULL_STOP(2);

        static final int PER_YEAR =
                Arrays.stream(values()).mapToInt(kind -> kind.perYear).sum();

        private final int perYear;

        Kind(int perYear) {
            this.perYear = perYear;
        }

        static Kind draw(RandomGenerator random) {
            int left = random.nextInt(PER_YEAR);
            for (Kind kind : values()) {
                left -= kind.perYear;
                if (left < 0) return kind;
            }
            throw new AssertionError();
        }

        String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /** An event that has begun. {@code end} undoes it after this many seconds. */
    record Running(String details, double seconds, Runnable end) {
        Running(String details) {
            this(details, 0, () -> {});
        }
    }

    private final Platform platform;
    private final Controller controller;
    private final RandomGenerator random;
    private final int usualReplicas;
    private int revisions = 1;

    Events(Platform platform, Controller controller) {
        this.platform = platform;
        this.controller = controller;
        random = platform.random;
        usualReplicas = controller.replicas;
    }

    Running begin(Kind kind) {
        return switch (kind) {
            case ROLLOUT -> rollOut(Pod.Defect.NONE);
            case BAD_ROLLOUT -> rollOut(random.nextBoolean() ? Pod.Defect.WRONG_KEY : Pod.Defect.BLOCKED_PORT);
            case AUTOSCALING ->
                scaleTo(random.nextInt(8) == 0 ? 1 : random.nextInt(Math.ceilDiv(usualReplicas, 2), usualReplicas + 2));
            case PEAK -> scaleTo(usualReplicas + 3); // with volumes, this brings back some that are months old
            case FULL_STOP -> stopAll();
            case DRAIN -> drain(busyWorker());
            case SPOT_LOSS -> powerOff(List.of(busyWorker()), true);
            case ZONE_OUTAGE -> powerOff(zoneOf(busyWorker()), random.nextBoolean());
            case PARTITION -> partition(random.nextBoolean() ? List.of(busyWorker()) : zoneOf(busyWorker()));
            case CRASHES -> crash(somePods());
            case CRASH_LOOP -> crashLoop(somePods());
            case PAUSES -> pauses(somePods().stream().limit(1).toList());
            case ARBITER_OUTAGE -> arbiterOutage(random.nextInt(2));
        };
    }

    private Worker busyWorker() {
        return platform.pods.isEmpty() ? platform.any(platform.workers) : platform.any(platform.pods).worker;
    }

    private List<Worker> zoneOf(Worker one) {
        return platform.workers.stream()
                .filter(worker -> worker.zone.equals(one.zone))
                .toList();
    }

    private List<Pod> somePods() {
        List<Pod> pods = new ArrayList<>(platform.pods);
        Collections.shuffle(pods, random);
        return pods.stream()
                .limit(random.nextInt(1, random.nextBoolean() ? 3 : pods.size() + 2))
                .toList();
    }

    private List<Pod> podsOn(List<Worker> workers) {
        return platform.pods(pod -> workers.contains(pod.worker));
    }

    private String describe(List<Pod> pods) {
        return pods.size() + " of " + platform.pods.size() + " pods"
                + (pods.size() > 3
                        ? ""
                        : " " + pods.stream().map(pod -> pod.name).toList());
    }

    /** A tenth of the faults last until the platform evicts pods. */
    private double duration() {
        return random.nextInt(10) == 0 ? random.nextDouble(340, 400) : random.nextDouble(3, 75);
    }

    private void after(double seconds, Runnable action) {
        platform.cluster.after(Duration.ofMillis((long) (1000 * seconds)), action);
    }

    private Running rollOut(Pod.Defect defect) {
        Pod.Revision good = controller.revision;
        controller.revision = new Pod.Revision(++revisions, defect);
        if (defect == Pod.Defect.NONE) return new Running("revision " + revisions);
        return new Running(
                defect == Pod.Defect.WRONG_KEY ? "with a wrong key" : "with a blocked port",
                random.nextDouble(30, 120),
                () -> controller.revision = good);
    }

    Running scaleTo(int replicas) {
        String details = "from " + controller.replicas + " to " + replicas;
        controller.replicas = replicas;
        return new Running(details);
    }

    private Running stopAll() {
        int replicas = controller.replicas;
        for (Pod pod : platform.pods) pod.mayLoseData = !controller.hasVolumes;
        return new Running(scaleTo(0).details(), random.nextDouble(10, 60), () -> scaleTo(replicas));
    }

    private Running drain(Worker worker) {
        worker.cordons++;
        List<Pod> pods = podsOn(List.of(worker));
        for (Pod pod : pods) {
            pod.isTerminating = true;
            pod.mayLoseData |= pods.size() == platform.pods.size() && !controller.hasVolumes;
        }
        return new Running(describe(pods), 5, () -> worker.cordons--);
    }

    private Running powerOff(List<Worker> workers, boolean deletesPods) {
        List<Pod> pods = podsOn(workers);
        for (Worker worker : workers) worker.powerFailures++;
        double seconds = duration();
        if (deletesPods) after(random.nextDouble(1, seconds), () -> forceDelete(pods));
        return new Running(describe(pods), seconds, () -> workers.forEach(worker -> worker.powerFailures--));
    }

    private static void forceDelete(List<Pod> pods) {
        for (Pod pod : pods) {
            pod.isTerminating = true;
            pod.isForceDeleted = true;
            pod.mayLoseData = true;
        }
    }

    /**
     * Pods on several machines that are the whole ring are not force-deleted: nothing could tell that from a full stop
     * for the others, and from an outage of the arbiter for them. Nor are pods whose volumes are still attached.
     */
    private Running partition(List<Worker> workers) {
        List<Pod> pods = podsOn(workers);
        boolean keepsArbiter = random.nextInt(3) == 0;
        for (Worker worker : workers) {
            worker.partitions++;
            worker.keepsArbiter = keepsArbiter;
        }
        boolean hasSurvivor =
                platform.pods.stream().anyMatch(pod -> pod.isReady() && !pod.isTerminating && !pods.contains(pod));
        boolean deletesPods = random.nextBoolean() && !controller.hasVolumes && (workers.size() == 1 || hasSurvivor);
        double seconds = duration();
        if (deletesPods) after(random.nextDouble(seconds), () -> forceDelete(pods));
        return new Running(
                describe(pods)
                        + (keepsArbiter ? ", which reach the arbiter" : "")
                        + (deletesPods ? ", force-deleted" : ""),
                seconds,
                () -> workers.forEach(worker -> worker.partitions--));
    }

    private Running crash(List<Pod> pods) {
        for (Pod pod : pods) after(random.nextDouble(4), () -> platform.kill(pod));
        return new Running(describe(pods), 4, () -> {});
    }

    private Running crashLoop(List<Pod> pods) {
        for (Pod pod : pods) pod.isCrashing = true;
        return new Running(
                describe(pods), random.nextDouble(20, 90), () -> pods.forEach(pod -> pod.isCrashing = false));
    }

    private Running pauses(List<Pod> pods) {
        double seconds = 0;
        for (int left = random.nextInt(1, 8); left > 0; left--) {
            seconds += random.nextDouble(1, 10);
            after(seconds, () -> pods.forEach(pod -> setPaused(pod, true)));
            seconds += random.nextDouble(1, 10);
            after(seconds, () -> pods.forEach(pod -> setPaused(pod, false)));
        }
        return new Running(describe(pods), seconds, () -> {});
    }

    private void setPaused(Pod pod, boolean isPaused) {
        if (pod.node == null || pod.isPaused == isPaused) return;
        pod.isPaused = isPaused;
        if (isPaused) platform.cluster.pause(pod.host);
        else platform.cluster.resume(pod.host);
    }

    private Running arbiterOutage(int apiOutages) {
        platform.arbiterOutages++;
        platform.apiOutages += apiOutages;
        return new Running(apiOutages > 0 ? "with the API server" : "alone", duration(), () -> {
            platform.arbiterOutages--;
            platform.apiOutages -= apiOutages;
        });
    }
}
