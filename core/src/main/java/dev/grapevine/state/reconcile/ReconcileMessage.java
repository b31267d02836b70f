package dev.grapevine.state.reconcile;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.List;

/** The messages of set reconciliation ({@code docs/explanation/protocols/reconciliation.md}). */
public sealed interface ReconcileMessage extends Encodable {
    /** Largest set that can be reconciled. */
    int MAX_SET = 1 << 26;

    /** Maximum number of ids in one message. */
    int MAX_IDS = 8_000;

    /** Maximum number of coded symbols in one message. */
    int MAX_SYMBOLS = 8_000;

    /** Returns the initiator's exchange number, {@code 0..255}, used to discard responses to earlier exchanges. */
    int exchange();

    /** Returns whether the response may describe the responder's current set, and not an earlier snapshot. */
    default boolean beginsComparison() {
        return this instanceof Compare || this instanceof Want want && want.from() == 0;
    }

    /**
     * Starts an exchange with a summary of the initiator's set.
     *
     * @param digest the lower 40 bits of the set's digest
     * @param votes the counters of the difference estimator; see {@link SetSummary}
     */
    record Compare(int exchange, int size, long digest, byte[] votes) implements ReconcileMessage {}

    /** The responder's status if it sends neither symbols nor ids. */
    enum Status {
        /** The sets are equal. */
        SAME,
        /** The responder does not know this exchange, or has too many. The initiator should retry later. */
        BUSY,
        /** The initiator has so few ids that it should request all others. */
        FEW
    }

    /** A response that carries only a status. */
    record StatusReply(int exchange, Status status) implements ReconcileMessage {}

    /** Coded symbols of the responder's set, which has {@code size} ids. */
    record Symbols(int exchange, int size, CodedSymbols symbols) implements ReconcileMessage {}

    /** The initiator requests {@code count} symbols from {@code from} on. */
    record Want(int exchange, int from, int count) implements ReconcileMessage {}

    /** All ids of the responder, since they are few. */
    record Listing(int exchange, long[] ids) implements ReconcileMessage {}

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<Status> STATUSES = List.of(Status.values());
        private static final List<ReconcileMessage> ALL = List.of(
                new Compare(0, 0, 0, new byte[SetSummary.VOTES]),
                new Symbols(0, 0, new CodedSymbols(0, 0)),
                new Want(0, 0, 0),
                new StatusReply(0, Status.SAME),
                new Listing(0, new long[0]));
    }

    @Override
    default ReconcileMessage visitFields(Fields f) {
        ReconcileMessage message = f.typeTag(this, Examples.ALL);
        int exchange = f.u8(message.exchange());
        return switch (message) {
            case Compare compare ->
                new Compare(
                        exchange,
                        f.varint(compare.size(), 0, MAX_SET),
                        (long) f.u8((int) (compare.digest() >>> 32)) << 32
                                | f.i32((int) compare.digest()) & 0xFFFF_FFFFL,
                        f.raw(compare.votes(), SetSummary.VOTES));
            case Symbols symbols -> {
                int size = f.varint(symbols.size(), 0, MAX_SET);
                int first = f.varint(symbols.symbols().from, 0, Reconciler.MAX_SYMBOLS);
                int count = f.varint(symbols.symbols().size(), 0, MAX_SYMBOLS);
                yield new Symbols(exchange, size, symbols.symbols().visitFields(f, first, count, size));
            }
            case Want want ->
                new Want(
                        exchange,
                        f.varint(want.from(), 0, Reconciler.MAX_SYMBOLS),
                        f.varint(want.count(), 0, MAX_SYMBOLS));
            case StatusReply reply -> {
                boolean differs = f.hasMore(reply.status() != Status.SAME);
                yield new StatusReply(exchange, differs ? f.enumValue(reply.status(), Examples.STATUSES) : Status.SAME);
            }
            case Listing listing -> new Listing(exchange, f.ids(listing.ids(), MAX_IDS));
        };
    }
}
