package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Message.Signal;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A Bitcoin relay node. It validates message formats, proof of work, merkle roots and witness commitments; a {@link
 * Validator} may check scripts. It has no wallet and does not enforce the full consensus rules.
 */
final class BitcoinMachine implements Machine {
    private static final long DAILY_NANOS = 24 * 60 * 60 * BitcoinContext.SECOND;
    private static final long MAINTENANCE_NANOS = 60 * BitcoinContext.SECOND;

    private final BitcoinContext context;
    private boolean started;
    private long lastAdvertisedNanos;

    /** Creates a node. {@code random} also generates secret keys, so it must be unpredictable on a real network. */
    public BitcoinMachine(BitcoinSettings settings, RandomGenerator random) {
        this.context = new BitcoinContext(settings, random);
    }

    @Override
    public long nextDeadlineNanos() {
        return started ? context.timers.nextDeadlineNanos() : 0;
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        context.begin(nowNanos, effects);
        switch (input) {
            case Input.StreamAccepted(long stream, var from) -> context.peers.onAccepted(stream, from);
            case Input.StreamConnected(long stream) -> context.peers.onConnected(stream);
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> {
                Peer peer = context.peers.find(stream);
                if (peer != null) onBytes(peer, bytes);
            }
            case Input.StreamSecured secured -> {}
            case Input.StreamDrained(long stream) -> {
                Peer peer = context.peers.find(stream);
                if (peer == null) break;
                peer.unsentBytes = 0;
                context.server.serve(peer);
            }
            case Input.StreamEnded(long stream) -> {
                Peer peer = context.peers.find(stream);
                if (peer != null) context.peers.close(peer, "closed by the peer");
            }
            case Input.StreamClosed(long stream, CloseReason reason) ->
                context.peers.onClosed(stream, describe(reason));
            case Input.CommandReceived(long id, BitcoinCommand command) -> onCommand(id, command);
            case Input.CommandReceived(long id, var other) ->
                throw new IllegalArgumentException("unsupported command: " + other);
            case Input.WallClock(long epochMillis) -> context.setClock(epochMillis);
            case Input.Tick() -> onTick();
            case Input.Datagram datagram -> {}
            case Input.Resolved resolved -> {}
            case Input.Paused paused -> {}
        }
        context.transactions.requests.flush();
    }

    private static String describe(CloseReason reason) {
        return switch (reason) {
            case LOCAL -> "closed by this node";
            case REMOTE -> "closed by the peer";
            case REFUSED -> "connection refused";
            case UNREACHABLE -> "no route to host";
            case TIMED_OUT -> "timed out";
            case RESET -> "connection reset";
            case OVERLOADED -> "the peer reads too slowly, or there are too many connections";
        };
    }

    private void onTick() {
        if (!started) {
            started = true;
            context.peers.dial();
            context.timers.set(new Timer.Maintenance(), context.now() + MAINTENANCE_NANOS);
        }
        for (Timer due; (due = context.timers.pollDue(context.now())) != null; )
            switch (due) {
                case Timer.Dial() -> context.peers.dial();
                case Timer.Handshake(Peer peer) -> context.peers.close(peer, "handshake timed out");
                case Timer.Ping(Peer peer) -> context.peers.ping(peer);
                case Timer.Announce(Peer peer) -> context.announcer.announce(peer);
                case Timer.AnnounceInbound() -> context.announcer.announceInbound();
                case Timer.Fetch(Hash transaction) -> context.transactions.requests.request(transaction);
                case Timer.Release(Hash transaction) -> context.announcer.releaseToAll(transaction);
                case Timer.BlockDownload(Peer peer) -> context.sync.onDownloadTimer(peer);
                case Timer.RequestHeaders(Peer peer) -> context.sync.requestMissingHeaders(peer);
                case Timer.Addresses(Peer peer) -> context.addressRelay.flush(peer);
                case Timer.Maintenance() -> runMaintenance();
            }
    }

    private void runMaintenance() {
        context.transactions.expire();
        context.peers.expireBans();
        context.sync.requestHeadersFromRandomPeer();
        context.handshake.updateFeeFilters();
        if (context.now() - lastAdvertisedNanos >= DAILY_NANOS) {
            lastAdvertisedNanos = context.now();
            context.addressRelay.advertiseSelfToAll();
        }
        context.timers.set(new Timer.Maintenance(), context.now() + MAINTENANCE_NANOS);
    }

    private void onBytes(Peer peer, ByteBuffer bytes) {
        peer.stats.bytesIn += bytes.remaining();
        while (!peer.closed) {
            try {
                Message message = peer.envelope.next(bytes);
                if (message == null) return;
                onMessage(peer, message);
            } catch (MalformedMessageException e) {
                if (e.isFatal()) context.peers.close(peer, String.valueOf(e.getMessage()));
                else context.peers.misbehaving(peer, 10, String.valueOf(e.getMessage()));
            }
        }
    }

    private void onMessage(Peer peer, Message message) {
        if (message instanceof Message.Version version) {
            context.handshake.onVersion(peer, version);
            return;
        }
        if (message instanceof Signal signal && (peer.ready || signal != Signal.GETADDR)) {
            context.handshake.onSignal(peer, signal);
            return;
        }
        if (!peer.ready) return; // ignore everything else until the handshake completes
        switch (message) {
            case Message.Ping(long nonce) -> context.send(peer, new Message.Pong(nonce));
            case Message.Pong(long nonce) -> context.peers.onPong(peer, nonce);
            case Message.Addresses(var addresses, boolean v2) -> context.addressRelay.onAddresses(peer, addresses);
            case Message.Inv(List<InventoryVector> items) -> onInv(peer, items);
            case Message.GetData(List<InventoryVector> items) -> context.server.onGetData(peer, items);
            case Message.NotFound(List<InventoryVector> items) -> {
                for (InventoryVector item : items) {
                    if (context.settings.listenOnly) context.observer.onNotFound(peer, item.hash());
                    else if (item.isTransaction()) context.transactions.requests.onNotFound(peer, item.hash());
                    else context.sync.onNotFound(peer, item.hash());
                }
            }
            case Message.GetHeaders request -> context.server.onGetHeaders(peer, request);
            case Message.GetBlocks request -> context.server.onGetBlocks(peer, request);
            case Message.Headers(var headers) -> {
                if (context.settings.listenOnly) context.observer.onHeaders(peer, headers);
                else context.sync.onHeaders(peer, headers);
            }
            case Message.BlockData(var block) -> context.sync.onBlock(peer, block);
            case Message.TransactionData(var transaction) -> {
                if (!context.observer.onTransaction(peer, transaction))
                    context.transactions.onDelivered(peer, transaction);
            }
            case Message.FeeFilter(long satoshi) -> {
                if (satoshi >= 0 && satoshi <= dev.grapevine.bitcoin.Transaction.MAX_MONEY) peer.feeFilter = satoshi;
            }
            case Message.SendCompact(boolean highBandwidth, long version) -> peer.supportsCompact |= version == 2;
            case Message.CompactBlock compact -> context.compact.onCompactBlock(peer, compact);
            case Message.GetBlockTransactions request -> {} // we never send compact blocks
            case Message.BlockTransactions response -> context.compact.onTransactions(peer, response);
            case Message.Reject(String command, int code, String reason, Hash hash) -> {
                if (hash != null && command.equals("tx") && code == 0x10)
                    context.announcer.onReject(peer, hash, reason);
            }
            case Message.Raw ignored -> peer.stats.ignored++;
            case Message.Version version -> {}
            case Signal signal -> {}
        }
    }

    private void onInv(Peer peer, List<InventoryVector> items) {
        @Nullable Hash lastBlock = null;
        for (InventoryVector item : items) {
            if (peer.closed) return;
            if (item.type() == InventoryVector.BLOCK) {
                if (lastBlock != null) context.propagation.onAnnounced(lastBlock, true, peer, Propagation.Form.INV);
                lastBlock = item.hash();
            } else if (item.type() == InventoryVector.TX && !peer.wantsWitnessIds
                    || item.type() == InventoryVector.WTX) {
                context.propagation.onAnnounced(item, peer);
                context.transactions.onAnnounced(peer, item);
            }
        }
        if (lastBlock != null) context.sync.onAnnounced(peer, lastBlock);
    }

    private void onCommand(long id, BitcoinCommand command) {
        switch (command) {
            case BitcoinCommand.Connect(var address) -> {
                context.peers.addManual(address);
                complete(id, true);
            }
            case BitcoinCommand.Disconnect(var address) -> {
                context.peers.removeManual(address);
                complete(id, true);
            }
            case BitcoinCommand.Send(var transaction) -> {
                String error = transaction.isCoinbase() ? "coinbase outside a block" : transaction.validate();
                if (error == null && context.mempool.find(transaction.id()) == null)
                    error = context.transactions.offer(transaction, null);
                complete(id, error);
            }
            case BitcoinCommand.SendBlock(var block) -> complete(id, context.sync.submit(block));
            case BitcoinCommand.Status() -> complete(id, StatusReports.of(context));
            case BitcoinCommand.Report() -> {
                if (context.settings.listenOnly) complete(id, context.observer.report());
                else
                    context.add(new Effect.Reject(
                            id,
                            RejectionReason.UNSUPPORTED,
                            "only a node that is set to listenOnly asks its peers for their tips"));
            }
            case BitcoinCommand.Newest(int limit) -> complete(id, context.propagation.newest(limit));
            case BitcoinCommand.Trace(Hash hash) -> {
                Propagation propagation = context.propagation.find(hash);
                if (propagation == null)
                    context.add(
                            new Effect.Reject(id, RejectionReason.UNAVAILABLE, hash + " was not announced recently"));
                else complete(id, propagation);
            }
        }
    }

    private void complete(long id, Object result) {
        context.add(new Effect.Complete(id, result));
    }

    /** Completes the command, or rejects it if {@code error} is not null. */
    private void complete(long id, @Nullable String error) {
        context.add(
                error == null ? new Effect.Complete(id, true) : new Effect.Reject(id, RejectionReason.INVALID, error));
    }
}
