package dev.grapevine.ring;

import dev.grapevine.ring.RingMessage.Renewal;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;

/**
 * The holder's side of a lease (Gray and Cheriton 1989). It runs from the moment at which a renewal was sent that a
 * majority of the voters then granted, so it ends before any of those voters considers it expired.
 */
final class Lease {
    private static final long MS = 1_000_000;

    /** How long a lease lasts for its holder. */
    static final long DURATION_NANOS = 4_000 * MS;

    /** How long it lasts for a voter, whose clock may therefore run up to 10 % faster than the holder's. */
    static final long PROMISE_NANOS = DURATION_NANOS * 11 / 10;

    static final long RENEW_NANOS = 1_000 * MS;
    static final long RETRY_NANOS = 250 * MS;

    /** A process that has been silent for this long has missed a renewal. */
    static final long OVERDUE_NANOS = RENEW_NANOS + RETRY_NANOS;

    private static final long CONTACT_NANOS = 2 * RENEW_NANOS + RETRY_NANOS; // survives one lost renewal

    /** A renewal in flight, and the lease that it asks for. */
    private record Round(int number, Deadline until) {}

    private final ArrayDeque<Round> rounds = new ArrayDeque<>();
    private int nextRound;
    private Configuration configuration = Configuration.NONE;
    private Deadline[] granted = {}; // by seat
    private long[] heardNanos = {}; // by seat
    private long[] roundTripNanos = {}; // by seat: the last one measured
    private Deadline until = Deadline.PAST;

    /** @param firstRound random, so that a response to an earlier process at this address matches no round */
    Lease(int firstRound) {
        nextRound = firstRound;
    }

    /** Grants of different sets of voters do not add up, but a lease that they have made remains valid. */
    void onConfiguration(Configuration next) {
        Configuration previous = configuration;
        configuration = next;
        if (next.votersEpoch() == previous.votersEpoch() && next.voters().equals(previous.voters())) return;
        long[] heardBefore = heardNanos;
        long roundTripBefore = roundTripNanos();
        granted = new Deadline[next.voters().size()];
        heardNanos = new long[granted.length];
        roundTripNanos = new long[granted.length];
        Arrays.fill(roundTripNanos, roundTripBefore);
        for (int seat = 0; seat < granted.length; seat++) {
            int before = previous.seatOf(next.voters().get(seat).id());
            granted[seat] = Deadline.PAST;
            heardNanos[seat] = before < 0 ? -CONTACT_NANOS : heardBefore[before];
        }
    }

    /** Ends the lease. Grants that are still on their way cannot revive it. */
    void end() {
        until = Deadline.PAST;
        rounds.clear();
        Arrays.fill(granted, Deadline.PAST);
    }

    /** Starts a renewal and returns its number. */
    int startRound(RingContext context) {
        while (!rounds.isEmpty() && context.hasPassed(rounds.getFirst().until())) rounds.removeFirst();
        rounds.add(new Round(nextRound, context.after(DURATION_NANOS)));
        return nextRound++;
    }

    void onRenewal(Renewal renewal, long nowNanos) {
        int seat = configuration.seatOf(renewal.process());
        if (seat < 0) return;
        for (Round round : rounds) {
            if (round.number() != renewal.round()) continue;
            heardNanos[seat] = nowNanos;
            roundTripNanos[seat] = nowNanos - (round.until().nanos() - DURATION_NANOS);
            if (renewal.isGranted()
                    && renewal.epoch() >= configuration.votersEpoch()
                    && round.until().nanos() > granted[seat].nanos()) {
                granted[seat] = round.until();
                Deadline extended = grantedBy(configuration.leaseQuorum());
                if (extended.nanos() > until.nanos()) until = extended;
            }
        }
    }

    /** Returns until when this many of the present voters have granted the lease. */
    Deadline grantedBy(int voters) {
        if (voters > granted.length) return Deadline.PAST;
        Deadline[] sorted = granted.clone();
        Arrays.sort(sorted, Comparator.comparingLong(Deadline::nanos));
        return sorted[sorted.length - voters];
    }

    /** Returns how long it takes to hear from a majority of the voters. */
    long roundTripNanos() {
        long[] sorted = roundTripNanos.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : sorted[sorted.length / 2];
    }

    Deadline until() {
        return until;
    }

    /** Returns whether this voter has responded at or after the given time. */
    boolean hasResponded(int seat, long sinceNanos) {
        return heardNanos[seat] >= sinceNanos;
    }

    /** Returns whether this voter has granted a renewal that was sent at or after the given time. */
    boolean hasGranted(int seat, long sinceNanos) {
        return granted[seat].nanos() >= sinceNanos + DURATION_NANOS;
    }

    boolean isReachable(int seat, long nowNanos) {
        return nowNanos - heardNanos[seat] < CONTACT_NANOS;
    }

    /** Returns whether enough voters have responded recently to choose a configuration. */
    boolean reachesQuorum(long nowNanos) {
        int reachable = 0;
        for (int seat = 0; seat < heardNanos.length; seat++) if (isReachable(seat, nowNanos)) reachable++;
        return reachable >= configuration.paxosQuorum();
    }
}
