package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Peer.Origin;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.internal.Backoff;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Manages peer connections: dialing, accepting, eviction, pings and bans. */
final class PeerManager {
    private static final int BAN_SCORE = 100; // the score decays by one per minute
    private static final long BAN_NANOS = 24 * 60 * 60 * BitcoinContext.SECOND;
    private static final int MAX_BANS = 10_000;
    private static final int PROTECTED = 8; // per criterion, during eviction
    private static final long PING_NANOS = 30 * BitcoinContext.SECOND;
    private static final long PING_TIMEOUT_NANOS = 20 * 60 * BitcoinContext.SECOND;
    private static final long CONNECT_NANOS = 5 * BitcoinContext.SECOND;
    private static final long MIN_BACKOFF_NANOS = BitcoinContext.SECOND / 2;
    private static final long MAX_BACKOFF_NANOS = 30 * BitcoinContext.SECOND;

    private final BitcoinContext context;
    private final Map<Long, Peer> connected = new LinkedHashMap<>(); // by stream
    private final Map<Long, Address> dialing = new LinkedHashMap<>(); // pending connections, by stream
    private final Map<Address, Long> failures = new HashMap<>(); // of connections to manual peers; never iterated
    private final Map<Address, Long> notBefore = new HashMap<>(); // never iterated
    private final Map<String, Long> bans = new LinkedHashMap<>(); // expiry by host
    private final List<Address> manualPeers;
    private long lastStream;

    PeerManager(BitcoinContext context) {
        this.context = context;
        this.manualPeers = new ArrayList<>(context.settings.peers);
    }

    /** Returns all connected peers in connection order. */
    Collection<Peer> all() {
        return connected.values();
    }

    Stream<Peer> ready() {
        return connected.values().stream().filter(peer -> peer.ready);
    }

    @Nullable
    Peer find(long stream) {
        return connected.get(stream);
    }

    private @Nullable Peer find(Address address) {
        for (Peer peer : connected.values()) if (peer.address.equals(address)) return peer;
        return null;
    }

    /** Adds a manual peer, which is kept connected. */
    void addManual(Address address) {
        if (!manualPeers.contains(address)) manualPeers.add(address);
        notBefore.remove(address);
        dial();
    }

    /** Removes a manual peer and disconnects it. */
    void removeManual(Address address) {
        manualPeers.remove(address);
        failures.remove(address);
        notBefore.remove(address);
        for (long stream : List.copyOf(dialing.keySet()))
            if (dialing.remove(stream, address)) context.add(new Effect.CloseStream(stream));
        Peer peer = find(address);
        if (peer != null) close(peer, "disconnected by the application");
    }

    /** Opens any missing manual and automatic connections. */
    void dial() {
        long next = Long.MAX_VALUE;
        for (Address candidate : manualPeers) {
            if (find(candidate) != null || dialing.containsValue(candidate)) continue;
            long retryAt = notBefore.getOrDefault(candidate, 0L);
            if (retryAt <= context.now()) open(candidate);
            else next = Math.min(next, retryAt);
        }
        long automatic = connected.values().stream()
                        .filter(candidate -> candidate.origin == Origin.AUTOMATIC)
                        .count()
                + dialing.values().stream()
                        .filter(candidate -> !manualPeers.contains(candidate))
                        .count();
        if (automatic < context.settings.outbound) {
            Address address = context.addressManager.select(this::isExcluded);
            if (address != null) open(address);
            next = Math.min(next, context.now() + (address == null ? MAX_BACKOFF_NANOS : MIN_BACKOFF_NANOS));
        }
        if (next != Long.MAX_VALUE) context.timers.set(new Timer.Dial(), next);
    }

    /** Returns whether the host is banned, or its network group already has an outbound connection or attempt. */
    private boolean isExcluded(Address address) {
        long group = AddressManager.group(address);
        return bans.containsKey(address.host())
                || dialing.values().stream().anyMatch(other -> AddressManager.group(other) == group)
                || connected.values().stream()
                        .anyMatch(other -> !other.isInbound() && AddressManager.group(other.address) == group);
    }

    private void open(Address address) {
        long stream = ++lastStream;
        dialing.put(stream, address);
        context.addressManager.markAttempt(address);
        context.add(new Effect.OpenStream(stream, address, CONNECT_NANOS));
    }

    void onConnected(long stream) {
        Address address = dialing.remove(stream);
        if (address == null) return;
        begin(new Peer(stream, address, manualPeers.contains(address) ? Origin.MANUAL : Origin.AUTOMATIC, context));
    }

    void onAccepted(long stream, Address from) {
        Long until = bans.get(from.host());
        boolean full = connected.values().stream().filter(Peer::isInbound).count() >= context.settings.inbound;
        if (until != null && until > context.now() || full && !evictInbound())
            context.add(new Effect.CloseStream(stream));
        else begin(new Peer(stream, from, Origin.INBOUND, context));
    }

    private void begin(Peer peer) {
        connected.put(peer.stream, peer);
        context.handshake.onOpen(peer);
    }

    /**
     * Evicts an inbound peer. The peers with the lowest latency, the most first announcements and the longest uptime
     * are protected, and the victim comes from the largest network group, so an attacker cannot take every slot.
     */
    private boolean evictInbound() {
        List<Peer> inbound = new ArrayList<>(
                connected.values().stream().filter(Peer::isInbound).toList());
        protect(
                inbound,
                Comparator.comparingLong(
                        peer -> peer.stats.latencyNanos < 0 ? Long.MAX_VALUE : peer.stats.latencyNanos));
        protect(inbound, Comparator.comparingLong(peer -> -peer.stats.first));
        protect(inbound, Comparator.comparingLong(peer -> peer.openedNanos));
        Map<Long, List<Peer>> groups = new LinkedHashMap<>();
        for (Peer peer : inbound)
            groups.computeIfAbsent(AddressManager.group(peer.address), key -> new ArrayList<>())
                    .add(peer);
        if (groups.isEmpty()) return false;
        List<Peer> largest = Collections.max(groups.values(), Comparator.comparingInt(List::size));
        close(largest.getLast(), "evicted for another inbound peer");
        return true;
    }

    private static void protect(List<Peer> peers, Comparator<Peer> best) {
        peers.removeAll(peers.stream().sorted(best).limit(PROTECTED).toList());
    }

    /** Returns whether the nonce belongs to one of our own pending handshakes, which means that we dialed ourselves. */
    boolean isOwnNonce(long nonce) {
        return connected.values().stream().anyMatch(peer -> !peer.isInbound() && !peer.ready && peer.nonce == nonce);
    }

    void closeSelfConnection(long nonce) {
        for (Peer peer : List.copyOf(connected.values()))
            if (!peer.isInbound() && peer.nonce == nonce) {
                manualPeers.remove(peer.address);
                close(peer, "connected to self");
            }
    }

    void onReady(Peer peer) {
        if (!peer.isInbound()) {
            context.addressManager.markGood(peer.address);
        }
        ping(peer);
        context.publish(new BitcoinEvent.PeerConnected(StatusReports.of(context, peer)));
    }

    /** Sends a ping unless one is outstanding, and disconnects the peer if that one has timed out. */
    void ping(Peer peer) {
        boolean observes = context.settings.listenOnly;
        long timeoutNanos = observes ? PeerObserver.TIMEOUT_NANOS : PING_TIMEOUT_NANOS;
        if (peer.pingNanos >= 0 && context.now() - peer.pingNanos >= timeoutNanos) {
            close(peer, "no pong for " + timeoutNanos / BitcoinContext.SECOND + " s");
            return;
        }
        if (peer.pingNanos < 0) {
            peer.pingNonce = context.random.nextLong();
            peer.pingNanos = context.now();
            context.send(peer, new Message.Ping(peer.pingNonce));
            if (observes) context.observer.poll(peer);
        }
        context.timers.set(new Timer.Ping(peer), context.now() + (observes ? PeerObserver.POLL_NANOS : PING_NANOS));
    }

    void onPong(Peer peer, long nonce) {
        if (peer.pingNanos < 0 || nonce != peer.pingNonce) return;
        peer.stats.latencyNanos = context.now() - peer.pingNanos;
        peer.pingNanos = -1;
    }

    /**
     * Adds to a peer's ban score. At 100 it is disconnected and its host is banned for a day, except on loopback, where
     * many nodes share an address.
     *
     * @param evidence a description of the violation
     */
    void misbehaving(Peer peer, int points, String evidence) {
        double decay = (context.now() - peer.banScoreNanos) / (60.0 * BitcoinContext.SECOND);
        peer.banScore = Math.max(0, peer.banScore - decay) + points;
        peer.banScoreNanos = context.now();
        peer.stats.misbehavior = evidence;
        context.publish(new BitcoinEvent.Misbehaved(peer.address, evidence, points, (int) peer.banScore));
        if (peer.banScore < BAN_SCORE) return;
        if (!peer.address.isLoopback()) {
            bans.put(peer.address.host(), context.now() + BAN_NANOS);
            if (bans.size() > MAX_BANS) bans.remove(bans.keySet().iterator().next());
        }
        close(peer, evidence);
    }

    void expireBans() {
        bans.values().removeIf(until -> until <= context.now());
    }

    void close(Peer peer, String reason) {
        if (peer.closed) return;
        context.add(new Effect.CloseStream(peer.stream));
        onDisconnect(peer, reason);
    }

    void onClosed(long stream, String reason) {
        Address address = dialing.remove(stream);
        if (address != null) {
            retryLater(address);
            context.publish(new BitcoinEvent.Unreachable(address, reason));
        }
        Peer peer = connected.get(stream);
        if (peer != null) onDisconnect(peer, reason);
    }

    private void onDisconnect(Peer peer, String reason) {
        peer.closed = true;
        connected.remove(peer.stream);
        context.timers.cancel(new Timer.Handshake(peer));
        context.timers.cancel(new Timer.Ping(peer));
        context.timers.cancel(new Timer.Announce(peer));
        context.timers.cancel(new Timer.BlockDownload(peer));
        context.timers.cancel(new Timer.RequestHeaders(peer));
        context.timers.cancel(new Timer.Addresses(peer));
        context.publish(new BitcoinEvent.PeerDisconnected(StatusReports.of(context, peer), reason));
        context.announcer.onDisconnect(peer);
        context.transactions.onDisconnect(peer);
        context.sync.onDisconnect(peer);
        context.observer.onDisconnect(peer);
        peer.clear(context);
        if (context.now() - peer.openedNanos >= MAX_BACKOFF_NANOS) failures.remove(peer.address);
        if (!peer.isInbound()) retryLater(peer.address);
    }

    private void retryLater(Address address) {
        if (manualPeers.contains(address)) {
            long maxNanos = context.settings.listenOnly ? PeerObserver.POLL_NANOS : MAX_BACKOFF_NANOS;
            long retries = failures.merge(address, 1L, Long::sum) - 1;
            notBefore.put(address, context.now() + Backoff.delay(MIN_BACKOFF_NANOS, retries, maxNanos));
        }
        context.timers.set(new Timer.Dial(), context.now() + MIN_BACKOFF_NANOS);
    }
}
