package dev.grapevine.bitcoin;

import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The block index: a tree of headers, and the stored blocks. The chain with the most work wins, and the first seen
 * breaks a tie. Each header takes about 350 bytes, and blocks are limited by the settings. The oldest blocks are pruned
 * first; headers are only pruned on stale branches.
 */
final class Chain {
    private static final int MAX_SIDE_HEADERS = 20_000;
    private static final int MAX_FORK_LAG = 144; // in blocks of work; a new branch further behind is ignored
    private static final int MAX_FUTURE_SECONDS = 2 * 60 * 60;

    /** A block index entry, with its block if that is stored. */
    static final class Entry {
        final Header header;
        final @Nullable Entry parent;
        final int height;
        final BigInteger work; // cumulative chain work
        byte @Nullable [] block;
        boolean connected; // this block and all its ancestors have been received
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
     * The result of adding a header.
     *
     * @param error why it is invalid; null if it is valid or merely too far in the future
     */
    record AddResult(@Nullable Entry entry, @Nullable String error) {}

    /**
     * A change of the best chain.
     *
     * @param removed newest first
     * @param added oldest first
     */
    record Change(List<Entry> removed, List<Entry> added) {}

    private final Network network;
    private final int maxBlocks;
    private final long maxBlockBytes;
    private final Map<Hash, Entry> entries = new HashMap<>(); // iteration order does not matter
    private final List<Entry> headers = new ArrayList<>(); // best header chain, by height
    private final List<Entry> active = new ArrayList<>(); // active block chain, by height
    private final Map<Entry, List<Entry>> unconnected =
            new HashMap<>(); // blocks whose parent is not connected yet, by parent
    private final ArrayDeque<Entry> stored = new ArrayDeque<>(); // entries with blocks, in arrival order
    private long blockBytes;
    private boolean pruned;

    Chain(BitcoinSettings settings) {
        network = settings.network;
        maxBlocks = settings.maxBlocks;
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

    /** Returns the tip of the active chain. */
    Entry tip() {
        return active.getLast();
    }

    /** Returns the header with the most work, whose block may be missing. */
    Entry bestHeader() {
        return headers.getLast();
    }

    boolean isActive(Entry entry) {
        return entry.height < active.size() && active.get(entry.height) == entry;
    }

    /** Returns the active chain's entry at {@code height}. */
    Entry at(int height) {
        return active.get(height);
    }

    /** Returns whether every block since genesis is stored. */
    boolean hasAllBlocks() {
        boolean isEmpty = headers.size() == 1 && network != Network.REGTEST; // a public network is never at genesis
        return !pruned && !isEmpty && maxBlocks >= headers.size();
    }

    long blockBytes() {
        return blockBytes;
    }

    /** Returns the ancestor of {@code descendant} at {@code height}. */
    Entry ancestor(Entry descendant, int height) {
        Entry entry = descendant;
        while (entry.height > height) {
            if (headers.size() > entry.height && headers.get(entry.height) == entry) return headers.get(height);
            entry = parent(entry);
        }
        return entry;
    }

    private static Entry parent(Entry entry) {
        if (entry.parent == null) throw new IllegalStateException("the genesis block has no parent");
        return entry.parent;
    }

    /** Returns a block locator: ten consecutive hashes, then exponentially growing steps, and finally genesis. */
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

    /** Returns the first locator entry on the active chain, or genesis. */
    Entry findFork(List<Hash> locator) {
        for (Hash hash : locator) {
            Entry entry = entries.get(hash);
            if (entry != null && isActive(entry)) return entry;
        }
        return active.getFirst();
    }

    /** Returns whether the headers end too far behind the active chain to be worth storing. */
    boolean isTooFarBehind(List<Header> headers) {
        Entry parent = entries.get(headers.getFirst().previous());
        if (parent == null) return false;
        BigInteger work = parent.work;
        for (Header header : headers) work = work.add(header.work());
        BigInteger margin = tip().header.work().multiply(BigInteger.valueOf(MAX_FORK_LAG));
        return work.compareTo(tip().work.subtract(margin)) < 0;
    }

    /**
     * Adds a header with valid proof of work and a known parent.
     *
     * @param nowSeconds the wall clock in seconds since the epoch
     */
    AddResult add(Header header, long nowSeconds) {
        Entry known = entries.get(header.hash());
        if (known != null) return new AddResult(known, known.invalid ? "its block is invalid" : null);
        Entry parent = entries.get(header.previous());
        if (parent == null) return new AddResult(null, null); // its branch was just pruned
        if (parent.invalid) return new AddResult(null, "it follows an invalid block");
        int bits = Difficulty.next(network, this, parent, header.time());
        if (header.bits() != bits)
            return new AddResult(
                    null, "its target is " + Integer.toHexString(header.bits()) + ", not " + Integer.toHexString(bits));
        if (header.time() <= medianTimePast(parent))
            return new AddResult(null, "its time is not after the median time past");
        if (header.time() > nowSeconds + MAX_FUTURE_SECONDS) return new AddResult(null, null); // may be accepted later
        Entry entry = new Entry(header, parent);
        entries.put(entry.hash(), entry);
        if (entry.isBetterThan(bestHeader())) setTip(headers, entry);
        if (entries.size() - headers.size() > MAX_SIDE_HEADERS) trim();
        return new AddResult(entry, null);
    }

    private static long medianTimePast(Entry parent) {
        long[] times = new long[11];
        int count = 0;
        for (Entry cursor = parent; cursor != null && count < times.length; cursor = cursor.parent)
            times[count++] = cursor.header.time();
        Arrays.sort(times, 0, count);
        return times[count / 2];
    }

    /** Reorganizes {@code chain} to end at {@code entry} and returns the change. */
    private static Change setTip(List<Entry> chain, Entry entry) {
        List<Entry> removed = new ArrayList<>();
        ArrayDeque<Entry> added = new ArrayDeque<>();
        Entry cursor = entry;
        while (cursor.height >= chain.size() || chain.get(cursor.height) != cursor) {
            added.addFirst(cursor);
            cursor = parent(cursor);
        }
        while (chain.size() > cursor.height + 1) removed.add(chain.removeLast());
        chain.addAll(added);
        return new Change(removed, List.copyOf(added));
    }

    private void trim() {
        int minHeight = tip().height - MAX_FORK_LAG;
        entries.values()
                .removeIf(cursor -> cursor.height < minHeight
                        && !isActive(cursor)
                        && (cursor.height >= headers.size() || headers.get(cursor.height) != cursor));
        unconnected.keySet().removeIf(cursor -> entries.get(cursor.hash()) != cursor);
    }

    /** Returns the lowest height whose block is worth downloading. */
    int firstWanted() {
        return Math.max(1, bestHeader().height - maxBlocks + 1);
    }

    /**
     * Stores a validated block.
     *
     * @return the change of the active chain, or null
     */
    @Nullable
    Change store(Entry entry, Block block) {
        byte[] bytes = block.bytes(true);
        entry.block = bytes;
        stored.add(entry);
        blockBytes += bytes.length;
        while (stored.size() > 1 && (stored.size() > maxBlocks || blockBytes > maxBlockBytes)) prune(stored.remove());
        Entry parent = parent(entry);
        Entry start = entry;
        if (!parent.connected && entry.height > firstWanted()) {
            unconnected.computeIfAbsent(parent, key -> new ArrayList<>()).add(entry);
            start = headers.get(firstWanted()); // it may have been waiting for a block that is no longer wanted
            if (start.connected || start.block == null) return null;
        }
        Entry best = tip();
        ArrayDeque<Entry> connected = new ArrayDeque<>(List.of(start));
        for (Entry cursor; (cursor = connected.poll()) != null; ) {
            cursor.connected = true;
            if (cursor.isBetterThan(best)) best = cursor;
            List<Entry> next = unconnected.remove(cursor);
            if (next != null) connected.addAll(next);
        }
        return best == tip() ? null : setTip(active, best);
    }

    private void prune(Entry entry) {
        if (entry.block == null) return;
        blockBytes -= entry.block.length;
        entry.block = null;
        pruned = true;
    }

    /** Marks an entry and its descendants as invalid. */
    void invalidate(Entry entry) {
        entry.invalid = true;
        Entry best = active.getLast();
        for (Entry cursor : entries.values()) {
            if (cursor.height >= entry.height && ancestor(cursor, entry.height) == entry) cursor.invalid = true;
            else if (!cursor.invalid && cursor.isBetterThan(best)) best = cursor;
        }
        setTip(headers, best);
    }
}
