package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Command;
import dev.grapevine.core.Explorer;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.SmallScope;
import dev.grapevine.protocol.SmallScope.Bounds;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** n0 makes three writes and may crash. n1 is ready, and n2 joins at any step. */
class WriterCrashScopeTest {
    private static final List<Bounds> BOUNDS =
            TestRuns.scope(List.of(new Bounds(4, 3, 1)), List.of(new Bounds(8, 4, 2)));
    private static final long SECOND = 1_000_000_000L;
    private static final List<StateKey> KEYS = IntStream.range(0, 3)
            .mapToObj(i -> StateKey.shared(Namespaces.lwwMap("map"), "k" + i))
            .toList();
    private static final String GAP = "n1 has a write of the crashed n0, but not an earlier one";

    @Test
    @Tag("slow")
    void aNewcomerIsReadyOnlyWithWhatAllReadyMembersHad() {
        Explorer.Search search = Explorer.explore(explorer -> new World(explorer).run());

        assertThat(search.schedules()).isGreaterThan(200);
        assertThat(search.reached()).contains(GAP);
    }

    private static final class World implements ProtocolNet.Observer<SyncedReplica.Message> {
        final Explorer explorer;
        final ProtocolNet<SyncedReplica.Message, Command, SyncedReplica> net =
                new ProtocolNet<>(SyncedReplica.Message::decode, SyncedReplica::new, 1);
        List<StateKey> owed = List.of();

        World(Explorer explorer) {
            this.explorer = explorer;
        }

        void run() {
            var scope = new SmallScope<>(explorer, net);
            net.observe(this);
            startSync(net.add());
            startSync(net.add());
            scope.run(2 * SECOND);
            for (int i = 0; i < KEYS.size(); i++) {
                var write = new StateCommand.Write(KEYS.get(i), new byte[1], null, true);
                net.network().after(i * SECOND / 100, () -> {
                    if (net.isUp(0)) net.submit(0, write);
                });
            }
            scope.allow("crashes", net::crash, 0);
            scope.allow("joins", node -> join(), 2);
            scope.runWithFaults(explorer.choose(BOUNDS));
            if (net.size() < 3) join();
            scope.settle();
            if (!net.node(2).sync.isInSync()) throw new AssertionError("n2 is not ready");
        }

        void join() {
            owed = keys(1); // n0 has them too
            if (!net.isUp(0) && !KEYS.subList(0, owed.size()).equals(owed)) explorer.reach(GAP);
            startSync(net.add());
        }

        void startSync(int node) {
            net.network().after(0, () -> net.submit(node, new SyncCommand.Await(SECOND)));
        }

        @Override
        public void handled(int node) {
            if (node == 2 && net.node(2).sync.isInSync() && !keys(2).containsAll(owed))
                throw new AssertionError("n2 is ready with " + keys(2) + " instead of " + owed);
        }

        List<StateKey> keys(int node) {
            return KEYS.stream()
                    .filter(key -> net.node(node).state.store().get(key) != null)
                    .toList();
        }
    }
}
