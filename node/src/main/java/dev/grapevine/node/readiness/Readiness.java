package dev.grapevine.node.readiness;

import dev.grapevine.Codec;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.Rpc;
import dev.grapevine.RpcMethod;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.seeds.SeedDiscovery;
import dev.grapevine.node.services.LocalServiceRegistry;
import dev.grapevine.wire.Hash;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Decides whether a node that cannot do its work stops taking requests. It does only while it has evidence that half of
 * the replicas can, like Envoy's panic threshold. A healthy node sends nothing for this. Thread-safe.
 */
public final class Readiness {
    private static final Set<Kind> DOWN = EnumSet.of(Kind.CLOSED, Kind.EVENT_LOOP_STALLED, Kind.NAME_CONFLICT);
    private static final Set<Kind> DISABLING =
            EnumSet.of(Kind.ISOLATED, Kind.QUORUM_LOST, Kind.STATE_LAGGING, Kind.STATE_OVERFLOW, Kind.DISK_FAILING);
    private static final int INTERVAL_SECONDS = 10;
    private static final int MAX_ASKED = 6;
    private static final int LISTING_LAG_SECONDS = 60; // Kubernetes lists the pods of a lost machine as ready for 50 s

    private final MemberList memberList;
    private final Supplier<LocalServiceRegistry> services;
    private final SeedDiscovery discovery;
    private final RpcMethod<String, String> isAble;
    private final AtomicInteger disabledSeconds = new AtomicInteger();
    private final AtomicInteger listedSeconds =
            new AtomicInteger(); // for which enough others have been listed as ready
    private volatile boolean othersSuffice;

    public Readiness(MemberList memberList, Supplier<LocalServiceRegistry> services, Rpc rpc, SeedDiscovery discovery) {
        this.memberList = memberList;
        this.services = services;
        this.discovery = discovery;
        isAble = rpc.method("grapevine/ready", Codec.STRING, Codec.STRING);
    }

    /** Answers the others, and follows the health of this node. */
    public void start(HealthMonitor monitor, Executor executor) {
        if (!memberList.isPartial())
            isAble.onRequest(request -> {
                NodeHealth health = monitor.health();
                request.respond(String.valueOf(health.isReady()
                        && !isDisabled(health)
                        && request.value().equals(services.get().firstName())));
            });
        monitor.start(health -> onSecond(health, executor));
    }

    public boolean isReady(Set<Kind> faults) {
        return Collections.disjoint(DOWN, faults) && (!othersSuffice || Collections.disjoint(DISABLING, faults));
    }

    private static boolean isDisabled(NodeHealth health) {
        return health.reasons().stream().anyMatch(reason -> DISABLING.contains(reason.kind()));
    }

    /** @param executor for the lookup of the replicas, which waits for the event loop */
    private void onSecond(NodeHealth health, Executor executor) {
        if (!isDisabled(health) || !health.isLive()) {
            disabledSeconds.set(0);
            listedSeconds.set(0);
            decide(false);
        } else if (disabledSeconds.incrementAndGet() % INTERVAL_SECONDS == 0)
            executor.execute(() -> {
                if (health.has(Kind.ISOLATED) || health.has(Kind.QUORUM_LOST)) consultListing();
                else ask(otherReplicas());
            });
    }

    /** One that is not ready may have deregistered, and still counts. */
    private List<Member> otherReplicas() {
        Set<String> sameService = services.get().owners(services.get().firstName()::equals);
        Set<String> anyService = services.get().owners(name -> true);
        String word = MemberList.firstWord(memberList.self());
        return memberList.all().stream()
                .filter(member ->
                        member.status() != Status.LEFT && !member.name().equals(memberList.self()))
                .filter(member -> sameService.contains(member.name())
                        || !anyService.contains(member.name())
                                && MemberList.firstWord(member.name()).equals(word))
                .toList();
    }

    private void decide(boolean suffice) {
        othersSuffice = suffice;
        discovery.setUnready(suffice);
    }

    private void ask(List<Member> others) {
        // Each node has its own sample, so that a common fault does not send all to the same few.
        TreeMap<Long, Member> sample = new TreeMap<>();
        for (Member member : others) {
            if (member.isLive()) sample.put(Hash.join(memberList.self().hashCode(), Hash.of(member.name())), member);
            if (sample.size() > MAX_ASKED) sample.pollLastEntry();
        }
        List<Member> asked = List.copyOf(sample.values());
        CompletableFuture<Integer> able = CompletableFuture.completedFuture(0);
        for (Member member : asked)
            able = isAble.request(member.name(), services.get().firstName())
                    .handle((response, error) -> error == null && Boolean.parseBoolean(response.value()) ? 1 : 0)
                    .thenCombine(able, Integer::sum);
        able.thenAccept(count -> decide(isHalf(count, asked)));
    }

    /**
     * A node that is cut off has only the seed provider. All may be cut off and see each other as ready, so the later names
     * go first, and the earlier ones wait until the listing would show that.
     */
    private void consultListing() {
        List<Member> others = discovery.hasProviders() ? otherReplicas() : List.of();
        Set<String> sameService = services.get().owners(services.get().firstName()::equals);
        List<Member> ready = discovery.listedAsReady(
                services.get().firstName().isEmpty()
                        ? others
                        : others.stream()
                                .filter(member -> sameService.contains(member.name()))
                                .toList());
        long earlier = ready.stream()
                .filter(member -> member.name().compareTo(memberList.self()) < 0)
                .count();
        int seconds =
                listedSeconds.updateAndGet(before -> isHalf(ready.size(), others) ? before + INTERVAL_SECONDS : 0);
        decide(seconds >= (isHalf(earlier, others) ? 1 : 2) * LISTING_LAG_SECONDS);
    }

    private static boolean isHalf(long count, List<Member> others) {
        return 2 * count >= others.size() + 1;
    }
}
