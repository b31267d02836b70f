package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.TopicMessage.Held;
import dev.grapevine.transfer.ContentId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A node's knowledge of one source: the messages that arrived, the ones it keeps, and the node's place in that source's
 * tree.
 */
final class Feed {
    /** A stored message. A large one has the id of its content instead of bytes. */
    static final class Kept {
        final byte[] bytes;
        final @Nullable ContentId content;
        final int hops;
        final Address from;
        final boolean pushed;
        final long bornNanos; // when it was published, by this node's clock
        final long atNanos;
        private @Nullable List<Address> knownBy; // peers that have it, besides those known by their links
        long sleptNanos; // how long this machine slept since then, at most

        Kept(
                byte[] bytes,
                @Nullable ContentId content,
                int hops,
                Address from,
                boolean pushed,
                long bornNanos,
                long atNanos) {
            this.bytes = bytes;
            this.content = content;
            this.hops = hops;
            this.from = from;
            this.pushed = pushed;
            this.bornNanos = bornNanos;
            this.atNanos = atNanos;
        }

        void knownBy(Address peer) {
            if (peer.equals(from)) return;
            if (knownBy == null) knownBy = new ArrayList<>(4);
            if (knownBy.size() < 64 && !knownBy.contains(peer)) knownBy.add(peer);
        }

        boolean isKnownBy(Address peer) {
            return peer.equals(from) || knownBy != null && knownBy.contains(peer);
        }
    }

    /** The state of the link to one neighbour in this source's tree. */
    static final class Link {
        final Address peer;
        boolean child; // this node pushes messages; otherwise it announces them
        boolean fresh = true; // nothing was announced yet
        int hops = -1; // of its newest lazy announcement
        private long low; // the neighbour has everything up to here

        private @Nullable Held announced; // the newest run

        Link(Address peer) {
            this.peer = peer;
        }

        /** Whether the neighbour has confirmed messages of this source. */
        boolean isKnown() {
            return low > 0;
        }

        /** The first message from {@code sequence} on that the neighbour is not known to have. */
        long firstUnknown(long sequence) {
            Held run = announced;
            long first = Math.max(sequence, low + 1);
            return run != null && first >= run.first() && first <= run.sequence() ? run.sequence() + 1 : first;
        }

        /** When this node requested that the neighbour stop pushing. */
        long prunedNanos = Long.MIN_VALUE;
    }

    /** How far beyond a gap messages are accepted. This bounds memory if a message never arrives. */
    static final int AHEAD = 8192;

    /** How far best-effort messages may overtake one another. */
    static final int APART = AHEAD / 8;

    final PublisherId source;
    final long key;
    boolean own; // this process publishes it
    final TreeMap<Long, Kept> kept = new TreeMap<>();
    final TreeSet<Long> above = new TreeSet<>(); // seen beyond the first gap
    private final ArrayList<Link> links = new ArrayList<>(0); // few, so a search is faster than a map
    long low; // everything up to here was seen or given up; 0 until the start of the window is known
    private long top; // {@link #topBefore}
    int dropped; // stored messages that were dropped before their turn
    long highest;
    private long confirmed; // some peer has everything up to here
    private long arrived; // the highest that arrived
    long claimedNanos = Long.MAX_VALUE; // when peers claimed that there were more
    long settled; // if ordered: everything up to here was delivered or given up
    long touchedNanos; // when the newest message arrived
    final long sinceNanos; // older messages may have been delivered before this node forgot the source
    long newestNanos; // when the newest message was published
    long sleptNanos; // how long this machine slept since then, at most
    long goneNanos; // when the newest dropped message was published
    long goneSleptNanos; // how long machines that had it slept since then, at most

    @Nullable
    Address parent;

    int hops; // of the newest pushed message
    long pushedNanos; // when it arrived
    int misses; // consecutive messages requested from others than the parent
    long lagNanos; // how long pushed messages lately came after their announcements, at most

    long pushedTo; // newest pushed one; gaps before it were requested

    Feed(PublisherId source, boolean own, long nowNanos, long bornNanos, long sinceNanos) {
        this.sinceNanos = sinceNanos;
        this.source = source;
        key = source.key();
        this.own = own;
        touchedNanos = nowNanos;
        newestNanos = bornNanos;
        goneNanos = bornNanos;
    }

    boolean isReliable() {
        return source.guarantee().isReliable();
    }

    boolean isOrdered() {
        return source.guarantee() == Guarantee.FIFO;
    }

    // ---- received messages

    boolean hasSeen(long sequence) {
        return sequence <= low || above.contains(sequence);
    }

    /** Marks {@code sequence} as seen. */
    void see(long sequence) {
        highest = Math.max(highest, sequence);
        arrived = Math.max(arrived, sequence);
        if (sequence == low + 1 && above.isEmpty()) { // as usual
            low = sequence;
            return;
        }
        above.add(sequence);
        // Best effort does not repair old gaps, so forget them.
        if (!isReliable() && above.size() > APART) low = Math.max(low, above.first() - 1);
        close();
    }

    private void close() {
        while (!above.isEmpty() && above.first() == low + 1) {
            above.pollFirst();
            low++;
        }
    }

    /**
     * A message was just published. If its number is below a claimed one, the claim was false, and this node counts on
     * from here.
     */
    void published(long sequence, long bornNanos) {
        if (sequence <= arrived || sequence > low || bornNanos <= claimedNanos) return;
        low = sequence - 1;
        highest = low;
        settled = Math.min(settled, low);
        top = Math.min(top, low);
    }

    /** Gives up all missing messages up to {@code sequence}. */
    void giveUp(long sequence) {
        highest = Math.max(highest, sequence);
        low = Math.max(low, sequence);
        above.headSet(sequence, true).clear();
        close();
    }

    /** A message that was published then is no longer stored. */
    void gone(long bornNanos, long sleptNanos) {
        if (bornNanos < goneNanos) return;
        goneNanos = bornNanos;
        goneSleptNanos = isKnownOnlyHere() ? 0 : sleptNanos;
    }

    /** Whether this node has published messages that nobody has confirmed. Then only it can report their loss. */
    boolean isKnownOnlyHere() {
        return own && confirmed < highest;
    }

    /** The end of the messages from {@code first} on that are no longer stored; less than {@code first} if it is. */
    long goneFrom(long first) {
        Long next = kept.ceilingKey(first);
        return next == null ? low : Math.min(low, next - 1);
    }

    /** The last message without a gap that arrived before {@code nanos}, which never decreases. */
    long topBefore(long nanos) {
        while (top < low) {
            Map.Entry<Long, Kept> next = kept.higherEntry(top);
            if (next == null || next.getKey() > low) top = low;
            else if (next.getValue().atNanos > nanos) return next.getKey() - 1;
            else top = next.getKey();
        }
        return top;
    }

    // ---- neighbours

    /** The link to a neighbour, created on first use. */
    Link link(Address neighbor) {
        Link known = linkOrNull(neighbor);
        if (known != null) return known;
        Link link = new Link(neighbor);
        links.add(link);
        return link;
    }

    /** The links to all these neighbours; only neighbours have links. */
    List<Link> links(Set<Address> neighbors) {
        if (links.size() < neighbors.size()) for (Address neighbor : neighbors) link(neighbor);
        return links;
    }

    @Nullable
    Link linkOrNull(Address peer) {
        for (int i = 0; i < links.size(); i++) if (links.get(i).peer.equals(peer)) return links.get(i);
        return null;
    }

    boolean pushesTo(Address peer) {
        Link link = linkOrNull(peer);
        return link != null && link.child;
    }

    boolean hasLinks() {
        return !links.isEmpty();
    }

    void forget(Address peer) {
        links.remove(linkOrNull(peer));
    }

    /** Frees the memory of the tree; the next message builds it again. */
    void forgetTree() {
        links.clear();
        links.trimToSize();
        parent = null;
    }

    /** The first message of {@code first..last} that the peer is not known to have; {@code last + 1} if there is none. */
    long firstUnknown(Address peer, long first, long last) {
        Link link = linkOrNull(peer);
        if (link != null) first = link.firstUnknown(first);
        for (Kept one; first <= last && (one = kept.get(first)) != null && one.isKnownBy(peer); ) first++;
        return first;
    }

    /** That peer has everything up to {@code sequence}. */
    void confirmedBy(Address peer, long sequence) {
        confirmed = Math.max(confirmed, sequence);
        Link link = linkOrNull(peer);
        if (link != null) link.low = Math.max(link.low, sequence);
    }

    /** That peer has announced messages that are all here. */
    void heldBy(Address peer, Held run) {
        Link link = linkOrNull(peer);
        if (link != null) link.announced = run;
    }
}
