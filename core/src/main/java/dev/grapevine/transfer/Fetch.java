package dev.grapevine.transfer;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A content that this node is fetching. If a holder fails, the received chunks stay and the next holder continues. */
final class Fetch {
    private static final int MAX_HOLDERS = 16;

    final ContentId id;
    final List<Address> holders = new ArrayList<>(2); // to ask next
    final List<Address> silent = new ArrayList<>(2); // no answer in time: asked again if nobody else is left
    final Set<Address> lacking = new LinkedHashSet<>(); // answered that they lack it
    final BitSet here = new BitSet(); // chunks
    final BitSet requested = new BitSet(); // chunks that are here or were requested from the present holder

    @Nullable
    Address holder; // the one asked now

    byte @Nullable [] hashes;
    private byte[] bytes = {}; // allocated after the first valid chunk
    boolean running; // counts against the budget
    int window; // most chunks on their way; grows with each chunk from the present holder
    int rounds; // through all holders without a single chunk

    Fetch(ContentId id) {
        this.id = id;
    }

    void add(Address peer) {
        if (peer.equals(holder) || holders.contains(peer) || holders.size() >= MAX_HOLDERS) return;
        silent.remove(peer);
        holders.add(peer);
    }

    /** Continues with {@code peer}, and requests the missing chunks again. */
    void requestFrom(Address peer) {
        holder = peer;
        window = 1;
        requested.clear();
        requested.or(here);
    }

    /** Number of requested chunks that are missing. */
    int outstanding() {
        return requested.cardinality() - here.cardinality();
    }

    boolean needsHashes() {
        return hashes == null && id.chunks() > 1;
    }

    /** Stores the chunk at {@code index} if its hash is right. Returns whether it was. */
    boolean take(int index, byte[] chunk) {
        byte[] hash = ContentId.sha256(chunk, 0, chunk.length);
        byte[] all = hashes;
        int at = ContentId.HASH_BYTES * index;
        boolean fits = all == null
                ? id.chunks() == 1 && ContentId.of(id.sizeBytes(), hash).equals(id)
                : Arrays.equals(hash, 0, hash.length, all, at, at + hash.length);
        if (!fits) return false;
        if (all == null) hashes = hash;
        if (bytes.length == 0) bytes = new byte[id.sizeBytes()];
        System.arraycopy(chunk, 0, bytes, index * ContentId.CHUNK_BYTES, chunk.length);
        here.set(index);
        requested.set(index);
        rounds = 0;
        return true;
    }

    byte @Nullable [] chunk(int index) {
        return here.get(index) ? id.chunk(bytes, index) : null;
    }

    /** The content; null until it is complete. */
    @Nullable
    Content content() {
        return hashes == null || here.cardinality() < id.chunks() ? null : new Content(id, bytes, hashes);
    }

    /** Frees the memory. */
    void forget() {
        bytes = new byte[0];
        here.clear();
        requested.clear();
    }
}
