package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The peers that pull this node's own writes, and how far behind they are. New writes wait while one of them is a whole
 * window behind. Nothing is lost if they stop waiting for a peer, since it reads from the store and not from a buffer.
 */
final class Followers {
    private static final int MAX_FOLLOWERS = 64;
    private static final int SILENT_INTERVALS = 5;
    static final long MAX_SLOW_NANOS = 10_000_000_000L;

    private record Key(Address peer, long origin) {}

    private static final class Follower {
        long version;
        long heardNanos;
        long keptUpNanos; // when it was last within half a window
        boolean hasOpenOffer;

        Follower(long version, long nowNanos) {
            this.version = version;
            heardNanos = nowNanos;
            keptUpNanos = nowNanos;
        }
    }

    private final StateReplica replica;
    private final Map<Key, Follower> followers = new LinkedHashMap<>();
    private double meanWriteBytes = 64; // a moving average, which converts versions to bytes

    Followers(StateReplica replica) {
        this.replica = replica;
    }

    /** Records a write; {@code bytes} is about its size in a delta. */
    void onWrite(int bytes) {
        meanWriteBytes += (bytes - meanWriteBytes) / 64;
    }

    private long windowVersions() {
        return (long) (replica.settings.writeWindowBytes() / meanWriteBytes);
    }

    private long lag(long origin, long version) {
        OriginLog log = replica.store.logs.get(origin);
        return log == null ? 0 : log.maxVersion - version;
    }

    long silentNanos() {
        return SILENT_INTERVALS * replica.settings.intervalNanos();
    }

    /** Returns the peers to offer a new stream to: the followers of the last one if it has just ended, or else new ones. */
    List<Address> onStreamStart(OriginLog log, Supplier<List<Address>> newPeers) {
        long origin = log.origin.hash();
        followers.values().removeIf(follower -> replica.nowNanos - follower.heardNanos > 2 * silentNanos());
        List<Address> peers = new ArrayList<>();
        for (Key key : followers.keySet()) if (key.origin() == origin) peers.add(key.peer());
        if (peers.isEmpty()) peers.addAll(newPeers.get());
        for (Address peer : peers) {
            Key key = new Key(peer, origin);
            Follower follower = followers.computeIfAbsent(
                    key, absent -> new Follower(replica.spreader.spreadVersion(log), replica.nowNanos));
            // It had no reason to pull between streams. But one that has ignored the last offer is still silent.
            if (!follower.hasOpenOffer) follower.heardNanos = replica.nowNanos;
            follower.hasOpenOffer = true;
        }
        return peers;
    }

    void onPull(Address peer, Pull pull) {
        for (OriginVersion version : pull.versions())
            if (replica.isLocalOrigin(version.origin())) onPull(new Key(peer, version.origin()), version.version());
    }

    // A peer that is catching up does not count until it is near: slower writes would not make its backlog any smaller.
    private void onPull(Key key, long version) {
        Follower follower = followers.get(key);
        long halfWindow = windowVersions() / 2;
        if (lag(key.origin(), version) <= halfWindow) {
            if (follower != null || followers.size() < MAX_FOLLOWERS)
                followers.put(key, new Follower(version, replica.nowNanos));
        } else if (follower != null && version >= follower.version - halfWindow) {
            follower.version = version;
            follower.hasOpenOffer = false;
            follower.heardNanos = replica.nowNanos;
        } else {
            followers.remove(key);
        }
    }

    /** Returns how many more writes fit the window. Stops waiting for followers that are silent or stay slow. */
    long allowedWrites() {
        long window = windowVersions();
        while (!followers.isEmpty()) {
            Map.Entry<Key, Follower> slowest = followers.entrySet().stream()
                    .max(Comparator.comparingLong(item -> lag(item.getKey().origin(), item.getValue().version)))
                    .orElseThrow();
            long origin = slowest.getKey().origin();
            Follower follower = slowest.getValue();
            long allowed = window - lag(origin, follower.version);
            if (allowed > 0) return allowed;
            boolean isSilent = replica.nowNanos - follower.heardNanos >= silentNanos();
            // If all are slow, then so is this node's link, and the last one sets the pace.
            boolean staysSlow = replica.nowNanos - follower.keptUpNanos >= MAX_SLOW_NANOS
                    && followers.keySet().stream()
                                    .filter(key -> key.origin() == origin)
                                    .count()
                            > 1;
            if (!isSilent && !staysSlow) return 0;
            followers.remove(slowest.getKey());
        }
        return Long.MAX_VALUE;
    }
}
