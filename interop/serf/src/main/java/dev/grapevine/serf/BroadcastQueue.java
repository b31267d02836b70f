package dev.grapevine.serf;

import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Messages to gossip, each a limited number of times. The least sent go first, and of those the longest. Source:
 * hashicorp/memberlist, queue.go.
 */
final class BroadcastQueue {
    private static final class Item {
        final long id;
        final Bytes message;
        final int size;
        final @Nullable String name;

        @Nullable
        Runnable finished; // null once it has run

        int transmits;

        Item(long id, Bytes message, @Nullable String name, @Nullable Runnable finished) {
            this.id = id;
            this.message = message;
            this.size = message.size();
            this.name = name;
            this.finished = finished;
        }

        /** A search key. It sorts before all messages that were sent as often and are {@code size} long. */
        Item(int transmits, int size) {
            this.id = Long.MAX_VALUE;
            this.message = Bytes.EMPTY;
            this.size = size;
            this.name = null;
            this.transmits = transmits;
        }

        void finish() {
            Runnable run = finished;
            finished = null;
            if (run != null) run.run();
        }
    }

    private final TreeSet<Item> items = new TreeSet<>(BroadcastQueue::compare);
    private final Map<String, Item> named = new LinkedHashMap<>();
    private final int retransmitMult;
    private long nextId;

    /** An empty queue; each message is sent {@code retransmitMult} times ceil(log10(n + 1)). */
    BroadcastQueue(int retransmitMult) {
        this.retransmitMult = retransmitMult;
    }

    private static int compare(Item a, Item b) {
        if (a.transmits != b.transmits) return Integer.compare(a.transmits, b.transmits);
        if (a.size != b.size) return Integer.compare(b.size, a.size);
        return Long.compare(b.id, a.id);
    }

    /** How many messages have ever been queued. */
    long added() {
        return nextId;
    }

    /** How often each message is sent in a cluster of {@code n} nodes before it counts as sent, as in the reference. */
    int limit(int n) {
        return retransmitMult * (int) Math.ceil(Math.log10(n + 1.0));
    }

    /**
     * How often a message is sent at most. With eight copies from each of twenty nodes, one message in a thousand
     * misses a node, which then gets it with a full exchange half a minute later. So below a hundred nodes more copies
     * follow: up to one for each other node, or three times the multiplier.
     */
    private int most(int n) {
        return Math.max(limit(n), Math.min(n - 1, 3 * retransmitMult));
    }

    /**
     * Whether a message waits that was sent less than half as often as its limit, so that most nodes do not have it
     * yet.
     */
    boolean isPressing(int n) {
        return !items.isEmpty() && items.first().transmits < limit(n) / 2;
    }

    /** How many messages wait. */
    int size() {
        return items.size();
    }

    /**
     * Queues a message.
     *
     * @param name the subject; the message replaces a queued one of the same name. Null replaces none
     * @param finished called when the message has been sent {@link #limit} times, or was replaced or pruned
     */
    void add(Bytes message, @Nullable String name, @Nullable Runnable finished) {
        Item item = new Item(nextId++, message, name, finished);
        if (name != null) {
            Item replaced = named.put(name, item);
            if (replaced != null) {
                items.remove(replaced);
                replaced.finish();
            }
        }
        items.add(item);
    }

    /**
     * Takes messages for one packet.
     *
     * @param n nodes in the cluster, for the limit
     * @param skipped leaves out so many of the first messages that were ever {@linkplain #added queued}
     * @param overheadBytes what each message costs in addition to its length
     * @param budgetBytes what may be used
     * @param into receives the messages
     * @return what has been used, bytes
     */
    int take(int n, long skipped, int overheadBytes, int budgetBytes, List<Bytes> into) {
        return take(n, item -> item.id >= skipped, overheadBytes, budgetBytes, into);
    }

    /** As above, for {@code reader}, which needs no message that it is alive itself; null for any reader. */
    int take(int n, @Nullable String reader, int overheadBytes, int budgetBytes, List<Bytes> into) {
        return take(
                n,
                item -> reader == null || !reader.equals(item.name) || item.message.at(0) != Message.ALIVE,
                overheadBytes,
                budgetBytes,
                into);
    }

    private int take(int n, Predicate<Item> wanted, int overheadBytes, int budgetBytes, List<Bytes> into) {
        List<Item> taken = new ArrayList<>();
        int used = choose(wanted, overheadBytes, budgetBytes, taken);
        if (taken.isEmpty()) return 0;
        int limit = limit(n);
        int most = most(n);
        items.removeAll(taken);
        for (Item item : taken) {
            into.add(item.message);
            item.transmits++;
            if (item.transmits >= limit) item.finish();
            if (item.name != null && named.get(item.name) != item) continue; // a newer message replaced it
            if (item.transmits < most) items.add(item);
            else drop(item);
        }
        return used;
    }

    /** As {@link #take}, for a receiver that may be dead: the copies do not count as sent. */
    int repeat(int overheadBytes, int budgetBytes, List<Bytes> into) {
        List<Item> chosen = new ArrayList<>();
        int used = choose(item -> true, overheadBytes, budgetBytes, chosen);
        for (Item item : chosen) into.add(item.message);
        return used;
    }

    private int choose(Predicate<Item> wanted, int overheadBytes, int budgetBytes, List<Item> chosen) {
        int used = 0;
        Item item = items.isEmpty() ? null : items.first();
        while (item != null) {
            int room = budgetBytes - used - overheadBytes;
            if (room <= 0) break;
            if (item.size > room) {
                // A shorter one may still fit: jumps to the longest that does, past perhaps thousands.
                item = items.ceiling(new Item(item.transmits, room));
                continue;
            }
            if (wanted.test(item)) {
                used += overheadBytes + item.size;
                chosen.add(item);
            }
            item = items.higher(item);
        }
        return used;
    }

    /** Drops the most sent and shortest messages down to {@code max}; returns how many. */
    int prune(int max) {
        int dropped = 0;
        while (items.size() > max) {
            Item last = items.pollLast();
            if (last == null) break;
            drop(last);
            dropped++;
        }
        return dropped;
    }

    private void drop(Item item) {
        if (item.name != null) named.remove(item.name, item);
        item.finish();
    }
}
