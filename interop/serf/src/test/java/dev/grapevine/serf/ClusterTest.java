package dev.grapevine.serf;

import static dev.grapevine.serf.TestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import dev.grapevine.serf.TestCluster.Member;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests clusters of Serf machines on a virtual network. Replay a failing seed with {@code -Dgrapevine.seed=N}. */
class ClusterTest {
    static LongStream seeds() {
        return Seeds.of(3, 20);
    }

    private static void assertNoFailures(TestCluster cluster) {
        for (Member member : cluster.members)
            for (SerfEvent.MembersChanged changed : member.eventsOf(SerfEvent.MembersChanged.class))
                assertThat(changed.change())
                        .as("%s: %s", member, changed)
                        .isNotEqualTo(SerfEvent.MemberEventType.FAILED);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void thirtyNodesFindEachOtherUnderLossAndNoneIsDeclaredDead(long seed) {
        TestCluster cluster = new TestCluster(seed);
        cluster.loss(0.05);
        cluster.grow(30);
        assertThat(cluster.runUntil(30 * SECOND, () -> cluster.allSeeAlive(cluster.members)))
                .isBetween(0L, 20 * SECOND);
        cluster.run(60 * SECOND);
        assertNoFailures(cluster);
        assertThat(cluster.allSeeAlive(cluster.members)).isTrue();
    }

    @Test
    @Tag("slow")
    void aHundredNodesReceiveAnEventOnceAndFast() {
        TestCluster cluster = new TestCluster(8);
        cluster.grow(100);
        assertThat(cluster.runUntil(40 * SECOND, () -> cluster.allSeeAlive(cluster.members)))
                .isNotNegative();
        cluster.command(cluster.members.get(42), new SerfCommand.SendUserEvent("deploy", Bytes.utf8("v1"), true));
        long elapsed = cluster.runUntil(
                10 * SECOND,
                () -> cluster.members.stream()
                        .noneMatch(m ->
                                m.eventsOf(SerfEvent.UserEventReceived.class).isEmpty()));
        assertThat(elapsed).isBetween(0L, SECOND / 5);
        cluster.run(35 * SECOND); // long enough for push/pulls, which resend events
        int byPushPull = 0;
        for (Member member : cluster.members) {
            List<SerfEvent.UserEventReceived> received = member.eventsOf(SerfEvent.UserEventReceived.class);
            assertThat(received).hasSize(1);
            SerfEvent.UserEventReceived event = received.getFirst();
            // A push/pull does not carry the coalesce flag, and may happen to overtake gossip.
            if (!event.coalesce()) byPushPull++;
            assertThat(event)
                    .isEqualTo(new SerfEvent.UserEventReceived(1, "deploy", Bytes.utf8("v1"), event.coalesce()));
        }
        assertThat(byPushPull).isLessThan(5);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void aKilledNodeIsSeenFailedWithEvidenceAndComesBackUnderItsName(long seed) {
        TestCluster cluster = new TestCluster(seed);
        cluster.grow(10);
        cluster.run(10 * SECOND);
        Member dead = cluster.members.get(4);
        cluster.kill(dead);
        long elapsed = cluster.runUntil(
                60 * SECOND, () -> cluster.up().stream().allMatch(m -> cluster.status(m, "n5") == MemberStatus.FAILED));
        assertThat(elapsed).isBetween(SECOND, 30 * SECOND);
        for (Member member : cluster.up()) {
            SerfEvent.MemberChange failed = member.eventsOf(SerfEvent.MembersChanged.class).stream()
                    .filter(changed -> changed.change() == SerfEvent.MemberEventType.FAILED)
                    .findFirst()
                    .orElseThrow()
                    .members()
                    .get(0);
            assertThat(failed.member().name()).isEqualTo("n5");
            assertThat(failed.evidence().source()).isNotEqualTo("n5");
        }
        Member restarted = cluster.add(5);
        cluster.join(restarted, cluster.members.get(0));
        assertThat(cluster.runUntil(30 * SECOND, () -> cluster.allSeeAlive(cluster.up())))
                .isNotNegative();
    }

    /** An event handler or a load reporter sets tags while the node shuts down, after its dead message. */
    @Test
    void tagsSetDuringALeaveDoNotBringTheNodeBack() {
        TestCluster cluster = new TestCluster(11);
        cluster.grow(3);
        cluster.run(10 * SECOND);
        Member leaver = cluster.members.get(2);
        long leave = cluster.command(leaver, new SerfCommand.Leave());
        cluster.runUntil(5 * SECOND, () -> cluster.status(cluster.members.get(0), "n3") == MemberStatus.LEFT);
        assertThat(leaver.results).doesNotContainKey(leave);
        long tags = cluster.command(leaver, new SerfCommand.SetTags(Map.of("load", "0")));
        cluster.runUntil(12 * SECOND, () -> leaver.results.containsKey(leave));
        cluster.kill(leaver);
        cluster.run(60 * SECOND);
        assertNoFailures(cluster);
        assertThat(leaver.rejections).containsKey(tags);
    }

    /** A join hangs on a node that is cut off, another waits behind it, and a key query waits for that node too. */
    @Test
    void commandsThatAreUnfinishedWhenTheNodeHasLeftAreRejected() {
        TestCluster cluster = new TestCluster(15);
        cluster.grow(12);
        cluster.run(10 * SECOND);
        Member leaver = cluster.members.get(1);
        Member partitioned = cluster.members.get(2);
        cluster.partition(partitioned::equals);
        SerfCommand join = new SerfCommand.Join(List.of(partitioned.address.toString()), false);
        long running = cluster.command(leaver, join);
        long queued = cluster.command(leaver, join);
        long keys = cluster.command(leaver, new SerfCommand.ListKeys());
        long leave = cluster.command(leaver, new SerfCommand.Leave());
        cluster.run(30 * SECOND);
        assertThat(leaver.results).containsKey(leave);
        assertThat(leaver.rejections).containsOnlyKeys(running, queued, keys);
    }

    @Test
    void aNodeThatLeavesIsSeenLeftByAllAndNeverFailed() {
        TestCluster cluster = new TestCluster(11);
        cluster.grow(10);
        cluster.run(10 * SECOND);
        Member leaver = cluster.members.get(3);
        long id = cluster.command(leaver, new SerfCommand.Leave());
        assertThat(cluster.runUntil(12 * SECOND, () -> leaver.results.containsKey(id)))
                .isBetween(SECOND, 11 * SECOND);
        cluster.kill(leaver);
        assertThat(cluster.runUntil(
                        5 * SECOND,
                        () -> cluster.up().stream().allMatch(m -> cluster.status(m, "n4") == MemberStatus.LEFT)))
                .isNotNegative();
        cluster.run(60 * SECOND);
        assertNoFailures(cluster);
        // Rejoining after a graceful leave takes two refutations, one in each layer.
        Member restarted = cluster.add(4);
        cluster.join(restarted, cluster.members.get(0));
        assertThat(cluster.runUntil(30 * SECOND, () -> cluster.allSeeAlive(cluster.up())))
                .isNotNegative();
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void aPartitionHealsByItself(long seed) {
        TestCluster cluster = new TestCluster(seed);
        cluster.grow(12);
        cluster.run(10 * SECOND);
        cluster.partition(member -> cluster.members.indexOf(member) < 5);
        cluster.command(cluster.members.get(0), new SerfCommand.SendUserEvent("meanwhile", null, false));
        cluster.run(120 * SECOND);
        assertThat(cluster.status(cluster.members.get(0), "n12")).isEqualTo(MemberStatus.FAILED);
        assertThat(cluster.status(cluster.members.get(11), "n1")).isEqualTo(MemberStatus.FAILED);
        cluster.heal();
        assertThat(cluster.runUntil(180 * SECOND, () -> cluster.allSeeAlive(cluster.members)))
                .isNotNegative();
        // The other side gets the missed event by gossip, not by a chain of push/pulls.
        cluster.run(2 * SECOND);
        for (Member member : cluster.members)
            assertThat(member.eventsOf(SerfEvent.UserEventReceived.class)).hasSize(1);
    }

    /** Consul agents use protocol 4 and carry their metadata in tags; members that join them need neither. */
    @Test
    void membersOfAllProtocolsAreOneCluster() {
        TestCluster cluster = new TestCluster(8);
        for (int protocol = 2; protocol <= 5; protocol++)
            cluster.add(TestCluster.settings("n" + protocol, TestCluster.address(protocol))
                    .protocol(protocol)
                    .tags(protocol == 4 ? Map.of("role", "node", "dc", "dc1", "segment", "", "id", "4a") : Map.of()));
        for (Member member : cluster.members) cluster.join(member, cluster.members.get(2));
        cluster.run(2 * SECOND);
        assertThat(cluster.allSeeAlive(cluster.members)).isTrue();
        cluster.command(cluster.members.get(2), new SerfCommand.SendUserEvent("consul:event:deploy", null, false));
        cluster.run(SECOND);
        for (Member member : cluster.members)
            assertThat(member.eventsOf(SerfEvent.UserEventReceived.class)).hasSize(1);
    }

    @Test
    void sidesThatReapedEachOtherMergeAgain() {
        TestCluster cluster = new TestCluster(6);
        for (int i = 1; i <= 8; i++)
            cluster.add(TestCluster.settings("n" + i, TestCluster.address(i))
                    .reapAfterNanos(60 * SECOND, 24 * 3600 * SECOND));
        for (Member member : cluster.members) cluster.join(member, cluster.members.get(0));
        cluster.run(10 * SECOND);
        cluster.partition(member -> cluster.members.indexOf(member) < 4);
        cluster.run(300 * SECOND);
        for (Member member : cluster.members) assertThat(cluster.view(member)).hasSize(4);
        cluster.heal();
        // On average, each node tries a reaped member every five minutes.
        assertThat(cluster.runUntil(900 * SECOND, () -> cluster.allSeeAlive(cluster.members)))
                .isNotNegative();
    }

    @Test
    void aSeedThatLeftForAnotherClusterIsNotFetchedBack() {
        TestCluster cluster = new TestCluster(8);
        cluster.grow(3);
        cluster.run(10 * SECOND);
        List<Member> staying = List.copyOf(cluster.members.subList(1, 3));
        Member seed = cluster.members.get(0);
        cluster.command(seed, new SerfCommand.Leave());
        cluster.run(10 * SECOND);
        cluster.kill(seed);
        cluster.run(120 * SECOND); // until nobody gossips to it any more
        Member moved = cluster.add(1);
        Member stranger = cluster.add(9);
        cluster.join(moved, stranger);
        cluster.run(3600 * SECOND);
        assertThat(cluster.allSeeAlive(staying)).isTrue();
        assertThat(cluster.allSeeAlive(List.of(moved, stranger))).isTrue();
    }

    @Test
    void aMemberOfTheSnapshotThatHasLeftSinceIsNotFetchedBack() {
        TestCluster cluster = new TestCluster(9);
        cluster.grow(2);
        cluster.run(10 * SECOND);
        Member stays = cluster.members.get(0);
        Member leaves = cluster.members.get(1);
        cluster.command(leaves, new SerfCommand.Leave());
        cluster.run(10 * SECOND);
        cluster.kill(leaves);
        List<String> lines = List.of("alive: n1 " + stays.address, "alive: n2 " + leaves.address);
        Member restarted = cluster.add(TestCluster.settings("n3", TestCluster.address(3))
                .snapshot(Snapshot.replay(lines, false, new ArrayList<>())));
        cluster.run(120 * SECOND);
        cluster.add(TestCluster.settings("stranger", leaves.address));
        cluster.run(3600 * SECOND);
        assertThat(cluster.allSeeAlive(List.of(stays, restarted))).isTrue();
    }

    /**
     * A pod is killed and comes back at another address, and its old one goes to a pod of another cluster. One member
     * knows the old address as its seed, and one from its snapshot.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOldAddressOfAMemberThatMovedIsNotFetchedBack(boolean fromSnapshot) {
        TestCluster cluster = new TestCluster(9);
        Member moves = cluster.add(1);
        List<String> lines = fromSnapshot ? List.of("alive: n1 " + moves.address) : List.of();
        Member stays = cluster.add(TestCluster.settings("n2", TestCluster.address(2))
                .snapshot(Snapshot.replay(lines, false, new ArrayList<>())));
        if (!fromSnapshot) cluster.join(stays, moves);
        cluster.run(10 * SECOND);
        cluster.kill(moves);
        cluster.run(120 * SECOND);
        Member moved = cluster.add(TestCluster.settings("n1", TestCluster.address(3)));
        cluster.join(moved, stays);
        cluster.run(120 * SECOND);
        assertThat(cluster.allSeeAlive(List.of(stays, moved))).isTrue();
        cluster.add(TestCluster.settings("stranger", moves.address));
        cluster.run(3600 * SECOND);
        assertThat(cluster.status(stays, "stranger")).isEqualTo(MemberStatus.NONE);
    }

    /** Like the above, but the member moved while this node was down, so only the snapshot has its old address. */
    @Test
    void aMemberOfTheSnapshotThatHasMovedSinceIsNotSoughtAtItsOldAddress() {
        TestCluster cluster = new TestCluster(9);
        cluster.grow(2);
        cluster.run(10 * SECOND);
        Address old = TestCluster.address(9);
        List<String> lines = List.of("alive: n1 " + cluster.members.get(0).address, "alive: n2 " + old);
        Member restarted = cluster.add(TestCluster.settings("n3", TestCluster.address(3))
                .snapshot(Snapshot.replay(lines, false, new ArrayList<>())));
        cluster.run(120 * SECOND);
        cluster.add(TestCluster.settings("stranger", old));
        cluster.run(3600 * SECOND);
        assertThat(cluster.status(restarted, "stranger")).isEqualTo(MemberStatus.NONE);
    }

    @Test
    void withoutVotesTheLowerAddressKeepsTheName() {
        TestCluster cluster = new TestCluster(7);
        Member stays = cluster.add(1);
        Member waits = cluster.add(TestCluster.settings("n1", TestCluster.address(2)));
        cluster.join(waits, stays);
        cluster.run(30 * SECOND);
        assertThat(stays.eventsOf(SerfEvent.ConflictResolved.class))
                .isNotEmpty()
                .allMatch(SerfEvent.ConflictResolved::kept);
        assertThat(waits.eventsOf(SerfEvent.WaitingForName.class)).isNotEmpty();
    }

    @Test
    void anIsolatedNodeReportsItAndComesBack() {
        TestCluster cluster = new TestCluster(5);
        cluster.grow(5);
        cluster.run(10 * SECOND);
        Member alone = cluster.members.get(0);
        cluster.partition(member -> member == alone);
        cluster.run(300 * SECOND);
        assertThat(alone.eventsOf(SerfEvent.Isolated.class)).isNotEmpty();
        cluster.heal();
        assertThat(cluster.runUntil(60 * SECOND, () -> cluster.allSeeAlive(cluster.members)))
                .isNotNegative();
        assertThat(alone.eventsOf(SerfEvent.Reconnected.class)).hasSize(1);
    }

    @Test
    void queriesReachTheSelectedMembersAndAreAnsweredOnce() {
        TestCluster cluster = new TestCluster(3);
        for (int i = 1; i <= 8; i++) {
            Map<String, String> tags = Map.of("role", i % 2 == 0 ? "web" : "db");
            cluster.add(TestCluster.settings("n" + i, TestCluster.address(i)).tags(tags));
        }
        for (Member member : cluster.members) cluster.join(member, cluster.members.get(0));
        cluster.run(10 * SECOND);
        Member sender = cluster.members.get(0);
        long id = cluster.command(
                sender, new SerfCommand.Query("load", null, List.of(), Map.of("role", "^w.b$"), true, 2, 3 * SECOND));
        QueryKey key = ((SerfCommand.QueryStarted) java.util.Objects.requireNonNull(sender.results.get(id))).key();
        cluster.run(SECOND);
        for (Member member : cluster.members) {
            boolean selected = cluster.members.indexOf(member) % 2 == 1;
            assertThat(member.eventsOf(SerfEvent.QueryReceived.class)).hasSize(selected ? 1 : 0);
            if (!selected) continue;
            cluster.command(member, new SerfCommand.Respond(key, Bytes.utf8(member.name)));
            long again = cluster.command(member, new SerfCommand.Respond(key, Bytes.utf8("twice")));
            assertThat(member.rejections.get(again)).isEqualTo("failed to respond to key query: response already sent");
        }
        cluster.run(4 * SECOND);
        assertThat(sender.eventsOf(SerfEvent.QueryAcked.class))
                .extracting(SerfEvent.QueryAcked::from)
                .containsExactlyInAnyOrder("n2", "n4", "n6", "n8");
        assertThat(sender.eventsOf(SerfEvent.QueryResponseReceived.class))
                .extracting(SerfEvent.QueryResponseReceived::from)
                .containsExactlyInAnyOrder("n2", "n4", "n6", "n8");
        assertThat(sender.events.get(sender.events.size() - 1)).isEqualTo(new SerfEvent.QueryDone(key));
    }

    @Test
    void keysRotateUnderLoadAndNothingIsLost() {
        Bytes first = Bytes.hex("000102030405060708090a0b0c0d0e0f");
        Bytes second = Bytes.hex("000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f");
        TestCluster cluster = new TestCluster(13);
        for (int i = 1; i <= 10; i++)
            cluster.add(TestCluster.settings("n" + i, TestCluster.address(i)).keys(List.of(first)));
        for (Member member : cluster.members) cluster.join(member, cluster.members.get(0));
        cluster.run(10 * SECOND);
        Member operator = cluster.members.get(7);
        List<SerfCommand> steps = List.of(
                new SerfCommand.InstallKey(second), new SerfCommand.UseKey(second), new SerfCommand.RemoveKey(first));
        for (int step = 0; step < steps.size(); step++) {
            cluster.command(
                    cluster.members.get(step), new SerfCommand.SendUserEvent("during", Bytes.utf8("" + step), false));
            long id = cluster.command(operator, steps.get(step));
            cluster.run(7 * SECOND);
            SerfCommand.KeyResult result = (SerfCommand.KeyResult) operator.results.get(id);
            assertThat(result).isNotNull();
            assertThat(result.error()).isNull();
            assertThat(result.numResp()).isEqualTo(10);
        }
        long id = cluster.command(operator, new SerfCommand.ListKeys());
        cluster.run(7 * SECOND);
        assertThat(((SerfCommand.KeyResult) java.util.Objects.requireNonNull(operator.results.get(id))).keys())
                .containsExactly(Map.entry("AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", 10));
        for (Member member : cluster.members)
            assertThat(member.eventsOf(SerfEvent.UserEventReceived.class)).hasSize(3);
        assertNoFailures(cluster);
    }

    @Test
    void aMemberThatMissedANewKeyGetsItBeforeItIsUsed() {
        Bytes first = Bytes.hex("000102030405060708090a0b0c0d0e0f");
        TestCluster cluster = new TestCluster(14);
        for (int i = 1; i <= 10; i++)
            cluster.add(TestCluster.settings("n" + i, TestCluster.address(i)).keys(List.of(first)));
        for (Member member : cluster.members) cluster.join(member, cluster.members.get(0));
        cluster.run(10 * SECOND);
        Member partitioned = cluster.members.get(4);
        cluster.partition(partitioned::equals);
        Member operator = cluster.members.get(7);
        long id = cluster.command(operator, new SerfCommand.InstallKey(Bytes.hex("101112131415161718191a1b1c1d1e1f")));
        cluster.run(1500 * TestCluster.MILLI); // gossip has finished by then
        cluster.heal();
        cluster.run(SECOND);
        assertThat(operator.results.get(id))
                .isInstanceOfSatisfying(
                        SerfCommand.KeyResult.class,
                        result -> assertThat(result.numResp()).isEqualTo(10));
    }

    /** The newcomer's response makes ten, as many as there were members, while one of those still lacks the key. */
    @Test
    void aMemberThatJoinsDuringAKeyQueryDoesNotStandInForOneThatMissedIt() {
        Bytes first = Bytes.hex("000102030405060708090a0b0c0d0e0f");
        TestCluster cluster = new TestCluster(14);
        for (int i = 1; i <= 11; i++)
            cluster.add(TestCluster.settings("n" + i, TestCluster.address(i)).keys(List.of(first)));
        for (Member member : cluster.members.subList(1, 10)) cluster.join(member, cluster.members.get(0));
        cluster.run(10 * SECOND);
        Member partitioned = cluster.members.get(4);
        cluster.partition(partitioned::equals);
        Member operator = cluster.members.get(7);
        Member newcomer = cluster.members.get(10);
        long id = cluster.command(operator, new SerfCommand.InstallKey(Bytes.hex("101112131415161718191a1b1c1d1e1f")));
        cluster.join(newcomer, operator);
        cluster.run(1500 * TestCluster.MILLI); // gossip has finished by then
        assertThat(newcomer.eventsOf(SerfEvent.KeyringChanged.class)).hasSize(1);
        cluster.heal();
        cluster.run(SECOND);
        assertThat(partitioned.eventsOf(SerfEvent.KeyringChanged.class)).hasSize(1);
        assertThat(operator.results.get(id)).isEqualTo(new SerfCommand.KeyResult(Map.of(), 11, 0, 11, Map.of(), null));
    }

    @Test
    void anEventTooLargeForAPacketReachesAllNodes() {
        TestCluster cluster = new TestCluster(17);
        for (int i = 1; i <= 12; i++)
            cluster.add(TestCluster.settings("n" + i, TestCluster.address(i)).sizeLimits(9216, 1024, 1024));
        for (Member member : cluster.members) cluster.join(member, cluster.members.get(0));
        cluster.run(10 * SECOND);
        Bytes large = Bytes.of(new byte[8000]);
        cluster.command(cluster.members.get(2), new SerfCommand.SendUserEvent("large", large, false));
        cluster.run(2 * SECOND);
        for (Member member : cluster.members)
            assertThat(member.eventsOf(SerfEvent.UserEventReceived.class)).hasSize(1);
    }

    @Test
    void pruningALiveNodeLeavesItAMember() {
        TestCluster cluster = new TestCluster(19);
        cluster.grow(6);
        cluster.run(10 * SECOND);
        cluster.command(cluster.members.get(0), new SerfCommand.ForceLeave("n4", true));
        cluster.run(20 * SECOND);
        assertThat(cluster.allSeeAlive(cluster.members)).isTrue();
    }

    @Test
    void theOnlyPeerRefutesAForceLeave() {
        TestCluster cluster = new TestCluster(20);
        cluster.grow(2);
        cluster.run(SECOND);
        cluster.command(cluster.members.get(0), new SerfCommand.ForceLeave("n2", true));
        cluster.run(10 * SECOND);
        assertThat(cluster.allSeeAlive(cluster.members)).isTrue();
    }

    @Test
    void aFailedNodeIsForcedOutAndPruned() {
        TestCluster cluster = new TestCluster(23);
        cluster.grow(6);
        cluster.run(10 * SECOND);
        cluster.kill(cluster.members.get(3));
        cluster.run(40 * SECOND);
        assertThat(cluster.status(cluster.members.get(0), "n4")).isEqualTo(MemberStatus.FAILED);
        long id = cluster.command(cluster.members.get(0), new SerfCommand.ForceLeave("n4", true));
        cluster.run(10 * SECOND);
        assertThat(cluster.members.get(0).results.get(id)).isEqualTo(SerfCommand.Done.DONE);
        for (Member member : cluster.up())
            assertThat(cluster.status(member, "n4")).isEqualTo(MemberStatus.NONE);
        cluster.run(60 * SECOND); // no push/pull brings it back
        for (Member member : cluster.up())
            assertThat(cluster.status(member, "n4")).isEqualTo(MemberStatus.NONE);
    }

    @ParameterizedTest(name = "{0} nodes, -Dgrapevine.seed from {1}")
    @CsvSource({"7, 1, 150", "20, 1001, 60"})
    @Tag("slow")
    void allNodesAreKnownWhenManyJoin(int nodes, long firstSeed, int seeds) {
        int count = Boolean.getBoolean("grapevine.nightly") ? seeds : seeds / 5;
        for (long seed = firstSeed; seed < firstSeed + count; seed++) {
            TestCluster cluster = new TestCluster(seed);
            for (int i = 1; i <= nodes; i++) cluster.add(i);
            for (Member member : cluster.members.subList(1, nodes)) {
                cluster.run(cluster.random.nextLong(50 * TestCluster.MILLI));
                cluster.join(member, cluster.members.get(0));
            }
            // Gossip only: the first periodic push/pulls come later.
            cluster.run(SECOND);
            for (Member viewer : cluster.members)
                assertThat(cluster.view(viewer)).as("seed %d, %s", seed, viewer).hasSize(nodes);
        }
    }

    @Test
    void theLoserOfANameConflictWaitsUntilTheNameIsFree() {
        TestCluster cluster = new TestCluster(29);
        cluster.grow(6);
        cluster.run(10 * SECOND);
        Address elsewhere = TestCluster.address(77);
        Member second = cluster.add(TestCluster.settings("n3", elsewhere));
        cluster.join(second, cluster.members.get(0));
        cluster.run(20 * SECOND);
        assertThat(second.eventsOf(SerfEvent.WaitingForName.class)).isNotEmpty();
        Member first = cluster.members.get(2);
        assertThat(cluster.status(cluster.members.get(0), "n3")).isEqualTo(MemberStatus.ALIVE);
        cluster.kill(first);
        assertThat(cluster.runUntil(
                        240 * SECOND,
                        () -> cluster.up().stream()
                                .allMatch(
                                        viewer -> NodeAddress.of(elsewhere).equals(addressOf(cluster, viewer, "n3")))))
                .isNotNegative();
        assertThat(second.eventsOf(SerfEvent.NameRegained.class)).isNotEmpty();
        assertThat(cluster.runUntil(60 * SECOND, () -> cluster.allSeeAlive(cluster.up())))
                .isNotNegative();
    }

    private static @Nullable NodeAddress addressOf(TestCluster cluster, Member viewer, String name) {
        for (SerfMember member : cluster.view(viewer)) if (member.name().equals(name)) return member.address();
        return null;
    }

    /** A cloned machine has lost the vote about its name, and an operator stops it gracefully. */
    @Test
    void theLoserOfANameConflictDoesNotLeaveInTheNameOfTheWinner() {
        TestCluster cluster = new TestCluster(12);
        cluster.grow(4);
        cluster.run(10 * SECOND);
        List<Member> members = List.copyOf(cluster.members);
        Member clone = cluster.add(TestCluster.settings("n2", TestCluster.address(9)));
        cluster.join(clone, members.get(0));
        cluster.run(20 * SECOND);
        assertThat(clone.eventsOf(SerfEvent.WaitingForName.class)).isNotEmpty();
        long leave = cluster.command(clone, new SerfCommand.Leave());
        cluster.run(20 * SECOND);
        assertThat(clone.results).containsKey(leave);
        for (Member member : members)
            assertThat(member.eventsOf(SerfEvent.MembersChanged.class))
                    .extracting(SerfEvent.MembersChanged::change)
                    .containsOnly(SerfEvent.MemberEventType.JOIN);
    }

    @Test
    void aPausedNodeSuspectsNoOther() {
        TestCluster cluster = new TestCluster(31);
        cluster.grow(5);
        cluster.run(10 * SECOND);
        Member paused = cluster.members.get(1);
        cluster.partition(member -> member == paused);
        cluster.run(3 * SECOND); // like SIGSTOP: it neither sends nor receives
        cluster.heal();
        cluster.handle(paused, new Input.Paused(3 * SECOND));
        cluster.run(60 * SECOND);
        assertNoFailures(cluster);
    }

    @Test
    void theSameSeedIsTheSameRun() {
        for (int i = 0; i < 2; i++) assertThat(trace(99)).isEqualTo(trace(99));
    }

    private static String trace(long seed) {
        TestCluster cluster = new TestCluster(seed);
        cluster.loss(0.1);
        cluster.grow(8);
        cluster.run(20 * SECOND);
        StringBuilder trace = new StringBuilder();
        for (Member member : cluster.members)
            trace.append(member.datagrams)
                    .append(' ')
                    .append(member.bytes)
                    .append(' ')
                    .append(member.events);
        return trace.toString();
    }
}
