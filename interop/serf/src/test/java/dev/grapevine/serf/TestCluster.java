package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.serf.types.NodeAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * Runs Serf machines in virtual time. Packets carry the encoded bytes and are subject to latency, loss and partitions;
 * streams are ordered and reliable until partitioned. The seed determines the whole run.
 */
final class TestCluster {
    static final long MILLI = 1_000_000L;
    static final long SECOND = 1_000_000_000L;

    /** A node and the events that its application received. */
    static final class Member {
        final String name;
        final Address address;
        final SerfMachine machine;
        final long startNanos;
        final List<SerfEvent> events = new ArrayList<>();
        final Map<Long, Object> results = new LinkedHashMap<>();
        final Map<Long, String> rejections = new LinkedHashMap<>();
        boolean up = true;
        int side;
        long wakeNanos = Long.MAX_VALUE;
        long datagrams;
        long bytes;
        long lastCommand;
        BiConsumer<Address, ByteBuffer> onDatagramSent = (to, packet) -> {};

        Member(String name, Address address, SerfMachine machine, long startNanos) {
            this.name = name;
            this.address = address;
            this.machine = machine;
            this.startNanos = startNanos;
        }

        <T extends SerfEvent> List<T> eventsOf(Class<T> type) {
            return events.stream().filter(type::isInstance).map(type::cast).toList();
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private record ScheduledTask(long atNanos, long order, Runnable run) implements Comparable<ScheduledTask> {
        @Override
        public int compareTo(ScheduledTask other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime == 0 ? Long.compare(order, other.order) : byTime;
        }
    }

    /** One end of a stream. */
    private record StreamEnd(Member member, long stream) {}

    final List<Member> members = new ArrayList<>();
    final RandomGenerator random;
    private final PriorityQueue<ScheduledTask> queue = new PriorityQueue<>();
    private final Map<Address, Member> listeners = new LinkedHashMap<>();
    private final Map<StreamEnd, StreamEnd> streams = new LinkedHashMap<>();
    private final Effects effects = new Effects();
    private long nowNanos;
    private long order;
    private long accepted;
    double loss;

    TestCluster(long seed) {
        random = RandomGeneratorFactory.<RandomGenerator.SplittableGenerator>of("L64X128MixRandom")
                .create(seed);
    }

    long now() {
        return nowNanos;
    }

    static Address address(int index) {
        return Address.ipv4(0x7F14_0000 + index, 7946);
    }

    static SerfSettings settings(String name, Address address) {
        return SerfSettings.of(name, NodeAddress.of(address));
    }

    Member add(int index) {
        return add(settings("n" + index, address(index)));
    }

    Member add(SerfSettings settings) {
        RandomGenerator generator = ((RandomGenerator.SplittableGenerator) random).split();
        Member member = new Member(
                settings.name(), settings.address().address(), new SerfMachine(settings, generator), nowNanos);
        members.add(member);
        listeners.put(member.address, member);
        handle(member, new Input.WallClock(0));
        return member;
    }

    /** Adds {@code count} nodes and joins them through the first one. */
    void grow(int count) {
        for (int i = 0; i < count; i++) add(members.size() + 1);
        for (Member member : members.subList(1, members.size())) join(member, members.get(0));
    }

    void join(Member member, Member to) {
        command(member, new SerfCommand.Join(List.of(to.address.toString()), false));
    }

    long command(Member member, SerfCommand command) {
        long id = ++member.lastCommand;
        handle(member, new Input.CommandReceived(id, command));
        return id;
    }

    /** Kills a member like kill -9, without a graceful leave. */
    void kill(Member member) {
        member.up = false;
        listeners.remove(member.address, member);
        streams.entrySet().removeIf(entry -> {
            if (entry.getKey().member != member) return false;
            StreamEnd other = entry.getValue();
            at(nowNanos + MILLI, () -> closed(other, CloseReason.RESET));
            return true;
        });
    }

    void partition(Predicate<Member> otherSide) {
        for (Member member : members) member.side = otherSide.test(member) ? 1 : 0;
    }

    void heal() {
        for (Member member : members) member.side = 0;
    }

    private void at(long atNanos, Runnable run) {
        queue.add(new ScheduledTask(atNanos, order++, run));
    }

    void run(long nanos) {
        long until = nowNanos + nanos;
        while (true) {
            ScheduledTask due = queue.peek();
            if (due == null || due.atNanos > until) break;
            queue.poll();
            nowNanos = due.atNanos;
            due.run.run();
        }
        nowNanos = until;
    }

    /** Runs until {@code done}, checked every 100 ms. Returns the elapsed time, or -1 after {@code nanos}. */
    long runUntil(long nanos, java.util.function.BooleanSupplier done) {
        long start = nowNanos;
        while (nowNanos - start < nanos) {
            if (done.getAsBoolean()) return nowNanos - start;
            run(100 * MILLI);
        }
        return done.getAsBoolean() ? nowNanos - start : -1;
    }

    private long latency() {
        return 200_000L + random.nextLong(MILLI);
    }

    void handle(Member member, Input input) {
        if (!member.up) return;
        member.machine.handle(input, nowNanos - member.startNanos, effects);
        List<Effect> pending = new ArrayList<>(effects.list());
        for (Effect effect : pending) perform(member, effect);
        effects.clear();
        wake(member);
    }

    private void wake(Member member) {
        long deadline = member.machine.nextDeadlineNanos();
        if (deadline == Long.MAX_VALUE) return;
        long atNanos = Math.max(nowNanos, deadline + member.startNanos);
        if (atNanos >= member.wakeNanos) return;
        member.wakeNanos = atNanos;
        at(atNanos, () -> {
            if (member.wakeNanos != atNanos) return;
            member.wakeNanos = Long.MAX_VALUE;
            handle(member, new Input.Tick());
        });
    }

    private static ByteBuffer copy(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
    }

    private void perform(Member from, Effect effect) {
        switch (effect) {
            case Effect.SendDatagram(Address to, ByteBuffer packet) -> {
                from.datagrams++;
                from.onDatagramSent.accept(to, packet.duplicate());
                from.bytes += packet.remaining();
                if (random.nextDouble() < loss) return;
                ByteBuffer carried = copy(packet);
                at(nowNanos + latency(), () -> {
                    Member receiver = reach(from, to);
                    if (receiver != null) handle(receiver, new Input.Datagram(from.address, carried));
                });
            }
            case Effect.OpenStream(long stream, Address to, long timeoutNanos) -> open(from, stream, to, timeoutNanos);
            case Effect.WriteStream(long stream, ByteBuffer bytes) -> {
                from.bytes += bytes.remaining();
                ByteBuffer carried = copy(bytes);
                // Deliver in two chunks, as TCP may.
                int half = carried.remaining() / 2;
                ByteBuffer first = carried.slice(0, half);
                ByteBuffer second = carried.slice(half, carried.remaining() - half);
                long arrival = nowNanos + 2 * MILLI;
                StreamEnd here = new StreamEnd(from, stream);
                at(arrival, () -> carry(here, other -> new Input.StreamBytes(other, first)));
                at(arrival, () -> carry(here, other -> new Input.StreamBytes(other, second)));
            }
            case Effect.EndStream(long stream) ->
                at(nowNanos + 2 * MILLI, () -> carry(new StreamEnd(from, stream), Input.StreamEnded::new));
            case Effect.CloseStream(long stream) -> {
                StreamEnd here = new StreamEnd(from, stream);
                at(nowNanos + 2 * MILLI, () -> {
                    StreamEnd other = streams.remove(here);
                    if (other == null) return;
                    streams.remove(other);
                    handle(here.member, new Input.StreamClosed(here.stream, CloseReason.LOCAL));
                    if (reach(here.member, other.member.address) == other.member)
                        handle(other.member, new Input.StreamClosed(other.stream, CloseReason.REMOTE));
                });
            }
            case Effect.Publish(Event event) -> from.events.add((SerfEvent) event);
            case Effect.Complete(long id, Object result) -> from.results.put(id, result);
            case Effect.Reject reject -> from.rejections.put(reject.id(), reject.message());
            case Effect.Resolve(String host, int port) ->
                at(nowNanos + MILLI, () -> handle(from, new Input.Resolved(host, port, List.of())));
        }
    }

    private @Nullable Member reach(Member from, Address to) {
        Member receiver = listeners.get(to);
        return receiver == null || receiver.side != from.side || !receiver.up ? null : receiver;
    }

    private void open(Member from, long stream, Address to, long timeoutNanos) {
        Member listener = listeners.get(to);
        boolean cut = listener != null && listener.side != from.side;
        if (cut) {
            at(nowNanos + timeoutNanos, () -> handle(from, new Input.StreamClosed(stream, CloseReason.TIMED_OUT)));
            return;
        }
        at(nowNanos + 2 * MILLI, () -> {
            Member receiver = reach(from, to);
            if (receiver == null) {
                handle(from, new Input.StreamClosed(stream, CloseReason.REFUSED));
                return;
            }
            StreamEnd here = new StreamEnd(from, stream);
            StreamEnd there = new StreamEnd(receiver, --accepted);
            streams.put(here, there);
            streams.put(there, here);
            handle(receiver, new Input.StreamAccepted(there.stream, from.address));
            handle(from, new Input.StreamConnected(stream));
        });
    }

    private void carry(StreamEnd here, java.util.function.LongFunction<Input> input) {
        StreamEnd other = streams.get(here);
        if (other == null || reach(here.member, other.member.address) != other.member) return;
        handle(other.member, input.apply(other.stream));
    }

    private void closed(StreamEnd end, CloseReason reason) {
        streams.remove(end);
        handle(end.member, new Input.StreamClosed(end.stream, reason));
    }

    @SuppressWarnings("unchecked")
    List<SerfMember> view(Member member) {
        long id = command(member, new SerfCommand.Members());
        return (List<SerfMember>) java.util.Objects.requireNonNull(member.results.remove(id));
    }

    MemberStatus status(Member viewer, String name) {
        for (SerfMember member : view(viewer)) if (member.name().equals(name)) return member.status();
        return MemberStatus.NONE;
    }

    List<Member> up() {
        return members.stream().filter(member -> member.up).toList();
    }

    /** Returns whether each of these members sees exactly these members as alive. */
    boolean allSeeAlive(List<Member> alive) {
        for (Member viewer : alive) {
            int count = 0;
            for (SerfMember member : view(viewer)) if (member.status() == MemberStatus.ALIVE) count++;
            if (count != alive.size()) return false;
            for (Member expected : alive) if (status(viewer, expected.name) != MemberStatus.ALIVE) return false;
        }
        return true;
    }

    SerfStats stats(Member member) {
        long id = command(member, new SerfCommand.Stats());
        return (SerfStats) java.util.Objects.requireNonNull(member.results.remove(id));
    }
}
