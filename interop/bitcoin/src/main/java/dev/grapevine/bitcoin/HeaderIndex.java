package dev.grapevine.bitcoin;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The recent headers that an observer has seen. Unlike {@link Chain} it starts at well-known blocks, so that learning
 * a peer's tip takes a few round trips instead of a download of every header since 2009.
 */
final class HeaderIndex {
    private static final int MAX_ENTRIES = 100_000; // about 20 MB
    private static final int MAX_LOCATOR_DEPTH = 1_024;
    private static final int RETARGET_PERIOD = 2_016;

    /** A block. Of a starting point other than genesis only the hash and the height are known; the rest is zero. */
    record Entry(Hash hash, Hash previous, int height, long time, int bits) {}

    private final Network network;
    private final Map<Hash, Entry> entries = new LinkedHashMap<>();
    private final Map<Hash, Entry> startingPoints = new LinkedHashMap<>(); // highest first

    HeaderIndex(Network network) {
        this.network = network;
        // From the assumeutxo entries of Bitcoin Core's chain parameters. Older ones only cost more round trips.
        switch (network) {
            case MAIN -> {
                startAt(965_000, "00000000000000000001595977e6000ce56129f5c9b4073e31ccc30b90b97da9");
                startAt(935_000, "0000000000000000000147034958af1652b2b91bba607beacc5e72a56f0fb5ee");
                startAt(840_000, "0000000000000000000320283a032748cef8227873ff4872689bf23f1cda83a5");
            }
            case TESTNET3 -> {
                startAt(5_125_000, "00000000000009ad1946e21cb4f1a6323ee99c89017b59d5166472672b868133");
                startAt(4_840_000, "00000000000000f4971a7fb37fbdff89315b69a2e1920c467654a382f0d64786");
            }
            case TESTNET4 -> {
                startAt(150_000, "0000000000d9877342754dea8ec1eb24631517d38e3443c370465ee53a8b7434");
                startAt(120_000, "000000000bd2317e51b3c5794981c35ba894ce27d3e772d5c39ecd9cbce01dc8");
            }
            case SIGNET -> {
                startAt(320_000, "0000000740ae66b284da84387dcfa14d7b1385b0bad482005ba4e770ea6c4b95");
                startAt(290_000, "0000000577f2741bb30cd9d39d6d71b023afbeb9764f6260786a97969d5c9ac0");
            }
            case REGTEST -> {}
        }
        startingPoints.put(genesis().hash(), genesis());
    }

    private void startAt(int height, String hash) {
        startingPoints.put(Hash.of(hash), new Entry(Hash.of(hash), Hash.ZERO, height, 0, 0));
    }

    Entry genesis() {
        Header genesis = network.genesis();
        return new Entry(genesis.hash(), Hash.ZERO, 0, genesis.time(), genesis.bits());
    }

    @Nullable
    Entry find(Hash hash) {
        return entries.getOrDefault(hash, startingPoints.get(hash));
    }

    /** Returns whether a header has the proof of work that its parent allows, by Core's rule for header presync. */
    boolean hasEnoughWork(Header header, Entry parent) {
        var target = Header.target(header.bits());
        if (!header.hasProofOfWork()
                || target.compareTo(Header.target(network.genesis().bits())) > 0) return false;
        if (parent.bits() == 0 || network == Network.TESTNET3 || network == Network.TESTNET4) return true;
        if ((parent.height() + 1) % RETARGET_PERIOD != 0) return header.bits() == parent.bits();
        return target.compareTo(Header.target(parent.bits()).shiftLeft(2)) <= 0;
    }

    Entry add(Header header, Entry parent) {
        Entry entry = new Entry(header.hash(), parent.hash(), parent.height() + 1, header.time(), header.bits());
        entries.put(entry.hash(), entry);
        if (entries.size() > MAX_ENTRIES)
            entries.remove(entries.keySet().iterator().next());
        return entry;
    }

    /** Returns the ancestor at {@code height}, or {@code from} if that is not higher; null if it is not known. */
    @Nullable
    Entry ancestor(Entry from, int height) {
        Entry entry = from;
        while (entry != null && entry.height() > height) entry = find(entry.previous());
        return entry;
    }

    /** Returns the height of the last common ancestor, or -1 if it is not known. */
    int commonHeight(Entry one, Entry other) {
        Entry left = ancestor(one, other.height());
        Entry right = ancestor(other, one.height());
        while (left != null && right != null) {
            if (left.hash().equals(right.hash())) return left.height();
            left = find(left.previous());
            right = find(right.previous());
        }
        return -1;
    }

    /** Returns {@code from} and its ancestors at doubling distances, and the starting points up to {@code maxHeight}. */
    List<Entry> locator(@Nullable Entry from, int maxHeight) {
        List<Entry> locator = new ArrayList<>();
        Entry entry = from == null ? null : ancestor(from, maxHeight);
        for (int step = 1; entry != null && step <= MAX_LOCATOR_DEPTH; step *= 2) {
            locator.add(entry);
            entry = ancestor(entry, entry.height() - step);
        }
        for (Entry start : startingPoints.values()) if (start.height() <= Math.max(0, maxHeight)) locator.add(start);
        return locator;
    }
}
