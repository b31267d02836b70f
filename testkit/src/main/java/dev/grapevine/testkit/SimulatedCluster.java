package dev.grapevine.testkit;

import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.stack.ProtocolSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic simulation of a {@link Grapevine} cluster, on a virtual network and in virtual time. It runs the
 * production code, including the wire format. Time advances only while the test or a callback waits: in {@link #runFor}
 * or {@link #eventually}, in {@code join()} on a node's future, or in {@link Grapevine#awaitMembers}. Idle time costs
 * nothing. All randomness derives from the seed, so runs are reproducible.
 *
 * <p>Listeners run in virtual time and may wait too. An exception in a listener fails the test. In a request handler, a
 * job or a listener of a lock, only an {@link Error} does, such as a failed assertion. Calls from threads that
 * the test starts itself are rejected, since they would not be deterministic.
 */
public final class SimulatedCluster implements AutoCloseable {
    private static final long POLL_NANOS = 10_000_000;
    private static final int SEEDS = 3;

    private final VirtualNetwork network;
    private final Simulation simulation;
    private final VirtualTime time;
    private final List<VirtualHost> hosts = new ArrayList<>();
    private final List<Grapevine> nodes = new ArrayList<>(); // the latest process of each host
    private final List<Deployment<?>> deployments = new ArrayList<>();
    private final Map<Integer, SimulatedProcess> processes = new HashMap<>(); // the latest of each host; never iterated
    private @Nullable Consumer<SimulatedProcess> main;
    private IntFunction<Grapevine.Builder> settings;
    private IntFunction<IpStack> ipStacks = index -> IpStack.IPV4;
    private UnaryOperator<NodeSettings> adjustment = UnaryOperator.identity();
    private boolean seedsByName;
    private boolean simulatesDisks;
    private @Nullable VirtualAuthority authority; // created on first use
    private Optional<SeedProvider> seedProvider = Optional.empty();

    SimulatedCluster(int size, long seed, IntFunction<Grapevine.Builder> settings, Set<Integer> without) {
        this(size, new VirtualNetwork(seed, without), settings);
    }

    private SimulatedCluster(int size, VirtualNetwork network, IntFunction<Grapevine.Builder> settings) {
        this(network, settings);
        if (size < 1) throw new IllegalArgumentException("nodes must be at least 1: " + size);
        for (int i = 0; i < size; i++) add();
    }

    private SimulatedCluster(VirtualNetwork network, IntFunction<Grapevine.Builder> settings) {
        this.network = network;
        this.simulation = network.simulation();
        this.time = network.time();
        this.settings = settings;
        network.onClose(this::terminateAll);
    }

    /** Returns a cluster in which nothing runs until {@link #launch}. */
    static SimulatedCluster ofIdleHosts(Trial trial) {
        SimulatedCluster cluster =
                new SimulatedCluster(new VirtualNetwork(trial.seed(), trial.without()), settings(Profile.LAN));
        for (int i = 0; i < trial.nodes(); i++) cluster.addHost();
        return cluster;
    }

    /**
     * Creates a cluster for tests that do not use {@link GrapevineTest}. Call {@link #awaitJoined} to wait until it has
     * formed.
     */
    public static SimulatedCluster of(int nodes, long seed) {
        return new SimulatedCluster(nodes, seed, settings(Profile.LAN), Set.of());
    }

    static IntFunction<Grapevine.Builder> settings(Profile profile) {
        return index -> Grapevine.builder("node-" + index).profile(profile);
    }

    // ---- nodes ----

    /** Returns the number of nodes, up or down. */
    public int size() {
        return nodes.size();
    }

    /**
     * Returns the node with this index, for example {@code node-3} for 3. A restart creates a new object, like a new
     * process, and closes the old one.
     *
     * @throws NoSuchNodeException if the cluster is smaller, as it may be during shrinking
     */
    public Grapevine node(int index) {
        checkIndex(index);
        return nodes.get(index);
    }

    /** Returns all nodes, up or down, by index. */
    public List<Grapevine> nodes() {
        return List.copyOf(nodes);
    }

    /** Returns the nodes that are up. One that has left the cluster is up until it is closed. */
    public List<Grapevine> up() {
        return nodes.stream().filter(node -> !node.isClosed()).toList();
    }

    /** Adds a node, which starts now and joins. */
    public Grapevine add() {
        return boot(addHost());
    }

    private int addHost() {
        hosts.add(network.addHost());
        int index = hosts.size() - 1;
        assignAddresses(index);
        return index;
    }

    private void assignAddresses(int index) {
        Host host = hosts.get(index).host();
        IpStack stack = ipStacks.apply(index);
        if (stack != IpStack.of(host)) simulation.move(host, network.spareAddresses(stack));
    }

    /**
     * Starts the cluster of another application on the same network, in the same virtual time. Its nodes have only each
     * other as seeds. Closing either cluster closes both.
     *
     * @param settings returns the builder for a node index, as in {@link #settings}
     */
    public SimulatedCluster startOtherCluster(int nodes, IntFunction<Grapevine.Builder> settings) {
        return new SimulatedCluster(nodes, network, settings);
    }

    /**
     * Restarts all nodes with custom settings, which also apply to later starts.
     *
     * @param settings returns the builder for a node index; the cluster adds the seeds. Files in a {@link
     *     Grapevine.Builder#dataDirectory} survive restarts
     */
    public void settings(IntFunction<Grapevine.Builder> settings) {
        this.settings = settings;
        terminateAll();
        for (int i = 0; i < nodes.size(); i++) boot(i);
    }

    /**
     * Restarts all nodes on hosts with IPv4, IPv6 or both. A seed is listed with all addresses of its host.
     *
     * @param stacks returns the address families for a node index, also of nodes that are added later
     */
    public void ipStacks(IntFunction<IpStack> stacks) {
        ipStacks = stacks;
        terminateAll();
        for (int i = 0; i < nodes.size(); i++) assignAddresses(i);
        for (int i = 0; i < nodes.size(); i++) boot(i);
    }

    /**
     * Restarts all nodes with their seeds given as host names instead of addresses. Like a pod's, such a name resolves
     * only while its node runs.
     */
    public void seedsByName() {
        seedsByName = true;
        settings(settings);
    }

    /** Restarts all nodes with this provider instead of seeds. It may block in virtual time, as in {@link #runFor}. */
    public void seedProvider(SeedProvider provider) {
        seedProvider = Optional.of(provider);
        settings(settings);
    }

    /**
     * Restarts all nodes so that they remember rumors and the publishers of topics for this long instead of a day, for a
     * test that shortens idle time. It should exceed the test's longest partition.
     *
     * @throws IllegalArgumentException if it is less than a minute
     */
    public void messageHistory(Duration time) {
        if (time.toMinutes() < 1)
            throw new IllegalArgumentException("messageHistory must be at least a minute: " + time);
        adjust(protocols -> protocols.withHistoryNanos(time.toNanos()));
    }

    /**
     * Restarts all nodes with smaller internal limits, so that a short test crosses them. Limits that are not in the map
     * have their defaults.
     *
     * @throws IllegalArgumentException if a value is below {@link Limit#smallest} or above {@link Limit#defaultValue}
     */
    public void shrinkLimits(Map<Limit, Integer> values) {
        Limits limits = new Limits(values);
        adjust(protocols -> protocols.withLimits(limits));
    }

    private void adjust(UnaryOperator<ProtocolSettings> change) {
        UnaryOperator<NodeSettings> earlier = adjustment;
        adjustment = node -> {
            NodeSettings adjusted = earlier.apply(node);
            return adjusted.withProtocols(change.apply(adjusted.protocols()));
        };
        settings(settings);
    }

    /**
     * Restarts all nodes with their {@linkplain Grapevine.Builder#dataDirectory data directories} in memory instead of on the
     * real disk. A directory is known by its path on all hosts, and lasts until the end of the run. Fsyncs happen in virtual time,
     * and {@link #powerOff} loses some or all of what they have not covered. Call this before the {@link #settings} that name
     * the directories.
     */
    public void simulateDisks() {
        simulatesDisks = true;
        settings(settings);
    }

    /**
     * Returns the options for {@link Grapevine.Builder#tls}, also of a node that does not exist yet. Its certificate comes from
     * this cluster's simulated CA, has the DNS name {@code node-3} for index 3, and is valid for a year from the first call.
     */
    public TlsOptions tls(int index) {
        return TlsOptions.of(authority().provider(index));
    }

    /**
     * Replaces the certificate behind {@link #tls}. A running node reloads it within a second.
     *
     * @param validity from now, and rounded up to a whole second of the wall clock; each host judges it by its own clock
     * @throws IllegalArgumentException if it is negative
     */
    public void issueCertificate(int index, Duration validity) {
        if (validity.isNegative()) throw new IllegalArgumentException("validity must not be negative: " + validity);
        authority().issue(index, validity);
    }

    private VirtualAuthority authority() {
        if (authority == null)
            authority = new VirtualAuthority(
                    simulation, "cluster-" + hosts.getFirst().host().index());
        return authority;
    }

    /**
     * Creates an instance of your application on every node, including nodes that start later.
     *
     * @param factory called with each node as it starts
     */
    public <A> Deployment<A> deploy(Function<? super Grapevine, ? extends A> factory) {
        Deployment<A> deployment = new Deployment<>(factory);
        deployments.add(deployment);
        for (Grapevine node : up()) deployment.start(node);
        return deployment;
    }

    /**
     * Restarts all nodes as parts of an application that starts its node itself, which replaces the {@link #settings}. This is for
     * frameworks; {@link #deploy} is simpler. It returns when all nodes have started, while the main methods may still wait.
     *
     * @param main runs for each process, also a later one, and must call {@link SimulatedProcess#startNode}. It may wait, and
     *     an exception fails the test
     */
    public void launch(Consumer<SimulatedProcess> main) {
        this.main = main;
        terminateAll();
        for (int i = 0; i < hosts.size(); i++) boot(i);
    }

    private Grapevine boot(int index) {
        if (main == null) return boot(index, settings.apply(index));
        SimulatedProcess process = new SimulatedProcess(index, time, hosts.get(index), builder -> boot(index, builder));
        if (processes.put(index, process) instanceof SimulatedProcess earlier) earlier.exit();
        return process.run(main);
    }

    private Grapevine boot(int index, Grapevine.Builder builder) {
        if (index < nodes.size()) for (Deployment<?> deployment : deployments) deployment.forget(nodes.get(index));
        hosts.get(index).adjustment = adjustment;
        hosts.get(index).simulatesDisk = simulatesDisks;
        seedProvider.ifPresent(builder::seedProvider);
        for (int i = 0, left = seedProvider.isPresent() ? 0 : SEEDS; i < hosts.size() && left > 0; i++) {
            if (i == index) continue;
            if (seedsByName) builder.seeds(hostName(i));
            else for (Address address : hosts.get(i).addresses()) builder.seeds(address.toString());
            left--;
        }
        simulation.network().setDnsRecord(hostName(index), hosts.get(index).addresses());
        Grapevine started = hosts.get(index)
                .start(() -> builder.start(node -> {
                    if (index < nodes.size()) nodes.set(index, node);
                    else nodes.add(node);
                    for (Deployment<?> deployment : deployments) deployment.start(node);
                }));
        hosts.get(index).onExit(() -> simulation.network().setDnsRecord(hostName(index), List.of()));
        return started;
    }

    private String hostName(int index) {
        return "host-" + hosts.get(index).host().index();
    }

    private void terminate(int index) {
        if (processes.get(index) instanceof SimulatedProcess process) process.exit();
        VirtualDriver driver = hosts.get(index).driver();
        if (driver != null) driver.markCrashed();
        nodes.get(index).kill();
    }

    private void terminateAll() {
        for (int i = 0; i < nodes.size(); i++) terminate(i);
    }

    private void checkIndex(int index) {
        if (index < 0 || index >= nodes.size()) throw new NoSuchNodeException(index, nodes.size());
    }

    // ---- time ----

    /** Returns the virtual time since the start. */
    public Duration now() {
        return Duration.ofNanos(simulation.nowNanos());
    }

    /**
     * Advances virtual time. In a callback of a node, this is a sleep of that process, on its own clock.
     *
     * @throws IllegalStateException if the thread is interrupted, which it then stays
     */
    public void runFor(Duration time) {
        this.time.advance(time);
    }

    /**
     * Advances virtual time while all processes are paused, so that days cost nothing. Afterwards their timers are overdue, their
     * leases have run out, and jobs have missed their occurrences. This is not a fault, so shrinking keeps it.
     */
    public void skip(Duration time) {
        note("all are paused for " + time);
        List<Host> running = simulation.hosts().stream()
                .filter(host -> host.state() == Host.State.RUNNING)
                .toList();
        running.forEach(simulation::pause);
        runFor(time);
        running.forEach(simulation::resume);
    }

    /**
     * Runs until a condition holds. The condition is checked every 10 ms of virtual time.
     *
     * @return whether it held in time
     */
    public boolean runUntil(BooleanSupplier condition, Duration limit) {
        long[] next = {simulation.nowNanos()};
        long until = simulation.nowNanos() + limit.toNanos();
        return time.await(
                () -> {
                    if (simulation.nowNanos() < Math.min(next[0], until)) return false;
                    next[0] = simulation.nowNanos() + POLL_NANOS;
                    return condition.getAsBoolean();
                },
                limit);
    }

    /** Runs until every running node sees exactly the running nodes as live; fails after one minute of virtual time. */
    public void awaitJoined() {
        eventually("all nodes know each other", Duration.ofMinutes(1), () -> {
            List<Grapevine> up = up();
            return up.stream().allMatch(node -> node.liveMembers() == up.size());
        });
    }

    /**
     * Advances virtual time until a future completes. Needed for futures that do not come from a node, such as {@link
     * CompletableFuture#allOf}, whose own {@code join()} would block forever in real time.
     */
    public <T> T await(CompletableFuture<T> future) {
        time.await(future);
        return future.join();
    }

    /** Schedules an action in virtual time. The action may wait. */
    public void after(Duration delay, Runnable action) {
        time.after(delay, null, "an action of the test", action);
    }

    /**
     * Schedules an action as code of a node's present process: it does not run during a pause, and never after a crash. The
     * delay passes on that node's clock. The action may wait. Does nothing if the node is down.
     */
    public void after(int index, Duration delay, Runnable action) {
        checkIndex(index);
        VirtualDriver process = hosts.get(index).driver();
        if (process != null && !process.closed().isDone())
            time.after(delay, process, "an action on " + node(index).name(), action);
    }

    // ---- assertions ----

    /**
     * Asserts liveness: runs until a condition holds, and fails if it does not hold in time.
     *
     * @param description describes the condition in the failure message
     */
    public void eventually(String description, Duration within, BooleanSupplier condition) {
        if (!runUntil(condition, within))
            throw new AssertionError(
                    "timed out after " + within.toMillis() + " ms: " + description + "\n" + describe());
    }

    /**
     * Asserts an invariant: advances virtual time and fails as soon as the condition is violated. It is checked at the
     * start and after every step of any node.
     *
     * @param description describes the condition in the failure message
     */
    public void always(String description, Duration during, BooleanSupplier condition) {
        if (time.await(() -> !condition.getAsBoolean(), during))
            throw new AssertionError(
                    "invariant violated at " + network.seconds() + ": " + description + "\n" + describe());
    }

    // ---- fault injection; faults are numbered, so that shrinking can skip them ----

    /** Kills a node's process, like {@code kill -9}. Does nothing if the node is down. */
    public void crash(int index) {
        if (fault("crashes", index)) terminate(index);
    }

    /** Powers off a node's host, so that even TCP resets stop. Does nothing if the node is down. */
    public void powerOff(int index) {
        if (!fault("loses power", index) || node(index).isClosed()) return;
        hosts.get(index).powerOff();
        terminate(index);
    }

    /** Starts a node if it is down. Returns the running node. */
    public Grapevine start(int index) {
        return node(index).isClosed() ? boot(index) : node(index);
    }

    /** Crashes a node and starts it again. */
    public void restart(int index) {
        if (!fault("restarts", index)) return;
        terminate(index);
        boot(index);
    }

    /**
     * Freezes a node's process, like SIGSTOP, until {@link #resume}. None of its callbacks and timers run meanwhile, and its
     * futures do not complete. The test can still read its state.
     */
    public void pause(int index) {
        if (fault("pauses", index)) simulation.pause(hosts.get(index).host());
    }

    /** Resumes a paused node. */
    public void resume(int index) {
        if (host(index).state() == Host.State.PAUSED) note(node(index).name() + " resumes");
        simulation.resume(hosts.get(index).host());
    }

    /**
     * Makes writes to a host's disk fail for lack of space, also those of its later processes. A node cannot start meanwhile.
     *
     * @throws IllegalStateException without {@link #simulateDisks}
     */
    public Fault fillDisk(int index) {
        VirtualDisk disk = disk(index);
        return fault("has a full disk", index) ? disk.fill() : Fault.skipped();
    }

    /**
     * Makes each fsync on a host take this long, also those of its later processes. Healing ends the one that is under way.
     * Starting and closing a node still take no time.
     *
     * @throws IllegalStateException without {@link #simulateDisks}
     */
    public Fault slowDisk(int index, Duration perOperation) {
        if (perOperation.isNegative())
            throw new IllegalArgumentException("perOperation must not be negative: " + perOperation);
        VirtualDisk disk = disk(index);
        return fault("has a disk that takes " + perOperation, index) ? disk.slowDown(perOperation) : Fault.skipped();
    }

    private VirtualDisk disk(int index) {
        checkIndex(index);
        if (!simulatesDisks) throw new IllegalStateException("faults of disks need simulateDisks()");
        return hosts.get(index).disk();
    }

    private boolean fault(String description, int index) {
        return fault(node(index).name() + " " + description);
    }

    /** Partitions these nodes from all others, in both directions. They can still reach each other. */
    public Fault partition(int... side) {
        return cut("partition: " + names(side) + " | the others", Partition.isolate(bits(side)));
    }

    /** Partitions the first half of the nodes from the second half. */
    public Fault partitionInHalves() {
        return partition(IntStream.range(0, size() / 2).toArray());
    }

    /** Drops all traffic from one node to another, but not in the other direction. */
    public Fault oneWay(int from, int to) {
        return cut(
                "one way: nothing from " + names(from) + " to " + names(to),
                new Partition.OneWay(bits(from), bits(to)));
    }

    /** Drops all traffic between two nodes, in both directions. Both still reach all others. */
    public Fault disconnect(int first, int second) {
        return cut(
                "no path between " + names(first, second),
                new Partition.Pair(host(first).index(), host(second).index()));
    }

    /** Drops all UDP to and from these nodes. Without arguments: everywhere, also for nodes that are added later. */
    public Fault dropUdp(int... nodes) {
        return cut("UDP is dropped " + where(nodes), around(nodes), Partition.Scope.UDP);
    }

    /** Drops all TCP to and from these nodes, so that connections time out. Without arguments: everywhere. */
    public Fault dropTcp(int... nodes) {
        return cut("TCP is dropped " + where(nodes), around(nodes), Partition.Scope.TCP);
    }

    /** Answers all TCP to and from these nodes with a reset. Without arguments: everywhere. */
    public Fault rejectTcp(int... nodes) {
        return cut("TCP is rejected " + where(nodes), around(nodes), Partition.Scope.TCP_REJECTED);
    }

    /**
     * Drops larger datagrams to and from these nodes, like a tunnel that drops fragments. Without nodes: everywhere.
     *
     * @param payloadBytes the largest UDP payload that passes, {@code 64..65507}: the MTU minus 28 for IPv4
     */
    public Fault limitMtu(int payloadBytes, int... nodes) {
        Partition paths = around(nodes);
        if (!fault("datagrams above " + payloadBytes + " bytes are dropped " + where(nodes))) return Fault.skipped();
        simulation.network().limitMtu(paths, payloadBytes);
        return new Fault(() -> simulation.network().heal(paths));
    }

    /**
     * Puts a TCP proxy in front of these nodes, as described at {@link Simulation#addSidecar}. Without arguments: in
     * front of all present nodes.
     */
    public Fault sidecar(int... nodes) {
        return onHosts("sidecar", nodes, simulation::addSidecar, simulation::removeSidecar);
    }

    /**
     * Puts these nodes behind a port mapping, as described at {@link Simulation#addPortMapping}. Each advertises its
     * published port. Without arguments: all present nodes.
     */
    public Fault portMapping(int... nodes) {
        return onHosts("port mapping", nodes, simulation::addPortMapping, simulation::removePortMapping);
    }

    /**
     * Kills a node and gives its address to a new node of another cluster, as when a pod's IP is reused. If the killed
     * node starts again, it has a new address. A node's seeds are the first three other nodes: without {@link
     * #seedsByName}, it joins whoever has their addresses.
     *
     * @param other from {@link #startOtherCluster}
     * @return the new node, which has an address of its own if shrinking skips this fault
     */
    public Grapevine reuseAddress(int index, SimulatedCluster other) {
        if (other.simulation != simulation)
            throw new IllegalArgumentException("the other cluster must come from startOtherCluster");
        if (!fault("loses its address to another cluster", index)) return other.add();
        terminate(index);
        Host dead = host(index);
        List<Address> addresses = dead.addresses();
        simulation.move(dead, network.spareAddresses(IpStack.of(dead)));
        int successor = other.addHost();
        simulation.move(other.hosts.get(successor).host(), addresses);
        return other.boot(successor);
    }

    private Fault onHosts(String description, int[] indexes, Consumer<Host> begin, Consumer<Host> end) {
        if (!fault(description + " " + where(indexes))) return Fault.skipped();
        List<Host> chosen = (indexes.length == 0 ? IntStream.range(0, size()) : IntStream.of(indexes))
                .mapToObj(this::host)
                .toList();
        chosen.forEach(begin);
        return new Fault(() -> chosen.forEach(end));
    }

    private Partition around(int... indexes) {
        return indexes.length == 0 ? new Partition.Everywhere() : new Partition.Around(bits(indexes));
    }

    private String where(int... indexes) {
        return indexes.length == 0 ? "everywhere" : "at " + names(indexes);
    }

    private BitSet bits(int... indexes) {
        BitSet bits = new BitSet();
        for (int index : indexes) bits.set(host(index).index());
        return bits;
    }

    private String names(int... indexes) {
        List<String> names = new ArrayList<>();
        for (int index : indexes) names.add(node(index).name());
        return names.toString();
    }

    private Fault cut(String description, Partition cut) {
        return cut(description, cut, Partition.Scope.ALL);
    }

    private Fault cut(String description, Partition cut, Partition.Scope scope) {
        if (!fault(description)) return Fault.skipped();
        simulation.network().partition(cut, scope);
        return new Fault(() -> {
            note("healed: " + description);
            simulation.network().heal(cut);
        });
    }

    /** Sets the UDP packet loss probability, {@code 0..1}, and keeps the other properties of the {@link #link}. */
    public void loss(double probability) {
        if (probability == 0 || fault("loss of " + probability))
            simulation.network().link(simulation.network().link().loss(probability));
    }

    /** Sets the latency and loss model of all links. */
    public void link(Link link) {
        if (fault("another link: " + link)) simulation.network().link(link);
    }

    /**
     * Registers a custom fault that you inject through {@link #simulation}.
     *
     * @return false if shrinking skips it, in which case do not inject it
     */
    public boolean fault(String description) {
        return network.fault(description);
    }

    // ---- other ----

    /** Adds an event to the timeline that a failure prints. It shows all faults, and the last 50 of these events. */
    public void note(String description) {
        network.note(description);
    }

    /** Returns the seed of this run. */
    public long seed() {
        return simulation.seed();
    }

    /** Returns a random generator for the test, derived from the seed. */
    public RandomGenerator random() {
        return simulation.random();
    }

    /**
     * Returns the underlying simulation, for faults and networks that this class does not offer. Host indexes equal
     * node indexes until {@link #startOtherCluster} is called. Advance time through this class, not through the
     * simulation.
     */
    public Simulation simulation() {
        return simulation;
    }

    /** Returns the simulated host of a node, for the faults of {@link #simulation}. */
    public Host host(int index) {
        checkIndex(index);
        return hosts.get(index).host();
    }

    /** Describes which nodes are up, how many members each sees, and the faults so far. */
    public String describe() {
        StringBuilder text = new StringBuilder("cluster at " + network.seconds() + ":");
        for (Grapevine node : nodes) {
            text.append("\n  ").append(node.name()).append(": ");
            if (node.isClosed()) {
                text.append("down");
                continue;
            }
            List<Member> members = node.members();
            text.append(node.liveMembers())
                    .append(" of ")
                    .append(members.size())
                    .append(" alive");
            for (Member member : members)
                if (!member.isLive()) text.append(", ").append(member);
        }
        for (String fault : faults()) text.append("\n  fault ").append(fault);
        return text.toString();
    }

    List<String> timeline() {
        return network.timeline();
    }

    boolean isStuck() {
        return time.isStuck();
    }

    List<String> faults() {
        return network.faults();
    }

    /** Stops all nodes and their callbacks, and closes their files. {@link GrapevineTest} does this after each run. */
    @Override
    public void close() {
        network.close();
    }
}
