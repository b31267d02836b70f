package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import dev.grapevine.core.Machine;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The settings and limits of a node. Setters modify and return this object. */
public final class BitcoinSettings {
    private static final int MIB = 1 << 20;

    final Network network;
    final Address address;
    List<Address> peers = List.of();
    int outbound;
    int inbound = 114;
    long blockBytes = 256L * MIB;
    int maxBlocks;
    long mempoolBytes = 32L * MIB;
    boolean listenOnly;

    @Nullable
    Validator validator;

    @Nullable
    Hash wantedTransaction;

    private BitcoinSettings(Network network, Address address) {
        this.network = network;
        this.address = address;
        boolean isRegtest = network == Network.REGTEST;
        outbound = isRegtest ? 0 : 8;
        maxBlocks = isRegtest ? Integer.MAX_VALUE : 144;
    }

    /** Returns the defaults for a node that advertises {@code address}. */
    public static BitcoinSettings of(Network network, Address address) {
        return new BitcoinSettings(network, address);
    }

    /** Sets the peers to stay connected to. */
    public BitcoinSettings peers(List<Address> peers) {
        this.peers = List.copyOf(peers);
        return this;
    }

    /**
     * Sets the connection limits.
     *
     * @param outbound automatic connections to learned addresses; 8 by default, or 0 on {@link Network#REGTEST}
     * @param inbound the maximum number of inbound connections
     */
    public BitcoinSettings connections(int outbound, int inbound) {
        if (outbound < 0 || inbound < 0)
            throw new IllegalArgumentException(
                    "outbound and inbound must not be negative: " + outbound + ", " + inbound);
        this.outbound = outbound;
        this.inbound = inbound;
        return this;
    }

    /**
     * Limits the stored blocks, which are all in memory. Older ones are pruned, and the node stops advertising
     * NODE_NETWORK. Defaults to 256 MiB and, except on {@link Network#REGTEST}, 144 blocks.
     */
    public BitcoinSettings blocks(int maxBlocks, long bytes) {
        if (maxBlocks < 1 || bytes < 1)
            throw new IllegalArgumentException("maxBlocks and bytes must be positive: " + maxBlocks + ", " + bytes);
        this.maxBlocks = maxBlocks;
        this.blockBytes = bytes;
        return this;
    }

    /** Limits the mempool size; 32 MiB by default. Transactions with the lowest fee rates are evicted. */
    public BitcoinSettings mempoolBytes(long bytes) {
        if (bytes < 0) throw new IllegalArgumentException("mempoolBytes must not be negative: " + bytes);
        this.mempoolBytes = bytes;
        return this;
    }

    /**
     * Sets the validator for scripts and signatures. Without one, the node relays transactions only on {@link
     * Network#REGTEST}: on a public network anyone could make it relay invalid ones, for which its peers would ban it.
     */
    public BitcoinSettings validator(Validator validator) {
        this.validator = validator;
        return this;
    }

    /**
     * Makes the node an observer, which relays nothing and downloads no blocks. It records announcements, by txid, and
     * asks each peer for its tip every five seconds; see {@link BitcoinCommand.Report}.
     */
    public BitcoinSettings listenOnly() {
        this.listenOnly = true;
        return this;
    }

    /** Makes the node an observer, as {@link #listenOnly} does, that also asks each peer for this transaction. */
    public BitcoinSettings lookFor(Hash txid) {
        this.wantedTransaction = txid;
        return listenOnly();
    }

    /** Returns a node with these settings as a state machine, for a driver such as the simulator. */
    public Machine newMachine(RandomGenerator random) {
        return new BitcoinMachine(this, random);
    }

    boolean relaysTransactions() {
        return !listenOnly && (validator != null || network == Network.REGTEST);
    }
}
