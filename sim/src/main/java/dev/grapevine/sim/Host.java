package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/** A simulated host. It runs one machine and has its own clock, disk, queues and random generators. */
public final class Host {
    /**
     * An input queued while the machine is paused, blocked or busy. A datagram holds its pooled packet until it is
     * handled, and a command is not built until then.
     */
    record QueuedInput(Supplier<Input> input, @Nullable Packet packet) {}

    /** A timer of the process around the machine. */
    static final class Timer {
        final int epoch;
        final long dueLocalNanos;
        final Runnable action;
        long atNanos = Long.MAX_VALUE; // the virtual time for which it is scheduled

        Timer(int epoch, long dueLocalNanos, Runnable action) {
            this.epoch = epoch;
            this.dueLocalNanos = dueLocalNanos;
            this.action = action;
        }
    }

    /** The state of a host's machine. */
    public enum State {
        /** The host was added, but its machine has not started yet. */
        WAITING,
        /** The machine is running. */
        RUNNING,
        /** The process is stalled (SIGSTOP, a long GC pause) and can detect the pause afterwards. */
        PAUSED,
        /** The process has exited. The host refuses connections. */
        CRASHED,
        /** The host is powered off and does not respond. */
        OFF
    }

    final int index;
    final MachineFactory factory;
    final SplittableGenerator machineRandom;
    final SplittableGenerator linkRandom;
    final HostClock clock = new HostClock();
    final Disk disk = new Disk();
    final Traffic traffic = new Traffic();
    final ArrayDeque<QueuedInput> backlog = new ArrayDeque<>();
    final ArrayDeque<Runnable> submissions = new ArrayDeque<>(); // of commands, until their event
    final Set<Timer> timers = new LinkedHashSet<>(); // those that are scheduled for later
    final ArrayDeque<Runnable> overdueTimers = new ArrayDeque<>(); // until the pause ends
    final ArrayDeque<Packet> blockedOutbound = new ArrayDeque<>();
    final ArrayDeque<Packet> blockedInbound = new ArrayDeque<>();
    final Map<Long, TcpEndpoint> streams = new HashMap<>(); // looked up by id; iterated only in the order of ids
    Address address;

    /** The address of the other family, on a dual-stack host. */
    @Nullable
    Address secondAddress;

    /** The port mapping in front of the host, if any. */
    @Nullable
    Nat nat;

    boolean hasSidecar;
    State state = State.WAITING;

    @Nullable
    Machine machine;

    int epoch;
    int boots;
    long dueAtNanos; // the deadline of the machine, which may have moved past the queued tick
    long tickAtNanos = Long.MAX_VALUE;

    @Nullable
    String zone; // cached, since each packet asks; null after whatever may change it

    long wallClockDueNanos; // by the host's own clock
    long pausedAtNanos;
    long pausedAtLocalNanos; // on its monotonic clock
    long backlogBytes;
    boolean blocked;
    boolean suspended;
    long processingNanos;
    long busyUntilNanos;
    boolean workScheduled;
    boolean tickQueued;
    long wallOffsetMillis;
    Loss outboundLoss = Loss.NONE;
    Loss inboundLoss = Loss.NONE;
    long bytesPerSecond;
    long uplinkFreeNanos;
    long nextAcceptedStream = -1;
    int spins;
    long spinningAtNanos;

    Host(int index, Address address, MachineFactory factory, SplittableGenerator random) {
        this.index = index;
        this.address = address;
        this.factory = factory;
        machineRandom = random.split();
        linkRandom = random.split();
    }

    /** Returns the host's zero-based index, in the order in which hosts were added. */
    public int index() {
        return index;
    }

    /** Returns the zone of this host; empty if it has none. */
    public String zone() {
        if (zone == null) zone = factory.zone(index);
        return zone;
    }

    /** Returns the current address of this host. */
    public Address address() {
        return address;
    }

    /** Returns all current addresses of this host, one per family, starting with {@link #address}. */
    public List<Address> addresses() {
        return secondAddress == null ? List.of(address) : List.of(address, secondAddress);
    }

    /** Returns whether this host and another have an address family in common. */
    public boolean sharesFamilyWith(Host other) {
        return secondAddress != null || other.sourceFor(address) != null;
    }

    /** Returns this host's address in the family of {@code destination}, or null if it has none. */
    @Nullable
    Address sourceFor(Address destination) {
        return address.v6() == destination.v6() ? address : secondAddress;
    }

    boolean hasAddress(Address candidate) {
        return address.equals(candidate) || candidate.equals(secondAddress);
    }

    /** Returns the current state of the host's machine. */
    public State state() {
        return state;
    }

    /** Returns whether the host's machine is running and not paused. */
    public boolean isRunning() {
        return state == State.RUNNING;
    }

    /** Returns whether the host has a machine, running or paused. */
    public boolean isUp() {
        return state == State.RUNNING || state == State.PAUSED;
    }

    /** Returns whether the host is blocked, slowed down, or has packet loss in addition to that of its links. */
    public boolean isImpaired() {
        return blocked || processingNanos > 0 || !outboundLoss.equals(Loss.NONE) || !inboundLoss.equals(Loss.NONE);
    }

    /** Returns how many times this host has started a machine. */
    public int boots() {
        return boots;
    }

    /** Returns the machine, or null if the host is down. Callers may inspect it but must not call {@code handle}. */
    public @Nullable Machine machine() {
        return machine;
    }

    /** Returns the traffic that the host has sent and received since it was added. */
    public Traffic traffic() {
        return traffic;
    }

    @Override
    public String toString() {
        return "host " + index + " at " + address;
    }
}
