package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
        return byIdentity.computeIfAbsent(identity, Peer::new);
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
            if (entry.mayBeUp() && (peer == null || !peer.isContacted() && peer.request == null)) return true;
        }
        return false;
    }

    long contactedCount() {
        return byIdentity.values().stream().filter(Peer::isContacted).count();
    }

    /** Returns the next node to poll: those that may be up in round-robin order, or the contacts if there are none. */
    @Nullable
    Peer next(long nowNanos) {
        if (pass.isEmpty()) {
            for (EndpointEntry candidate : table.all())
                if (candidate.mayBeUp() && candidate.liveness != Liveness.DOWN) pass.add(getOrAdd(candidate.address));
            if (pass.isEmpty()) for (Address candidate : contacts) pass.add(contact(candidate));
            Collections.shuffle(pass, random);
        }
        while (!pass.isEmpty()) {
            Peer next = pass.removeLast();
            if (next.isReady(nowNanos)) return next;
        }
        return null;
    }

    /** Returns the next node to contact for the first time. */
    @Nullable
    Peer nextNew(long nowNanos) {
        for (EndpointEntry entry : table.all()) {
            if (!entry.mayBeUp()) continue;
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
