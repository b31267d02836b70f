package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.ObserverSettings;
import dev.grapevine.cassandra.wire.ConnectionType;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.cassandra.wire.Verb;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** An observer of a single-node cluster whose messages the test supplies. The first echo has been answered. */
final class ScriptedNode {
    static final long SECOND = 1_000_000_000L;
    static final long EPOCH_MILLIS = 1_797_000_000_000L;
    static final Address NODE = Address.parse("10.0.0.1", 7000);
    static final Address SELF = Address.parse("10.0.0.9", 7100);

    final List<CassandraEvent> events = new ArrayList<>();
    long nowNanos;
    long streams;
    private final ObserverMachine observer =
            new ObserverMachine(ObserverSettings.of("gvtest", SELF, List.of(NODE)), new SplittableRandom(1));
    private final Effects effects = new Effects();
    private final long link;

    ScriptedNode() {
        handle(new Input.WallClock(EPOCH_MILLIS));
        handle(new Input.Tick());
        link = accept();
        send(link, Initiate.of(NODE, ConnectionType.URGENT).encode());
        send(link, Message.of(1, 0, 10_000, Verb.ECHO_RSP, new byte[0]).encode());
    }

    List<Effect> handle(Input input) {
        effects.clear();
        observer.handle(input, nowNanos, effects);
        for (Effect effect : effects.list())
            if (effect instanceof Effect.Publish(CassandraEvent event)) events.add(event);
        return List.copyOf(effects.list());
    }

    long accept() {
        handle(new Input.StreamAccepted(--streams, NODE));
        return streams;
    }

    List<Effect> send(long stream, ByteBuffer bytes) {
        return handle(new Input.StreamBytes(stream, bytes));
    }

    ClusterSnapshot snapshot() {
        for (Effect effect : handle(new Input.CommandReceived(1, new CassandraCommand.GetSnapshot())))
            if (effect instanceof Effect.Complete(long id, ClusterSnapshot snapshot)) return snapshot;
        throw new AssertionError("the command did not complete");
    }

    /** Runs for some seconds, in which the node responds to every SYN with its full state. */
    void run(int seconds, Map<Address, EndpointState> known) {
        for (int i = 0; i < seconds; i++) {
            nowNanos += SECOND;
            handle(new Input.Tick());
            send(
                    link,
                    Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new Gossip.Ack(List.of(), known).encode())
                            .encode());
        }
    }
}
