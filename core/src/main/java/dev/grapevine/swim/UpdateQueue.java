package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The gossip queue: pending updates, at most one per member. The least-sent go first, oldest first among equals, and
 * each is dropped at the retransmit limit.
 *
 * <p>A feedback counter (Demers et al. 1987, §1.4) was tried and removed: in a mass join of a thousand nodes, updates
 * died out before reaching all members, and the repair cost twice the bytes and three times the time.
 */
public final class UpdateQueue {
    private static final int MAX_MISSES = 8; // smaller updates behind a large one get this many tries to fit

    private final Map<String, Integer> sendCounts = new HashMap<>(); // by member name; never iterated
    private final List<LinkedHashMap<String, Update>> levels =
            new ArrayList<>(); // indexed by send count; oldest first within a level

    /** Queues an update and drops any older one about the same member. */
    void add(Update update) {
        remove(update.name());
        put(update, 0);
    }

    private void put(Update update, int sent) {
        if (levels.size() <= sent) levels.add(new LinkedHashMap<>());
        levels.get(sent).put(update.name(), update);
        sendCounts.put(update.name(), sent);
    }

    void remove(String name) {
        Integer sent = sendCounts.remove(name);
        if (sent != null) levels.get(sent).remove(name);
    }

    /** Drops the queued update for exactly this member record, because it is being disseminated another way. */
    void discard(Member member) {
        Integer sent = sendCounts.get(member.name());
        if (sent != null
                && levels.get(sent).get(member.name()) instanceof Update.Alive alive
                && alive.member().equals(member)) remove(member.name());
    }

    /** Returns the number of queued updates. */
    public int size() {
        return sendCounts.size();
    }

    boolean isEmpty() {
        return sendCounts.isEmpty();
    }

    /**
     * Passes updates to {@code packer} until nothing fits. Counts each transmission and drops updates that were sent
     * often enough.
     *
     * @param packer writes an update and returns true, or returns false and writes nothing if there is no room
     */
    public int drain(Predicate<Update> packer, int retransmitLimit) {
        if (sendCounts.isEmpty()) return 0;
        List<Update> packed = new ArrayList<>();
        int misses = 0;
        for (int i = 0; i < levels.size() && misses < MAX_MISSES; i++) {
            Iterator<Update> level = levels.get(i).values().iterator();
            while (level.hasNext() && misses < MAX_MISSES) {
                Update update = level.next();
                if (packer.test(update)) {
                    level.remove();
                    packed.add(update);
                } else misses++;
            }
        }
        // Counted after the packet is done, so that no update is packed twice.
        for (Update update : packed) {
            int sent = sendCounts.getOrDefault(update.name(), 0) + 1;
            if (sent < retransmitLimit) put(update, sent);
            else sendCounts.remove(update.name());
        }
        return packed.size();
    }
}
