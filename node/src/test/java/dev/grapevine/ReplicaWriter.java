package dev.grapevine;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateMessage;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StateSettings;
import dev.grapevine.store.ChildProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * One generation of a replica that writes shared entries to real files. Step {@code n} is update {@code n - first + 1}
 * of this generation: it writes {@code n} to {@code key(n)}, except that every fourth step deletes the previous step's
 * key. The replica has no peers, so it also garbage-collects tombstones. As a child process, it runs until it is killed
 * and prints its progress after each flush.
 */
final class ReplicaWriter implements AutoCloseable {
    private static final String SPACE = Namespaces.multiValueMap("kept");
    private static final int KEYS = 40;

    final StateReplica replica;
    final int first;
    private final NodeStore store;
    private final Member self;
    private final List<Effect<StateMessage>> effects = new ArrayList<>();
    private long nowNanos;

    ReplicaWriter(Path directory, long generation, int first) {
        this.first = first;
        store = new NodeStore(directory, Duration.ofDays(1));
        self = new Member("a", generation, 0, Status.ALIVE, Address.loopback(1), Tags.NONE, 1, 1);
        replica = new StateReplica(
                "a",
                generation,
                new StateSettings(100_000_000L, 10_000_000_000L, 1 << 20),
                new SplittableRandom(generation),
                generation);
        replica.enablePersistence();
        store.restore(replica, command -> {
            if (command instanceof StateCommand.Restore restore) deliver(new Input.CommandReceived<>(0, restore));
        });
    }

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

    static StateKey key(int step) {
        return StateKey.shared(SPACE, "k" + Math.floorMod((removes(step) ? step - 1 : step) * 0x9E37_79B1, KEYS));
    }

    static boolean removes(int step) {
        return step % 4 == 3;
    }

    /** Returns a key's value after steps {@code first..last}, given its value {@code before}; 0 if it is absent. */
    static int visible(StateKey key, int before, int first, int last) {
        for (int step = last; step >= first; step--) if (key(step).equals(key)) return removes(step) ? 0 : step;
        return before;
    }

    void step(int step) {
        nowNanos += 10_000_000;
        byte[] value = removes(step) ? null : value(step);
        deliver(new Input.CommandReceived<>(step, new StateCommand.Write(key(step), value, null, false)));
        if (replica.nextDeadlineNanos() <= nowNanos) deliver(new Input.Tick<>());
    }

    // Some values are large enough to be stored separately from their entry.
    private static byte[] value(int step) {
        return ByteBuffer.allocate(step % 16 == 5 ? 3000 : 4).putInt(step).array();
    }

    private void deliver(Input<StateMessage, StateCommand> input) {
        replica.handle(input, new SingleNodeContext(nowNanos, self), effects);
        for (Effect<StateMessage> effect : effects)
            if (effect instanceof Effect.Publish<StateMessage>(var event)) store.onEvent(event);
        effects.clear();
    }

    void flush() throws ExecutionException, InterruptedException {
        store.flush().get();
    }

    /** Returns the value of every key, which is a step number. */
    Map<StateKey, Integer> visible() {
        Map<StateKey, Integer> visible = new TreeMap<>();
        for (Map.Entry<StateKey, Entry> entry : replica.store().entries().entrySet())
            if (!entry.getValue().isTombstone()) {
                if (entry.getValue().siblings().size() != 1)
                    throw new AssertionError("siblings of one writer: " + entry);
                byte[] bytes = entry.getValue().latest().value().bytes();
                int step = ByteBuffer.wrap(bytes).getInt();
                if (bytes.length != value(step).length)
                    throw new AssertionError("a value of " + bytes.length + " bytes");
                visible.put(entry.getKey(), step);
            }
        return visible;
    }

    @Override
    public void close() {
        store.close();
    }

    /** Arguments: the directory, the generation, the first step. */
    public static void main(String[] arguments) throws IOException, InterruptedException, ExecutionException {
        int step = Integer.parseInt(arguments[2]);
        ReplicaWriter writer = new ReplicaWriter(Path.of(arguments[0]), Long.parseLong(arguments[1]), step);
        while (true) {
            for (int i = 0; i < 12; i++) writer.step(step++);
            writer.flush();
            ChildProcess.report(Integer.toString(step)); // all earlier steps are durable
        }
    }
}
