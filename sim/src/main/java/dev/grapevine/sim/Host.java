package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/** A place on the virtual network that runs a machine, with its own clock, disk, queues and random numbers. */
public final class Host {
    /**
     * An input that waits because the machine is paused, blocked or busy. A datagram keeps its packet until it is
     * handled.
     */
    record Waiting(Input input, @Nullable Packet packet) {}

    /** The state of a host's machine. */
    public enum State {
        /** The host was added, but its machine has not started yet. */
        WAITING,
        /** The machine runs. */
        RUNNING,
        /** The machine is stopped for a while, and notices that afterwards (SIGSTOP, a long garbage collection). */
        PAUSED,
        /** The process ended. The host refuses connections. */
        CRASHED,
        /** The host is silent. */
        OFF
    }

    final int index;
    final MachineFactory factory;
    final SplittableGenerator machineRandom;
    final SplittableGenerator linkRandom;
    final HostClock clock = new HostClock();
    final Disk disk = new Disk();
    final Traffic traffic = new Traffic();
    final ArrayDeque<Waiting> backlog = new ArrayDeque<>();
    final ArrayDeque<Packet> heldBack = new ArrayDeque<>();
    final ArrayDeque<Packet> heldIn = new ArrayDeque<>();
    final Map<Long, TcpEndpoint> streams = new HashMap<>(); // looked up by id; iterated only in the order of ids
    Address address;
    State state = State.WAITING;

    @Nullable
    Machine machine;

    int epoch;
    int boots;
    long tickAtNanos = Long.MAX_VALUE;
    long wallClockDueNanos; // by the host's own clock
    long pausedAtNanos;
    long waitingBytes;
    boolean blocked;
    boolean suspended;
    long costNanos;
    long busyUntilNanos;
    boolean workScheduled;
    boolean tickWaits;
    long wallOffsetMillis;
    Loss lossOut = Loss.NONE;
    Loss lossIn = Loss.NONE;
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

    /** The host's place in the order of adding, from 0. */
    public int index() {
        return index;
    }

    /** The current address of this host. */
    public Address address() {
        return address;
    }

    /** The current state of the host's machine. */
    public State state() {
        return state;
    }

    /** Whether the host's machine runs (paused counts as not running). */
    public boolean isRunning() {
        return state == State.RUNNING;
    }

    /** Whether the host has a machine, running or paused. */
    public boolean isUp() {
        return state == State.RUNNING || state == State.PAUSED;
    }

    /** Whether the host's traffic waits, the host loses more than its links do, or its machine is slow. */
    public boolean isImpaired() {
        return blocked || costNanos > 0 || !lossOut.equals(Loss.NONE) || !lossIn.equals(Loss.NONE);
    }

    /** How often this host has started a machine. */
    public int boots() {
        return boots;
    }

    /** The machine; null while there is none. Read it, but never call {@code handle}. */
    public @Nullable Machine machine() {
        return machine;
    }

    /** The traffic that the host has sent and received since it was added. */
    public Traffic traffic() {
        return traffic;
    }

    @Override
    public String toString() {
        return "host " + index + " at " + address;
    }
}
