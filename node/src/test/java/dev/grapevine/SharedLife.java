package dev.grapevine;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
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
import dev.grapevine.store.Victim;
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
 * One process of a node that writes shared entries and stores them in real files. Step {@code n} makes update {@code n
 * - first + 1} of this process: it writes {@code n} under {@code key(n)}, and every fourth step removes what the step
 * before wrote. The node is alone in its view, so it also forgets removals. Run as a real process, it continues until
 * it is killed and reports how far it is stored.
 */
final class SharedLife implements AutoCloseable {
    private static final String SPACE = Namespaces.multiValueMap("kept");
    private static final int KEYS = 40;

    final StateReplica replica;
    final int first;
    private final NodeStore entries;
    private final Member self;
    private final List<Effect<StateMessage>> effects = new ArrayList<>();
    private long nowNanos;

    SharedLife(Path directory, long generation, int first) {
        this.first = first;
        entries = new NodeStore(directory, Duration.ofDays(1));
        self = new Member("a", generation, 0, Status.ALIVE, Address.loopback(1), Tags.NONE, 1, 1);
        replica = new StateReplica(
                "a",
                generation,
                new StateSettings(100_000_000L, 10_000_000_000L, 1 << 20, 1_000_000, 256 << 20, 1e6),
                new SplittableRandom(generation));
        replica.enablePersistence();
        entries.restore(replica, command -> {
            if (command instanceof StateCommand.Restore restore) give(new Input.CommandReceived<>(0, restore));
        });
    }

    /** A node that knows only itself. */
    private record Alone(long nowNanos, Member self) implements ProtocolContext {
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

    /**
     * The value of a key after step {@code last}, if the value was {@code before} before step {@code first}; 0 for
     * none.
     */
    static int shown(StateKey key, int before, int first, int last) {
        for (int step = last; step >= first; step--) if (key(step).equals(key)) return removes(step) ? 0 : step;
        return before;
    }

    void step(int step) {
        nowNanos += 10_000_000;
        byte[] value = removes(step) ? null : value(step);
        give(new Input.CommandReceived<>(step, new StateCommand.Write(key(step), value, null, false)));
        if (replica.nextDeadlineNanos() <= nowNanos) give(new Input.Tick<>());
    }

    // Some values are large, which are sent and stored apart.
    private static byte[] value(int step) {
        return ByteBuffer.allocate(step % 16 == 5 ? 3000 : 4).putInt(step).array();
    }

    private void give(Input<StateMessage, StateCommand> input) {
        replica.handle(input, new Alone(nowNanos, self), effects);
        for (Effect<StateMessage> effect : effects)
            if (effect instanceof Effect.Publish<StateMessage>(var event)) entries.onEvent(event);
        effects.clear();
    }

    void flush() throws ExecutionException, InterruptedException {
        entries.flush().get();
    }

    /** The value of every key, which is the number of a step. */
    Map<StateKey, Integer> shown() {
        Map<StateKey, Integer> shown = new TreeMap<>();
        for (Map.Entry<StateKey, Entry> each : replica.store().entries().entrySet())
            if (!each.getValue().isTombstone()) {
                if (each.getValue().siblings().size() != 1) throw new AssertionError("siblings of one writer: " + each);
                byte[] bytes = each.getValue().latest().value().bytes();
                int step = ByteBuffer.wrap(bytes).getInt();
                if (bytes.length != value(step).length)
                    throw new AssertionError("a value of " + bytes.length + " bytes");
                shown.put(each.getKey(), step);
            }
        return shown;
    }

    @Override
    public void close() {
        entries.close();
    }

    /** Arguments: the directory, the generation, the first step. */
    public static void main(String[] arguments) throws IOException, InterruptedException, ExecutionException {
        int step = Integer.parseInt(arguments[2]);
        SharedLife life = new SharedLife(Path.of(arguments[0]), Long.parseLong(arguments[1]), step);
        while (true) {
            for (int i = 0; i < 12; i++) life.step(step++);
            life.flush();
            Victim.report(Integer.toString(step)); // all earlier steps are stored
        }
    }
}
