package dev.grapevine.testkit.podlife;

import dev.grapevine.Grapevine;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A pod: its object in the API server, and the process that its container runs. */
final class Pod {
    /** What is wrong with a revision of the service. */
    enum Defect {
        NONE,
        WRONG_KEY,
        BLOCKED_PORT
    }

    record Revision(int number, Defect defect) {}

    final String name;
    final int ordinal;
    final int host; // in the simulated cluster
    final Worker worker;
    final Revision revision;

    @Nullable
    Grapevine node;

    boolean isSynced;
    boolean isReportedReady;
    boolean isForceDeleted;
    boolean isTerminating;
    boolean hasStarted;
    boolean isPaused;
    boolean isCrashing;
    boolean mayLoseData; // if it stops gracefully, because nobody can take it
    int restarts;
    double startSeconds;
    double signalSeconds = Double.POSITIVE_INFINITY;

    Pod(String name, int ordinal, int host, Worker worker, Revision revision) {
        this.name = name;
        this.ordinal = ordinal;
        this.host = host;
        this.worker = worker;
        this.revision = revision;
    }

    Grapevine node() {
        return Objects.requireNonNull(node);
    }

    boolean wasSignaled() {
        return Double.isFinite(signalSeconds);
    }

    boolean isReady() {
        return node != null && isSynced && !wasSignaled();
    }
}
