package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Detects when this node has caught up with the cluster. It asks a few members for the sequence ranges of all their
 * protocols and waits until the local protocols contain them. If one of those members fails, its data may be lost, so
 * its response is discarded and another member is asked.
 */
public final class InitialSync implements Protocol<InitialSync.Message, InitialSync.Await> {
    /** Completes once this node has everything that the others had at the time of the command; rejected on timeout. */
    public record Await(long timeoutNanos) implements Command {}

    /** A sequence range of the protocol with wire id {@code number}. */
    record ProtocolRange(int number, SequenceRange range) {
        private ProtocolRange visitFields(Fields f) {
            int protocol = f.u8(number);
            long source = f.i64(range.source());
            long first = f.varint(range.first());
            long last = first + f.varint(range.last() - range.first(), 0, Long.MAX_VALUE - first);
            return new ProtocolRange(protocol, new SequenceRange(source, first, last));
        }
    }

    /** A request for all ranges, or the response with them. */
    record Message(boolean isRequest, List<ProtocolRange> ranges) implements Encodable {
        static Message decode(ByteBuffer from) {
            return new Message(true, List.of()).visitFields(Fields.reader(from));
        }

        @Override
        public Message visitFields(Fields f) {
            ProtocolRange prototype = new ProtocolRange(0, new SequenceRange(0, 0, 0));
            return new Message(
                    f.flag(isRequest), f.list(ranges, Integer.MAX_VALUE, 11, prototype, ProtocolRange::visitFields));
        }
    }

    private static final int REQUIRED_RESPONSES = 3;
    private static final int MAX_WAITS = 1_000;
    private static final long CHECK_INTERVAL_NANOS = 20_000_000;
    private static final long POLL_INTERVAL_NANOS = 1_000_000_000;

    /** A pending command; {@code missing} holds the ranges still to receive, by the member that has them. */
    private record Wait(long id, long deadlineNanos, Map<Address, List<ProtocolRange>> missing) {}

    private final Supplier<List<ProtocolRange>> localRanges;
    private final Predicate<ProtocolRange> contains;
    private final List<Wait> waits = new ArrayList<>();
    private long nextCheckNanos = Long.MAX_VALUE;
    private long lastPollNanos = Long.MIN_VALUE / 2;
    private int requiredResponses;

    /**
     * Creates the protocol.
     *
     * @param localRanges supplies the ranges of all local protocols
     * @param contains tests whether this node has everything in a range
     */
    InitialSync(Supplier<List<ProtocolRange>> localRanges, Predicate<ProtocolRange> contains) {
        this.localRanges = localRanges;
        this.contains = contains;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextCheckNanos;
    }

    @Override
    public void handle(Input<Message, Await> input, ProtocolContext context, List<Effect<Message>> effects) {
        switch (input) {
            case Input.CommandReceived<Message, Await>(long id, Await(long timeoutNanos)) -> {
                if (waits.size() >= MAX_WAITS)
                    throw new IllegalArgumentException("too many pending initial syncs: the limit is " + MAX_WAITS);
                long deadlineNanos = context.nowNanos() + Math.clamp(timeoutNanos, 0, Long.MAX_VALUE / 4);
                waits.add(new Wait(id, deadlineNanos, new LinkedHashMap<>()));
                lastPollNanos = Long.MIN_VALUE / 2; // this caller needs fresh responses
            }
            case Input.Received<Message, Await>(Address from, Message message) -> {
                if (message.isRequest())
                    effects.add(new Effect.Send<>(from, new Message(false, localRanges.get()), true));
                else for (Wait wait : waits) onResponse(wait, from, message.ranges());
            }
            case Input.MembershipChanged<Message, Await>(
                    MemberChanged(var kind, Member member, Member before, var evidence)) -> {
                if (before == null || member.isLive() && member.generation() == before.generation()) return;
                for (Wait wait : waits) wait.missing.remove(before.address());
            }
            default -> {}
        }
        if (waits.isEmpty()) return;
        if (context.nowNanos() - lastPollNanos >= POLL_INTERVAL_NANOS) poll(context, effects);
        waits.removeIf(wait -> tryFinish(wait, context, effects));
        nextCheckNanos = waits.isEmpty() ? Long.MAX_VALUE : context.nowNanos() + CHECK_INTERVAL_NANOS;
    }

    /** Polls the members that have responded, and others until there are enough. */
    private void poll(ProtocolContext context, List<Effect<Message>> effects) {
        lastPollNanos = context.nowNanos();
        requiredResponses = Math.min(REQUIRED_RESPONSES, context.liveMembers() - 1);
        Set<Address> targets = new LinkedHashSet<>();
        for (Wait wait : waits) targets.addAll(wait.missing.keySet());
        for (Address peer : context.samplePeers(2 * REQUIRED_RESPONSES))
            if (targets.size() < requiredResponses) targets.add(peer);
        for (Address peer : targets) effects.add(new Effect.Send<>(peer, new Message(true, List.of()), true));
    }

    private static void onResponse(Wait wait, Address from, List<ProtocolRange> remote) {
        List<ProtocolRange> before = wait.missing.get(from);
        if (before == null) {
            if (wait.missing.size() < REQUIRED_RESPONSES) wait.missing.put(from, new ArrayList<>(remote));
            return;
        }
        // Stop waiting for sources that the member no longer lists: they have expired.
        Set<Long> sources = new HashSet<>();
        for (ProtocolRange range : remote) sources.add(range.range().source());
        before.removeIf(range -> !sources.contains(range.range().source()));
    }

    private boolean tryFinish(Wait wait, ProtocolContext context, List<Effect<Message>> effects) {
        int missing = 0;
        for (List<ProtocolRange> ranges : wait.missing.values()) {
            ranges.removeIf(contains);
            missing += ranges.size();
        }
        int peerCount = context.liveMembers() - 1;
        boolean enoughResponses = peerCount == 0
                ? !context.isJoining()
                : requiredResponses > 0 && wait.missing.size() >= requiredResponses;
        if (enoughResponses && missing == 0) {
            effects.add(new Effect.Complete<>(wait.id));
            return true;
        }
        if (context.nowNanos() < wait.deadlineNanos) return false;
        String reason = peerCount == 0
                ? "no seed has responded yet"
                : !enoughResponses
                        ? "too few members have responded"
                        : "still missing data from " + missing + " sources";
        effects.add(new Effect.Reject<>(wait.id, reason));
        return true;
    }
}
