package dev.grapevine.rpc;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Fields;

/**
 * A session of one member with another, in which frames are numbered.
 *
 * @param life the member's generation
 * @param count from 1 within that generation; 0 stands for the member's present or next session
 */
public record Session(long life, long count) implements Comparable<Session> {
    @Override
    public int compareTo(Session other) {
        return life != other.life ? Long.compare(life, other.life) : Long.compare(count, other.count);
    }

    Session pass(Fields f) {
        long passedLife = f.varint(life, 0, Member.MAX_GENERATION);
        long passedCount = f.varint(count);
        return f.reads() ? new Session(passedLife, passedCount) : this;
    }

    /** Whether a frame for {@code this} belongs to the session {@code actual}. */
    boolean means(Session actual) {
        return life == actual.life && (count == 0 || count == actual.count);
    }
}
