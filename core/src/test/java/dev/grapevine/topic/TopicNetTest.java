package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.core.TestRuns;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.SelfChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.topic.TopicEvent.Delivered;
import dev.grapevine.topic.TopicEvent.Lost;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the delivery guarantees under faults: restarts, outages, clock jumps, large messages and many topics. */
class TopicNetTest {
    private static final long MS = 1_000_000;
    private static final long SECOND = 1_000 * MS;
    private static final long HOUR = 3_600 * SECOND;
    private static final int MINUTE_MILLIS = 60_000;

    private final ProtocolNet<TopicMessage, TopicCommand, TopicProtocol> net = net(false);

    private static ProtocolNet<TopicMessage, TopicCommand, TopicProtocol> net(boolean partialView) {
        return new ProtocolNet<>(
                TopicMessage::decode,
                (self, random) -> new TopicProtocol(
                        self.name(),
                        self.generation(),
                        new TopicSettings(2 * MS, 32 << 20, 64 << 20, 86_400_000L * MS, partialView)),
                Long.getLong("grapevine.seed", 5));
    }

    private void start(int nodes) {
        net.add(nodes);
        net.run(5 * SECOND);
    }

    private ProtocolNet.Reply publish(int node, String topic, Guarantee guarantee, byte[] bytes) {
        return net.submit(node, new TopicCommand.Publish(topic, guarantee, MINUTE_MILLIS, bytes));
    }

    private List<Delivered> delivered(int node) {
        List<Delivered> delivered = new ArrayList<>();
        for (ProtocolNet.Published published : net.events())
            if (published.node() == node && published.event() instanceof Delivered message) delivered.add(message);
        return delivered;
    }

    private static byte[] patternBytes(int number, int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i += 997) bytes[i] = (byte) (number + i / 997);
        return bytes;
    }

    @Test
    void aMessageIsDeliveredOncePerProcessDuringRollingRestarts() {
        start(20);
        publish(0, "deploy", Guarantee.RELIABLE, new byte[10]);
        for (int i = 2; i < 20; i++) {
            net.run(10 * SECOND);
            net.restart(i);
        }
        net.pause(7, HOUR); // it cannot see how much its stored messages aged during the pause
        net.run(HOUR + 600 * SECOND);
        for (int i = 2; i < 20; i++) net.restart(i);
        net.run(HOUR);
        assertThat(delivered(0)).hasSize(1);
        assertThat(delivered(1)).hasSize(1);
        for (int i = 2; i < 20; i++) assertThat(delivered(i)).hasSizeLessThanOrEqualTo(2);
        assertThat(delivered(2)).as("restarted within the window").hasSize(2);
        assertThat(delivered(19)).as("restarted later").hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(Guarantee.class)
    void aRestartedMemberReceivesMessagesAtOnce(Guarantee guarantee) {
        start(6);
        net.restart(2); // before the others consider it failed
        net.run(40 * SECOND);
        for (int i = 0; i < 6; i++) publish(i, "t", guarantee, new byte[3]);
        net.run(SECOND / 4);
        assertThat(delivered(2)).hasSize(6);
    }

    @ParameterizedTest(name = "{0}: {1} before, 10 while partitioned for {3} s, {2} after")
    @CsvSource({
        "RELIABLE, 0, 0, 40", "RELIABLE, 0, 0, 90", "RELIABLE, 0, 0, 200", "RELIABLE, 0, 5, 40", "RELIABLE, 0, 5, 90",
        "RELIABLE, 0, 5, 200", "RELIABLE, 5, 0, 40", "RELIABLE, 5, 0, 90", "RELIABLE, 5, 0, 200", "RELIABLE, 5, 5, 40",
        "RELIABLE, 5, 5, 90", "RELIABLE, 5, 5, 200", "FIFO, 0, 0, 40", "FIFO, 0, 0, 90", "FIFO, 0, 0, 200",
        "FIFO, 0, 5, 40", "FIFO, 0, 5, 90", "FIFO, 0, 5, 200", "FIFO, 5, 0, 40", "FIFO, 5, 0, 90",
        "FIFO, 5, 0, 200", "FIFO, 5, 5, 40", "FIFO, 5, 5, 90", "FIFO, 5, 5, 200", "RELIABLE, 0, 0, 40000",
        "FIFO, 5, 5, 40000"
    })
    @Tag("slow")
    void aPartitionedMemberGetsEveryMessageOrALossEvent(Guarantee guarantee, int before, int after, int outageSeconds) {
        start(6);
        for (int i = 0; i < before; i++) publish(0, "t", guarantee, new byte[3]);
        net.run(5 * SECOND);
        net.partition(0, 0, 0, 0, 1, 0);
        for (int i = 0; i < 10; i++) publish(0, "t", guarantee, new byte[3]);
        net.run(outageSeconds * SECOND);
        net.heal();
        net.run(20 * SECOND);
        for (int i = 0; i < after; i++) publish(0, "t", guarantee, new byte[3]);
        net.run(30 * SECOND);
        Set<Long> accountedFor = new LinkedHashSet<>();
        for (Delivered published : delivered(4))
            assertThat(accountedFor.add(published.firstSequence())).isTrue();
        assertThat(accountedFor.size()).isEqualTo(outageSeconds < 60 ? before + 10 + after : before + after);
        for (ProtocolNet.Published published : net.events())
            if (published.event()
                    instanceof Lost(PublisherId publisherId, String topic, long first, long last, long nanos)) {
                assertThat(published.node()).isEqualTo(4);
                for (long lost = first; lost <= last; lost++)
                    assertThat(accountedFor.add(lost)).isTrue();
            }
        assertThat(accountedFor).hasSize(before + 10 + after);
        net.events().clear();
        net.add();
        net.run(20 * SECOND);
        assertThat(net.events())
                .as("a new member reports no loss")
                .noneMatch(published -> published.event() instanceof Lost);
    }

    @ParameterizedTest
    @EnumSource
    void largeMessagesArriveLikeSmallOnesThroughLossAndCrashes(Guarantee guarantee) {
        int nodes = TestRuns.size(10, 20);
        start(nodes);
        net.network().loss(0.05);
        publish(0, "files", guarantee, patternBytes(0, 10));
        net.run(SECOND);
        for (int i = 1; i <= 6; i++) {
            publish(0, "files", guarantee, patternBytes(i, i % 2 == 0 ? TopicMessage.MAX_BYTES : 100));
            net.run(100 * MS);
            if (i == 4) net.crash(9);
        }
        net.run(20 * SECOND);
        int lateJoiner = net.add();
        net.run(10 * SECOND);
        for (int node = 0; node <= lateJoiner; node++) {
            if (!net.isUp(node) || node == lateJoiner && !guarantee.isReliable()) continue;
            Map<Long, byte[]> received = new LinkedHashMap<>();
            for (Delivered published : delivered(node))
                assertThat(received.put(
                                published.firstSequence(), published.messages().bytes()))
                        .isNull();
            assertThat(received).as("node %s", node).hasSize(7);
            if (guarantee == Guarantee.FIFO)
                assertThat(List.copyOf(received.keySet())).isSorted();
            received.forEach((sequence, bytes) -> assertThat(
                            Arrays.mismatch(bytes, patternBytes((int) (sequence - 1), bytes.length)))
                    .as("first wrong byte of message %d", sequence)
                    .isEqualTo(-1));
        }
        assertThat(net.bytes()).as("every byte travels once").isLessThan(3L * TopicMessage.MAX_BYTES * nodes * 11 / 10);
    }

    @Test
    void messageIdsStayUniqueWhenThePublisherMovesOrChangesGeneration() {
        start(3);
        publish(0, "t", Guarantee.RELIABLE, new byte[1]);
        net.run(2 * HOUR);
        Member self = net.context(0).self();
        net.inject(0, new Input.MembershipChanged<>(new SelfChanged(self.withAddress(Address.loopback(9), 1), self)));
        publish(0, "t", Guarantee.RELIABLE, new byte[2]);
        net.run(SECOND);
        for (int i = 0; i < 400; i++) publish(0, "t", Guarantee.RELIABLE, new byte[3]); // some are queued
        Member nextGeneration = new Member(self.name(), 7, 0, Status.ALIVE, self.address(), self.tags(), 1, 1);
        net.inject(0, new Input.MembershipChanged<>(new SelfChanged(nextGeneration, self)));
        publish(0, "t", Guarantee.RELIABLE, new byte[4]);
        net.run(10 * SECOND);
        for (int node = 0; node < 3; node++) {
            assertThat(delivered(node)).hasSize(403).doesNotHaveDuplicates();
            Set<String> messageIds = new LinkedHashSet<>();
            for (Delivered published : delivered(node))
                messageIds.add(published.publisher() + " " + published.firstSequence());
            assertThat(messageIds).hasSize(403);
        }
        assertThat(delivered(1).getLast().publisher().generation()).isEqualTo(7);
    }

    @Test
    void aMemberSuspendedSoonAfterItsStartReportsItsLoss() {
        start(3);
        net.suspend(2, 600 * SECOND);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(700 * SECOND);
        assertThat(net.events())
                .filteredOn(published -> published.node() == 2)
                .singleElement()
                .satisfies(published -> assertThat(published.event()).isInstanceOf(Lost.class));
    }

    @Test
    void aNewcomerReportsAHoleBetweenOldMessagesThatArrivedOutOfOrder() {
        start(3);
        PublisherId publisher = new PublisherId("gone", 1, Guarantee.FIFO, MINUTE_MILLIS);
        for (int number : List.of(3, 6)) {
            Batch batch = Batches.single(number, new byte[3]);
            net.inject(
                    2,
                    new Input.Received<>(
                            net.address(0),
                            new TopicMessage.Payload(
                                    publisher.key(), publisher, 0, MINUTE_MILLIS - 10_000, true, batch)));
        }
        var gone = Batches.gone(publisher, Batches.end(5), MINUTE_MILLIS, 0);
        for (int peer : List.of(0, 1)) net.inject(2, new Input.Received<>(net.address(peer), gone));
        assertThat(delivered(2)).hasSize(2);
        assertThat(lost(2)).containsExactly("4..5");
    }

    @Test
    void aBatchThatANewcomerSkippedIsALossForAnOlderMember() {
        start(2);
        net.run(52 * SECOND);
        net.add(1);
        net.run(SECOND);
        // Both are about to expire. Only the first is from before the older members joined.
        receiveOld(1, MINUTE_MILLIS - 500);
        receiveOld(2, MINUTE_MILLIS - 3_000);
        net.run(20 * SECOND);

        assertThat(net.node(2).context.logs.values())
                .singleElement()
                .satisfies(log -> assertThat(log.contiguousUpTo()).isEqualTo(2));
        assertThat(delivered(2)).as("the newcomer has skipped both").isEmpty();
        assertThat(lost(2)).isEmpty();
        assertThat(lost(0)).containsExactly("1..2");
    }

    /** After a pause, a node adds the pause to the age of what it reads, which may make that look older than the node. */
    @Test
    void aNewcomerThatHasPausedSkipsNothingFromAfterItsJoin() {
        start(2);
        net.add(1);
        net.run(3_900 * MS);
        net.inject(2, new Input.MembershipChanged<>(new MembershipEvent.Paused(2_400 * MS, 1)));
        PublisherId publisher = new PublisherId("gone", 1, Guarantee.FIFO, 5_000);
        var payload =
                new TopicMessage.Payload(publisher.key(), publisher, 0, 2_300, true, Batches.single(1, new byte[3]));

        net.inject(2, new Input.Received<>(net.address(0), payload));

        assertThat(delivered(2)).hasSize(1);
    }

    /** The others never had it, so they do not say that it is gone. */
    @Test
    void whatOnlyItsPublisherHadAndHasEvictedIsReportedAsLost() {
        start(4);
        net.partition(1, 0, 0, 0);
        net.submit(0, new TopicCommand.Publish("t", Guarantee.FIFO, 60 * MINUTE_MILLIS, new byte[3]));
        for (int i = 0; i < 40; i++) {
            net.run(SECOND / 2);
            publish(0, "large", Guarantee.BEST_EFFORT, new byte[1_000_000]);
        }
        net.heal();
        net.run(5 * SECOND);
        net.submit(0, new TopicCommand.Publish("t", Guarantee.FIFO, 60 * MINUTE_MILLIS, new byte[3]));
        net.run(30 * SECOND);

        for (int node = 1; node < 4; node++) {
            assertThat(lost(node)).containsExactly("1..1");
            assertThat(delivered(node)).anyMatch(batch -> batch.topic().equals("t"));
        }
    }

    @Test
    void goneResponsesRightAfterASuspendAreReportedAsLoss() {
        start(3);
        net.suspend(2, 600 * SECOND);
        net.run(601 * SECOND);
        net.inject(2, new Input.MembershipChanged<>(new MembershipEvent.Paused(600 * SECOND, 1)));
        PublisherId publisherId = new PublisherId("n0", 1, Guarantee.RELIABLE, MINUTE_MILLIS);
        for (int i = 0; i < 3; i++)
            net.inject(
                    2,
                    new Input.Received<>(
                            net.address(0), Batches.gone(publisherId, Batches.end(1), 5 * MINUTE_MILLIS, 0)));
        assertThat(lost(2)).containsExactly("1..1");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 11, 13, 20})
    @Tag("slow")
    void aMemberThatWasCutOffForHoursLearnsExactlyWhatItMissed(int hours) {
        start(3);
        net.partition(0, 0, 1);
        for (int i = 0; i < 5; i++) publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(hours * HOUR);
        net.heal();
        net.run(60 * SECOND);
        assertThat(lost(2)).containsExactly("1..5");
        assertThat(lost(1)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void anOutageOfDaysIsReportedAsMissed(boolean suspended) {
        start(4);
        if (suspended) net.suspend(3, 48 * HOUR);
        else net.partition(0, 0, 0, 1);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(48 * HOUR + 60 * SECOND);
        net.heal();
        net.run(60 * SECOND);
        assertThat(lost(3)).containsExactly("unknown");
        for (int node = 0; node < 3; node++) assertThat(lost(node)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void membersThatRestartAfterADayCauseALossOnlyIfTheyRanBehindAPartition(boolean isPartitioned) {
        start(4);
        if (isPartitioned) {
            net.partition(0, 0, 1, 1);
            publish(2, "t", Guarantee.RELIABLE, new byte[3]);
        } else for (int node = 2; node < 4; node++) net.crash(node);
        net.run(30 * HOUR);
        for (int node = 2; node < 4; node++) net.restart(node, net.context(0).epochMillis());
        net.run(HOUR);
        net.heal();
        net.run(60 * SECOND);
        for (int node = 0; node < 2; node++) assertThat(lost(node)).hasSize(isPartitioned ? 1 : 0);
    }

    /** It is cut off for longer than nodes remember a publisher, and the others cannot know that it has published. */
    @ParameterizedTest
    @ValueSource(ints = {22, 30, 50})
    @Tag("slow")
    void whatALonePublisherSentDaysAgoIsReportedAsLostOnceWhenItReturns(int hours) {
        start(3);
        net.partition(0, 1, 1);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(hours * HOUR);
        net.heal();
        net.run(26 * HOUR);
        for (int node = 1; node < 3; node++) assertThat(lost(node)).hasSize(1);
        assertThat(net.node(0).context.logs).isEmpty();
    }

    @Test
    @Tag("slow")
    void aNewcomerHasNotLostWhatALonePublisherSentDaysAgo() {
        start(1);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(50 * HOUR);
        net.add();
        net.run(HOUR);
        assertThat(lost(1)).isEmpty();
    }

    @Test
    void aSuspendAndAFollowingIsolationCountAsOneOutage() {
        start(3);
        net.suspend(2, 15 * HOUR);
        net.run(15 * HOUR + SECOND);
        net.inject(2, new Input.Tick<>());
        net.run(15 * HOUR);
        assertThat(lost(2)).isEmpty();
        net.inject(2, new Input.MembershipChanged<>(new MembershipEvent.Rejoined(net.address(0), 15 * HOUR)));
        assertThat(lost(2)).containsExactly("unknown");
    }

    @Test
    void messagesThatExpireWhileAMemberJoinsAreNotReportedAsLost() {
        start(3);
        PublisherId publisherId = new PublisherId("gone", 1, Guarantee.FIFO, MINUTE_MILLIS);
        var second = new TopicMessage.Payload(
                publisherId.key(), publisherId, 0, MINUTE_MILLIS - 10_000, true, Batches.single(2, new byte[3]));
        net.inject(2, new Input.Received<>(net.address(0), second));
        net.run(15 * SECOND);
        assertThat(delivered(2)).hasSize(1);
        assertThat(lost(2)).isEmpty();
    }

    /** A forward clock step looks like a host suspend until the clock is corrected. */
    @ParameterizedTest
    @ValueSource(ints = {48, -48})
    void aLossIsReportedDespiteAWrongClockOnTheOnlyHolder(int hours) {
        start(3);
        net.partition(0, 1, 1);
        publish(0, "before", Guarantee.RELIABLE, new byte[3]);
        net.run(2 * SECOND);
        net.skewClock(0, hours * HOUR / MS);
        net.run(5 * SECOND);
        publish(0, "meanwhile", Guarantee.RELIABLE, new byte[3]);
        net.run(5 * SECOND);
        net.skewClock(0, 0);
        net.run(5 * SECOND);
        net.heal();
        net.run(120 * SECOND);
        for (int node = 1; node < 3; node++) {
            assertThat(lost(node)).isEqualTo(hours > 0 ? List.of("1..1") : List.of());
            assertThat(delivered(node)).hasSize(hours > 0 ? 1 : 2);
        }
    }

    /** In the first second, the node cannot tell a new message from one that was queued for the whole suspend. */
    @ParameterizedTest
    @ValueSource(ints = {3, 8, 20})
    void aMessageThatComesJustAfterAClockWentForwardIsNotLost(int nodes) {
        start(nodes);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(5 * SECOND);
        net.skewClock(2, 2 * HOUR / MS);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(30 * SECOND);
        assertThat(lost(2)).isEmpty();
        assertThat(delivered(2)).hasSize(2);
    }

    @Test
    void aLossIsReportedDespiteAPermanentForwardClockStep() {
        start(3);
        net.partition(0, 1, 1);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(2 * SECOND);
        net.skewClock(0, 48 * HOUR / MS);
        net.run(5 * SECOND);
        net.heal();
        net.run(180 * SECOND);
        for (int node = 1; node < 3; node++) assertThat(lost(node)).containsExactly("1..1");
    }

    /** Node 1 acks or publishes the message and dies. Node 0 is then the only holder, so only its clock matters. */
    @ParameterizedTest(name = "published by {0}, {1} s before the partition is detected, retained for {2} min")
    @CsvSource({"0, 0, 1", "1, 0, 1", "0, 5, 1", "0, 0, 600"})
    void aLossIsReportedDespiteAForwardClockStepOnTheLastHolder(
            int publisher, int undetectedSeconds, int retentionMinutes) {
        start(4);
        net.network().packetFilter((from, to) -> from / 2 == to / 2);
        if (undetectedSeconds == 0) net.partition(0, 0, 1, 1);
        net.run(SECOND);
        net.submit(
                publisher,
                new TopicCommand.Publish("t", Guarantee.RELIABLE, retentionMinutes * MINUTE_MILLIS, new byte[3]));
        net.run(undetectedSeconds * SECOND);
        net.partition(0, 0, 1, 1);
        net.run(5 * SECOND);
        net.crash(1);
        net.skewClock(0, 48 * HOUR / MS);
        net.run(5 * SECOND);
        net.heal();
        net.run(5 * SECOND); // the first messages after the heal are lost
        net.network().packetFilter((from, to) -> true);
        net.run(3L * retentionMinutes * MINUTE_MILLIS * MS);
        for (int node = 2; node < 4; node++) assertThat(lost(node)).containsExactly("1..1");
    }

    @Test
    void aLossIsReportedDespiteForwardClockStepsDuringCatchUp() {
        start(3);
        net.partition(0, 0, 1);
        net.run(SECOND);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(90 * SECOND);
        net.heal();
        net.run(1);
        for (int node = 0; node < 2; node++) net.skewClock(node, 48 * HOUR / MS);
        net.run(60 * SECOND);
        assertThat(lost(2)).containsExactly("1..1");
    }

    @Test
    void aPublisherSuspendedForDaysCausesNoFalseLossReports() {
        start(3);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(2 * SECOND);
        net.partition(0, 1, 1);
        net.run(5 * SECOND);
        net.suspend(0, 48 * HOUR);
        net.run(48 * HOUR + 5 * SECOND);
        net.heal();
        net.run(HOUR);
        for (int node = 1; node < 3; node++) assertThat(lost(node)).isEmpty();
    }

    /** Members that have been failed for long are marked as left before they are reaped. */
    @Test
    @Tag("slow")
    void aPartitionThatHealsWhileItsOtherSideCountsAsLeftIsReported() {
        start(4);
        net.partition(0, 0, 1, 1);
        net.run(72 * HOUR);
        for (int i = 2; i < 4; i++) {
            Member left = net.context(i).self().withStatus(Status.LEFT, 0);
            Evidence evidence = new Evidence(0, Status.LEFT, 0, "n0", List.of(), List.of(), 0, null, 0, "it failed");
            net.inject(
                    0,
                    new Input.MembershipChanged<>(
                            new MemberChanged(Kind.LEFT, left, left.withStatus(Status.FAILED, 0), evidence)));
        }
        net.heal();
        net.run(SECOND);
        assertThat(lost(0)).containsExactly("unknown");
    }

    /** Its monotonic clock stops, so the second suspend seems to follow immediately. */
    @Test
    @Tag("slow")
    void twoLongSuspendsAreReportedSeparately() {
        start(3);
        for (int i = 0; i < 2; i++) {
            net.suspend(2, 48 * HOUR);
            net.run(48 * HOUR + 10 * SECOND);
        }
        assertThat(lost(2)).containsExactly("unknown", "unknown");
    }

    @Test
    void aHostSuspendedForDaysServesNoExpiredMessages() {
        start(3);
        net.submit(0, new TopicCommand.Publish("t", Guarantee.RELIABLE, 22 * 60 * MINUTE_MILLIS, new byte[3]));
        net.run(60 * SECOND);
        net.suspend(2, 60 * HOUR);
        net.run(60 * HOUR);
        List<TopicMessage> sent = new ArrayList<>();
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, TopicMessage message, int sizeBytes) {
                if (message instanceof TopicMessage.Payload payload && payload.ageMillis() < 60 * 60 * MINUTE_MILLIS)
                    sent.add(message);
            }
        });
        long publisherId = delivered(2).getFirst().publisher().key();
        net.inject(2, new Input.Received<>(net.address(1), new TopicMessage.Want(publisherId, 1, 1, false)));
        net.run(SECOND);
        assertThat(sent).isEmpty();
    }

    /** The publisher's clock was set forward, so its new messages seem to be old. */
    @Test
    void messagesThatAreTooOldWhenTheyArriveAreReportedLost() {
        start(3);
        net.run(3 * HOUR);
        PublisherId publisherId = new PublisherId("n0", 1, Guarantee.FIFO, MINUTE_MILLIS);
        var response = new TopicMessage.Payload(
                publisherId.key(), publisherId, 0, 120 * MINUTE_MILLIS, true, Batches.single(5, new byte[3]));
        for (int i = 0; i < 3; i++) {
            assertThat(lost(2)).isEmpty(); // a single such packet is ignored
            net.inject(2, new Input.Received<>(net.address(0), response));
        }
        assertThat(lost(2)).containsExactly("1..5");
        assertThat(delivered(2)).isEmpty();
    }

    /** The message was queued in the socket buffer. Others may have dropped their logs and would deliver it again. */
    @Test
    void aMessageQueuedDuringAPauseAgesByThatPause() {
        start(3);
        PublisherId publisherId = new PublisherId("n0", 1, Guarantee.RELIABLE, MINUTE_MILLIS);
        var message =
                new TopicMessage.Payload(publisherId.key(), publisherId, 0, 0, false, Batches.single(1, new byte[3]));
        net.inject(2, new Input.MembershipChanged<>(new MembershipEvent.Paused(60 * HOUR, 1)));
        net.inject(2, new Input.Received<>(net.address(0), message));
        assertThat(delivered(2)).isEmpty();
        net.run(2 * SECOND);
        net.inject(2, new Input.Received<>(net.address(0), message));
        assertThat(delivered(2)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void newNeighborsInAPartialViewAreNotMistakenForAHealedPartition(boolean partialView) {
        var net = net(partialView);
        net.add(4);
        net.run(30 * HOUR);
        for (int i = 2; i < 4; i++) {
            Member member = net.context(i).self(); // it has been running since the start
            Evidence evidence =
                    new Evidence(0, Status.ALIVE, 0, member.name(), List.of(), List.of(), 0, null, 0, "it joined");
            net.inject(0, new Input.MembershipChanged<>(new MemberChanged(Kind.JOINED, member, null, evidence)));
        }
        assertThat(net.events().stream().filter(published -> published.event() instanceof TopicEvent.Missed))
                .hasSize(partialView ? 0 : 1);
    }

    private List<String> lost(int node) {
        List<String> lost = new ArrayList<>();
        for (var published : net.events()) {
            if (published.node() != node) continue;
            if (published.event()
                    instanceof Lost(PublisherId publisherId, String topic, long first, long last, long nanos))
                lost.add(first + ".." + last);
            if (published.event() instanceof TopicEvent.Missed) lost.add("unknown");
        }
        return lost;
    }

    @Test
    void trafficStopsOnceAllMessagesHaveExpiredDespitePublisherFaults() {
        start(6);
        for (int i = 0; i < 60; i++) {
            publish(i % 6, "t" + i % 2, i % 3 == 0 ? Guarantee.FIFO : Guarantee.RELIABLE, new byte[9]);
            net.run(10 * SECOND);
            if (i == 10) net.partition(0, 0, 0, 0, 0, 1);
            if (i == 25 || i == 45) net.restart(i % 10);
        }
        net.run(120 * SECOND);
        net.heal();
        for (int node = 1; node < 5; node++) {
            net.run(300 * SECOND);
            net.restart(node);
        }
        net.run(600 * SECOND);
        long before = net.bytes();
        net.run(HOUR);
        assertThat(net.bytes() - before).isZero();
        for (int node = 0; node < 6; node++) {
            assertThat(net.node(node).context.logs.size()).isPositive();
            assertThat(net.node(node).nextDeadlineNanos())
                    .as("empty logs need no timer")
                    .isGreaterThan(net.nowNanos() + HOUR);
        }
    }

    @Test
    void aPartitionedMemberCatchesUpOnManyTopics() {
        start(3);
        net.partition(0, 0, 1);
        int topics = 15_000;
        for (int i = 0; i < topics; i++) {
            assertThat(publish(0, "request-" + i, Guarantee.RELIABLE, new byte[5])
                            .rejection())
                    .isNull();
            if (i % 10 == 0) net.run(MS);
        }
        net.run(5 * SECOND);
        assertThat(delivered(1)).hasSize(topics);
        net.heal();
        net.run(30 * SECOND);
        assertThat(delivered(2)).hasSize(topics);
        net.run(60 * SECOND);
        long before = net.bytes();
        net.run(60 * SECOND);
        assertThat(net.bytes() - before).as("no traffic after convergence").isZero();
    }

    @Test
    @Tag("slow")
    void aHundredThousandShortLivedTopicsLeaveOneSmallLog() {
        start(3);
        for (int first = 0; first < 100_000; first += 100) {
            List<Run> runs = IntStream.range(first, first + 100)
                    .mapToObj(i -> new Run("request-" + i, 1, Messages.of(new byte[5])))
                    .toList();
            net.submit(0, new TopicCommand.Publish(Guarantee.RELIABLE, MINUTE_MILLIS, runs, true));
            net.run(10 * MS);
            net.events().clear();
        }

        net.run(70 * SECOND);

        assertThat(net.node(2).metrics().delivered()).isEqualTo(100_000);
        for (int node = 0; node < 3; node++) {
            assertThat(net.node(node).context.logs).hasSize(1);
            assertThat(net.node(node).context.trackedTopics).isEqualTo(TopicSequences.MAX_IDLE);
            assertThat(net.node(node).store.retainedBytes).isZero();
        }
    }

    /** Returns four nodes that have room for 2,048 logs. */
    private static ProtocolNet<TopicMessage, TopicCommand, TopicProtocol> withFewLogs() {
        var small = new ProtocolNet<TopicMessage, TopicCommand, TopicProtocol>(
                TopicMessage::decode,
                (self, random) -> new TopicProtocol(
                        self.name(),
                        self.generation(),
                        new TopicSettings(2 * MS, 2 << 20, 64 << 20, 86_400_000L * MS, false)),
                5);
        small.add(4);
        small.run(5 * SECOND);
        return small;
    }

    /** Each message has its own retention, and so its own log. */
    private static void openLogs(ProtocolNet<TopicMessage, TopicCommand, TopicProtocol> net, int first, int count) {
        for (int i = first; i < first + count; i++) {
            net.submit(i % 2, new TopicCommand.Publish("t", Guarantee.RELIABLE, 1_000 + i, new byte[3]));
            net.run(MS / 2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    @Tag("nightly")
    void whatANodeMissesInEvictedLogsIsReported(int furtherSecondsApart) {
        var small = withFewLogs();
        small.partition(0, 0, 1, 1);
        openLogs(small, 0, 2_500);
        small.run(furtherSecondsApart * SECOND);
        small.heal();
        small.run(120 * SECOND);

        for (int node : List.of(2, 3))
            assertThat(small.events().stream()
                            .filter(published -> published.node() == node)
                            .filter(published -> published.event() instanceof TopicEvent.Missed)
                            .count())
                    .isBetween(1L, 2L);
    }

    @Test
    @Tag("nightly")
    void evictingLogsThatAllHaveHadTheTimeToCompareIsNoLoss() {
        var small = withFewLogs();
        openLogs(small, 0, 2_000);
        small.run(120 * SECOND);
        openLogs(small, 2_000, 500);
        small.run(120 * SECOND);

        assertThat(small.events()).allMatch(published -> published.event() instanceof Delivered);
    }

    @Test
    @Tag("slow")
    void evictingLogsCausesNoDuplicateDelivery() {
        var small = withFewLogs();
        int topics = 5_000; // each with its own retention, and so its own log
        for (int i = 0; i < topics; i++) {
            small.submit(i % 2, new TopicCommand.Publish("t" + i, Guarantee.RELIABLE, MINUTE_MILLIS + i, new byte[3]));
            small.run(MS);
        }
        small.run(120 * SECOND);
        assertThat(small.node(3).context.logs.size()).isLessThan(topics / 2);
        assertThat(small.events())
                .filteredOn(published -> !(published.event() instanceof TopicEvent.Missed))
                .hasSize(4 * topics)
                .allSatisfy(published -> assertThat(published.event()).isInstanceOf(Delivered.class));
        long before = small.bytes();
        int seconds = TestRuns.size(120, 3_600);
        small.run(seconds * SECOND);
        assertThat((small.bytes() - before) / seconds / 4)
                .as("bytes per second per node")
                .isLessThan(200);
    }

    @Test
    void onlyOneEndOfALinkOutsideTheTreeAnnouncesAMessage() {
        start(20);
        long before = net.messages();
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(SECOND / 2);
        int links = 20 * RingNeighbors.RINGS;
        assertThat(net.messages() - before)
                .as("payloads, acks and announcements")
                .isBetween(2 * 19L, 2 * 19L + links - 19);
    }

    @Test
    @Tag("slow")
    void membersCatchUpOnABurstWithinASecondOfABlackout() {
        start(20);
        assertThat(burst(5_000, 0)).isLessThan(SECOND / 2);
        net.network().packetFilter((from, to) -> to != 7 && to != 11);
        assertThat(burst(5_000, SECOND)).isLessThan(2 * SECOND);
    }

    @Test
    @Tag("slow")
    void aBurstTakesAtMostThreeTimesAsLongIfFivePercentOfAllPacketsAreLost() {
        start(TestRuns.size(8, 20));
        long losslessNanos = burst(5_000, 0);
        net.network().loss(0.05);
        assertThat(burst(5_000, 0)).isLessThan(3 * losslessNanos);
    }

    /**
     * Publishes {@code messages} messages at once and returns the time until all nodes have them. The packet filter is
     * removed after {@code blackoutNanos}.
     */
    private long burst(int messages, long blackoutNanos) {
        long begin = net.nowNanos();
        long before = net.node(0).metrics().published();
        for (int i = 0; i < messages; i++) publish(0, "burst", Guarantee.RELIABLE, new byte[128]);
        net.run(blackoutNanos);
        net.network().packetFilter((from, to) -> true);
        boolean complete = net.runUntil(
                () -> {
                    for (int i = 1; i < net.size(); i++)
                        if (net.node(i).metrics().delivered() < before + messages) return false;
                    return true;
                },
                60 * SECOND);
        assertThat(complete).isTrue();
        return net.nowNanos() - begin;
    }

    @Test
    void aPublisherLearnsWithinMillisecondsThatAllHaveItsMessage() {
        start(50);
        var published = publish(3, "t", Guarantee.RELIABLE, new byte[3]);
        PublisherId publisherId = ((TopicCommand.Published) published.result()).publisher();
        net.submit(3, new TopicCommand.CountDeliveries(publisherId, 1));
        net.run(50 * MS);
        var response = net.submit(3, new TopicCommand.CountDeliveries(publisherId, 1));
        assertThat(response.result()).isEqualTo(new TopicCommand.Delivery(50, List.of(), false));
    }

    @Test
    void everyPublishersFirstMessageTravelsAlongATreeAtOnce() {
        start(50);
        int[] sent = new int[2];
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, TopicMessage message, int sizeBytes) {
                if (message instanceof TopicMessage.Payload) sent[0]++;
                if (message instanceof TopicMessage.Want) sent[1]++;
            }
        });
        for (int i = 0; i < 50; i++) {
            publish(i, "t", Guarantee.RELIABLE, new byte[100]);
            net.run(30 * MS); // five hops at most
            for (int node = 0; node < 50; node++) assertThat(delivered(node)).hasSize(i + 1);
        }
        assertThat(sent).containsExactly(50 * 49, 0);
    }

    @Test
    void aSuspendedMemberDropsAPublisherWhenTheOthersDo() {
        start(3);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(10 * SECOND);
        net.suspend(2, 10 * HOUR);
        net.run(22 * HOUR);
        long before = net.bytes();
        net.run(HOUR);
        assertThat(net.bytes() - before).isZero();
    }

    /** The oldest messages expire while they are fetched. A newcomer that began with those would report a hole after them. */
    @Test
    @Tag("slow")
    void newcomersToASteadyFlowLoseNothing() {
        start(3);
        net.network().delay(20 * MS, 200 * MS);
        net.network().loss(0.1);
        for (int i = 0; i < 900; i++) {
            publish(0, "t", Guarantee.FIFO, new byte[3]);
            if (i >= 700 && i % 21 == 0) net.add(1);
            net.run(100 * MS);
        }
        net.run(20 * SECOND);
        for (int node = 3; node < 12; node++) {
            assertThat(lost(node)).isEmpty();
            assertThat(delivered(node)).hasSizeGreaterThan(500);
        }
    }

    @Test
    void whatWaitedDuringALongPauseIsFetchedAgainEvenIfAShortOneFollows() {
        start(3);
        for (long nanos : List.of(30 * SECOND, 200 * MS))
            net.inject(2, new Input.MembershipChanged<>(new MembershipEvent.Paused(nanos, 1)));
        receiveOld(1, 0);
        assertThat(delivered(2)).isEmpty();
        net.run(2 * SECOND);
        receiveOld(1, 0);
        assertThat(delivered(2)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aMessageCannotHaveExpiredBeforeAnEarlierOne(int earlier) {
        start(3);
        receiveOld(earlier, 40_000);
        receiveOld(4, 40_000);
        receiveOld(3, MINUTE_MILLIS);
        for (int number = 1; number <= 3; number++) receiveOld(number, 40_000);
        assertThat(lost(2)).isEmpty();
        assertThat(delivered(2)).hasSize(4);
    }

    @Test
    void aNewcomerReportsAHoleThatExpiresInParts() {
        start(3);
        receiveOld(1, 50_000);
        receiveOld(6, 20_000);
        net.run(12 * SECOND);
        receiveOld(2, MINUTE_MILLIS);
        receiveOld(5, MINUTE_MILLIS);
        assertThat(lost(2)).containsExactly("2..2", "3..5");
    }

    @Test
    void twoClockStepsDelayMessagesNoLongerThanOne() {
        start(3);
        for (long seconds : List.of(400L, 20L)) net.inject(2, new Input.ClockJumped<>(seconds * SECOND));
        net.run(SECOND);
        receiveOld(1, 0);
        assertThat(delivered(2)).hasSize(1);
    }

    /** It drops the pushes that are so far ahead. They must not fill the link's window, through which it catches up. */
    @Test
    @Tag("slow")
    void aMemberThatIsFarBehindAFastFlowCatchesUp() {
        start(2);
        net.network().delay(20 * MS, 20 * MS);
        publish(0, "t", Guarantee.RELIABLE, new byte[3]);
        net.run(SECOND);
        net.partition(0, 1);
        net.run(SECOND);
        int count = 3 * Limits.DEFAULT.get(Limit.BATCHES_AHEAD);
        for (int i = 1; i < count; i++) {
            if (i == 2 * count / 3) net.heal();
            publish(0, "t", Guarantee.RELIABLE, new byte[3]);
            net.run(MS / 2);
        }
        net.run(count / Limits.DEFAULT.get(Limit.BATCHES_PER_REQUEST) * 40 * MS); // a round trip for each request

        assertThat(delivered(1).stream()
                        .mapToInt(batch -> batch.messages().count())
                        .sum())
                .isEqualTo(count);
    }

    @Test
    void aGapIsReportedAlthoughTheBatchAfterItWasEvictedForMemory() {
        start(3);
        receiveOld(Guarantee.RELIABLE, 1, 0);
        receiveOld(Guarantee.RELIABLE, 3, 0);
        for (int i = 0; i < 40; i++) {
            net.run(SECOND / 2);
            publish(0, "large", Guarantee.BEST_EFFORT, new byte[1_000_000]);
        }
        net.run(60 * SECOND);

        assertThat(lost(2)).containsExactly("2..2");
    }

    @Test
    void aGapFromBeforeTheJoinIsNoLossAlthoughTheBatchAfterItWasEvictedForMemory() {
        start(3);
        receiveOld(Guarantee.RELIABLE, 3, 20_000);
        for (int i = 0; i < 40; i++) {
            net.run(SECOND / 2);
            publish(0, "large", Guarantee.BEST_EFFORT, new byte[1_000_000]);
        }
        net.run(60 * SECOND);

        assertThat(lost(2)).isEmpty();
    }

    /** Its side of a partition lacks the first batch, which the other side retains for an hour. */
    @Test
    void aNewcomerThatStopsWaitingForAnEarlierBatchReportsIt() {
        start(3);
        PublisherId publisher = new PublisherId("away", 1, Guarantee.FIFO, 60 * MINUTE_MILLIS);
        var second =
                new TopicMessage.Payload(publisher.key(), publisher, 0, 20_000, true, Batches.single(2, new byte[3]));
        net.inject(2, new Input.Received<>(net.address(0), second));
        net.run(60 * SECOND);

        assertThat(delivered(2)).hasSize(1);
        assertThat(lost(2)).containsExactly("1..1");
    }

    /**
     * A publisher's first batch reaches nobody before it is cut off, and its second only two members, which give the first up.
     * The third member hears of both from them, and must not take the first for one from before its own time.
     */
    @Test
    void aFirstBatchThatOthersHaveStoppedWaitingForIsALossForAMemberThatReturns() {
        start(3);
        net.partition(0, 1, 0);
        PublisherId publisher = new PublisherId("away", 1, Guarantee.RELIABLE, 60 * MINUTE_MILLIS);
        var second = new TopicMessage.Payload(publisher.key(), publisher, 0, 0, true, Batches.single(2, new byte[3]));
        net.inject(2, new Input.Received<>(net.address(0), second));
        net.run(60 * SECOND);
        assertThat(lost(2)).containsExactly("1..1");
        net.heal();
        net.run(120 * SECOND);

        assertThat(delivered(1)).hasSize(1);
        assertThat(lost(1)).containsExactly("1..1");
    }

    /** The member that leaves may be the only one that has such a batch, and must report that. */
    @Test
    void aBatchThatWasGivenUpIsNeitherConfirmedToALeavingMemberNorHandedOn() {
        start(3);
        PublisherId publisher = new PublisherId("away", 1, Guarantee.RELIABLE, 60 * MINUTE_MILLIS);
        long key = publisher.key();
        for (int number : List.of(1, 2, 4, 5))
            net.inject(
                    2,
                    new Input.Received<>(
                            net.address(0),
                            new TopicMessage.Payload(key, publisher, 0, 0, true, Batches.single(number, new byte[3]))));
        TopicProtocol holder = net.node(2);
        PublisherLog log = holder.context.logs.get(key);
        log.skipTo(log.gapEnd(), List.of());

        assertThat(holder.heldUpTo(new SequenceRange(key, 1, 5))).isEqualTo(2);
        assertThat(holder.heldUpTo(new SequenceRange(key, 3, 5))).isLessThan(3);
        assertThat(holder.heldUpTo(new SequenceRange(key, 4, 5))).isEqualTo(5);
        assertThat(holder.rangesToDrain(adopted -> true))
                .containsExactly(new SequenceRange(key, 1, 2), new SequenceRange(key, 4, 5));
    }

    /**
     * Nobody subscribes, so only the member that has adopted a message has more than its header. When that one leaves
     * too, after the publisher has restarted, most members would not think of asking it.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void aMemberConfirmsAnAdoptedBatchOnlyWithItsContent(boolean isLeaverReachable) {
        start(60);
        for (int node = 0; node < 60; node++)
            net.submit(node, new TopicCommand.Subscribe(TopicFilter.of(new BitSet())));
        for (int i = 0; i < 20; i++) { // until all parents omit the content
            publish(0, "t", Guarantee.RELIABLE, new byte[3]);
            net.run(SECOND / 4);
        }
        long key = net.node(0).rangesToDrain(adopted -> false).getFirst().source();
        SequenceRange range = new SequenceRange(key, 20, 20);
        assertThat(isConfirmed(range, 0, 1)).isTrue();
        net.restart(0);
        net.run(SECOND);
        assertThat(net.node(1).rangesToDrain(adopted -> true).getLast().last()).isEqualTo(20);
        if (!isLeaverReachable) net.crash(1);

        for (int node = 2; node < 5; node++) {
            boolean isConfirmed = isConfirmed(range, 1, node);
            PublisherLog log = net.node(node).context.logs.get(key);
            Runs held = log.retained.get(20L).data.runs();
            assertThat(isConfirmed).isEqualTo(!held.lacks(TopicFilter.ALL)).isEqualTo(isLeaverReachable);
            List<SequenceRange> toDrain = net.node(node).rangesToDrain(adopted -> true);
            assertThat(toDrain.stream().anyMatch(own -> own.last() == 20))
                    .as("it hands the batch on")
                    .isEqualTo(isConfirmed);
        }
    }

    /**
     * A leaver that has adopted a log has only its own of two topics that take turns, so it offers each batch as a range. The
     * polled member must not look beyond each range: that costs the square of their number, and waits for what is not offered.
     */
    @Test
    void aMemberConfirmsManyRangesAtOnceWithoutFetchingWhatIsBetweenThem() {
        start(3);
        BitSet own = new BitSet();
        own.set(TopicFilter.bucket("a"));
        for (int node = 1; node < 3; node++) net.submit(node, new TopicCommand.Subscribe(TopicFilter.of(own)));
        for (int i = 0; i < 40; i++) {
            publish(0, i % 2 == 0 ? "b" : "a", Guarantee.RELIABLE, new byte[3]);
            net.run(SECOND / 4);
        }
        List<SequenceRange> ranges = net.node(1).rangesToDrain(adopted -> true);
        assertThat(ranges).hasSizeGreaterThan(10);

        for (SequenceRange range : ranges) {
            net.node(2).adopt(range, net.address(1));
            assertThat(net.node(2).heldUpTo(range)).isEqualTo(range.last());
        }
    }

    /** Polls a member for ten seconds, as a drain does. */
    private boolean isConfirmed(SequenceRange range, int leaver, int node) {
        for (int polls = 0; polls < 50; polls++) {
            net.inject(node, new Input.Tick<>());
            net.node(node).adopt(range, net.address(leaver));
            if (net.node(node).heldUpTo(range) >= range.last()) return true;
            net.inject(node, new Input.Tick<>());
            net.run(200 * MS);
        }
        return false;
    }

    @Test
    void aNewcomerDoesNotMissTheEarlierBatchesOfABestEffortPublisher() {
        start(3);
        PublisherId publisher = new PublisherId("away", 1, Guarantee.BEST_EFFORT, 30_000);
        var second = new TopicMessage.Payload(publisher.key(), publisher, 0, 0, true, Batches.single(2, new byte[3]));
        net.inject(2, new Input.Received<>(net.address(0), second));
        net.run(60 * SECOND);

        assertThat(delivered(2)).hasSize(1);
        assertThat(net.events())
                .noneMatch(published -> published.event() instanceof Lost
                        || published.event() instanceof TopicEvent.LostOnUnknownTopics);
    }

    @Test
    void aBatchThatExpiresWhileItIsHeldBackFarAheadIsReportedAsLost() {
        start(3);
        int ahead = 2 * Limits.DEFAULT.get(Limit.BATCHES_AHEAD);
        receiveOld(ahead, 0);
        net.run(70 * SECOND);
        for (int i = 0; i < TopicContext.LOSS_CONFIRMATIONS; i++) receiveOld(ahead, 70_000);

        assertThat(lost(2)).containsExactly("1.." + ahead);
    }

    /**
     * A publisher sends a tick on 200 topics, so many that members do not read the headers. A member then misses one. The jump
     * in each topic's numbers covers both ticks, so no topic may account for the loss in place of another.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 200})
    void aLossAfterABatchWithHundredsOfTopicsIsReportedOnEachTopicThatItConcerns(int lostTopics) {
        start(3);
        publishOnTopics(200, topic -> 1);
        net.run(SECOND);
        net.partition(0, 0, 1);
        publishOnTopics(lostTopics, topic -> 2);
        net.run(90 * SECOND);
        net.heal();
        publishOnTopics(200, topic -> topic < lostTopics ? 3 : 2);
        net.run(60 * SECOND);

        assertThat(delivered(2)).hasSize(400);
        assertThat(IntStream.range(0, lostTopics).filter(i -> !isToldOfLoss(2, "sensor-" + i)))
                .as("topics with a silent loss")
                .isEmpty();
        assertThat(lost(2)).isSubsetOf("2..2");
    }

    private void publishOnTopics(int topics, IntUnaryOperator sequence) {
        List<Run> runs = IntStream.range(0, topics)
                .mapToObj(i -> new Run("sensor-" + i, sequence.applyAsInt(i), Messages.of(new byte[5])))
                .toList();
        net.submit(0, new TopicCommand.Publish(Guarantee.RELIABLE, MINUTE_MILLIS, runs, true));
    }

    private boolean isToldOfLoss(int node, String topic) {
        return net.events().stream()
                .filter(published -> published.node() == node)
                .map(ProtocolNet.Published::event)
                .anyMatch(event -> event instanceof Lost lost && lost.topic().equals(topic)
                        || event instanceof TopicEvent.LostOnUnknownTopics unknown && unknown.mayConcern(topic));
    }

    /**
     * A node with thousands of topics numbers an idle one from 1 again. The member that misses that message then sees the
     * numbers 1 and 2, which do not show that the loss was on another topic.
     */
    @Test
    void aLossIsReportedOnATopicWhoseNumbersStartedAgain() {
        start(3);
        for (int i = 0; i < 1_100; i++) publishNumbered("user-" + i, 1);
        net.run(180 * SECOND);
        net.partition(0, 0, 1);
        publishNumbered("user-1099", 1);
        net.run(90 * SECOND);
        net.heal();
        publishNumbered("user-1099", 2);
        net.run(90 * SECOND);

        assertThat(delivered(1)).hasSize(1_102);
        assertThat(delivered(2)).hasSize(1_101);
        assertThat(isToldOfLoss(2, "user-1099")).isTrue();
    }

    /**
     * Likewise if the publisher's many topics have other options, so that this log has only one. The member may also have
     * missed the topic's very first message, and then get another one with the number 1.
     */
    @ParameterizedTest
    @CsvSource({"1, 2", "0, 1"})
    void aLossIsReportedOnTheOnlyTopicOfALogWhoseNumbersStartedAgain(int before, int after) {
        start(3);
        if (before > 0) publishNumbered("alerts", before);
        net.run(180 * SECOND);
        net.partition(0, 0, 1);
        publishNumbered("alerts", 1);
        net.run(180 * SECOND);
        net.heal();
        publishNumbered("alerts", after);
        net.run(90 * SECOND);

        assertThat(delivered(1)).hasSize(before + 2);
        assertThat(delivered(2)).hasSize(before + 1);
        assertThat(isToldOfLoss(2, "alerts")).isTrue();
    }

    private void publishNumbered(String topic, long sequence) {
        List<Run> runs = List.of(new Run(topic, sequence, Messages.of(new byte[5])));
        net.submit(0, new TopicCommand.Publish(Guarantee.RELIABLE, MINUTE_MILLIS, runs, true));
        net.run(MS);
    }

    private void receiveOld(int number, int ageMillis) {
        receiveOld(Guarantee.FIFO, number, ageMillis);
    }

    /** Gives node 2 a requested batch of a publisher that has gone. */
    private void receiveOld(Guarantee guarantee, int number, int ageMillis) {
        PublisherId publisher = new PublisherId("gone", 1, guarantee, MINUTE_MILLIS);
        Batch batch = Batches.single(number, new byte[3]);
        var payload = new TopicMessage.Payload(publisher.key(), publisher, 0, ageMillis, true, batch);
        net.inject(2, new Input.Received<>(net.address(0), payload));
    }
}
