package dev.grapevine.state;

import static dev.grapevine.state.ThreeReplicas.ALL;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Explorer;
import dev.grapevine.core.Limits;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.SmallScope;
import dev.grapevine.protocol.SmallScope.Bounds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** n0 writes a key of an LWW map with a time to live, and n1 concurrently writes it without one. */
class ExpiryScopeTest {
    private static final List<Bounds> BOUNDS =
            TestRuns.scope(List.of(new Bounds(2, 2, 1)), List.of(new Bounds(6, 3, 1)));
    private static final StateKey KEY = StateKey.shared(Namespaces.lwwMap("map"), "key");
    private static final long TIME_TO_LIVE_MILLIS = 2_000;
    private static final long MILLISECOND = 1_000_000;
    private static final String HIDDEN_EARLY = "a value stays expired after the clock is set back";

    private enum Order {
        PERMANENT_WRITE_IS_OLDER,
        PERMANENT_WRITE_IS_NEWER
    }

    private enum Meeting {
        WRITES_MEET_AT_ONCE,
        WRITES_MEET_AT_THE_DEADLINE
    }

    private enum Shown {
        NOTHING,
        EXPIRING,
        PERMANENT
    }

    @Test
    @Tag("slow")
    void anExpiryIsFinalAndEndsOnlyItsOwnValue() {
        Explorer.Search search = Explorer.explore(explorer -> new World(explorer).run());

        assertThat(search.schedules()).isGreaterThan(400);
        assertThat(search.reached()).contains(HIDDEN_EARLY, CoverageProbe.EXPIRED_VALUE_PURGED_FOR_WRITER);
    }

    private static final class World {
        final Explorer explorer;
        final ThreeReplicas replicas = new ThreeReplicas(Limits.DEFAULT);
        final SmallScope<StateMessage> scope;
        final boolean isPermanentNewer;
        final boolean meetAtDeadline;
        final LocalWrite expiring;
        final LocalWrite permanent;
        final long deadlineMillis;
        final boolean[] hasPassedDeadline = new boolean[ALL.length]; // by its wall clock, at any time
        final boolean[] hasExpired = new boolean[ALL.length];

        World(Explorer explorer) {
            this.explorer = explorer;
            scope = new SmallScope<>(explorer, replicas.net);
            isPermanentNewer = explorer.choose(List.of(Order.values())) == Order.PERMANENT_WRITE_IS_NEWER;
            meetAtDeadline = explorer.choose(List.of(Meeting.values())) == Meeting.WRITES_MEET_AT_THE_DEADLINE;
            if (meetAtDeadline) replicas.net.partition(0, 1, 0);
            // The clock of n1 decides the order, so that neither write has seen the other.
            replicas.net.skewClock(1, isPermanentNewer ? 1 : -1);
            scope.run(0);
            deadlineMillis = trueMillis() + TIME_TO_LIVE_MILLIS;
            expiring = write(0, Shown.EXPIRING, TIME_TO_LIVE_MILLIS);
            permanent = write(1, Shown.PERMANENT, 0);
            replicas.net.skewClock(1, 0);
        }

        void run() {
            replicas.checkAlways(this::check);
            if (meetAtDeadline) {
                scope.run((TIME_TO_LIVE_MILLIS - 1) * MILLISECOND);
                replicas.net.heal();
            } else scope.allow("has a clock that jumps past the deadline", node -> setClock(node, 60_000), ALL);
            scope.allow("restarts", replicas::restart, ALL);
            scope.runWithFaults(explorer.choose(BOUNDS));
            scope.run(10 * MILLISECOND);
            for (int node : ALL) setClock(node, 0);
            scope.settle();
            for (int node : ALL)
                require(shown(node) == (isPermanentNewer ? Shown.PERMANENT : Shown.NOTHING), node, "in the end");
        }

        void check(int node) {
            Shown shown = shown(node);
            boolean isPastDeadline = replicas.net.context(node).epochMillis() >= deadlineMillis;
            hasPassedDeadline[node] |= isPastDeadline;
            if (shown == Shown.EXPIRING) require(!isPastDeadline && !hasExpired[node], node, "after it has expired");
            if (isPermanentNewer) {
                if (replicas.hasSeen(node, permanent)) require(shown == Shown.PERMANENT, node, "for the newer write");
            } else if (replicas.hasSeen(node, expiring) && shown != Shown.EXPIRING) {
                require(shown == Shown.NOTHING, node, "again, though it was overwritten");
                require(hasPassedDeadline[node] || trueMillis() >= deadlineMillis, node, "before the deadline");
                hasExpired[node] = true;
                if (!isPastDeadline) explorer.reach(HIDDEN_EARLY);
            }
        }

        LocalWrite write(int node, Shown value, long timeToLiveMillis) {
            byte[] bytes = value.name().getBytes(US_ASCII);
            return replicas.write(node, new StateCommand.Write(KEY, bytes, null, true, timeToLiveMillis));
        }

        Shown shown(int node) {
            byte[] value = replicas.store(node).entryOf(KEY).latestValue();
            return value == null ? Shown.NOTHING : Shown.valueOf(new String(value, US_ASCII));
        }

        void setClock(int node, long skewMillis) {
            replicas.net.skewClock(node, skewMillis);
            replicas.net.inject(node, new Input.Tick<>());
        }

        long trueMillis() {
            return replicas.net.nowNanos() / MILLISECOND;
        }

        void require(boolean holds, int node, String when) {
            if (!holds) throw new AssertionError("n" + node + " shows " + shown(node) + " " + when);
        }
    }
}
