package dev.grapevine.testkit.podlife;

/** A machine that runs pods. Each fault that affects it is counted, since faults overlap. */
final class Worker {
    final String name;
    final String zone;
    int powerFailures;
    int partitions;
    int cordons;
    boolean keepsArbiter; // while it is partitioned
    double lastReportSeconds;

    Worker(String name, String zone) {
        this.name = name;
        this.zone = zone;
    }

    boolean reachesApi() {
        return powerFailures == 0 && partitions == 0;
    }
}
