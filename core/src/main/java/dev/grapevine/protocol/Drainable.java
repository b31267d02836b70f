package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** A protocol that acknowledges writes before other members have them, so a leaving node must hand them over. */
public interface Drainable {
    /** Returns whether this command creates data that would have to be handed over. */
    boolean isWrite(Object command);

    /** Returns whether writes are queued that are not acknowledged yet. */
    default boolean hasQueuedWrites() {
        return false;
    }

    /** Returns what this node still holds of its own writes, and of the sources that {@code adopted} accepts. */
    List<SequenceRange> rangesToDrain(LongPredicate adopted);

    /** Notes that a leaving member hands over this range. A protocol that keeps only part of it must get the rest. */
    default void adopt(SequenceRange range, Address leaver) {}

    /**
     * Returns the end of the longest prefix of another node's range that this node has received, including large
     * payloads; less than {@code range.first()} if there is none.
     */
    long heldUpTo(SequenceRange range);

    /** Describes a part of one of the {@link #rangesToDrain} for people. */
    String describe(SequenceRange range);

    /** Like {@link #describe}, without what belongs in a backing store; null if nothing remains. */
    default @Nullable String describeUnstored(SequenceRange range) {
        return describe(range);
    }
}
