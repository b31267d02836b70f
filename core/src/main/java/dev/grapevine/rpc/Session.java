package dev.grapevine.rpc;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Fields;

/**
 * One member's session with another; it scopes frame sequence numbers.
 *
 * @param generation the member's generation
 * @param number from 1 within that generation; 0 matches the member's current or next session
 */
public record Session(long generation, long number) implements Comparable<Session> {
    @Override
    public int compareTo(Session other) {
        return generation != other.generation
                ? Long.compare(generation, other.generation)
                : Long.compare(number, other.number);
    }

    Session visitFields(Fields f) {
        long visitedGeneration = f.varint(generation, 0, Member.MAX_GENERATION);
        long visitedNumber = f.varint(number);
        return f.isReading() ? new Session(visitedGeneration, visitedNumber) : this;
    }

    /** Returns whether a frame addressed to this session belongs to {@code actual}. */
    boolean matches(Session actual) {
        return generation == actual.generation && (number == 0 || number == actual.number);
    }
}
