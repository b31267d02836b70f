package dev.grapevine.redis.engine;

import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manual failover ({@code CLUSTER FAILOVER}). The master pauses its clients until the replica has caught up and won the
 * election, so that no writes are lost.
 */
final class ManualFailover {
    private static final long TIMEOUT_MILLIS = 5_000;

    private final RedisContext context;
    private long endsAt; // 0 if none is in progress
    private long masterOffset; // the master's offset when it paused; -1 until known
    private @Nullable ClusterNode successor; // the replica taking over from this node

    ManualFailover(RedisContext context) {
        this.context = context;
    }

    /** Starts a failover on a replica by asking the master to pause. An unreachable master is skipped. */
    void begin(ClusterNode master) {
        if (!master.isConnected() || master.is(Flags.PFAIL | Flags.FAIL)) {
            context.election.force();
            return;
        }
        endsAt = context.now() + TIMEOUT_MILLIS;
        masterOffset = -1;
        successor = null;
        context.links.send(master, new Message.StartFailover(), 0);
    }

    /** Handles MFSTART on a master. */
    void onStart(ClusterNode replica) {
        ClusterNode self = context.cluster.self;
        if (replica.master != self || context.settings.isObserver()) return;
        endsAt = context.now() + TIMEOUT_MILLIS;
        successor = replica;
        onHeader(self, context.header(0));
    }

    /** Tracks the PAUSED flag in a header. */
    void onHeader(ClusterNode sender, Header header) {
        boolean wasPaused = sender.isPaused;
        sender.isPaused = header.has(Header.PAUSED);
        if (!sender.isPaused) return;
        if (endsAt != 0 && masterOffset < 0 && sender == context.cluster.self.master) masterOffset = header.offset();
        // After the failover, both nodes may briefly still carry the flag.
        if (!wasPaused && sender.isMaster() && header.master().isEmpty())
            context.events.record(
                    Kind.PAUSED,
                    sender,
                    sender.name() + " has paused writes for a manual failover",
                    List.of("requested by an operator"));
    }

    void tick() {
        ClusterNode self = context.cluster.self;
        if (endsAt == 0) return;
        if (context.now() > endsAt || successor != null && !self.isMaster()) {
            endsAt = 0;
            successor = null;
            self.isPaused = false;
        } else if (successor != null) {
            context.detector.ping(successor); // the sooner it learns the offset, the shorter the pause
        } else if (masterOffset >= 0 && self.offset >= masterOffset) {
            endsAt = 0;
            context.election.force();
        }
    }

    /** Returns the message flags to set in outgoing headers. */
    int messageFlags() {
        return successor == null ? 0 : Header.PAUSED;
    }
}
