package dev.grapevine.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.TestRuns;
import dev.grapevine.swim.HyParView.Effect;
import dev.grapevine.swim.HyParView.Input;
import dev.grapevine.swim.HyParView.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HyParViewTest {
    private static final Address A = HyParViewNet.address(65);
    private static final Address B = HyParViewNet.address(66);
    private static final Address C = HyParViewNet.address(67);
    private static final Address D = HyParViewNet.address(68);
    private static final Address O = HyParViewNet.address(79);
    private static final Address P = HyParViewNet.address(80);
    private static final Address Q = HyParViewNet.address(81);
    private static final Address R = HyParViewNet.address(82);
    private static final Address S = HyParViewNet.address(83);
    private static final Address T = HyParViewNet.address(84);
    private static final Address X = HyParViewNet.address(88);
    private static final Address Y = HyParViewNet.address(89);

    private static final HyParView.Settings SMALL = new HyParView.Settings(2, 3, 4, 2, 1, 2, 1000, 100);

    private final List<Effect> effects = new ArrayList<>();
    private final HyParView node = new HyParView(
            A, SMALL, RandomGeneratorFactory.of("L64X128MixRandom").create(1));

    private List<Effect> handle(Input input, long nowNanos) {
        effects.clear();
        node.handle(input, nowNanos, effects);
        return List.copyOf(effects);
    }

    private List<Effect> receive(Address from, Message message) {
        return handle(new Input.Received(from, message), 1);
    }

    private static Effect send(Address to, Message message) {
        return new Effect.Send(to, message);
    }

    @Test
    void aNodeLinksToAJoinerAndAnnouncesItToTheOthers() {
        assertThat(receive(B, new Message.Join()))
                .containsExactly(new Effect.NeighborUp(B), send(B, new Message.NeighborReply(true)));
        assertThat(receive(C, new Message.Join()))
                .containsExactly(
                        new Effect.NeighborUp(C),
                        send(C, new Message.NeighborReply(true)),
                        send(B, new Message.ForwardJoin(C, 4)));
    }

    @Test
    void aFullActiveViewDemotesANeighborOnlyInAMassJoin() {
        receive(B, new Message.Join());
        receive(C, new Message.Join());
        receive(D, new Message.Join());
        assertThat(node.active()).containsExactly(B, C);
        assertThat(effects).contains(send(B, new Message.ForwardJoin(D, 4)));

        for (int i = 0; i < 30 && !node.active().contains(D); i++) receive(D, new Message.Join());
        assertThat(node.active()).hasSize(2).contains(D);
        assertThat(node.passive()).hasSize(1);
        assertThat(effects).contains(send(node.passive().getFirst(), new Message.Disconnect()));
    }

    @Test
    void aForwardJoinIsForwardedAddedToThePassiveViewOrAcceptedByItsTtl() {
        receive(B, new Message.Join());
        receive(C, new Message.Join());
        assertThat(receive(B, new Message.ForwardJoin(X, 3))).containsExactly(send(C, new Message.ForwardJoin(X, 2)));
        assertThat(node.passive()).isEmpty();
        assertThat(receive(B, new Message.ForwardJoin(X, 2))).containsExactly(send(C, new Message.ForwardJoin(X, 1)));
        assertThat(node.passive()).containsExactly(X);
        assertThat(receive(B, new Message.ForwardJoin(X, 900)))
                .containsExactly(
                        send(C, new Message.ForwardJoin(X, 3))); // the TTL is capped at the configured walk length
        assertThat(receive(B, new Message.ForwardJoin(Y, 0))).containsExactly(send(Y, new Message.Neighbor(true)));
        assertThat(receive(B, new Message.ForwardJoin(A, 0))).isEmpty();
    }

    @Test
    void aNeighborRequestIsAcceptedIfThereIsRoomOrItHasHighPriority() {
        receive(B, new Message.Join());
        assertThat(receive(C, new Message.Neighbor(false)))
                .containsExactly(new Effect.NeighborUp(C), send(C, new Message.NeighborReply(true)));
        assertThat(receive(D, new Message.Neighbor(false))).containsExactly(send(D, new Message.NeighborReply(false)));
        assertThat(receive(D, new Message.Neighbor(true))).contains(send(D, new Message.NeighborReply(true)));
        assertThat(node.active()).hasSize(2).contains(D);
    }

    @Test
    void aLostNeighborIsReplacedFromThePassiveView() {
        handle(new Input.JoinBy(B), 0);
        receive(B, new Message.NeighborReply(true));
        receive(B, new Message.ShuffleReply(List.of(C, D)));
        assertThat(node.passive()).containsExactly(C, D);
        assertThat(handle(new Input.Unreachable(B), 10))
                .contains(
                        new Effect.NeighborDown(B),
                        send(C, new Message.Neighbor(true)),
                        send(D, new Message.Neighbor(true)));
        assertThat(receive(C, new Message.NeighborReply(true))).containsExactly(new Effect.NeighborUp(C));
        assertThat(handle(new Input.Tick(), 110)).isEmpty(); // D did not reply and is dropped
        assertThat(node.passive()).isEmpty();
        assertThat(handle(new Input.Unreachable(C), 111))
                .containsExactly(new Effect.NeighborDown(C), new Effect.Isolated());
    }

    @Test
    void anAsymmetricLinkIsDisconnected() {
        assertThat(receive(X, new Message.NeighborReply(true))).containsExactly(send(X, new Message.Disconnect()));
    }

    @Test
    void aShuffleIsForwardedUntilTheLastNodeSwapsAddresses() {
        receive(B, new Message.Join());
        receive(C, new Message.Join());
        handle(new Input.Candidates(List.of(P, Q, R)), 1);
        Message shuffle = new Message.Shuffle(O, List.of(O, S, T), 3);
        assertThat(receive(B, shuffle)).containsExactly(send(C, new Message.Shuffle(O, List.of(O, S, T), 2)));
        List<Effect> lastHop = receive(B, new Message.Shuffle(O, List.of(O, S, T), 1));
        assertThat(lastHop).hasSize(1);
        assertThat(((Effect.Send) lastHop.getFirst()).message()).isInstanceOf(Message.ShuffleReply.class);
        assertThat(node.passive()).containsExactlyInAnyOrder(O, S, T); // they replace the peers that were sent
    }

    @Test
    void anOversizedShuffleExceedsNoLimit() {
        List<Address> flood = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) flood.add(HyParViewNet.address(1000 + i));
        receive(B, new Message.Join());
        receive(B, new Message.ShuffleReply(flood));
        assertThat(node.passive()).hasSize(3);
    }

    @ParameterizedTest(name = "{2} % crash at once: {3} of the survivors in one component after 2 cycles")
    @CsvSource({"500, 2000, 50, 0.999", "500, 2000, 80, 0.999", "1000, 10000, 90, 0.99", "2000, 4000, 95, 0.90"})
    @Tag("nightly")
    void survivorsOfAMassCrashFindEachOther(int quickSize, int nightlySize, int percent, double fraction) {
        int size = TestRuns.size(quickSize, nightlySize);
        HyParViewNet overlay = new HyParViewNet(size, 42);
        for (int i = 0; i < 30; i++) overlay.cycle();
        assertThat(overlay.largestComponent()).isEqualTo(size);
        assertThat(overlay.asymmetricLinks()).isZero();
        int survivors = size - size * percent / 100;
        overlay.crash(survivors, size);
        overlay.cycle();
        overlay.cycle();
        assertThat(overlay.largestComponent() / (double) survivors).isGreaterThanOrEqualTo(fraction);
        assertThat(overlay.asymmetricLinks()).isZero();
    }

    @Test
    void aContactIsInNoMorePassiveViewsThanOthers() {
        HyParViewNet net = new HyParViewNet(1_000, 1);
        for (int i = 0; i < 3; i++) net.cycle();

        assertThat(net.nodes.stream()
                        .filter(node -> node.passive().contains(HyParViewNet.address(0)))
                        .count())
                .isLessThan(3 * 30);
    }

    @Test
    void aJoinerWhoseWalksAreLostInsistsOnItsContact() {
        HyParView joiner = new HyParView(
                HyParViewNet.address(1), HyParView.Settings.of(Long.MAX_VALUE / 2, 100), new SplittableRandom(1));
        Address contact = HyParViewNet.address(0);
        List<HyParView.Effect> effects = new ArrayList<>();
        joiner.handle(new HyParView.Input.JoinBy(contact), 0, effects);
        joiner.handle(new HyParView.Input.Received(contact, new HyParView.Message.NeighborReply(false)), 0, effects);
        effects.clear();

        joiner.handle(new HyParView.Input.Tick(), 100, effects);

        assertThat(effects).containsExactly(new HyParView.Effect.Send(contact, new HyParView.Message.Neighbor(true)));
    }
}
