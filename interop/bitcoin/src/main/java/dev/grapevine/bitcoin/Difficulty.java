package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.wire.Header;
import dev.grapevine.bitcoin.wire.Network;
import java.math.BigInteger;

/** How hard the next block must be to find: every 2016 blocks the target follows the time that the last ones took. */
final class Difficulty {
    private static final int PERIOD = 2_016;
    private static final long PERIOD_SECONDS = 14L * 24 * 60 * 60;
    private static final int TEST_PAUSE_SECONDS = 20 * 60;

    private Difficulty() {}

    /** The bits that a block after {@code parent} must have. */
    static int next(Network network, Chain chain, Entry parent, long time) {
        int easiest = network.genesis().bits();
        if (network == Network.REGTEST) return easiest;
        boolean test = network == Network.TESTNET3 || network == Network.TESTNET4;
        if ((parent.height + 1) % PERIOD != 0) {
            if (!test) return parent.header.bits();
            if (time > parent.header.time() + TEST_PAUSE_SECONDS)
                return easiest; // so that tests need not wait for long
            Entry last = parent;
            while (last.parent != null && last.height % PERIOD != 0 && last.header.bits() == easiest)
                last = last.parent;
            return last.header.bits();
        }
        Entry first = chain.ancestor(parent, parent.height - PERIOD + 1);
        long seconds = parent.header.time() - first.header.time();
        seconds = Math.clamp(seconds, PERIOD_SECONDS / 4, PERIOD_SECONDS * 4);
        int bits = network == Network.TESTNET4 ? first.header.bits() : parent.header.bits(); // BIP 94
        BigInteger target =
                Header.target(bits).multiply(BigInteger.valueOf(seconds)).divide(BigInteger.valueOf(PERIOD_SECONDS));
        return Header.bits(target.min(Header.target(easiest)));
    }
}
