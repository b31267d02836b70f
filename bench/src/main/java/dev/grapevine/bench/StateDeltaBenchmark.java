package dev.grapevine.bench;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateMessage;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StateSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/** Measures building the delta for a peer that lacks the latest updates of a node with 10,000 keys. */
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class StateDeltaBenchmark extends Microbenchmark {
    private static final int KEYS = 10_000;
    private static final Address PEER = Address.loopback(1);

    /** A node that knows only itself. */
    private record SingleNodeContext(long nowNanos, Member self) implements ProtocolContext {
        @Override
        public long epochMillis() {
            return nowNanos / 1_000_000;
        }

        @Override
        public @Nullable Member member(String name) {
            return null;
        }

        @Override
        public int liveMembers() {
            return 1;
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
            return MemberSnapshot.EMPTY;
        }

        @Override
        public int maxDatagramBytes() {
            return 1200;
        }
    }

    /** How many updates the peer lacks. */
    @Param({"1", "100", "2000"})
    int missing;

    private final StateReplica replica = new StateReplica(
            "a",
            1,
            new StateSettings(200_000_000L, 10_000_000_000L, StateSettings.UNLIMITED),
            RandomGeneratorFactory.of("L64X128MixRandom").create(1),
            1);
    private final Member self = new Member("a", 1, 0, Status.ALIVE, PEER, Tags.NONE, 1, 1);
    private Input<StateMessage, StateCommand> request = new Input.Tick<>();
    private final List<Effect<StateMessage>> effects = new ArrayList<>();
    private long nowNanos;

    /** Writes the keys. */
    @Setup
    public void write() {
        for (int i = 0; i < KEYS; i++) {
            nowNanos += 1_000_000;
            replica.handle(
                    new Input.CommandReceived<>(
                            i, new StateCommand.Write(StateKey.nodeState("a", "key-" + i), new byte[16], null, false)),
                    new SingleNodeContext(nowNanos, self),
                    effects);
            effects.clear();
        }
        long origin = replica.nodeStateOrigin().hash();
        request = new Input.Received<>(
                PEER,
                new StateMessage.Pull(
                        1, 1 << 20, 0, List.of(new StateMessage.OriginVersion(origin, KEYS - missing, 0))));
    }

    /** Handles one request and returns the number of messages sent. */
    @Benchmark
    public int buildDelta() {
        replica.handle(request, new SingleNodeContext(++nowNanos, self), effects);
        int messages = effects.size();
        effects.clear();
        return messages;
    }
}
