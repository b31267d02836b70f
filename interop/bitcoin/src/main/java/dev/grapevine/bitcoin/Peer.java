package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.core.Address;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The state of one peer connection. */
final class Peer {
    static final long NETWORK = 1;
    static final long WITNESS = 8;
    static final long LIMITED = 1_024;

    /** How the connection was established. */
    enum Origin {
        /** The peer connected to us. */
        INBOUND,
        /** The application specified the address. */
        MANUAL,
        /** The address came from the address manager. */
        AUTOMATIC
    }

    final long stream;
    final Address address;
    final Origin origin;
    Envelope envelope;
    final long openedNanos;
    final long nonce; // sent in our version message
    boolean closed;

    // Handshake
    Message.@Nullable Version version;
    boolean verackReceived;
    boolean ready;
    boolean wantsWitnessIds;
    boolean wantsAddrV2;
    boolean wantsHeaders;
    boolean supportsCompact;
    long feeFilter;
    long sentFeeFilter = -1;

    // Connection
    long unsentBytes;
    long pingNonce;
    long pingNanos = -1; // when the outstanding ping was sent; -1 if there is none
    double banScore;
    long banScoreNanos;

    // Transactions
    final RollingFilter knownInventory;
    final Set<Mempool.Entry> announceQueue = new LinkedHashSet<>(); // to be announced
    final Set<Hash> announced = new LinkedHashSet<>(); // announced by the peer and not yet received
    final List<InventoryVector> toRequest = new ArrayList<>(); // for the next getdata
    long announcedUpTo; // mempool sequence number at the last announcement
    int transactionsInFlight; // transactions in flight
    boolean fetchedTransaction; // at least one
    boolean ignoredOffer; // as a canary, and has fetched nothing since
    final Map<String, Long> rejectedBy = new LinkedHashMap<>(); // hosts that rejected its transactions, and when

    // Blocks
    @Nullable
    Entry best; // the best block it is known to have

    @Nullable
    Entry bestSent; // the best block we announced to it

    @Nullable
    Entry endOfFullBatch; // while this is its best, it has more headers than it has sent

    final Map<Entry, Long> blocksInFlight = new LinkedHashMap<>(); // with request times
    long getHeadersNanos = -1; // -1 once answered

    @Nullable
    Hash lastUnknownBlock; // its last announced block whose header we lack

    @Nullable
    Hash continueAt; // last of 500 hashes; a request for it triggers the next batch

    final ArrayDeque<InventoryVector> getDataQueue = new ArrayDeque<>();
    CompactBlocks.@Nullable PartialBlock partial;

    // Addresses
    double addressTokens = 1;
    long addressNanos;
    final RollingFilter knownAddresses;
    boolean getAddrSent; // we sent getaddr
    boolean getAddrAnswered;
    final Set<PeerAddress> addressQueue = new LinkedHashSet<>();

    final PeerStats stats = new PeerStats();

    Peer(long stream, Address address, Origin origin, BitcoinContext context) {
        this.stream = stream;
        this.address = address;
        this.origin = origin;
        this.envelope = new Envelope(context.settings.network);
        this.openedNanos = context.now();
        this.banScoreNanos = openedNanos;
        this.addressNanos = openedNanos;
        this.nonce = context.random.nextLong();
        this.knownInventory = context.newFilter(25_000);
        this.knownAddresses = context.newFilter(2_500);
    }

    /** Frees the per-connection buffers, since mempool entries keep a reference to their source. */
    void clear(BitcoinContext context) {
        envelope = new Envelope(context.settings.network);
        knownInventory.clear();
        knownAddresses.clear();
        announceQueue.clear();
        getDataQueue.clear();
        partial = null;
    }

    boolean isInbound() {
        return origin == Origin.INBOUND;
    }

    /** Returns the negotiated protocol version; 0 before the peer's version message. */
    int protocol() {
        return version == null ? 0 : Math.min(version.version(), Handshake.PROTOCOL);
    }

    /** Returns the height of its best block at the time of the handshake. */
    int startHeight() {
        return version == null ? 0 : version.height();
    }

    boolean hasMoreHeaders() {
        return best != null && best == endOfFullBatch;
    }

    boolean hasService(long services) {
        return version != null && (version.services() & services) != 0;
    }

    /** Returns whether the peer is known to have a block. */
    boolean has(Chain chain, Entry block) {
        return isAncestor(chain, block, best) || isAncestor(chain, block, bestSent);
    }

    private static boolean isAncestor(Chain chain, Entry block, @Nullable Entry descendant) {
        return descendant != null
                && descendant.height >= block.height
                && chain.ancestor(descendant, block.height) == block;
    }

    @Override
    public String toString() {
        return address.toString();
    }
}
