package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.DrivenNode.LAN;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How long a node waits for its seeds, and when it contacts those that a provider lists. */
@Tag("mutation")
class SeedDiscoveryTest {
    private static final long COLD_START = MemberCommand.ExpectSeeds.DEFAULT_TIMEOUT_NANOS;
    private static final String HOST = "seeds.example";
    private static final int PORT = address(1).port();

    private final DrivenNode node = DrivenNode.withPeers(0);

    private static MemberCommand provide(String seed) {
        return new MemberCommand.ProvideSeeds(List.of(seed), List.of(), List.of(), false, true, true, COLD_START);
    }

    private void join(int seed) {
        node.command(new MemberCommand.Join(List.of(address(seed).toString())));
    }

    private void resolveTo(int... ids) {
        node.handle(new Input.Resolved(
                HOST, PORT, IntStream.of(ids).mapToObj(Members::address).toList()));
    }

    private void admitThrough(int seed) {
        node.receive(
                address(seed),
                new Message.Announce(0, 0, 0, Message.Announce.Kind.JOINED, List.of(member(0)), List.of(member(seed))));
    }

    private boolean isAwaitingSeeds() {
        return node.membership.isAwaitingSeeds(node.nowNanos());
    }

    @Test
    void onlyANewSeedRestartsTheColdStartTimeout() {
        join(1);
        node.runFor(COLD_START);
        join(1);
        assertThat(isAwaitingSeeds()).isFalse();
        join(2);
        node.runFor(COLD_START - 1);
        assertThat(isAwaitingSeeds()).isTrue();
    }

    @Test
    void theColdStartTimeoutStartsWithTheAnnouncedJoinEvenIfItAddsNoSeed() {
        join(1);
        node.runFor(COLD_START);
        node.command(new MemberCommand.ExpectSeeds(COLD_START));
        join(1);
        assertThat(isAwaitingSeeds()).isTrue();
    }

    /** Seeds list each other, so the others keep sending joins to one that restarts. Those may come before its own. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatKnowsItsSeedStillJoinsUntilItHasTheMemberTable(boolean isProvided) {
        node.receive(address(1), new Message.Join(member(1), address(0), 0));
        if (isProvided) node.command(provide(address(1).toString()));
        else join(1);
        node.runFor(LAN.seedRetryNanos());
        assertThat(node.sentTo(address(1), Message.Join.class)).hasSizeGreaterThan(1);

        admitThrough(1);
        node.effects.clear();
        node.runFor(2 * LAN.seedRetryNanos());
        assertThat(node.sentTo(address(1), Message.Join.class)).isEmpty();
    }

    @Test
    void aProvidedNameIsResolvedAgainAlthoughAllItsAddressesAreMembers() {
        admitThrough(1);
        node.command(provide(HOST));
        resolveTo(1);
        node.effects.clear();
        node.runFor(LAN.seedRetryNanos());
        assertThat(node.effects(Effect.Resolve.class)).contains(new Effect.Resolve(HOST, PORT));
        resolveTo(1, 2);
        assertThat(node.sentTo(address(1), Message.Join.class)).isEmpty();
        assertThat(node.sentTo(address(2), Message.Join.class)).hasSize(1);
    }

    @Test
    void aNodeThatReachedAllProvidedSeedsDoesNotWaitForALaterAddress() {
        node.command(provide(HOST));
        resolveTo(1);
        assertThat(isAwaitingSeeds()).isTrue();
        node.learnOf(member(1));
        resolveTo(1, 2);
        assertThat(isAwaitingSeeds()).isFalse();
    }

    @Test
    void aJoinNamesTheKnownPeerEvenIfASeedOnceResolvedToItsAddress() {
        node.command(new MemberCommand.Join(List.of(HOST)));
        resolveTo(1);
        assertThat(node.sentTo(address(1), Message.Join.class))
                .extracting(Message.Join::receiver)
                .containsExactly(0);
        resolveTo();
        node.effects.clear();

        node.handle(new Input.KnownPeers(KnownPeer.of(member(1))));
        node.runFor(LAN.seedRetryNanos());

        assertThat(node.sentTo(address(1), Message.Join.class))
                .extracting(Message.Join::receiver)
                .containsOnly(MemberHashes.nameTag("n1"));
    }

    @Test
    void aNodeAwaitsAllItsEarlierPeersButContactsOnlyASample() {
        node.handle(new Input.KnownPeers(IntStream.rangeClosed(1, 1_000)
                .mapToObj(id -> new KnownPeer("n" + id, address(id)))
                .toList()));
        node.runFor(LAN.seedRetryNanos());

        assertThat(node.membership.awaitedPeers()).hasSize(1_000);
        assertThat(IntStream.rangeClosed(1, 1_000)
                        .filter(id ->
                                !node.sentTo(address(id), Message.Join.class).isEmpty()))
                .hasSize(256)
                .anyMatch(id -> id > 900);
    }

    @Test
    void aSmallClusterContactsANewlyProvidedSeedAtOnce() {
        node.learnOf(member(1));
        node.command(provide(address(1).toString()));
        node.runFor(COLD_START);
        node.command(provide(address(2).toString()));
        assertThat(node.sentTo(address(2), Message.Join.class)).hasSize(1);
    }

    @Test
    void aNodeThatLostItsLastNeighborRetriesProvidedSeedsWithoutTheBackoff() {
        DrivenNode partial = new DrivenNode(member(0), LAN.withPartialView());
        partial.command(provide(address(1).toString()));
        partial.receive(address(1), new Message.Overlay(member(1), new HyParView.Message.NeighborReply(true)));
        partial.runFor(100 * INTERVAL);
        partial.command(provide(address(2).toString()));
        partial.silence(1);
        partial.runUntil(n -> n.membership.liveMembers() == 1);
        partial.effects.clear();
        partial.runFor(2 * LAN.seedRetryNanos());
        assertThat(partial.sentTo(address(2), Message.Join.class)).isNotEmpty();
    }

    @Test
    void aPartialViewFindsASeedThatWasReplacedUnderItsName() {
        DrivenNode partial = new DrivenNode(member(0), LAN.withPartialView());
        partial.command(new MemberCommand.Join(List.of(HOST + ":" + PORT)));
        partial.handle(new Input.Resolved(HOST, PORT, List.of(address(1))));
        partial.receive(address(1), new Message.Overlay(member(1), new HyParView.Message.NeighborReply(true)));
        partial.receive(address(2), new Message.Overlay(member(2), new HyParView.Message.Neighbor(true)));
        partial.receive(address(1), new Message.Overlay(member(1), new HyParView.Message.Disconnect()));
        partial.runFor(100 * INTERVAL);
        partial.effects.clear();

        partial.runUntil(n -> !n.effects(Effect.Resolve.class).isEmpty());
        partial.handle(new Input.Resolved(HOST, PORT, List.of(address(1), address(3))));
        assertThat(partial.sent(Message.Join.class)).isEmpty(); // each join displaces a neighbor

        partial.handle(new Input.Resolved(HOST, PORT, List.of(address(4))));
        assertThat(partial.sentTo(address(4), Message.Join.class)).hasSize(1);
    }

    @Test
    void aPartialViewShufflesWithItsNewAddress() {
        DrivenNode partial = new DrivenNode(member(0), LAN.withPartialView());
        partial.command(new MemberCommand.SetAddress(address(9)));
        for (int i = 0; i < 20; i++) {
            partial.receive(address(1), new Message.Overlay(member(1), new HyParView.Message.Neighbor(true)));
            partial.runFor(INTERVAL);
        }

        assertThat(partial.sentTo(address(1), Message.Overlay.class))
                .map(Message.Overlay::message)
                .filteredOn(HyParView.Message.Shuffle.class::isInstance)
                .map(shuffle -> ((HyParView.Message.Shuffle) shuffle).origin())
                .containsOnly(address(9));
    }

    @Test
    void aLostNeighborIsAskedAgainSoThatAPartitionHealsWithoutSeeds() {
        DrivenNode lone = new DrivenNode(member(0), LAN.withPartialView());
        lone.silence(1);
        lone.receive(address(1), new Message.Join(member(1), address(0), 0));
        lone.runUntil(n -> !n.sentTo(address(1), Message.Join.class).isEmpty());
    }

    @Test
    void aPauseDoesNotCountTowardsAColdStart() {
        DrivenNode lone = DrivenNode.withPeers(0);
        lone.command(new MemberCommand.Join(List.of(address(1).toString())));
        long timeoutNanos = MemberCommand.ExpectSeeds.DEFAULT_TIMEOUT_NANOS;
        lone.runFor(timeoutNanos);
        lone.handle(new Membership.Input.Paused(timeoutNanos));
        assertThat(lone.membership.isAwaitingSeeds(lone.nowNanos())).isTrue();
    }
}
