package dev.grapevine.coordination;

import dev.grapevine.NodeHealth;
import dev.grapevine.coordination.engine.Definitions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Reports the jobs and rate limiters that another member defines differently, and keeps the machine told whom it can ask. */
final class DefinitionCheck implements NodeHealth.Check {
    private final GroupRunner runner;
    private final Jobs jobs;
    private final LimiterStatistics limiters;
    private final AtomicInteger seconds = new AtomicInteger();
    private final AtomicBoolean isUpdating = new AtomicBoolean();
    private volatile List<NodeHealth.Reason> reasons = List.of();

    DefinitionCheck(GroupRunner runner, Jobs jobs, LimiterStatistics limiters) {
        this.runner = runner;
        this.jobs = jobs;
        this.limiters = limiters;
    }

    @Override
    public void onSecond() {
        refreshOwners();
        if (seconds.incrementAndGet() % Definitions.INTERVAL_SECONDS == 0) {
            Map<String, String> ofJobs = new TreeMap<>();
            for (Job job : jobs.own()) ofJobs.put(job.name(), job.definition());
            runner.run(machine -> machine.definitions().compare(ofJobs, limiters.definitions()));
        }
        reasons = runner.apply(machine -> machine.definitions().differences()).stream()
                .map(DefinitionCheck::describe)
                .toList();
    }

    /** Tells a machine without a lease who the members are now, unless that is under way. */
    void refreshOwners() {
        if (limiters.hasLimiters() && runner.hasSession(0) && isUpdating.compareAndSet(false, true))
            runner.driver.executor().execute(this::updateLiveOwners);
    }

    private void updateLiveOwners() {
        try {
            runner.updateLiveOwners();
        } finally {
            isUpdating.set(false);
        }
    }

    private static NodeHealth.Reason describe(Definitions.Difference difference) {
        return new NodeHealth.Reason(
                NodeHealth.Kind.DEFINITIONS_DIFFER,
                List.of(difference.name()),
                (difference.isJob() ? "job " : "rate limiter ") + difference.name() + " is '" + difference.own()
                        + "' here, but '" + difference.theirs() + "' on " + difference.member()
                        + ": finish the rollout, or give all members the same configuration");
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        return reasons;
    }
}
