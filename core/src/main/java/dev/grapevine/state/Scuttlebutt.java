package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Scuttlebutt reconciliation (van Renesse et al., LADIS 2008): finds the origins for which two nodes have different
 * versions. It sends digests only for what differs, requests what the peer is ahead on, and lets {@link DeltaExchange}
 * send what this node is ahead on.
 */
final class Scuttlebutt {
    private static final int VERSION_ENTRY_BYTES = 11;
    private static final int HEADER_BYTES = 48;

    private final ReplicaContext context;
    private final Outbox outbox;
    private final GossipRounds rounds;
    private final VersionRefuter refuter;
    private final FullReconciliation reconciliation;
    private final DeltaPuller puller;
    private final DeltaExchange deltas;
    private final OriginLogRegistry logs;
    private long nextDigestNanos = Long.MIN_VALUE; // while the budget is low, no digests are sent before this time
    private int unresolvedMismatches;

    Scuttlebutt(
            ReplicaContext context,
            Outbox outbox,
            GossipRounds rounds,
            VersionRefuter refuter,
            FullReconciliation reconciliation,
            DeltaPuller puller,
            DeltaExchange deltas) {
        this.context = context;
        this.outbox = outbox;
        this.rounds = rounds;
        this.refuter = refuter;
        this.reconciliation = reconciliation;
        this.puller = puller;
        this.deltas = deltas;
        logs = context.store.logs;
    }

    // ---- summaries: hashes and recent changes ----

    /** Begins an exchange, if the budget allows. Its digests and requests do not wait for that, and would crowd out the updates. */
    void begin(Address to) {
        if (outbox.gossipBudget.available(context.nowNanos) <= 0) {
            rounds.extend(true); // so that a later round makes up for it
            return;
        }
        outbox.send(to, new Summary(logs.bucketHashes(1), versions(rounds.recent())));
    }

    /** Sends a peer bucket hashes over all origins. */
    private void compareAll(Address peer) {
        outbox.send(peer, new Summary(logs.bucketHashes(bucketCount()), List.of()));
    }

    private int bucketCount() {
        return Math.clamp(Integer.highestOneBit(Math.max(1, logs.activeCount() / 4)), 1, OriginLogRegistry.MAX_BUCKETS);
    }

    /** Returns as many version entries as fit in a datagram. */
    private List<OriginVersion> versions(List<OriginLog> selected) {
        List<OriginVersion> versions = new ArrayList<>(selected.size());
        int limit = (outbox.datagramBytes - HEADER_BYTES) / VERSION_ENTRY_BYTES;
        for (OriginLog log : selected.subList(0, Math.min(selected.size(), limit))) versions.add(OriginVersion.of(log));
        return versions;
    }

    void onMessage(Address from, Summary summary) {
        int[] remote = summary.hashes();
        int[] local = logs.bucketHashes(remote.length);
        if (Arrays.equals(local, remote)) return;
        if (!summary.recent().isEmpty()) {
            int hashAfterRecent = local[0];
            for (OriginVersion entry : summary.recent()) {
                OriginLog log = logs.get(entry.origin());
                if (log != null) hashAfterRecent ^= OriginLogRegistry.fold(log.digest());
                hashAfterRecent ^= OriginLogRegistry.fold(
                        OriginLog.digest(entry.origin(), entry.version(), entry.outOfOrderHash()));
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
        // So that one exchange costs little however many origins differ, and a new node loads from many peers.
        while (context.limits.isExceeded(Limit.LISTED_BUCKETS, listed.size()))
            listed.remove(context.random.nextInt(listed.size()));
        // Digests must not starve deltas. When the budget is low, send a small random subset.
        long minBytes = Math.min(outbox.datagramBytes, (long) outbox.gossipBudget.capacity() / 2);
        if (outbox.gossipBudget.available(context.nowNanos) < minBytes) {
            if (context.nowNanos < nextDigestNanos) return;
            nextDigestNanos = context.nowNanos + context.settings.intervalNanos();
            long entries = minBytes / 4 / VERSION_ENTRY_BYTES;
            long limit = Math.max(1, entries * local.length / Math.max(1, logs.activeCount()));
            while (listed.size() > limit) listed.remove(context.random.nextInt(listed.size()));
        }
        List<OriginVersion> entries = new ArrayList<>();
        for (OriginLog log : logs.activeIn(listed, local.length)) entries.add(OriginVersion.of(log));
        outbox.send(to, new Digests(local.length, listed, entries));
    }

    void onMessage(Address from, Digests digests) {
        request(from, digests.versions());
        // Replying to a message without buckets could cause an endless exchange of such messages.
        if (digests.buckets() > 0) push(from, digests.versions(), digests.buckets(), digests.listed());
    }

    // ---- requests and pushes ----

    /** Requests the updates of the origins that the peer is ahead on. */
    private void request(Address from, List<OriginVersion> versions) {
        List<OriginVersion> requests = new ArrayList<>();
        for (OriginVersion entry : versions) {
            OriginLog log = logs.get(entry.origin());
            long local = log == null ? 0 : log.maxVersion;
            if (entry.isSameAs(log) || refuter.refuteIfForged(entry.origin(), entry.version())) continue;
            if (log != null && entry.version() == local && deltas.isStuck(log)) reconciliation.start(from);
            if (entry.hasNewsFor(log) && !puller.isPulling(entry.origin()) && rounds.mayRequest(entry.origin()))
                requests.add(new OriginVersion(entry.origin(), local, 0));
        }
        if (!requests.isEmpty()) {
            outbox.send(from, new Request(requests));
            rounds.extend(false); // the request or its reply may be lost
        }
    }

    /**
     * Pushes the updates that this node is ahead on. An origin that is missing from one of the peer's {@code listed}
     * buckets is unknown to the peer or archived there.
     */
    private void push(Address to, List<OriginVersion> versions, int buckets, List<Integer> listed) {
        // A peer in a full reconciliation with this node has just sent what it would be offered.
        if (reconciliation.isPullingFrom(to)) return;
        Map<Long, Long> offers = new LinkedHashMap<>();
        Set<Long> ended = new LinkedHashSet<>();
        for (OriginLog log : logs.activeIn(listed, buckets)) {
            if (log.ended) ended.add(log.origin.hash());
            else offers.put(log.origin.hash(), 0L);
        }
        for (OriginVersion entry : versions) {
            OriginLog log = logs.get(entry.origin());
            boolean isAhead = log != null
                    && (entry.version() < log.maxVersion || !entry.isSameAs(log) && log.hasOutOfOrderUpdates());
            if (isAhead) offers.put(entry.origin(), entry.version());
            else offers.remove(entry.origin());
            ended.remove(entry.origin());
        }
        if (!ended.isEmpty()) outbox.sendDigest(to, ended);
        if (!offers.isEmpty()) deltas.push(to, offers);
    }
}
