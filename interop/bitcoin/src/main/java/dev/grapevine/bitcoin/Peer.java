package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.wire.Envelope;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.PeerAddress;
import dev.grapevine.core.Address;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A link to another node, and all we know about that node. */
final class Peer {
    static final long NETWORK = 1;
    static final long WITNESS = 8;
    static final long LIMITED = 1_024;

    /** What only trusted or asked-for peers are spared: a link that the application wants, or that we chose. */
    enum Origin {
        /** It dialled us. */
        INBOUND,
        /** The application named it. */
        WANTED,
        /** We found its address. */
        FOUND
    }

    final long stream;
    final Address address;
    final Origin origin;
    Envelope envelope;
    final long openedNanos;
    final long nonce; // in our version
    boolean closed;

    // The handshake
    Message.@Nullable Version version;
    boolean accepted; // it sent verack
    boolean ready;
    boolean wantsWitnessIds;
    boolean wantsAnyAddress;
    boolean wantsHeaders;
    boolean readsCompact;
    boolean pushesCompact; // because we asked for it
    long feeFilter;
    long toldFee = -1; // the filter that we sent

    // The link
    long unsentBytes;
    long pingNonce;
    long pingNanos = -1; // when the unanswered ping left; -1 if none is
    double score;
    long scoreNanos;

    // Transactions
    final Recent known;
    final Set<Pool.Entry> queue = new LinkedHashSet<>(); // to be announced
    final Set<Hash> offers = new LinkedHashSet<>(); // transactions that it announced and we lack
    final List<Item> asking = new ArrayList<>(); // go out with the next request
    long announcedUpTo; // the number of the pool's newest transaction at the last announcement
    int requested; // transactions in flight
    final Map<String, Long> refusedBy = new LinkedHashMap<>(); // hosts that refused what it delivered, and when

    // Blocks
    @Nullable
    Entry best; // the best one it is known to have

    @Nullable
    Entry sent; // the best one that we announced to it

    final Map<Entry, Long> blocks = new LinkedHashMap<>(); // in flight, since when
    long headersAskedNanos = -1; // -1 after the answer

    @Nullable
    Hash unknown; // the last one that it announced and whose header we lack

    @Nullable
    Hash continueAt; // the last of 500 hashes; when it asks for that block, it wants more

    final ArrayDeque<Item> wants = new ArrayDeque<>();
    CompactBlocks.@Nullable Partial partial;

    // Addresses
    double addressTokens = 1;
    long addressNanos;
    final Recent knownAddresses;
    boolean addressesAsked; // by us
    boolean addressesGiven;
    final Set<PeerAddress> addressQueue = new LinkedHashSet<>();

    final PeerCounts counts = new PeerCounts();

    Peer(long stream, Address address, Origin origin, Context context) {
        this.stream = stream;
        this.address = address;
        this.origin = origin;
        this.envelope = new Envelope(context.settings.network);
        this.openedNanos = context.now();
        this.scoreNanos = openedNanos;
        this.addressNanos = openedNanos;
        this.nonce = context.random.nextLong();
        this.known = context.recent(25_000);
        this.knownAddresses = context.recent(2_500);
    }

    /** Frees what only an open link needs, since transactions remember their source. */
    void clear(Context context) {
        envelope = new Envelope(context.settings.network);
        known.clear();
        knownAddresses.clear();
        queue.clear();
        wants.clear();
        partial = null;
    }

    boolean isInbound() {
        return origin == Origin.INBOUND;
    }

    /** The protocol that both speak; 0 before its version. */
    int protocol() {
        return version == null ? 0 : Math.min(version.version(), Handshake.PROTOCOL);
    }

    boolean offers(long services) {
        return version != null && (version.services() & services) != 0;
    }

    /** Whether it has a block, as far as we know. */
    boolean has(Chain chain, Entry block) {
        return isAncestor(chain, block, best) || isAncestor(chain, block, sent);
    }

    private static boolean isAncestor(Chain chain, Entry block, @Nullable Entry of) {
        return of != null && of.height >= block.height && chain.ancestor(of, block.height) == block;
    }

    @Override
    public String toString() {
        return address.toString();
    }
}
