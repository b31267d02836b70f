package dev.grapevine.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.redis.RedisEvent.ClusterEvent;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.BusCodec;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Gossip;
import dev.grapevine.redis.bus.Message.GossipType;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests how an observer reports resharding, manual failover and resets. */
class OperatorTest {
    private static final String SELF = "f".repeat(40);
    private static final String A = "a".repeat(40);
    private static final String B = "b".repeat(40);
    private static final long MILLI = 1_000_000;

    private final Effects effects = new Effects();
    private final List<ClusterEvent> events = new ArrayList<>();
    private final RedisMachine observer = new RedisMachine(
            new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, true),
            SELF + " 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n"
                    + A + " 127.0.0.1:7001@17001 master - 0 0 1 connected 0-99\n"
                    + B + " 127.0.0.1:7002@17002 slave " + A + " 0 0 1 connected\n",
            new SplittableRandom(1));
    private long nowMillis;
    private List<Message.Entry> entries = List.of(); // the gossip in the next message
    private String master = ""; // the sender's master in the next message
    private long currentEpoch; // in the next message, if it is above the config epoch

    OperatorTest() {
        handle(new Input.WallClock(1_700_000_000_000L));
        handle(new Input.StreamAccepted(-1, Address.loopback(40_001)));
        handle(new Input.StreamAccepted(-2, Address.loopback(40_002)));
    }

    private void handle(Input input) {
        effects.clear();
        observer.handle(input, nowMillis * MILLI, effects);
        for (Effect effect : effects.list())
            if (effect instanceof Effect.Publish(ClusterEvent event)) events.add(event);
    }

    private void advance(long millis) {
        for (long end = nowMillis + millis; nowMillis < end; nowMillis += 100) handle(new Input.Tick());
    }

    private void receive(
            long stream, String id, int port, GossipType type, BitSet slots, long epoch, int messageFlags) {
        Header header = new Header(
                port,
                Math.max(currentEpoch, epoch),
                epoch,
                0,
                id,
                slots,
                master,
                "127.0.0.1",
                0,
                port + 10_000,
                Flags.MASTER,
                false,
                messageFlags);
        Gossip gossip = new Gossip(type, entries, List.of(), 0);
        handle(new Input.StreamBytes(stream, BusCodec.encode(new Message(header, gossip))));
    }

    private List<ClusterEvent> events(Kind kind) {
        return events.stream().filter(event -> event.kind() == kind).toList();
    }

    @Test
    void slotsThatMoveOneByOneAreOneEvent() {
        BitSet slots = new BitSet();
        for (int slot = 0; slot < 50; slot++) {
            slots.set(slot);
            receive(-2, B, 7002, GossipType.PING, slots, 2, 0);
            advance(200);
        }
        assertThat(events(Kind.SLOTS_MOVED)).hasSize(1); // from the promotion
        advance(3_000);
        assertThat(events(Kind.SLOTS_MOVED))
                .extracting(ClusterEvent::message)
                .containsExactly(
                        "127.0.0.1:7002 has taken 1 slot from 127.0.0.1:7001",
                        "127.0.0.1:7002 has taken 49 slots from 127.0.0.1:7001");
    }

    @Test
    void thePausedFlagIsIgnoredAfterTheFailover() {
        BitSet slots = observer.context().cluster.find(A).slots;
        receive(-1, A, 7001, GossipType.PING, slots, 1, Header.PAUSED);
        receive(-1, A, 7001, GossipType.PING, slots, 1, Header.PAUSED);
        receive(-2, B, 7002, GossipType.PING, (BitSet) slots.clone(), 2, Header.PAUSED);
        receive(-2, B, 7002, GossipType.PING, (BitSet) slots.clone(), 2, Header.PAUSED);
        assertThat(events(Kind.PAUSED)).extracting(ClusterEvent::node).containsExactly("127.0.0.1:7001");
        receive(-2, B, 7002, GossipType.PING, (BitSet) slots.clone(), 2, 0);
        master = A;
        receive(-2, B, 7002, GossipType.PING, (BitSet) slots.clone(), 3, Header.PAUSED);
        assertThat(events(Kind.PAUSED)).hasSize(1);
        assertThat(events(Kind.PROMOTED))
                .singleElement()
                .satisfies(event ->
                        assertThat(event.evidence()).singleElement().asString().contains("paused writes"));
    }

    /** Each pair of nodes has two links, so what a node sent as a replica can arrive after its promotion. */
    @Test
    void aHeaderThatThePromotionOvertookDoesNotUndoIt() {
        BitSet slots = (BitSet) observer.context().cluster.find(A).slots.clone();
        advance(100);
        long outbound = observer.context().cluster.find(B).outbound.stream;
        handle(new Input.StreamConnected(outbound));
        receive(outbound, B, 7002, GossipType.PONG, slots, 2, 0);
        assertThat(events(Kind.PROMOTED)).hasSize(1);
        events.clear();

        master = A;
        receive(-2, B, 7002, GossipType.PING, slots, 1, 0);
        assertThat(observer.context().cluster.find(B).slots).isEqualTo(slots);
        assertThat(events).isEmpty();
    }

    /** The candidate and the voters already have the epoch with which the candidate is then promoted. */
    @Test
    void headersFromDuringTheElectionDoNotUndoTheFailover() {
        BitSet slots = (BitSet) observer.context().cluster.find(A).slots.clone();
        currentEpoch = 2;
        master = B;
        receive(-1, A, 7001, GossipType.PING, slots, 2, 0);
        assertThat(events(Kind.PROMOTED)).hasSize(1);
        events.clear();

        master = A;
        receive(-2, B, 7002, GossipType.PING, slots, 1, 0);
        assertThat(observer.context().cluster.find(B).slots).isEqualTo(slots);
        advance(100);
        long outbound = observer.context().cluster.find(A).outbound.stream;
        handle(new Input.StreamConnected(outbound));
        master = "";
        receive(outbound, A, 7001, GossipType.PONG, slots, 1, 0);
        assertThat(events(Kind.MASTER_CHANGED)).isEmpty();
    }

    @Test
    void aPromotedNodeMayFollowItsFormerMasterForOtherSlots() {
        BitSet slots = (BitSet) observer.context().cluster.find(A).slots.clone();
        currentEpoch = 2;
        receive(-2, B, 7002, GossipType.PING, slots, 2, 0);

        BitSet others = new BitSet();
        others.set(100);
        master = A;
        receive(-2, B, 7002, GossipType.PING, others, 1, 0);
        assertThat(events(Kind.MASTER_CHANGED))
                .extracting(ClusterEvent::message)
                .containsExactly("127.0.0.1:7002 is now a replica of 127.0.0.1:7001");
    }

    /** The observer has started just after a failover, of which the first node that it hears from does not know yet. */
    @Test
    void aRoleThatCorrectsStaleGossipIsNoChange() {
        String demoted = "c".repeat(40);
        String promoted = "d".repeat(40);
        entries = List.of(entry(demoted, 7003, Flags.MASTER), entry(promoted, 7004, Flags.REPLICA));
        receive(-1, A, 7001, GossipType.PING, observer.context().cluster.find(A).slots, 1, 0);
        entries = List.of();

        BitSet slots = new BitSet();
        slots.set(100, Slots.COUNT);
        master = promoted;
        handle(new Input.StreamAccepted(-3, Address.loopback(40_003)));
        receive(-3, demoted, 7003, GossipType.PING, slots, 2, 0);
        assertThat(observer.context().cluster.find(demoted).master.id).isEqualTo(promoted);
        assertThat(observer.context().cluster.find(promoted).slots).isEqualTo(slots);
        assertThat(events).extracting(ClusterEvent::kind).doesNotContain(Kind.MASTER_CHANGED, Kind.PROMOTED);
    }

    @Test
    void aMasterThatWasSilentDuringItsFailoverIsReportedWhenItReturnsAsAReplica() {
        BitSet slots = (BitSet) observer.context().cluster.find(A).slots.clone();
        receive(-2, B, 7002, GossipType.PING, slots, 2, 0);
        master = B;
        receive(-1, A, 7001, GossipType.PING, slots, 2, 0);
        assertThat(events(Kind.MASTER_CHANGED))
                .extracting(ClusterEvent::message)
                .containsExactly("127.0.0.1:7001 is now a replica of 127.0.0.1:7002");
    }

    private static Message.Entry entry(String id, int port, int flags) {
        return new Message.Entry(id, 0, 0, "127.0.0.1", port, port + 10_000, flags, 0);
    }

    @Test
    void twoProcessesWithOneIdAreOneEvent() {
        BitSet slots = observer.context().cluster.find(A).slots;
        receive(-1, A, 7003, GossipType.PING, slots, 1, 0);
        assertThat(events(Kind.DUPLICATE_ID)).as("it may have moved").isEmpty();
        for (int port : List.of(7001, 7003, 7001)) receive(-1, A, port, GossipType.PING, slots, 1, 0);
        assertThat(events(Kind.ADDRESS_CHANGED)).hasSize(1);
        assertThat(events(Kind.DUPLICATE_ID)).singleElement().asString().contains(A, ":17001", ":17003");
    }

    @Test
    void noticesACopyOfItself() {
        BitSet slots = observer.context().cluster.find(A).slots;
        entries = List.of(entry(SELF, 7009, Flags.REPLICA));
        receive(-1, A, 7001, GossipType.PING, slots, 1, 0);
        assertThat(events(Kind.DUPLICATE_ID)).as("it may have restarted").isEmpty();
        advance(11_000);
        receive(-1, A, 7001, GossipType.PING, slots, 1, 0);
        assertThat(events(Kind.DUPLICATE_ID)).singleElement().asString().contains(SELF, ":17009");
    }

    @Test
    void aMasterThatWasNeverHeardIsNeitherFailedNorWithoutSlots() {
        events.clear(); // the stored table covers only 100 slots
        String silent = "c".repeat(40);
        entries = List.of(entry(silent, 7003, Flags.MASTER | Flags.PFAIL));
        BitSet slots = observer.context().cluster.find(A).slots;
        receive(-1, A, 7001, GossipType.PING, slots, 1, 0);
        advance(100);
        observer.context().cluster.find(silent).set(Flags.PFAIL);
        for (int i = 0; i < 4; i++) {
            receive(-1, A, 7001, GossipType.PING, slots, 1, 0);
            advance(1_000);
        }
        assertThat(events(Kind.FAILED)).as("one master is no majority").isEmpty();
        assertThat(events(Kind.COVERAGE)).isEmpty();
        assertThat(observer.context().slots.warnings())
                .containsExactly(
                        "the owner of slots 100-16383 is unknown: this node has not heard from 127.0.0.1:7003");

        // Its replica tells which slots it has.
        BitSet rest = new BitSet();
        rest.set(100, Slots.COUNT);
        master = silent;
        receive(-2, B, 7002, GossipType.PING, rest, 2, 0);
        assertThat(observer.context().cluster.find(silent).slots).isEqualTo(rest);
    }

    @Test
    void aNodeThatWasResetIsAnotherNode() {
        advance(100);
        handle(new Input.StreamConnected(1));
        String reset = "c".repeat(40);
        receive(1, reset, 7001, GossipType.PONG, new BitSet(), 0, 0);
        assertThat(events(Kind.REPLACED)).extracting(ClusterEvent::node).containsExactly("127.0.0.1:7001");

        // An operator adds it again, and it takes the slots.
        entries = List.of(entry(B, 7002, Flags.REPLICA));
        handle(new Input.CommandReceived(1, new RedisCommand.Meet(Address.loopback(17_001))));
        advance(200);
        for (long stream = 2; observer.context().cluster.find(reset) == null; stream++) {
            handle(new Input.StreamConnected(stream));
            receive(stream, reset, 7001, GossipType.PONG, new BitSet(), 0, 0);
        }
        assertThat(observer.context().cluster.find(reset).name()).isEqualTo("127.0.0.1:7001");
        assertThat(observer.context().cluster.find(A).name()).isEqualTo(A);
        BitSet slots = (BitSet) observer.context().cluster.find(A).slots.clone();
        for (int i = 0; i < 100; i++) {
            receive(observer.context().cluster.find(reset).outbound.stream, reset, 7001, GossipType.PONG, slots, 5, 0);
            advance(1_000);
        }
        assertThat(events(Kind.SLOTS_MOVED))
                .extracting(ClusterEvent::message)
                .containsExactly("127.0.0.1:7001 has taken 100 slots from " + A);
        assertThat(observer.context().cluster.find(A))
                .as("it is gone, and owns nothing")
                .isNull();
    }
}
