package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.Drainable;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.stack.DrainMessage.Item;
import dev.grapevine.stack.DrainMessage.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Keeps a leaving node in the cluster until others have the writes that it acknowledged. The protocols spread the data
 * as usual; this one only polls a few members for how much of it they hold.
 *
 * <p>Data is safe once a member that is not leaving holds it. That member adopts it: if it leaves soon afterwards, it
 * drains that data too, so a series of leaves loses nothing. Data that has spread needs no
 * drain, unless only newcomers stay: then the node waits until one of them is in sync.
 */
public final class Drain implements Protocol<DrainMessage, Drain.Request> {
    /** Completes with a {@link Result}. */
    public sealed interface Request extends Command {
        long timeoutNanos();
    }

    /** Waits like {@link Start}, but the node stays and keeps accepting writes. */
    public record Flush(long timeoutNanos) implements Request {}

    /** Starts the drain, after which the node rejects writes. Completes with a {@link Result}. */
    public record Start(long timeoutNanos) implements Request {}

    /**
     * How a drain ended.
     *
     * @param unconfirmed descriptions of the data that no staying member is known to hold
     * @param unstored likewise, without the data that belongs in a backing store. Only the caller learns whether it got there
     * @param missing the members that should have taken it, including failed ones
     * @param isLast whether no live member stays
     */
    public record Result(
            List<String> unconfirmed, List<String> unstored, List<String> missing, boolean timedOut, boolean isLast) {}

    private record Source(int protocol, long id) {}

    /** A polled member and its last response. */
    private static final class Peer {
        final Map<Source, TreeMap<Long, Long>> held = new HashMap<>(); // last by first number; never iterated
        Kind lastMessage = Kind.REQUEST;

        long heldUpTo(Item item) {
            long first = item.range().first();
            TreeMap<Long, Long> ranges = held.get(sourceOf(item));
            Map.Entry<Long, Long> range = ranges == null ? null : ranges.floorEntry(first);
            return range == null ? first - 1 : Math.max(first - 1, range.getValue());
        }

        boolean holdsAll(List<Item> items) {
            return items.stream()
                    .allMatch(item -> heldUpTo(item) >= item.range().last());
        }
    }

    private static final int MAX_POLLED = 64;
    private static final int MAX_ADOPTED = 16_384;
    private static final long MIN_POLL_NANOS = 20_000_000;
    private static final long MAX_POLL_NANOS = 200_000_000;
    private static final long MIN_LINGER_NANOS = 1_000_000_000;
    private static final long NEVER = Long.MAX_VALUE;

    private final SortedMap<Integer, Drainable> protocols;
    private final InitialSync sync;
    private final LinkedHashMap<Source, Long> adoptedUntilNanos = new LinkedHashMap<>();
    private final Map<Address, Peer> peers = new LinkedHashMap<>();
    private boolean hasStarted;
    private boolean holdsSyncedData; // at the start of the drain
    private boolean wasCutOff; // likewise
    private long leaveDeadlineNanos = Long.MIN_VALUE;
    private long command;
    private long startNanos;
    private long deadlineNanos = NEVER;
    private long nextPollNanos = NEVER;
    private long safeSinceNanos = NEVER;

    /** @param protocols by their number on the wire */
    Drain(SortedMap<Integer, Drainable> protocols, InitialSync sync) {
        this.sync = sync;
        this.protocols = protocols;
    }

    boolean hasStarted() {
        return hasStarted;
    }

    /** Returns whether the node is leaving, and its drain timeout has not passed. */
    boolean hasTimeLeft(long nowNanos) {
        return nowNanos < leaveDeadlineNanos;
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(nextPollNanos, deadlineNanos);
    }

    @Override
    public void handle(
            Input<DrainMessage, Request> input, ProtocolContext context, List<Effect<DrainMessage>> effects) {
        long now = context.nowNanos();
        switch (input) {
            case Input.CommandReceived(long id, Request request) -> {
                if (deadlineNanos != NEVER)
                    throw new CommandRejectedException(RejectionReason.CLOSED, "the node is already leaving");
                hasStarted |= request instanceof Start;
                holdsSyncedData = sync.hasDataToVouchFor();
                wasCutOff = context.unreachableSeeds() == null
                        || context.freshSnapshot().members().size() > context.liveMembers();
                command = id;
                startNanos = now;
                nextPollNanos = now;
                deadlineNanos = now + Math.clamp(request.timeoutNanos(), 0, Long.MAX_VALUE / 4);
                if (request instanceof Start) leaveDeadlineNanos = deadlineNanos;
            }
            case Input.Received(Address from, DrainMessage message) -> {
                if (message.kind() == Kind.REQUEST) send(from, respond(message, from, now), effects);
                else onResponse(from, message);
            }
            case Input.MembershipChanged(MemberChanged(var kind, Member member, Member before, var evidence)) -> {
                if (before != null
                        && (!member.isLive()
                                || member.generation() != before.generation()
                                || !member.address().equals(before.address()))) peers.remove(before.address());
            }
            default -> {}
        }
        if (deadlineNanos == NEVER) return;
        List<Item> items = items(now);
        if (isDone(items, context)) finish(items, context, effects);
        else if (now >= nextPollNanos) poll(items, context, effects);
    }

    private static Source sourceOf(Item item) {
        return new Source(item.protocol(), item.range().source());
    }

    private static void send(Address to, DrainMessage message, List<Effect<DrainMessage>> effects) {
        effects.add(new Effect.Send<>(to, message));
    }

    // ---- a polled member

    private DrainMessage respond(DrainMessage request, Address leaver, long now) {
        adoptedUntilNanos.values().removeIf(until -> until <= now);
        List<Item> held = new ArrayList<>();
        for (Item item : request.items()) {
            Drainable protocol = protocols.get(item.protocol());
            if (protocol == null) continue;
            adoptedUntilNanos.merge(sourceOf(item), now + item.adoptMillis() * 1_000_000L, Math::max);
            if (adoptedUntilNanos.size() > MAX_ADOPTED) adoptedUntilNanos.pollFirstEntry();
            SequenceRange range = item.range();
            protocol.adopt(range, leaver);
            long upTo = Math.min(protocol.heldUpTo(range), range.last());
            if (upTo >= range.first())
                held.add(new Item(item.protocol(), new SequenceRange(range.source(), range.first(), upTo), 0));
        }
        return new DrainMessage(hasStarted ? Kind.LEAVING : sync.isInSync() ? Kind.STAYING : Kind.SYNCING, held);
    }

    // ---- the leaving node

    /** Returns what must be handed over. Adopted data keeps its expiry, or it would be passed on for ever. */
    private List<Item> items(long now) {
        adoptedUntilNanos.values().removeIf(until -> until <= now);
        List<Item> items = new ArrayList<>();
        protocols.forEach((number, protocol) -> {
            for (SequenceRange range :
                    protocol.rangesToDrain(id -> adoptedUntilNanos.containsKey(new Source(number, id)))) {
                Long until = adoptedUntilNanos.get(new Source(number, range.source()));
                if (until != null) CoverageProbe.ADOPTED_DATA_DRAINED.hit();
                int millis = until == null ? DrainMessage.MAX_ADOPT_MILLIS : (int) ((until - now) / 1_000_000);
                items.add(new Item(number, range, millis));
            }
        });
        return items;
    }

    private void poll(List<Item> items, ProtocolContext context, List<Effect<DrainMessage>> effects) {
        long now = context.nowNanos();
        nextPollNanos = now + Math.clamp((now - startNanos) / 2, MIN_POLL_NANOS, MAX_POLL_NANOS);
        int wanted = context.limits().get(Limit.DRAIN_HOLDERS);
        if (count(Kind.STAYING) < wanted && peers.size() < MAX_POLLED)
            for (Address address : context.samplePeers(wanted)) peers.putIfAbsent(address, new Peer());
        // With a partial view the sample comes from the passive view, whose members may be long gone.
        if (!context.limits().isExceeded(Limit.DRAIN_HOLDERS, context.liveMembers()))
            for (Address address : context.freshSnapshot().livePeers()) peers.putIfAbsent(address, new Peer());
        DrainMessage request = new DrainMessage(Kind.REQUEST, items);
        peers.forEach((address, peer) -> {
            if (!peer.holdsAll(items) || lacksSuccessor()) send(address, request, effects);
        });
    }

    private long count(Kind lastMessage) {
        return peers.values().stream()
                .filter(peer -> peer.lastMessage == lastMessage)
                .count();
    }

    private void onResponse(Address from, DrainMessage response) {
        Peer peer = peers.get(from);
        if (peer == null) return;
        peer.lastMessage = response.kind();
        peer.held.clear();
        for (Item item : response.items())
            peer.held
                    .computeIfAbsent(sourceOf(item), source -> new TreeMap<>())
                    .put(item.range().first(), item.range().last());
    }

    /** Returns the end of the prefix of an item that a staying member holds. */
    private long safeUpTo(Item item) {
        long upTo = item.range().first() - 1;
        for (Peer peer : peers.values())
            if (peer.lastMessage == Kind.STAYING || peer.lastMessage == Kind.SYNCING)
                upTo = Math.max(upTo, peer.heldUpTo(item));
        return upTo;
    }

    /** Returns whether no member is known to stay that has the data of the initial sync. */
    private boolean lacksSuccessor() {
        return holdsSyncedData && count(Kind.STAYING) == 0;
    }

    private boolean hasQueuedWrites() {
        return protocols.values().stream().anyMatch(Drainable::hasQueuedWrites);
    }

    private boolean isDone(List<Item> items, ProtocolContext context) {
        long now = context.nowNanos();
        if (now >= deadlineNanos) return true;
        if (hasQueuedWrites()) return false;
        int livePeers = context.liveMembers() - 1;
        if (lacksSuccessor()) {
            boolean mayRespond = livePeers > count(Kind.LEAVING) && now - startNanos < MIN_LINGER_NANOS;
            if (count(Kind.SYNCING) > 0 || mayRespond) return false;
        }
        if (items.isEmpty()) return true;
        // The signal to stop reaches a pod as its partition heals, before it has found the others again.
        if (wasCutOff && livePeers <= count(Kind.LEAVING) && !List.of().equals(context.unreachableSeeds()))
            return false;
        if (livePeers == 0) return !context.isJoining();
        long holders =
                peers.values().stream().filter(peer -> peer.holdsAll(items)).count();
        if (items.stream().anyMatch(item -> safeUpTo(item) < item.range().last())) {
            safeSinceNanos = NEVER;
            // If the whole cluster is shutting down, the most that can be done is to reach the others' disks.
            return holders > 0 && count(Kind.LEAVING) >= Math.min(livePeers, MAX_POLLED);
        }
        // One copy is easily lost, and hard to find for those who still fetch from this node. So linger for more, but
        // only for as long again as the first took: a failed or slow member must not hold this node back.
        safeSinceNanos = Math.min(safeSinceNanos, now);
        return holders >= Math.min(livePeers, context.limits().get(Limit.DRAIN_HOLDERS))
                || now - safeSinceNanos >= Math.max(MIN_LINGER_NANOS, safeSinceNanos - startNanos);
    }

    private void finish(List<Item> items, ProtocolContext context, List<Effect<DrainMessage>> effects) {
        Invariant.check(deadlineNanos != NEVER, "a drain ends once");
        Set<String> unconfirmed = new LinkedHashSet<>();
        Set<String> unstored = new LinkedHashSet<>();
        for (Item item : items) {
            SequenceRange range = item.range();
            long upTo = safeUpTo(item);
            Drainable protocol = protocols.get(item.protocol());
            if (protocol == null || upTo >= range.last()) continue;
            SequenceRange rest = new SequenceRange(range.source(), upTo + 1, range.last());
            unconfirmed.add(protocol.describe(rest));
            if (protocol.describeUnstored(rest) instanceof String description) unstored.add(description);
        }
        for (Set<String> descriptions : List.of(unconfirmed, unstored)) {
            if (hasQueuedWrites()) descriptions.add("writes that were still queued");
            if (lacksSuccessor() && count(Kind.SYNCING) > 0)
                descriptions.add("data that the new members have not fetched yet");
        }
        List<String> missing = new ArrayList<>();
        if (!unconfirmed.isEmpty()) {
            for (Member member : context.freshSnapshot().members()) {
                Peer peer = peers.get(member.address());
                boolean isLeaving = peer != null && peer.lastMessage == Kind.LEAVING;
                if (!isLeaving && !member.name().equals(context.self().name())) missing.add(member.name());
            }
        }
        if (!unconfirmed.isEmpty()) CoverageProbe.DRAIN_UNCONFIRMED.hit();
        missing.sort(null);
        boolean isLast = context.liveMembers() - 1 <= count(Kind.LEAVING);
        effects.add(new Effect.Complete<>(
                command,
                new Result(
                        List.copyOf(unconfirmed),
                        List.copyOf(unstored),
                        missing,
                        context.nowNanos() >= deadlineNanos,
                        isLast)));
        peers.clear();
        deadlineNanos = NEVER;
        nextPollNanos = NEVER;
        safeSinceNanos = NEVER;
    }
}
