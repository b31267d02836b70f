package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Message;

/** Writes reports for the application. */
final class Reports {
    private Reports() {}

    static BitcoinPeer of(Context context, Peer peer) {
        Message.Version version = peer.version;
        PeerCounts counts = peer.counts;
        return new BitcoinPeer(
                peer.address,
                peer.isInbound(),
                version == null ? "" : version.agent(),
                version == null ? 0 : version.version(),
                version == null ? 0 : version.services(),
                Math.max(version == null ? 0 : version.height(), peer.best == null ? 0 : peer.best.height),
                Handshake.features(peer),
                context.now() - peer.openedNanos,
                counts.latencyNanos,
                counts.bytesIn,
                counts.bytesOut,
                counts.announced,
                counts.first,
                counts.lagNanos / Math.max(1, counts.announced - counts.first),
                counts.delivered,
                counts.deliveryNanos / Math.max(1, counts.delivered),
                counts.unanswered,
                counts.ignored,
                counts.offence);
    }

    static BitcoinStatus of(Context context) {
        Chain chain = context.chain;
        return new BitcoinStatus(
                context.settings.network,
                chain.tip().height,
                chain.tip().hash(),
                chain.bestHeader().height,
                chain.blockBytes(),
                context.pool.size(),
                context.book.size(),
                context.peers.ready().map(each -> of(context, each)).toList());
    }
}
