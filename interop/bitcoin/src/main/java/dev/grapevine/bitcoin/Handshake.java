package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Message.Signal;
import dev.grapevine.bitcoin.wire.PeerAddress;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import java.util.List;

/** Both sides say who they are, agree on features, and accept each other. Nothing else counts before that. */
final class Handshake {
    static final int PROTOCOL = 70_016;
    static final int SENDHEADERS = 70_012;
    static final int FEEFILTER = 70_013;
    static final int COMPACT = 70_014;
    private static final int LEAST_PROTOCOL = 70_001;
    private static final String AGENT = "/Grapevine:0.1.0/";
    private static final long OUTBOUND_NANOS = 10 * Context.SECOND;
    private static final long INBOUND_NANOS = 60 * Context.SECOND;
    private static final Address NOWHERE = new Address(0, 0, 0, true);

    private final Context context;

    Handshake(Context context) {
        this.context = context;
    }

    /** The services of this node: blocks, if it has them all, and witnesses. */
    long services() {
        if (context.settings.listener) return 0;
        return Peer.WITNESS | (context.chain.isWhole() ? Peer.NETWORK : 0);
    }

    void onOpen(Peer peer) {
        context.timers.set(
                new Timer.Handshake(peer), context.now() + (peer.isInbound() ? INBOUND_NANOS : OUTBOUND_NANOS));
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
                        PeerAddress.of(0, services(), NOWHERE),
                        peer.nonce,
                        AGENT,
                        context.chain.tip().height,
                        true));
    }

    void onVersion(Peer peer, Message.Version version) {
        if (peer.version != null) {
            context.peers.close(peer, "it sent its version twice");
            return;
        }
        peer.version = version;
        if (version.version() < LEAST_PROTOCOL) {
            context.peers.close(peer, "its protocol " + version.version() + " is too old");
            return;
        }
        if (peer.isInbound() && version.nonce() != 0 && context.peers.isOwn(version.nonce())) {
            context.peers.closeDialled(version.nonce());
            context.peers.close(peer, "it is this node");
            return;
        }
        if (peer.origin == Peer.Origin.FOUND && !peer.offers(Peer.NETWORK | Peer.LIMITED)) {
            context.peers.close(peer, "it has no blocks");
            return;
        }
        if (peer.isInbound()) sendVersion(peer);
        if (peer.protocol() >= PROTOCOL) {
            context.send(peer, Signal.WTXIDRELAY);
            context.send(peer, Signal.SENDADDRV2);
        }
        context.send(peer, Signal.VERACK);
        open(peer);
    }

    void onSignal(Peer peer, Signal signal) {
        switch (signal) {
            case VERACK -> {
                peer.accepted = true;
                open(peer);
            }
            case WTXIDRELAY -> peer.wantsWitnessIds |= !peer.ready && peer.protocol() >= PROTOCOL;
            case SENDADDRV2 -> peer.wantsAnyAddress |= !peer.ready;
            case SENDHEADERS -> peer.wantsHeaders = true;
            case GETADDR -> context.addresses.onQuestion(peer);
            case MEMPOOL -> {} // only for those who serve bloom filters
        }
    }

    private void open(Peer peer) {
        if (peer.version == null || !peer.accepted || peer.ready) return;
        peer.ready = true;
        context.timers.cancel(new Timer.Handshake(peer));
        context.peers.onReady(peer);
        if (!context.settings.listener) context.compact.onOpen(peer);
        if (peer.protocol() >= SENDHEADERS) context.send(peer, Signal.SENDHEADERS);
        tellFee(peer);
        context.addresses.onOpen(peer);
        context.sync.onOpen(peer);
        context.announcer.onOpen(peer);
    }

    /** Asks for transactions that pay enough; for none while this node has not caught up. */
    private void tellFee(Peer peer) {
        if (context.settings.listener || peer.protocol() < FEEFILTER) return;
        long satoshi = context.sync.isBehind() ? Transaction.MAX_MONEY : Transactions.LEAST_FEE_RATE;
        if (satoshi == peer.toldFee) return;
        peer.toldFee = satoshi;
        context.send(peer, new Message.FeeFilter(satoshi));
    }

    void tellFees() {
        context.peers.ready().forEach(this::tellFee);
    }

    void onTimeout(Peer peer) {
        context.peers.close(peer, "it did not complete the handshake");
    }

    /** Names features for reports. */
    static List<String> features(Peer peer) {
        List<String> features = new java.util.ArrayList<>();
        if (peer.wantsWitnessIds) features.add("wtxidrelay");
        if (peer.wantsAnyAddress) features.add("addrv2");
        if (peer.wantsHeaders) features.add("sendheaders");
        if (peer.readsCompact) features.add("sendcmpct");
        if (peer.feeFilter > 0) features.add("feefilter " + peer.feeFilter);
        return features;
    }
}
