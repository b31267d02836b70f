package dev.grapevine.serf;

import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A transmit-limited queue of messages to gossip. Messages with the fewest transmissions go first, and among those the
 * largest. Source: hashicorp/memberlist, queue.go.
 */
final class BroadcastQueue {
    private static final class Broadcast {
        final long id;
        final Bytes message;
        final int size;
        final @Nullable String name;

        @Nullable
        Runnable onFinished; // null once it has run

        int transmits;

        Broadcast(long id, Bytes message, @Nullable String name, @Nullable Runnable onFinished) {
            this.id = id;
            this.message = message;
            this.size = message.size();
            this.name = name;
            this.onFinished = onFinished;
        }

        /** Creates a search key that sorts before all messages with the same transmit count and size. */
        Broadcast(int transmits, int size) {
            this.id = Long.MAX_VALUE;
            this.message = Bytes.EMPTY;
            this.size = size;
            this.name = null;
            this.transmits = transmits;
        }

        void finish() {
            Runnable callback = onFinished;
            onFinished = null;
            if (callback != null) callback.run();
        }
    }

    private final TreeSet<Broadcast> broadcasts = new TreeSet<>(BroadcastQueue::compare);
    private final Map<String, Broadcast> byName = new LinkedHashMap<>();
    private final int retransmitMult;
    private long nextId;

    /** Creates an empty queue with a retransmit limit of {@code retransmitMult * ceil(log10(n + 1))}. */
    BroadcastQueue(int retransmitMult) {
        this.retransmitMult = retransmitMult;
    }

    private static int compare(Broadcast a, Broadcast b) {
        if (a.transmits != b.transmits) return Integer.compare(a.transmits, b.transmits);
        if (a.size != b.size) return Integer.compare(b.size, a.size);
        return Long.compare(b.id, a.id);
    }

    /** Returns the total number of messages ever queued. */
    long totalQueued() {
        return nextId;
    }

    /**
     * Returns memberlist's retransmit limit for {@code n} nodes: the transmissions after which a message counts as
     * sent.
     */
    int limit(int n) {
        return retransmitMult * (int) Math.ceil(Math.log10(n + 1.0));
    }

    /**
     * Returns the maximum number of transmissions. With eight copies from each of twenty nodes, one message in a
     * thousand misses a node and is only repaired by a push/pull half a minute later. Clusters below a hundred nodes
     * therefore send extra copies: up to one per peer, capped at three times the multiplier.
     */
    private int maxTransmits(int n) {
        return Math.max(limit(n), Math.min(n - 1, 3 * retransmitMult));
    }

    /**
     * Returns whether some node may well lack a message. When every node has sent ln(n) + c copies, one is still missed
     * with a probability of about e^-c, here 2 %.
     */
    boolean hasUrgent(int n) {
        return !broadcasts.isEmpty() && broadcasts.first().transmits < Math.min(limit(n), Math.log(n) + 4);
    }

    int size() {
        return broadcasts.size();
    }

    /**
     * Queues a message.
     *
     * @param name the node the message is about; it invalidates a queued message with the same name. May be null
     * @param onFinished called once the message has been sent {@link #limit} times, invalidated or pruned
     */
    void add(Bytes message, @Nullable String name, @Nullable Runnable onFinished) {
        Broadcast broadcast = new Broadcast(nextId++, message, name, onFinished);
        if (name != null) {
            Broadcast replaced = byName.put(name, broadcast);
            if (replaced != null) {
                broadcasts.remove(replaced);
                replaced.finish();
            }
        }
        broadcasts.add(broadcast);
    }

    /**
     * Takes the messages for one packet.
     *
     * @param n the cluster size, for the retransmit limit
     * @param skipped excludes the first {@code skipped} messages ever {@linkplain #totalQueued queued}
     * @param overheadBytes framing overhead per message
     * @param budgetBytes space available in the packet
     * @param into receives the messages
     * @return the bytes used
     */
    int take(int n, long skipped, int overheadBytes, int budgetBytes, List<Bytes> into) {
        return take(n, broadcast -> broadcast.id >= skipped, overheadBytes, budgetBytes, into);
    }

    /** Takes the messages for one packet to {@code recipient} (null if unknown), leaving out its own alive message. */
    int take(int n, @Nullable String recipient, int overheadBytes, int budgetBytes, List<Bytes> into) {
        return take(
                n,
                broadcast -> recipient == null
                        || !recipient.equals(broadcast.name)
                        || broadcast.message.at(0) != Message.ALIVE,
                overheadBytes,
                budgetBytes,
                into);
    }

    private int take(int n, Predicate<Broadcast> filter, int overheadBytes, int budgetBytes, List<Bytes> into) {
        List<Broadcast> taken = new ArrayList<>();
        int used = select(filter, overheadBytes, budgetBytes, taken);
        if (taken.isEmpty()) return 0;
        int limit = limit(n);
        int maxTransmits = maxTransmits(n);
        broadcasts.removeAll(taken);
        for (Broadcast broadcast : taken) {
            into.add(broadcast.message);
            broadcast.transmits++;
            if (broadcast.transmits >= limit) broadcast.finish();
            if (broadcast.name != null && byName.get(broadcast.name) != broadcast)
                continue; // a newer message replaced it
            if (broadcast.transmits < maxTransmits) broadcasts.add(broadcast);
            else drop(broadcast);
        }
        return used;
    }

    /** Like {@link #take}, but does not count the transmissions. */
    int peek(long skipped, int overheadBytes, int budgetBytes, List<Bytes> into) {
        List<Broadcast> selected = new ArrayList<>();
        int used = select(broadcast -> broadcast.id >= skipped, overheadBytes, budgetBytes, selected);
        for (Broadcast broadcast : selected) into.add(broadcast.message);
        return used;
    }

    private int select(Predicate<Broadcast> filter, int overheadBytes, int budgetBytes, List<Broadcast> selected) {
        int used = 0;
        Broadcast broadcast = broadcasts.isEmpty() ? null : broadcasts.first();
        while (broadcast != null) {
            int remaining = budgetBytes - used - overheadBytes;
            if (remaining <= 0) break;
            if (broadcast.size > remaining) {
                // A smaller message may still fit: seek to the largest one that does instead of scanning thousands.
                broadcast = broadcasts.ceiling(new Broadcast(broadcast.transmits, remaining));
                continue;
            }
            if (filter.test(broadcast)) {
                used += overheadBytes + broadcast.size;
                selected.add(broadcast);
            }
            broadcast = broadcasts.higher(broadcast);
        }
        return used;
    }

    /**
     * Shrinks the queue to {@code max}, dropping the most transmitted and smallest messages; returns the number
     * dropped.
     */
    int prune(int max) {
        int dropped = 0;
        while (broadcasts.size() > max) {
            drop(broadcasts.removeLast());
            dropped++;
        }
        return dropped;
    }

    private void drop(Broadcast broadcast) {
        if (broadcast.name != null) byName.remove(broadcast.name, broadcast);
        broadcast.finish();
    }
}
