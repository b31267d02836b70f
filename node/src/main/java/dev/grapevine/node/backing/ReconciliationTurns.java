package dev.grapevine.node.backing;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.node.state.Replica;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.wire.Hash;

/**
 * Decides who compares the maps with the store, so that its load does not grow with the cluster. The member that has done so
 * writes a key, which makes the others wait, as in Trickle (RFC 6206). They wait longer than it does, and each for a different
 * time. So one takes over if it fails or is cut off, and members without the store take no part. Thread-safe.
 */
final class ReconciliationTurns {
    static final String NAMESPACE = Namespaces.lwwMap("grapevine/backing-store");
    static final int INTERVAL_SECONDS = 30;
    private static final int MARGIN_SECONDS = 5;

    private final Replica replica;
    private final StateKey key;
    private final int waitSeconds;
    private long seenTimestamp;
    private int seconds;

    /** @param maps names the set of maps */
    ReconciliationTurns(Replica replica, String maps) {
        this.replica = replica;
        key = StateKey.shared(NAMESPACE, maps);
        waitSeconds = INTERVAL_SECONDS
                + MARGIN_SECONDS
                + Math.floorMod(Hash.of(replica.owner()), INTERVAL_SECONDS - MARGIN_SECONDS);
    }

    /** Counts a second, and returns whether it is this node's turn. */
    synchronized boolean onSecond() {
        long timestamp = lastTimestamp();
        seconds = timestamp == seenTimestamp ? seconds + 1 : 0;
        seenTimestamp = timestamp;
        if (seconds < (lastMember().equals(replica.owner()) ? INTERVAL_SECONDS : waitSeconds)) return false;
        seconds = 0;
        return true;
    }

    /** Returns when the cluster last had all that the store had, as an LWW timestamp; 0 for never. */
    long lastTimestamp() {
        Entry entry = replica.machine().store().get(key);
        return entry == null || !entry.hasValue() ? 0 : entry.latest().timestamp();
    }

    /** Returns who has had the last turn; empty if nobody is known to. */
    String lastMember() {
        Entry entry = replica.machine().store().get(key);
        byte[] name = entry == null ? null : entry.latestValue();
        return name == null ? "" : new String(name, UTF_8);
    }

    void onReconciled() {
        replica.driver().post(new StateCommand.Write(key, replica.owner().getBytes(UTF_8), null, true));
    }
}
