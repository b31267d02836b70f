package dev.grapevine.history;

import dev.grapevine.Grapevine;
import dev.grapevine.history.History.Calm;
import dev.grapevine.history.History.Disturbance;
import dev.grapevine.history.History.Note;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Network;
import dev.grapevine.sim.Simulation;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The simulated cluster as an operator sees it: processes that start, stop and freeze. Records what it does. */
final class Cluster implements AutoCloseable {
    static final double SYNC_TIMEOUT = 30;

    /** The drain, the announcement, and a minute for ring listeners. */
    private static final double LEAVE_TIMEOUT = 20 + 4 + 60;

    /** Small enough for a burst to overflow a subscriber's queue. */
    private static final long HEAP_BYTES = 64 << 20;

    /** What an MTU of 1,280 bytes leaves over IPv6. */
    private static final int SMALL_MTU_PAYLOAD_BYTES = 1_232;

    /** How long a join that began while the seeds still named an address may take to arrive there. */
    private static final double ADDRESS_COOLDOWN = 2;

    private static final String SERVICE = "pods";

    /** Longer than any partition, since a node that reaches no seed for this long rightly assumes a cold start. */
    private static final Duration COLD_START_TIMEOUT = Duration.ofSeconds(90);

    /** The process starts. */
    record Started(int host, boolean keptDisk) {}

    record Killed() {}

    /** @param transfer the seconds that the state needs at the bandwidth limit */
    record InitialSync(double timeout, double transfer) implements History.Timed {}

    record Leave(double timeout) implements History.Timed {}

    /** The generation under which the process lists itself. */
    record Generation(long generation) {}

    /** The process has learned of another member for the first time. */
    record Joined() {}

    record DeclaredFailed(String member) {}

    /** What runs on a host at its next start. */
    private record Pod(String name, int disk, boolean opensRings) {}

    final Plan plan;
    final History history;
    final RandomGenerator random;
    private final SimulatedCluster simulated;
    private final List<Workload> workloads = new ArrayList<>();
    private final List<Consumer<Instance>> readyListeners = new ArrayList<>();
    private final List<Pod> pods = new ArrayList<>();
    private final Set<Pod> startedBefore = new HashSet<>();
    private final Path disks;
    private Strangers strangers; // null unless the plan reuses addresses
    private int names;
    private int bootingHost = -1;
    private int degradedHosts;
    private int faultsInEffect;
    private boolean calm;

    Cluster(long seed) {
        random = new SplittableRandom(seed);
        Plan drawn = Plan.draw(random, new SplittableRandom(~seed));
        if (seed >= Plan.FIRST_ZONE_SEED) drawn = drawn.withZoneFaults(random);
        plan = seed % 5 == 0
                ? drawn.withExpiry(random)
                : drawn; // not drawn, so that the seeds that tests and documents cite keep their histories
        simulated = SimulatedCluster.of(plan.together() ? plan.members() : 1, seed);
        history = new History(plan, simulated);
        try {
            disks = plan.disks() ? Files.createTempDirectory("grapevine-history") : null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void install(Workload workload) {
        workloads.add(workload);
    }

    List<Workload> workloads() {
        return workloads;
    }

    void onReady(Consumer<Instance> listener) {
        readyListeners.add(listener);
    }

    /** Starts the initial members from nothing. */
    void coldStart() {
        for (int i = 0; i < simulated.size(); i++) pods.add(newPod(i < plan.participants()));
        buildNetwork();
        simulated.deploy(this::open);
        simulated.settings(this::builder);
        publishAddresses();
        while (pods.size() < plan.members()) {
            runUntil(() -> history.running().stream().allMatch(Instance::isReady), SYNC_TIMEOUT);
            add(pods.size() < plan.participants());
        }
    }

    // ---- the network ----

    private void buildNetwork() {
        NetworkPlan network = plan.network();
        if (network.stacks().stream().anyMatch(stack -> stack != IpStack.IPV4)) simulated.ipStacks(network::stack);
        if (!network.reusesAddresses()) return;
        simulated.seedsByName();
        strangers = new Strangers(this, simulated);
    }

    /** Applies the lasting degradations to a host, before its first process runs. */
    private void degradeHost(int host) {
        for (Degradation degradation : plan.network().lasting()) {
            boolean isIncompletePair = degradation == Degradation.PAIR_DISCONNECTED && host == 1;
            if (plan.network().affects(degradation, host) && !isIncompletePair) degrade(degradation, host, 1);
        }
    }

    /** @param other the other host of a disconnected pair */
    Fault degrade(Degradation degradation, int host, int other) {
        return switch (degradation) {
            case UDP_DROPPED -> simulated.dropUdp(host);
            case TCP_DROPPED -> simulated.dropTcp(host);
            case TCP_REJECTED -> simulated.rejectTcp(host);
            case SMALL_MTU -> simulated.limitMtu(SMALL_MTU_PAYLOAD_BYTES, host);
            case SIDECAR -> simulated.sidecar(host);
            case PORT_MAPPING -> simulated.portMapping(host);
            case PAIR_DISCONNECTED -> simulated.disconnect(host, other);
        };
    }

    /** If the plan says so, gives the address of a process that has ended to another application. */
    private void releaseAddress(Instance ended) {
        if (strangers != null && history.now() - ended.endedAt >= ADDRESS_COOLDOWN) strangers.takeAddressOf(ended);
    }

    Grapevine.Builder withNetworkSettings(Grapevine.Builder builder) {
        builder.transport(plan.network().transport());
        return plan.network().encrypted() ? builder.encryptionKey(new byte[32]) : builder;
    }

    // ---- processes ----

    /** Starts a process with a new name on a new host. */
    Instance add(boolean opensRings) {
        pods.add(newPod(opensRings));
        return start(simulated::add);
    }

    /** Starts a process with a new name and no data on the host of one that has ended. */
    Instance replace(Instance ended) {
        releaseAddress(ended);
        pods.set(ended.host, newPod(ended.opensRings));
        return start(() -> simulated.start(ended.host));
    }

    /** Starts a process under the name of one that has ended. */
    Instance restart(Instance ended, boolean keepDisk) {
        if (!keepDisk) pods.set(ended.host, new Pod(ended.name, names++, ended.opensRings));
        releaseAddress(ended);
        return start(() -> simulated.start(ended.host));
    }

    private Instance start(Runnable boot) {
        boot.run();
        publishAddresses();
        Instance started = history.instances().getLast();
        disturb(started, "starts on host " + started.host);
        return started;
    }

    void kill(Instance victim, boolean powerOff) {
        disturb(victim, powerOff ? "loses power" : "is killed");
        victim.endedAt = history.now();
        history.add(victim, new Killed());
        if (powerOff) simulated.powerOff(victim.host);
        else simulated.crash(victim.host);
        publishAddresses();
    }

    /** Stops a process gracefully, and blocks until it has ended. */
    void stop(Instance victim) {
        Runnable ended = beginFault(victim, "stops gracefully");
        victim.closingAt = history.now();
        CompletableFuture<?> left = history.call(victim, new Leave(LEAVE_TIMEOUT), victim.node::leave);
        runUntil(left::isDone, 300);
        victim.node.close();
        victim.endedAt = history.now();
        publishAddresses();
        ended.run();
    }

    private Pod newPod(boolean opensRings) {
        int number = names++;
        return new Pod("pod" + number, number, opensRings);
    }

    private Grapevine.Builder builder(int host) {
        bootingHost = host;
        Pod pod = pods.get(host);
        Grapevine.Builder builder = withNetworkSettings(Grapevine.builder(pod.name()))
                .seeds(SERVICE + ":7946")
                .coldStartTimeout(COLD_START_TIMEOUT)
                .heapBytes(HEAP_BYTES)
                .topicBufferBytes(32 << 20)
                .stateBytesPerSecond(plan.stateBytesPerSecond());
        if (!plan.zone(host).isEmpty()) builder.tags(Map.of("zone", plan.zone(host)));
        if (disks != null) builder.dataDirectory(disks.resolve("disk" + pod.disk()));
        return builder;
    }

    /** Keeps the seed's DNS record current, like a headless service. */
    private void publishAddresses() {
        network()
                .setDnsRecord(
                        SERVICE,
                        history.running().stream()
                                .flatMap(instance -> host(instance).addresses().stream())
                                .toList());
    }

    private Grapevine open(Grapevine node) {
        if (bootingHost < 0) return node; // a default node, which the settings replace before it runs
        Pod pod = pods.get(bootingHost);
        if (bootingHost == degradedHosts) degradeHost(degradedHosts++);
        Instance instance =
                new Instance(history.instances().size(), bootingHost, node, pod.opensRings(), history.now());
        history.add(instance);
        history.add(instance, new Started(bootingHost, !startedBefore.add(pod) && plan.disks()));
        watchMembers(instance);
        workloads.forEach(workload -> workload.open(instance));
        after(0, () -> synchronize(instance));
        return node;
    }

    private void watchMembers(Instance instance) {
        boolean[] joined = {false};
        instance.node.onMember(change -> {
            String name = change.member().name();
            if (name.equals(instance.name)) return;
            if (!joined[0]) history.add(instance, new Joined());
            joined[0] = true;
            if (change.kind() == MembershipEvent.Kind.FAILED) history.add(instance, new DeclaredFailed(name));
            else history.add(instance, new Note(name + " " + change.kind()));
        });
    }

    private void synchronize(Instance instance) {
        if (!instance.isRunning() || instance.closingAt != Instance.NEVER) return;
        double bytes = history.running().stream()
                .mapToLong(other -> other.node.state().status().usedBytes())
                .max()
                .orElse(0);
        var sync = new InitialSync(SYNC_TIMEOUT, bytes / plan.stateBytesPerSecond());
        history.call(instance, sync, () -> instance.node.initialSync(duration(SYNC_TIMEOUT)))
                .whenComplete((done, error) -> {
                    if (error != null) {
                        after(0.1, () -> synchronize(instance));
                    } else {
                        instance.readyAt = history.now();
                        readyListeners.forEach(listener -> listener.accept(instance));
                    }
                });
    }

    List<Instance> active() {
        return history.instances().stream().filter(Instance::isActive).toList();
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    // ---- health ----

    /** Records the start of a fault. The cluster is not calm until the returned action has run. */
    Runnable beginFault(Instance victim, String description) {
        disturb(victim, description);
        return hold();
    }

    /** Keeps the cluster from counting as calm until the returned action has run. */
    Runnable hold() {
        faultsInEffect++;
        return () -> faultsInEffect--;
    }

    void disturb(Instance victim, String description) {
        history.add(victim, new Disturbance(description));
        setCalm(false);
    }

    boolean hasFaults() {
        return faultsInEffect > 0;
    }

    boolean isCalm() {
        return calm;
    }

    /** Records whether the cluster is calm, and each member's generation. */
    void inspect(Map<Instance, Long> generations) {
        List<Instance> running = history.running();
        List<String> expected =
                running.stream().map(instance -> instance.name).sorted().toList();
        setCalm(!hasFaults()
                && running.stream()
                        .allMatch(instance ->
                                instance.isReady() && liveMembers(instance).equals(expected)));
        for (Instance instance : running)
            instance.node.member(instance.name).map(Member::generation).ifPresent(generation -> {
                if (!generation.equals(generations.put(instance, generation)))
                    history.add(instance, new Generation(generation));
            });
    }

    static List<String> liveMembers(Instance instance) {
        return instance.node.members().stream()
                .filter(Member::isLive)
                .map(Member::name)
                .toList();
    }

    private void setCalm(boolean now) {
        if (calm != now) history.add(null, new Calm(now));
        calm = now;
    }

    // ---- the simulation ----

    Simulation simulation() {
        return simulated.simulation();
    }

    Network network() {
        return simulation().network();
    }

    Host host(Instance instance) {
        return simulated.host(instance.host);
    }

    int hosts() {
        return simulated.size();
    }

    void after(double seconds, Runnable action) {
        simulated.after(duration(seconds), action);
    }

    void every(double seconds, Runnable action) {
        after(seconds, () -> {
            every(seconds, action);
            action.run();
        });
    }

    /** Runs an action after every step of the simulation. */
    void afterEveryStep(Runnable action) {
        after(
                0,
                () -> simulated.always("sampling", Duration.ofDays(1), () -> {
                    action.run();
                    return true;
                }));
    }

    void sleep(double seconds) {
        simulated.runFor(duration(seconds));
    }

    boolean runUntil(BooleanSupplier condition, double seconds) {
        return simulated.runUntil(condition, duration(seconds));
    }

    /** Blocks a listener for as long as the nemesis says. */
    void blockIfSlow(Instance instance) {
        if (instance.slowUntil > history.now()) sleep(instance.slowUntil - history.now() + 1e-6);
    }

    static Duration duration(double seconds) {
        return Duration.ofNanos((long) (seconds * 1e9));
    }

    @Override
    public void close() {
        history.finish();
        simulated.close();
        if (disks == null) return;
        try (Stream<Path> files = Files.walk(disks)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
