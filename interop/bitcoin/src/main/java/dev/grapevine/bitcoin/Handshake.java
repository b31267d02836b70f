package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Message.Signal;
import dev.grapevine.core.Address;
import java.util.List;

/** The version handshake and feature negotiation. Other messages are ignored until it completes. */
record Handshake(BitcoinContext context) {
    static final int PROTOCOL = 70_016;
    static final int SENDHEADERS = 70_012;
    static final int FEEFILTER = 70_013;
    static final int COMPACT = 70_014;
    private static final int MIN_PROTOCOL = 70_001;
    private static final String AGENT = "/Grapevine:0.3.0/";
    private static final long OUTBOUND_TIMEOUT_NANOS = 10 * BitcoinContext.SECOND;
    private static final long INBOUND_TIMEOUT_NANOS = 60 * BitcoinContext.SECOND;
    private static final Address UNSPECIFIED = new Address(0, 0, 0, true);

    /** Returns the local service bits: NODE_WITNESS, and NODE_NETWORK if all blocks are stored. */
    long services() {
        if (context.settings.listenOnly) return 0;
        return Peer.WITNESS | (context.chain.hasAllBlocks() ? Peer.NETWORK : 0);
    }

    void onOpen(Peer peer) {
        context.timers.set(
                new Timer.Handshake(peer),
                context.now() + (peer.isInbound() ? INBOUND_TIMEOUT_NANOS : OUTBOUND_TIMEOUT_NANOS));
        if (!peer.isInbound()) sendVersion(peer);
    }

    private void sendVersion(Peer peer) {
        context.send(
                peer,
                new Message.Version(
                        PROTOCOL,
                        services(),
                        context.epochSeconds(),
                        PeerAddress.of(0, 0, peer.address),
                        PeerAddress.of(0, services(), UNSPECIFIED),
                        peer.nonce,
                        AGENT,
                        context.chain.tip().height,
                        context.settings.listenOnly || context.settings.relaysTransactions()));
    }

    void onVersion(Peer peer, Message.Version version) {
        if (peer.version != null) {
            context.peers.close(peer, "it sent its version twice");
            return;
        }
        peer.version = version;
        if (version.version() < MIN_PROTOCOL) {
            context.peers.close(peer, "its protocol " + version.version() + " is too old");
            return;
        }
        if (peer.isInbound() && version.nonce() != 0 && context.peers.isOwnNonce(version.nonce())) {
            context.peers.closeSelfConnection(version.nonce());
            context.peers.close(peer, "connected to self");
            return;
        }
        if (peer.origin == Peer.Origin.AUTOMATIC && !peer.hasService(Peer.NETWORK | Peer.LIMITED)) {
            context.peers.close(peer, "it has no blocks");
            return;
        }
        if (peer.isInbound()) sendVersion(peer);
        if (peer.protocol() >= PROTOCOL) {
            // An observer never sees the transactions, so it needs all peers to use the name that people know.
            if (!context.settings.listenOnly) context.send(peer, Signal.WTXIDRELAY);
            context.send(peer, Signal.SENDADDRV2);
        }
        context.send(peer, Signal.VERACK);
        completeIfReady(peer);
    }

    void onSignal(Peer peer, Signal signal) {
        switch (signal) {
            case VERACK -> {
                peer.verackReceived = true;
                completeIfReady(peer);
            }
            case WTXIDRELAY ->
                peer.wantsWitnessIds |= !peer.ready && peer.protocol() >= PROTOCOL && !context.settings.listenOnly;
            case SENDADDRV2 -> peer.wantsAddrV2 |= !peer.ready;
            case SENDHEADERS -> peer.wantsHeaders = true;
            case GETADDR -> context.addressRelay.onGetAddr(peer);
            case MEMPOOL -> {} // only for nodes that offer bloom filters
        }
    }

    private void completeIfReady(Peer peer) {
        if (peer.version == null || !peer.verackReceived || peer.ready) return;
        peer.ready = true;
        context.timers.cancel(new Timer.Handshake(peer));
        context.peers.onReady(peer);
        if (!context.settings.listenOnly) context.compact.onOpen(peer);
        if (peer.protocol() >= SENDHEADERS) context.send(peer, Signal.SENDHEADERS);
        sendFeeFilter(peer);
        context.addressRelay.onOpen(peer);
        context.sync.onOpen(peer);
        context.announcer.onOpen(peer);
    }

    /** Sends {@code feefilter}. During initial block download the filter is high enough to exclude everything. */
    private void sendFeeFilter(Peer peer) {
        if (!context.settings.relaysTransactions() || peer.protocol() < FEEFILTER) return;
        long satoshi = context.sync.isInitialDownload() ? Transaction.MAX_MONEY : TransactionHandler.MIN_FEE_RATE;
        if (satoshi == peer.sentFeeFilter) return;
        peer.sentFeeFilter = satoshi;
        context.send(peer, new Message.FeeFilter(satoshi));
    }

    void updateFeeFilters() {
        context.peers.ready().forEach(this::sendFeeFilter);
    }

    /** Returns the names of a peer's negotiated features. */
    static List<String> features(Peer peer) {
        List<String> features = new java.util.ArrayList<>();
        if (peer.wantsWitnessIds) features.add("wtxidrelay");
        if (peer.wantsAddrV2) features.add("addrv2");
        if (peer.wantsHeaders) features.add("sendheaders");
        if (peer.supportsCompact) features.add("sendcmpct");
        if (peer.feeFilter > 0) features.add("feefilter " + peer.feeFilter);
        return features;
    }
}
