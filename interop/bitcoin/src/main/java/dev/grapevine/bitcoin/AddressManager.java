package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The address manager, with a <i>new</i> and a <i>tried</i> table. An address has one slot, derived from its network
 * group, its source's group and a secret key. A single peer or network group can therefore fill only a few buckets, and
 * never capture all outbound connections (Heilman et al., "Eclipse attacks", 2015).
 */
final class AddressManager {
    private static final int NEW_BUCKETS = 1_024;
    private static final int NEW_BUCKETS_OF_SOURCE = 64;
    private static final int TRIED_BUCKETS = 256;
    private static final int TRIED_BUCKETS_OF_GROUP = 8;
    private static final int BUCKET_SIZE = 64;
    private static final int SMALL_TABLE_SIZE = 100; // a table up to this size is shared in full
    private static final int MAX_FAILURES = 3;
    private static final long RETRY_SECONDS = 600; // between connection attempts
    private static final long MAX_AGE_SECONDS = 30L * 24 * 60 * 60;

    private static final class AddressInfo {
        PeerAddress address;
        final Address ip;
        final long source;
        boolean triedTable;
        long lastAttemptSeconds;
        int failures;
        int slot;
        int index; // index in its table

        AddressInfo(PeerAddress address, Address ip, long source) {
            this.address = address;
            this.ip = ip;
            this.source = source;
        }
    }

    private final BitcoinContext context;
    private final Map<Address, AddressInfo> byAddress = new HashMap<>(); // never iterated
    private final Map<Integer, AddressInfo> slots = new HashMap<>(); // never iterated
    private final List<AddressInfo> newTable = new ArrayList<>();
    private final List<AddressInfo> triedTable = new ArrayList<>();

    AddressManager(BitcoinContext context) {
        this.context = context;
    }

    int size() {
        return byAddress.size();
    }

    /** Returns the network group, which probably has a single operator: /16 for IPv4, /32 for IPv6. */
    static long group(Address address) {
        if (address.isLoopback()) return address.low() << 16 | address.port(); // each local node is its own group
        return address.v6() ? address.high() >>> 32 | 1L << 40 : address.low() >>> 16;
    }

    /** Returns whether an address is usable by other nodes. Private addresses count only on regtest. */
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
        AddressInfo existing = byAddress.get(ip);
        if (existing != null) {
            if (address.time() > existing.address.time()) existing.address = address;
            return;
        }
        AddressInfo info = new AddressInfo(address, ip, group(source));
        int slot = newSlot(info);
        AddressInfo occupant = slots.get(slot);
        if (occupant != null && !isTerrible(occupant)) return;
        if (occupant != null) remove(occupant);
        put(info, slot, newTable);
        byAddress.put(ip, info);
    }

    private int newSlot(AddressInfo info) {
        long group = group(info.ip);
        long bucket = context.keyedHash(
                1, info.source, Math.floorMod(context.keyedHash(2, group, info.source), NEW_BUCKETS_OF_SOURCE));
        return slot(0, Math.floorMod(bucket, NEW_BUCKETS), info);
    }

    private int triedSlot(AddressInfo info) {
        long within = Math.floorMod(
                context.keyedHash(3, info.ip.high(), info.ip.low(), info.ip.port()), TRIED_BUCKETS_OF_GROUP);
        return slot(NEW_BUCKETS, Math.floorMod(context.keyedHash(4, group(info.ip), within), TRIED_BUCKETS), info);
    }

    private int slot(int firstBucket, int bucket, AddressInfo info) {
        long index = context.keyedHash(5, firstBucket + bucket, info.ip.high(), info.ip.low(), info.ip.port());
        return (firstBucket + bucket) * BUCKET_SIZE + Math.floorMod(index, BUCKET_SIZE);
    }

    private boolean isTerrible(AddressInfo info) {
        return info.failures >= MAX_FAILURES || info.address.time() < context.epochSeconds() - MAX_AGE_SECONDS;
    }

    private void put(AddressInfo info, int slot, List<AddressInfo> list) {
        info.slot = slot;
        info.index = list.size();
        list.add(info);
        slots.put(slot, info);
    }

    private void unlink(AddressInfo info) {
        List<AddressInfo> list = info.triedTable ? triedTable : newTable;
        AddressInfo last = list.removeLast();
        if (last != info) {
            list.set(info.index, last);
            last.index = info.index;
        }
        slots.remove(info.slot);
    }

    private void remove(AddressInfo info) {
        unlink(info);
        byAddress.remove(info.ip);
    }

    /** Records a connection attempt. */
    void markAttempt(Address address) {
        AddressInfo info = byAddress.get(address);
        if (info == null) return;
        info.lastAttemptSeconds = context.epochSeconds();
        info.failures++;
    }

    /** Records a successful handshake and moves the address to the tried table, unless a working one holds its slot. */
    void markGood(Address address) {
        AddressInfo info = byAddress.get(address);
        if (info == null) return;
        info.failures = 0;
        if (info.triedTable) return;
        int slot = triedSlot(info);
        AddressInfo occupant = slots.get(slot);
        if (occupant != null && !isTerrible(occupant)) return;
        if (occupant != null) remove(occupant);
        unlink(info);
        info.triedTable = true;
        put(info, slot, triedTable);
    }

    /** Picks an address to dial, from either table with equal probability; returns null if none is suitable. */
    @Nullable
    Address select(Predicate<Address> isExcluded) {
        for (int attempt = 0; attempt < 50; attempt++) {
            List<AddressInfo> list =
                    triedTable.isEmpty() || !newTable.isEmpty() && context.random.nextBoolean() ? newTable : triedTable;
            if (list.isEmpty()) return null;
            AddressInfo info = list.get(context.random.nextInt(list.size()));
            if (context.epochSeconds() - info.lastAttemptSeconds < RETRY_SECONDS) continue;
            if (!isExcluded.test(info.ip)) return info.ip;
        }
        return null;
    }

    /** Returns a random sample for {@code getaddr}: at most 1000 addresses, and at most 23% of a large table. */
    List<PeerAddress> sample() {
        int max = byAddress.size() <= SMALL_TABLE_SIZE
                ? byAddress.size()
                : Math.min(1_000, Math.max(SMALL_TABLE_SIZE, byAddress.size() * 23 / 100));
        Map<Address, PeerAddress> sample = new java.util.LinkedHashMap<>();
        for (int attempt = 0; attempt < 4 * max && sample.size() < max; attempt++) {
            int index = context.random.nextInt(byAddress.size());
            AddressInfo info = index < newTable.size() ? newTable.get(index) : triedTable.get(index - newTable.size());
            if (!isTerrible(info)) sample.put(info.ip, Objects.requireNonNull(info.address));
        }
        return List.copyOf(sample.values());
    }
}
