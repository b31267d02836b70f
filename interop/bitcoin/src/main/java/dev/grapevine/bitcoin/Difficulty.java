package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import java.math.BigInteger;

/** Difficulty retargeting: every 2016 blocks, the target is scaled by the time that the last period took. */
final class Difficulty {
    private static final int PERIOD = 2_016;
    private static final long PERIOD_SECONDS = 14L * 24 * 60 * 60;
    private static final int TESTNET_GAP_SECONDS = 20 * 60;

    private Difficulty() {}

    /** Returns the {@code bits} required of a child of {@code parent}. */
    static int next(Network network, Chain chain, Entry parent, long time) {
        int powLimit = network.genesis().bits();
        if (network == Network.REGTEST) return powLimit;
        boolean testnet = network == Network.TESTNET3 || network == Network.TESTNET4;
        if ((parent.height + 1) % PERIOD != 0) {
            if (!testnet) return parent.header.bits();
            if (time > parent.header.time() + TESTNET_GAP_SECONDS) return powLimit; // the testnet 20-minute rule
            Entry last = parent;
            while (last.parent != null && last.height % PERIOD != 0 && last.header.bits() == powLimit)
                last = last.parent;
            return last.header.bits();
        }
        Entry first = chain.ancestor(parent, parent.height - PERIOD + 1);
        long seconds = parent.header.time() - first.header.time();
        seconds = Math.clamp(seconds, PERIOD_SECONDS / 4, PERIOD_SECONDS * 4);
        int bits = network == Network.TESTNET4 ? first.header.bits() : parent.header.bits(); // BIP 94
        BigInteger target =
                Header.target(bits).multiply(BigInteger.valueOf(seconds)).divide(BigInteger.valueOf(PERIOD_SECONDS));
        return Header.bits(target.min(Header.target(powLimit)));
    }
}
