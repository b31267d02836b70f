package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.bitcoin.wire.PeerAddress;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Addresses of nodes, in two tables: those that have answered us, and the rest. An address has one place, which follows from
 * its network group, the group of the peer that told us, and a secret. So a single peer, or a single part of the network,
 * can fill a few buckets only, and never all of our outbound links (Heilman et al., "Eclipse attacks", 2015).
 */
final class AddressBook {
    private static final int NEW_BUCKETS = 1_024;
    private static final int NEW_BUCKETS_OF_SOURCE = 64;
    private static final int TRIED_BUCKETS = 256;
    private static final int TRIED_BUCKETS_OF_GROUP = 8;
    private static final int BUCKET = 64;
    private static final int SMALL = 100; // addresses, of which no secret is made
    private static final int MAX_FAILURES = 3;
    private static final long PAUSE_SECONDS = 600; // between two attempts
    private static final long OLD_SECONDS = 30L * 24 * 60 * 60;

    private static final class Known {
        PeerAddress address;
        final Address ip;
        final long source;
        boolean answered;
        long triedSeconds;
        int failures;
        int slot;
        int place; // in its list

        Known(PeerAddress address, Address ip, long source) {
            this.address = address;
            this.ip = ip;
            this.source = source;
        }
    }

    private final Context context;
    private final Map<Address, Known> known = new HashMap<>(); // only looked up
    private final Map<Integer, Known> slots = new HashMap<>(); // only looked up
    private final List<Known> fresh = new ArrayList<>();
    private final List<Known> answered = new ArrayList<>();

    AddressBook(Context context) {
        this.context = context;
    }

    int size() {
        return known.size();
    }

    /** The part of the network that probably has one owner: the first 16 bits of IPv4, the first 32 of IPv6. */
    static long group(Address address) {
        if (address.isLoopback()) return address.low() << 16 | address.port(); // each node of this computer by itself
        return address.v6() ? address.high() >>> 32 | 1L << 40 : address.low() >>> 16;
    }

    /** Whether an address makes sense for others. On a network for tests private ones do. */
    boolean isRoutable(Address address) {
        if (address.isLoopback() || address.isWildcard() || address.port() == 0) return false;
        if (context.settings.network == Network.REGTEST) return true;
        if (address.v6()) return address.high() >>> 61 == 1; // 2000::/3
        int first = (int) (address.low() >>> 24);
        int second = (int) (address.low() >>> 16 & 0xFF);
        return first != 0
                && first != 10
                && first < 224
                && !(first == 100 && second >= 64 && second < 128)
                && !(first == 169 && second == 254)
                && !(first == 172 && second >= 16 && second < 32)
                && !(first == 192 && second == 168);
    }

    void add(PeerAddress address, Address source) {
        Address ip = address.ip();
        if (ip == null || !isRoutable(ip) || ip.equals(context.settings.address)) return;
        Known before = known.get(ip);
        if (before != null) {
            if (address.time() > before.address.time()) before.address = address;
            return;
        }
        Known each = new Known(address, ip, group(source));
        int slot = newSlot(each);
        Known holder = slots.get(slot);
        if (holder != null && !isUseless(holder)) return;
        if (holder != null) remove(holder);
        put(each, slot, fresh);
        known.put(ip, each);
    }

    private int newSlot(Known each) {
        long group = group(each.ip);
        long bucket = context.keyed(
                1, each.source, Math.floorMod(context.keyed(2, group, each.source), NEW_BUCKETS_OF_SOURCE));
        return slot(0, Math.floorMod(bucket, NEW_BUCKETS), each);
    }

    private int triedSlot(Known each) {
        long within =
                Math.floorMod(context.keyed(3, each.ip.high(), each.ip.low(), each.ip.port()), TRIED_BUCKETS_OF_GROUP);
        return slot(NEW_BUCKETS, Math.floorMod(context.keyed(4, group(each.ip), within), TRIED_BUCKETS), each);
    }

    private int slot(int firstBucket, int bucket, Known each) {
        long place = context.keyed(5, firstBucket + bucket, each.ip.high(), each.ip.low(), each.ip.port());
        return (firstBucket + bucket) * BUCKET + Math.floorMod(place, BUCKET);
    }

    private boolean isUseless(Known each) {
        return each.failures >= MAX_FAILURES || each.address.time() < context.epochSeconds() - OLD_SECONDS;
    }

    private void put(Known each, int slot, List<Known> list) {
        each.slot = slot;
        each.place = list.size();
        list.add(each);
        slots.put(slot, each);
    }

    private void take(Known each) {
        List<Known> list = each.answered ? answered : fresh;
        Known last = list.removeLast();
        if (last != each) {
            list.set(each.place, last);
            last.place = each.place;
        }
        slots.remove(each.slot);
    }

    private void remove(Known each) {
        take(each);
        known.remove(each.ip);
    }

    /** We try to connect. */
    void tried(Address address) {
        Known each = known.get(address);
        if (each == null) return;
        each.triedSeconds = context.epochSeconds();
        each.failures++;
    }

    /** A node answered us. It moves to the table of those, unless another that still answers has its place. */
    void answered(Address address) {
        Known each = known.get(address);
        if (each == null) return;
        each.failures = 0;
        if (each.answered) return;
        int slot = triedSlot(each);
        Known holder = slots.get(slot);
        if (holder != null && !isUseless(holder)) return;
        if (holder != null) remove(holder);
        take(each);
        each.answered = true;
        put(each, slot, answered);
    }

    /** Somebody to dial, half of the time from each table; null if nobody is suitable. */
    @Nullable
    Address pick(Predicate<Address> isUnwanted) {
        for (int attempt = 0; attempt < 50; attempt++) {
            List<Known> list =
                    answered.isEmpty() || !fresh.isEmpty() && context.random.nextBoolean() ? fresh : answered;
            if (list.isEmpty()) return null;
            Known each = list.get(context.random.nextInt(list.size()));
            if (context.epochSeconds() - each.triedSeconds < PAUSE_SECONDS) continue;
            if (!isUnwanted.test(each.ip)) return each.ip;
        }
        return null;
    }

    /** Some addresses for a peer: at most 1000, and less than a quarter of a large table, so that nobody learns it all. */
    List<PeerAddress> sample() {
        int most = known.size() <= SMALL ? known.size() : Math.min(1_000, Math.max(SMALL, known.size() * 23 / 100));
        Map<Address, PeerAddress> sample = new java.util.LinkedHashMap<>();
        for (int attempt = 0; attempt < 4 * most && sample.size() < most; attempt++) {
            int place = context.random.nextInt(known.size());
            Known each = place < fresh.size() ? fresh.get(place) : answered.get(place - fresh.size());
            if (!isUseless(each)) sample.put(each.ip, Objects.requireNonNull(each.address));
        }
        return List.copyOf(sample.values());
    }
}
