package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.Spread.Form;
import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Header;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Network;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Follows the best chain: headers first, since they are small and prove their work, then the blocks from all peers that
 * have them, lowest first. Announces each new tip.
 */
final class BlockSync {
    private static final int FULL = 2_000; // headers in a message, after which there may be more
    private static final int MAX_IN_FLIGHT = 16; // blocks requested from one peer
    private static final int WINDOW = 1_024; // blocks beyond the tip
    private static final int MAX_ANNOUNCED = 8; // headers; also how far behind a node may be and still announce
    private static final long AGAIN_NANOS = 5 * Context.SECOND; // until another peer is asked too
    private static final long ANSWER_NANOS = 5 * Context.SECOND; // later headers are news; some peers never answer
    private static final long PAUSE_NANOS =
            Context.SECOND / 5; // between two questions to one peer, if there is no answer
    private static final long OLD_SECONDS = 24 * 60 * 60;
    private static final int MOST_PATIENCE = 10; // as often may a peer's time pass while a block is on its way

    private final Context context;
    private final Chain chain;
    private final long timeoutNanos;
    private final Map<Entry, Long> asked = new HashMap<>(); // when each block was requested last; only looked up

    BlockSync(Context context) {
        this.context = context;
        this.chain = context.chain;
        this.timeoutNanos = (context.settings.network == Network.REGTEST ? 10 : 60) * Context.SECOND;
    }

    /** Whether so many blocks are missing that new transactions would mean nothing here. */
    boolean isBehind() {
        boolean isOld = context.settings.network != Network.REGTEST
                && chain.tip().header.time() < context.epochSeconds() - OLD_SECONDS;
        int least = chain.tip().height + MAX_ANNOUNCED;
        return isOld
                || chain.bestHeader().height > least
                        && context.peers.ready().anyMatch(each -> each.best != null && each.best.height > least);
    }

    void onOpen(Peer peer) {
        if (!context.settings.listener && peer.offers(Peer.NETWORK | Peer.LIMITED)) askHeaders(peer);
    }

    /** Asks for headers once more, since a peer that was sending them may have stopped. */
    void askSomebody() {
        List<Peer> peers = context.peers
                .ready()
                .filter(each -> each.offers(Peer.NETWORK | Peer.LIMITED))
                .toList();
        if (!context.settings.listener && !peers.isEmpty()) askHeaders(peers.get(context.random.nextInt(peers.size())));
    }

    /** From one before our best, since some peers say nothing when there is nothing new. */
    private void askHeaders(Peer peer) {
        Entry best = chain.bestHeader();
        peer.headersAskedNanos = context.now();
        peer.unknown = null;
        context.send(peer, new Message.GetHeaders(chain.locator(best.parent == null ? best : best.parent), Hash.ZERO));
    }

    /** A peer has a block. */
    void onAnnounced(Peer peer, Hash hash) {
        context.spreads.heard(hash, true, peer, Form.INV);
        if (context.settings.listener) return;
        Entry entry = chain.find(hash);
        if (entry == null) {
            peer.unknown = hash;
            boolean waits = peer.headersAskedNanos >= 0 && context.now() - peer.headersAskedNanos < PAUSE_NANOS;
            if (waits) context.timers.set(new Timer.AskHeaders(peer), context.now() + PAUSE_NANOS);
            else askHeaders(peer);
        } else {
            learn(peer, entry);
            fetch(peer);
        }
    }

    /** Asks once more if the last answer did not include what the peer announced meanwhile. */
    void askAgain(Peer peer) {
        if (peer.unknown != null && chain.find(peer.unknown) == null) askHeaders(peer);
    }

    private static void learn(Peer peer, Entry entry) {
        if (entry.isBetterThan(peer.best)) peer.best = entry;
    }

    void onHeaders(Peer peer, List<Header> headers) {
        boolean isAnswer = peer.headersAskedNanos >= 0 && context.now() - peer.headersAskedNanos < ANSWER_NANOS;
        peer.headersAskedNanos = -1;
        if (headers.isEmpty()) return;
        if (!isAnswer) for (Header each : headers) context.spreads.heard(each.hash(), true, peer, Form.HEADERS);
        if (context.settings.listener) return;
        for (int i = 0; i < headers.size(); i++) {
            Header each = headers.get(i);
            if (!each.hasProofOfWork()) {
                context.peers.punish(peer, 100, "header " + each.hash() + " has no proof of work");
                return;
            }
            if (i > 0 && !each.previous().equals(headers.get(i - 1).hash())) {
                context.peers.punish(peer, 20, "header " + each.hash() + " does not follow the one before it");
                return;
            }
        }
        if (chain.find(headers.getFirst().previous()) == null) {
            // Normal after a reorganisation, when only the newest block is announced.
            if (!isAnswer) askHeaders(peer);
            return;
        }
        if (chain.isHopeless(headers)) return;
        Entry before = chain.bestHeader();
        for (Header each : headers) if (add(peer, each) == null) break;
        if (peer.closed) return;
        boolean isNew = chain.bestHeader() != before;
        if (headers.size() == FULL && isNew) {
            askHeaders(peer);
        } else if (isNew && headers.size() > MAX_ANNOUNCED) {
            // This one gave us everything. By now the others may be asked what they have.
            for (Peer each : List.copyOf(context.peers.all()))
                if (each.best != null && !each.has(chain, chain.bestHeader())) askHeaders(each);
        }
        askAgain(peer);
        fetchFromAll();
    }

    /** Adds a header that has its proof of work and a known parent; null if it cannot be used. */
    @Nullable
    Entry add(Peer peer, Header header) {
        Chain.Added added = chain.add(header, context.epochSeconds());
        if (added.fault() != null) {
            context.peers.punish(peer, 100, "header " + header.hash() + ": " + added.fault());
            return null;
        }
        if (added.entry() != null) learn(peer, added.entry());
        return added.entry();
    }

    private void fetchFromAll() {
        for (Peer each : List.copyOf(context.peers.all())) fetch(each);
    }

    /** Requests blocks that a peer has and we lack, if they lead to a better chain than ours. */
    private void fetch(Peer peer) {
        if (peer.closed || peer.best == null || !peer.best.isBetterThan(chain.tip())) return;
        if (peer.blocks.size() > MAX_IN_FLIGHT / 2) return; // so that requests share messages
        int height = Math.min(chain.tip().height, peer.best.height);
        while (chain.ancestor(peer.best, height) != chain.at(height)) height--;
        height = Math.max(height + 1, chain.firstWanted());
        int last = Math.min(peer.best.height, height + WINDOW);
        List<Item> items = new ArrayList<>();
        for (; height <= last && peer.blocks.size() < MAX_IN_FLIGHT; height++) {
            Entry entry = chain.ancestor(peer.best, height);
            if (entry.invalid) return;
            Long before = asked.get(entry);
            if (entry.block != null || peer.blocks.containsKey(entry)) continue;
            if (before != null && context.now() - before < AGAIN_NANOS) continue;
            request(peer, entry, items);
        }
        if (!items.isEmpty()) context.send(peer, new Message.GetData(items));
    }

    private void request(Peer peer, Entry entry, List<Item> items) {
        expect(peer, entry);
        items.add(new Item(Item.BLOCK | Item.WITNESS, entry.hash()));
    }

    /** A peer now owes a block. If it does not come soon, others are asked. */
    void expect(Peer peer, Entry entry) {
        if (peer.blocks.isEmpty()) context.timers.set(new Timer.Deliver(peer), context.now() + AGAIN_NANOS);
        asked.put(entry, context.now());
        peer.blocks.put(entry, context.now());
        context.spreads.requested(entry.hash(), peer);
    }

    /** Requests a block that could not be rebuilt from its compact form. */
    void fetchWhole(Peer peer, Entry entry) {
        List<Item> items = new ArrayList<>();
        peer.blocks.remove(entry);
        request(peer, entry, items);
        context.send(peer, new Message.GetData(items));
    }

    /** Some time has passed, and a peer still owes blocks. */
    void onLate(Peer peer) {
        peer.blocks.keySet().removeIf(each -> each.block != null || each.connected); // another one was faster
        if (peer.blocks.isEmpty()) return;
        long waited = context.now() - peer.blocks.values().iterator().next();
        if (waited >= timeoutNanos * (peer.envelope.isInside() ? MOST_PATIENCE : 1)) {
            peer.counts.unanswered += peer.blocks.size();
            for (Entry each : peer.blocks.keySet())
                context.publish(new BitcoinEvent.Unanswered(peer.address, each.hash()));
            context.peers.close(peer, "it did not deliver a block for " + waited / Context.SECOND + " s");
        } else {
            context.timers.set(new Timer.Deliver(peer), context.now() + AGAIN_NANOS);
            fetchFromAll();
        }
    }

    void onNotFound(Peer peer, Hash hash) {
        Entry entry = chain.find(hash);
        if (entry == null || peer.blocks.remove(entry) == null) return;
        asked.remove(entry);
        peer.best = null; // until it announces something again
        fetchFromAll();
    }

    void onGone(Peer peer) {
        if (peer.blocks.isEmpty()) return;
        for (Entry each : peer.blocks.keySet()) asked.remove(each);
        fetchFromAll();
    }

    /** A peer delivered a block, whether we asked for it or not. */
    void onBlock(Peer peer, Block block) {
        Header header = block.header();
        if (context.settings.listener) return;
        if (!header.hasProofOfWork()) {
            context.peers.punish(peer, 100, "block " + header.hash() + " has no proof of work");
            return;
        }
        if (chain.find(header.previous()) == null) {
            askHeaders(peer);
            return;
        }
        if (chain.find(header.hash()) == null && chain.isHopeless(List.of(header))) return;
        Entry entry = add(peer, header);
        if (entry != null) onBlock(peer, entry, block, false);
    }

    /** @param rebuilt from a compact block, which may fail without anybody's fault */
    void onBlock(Peer peer, Entry entry, Block block, boolean rebuilt) {
        Long since = peer.blocks.remove(entry);
        if (since != null && !peer.blocks.isEmpty()) {
            peer.blocks.replaceAll((each, at) -> context.now()); // its time counts from its last delivery
        }
        boolean isPast = since == null && entry.height < chain.firstWanted();
        if (entry.block != null || entry.connected || isPast) {
            fetch(peer);
            return;
        }
        Block.Fault fault = block.fault();
        if (fault != null) {
            asked.remove(entry);
            if (rebuilt) {
                fetchWhole(peer, entry);
                return;
            }
            if (fault.certain()) chain.invalidate(entry);
            context.peers.punish(peer, 100, "block " + entry.hash() + ": " + fault.reason());
            fetchFromAll();
            return;
        }
        hold(entry, block);
        context.spreads.delivered(entry, peer);
        if (chain.tip() == entry) context.compact.onFirst(peer);
        fetch(peer);
    }

    /** Takes a block from the application. Returns why it is refused, or null. */
    @Nullable
    String submit(Block block) {
        if (!block.header().hasProofOfWork()) return "it has no proof of work";
        if (chain.find(block.header().previous()) == null) return "the block before it is unknown";
        Chain.Added added = chain.add(block.header(), context.epochSeconds());
        if (added.fault() != null) return added.fault();
        if (added.entry() == null) return "its time is more than two hours ahead";
        Block.Fault fault = block.fault();
        if (fault != null) return fault.reason();
        if (added.entry().block == null) hold(added.entry(), block);
        return null;
    }

    private void hold(Entry entry, Block block) {
        asked.remove(entry);
        boolean wasBehind = isBehind();
        Chain.Change change = chain.hold(entry, block);
        if (change == null) return;
        List<Block> removed = new ArrayList<>();
        for (Entry each : change.removed()) {
            Block old = each.block == null ? null : Block.of(each.block);
            context.coins.remove(old);
            if (old != null) removed.add(old);
        }
        List<Block> added = new ArrayList<>();
        for (Entry each : change.added()) {
            Block next = each == entry ? block : each.block == null ? null : Block.of(each.block);
            context.coins.add(next);
            if (next != null) added.add(next);
        }
        context.transactions.onChange(removed, added);
        Entry tip = chain.tip();
        context.publish(new BitcoinEvent.TipChanged(
                tip.hash(),
                tip.height,
                removed.stream().map(each -> each.header().hash()).toList(),
                added.size()));
        if (isBehind()) return;
        if (wasBehind) context.handshake.tellFees();
        announce(tip);
    }

    private void announce(Entry tip) {
        for (Peer peer : List.copyOf(context.peers.all())) {
            if (!peer.ready || peer.has(chain, tip)) continue;
            List<Header> headers = new ArrayList<>();
            Entry each = tip;
            while (each.parent != null && headers.size() < MAX_ANNOUNCED && !peer.has(chain, each)) {
                headers.addFirst(each.header);
                each = each.parent;
            }
            boolean connects = peer.has(chain, each);
            if (peer.wantsHeaders && connects) context.send(peer, new Message.Headers(headers));
            else context.send(peer, new Message.Inv(List.of(new Item(Item.BLOCK, tip.hash()))));
            peer.sent = tip;
        }
    }
}
