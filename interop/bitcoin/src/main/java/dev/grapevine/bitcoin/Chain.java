package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Header;
import dev.grapevine.bitcoin.wire.Network;
import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The tree of headers, and the blocks that are held. The chain with the most work counts; of two equal ones, the first.
 * Memory: some 350 bytes for each header, and the blocks within the limits of the settings. Blocks are forgotten from the
 * lowest, headers only on branches that fell far behind.
 */
final class Chain {
    private static final int MAX_SIDE_HEADERS = 20_000;
    private static final int BEHIND =
            144; // blocks; a new branch that ends with less work than that below ours is ignored
    private static final int EARLY_SECONDS = 2 * 60 * 60;

    /** A header in its place, perhaps with its block. */
    static final class Entry {
        final Header header;
        final @Nullable Entry parent;
        final int height;
        final BigInteger work; // of the whole chain up to here
        byte @Nullable [] block;
        boolean connected; // this block and all before it have been here
        boolean invalid;

        private Entry(Header header, @Nullable Entry parent) {
            this.header = header;
            this.parent = parent;
            this.height = parent == null ? 0 : parent.height + 1;
            this.work = parent == null ? header.work() : parent.work.add(header.work());
        }

        Hash hash() {
            return header.hash();
        }

        boolean isBetterThan(@Nullable Entry other) {
            return other == null || work.compareTo(other.work) > 0;
        }
    }

    /**
     * The outcome of a new header.
     *
     * @param fault why it breaks the rules; null for a good one and for one from the future
     */
    record Added(@Nullable Entry entry, @Nullable String fault) {}

    /**
     * How the best chain changed.
     *
     * @param removed newest first
     * @param added oldest first
     */
    record Change(List<Entry> removed, List<Entry> added) {}

    private final Network network;
    private final int keptBlocks;
    private final long maxBlockBytes;
    private final Map<Hash, Entry> entries = new HashMap<>(); // only looked up, but for trimming
    private final List<Entry> headers = new ArrayList<>(); // the best chain of headers, by height
    private final List<Entry> active = new ArrayList<>(); // the best chain of blocks, by height
    private final Map<Entry, List<Entry>> waiting = new HashMap<>(); // blocks whose parent is not connected, by parent
    private final ArrayDeque<Entry> held = new ArrayDeque<>(); // entries with blocks, in the order of arrival
    private long blockBytes;
    private boolean forgot;

    Chain(BitcoinSettings settings) {
        network = settings.network;
        keptBlocks = settings.keptBlocks;
        maxBlockBytes = settings.blockBytes;
        Entry genesis = new Entry(network.genesis(), null);
        genesis.connected = true;
        entries.put(genesis.hash(), genesis);
        headers.add(genesis);
        active.add(genesis);
    }

    @Nullable
    Entry find(Hash hash) {
        return entries.get(hash);
    }

    /** The newest block of the best chain. */
    Entry tip() {
        return active.getLast();
    }

    /** The newest header of the chain with the most work, whose blocks may be missing. */
    Entry bestHeader() {
        return headers.getLast();
    }

    boolean isActive(Entry entry) {
        return entry.height < active.size() && active.get(entry.height) == entry;
    }

    /** A block of the best chain. */
    Entry at(int height) {
        return active.get(height);
    }

    /** Whether every block since the first is held. */
    boolean isWhole() {
        boolean isEmpty = headers.size() == 1 && network != Network.REGTEST; // others have had blocks for years
        return !forgot && !isEmpty && keptBlocks >= headers.size();
    }

    long blockBytes() {
        return blockBytes;
    }

    /** The entry at {@code height} on the way to {@code of}. */
    Entry ancestor(Entry of, int height) {
        Entry entry = of;
        while (entry.height > height) {
            if (headers.size() > entry.height && headers.get(entry.height) == entry) return headers.get(height);
            entry = parent(entry);
        }
        return entry;
    }

    private static Entry parent(Entry entry) {
        if (entry.parent == null) throw new IllegalStateException("the first block has no parent");
        return entry.parent;
    }

    /** Hashes from {@code from} backwards: ten single steps, then each twice as long, at last the first block. */
    List<Hash> locator(Entry from) {
        List<Hash> hashes = new ArrayList<>();
        int step = 1;
        for (int height = from.height; height > 0; height -= step) {
            hashes.add(ancestor(from, height).hash());
            if (hashes.size() >= 10) step *= 2;
        }
        hashes.add(headers.getFirst().hash());
        return hashes;
    }

    /** The first of {@code known} that is on the best chain; else the first block. */
    Entry fork(List<Hash> known) {
        for (Hash hash : known) {
            Entry entry = entries.get(hash);
            if (entry != null && isActive(entry)) return entry;
        }
        return active.getFirst();
    }

    /** Whether headers that follow a known one end too far behind our best chain to be worth their memory. */
    boolean isHopeless(List<Header> headers) {
        Entry parent = entries.get(headers.getFirst().previous());
        if (parent == null) return false;
        BigInteger work = parent.work;
        for (Header each : headers) work = work.add(each.work());
        BigInteger margin = tip().header.work().multiply(BigInteger.valueOf(BEHIND));
        return work.compareTo(tip().work.subtract(margin)) < 0;
    }

    /**
     * Adds a header that has its proof of work and whose parent is known.
     *
     * @param nowSeconds the time of day, seconds since 1970
     */
    Added add(Header header, long nowSeconds) {
        Entry known = entries.get(header.hash());
        if (known != null) return new Added(known, known.invalid ? "its block is invalid" : null);
        Entry parent = entries.get(header.previous());
        if (parent == null) return new Added(null, null); // its branch was just forgotten
        if (parent.invalid) return new Added(null, "it follows an invalid block");
        int bits = Difficulty.next(network, this, parent, header.time());
        if (header.bits() != bits)
            return new Added(
                    null, "its target is " + Integer.toHexString(header.bits()) + ", not " + Integer.toHexString(bits));
        if (header.time() <= medianTime(parent)) return new Added(null, "its time is before that of earlier blocks");
        if (header.time() > nowSeconds + EARLY_SECONDS) return new Added(null, null); // it may come again later
        Entry entry = new Entry(header, parent);
        entries.put(entry.hash(), entry);
        if (entry.isBetterThan(bestHeader())) lead(headers, entry);
        if (entries.size() - headers.size() > MAX_SIDE_HEADERS) trim();
        return new Added(entry, null);
    }

    private static long medianTime(Entry parent) {
        long[] times = new long[11];
        int count = 0;
        for (Entry each = parent; each != null && count < times.length; each = each.parent)
            times[count++] = each.header.time();
        Arrays.sort(times, 0, count);
        return times[count / 2];
    }

    /** Makes {@code chain} end with {@code entry}; returns what changed. */
    private static Change lead(List<Entry> chain, Entry entry) {
        List<Entry> removed = new ArrayList<>();
        ArrayDeque<Entry> added = new ArrayDeque<>();
        Entry each = entry;
        while (each.height >= chain.size() || chain.get(each.height) != each) {
            added.addFirst(each);
            each = parent(each);
        }
        while (chain.size() > each.height + 1) removed.add(chain.removeLast());
        chain.addAll(added);
        return new Change(removed, List.copyOf(added));
    }

    private void trim() {
        int least = tip().height - BEHIND;
        entries.values()
                .removeIf(each -> each.height < least
                        && !isActive(each)
                        && (each.height >= headers.size() || headers.get(each.height) != each));
        waiting.keySet().removeIf(each -> entries.get(each.hash()) != each);
    }

    /** The first height whose block is worth fetching. */
    int firstWanted() {
        return Math.max(1, bestHeader().height - keptBlocks + 1);
    }

    /**
     * Keeps a block whose contents were checked.
     *
     * @return the change of the best chain; null if there is none
     */
    @Nullable
    Change hold(Entry entry, Block block) {
        byte[] bytes = block.bytes(true);
        entry.block = bytes;
        held.add(entry);
        blockBytes += bytes.length;
        while (held.size() > 1 && (held.size() > keptBlocks || blockBytes > maxBlockBytes)) forget(held.remove());
        Entry parent = parent(entry);
        Entry start = entry;
        if (!parent.connected && entry.height > firstWanted()) {
            waiting.computeIfAbsent(parent, none -> new ArrayList<>()).add(entry);
            start = headers.get(firstWanted()); // it may have waited for one that nobody wants any more
            if (start.connected || start.block == null) return null;
        }
        Entry best = tip();
        ArrayDeque<Entry> connected = new ArrayDeque<>(List.of(start));
        for (Entry each; (each = connected.poll()) != null; ) {
            each.connected = true;
            if (each.isBetterThan(best)) best = each;
            List<Entry> next = waiting.remove(each);
            if (next != null) connected.addAll(next);
        }
        return best == tip() ? null : lead(active, best);
    }

    private void forget(Entry entry) {
        if (entry.block == null) return;
        blockBytes -= entry.block.length;
        entry.block = null;
        forgot = true;
    }

    /** Nobody shall follow this header, whoever sends it. */
    void invalidate(Entry entry) {
        entry.invalid = true;
        Entry best = active.getLast();
        for (Entry each : entries.values()) {
            if (each.height >= entry.height && ancestor(each, entry.height) == entry) each.invalid = true;
            else if (!each.invalid && each.isBetterThan(best)) best = each;
        }
        lead(headers, best);
    }
}
