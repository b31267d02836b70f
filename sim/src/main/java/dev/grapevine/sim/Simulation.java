package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Input;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs machines on a virtual network and in virtual time. Everything follows from the seed. The same program with the
 * same seed has the same events, in the same order and with the same bytes, in every run and on every JVM;
 * {@link #traceHash} shows it.
 *
 * <p>Only one thread may use a simulation. Many simulations may run side by side.
 *
 * <pre>{@code
 * Simulation sim = Simulation.of(1);
 * Host a = sim.add(start -> new MyMachine(start.address(), start.random()));
 * sim.network().link(Link.LAN.loss(0.1));
 * sim.command(a, new MyMachine.Say("hello"));
 * sim.runFor(Duration.ofSeconds(10));
 * }</pre>
 */
public final class Simulation {
    private final long seed;
    private final SplittableGenerator hostRandom;
    private final SplittableGenerator scenarioRandom;
    private final EventQueue agenda = new EventQueue();
    private final TraceHash hash = new TraceHash();
    private final Network network = new Network();
    private final UdpTransport datagrams = new UdpTransport(this);
    private final TcpTransport streams = new TcpTransport(this);
    private final MachineDriver processes = new MachineDriver(this);
    private final List<Host> hosts = new ArrayList<>();
    private final List<Host> hostView = Collections.unmodifiableList(hosts);
    private final Map<Address, Host> byAddress = new HashMap<>(); // looked up, never iterated
    private Observer[] observers = {};
    private long nowNanos;
    private long events;
    private long nextCommand;

    private Simulation(long seed) {
        this.seed = seed;
        SplittableGenerator root = Rng.generator(seed);
        hostRandom = root.split();
        scenarioRandom = root.split();
    }

    /** An empty network. All its random numbers come from {@code seed}. */
    public static Simulation of(long seed) {
        return new Simulation(seed);
    }

    /** Adds a host with its own address in 10.0.0.0/8, port 7946. Its machine starts now. */
    public Host add(MachineFactory factory) {
        return add(Address.ipv4(0x0A00_0001 + hosts.size(), 7946), factory);
    }

    /**
     * Adds a host. Its machine starts now.
     *
     * @throws IllegalArgumentException if another host has the address
     */
    public Host add(Address address, MachineFactory factory) {
        return add(address, factory, Duration.ZERO);
    }

    /** Adds a host whose machine starts after {@code delay}. */
    public Host add(Address address, MachineFactory factory, Duration delay) {
        if (byAddress.containsKey(address))
            throw new IllegalArgumentException(address + " already belongs to " + byAddress.get(address));
        Host host = new Host(hosts.size(), address, factory, hostRandom.split());
        hosts.add(host);
        byAddress.put(address, host);
        agenda.add(nowNanos + delay.toNanos(), EventQueue.BOOT, host.index, host.epoch, null);
        return host;
    }

    /** The hosts in the order of adding. */
    public List<Host> hosts() {
        return hostView;
    }

    /** The network between the hosts. */
    public Network network() {
        return network;
    }

    /** Random numbers for the scenario, for example when to crash which host; independent of the hosts' own. */
    public SplittableGenerator random() {
        return scenarioRandom;
    }

    /** The seed of this run. */
    public long seed() {
        return seed;
    }

    /** Virtual time, nanoseconds since the run began. */
    public long nowNanos() {
        return nowNanos;
    }

    /** How many events were taken from the agenda. */
    public long events() {
        return events;
    }

    /** A hash of everything that has happened so far. */
    public long traceHash() {
        return hash.value();
    }

    /** Adds an observer, which sees everything from now on. */
    public void observe(Observer observer) {
        observers = java.util.Arrays.copyOf(observers, observers.length + 1);
        observers[observers.length - 1] = observer;
    }

    /** Gives a command to a host's machine, now. The command is refused if the host runs none. */
    public CommandResult command(Host host, Command command) {
        CommandResult reply = new CommandResult();
        agenda.add(
                nowNanos,
                EventQueue.COMMAND,
                host.index,
                host.epoch,
                new MachineDriver.Asked(nextCommand++, command, reply));
        return reply;
    }

    /** Runs an action after {@code delay}: a fault, a change, a check. */
    public void after(Duration delay, Runnable action) {
        at(nowNanos + delay.toNanos(), action);
    }

    /**
     * Runs an action at a moment of virtual time.
     *
     * @throws IllegalArgumentException if that moment has passed
     */
    public void at(long atNanos, Runnable action) {
        if (atNanos < nowNanos) throw new IllegalArgumentException(atNanos + " ns is before now, " + nowNanos + " ns");
        agenda.add(atNanos, EventQueue.ACTION, -1, 0, action);
    }

    /** Runs the next event; false if there is none. */
    public boolean step() {
        if (!agenda.poll()) return false;
        nowNanos = agenda.atNanos;
        events++;
        dispatch(agenda.kind, agenda.host, agenda.epoch, agenda.item);
        return true;
    }

    /** Runs for this much virtual time. */
    public void runFor(Duration time) {
        runUntilNanos(nowNanos + time.toNanos());
    }

    /** Runs until a moment of virtual time, including the events of that very moment. */
    public void runUntilNanos(long untilNanos) {
        while (agenda.nextNanos() <= untilNanos) step();
        nowNanos = Math.max(nowNanos, untilNanos);
    }

    /**
     * Runs until {@code condition} holds, but no longer than {@code limit}. Checks the condition after every event.
     *
     * @return whether it holds
     */
    public boolean runUntil(BooleanSupplier condition, Duration limit) {
        long until = nowNanos + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (agenda.nextNanos() > until) {
                nowNanos = Math.max(nowNanos, until);
                return false;
            }
            step();
        }
        return true;
    }

    // Faults.

    /** Ends a host's process. Its streams are reset, and new connections are refused. */
    public void crash(Host host) {
        processes.stop(host, Host.State.CRASHED);
    }

    /** Switches a host off. It is silent from now on. */
    public void powerOff(Host host) {
        processes.stop(host, Host.State.OFF);
    }

    /** Starts a new machine on a stopped host, with the disk that the last one left. */
    public void restart(Host host) {
        processes.boot(host);
    }

    /** Starts a new machine on a stopped host whose disk is lost. */
    public void restartWithoutDisk(Host host) {
        host.disk.wipe();
        processes.boot(host);
    }

    /** A copy of a host's disk, for {@link #restart(Host, Disk)}. */
    public Disk backup(Host host) {
        return host.disk.copy();
    }

    /** Starts a new machine on a stopped host, with an earlier copy of its disk, or another host's. */
    public void restart(Host host, Disk backup) {
        host.disk.becomes(backup);
        processes.boot(host);
    }

    /** Freezes a machine. Its inputs wait. */
    public void pause(Host host) {
        processes.pause(host);
    }

    /**
     * Puts a whole computer to sleep. As {@link #pause}, but its clock stops too, so that the machine cannot notice.
     */
    public void suspend(Host host) {
        processes.pause(host);
        host.suspended = host.state() == Host.State.PAUSED;
    }

    /** Lets a paused machine run again, and tells it how long it slept. */
    public void resume(Host host) {
        processes.resume(host);
    }

    /**
     * Holds back a host's datagrams in both directions, and its streams, while its machine runs on unaware: the anomaly
     * of Lifeguard's experiments.
     */
    public void block(Host host) {
        if (!host.blocked) happened(host, "blocked");
        host.blocked = true;
    }

    /** Lets the held-back traffic pass, and all that follows. */
    public void unblock(Host host) {
        if (!host.blocked) return;
        happened(host, "unblocked");
        host.blocked = false;
        datagrams.flush(host);
        for (Packet held; (held = host.heldIn.poll()) != null; )
            processes.give(host, new Input.Datagram(held.from, held.bytes), held);
    }

    /** Makes a host take this long for every input, while others wait. {@code 0} ends it. */
    public void slow(Host host, Duration cost) {
        happened(host, "slow by " + cost);
        host.costNanos = cost.toNanos();
    }

    /** Makes a host's clocks run faster by so many billionths (slower if negative). */
    public void drift(Host host, long ppb) {
        happened(host, "drifts by " + ppb + " ppb");
        host.clock.drift(nowNanos, ppb);
        processes.wake(host);
    }

    /** A host's wall clock, milliseconds since 1970. */
    public long epochMillis(Host host) {
        return processes.wallMillis(host);
    }

    /** Shifts a host's wall clock by so many milliseconds. */
    public void setWallOffset(Host host, long millis) {
        host.wallOffsetMillis = millis;
        host.wallClockDueNanos = 0;
    }

    /** Loses part of what a host sends, beyond the loss of its links. */
    public void loseSent(Host host, Loss loss) {
        happened(host, "loses what it sends: " + loss);
        host.lossOut = loss;
    }

    /** Loses part of what a host receives, beyond the loss of its links. */
    public void loseReceived(Host host, Loss loss) {
        happened(host, "loses what it gets: " + loss);
        host.lossIn = loss;
    }

    /** Limits a host's uplink, bytes per second with headers; {@code 0} for no limit. */
    public void bandwidth(Host host, long bytesPerSecond) {
        if (bytesPerSecond < 0) throw new IllegalArgumentException(bytesPerSecond + " bytes per second");
        host.bytesPerSecond = bytesPerSecond;
    }

    /** Delivers a datagram that no host has sent, with any sender's address. */
    public void inject(Address from, Address to, ByteBuffer packet) {
        Host receiver = byAddress.get(to);
        if (receiver == null) return;
        hash.add(packet.array(), packet.arrayOffset() + packet.position(), packet.remaining());
        agenda.add(nowNanos, EventQueue.DATAGRAM, receiver.index, 0, datagrams.packet(from, receiver, to, packet));
    }

    /** Gives a host another address. Packets on their way to the old one are lost, unless another host has taken it. */
    public void move(Host host, Address address) {
        Host other = byAddress.get(address);
        if (other != null && other != host) throw new IllegalArgumentException(address + " belongs to " + other);
        happened(host, "moves to " + address);
        byAddress.remove(host.address);
        byAddress.put(address, host);
        host.address = address;
    }

    /** Swaps the addresses of two hosts, so that each receives the other's packets. */
    public void swapAddresses(Host one, Host other) {
        happened(one, "swaps addresses with " + other);
        Address address = one.address;
        one.address = other.address;
        other.address = address;
        byAddress.put(one.address, one);
        byAddress.put(other.address, other);
    }

    // For the parts of the network.

    EventQueue agenda() {
        return agenda;
    }

    TraceHash hash() {
        return hash;
    }

    UdpTransport datagrams() {
        return datagrams;
    }

    TcpTransport streams() {
        return streams;
    }

    Observer[] observers() {
        return observers;
    }

    @Nullable
    Host hostAt(Address address) {
        return byAddress.get(address);
    }

    /** Runs an action at a moment, on behalf of a host. */
    void schedule(long atNanos, Host host, Runnable action) {
        agenda.add(atNanos, EventQueue.STREAM, host.index, 0, action);
    }

    void give(Host host, Input input) {
        processes.give(host, input, null);
    }

    void dropped(Host from, Address to, int sizeBytes, DropReason why) {
        hash.add(why.ordinal());
        for (Observer observer : observers) observer.dropped(nowNanos, from, to, sizeBytes, why);
    }

    void happened(Host host, String what) {
        hash.add(nowNanos);
        hash.add(what);
        for (Observer observer : observers) observer.hostEvent(nowNanos, host, what);
    }

    private void dispatch(byte kind, int index, int epoch, @Nullable Object item) {
        switch (kind) {
            case EventQueue.TICK -> processes.tick(hosts.get(index), epoch);
            case EventQueue.DATAGRAM -> arrive(hosts.get(index), (Packet) held(item));
            case EventQueue.STREAM, EventQueue.ACTION -> ((Runnable) held(item)).run();
            case EventQueue.COMMAND -> processes.ask(hosts.get(index), epoch, (MachineDriver.Asked) held(item));
            case EventQueue.RESOLVED -> processes.resolved(hosts.get(index), epoch, (Input.Resolved) held(item));
            case EventQueue.BOOT -> processes.bootIfNew(hosts.get(index), epoch);
            case EventQueue.WORK -> processes.work(hosts.get(index), epoch);
            default -> throw new IllegalStateException("kind " + kind);
        }
    }

    private static Object held(@Nullable Object item) {
        if (item == null) throw new IllegalStateException("an entry of the agenda lacks its item");
        return item;
    }

    private void arrive(Host planned, Packet packet) {
        Host host = planned.address.equals(packet.to) ? planned : byAddress.get(packet.to);
        if (host == null || !host.isUp()) {
            dropped(
                    hosts.get(packet.fromHost),
                    packet.to,
                    packet.sizeBytes,
                    host == null ? DropReason.NO_SUCH_HOST : DropReason.NO_LISTENER);
            datagrams.release(packet);
        } else if (host.blocked) {
            host.heldIn.add(packet);
        } else {
            processes.give(host, new Input.Datagram(packet.from, packet.bytes), packet);
        }
    }
}
