package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.core.Address;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A node that an observer asks, and what it has answered. */
final class Peer {
    private static final long FIRST_PAUSE_NANOS = 5_000_000_000L;
    private static final long LONGEST_PAUSE_NANOS = 300_000_000_000L;
    private static final int MUST_BE_DEAD_SECONDS = 19; // phi reaches 8 after 18.4 mean intervals of a second

    /** A question without an answer so far. */
    record Question(long id, boolean isKnock, boolean isFull, Map<Address, Digest> digests, long deadlineNanos) {}

    final Address dialed;
    Address identity; // the address that it gives itself

    @Nullable
    Question question;

    @Nullable
    Trouble trouble;

    boolean hasAnsweredKnock;
    boolean hasAnsweredGossip;
    long clockMillis; // how far its clock is ahead of ours
    private long notBeforeNanos;
    private long pauseNanos = FIRST_PAUSE_NANOS;

    final Map<Address, Integer> behind = new LinkedHashMap<>(); // by how many versions, for nodes where it is
    final Set<Address> missing = new LinkedHashSet<>();
    final Map<Address, String> statuses = new LinkedHashMap<>();

    Peer(Address dialed) {
        this.dialed = dialed;
        this.identity = dialed;
    }

    boolean mayBeAsked(long nowNanos) {
        return question == null && nowNanos >= notBeforeNanos;
    }

    /** Whether an observer knows what to expect of this node. */
    boolean isSettled() {
        return hasAnsweredGossip || trouble != null;
    }

    void failed(Trouble why, long nowNanos) {
        question = null;
        trouble = why;
        if (why.isLogged() && !hasAnsweredGossip) pauseNanos = LONGEST_PAUSE_NANOS;
        notBeforeNanos = nowNanos + pauseNanos;
        pauseNanos = Math.min(LONGEST_PAUSE_NANOS, 2 * pauseNanos);
    }

    void answered() {
        question = null;
        trouble = null;
        pauseNanos = FIRST_PAUSE_NANOS;
    }

    /** The cluster says that it is up, so the observer does not wait until its pause is over. */
    void mayAnswerAgain() {
        notBeforeNanos = 0;
        pauseNanos = FIRST_PAUSE_NANOS;
    }

    Picture.View view(EndpointTable table, long nowNanos) {
        Set<Address> down = new LinkedHashSet<>();
        for (Known each : table.all()) {
            long seconds = (nowNanos - each.movedNanos) / 1_000_000_000 + behind.getOrDefault(each.address, 0);
            if (each.mayBeUp() && seconds >= MUST_BE_DEAD_SECONDS && !each.address.equals(identity))
                down.add(each.address);
        }
        Set<Address> unknown = new LinkedHashSet<>(missing);
        unknown.removeIf(each -> table.get(each) == null);
        return new Picture.View(identity, trouble, clockMillis, down, unknown, Map.copyOf(statuses));
    }
}
