package dev.grapevine.system.soak;

import dev.grapevine.testkit.history.Instance;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** A member's periodic tasks beside the checker's workloads. Each has a thread, so one that blocks holds up no other. */
final class Tasks {
    final Instance instance;
    private volatile boolean isLoaded = true;

    Tasks(Instance instance) {
        this.instance = instance;
    }

    void complain(Complaint.Kind kind, String text) {
        instance.record(new Complaint(kind, text));
    }

    /** The task goes on during a leave. */
    void every(long millis, Runnable task) {
        Runnable recorded = () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                if (instance.isAwake()) complain(Complaint.Kind.FAILED, e.toString());
            }
        };
        Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(
                        recorded, ThreadLocalRandom.current().nextLong(millis), millis, TimeUnit.MILLISECONDS);
    }

    /** Like {@link #every}, for a task that changes replicated data. */
    void writeEvery(long millis, Runnable task) {
        every(millis, () -> {
            if (isLoaded()) task.run();
        });
    }

    boolean isLoaded() {
        return isLoaded;
    }

    void stopLoad() {
        isLoaded = false;
    }
}
