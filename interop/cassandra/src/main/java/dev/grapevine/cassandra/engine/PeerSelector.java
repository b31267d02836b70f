package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.Liveness;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The nodes that the observer polls, in round-robin order. */
final class PeerSelector {
    /** In a larger ring, only this many nodes are contacted at startup. */
    static final int MAX_INITIAL_CONTACTS = 64;

    private final List<Address> contacts;
    private final EndpointTable table;
    private final RandomGenerator random;
    private final Map<Address, Peer> byIdentity = new LinkedHashMap<>(); // by identity
    private final List<Peer> pass = new ArrayList<>(); // the rest of the current pass, taken from the end
    private final List<Peer> retries = new ArrayList<>(); // likewise, for the nodes that are down

    PeerSelector(List<Address> contacts, EndpointTable table, RandomGenerator random) {
        this.contacts = contacts;
        this.table = table;
        this.random = random;
    }

    Collection<Peer> all() {
        return Collections.unmodifiableCollection(byIdentity.values());
    }

    @Nullable
    Peer get(Address identity) {
        return byIdentity.get(identity);
    }

    Peer getOrAdd(Address identity) {
        return byIdentity.computeIfAbsent(identity, address -> new Peer(address, table));
    }

    void remove(Address identity) {
        byIdentity.remove(identity);
    }

    /** Re-keys a peer that reports a different address from the one we dialed. */
    void identify(Peer peer, Address identity) {
        byIdentity.remove(peer.identity);
        peer.identity = identity;
        byIdentity.put(identity, peer);
    }

    /** Returns whether this node may connect. A contact may report a different address from the one we dialed. */
    boolean expects(Address identity) {
        return byIdentity.containsKey(identity)
                || byIdentity.values().stream().anyMatch(peer -> !peer.echoReceived && table.get(peer.dialed) == null);
    }

    /** Returns whether some nodes have not been contacted yet. */
    boolean isDiscovering() {
        if (contactedCount() >= MAX_INITIAL_CONTACTS) return false;
        for (EndpointEntry entry : table.all()) {
            Peer peer = byIdentity.get(entry.address);
            if (!entry.state.hasLeft() && (peer == null || !peer.isContacted() && peer.request == null)) return true;
        }
        return false;
    }

    long contactedCount() {
        return byIdentity.values().stream().filter(Peer::isContacted).count();
    }

    /** Returns the next node to poll, of those that are not known to be down. */
    @Nullable
    Peer next(long nowNanos) {
        return nextReady(pass, nowNanos, () -> known(entry -> entry.liveness != Liveness.DOWN));
    }

    /** Returns the next node to retry, of those that are down. It may be back without the others knowing. */
    @Nullable
    Peer nextDown(long nowNanos) {
        return nextReady(retries, nowNanos, () -> known(entry -> entry.liveness == Liveness.DOWN));
    }

    /** Returns the next node to try while none responds, of all known nodes and the contacts. */
    @Nullable
    Peer nextOfAll(long nowNanos) {
        return nextReady(retries, nowNanos, () -> {
            List<Peer> all = known(entry -> true);
            for (Address address : contacts) all.add(contact(address));
            return all;
        });
    }

    private List<Peer> known(Predicate<EndpointEntry> filter) {
        List<Peer> known = new ArrayList<>();
        for (EndpointEntry entry : table.all())
            if (!entry.state.hasLeft() && filter.test(entry)) known.add(getOrAdd(entry.address));
        return known;
    }

    /** Takes the next ready node from {@code queue}, refilling it at most once. */
    private @Nullable Peer nextReady(List<Peer> queue, long nowNanos, Supplier<List<Peer>> refill) {
        for (boolean refilled = false; ; refilled = true) {
            while (!queue.isEmpty()) {
                Peer next = queue.removeLast();
                if (next.isReady(nowNanos) && next.equals(byIdentity.get(next.identity))) return next;
            }
            if (refilled) return null;
            queue.addAll(refill.get());
            Collections.shuffle(queue, random);
        }
    }

    /** Returns the next node to contact for the first time. */
    @Nullable
    Peer nextNew(long nowNanos) {
        for (EndpointEntry entry : table.all()) {
            if (entry.state.hasLeft()) continue;
            Peer peer = getOrAdd(entry.address);
            if (!peer.isContacted() && peer.isReady(nowNanos)) return peer;
        }
        return null;
    }

    private Peer contact(Address dialed) {
        for (Peer peer : byIdentity.values()) if (peer.dialed.equals(dialed)) return peer;
        return getOrAdd(dialed);
    }
}
