package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcException;
import dev.grapevine.Subscription;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ownership lookups and requests to owners, through the public API. */
class RingTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final List<String> KEYS =
            IntStream.range(0, 200).mapToObj(i -> "key-" + i).toList();

    private RingOptions options = RingOptions.DEFAULT;

    private Ring ring(Grapevine node) {
        return node.ring("jobs", options);
    }

    private List<String> ownersOf(SimulatedCluster cluster, String key) {
        return cluster.up().stream()
                .filter(node -> ring(node).owns(key))
                .map(Grapevine::name)
                .toList();
    }

    private boolean allOwned(SimulatedCluster cluster) {
        return KEYS.stream()
                .allMatch(key -> ownersOf(cluster, key)
                        .equals(List.of(ring(cluster.up().getFirst()).owner(key).orElse("nobody"))));
    }

    private void awaitOwned(SimulatedCluster cluster) {
        cluster.eventually("each key has the owner that all name", TIMEOUT, () -> allOwned(cluster));
    }

    private void openAll(SimulatedCluster cluster) {
        cluster.deploy(this::ring);
        cluster.eventually(
                "all have their keys",
                TIMEOUT,
                () -> cluster.nodes().stream().allMatch(node -> ring(node).isStable()));
        awaitOwned(cluster);
    }

    private void joinAll(SimulatedCluster cluster) {
        options = RingOptions.exclusive(5);
        cluster.deploy(this::ring);
        awaitOwned(cluster);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void allNodesNameTheSameOwner(SimulatedCluster cluster) {
        openAll(cluster);
        Set<String> owners = new HashSet<>();
        for (String key : KEYS) {
            String owner = ring(cluster.node(0)).owner(key).orElseThrow();
            owners.add(owner);
            assertThat(cluster.nodes())
                    .allMatch(node -> ring(node).owner(key).orElseThrow().equals(owner));
        }
        assertThat(owners).hasSize(5);
        assertThat(ring(cluster.node(0)).owners("a", 3)).hasSize(3).doesNotHaveDuplicates();
        cluster.eventually(
                "all agree",
                TIMEOUT,
                () -> cluster.nodes().stream().allMatch(node -> ring(node).isStable()));
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void onlyMembersThatOpenedTheRingTakePart(SimulatedCluster cluster) {
        for (int i = 0; i < 2; i++) {
            ring(cluster.node(i));
            cluster.node(i).rpc().method("jobs", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
        }
        for (String key : KEYS)
            assertThat(cluster.node(4)
                            .rpc()
                            .method("jobs", Codec.STRING, Codec.STRING)
                            .requestOwner(key, "")
                            .join()
                            .member())
                    .isEqualTo(ring(cluster.node(0)).owner(key).orElseThrow());
        assertThat(ring(cluster.node(0)).owners("a", 5)).containsExactlyInAnyOrder("node-0", "node-1");
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void tagsChooseTheMembersAndTheirWeights(SimulatedCluster cluster) {
        options = RingOptions.DEFAULT.withTag("role", "worker");
        cluster.deploy(this::ring);
        assertThat(ring(cluster.node(0)).owner("a")).isEmpty();
        cluster.node(1).setTags(Map.of("role", "worker", "weight", "3"));
        cluster.node(2).setTags(Map.of("role", "worker"));
        cluster.node(3).setTags(Map.of("role", "viewer"));
        cluster.eventually("two own all", TIMEOUT, () -> ring(cluster.node(1)).isStable() && allOwned(cluster));
        long more = KEYS.stream().filter(ring(cluster.node(1))::owns).count();
        assertThat(more).isBetween(120L, 180L);
        cluster.node(1).setTags(Map.of("role", "viewer"));
        cluster.always(
                "one owner at most",
                Duration.ofSeconds(5),
                () -> KEYS.stream().allMatch(key -> ownersOf(cluster, key).size() <= 1));
        assertThat(KEYS).allMatch(ring(cluster.node(2))::owns);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aListenerThatWasRemovedWhileItWaitedForAnotherIsNotCalled(SimulatedCluster cluster) {
        openAll(cluster);
        Ring ring = ring(cluster.node(0));
        List<String> calls = new ArrayList<>();
        ring.onAssigned(keys -> cluster.runFor(Duration.ofSeconds(1)));
        Subscription removed = ring.onAssigned(keys -> calls.add("removed"));
        ring.onAssigned(keys -> calls.add("kept"));
        cluster.runFor(Duration.ofMillis(500));

        removed.close();
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(calls).containsExactly("kept");
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void eachKeyHasOneOwnerAndACrashMovesItsKeys(SimulatedCluster cluster) {
        joinAll(cluster);
        cluster.crash(4);
        awaitOwned(cluster);
    }

    @GrapevineTest(nodes = 5, seeds = 8)
    @Tag("slow")
    void noKeyEverHasTwoOwnersWhileMembersComeAndGo(SimulatedCluster cluster) {
        joinAll(cluster);
        List<String> doubleOwned = new ArrayList<>();
        for (int step = 0; step < 10; step++) {
            int member = cluster.random().nextInt(5);
            if (cluster.node(member).isClosed()) cluster.start(member);
            else if (cluster.random().nextBoolean())
                cluster.node(member)
                        .setTags(Map.of("weight", "" + cluster.random().nextInt(5)));
            else cluster.crash(member);
            for (int i = 0; i < 40; i++) {
                cluster.runFor(Duration.ofMillis(50));
                for (String key : KEYS) if (ownersOf(cluster, key).size() > 1) doubleOwned.add(key);
            }
        }
        assertThat(doubleOwned).isEmpty();
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void theSmallerSideOfAPartitionOwnsNothing(SimulatedCluster cluster) {
        joinAll(cluster);
        Fault split = cluster.partition(0, 1);
        cluster.eventually(
                "three own all",
                Duration.ofSeconds(30),
                () -> KEYS.stream()
                        .allMatch(key -> ownersOf(cluster, key).size() == 1
                                && !List.of("node-0", "node-1")
                                        .contains(ownersOf(cluster, key).getFirst())));
        assertThat(ring(cluster.node(0)).owner("key-1")).isEmpty();
        cluster.node(0).rpc().method("jobs", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
        cluster.node(1).rpc().method("jobs", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
        cluster.eventually("it has noticed", TIMEOUT, () -> cluster.node(0).liveMembers() == 2);
        String reason =
                "ring jobs is unavailable: no quorum: 3 members are needed and 2 can be reached; missing: node-2, node-3, node-4";
        assertThatThrownBy(() -> cluster.node(0)
                        .rpc()
                        .method("jobs", Codec.STRING, Codec.STRING)
                        .requestOwner("key-1", "")
                        .join())
                .hasMessageContaining("key key-1 has no owner: " + reason);
        assertThat(ring(cluster.node(0)).unavailableReason()).contains(reason);
        split.heal();
        awaitOwned(cluster);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void aPausedMemberGivesUpItsKeysWhenItWakes(SimulatedCluster cluster) {
        joinAll(cluster);
        cluster.pause(2);
        cluster.eventually(
                "the others own all",
                TIMEOUT,
                () -> KEYS.stream()
                        .allMatch(key -> cluster.nodes().stream()
                                        .filter(node -> !node.name().equals("node-2"))
                                        .filter(node -> ring(node).owns(key))
                                        .count()
                                == 1));
        cluster.resume(2);
        cluster.runFor(Duration.ofMillis(1));
        cluster.always(
                "one owner at most",
                Duration.ofSeconds(5),
                () -> KEYS.stream().allMatch(key -> ownersOf(cluster, key).size() <= 1));
        awaitOwned(cluster);
    }

    @GrapevineTest(nodes = 5, seeds = 4)
    void aRequestFollowsTheOwnerThroughAFailover(SimulatedCluster cluster) {
        cluster.deploy(node -> {
            ring(node);
            return node.rpc()
                    .method("jobs", Codec.STRING, Codec.STRING)
                    .onRequest(request -> request.respond(
                            node.name() + " for " + request.key().orElseThrow() + request.value() + request.sender()));
        });
        awaitOwned(cluster);
        String owner = ring(cluster.node(0)).owner("a").orElseThrow();
        assertThat(cluster.node(0)
                        .rpc()
                        .method("jobs", Codec.STRING, Codec.STRING)
                        .requestOwner("a", "/x/")
                        .join()
                        .value())
                .isEqualTo(owner + " for a/x/node-0");
        int sender = owner.equals("node-0") ? 1 : 0;
        cluster.crash(Integer.parseInt(owner.substring(5)));
        String next = cluster.node(sender)
                .rpc()
                .method("jobs", Codec.STRING, Codec.STRING)
                .requestOwner("a", "")
                .join()
                .member();
        assertThat(next).isNotEqualTo(owner);
        assertThat(ownersOf(cluster, "a")).containsExactly(next);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void aRequestThatMayHaveBeenHandledIsNotReportedAsRejected(SimulatedCluster cluster) {
        int[] handled = {0};
        cluster.deploy(node -> node.rpc()
                .method("jobs", Codec.STRING, Codec.STRING)
                .onRequest(request -> {
                    if (handled[0]++ == 0) cluster.partition(0, 1); // before the response is sent
                    request.respond("");
                }));
        joinAll(cluster);
        String key =
                KEYS.stream().filter(ring(cluster.node(4))::owns).findFirst().orElseThrow();
        assertThatThrownBy(() -> cluster.node(0)
                        .rpc()
                        .method("jobs", Codec.STRING, Codec.STRING)
                        .requestOwner(key, "pay", Duration.ofMinutes(1))
                        .join())
                .cause()
                .isInstanceOfSatisfying(
                        RpcException.class,
                        error -> assertThat(error.reason()).isEqualTo(RpcException.Reason.MEMBER_GONE));
        assertThat(handled[0]).isEqualTo(1);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aRequestIsNotRetriedOnceItsCallerHasGivenUp(SimulatedCluster cluster) {
        var jobs = cluster.node(0).rpc().method("jobs", Codec.STRING, Codec.STRING);
        jobs.requestOwner("a", "awaited");
        jobs.requestOwner("b", "timed out").orTimeout(100, TimeUnit.MILLISECONDS);
        var cancelled = jobs.requestOwner("c", "cancelled");
        cluster.runFor(Duration.ofMillis(500)); // the ring has no owner yet
        assertThat(cancelled.cancel(false)).isTrue();

        List<String> handled = new ArrayList<>();
        cluster.node(1).rpc().method("jobs", Codec.STRING, Codec.STRING).onRequest(request -> {
            handled.add(request.value());
            request.respond("");
        });
        cluster.node(1).ring("jobs");
        cluster.runFor(Duration.ofSeconds(10));

        assertThat(handled).containsExactly("awaited");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void aNodeThatHasNotJoinedOwnsNothing(SimulatedCluster cluster) {
        openAll(cluster);
        Fault late = cluster.partition(0, 1, 2);
        Ring newcomer = ring(cluster.add());
        cluster.always("it owns nothing", Duration.ofSeconds(15), () -> !newcomer.owns("a") && !newcomer.isStable());
        assertThat(newcomer.owner("a")).isEmpty();
        assertThat(newcomer.unavailableReason())
                .contains("ring jobs is unavailable: this node has not joined the cluster yet");
        late.heal();
        cluster.always(
                "one owner at most",
                TIMEOUT,
                () -> KEYS.stream()
                        .limit(20)
                        .allMatch(key -> ownersOf(cluster, key).size() <= 1));
        assertThat(KEYS).anyMatch(newcomer::owns);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNodeWhoseSeedsAreAllDownOwnsEverythingAfterTheColdStartTimeout(SimulatedCluster cluster) {
        cluster.crash(1);
        cluster.restart(0);
        Ring ring = ring(cluster.node(0));
        cluster.eventually(
                "it owns all", Duration.ofSeconds(22), () -> KEYS.stream().allMatch(ring::owns));
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void withoutAQuorumBothSidesOfAPartitionOwnAllKeysAndSaySo(SimulatedCluster cluster) {
        openAll(cluster);
        Ring ring = ring(cluster.node(0));
        Fault split = cluster.partition(0, 1);
        cluster.eventually(
                "each side owns all",
                TIMEOUT,
                () -> KEYS.stream().allMatch(key -> ownersOf(cluster, key).size() == 2));
        assertThat(ring.isExclusive()).isFalse();
        assertThat(KEYS).allMatch(key -> ring.fencingToken(key).isEmpty());
        assertThat(ring.configWarning())
                .contains(
                        "ring jobs is not exclusive, so keys have a second owner if one of these failed members is only partitioned: node-2, node-3");
        split.heal();
        awaitOwned(cluster);
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    @Tag("slow")
    void aMemberThatMissedAJoinWhilePausedBecomesStable(SimulatedCluster cluster) {
        openAll(cluster);
        cluster.pause(3);
        cluster.add();
        cluster.runFor(TIMEOUT);
        cluster.add();
        cluster.runFor(Duration.ofSeconds(1));
        cluster.resume(3);
        cluster.runFor(TIMEOUT);
        assertThat(cluster.nodes()).allMatch(node -> ring(node).isStable());
    }

    @ParameterizedTest(name = "{0} expected members")
    @ValueSource(ints = {0, 4})
    @Tag("slow")
    void aSlowListenerDelaysNoKeyOfACrashedMember(int expectedMembers) {
        try (SimulatedCluster cluster = SimulatedCluster.of(4, 1)) {
            if (expectedMembers > 0) options = RingOptions.exclusive(expectedMembers);
            cluster.deploy(this::ring);
            cluster.runFor(Duration.ofSeconds(6));
            Ring slow = ring(cluster.node(0));
            List<String> itsOwn = KEYS.stream().filter(slow::owns).toList();
            slow.onRevoked(lost -> cluster.runFor(Duration.ofMinutes(5)));
            cluster.add();
            cluster.runFor(Duration.ofSeconds(2));
            cluster.crash(1);
            cluster.runFor(Duration.ofSeconds(6));
            assertThat(KEYS)
                    .filteredOn(key -> ownersOf(cluster, key).isEmpty())
                    .isNotEmpty()
                    .isSubsetOf(itsOwn);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aHandOffThatIsHeldUpIsReported(SimulatedCluster cluster) {
        openAll(cluster);
        ring(cluster.node(1)).onRevoked(lost -> cluster.runFor(Duration.ofMinutes(5)));
        Ring joiner = ring(cluster.add());
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(joiner.configWarning())
                .contains("ring jobs has keys without an owner until these members release them to this node: node-1");
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aHandOffThatIsHeldUpIsReportedAlsoWhileAMemberIsListedAsFailed(SimulatedCluster cluster) {
        openAll(cluster);
        ring(cluster.node(1)).onRevoked(lost -> cluster.runFor(Duration.ofMinutes(5)));
        Grapevine joiner = cluster.add();
        ring(joiner);
        cluster.runFor(Duration.ofSeconds(5));
        cluster.crash(3);
        cluster.runFor(Duration.ofSeconds(40));
        assertThat(joiner.health().reasons().toString()).contains("release them to this node: node-1");
    }

    /** On sockets, a tick that seems late is taken for a pause, which slows the failure detector down. */
    @GrapevineTest(nodes = 3, seeds = 1)
    void aRingSetsNoDeadlineInThePast(SimulatedCluster cluster) {
        cluster.deploy(node -> List.of(node.ring("available"), node.ring("exclusive", RingOptions.exclusive(3))));
        cluster.runFor(Duration.ofSeconds(10));
        cluster.crash(2);
        Simulation simulation = cluster.simulation();
        Host host = simulation.hosts().getFirst();
        cluster.always(
                "no deadline has passed",
                TIMEOUT,
                () -> host.machine().nextDeadlineNanos() >= simulation.machineNanos(host));
    }

    @GrapevineTest(nodes = 4, seeds = 8)
    @Tag("slow")
    void withoutAQuorumHandOffsAreOrderedWhileMembersSeeEachOther(SimulatedCluster cluster) {
        openAll(cluster);
        for (int step = 0; step < 12; step++) {
            Grapevine node =
                    cluster.up().get(1 + cluster.random().nextInt(cluster.up().size() - 1));
            switch (cluster.random().nextInt(cluster.up().size() > 3 ? 4 : 3)) {
                case 0 -> cluster.add();
                case 1, 2 -> node.setTags(Map.of("weight", "" + cluster.random().nextInt(4)));
                default -> cluster.after(Duration.ZERO, node::close);
            }
            cluster.always(
                    "one owner at most",
                    Duration.ofMillis(1 + cluster.random().nextInt(300)),
                    () -> KEYS.stream()
                            .limit(20)
                            .allMatch(key -> ownersOf(cluster, key).size() <= 1));
        }
        awaitOwned(cluster);
    }

    /** Node 2 misses a join, and then hears first that node 1 gives up its keys. It is next in line for some that have moved. */
    @GrapevineTest(nodes = 3, seeds = 4)
    void aMemberThatHasMissedAJoinTakesNoKeyOfTheNewcomer(SimulatedCluster cluster) {
        openAll(cluster);
        Fault loss = cluster.partition(2);
        cluster.add();
        cluster.runFor(Duration.ofMillis(200)); // one probe interval, so that nobody is declared failed
        loss.heal();

        cluster.after(Duration.ZERO, cluster.node(1)::leave);

        neverTwoOwners(cluster, Duration.ofSeconds(2));
        awaitOwned(cluster);
    }

    /** Node 1 has granted the claim, and then outranks silent node 2 in keys that node 2 still holds. */
    @GrapevineTest(nodes = 3, seeds = 2)
    void aMemberThatRaisesItsWeightDoesNotVouchForTheKeysOfASilentOne(SimulatedCluster cluster) {
        cluster.node(1).setTags(Map.of("weight", "0"));
        openAll(cluster);
        cluster.pause(2);
        cluster.add();
        cluster.runFor(Duration.ofMillis(400));

        cluster.node(1).setTags(Map.of("weight", "1"));

        neverTwoOwners(cluster, Duration.ofMillis(300));
        cluster.resume(2);
        awaitOwned(cluster);
    }

    private void neverTwoOwners(SimulatedCluster cluster, Duration during) {
        cluster.always(
                "one owner at most",
                during,
                () -> KEYS.stream().allMatch(key -> ownersOf(cluster, key).size() <= 1));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void keysMoveWithinASecondWhileTheJoinerStillReceivesState(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        openAll(cluster);
        for (int i = 0; i < 3_000; i++)
            cluster.node(i % 3).state().lwwMap("m", Codec.BYTES).put("k" + i, new byte[1_000]);
        cluster.runFor(Duration.ofSeconds(10));
        Grapevine joiner = cluster.add();
        cluster.eventually(
                "it has its keys", Duration.ofSeconds(1), () -> ring(joiner).isStable() && allOwned(cluster));
        assertThat(joiner.state().lwwMap("m", Codec.STRING).keys()).hasSizeLessThan(3_000);
    }

    @GrapevineTest(nodes = 9, seeds = 1)
    @Tag("slow")
    void theSuccessorOfAKeyWasOneOfItsReplicas(SimulatedCluster cluster) {
        for (int i = 0; i < 9; i++) cluster.node(i).setTags(Map.of("zone", "z" + i % 3));
        openAll(cluster);
        Ring ring = ring(cluster.node(0));
        List<List<String>> replicas =
                KEYS.stream().map(key -> ring.owners(key, 2)).toList();
        cluster.crash(8);
        awaitOwned(cluster);
        for (int i = 0; i < KEYS.size(); i++) assertThat(replicas.get(i)).containsAll(ownersOf(cluster, KEYS.get(i)));
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void aFailedRequestReportsWhy(SimulatedCluster cluster) {
        cluster.deploy(
                node -> node.rpc().method("bad", Codec.STRING, Codec.STRING).onRequest(request -> {
                    throw new IllegalArgumentException("no such fruit");
                }));
        assertThatThrownBy(() -> cluster.node(0)
                        .rpc()
                        .method("bad", Codec.STRING, Codec.STRING)
                        .request("node-1", "")
                        .join())
                .cause()
                .isInstanceOf(RpcException.class)
                .hasMessage(
                        "node-1 failed to handle the request: bad: java.lang.IllegalArgumentException: no such fruit");
        assertThatThrownBy(() -> cluster.node(0)
                        .rpc()
                        .method("bad", Codec.STRING, Codec.STRING)
                        .request("node-7", "")
                        .join())
                .hasMessageContaining("unknown member: node-7");
        assertThatThrownBy(() -> cluster.node(0)
                        .rpc()
                        .method("bad", Codec.STRING, Codec.STRING)
                        .requestOwner("k".repeat(2_000), "")
                        .join())
                .hasMessageContaining("key must be 1 to 1024 bytes of UTF-8: 2000");
        assertThatThrownBy(() -> cluster.node(0)
                        .rpc()
                        .method("none", Codec.STRING, Codec.STRING)
                        .request("node-1", "")
                        .join())
                .cause()
                .hasMessage("node-1 has no such handler: none");
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void nodesClosedInSequenceLeavePromptly(SimulatedCluster cluster) {
        joinAll(cluster);
        for (int i = 4; i > 0; i--) {
            Duration before = cluster.now();
            cluster.node(i).close();
            assertThat(cluster.now().minus(before)).isLessThan(Duration.ofSeconds(2));
        }
        assertThat(cluster.node(0).members())
                .filteredOn(member -> !member.name().equals("node-0"))
                .allMatch(member -> member.status() == Status.LEFT);
    }
}
