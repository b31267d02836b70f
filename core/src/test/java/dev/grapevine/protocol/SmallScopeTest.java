package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Explorer;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** n0 sends the messages 1 and 2 to n1. Each test lists what n1 sees in every schedule. */
class SmallScopeTest {
    private record Digit(int value) implements Encodable {
        @Override
        public Digit visitFields(Fields f) {
            return new Digit(f.u8(value));
        }
    }

    /** Its command says whether to send reliably. */
    private record Courier(StringBuilder seen) implements Protocol<Digit, Boolean> {
        @Override
        public void handle(Input<Digit, Boolean> input, ProtocolContext context, List<Effect<Digit>> effects) {
            if (input instanceof Input.Received<Digit, Boolean> received)
                seen.append(received.message().value());
            if (input instanceof Input.CommandReceived(long id, Boolean isReliable))
                for (int value = 1; value <= 2; value++)
                    effects.add(new Effect.Send<>(context.samplePeers(1).getFirst(), new Digit(value), isReliable));
        }

        @Override
        public long nextDeadlineNanos() {
            return Long.MAX_VALUE;
        }
    }

    @Test
    void eachDatagramIsLostDelayedOrDuplicated() {
        assertThat(outcomes(false, new SmallScope.Bounds(2, 1, 1), false))
                .containsExactlyInAnyOrder("12", "2", "1", "12", "21", "12", "112", "121", "122");
    }

    @Test
    void aStreamKeepsItsOrderAndALossBreaksIt() {
        assertThat(outcomes(true, new SmallScope.Bounds(2, 1, 1), false)).containsOnly("12", "1", "");
    }

    @Test
    void anActionHappensBeforeAnyMessageOrNever() {
        assertThat(outcomes(false, new SmallScope.Bounds(2, 2, 0), true)).containsExactlyInAnyOrder("12", "x12", "1x2");
    }

    private static List<String> outcomes(boolean isReliable, SmallScope.Bounds bounds, boolean hasAction) {
        List<String> outcomes = new ArrayList<>();
        Explorer.explore(explorer -> {
            StringBuilder seen = new StringBuilder();
            ProtocolNet<Digit, Boolean, Courier> net =
                    new ProtocolNet<>(bytes -> new Digit(bytes.get()), (self, random) -> new Courier(seen), 1);
            var scope = new SmallScope<>(explorer, net);
            net.add(2);
            scope.run(0);
            net.submit(0, isReliable);
            if (hasAction) scope.allow("acts", node -> seen.append('x'), 1);
            scope.runWithFaults(bounds);
            scope.settle();
            outcomes.add(seen.toString());
        });
        return outcomes;
    }
}
