package dev.grapevine.state.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.state.reconcile.ReconcileMessage.Symbols;
import dev.grapevine.state.reconcile.ReconcileMessage.Want;
import dev.grapevine.state.reconcile.Reconciler.Effect;
import dev.grapevine.swim.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A peer cannot make an exchange take unlimited memory. */
@Tag("mutation")
class SymbolLimitTest {
    private static final Address PEER = ReconcilerPair.address(1);

    private final Reconciler reconciler = new Reconciler(new IdMap(0), ReconcilerPair.TIMEOUT_NANOS, Members.random(1));

    private Effect respondWithUndecodableSymbols(Want want) {
        CodedSymbols symbols = new CodedSymbols(want.from(), want.count());
        symbols.counts[0] = 2;
        return reconciler
                .onMessage(PEER, new Symbols(want.exchange(), 2, symbols), 0)
                .getFirst();
    }

    @Test
    void anExchangeThatNeverDecodesEndsWithinTheLimitOfSymbols() {
        Effect.Send compare = (Effect.Send) reconciler.start(PEER, 0).getFirst();
        Effect effect =
                respondWithUndecodableSymbols(new Want(compare.message().exchange(), 0, ReconcileMessage.MAX_SYMBOLS));
        while (effect instanceof Effect.Send send && send.message() instanceof Want want) {
            assertThat(want.from() + want.count()).isLessThanOrEqualTo(Reconciler.MAX_SYMBOLS);
            effect = respondWithUndecodableSymbols(want);
        }
        assertThat(((Effect.Ended) effect).method()).isEqualTo(Reconciler.Method.NONE);
    }
}
