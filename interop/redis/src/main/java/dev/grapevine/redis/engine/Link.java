package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Framer;
import org.jspecify.annotations.Nullable;

/** A bus connection. Each pair of nodes has two; a node sends its requests on the one it opened. */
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

    boolean isOutbound() {
        return stream > 0;
    }
}
