package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.MalformedMessageException;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Message.Signal;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A relaying node of a Bitcoin network. It checks the form of everything, proof of work, merkle roots and commitments; a
 * {@link Validator} may check scripts. It has no wallet and decides nothing about the rules of money.
 */
public final class BitcoinMachine implements Machine {
    private static final long DAILY_NANOS = 24 * 60 * 60 * Context.SECOND;
    private static final long OFTEN_NANOS = 60 * Context.SECOND;

    private final Context context;
    private boolean started;
    private long toldNanos;

    /** @param random also keeps secrets from peers, so on a real network it must not be guessable */
    public BitcoinMachine(BitcoinSettings settings, RandomGenerator random) {
        this.context = new Context(settings, random);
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
            case Input.StreamDrained(long stream) -> {
                Peer peer = context.peers.find(stream);
                if (peer == null) break;
                peer.unsentBytes = 0;
                context.server.serve(peer);
            }
            case Input.StreamEnded(long stream) -> {
                Peer peer = context.peers.find(stream);
                if (peer != null) context.peers.close(peer, "it closed the link");
            }
            case Input.StreamClosed(long stream, CloseReason reason) -> context.peers.onClosed(stream, words(reason));
            case Input.CommandReceived(long id, BitcoinCommand command) -> onCommand(id, command);
            case Input.CommandReceived(long id, var other) ->
                throw new IllegalArgumentException("not for this node: " + other);
            case Input.WallClock(long epochMillis) -> context.setClock(epochMillis);
            case Input.Tick() -> onTick();
            case Input.Datagram datagram -> {}
            case Input.Resolved resolved -> {}
            case Input.Paused paused -> {}
        }
        context.transactions.requests.flush();
    }

    private static String words(CloseReason reason) {
        return switch (reason) {
            case LOCAL -> "this node closed the link";
            case REMOTE -> "it closed the link";
            case REFUSED -> "nobody listens there";
            case UNREACHABLE -> "no route leads there";
            case TIMED_OUT -> "it is silent";
            case RESET -> "the link broke";
            case OVERLOADED -> "it reads too slowly, or there are too many links";
        };
    }

    private void onTick() {
        if (!started) {
            started = true;
            context.peers.dial();
            context.timers.set(new Timer.Daily(), context.now() + OFTEN_NANOS);
        }
        for (Timer due; (due = context.timers.pollDue(context.now())) != null; )
            switch (due) {
                case Timer.Dial() -> context.peers.dial();
                case Timer.Handshake(Peer peer) -> context.handshake.onTimeout(peer);
                case Timer.Ping(Peer peer) -> context.peers.ping(peer);
                case Timer.Announce(Peer peer) -> context.announcer.announce(peer);
                case Timer.AnnounceInbound() -> context.announcer.announceInbound();
                case Timer.Fetch(Hash transaction) -> context.transactions.requests.ask(transaction);
                case Timer.Widen(Hash transaction) -> context.announcer.widen(transaction);
                case Timer.Deliver(Peer peer) -> context.sync.onLate(peer);
                case Timer.AskHeaders(Peer peer) -> context.sync.askAgain(peer);
                case Timer.Addresses(Peer peer) -> context.addresses.flush(peer);
                case Timer.Daily() -> clean();
            }
    }

    private void clean() {
        context.transactions.forgetOld();
        context.peers.forgetBans();
        context.sync.askSomebody();
        context.handshake.tellFees();
        if (context.now() - toldNanos >= DAILY_NANOS) {
            toldNanos = context.now();
            context.addresses.tellOwnToAll();
        }
        context.timers.set(new Timer.Daily(), context.now() + OFTEN_NANOS);
    }

    private void onBytes(Peer peer, ByteBuffer bytes) {
        peer.counts.bytesIn += bytes.remaining();
        while (!peer.closed) {
            try {
                Message message = peer.envelope.next(bytes);
                if (message == null) return;
                onMessage(peer, message);
            } catch (MalformedMessageException malformed) {
                if (malformed.isFatal()) context.peers.close(peer, String.valueOf(malformed.getMessage()));
                else context.peers.punish(peer, 10, String.valueOf(malformed.getMessage()));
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
        if (!peer.ready) return; // nothing else counts before the handshake
        switch (message) {
            case Message.Ping(long nonce) -> context.send(peer, new Message.Pong(nonce));
            case Message.Pong(long nonce) -> context.peers.onPong(peer, nonce);
            case Message.Addresses(var addresses, boolean any) -> context.addresses.onAddresses(peer, addresses);
            case Message.Inv(List<Item> items) -> onInv(peer, items);
            case Message.GetData(List<Item> items) -> context.server.onGetData(peer, items);
            case Message.NotFound(List<Item> items) -> {
                for (Item each : items) {
                    if (each.isTransaction()) context.transactions.requests.onNotFound(peer, each.hash());
                    else context.sync.onNotFound(peer, each.hash());
                }
            }
            case Message.GetHeaders question -> context.server.onGetHeaders(peer, question);
            case Message.GetBlocks question -> context.server.onGetBlocks(peer, question);
            case Message.Headers(var headers) -> context.sync.onHeaders(peer, headers);
            case Message.BlockData(var block) -> context.sync.onBlock(peer, block);
            case Message.TransactionData(var transaction) -> context.transactions.onDelivered(peer, transaction);
            case Message.FeeFilter(long satoshi) -> {
                if (satoshi >= 0 && satoshi <= dev.grapevine.bitcoin.wire.Transaction.MAX_MONEY)
                    peer.feeFilter = satoshi;
            }
            case Message.SendCompact(boolean push, long version) -> peer.readsCompact |= version == 2;
            case Message.CompactBlock compact -> context.compact.onCompactBlock(peer, compact);
            case Message.GetBlockTransactions question -> {} // we never send a block in compact form
            case Message.BlockTransactions answer -> context.compact.onTransactions(peer, answer);
            case Message.Reject(String about, int code, String reason, Hash hash) -> {
                if (hash != null && about.equals("tx") && code == 0x10) context.announcer.onRefused(peer, hash, reason);
            }
            case Message.Raw ignored -> peer.counts.ignored++;
            case Message.Version version -> {}
            case Signal signal -> {}
        }
    }

    private void onInv(Peer peer, List<Item> items) {
        @Nullable Hash lastBlock = null;
        for (Item each : items) {
            if (peer.closed) return;
            if (each.type() == Item.BLOCK) {
                if (lastBlock != null) context.spreads.heard(lastBlock, true, peer, Spread.Form.INV);
                lastBlock = each.hash();
            } else if (each.type() == Item.TX && !peer.wantsWitnessIds || each.type() == Item.WTX) {
                context.spreads.heard(each.hash(), false, peer, Spread.Form.INV);
                context.transactions.onAnnounced(peer, each);
            }
        }
        if (lastBlock != null) context.sync.onAnnounced(peer, lastBlock);
    }

    private void onCommand(long id, BitcoinCommand command) {
        switch (command) {
            case BitcoinCommand.Connect(var address) -> {
                context.peers.want(address);
                answer(id, true);
            }
            case BitcoinCommand.Disconnect(var address) -> {
                context.peers.unwant(address);
                answer(id, true);
            }
            case BitcoinCommand.Send(var transaction) -> {
                String fault = transaction.isCoinbase() ? "it makes money" : transaction.fault();
                if (fault == null && context.pool.find(transaction.id()) == null)
                    fault = context.transactions.offer(transaction, null);
                answer(id, fault);
            }
            case BitcoinCommand.SendBlock(var block) -> answer(id, context.sync.submit(block));
            case BitcoinCommand.Status() -> answer(id, Reports.of(context));
            case BitcoinCommand.Newest(int most) -> answer(id, context.spreads.newest(most));
            case BitcoinCommand.Trace(Hash hash) -> {
                Spread spread = context.spreads.find(hash);
                if (spread == null) context.add(new Effect.Reject(id, "nobody has mentioned " + hash + " lately"));
                else answer(id, spread);
            }
        }
    }

    private void answer(long id, Object result) {
        context.add(new Effect.Complete(id, result));
    }

    /** @param fault null if all is well */
    private void answer(long id, @Nullable String fault) {
        context.add(fault == null ? new Effect.Complete(id, true) : new Effect.Reject(id, fault));
    }
}
