package dev.grapevine.transfer;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A download in progress. If a holder fails, it resumes from the next one. */
final class Fetch {
    private static final int MAX_HOLDERS = 16;

    final ContentId id;
    final List<Address> holders = new ArrayList<>(2); // peers to try next
    final List<Address> timedOut = new ArrayList<>(2); // retried if no other holder is left
    final Set<Address> peersWithout = new LinkedHashSet<>(); // peers that replied that they do not have the content
    final BitSet received = new BitSet(); // indexes of the received chunks
    final BitSet requested = new BitSet(); // chunks received, or requested from the current holder

    @Nullable
    Address holder; // the peer that is being downloaded from

    byte @Nullable [] hashes;
    private byte[] bytes = {}; // allocated after the first valid chunk
    boolean running; // counts against the budget
    int window; // maximum chunks in flight; slow start per holder
    int failedRounds; // consecutive passes over all holders without receiving a chunk

    Fetch(ContentId id) {
        this.id = id;
    }

    /** Takes over the chunks of an earlier download of the same content. */
    void resume(Fetch earlier) {
        hashes = earlier.hashes;
        bytes = earlier.bytes;
        received.or(earlier.received);
    }

    void add(Address peer) {
        if (peer.equals(holder) || holders.contains(peer) || holders.size() >= MAX_HOLDERS) return;
        timedOut.remove(peer);
        holders.add(peer);
    }

    /** Switches to {@code peer}; the missing chunks will be requested again. */
    void requestFrom(Address peer) {
        holder = peer;
        window = 1;
        requested.clear();
        requested.or(received);
    }

    /** Returns the number of requested chunks that are missing. */
    int outstanding() {
        return requested.cardinality() - received.cardinality();
    }

    boolean needsHashes() {
        return hashes == null && id.chunks() > 1;
    }

    /** Verifies and stores the chunk at {@code index}. Returns whether it was valid. */
    boolean accept(int index, byte[] chunk) {
        byte[] hash = ContentId.sha256(chunk, 0, chunk.length);
        byte[] expected = hashes;
        int offset = ContentId.HASH_BYTES * index;
        boolean valid = expected == null
                ? id.chunks() == 1 && ContentId.of(id.sizeBytes(), hash).equals(id)
                : Arrays.equals(hash, 0, hash.length, expected, offset, offset + hash.length);
        if (!valid) return false;
        if (expected == null) hashes = hash;
        if (bytes.length == 0) bytes = new byte[id.sizeBytes()];
        System.arraycopy(chunk, 0, bytes, index * ContentId.CHUNK_BYTES, chunk.length);
        received.set(index);
        requested.set(index);
        failedRounds = 0;
        return true;
    }

    byte @Nullable [] chunk(int index) {
        return received.get(index) ? id.chunk(bytes, index) : null;
    }

    /** Returns the content; null until it is complete. */
    @Nullable
    Content content() {
        return hashes == null || received.cardinality() < id.chunks() ? null : new Content(id, bytes, hashes);
    }

    /** Frees the memory. */
    void discard() {
        bytes = new byte[0];
        received.clear();
        requested.clear();
    }
}
