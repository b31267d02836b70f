package dev.grapevine.state.reconcile;

import dev.grapevine.core.Address;
import dev.grapevine.state.reconcile.ReconcileMessage.Compare;
import dev.grapevine.state.reconcile.ReconcileMessage.Listing;
import dev.grapevine.state.reconcile.ReconcileMessage.Status;
import dev.grapevine.state.reconcile.ReconcileMessage.StatusReply;
import dev.grapevine.state.reconcile.ReconcileMessage.Symbols;
import dev.grapevine.state.reconcile.ReconcileMessage.Want;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds the differences between two nodes' {@link IdMap}s.
 *
 * <p>The initiator summarizes its set in about 20 bytes. If the sets differ, the responder estimates the size of the
 * difference and sends about as many coded symbols (a rateless IBLT) as are needed to decode it: 11 bytes each, and
 * 1.35 to 1.75 symbols per difference. The initiator requests more until it can decode. If one set is so small that
 * listing its ids is cheaper, its node sends that list.
 *
 * <p>Messages from a peer never modify the set. An interrupted exchange is simply restarted.
 */
public final class Reconciler {
    /** An action for the owner after an input. */
    public sealed interface Effect {
        /** Sends a message, in order per peer, and over TCP if it is larger than a datagram. */
        record Send(Address to, ReconcileMessage message) implements Effect {}

        /** A peer started an exchange. */
        record Started(Address peer, int exchange) implements Effect {}

        /**
         * The exchange that this node started has ended.
         *
         * @param roundTrips number of responses that this node waited for
         * @param remoteOnly ids that this node lacks
         * @param localOnly ids that the peer lacks
         * @param remoteDigest the {@link IdMap#digest} of the peer's set that the difference implies; meaningless for
         *     {@link Method#FEW} and {@link Method#NONE}
         */
        record Ended(
                Address peer,
                int exchange,
                Method method,
                int roundTrips,
                long[] remoteOnly,
                long[] localOnly,
                long remoteDigest)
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
        /** None, since this node has very few ids, or too many differ: it should list its ids and request all others. */
        FEW,
        /** None: the peer did not respond, or was busy. */
        NONE
    }

    /** Maximum number of coded symbols of one exchange: enough for a million differences. */
    static final int MAX_SYMBOLS = 1_500_000;

    private static final int MAX_ENCODERS =
            2; // concurrent exchanges with their own encoder, which copies all ids; others get BUSY
    private static final int MAX_INCOMING = 64; // each takes about 3 KB
    private static final int MAX_ATTEMPTS = 3;
    private static final long[] NONE = {};

    /** The exchange that this node started. */
    private static final class OutgoingExchange {
        final Address peer;
        final int number;
        final SetSummary summary;
        long localDigest; // of the ids that are being compared
        ReconcileMessage request;
        int attempts;
        int roundTrips;
        long deadlineNanos;
        RatelessDecoder decoder = new RatelessDecoder();

        @Nullable
        RatelessEncoder localEncoder; // for this node's ids, if the cached symbols are too few

        OutgoingExchange(Address peer, int number, SetSummary summary) {
            this.peer = peer;
            this.number = number;
            this.summary = summary;
            localDigest = summary.digest();
            request = summary.toCompareMessage(number);
        }
    }

    /** An exchange that a peer started. */
    private static final class IncomingExchange {
        final int number;
        final SetSummary summary;
        long lastUsedNanos;

        @Nullable
        RatelessEncoder encoder; // if the cached symbols are too few

        IncomingExchange(int number, SetSummary summary) {
            this.number = number;
            this.summary = summary;
        }
    }

    private final IdMap ids;
    private final long timeoutNanos;
    private final LinkedHashMap<Address, IncomingExchange> incoming = new LinkedHashMap<>(); // oldest first
    private @Nullable OutgoingExchange outgoing;
    private int lastExchangeNumber;

    /**
     * Creates a reconciler.
     *
     * @param ids this node's set, which the owner keeps up to date
     * @param timeoutNanos how long the initiator waits before it retries a request, {@code > 0}
     */
    public Reconciler(IdMap ids, long timeoutNanos, RandomGenerator random) {
        this.ids = ids;
        this.timeoutNanos = timeoutNanos;
        lastExchangeNumber = random.nextInt(256);
    }

    // ---- the initiator ----

    /** Starts an exchange with a peer, unless one is running. */
    public List<Effect> start(Address peer, long nowNanos) {
        if (outgoing != null) return List.of();
        lastExchangeNumber = lastExchangeNumber + 1 & 0xFF;
        OutgoingExchange exchange =
                new OutgoingExchange(peer, lastExchangeNumber, ids.summary().copy());
        outgoing = exchange;
        return request(exchange, exchange.request, nowNanos);
    }

    /** Ends the exchange that this node has started, without an effect. */
    public void cancel() {
        outgoing = null;
    }

    /** Returns when {@link #tick} is due; {@link Long#MAX_VALUE} while nothing is pending. */
    public long nextDeadlineNanos() {
        return outgoing == null ? Long.MAX_VALUE : outgoing.deadlineNanos;
    }

    /** Gives the response that is due more time, since it is arriving. Returns the exchange's number. */
    public int extend(long nowNanos) {
        OutgoingExchange exchange = Objects.requireNonNull(outgoing);
        exchange.deadlineNanos = nowNanos + timeoutNanos;
        return exchange.number;
    }

    /** Keeps a peer's exchange, since the peer is still receiving the last response. */
    public void keepAlive(Address peer, long nowNanos) {
        if (incoming.get(peer) instanceof IncomingExchange exchange) exchange.lastUsedNanos = nowNanos;
    }

    /** Retries a request that timed out, a few times, and frees the exchanges that peers no longer use. */
    public List<Effect> tick(long nowNanos) {
        if (!incoming.isEmpty())
            incoming.values().removeIf(idle -> nowNanos - idle.lastUsedNanos > 2 * MAX_ATTEMPTS * timeoutNanos);
        OutgoingExchange exchange = outgoing;
        if (exchange == null || nowNanos < exchange.deadlineNanos) return List.of();
        // Large batches of symbols go over TCP. If that stream failed, a retry would not help.
        if (exchange.localEncoder != null || exchange.attempts >= MAX_ATTEMPTS)
            return end(exchange, Method.NONE, NONE, NONE);
        return send(exchange, nowNanos);
    }

    private List<Effect> request(OutgoingExchange exchange, ReconcileMessage request, long nowNanos) {
        exchange.request = request;
        exchange.attempts = 0;
        exchange.roundTrips++;
        return send(exchange, nowNanos);
    }

    private List<Effect> send(OutgoingExchange exchange, long nowNanos) {
        exchange.attempts++;
        exchange.deadlineNanos = nowNanos + timeoutNanos;
        return List.of(new Effect.Send(exchange.peer, exchange.request));
    }

    private List<Effect> end(OutgoingExchange exchange, Method method, long[] remoteOnly, long[] localOnly) {
        outgoing = null;
        long remoteDigest = exchange.localDigest + SetSummary.digest(remoteOnly) - SetSummary.digest(localOnly);
        return List.of(new Effect.Ended(
                exchange.peer, exchange.number, method, exchange.roundTrips, remoteOnly, localOnly, remoteDigest));
    }

    private List<Effect> onSymbols(OutgoingExchange exchange, CodedSymbols remote, long nowNanos) {
        RatelessDecoder decoder = exchange.decoder;
        int received = decoder.received() + remote.size();
        if (remote.from != decoder.received() || remote.size() == 0) return List.of(); // stale response
        if (exchange.localEncoder == null && received > SetSummary.CACHED_SYMBOLS) {
            if (remote.from > 0) return List.of(); // not requested
            exchange.localEncoder = new RatelessEncoder(ids.toArray());
            exchange.localDigest = ids.digest();
        }
        RatelessEncoder localEncoder = exchange.localEncoder;
        decoder.add(
                remote,
                localEncoder == null
                        ? exchange.summary.symbols().copyRange(remote.from, remote.size())
                        : localEncoder.next(remote.size()));
        if (decoder.isComplete()) return end(exchange, Method.SYMBOLS, decoder.remoteOnly(), decoder.localOnly());
        int batchSize =
                localEncoder == null ? 2 + received / 5 : Math.min(received * 2 / 3, ReconcileMessage.MAX_SYMBOLS);
        if (decoder.isCorrupt()) return end(exchange, Method.NONE, NONE, NONE);
        // Another exchange would fail too. A peer would have asked for a short list by itself, so then it is at fault.
        boolean isShort = exchange.summary.size() <= ReconcileMessage.MAX_IDS;
        if (received + batchSize > MAX_SYMBOLS) return end(exchange, isShort ? Method.NONE : Method.FEW, NONE, NONE);
        if (localEncoder != null || received + batchSize <= SetSummary.CACHED_SYMBOLS)
            return request(exchange, new Want(exchange.number, received, batchSize), nowNanos);
        exchange.decoder = new RatelessDecoder(); // the difference is larger than estimated: restart
        return request(exchange, new Want(exchange.number, 0, 2 * SetSummary.CACHED_SYMBOLS), nowNanos);
    }

    // ---- the responder ----

    private ReconcileMessage respond(Address from, Compare remote, long nowNanos) {
        int number = remote.exchange();
        incoming.remove(from);
        SetSummary local = ids.summary();
        int differences = local.estimateDifferences(remote);
        int smallerSize = Math.min(local.size(), remote.size());
        // The factor 1.4 avoids sending a list when the estimate is too high.
        boolean listIsCheaper = smallerSize <= ReconcileMessage.MAX_IDS && smallerSize < 1.4 * differences;
        if (differences == 0) return new StatusReply(number, Status.SAME);
        if (listIsCheaper)
            return smallerSize < local.size()
                    ? new StatusReply(number, Status.FEW)
                    : new Listing(number, ids.toArray());
        while (incoming.size() >= MAX_INCOMING) incoming.pollFirstEntry();
        incoming.put(from, new IncomingExchange(number, local.copy()));
        // Usually enough: 1.35 symbols per difference for large differences, 1.75 for small ones (Yang et al., SIGCOMM
        // 2024).
        double symbols = differences == 1 ? 1 : 1.3 * differences + 1.5 * Math.sqrt(differences);
        return symbols(from, number, 0, (int) Math.min(symbols, ReconcileMessage.MAX_SYMBOLS), nowNanos);
    }

    private ReconcileMessage symbols(Address to, int number, int from, int count, long nowNanos) {
        IncomingExchange exchange = incoming.get(to);
        if (exchange == null || exchange.number != number) return new StatusReply(number, Status.BUSY);
        exchange.lastUsedNanos = nowNanos;
        if (exchange.encoder == null) {
            SetSummary summary = exchange.summary;
            if (from + count <= SetSummary.CACHED_SYMBOLS)
                return new Symbols(number, summary.size(), summary.symbols().copyRange(from, count));
            if (from == 0 && canAddEncoder(nowNanos)) exchange.encoder = new RatelessEncoder(ids.toArray());
        }

        RatelessEncoder encoder = exchange.encoder;
        if (encoder != null && encoder.produced() == from)
            return new Symbols(number, encoder.size(), encoder.next(count));
        incoming.remove(to);
        return new StatusReply(number, Status.BUSY);
    }

    private boolean canAddEncoder(long nowNanos) {
        incoming.values()
                .removeIf(exchange -> exchange.encoder != null && nowNanos - exchange.lastUsedNanos > 2 * timeoutNanos);
        return incoming.values().stream()
                        .filter(exchange -> exchange.encoder != null)
                        .count()
                < MAX_ENCODERS;
    }

    // ---- messages ----

    /** Handles a message from a peer. */
    public List<Effect> onMessage(Address from, ReconcileMessage message, long nowNanos) {
        int number = message.exchange();
        if (message instanceof Compare compare)
            return List.of(new Effect.Started(from, number), new Effect.Send(from, respond(from, compare, nowNanos)));
        if (message instanceof Want want)
            return List.of(new Effect.Send(from, symbols(from, number, want.from(), want.count(), nowNanos)));
        OutgoingExchange exchange = outgoing;
        if (exchange == null || !exchange.peer.equals(from) || exchange.number != number)
            return List.of(); // stale response
        if (message instanceof Symbols symbols) return onSymbols(exchange, symbols.symbols(), nowNanos);
        if (message instanceof Listing listing) {
            exchange.localDigest = ids.digest();
            return end(exchange, Method.LISTING, ids.remoteOnly(listing.ids()), ids.localOnly(listing.ids()));
        }
        Method method = switch (((StatusReply) message).status()) {
            case SAME -> Method.SAME;
            case FEW -> Method.FEW;
            case BUSY -> Method.NONE;
        };
        return end(exchange, method, NONE, NONE);
    }
}
