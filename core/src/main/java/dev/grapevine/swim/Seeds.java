package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Finds the cluster through the seeds that the user gave. It never gives up, but asks at a falling rate.
 *
 * <p>A host name stands for all its addresses, which may change, so this class looks the name up repeatedly. It asks
 * every address without a known live member to let this node in. So two clusters that formed separately behind one name
 * find each other, even if the name also resolves to this node.
 */
final class Seeds {
    private static final class Seed {
        /**
         * The user gave this seed, so this node asks it forever. Other seeds are only asked while this node is alone.
         */
        final boolean lasting;

        final String host;
        final int port;
        final boolean named;
        List<Address> addresses;
        int attempts;
        boolean answered; // only for nodes with partial views

        Seed(boolean lasting, String host, int port, List<Address> addresses) {
            this.lasting = lasting;
            this.host = host;
            this.port = port;
            this.named = addresses.isEmpty();
            this.addresses = addresses;
        }

        boolean isSameAs(Seed other) {
            return host.equals(other.host) && port == other.port;
        }
    }

    private static final int MAX_DOUBLINGS = 6;
    private static final int ALONE_DOUBLINGS = 3;
    private static final int SOON = 4; // first attempts, a quarter of the normal wait apart
    private static final int MAX_ASKED = 8; // per name at a time: all pods of a large service may start at once

    private final Turn turn;
    private final int defaultPort; // the one on which this node listens
    private final List<Seed> seeds = new ArrayList<>();
    private final Set<Address> own = new HashSet<>(); // addresses of seeds at which this node itself answers
    private boolean hasMet; // another member
    private Consumer<Address> way = this::joinBy;

    Seeds(Turn turn) {
        this.turn = turn;
        defaultPort = turn.self.member.address().port();
    }

    private void joinBy(Address address) {
        turn.send(address, new Message.Join(turn.self.member, address));
    }

    // ---- for nodes with partial views ----

    /** Joins through {@code way} from now on. */
    void joinBy(Consumer<Address> way) {
        this.way = way;
    }

    /** A node answers at that address. A node with a partial view does not ask that seed again. */
    void answered(Address address) {
        for (Seed seed : seeds) if (seed.addresses.contains(address)) seed.answered = true;
    }

    /** This node has lost all its neighbours. */
    void contactAgain() {
        for (int i = 0; i < seeds.size(); i++) {
            seeds.get(i).answered = false;
            turn.timers.set(new Timer.SeedDue(i), turn.nowNanos + turn.jittered(turn.settings.seedRetryNanos()));
        }
    }

    // ---- for all nodes ----

    /** Whether this node has never met another member, and some seed may stand for one. */
    boolean isSeeking() {
        hasMet |= turn.table.size() > 1;
        if (hasMet) return false;
        for (Seed seed : seeds)
            if (seed.lasting && (seed.addresses.isEmpty() || !own.containsAll(missing(seed)))) return true;
        return false;
    }

    /** This node's request to join came back to it from one of its own addresses. */
    void reachedSelf(Address from) {
        for (Seed seed : seeds)
            for (Address each : seed.addresses)
                // A packet to any loopback address may come from 127.0.0.1.
                if (each.equals(from) || each.isLoopback() && from.isLoopback() && each.port() == from.port())
                    own.add(each);
    }

    boolean isEmpty() {
        return seeds.isEmpty();
    }

    /** Adds seeds, each {@code host:port}, a host or a literal address. Adds none of them if one is malformed. */
    void join(List<String> names) {
        List<Seed> parsed = new ArrayList<>();
        for (String name : names) parsed.add(parse(name));
        for (Seed seed : parsed) add(seed);
    }

    private Seed parse(String name) {
        Address literal = Address.parse(name, defaultPort);
        if (literal != null) return new Seed(true, literal.host(), literal.port(), List.of(literal));
        int colon = name.lastIndexOf(':');
        return colon < 0
                ? new Seed(true, name, defaultPort, List.of())
                : new Seed(true, name.substring(0, colon), port(name, colon), List.of());
    }

    private static int port(String name, int colon) {
        try {
            int port = Integer.parseInt(name.substring(colon + 1));
            if (port > 0 && port <= 0xFFFF) return port;
        } catch (NumberFormatException e) {
            // falls through to the same refusal
        }
        throw new IllegalArgumentException("seed " + name + " is not HOST:PORT");
    }

    /** Adds addresses from an earlier run. They are asked until this node is in a cluster. */
    void remember(List<Address> addresses) {
        for (Address address : addresses) add(new Seed(false, address.host(), address.port(), List.of(address)));
    }

    private void add(Seed added) {
        int place = 0;
        while (place < seeds.size() && !seeds.get(place).isSameAs(added)) place++;
        if (place == seeds.size()) seeds.add(added);
        else if (added.lasting && !seeds.get(place).lasting) seeds.set(place, added);
        else if (turn.timers.isSet(new Timer.SeedDue(place))) return;
        turn.timers.set(new Timer.SeedDue(place), turn.nowNanos);
    }

    void due(int index) {
        Seed seed = seeds.get(index);
        if (seed.answered || !seed.lasting && seed.attempts >= SOON && turn.table.live() > 1) return;
        if (seed.named) turn.effects.add(new Membership.Effect.Resolve(seed.host, seed.port));
        contact(seed);
        // In a cluster, a missing seed may belong to another partition: ask at a falling rate. Alone, keep asking. The
        // first attempts come fast, since a packet may be lost, and a busy seed answers through other members.
        int doublings = Math.min(seed.attempts++ - SOON, turn.table.live() > 1 ? MAX_DOUBLINGS : ALONE_DOUBLINGS);
        long wait = doublings < 0 ? turn.settings.seedRetryNanos() / 4 : turn.settings.seedRetryNanos() << doublings;
        turn.timers.set(new Timer.SeedDue(index), turn.nowNanos + turn.jittered(wait));
    }

    void resolved(String host, int port, List<Address> addresses) {
        if (addresses.isEmpty()) return; // keep the old addresses: the name server may be down
        List<Address> sorted = new ArrayList<>(addresses); // name servers rotate their answers
        sorted.sort(null);
        for (Seed seed : seeds) {
            if (!seed.host.equals(host) || seed.port != port || seed.addresses.equals(sorted)) continue;
            seed.addresses = sorted;
            contact(seed);
        }
    }

    private void contact(Seed seed) {
        List<Address> missing = missing(seed);
        for (int asked = 0; asked < MAX_ASKED && !missing.isEmpty(); asked++) {
            int drawn = missing.size() <= MAX_ASKED - asked ? 0 : turn.random.nextInt(missing.size());
            Address address = missing.remove(drawn);
            way.accept(address);
            // A stream may pass where datagrams are blocked.
            if (seed.attempts >= SOON && !turn.settings.partialView())
                turn.effects.add(new Membership.Effect.SendByStream(
                        address,
                        -1,
                        new Message.Join(turn.self.member, address),
                        2 * turn.settings.maxProbeTimeoutNanos()));
        }
    }

    /** Addresses of a seed without a known live member, never this node's own. */
    private List<Address> missing(Seed seed) {
        List<Address> missing = new ArrayList<>();
        for (Address each : seed.addresses) if (!missing.contains(each) && !isLive(each)) missing.add(each);
        return missing;
    }

    private boolean isLive(Address address) {
        for (int i = 0; i < turn.table.size(); i++) {
            Member member = turn.table.member(i);
            if (member.isLive() && member.address().equals(address)) return true;
        }
        return false;
    }
}
