package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.SelfChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.topic.TopicCommand.Published;
import dev.grapevine.topic.TopicMessage.Ack;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.topic.TopicMessage.Announce;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Gone;
import dev.grapevine.topic.TopicMessage.Inquire;
import dev.grapevine.topic.TopicMessage.Payload;
import dev.grapevine.topic.TopicMessage.Prune;
import dev.grapevine.topic.TopicMessage.Report;
import dev.grapevine.topic.TopicMessage.Urgency;
import dev.grapevine.topic.TopicMessage.Want;
import dev.grapevine.topic.TopicMessage.Watermark;
import dev.grapevine.topic.TopicMessage.Watermarks;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests one input at a time on a node "a" with three neighbors B, C and D. The timers derive from a round trip of 2 ms:
 * ack delay 10 ms, retry 50 ms, lazy announcement 100 ms.
 */
class TopicProtocolTest {
    private static final long MS = 1_000_000;
    private static final long MINUTE = 60_000 * MS;
    private static final Address A = Address.loopback(1);
    private static final Address B = Address.loopback(2);
    private static final Address C = Address.loopback(3);
    private static final Address D = Address.loopback(4);
    private static final Address FAR = Address.loopback(50); // in another zone
    private static final byte[] BYTES = {1, 2, 3};
    private static final PublisherId REMOTE = new PublisherId("o", 9, Guarantee.RELIABLE, 60_000);
    private static final PublisherId LOCAL = new PublisherId("a", 1, Guarantee.RELIABLE, 60_000);
    private static final long KEY = REMOTE.key();
    private static final long INITIAL_LIMIT = 256 << 10; // of a neighbor yet to ack
    private static final long WINDOW = 1 << 20; // half of the retention

    /** A protocol context with a fixed time, member count and backlog for every peer. */
    private record FixedContext(long nowNanos, int liveMembers, long backlogBytes) implements ProtocolContext {
        FixedContext(long nowNanos, int liveMembers) {
            this(nowNanos, liveMembers, 0);
        }

        @Override
        public long backlogBytes(Address peer) {
            return backlogBytes;
        }

        @Override
        public long epochMillis() {
            return nowNanos / MS;
        }

        @Override
        public Member self() {
            return TopicProtocolTest.member(A, Status.ALIVE);
        }

        @Override
        public @Nullable Member member(String name) {
            return PEERS.stream()
                    .filter(peer -> peer.name().equals(name))
                    .findFirst()
                    .orElse(null);
        }

        @Override
        public List<Address> samplePeers(int count) {
            return List.of();
        }

        @Override
        public MemberSnapshot snapshot() {
            return MemberSnapshot.EMPTY;
        }

        @Override
        public MemberSnapshot freshSnapshot() {
            return MemberSnapshot.of(PEERS, "a");
        }

        @Override
        public boolean isInOtherZone(Address peer) {
            return peer.equals(FAR);
        }

        @Override
        public int maxDatagramBytes() {
            return 1_200;
        }
    }

    private static final List<Member> PEERS = List.of(
            member(B, Status.ALIVE),
            member(C, Status.ALIVE),
            member(D, Status.ALIVE),
            member(Address.loopback(99), Status.FAILED));

    private TopicProtocol node =
            new TopicProtocol("a", 1, new TopicSettings(2 * MS, 2 << 20, 64 << 20, 86_400_000L * MS, true));

    private long backlogBytes;

    @BeforeEach
    void threeNeighbors() {
        for (Address peer : List.of(B, C, D)) setNeighborStatus(peer, Status.ALIVE, 0);
    }

    private static Member member(Address address, Status status) {
        return new Member(address.toString(), 1, 0, status, address, Tags.NONE, 1, 1);
    }

    private List<Effect<TopicMessage>> setNeighborStatus(Address peer, Status status, long nowNanos) {
        Evidence evidence = new Evidence(nowNanos, status, 0, "", List.of(), List.of(), 0, null, 0, "");
        return handle(
                new Input.MembershipChanged<>(new MemberChanged(Kind.JOINED, member(peer, status), null, evidence)),
                nowNanos);
    }

    /** Handles an input, followed by a tick as in a real node. */
    private List<Effect<TopicMessage>> handle(Input<TopicMessage, TopicCommand> input, long nowNanos) {
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        node.handle(input, new FixedContext(nowNanos, 4, backlogBytes), effects);
        node.handle(new Input.Tick<>(), new FixedContext(nowNanos, 4, backlogBytes), effects);
        return effects;
    }

    private @Nullable Address parent() {
        return node.context.logs.get(KEY).parent;
    }

    private List<Effect<TopicMessage>> tick(long nowNanos) {
        return handle(new Input.Tick<>(), nowNanos);
    }

    private List<Effect<TopicMessage>> receive(Address from, TopicMessage message, long nowNanos) {
        return handle(new Input.Received<>(from, message), nowNanos);
    }

    private static Effect<TopicMessage> send(Address to, TopicMessage message) {
        return new Effect.Send<>(to, message);
    }

    private static Effect<TopicMessage> delivered(PublisherId publisher, long sequence, Address from, long nowNanos) {
        return new Effect.Publish<>(new TopicEvent.Delivered(
                publisher, "t", sequence, new Messages(1, BYTES), from, from.equals(A) ? 0 : 1, nowNanos));
    }

    private static Effect<TopicMessage> lost(PublisherId publisher, long first, long last, long publishedNanos) {
        return new Effect.Publish<>(new TopicEvent.Lost(publisher, "t", first, last, publishedNanos));
    }

    private static List<Long> sequences(List<? extends Effect<TopicMessage>> effects) {
        List<Long> delivered = new ArrayList<>();
        for (Effect<TopicMessage> effect : effects)
            if (effect instanceof Effect.Publish<TopicMessage>(TopicEvent.Delivered message))
                delivered.add(message.firstSequence());
        return delivered;
    }

    private static long completions(List<? extends Effect<TopicMessage>> effects) {
        return effects.stream()
                .filter(effect -> effect instanceof Effect.Complete)
                .count();
    }

    private static Payload pushed(PublisherId publisher, long sequence) {
        return new Payload(publisher.key(), publisher, 0, 0, false, Batches.single(sequence, BYTES));
    }

    private static Payload requested(PublisherId publisher, long sequence, int hops, int ageMillis) {
        return new Payload(publisher.key(), publisher, hops, ageMillis, true, Batches.single(sequence, BYTES));
    }

    private static TopicMessage payload(long sequence, int hops) {
        return new Payload(REMOTE.key(), REMOTE, hops, 0, false, Batches.single(sequence, BYTES));
    }

    private static TopicMessage announce(Urgency urgency, long sequence, int hops) {
        return new Announce(urgency, List.of(new Available(KEY, sequence, hops)));
    }

    private static TopicMessage ack(long publisher, long low) {
        return ack(publisher, low, Batches.end(low).offset() + WINDOW);
    }

    private static TopicMessage ack(long publisher, long low, long limit) {
        return new Ack(List.of(new Acked(publisher, low, List.of(), limit, List.of())));
    }

    private List<Effect<TopicMessage>> publish(Guarantee guarantee, byte[] bytes, long nowNanos) {
        return handle(
                new Input.CommandReceived<>(7, new TopicCommand.Publish("t", guarantee, 60_000, bytes)), nowNanos);
    }

    @Test
    void theFirstMessageIsAnnouncedAndNotPushedWithoutAPrecomputedTree() {
        TopicMessage offer = new Announce(Urgency.LAZY, List.of(new Available(LOCAL.key(), 1, 0)));
        assertThat(publish(Guarantee.RELIABLE, BYTES, 5))
                .containsExactly(
                        new Effect.Complete<>(7, new Published(LOCAL, Batches.end(1), 0, List.of())),
                        delivered(LOCAL, 1, A, 5),
                        send(B, offer),
                        send(C, offer),
                        send(D, offer));
        assertThat(receive(B, new Want(LOCAL.key(), 1, 1, true), 6))
                .containsExactly(send(B, requested(LOCAL, 1, 0, 0)));
        assertThat(node.context.neighbors)
                .filteredOn(node.context.logs.get(LOCAL.key())::pushesTo)
                .containsExactly(B);
    }

    /** The node's subtree is cut off from the publisher, and children do not announce to their parent. */
    @Test
    void aBatchThatAChildHasAckedIsRequestedFromIt() {
        receive(B, payload(1, 0), 0);
        receive(C, new Want(KEY, 1, 1, true), 0);
        for (long now = 0; now <= 1_000 * MS; now += 5 * MS) tick(now);
        receive(C, ack(KEY, 2), 1_000 * MS);
        assertThat(tick(1_050 * MS)).contains(send(C, new Want(KEY, 2, 2, false)));
    }

    @Test
    void anAnnouncedMessageIsRequestedAtOnceByANodeWithoutAParent() {
        assertThat(receive(B, announce(Urgency.LAZY, 1, 0), 1)).containsExactly(send(B, new Want(KEY, 1, 64, true)));
        assertThat(receive(C, announce(Urgency.LAZY, 1, 0), 2)).isEmpty();
        assertThat(receive(B, requested(REMOTE, 1, 0, 0), 3))
                .containsExactly(
                        delivered(REMOTE, 1, B, 3),
                        send(D, announce(Urgency.LAZY, 1, 1))); // not announced to C, which has it
        assertThat(parent()).isEqualTo(B);
        assertThat(receive(D, announce(Urgency.LAZY, 1, 3), 4)).isEmpty();
    }

    @Test
    void aPushIsForwardedAndAckedInBatchesAndADuplicatePrunesItsLink() {
        receive(B, payload(1, 0), 1);
        receive(C, new Want(KEY, 1, 1, true), 2);
        receive(D, new Prune(KEY), 2);
        assertThat(receive(B, payload(2, 0), 2 * MS))
                .containsExactly(delivered(REMOTE, 2, B, 2 * MS), send(C, payload(2, 1)));
        assertThat(receive(D, payload(2, 4), 2 * MS)).containsExactly(send(D, new Prune(KEY)));
        // Only the parent's ack includes the limits of the other neighbors.
        assertThat(tick(11 * MS)).containsExactlyInAnyOrder(send(B, ack(KEY, 2, INITIAL_LIMIT)), send(D, ack(KEY, 2)));
    }

    @Test
    void pushesAreNeverDelayedAndCarryThePublisherIdUntilTheFirstAck() {
        receive(B, payload(1, 0), 0);
        receive(C, new Want(KEY, 1, 1, true), 0);
        receive(D, new Prune(KEY), 0);
        receive(C, ack(KEY, 1), 0);
        Payload second = new Payload(KEY, null, 1, 0, false, Batches.single(2, BYTES));
        assertThat(receive(B, payload(2, 0), 5 * MS)).contains(send(C, second));
        assertThat(receive(B, payload(3, 0), 5 * MS + 1))
                .contains(send(C, new Payload(KEY, null, 1, 0, false, Batches.single(3, BYTES))));
        // A node that has evicted the log ends the transit and sends a request, and the response carries the publisher
        // id.
        assertThat(receive(B, new Payload(7, null, 1, 0, false, Batches.single(2, BYTES)), 6 * MS))
                .containsExactly(
                        send(B, new TopicMessage.Ack(List.of(new TopicMessage.Acked(7, 0, List.of(2L), 0, List.of())))),
                        send(B, new Want(7, 2, 2, false)));
    }

    @Test
    void anUnackedMessageIsAnnouncedAgainAndRequestedOnlyIfLost() {
        receive(B, payload(1, 0), 1);
        receive(C, new Want(KEY, 1, 1, true), 2);
        receive(D, new Prune(KEY), 2);
        receive(B, payload(2, 0), 3);
        tick(11 * MS);
        assertThat(tick(3 + 50 * MS)).contains(send(C, announce(Urgency.ACK_NEEDED, 2, 1)));
        assertThat(receive(C, new Want(KEY, 2, 2, false), 60 * MS))
                .containsExactly(send(C, requested(REMOTE, 2, 1, 59)));
        receive(C, ack(KEY, 2), 61 * MS);
        assertThat(tick(400 * MS)).noneMatch(effect -> effect.toString().contains("ACK_NEEDED"));
    }

    @Test
    void aSecondAnnouncementOfAPushedMessageIsAckedImmediately() {
        receive(B, payload(1, 0), 1);
        assertThat(receive(B, announce(Urgency.ACK_NEEDED, 1, 0), 2))
                .containsExactly(send(B, ack(KEY, 1, INITIAL_LIMIT)));
        assertThat(receive(B, announce(Urgency.ACK_NEEDED, 2, 0), 3))
                .containsExactly(send(B, new Want(KEY, 2, 2, false)));
    }

    @Test
    void aGapIsRequestedFromTheParentAfterAReorderingDelay() {
        receive(B, payload(1, 0), 0);
        receive(B, payload(4, 0), 1);
        assertThat(tick(1 + 5 * MS)).contains(send(B, new Want(KEY, 2, 3, false)));
        assertThat(receive(B, requested(REMOTE, 2, 0, 0), 7 * MS)).contains(delivered(REMOTE, 2, B, 7 * MS));
    }

    @Test
    void fifoMessagesWaitForTheirPredecessors() {
        PublisherId fifo = new PublisherId("o", 9, Guarantee.FIFO, 60_000);
        receive(B, pushed(fifo, 1), 0);
        assertThat(receive(B, pushed(fifo, 3), 1)).noneMatch(effect -> effect instanceof Effect.Publish);
        assertThat(receive(B, requested(fifo, 2, 0, 0), 2))
                .startsWith(delivered(fifo, 2, B, 2), delivered(fifo, 3, B, 2));
        assertThat(receive(C, pushed(fifo, 2), 3)).noneMatch(effect -> effect instanceof Effect.Publish);
    }

    @Test
    void aNewMemberRequestsEarlierMessagesBeforeItDeliversInOrder() {
        PublisherId fifo = new PublisherId("o", 9, Guarantee.FIFO, 60_000);
        assertThat(receive(B, pushed(fifo, 50), 0))
                .contains(send(B, new Want(fifo.key(), 1, 49, false)))
                .noneMatch(effect -> effect instanceof Effect.Publish);
        receive(B, requested(fifo, 49, 0, 0), 1);
        receive(B, Batches.gone(fifo, Batches.end(47), 60_001, 0), 2); // published before this node joined: no loss
        assertThat(receive(B, requested(fifo, 48, 0, 0), 3))
                .noneMatch(effect -> effect.toString().contains("Lost"))
                .satisfies(effects -> assertThat(sequences(effects)).containsExactly(48L, 49L, 50L));
    }

    @Test
    void anExpiredMessageIsReportedAsLostUnlessItIsOlderThanThisNode() {
        receive(B, payload(1, 0), 0);
        receive(B, payload(10, 0), 2 * MINUTE);
        assertThat(receive(B, Batches.gone(REMOTE, Batches.end(9), 61_000, 0), 2 * MINUTE + 1))
                .contains(lost(REMOTE, 2, 9, 59_000 * MS + 1));
        PublisherId earlier = new PublisherId("u", 9, Guarantee.RELIABLE, 60_000);
        receive(B, pushed(earlier, 5), 3 * MINUTE);
        assertThat(receive(B, Batches.gone(earlier, Batches.end(4), 200_000, 0), 3 * MINUTE + 1))
                .noneMatch(effect -> effect.toString().contains("Lost"));
        PublisherId uncertainAge =
                new PublisherId("v", 9, Guarantee.RELIABLE, 60_000); // B's clock was stepped, or B was suspended
        receive(B, pushed(uncertainAge, 5), 3 * MINUTE + 2);
        assertThat(receive(B, Batches.gone(uncertainAge, Batches.end(4), 70_000, 500_000), 3 * MINUTE + 3))
                .contains(lost(uncertainAge, 1, 4, 110_000 * MS + 3));
    }

    /** The member's clock was stepped forward by an hour, so it treated all messages as expired. */
    @Test
    void aMessageIsDeliveredAlthoughAMemberWithAWrongClockReportsItGone() {
        receive(B, payload(1, 0), 0);
        receive(B, payload(3, 0), 10_000 * MS);
        assertThat(receive(C, Batches.gone(REMOTE, Batches.end(2), 5_000, 3_600_000), 10_001 * MS))
                .noneMatch(effect -> effect instanceof Effect.Publish);
        assertThat(receive(D, payload(2, 0), 10_002 * MS)).contains(delivered(REMOTE, 2, D, 10_002 * MS));
    }

    /** The member was suspended for longer than nodes keep a log, or its clock is wrong. */
    @Test
    void aLossReportedByASuspendedMemberIsPublishedOnce() {
        Gone gone = Batches.gone(REMOTE, Batches.end(1), 61_000, 3 * 86_400_000);
        for (int i = 0; i < 2; i++) receive(B, gone, 10 * MINUTE);
        assertThat(receive(B, gone, 10 * MINUTE)).contains(lost(REMOTE, 1, 1, 539_000 * MS));
        tick(10 * MINUTE + 2_000 * MS);
        for (int i = 0; i < 3; i++)
            assertThat(receive(B, gone, 11 * MINUTE)).noneMatch(effect -> effect instanceof Effect.Publish);
    }

    @Test
    void anUnprovenLossIsAcceptedOnlyIfSeveralPeersAgree() {
        receive(B, payload(1, 0), 0);
        assertThat(receive(B, Batches.gone(REMOTE, Batches.end(TopicMessage.MAX_NUMBER), 61_000, 0), 2 * MINUTE))
                .noneMatch(effect -> effect instanceof Effect.Publish);
        receive(C, Batches.gone(REMOTE, Batches.end(9), 61_000, 0), 2 * MINUTE);
        assertThat(receive(D, Batches.gone(REMOTE, Batches.end(9), 61_000, 0), 2 * MINUTE))
                .contains(lost(REMOTE, 2, 9, 59_000 * MS));
        assertThat(receive(B, payload(10, 0), 2 * MINUTE)).contains(delivered(REMOTE, 10, B, 2 * MINUTE));
    }

    /** The clock went back between the two starts, and the members that knew the earlier process have been replaced. */
    @Test
    void aMessageOfAnEarlierProcessWithAHigherGenerationIsDeliveredAndCompletesTheSync() {
        PublisherId earlier = LOCAL.withGeneration(5_000, false);

        assertThat(receive(B, pushed(earlier, 1), 0)).contains(delivered(earlier, 1, B, 0));
        assertThat(node.contains(new SequenceRange(earlier.key(), 1, 1))).isTrue();
    }

    @Test
    void aNewLogSkipsAGenerationThatAnEarlierProcessHasUsed() {
        receive(B, pushed(LOCAL.withGeneration(2, false), 1), 0);
        Member before = member(A, Status.ALIVE);
        Member after = new Member(before.name(), 2, 0, Status.ALIVE, A, Tags.NONE, 1, 1);
        handle(new Input.MembershipChanged<>(new SelfChanged(after, before)), 0);

        assertThat(publish(Guarantee.RELIABLE, BYTES, 5)).contains(delivered(LOCAL.withGeneration(3, false), 1, A, 5));
    }

    /** A jump of the wall clock may have been a suspend, or a step. */
    @Test
    void aCopySaysHowMuchOfItsAgeMayHaveBeenASuspend() {
        receive(B, payload(1, 0), 0);
        handle(new Input.ClockJumped<>(20_000 * MS), 5 * MS);

        assertThat(receive(C, new Want(KEY, 1, 1, true), 5 * MS))
                .contains(send(C, new Payload(KEY, REMOTE, 1, 20_005, 20_000, true, Batches.single(1, BYTES))));
    }

    @Test
    void forgedGoneMessagesDoNotSuppressLaterMessages() {
        receive(B, payload(1, 0), 0);
        for (Address peer : List.of(B, C, D))
            receive(peer, Batches.gone(REMOTE, Batches.end(TopicMessage.MAX_NUMBER), 61_000, 0), MINUTE);
        assertThat(receive(B, payload(2, 0), MINUTE + 1)).contains(delivered(REMOTE, 2, B, MINUTE + 1));
        assertThat(receive(C, payload(2, 0), MINUTE + 2)).noneMatch(effect -> effect instanceof Effect.Publish);
        assertThat(receive(B, payload(3, 0), MINUTE + 3)).contains(delivered(REMOTE, 3, B, MINUTE + 3));
    }

    @Test
    void aStoredMessageExpiresAndIsNeverDeliveredAgain() {
        receive(B, payload(1, 0), 0);
        receive(C, new Prune(KEY), 1);
        receive(D, new Prune(KEY), 1);
        assertThat(receive(C, new Want(KEY, 1, 1, false), MINUTE - 1_000 * MS))
                .contains(send(C, requested(REMOTE, 1, 1, 59_000)));
        tick(MINUTE);
        assertThat(receive(C, new Want(KEY, 1, 1, false), MINUTE))
                .containsExactly(send(C, Batches.gone(REMOTE, Batches.end(1), 60_000, 0)));
        // Another member retained it too long, because its host was suspended.
        for (int i = 2; i < 1_000; i++)
            assertThat(sequences(receive(C, requested(REMOTE, 1, 1, 0), i * MINUTE)))
                    .isEmpty();
    }

    @Test
    void aNodeThatIsBehindRequestsTheMissingMessages() {
        receive(B, payload(1, 0), 0);
        assertThat(receive(C, new Watermarks(List.of(new Watermark(KEY, 4))), 3_000 * MS))
                .contains(send(C, new Want(KEY, 2, 4, false)));
        assertThat(receive(D, new Watermarks(List.of(new Watermark(KEY, 4))), 3_001 * MS))
                .isEmpty(); // C was asked just now
    }

    @Test
    void aChildThatNeverAcksGetsOneWindowAndBlocksNoDelivery() {
        receive(B, payload(1, 0), 0);
        receive(C, new Want(KEY, 1, 1, true), 0);
        receive(D, new Prune(KEY), 0);
        receive(C, ack(KEY, 1), 0);
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        for (int i = 2; i <= 600; i++) effects.addAll(receive(B, payload(i, 0), i));
        assertThat(payloads(effects, false)).hasSize(node.context.maxUnreliable);
        assertThat(payloads(effects, true))
                .hasSize(Limit.BATCHES_IN_FLIGHT.defaultValue() - node.context.maxUnreliable);
        assertThat(sequences(effects)).hasSize(599);
        assertThat(payloads(receive(C, ack(KEY, 3), 600), true)).containsExactly(514L, 515L);
    }

    /** Returns the numbers of the batches sent reliably, or of the others. */
    private static List<Long> payloads(List<Effect<TopicMessage>> effects, boolean reliably) {
        List<Long> numbers = new ArrayList<>();
        for (Effect<TopicMessage> effect : effects)
            if (effect instanceof Effect.Send<TopicMessage>(Address to, Payload payload, boolean isReliable)
                    && isReliable == reliably) numbers.add(payload.batch().number());
        return numbers;
    }

    @Test
    void smallBatchesFollowLargeOnesOverTcpOnceThatIsKnownToWork() {
        publish(Guarantee.FIFO, BYTES, 0);
        long key = new PublisherId("a", 1, Guarantee.FIFO, 60_000).key();
        receive(B, new Want(key, 1, 1, true), 0);
        assertThat(payloads(publish(Guarantee.FIFO, new byte[2_000], 1), true)).containsExactly(2L);
        assertThat(payloads(publish(Guarantee.FIFO, BYTES, 1), false)).containsExactly(3L);
        receive(B, ack(key, 2), 2);
        publish(Guarantee.FIFO, new byte[2_000], 3);
        assertThat(payloads(publish(Guarantee.FIFO, BYTES, 3), true)).containsExactly(5L);
        receive(B, ack(key, 5), 4);
        assertThat(payloads(publish(Guarantee.FIFO, BYTES, 5), false)).containsExactly(6L);
    }

    @Test
    void aFlowIsAckedByAmountWithoutWaitingForTheTimer() {
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        for (int i = 1; i <= 32; i++) effects.addAll(receive(B, payload(i, 0), 0));
        assertThat(effects).contains(send(B, ack(KEY, 32, INITIAL_LIMIT)));
        Batch large = Batches.after(Batches.end(32), Messages.of(new byte[SendWindow.MAX_BYTES / 4]));
        assertThat(receive(B, new Payload(KEY, null, 0, 0, false, large), 0))
                .contains(new Effect.Send<>(B, ack(KEY, 33, INITIAL_LIMIT), true));
    }

    @Test
    void thePublisherWaitsForTheWindowOfItsLink() {
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) effects.addAll(publish(Guarantee.RELIABLE, BYTES, 0));
        assertThat(completions(effects)).isEqualTo(1); // only the first is sent until the tree is built
        assertThat(completions(receive(B, new Want(LOCAL.key(), 1, 1, true), 1)))
                .isEqualTo(Limit.BATCHES_IN_FLIGHT.defaultValue() - 1);
        assertThat(completions(receive(B, ack(LOCAL.key(), 3), 2))).isEqualTo(3);
    }

    @Test
    void aClosedWindowIsProbedUntilItOpens() {
        closeWindowOfB();
        assertThat(tick(51 * MS)).contains(send(B, new TopicMessage.WindowProbe(LOCAL.key())));
        assertThat(tick(101 * MS)).contains(send(B, new TopicMessage.WindowProbe(LOCAL.key())));
        assertThat(completions(receive(B, ack(LOCAL.key(), 2, WINDOW), 102 * MS)))
                .isEqualTo(1);
        assertThat(tick(200 * MS)).noneMatch(effect -> effect.toString().contains("WindowProbe"));
    }

    @Test
    void aChildThatKeepsItsWindowClosedIsCutOffAfterTwiceTheTimeOfASubscriber() {
        closeWindowOfB();
        assertThat(completions(tick(2 * TopicProtocol.CUT_OFF_NANOS - 100 * MS)))
                .isZero();
        assertThat(tick(2 * TopicProtocol.CUT_OFF_NANOS))
                .contains(new Effect.Publish<>(new TopicEvent.CutOff(LOCAL, B)))
                .satisfies(effects -> assertThat(completions(effects)).isEqualTo(1));
    }

    /** Uses up the initial window of the child B, which acks everything but has no room. One batch then waits. */
    private void closeWindowOfB() {
        publish(Guarantee.RELIABLE, BYTES, 0);
        receive(B, new Want(LOCAL.key(), 1, 1, true), 0);
        publish(Guarantee.RELIABLE, new byte[256 << 10], 0);
        receive(B, ack(LOCAL.key(), 2, 0), 0);
        for (Address peer : List.of(C, D)) receive(peer, ack(LOCAL.key(), 2), 0);
        assertThat(completions(publish(Guarantee.RELIABLE, BYTES, 0))).isZero();
    }

    @Test
    void aLossNamesMessagesRatherThanBatches() {
        Messages two = new Messages(2, new byte[] {0, 0});
        List<Batch> batches = new ArrayList<>(List.of(Batches.after(Batches.end(0), two)));
        while (batches.size() < 6) batches.add(Batches.after(batches.getLast().end(), two));
        for (int i : new int[] {0, 3}) receive(B, new Payload(KEY, REMOTE, 0, 0, false, batches.get(i)), 0);
        Gone gone = Batches.gone(REMOTE, batches.getLast().end(), 1_000, 0);
        assertThat(receive(B, gone, 4_000 * MS))
                .as("the other neighbors are asked at once")
                .contains(send(C, new Want(KEY, 2, 2, false)), send(D, new Want(KEY, 2, 2, false)));
        receive(C, gone, 4_000 * MS);
        assertThat(receive(D, gone, 4_000 * MS))
                .contains(lost(REMOTE, 3, 6, 3_000 * MS), lost(REMOTE, 9, 12, 3_000 * MS));
    }

    @Test
    void batchesThatMayStillBeOnTheirWayAreNotReportedAsLost() {
        receive(B, payload(1, 0), 0);
        for (Address peer : List.of(B, C, D))
            assertThat(receive(peer, Batches.gone(REMOTE, Batches.end(9), 100, 0), 1_000 * MS))
                    .noneMatch(Effect.Publish.class::isInstance);
        assertThat(sequences(receive(B, payload(2, 0), 1_001 * MS))).containsExactly(2L);
    }

    @Test
    void aBatchIsNotRequestedElsewhereWhileTheParentWorksOffItsQueue() {
        receive(B, payload(1, 0), 0);
        receive(C, announce(Urgency.LAZY, 10, 0), 0);
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        for (long millis = 1; millis < 1_300; millis++) {
            boolean isPushed = millis % 100 == 0 && millis >= 200 && millis <= 900;
            effects.addAll(isPushed ? receive(B, payload(millis / 100, 0), millis * MS) : tick(millis * MS));
        }
        assertThat(effects).noneMatch(effect -> effect.toString().contains("Want"));
        assertThat(tick(1_300 * MS)).contains(send(C, new Want(KEY, 10, 10, false)));
    }

    /** The only child, C, is dead. D was behind it, is no neighbor, and has fetched a batch from this node. */
    @Test
    void aRelayWhoseChildIsSilentPushesToAFetcherAndReportsItsLimit() {
        node = new TopicProtocol("a", 1, new TopicSettings(2 * MS, 2 << 20, 64 << 20, 86_400_000L * MS, false));
        for (Address peer : List.of(B, C)) setNeighborStatus(peer, Status.ALIVE, 0);
        Messages large = Messages.of(new byte[(int) INITIAL_LIMIT]);
        Batch first = Batches.after(Batches.end(0), large);
        Batch second = Batches.after(first.end(), large);
        PublisherId other = new PublisherId("p", 9, Guarantee.RELIABLE, 60_000);
        receive(B, pushed(other, 1), 0);
        receive(B, new Payload(KEY, REMOTE, 0, 0, false, first), 0);
        receive(C, new Want(KEY, 1, 1, true), 0);
        for (long now = 0; now <= 11_000 * MS; now += 5 * MS) tick(now);
        receive(D, new Want(KEY, 1, 1, false), 11_000 * MS);
        receive(D, ack(KEY, 1, first.end().offset()), 11_000 * MS);

        receive(B, new Payload(KEY, REMOTE, 0, 0, false, second), 11_000 * MS);

        assertThat(receive(B, new TopicMessage.WindowProbe(KEY), 11_000 * MS))
                .contains(send(B, ack(KEY, 2, first.end().offset() + INITIAL_LIMIT)));
        assertThat(node.context.logs.values()).allMatch(log -> log.pushesTo(D));
    }

    /** The backlog consists of copies that C has acked already. Behind them, a batch needs 8 s at 2 Mbit/s. */
    @Test
    void batchesAndRetransmissionsWaitForTheBacklogOfTheTransport() {
        Position end = Batches.end(0);
        for (int i = 0; i < 9; i++) {
            Batch batch = Batches.after(end, Messages.of(new byte[50_000]));
            receive(B, new Payload(KEY, REMOTE, 0, 0, false, batch), 0);
            end = batch.end();
        }
        backlogBytes = SendWindow.MAX_BYTES - 120_000;
        assertThat(payloads(receive(C, new Want(KEY, 1, 9, true), 0))).isEqualTo(1);
        assertThat(payloads(receive(C, ack(KEY, 9), 1)))
                .as("the other eight have come from elsewhere")
                .isZero();
        Batch last = Batches.after(end, Messages.of(new byte[50_000]));
        assertThat(payloads(receive(B, new Payload(KEY, REMOTE, 0, 0, false, last), 2 * MS)))
                .isEqualTo(1);

        Want again = new Want(KEY, 10, 10, false);
        assertThat(payloads(receive(C, again, 8_000 * MS))).isZero();
        backlogBytes = SendWindow.MAX_BYTES;
        assertThat(payloads(receive(C, again, 20_000 * MS))).isZero();
        backlogBytes = 0;
        assertThat(payloads(receive(C, again, 20_001 * MS))).isEqualTo(1);
    }

    /** With the age of the batch that it got first, the next newcomer would report a loss. */
    @Test
    void aNewcomerTellsTheTrueAgeOfWhatItHasSkipped() {
        receive(B, payload(500, 0), 0);
        receive(B, requested(REMOTE, 7, 0, 58_000), 0);

        assertThat(receive(C, new Want(KEY, 1, 7, false), 0))
                .contains(send(C, Batches.gone(REMOTE, Batches.end(7), 58_000, 0)));
    }

    @Test
    void aNewcomerSkipsABatchThatIsAboutToExpireAlsoIfItIsPushed() {
        receive(B, payload(500, 0), 0);
        assertThat(sequences(receive(B, new Payload(KEY, REMOTE, 0, 58_000, false, Batches.single(7, BYTES)), 0)))
                .isEmpty();
    }

    @Test
    void aCatchUpContinuesAtOnceBehindWhatHasExpired() {
        receive(B, payload(900, 0), 0);
        assertThat(receive(C, new Watermarks(List.of(new Watermark(KEY, 890))), 1_000 * MS))
                .contains(send(C, new Want(KEY, 1, 64, false)));

        assertThat(receive(C, Batches.gone(REMOTE, Batches.end(300), 60_000, 0), 1_001 * MS))
                .contains(send(C, new Want(KEY, 301, 364, false)));
    }

    @Test
    void aLostResponseOfACatchUpIsRequestedAgainWithoutAComparison() {
        receive(C, new Watermarks(List.of(new Watermark(KEY, 3))), 0);
        receive(C, requested(REMOTE, 1, 0, 1_000), 0);
        receive(C, requested(REMOTE, 3, 0, 1_000), 0);

        assertThat(sends(tick(400 * MS), Want.class, C)).isTrue();
    }

    /** Each batch fills the link's window. */
    @Test
    void theRequestForTheFirstGapIsServedFirst() {
        Position end = Batches.end(0);
        for (int i = 0; i < 4; i++) {
            Batch batch = Batches.after(end, Messages.of(new byte[SendWindow.MIN_BYTES]));
            receive(B, new Payload(KEY, REMOTE, 0, 0, false, batch), 0);
            end = batch.end();
        }
        for (long number : new long[] {1, 3, 4, 2}) receive(C, new Want(KEY, number, number, false), 0);

        receive(C, ack(KEY, 1), 1_000 * MS);

        assertThat(node.context.peers.get(C).inFlight()).containsOnlyKeys(new TopicContext.BatchId(KEY, 2));
    }

    /** C is stalled at the first batch, and grants more than this node retains for it. D has everything. */
    @Test
    void aNeighborGetsNoLargerWindowThanThisNodeHas() {
        for (long number = 1; number <= 3; number++) receive(B, payload(number, 0), 0);
        receive(C, ack(KEY, 1, 10 * WINDOW), 0);
        receive(D, ack(KEY, 3), 0);

        assertThat(receive(B, new TopicMessage.WindowProbe(KEY), 0))
                .contains(send(B, ack(KEY, 3, Batches.end(1).offset() + WINDOW)));
    }

    @Test
    void aPublisherKeepsItsLastChild() {
        publish(Guarantee.RELIABLE, BYTES, 0);
        for (Address peer : List.of(B, C)) receive(peer, new Want(LOCAL.key(), 1, 1, true), 0);
        for (Address peer : List.of(B, C)) receive(peer, new Prune(LOCAL.key()), 0);

        List<Effect<TopicMessage>> effects = publish(Guarantee.RELIABLE, BYTES, MS);

        assertThat(sends(effects, Payload.class, B)).isFalse();
        assertThat(sends(effects, Payload.class, C)).isTrue();
    }

    @Test
    void antiEntropyOffersABatchLaterWhileRoundTripsAreLong() {
        for (int i = 0; i < 2; i++) handle(new Input.RttMeasured<>(member(B, Status.ALIVE), 500 * MS), 0);
        receive(B, payload(1, 0), 0);
        TopicMessage compare = new TopicMessage.Compare(Integer.MAX_VALUE, List.of(0));
        Effect<TopicMessage> offer = send(C, new Watermarks(List.of(new Watermark(KEY, 1))));

        assertThat(receive(C, compare, 3_000 * MS)).doesNotContain(offer);
        assertThat(receive(C, compare, (800 + 5 * 500) * MS)).contains(offer);
    }

    /** Otherwise its parent would take it for dead, and have all members fetch the batch over the same slow uplink. */
    @Test
    void aNodeAnswersAProbeBeforeThePublishersFirstBatchHasArrived() {
        assertThat(receive(B, new TopicMessage.WindowProbe(KEY), 0)).containsExactly(send(B, ack(KEY, 0, 0)));
    }

    private static long payloads(List<Effect<TopicMessage>> effects) {
        return effects.stream()
                .filter(effect -> effect instanceof Effect.Send<TopicMessage> send && send.message() instanceof Payload)
                .count();
    }

    @Test
    void aLargeBatchOnASlowLinkIsReportedUntilItsAck() {
        receive(B, new Payload(KEY, REMOTE, 0, 0, false, Batches.single(1, new byte[1 << 20])), 0);
        receive(C, new Want(KEY, 1, 1, false), 0);
        Effect<TopicMessage> report = send(C, new TopicMessage.InTransit(KEY, 1, 0));

        assertThat(tick(10 * MS)).contains(report);
        assertThat(tick(20_000 * MS)).contains(report);
        receive(C, ack(KEY, 1), 20_001 * MS);
        assertThat(tick(20_200 * MS)).doesNotContain(report);
    }

    /** The first ack was lost with its connection, and the batch would fill the sender's window for 38 s. */
    @Test
    void aBatchThatItsSenderStillReportsInTransitIsAckedAgain() {
        receive(B, new Payload(KEY, REMOTE, 0, 0, true, Batches.single(1, new byte[1 << 20])), 0);

        assertThat(sends(receive(B, new TopicMessage.InTransit(KEY, 1, 0), 100 * MS), TopicMessage.Ack.class, B))
                .isTrue();
    }

    @Test
    void aBatchInTransitIsRequestedElsewhereOnlyWhenTheReportsEnd() {
        receive(B, payload(1, 0), 0);
        receive(D, new Want(KEY, 1, 1, true), 0);
        receive(C, announce(Urgency.LAZY, 2, 0), 0);

        for (long now = 0; now <= 8_000 * MS; now += 100 * MS)
            assertThat(receive(B, new TopicMessage.InTransit(KEY, 2, 0), now))
                    .contains(send(D, new TopicMessage.InTransit(KEY, 2, 1)))
                    .noneMatch(effect -> effect.toString().contains("Want"));

        tick(8_400 * MS);
        assertThat(tick(8_800 * MS)).contains(send(C, new Want(KEY, 2, 2, false)));
    }

    @Test
    void membersReportAMessageOnlyWhenItsPublisherAsks() {
        node = new TopicProtocol("a", 1, new TopicSettings(2 * MS, 2 << 20, 64 << 20, 86_400_000L * MS, false));
        threeNeighbors();
        publish(Guarantee.RELIABLE, BYTES, 0);
        assertThat(countDeliveries(10 * MS))
                .containsExactly(
                        new Effect.Complete<>(
                                8,
                                new TopicCommand.Delivery(4, List.of(B.toString(), C.toString(), D.toString()), false)),
                        new Effect.Broadcast<>(new Inquire(LOCAL.key(), 1)));
        receive(B, new Report(LOCAL.key(), B.toString(), 1, 1, 1), 11 * MS);
        receive(B, new Report(LOCAL.key(), B.toString(), 1, 1, 1), 11 * MS);
        receive(C, new Report(LOCAL.key(), C.toString(), 1, 1, 999), 14 * MS); // capped at the last published one
        receive(D, new Report(LOCAL.key(), D.toString(), 0, 1, 1), 14 * MS); // from an earlier process
        Member failed = PEERS.getLast();
        receive(failed.address(), new Report(LOCAL.key(), failed.name(), 1, 1, 1), 14 * MS);
        assertThat(countDeliveries(15 * MS))
                .containsExactly(new Effect.Complete<>(8, new TopicCommand.Delivery(4, List.of(D.toString()), false)));
    }

    private List<Effect<TopicMessage>> countDeliveries(long nowNanos) {
        return handle(new Input.CommandReceived<>(8, new TopicCommand.CountDeliveries(LOCAL, 1)), nowNanos);
    }

    @Test
    void memoryIsBoundedUnderEndlessAnnouncementsAndPublishers() {
        for (int i = 1; i <= 100_000; i++) receive(B, announce(Urgency.LAZY, i, 0), 0);
        assertThat(tick(10_000 * MS)).hasSizeLessThanOrEqualTo(20_000);
        int delivered = 0;
        for (int i = 0; i < 12_000; i++) {
            PublisherId publisher = new PublisherId("o" + i, 1, Guarantee.RELIABLE, 60_000);
            Payload payload = new Payload(publisher.key(), publisher, 0, 0, false, Batches.single(1, new byte[1000]));
            delivered += sequences(receive(B, payload, 10_000 * MS + i)).size();
        }
        assertThat(delivered).isEqualTo(12_000);
        assertThat(node.context.logs.size()).isLessThanOrEqualTo((2 << 20) / 1_024);
        assertThat(node.store.retainedBytes).isLessThanOrEqualTo(2 << 20);
    }

    @Test
    void aNodeReplacesADeadParentWithANeighborThatIsNotADescendant() {
        receive(C, new Prune(KEY), 0);
        receive(D, new Prune(KEY), 0);
        receive(B, payload(1, 3), 0);
        receive(
                C,
                announce(Urgency.LAZY, 1, 5),
                1); // more hops from the publisher than this node, so it may be a descendant
        receive(D, announce(Urgency.LAZY, 1, 3), 2);
        assertThat(setNeighborStatus(B, Status.FAILED, 3))
                .contains(send(D, new Want(KEY, 2, 65, true)))
                .noneMatch(effect -> effect.toString().contains("to=" + C));
    }

    private static final PublisherId BEST_EFFORT = new PublisherId("o", 9, Guarantee.BEST_EFFORT, 0);

    private static TopicMessage bestEffort(long sequence) {
        return pushed(BEST_EFFORT, sequence);
    }

    @Test
    void theFirstPushOfANewParentPrunesTheFormerOne() {
        receive(B, payload(1, 0), 0);
        assertThat(receive(C, payload(2, 0), 1)).contains(send(B, new Prune(KEY)));
        assertThat(parent()).isEqualTo(C);
    }

    @Test
    void aNodeDeliversBestEffortMessagesFromAnySequenceOn() {
        assertThat(receive(B, bestEffort(600), 0)).contains(delivered(BEST_EFFORT, 600, B, 0));
        assertThat(receive(C, bestEffort(1), 1)).contains(delivered(BEST_EFFORT, 1, C, 1));
        assertThat(receive(D, bestEffort(1), 2)).noneMatch(effect -> effect instanceof Effect.Publish);
        // Earlier messages are not requested: only reliable topics need them.
        assertThat(tick(30 * MS)).noneMatch(effect -> effect.toString().contains("Want"));
    }

    @Test
    void aNodeInformsItsParentOfABestEffortMessageFromAnotherPeer() {
        receive(B, bestEffort(1), 0);
        receive(C, new Prune(BEST_EFFORT.key()), 0);
        receive(C, new Announce(Urgency.LAZY, List.of(new Available(BEST_EFFORT.key(), 2, 0))), 1);
        tick(500 * MS);
        assertThat(receive(C, requested(BEST_EFFORT, 2, 0, 0), 501 * MS))
                .contains(send(B, new Announce(Urgency.LAZY, List.of(new Available(BEST_EFFORT.key(), 2, 1)))));
    }

    @Test
    void aBestEffortPublisherWaitsForOccasionalAcks() {
        PublisherId publisher = new PublisherId("a", 1, Guarantee.BEST_EFFORT, 0);
        publish(Guarantee.BEST_EFFORT, BYTES, 0);
        receive(B, new Want(publisher.key(), 1, 1, true), 0);
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        for (int i = 0; i < 600; i++) effects.addAll(publish(Guarantee.BEST_EFFORT, BYTES, 1));
        assertThat(completions(effects)).isEqualTo(Limit.BATCHES_IN_FLIGHT.defaultValue() - 1);
        assertThat(completions(receive(B, ack(publisher.key(), 9, 0), 2))).isEqualTo(9);
        // Unacked messages eventually leave the window, so a publisher never blocks indefinitely.
        assertThat(tick(401 * MS))
                .noneMatch(effect -> effect.toString().contains("ACK_NEEDED"))
                .satisfies(last -> assertThat(completions(last)).isEqualTo(80));
    }

    @Test
    void aBestEffortAckCarriesTheHighestReceivedSequence() {
        for (int i = 1; i <= 32; i++) if (i != 7) receive(B, bestEffort(i), i);
        assertThat(tick(20 * MS)).noneMatch(effect -> effect.toString().contains("Ack["));
        assertThat(receive(B, bestEffort(33), 20 * MS)).contains(send(B, ack(BEST_EFFORT.key(), 33, 0)));
    }

    @Test
    void aMessageThatIsRequestedTwiceInARowIsSentOnce() {
        receive(B, payload(1, 0), 0);
        assertThat(receive(C, new Want(KEY, 1, 1, false), 1)).hasSize(1);
        assertThat(receive(C, new Want(KEY, 1, 1, false), 8 * MS))
                .noneMatch(effect -> effect.toString().contains("Payload"));
        assertThat(receive(C, new Want(KEY, 1, 1, false), 30 * MS)).contains(send(C, requested(REMOTE, 1, 1, 30)));
    }

    @Test
    void aLargeMessageIsSentOnceForManyRequestsUnlessItsStreamBreaks() {
        byte[] large = new byte[100_000];
        receive(B, new Payload(REMOTE.key(), REMOTE, 0, 0, false, Batches.single(1, large)), 0);
        assertThat(receive(C, new Want(KEY, 1, 1, false), 1)).hasSize(1);
        assertThat(receive(C, new Want(KEY, 1, 1, false), 2_000 * MS))
                .noneMatch(effect -> effect.toString().contains("Payload"));
        handle(new Input.SendFailed<>(C), 2_001 * MS);
        assertThat(receive(C, new Want(KEY, 1, 1, false), 2_002 * MS))
                .anyMatch(effect -> effect.toString().contains("Payload"));
    }

    @Test
    void aNodeWaitsLongerIfPayloadsUsuallyFollowTheirAnnouncementsLate() {
        receive(B, payload(1, 0), 0);
        receive(C, announce(Urgency.LAZY, 2, 0), 0);
        receive(
                B,
                new Payload(REMOTE.key(), REMOTE, 0, 0, false, Batches.single(2, new byte[2_000])),
                300 * MS); // a payload over TCP arrives 300 ms after its announcement
        receive(C, announce(Urgency.LAZY, 3, 0), 301 * MS);
        assertThat(tick(900 * MS)).noneMatch(effect -> effect.toString().contains("Want"));
        assertThat(tick(1_302 * MS)).contains(send(C, new Want(KEY, 3, 3, false)));
    }

    @Test
    void aMissingMessageIsRequestedFromTheNearestHolderFirst() {
        receive(B, payload(1, 0), 0);
        handle(new Input.RttMeasured<>(member(C, Status.ALIVE), 40 * MS), 0);
        handle(new Input.RttMeasured<>(member(D, Status.ALIVE), MS), 0);
        receive(C, announce(Urgency.LAZY, 2, 0), 0);
        receive(D, announce(Urgency.LAZY, 2, 0), 1);
        assertThat(tick(400 * MS)).contains(send(D, new Want(KEY, 2, 2, false)));
        assertThat(tick(420 * MS)).contains(send(C, new Want(KEY, 2, 2, false)));
    }

    @Test
    void aLatePushOfAPrunedNeighborDoesNotMakeItTheParentAgain() {
        receive(B, payload(1, 0), 0);
        assertThat(receive(C, payload(1, 0), 1)).contains(send(C, new Prune(KEY)));
        assertThat(receive(C, payload(2, 0), 2))
                .noneMatch(effect -> effect.toString().contains("Prune"));
        assertThat(parent()).isEqualTo(B); // otherwise both links would be pruned
        receive(C, payload(3, 0), 100 * MS); // the prune was lost, so C continues to push
        assertThat(parent()).isEqualTo(C);
    }

    @Test
    void aParentThatOnlyAnnouncesGetsARequestToPush() {
        receive(B, payload(1, 0), 0);
        assertThat(receive(B, announce(Urgency.LAZY, 2, 0), 1)).contains(send(B, new Want(KEY, 2, 2, true)));
    }

    @Test
    void aClockJumpCausesNoDuplicateDelivery() {
        assertThat(receive(B, payload(1, 0), 0)).contains(delivered(REMOTE, 1, B, 0));
        handle(new Input.ClockJumped<>(3 * 86_400_000L * MS), 61_000 * MS);
        tick(63_000 * MS);
        assertThat(receive(C, payload(1, 0), 64_000 * MS)).noneMatch(effect -> effect instanceof Effect.Publish);
    }

    @Test
    void aNewMemberBackfillsBestEffortMessagesPublishedSinceItsStart() {
        long start = 10_000 * MS;
        node = new TopicProtocol("a", 1, new TopicSettings(2 * MS, 2 << 20, 64 << 20, 86_400_000L * MS, true));
        for (Address peer : List.of(B, C, D)) setNeighborStatus(peer, Status.ALIVE, start);
        assertThat(receive(B, bestEffort(99), start + 2_000 * MS))
                .contains(delivered(BEST_EFFORT, 99, B, start + 2_000 * MS));
        long key = BEST_EFFORT.key();
        assertThat(tick(start + 2_006 * MS)).containsExactly(send(B, new Want(key, 98, 98, false)));
        assertThat(receive(B, requested(BEST_EFFORT, 98, 0, 1_000), start + 2_007 * MS))
                .contains(delivered(BEST_EFFORT, 98, B, start + 2_007 * MS));
        assertThat(tick(start + 2_020 * MS)).contains(send(B, new Want(key, 82, 97, false)));
        assertThat(receive(B, requested(BEST_EFFORT, 96, 0, 3_000), start + 2_021 * MS))
                .noneMatch(effect -> effect instanceof Effect.Publish);
        assertThat(receive(B, requested(BEST_EFFORT, 97, 0, 1_000), start + 2_022 * MS))
                .contains(delivered(BEST_EFFORT, 97, B, start + 2_022 * MS));
        assertThat(tick(start + 9_000 * MS))
                .noneMatch(effect -> effect.toString().contains("Want"));
    }

    /** Pull gossip among four members takes up to 2 ln 4 + 4 rounds, in which most peers have no news either. */
    @Test
    void comparisonsBackOffOnlyAfterNewsWouldHaveSpread() {
        List<Integer> seconds = new ArrayList<>();
        for (int second = 1; second <= 30; second++)
            if (!handle(new Input.DigestMismatch<>(B), second * 1_000 * MS).isEmpty()) seconds.add(second);

        assertThat(seconds).containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 10, 14, 21);
    }

    /** Ticks every millisecond, and returns how long it takes until a message of this type goes to the peer. */
    private long delayOf(Class<? extends TopicMessage> type, Address to, long fromNanos) {
        for (long delay = 0; delay < MINUTE; delay += MS) if (sends(tick(fromNanos + delay), type, to)) return delay;
        throw new AssertionError("no " + type.getSimpleName());
    }

    private static boolean sends(List<Effect<TopicMessage>> effects, Class<? extends TopicMessage> type, Address to) {
        return effects.stream()
                .anyMatch(effect -> effect instanceof Effect.Send<TopicMessage> send
                        && send.to().equals(to)
                        && type.isInstance(send.message()));
    }

    @Test
    void aNodeInformsItsParentOfAReliableMessageFromAnotherPeer() {
        receive(B, payload(1, 0), 0);
        assertThat(sends(receive(C, requested(REMOTE, 2, 0, 0), 1), Ack.class, B))
                .isTrue();
    }

    @Test
    void aNodeFarFromThePublisherLetsThoseAboveItRepairFirst() {
        receive(B, payload(1, 0), 0);
        receive(C, announce(Urgency.LAZY, 2, 5), 0);
        assertThat(delayOf(Want.class, C, 0)).isEqualTo((400 + 5 * 10) * MS);
    }

    @Test
    void oneGraftAtATimeIsEnough() {
        receive(B, announce(Urgency.LAZY, 1, 0), 0);
        assertThat(receive(C, announce(Urgency.LAZY, 2, 0), 1)).isEmpty();
    }

    @Test
    void aReminderThatCrossesARequestDoesNotRepeatIt() {
        assertThat(sends(receive(B, announce(Urgency.ACK_NEEDED, 1, 0), 0), Want.class, B))
                .isTrue();
        assertThat(receive(B, announce(Urgency.ACK_NEEDED, 1, 0), MS)).isEmpty();
    }

    @Test
    void aGapEndsTheWaitForAnAnnouncedBestEffortMessage() {
        receive(B, bestEffort(1), 0);
        receive(C, new Announce(Urgency.LAZY, List.of(new Available(BEST_EFFORT.key(), 2, 0))), 0);
        receive(B, bestEffort(3), 0);
        assertThat(delayOf(Want.class, B, 0)).isEqualTo(5 * MS);
    }

    @Test
    void slowResponsesLengthenTheRequestTimeout() {
        long now = 0;
        for (int number = 1; number <= 30; number++) {
            receive(B, announce(Urgency.ACK_NEEDED, number, 0), now);
            now += 15 * MS;
            receive(B, requested(REMOTE, number, 0, 0), now);
        }
        receive(B, announce(Urgency.ACK_NEEDED, 31, 0), now);
        assertThat(delayOf(Want.class, B, now)).isEqualTo((20 + 15) * MS);
    }

    @Test
    void aNodeWhoseTimerIsLateReadsItsSocketBeforeItAsksAgain() {
        receive(B, announce(Urgency.LAZY, 1, 0), 0);
        assertThat(delayOf(Want.class, B, 500 * MS)).isEqualTo(10 * MS);
    }

    @Test
    void aNodeDoesNotCatchUpWhileItsSubscriberIsFull() {
        TopicMessage ahead = new TopicMessage.Watermarks(List.of(new TopicMessage.Watermark(KEY, 9)));
        receive(B, payload(1, 0), 0);
        handle(new Input.CommandReceived<>(1, new TopicCommand.Pause(1, "t")), 0);
        assertThat(sends(receive(C, ahead, 3_000 * MS), Want.class, C)).isFalse();
        handle(new Input.CommandReceived<>(2, new TopicCommand.Resume(1)), 3_000 * MS);
        assertThat(sends(receive(C, ahead, 3_000 * MS), Want.class, C)).isTrue();
    }

    @Test
    void whileItsParentPushesANodeCatchesUpOnlyOnGaps() {
        TopicMessage ahead = new Watermarks(List.of(new Watermark(KEY, 9)));
        receive(B, payload(1, 0), 0);
        receive(B, payload(3, 0), 1_000 * MS);
        assertThat(receive(C, ahead, 1_000 * MS)).containsExactly(send(C, new Want(KEY, 2, 2, false)));
        assertThat(receive(C, ahead, 4_000 * MS)).contains(send(C, new Want(KEY, 4, 9, false)));
    }

    @Test
    void aPauseEndsTheBackoffOfComparisons() {
        assertEndsTheBackoff(new MembershipEvent.Paused(1_000 * MS, 1));
    }

    @Test
    void aReturnedMemberEndsTheBackoffOfComparisons() {
        Evidence evidence = new Evidence(0, Status.ALIVE, 0, "", List.of(), List.of(), 0, null, 0, "");
        assertEndsTheBackoff(
                new MemberChanged(Kind.RETURNED, member(C, Status.ALIVE), member(C, Status.FAILED), evidence));
    }

    private void assertEndsTheBackoff(MembershipEvent event) {
        for (int i = 0; i <= 20; i++) handle(new Input.DigestMismatch<>(B), i * MINUTE);
        long now = 20 * MINUTE + 2_000 * MS;
        assertThat(handle(new Input.DigestMismatch<>(B), now)).isEmpty();
        handle(new Input.MembershipChanged<>(event), now);
        assertThat(sends(handle(new Input.DigestMismatch<>(B), now), TopicMessage.Compare.class, B))
                .isTrue();
    }

    @Test
    void aComparisonDoesNotWaitForATickSoThatItSharesThePacketOfAnAck() {
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        node.handle(new Input.DigestMismatch<>(B), new FixedContext(0, 4), effects);
        assertThat(sends(effects, TopicMessage.Compare.class, B)).isTrue();
    }

    @Test
    void announcementsToAnotherZoneAreBatchedForLonger() {
        setNeighborStatus(FAR, Status.ALIVE, 0);
        receive(B, payload(1, 0), 0);
        receive(B, payload(2, 0), 0);
        assertThat(delayOf(Announce.class, FAR, 0)).isEqualTo(500 * MS);
    }

    @Test
    void aNeighborBehindABackupLinkIsOfferedTheShorterPath() {
        receive(B, payload(1, 0), 0);
        assertThat(receive(C, announce(Urgency.LAZY, 1, 26), 1)).containsExactly(send(C, announce(Urgency.LAZY, 1, 1)));
    }

    @Test
    void theParentIsAskedFirstIfItHasTheMessage() {
        receive(B, payload(1, 0), 0);
        receive(C, announce(Urgency.LAZY, 2, 0), 0);
        receive(B, payload(3, 0), 0);
        assertThat(delayOf(Want.class, B, 0)).isEqualTo(400 * MS);
    }

    @Test
    void aCatchUpTurnsToAnotherPeerAsSoonAsTheFirstHasEvictedTheMessages() {
        TopicMessage ahead = new TopicMessage.Watermarks(List.of(new TopicMessage.Watermark(KEY, 9)));
        receive(B, payload(1, 0), 0);
        receive(C, ahead, 3_000 * MS);
        receive(C, Batches.gone(REMOTE, Batches.end(5), 0, 0), 3_000 * MS);
        assertThat(sends(receive(D, ahead, 3_000 * MS), Want.class, D)).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"RELIABLE", "FIFO"})
    void aBatchThatFillsAGapIsDeliveredThoughTheFullBufferEvictsItAtOnce(Guarantee guarantee) {
        PublisherId publisher = new PublisherId("o", 9, guarantee, 60_000);
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        for (long number : new long[] {2, 3, 1}) {
            Batch large = Batches.single(number, new byte[800_000]);
            effects.addAll(receive(B, new Payload(publisher.key(), publisher, 0, 0, true, large), 0));
        }
        assertThat(sequences(effects)).containsExactlyInAnyOrder(1L, 2L, 3L);
    }

    @Test
    void aLaterBatchInTransitDoesNotHideAnEarlierOne() {
        receive(B, payload(1, 0), 0);
        receive(B, new TopicMessage.InTransit(KEY, 2, 0), 0);
        receive(B, new TopicMessage.InTransit(KEY, 3, 1), 0);
        receive(C, announce(Urgency.LAZY, 2, 0), 0);
        assertThat(delayOf(Want.class, C, 0)).isEqualTo(800 * MS);
    }

    @Test
    void anOutageIsReportedIfAPeerHasEvictedPublishersOfThatTime() {
        handle(new Input.MembershipChanged<>(new MembershipEvent.Paused(MINUTE, 1)), 2 * MINUTE);
        assertThat(receive(B, new TopicMessage.Compare(1_000, List.of(0)), 2 * MINUTE))
                .contains(new Effect.Publish<>(new TopicEvent.Missed(MINUTE)));
    }

    private void useFullView() {
        node = new TopicProtocol("a", 1, new TopicSettings(2 * MS, 2 << 20, 64 << 20, 1_440 * MINUTE, false));
    }

    @Test
    void unwantedPushesCauseOneCorrectionPerRoundTrip() {
        useFullView();
        threeNeighbors();
        handle(new Input.CommandReceived<>(1, new TopicCommand.Subscribe(TopicFilter.of(new BitSet()))), 0);
        assertThat(sends(receive(B, payload(1, 0), 0), TopicMessage.Interest.class, B))
                .isTrue();
        assertThat(sends(receive(B, payload(2, 0), MS), TopicMessage.Interest.class, B))
                .isFalse();
    }

    @Test
    void aBackupLinkBetweenZonesWaitsForTheRepairWithinTheZone() {
        useFullView();
        Evidence evidence = new Evidence(0, Status.ALIVE, 0, "", List.of(), List.of(), 0, null, 0, "");
        for (Address peer : List.of(B, C, D)) {
            Member gateway = member(peer, Status.ALIVE).withTags(Tags.of(Map.of("zone", "west")), 0);
            handle(new Input.MembershipChanged<>(new MemberChanged(Kind.JOINED, gateway, null, evidence)), 0);
        }
        Address backup = Stream.of(B, C, D)
                .filter(peer -> node.context.topology.backupLevel(peer, KEY) == 1)
                .findAny()
                .orElseThrow();
        receive(backup, announce(Urgency.LAZY, 1, 0), 0);
        assertThat(delayOf(Want.class, backup, 0)).isEqualTo((50 + 800) * MS);
    }

    @Test
    void busyPublishersShareTheWindow() {
        Batch large = Batches.single(1, new byte[256 << 10]);
        PublisherId other = REMOTE.withGeneration(10, false);
        for (PublisherId publisher : List.of(REMOTE, other))
            receive(B, new Payload(publisher.key(), publisher, 0, 0, false, large), 0);
        assertThat(receive(FAR, new TopicMessage.WindowProbe(KEY), 0))
                .containsExactly(send(FAR, ack(KEY, 1, large.end().offset() + WINDOW / 2)));
    }

    @Test
    void aNeighborIsNotCutOffBeforeItCouldAnswerAProbe() {
        NeighborWindow window = new NeighborWindow();
        window.openIfNew(0, 1);
        window.closedForNanos(1, MINUTE);
        assertThat(window.cutOffIfOverdue(0, 400 * MS, MINUTE)).isFalse();
        assertThat(window.cutOffIfOverdue(0, 400 * MS, MINUTE + 400 * MS)).isTrue();
    }

    @Test
    void theLogsOfANodeShareOneBudgetOfCredit() {
        for (Address peer : List.of(B, C, D)) setNeighborStatus(peer, Status.FAILED, 0);
        long credit = 0;
        for (Guarantee guarantee : Guarantee.values())
            for (Effect<TopicMessage> effect : publish(guarantee, BYTES, 0))
                if (effect instanceof Effect.Complete<TopicMessage>(long id, Published published))
                    credit += published.creditBytes();
        assertThat(credit).isBetween(WINDOW / 4, WINDOW / 2);
    }

    /** Its sender would otherwise report it as in transit, which postpones the requests for all later batches. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBatchThatHasExpiredIsAcked(boolean isRequested) {
        assertThat(receive(B, new Payload(KEY, REMOTE, 1, 60_500, isRequested, Batches.single(3, BYTES)), MS))
                .anyMatch(effect -> effect instanceof Effect.Send<TopicMessage> sent
                        && sent.message() instanceof TopicMessage.Ack ack
                        && ack.acked().getFirst().selective().contains(3L));
    }

    /** A parent sends no acks. Its window must not count as used up when the tree changes. */
    @Test
    void aFormerParentDoesNotHoldThePublisherBack() {
        Batch batch = Batches.single(1, BYTES);
        while (batch.end().offset() < WINDOW) {
            receive(B, new Payload(KEY, REMOTE, 0, 0, false, batch), 0);
            batch = Batches.after(batch.end(), Messages.of(new byte[10_000]));
        }
        receive(C, new Payload(KEY, REMOTE, 0, 0, false, batch), 11_000 * MS);

        assertThat(tick(12_000 * MS)).doesNotContain(new Effect.Publish<>(new TopicEvent.CutOff(REMOTE, B)));
    }

    @Test
    void aGraftAlsoRequestsTheLaterBatchesThatTheNewParentHasAnnounced() {
        receive(B, announce(Urgency.LAZY, 1, 0), 0);
        receive(B, announce(Urgency.LAZY, 2, 0), 40 * MS);
        assertThat(tick(60 * MS)).contains(send(B, new TopicMessage.Want(KEY, 1, 2, true)));
    }
}
