package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Message.Signal;
import dev.grapevine.bitcoin.wire.PeerAddress;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Learns addresses of nodes, and passes fresh ones on to two peers, the same two all day. */
final class AddressGossip {
    private static final double TOKENS_PER_SECOND = 0.1;
    private static final int MAX_TOKENS = 1_000;
    private static final int MAX_FORWARDED = 10; // in a message; more is an answer, not news
    private static final long FRESH_SECONDS = 600;
    private static final long UNKNOWN_AGE_SECONDS = 5L * 24 * 60 * 60;
    private static final long DOUBT_SECONDS = 2 * 60 * 60;
    private static final long DAY_SECONDS = 24 * 60 * 60;
    private static final long MEAN_NANOS = 30 * Context.SECOND;

    private final Context context;
    private List<PeerAddress> sample = List.of(); // the same for everybody during a day, unless the book grows fast
    private long sampledSeconds;
    private int sampledSize; // of the book

    AddressGossip(Context context) {
        this.context = context;
    }

    void onOpen(Peer peer) {
        if (!peer.isInbound()) {
            peer.addressesAsked = true;
            peer.addressTokens += MAX_TOKENS;
            context.send(peer, Signal.GETADDR);
        }
        tellOwn(peer);
    }

    void tellOwnToAll() {
        context.peers.ready().forEach(each -> {
            each.knownAddresses.clear();
            tellOwn(each);
        });
    }

    private void tellOwn(Peer peer) {
        Address own = context.settings.address;
        if (!context.settings.listener && context.book.isRoutable(own))
            queue(peer, PeerAddress.of(context.epochSeconds(), context.handshake.services(), own));
    }

    /** Answered once, and only to those who dialled us, so that nobody can compare the tables of two nodes. */
    void onQuestion(Peer peer) {
        if (!peer.isInbound() || peer.addressesGiven || context.settings.listener) return;
        peer.addressesGiven = true;
        long now = context.epochSeconds();
        if (now - sampledSeconds > DAY_SECONDS || context.book.size() > 2 * sampledSize) {
            sample = context.book.sample();
            sampledSeconds = now;
            sampledSize = context.book.size();
        }
        if (!sample.isEmpty()) send(peer, sample);
    }

    void onAddresses(Peer peer, List<PeerAddress> addresses) {
        boolean isAnswer = peer.addressesAsked && addresses.size() > 1;
        if (isAnswer) peer.addressesAsked = false;
        context.publish(new BitcoinEvent.AddressesLearned(peer.address, addresses));
        if (context.settings.listener) return;
        double earned = (context.now() - peer.addressNanos) * TOKENS_PER_SECOND / Context.SECOND;
        if (peer.addressTokens < MAX_TOKENS) peer.addressTokens = Math.min(MAX_TOKENS, peer.addressTokens + earned);
        peer.addressNanos = context.now();
        long now = context.epochSeconds();
        for (PeerAddress each : addresses) {
            if (peer.addressTokens < 1) return;
            peer.addressTokens--;
            Address ip = each.ip();
            if (ip == null || (each.services() & (Peer.NETWORK | Peer.LIMITED)) == 0) continue;
            peer.knownAddresses.add(name(ip));
            boolean isOdd = each.time() <= 100_000_000 || each.time() > now + FRESH_SECONDS;
            long time = isOdd ? now - UNKNOWN_AGE_SECONDS : each.time();
            context.book.add(PeerAddress.of(time - DOUBT_SECONDS, each.services(), ip), peer.address);
            boolean isNews = !isAnswer && addresses.size() <= MAX_FORWARDED && time > now - FRESH_SECONDS;
            if (isNews && context.book.isRoutable(ip)) forward(peer, PeerAddress.of(time, each.services(), ip), ip);
        }
        context.peers.dial();
    }

    private void forward(Peer from, PeerAddress address, Address ip) {
        long today = context.keyed(6, ip.high(), ip.low(), ip.port(), context.epochSeconds() / DAY_SECONDS);
        @Nullable Peer first = null;
        @Nullable Peer second = null;
        long least = Long.MAX_VALUE;
        long next = Long.MAX_VALUE;
        for (Peer each : context.peers.all()) {
            if (each == from || !each.ready) continue;
            long rank = (today ^ each.stream) * 0x9E37_79B9_7F4A_7C15L; // as good as a draw, and the same all day
            if (rank < least) {
                second = first;
                next = least;
                first = each;
                least = rank;
            } else if (rank < next) {
                second = each;
                next = rank;
            }
        }
        if (first != null) queue(first, address);
        if (second != null) queue(second, address);
    }

    private static Hash name(Address ip) {
        return new Hash(ip.low() ^ (long) ip.port() << 48, ip.high(), 0, 0);
    }

    private void queue(Peer peer, PeerAddress address) {
        Address ip = address.ip();
        if (ip == null || peer.addressQueue.size() >= MAX_TOKENS || !peer.knownAddresses.add(name(ip))) return;
        if (peer.addressQueue.isEmpty())
            context.timers.set(new Timer.Addresses(peer), context.now() + context.exponential(MEAN_NANOS));
        peer.addressQueue.add(address);
    }

    void flush(Peer peer) {
        List<PeerAddress> addresses = new ArrayList<>(peer.addressQueue);
        peer.addressQueue.clear();
        if (!addresses.isEmpty()) send(peer, addresses);
    }

    private void send(Peer peer, List<PeerAddress> addresses) {
        context.send(peer, new Message.Addresses(addresses, peer.wantsAnyAddress));
    }
}
