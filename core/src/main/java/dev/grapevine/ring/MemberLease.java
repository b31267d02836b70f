package dev.grapevine.ring;

import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.RingMessage.BatchRenewal;
import dev.grapevine.ring.RingMessage.Renewal;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;

/**
 * The holder's side of a lease (Gray and Cheriton 1989). It runs from the moment at which a renewal was sent that a
 * majority of the voters then granted, so it ends before any of those voters considers it expired.
 */
final class MemberLease {
    // A quarter of the shortest lease, and about a round trip between continents.
    static final long RETRY_NANOS = 250_000_000;

    private static final long NEVER_REFUSED = Long.MAX_VALUE / 2;

    /** A renewal in flight. */
    private record Round(int number, Deadline sent) {}

    /** The last {@link Renewal#maxMillis} of the first voter, from when this node asked. */
    record Authority(long askedNanos, long untilNanos) {
        static final Authority UNKNOWN = new Authority(Long.MIN_VALUE, Long.MAX_VALUE);
    }

    private final ArrayDeque<Round> rounds = new ArrayDeque<>();
    private final LeaseTime time;
    private int nextRound;
    private Configuration configuration = Configuration.NONE;
    private Deadline[] granted = {}; // by voter
    private Deadline[] usable = {}; // by voter: the part of the grant that is within the leader's authority
    private long[] heardNanos = {}; // by voter
    private long[] refusedNanos = {}; // by voter: since when it has refused every renewal in this epoch
    private long[] roundTripNanos = {}; // by voter: the last one measured
    private long votersChangedNanos;
    private Authority leader = Authority.UNKNOWN;
    private Authority lastHeld = Authority.UNKNOWN; // the last in which the leader had any time left
    private Deadline until = Deadline.PAST;

    /** @param firstRound random, so that a response to an earlier process at this address matches no round */
    MemberLease(LeaseTime time, int firstRound) {
        this.time = time;
        nextRound = firstRound;
    }

    /** Grants of different sets of voters do not add up, but a lease that they have made remains valid. */
    void onConfiguration(Configuration next, long nowNanos) {
        Invariant.check(
                next.leaseQuorum() >= next.paxosQuorum(), "the voters of any lease overlap those of any eviction");
        Configuration previous = configuration;
        configuration = next;
        refusedNanos = new long[next.voters().size()];
        Arrays.fill(refusedNanos, NEVER_REFUSED);
        if (next.votersEpoch() == previous.votersEpoch() && next.voters().equals(previous.voters())) return;
        long[] heardBefore = heardNanos;
        long roundTripBefore = roundTripNanos();
        granted = new Deadline[next.voters().size()];
        usable = new Deadline[granted.length];
        votersChangedNanos = nowNanos;
        leader = Authority.UNKNOWN;
        lastHeld = Authority.UNKNOWN;
        heardNanos = new long[granted.length];
        roundTripNanos = new long[granted.length];
        Arrays.fill(roundTripNanos, roundTripBefore);
        for (int index = 0; index < granted.length; index++) {
            int before = previous.voterIndex(next.voters().get(index).id());
            granted[index] = Deadline.PAST;
            usable[index] = Deadline.PAST;
            heardNanos[index] = before < 0 ? -time.contactNanos() : heardBefore[before];
        }
    }

    /** Ends the lease. Grants that are still on their way cannot revive it. */
    void end() {
        until = Deadline.PAST;
        rounds.clear();
        Arrays.fill(granted, Deadline.PAST);
        Arrays.fill(usable, Deadline.PAST);
    }

    /** Starts a renewal and returns its number. */
    int startRound(RingContext context) {
        while (!rounds.isEmpty() && context.hasPassed(rounds.getFirst().sent().plus(time.durationNanos())))
            rounds.removeFirst();
        rounds.add(new Round(nextRound, context.after(0)));
        return nextRound++;
    }

    int lastRound() {
        return nextRound - 1;
    }

    /** Returns when a recent renewal was started; {@link Deadline#PAST} for any other number. */
    private Deadline sentAt(int number) {
        for (Round round : rounds) if (round.number() == number) return round.sent();
        return Deadline.PAST;
    }

    void onRenewal(Renewal renewal, long nowNanos) {
        int index = configuration.voterIndex(renewal.process());
        Deadline sent = sentAt(renewal.round());
        if (index < 0 || sent.equals(Deadline.PAST)) return;
        heardNanos[index] = nowNanos;
        roundTripNanos[index] = nowNanos - sent.nanos();
        if (index == 0 && renewal.epoch() == configuration.epoch()) {
            leader = new Authority(sent.nanos(), sent.nanos() + renewal.maxMillis() * 1_000_000L);
            if (renewal.maxMillis() > 0) lastHeld = leader;
        }
        if (renewal.epoch() == configuration.epoch())
            refusedNanos[index] = renewal.isGranted() ? NEVER_REFUSED : Math.min(refusedNanos[index], nowNanos);
        if (!renewal.isGranted() || renewal.epoch() < configuration.votersEpoch()) return;
        onGrant(index, sent, renewal.maxMillis());
        extend();
    }

    /** Takes the grants that the tree has collected in this epoch. */
    void onRenewal(BatchRenewal renewal, long nowNanos) {
        Deadline sent = sentAt(renewal.round());
        if (sent.equals(Deadline.PAST)) return;
        for (int index = 0; index < granted.length; index++) {
            if ((renewal.grantedBy() & 1 << index) == 0) continue;
            heardNanos[index] = nowNanos;
            onGrant(index, sent, renewal.maxMillis());
        }
        extend();
    }

    private void extend() {
        Deadline reached = reachedBy(configuration.leaseQuorum(), usable);
        assert reached.nanos() <= grantedBy(configuration.paxosQuorum()).nanos()
                : "a lease ends before the grants of a majority of the voters do";
        until = until.max(reached);
    }

    private void onGrant(int index, Deadline sent, int maxMillis) {
        Invariant.check(granted.length == configuration.voters().size(), "grants are counted for the present voters");
        Invariant.check(!sent.equals(Deadline.PAST), "a grant runs from a renewal that this lease has sent");
        granted[index] = granted[index].max(sent.plus(time.durationNanos()));
        usable[index] = usable[index].max(sent.plus(Math.min(time.millis(), maxMillis) * 1_000_000L));
        Invariant.check(
                usable[index].nanos() <= granted[index].nanos(), "a lease is used for no longer than it was granted");
    }

    /** Returns until when this many of the present voters have granted the lease. */
    Deadline grantedBy(int voters) {
        return reachedBy(voters, granted);
    }

    private static Deadline reachedBy(int voters, Deadline[] byVoter) {
        if (voters > byVoter.length) return Deadline.PAST;
        Deadline[] sorted = byVoter.clone();
        Arrays.sort(sorted, Comparator.comparingLong(Deadline::nanos));
        return sorted[sorted.length - voters];
    }

    /** Returns how long it takes to hear from a majority of the voters. */
    long roundTripNanos() {
        long[] sorted = roundTripNanos.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : sorted[sorted.length / 2];
    }

    /** Returns when to ask again. With an arbiter every voter must answer, so a lost packet weighs more. */
    long retryNanos(long nowNanos) {
        boolean isUrgent = configuration.hasArbiter() && nowNanos < until.nanos();
        return nowNanos + (isUrgent ? Math.min(RETRY_NANOS, RETRY_NANOS / 3 + roundTripNanos()) : RETRY_NANOS);
    }

    LeaseTime time() {
        return time;
    }

    Deadline until() {
        return until;
    }

    /** Returns whether this voter has responded at or after the given time. */
    boolean hasResponded(int index, long sinceNanos) {
        return heardNanos[index] >= sinceNanos;
    }

    /** Returns whether this voter has granted a renewal that was sent at or after the given time. */
    boolean hasGranted(int index, long sinceNanos) {
        return usable[index].nanos() >= sinceNanos + time.durationNanos();
    }

    /** Returns when this voter last responded; if it never has, when the voters changed. */
    private long heardNanos(int index) {
        return heardNanos[index] < 0 ? votersChangedNanos : heardNanos[index];
    }

    /** Returns when to give up on this voter. A change of voters may have used up most of the time for that. */
    long silentNanos(int index) {
        long nanos = heardNanos(index) + time.silenceNanos();
        if (!granted[index].equals(Deadline.PAST) || until.equals(Deadline.PAST)) return nanos;
        return Math.min(nanos, Math.max(giveUpNanos(votersChangedNanos), until.nanos() - time.silenceNanos()));
    }

    /** Returns when to stop waiting for the voters' answers to a request. They get at least one retry. */
    long giveUpNanos(long askedNanos) {
        return cutShort(retryNanos(askedNanos) + RETRY_NANOS / 3, askedNanos + time.patienceNanos() + roundTripNanos());
    }

    /** Returns when to end a wait for other voters: early if the lease might not survive it, but not before the earliest time. */
    long cutShort(long earliestNanos, long endNanos) {
        if (until.equals(Deadline.PAST)) return endNanos;
        long urgentNanos = until.nanos() - time.silenceNanos() + time.patienceNanos();
        return Math.max(earliestNanos, Math.min(endNanos, urgentNanos));
    }

    /** Returns when this voter has missed a renewal. */
    long overdueNanos(int index) {
        return heardNanos(index) + time.overdueNanos();
    }

    /** Returns when to give up on a voter that answers but does not grant, as after an eviction that it could not write. */
    long refusingNanos(int index) {
        return refusedNanos[index] + time.silenceNanos();
    }

    long lastHeardNanos() {
        long last = -time.contactNanos();
        for (int index = 0; index < heardNanos.length; index++) last = Math.max(last, heardNanos(index));
        return last;
    }

    Authority leaderAuthority() {
        return leader;
    }

    /** Returns whether the leader, when asked at or after one time, has shown that it may grant leases beyond another. */
    boolean hasLeaderOutlasted(long askedNanos, long untilNanos) {
        return lastHeld.askedNanos >= askedNanos && lastHeld.untilNanos > untilNanos;
    }

    boolean isReachable(int index, long nowNanos) {
        return nowNanos - heardNanos[index] < time.contactNanos();
    }

    /** Returns whether enough voters have responded recently to choose a configuration. */
    boolean reachesQuorum(long nowNanos) {
        int reachable = 0;
        for (int index = 0; index < heardNanos.length; index++) if (isReachable(index, nowNanos)) reachable++;
        return reachable >= configuration.paxosQuorum();
    }
}
