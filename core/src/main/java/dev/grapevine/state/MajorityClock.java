package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.state.StateMessage.TimeReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds a time that the wall clocks of most of a few hosts have passed, so that one wrong clock decides nothing. Members
 * with the same tag {@code host}, or else the same IP address, share a clock, and only one of them is asked.
 *
 * <p>Containers without that tag may share a clock unnoticed. So a clock that has stepped forward under its process
 * counts towards no majority. It is believed as far as all the others agree, as they do after a suspend.
 */
final class MajorityClock {
    private static final int OTHER_HOSTS = 4;
    // Twice the longest sleep of Expiry, which therefore reads each round's result.
    private static final long ROUND_NANOS = 2_000_000_000L;
    // A choice: above what is left when a step is corrected, and below any time to live that a step would harm.
    private static final long MIN_STEP_MILLIS = 1_000;

    private final ReplicaContext context;
    private final Outbox outbox;
    private final List<Address> awaited = new ArrayList<>();
    private final List<Long> steadyReadings = new ArrayList<>(); // of this round, ascending
    private long earliestMillis; // of all readings of this round
    private int majority;
    private long askedNanos = Long.MIN_VALUE / 2;
    private long askedLiveHash;
    private long startOffsetMillis;
    private boolean isOnlyHostLeft;

    MajorityClock(ReplicaContext context, Outbox outbox) {
        this.context = context;
        this.outbox = outbox;
    }

    /** Returns the time in epoch milliseconds, up to two seconds old; 0 until enough members have replied. */
    long read() {
        // A reading of other hosts stays true. That there are none does not.
        boolean mayHaveCompany = majority == 1 && context.members.liveHash() != askedLiveHash;
        if (mayHaveCompany || context.nowNanos - askedNanos >= ROUND_NANOS) ask();
        long byMajority = steadyReadings.size() < majority ? 0 : steadyReadings.get(steadyReadings.size() - majority);
        return Math.max(byMajority, awaited.isEmpty() ? earliestMillis : 0);
    }

    /** Returns whether the last {@link #read} rests on this host's clock alone, because the members on all others have failed. */
    boolean isOnlyHostLeft() {
        return isOnlyHostLeft;
    }

    private void ask() {
        askedNanos = context.nowNanos;
        askedLiveHash = context.members.liveHash();
        String ownHost = hostOf(context.node().self());
        Map<String, List<Address>> byHost = new LinkedHashMap<>();
        for (Member member : context.members.live())
            byHost.computeIfAbsent(hostOf(member), host -> new ArrayList<>()).add(member.address());
        byHost.remove(ownHost);
        isOnlyHostLeft = byHost.isEmpty()
                && context.members.all().stream()
                        .anyMatch(member -> !hostOf(member).equals(ownHost));

        awaited.clear();
        List<List<Address>> hosts = new ArrayList<>(byHost.values());
        while (awaited.size() < OTHER_HOSTS && !hosts.isEmpty()) {
            List<Address> members = hosts.remove(context.random.nextInt(hosts.size()));
            awaited.add(members.get(context.random.nextInt(members.size())));
        }
        majority = (awaited.size() + 1) / 2 + 1;
        steadyReadings.clear();
        earliestMillis = Long.MAX_VALUE;
        add(ownReading());
        for (Address peer : awaited) outbox.send(peer, new StateMessage.TimeRequest());
    }

    private static String hostOf(Member member) {
        String tag = member.tags().asMap().getOrDefault("host", "");
        return tag.isEmpty() ? member.address().host() : tag;
    }

    private TimeReply ownReading() {
        return new TimeReply(
                context.clock.wallMillis(), context.clockOffsetMillis() - startOffsetMillis > MIN_STEP_MILLIS);
    }

    private void add(TimeReply reading) {
        earliestMillis = Math.min(earliestMillis, reading.epochMillis());
        if (reading.hasStepped()) return;
        steadyReadings.add(reading.epochMillis());
        steadyReadings.sort(null);
    }

    void onStart() {
        startOffsetMillis = context.clockOffsetMillis();
    }

    void onRequest(Address from) {
        outbox.send(from, ownReading());
    }

    void onReply(Address from, TimeReply reply) {
        if (awaited.remove(from)) add(reply);
    }
}
