package dev.grapevine.redis;

import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a replica takes over from a master that works, since an operator wants it to. The master pauses its clients until
 * the replica has all data and the votes, so that nothing is lost.
 */
final class Handover {
    private static final long PATIENCE_MILLIS = 5_000;

    private final Context context;
    private long endsAt; // 0 if there is none
    private long wanted; // the offset at which the master has paused; -1 until it says so
    private @Nullable ClusterNode heir; // of this node

    Handover(Context context) {
        this.context = context;
    }

    /** As a replica: asks the master to pause. A master that cannot be reached is not asked. */
    void begin(ClusterNode master) {
        if (!master.isLinked() || master.is(Flags.PFAIL | Flags.FAIL)) {
            context.elections.force();
            return;
        }
        endsAt = context.now() + PATIENCE_MILLIS;
        wanted = -1;
        heir = null;
        context.links.send(master, new Message.StartFailover(), 0);
    }

    /** As a master: a replica wants to take over. */
    void onStart(ClusterNode replica) {
        ClusterNode self = context.cluster.self;
        if (replica.master != self || context.settings.isObserver()) return;
        endsAt = context.now() + PATIENCE_MILLIS;
        heir = replica;
        onHeader(self, context.header(0));
    }

    /** A node may have paused. */
    void onHeader(ClusterNode sender, Header header) {
        boolean wasPaused = sender.isPaused;
        sender.isPaused = header.has(Header.PAUSED);
        if (!sender.isPaused) return;
        if (endsAt != 0 && wanted < 0 && sender == context.cluster.self.master) wanted = header.offset();
        // When it is done, both may still have the mark for a moment.
        if (!wasPaused && sender.isMaster() && header.master().isEmpty())
            context.journal.note(
                    Kind.PAUSED,
                    sender,
                    sender.name() + " takes no writes for a moment, so that a replica can take over",
                    List.of("an operator has asked for that"));
    }

    void tick() {
        ClusterNode self = context.cluster.self;
        if (endsAt == 0) return;
        if (context.now() > endsAt || heir != null && !self.isMaster()) {
            endsAt = 0;
            heir = null;
            self.isPaused = false;
        } else if (heir != null) {
            context.detector.ping(heir); // the sooner it knows the offset, the shorter the pause
        } else if (wanted >= 0 && self.offset >= wanted) {
            endsAt = 0;
            context.elections.force();
        }
    }

    /** What the headers of this node say of it. */
    int marks() {
        return heir == null ? 0 : Header.PAUSED;
    }
}
