package dev.grapevine.runtime;

import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.ManagementRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One member's side of a coordination group, as operators see it. */
public interface ManagedGroup {
    String name();

    List<? extends CoordinationReport.Row> rows(CoordinationReport.Part part);

    CompletableFuture<Void> control(String job, ManagementRequest.JobAction action);

    /** Ends this member's hold of a lock like a loss. Returns whether it has a hold with that fencing token. */
    boolean release(String lock, long token);
}
