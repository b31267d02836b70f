package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;

/** Decides which of two records of a member is the newer one. */
final class MemberOrder {
    static final long MAX_PLAUSIBLE_GENERATION = 1L << 43; // milliseconds until the year 2248
    private static final long MAX_PLAUSIBLE_STEP = 1L << 20;

    private MemberOrder() {}

    /**
     * Returns the member as alive, superseding every update up to {@code incarnation}: with the next incarnation or,
     * if those are exhausted, the next generation. Returns the member unchanged if both are exhausted.
     *
     * @param incarnation the incarnation to supersede, {@code 0..MAX_INCARNATION}
     */
    static Member supersede(Member member, long incarnation) {
        if (incarnation < Member.MAX_INCARNATION) return member.withStatus(Status.ALIVE, incarnation + 1);
        return member.generation() < Member.MAX_GENERATION ? member.withGeneration(member.generation() + 1) : member;
    }

    /**
     * Returns whether an update supersedes the record. The higher generation wins, then the higher incarnation, then
     * the later {@link Status}. This is a total order, so merging is commutative, associative and idempotent. An
     * implausible update never wins.
     */
    static boolean isOlderThan(Member member, long generation, long incarnation, Status status) {
        if (!isPlausibleSuccessor(member, generation, incarnation)) return false;
        if (member.generation() != generation) return member.generation() < generation;
        if (member.incarnation() != incarnation) return member.incarnation() < incarnation;
        return member.status().compareTo(status) < 0;
    }

    /**
     * Returns whether these numbers could follow the member's. Real numbers grow in small steps or follow a clock, so
     * this check keeps a forged update from exhausting the range.
     */
    static boolean isPlausibleSuccessor(Member member, long generation, long incarnation) {
        return generation <= Math.max(MAX_PLAUSIBLE_GENERATION, member.generation() + MAX_PLAUSIBLE_STEP)
                && (generation != member.generation() || incarnation <= member.incarnation() + MAX_PLAUSIBLE_STEP);
    }
}
