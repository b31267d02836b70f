package dev.grapevine.coordination;

import dev.grapevine.NodeHealth;
import dev.grapevine.coordination.engine.GroupMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Reports silent members, a failing arbiter, and jobs that are overdue or fail. It looks once a second, so that reading health never waits. */
final class GroupHealth implements NodeHealth.Check {
    /** Longer than a failover takes. */
    static final Duration STALL = Duration.ofSeconds(20);

    private final GroupRunner runner;
    private final Jobs jobs;
    private volatile List<NodeHealth.Reason> reasons = List.of();

    GroupHealth(GroupRunner runner, Jobs jobs) {
        this.runner = runner;
        this.jobs = jobs;
    }

    @Override
    public void onSecond() {
        reasons = runner.apply(this::find);
    }

    private List<NodeHealth.Reason> find(GroupMachine machine) {
        List<NodeHealth.Reason> found = new ArrayList<>();
        List<String> silent = machine.silentMembers();
        if (!silent.isEmpty())
            found.add(new NodeHealth.Reason(
                    NodeHealth.Kind.COORDINATION_STALLED,
                    silent,
                    "the locks, jobs and rate limits of group " + runner.group + " wait for "
                            + String.join(", ", silent) + ": check the network and their health"));
        jobs.own().stream()
                .filter(job -> !job.storeError().isEmpty())
                .findFirst()
                .ifPresent(job -> found.add(new NodeHealth.Reason(
                        NodeHealth.Kind.ARBITER_FAILING,
                        List.of(runner.ring.name()),
                        "this member starts no run of " + job + " of group " + runner.group
                                + ", since it cannot keep its record: " + job.storeError())));
        for (Job job : jobs.own()) job.addReasons(machine.jobs(), found);
        return found;
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        return reasons;
    }
}
