package dev.grapevine.rpc;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Fields;

/**
 * A session of one member with another, in which frames are numbered.
 *
 * @param generation the member's generation
 * @param number from 1 within that generation; 0 stands for the member's present or next session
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

    /** Whether a frame for {@code this} belongs to the session {@code actual}. */
    boolean matches(Session actual) {
        return generation == actual.generation && (number == 0 || number == actual.number);
    }
}
