package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** Runs Serf machines in the simulator, and lets a test hand any input to one of them at once. */
final class TestCluster {
    static final long MILLI = 1_000_000L;
    static final long SECOND = 1_000_000_000L;

    /** Carries any input through the simulator, which takes only commands. */
    private record Injected(Input input) implements Command {}

    /** A node and the events that its application received. */
    static final class Member implements Machine {
        final String name;
        final Address address;
        final SerfMachine machine;
        final Host host;
        final List<SerfEvent> events = new ArrayList<>();
        final Map<Long, Object> results = new LinkedHashMap<>();
        final Map<Long, String> rejections = new LinkedHashMap<>();
        boolean up = true;
        long datagrams;
        long bytes;
        long nowNanos; // of the last input
        BiConsumer<Address, ByteBuffer> onDatagramSent = (to, packet) -> {};

        Member(String name, Address address, SerfMachine machine, Simulation sim) {
            this.name = name;
            this.address = address;
            this.machine = machine;
            host = sim.add(address, start -> this);
        }

        @Override
        public void handle(Input input, long nowNanos, Effects effects) {
            this.nowNanos = nowNanos;
            machine.handle(
                    input instanceof Input.CommandReceived(long id, Injected(Input inner)) ? inner : input,
                    nowNanos,
                    effects);
        }

        @Override
        public long nextDeadlineNanos() {
            return machine.nextDeadlineNanos();
        }

        <T extends SerfEvent> List<T> eventsOf(Class<T> type) {
            return events.stream().filter(type::isInstance).map(type::cast).toList();
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private static final Link LINK = Link.LAN.latency(new Latency.Uniform(200_000, 1_200_000));

    final List<Member> members = new ArrayList<>();
    final RandomGenerator.SplittableGenerator random;
    private final Simulation sim;
    private long lastCommand;

    TestCluster(long seed) {
        sim = Simulation.of(seed);
        random = sim.random();
        loss(0);
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                record(members.get(host.index()), effect);
            }
        });
    }

    void loss(double probability) {
        sim.network().link(LINK.loss(probability));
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
        Address address = settings.address().address();
        // The simulator gives an address to one host only, even if that has crashed.
        for (Member old : members)
            if (old.host.address().equals(address))
                sim.move(old.host, Address.ipv4(0x7F15_0000 + members.size(), 7946));
        Member member = new Member(settings.name(), address, new SerfMachine(settings, random.split()), sim);
        members.add(member);
        run(0);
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
        long id = --lastCommand; // the simulator's own ids are positive
        handle(member, new Input.CommandReceived(id, command));
        return id;
    }

    /** Kills a member like kill -9, without a graceful leave. */
    void kill(Member member) {
        member.up = false;
        sim.crash(member.host);
    }

    void partition(Predicate<Member> otherSide) {
        int[] sides = members.stream()
                .mapToInt(member -> otherSide.test(member) ? 1 : 0)
                .toArray();
        sim.network().heal().partition(new Partition.Groups(sides));
    }

    void heal() {
        sim.network().heal();
    }

    void run(long nanos) {
        sim.runUntilNanos(sim.nowNanos() + nanos);
    }

    /** Runs until {@code done}, checked every 100 ms. Returns the elapsed time, or -1 after {@code nanos}. */
    long runUntil(long nanos, java.util.function.BooleanSupplier done) {
        long start = sim.nowNanos();
        while (sim.nowNanos() - start < nanos) {
            if (done.getAsBoolean()) return sim.nowNanos() - start;
            run(100 * MILLI);
        }
        return done.getAsBoolean() ? sim.nowNanos() - start : -1;
    }

    void handle(Member member, Input input) {
        sim.command(member.host, new Injected(input));
        run(0);
    }

    private static void record(Member from, Effect effect) {
        switch (effect) {
            case Effect.SendDatagram(Address to, ByteBuffer packet) -> {
                from.datagrams++;
                from.bytes += packet.remaining();
                from.onDatagramSent.accept(to, packet.duplicate());
            }
            case Effect.WriteStream write -> from.bytes += write.bytes().remaining();
            case Effect.Publish(Event event) -> from.events.add((SerfEvent) event);
            case Effect.Complete(long id, Object result) -> from.results.put(id, result);
            case Effect.Reject reject -> from.rejections.put(reject.id(), reject.message());
            default -> {}
        }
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
