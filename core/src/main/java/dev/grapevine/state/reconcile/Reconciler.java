package dev.grapevine.state.reconcile;

import dev.grapevine.core.Address;
import dev.grapevine.state.reconcile.ReconcileMessage.Answer;
import dev.grapevine.state.reconcile.ReconcileMessage.Compare;
import dev.grapevine.state.reconcile.ReconcileMessage.Listing;
import dev.grapevine.state.reconcile.ReconcileMessage.Symbols;
import dev.grapevine.state.reconcile.ReconcileMessage.Verdict;
import dev.grapevine.state.reconcile.ReconcileMessage.Want;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds the differences between two nodes' {@link IdMap}s.
 *
 * <p>The initiator describes its set in some 20 bytes. If the sets differ, the responder estimates in how many ids, and
 * answers with about as many coded symbols (a rateless IBLT) as the initiator needs to decode the difference: 11 bytes
 * each, and 1.35 to 1.75 symbols for each difference. The initiator requests further symbols until it has enough. If one
 * set is so small that a list of its ids is cheaper, its node sends that list.
 *
 * <p>Messages from a peer never change the set. After an interruption, a node simply starts again.
 */
public final class Reconciler {
    /** An action for the owner after an input. */
    public sealed interface Effect {
        /** Send this, in order for each peer, and by stream if it is larger than a datagram. */
        record Send(Address to, ReconcileMessage message) implements Effect {}

        /** A peer started an exchange. */
        record Begun(Address peer, int exchange) implements Effect {}

        /**
         * The exchange that this node started has ended.
         *
         * @param roundTrips number of answers that this node waited for
         * @param onlyThere ids that this node lacks
         * @param onlyHere ids that the peer lacks
         */
        record Ended(Address peer, int exchange, Method method, int roundTrips, long[] onlyThere, long[] onlyHere)
                implements Effect {}
    }

    /** The method by which an exchange found the difference. */
    public enum Method {
        /** The sets are equal. */
        SAME,
        /** Coded symbols. */
        SYMBOLS,
        /** A list of the peer's ids. */
        LISTING,
        /** None, since this node has very few ids: it should list them to the peer and request all others. */
        FEW,
        /** None: the peer did not answer, or was too busy. */
        NONE
    }

    /** Most coded symbols of one exchange: enough for a million differences. */
    static final int MAX_SYMBOLS = 1_500_000;

    private static final int MAX_LARGE = 2; // exchanges for which a responder holds a copy of its ids; others wait
    private static final int MAX_ANSWERED = 64; // each takes some 3 KB
    private static final int ATTEMPTS = 3;
    private static final long[] NONE = {};

    /** The exchange that this node started. */
    private static final class Asked {
        final Address peer;
        final int number;
        final SetSummary before;
        ReconcileMessage request;
        int attempts;
        int roundTrips;
        long deadlineNanos;
        RatelessDecoder decoder = new RatelessDecoder();

        @Nullable
        RatelessEncoder own; // for this node's ids, if the kept symbols are too few

        Asked(Address peer, int number, SetSummary before) {
            this.peer = peer;
            this.number = number;
            this.before = before;
            request = before.describe(number);
        }
    }

    /** An exchange that a peer started. */
    private static final class Answered {
        final int number;
        final SetSummary before;
        long usedNanos;

        @Nullable
        RatelessEncoder encoder; // if the kept symbols are too few

        Answered(int number, SetSummary before) {
            this.number = number;
            this.before = before;
        }
    }

    private final IdMap<?> ids;
    private final long timeoutNanos;
    private final LinkedHashMap<Address, Answered> answered = new LinkedHashMap<>(); // oldest first
    private @Nullable Asked asked;
    private int lastNumber;

    /**
     * @param ids this node's; the owner keeps them up to date
     * @param timeoutNanos how long the initiator waits before it repeats a request, nanoseconds, {@code > 0}
     */
    public Reconciler(IdMap<?> ids, long timeoutNanos, RandomGenerator random) {
        this.ids = ids;
        this.timeoutNanos = timeoutNanos;
        lastNumber = random.nextInt(256);
    }

    // ---- the initiator ----

    /** Starts an exchange with a peer, unless one is running. */
    public List<Effect> start(Address peer, long nowNanos) {
        if (asked != null) return List.of();
        lastNumber = lastNumber + 1 & 0xFF;
        Asked exchange = new Asked(peer, lastNumber, ids.summary().copy());
        asked = exchange;
        return request(exchange, exchange.request, nowNanos);
    }

    /** When {@link #tick} is due; {@link Long#MAX_VALUE} while nothing is pending. */
    public long nextDeadlineNanos() {
        return asked == null ? Long.MAX_VALUE : asked.deadlineNanos;
    }

    /** Repeats a request that got no answer, a few times. */
    public List<Effect> tick(long nowNanos) {
        Asked exchange = asked;
        if (exchange == null || nowNanos < exchange.deadlineNanos) return List.of();
        // Many symbols go by stream. Missing ones are lost with the stream, so a repetition would not help.
        if (exchange.own != null || exchange.attempts >= ATTEMPTS) return end(exchange, Method.NONE, NONE, NONE);
        return send(exchange, nowNanos);
    }

    private List<Effect> request(Asked exchange, ReconcileMessage request, long nowNanos) {
        exchange.request = request;
        exchange.attempts = 0;
        exchange.roundTrips++;
        return send(exchange, nowNanos);
    }

    private List<Effect> send(Asked exchange, long nowNanos) {
        exchange.attempts++;
        exchange.deadlineNanos = nowNanos + timeoutNanos;
        return List.of(new Effect.Send(exchange.peer, exchange.request));
    }

    private List<Effect> end(Asked exchange, Method method, long[] onlyThere, long[] onlyHere) {
        asked = null;
        return List.of(
                new Effect.Ended(exchange.peer, exchange.number, method, exchange.roundTrips, onlyThere, onlyHere));
    }

    private List<Effect> onSymbols(Asked exchange, CodedSymbols theirs, long nowNanos) {
        RatelessDecoder decoder = exchange.decoder;
        int received = decoder.received() + theirs.size();
        if (theirs.from != decoder.received() || theirs.size() == 0) return List.of(); // late
        if (exchange.own == null && received > SetSummary.KEPT) {
            if (theirs.from > 0) return List.of(); // not requested
            exchange.own = new RatelessEncoder(ids.toArray());
        }
        RatelessEncoder own = exchange.own;
        decoder.add(
                theirs,
                own == null ? exchange.before.symbols().part(theirs.from, theirs.size()) : own.next(theirs.size()));
        if (decoder.isComplete()) return end(exchange, Method.SYMBOLS, decoder.theirs(), decoder.ours());
        int more = own == null ? 2 + received / 5 : Math.min(received * 2 / 3, ReconcileMessage.MAX_SYMBOLS);
        if (decoder.isHopeless() || received + more > MAX_SYMBOLS) return end(exchange, Method.NONE, NONE, NONE);
        if (own != null || received + more <= SetSummary.KEPT)
            return request(exchange, new Want(exchange.number, received, more), nowNanos);
        exchange.decoder = new RatelessDecoder(); // more differs than expected: begin again
        return request(exchange, new Want(exchange.number, 0, 2 * SetSummary.KEPT), nowNanos);
    }

    // ---- the responder ----

    private ReconcileMessage answer(Address from, Compare theirs, long nowNanos) {
        int number = theirs.exchange();
        answered.remove(from);
        SetSummary mine = ids.summary();
        int differences = mine.differences(theirs);
        int fewer = Math.min(mine.size(), theirs.size());
        // The factor prevents needless lists if the estimate is too high.
        boolean lists = fewer <= ReconcileMessage.MAX_IDS && fewer < 1.4 * differences;
        if (differences == 0) return new Answer(number, Verdict.SAME);
        if (lists) return fewer < mine.size() ? new Answer(number, Verdict.FEW) : new Listing(number, ids.toArray());
        while (answered.size() >= MAX_ANSWERED) answered.pollFirstEntry();
        answered.put(from, new Answered(number, mine.copy()));
        // Enough in most cases (Yang et al., SIGCOMM 2024: 1.35 each for very many, 1.75 for few).
        double symbols = differences == 1 ? 1 : 1.3 * differences + 1.5 * Math.sqrt(differences);
        return symbols(from, number, 0, (int) Math.min(symbols, ReconcileMessage.MAX_SYMBOLS), nowNanos);
    }

    private ReconcileMessage symbols(Address to, int number, int from, int count, long nowNanos) {
        Answered exchange = answered.get(to);
        if (exchange == null || exchange.number != number) return new Answer(number, Verdict.BUSY);
        if (exchange.encoder == null) {
            SetSummary before = exchange.before;
            if (from + count <= SetSummary.KEPT)
                return new Symbols(number, before.size(), before.symbols().part(from, count));
            if (from == 0 && hasRoom(nowNanos)) exchange.encoder = new RatelessEncoder(ids.toArray());
        }
        exchange.usedNanos = nowNanos;
        RatelessEncoder encoder = exchange.encoder;
        if (encoder != null && encoder.made() == from) return new Symbols(number, encoder.size(), encoder.next(count));
        answered.remove(to);
        return new Answer(number, Verdict.BUSY);
    }

    private boolean hasRoom(long nowNanos) {
        answered.values().removeIf(each -> each.encoder != null && nowNanos - each.usedNanos > 2 * timeoutNanos);
        return answered.values().stream().filter(each -> each.encoder != null).count() < MAX_LARGE;
    }

    // ---- messages ----

    /** Handles a message from a peer. */
    public List<Effect> received(Address from, ReconcileMessage message, long nowNanos) {
        int number = message.exchange();
        if (message instanceof Compare compare)
            return List.of(new Effect.Begun(from, number), new Effect.Send(from, answer(from, compare, nowNanos)));
        if (message instanceof Want want)
            return List.of(new Effect.Send(from, symbols(from, number, want.from(), want.count(), nowNanos)));
        Asked exchange = asked;
        if (exchange == null || !exchange.peer.equals(from) || exchange.number != number) return List.of(); // late
        if (message instanceof Symbols symbols) return onSymbols(exchange, symbols.run(), nowNanos);
        if (message instanceof Listing listing)
            return end(exchange, Method.LISTING, ids.unknown(listing.ids()), ids.others(listing.ids()));
        Method method = switch (((Answer) message).verdict()) {
            case SAME -> Method.SAME;
            case FEW -> Method.FEW;
            case BUSY -> Method.NONE;
        };
        return end(exchange, method, NONE, NONE);
    }
}
