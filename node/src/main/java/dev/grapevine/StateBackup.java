package dev.grapevine;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Exports and imports the maps, sets and counters of a running cluster, as {@code grapevine state export} and {@code
 * import} do, in the same text format. Node state belongs to its member, and is left out. Thread-safe.
 *
 * <pre>{@code
 * try (OutputStream file = Files.newOutputStream(path)) {
 *     node.state().backup().exportTo(file);
 * }
 * }</pre>
 *
 * <p>A list of collections selects those of all types that have one of these names. An empty list selects all but Grapevine's
 * own, whose names begin with {@code grapevine/} or {@code grapevine.}. The agents' external services are included.
 * A name that selects nothing is an {@link
 * IllegalArgumentException}.
 */
public interface StateBackup {
    /** What an import does with a key, or a counter, that has another value in the cluster. */
    enum Existing {
        KEEP,
        OVERWRITE
    }

    /**
     * The outcome of an import, in keys. An element of a set and a whole counter each count as one.
     *
     * @param kept those that have another value in the cluster, which has stayed
     * @param unchanged those that had the imported value already
     * @param expired those that were left out because their deadline has passed
     */
    record Imported(long added, long overwritten, long kept, long unchanged, long expired) {}

    /**
     * Keys of one collection that this node has dropped for one reason, because it must not merge them with the cluster's.
     *
     * @param type {@code lww-map}, {@code multi-value-map}, {@code set} or {@code counter}
     * @param keys how many are kept
     * @param lostKeys how many are not, for lack of memory
     * @param since when the first was dropped, by this node's clock
     */
    record SetAside(String collection, String type, long keys, long lostKeys, String reason, Instant since) {}

    /**
     * Writes this node's replica to a stream, which stays open. Like any read of many keys it is no snapshot: it has each key
     * as it was at some moment during the call.
     *
     * @return the number of keys
     * @throws RejectedException as {@code CONFLICT}, after it has written what this node has, if the replica is not {@linkplain
     *     NodeHealth#isCurrent current} throughout, or sets state aside meanwhile. Such an export must not replace a good one
     */
    long exportTo(OutputStream out, String... collections) throws IOException;

    /**
     * Reads and checks all of an export, waits until this node has caught up with its peers, and writes the keys. It deletes
     * nothing, and sets a counter to its value in the input, so it can be repeated. It does that by adding the difference, to which
     * a change that has not reached this node yet still adds, also that of an earlier import through a node that has failed.
     *
     * @return completes when all live members have the keys. Fails as {@code LIMIT_EXCEEDED} or {@code TOO_LARGE}, with the
     *     line and before anything is written, if they do not fit; and as {@code CONFLICT} during another import on this node,
     *     or if its replica is not {@linkplain NodeHealth#isCurrent current}
     * @throws IllegalArgumentException if the input is malformed or truncated; the message names the line
     */
    CompletableFuture<Imported> importFrom(InputStream in, Existing existing) throws IOException;

    /** Lists what this node has set aside. Health reports {@code STATE_SET_ASIDE} until the list is empty. */
    List<SetAside> setAside();

    /** Like {@link #exportTo}, for what this node has set aside. The replica need not be current. */
    long exportSetAsideTo(OutputStream out, String... collections) throws IOException;

    /**
     * Like {@link #importFrom}, for what this node has set aside, which it then discards. Keys that the cluster has deleted come
     * back. A counter for which the cluster's value is kept stays set aside, and so do the earlier values of one that was set aside
     * several times. Without a list of collections, Grapevine's own are only discarded.
     */
    CompletableFuture<Imported> importSetAside(Existing existing, String... collections);

    /** Discards what this node has set aside. Without a list of collections, that includes Grapevine's own. */
    void discardSetAside(String... collections);
}
