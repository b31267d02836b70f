package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Mark;
import dev.grapevine.state.StateMessage.Rate;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the origins whose updates two nodes have read to different versions (scuttlebutt reconciliation, van Renesse et
 * al., LADIS 2008). It sends digests only of what differs, requests what the peer has more of, and lets {@link Deltas}
 * send what this node has more of.
 */
final class Scuttlebutt {
    private static final int MARK_BYTES = 11;
    private static final int HEAD_BYTES = 48;
    private static final int MAX_REMEMBERED = 100_000;

    private final StateReplica replica;
    private final OriginLogs logs;
    private final Map<Long, Long> requestedUntilNanos = new HashMap<>(); // by origin; only looked up
    private long listedUntilNanos = Long.MIN_VALUE; // if bytes are short, no digests before then
    private int unresolved;

    Scuttlebutt(StateReplica replica) {
        this.replica = replica;
        logs = replica.store.logs;
    }

    // ---- hashes of everything, and recent changes ----

    /** Begins an exchange. */
    void begin(Address to) {
        long sinceNanos = replica.nowNanos - 4 * replica.settings.intervalNanos();
        List<OriginLog> recent = new ArrayList<>();
        for (OriginLog log : logs.all()) if (log.isOfUse() && log.changedNanos >= sinceNanos) recent.add(log);
        recent.sort(Comparator.comparingLong(log -> -log.changedNanos));
        long demand = Math.round(replica.flow.demand() * 1000);
        long allowed = demand == 0 ? 0 : Math.round(replica.flow.allowed() * 1000);
        replica.send(to, new Summary(hashes(1), replica.content(), allowed, demand, marks(recent)));
    }

    /** Compares everything with a peer. */
    void compareAll(Address peer) {
        replica.send(peer, new Summary(hashes(bucketCount()), 0, 0, 0, List.of()));
    }

    private int bucketCount() {
        return Math.clamp(Integer.highestOneBit(Math.max(1, logs.inUse() / 4)), 1, 256);
    }

    private int[] hashes(int count) {
        if (count == 1) return new int[] {replica.digest()};
        int[] hashes = new int[count];
        for (OriginLog log : logs.all()) hashes[bucket(log, count)] ^= fold(log.term());
        return hashes;
    }

    static int fold(long hash) {
        return (int) (hash ^ hash >>> 32);
    }

    private static int bucket(OriginLog log, int count) {
        return count == 1 ? 0 : (int) (log.origin.hash() >>> 64 - Integer.numberOfTrailingZeros(count));
    }

    /** As many marks as fit a datagram. */
    private List<Mark> marks(List<OriginLog> of) {
        List<Mark> marks = new ArrayList<>(of.size());
        int most = (replica.datagramBytes - HEAD_BYTES) / MARK_BYTES;
        for (OriginLog log : of.subList(0, Math.min(of.size(), most))) marks.add(mark(log));
        return marks;
    }

    private static Mark mark(OriginLog log) {
        return new Mark(log.origin.hash(), log.clock, log.beyond());
    }

    void received(Address from, Summary summary) {
        agree(from, summary);
        int[] theirs = summary.hashes();
        int[] mine = hashes(theirs.length);
        if (Arrays.equals(mine, theirs)) {
            // The same updates with other values: a false message has taken one of the two in.
            boolean differs =
                    summary.content() != 0 && replica.content() != 0 && summary.content() != replica.content();
            if (differs) replica.repairs.unsure(from);
            return;
        }
        if (!summary.recent().isEmpty()) {
            int ifRecentOnly = mine[0];
            for (Mark mark : summary.recent()) {
                OriginLog log = logs.get(mark.origin());
                if (log != null) ifRecentOnly ^= fold(log.term());
                ifRecentOnly ^= fold(OriginLog.term(mark.origin(), mark.version(), mark.beyond()));
            }
            request(from, summary.recent());
            offer(from, summary.recent(), 0, List.of());
            // More than the recent changes may differ. Exchange those first, and compare everything only if that does
            // not help.
            if (ifRecentOnly == theirs[0] || ifRecentOnly != mine[0] && ++unresolved < 3) return;
            unresolved = 0;
        }
        if (theirs.length < bucketCount()) compareAll(from);
        else sendDigests(from, mine, theirs);
    }

    private void agree(Address peer, Summary summary) {
        if (summary.wanted() == 0) return;
        long allowed = summary.allowed();
        long now = Math.round(replica.flow.agree(allowed / 1000.0, summary.wanted() / 1000.0) * 1000);
        if (Math.abs(now - allowed) * 100 > allowed) replica.send(peer, new Rate(now));
    }

    // ---- digests of what differs ----

    private void sendDigests(Address to, int[] mine, int[] theirs) {
        List<Integer> listed = new ArrayList<>();
        for (int i = 0; i < mine.length; i++) if (mine[i] != theirs[i]) listed.add(i);
        // Digests must not use up the bytes for updates. When bytes are short, send few, of other origins each time.
        if (replica.deltas.isShort()) {
            if (replica.nowNanos < listedUntilNanos) return;
            listedUntilNanos = replica.nowNanos + replica.settings.intervalNanos();
            long marks = replica.deltas.quantum() / 4 / MARK_BYTES;
            long most = Math.max(1, marks * mine.length / Math.max(1, logs.inUse()));
            while (listed.size() > most) listed.remove(replica.random.nextInt(listed.size()));
        }
        Set<Integer> chosen = new HashSet<>(listed);
        List<Mark> marks = new ArrayList<>();
        for (OriginLog log : logs.all())
            if (log.isOfUse() && chosen.contains(bucket(log, mine.length))) marks.add(mark(log));
        replica.send(to, new Digests(mine.length, listed, marks));
    }

    /** Sends the versions of some origins, so that the peer can request what it lacks. */
    void sendDigest(Address to, Collection<Long> origins) {
        List<OriginLog> offered = new ArrayList<>();
        for (long origin : origins) {
            OriginLog log = logs.get(origin);
            if (log != null) offered.add(log);
        }
        replica.send(to, new Digests(0, List.of(), marks(offered)));
    }

    void received(Address from, Digests digests) {
        request(from, digests.marks());
        // Without a comparison before, the peer only offers. Two nodes that cannot help each other must not go on.
        if (digests.buckets() > 0) offer(from, digests.marks(), digests.buckets(), digests.listed());
    }

    void received(Address from, Request request) {
        Map<Long, Long> requests = new LinkedHashMap<>();
        for (Mark mark : request.marks()) requests.put(mark.origin(), mark.version());
        replica.deltas.request(from, requests);
    }

    // ---- requests and offers ----

    /** Requests the updates that the peer has more of. */
    private void request(Address from, List<Mark> marks) {
        List<Mark> requests = new ArrayList<>();
        List<Segment> past = new ArrayList<>();
        for (Mark mark : marks) {
            if (logs.isPast(mark.origin(), mark.version())) {
                past.add(Segment.forgotten(Origin.writer(mark.origin()), mark.version(), Origin.MAX_VERSION));
                if (mark.beyond() == 0) continue; // otherwise the peer may also have a later update
            }
            OriginLog log = logs.get(mark.origin());
            long mine = log == null ? 0 : log.clock;
            if (isSame(mark, log) || replica.refutes(mark.origin(), mark.version())) continue;
            if (log != null && mark.version() == mine && replica.deltas.isStuck(log)) replica.repairs.unsure(from);
            if ((mark.version() > mine || mark.beyond() != 0) && mayRequest(mark.origin()))
                requests.add(new Mark(mark.origin(), mine, 0));
        }
        if (!requests.isEmpty()) replica.send(from, new Request(requests));
        // The peer shows values that were replaced long ago: it was away.
        if (!past.isEmpty()) replica.send(from, new Delta(past, false));
    }

    private static boolean isSame(Mark mark, @Nullable OriginLog log) {
        return log == null
                ? mark.version() == 0 && mark.beyond() == 0
                : mark.version() == log.clock && mark.beyond() == log.beyond();
    }

    /**
     * Offers the updates that this node has more of. If the peer {@code listed} a bucket without marking an origin in
     * it, it has nothing of that origin, or no longer needs it.
     */
    private void offer(Address to, List<Mark> marks, int buckets, List<Integer> listed) {
        // A peer that this node compares all entries with has just sent what it would get.
        if (replica.repairs.isLearningFrom(to)) return;
        Map<Long, Long> gives = new LinkedHashMap<>();
        Set<Long> ended = new LinkedHashSet<>();
        Set<Integer> all = new HashSet<>(listed);
        for (OriginLog log : logs.all()) {
            if (all.isEmpty() || !log.isOfUse() || !all.contains(bucket(log, buckets))) continue;
            if (log.ended) ended.add(log.origin.hash());
            else gives.put(log.origin.hash(), 0L);
        }
        for (Mark mark : marks) {
            OriginLog log = logs.get(mark.origin());
            boolean more = log != null && (mark.version() < log.clock || !isSame(mark, log) && log.hasBeyond());
            if (more) gives.put(mark.origin(), mark.version());
            else gives.remove(mark.origin());
            ended.remove(mark.origin());
        }
        if (!ended.isEmpty()) sendDigest(to, ended);
        if (!gives.isEmpty()) replica.deltas.offer(to, gives);
    }

    // Requests an origin's updates from one peer at a time. If that peer does not answer, the next one gets the request
    // after a while.
    private boolean mayRequest(long origin) {
        Long untilNanos = requestedUntilNanos.get(origin);
        if (untilNanos != null && replica.nowNanos < untilNanos) return false;
        if (requestedUntilNanos.size() > MAX_REMEMBERED) requestedUntilNanos.clear();
        requestedUntilNanos.put(origin, replica.nowNanos + 2 * replica.settings.intervalNanos());
        return true;
    }

    /** Updates of an origin arrived, so the rest may be requested at once. */
    void arrived(Origin origin) {
        requestedUntilNanos.remove(origin.hash());
    }

    /** These facts belong to no member. This node does not request them until the members change. */
    void isStranger(Origin origin) {
        requestedUntilNanos.put(origin.hash(), Long.MAX_VALUE);
    }

    void membersChanged() {
        requestedUntilNanos.clear();
    }
}
