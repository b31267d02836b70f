package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.core.Address;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a node is, and the limits within which it works. Each method changes this object and returns it. */
public final class BitcoinSettings {
    private static final int MIB = 1 << 20;

    final Network network;
    final Address address;
    List<Address> peers = List.of();
    int outbound;
    int inbound = 114;
    long blockBytes = 256L * MIB;
    int keptBlocks;
    long poolBytes = 32L * MIB;
    boolean listener;

    @Nullable
    Validator validator;

    private BitcoinSettings(Network network, Address address) {
        this.network = network;
        this.address = address;
        boolean isTest = network == Network.REGTEST;
        outbound = isTest ? 0 : 8;
        keptBlocks = isTest ? Integer.MAX_VALUE : 144;
    }

    /** @param address where other nodes reach this one */
    public static BitcoinSettings of(Network network, Address address) {
        return new BitcoinSettings(network, address);
    }

    /** Nodes to stay connected with. */
    public BitcoinSettings peers(List<Address> peers) {
        this.peers = List.copyOf(peers);
        return this;
    }

    /**
     * How many links the node opens to addresses that it learns; by default 8, and none on {@link Network#REGTEST}.
     *
     * @param inbound most links that others open to it
     */
    public BitcoinSettings links(int outbound, int inbound) {
        if (outbound < 0 || inbound < 0) throw new IllegalArgumentException("a negative number of links");
        this.outbound = outbound;
        this.inbound = inbound;
        return this;
    }

    /**
     * Limits the blocks held, all of them in memory. Older ones are forgotten, and the node no longer calls itself a full
     * one. By default 256 MiB, and outside of {@link Network#REGTEST} the newest 144.
     */
    public BitcoinSettings blocks(int most, long bytes) {
        if (most < 1 || bytes < 1) throw new IllegalArgumentException("a relay needs its newest block");
        this.keptBlocks = most;
        this.blockBytes = bytes;
        return this;
    }

    /** Limits the bytes of transactions that wait for a block; by default 32 MiB. Those with the lowest fees leave. */
    public BitcoinSettings poolBytes(long bytes) {
        this.poolBytes = bytes;
        return this;
    }

    /** Judges scripts and signatures. */
    public BitcoinSettings validator(Validator validator) {
        this.validator = validator;
        return this;
    }

    /** Only listens to what peers announce: requests, relays and keeps nothing. */
    public BitcoinSettings listener() {
        this.listener = true;
        return this;
    }
}
