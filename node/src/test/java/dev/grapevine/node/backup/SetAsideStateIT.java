package dev.grapevine.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.ReplicatedState;
import dev.grapevine.StateBackup;
import dev.grapevine.StateBackup.Existing;
import dev.grapevine.StateBackup.Imported;
import dev.grapevine.StateBackup.SetAside;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.state.LocalReplicatedState;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.state.StateEvent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SetAsideStateIT {
    @TempDir
    Path directory;

    /** Returns the event of a node that drops all that the writer has written. */
    private static StateEvent.SetAside dropped(Consumer<ReplicatedState> writer) {
        try (Grapevine node = Grapevine.builder("earlier").start()) {
            writer.accept(node.state());
            Replica replica = ((LocalReplicatedState) node.state()).replica();
            return new StateEvent.SetAside(
                    replica.driver().read(replica.machine().store()::entries), "it was away", 0);
        }
    }

    private static StateEvent.SetAside orders(String... keysAndValues) {
        return dropped(state -> {
            for (int i = 0; i < keysAndValues.length; i += 2)
                state.lwwMap("orders", Codec.STRING)
                        .put(keysAndValues[i], keysAndValues[i + 1])
                        .join();
        });
    }

    private Grapevine startAfter(StateEvent.SetAside... events) {
        try (NodeStore store = new NodeStore(directory, Duration.ZERO)) {
            SetAsideState state = new SetAsideState("a", store, 1 << 20, false, () -> 0);
            for (StateEvent.SetAside event : events) state.onEvent(event);
        }
        return Grapevine.builder("a").dataDirectory(directory).start();
    }

    @Test
    void itSurvivesRestartsAndStaysInHealthUntilItIsImportedOrDiscarded() throws IOException {
        StateEvent.SetAside others = dropped(state -> {
            state.counter("visits").add(7).join();
            state.set("admins", Codec.STRING).add("alice").join();
        });
        try (Grapevine node = startAfter(orders("1", "first", "2", "aside"), others, orders("1", "second"))) {
            StateBackup backup = node.state().backup();
            assertThat(node.health().reason(Kind.STATE_SET_ASIDE).orElseThrow().command())
                    .startsWith("grapevine state set-aside --addr");
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            backup.exportSetAsideTo(text);
            assertThat(text.toString(UTF_8)).isEqualTo("""
                    grapevine-state 1
                    counter visits 7
                    lww-map orders 1 second
                    # earlier: lww-map orders 1 first
                    lww-map orders 2 aside
                    set admins alice
                    end
                    """);
            LwwMap<String> orders = node.state().lwwMap("orders", Codec.STRING);
            orders.put("2", "the cluster's").join();

            assertThat(backup.importSetAside(Existing.KEEP, "orders").join()).isEqualTo(new Imported(1, 0, 1, 0, 0));
            assertThat(orders.asMap()).isEqualTo(Map.of("1", "second", "2", "the cluster's"));
        }
        try (Grapevine node = startAfter()) {
            assertThat(node.state().backup().setAside())
                    .extracting(SetAside::collection)
                    .containsExactly("visits", "admins");
            assertThat(node.health().has(Kind.STATE_SET_ASIDE)).isTrue();
            node.state().backup().discardSetAside();
            assertThat(node.health().has(Kind.STATE_SET_ASIDE)).isFalse();
        }
        try (Grapevine node = startAfter()) {
            assertThat(node.state().backup().setAside()).isEmpty();
        }
    }

    /** The node was away twice. It counted on from the cluster's value in between, so neither value includes the other. */
    @Test
    void anImportDoesNotDiscardTheEarlierValueOfACounterThatWasSetAsideTwice() throws IOException {
        StateEvent.SetAside first =
                dropped(state -> state.counter("visits").add(1_000).join());
        StateEvent.SetAside second =
                dropped(state -> state.counter("visits").add(7).join());
        try (Grapevine node = startAfter(first, second)) {
            StateBackup backup = node.state().backup();

            backup.importSetAside(Existing.KEEP).join();

            assertThat(node.state().counter("visits").value()).isEqualTo(7);
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            backup.exportSetAsideTo(text);
            assertThat(text.toString(UTF_8).lines()).containsExactly("grapevine-state 1", "counter visits 1000", "end");
        }
    }

    @Test
    void whatDoesNotFitIsCountedAndReported() {
        SetAsideState state = new SetAsideState("a", null, 1_500, false, () -> 0);
        StateEvent.SetAside event = orders("1", "v".repeat(1_000), "2", "v".repeat(1_000));

        state.onEvent(event);
        state.onEvent(event);

        assertThat(state.summary())
                .containsExactly(new SetAside("orders", "lww-map", 1, 3, "it was away", Instant.EPOCH));
        assertThat(state.reasons().getFirst().message()).contains("until this process ends", "3 more were lost");
    }

    @Test
    void aCacheKeepsNothingAndSaysSoForAWhile() {
        SetAsideState state = new SetAsideState("a", null, 1 << 20, true, () -> 0);

        state.onEvent(orders("1", "v"));

        assertThat(state.summary()).isEmpty();
        assertThat(state.reasons()).hasSize(1);
        for (int i = 0; i < HealthMonitor.RECENT_SECONDS; i++) state.onSecond();
        assertThat(state.reasons()).isEmpty();
    }
}
