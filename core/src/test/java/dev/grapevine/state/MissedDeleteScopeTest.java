package dev.grapevine.state;

import static dev.grapevine.state.ThreeReplicas.ALL;
import static dev.grapevine.state.ThreeReplicas.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Explorer;
import dev.grapevine.core.Limits;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.SmallScope;
import dev.grapevine.protocol.SmallScope.Bounds;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * n0 returns with a key of an LWW map that the others have deleted and collected, and so runs a full reconciliation.
 */
class MissedDeleteScopeTest {
    private static final List<Bounds> BOUNDS =
            TestRuns.scope(List.of(new Bounds(2, 3, 1)), List.of(new Bounds(8, 3, 1)));

    /** A change whose push is lost. One that arrives at once leaves nothing for the reconciliation to get wrong. */
    private enum Unheard {
        WRITES_AND_THE_PUSH_IS_LOST,
        DELETES_AND_THE_PUSH_IS_LOST
    }

    private record Write(LocalWrite version, boolean isDelete) {}

    @Test
    @Tag("slow")
    void noWriteIsLostAndNoDeleteIsUndone() {
        World past = new World(new ThreeReplicas(Limits.DEFAULT, 1_200 * SECOND), Map.of());
        for (int key = 0; key < 6; key++) past.write(2, "k" + key, false);
        past.replicas.net.run(SECOND);
        past.replicas.net.crash(0);
        for (int key = 0; key < 3; key++) past.write(2, "k" + key, true);
        past.replicas.net.run(120 * SECOND);
        assertThat(past.replicas.store(1).get(key("k0"))).as("collected").isNull();

        Explorer.Search search =
                Explorer.explore(explorer -> new World(past.replicas.restartedCopy(), past.lastWrites).run(explorer));

        assertThat(search.schedules()).isGreaterThan(300);
        assertThat(search.reached())
                .contains(CoverageProbe.MISSED_DELETE_RECONCILED, CoverageProbe.RECONCILIATION_TIMED_OUT);
    }

    /** Only the others can tell that its write is older than the delete, so n0 may show it until it has heard from them. */
    @Test
    @Tag("slow")
    void anUnheardWriteLosesToALaterDeleteThatWasCollected() {
        World past = new World(new ThreeReplicas(Limits.DEFAULT, 1_200 * SECOND), Map.of());
        for (int key = 0; key < 3; key++) past.writeUnheard(0, "k" + key, false);
        past.replicas.net.crash(0);
        past.replicas.net.run(SECOND);
        for (int key = 0; key < 3; key++) past.write(2, "k" + key, true);
        past.replicas.net.run(120 * SECOND);

        Explorer.Search search = Explorer.explore(explorer -> {
            World world = new World(past.replicas.restartedCopy(), past.lastWrites);
            var scope = new SmallScope<>(explorer, world.replicas.net);
            scope.runUntil(arrival -> arrival.message().get()
                    instanceof StateMessage.Stamped(var stamp, StateMessage.Comparison comparison));
            scope.runWithFaults(new Bounds(TestRuns.size(6, 16), 1, 1));
            scope.settle();
            for (int node : ALL) world.hasWhatItClaims(node);
        });

        assertThat(search.reached()).contains(CoverageProbe.WRITE_LOST_TO_COLLECTED_DELETE);
    }

    private static StateKey key(String name) {
        return StateKey.shared(Namespaces.lwwMap("map"), name);
    }

    private static final class World {
        final ThreeReplicas replicas;
        final Map<StateKey, Write> lastWrites;

        World(ThreeReplicas replicas, Map<StateKey, Write> lastWrites) {
            this.replicas = replicas;
            this.lastWrites = new LinkedHashMap<>(lastWrites);
        }

        void run(Explorer explorer) {
            var scope = new SmallScope<>(explorer, replicas.net);
            replicas.checkAlways(this::hasWhatItClaims);
            int responder = scope.runUntil(arrival -> arrival.message().get()
                            instanceof StateMessage.Stamped(var stamp, StateMessage.Comparison comparison))
                    .to();
            scope.allow("restarts", replicas::restart, 0, responder);
            scope.allowOneOf(List.of(Unheard.values()), change -> writeUnheard(responder, change), responder);
            scope.runWithFaults(explorer.choose(BOUNDS));
            scope.settle();
            for (int node : ALL)
                lastWrites.forEach((key, write) -> {
                    if (!replicas.hasSeen(node, write.version))
                        throw new AssertionError("n" + node + " lacks " + write);
                });
        }

        void write(int node, String name, boolean isDelete) {
            StateKey key = key(name);
            lastWrites.remove(key);
            var command = new StateCommand.Write(key, isDelete ? null : new byte[1], null, true);
            lastWrites.put(key, new Write(replicas.write(node, command), isDelete));
        }

        void writeUnheard(int node, Unheard change) {
            boolean isDelete = change == Unheard.DELETES_AND_THE_PUSH_IS_LOST;
            writeUnheard(node, isDelete ? "k5" : "k6", isDelete);
        }

        void writeUnheard(int node, String name, boolean isDelete) {
            replicas.net.network().packetFilter((from, to) -> false);
            write(node, name, isDelete);
            replicas.net.network().packetFilter((from, to) -> true);
        }

        void hasWhatItClaims(int node) {
            lastWrites.forEach((key, write) -> {
                if (replicas.hasSeen(node, write.version)
                        && replicas.store(node).entryOf(key).hasValue() == write.isDelete)
                    throw new AssertionError("n" + node + (write.isDelete ? " has revived " : " has lost ") + key);
            });
        }
    }
}
