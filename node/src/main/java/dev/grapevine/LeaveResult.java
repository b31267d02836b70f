package dev.grapevine;

import dev.grapevine.core.Event;
import java.util.List;

/**
 * What a node could not hand over before it left. Also published to {@link Grapevine#onEvent} unless it {@link
 * #isDrained}.
 *
 * @param unconfirmed descriptions, for people, of the acknowledged writes, topic messages and rumors that no staying
 *     member confirmed, and of the values that are set aside. They may be lost, although replicated state survives in a data directory.
 *     The keys of stored maps are left out if the {@link BackingStore} has confirmed all of them
 * @param missing the names of the members that should have confirmed them, including failed ones, sorted. Empty if
 *     nothing is unconfirmed or no other member stays
 */
public record LeaveResult(List<String> unconfirmed, List<String> missing) implements Event {
    public LeaveResult {
        unconfirmed = List.copyOf(unconfirmed);
        missing = List.copyOf(missing);
    }

    /** Returns whether members that stay in the cluster, or the backing store, hold everything that this node acknowledged. */
    public boolean isDrained() {
        return unconfirmed.isEmpty();
    }
}
