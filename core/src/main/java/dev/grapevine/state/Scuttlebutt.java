package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Scuttlebutt reconciliation (van Renesse et al., LADIS 2008): finds the origins for which two nodes have different
 * versions. It sends digests only for what differs, requests what the peer is ahead on, and lets {@link DeltaExchange}
 * send what this node is ahead on.
 */
final class Scuttlebutt {
    private static final int VERSION_ENTRY_BYTES = 11;
    private static final int HEADER_BYTES = 48;
    private static final int MAX_RECENT = 128; // about what a datagram holds
    // So that one exchange costs little however many origins differ, and a new node loads from many peers.
    private static final int MAX_LISTED_BUCKETS = 16;
    private static final int MAX_TRACKED_REQUESTS = 100_000;

    private final StateReplica replica;
    private final OriginLogRegistry logs;
    private final LinkedHashSet<OriginLog> latestChanged = new LinkedHashSet<>(); // newest first
    private Map<Long, Long> requestedUntilNanos = new HashMap<>(); // by origin hash; never iterated
    private long nextDigestNanos = Long.MIN_VALUE; // while the budget is low, no digests are sent before this time
    private int unresolvedMismatches;

    Scuttlebutt(StateReplica replica) {
        this.replica = replica;
        logs = replica.store.logs;
    }

    // ---- summaries: hashes and recent changes ----

    /** Begins an exchange. */
    void begin(Address to) {
        List<OriginLog> recent = new ArrayList<>();
        for (OriginLog log : latestChanged) {
            if (log.changedNanos < recentSinceNanos()) break;
            if (log.lastDigest != 0) recent.add(log);
        }
        replica.send(to, new Summary(logs.bucketHashes(1), replica.contentDigest(), versions(recent)));
    }

    private long recentSinceNanos() {
        return replica.nowNanos - 4 * replica.settings.intervalNanos();
    }

    /** Sends a peer bucket hashes over all origins. */
    private void compareAll(Address peer) {
        replica.send(peer, new Summary(logs.bucketHashes(bucketCount()), 0, List.of()));
    }

    private int bucketCount() {
        return Math.clamp(Integer.highestOneBit(Math.max(1, logs.activeCount() / 4)), 1, OriginLogRegistry.MAX_BUCKETS);
    }

    static int fold(long hash) {
        return (int) (hash ^ hash >>> 32);
    }

    /** Returns as many version entries as fit in a datagram. */
    private List<OriginVersion> versions(List<OriginLog> selected) {
        List<OriginVersion> versions = new ArrayList<>(selected.size());
        int limit = (replica.datagramBytes - HEADER_BYTES) / VERSION_ENTRY_BYTES;
        for (OriginLog log : selected.subList(0, Math.min(selected.size(), limit))) versions.add(versionOf(log));
        return versions;
    }

    static OriginVersion versionOf(OriginLog log) {
        return new OriginVersion(log.origin.hash(), log.maxVersion, log.outOfOrderHash());
    }

    void onMessage(Address from, Summary summary) {
        int[] remote = summary.hashes();
        int[] local = logs.bucketHashes(remote.length);
        if (Arrays.equals(local, remote)) {
            // Same versions but different values: one of the two accepted a corrupt or forged message.
            boolean differs = summary.content() != 0
                    && replica.contentDigest() != 0
                    && summary.content() != replica.contentDigest();
            if (differs) replica.reconciliation.startIfIdle(from);
            return;
        }
        if (!summary.recent().isEmpty()) {
            int hashAfterRecent = local[0];
            for (OriginVersion entry : summary.recent()) {
                OriginLog log = logs.get(entry.origin());
                if (log != null) hashAfterRecent ^= fold(log.digest());
                hashAfterRecent ^= fold(OriginLog.digest(entry.origin(), entry.version(), entry.outOfOrderHash()));
            }
            request(from, summary.recent());
            push(from, summary.recent(), 0, List.of());
            // More than the recent changes may differ. Exchange those first, and compare everything only if that does
            // not help.
            if (hashAfterRecent == remote[0] || hashAfterRecent != local[0] && ++unresolvedMismatches < 3) return;
            unresolvedMismatches = 0;
        }
        if (remote.length < bucketCount()) compareAll(from);
        else sendDigests(from, local, remote);
    }

    // ---- digests of what differs ----

    private void sendDigests(Address to, int[] local, int[] remote) {
        List<Integer> listed = new ArrayList<>();
        for (int i = 0; i < local.length; i++) if (local[i] != remote[i]) listed.add(i);
        while (listed.size() > MAX_LISTED_BUCKETS) listed.remove(replica.random.nextInt(listed.size()));
        // Digests must not starve deltas. When the budget is low, send a small random subset.
        long minBytes = Math.min(replica.datagramBytes, (long) replica.gossipBudget.capacity() / 2);
        if (replica.gossipBudget.available(replica.nowNanos) < minBytes) {
            if (replica.nowNanos < nextDigestNanos) return;
            nextDigestNanos = replica.nowNanos + replica.settings.intervalNanos();
            long entries = minBytes / 4 / VERSION_ENTRY_BYTES;
            long limit = Math.max(1, entries * local.length / Math.max(1, logs.activeCount()));
            while (listed.size() > limit) listed.remove(replica.random.nextInt(listed.size()));
        }
        List<OriginVersion> entries = new ArrayList<>();
        for (OriginLog log : logs.activeIn(listed, local.length)) entries.add(versionOf(log));
        replica.send(to, new Digests(local.length, listed, entries));
    }

    /** Sends the versions of some origins, so that the peer can request what it lacks. */
    void sendDigest(Address to, Collection<Long> origins) {
        replica.send(to, new Digests(0, List.of(), versionsOf(origins)));
    }

    /** Invites a peer to pull these origins. */
    void offer(Address to, Collection<Long> origins, boolean isStream) {
        replica.send(to, new Offer(versionsOf(origins), isStream));
    }

    private List<OriginVersion> versionsOf(Collection<Long> origins) {
        List<OriginVersion> found = new ArrayList<>();
        for (long origin : origins) {
            OriginLog log = logs.get(origin);
            if (log != null) found.add(versionOf(log));
        }
        return found;
    }

    void onMessage(Address from, Digests digests) {
        request(from, digests.versions());
        // Replying to a message without buckets could cause an endless exchange of such messages.
        if (digests.buckets() > 0) push(from, digests.versions(), digests.buckets(), digests.listed());
    }

    void onMessage(Address from, Request request) {
        replica.deltas.request(from, OriginVersion.byOrigin(request.versions()));
    }

    // ---- requests and pushes ----

    /** Requests the updates of the origins that the peer is ahead on. */
    private void request(Address from, List<OriginVersion> versions) {
        List<OriginVersion> requests = new ArrayList<>();
        List<Segment> archived = new ArrayList<>();
        for (OriginVersion entry : versions) {
            if (logs.isArchived(entry.origin(), entry.version())) {
                archived.add(
                        Segment.collectedNotice(Origin.writer(entry.origin()), entry.version(), Origin.MAX_VERSION));
                if (entry.outOfOrderHash() == 0) continue; // otherwise the peer may also have a later update
            }
            OriginLog log = logs.get(entry.origin());
            long local = log == null ? 0 : log.maxVersion;
            if (isSame(entry, log) || replica.refuteIfForged(entry.origin(), entry.version())) continue;
            if (log != null && entry.version() == local && replica.deltas.isStuck(log))
                replica.reconciliation.startIfIdle(from);
            if (hasNews(entry, log) && mayRequest(entry.origin()))
                requests.add(new OriginVersion(entry.origin(), local, 0));
        }
        if (!requests.isEmpty()) {
            replica.send(from, new Request(requests));
            replica.continueExchanges(false); // the request or its reply may be lost
        }
        // The peer lists archived origins, so it missed collected tombstones during an outage.
        if (!archived.isEmpty()) replica.send(from, new Delta(archived, false));
    }

    /** Returns whether a peer at this version may have updates that the log lacks. */
    static boolean hasNews(OriginVersion entry, @Nullable OriginLog log) {
        return entry.version() > (log == null ? 0 : log.maxVersion)
                || entry.outOfOrderHash() != 0 && !isSame(entry, log);
    }

    private static boolean isSame(OriginVersion entry, @Nullable OriginLog log) {
        return log == null
                ? entry.version() == 0 && entry.outOfOrderHash() == 0
                : entry.version() == log.maxVersion && entry.outOfOrderHash() == log.outOfOrderHash();
    }

    /**
     * Pushes the updates that this node is ahead on. An origin that is missing from one of the peer's {@code listed}
     * buckets is unknown to the peer or retired there.
     */
    private void push(Address to, List<OriginVersion> versions, int buckets, List<Integer> listed) {
        // A peer in a full reconciliation with this node has just sent what it would be offered.
        if (replica.reconciliation.isPullingFrom(to)) return;
        Map<Long, Long> offers = new LinkedHashMap<>();
        Set<Long> ended = new LinkedHashSet<>();
        for (OriginLog log : logs.activeIn(listed, buckets)) {
            if (log.ended) ended.add(log.origin.hash());
            else offers.put(log.origin.hash(), 0L);
        }
        for (OriginVersion entry : versions) {
            OriginLog log = logs.get(entry.origin());
            boolean isAhead = log != null
                    && (entry.version() < log.maxVersion || !isSame(entry, log) && log.hasOutOfOrderUpdates());
            if (isAhead) offers.put(entry.origin(), entry.version());
            else offers.remove(entry.origin());
            ended.remove(entry.origin());
        }
        if (!ended.isEmpty()) sendDigest(to, ended);
        if (!offers.isEmpty()) replica.deltas.push(to, offers);
    }

    // Returns whether to request an origin now. Requests go to one peer at a time, and to the next only after a
    // timeout.
    private boolean mayRequest(long origin) {
        if (replica.puller.isPulling(origin)) return false;
        Long untilNanos = requestedUntilNanos.get(origin);
        if (untilNanos != null && replica.nowNanos < untilNanos) return false;
        if (requestedUntilNanos.size() > MAX_TRACKED_REQUESTS) requestedUntilNanos.clear();
        requestedUntilNanos.put(origin, replica.nowNanos + 2 * replica.settings.intervalNanos());
        return true;
    }

    /** Notes that a log has new updates: summaries list it for a while, and the next request for it may go out. */
    void onAdvanced(OriginLog log) {
        log.changedNanos = replica.nowNanos;
        latestChanged.addFirst(log);
        while (latestChanged.size() > MAX_RECENT || latestChanged.getLast().changedNanos < recentSinceNanos())
            latestChanged.removeLast();
        requestedUntilNanos.remove(log.origin.hash());
    }

    /** Stops requesting the node state of a non-member until membership changes. */
    void ignoreNonMember(Origin origin) {
        requestedUntilNanos.put(origin.hash(), Long.MAX_VALUE);
    }

    boolean isIgnored(long origin) {
        return requestedUntilNanos.getOrDefault(origin, 0L) == Long.MAX_VALUE;
    }

    void onMembersChanged() {
        requestedUntilNanos = new HashMap<>(); // clear() would keep the capacity of a catch-up
    }
}
