package dev.grapevine.coordination;

import dev.grapevine.NodeHealth;
import dev.grapevine.coordination.engine.GroupMachine;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Reports silent members, a failing arbiter, stuck locks, and the faults of jobs. It looks once a second, so that reading health never waits. */
final class GroupHealth implements NodeHealth.Check {
    /** Longer than a failover takes. */
    static final Duration STALL = Duration.ofSeconds(20);

    private static final Duration ORPHANED = Duration.ofMinutes(1);

    private final GroupRunner runner;
    private final Jobs jobs;
    private final Runnable everySecond;
    private final Set<String> crashed = new HashSet<>(); // the member list forgets them before a daily job is due
    private volatile List<NodeHealth.Reason> reasons = List.of();

    GroupHealth(GroupRunner runner, Jobs jobs, Runnable everySecond) {
        this.everySecond = everySecond;
        this.runner = runner;
        this.jobs = jobs;
    }

    @Override
    public void onSecond() {
        everySecond.run();
        List<NodeHealth.Reason> found = runner.apply(this::find);
        findStall().ifPresent(found::add);
        Map<String, String> writers = runner.apply(machine -> machine.jobs().goneWriters());
        crashed.retainAll(writers.values());
        for (String member : new TreeSet<>(writers.values()))
            runner.node.member(member).ifPresent(this::noteEnd);
        writers.forEach((job, member) -> {
            if (crashed.contains(member)
                    && runner.apply(machine -> machine.jobs().isLate(job, ORPHANED.toMillis())))
                found.add(new NodeHealth.Reason(
                        NodeHealth.Kind.JOB_OVERDUE,
                        List.of(job),
                        "job " + job + " is overdue, since " + member
                                + " has failed and no other member runs it: start one that does, or pause the job"));
        });
        reasons = found;
    }

    /** A group without a lease keeps its last members, also those that are gone. It then waits for its ring, which says why. */
    private Optional<NodeHealth.Reason> findStall() {
        boolean hasLease = runner.apply(GroupMachine::hasLease);
        List<String> silent = runner.apply(GroupMachine::silentMembers).stream()
                .filter(name -> hasLease || isListed(name))
                .toList();
        if (silent.isEmpty()) return Optional.empty();
        return Optional.of(new NodeHealth.Reason(
                NodeHealth.Kind.COORDINATION_STALLED,
                silent,
                "the locks, jobs and rate limits of group " + runner.group + " wait for " + String.join(", ", silent)
                        + ": check the network and their health"));
    }

    private boolean isListed(String name) {
        return runner.node
                .member(name)
                .filter(member -> member.status() != Status.LEFT)
                .isPresent();
    }

    /** If a member has left, or a successor or an operator has ended it, then its jobs may have been retired. */
    private void noteEnd(Member member) {
        boolean hasCrashed = member.status() == Status.FAILED;
        if (member.status() == Status.LEFT) {
            List<Evidence> history = runner.node.why(member.name());
            hasCrashed = !history.isEmpty() && history.getLast().source().isEmpty(); // it was unlisted or reaped
        }
        if (hasCrashed) crashed.add(member.name());
        else crashed.remove(member.name());
    }

    private List<NodeHealth.Reason> find(GroupMachine machine) {
        List<NodeHealth.Reason> found = new ArrayList<>();
        jobs.own().stream()
                .filter(job -> !job.storeError().isEmpty())
                .findFirst()
                .ifPresent(job -> found.add(new NodeHealth.Reason(
                        NodeHealth.Kind.ARBITER_FAILING,
                        List.of(runner.ring.name()),
                        "this member starts no run of " + job + " of group " + runner.group
                                + ", since it cannot keep its record: " + job.storeError())));
        for (Job job : jobs.own()) found.addAll(job.reasons(machine.jobs()));
        for (String lock : machine.locks().stuck())
            found.add(new NodeHealth.Reason(
                    NodeHealth.Kind.LOCK_STUCK,
                    List.of(lock),
                    "this member has held lock " + lock + " for longer than expected, and others have asked for it:"
                            + " take a thread dump, and end the hold with 'grapevine locks release'"));
        return found;
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        return reasons;
    }
}
