package dev.grapevine.coordination.engine;

import dev.grapevine.wire.Fields;

/**
 * The response to a {@link Charge}.
 *
 * @param remaining the whole tokens left in the bucket; negative if there is no decision
 * @param waitNanos until the bucket has enough; 0 if the tokens were taken
 */
public record ChargeResult(long remaining, long waitNanos) {
    /** The bucket's owner was not reached in time, does not know the bucket yet, or has handed it over. */
    public static final ChargeResult UNDECIDED = new ChargeResult(-1, 0);

    /** The owner has no memory for another bucket. */
    public static final ChargeResult NO_ROOM = new ChargeResult(-2, 0);

    ChargeResult visitFields(Fields f) {
        return new ChargeResult(f.varint(remaining + 2) - 2, f.varint(waitNanos));
    }
}
