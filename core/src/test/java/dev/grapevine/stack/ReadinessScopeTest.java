package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.Explorer;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.SmallScope;
import dev.grapevine.protocol.SmallScope.Bounds;
import dev.grapevine.state.Disk;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** n0 is ready and has a write. Two newcomers join, and n0 may end at any step. */
class ReadinessScopeTest {
    private static final List<Bounds> BOUNDS = TestRuns.scope(
            List.of(new Bounds(12, 2, 0), new Bounds(8, 1, 1)), List.of(new Bounds(16, 2, 1), new Bounds(6, 3, 1)));
    private static final int[] CUT_OFF = TestRuns.scope(new int[] {1}, new int[] {1, 2}); // n1 gets the data first
    private static final long SECOND = 1_000_000_000L;
    private static final StateKey KEY = StateKey.shared(Namespaces.lwwMap("map"), "key");

    private enum Ending {
        CRASHES,
        RESTARTS_WITH_ITS_DISK,
        RESTARTS_WITHOUT_ITS_DISK
    }

    private enum Situation {
        READY_AFTER_THE_FIRST_MEMBER_ENDED,
        ONLY_READY_MEMBER_IS_CUT_OFF,
        WRITE_ENDED_WITH_ITS_ONLY_HOLDER
    }

    @Test
    @Tag("slow")
    void readyMeansInSync() {
        Explorer.Search search = Explorer.explore(explorer -> new World(explorer).run());

        assertThat(search.schedules()).isGreaterThan(500);
        assertThat(search.reached()).containsAll(List.of(Situation.values()));
    }

    private static final class World implements ProtocolNet.Observer<SyncedReplica.Message> {
        final Explorer explorer;
        final ProtocolNet<SyncedReplica.Message, Command, SyncedReplica> net =
                new ProtocolNet<>(SyncedReplica.Message::decode, SyncedReplica::new, 1);
        final Disk firstDisk = new Disk();
        final boolean[] isReady = {true, false, false};
        final boolean[] hasHeardOfReadyMember = new boolean[3];
        boolean hasFirstEnded;

        World(Explorer explorer) {
            this.explorer = explorer;
        }

        void run() {
            var scope = new SmallScope<>(explorer, net);
            net.observe(this);
            net.add();
            net.submit(0, new StateCommand.Write(KEY, new byte[1], null, true));
            startSync(0);
            scope.run(2 * SECOND);
            if (!net.node(0).sync.isInSync()) throw new AssertionError("n0 is not ready");
            startSync(net.add());
            startSync(net.add());
            scope.runUntil(arrival -> arrival.from() == 0); // its first response
            scope.allowOneOf(List.of(Ending.values()), this::end, 0);
            scope.allow("is cut off", node -> net.partition(0, node == 1 ? 1 : 0, node == 2 ? 1 : 0), CUT_OFF);
            scope.runWithFaults(explorer.choose(BOUNDS));
            scope.run(2 * SECOND);
            if (nodes().filter(node -> isReady[node])
                            .allMatch(node -> net.network().group(node) == 1)
                    && nodes().anyMatch(node -> isReady[node])) explorer.reach(Situation.ONLY_READY_MEMBER_IS_CUT_OFF);
            net.heal();
            scope.settle();
            // A newcomer waits for a failed member that may hold the data, unless another one is ready.
            boolean mayWait = !net.isUp(0) && nodes().noneMatch(node -> isReady[node]);
            if (!mayWait && !nodes().allMatch(node -> isReady[node])) throw new AssertionError("not all are ready");
        }

        /** Starts once the node has its member list. The sync goes on after the timeout. */
        void startSync(int node) {
            net.network().after(0, () -> net.submit(node, new SyncCommand.Await(SECOND)));
        }

        void end(Ending ending) {
            hasFirstEnded = true;
            isReady[0] = false;
            hasHeardOfReadyMember[0] = false;
            if (ending == Ending.CRASHES) {
                net.crash(0);
                return;
            }
            net.restart(0);
            if (ending == Ending.RESTARTS_WITH_ITS_DISK) net.submit(0, firstDisk.restore());
            startSync(0);
        }

        @Override
        public void published(int node, Event event) {
            if (node == 0) firstDisk.write(event);
        }

        @Override
        public void handled(int node) {
            InitialSync sync = net.node(node).sync;
            if (isReady[node]) return;
            isReady[node] = sync.isInSync();
            if (isReady[node]) onReady(node);
            else hasHeardOfReadyMember[node] |= !sync.lacksInSyncPeer();
        }

        void onReady(int node) {
            if (hasFirstEnded) explorer.reach(Situation.READY_AFTER_THE_FIRST_MEMBER_ENDED);
            if (hasWrite(node)) return;
            if (nodes().noneMatch(this::hasWrite)) {
                explorer.reach(Situation.WRITE_ENDED_WITH_ITS_ONLY_HOLDER);
                return;
            }
            // Newcomers that reach only each other cannot tell a cluster from none.
            boolean isColdStart = nodes().filter(other -> net.network().connects(node, other))
                    .noneMatch(other -> hasHeardOfReadyMember[other] || hasWrite(other));
            if (!isColdStart) throw new AssertionError("n" + node + " is ready without the write");
        }

        boolean hasWrite(int node) {
            return net.node(node).state.store().get(KEY) != null;
        }

        /** Returns the nodes that run. */
        IntStream nodes() {
            return IntStream.range(0, net.size()).filter(net::isUp);
        }
    }
}
