package dev.grapevine.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.redis.RedisEvent.Happened;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.BusCodec;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Gossip;
import dev.grapevine.redis.bus.Message.Greeting;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** What operators do to a cluster, as an observer sees and tells it. */
class OperatorTest {
    private static final String SELF = "f".repeat(40);
    private static final String A = "a".repeat(40);
    private static final String B = "b".repeat(40);
    private static final long MILLI = 1_000_000;

    private final Effects effects = new Effects();
    private final List<Happened> events = new ArrayList<>();
    private final RedisMachine observer = new RedisMachine(
            new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, true),
            SELF + " 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n"
                    + A + " 127.0.0.1:7001@17001 master - 0 0 1 connected 0-99\n"
                    + B + " 127.0.0.1:7002@17002 slave " + A + " 0 0 1 connected\n",
            new SplittableRandom(1));
    private long nowMillis;
    private String master = ""; // of whoever speaks

    OperatorTest() {
        give(new Input.WallClock(1_700_000_000_000L));
        give(new Input.StreamAccepted(-1, Address.loopback(40_001)));
        give(new Input.StreamAccepted(-2, Address.loopback(40_002)));
    }

    private void give(Input input) {
        effects.clear();
        observer.handle(input, nowMillis * MILLI, effects);
        for (Effect each : effects.list()) if (each instanceof Effect.Publish(Happened happened)) events.add(happened);
    }

    private void pass(long millis) {
        for (long end = nowMillis + millis; nowMillis < end; nowMillis += 100) give(new Input.Tick());
    }

    private void say(long stream, String id, int port, Greeting greeting, BitSet slots, long epoch, int marks) {
        Header header = new Header(
                port, epoch, epoch, 0, id, slots, master, "127.0.0.1", 0, port + 10_000, Flags.MASTER, false, marks);
        Gossip gossip = new Gossip(greeting, List.of(), List.of(), 0);
        give(new Input.StreamBytes(stream, BusCodec.encode(new Message(header, gossip))));
    }

    private List<Happened> events(Kind kind) {
        return events.stream().filter(each -> each.kind() == kind).toList();
    }

    @Test
    void slotsThatMoveOneByOneAreOneEvent() {
        BitSet slots = new BitSet();
        for (int slot = 0; slot < 50; slot++) {
            slots.set(slot);
            say(-2, B, 7002, Greeting.PING, slots, 2, 0);
            pass(200);
        }
        assertThat(events(Kind.SLOTS_TAKEN)).hasSize(1); // that of the promotion
        pass(3_000);
        assertThat(events(Kind.SLOTS_TAKEN))
                .extracting(Happened::sentence)
                .containsExactly(
                        "127.0.0.1:7002 has taken 1 slot from 127.0.0.1:7001",
                        "127.0.0.1:7002 has taken 49 slots from 127.0.0.1:7001");
    }

    @Test
    void theMarkOfAPausedMasterMeansNothingOnceTheReplicaHasWon() {
        BitSet slots = observer.context().cluster.find(A).slots;
        say(-1, A, 7001, Greeting.PING, slots, 1, Header.PAUSED);
        say(-1, A, 7001, Greeting.PING, slots, 1, Header.PAUSED);
        say(-2, B, 7002, Greeting.PING, (BitSet) slots.clone(), 2, Header.PAUSED);
        say(-2, B, 7002, Greeting.PING, (BitSet) slots.clone(), 2, Header.PAUSED);
        assertThat(events(Kind.PAUSED)).extracting(Happened::node).containsExactly("127.0.0.1:7001");
        say(-2, B, 7002, Greeting.PING, (BitSet) slots.clone(), 2, 0);
        master = A;
        say(-2, B, 7002, Greeting.PING, (BitSet) slots.clone(), 3, Header.PAUSED);
        assertThat(events(Kind.PAUSED)).hasSize(1);
        assertThat(events(Kind.PROMOTED))
                .singleElement()
                .satisfies(each ->
                        assertThat(each.evidence()).singleElement().asString().contains("takes no writes"));
    }

    @Test
    void aNodeThatWasResetIsAnotherNode() {
        pass(100);
        give(new Input.StreamConnected(1));
        String reset = "c".repeat(40);
        say(1, reset, 7001, Greeting.PONG, new BitSet(), 0, 0);
        assertThat(events(Kind.REPLACED)).extracting(Happened::node).containsExactly("127.0.0.1:7001");

        // An operator adds it again, and it takes the slots.
        give(new Input.CommandReceived(1, new RedisCommand.Meet(Address.loopback(17_001))));
        pass(200);
        for (long stream = 2; observer.context().cluster.find(reset) == null; stream++) {
            give(new Input.StreamConnected(stream));
            say(stream, reset, 7001, Greeting.PONG, new BitSet(), 0, 0);
        }
        assertThat(observer.context().cluster.find(reset).name()).isEqualTo("127.0.0.1:7001");
        assertThat(observer.context().cluster.find(A).name()).isEqualTo(A);
        BitSet slots = (BitSet) observer.context().cluster.find(A).slots.clone();
        for (int i = 0; i < 100; i++) {
            say(observer.context().cluster.find(reset).outbound.stream, reset, 7001, Greeting.PONG, slots, 5, 0);
            pass(1_000);
        }
        assertThat(events(Kind.SLOTS_TAKEN))
                .extracting(Happened::sentence)
                .containsExactly("127.0.0.1:7001 has taken 100 slots from " + A);
        assertThat(observer.context().cluster.find(A))
                .as("it is gone, and owns nothing")
                .isNull();
    }
}
