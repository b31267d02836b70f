package dev.grapevine.node.management;

import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.CoordinationReport.JobInfo;
import dev.grapevine.management.CoordinationReport.LimiterInfo;
import dev.grapevine.management.CoordinationReport.LockInfo;
import dev.grapevine.management.CoordinationReport.Row;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.ring.GroupView;
import dev.grapevine.runtime.ManagedGroup;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;

/** Reports the jobs, locks and rate limiters of all groups, controls jobs and releases locks. This node need not be in any group. */
record CoordinationReports(MemberList memberList, Supplier<? extends List<?>> extensions, PeerClient peers) {
    private static final Comparator<JobInfo> BY_PROGRESS = Comparator.<JobInfo>comparingLong(
                    job -> job.runs().isEmpty() ? 0 : job.runs().getFirst().token())
            .thenComparing(job -> job.runs().stream()
                    .noneMatch(run -> List.of("running", "unknown").contains(run.outcome())));

    /** A member without a lease speaks only for itself, and only the one that runs a job knows that it is stuck. */
    private static final Comparator<JobInfo> BY_INSIGHT = Comparator.<JobInfo, Boolean>comparing(
                    job -> !job.status().equals("stopped"))
            .thenComparing(job -> job.status().equals("stuck"))
            .thenComparing(job -> !job.members().isEmpty())
            .thenComparing(BY_PROGRESS)
            .thenComparing(job -> job.status().equals("overdue"));

    private PeerClient.Answers<CoordinationReport> ask(
            CoordinationReport.Part part, String group, String name, Paging paging) {
        return peers.askLive(
                member -> !member.rings().isEmpty(),
                new PeerRequest.OwnCoordination(new ManagementRequest.Coordination(part, group, name, paging)));
    }

    CoordinationReport report(ManagementRequest.Coordination request) {
        Paging paging = request.paging();
        var answers = ask(request.part(), request.group(), request.name(), peers.perMember(paging));
        PageCollector<Row> page = new PageCollector<>(paging);
        Map<String, List<JobInfo>> jobs = new TreeMap<>();
        for (CoordinationReport answer : answers.values().values()) {
            page.endBefore(answer.next());
            for (JobInfo job : answer.jobs())
                jobs.computeIfAbsent(position(job), absent -> new ArrayList<>()).add(job);
            for (Row row : answer.locks()) page.add(position(row), row);
            for (Row row : answer.limiters()) page.add(position(row), row);
        }
        jobs.forEach((position, copies) -> page.add(position, merge(copies)));
        return toReport(page, answers.errors());
    }

    /** Only the members that have a job know its schedule. In a rollout there are several, and the times of all run. */
    private static JobInfo merge(List<JobInfo> copies) {
        JobInfo job = Collections.max(copies, BY_PROGRESS);
        Map<String, JobInfo> bySchedule = new TreeMap<>();
        for (JobInfo copy : copies)
            if (!copy.members().isEmpty()) bySchedule.merge(copy.schedule(), copy, BinaryOperator.maxBy(BY_PROGRESS));
        if (bySchedule.isEmpty()) bySchedule.put(job.schedule(), job);
        JobInfo judge = Collections.max(copies, BY_INSIGHT);
        return new JobInfo(
                job.group(),
                job.name(),
                String.join("; ", bySchedule.keySet()),
                job.paused(),
                copies.stream().flatMap(copy -> copy.members().stream()).toList(),
                bySchedule.values().stream()
                        .map(JobInfo::nextRun)
                        .filter(time -> !time.isEmpty())
                        .min(Comparator.comparing(Instant::parse))
                        .orElse(""),
                job.retries(),
                job.runs(),
                judge.status(),
                judge.explanation());
    }

    CoordinationReport own(ManagementRequest.Coordination request) {
        PageCollector<Row> page = new PageCollector<>(request.paging());
        for (ManagedGroup group : groups(request.group()))
            for (Row row : group.rows(request.part()))
                if (request.name().isEmpty() || request.name().equals(row.name())) page.add(position(row), row);
        return toReport(page, Map.of());
    }

    private List<ManagedGroup> groups(String name) {
        return select(extensions.get(), ManagedGroup.class).stream()
                .filter(group -> name.isEmpty() || name.equals(group.name()))
                .toList();
    }

    private static String position(Row row) {
        return PageCollector.position(
                row.name(),
                row.group(),
                switch (row) {
                    case JobInfo job -> "";
                    case LockInfo lock -> lock.member();
                    case LimiterInfo limiter -> limiter.member();
                });
    }

    private CoordinationReport toReport(PageCollector<Row> page, Map<String, String> unreachable) {
        List<Row> rows = page.items();
        return new CoordinationReport(
                memberList.self(),
                select(rows, JobInfo.class),
                select(rows, LockInfo.class),
                select(rows, LimiterInfo.class),
                page.next(),
                unreachable);
    }

    private static <T> List<T> select(List<?> items, Class<T> type) {
        return items.stream().filter(type::isInstance).map(type::cast).toList();
    }

    WritePlan plan(ManagementRequest.ControlJob request) {
        var answers = ask(CoordinationReport.Part.JOBS, request.group(), request.job(), Paging.FIRST);
        TreeMap<String, List<String>> membersByGroup = new TreeMap<>();
        boolean hasRunner = false;
        boolean isRunning = false;
        for (var answer : answers.values().entrySet())
            for (JobInfo job : answer.getValue().jobs()) {
                membersByGroup
                        .computeIfAbsent(job.group(), absent -> new ArrayList<>())
                        .add(answer.getKey());
                hasRunner |= !job.members().isEmpty();
                isRunning |= job.runs().stream().anyMatch(run -> run.outcome().equals("running"));
            }
        if (membersByGroup.isEmpty() || request.job().isEmpty())
            throw ManagementException.invalid(
                    "no member that responds knows a job '" + request.job() + "': 'grapevine jobs' lists them");
        if (membersByGroup.size() > 1)
            throw ManagementException.invalid("several groups have a job '" + request.job()
                    + "': add --group with one of " + PeerClient.list(membersByGroup.keySet()));
        if (request.action() == ManagementRequest.JobAction.CANCEL && !isRunning)
            throw ManagementException.refused("no run of job '" + request.job() + "' is under way");
        var exact = new ManagementRequest.ControlJob(
                membersByGroup.firstKey(), request.job(), request.action(), request.mode());
        String member =
                availableMember(exact.group(), membersByGroup.firstEntry().getValue());
        return new WritePlan(
                LocalMeters.tag(exact.action()) + " job " + exact.job() + " of group " + exact.group(),
                hasRunner || exact.action() != ManagementRequest.JobAction.TRIGGER
                        ? List.of()
                        : List.of("no member has the job now, so it runs whenever one gets it"),
                audit -> peers.ask(List.of(member), new PeerRequest.ControlOwnJob(exact, audit))
                        .describeErrors("it may still happen, but was not confirmed by"));
    }

    /** Any other would queue the order, and might carry it out after the operator has been told that it failed. */
    private String availableMember(String group, List<String> members) {
        String problem = "none of its members responds";
        for (var answer :
                peers.ask(members, new PeerRequest.OwnRings("")).values().entrySet())
            for (RingReports.Part part : answer.getValue().parts()) {
                if (!part.view().ring().equals(GroupView.RING_PREFIX + group)) continue;
                if (part.unavailable().isEmpty()) return answer.getKey();
                problem = part.unavailable();
            }
        throw ManagementException.refused("group " + group + " is not available, so nothing was changed: " + problem);
    }

    /** The holder ends the hold itself, so its code is told, and the next holder gets a higher token like any other. */
    WritePlan plan(ManagementRequest.ReleaseLock request) {
        var answers = ask(CoordinationReport.Part.LOCKS, request.group(), request.lock(), Paging.FIRST);
        TreeMap<String, LockInfo> holdByGroup = new TreeMap<>();
        for (CoordinationReport answer : answers.values().values())
            for (LockInfo use : answer.locks())
                if (use.token() != 0 && (request.token() == 0 || request.token() == use.token()))
                    holdByGroup.merge(
                            use.group(), use, BinaryOperator.maxBy(Comparator.comparingLong(LockInfo::token)));
        if (holdByGroup.isEmpty() || request.lock().isEmpty())
            throw ManagementException.invalid("no member that responds holds a lock '" + request.lock() + "'"
                    + (request.token() == 0 ? "" : " with token " + request.token())
                    + ": 'grapevine locks' lists them");
        if (holdByGroup.size() > 1)
            throw ManagementException.invalid("several groups have a lock '" + request.lock()
                    + "': add --group with one of " + PeerClient.list(holdByGroup.keySet()));
        LockInfo hold = holdByGroup.firstEntry().getValue();
        var exact = new ManagementRequest.ReleaseLock(hold.group(), hold.name(), hold.token(), request.mode());
        return new WritePlan(
                "release lock " + hold.name() + " of group " + hold.group() + ", which " + hold.member()
                        + " holds with token " + hold.token(),
                List.of(),
                audit -> peers.ask(List.of(hold.member()), new PeerRequest.ReleaseOwnLock(exact, audit))
                        .describeErrors("it was not confirmed by"));
    }

    void releaseHere(ManagementRequest.ReleaseLock request) {
        if (!group(request.group()).release(request.lock(), request.token()))
            throw ManagementException.refused("that hold has already ended");
    }

    private ManagedGroup group(String name) {
        return groups(name).stream()
                .findFirst()
                .orElseThrow(() -> ManagementException.refused("is not in group " + name));
    }

    void controlHere(ManagementRequest.ControlJob request) {
        boolean isConfirmed = group(request.group())
                .control(request.job(), request.action())
                .thenApply(done -> true)
                .completeOnTimeout(false, PeerClient.TIMEOUT_NANOS, TimeUnit.NANOSECONDS) // as if a peer had asked
                .join();
        if (!isConfirmed) throw ManagementException.refused("its group did not respond");
    }
}
