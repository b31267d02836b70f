package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Timers;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Pulls the updates that peers offer, reliably and one window at a time. The next pull goes out when the last reply has
 * been applied, so the receiver sets the pace, and what is written meanwhile forms the next batch. Each origin is pulled
 * from one peer at a time, so each update arrives once. {@link PullResponder} is the other end.
 */
final class DeltaPuller {
    // After a held pull is answered, and before the writer takes this node for silent.
    private static final int KEEPALIVE_INTERVALS = PullResponder.HOLD_INTERVALS + 1;
    // A choice: more suits slower links, and leaves a dead source later.
    private static final int MAX_TIMEOUT_INTERVALS = 4 * Followers.SILENT_INTERVALS;

    /** A peer that this node pulls from. Exactly one pull is outstanding. */
    private final class Source {
        final LinkedHashMap<Long, Wanted> origins = new LinkedHashMap<>(); // by hash, longest unserved first
        final PullWindow window = new PullWindow(context.settings.intervalNanos());
        int pullId;
        long sentNanos;
        long deadlineNanos;
        boolean hadNews; // the reply has brought something
        long lastReplyNanos; // how long the last reply took
    }

    private static final class Wanted {
        long askedVersion = -1; // in the outstanding pull; -1 if the origin was added since
        long advancedNanos;
        boolean isStream;
        boolean wasPassedOn;
        boolean wasOfferedAgain; // a new stream has begun, which the outstanding reply may predate
    }

    private final ReplicaContext context;
    private final Outbox outbox;
    private final GossipRounds rounds;
    private final VersionRefuter refuter;
    private final WriteSpreader spreader;
    private final FullReconciliation reconciliation;
    private final ZoneFallback zoneFallback;
    private final SizeLimit limit;
    private final Map<Address, Source> sources = new LinkedHashMap<>();
    private final Map<Long, Wanted> pulled = new HashMap<>(); // the origins of all sources; never iterated
    private final Timers<Address> timeouts = new Timers<>();
    private int lastPullId;
    private int lateReplies; // since the last one in time

    DeltaPuller(
            ReplicaContext context,
            Outbox outbox,
            GossipRounds rounds,
            VersionRefuter refuter,
            WriteSpreader spreader,
            FullReconciliation reconciliation,
            ZoneFallback zoneFallback,
            SizeLimit limit) {
        this.limit = limit;
        this.zoneFallback = zoneFallback;
        this.context = context;
        this.outbox = outbox;
        this.rounds = rounds;
        this.refuter = refuter;
        this.spreader = spreader;
        this.reconciliation = reconciliation;
    }

    boolean isPulling(long origin) {
        return pulled.containsKey(origin);
    }

    /** Returns whether this node writes or follows a stream of this origin; see {@link WriteSpreader}. */
    boolean hasStream(long origin) {
        Wanted wanted = pulled.get(origin);
        return wanted == null ? spreader.isStreaming(origin) : wanted.isStream;
    }

    void onOffer(Address from, Offer offer) {
        if (reconciliation.isRunning()) return; // it brings the same entries
        boolean isNew = !sources.containsKey(from);
        if (isNew && context.limits.isReached(Limit.PULL_SOURCES, sources.size())) return;
        Source source = sources.getOrDefault(from, new Source());
        for (OriginVersion offered : offer.versions()) {
            if (offer.isBinding()
                    && !source.origins.containsKey(offered.origin())
                    && pulled.remove(offered.origin()) != null)
                for (Source other : sources.values()) other.origins.remove(offered.origin());
            Wanted known = source.origins.get(offered.origin());
            if (known != null && offer.isBinding()) {
                known.isStream |= offer.isStream();
                known.wasOfferedAgain = true;
            }

            if (!isWanted(offered, offer.isStream())
                    || context.limits.isReached(Limit.ORIGINS_PER_PULL, source.origins.size())) continue;
            if (!offer.isBinding() && !zoneFallback.admits(from, offered.origin())) continue;
            Wanted wanted = new Wanted();
            wanted.advancedNanos = context.nowNanos;
            wanted.isStream = offer.isStream();
            source.origins.put(offered.origin(), wanted);
            pulled.put(offered.origin(), wanted);
        }
        if (!isNew || source.origins.isEmpty()) return;
        sources.put(from, source);
        pull(from, source);
    }

    private boolean isWanted(OriginVersion offered, boolean isStream) {
        long origin = offered.origin();
        if (context.isLocalOrigin(origin)) {
            refuter.refuteIfForged(origin, offered.version());
            return false;
        }
        if (isPulling(origin) || isFutile(origin)) return false;
        return isStream || offered.hasNewsFor(context.store.logs.get(origin));
    }

    /** Returns whether the reply would be dropped. The writer would wait for ever for a follower that pulls and never advances. */
    private boolean isFutile(long origin) {
        return rounds.isIgnored(origin) || limit.refuses(origin);
    }

    private void pull(Address peer, Source source) {
        assert pulled.keySet().containsAll(source.origins.keySet())
                : "an origin that is pulled is marked, so that it has one source";
        source.origins.forEach((origin, wanted) -> wanted.askedVersion = context.versionOf(origin));
        lastPullId = lastPullId % Pull.MAX_ID + 1;
        source.pullId = lastPullId;
        source.sentNanos = context.nowNanos;
        source.hadNews = false;
        restartTimeout(source);
        send(peer, source, source.window.bytes());
    }

    private void send(Address peer, Source source, int maxBytes) {
        List<OriginVersion> versions = new ArrayList<>(source.origins.size());
        List<VersionRange> held = new ArrayList<>();
        for (long origin : source.origins.keySet()) {
            OriginLog log = context.store.logs.get(origin);
            if (log != null) held.addAll(log.bufferedRanges(Pull.MAX_HELD - held.size()));
            versions.add(new OriginVersion(origin, context.versionOf(origin), log != null && log.mayHaveGap() ? 1 : 0));
        }
        outbox.sendBulk(peer, new Pull(source.pullId, maxBytes, context.sharedOrigin.hash(), versions, held), true);
        scheduleCheck(peer, source);
    }

    private void scheduleCheck(Address peer, Source source) {
        timeouts.set(
                peer,
                Math.min(
                        source.deadlineNanos,
                        context.nowNanos + KEEPALIVE_INTERVALS * context.settings.intervalNanos()));
    }

    private void restartTimeout(Source source) {
        long timeoutNanos = Backoff.delay(Followers.SILENT_INTERVALS, lateReplies, MAX_TIMEOUT_INTERVALS)
                * context.settings.intervalNanos();
        source.deadlineNanos = context.nowNanos + timeoutNanos + 2 * source.lastReplyNanos;
    }

    /** Continues after a delta has been applied, if it ends the reply to the outstanding pull. */
    void onDelta(Address from, Delta delta, boolean hadNews) {
        Source source = sources.get(from);
        // It was queued on a slow link, where asking again and again only adds copies. A lost reply does not show that.
        if (delta.pullId() != 0 && (source == null || delta.pullId() != source.pullId)) lateReplies++;
        if (source == null) return;
        source.hadNews |= hadNews;
        if (delta.pullId() != source.pullId) {
            if (delta.more()) restartTimeout(source); // a step of the reply; gossip does not show that it will come
            return;
        }
        lateReplies = 0;
        source.lastReplyNanos = context.nowNanos - source.sentNanos;
        if (delta.more()) source.window.onReply(source.window.bytes(), source.lastReplyNanos);
        boolean hasAdvanced = noteProgress(from, source);
        source.origins.entrySet().removeIf(item -> {
            Wanted wanted = item.getValue();
            // A stream whose writer has gone back to broadcasts still advances, but pulling it only brings copies.
            boolean mayHaveMore = delta.more()
                    || wanted.isStream
                            && source.hadNews
                            && context.nowNanos - wanted.advancedNanos < context.settings.intervalNanos();
            boolean stays = (wanted.askedVersion < 0 || wanted.wasOfferedAgain || hasAdvanced && mayHaveMore)
                    && !isFutile(item.getKey());
            wanted.wasOfferedAgain = false;
            if (!stays) pulled.remove(item.getKey());
            return !stays;
        });
        if (source.origins.isEmpty() || reconciliation.isRunning()) stop(from);
        else pull(from, source);
    }

    /** Returns whether any origin has advanced since the last pull. */
    private boolean noteProgress(Address peer, Source source) {
        boolean hasAdvanced = false;
        for (long origin : List.copyOf(source.origins.keySet())) {
            Wanted wanted = source.origins.get(origin);
            if (wanted == null || wanted.askedVersion < 0 || context.versionOf(origin) <= wanted.askedVersion) continue;
            hasAdvanced = true;
            wanted.advancedNanos = context.nowNanos;
            source.origins.putLast(origin, wanted);
            // Not sooner, or this node could take the followers that the writer has asked.
            if (wanted.isStream && !wanted.wasPassedOn) spreader.passOn(origin, peer);
            wanted.wasPassedOn = true;
        }
        return hasAdvanced;
    }

    /** Stops pulling from a peer. Anti-entropy finds another one for what is still missing. */
    void stop(Address peer) {
        Source source = sources.remove(peer);
        if (source == null) return;
        timeouts.cancel(peer);
        for (long origin : source.origins.keySet()) pulled.remove(origin);
    }

    long nextDeadlineNanos() {
        return timeouts.nextDeadlineNanos();
    }

    /** @param isArriving whether a message from a peer has arrived in part */
    void tick(Predicate<Address> isArriving) {
        for (Address peer; (peer = timeouts.pollDue(context.nowNanos)) != null; ) {
            Source source = Objects.requireNonNull(sources.get(peer));
            if (isArriving.test(peer)) {
                restartTimeout(source);
                send(peer, source, 0);
            } else if (context.nowNanos < source.deadlineNanos) {
                scheduleCheck(peer, source);
            } else {
                CoverageProbe.PULL_TIMED_OUT.hit();
                stop(peer);
                rounds.extend(false);
            }
        }
    }
}
