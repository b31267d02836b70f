package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Peer.Origin;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The links to other nodes: who may open one, whom we dial, who is gone, and who has misbehaved. */
final class Peers {
    private static final int BAN = 100; // points; one is forgotten each minute
    private static final long BAN_NANOS = 24 * 60 * 60 * Context.SECOND;
    private static final int MAX_BANS = 10_000;
    private static final int PROTECTED = 8; // of each virtue, when a place is needed
    private static final long PING_NANOS = 30 * Context.SECOND;
    private static final long SILENCE_NANOS = 20 * 60 * Context.SECOND;
    private static final long CONNECT_NANOS = 5 * Context.SECOND;
    private static final long LEAST_PAUSE_NANOS = Context.SECOND / 2;
    private static final long MOST_PAUSE_NANOS = 30 * Context.SECOND;

    private final Context context;
    private final Map<Long, Peer> links = new LinkedHashMap<>(); // by stream
    private final Map<Long, Address> dialled = new LinkedHashMap<>(); // not connected yet, by stream
    private final Map<Address, Long> pauses =
            new HashMap<>(); // before the next attempt, of wanted peers; only looked up
    private final Map<Address, Long> notBefore = new HashMap<>(); // only looked up
    private final Map<String, Long> bans = new LinkedHashMap<>(); // until when, by host
    private final List<Address> wanted;
    private long lastStream;

    Peers(Context context) {
        this.context = context;
        this.wanted = new ArrayList<>(context.settings.peers);
    }

    /** All links that are open, in the order of opening. */
    Collection<Peer> all() {
        return links.values();
    }

    Stream<Peer> ready() {
        return links.values().stream().filter(peer -> peer.ready);
    }

    @Nullable
    Peer find(long stream) {
        return links.get(stream);
    }

    private @Nullable Peer find(Address address) {
        for (Peer each : links.values()) if (each.address.equals(address)) return each;
        return null;
    }

    // Opening.

    /** Stays connected with {@code address} from now on. */
    void want(Address address) {
        if (!wanted.contains(address)) wanted.add(address);
        notBefore.remove(address);
        dial();
    }

    /** Ends a link that {@link #want} began. */
    void unwant(Address address) {
        wanted.remove(address);
        for (long stream : List.copyOf(dialled.keySet()))
            if (dialled.remove(stream, address)) context.add(new Effect.CloseStream(stream));
        Peer peer = find(address);
        if (peer != null) close(peer, "the application ended the link");
    }

    /** Opens the links that are missing. */
    void dial() {
        long next = Long.MAX_VALUE;
        for (Address each : wanted) {
            if (find(each) != null || dialled.containsValue(each)) continue;
            long at = notBefore.getOrDefault(each, 0L);
            if (at <= context.now()) open(each);
            else next = Math.min(next, at);
        }
        long found = links.values().stream()
                        .filter(each -> each.origin == Origin.FOUND)
                        .count()
                + dialled.values().stream()
                        .filter(each -> !wanted.contains(each))
                        .count();
        if (found < context.settings.outbound) {
            Address address = context.book.pick(this::isNear);
            if (address != null) open(address);
            next = Math.min(next, context.now() + (address == null ? MOST_PAUSE_NANOS : LEAST_PAUSE_NANOS));
        }
        if (next != Long.MAX_VALUE) context.timers.set(new Timer.Dial(), next);
    }

    /** Whether we have, or try, a link into the same part of the network. */
    private boolean isNear(Address address) {
        long group = AddressBook.group(address);
        return bans.containsKey(address.host())
                || dialled.values().stream().anyMatch(each -> AddressBook.group(each) == group)
                || links.values().stream()
                        .anyMatch(each -> !each.isInbound() && AddressBook.group(each.address) == group);
    }

    private void open(Address address) {
        long stream = ++lastStream;
        dialled.put(stream, address);
        context.book.tried(address);
        context.add(new Effect.OpenStream(stream, address, CONNECT_NANOS));
    }

    void onConnected(long stream) {
        Address address = dialled.remove(stream);
        if (address == null) return;
        begin(new Peer(stream, address, wanted.contains(address) ? Origin.WANTED : Origin.FOUND, context));
    }

    void onAccepted(long stream, Address from) {
        Long until = bans.get(from.host());
        boolean full = links.values().stream().filter(Peer::isInbound).count() >= context.settings.inbound;
        if (until != null && until > context.now() || full && !makeRoom()) context.add(new Effect.CloseStream(stream));
        else begin(new Peer(stream, from, Origin.INBOUND, context));
    }

    private void begin(Peer peer) {
        links.put(peer.stream, peer);
        context.handshake.onOpen(peer);
    }

    /**
     * Ends an inbound link. Nobody can take all places, since the peers with the shortest round trips, those that bring
     * news first and those with the oldest links are spared, and the rest loses from its largest group.
     */
    private boolean makeRoom() {
        List<Peer> inbound =
                new ArrayList<>(links.values().stream().filter(Peer::isInbound).toList());
        spare(
                inbound,
                Comparator.comparingLong(
                        each -> each.counts.latencyNanos < 0 ? Long.MAX_VALUE : each.counts.latencyNanos));
        spare(inbound, Comparator.comparingLong(each -> -each.counts.first));
        spare(inbound, Comparator.comparingLong(each -> each.openedNanos));
        Map<Long, List<Peer>> groups = new LinkedHashMap<>();
        for (Peer each : inbound)
            groups.computeIfAbsent(AddressBook.group(each.address), none -> new ArrayList<>())
                    .add(each);
        List<Peer> largest = List.of();
        for (List<Peer> each : groups.values()) if (each.size() > largest.size()) largest = each;
        if (largest.isEmpty()) return false;
        close(largest.getLast(), "another node needs its place");
        return true;
    }

    private static void spare(List<Peer> peers, Comparator<Peer> best) {
        peers.removeAll(peers.stream().sorted(best).limit(PROTECTED).toList());
    }

    /** Whether one of our own unfinished handshakes has this nonce: then we have dialled ourselves. */
    boolean isOwn(long nonce) {
        return links.values().stream().anyMatch(each -> !each.isInbound() && !each.ready && each.nonce == nonce);
    }

    void closeDialled(long nonce) {
        for (Peer each : List.copyOf(links.values()))
            if (!each.isInbound() && each.nonce == nonce) {
                wanted.remove(each.address);
                close(each, "it is this node");
            }
    }

    void onReady(Peer peer) {
        if (!peer.isInbound()) {
            context.book.answered(peer.address);
        }
        ping(peer);
        context.publish(new BitcoinEvent.PeerConnected(Reports.of(context, peer)));
    }

    // While a link is open.

    /** Sends a ping, unless one is unanswered; that one may take very long. */
    void ping(Peer peer) {
        if (peer.pingNanos >= 0 && context.now() - peer.pingNanos >= SILENCE_NANOS) {
            close(peer, "it did not answer for " + SILENCE_NANOS / Context.SECOND / 60 + " minutes");
            return;
        }
        if (peer.pingNanos < 0) {
            peer.pingNonce = context.random.nextLong();
            peer.pingNanos = context.now();
            context.send(peer, new Message.Ping(peer.pingNonce));
        }
        context.timers.set(new Timer.Ping(peer), context.now() + PING_NANOS);
    }

    void onPong(Peer peer, long nonce) {
        if (peer.pingNanos < 0 || nonce != peer.pingNonce) return;
        peer.counts.latencyNanos = context.now() - peer.pingNanos;
        peer.pingNanos = -1;
    }

    /**
     * Adds to what a peer has on its account. With 100 points its link ends and its host is banned for a day, unless it is
     * on this computer: there, many nodes share an address.
     *
     * @param evidence a sentence about what it did
     */
    void punish(Peer peer, int points, String evidence) {
        double forgotten = (context.now() - peer.scoreNanos) / (60.0 * Context.SECOND);
        peer.score = Math.max(0, peer.score - forgotten) + points;
        peer.scoreNanos = context.now();
        peer.counts.offence = evidence;
        context.publish(new BitcoinEvent.Misbehaved(peer.address, evidence, points, (int) peer.score));
        if (peer.score < BAN) return;
        if (!peer.address.isLoopback()) {
            bans.put(peer.address.host(), context.now() + BAN_NANOS);
            if (bans.size() > MAX_BANS) bans.remove(bans.keySet().iterator().next());
        }
        close(peer, evidence);
    }

    void forgetBans() {
        bans.values().removeIf(until -> until <= context.now());
    }

    // Closing.

    void close(Peer peer, String reason) {
        if (peer.closed) return;
        context.add(new Effect.CloseStream(peer.stream));
        onGone(peer, reason);
    }

    void onClosed(long stream, String reason) {
        Address address = dialled.remove(stream);
        if (address != null) {
            retryLater(address);
            context.publish(new BitcoinEvent.Unreachable(address, reason));
        }
        Peer peer = links.get(stream);
        if (peer != null) onGone(peer, reason);
    }

    private void onGone(Peer peer, String reason) {
        peer.closed = true;
        links.remove(peer.stream);
        context.timers.cancel(new Timer.Handshake(peer));
        context.timers.cancel(new Timer.Ping(peer));
        context.timers.cancel(new Timer.Announce(peer));
        context.timers.cancel(new Timer.Deliver(peer));
        context.timers.cancel(new Timer.AskHeaders(peer));
        context.timers.cancel(new Timer.Addresses(peer));
        context.publish(new BitcoinEvent.PeerDisconnected(Reports.of(context, peer), reason));
        context.announcer.onGone(peer);
        context.transactions.onGone(peer);
        context.sync.onGone(peer);
        peer.clear(context);
        if (context.now() - peer.openedNanos >= MOST_PAUSE_NANOS) pauses.remove(peer.address);
        if (!peer.isInbound()) retryLater(peer.address);
    }

    private void retryLater(Address address) {
        if (wanted.contains(address)) {
            long pause = Math.min(MOST_PAUSE_NANOS, 2 * pauses.getOrDefault(address, LEAST_PAUSE_NANOS / 2));
            pauses.put(address, pause);
            notBefore.put(address, context.now() + pause);
        }
        context.timers.set(new Timer.Dial(), context.now() + LEAST_PAUSE_NANOS);
    }
}
