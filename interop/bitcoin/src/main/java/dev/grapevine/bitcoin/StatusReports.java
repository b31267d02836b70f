package dev.grapevine.bitcoin;

/** Builds the status snapshots returned to the application. */
final class StatusReports {
    private StatusReports() {}

    static BitcoinPeer of(BitcoinContext context, Peer peer) {
        Message.Version version = peer.version;
        PeerStats stats = peer.stats;
        return new BitcoinPeer(
                peer.address,
                peer.isInbound(),
                version == null ? "" : version.agent(),
                version == null ? 0 : version.version(),
                version == null ? 0 : version.services(),
                Math.max(version == null ? 0 : version.height(), peer.best == null ? 0 : peer.best.height),
                Handshake.features(peer),
                context.now() - peer.openedNanos,
                stats.latencyNanos,
                stats.bytesIn,
                stats.bytesOut,
                stats.announced,
                stats.first,
                stats.lagNanos / Math.max(1, stats.announced - stats.first),
                stats.delivered,
                stats.deliveryNanos / Math.max(1, stats.delivered),
                stats.timeouts,
                stats.ignored,
                stats.misbehavior);
    }

    static BitcoinStatus of(BitcoinContext context) {
        Chain chain = context.chain;
        return new BitcoinStatus(
                context.settings.network,
                chain.tip().height,
                chain.tip().hash(),
                chain.bestHeader().height,
                chain.blockBytes(),
                context.mempool.size(),
                context.addressManager.size(),
                context.peers.ready().map(peer -> of(context, peer)).toList());
    }
}
