package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Message.Signal;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Learns node addresses and relays fresh ones to two peers, which stay the same for a day. */
final class AddressRelay {
    private static final double TOKENS_PER_SECOND = 0.1;
    private static final int MAX_TOKENS = 1_000;
    private static final int MAX_FORWARDED = 10; // a larger message is a getaddr response and is not relayed
    private static final long FRESH_SECONDS = 600;
    private static final long UNKNOWN_AGE_SECONDS = 5L * 24 * 60 * 60;
    private static final long TIME_PENALTY_SECONDS = 2 * 60 * 60;
    private static final long DAY_SECONDS = 24 * 60 * 60;
    private static final long MEAN_NANOS = 30 * BitcoinContext.SECOND;

    private final BitcoinContext context;
    private List<PeerAddress> sample = List.of(); // cached for a day, unless the table grows quickly
    private long sampledSeconds;
    private int sampledSize; // table size when sampled

    AddressRelay(BitcoinContext context) {
        this.context = context;
    }

    void onOpen(Peer peer) {
        if (!peer.isInbound()) {
            peer.getAddrSent = true;
            peer.addressTokens += MAX_TOKENS;
            context.send(peer, Signal.GETADDR);
        }
        advertiseSelf(peer);
    }

    void advertiseSelfToAll() {
        context.peers.ready().forEach(peer -> {
            peer.knownAddresses.clear();
            advertiseSelf(peer);
        });
    }

    private void advertiseSelf(Peer peer) {
        Address local = context.settings.address;
        if (!context.settings.listenOnly && context.addressManager.isRoutable(local))
            queue(peer, PeerAddress.of(context.epochSeconds(), context.handshake.services(), local));
    }

    /** Responds to {@code getaddr}: once, and only for inbound peers, to prevent fingerprinting. */
    void onGetAddr(Peer peer) {
        if (!peer.isInbound() || peer.getAddrAnswered || context.settings.listenOnly) return;
        peer.getAddrAnswered = true;
        long now = context.epochSeconds();
        if (now - sampledSeconds > DAY_SECONDS || context.addressManager.size() > 2 * sampledSize) {
            sample = context.addressManager.sample();
            sampledSeconds = now;
            sampledSize = context.addressManager.size();
        }
        if (!sample.isEmpty()) context.send(peer, new Message.Addresses(sample, peer.wantsAddrV2));
    }

    void onAddresses(Peer peer, List<PeerAddress> addresses) {
        boolean isResponse = peer.getAddrSent && addresses.size() > 1;
        if (isResponse) peer.getAddrSent = false;
        context.publish(new BitcoinEvent.AddressesLearned(peer.address, addresses));
        if (context.settings.listenOnly) return;
        double earned = (context.now() - peer.addressNanos) * TOKENS_PER_SECOND / BitcoinContext.SECOND;
        if (peer.addressTokens < MAX_TOKENS) peer.addressTokens = Math.min(MAX_TOKENS, peer.addressTokens + earned);
        peer.addressNanos = context.now();
        long now = context.epochSeconds();
        for (PeerAddress received : addresses) {
            if (peer.addressTokens < 1) return;
            peer.addressTokens--;
            Address ip = received.ip();
            if (ip == null || (received.services() & (Peer.NETWORK | Peer.LIMITED)) == 0) continue;
            peer.knownAddresses.add(filterKey(ip));
            boolean isImplausible = received.time() <= 100_000_000 || received.time() > now + FRESH_SECONDS;
            long time = isImplausible ? now - UNKNOWN_AGE_SECONDS : received.time();
            context.addressManager.add(
                    PeerAddress.of(time - TIME_PENALTY_SECONDS, received.services(), ip), peer.address);
            boolean shouldRelay = !isResponse && addresses.size() <= MAX_FORWARDED && time > now - FRESH_SECONDS;
            if (shouldRelay && context.addressManager.isRoutable(ip))
                forward(peer, PeerAddress.of(time, received.services(), ip), ip);
        }
        context.peers.dial();
    }

    private void forward(Peer from, PeerAddress address, Address ip) {
        long today = context.keyedHash(6, ip.high(), ip.low(), ip.port(), context.epochSeconds() / DAY_SECONDS);
        // The rank is pseudorandom, but stable for the day.
        Comparator<Peer> byRank = Comparator.comparingLong(peer -> (today ^ peer.stream) * 0x9E37_79B9_7F4A_7C15L);
        context.peers
                .ready()
                .filter(peer -> peer != from)
                .sorted(byRank)
                .limit(2)
                .forEach(peer -> queue(peer, address));
    }

    private static Hash filterKey(Address ip) {
        return new Hash(ip.low() ^ (long) ip.port() << 48, ip.high(), 0, 0);
    }

    private void queue(Peer peer, PeerAddress address) {
        Address ip = address.ip();
        if (ip == null || peer.addressQueue.size() >= MAX_TOKENS || !peer.knownAddresses.add(filterKey(ip))) return;
        if (peer.addressQueue.isEmpty())
            context.timers.set(new Timer.Addresses(peer), context.now() + context.exponential(MEAN_NANOS));
        peer.addressQueue.add(address);
    }

    void flush(Peer peer) {
        List<PeerAddress> addresses = new ArrayList<>(peer.addressQueue);
        peer.addressQueue.clear();
        if (!addresses.isEmpty()) context.send(peer, new Message.Addresses(addresses, peer.wantsAddrV2));
    }
}
