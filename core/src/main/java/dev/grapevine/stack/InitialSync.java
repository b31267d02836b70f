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
 * Learns when this node has everything that the others had. It asks a few members for the marks of all protocols, and
 * waits until its own protocols have as much. If one of these members fails, nobody else may have what it had. Its answer
 * no longer counts, and another member is asked.
 */
public final class InitialSync implements Protocol<InitialSync.Message, InitialSync.Await> {
    /** Answered once this node has what the others had at this moment; refused after that time. */
    public record Await(long timeoutNanos) implements Command {}

    /** A mark of the protocol {@code number}. */
    record Had(int number, SequenceRange mark) {
        private Had pass(Fields f) {
            int protocol = f.u8(number);
            long source = f.i64(mark.source());
            long first = f.varint(mark.first());
            long last = first + f.varint(mark.last() - mark.first(), 0, Long.MAX_VALUE - first);
            return new Had(protocol, new SequenceRange(source, first, last));
        }
    }

    /** Asks for all marks, or answers with them. */
    record Message(boolean asks, List<Had> all) implements Encodable {
        static Message decode(ByteBuffer from) {
            return new Message(true, List.of()).visitFields(Fields.reader(from));
        }

        @Override
        public Message visitFields(Fields f) {
            Had example = new Had(0, new SequenceRange(0, 0, 0));
            return new Message(f.flag(asks), f.list(all, Integer.MAX_VALUE, 11, example, Had::pass));
        }
    }

    private static final int ENOUGH = 3; // answers
    private static final int MAX_WAITS = 1_000;
    private static final long CHECK_NANOS = 20_000_000;
    private static final long ASK_NANOS = 1_000_000_000;

    /** @param lacking by the member that has it */
    private record Wait(long id, long untilNanos, Map<Address, List<Had>> lacking) {}

    private final Supplier<List<Had>> marks;
    private final Predicate<Had> has;
    private final List<Wait> waits = new ArrayList<>();
    private long nextNanos = Long.MAX_VALUE;
    private long askedNanos = Long.MIN_VALUE / 2;
    private int needed; // answers

    /**
     * @param marks of all protocols of this node
     * @param has whether this node has as much as a mark says
     */
    InitialSync(Supplier<List<Had>> marks, Predicate<Had> has) {
        this.marks = marks;
        this.has = has;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }

    @Override
    public void handle(Input<Message, Await> input, ProtocolContext moment, List<Effect<Message>> effects) {
        switch (input) {
            case Input.CommandReceived<Message, Await>(long id, Await(long timeoutNanos)) -> {
                if (waits.size() >= MAX_WAITS) throw new IllegalArgumentException(MAX_WAITS + " callers wait already");
                long untilNanos = moment.nowNanos() + Math.clamp(timeoutNanos, 0, Long.MAX_VALUE / 4);
                waits.add(new Wait(id, untilNanos, new LinkedHashMap<>()));
                askedNanos = Long.MIN_VALUE / 2; // this caller needs new answers
            }
            case Input.Received<Message, Await>(Address from, Message message) -> {
                if (message.asks()) effects.add(new Effect.Send<>(from, new Message(false, marks.get()), true));
                else for (Wait wait : waits) answered(wait, from, message.all());
            }
            case Input.MembershipChanged<Message, Await>(
                    MemberChanged(var kind, Member member, Member before, var evidence)) -> {
                if (before == null || member.isLive() && member.generation() == before.generation()) return;
                for (Wait wait : waits) wait.lacking.remove(before.address());
            }
            default -> {}
        }
        if (waits.isEmpty()) return;
        if (moment.nowNanos() - askedNanos >= ASK_NANOS) ask(moment, effects);
        waits.removeIf(wait -> hasEnded(wait, moment, effects));
        nextNanos = waits.isEmpty() ? Long.MAX_VALUE : moment.nowNanos() + CHECK_NANOS;
    }

    /** Asks again those that have answered, and others until there are enough answers. */
    private void ask(ProtocolContext moment, List<Effect<Message>> effects) {
        askedNanos = moment.nowNanos();
        needed = Math.min(ENOUGH, moment.liveMembers() - 1);
        Set<Address> asked = new LinkedHashSet<>();
        for (Wait wait : waits) asked.addAll(wait.lacking.keySet());
        for (Address peer : moment.samplePeers(2 * ENOUGH)) if (asked.size() < needed) asked.add(peer);
        for (Address peer : asked) effects.add(new Effect.Send<>(peer, new Message(true, List.of()), true));
    }

    private static void answered(Wait wait, Address from, List<Had> theirs) {
        List<Had> before = wait.lacking.get(from);
        if (before == null) {
            if (wait.lacking.size() < ENOUGH) wait.lacking.put(from, new ArrayList<>(theirs));
            return;
        }
        // What that member no longer has itself has expired.
        Set<Long> sources = new HashSet<>();
        for (Had each : theirs) sources.add(each.mark().source());
        before.removeIf(each -> !sources.contains(each.mark().source()));
    }

    private boolean hasEnded(Wait wait, ProtocolContext moment, List<Effect<Message>> effects) {
        int lacking = 0;
        for (List<Had> each : wait.lacking.values()) {
            each.removeIf(has);
            lacking += each.size();
        }
        int others = moment.liveMembers() - 1;
        boolean asked = others == 0 ? !moment.isJoining() : needed > 0 && wait.lacking.size() >= needed;
        if (asked && lacking == 0) {
            effects.add(new Effect.Complete<>(wait.id));
            return true;
        }
        if (moment.nowNanos() < wait.untilNanos) return false;
        String reason = others == 0
                ? "no seed has answered yet"
                : !asked
                        ? "too few members have answered what they have"
                        : "this node still lacks what others have of " + lacking + " sources";
        effects.add(new Effect.Reject<>(wait.id, reason));
        return true;
    }
}
