package dev.grapevine.state;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells whether a series of updates would pass the {@link Quotas}, without applying them. Other writes may still take the room
 * meanwhile. Any one thread may use it.
 */
public final class QuotaForecast {
    private static final int COUNTER_RUN_BYTES = 64; // more than the key and the totals of a run

    private final StateStore store;
    private final Quotas quotas;
    private final Map<String, Long> growthByNamespace = new LinkedHashMap<>();
    private final int[] createdByType = new int[Namespaces.TYPES.length()];
    private long dataGrowth;
    private long controlGrowth;

    public QuotaForecast(StateStore store, Quotas quotas) {
        this.store = store;
        this.quotas = quotas;
    }

    /** Adds the updates of one shared key, which replace all its values, or those of one counter. */
    public void add(List<StateCommand.Update> updates) {
        StateKey key = updates.getFirst().key();
        long bytes = 0;
        long siblingBytes = 0;
        for (StateCommand.Update update : updates) {
            if (update instanceof StateCommand.Write write && write.value() != null) {
                bytes += StateUsage.bytes(key, write.value().length, write.timeToLiveMillis() != 0);
                siblingBytes += SiblingLimit.bytes(Value.of(write.value()));
            } else if (update instanceof StateCommand.Increment increment)
                bytes += StateUsage.bytes(key, COUNTER_RUN_BYTES, increment.timeToLiveMillis() != 0);
        }
        if (siblingBytes > SiblingLimit.MAX_BYTES)
            throw new CommandRejectedException(
                    RejectionReason.TOO_LARGE,
                    "the values of the key take " + siblingBytes + " bytes, the limit is " + SiblingLimit.MAX_BYTES);
        Entry replaced = store.get(key);
        long growth = bytes;
        if (replaced != null) for (Sibling sibling : replaced.liveSiblings()) growth -= StateUsage.bytes(key, sibling);
        // Beyond the quota of a multi-value map, the values of other writers make no room.
        grow(key, growth, growth <= 0 && (Namespaces.isLww(key) || Namespaces.isSet(key)));
    }

    private void grow(StateKey key, long growth, boolean alwaysFits) {
        boolean isControl = Namespaces.isControl(key);
        int type = Namespaces.TYPES.indexOf(key.namespace().charAt(0));
        long earlier = growthByNamespace.getOrDefault(key.namespace(), 0L);
        long room = quotas.roomAfter(
                key, earlier, isControl ? controlGrowth : dataGrowth, isControl ? 0 : createdByType[type]);
        long used = quotas.collectionBytes(key) + earlier;
        if (growth > room && !alwaysFits)
            throw new CommandRejectedException(
                    RejectionReason.LIMIT_EXCEEDED,
                    Namespaces.describeCollection(key) + " would take " + (used + growth) + " bytes, and may take "
                            + Math.max(0, used + room));
        growthByNamespace.put(key.namespace(), earlier + growth);
        long total = growth + (used == 0 ? StateUsage.COLLECTION_BYTES : 0);
        if (isControl) controlGrowth += total;
        else dataGrowth += total;
        if (used == 0 && !isControl) createdByType[type]++;
    }
}
