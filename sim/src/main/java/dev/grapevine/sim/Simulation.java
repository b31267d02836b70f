package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Input;
import dev.grapevine.sim.internal.Rng;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic discrete-event simulation that runs machines on a virtual network in virtual time. The same program
 * with the same seed produces the same events, in the same order and with the same bytes, on every JVM; compare {@link
 * #traceHash} to check.
 *
 * <p>Not thread-safe. Separate simulations may run in parallel.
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
    private final EventQueue eventQueue = new EventQueue();
    private final TraceHash hash = new TraceHash();
    private final Network network = new Network();
    private final UdpTransport udp = new UdpTransport(this);
    private final TcpTransport tcp = new TcpTransport(this);
    private final MachineDriver driver = new MachineDriver(this);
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

    /** Creates a simulation without hosts. All its randomness derives from {@code seed}. */
    public static Simulation of(long seed) {
        return new Simulation(seed);
    }

    /** Adds a host with its own address in 10.0.0.0/8, port 7946. Its machine starts now. */
    public Host add(MachineFactory factory) {
        return add(IpStack.IPV4.addresses(hosts.size()).getFirst(), factory);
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
        schedule(nowNanos + delay.toNanos(), () -> driver.bootIfNew(host));
        return host;
    }

    /** Returns the hosts in the order in which they were added. */
    public List<Host> hosts() {
        return hostView;
    }

    /** Returns the bytes that all hosts have sent to other zones than their present one; see {@link Traffic#bytesSentByZone}. */
    public long bytesBetweenZones() {
        long bytes = 0;
        for (Host host : hosts())
            for (Map.Entry<String, Long> sent : host.traffic.bytesSentByZone().entrySet())
                if (!sent.getKey().equals(host.zone())) bytes += sent.getValue();
        return bytes;
    }

    /** Returns the network between the hosts. */
    public Network network() {
        return network;
    }

    /**
     * Returns the generator for scenario decisions, such as which host to crash. It is independent of the hosts'
     * generators.
     */
    public SplittableGenerator random() {
        return scenarioRandom;
    }

    /** Returns the seed of this run. */
    public long seed() {
        return seed;
    }

    /** Returns the virtual time, in nanoseconds since the run began. */
    public long nowNanos() {
        return nowNanos;
    }

    /** Returns the number of events processed. */
    public long events() {
        return events;
    }

    /** Returns a hash of everything that has happened so far. */
    public long traceHash() {
        return hash.value();
    }

    /** Adds an observer for all subsequent events. */
    public void onEvent(Observer observer) {
        observers = Arrays.copyOf(observers, observers.length + 1);
        observers[observers.length - 1] = observer;
    }

    /** Submits a command to a host's machine at the current time. The command is rejected if the host is down. */
    public CommandResult command(Host host, Command command) {
        return commandLazily(host, () -> command);
    }

    /** Like {@link #command}, but builds the command only when its turn comes. */
    public CommandResult commandLazily(Host host, Supplier<Command> command) {
        CommandResult result = new CommandResult();
        long id = nextCommand++;
        int epoch = host.epoch;
        Runnable submission = () -> driver.submit(host, epoch, id, command, result);
        host.submissions.add(submission);
        schedule(nowNanos, () -> {
            if (host.submissions.remove(submission)) submission.run();
        });
        return result;
    }

    /**
     * Submits a host's {@linkplain #command commands} at once, and not with a later step. A machine that is paused or busy still
     * takes them later. Does nothing while a machine handles an input.
     */
    public void deliverCommands(Host host) {
        while (!driver.isHandling() && !host.submissions.isEmpty())
            host.submissions.remove().run();
    }

    /** Schedules an action, such as a fault or a check, after {@code delay}. */
    public void after(Duration delay, Runnable action) {
        at(nowNanos + delay.toNanos(), action);
    }

    /**
     * Sets a timer of a host's present process. It follows the host's monotonic clock, and waits for the end of a pause. It
     * also fires if the process has ended meanwhile.
     */
    public void after(Host host, Duration delay, Runnable action) {
        driver.setTimer(host, Math.max(0, TimeUnit.NANOSECONDS.convert(delay)), action);
    }

    /**
     * Schedules an action at a virtual time.
     *
     * @throws IllegalArgumentException if that time is in the past
     */
    public void at(long atNanos, Runnable action) {
        if (atNanos < nowNanos)
            throw new IllegalArgumentException("atNanos must not be before " + nowNanos + ": " + atNanos);
        schedule(atNanos, action);
    }

    /** Processes the next event. Returns false if there is none. */
    public boolean step() {
        if (!eventQueue.poll()) return false;
        nowNanos = eventQueue.atNanos;
        events++;
        dispatch(eventQueue.kind, eventQueue.host, eventQueue.epoch, eventQueue.item);
        return true;
    }

    /** Advances virtual time by the given duration. */
    public void runFor(Duration time) {
        runUntilNanos(nowNanos + time.toNanos());
    }

    /** Runs up to and including the given virtual time. */
    public void runUntilNanos(long untilNanos) {
        while (eventQueue.nextNanos() <= untilNanos) step();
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
            if (eventQueue.nextNanos() > until) {
                nowNanos = Math.max(nowNanos, until);
                return false;
            }
            step();
        }
        return true;
    }

    // Faults.

    /** Kills a host's process. Its connections are reset, and new ones are refused. */
    public void crash(Host host) {
        driver.stop(host, Host.State.CRASHED);
    }

    /** Powers a host off. Unlike a crash, this sends no TCP resets. */
    public void powerOff(Host host) {
        driver.stop(host, Host.State.OFF);
    }

    /** Restarts a stopped host with its disk intact. */
    public void restart(Host host) {
        driver.boot(host);
    }

    /** Restarts a stopped host with an empty disk. */
    public void restartWithoutDisk(Host host) {
        host.disk.wipe();
        driver.boot(host);
    }

    /** Returns a copy of a host's disk, for {@link #restart(Host, Disk)}. */
    public Disk backup(Host host) {
        return host.disk.copy();
    }

    /** Restarts a stopped host from a backup of its own disk or another host's. */
    public void restart(Host host, Disk backup) {
        host.disk.restoreFrom(backup);
        driver.boot(host);
    }

    /** Pauses a machine and queues its inputs. */
    public void pause(Host host) {
        driver.pause(host);
    }

    /**
     * Suspends a host. Unlike {@link #pause}, this also stops the monotonic clock, so the machine cannot detect it
     * there.
     */
    public void suspend(Host host) {
        driver.pause(host);
        host.suspended = host.state() == Host.State.PAUSED;
    }

    /** Resumes a paused machine and reports the length of the pause to it. */
    public void resume(Host host) {
        driver.resume(host);
    }

    /**
     * Queues a host's UDP and TCP traffic in both directions while its machine keeps running. This is the anomaly of
     * the Lifeguard experiments.
     */
    public void block(Host host) {
        if (!host.blocked) hostEvent(host, "blocked");
        host.blocked = true;
    }

    /** Ends a {@link #block} and releases the queued traffic. */
    public void unblock(Host host) {
        if (!host.blocked) return;
        hostEvent(host, "unblocked");
        host.blocked = false;
        udp.flush(host);
        for (Packet queued; (queued = host.blockedInbound.poll()) != null; )
            driver.deliver(host, new Input.Datagram(queued.from, queued.bytes), queued);
    }

    /** Makes each input take {@code cost} to process, while later inputs queue up. Zero restores full speed. */
    public void slow(Host host, Duration cost) {
        hostEvent(host, "slow by " + cost);
        host.processingNanos = cost.toNanos();
    }

    /** Sets the drift of a host's clocks, in parts per billion; negative is slower. */
    public void drift(Host host, long ppb) {
        hostEvent(host, "drifts by " + ppb + " ppb");
        host.clock.drift(nowNanos, ppb);
        driver.onDriftChanged(host);
    }

    /** Returns the nanoseconds since a host's machine started, on the host's monotonic clock. */
    public long machineNanos(Host host) {
        return host.clock.localNanos(nowNanos);
    }

    /** Returns the time that a correct wall clock shows, in epoch milliseconds. */
    public long epochMillis() {
        return MachineDriver.EPOCH_MILLIS + TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }

    /** Returns a host's wall-clock time in epoch milliseconds. */
    public long epochMillis(Host host) {
        return driver.wallMillis(host);
    }

    /** Sets the offset of a host's wall clock, in milliseconds. */
    public void setWallOffset(Host host, long millis) {
        host.wallOffsetMillis = millis;
        host.wallClockDueNanos = 0;
    }

    /** Sets a host's outbound packet loss, in addition to that of its links. */
    public void setOutboundLoss(Host host, Loss loss) {
        hostEvent(host, "outbound loss: " + loss);
        host.outboundLoss = loss;
    }

    /** Sets a host's inbound packet loss, in addition to that of its links. */
    public void setInboundLoss(Host host, Loss loss) {
        hostEvent(host, "inbound loss: " + loss);
        host.inboundLoss = loss;
    }

    /** Limits a host's uplink, bytes per second with headers; {@code 0} for no limit. */
    public void bandwidth(Host host, long bytesPerSecond) {
        if (bytesPerSecond < 0)
            throw new IllegalArgumentException("bytesPerSecond must not be negative: " + bytesPerSecond);
        host.bytesPerSecond = bytesPerSecond;
    }

    /** Injects a datagram with a spoofed source address. */
    public void inject(Address from, Address to, ByteBuffer packet) {
        Host receiver = byAddress.get(to);
        if (receiver == null) return;
        hash.add(packet.array(), packet.arrayOffset() + packet.position(), packet.remaining());
        eventQueue.add(nowNanos, EventQueue.DATAGRAM, receiver.index, 0, udp.packet(from, receiver, to, packet));
    }

    /** Changes a host's address. Packets in flight to the old address are lost unless another host has taken it. */
    public void move(Host host, Address address) {
        move(host, List.of(address));
    }

    /**
     * Replaces a host's addresses, for example with those of an {@link IpStack}.
     *
     * @param addresses one address, or one of each family
     * @throws IllegalArgumentException if there are more, or if another host has one of them
     */
    public void move(Host host, List<Address> addresses) {
        boolean isDual = addresses.size() == 2
                && addresses.getFirst().v6() != addresses.getLast().v6();
        if (addresses.size() != 1 && !isDual)
            throw new IllegalArgumentException("a host has one address, or one of each family: " + addresses);
        for (Address address : addresses) {
            Host other = byAddress.get(address);
            if (other != null && other != host) throw new IllegalArgumentException(address + " belongs to " + other);
        }
        hostEvent(host, "moves to " + addresses.getFirst() + (isDual ? " and " + addresses.getLast() : ""));
        for (Address address : host.addresses()) byAddress.remove(address);
        assign(host, addresses);
    }

    /** Swaps the addresses of two hosts, so that each receives the other's packets. */
    public void swapAddresses(Host first, Host other) {
        hostEvent(first, "swaps addresses with " + other);
        List<Address> addresses = first.addresses();
        assign(first, other.addresses());
        assign(other, addresses);
    }

    private void assign(Host host, List<Address> addresses) {
        host.address = addresses.getFirst();
        host.secondAddress = addresses.size() == 2 ? addresses.getLast() : null;
        for (Address address : addresses) byAddress.put(address, host);
    }

    /**
     * Puts a TCP proxy in front of a host, as a service mesh does. It accepts connections even while the process is
     * down, and passes one on only when the client has sent its first bytes. The machine sees the proxy's loopback
     * address as the source. UDP bypasses the proxy.
     */
    public void addSidecar(Host host) {
        hostEvent(host, "gets a sidecar");
        host.hasSidecar = true;
    }

    /** Ends {@link #addSidecar} for new connections. */
    public void removeSidecar(Host host) {
        hostEvent(host, "loses its sidecar");
        host.hasSidecar = false;
    }

    /**
     * Puts a host behind a port mapping, as {@code docker run -p} does; its address is the published one. Datagrams of
     * flows that it begins arrive from another port. Only their receiver can answer to that port, by UDP and within 30 s
     * of the flow's last datagram.
     */
    public void addPortMapping(Host host) {
        hostEvent(host, "gets a port mapping");
        if (host.nat == null) host.nat = new Nat();
    }

    /** Ends {@link #addPortMapping}. The translated port stops working at once. */
    public void removePortMapping(Host host) {
        hostEvent(host, "loses its port mapping");
        host.nat = null;
    }

    // Package-private access for the transports and the driver.

    EventQueue eventQueue() {
        return eventQueue;
    }

    TraceHash hash() {
        return hash;
    }

    UdpTransport udp() {
        return udp;
    }

    TcpTransport tcp() {
        return tcp;
    }

    Observer[] observers() {
        return observers;
    }

    @Nullable
    Host hostAt(Address address) {
        return byAddress.get(address);
    }

    /** Returns the host that a datagram is routed to: by its own address, or by the translated port of its NAT. */
    @Nullable
    Host datagramHostAt(Address address) {
        Host host = byAddress.get(address);
        if (host != null || address.port() != Nat.TRANSLATED_PORT) return host;
        for (Host candidate : hosts) {
            Address published = candidate.nat == null ? null : candidate.sourceFor(address);
            if (published != null && published.withPort(Nat.TRANSLATED_PORT).equals(address)) return candidate;
        }
        return null;
    }

    /** Schedules an action for a time that is known not to be in the past. */
    void schedule(long atNanos, Runnable action) {
        eventQueue.add(atNanos, EventQueue.ACTION, -1, 0, action);
    }

    void deliver(Host host, Input input) {
        driver.deliver(host, input, null);
    }

    void dropped(Host from, Address to, int sizeBytes, DropReason reason) {
        hash.add(reason.ordinal());
        for (Observer observer : observers) observer.dropped(nowNanos, from, to, sizeBytes, reason);
    }

    void hostEvent(Host host, String description) {
        hash.add(nowNanos);
        hash.add(description);
        for (Observer observer : observers) observer.hostEvent(nowNanos, host, description);
    }

    private void dispatch(byte kind, int index, int epoch, @Nullable Object item) {
        switch (kind) {
            case EventQueue.TICK -> driver.tick(hosts.get(index), epoch);
            case EventQueue.DATAGRAM -> arrive(hosts.get(index), (Packet) Objects.requireNonNull(item));
            case EventQueue.ACTION -> ((Runnable) Objects.requireNonNull(item)).run();
            default -> throw new IllegalStateException("kind " + kind);
        }
    }

    private void arrive(Host intended, Packet packet) {
        Host host = intended.address.equals(packet.to) ? intended : datagramHostAt(packet.to);
        if (host == null || !host.isUp()) {
            drop(packet, host == null ? DropReason.NO_SUCH_HOST : DropReason.NO_LISTENER);
        } else if (host.nat != null && !host.nat.admits(packet.from, packet.to.port(), nowNanos)) {
            drop(packet, DropReason.NO_NAT_FLOW);
        } else if (host.blocked) {
            host.blockedInbound.add(packet);
        } else {
            driver.deliver(host, new Input.Datagram(packet.from, packet.bytes), packet);
        }
    }

    private void drop(Packet packet, DropReason reason) {
        dropped(hosts.get(packet.fromHost), packet.to, packet.sizeBytes, reason);
        udp.release(packet);
    }
}
