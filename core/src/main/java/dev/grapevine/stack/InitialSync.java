package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.protocol.TimedOut;
import dev.grapevine.stack.SyncMessage.Identity;
import dev.grapevine.stack.SyncMessage.ProtocolRange;
import dev.grapevine.stack.SyncMessage.Request;
import dev.grapevine.stack.SyncMessage.Response;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects when this node has caught up with the cluster. It asks a few members for the sequence ranges of all their
 * protocols and waits until the local protocols contain them; while none arrive, it starts anti-entropy. At least one
 * of those members must be <em>in sync</em>, that is, have completed this procedure itself: other newcomers may have
 * nothing yet.
 *
 * <p>At a cold start nobody is in sync. A node then needs the data of every live member, and no sign of an older
 * cluster: no seed is still awaited, nobody knows of an in-sync member that may return, and most members have responded.
 * A newcomer that ran beside an in-sync member may have completed its own sync since it last responded, so it counts as
 * such a sign until it responds again. The responses must be newer than the last sign.
 */
public final class InitialSync implements Protocol<SyncMessage, SyncCommand> {
    private static final int REQUIRED_RESPONSES = 3;
    private static final int MAX_WAITS = 1_000;
    private static final long NO_COMMAND = -1;
    private static final long CHECK_INTERVAL_NANOS = 20_000_000;
    private static final long POLL_INTERVAL_NANOS = 1_000_000_000;
    private static final long MAX_POLL_INTERVAL_NANOS = 8 * POLL_INTERVAL_NANOS;

    /** A member's response; {@code missing} holds the ranges still to receive. */
    private record Target(boolean isInSync, boolean knowsInSyncMember, List<ProtocolRange> missing) {}

    /** A pending command, or the sync that runs without one. */
    private record Wait(long id, long deadlineNanos, Map<Address, Target> targets) {
        boolean hasInSyncTarget() {
            return targets.values().stream().anyMatch(Target::isInSync);
        }
    }

    private final Supplier<List<ProtocolRange>> localRanges;
    private final Predicate<ProtocolRange> contains;
    private final BiFunction<ProtocolRange, SequenceRange, ProtocolRange> renew;
    private final List<Wait> waits = new ArrayList<>();
    private final Set<Identity> inSyncMembers = new LinkedHashSet<>(); // including failed ones
    private final Map<Address, Identity> possiblyInSync = new LinkedHashMap<>(); // they ran beside an in-sync member
    private final Set<Address> asked = new LinkedHashSet<>(); // in the current poll interval
    private Set<Address> unanswered = Set.of(); // in the previous one; never iterated
    private boolean isInSync;
    private boolean hasSign; // of an older cluster, when all live members had last responded
    private long ownZoneUntilNanos = Long.MAX_VALUE;
    private long nextCheckNanos = Long.MAX_VALUE;
    private long lastPollNanos = Long.MIN_VALUE / 2;
    private long round; // grows when a member ends or fails, which outdates what other newcomers have said so far
    private int silentPolls; // consecutive poll intervals in which nobody responded

    /**
     * Creates the protocol.
     *
     * @param localRanges supplies the ranges of all local protocols
     * @param contains tests whether this node has everything in a range
     * @param renew see {@link Protocol#renew}
     */
    InitialSync(
            Supplier<List<ProtocolRange>> localRanges,
            Predicate<ProtocolRange> contains,
            BiFunction<ProtocolRange, SequenceRange, ProtocolRange> renew) {
        this.renew = renew;
        this.localRanges = localRanges;
        this.contains = contains;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextCheckNanos;
    }

    @Override
    public void handle(
            Input<SyncMessage, SyncCommand> input, ProtocolContext context, List<Effect<SyncMessage>> effects) {
        switch (input) {
            case Input.CommandReceived(long id, SyncCommand.Start()) -> {
                start(context);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.CommandReceived(long id, SyncCommand.Await(long timeoutNanos)) -> {
                if (waits.size() >= MAX_WAITS)
                    throw new CommandRejectedException(
                            RejectionReason.OVERLOADED, "too many pending initial syncs: the limit is " + MAX_WAITS);
                start(context);
                long deadlineNanos = context.nowNanos() + Math.clamp(timeoutNanos, 0, Long.MAX_VALUE / 4);
                waits.add(new Wait(id, deadlineNanos, new LinkedHashMap<>()));
                asked.clear(); // this caller needs fresh responses
            }
            case Input.Received(Address from, Request(boolean isReliable, long askedRound)) -> {
                start(context);
                removeEndedMembers(context);
                Response response = response(askedRound, context);
                effects.add(new Effect.Send<>(from, response, isReliable));
            }
            case Input.Received(Address from, Response response) -> onResponse(from, response, context);
            case Input.MembershipChanged(MemberChanged change) -> {
                onMemberChanged(change, context);
                return;
            }
            case Input.Tick() -> {}
            default -> {
                return;
            }
        }
        check(context, effects);
    }

    /** Returns whether this node has completed its sync. */
    boolean isInSync() {
        return isInSync;
    }

    /**
     * Returns with whom to run anti-entropy when a peer's digest differs. A newcomer begins in its own zone, but not for long:
     * all of that may be new.
     */
    Address sourceInPlaceOf(Address peer, ProtocolContext context) {
        ownZoneUntilNanos = Math.min(ownZoneUntilNanos, context.nowNanos() + POLL_INTERVAL_NANOS);
        if (context.nowNanos() >= ownZoneUntilNanos) return peer;
        // The oldest of a few, because in a deployment many are new themselves.
        return context.sampleZonePeers(REQUIRED_RESPONSES).stream().findFirst().orElse(peer);
    }

    boolean lacksInSyncPeer() {
        return !isInSync && inSyncMembers.isEmpty();
    }

    /** Returns whether newcomers depend on members like this one: it is in sync and has data. */
    boolean hasDataToVouchFor() {
        return isInSync && !localRanges.get().isEmpty();
    }

    /** Starts the sync again because a node that was alone got seeds: it is a newcomer to their cluster. */
    void onSeedsAdded(ProtocolContext context) {
        if (!isInSync || !context.isJoining()) return;
        isInSync = false;
        start(context);
    }

    private void start(ProtocolContext context) {
        if (isInSync || waits.stream().anyMatch(wait -> wait.id == NO_COMMAND)) return;
        waits.add(new Wait(NO_COMMAND, Long.MAX_VALUE, new LinkedHashMap<>()));
        nextCheckNanos = context.nowNanos();
    }

    private Response response(long askedRound, ProtocolContext context) {
        Member self = context.self();
        List<Identity> known =
                isInSync ? List.of(new Identity(self.name(), self.generation())) : List.copyOf(inSyncMembers);
        return new Response(isInSync, known, !possiblyInSync.isEmpty(), localRanges.get(), askedRound);
    }

    private void onMemberChanged(MemberChanged change, ProtocolContext context) {
        if (waits.isEmpty()) return;
        // Ask a new member at once: it may become unreachable before it has said that it is in sync. The timer batches
        // the changes of one packet.
        if (asked.size() < REQUIRED_RESPONSES) nextCheckNanos = context.nowNanos();
        Member before = change.before();
        Member member = change.member();
        if (before == null || member.isLive() && member.generation() == before.generation()) return;
        if (before.isLive() && !isInSync) round++;
        // A member that never responded may have been in sync, and have passed on its data since the others did.
        if (before.isLive() && lacksInSyncPeer() && !hasResponded(before.address())) askAgain(context);
        for (Wait wait : waits) wait.targets.remove(before.address()); // what only it had may be lost
        asked.remove(before.address());
        if (before.isLive() && !inSyncMembers.isEmpty()) addPossiblyInSync(before);
    }

    private void askAgain(ProtocolContext context) {
        for (Wait wait : waits) {
            asked.removeAll(wait.targets.keySet());
            wait.targets.clear();
        }
        nextCheckNanos = context.nowNanos();
    }

    private void addPossiblyInSync(Member member) {
        possiblyInSync.put(member.address(), new Identity(member.name(), member.generation()));
    }

    private void onResponse(Address from, Response response, ProtocolContext context) {
        silentPolls = 0;
        if (waits.isEmpty()) return;
        // A response can arrive after its sender has left, and its data will then never come.
        if (response.isInSync() && response.inSync().stream().anyMatch(sender -> hasEnded(sender, context))) return;
        for (Identity identity : response.inSync())
            if (!isInSync && inSyncMembers.size() < SyncMessage.MAX_IN_SYNC && !hasEnded(identity, context))
                inSyncMembers.add(identity);
        if (!response.isInSync() && response.round() != round) {
            asked.remove(from); // it may have got the data of the member that ended, and be in sync by now
            return;
        }
        if (inSyncMembers.isEmpty() && response.inSync().isEmpty()) {
            possiblyInSync.remove(from);
            // A dual-stack member may have swapped its addresses since it was noted.
            possiblyInSync
                    .values()
                    .removeIf(identity ->
                            context.member(identity.name()) instanceof Member member && member.hasAddress(from));
        }
        // What only a failed member has may be lost, and no later change of it would end the wait for that.
        if (hasFailed(from, context)) return;
        boolean knowsInSyncMember = !response.inSync().isEmpty() || response.knowsPossiblyInSyncMember();
        Map<Long, SequenceRange> latest = new HashMap<>(); // by source; never iterated
        for (ProtocolRange range : response.ranges()) latest.put(range.range().source(), range.range());
        for (Wait wait : waits) {
            Target before = wait.targets.get(from);
            if (before == null && !makeRoom(wait, context)) continue;
            // A later response does not move the target, or a node would never catch up with a busy cluster.
            // But if awaited data is gone, whatever has replaced it must arrive instead.
            boolean isNew = before == null
                    || response.isInSync() && !before.isInSync
                    || before.missing.stream().anyMatch(range -> isLost(range, latest));
            List<ProtocolRange> missing = isNew || before == null ? new ArrayList<>(response.ranges()) : before.missing;
            missing.removeIf(range -> !latest.containsKey(range.range().source())); // expired meanwhile
            missing.replaceAll(range ->
                    renew.apply(range, latest.getOrDefault(range.range().source(), range.range())));
            wait.targets.put(from, new Target(response.isInSync(), knowsInSyncMember, missing));
        }
    }

    /** A range that ends at 0 has no data of its own: it is a checkpoint, and a busy cluster replaces those constantly. */
    private boolean isLost(ProtocolRange awaited, Map<Long, SequenceRange> latest) {
        return awaited.range().last() > 0 && !latest.containsKey(awaited.range().source()) && !contains.test(awaited);
    }

    private static boolean hasFailed(Address peer, ProtocolContext context) {
        return !context.hasLiveMemberAt(peer)
                && context.freshSnapshot().members().stream()
                        .anyMatch(member -> !member.isLive() && member.hasAddress(peer));
    }

    /** Returns whether another target fits. Neighbors in a partial view go without an event, and must not fill the room. */
    private static boolean makeRoom(Wait wait, ProtocolContext context) {
        int limit = Math.max(context.liveMembers(), context.limits().get(Limit.ALL_TO_ALL_SYNC_MEMBERS));
        if (wait.targets.size() >= limit)
            wait.targets
                    .keySet()
                    .retainAll(new HashSet<>(context.freshSnapshot().livePeers()));
        return wait.targets.size() < limit;
    }

    /** Returns whether a process is known to have ended, so that waiting cannot bring its data back. */
    private static boolean hasEnded(Identity identity, ProtocolContext context) {
        Member member = context.member(identity.name());
        return member == null || member.status() == Status.LEFT || member.generation() > identity.generation();
    }

    private void removeEndedMembers(ProtocolContext context) {
        if (inSyncMembers.removeIf(identity -> hasEnded(identity, context)) && inSyncMembers.isEmpty())
            for (Member member : context.freshSnapshot().members())
                if (member.isLive() && !member.name().equals(context.self().name())) addPossiblyInSync(member);
        possiblyInSync.values().removeIf(identity -> hasEnded(identity, context));
    }

    private void check(ProtocolContext context, List<Effect<SyncMessage>> effects) {
        removeEndedMembers(context);
        waits.removeIf(wait -> tryFinish(wait, context, effects));
        if (isInSync) {
            waits.removeIf(wait -> wait.id == NO_COMMAND);
            inSyncMembers.clear();
            possiblyInSync.clear();
        }
        if (waits.isEmpty()) {
            asked.clear();
            nextCheckNanos = Long.MAX_VALUE;
            return;
        }
        poll(context, effects);
        nextCheckNanos = context.nowNanos() + (isAwaited() ? CHECK_INTERVAL_NANOS : POLL_INTERVAL_NANOS / 4);
    }

    // ---- asking ----

    private void poll(ProtocolContext context, List<Effect<SyncMessage>> effects) {
        if (context.nowNanos() - lastPollNanos >= pollIntervalNanos(context)) {
            lastPollNanos = context.nowNanos();
            if (!asked.isEmpty()) silentPolls++;
            unanswered = new HashSet<>();
            for (Address peer : asked)
                if (!hasResponded(peer) && unanswered.size() < context.limits().get(Limit.ALL_TO_ALL_SYNC_MEMBERS))
                    unanswered.add(peer);
            asked.clear();
            List<Address> stalled = new ArrayList<>();
            for (Wait wait : waits)
                wait.targets.forEach((peer, target) -> {
                    boolean mayBeOutdated = target.knowsInSyncMember && inSyncMembers.isEmpty();
                    // A response lists all origins, and tells nothing new while the missing ones arrive.
                    boolean isStalled = !target.missing.removeIf(contains) && !target.missing.isEmpty();
                    if (isStalled) stalled.add(peer);
                    if (isStalled || mayBeOutdated) ask(peer, effects);
                });
            // Probes would reveal the difference too, but those of a starved node are many seconds apart.
            if (!stalled.isEmpty()) effects.add(new Effect.RunAntiEntropy<>(stalled.getFirst()));
        }
        int required = requiredResponses(context);
        boolean lacksResponses = waits.stream().anyMatch(wait -> wait.targets.size() < required);
        boolean lacksInSync = !waits.stream().allMatch(Wait::hasInSyncTarget);
        if (lacksResponses || lacksInSync) askSample(required, context, effects);
        if (!lacksInSync) return;
        for (Identity identity : inSyncMembers) {
            Member member = context.member(identity.name());
            if (member != null && member.isLive()) ask(member.address(), effects);
        }
        if (inSyncMembers.isEmpty())
            possiblyInSync.values().stream()
                    .map(identity -> context.member(identity.name()))
                    .filter(Objects::nonNull)
                    .filter(Member::isLive)
                    .limit(context.limits().get(Limit.ALL_TO_ALL_SYNC_MEMBERS)) // each response makes room for the next
                    .forEach(member -> ask(member.address(), effects));
        if (!lacksResponses && inSyncMembers.isEmpty() && mayAskAll(context)) askAll(context, effects);
    }

    /** Backs off with jitter while nobody responds and no caller waits, because overload looks like silence too. */
    private long pollIntervalNanos(ProtocolContext context) {
        if (silentPolls < 2 || isAwaited()) return POLL_INTERVAL_NANOS;
        long nanos = Backoff.delay(POLL_INTERVAL_NANOS, silentPolls - 1L, MAX_POLL_INTERVAL_NANOS);
        return nanos - Math.floorMod(MemberHashes.hash(context.self().name()), nanos / 2);
    }

    private boolean isAwaited() {
        return waits.stream().anyMatch(wait -> wait.id != NO_COMMAND);
    }

    private void askAll(ProtocolContext context, List<Effect<SyncMessage>> effects) {
        long outstanding = asked.stream().filter(peer -> !hasResponded(peer)).count();
        for (Address peer : context.snapshot().livePeers()) {
            if (context.limits().isReached(Limit.OUTSTANDING_SYNC_REQUESTS, outstanding)) return;
            if (asked.contains(peer) || hasResponded(peer)) continue;
            ask(peer, effects);
            outstanding++;
        }
    }

    /** Asks {@code count} random peers per interval, first those that have not responded yet. */
    private void askSample(int count, ProtocolContext context, List<Effect<SyncMessage>> effects) {
        boolean isWaitingForSome = asked.stream().anyMatch(peer -> !hasResponded(peer));
        boolean hasEnough = waits.stream().allMatch(wait -> wait.targets.size() >= count);
        if (asked.size() >= count && (isWaitingForSome || hasEnough)) return;
        List<Address> peers = new ArrayList<>(context.samplePeers(2 * REQUIRED_RESPONSES));
        if (peers.size() >= context.liveMembers()) {
            // A partial view samples beyond its neighbors, but only a member can confirm the sync. They take turns.
            peers = new ArrayList<>(context.freshSnapshot().livePeers());
            Collections.rotate(peers, (int) (lastPollNanos / POLL_INTERVAL_NANOS) * REQUIRED_RESPONSES);
        }
        peers.removeIf(asked::contains);
        peers.sort((first, second) -> Boolean.compare(hasResponded(first), hasResponded(second)));
        for (Address peer : peers.subList(0, Math.min(peers.size(), Math.max(1, count - asked.size()))))
            ask(peer, effects);
    }

    // In a large cluster only the first member by name asks all others. It then vouches for them.
    private boolean mayAskAll(ProtocolContext context) {
        if (!context.limits().isExceeded(Limit.ALL_TO_ALL_SYNC_MEMBERS, context.liveMembers())) return true;
        if (waits.stream().allMatch(wait -> wait.targets.size() <= REQUIRED_RESPONSES)) return false;
        String self = context.self().name();
        return context.snapshot().members().stream()
                .noneMatch(member -> member.isLive() && member.name().compareTo(self) < 0);
    }

    private boolean hasResponded(Address peer) {
        return waits.stream().allMatch(wait -> wait.targets.containsKey(peer));
    }

    // Most responses fit in a datagram, which saves a connection. Reliable delivery gets through heavy loss.
    private void ask(Address peer, List<Effect<SyncMessage>> effects) {
        boolean isReliable = unanswered.contains(peer);
        if (asked.add(peer)) effects.add(new Effect.Send<>(peer, new Request(isReliable, round), isReliable));
    }

    private static int requiredResponses(ProtocolContext context) {
        return Math.min(REQUIRED_RESPONSES, context.liveMembers() - 1);
    }

    // ---- deciding ----

    private boolean tryFinish(Wait wait, ProtocolContext context, List<Effect<SyncMessage>> effects) {
        boolean hasAll = true;
        for (Target target : wait.targets.values()) {
            // One missing range is enough to keep waiting, so the others need no check yet.
            while (!target.missing.isEmpty() && contains.test(target.missing.getLast())) target.missing.removeLast();
            hasAll &= target.missing.isEmpty();
        }
        Object result = true;
        if (context.isJoining() && context.isColdStart() && wait.id != NO_COMMAND) {
            // Ready, but not in sync: if it was only partitioned, it must not vouch for anybody when that heals.
            effects.add(new Effect.Complete<>(wait.id));
            return true;
        }
        if (hasAll && !context.isJoining() && hasEnoughResponses(wait, context)) isInSync = true;
        else if (context.nowNanos() < wait.deadlineNanos) return false;
        else result = describe(wait, context);
        if (wait.id != NO_COMMAND) effects.add(new Effect.Complete<>(wait.id, result));
        return true;
    }

    private boolean hasEnoughResponses(Wait wait, ProtocolContext context) {
        if (wait.hasInSyncTarget()) return wait.targets.size() >= requiredResponses(context);
        if (wait.targets.size() < context.liveMembers() - 1) return false;
        MemberSnapshot snapshot = context.freshSnapshot();
        if (!wait.targets.keySet().containsAll(snapshot.livePeers())) return false;
        return isInSync || confirmsColdStart(wait, context);
    }

    /** While this node heeded a sign of an older cluster, the others may have synced from that. So it asks them once more. */
    private boolean confirmsColdStart(Wait wait, ProtocolContext context) {
        boolean hadSign = hasSign;
        hasSign = signOfOlderCluster(wait, context) != null;
        if (hadSign && !hasSign) {
            round++;
            askAgain(context);
        }
        return !hadSign && !hasSign;
    }

    /** Describes why this may not be a cold start although no live member is in sync; null if nothing suggests it. */
    private @Nullable String signOfOlderCluster(Wait wait, ProtocolContext context) {
        if (!inSyncMembers.isEmpty()
                || !possiblyInSync.isEmpty()
                || wait.targets.values().stream().anyMatch(Target::knowsInSyncMember))
            return "no member that is in sync can be reached";
        if (context.isAwaitingSeeds() || !context.coldStartWaitReason().isEmpty())
            return "no member is in sync yet, and some seeds have not responded";
        return 2L * context.liveMembers() > context.freshSnapshot().members().size()
                ? null
                : "most members failed before they responded; if they are gone for good, remove them with grapevine force-leave";
    }

    /** Returns whether the next response of a live member may clear a {@linkplain #signOfOlderCluster sign}. */
    private boolean mayKnowMore(Member member, Target target) {
        return target.knowsInSyncMember
                || possiblyInSync.containsKey(member.address())
                || inSyncMembers.contains(new Identity(member.name(), member.generation()));
    }

    private TimedOut describe(Wait wait, ProtocolContext context) {
        if (!wait.hasInSyncTarget() && !context.coldStartWaitReason().isEmpty())
            return new TimedOut("a cluster is running already, but " + context.coldStartWaitReason(), List.of());
        if (context.isJoining()) return new TimedOut("no seed has responded yet", List.of());
        List<String> withData = new ArrayList<>();
        List<String> silent = new ArrayList<>();
        List<String> outdated = new ArrayList<>();
        for (Member member : context.freshSnapshot().members()) {
            if (member.name().equals(context.self().name())) continue;
            Target target = member.isLive() ? wait.targets.get(member.address()) : null;
            if (target == null && (member.isLive() || !wait.hasInSyncTarget())) silent.add(member.name());
            else if (target != null && !target.missing.isEmpty()) withData.add(member.name());
            else if (target != null && mayKnowMore(member, target)) outdated.add(member.name());
        }
        if (!withData.isEmpty()) return new TimedOut("some data has not arrived yet", withData);
        if (silent.isEmpty()) silent = outdated;
        String sign = isInSync || wait.hasInSyncTarget() ? null : signOfOlderCluster(wait, context);
        return new TimedOut(sign == null ? "too few members have responded" : sign, silent);
    }
}
