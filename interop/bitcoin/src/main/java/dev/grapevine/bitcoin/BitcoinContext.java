package dev.grapevine.bitcoin;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.internal.Timers;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;

/** The shared state of one node: settings, the current input, timers and the protocol components. */
final class BitcoinContext {
    static final long SECOND = 1_000_000_000L;

    final BitcoinSettings settings;
    final RandomGenerator random;
    final Timers<Timer> timers = new Timers<>();
    private final long k0;
    private final long k1;
    private Effects effects = new Effects();
    private long nowNanos;
    private long startEpochMillis; // wall-clock time at which the machine started

    final Chain chain;
    final UtxoSet utxos = new UtxoSet();
    final Mempool mempool;
    final PeerManager peers;
    final Handshake handshake;
    final PropagationTracker propagation;
    final TransactionHandler transactions;
    final Announcer announcer;
    final BlockSync sync;
    final CompactBlocks compact;
    final RequestHandler server;
    final AddressManager addressManager;
    final AddressRelay addressRelay;
    final PeerObserver observer;

    BitcoinContext(BitcoinSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.k0 = random.nextLong();
        this.k1 = random.nextLong();
        this.chain = new Chain(settings);
        this.mempool = new Mempool(settings.mempoolBytes);
        this.peers = new PeerManager(this);
        this.handshake = new Handshake(this);
        this.propagation = new PropagationTracker(this);
        this.transactions = new TransactionHandler(this);
        this.announcer = new Announcer(this);
        this.sync = new BlockSync(this);
        this.compact = new CompactBlocks(this);
        this.server = new RequestHandler(this);
        this.addressManager = new AddressManager(this);
        this.addressRelay = new AddressRelay(this);
        this.observer = new PeerObserver(this);
    }

    void begin(long nowNanos, Effects effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    long now() {
        return nowNanos;
    }

    void setClock(long epochMillis) {
        startEpochMillis = epochMillis - nowNanos / 1_000_000;
    }

    /** Converts a machine time to the wall clock. */
    long epochMillis(long atNanos) {
        return startEpochMillis + atNanos / 1_000_000;
    }

    long epochSeconds() {
        return epochMillis(nowNanos) / 1_000;
    }

    /** Returns a SipHash of {@code words} under this node's secret key. */
    long keyedHash(long... words) {
        return ShortIds.sipHash(k0, k1, words);
    }

    RollingFilter newFilter(int capacity) {
        return new RollingFilter(capacity, k0, k1);
    }

    /** Draws an exponentially distributed delay with mean {@code meanNanos}. */
    long exponential(long meanNanos) {
        return (long) (-StrictMath.log(1 - random.nextDouble()) * meanNanos);
    }

    void add(Effect effect) {
        effects.add(effect);
    }

    void publish(BitcoinEvent event) {
        effects.add(new Effect.Publish(event));
    }

    void send(Peer peer, Message message) {
        if (peer.closed) return;
        byte[] bytes = Envelope.encode(settings.network, message);
        peer.unsentBytes += bytes.length;
        peer.stats.bytesOut += bytes.length;
        effects.add(new Effect.WriteStream(peer.stream, ByteBuffer.wrap(bytes)));
    }
}
