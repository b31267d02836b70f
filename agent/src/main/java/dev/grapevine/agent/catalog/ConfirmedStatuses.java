package dev.grapevine.agent.catalog;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Implements {@code keep-health-when-isolated}. An agent that is cut off suspects its peers one by one, before it can
 * know that it is isolated. So a suspicion or failure counts only once some peer has responded after it.
 */
final class ConfirmedStatuses {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    private record Unconfirmed(Status status, long sinceNanos) {}

    private final Grapevine node;
    private final Consumer<String> onConfirmed;
    private final Map<String, Status> confirmed = new ConcurrentHashMap<>(); // of members that were seen alive
    private final Map<String, Unconfirmed> unconfirmed = new HashMap<>(); // guarded by this

    /** @param onConfirmed gets the name of a member for which {@link #apply} has changed */
    ConfirmedStatuses(Grapevine node, Consumer<String> onConfirmed) {
        this.node = node;
        this.onConfirmed = onConfirmed;
        node.onMember(change -> observe(change.member()));
        node.members().forEach(this::observe);
        node.every(CHECK_INTERVAL, this::confirm);
    }

    /** Returns the member with its last confirmed status. */
    Member apply(Member member) {
        if (!needsConfirmation(member.status())) return member;
        return member.withStatus(confirmed.getOrDefault(member.name(), member.status()), member.incarnation());
    }

    private static boolean needsConfirmation(Status status) {
        return status == Status.SUSPECT || status == Status.FAILED;
    }

    private synchronized void observe(Member member) {
        String name = member.name();
        Status status = member.status();
        if (needsConfirmation(status)) {
            Unconfirmed earlier = unconfirmed.get(name);
            if (confirmed.containsKey(name) && (earlier == null || earlier.status() != status))
                unconfirmed.put(name, new Unconfirmed(status, System.nanoTime()));
            return;
        }
        unconfirmed.remove(name);
        if (status == Status.ALIVE) confirmed.put(name, status);
        else confirmed.remove(name);
    }

    private synchronized void confirm() {
        if (unconfirmed.isEmpty() || node.liveMembers() == 1) return;
        long contactNanos = System.nanoTime() - node.health().staleness().toNanos();
        unconfirmed.entrySet().removeIf(entry -> {
            if (contactNanos - entry.getValue().sinceNanos() <= 0) return false;
            confirmed.put(entry.getKey(), entry.getValue().status());
            onConfirmed.accept(entry.getKey());
            return true;
        });
    }
}
