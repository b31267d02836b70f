package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Envelope;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.ShortIds;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Timers;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;

/** Everything that belongs to one node: its settings, the input being handled, the timers, and the parts that share them. */
final class Context {
    static final long SECOND = 1_000_000_000L;

    final BitcoinSettings settings;
    final RandomGenerator random;
    final Timers<Timer> timers = new Timers<>();
    private final long k0;
    private final long k1;
    private Effects effects = new Effects();
    private long nowNanos;
    private long bornMillis; // when the machine was started, by the wall clock

    final Chain chain;
    final Coins coins = new Coins();
    final Pool pool;
    final Peers peers;
    final Handshake handshake;
    final Spreads spreads;
    final Transactions transactions;
    final Announcer announcer;
    final BlockSync sync;
    final CompactBlocks compact;
    final Server server;
    final AddressBook book;
    final AddressGossip addresses;

    Context(BitcoinSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.k0 = random.nextLong();
        this.k1 = random.nextLong();
        this.chain = new Chain(settings);
        this.pool = new Pool(settings.poolBytes);
        this.peers = new Peers(this);
        this.handshake = new Handshake(this);
        this.spreads = new Spreads(this);
        this.transactions = new Transactions(this);
        this.announcer = new Announcer(this);
        this.sync = new BlockSync(this);
        this.compact = new CompactBlocks(this);
        this.server = new Server(this);
        this.book = new AddressBook(this);
        this.addresses = new AddressGossip(this);
    }

    void begin(long nowNanos, Effects effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    long now() {
        return nowNanos;
    }

    void setClock(long epochMillis) {
        bornMillis = epochMillis - nowNanos / 1_000_000;
    }

    /** The wall clock at a moment of the machine's time. */
    long epochMillis(long atNanos) {
        return bornMillis + atNanos / 1_000_000;
    }

    long epochSeconds() {
        return epochMillis(nowNanos) / 1_000;
    }

    /** A number that follows from {@code words}, and that nobody else can know. */
    long keyed(long... words) {
        return ShortIds.sipHash(k0, k1, words);
    }

    Recent recent(int capacity) {
        return new Recent(capacity, k0, k1);
    }

    /** The time until the next event of a kind that comes every {@code meanNanos} on average. */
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
        peer.counts.bytesOut += bytes.length;
        effects.add(new Effect.WriteStream(peer.stream, ByteBuffer.wrap(bytes)));
    }
}
