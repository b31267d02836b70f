package dev.grapevine.ring;

import dev.grapevine.ring.RingMessage.BatchRenewal;
import dev.grapevine.ring.RingMessage.Renewal;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The holder's side of a lease (Gray and Cheriton 1989). It runs from the moment at which a renewal was sent that a
 * majority of the voters then granted, so it ends before any of those voters considers it expired.
 */
final class Lease {
    // A quarter of the shortest lease, and about a round trip between continents.
    static final long RETRY_NANOS = 250_000_000;

    /** A renewal in flight. */
    private record Round(int number, Deadline sent) {}

    private final ArrayDeque<Round> rounds = new ArrayDeque<>();
    private final LeaseTime time;
    private int nextRound;
    private Configuration configuration = Configuration.NONE;
    private Deadline[] granted = {}; // by seat
    private Deadline[] usable = {}; // by seat: the part of the grant that is within the voter's term
    private int[] nonces = {}; // by seat
    private long[] heardNanos = {}; // by seat
    private long[] roundTripNanos = {}; // by seat: the last one measured
    private Deadline until = Deadline.PAST;

    /** @param firstRound random, so that a response to an earlier process at this address matches no round */
    Lease(LeaseTime time, int firstRound) {
        this.time = time;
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
        usable = new Deadline[granted.length];
        int[] noncesBefore = nonces;
        nonces = new int[granted.length];
        heardNanos = new long[granted.length];
        roundTripNanos = new long[granted.length];
        Arrays.fill(roundTripNanos, roundTripBefore);
        for (int seat = 0; seat < granted.length; seat++) {
            int before = previous.seatOf(next.voters().get(seat).id());
            granted[seat] = Deadline.PAST;
            usable[seat] = Deadline.PAST;
            nonces[seat] = before < 0 ? 0 : noncesBefore[before];
            heardNanos[seat] = before < 0 ? -time.contactNanos() : heardBefore[before];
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
    Deadline sentAt(int number) {
        for (Round round : rounds) if (round.number() == number) return round.sent();
        return Deadline.PAST;
    }

    int nonce(int seat) {
        return nonces[seat];
    }

    /** Returns the nonces by seat; empty if no voter has sent one. */
    List<Integer> nonces() {
        for (int nonce : nonces)
            if (nonce != 0) return Arrays.stream(nonces).boxed().toList();
        return List.of();
    }

    /** Takes the nonces that are newer. They are round numbers, which wrap around. */
    void onNonces(List<Integer> bySeat) {
        for (int seat = 0; seat < Math.min(nonces.length, bySeat.size()); seat++) {
            int nonce = bySeat.get(seat);
            if (nonce != 0 && (nonces[seat] == 0 || nonce - nonces[seat] > 0)) nonces[seat] = nonce;
        }
    }

    void onRenewal(Renewal renewal, long nowNanos) {
        int seat = configuration.seatOf(renewal.process());
        Deadline sent = sentAt(renewal.round());
        if (seat < 0 || sent.equals(Deadline.PAST)) return;
        heardNanos[seat] = nowNanos;
        roundTripNanos[seat] = nowNanos - sent.nanos();
        nonces[seat] = renewal.nonce();
        if (!renewal.isGranted() || renewal.epoch() < configuration.votersEpoch()) return;
        onGrant(seat, sent, renewal.maxMillis());
        until = until.max(reachedBy(configuration.leaseQuorum(), usable));
    }

    /** Takes the grants that relays have collected in this epoch. */
    void onRenewal(BatchRenewal renewal, long nowNanos) {
        Deadline sent = sentAt(renewal.round());
        if (sent.equals(Deadline.PAST)) return;
        for (int seat = 0; seat < granted.length; seat++) {
            if ((renewal.seats() & 1 << seat) == 0) continue;
            heardNanos[seat] = nowNanos;
            onGrant(seat, sent, renewal.maxMillis());
        }
        until = until.max(reachedBy(configuration.leaseQuorum(), usable));
    }

    private void onGrant(int seat, Deadline sent, int maxMillis) {
        granted[seat] = granted[seat].max(sent.plus(time.durationNanos()));
        usable[seat] = usable[seat].max(sent.plus(Math.min(time.millis(), maxMillis) * 1_000_000L));
    }

    /** Returns until when this many of the present voters have granted the lease. */
    Deadline grantedBy(int voters) {
        return reachedBy(voters, granted);
    }

    private static Deadline reachedBy(int voters, Deadline[] bySeat) {
        if (voters > bySeat.length) return Deadline.PAST;
        Deadline[] sorted = bySeat.clone();
        Arrays.sort(sorted, Comparator.comparingLong(Deadline::nanos));
        return sorted[sorted.length - voters];
    }

    /** Returns how long it takes to hear from a majority of the voters. */
    long roundTripNanos() {
        long[] sorted = roundTripNanos.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : sorted[sorted.length / 2];
    }

    LeaseTime time() {
        return time;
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
        return usable[seat].nanos() >= sinceNanos + time.durationNanos();
    }

    boolean isReachable(int seat, long nowNanos) {
        return nowNanos - heardNanos[seat] < time.contactNanos();
    }

    /** Returns whether enough voters have responded recently to choose a configuration. */
    boolean reachesQuorum(long nowNanos) {
        int reachable = 0;
        for (int seat = 0; seat < heardNanos.length; seat++) if (isReachable(seat, nowNanos)) reachable++;
        return reachable >= configuration.paxosQuorum();
    }
}
