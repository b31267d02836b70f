package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Backoff;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Announce.Kind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles join requests, and announces members that return after a partition.
 *
 * <p>A single joiner gets the member table immediately and is announced shortly after, batched with the next joiners.
 * Concurrent joiners are briefly delayed and admitted as a group: {@link MemberAnnouncer} then sends each member the
 * announcement once and each joiner the whole table. So N joins cost every node one table, and the seed no more than
 * the others. In a large cluster even a single joiner takes this path.
 *
 * <p>When a partition heals, the whole other side returns at once. Individual updates would fill every gossip queue for
 * many rounds, so returns are batched too.
 */
final class JoinHandler {
    private static final int MIN_JOIN_GROUP = 3; // smaller groups are admitted one by one
    // Four gossip intervals, so that a joiner waits less than the seed retry interval.
    private static final int MAX_GROUP_BACKOFF_FACTOR = 16;
    private static final int MAX_BATCH = 50_000;

    private final MembershipContext context;
    private final MemberUpdates memberUpdates;
    private final Prober prober;
    private final MemberAnnouncer announcer;
    private final Map<Kind, Map<String, Member>> batches = new EnumMap<>(Kind.class); // batches to announce
    private long lastAdmittedNanos = Long.MIN_VALUE / 2;
    private long lastGroupAdmittedNanos = Long.MIN_VALUE / 2; // when the last group was admitted
    private int consecutiveGroups;

    JoinHandler(MembershipContext context, MemberUpdates memberUpdates, Prober prober, MemberAnnouncer announcer) {
        this.context = context;
        this.memberUpdates = memberUpdates;
        this.prober = prober;
        this.announcer = announcer;
    }

    void onJoin(Message.Join join, ReturnAddress from) {
        Member joiner = join.self();
        memberUpdates.self.onJoinedThrough(join.to(), from);
        int row = context.table.row(joiner.name());
        if (row < 0
                || MemberOrder.isPlausibleSuccessor(
                        context.table.member(row), joiner.generation(), joiner.incarnation())) {
            if (row < 0 || isAtAddressOf(context.table.member(row), joiner)) {
                if (row != context.self.row) admit(joiner, from);
            } else if (row == context.self.row) {
                memberUpdates.self.challenge(joiner, from);
            } else if (!context.table.member(row).isLive()) {
                admit(joiner, from);
            } else {
                // A live member keeps its name.
                MemberState holder = context.table.state(row);
                prober.probe(holder, Prober.Purpose.NAME_CONFLICT, acked -> {
                    if (acked)
                        context.send(
                                from,
                                new Message.NameConflict(
                                        holder.member,
                                        LocalMember.HAS_PEERS_BONUS_MILLIS
                                                + (context.nowNanos - holder.sinceNanos()) / 1_000_000));
                    else admit(joiner, from);
                });
            }
        }
        sendObservedAddress(joiner, from);
    }

    // Tells a peer the source address of its packet, because a multi-homed node cannot know which of its addresses is
    // reachable.
    void sendObservedAddress(Member peer, ReturnAddress from) {
        // The source port of a connection is ephemeral.
        Address source =
                from.isStream() ? from.address().withPort(peer.address().port()) : from.address();
        if (!source.equals(peer.address())) context.send(from, new Message.ObservedAddress(source));
    }

    /** A dual-stack process may have swapped its two addresses since it sent a join. */
    private static boolean isAtAddressOf(Member existing, Member joiner) {
        return existing.hasAddress(joiner.address());
    }

    /**
     * Returns whether {@code joiner} can be the process that is already known. Only that process increments its own
     * incarnation.
     */
    private static boolean isSameProcess(Member existing, Member joiner) {
        if (existing.generation() != joiner.generation()) return false;
        if (!existing.address().equals(joiner.address())) return joiner.incarnation() > existing.incarnation();
        int forceLeaveIncrement = existing.status() == Status.LEFT ? 1 : 0; // a force-leave increments the incarnation
        return joiner.incarnation() >= existing.incarnation() - forceLeaveIncrement;
    }

    /**
     * Admits a node. It proposes a generation from its clock; if an earlier process with that name had a higher one, it
     * is assigned a generation above that.
     */
    private void admit(Member joiner, ReturnAddress from) {
        int row = context.table.row(joiner.name());
        Member existing = memberUpdates.latest(joiner);
        boolean needsNewGeneration = existing.generation() >= joiner.generation() && !isSameProcess(existing, joiner);
        if (needsNewGeneration && isAtAddressOf(existing, joiner)) {
            // A new process whose clock is behind, or a delayed join that the known one sent before it took its current
            // generation or incarnation. Only the process knows which: a new one takes the next generation and retries.
            context.send(from, new Message.MemberRecord(existing));
            return;
        }
        boolean isRetry = !needsNewGeneration && row >= 0 && existing.generation() == joiner.generation();
        // A table for each stream would cost the seed O(N²) in a mass join: with TLS every join comes on one, and
        // so do the retries of all who wait for a starved seed.
        boolean isStarved = context.health.wasPausedRecently() && context.hasLargeTable();
        boolean isFallback = from.isStream() && !context.handshakes.usesTls() && !isStarved;
        if (needsNewGeneration)
            admitNow(joiner.withGeneration(Generations.after(existing.generation(), joiner.generation())), from);
        else if (batches.getOrDefault(Kind.JOINED, Map.of()).containsKey(joiner.name()))
            addToBatch(Kind.JOINED, joiner, context.nowNanos); // an impatient joiner must not bypass its group
        else if (isRetry || isFallback) {
            // The table may still be in flight.
            long sentNanos =
                    isRetry && existing.isLive() ? context.table.provenance(row).atNanos() : Long.MIN_VALUE / 2;
            long retryNanos = context.settings.seedRetryNanos();
            if (isFallback
                    || context.nowNanos - sentNanos >= (isStarved ? context.health.scale(retryNanos) : retryNanos / 2))
                admitNow(joiner, from);
        } else {
            boolean isTableCheap = !context.hasLargeTable();
            boolean massJoin = !isTableCheap || lastGroupAdmittedNanos == lastAdmittedNanos;
            // Choices: on a LAN, joins within 1 ms start a group, and those within 50 ms continue a mass join.
            long dueNanos = lastAdmittedNanos + context.settings.gossipIntervalNanos() / (massJoin ? 4 : 200);
            if (!isTableCheap || context.nowNanos < dueNanos || batches.containsKey(Kind.JOINED)) {
                addToBatch(Kind.JOINED, joiner, dueNanos);
                if (massJoin) awaitMoreJoiners();
            } else {
                lastAdmittedNanos = context.nowNanos;
                admitNow(joiner, from);
            }
        }
    }

    /**
     * Keeps a group open while joiners keep arriving. Every group costs a message to each member, and a member that has
     * not received the previous group yet cannot forward the next. So the time between groups backs off exponentially.
     */
    private void awaitMoreJoiners() {
        long quietNanos = context.health.backOff(context.settings.gossipIntervalNanos() / 4);
        long latestNanos =
                lastAdmittedNanos + Backoff.delay(quietNanos, consecutiveGroups, MAX_GROUP_BACKOFF_FACTOR * quietNanos);
        context.timers.set(
                new Timer.AnnounceDue(Kind.JOINED),
                Math.clamp(latestNanos, context.nowNanos, context.nowNanos + quietNanos));
    }

    /** Adds a member to the batch that is announced at {@code dueNanos}. */
    private void addToBatch(Kind kind, Member member, long dueNanos) {
        Map<String, Member> batch = batches.computeIfAbsent(kind, key -> new LinkedHashMap<>());
        if (batch.isEmpty()) context.timers.set(new Timer.AnnounceDue(kind), Math.max(context.nowNanos, dueNanos));
        if (batch.size() < MAX_BATCH) batch.put(member.name(), member);
    }

    /** Handles a failed member that has acked a probe from this node. */
    void onReturned(Member member) {
        addToBatch(Kind.RETURNED, member, context.nowNanos + context.settings.gossipIntervalNanos() / 4);
    }

    void flushBatch(Kind kind) {
        Map<String, Member> batch = batches.remove(kind);
        if (batch == null) return;
        if (kind == Kind.JOINED) {
            boolean followsGroup = context.nowNanos - lastGroupAdmittedNanos < maxGroupIntervalNanos() * 2;
            consecutiveGroups = followsGroup ? consecutiveGroups + 1 : 0;
            lastAdmittedNanos = context.nowNanos;
            if (batch.size() < MIN_JOIN_GROUP && !context.hasLargeTable()) {
                for (Member joiner : batch.values()) admitNow(joiner, ReturnAddress.datagram(joiner.address()));
                return;
            }
            lastGroupAdmittedNanos = context.nowNanos;
        }
        List<Member> members = new ArrayList<>();
        for (Member candidate : batch.values()) {
            if (kind == Kind.JOINED) {
                ReturnAddress to = ReturnAddress.datagram(candidate.address());
                memberUpdates.applyAliveQuietly(candidate, 0, to);
                sendIfNotLive(candidate, to);
            }
            Member member = context.table.member(candidate.name());
            if (member != null && member.isLive()) members.add(member);
        }
        if (kind == Kind.RETURNED ? context.limits.isReached(Limit.RETURN_GROUP, members.size()) : !members.isEmpty())
            announcer.announce(kind, members);
    }

    private long maxGroupIntervalNanos() {
        return context.settings.gossipIntervalNanos() / 4 * MAX_GROUP_BACKOFF_FACTOR;
    }

    /** Sends the table to one joiner immediately. The others are notified shortly after. */
    private void admitNow(Member joiner, ReturnAddress from) {
        memberUpdates.applyAliveQuietly(joiner, 0, from);
        announcer.sendTable(joiner, from);
        sendIfNotLive(joiner, from);
        addToBatch(Kind.JOINED_SINGLY, joiner, context.nowNanos + context.settings.gossipIntervalNanos() / 8);
    }

    // Sends our record if it has the joiner as failed, left or reaped, so that the joiner can refute it.
    private void sendIfNotLive(Member joiner, ReturnAddress to) {
        Member existing = memberUpdates.latest(joiner);
        if (!existing.isLive()) context.send(to, new Message.MemberRecord(existing));
    }
}
