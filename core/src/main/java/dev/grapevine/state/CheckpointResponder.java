package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Checkpoint;
import dev.grapevine.state.StateMessage.CheckpointAck;
import dev.grapevine.state.StateMessage.CheckpointAck.Progress;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Tells writers when their large values are here; see {@link LargeValueWindow}. */
final class CheckpointResponder {
    private static final int MAX_WAITING = 256;

    private record Waiting(Checkpoint checkpoint, long untilNanos) {}

    private final StateReplica replica;
    private final Map<Address, Waiting> waiting = new LinkedHashMap<>();

    CheckpointResponder(StateReplica replica) {
        this.replica = replica;
    }

    /** Replies at once, so that the writer can tell a slow peer from a silent one. */
    void onCheckpoint(Address from, Checkpoint checkpoint) {
        waiting.remove(from);
        if (hasAll(checkpoint.versions())) {
            reply(from, checkpoint, Progress.DONE);
            return;
        }
        replica.puller.onOffer(from, new Offer(checkpoint.versions(), false));
        reply(from, checkpoint, hasAll(checkpoint.previous()) ? Progress.FETCHING : Progress.BEHIND);
        if (waiting.size() < MAX_WAITING) // otherwise the writer learns it when it asks again
        waiting.put(from, new Waiting(checkpoint, replica.nowNanos + Followers.MAX_SLOW_NANOS));
    }

    /** Acknowledges the checkpoints whose values have arrived. */
    void serve() {
        if (waiting.isEmpty()) return;
        waiting.entrySet().removeIf(item -> {
            Checkpoint checkpoint = item.getValue().checkpoint();
            if (!hasAll(checkpoint.versions()))
                return replica.nowNanos > item.getValue().untilNanos();
            reply(item.getKey(), checkpoint, Progress.DONE);
            return true;
        });
    }

    private boolean hasAll(List<OriginVersion> versions) {
        for (OriginVersion version : versions) {
            OriginLog log = replica.store.logs.get(version.origin());
            if (log == null || !log.isVisible(version.version(), replica.store.lostValues::hasGivenWay)) return false;
        }
        return true;
    }

    private void reply(Address to, Checkpoint checkpoint, Progress progress) {
        replica.send(to, new CheckpointAck(checkpoint.id(), progress), true);
    }
}
