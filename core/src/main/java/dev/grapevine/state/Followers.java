package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The peers that pull this node's own writes, each in a named state, as in etcd's {@code tracker}. New writes wait while one
 * of them is a whole {@link WriteWindow} behind. Nothing is lost if they stop waiting for a peer, since it reads from the store and not
 * from a buffer.
 *
 * <p>The window counts from a follower's cumulative ack. So a writer that keeps overwriting what it has not sent yet stops
 * once a window, and lets the follower close its gaps.
 */
final class Followers {
    // More than two held pulls. Then either end of a stream gives up on the other.
    static final int SILENT_INTERVALS = 2 * PullResponder.HOLD_INTERVALS + 1;
    // A choice, the same as for topics: it outlasts a long GC pause, and bounds a writer's stall.
    static final long MAX_SLOW_NANOS = 10_000_000_000L;
    // A choice: leaving a follower behind gains the writer little unless another is so many times as fast.
    static final int SLOW_FACTOR = 4;

    private enum State {
        /** It was offered a stream and has not pulled yet. Writes wait for it. */
        PROBE,
        /** It pulls. Writes wait for it. */
        REPLICATE,
        /** It has stopped pulling. Writes wait for it again if it returns while they wait for nobody else. */
        SILENT,
        /** It is new or has fallen behind. Writes do not wait for it until it is within half of the largest window. */
        CATCH_UP
    }

    private record Key(Address peer, long origin) {
        // Hot path: the generated methods are slow until their callers are fully JIT-compiled.
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && origin == key.origin && peer.equals(key.peer);
        }

        @Override
        public int hashCode() {
            return 31 * peer.hashCode() + Long.hashCode(origin);
        }
    }

    private final class Follower {
        final long origin;
        final WriteWindow window = new WriteWindow(context.settings);
        State state = State.CATCH_UP;
        long version; // where its window starts
        long heardNanos;
        long keptUpNanos; // when it last held up no write, or was about as fast as the others

        Follower(long origin) {
            this.origin = origin;
        }

        boolean paces(long written) {
            return origin == written && (state == State.PROBE || state == State.REPLICATE);
        }
    }

    private final ReplicaContext context;
    private final Outbox outbox;
    private final long windowBytes;
    private final long silentNanos;
    private final Map<Key, Follower> followers = new LinkedHashMap<>();
    private final Map<Long, WrittenBytes> written = new HashMap<>(); // by origin hash; never iterated

    Followers(ReplicaContext context, Outbox outbox) {
        this.context = context;
        this.outbox = outbox;
        windowBytes = context.settings.writeWindowBytes();
        silentNanos = SILENT_INTERVALS * context.settings.intervalNanos();
    }

    /** Records a write; {@code bytes} is about its size in a delta. */
    void onWrite(Origin origin, long version, int bytes) {
        written(origin.hash()).add(version, bytes, context.nowNanos);
    }

    private WrittenBytes written(long origin) {
        return written.computeIfAbsent(origin, absent -> new WrittenBytes(windowBytes));
    }

    /**
     * Returns the peers to offer a new stream to: the gateways of other zones, and in this zone the followers of the last one if it
     * has just ended, or else new ones.
     *
     * @param version the last one before the stream
     */
    List<Address> onStreamStart(long origin, long version, List<Address> gateways, Supplier<List<Address>> newPeers) {
        // One that has everything stops pulling while the writer waits for another.
        boolean hasJustEnded =
                followers.values().stream().anyMatch(follower -> follower.paces(origin) && isRecent(follower));
        followers
                .values()
                .removeIf(follower -> !isRecent(follower)
                        && !(hasJustEnded && follower.origin == origin && follower.state == State.REPLICATE));
        followers
                .keySet()
                .removeIf(key ->
                        key.origin == origin && context.node().isInOtherZone(key.peer) && !gateways.contains(key.peer));
        List<Address> peers = new ArrayList<>();
        followers.forEach((key, follower) -> {
            if (follower.paces(origin) && !gateways.contains(key.peer)) peers.add(key.peer);
        });
        if (peers.isEmpty()) peers.addAll(newPeers.get());
        peers.addAll(gateways);
        for (Address peer : peers) {
            Follower follower = followers.computeIfAbsent(new Key(peer, origin), absent -> new Follower(origin));
            if (!follower.paces(origin)) {
                follower.version = version;
                follower.keptUpNanos = context.nowNanos;
            }
            // It had no reason to pull between streams. But one that has ignored the last offer is still silent.
            if (follower.state != State.PROBE && follower.state != State.SILENT) follower.heardNanos = context.nowNanos;
            follower.state = State.PROBE;
            follower.window.onStreamStart();
        }
        return peers;
    }

    private boolean isRecent(Follower follower) {
        return context.nowNanos - follower.heardNanos <= 2 * silentNanos;
    }

    void onPull(Address peer, Pull pull) {
        for (OriginVersion version : pull.versions()) {
            Key key = new Key(peer, version.origin());
            if (context.isLocalOrigin(key.origin)
                    && (followers.containsKey(key) || !context.limits.isReached(Limit.FOLLOWERS, followers.size())))
                onPull(
                        followers.computeIfAbsent(key, absent -> new Follower(key.origin)),
                        version,
                        pull.maxBytes() > 0);
        }
    }

    private void onPull(Follower follower, OriginVersion read, boolean asksForMore) {
        WrittenBytes bytes = written(follower.origin);
        WriteWindow window = follower.window;
        long lagBefore = bytes.after(follower.version);
        long lag = bytes.after(read.version());
        boolean isNear = lag <= windowBytes / 2;
        // Slower writes would not make the backlog of a peer that is catching up any smaller.
        boolean isCatchingUp = follower.state == State.CATCH_UP
                || follower.state == State.SILENT && pacers(follower.origin) > 0
                || lag >= window.bytes() && read.version() < follower.version;
        boolean isNew = follower.state == State.CATCH_UP && follower.version == 0;
        boolean isAck =
                (isNear || !isCatchingUp) && !isNew && read.outOfOrderHash() == 0 && read.version() > follower.version;
        boolean hasRoom = isCatchingUp ? lag <= WriteWindow.INITIAL_BYTES / 2 : lagBefore <= window.bytes() / 2;
        if (asksForMore) window.onPull(isAck, context.nowNanos);
        if (isAck && lag < lagBefore) window.onAck(lagBefore - lag, context.nowNanos - bytes.nanosOf(read.version()));
        if (isCatchingUp && isNear) window.excuse(lag);
        if (hasRoom || isAck && !hasMuchFasterPeer(follower)) follower.keptUpNanos = context.nowNanos;

        follower.heardNanos = context.nowNanos;
        if (isCatchingUp || read.outOfOrderHash() == 0) follower.version = read.version();
        follower.state = isCatchingUp && !isNear ? State.CATCH_UP : State.REPLICATE;
    }

    private boolean hasMuchFasterPeer(Follower follower) {
        for (Follower other : followers.values())
            if (other.paces(follower.origin) && SLOW_FACTOR * other.window.delayNanos() < follower.window.delayNanos())
                return true;
        return false;
    }

    /** Notes that this node has not been running. Its followers were not silent then. */
    void onResume(long pauseNanos) {
        for (Follower follower : followers.values())
            follower.heardNanos += Math.min(pauseNanos, context.nowNanos - follower.heardNanos);
    }

    /** Returns the followers that are pulling an origin, so that they acknowledge its writes without being asked. */
    List<Address> pulling(Origin origin) {
        List<Address> peers = new ArrayList<>();
        followers.forEach((key, follower) -> {
            if (follower.paces(origin.hash())
                    && context.nowNanos - follower.heardNanos < context.settings.intervalNanos()) peers.add(key.peer);
        });
        return peers;
    }

    /** Returns how many more bytes fit the window. Stops waiting for followers that are silent or stay slow. */
    long allowedBytes() {
        long allowed = Long.MAX_VALUE;
        for (Follower follower : followers.values()) {
            if (!follower.paces(follower.origin)) continue;
            if (outbox.pullsAwaitBudget && follower.state == State.REPLICATE)
                follower.heardNanos = context.nowNanos; // it waits for this node
            long room = Math.max(
                    0, follower.window.bytes() - written(follower.origin).after(follower.version));
            if (room == 0 && context.nowNanos - follower.heardNanos >= silentNanos) follower.state = State.SILENT;
            else if (room == 0 && staysSlow(follower)) follower.state = State.CATCH_UP;
            else allowed = Math.min(allowed, room);
        }
        if (allowed < Long.MAX_VALUE) return allowed;
        return context.members.livePeers().isEmpty()
                ? windowBytes
                : WriteWindow.INITIAL_BYTES; // for the first followers
    }

    /** If all are slow, then so is this node's link, and the last one sets the pace. */
    private boolean staysSlow(Follower follower) {
        return context.nowNanos - follower.keptUpNanos >= MAX_SLOW_NANOS && pacers(follower.origin) > 1;
    }

    private long pacers(long origin) {
        return followers.values().stream()
                .filter(follower -> follower.paces(origin))
                .count();
    }
}
