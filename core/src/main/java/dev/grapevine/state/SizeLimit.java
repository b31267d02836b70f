package dev.grapevine.state;

import dev.grapevine.membership.Member;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * How large the state may be. Every member holds all of it, so writers keep to the lowest limit of any member. A member
 * announces its limit in its node state, once the state is large enough for that to matter and unless a lower one is known.
 *
 * <p>Writers that do not hear of each other can exceed the limit together, and a small member can join a large state. So a
 * replica <em>overflows</em> at twice its own limit: it takes no update that would make it larger, and says so.
 */
final class SizeLimit {
    private static final int CONTROL_SHARE = 4; // control data may take a quarter on top
    private static final int ANNOUNCED_SHARE = 16;
    private static final int OVERFLOW_FACTOR = 2;

    /** The limit of a member's application data. */
    record Limit(String member, long dataBytes) {
        long bytes(boolean isControl) {
            return isControl ? dataBytes / CONTROL_SHARE : dataBytes;
        }
    }

    private final ReplicaContext context;
    private final StateUsage usage;
    private final Limit own;
    private final Map<String, Long> announced = new TreeMap<>();
    private final Set<Long> refused = new HashSet<>(); // origins, by hash, in this overflow; never iterated
    private VersionVector lastRefused = VersionVector.EMPTY; // the context of that entry
    private volatile Limit lowest;
    private volatile boolean hasOverflowed; // and lacks updates for that reason

    SizeLimit(ReplicaContext context) {
        this.context = context;
        usage = context.store.visible.usage;
        own = new Limit(context.nodeStateOrigin.node(), context.settings.maxBytes());
        lowest = own;
    }

    /** Thread-safe. */
    Limit lowest() {
        return lowest;
    }

    void onReplaced(StateKey key, Entry after) {
        if (key.isShared() || !key.name().equals(Namespaces.SIZE_LIMIT)) return;
        byte[] value = after.latestValue();
        long bytes = value == null || value.length != Long.BYTES
                ? 0
                : ByteBuffer.wrap(value).getLong();
        if (bytes <= 0) announced.remove(key.owner());
        else announced.put(key.owner(), bytes);
        updateLowest();
    }

    /** A failed member holds no writer back. If it returns to more than it can hold, it overflows. */
    void updateLowest() {
        Limit next = own;
        for (Map.Entry<String, Long> other : announced.entrySet())
            if (other.getValue() < next.dataBytes && isLive(other.getKey()))
                next = new Limit(other.getKey(), other.getValue());
        lowest = next;
    }

    /** Announces this node's limit, or withdraws it: one that cannot hold the state anyway must not stop all writers. */
    void announce() {
        if (own.dataBytes >= StateSettings.MAX_BYTES) return;
        boolean isAnnounced = announced.containsKey(own.member);
        boolean isNeeded = !hasOverflowed
                && (isAnnounced
                        || lowest.equals(own)
                                && (matters(false) || matters(true))
                                && announced.entrySet().stream()
                                        .noneMatch(
                                                other -> other.getValue() == own.dataBytes && isLive(other.getKey())));
        if (isNeeded == isAnnounced) return;
        StateKey key = StateKey.nodeState(own.member, Namespaces.SIZE_LIMIT);
        Value value =
                Value.of(ByteBuffer.allocate(Long.BYTES).putLong(own.dataBytes).array());
        if (isNeeded) context.store.put(context.nodeStateOrigin, key, null, value, 0);
        else context.store.remove(context.nodeStateOrigin, key, null);
        context.onLocalWrite(context.nodeStateOrigin);
    }

    private boolean isLive(String name) {
        return context.members.get(name) instanceof Member member && member.isLive();
    }

    private boolean matters(boolean isControl) {
        return heldBytes(isControl) + (isControl ? usage.historyBytes() : 0) >= own.bytes(isControl) / ANNOUNCED_SHARE;
    }

    private boolean isOver(boolean isControl) {
        return heldBytes(isControl) > OVERFLOW_FACTOR * own.bytes(isControl);
    }

    private boolean isFull() {
        return isOver(false) || isOver(true);
    }

    private long heldBytes(boolean isControl) {
        return usage.totalBytes(isControl) + usage.expiredBytes(isControl);
    }

    /**
     * Returns by how much writers may let the state grow; may be negative. Expired values that wait to be purged, as in a
     * minority, take the space between the limit and an overflow first.
     */
    long freeBytes(boolean isControl) {
        long bytes = lowest.bytes(isControl);
        return Math.min(bytes - usage.totalBytes(isControl), OVERFLOW_FACTOR * bytes - heldBytes(isControl));
    }

    /** Returns whether all of a peer's updates may be merged. */
    boolean admits(Segment segment) {
        if (!isFull()) return true;
        boolean isAdmitted = segment.items().stream()
                .allMatch(item -> item.entry() == null || admits(item.key(), item.requireEntry()));
        if (isAdmitted) return true;
        refused.add(segment.origin().hash());
        return false;
    }

    /** Returns whether this replica has refused updates of an origin, and still has no room for them. */
    boolean refuses(long origin) {
        return hasOverflowed && refused.contains(origin) && isFull();
    }

    /** Returns whether a peer's entry may be merged. If not, this replica has overflowed until {@link #onReconciled}. */
    boolean admits(StateKey key, Entry remote) {
        boolean isControl = Namespaces.isControl(key);
        if (!isOver(isControl)) return true;
        Entry local = context.store.entryOf(key);
        if (StateUsage.bytes(key, local.merge(remote, context.store::isCompleted)) <= StateUsage.bytes(key, local))
            return true;
        if (!hasOverflowed)
            context.publish(new StateEvent.CapacityExceeded(heldBytes(isControl), own.bytes(isControl)));
        hasOverflowed = true;
        lastRefused = remote.context();
        return false;
    }

    /** Notes that this replica has taken all that a peer had, and its versions. That peer may lack the same updates. */
    void onReconciled() {
        if (isFull() && !context.store.hasSeen(lastRefused)) return;
        hasOverflowed = false;
        refused.clear();
    }

    /** Thread-safe. */
    boolean hasOverflowed() {
        return hasOverflowed;
    }
}
