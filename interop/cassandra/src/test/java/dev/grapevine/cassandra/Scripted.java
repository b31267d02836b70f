package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.LinkKind;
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

/** An observer, and the only node of a cluster, whose part the test plays. The node has answered the first echo. */
final class Scripted {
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

    Scripted() {
        give(new Input.WallClock(EPOCH_MILLIS));
        give(new Input.Tick());
        link = accept();
        send(link, Initiate.of(NODE, LinkKind.URGENT).encode());
        send(link, Message.of(1, 0, 10_000, Verb.ECHO_RSP, new byte[0]).encode());
    }

    List<Effect> give(Input input) {
        effects.clear();
        observer.handle(input, nowNanos, effects);
        for (Effect each : effects.list()) if (each instanceof Effect.Publish(CassandraEvent event)) events.add(event);
        return List.copyOf(effects.list());
    }

    long accept() {
        give(new Input.StreamAccepted(--streams, NODE));
        return streams;
    }

    List<Effect> send(long stream, ByteBuffer bytes) {
        return give(new Input.StreamBytes(stream, bytes));
    }

    Picture look() {
        for (Effect each : give(new Input.CommandReceived(1, new CassandraCommand.Look())))
            if (each instanceof Effect.Complete(long id, Picture picture)) return picture;
        throw new AssertionError("no answer");
    }

    /** Runs for some seconds, in which the node answers every question with all that it knows. */
    void run(int seconds, Map<Address, EndpointState> known) {
        for (int i = 0; i < seconds; i++) {
            nowNanos += SECOND;
            give(new Input.Tick());
            send(
                    link,
                    Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new Gossip.Ack(List.of(), known).encode())
                            .encode());
        }
    }
}
