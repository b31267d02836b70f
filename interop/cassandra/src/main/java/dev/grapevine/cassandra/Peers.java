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

/** The nodes that an observer asks, in turn. */
final class Peers {
    /** In a larger ring it is enough to ask some nodes at the start. */
    static final int MOST_AT_START = 64;

    private final List<Address> contacts;
    private final EndpointTable table;
    private final RandomGenerator random;
    private final Map<Address, Peer> all = new LinkedHashMap<>(); // by identity
    private final List<Peer> turn = new ArrayList<>(); // who is asked next, last first

    Peers(List<Address> contacts, EndpointTable table, RandomGenerator random) {
        this.contacts = contacts;
        this.table = table;
        this.random = random;
    }

    Collection<Peer> all() {
        return Collections.unmodifiableCollection(all.values());
    }

    @Nullable
    Peer get(Address identity) {
        return all.get(identity);
    }

    Peer getOrAdd(Address identity) {
        return all.computeIfAbsent(identity, Peer::new);
    }

    void remove(Address identity) {
        all.remove(identity);
    }

    /** The node that we know by the address that we dialed calls itself by another one. */
    void identify(Peer peer, Address identity) {
        all.remove(peer.identity);
        peer.identity = identity;
        all.put(identity, peer);
    }

    /** Whether this node may connect. A contact may call itself by another address than the one that we dialed. */
    boolean expects(Address identity) {
        return all.containsKey(identity)
                || all.values().stream().anyMatch(each -> !each.hasAnsweredKnock && table.get(each.dialed) == null);
    }

    /** Whether there are still nodes to ask for the first time. */
    boolean isSurveying() {
        if (countSettled() >= MOST_AT_START) return false;
        for (Known each : table.all()) {
            Peer peer = all.get(each.address);
            if (each.mayBeUp() && (peer == null || !peer.isSettled() && peer.question == null)) return true;
        }
        return false;
    }

    long countSettled() {
        return all.values().stream().filter(Peer::isSettled).count();
    }

    /** The next node to ask: those that may be up in turn, or the contacts if there is none. */
    @Nullable
    Peer next(long nowNanos) {
        if (turn.isEmpty()) {
            for (Known each : table.all())
                if (each.mayBeUp() && each.liveness != Liveness.DOWN) turn.add(getOrAdd(each.address));
            if (turn.isEmpty()) for (Address each : contacts) turn.add(contact(each));
            Collections.shuffle(turn, random);
        }
        while (!turn.isEmpty()) {
            Peer next = turn.removeLast();
            if (next.mayBeAsked(nowNanos)) return next;
        }
        return null;
    }

    /** The next node to ask for the first time. */
    @Nullable
    Peer nextNew(long nowNanos) {
        for (Known each : table.all()) {
            if (!each.mayBeUp()) continue;
            Peer peer = getOrAdd(each.address);
            if (!peer.isSettled() && peer.mayBeAsked(nowNanos)) return peer;
        }
        return null;
    }

    private Peer contact(Address dialed) {
        for (Peer each : all.values()) if (each.dialed.equals(dialed)) return each;
        return getOrAdd(dialed);
    }
}
