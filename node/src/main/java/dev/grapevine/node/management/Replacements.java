package dev.grapevine.node.management;

import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.node.members.MemberList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Tells which failed members have been replaced, as pods are: a new member of the same kind has started since, one for one.
 * That is no proof of death, so it only changes what operators are shown. Thread-safe.
 */
final class Replacements {
    /** A rollout starts the new pod before it kills the old one, and a failure is declared later still. */
    private static final long MAX_OVERLAP_MILLIS = 120_000;

    /** Limits the overlap to a tenth of a life, so that members that started together do not replace each other. */
    private static final int LIFE_PER_OVERLAP = 10;

    record Failure(String member, long generation, long incarnation) {
        static Failure of(Member member) {
            return new Failure(member.name(), member.generation(), member.incarnation());
        }
    }

    /**
     * What a member knows, also from those that it has asked.
     *
     * @param epochMillis when each failure was first known
     * @param firstStarts of the members that have restarted in place, in epoch milliseconds
     */
    record FailureTimes(Map<Failure, Long> epochMillis, Map<String, Long> firstStarts) {}

    private final MemberList memberList;
    private final Supplier<? extends ServiceRegistry> services;
    private final PeerClient peers;
    private final Function<List<String>, Map<String, Long>> listedSince;
    private final Map<String, Long> firstStarts = new ConcurrentHashMap<>();
    private final Map<Failure, Long> knownTimes = new ConcurrentHashMap<>();

    Replacements(
            MemberList memberList,
            Supplier<? extends ServiceRegistry> services,
            PeerClient peers,
            Function<List<String>, Map<String, Long>> listedSince) {
        this.listedSince = listedSince;
        this.memberList = memberList;
        this.services = services;
        this.peers = peers;
    }

    /** Returns the successor of each replaced member, by name. It may have failed in turn. Blocks if it must ask others. */
    Map<String, String> successors() {
        List<Member> failed = memberList.failed();
        Map<Failure, Long> times = failureTimes(failed);
        if (failed.isEmpty()) return Map.of();
        noteRestarts();
        Map<String, Long> starts = Map.copyOf(firstStarts);
        ToLongFunction<Member> startMillis = member -> starts.getOrDefault(member.name(), member.generation());
        ToLongFunction<Member> failedMillis = member -> times.getOrDefault(Failure.of(member), Long.MAX_VALUE);
        List<Member> unmatched = memberList.all().stream()
                .filter(member -> member.status() != Status.LEFT)
                .sorted(Comparator.comparingLong(startMillis))
                .collect(Collectors.toCollection(ArrayList::new));
        Map<String, String> successors = new TreeMap<>();
        for (Member member :
                failed.stream().sorted(Comparator.comparingLong(failedMillis)).toList()) {
            long afterMillis = replaceableFrom(startMillis.applyAsLong(member), failedMillis.applyAsLong(member));
            unmatched.stream()
                    .filter(other -> startMillis.applyAsLong(other) > afterMillis && isSameKind(member, other))
                    .findFirst()
                    .ifPresent(successor -> {
                        unmatched.remove(successor);
                        successors.put(member.name(), successor.name());
                    });
        }
        return successors;
    }

    private static long replaceableFrom(long startMillis, long failedMillis) {
        long overlap = Math.min(MAX_OVERLAP_MILLIS, (failedMillis - startMillis) / LIFE_PER_OVERLAP);
        return Math.max(startMillis, failedMillis - overlap);
    }

    /** A generation is the time of the latest start, but a member that restarts in place replaces only itself. */
    private void noteRestarts() {
        List<Member> members = memberList.all();
        Map<String, Long> listed =
                listedSince.apply(members.stream().map(Member::name).toList());
        firstStarts.keySet().retainAll(listed.keySet());
        for (Member member : members) {
            long millis = listed.getOrDefault(member.name(), Long.MAX_VALUE);
            if (millis < member.generation()) firstStarts.merge(member.name(), millis, Math::min);
        }
    }

    private boolean isSameKind(Member failed, Member other) {
        List<String> names = servicesOf(failed);
        return names.isEmpty()
                ? MemberList.firstWord(failed.name()).equals(MemberList.firstWord(other.name()))
                : servicesOf(other).containsAll(names);
    }

    private List<String> servicesOf(Member member) {
        return services.get().of(member.name()).stream().map(Service::name).toList();
    }

    /** Asks the others once about a failure that is older than this node. */
    private Map<Failure, Long> failureTimes(List<Member> failed) {
        Map<Failure, Long> times = ownTimes(failed);
        if (failed.stream().anyMatch(member -> !knownTimes.containsKey(Failure.of(member)) && !hasSeenAlive(member)))
            for (FailureTimes answer :
                    peers.askLive(new PeerRequest.OwnFailureTimes()).values().values()) {
                times.replaceAll(
                        (failure, millis) -> Math.min(millis, answer.epochMillis.getOrDefault(failure, millis)));
                answer.firstStarts.forEach((member, millis) -> firstStarts.merge(member, millis, Math::min));
            }
        knownTimes.keySet().retainAll(times.keySet());
        knownTimes.putAll(times);
        return times;
    }

    private boolean hasSeenAlive(Member member) {
        return memberList.why(member.name()).stream().anyMatch(evidence -> evidence.status() == Status.ALIVE);
    }

    FailureTimes ownFailureTimes() {
        noteRestarts();
        return new FailureTimes(ownTimes(memberList.failed()), new TreeMap<>(firstStarts));
    }

    private Map<Failure, Long> ownTimes(List<Member> failed) {
        Map<Failure, Long> times = new LinkedHashMap<>();
        for (Member member : failed) {
            Failure failure = Failure.of(member);
            times.put(
                    failure,
                    Objects.requireNonNullElseGet(knownTimes.get(failure), () -> firstSuspectedMillis(member)));
        }
        return times;
    }

    private long firstSuspectedMillis(Member member) {
        return memberList.why(member.name()).reversed().stream()
                .takeWhile(evidence -> evidence.status() != Status.ALIVE)
                .mapToLong(Evidence::atMillis)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
