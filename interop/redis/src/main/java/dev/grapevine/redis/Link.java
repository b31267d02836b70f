package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Framer;
import org.jspecify.annotations.Nullable;

/** One connection. Each pair of nodes has two: a node sends its own messages on the one that it has opened. */
final class Link {
    final long stream;
    final Address peer;
    final long openedAt;
    final Framer framer = new Framer();
    boolean isUp;
    long receivedAt;

    @Nullable
    ClusterNode node;

    Link(long stream, Address peer, long now) {
        this.stream = stream;
        this.peer = peer;
        this.openedAt = now;
        this.receivedAt = now;
    }

    boolean isOurs() {
        return stream > 0;
    }
}
