package dev.grapevine.testkit.faults;

import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Network;
import dev.grapevine.sim.Simulation;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.HistoryWriter;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The simulated cluster as an operator sees it: processes that start, stop and freeze. It records what it does. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class Cluster implements AutoCloseable {
    static final double SYNC_TIMEOUT = 30;

    /** Jobs, locks, the drain, the announcement, and a minute for ring listeners. */
    private static final double LEAVE_TIMEOUT = 25 + 15 + 20 + 4 + 60;

    private static final double RESTART_BACKOFF = 5;
    private static final double FOR_EVER = 1e9;
    private static final int FIRST_NEW_ADDRESS = 1_024;

    /** What a restart keeps. */
    record Identity(String name, int disk, boolean isParticipant) {
        static Identity of(Instance instance) {
            return new Identity(
                    instance.name(), instance.pod().disk(), instance.pod().isParticipant());
        }
    }

    final Setup setup;
    final HistoryWriter writer;
    final History history;
    final SimulatedCluster simulated;
    final Topology topology;
    final Platform platform;
    final Clocks clocks;

    /** The pods that a scale-in has removed, whose volumes may return. */
    final List<Identity> retired = new ArrayList<>();

    Revision revision;
    boolean isRollingOut;
    boolean hasImpostor;

    /** The partition into which the next process starts, if any. */
    @Nullable
    Injection cutsOffNextStart;

    Runnable onChange = () -> {};
    Consumer<Instance> onStart = instance -> {};

    private final List<Workload> workloads;
    private final Consumer<Grapevine.Builder> customizer;
    private final int participants;
    private final Map<Integer, Integer> indexes = new HashMap<>(); // of the nodes, by host
    private final Map<Integer, Instance> latest = new TreeMap<>(); // by host
    private final Map<Integer, Long> lastGenerations = new HashMap<>(); // of the processes that have ended, by host
    private final BitSet reserved = new BitSet(); // hosts on which a pod will restart
    private final Set<Instance> claimed = new HashSet<>();
    private final @Nullable AddressReuse addressReuse;
    private @Nullable Pod booting;
    private Revision.Defect bootingDefect = Revision.Defect.NONE;
    private int numbers;
    private int scripts;
    int outages;
    double outageSince;

    Cluster(Setup setup, List<Workload> workloads, Consumer<Grapevine.Builder> customizer) {
        this.setup = setup;
        this.workloads = workloads;
        this.customizer = customizer;
        simulated = SimulatedCluster.of(1, setup.seed());
        writer = new HistoryWriter(setup, () -> simulated.simulation().nowNanos() / 1e9);
        history = writer.history();
        topology = new Topology(setup);
        platform = new Platform(this);
        clocks = new Clocks(this);
        boolean hasBystanders = setup.has(Option.BYSTANDERS) && setup.members() > 1;
        participants = hasBystanders ? setup.random("participants").nextInt(1, setup.members()) : setup.members();
        revision = NodeBuilders.firstRevision(setup, participants);

        // Each of these restarts the one node, which no pod is yet.
        simulated.settings(this::builder);
        if (setup.has(Option.IPV6)) simulated.ipStacks(topology::stack);
        if (setup.has(Option.DISKS)) simulated.simulateDisks();
        if (setup.has(Option.ADDRESS_REUSE)) simulated.seedsByName();
        if (setup.has(Option.QUIET_NIGHTS)) simulated.messageHistory(Run.MESSAGE_HISTORY);
        if (setup.hasSeedProvider()) simulated.seedProvider(platform);
        if (!setup.limits().isEmpty()) simulated.shrinkLimits(setup.limits());
        simulated.deploy(this::open);
        simulated.crash(0);
        network().link(NetworkFaults.usualLink(setup));
        indexes.put(0, 0);
        addressReuse = setup.has(Option.ADDRESS_REUSE) ? new AddressReuse(history, simulated, topology.stack(0)) : null;
    }

    /** Starts the first members from nothing. */
    void install() {
        for (int i = 0; i < setup.members(); i++) {
            if (setup.has(Option.STAGGERED_START) && i > 0)
                sleep(setup.random("start " + i).nextDouble(10.0 / setup.members()));
            start(newIdentity(i < participants), i == 0 ? 0 : nextHost(), revision);
        }
    }

    // ---- starting ----

    Identity newIdentity(boolean isParticipant) {
        int number = numbers++;
        return new Identity("pod" + number, setup.has(Option.DISKS) ? number : Pod.NO_DISK, isParticipant);
    }

    /** Starts a pod on a new host, or on that of one which has ended. */
    Instance add(Identity identity, Revision settings, RandomGenerator random) {
        List<Instance> ended = latest.values().stream()
                .filter(instance ->
                        !instance.isRunning() && !reserved.get(instance.pod().host()))
                .toList();
        boolean isCrowded = nextHost() > Topology.MAX_HOSTS / 2;
        if (ended.isEmpty() || random.nextInt(3) == 0 && !isCrowded) return start(identity, nextHost(), settings);
        Instance before = ended.get(random.nextInt(ended.size()));
        if (setup.has(Option.NEW_ADDRESSES)) simulation().move(host(before), newAddresses(IpStack.of(host(before))));
        return start(identity, before.pod().host(), settings);
    }

    /** Starts a pod with a new name and no data in the place of another. */
    Instance replace(Instance old, RandomGenerator random) {
        return add(newIdentity(old.pod().isParticipant()), revision, random);
    }

    /** Keeps the host and the listing of a pod whose process is about to end, until its {@link #restart}. */
    void reserve(Instance instance) {
        reserved.set(instance.pod().host());
        platform.stuck.add(platform.address(instance));
    }

    /** Ends a {@link #reserve} without a restart. */
    void release(Instance ended) {
        reserved.clear(ended.pod().host());
        platform.stuck.remove(platform.address(ended));
    }

    /** Starts a process under the name and on the host of one that has ended. */
    Instance restart(Instance ended, boolean keepsDisk) {
        Identity identity = Identity.of(ended);
        release(ended);
        if (!keepsDisk) identity = new Identity(identity.name, newIdentity(true).disk, identity.isParticipant);
        return start(identity, ended.pod().host(), revision);
    }

    List<Address> newAddresses(IpStack stack) {
        return stack.addresses(FIRST_NEW_ADDRESS + numbers++);
    }

    private int nextHost() {
        return simulation().hosts().size();
    }

    private Instance start(Identity identity, int host, Revision settings) {
        reserved.set(host);
        Integer index = indexes.get(host);
        Instance before = latest.get(host);
        boolean isReused = addressReuse != null && before != null && addressReuse.takeAddressOf(before, index(before));
        Pod pod = new Pod(
                identity.name,
                host,
                topology.machine(host),
                identity.disk,
                identity.isParticipant,
                settings.number(),
                settings.ringOptions(),
                settings.hasArbiter());
        if (before != null && wouldRepeatGeneration(pod, before)) sleep(0.002);
        if (index == null) indexes.put(host, simulated.size());
        while (!tryBoot(pod, settings.defect(), index)) sleep(RESTART_BACKOFF);
        reserved.clear(host);
        publishAddresses();
        Instance started = history.instances().getLast();
        if (isReused) started.record(new AddressReuse.AddressReused());
        return started;
    }

    /** Peers cannot tell such a process from this one, which {@code docs/reference/limitations.md} lists as a limitation. */
    private boolean wouldRepeatGeneration(Pod pod, Instance before) {
        if (pod.disk() != Pod.NO_DISK && pod.disk() == before.pod().disk()) return false;
        clocks.applyTo(host(before));
        return Objects.equals(lastGenerations.get(before.pod().host()), before.wallMillis());
    }

    /** Takes the last readings of a process that is about to end. */
    private void beforeEnd(Instance instance) {
        sample(instance); // or what it has come to report since the last sample dies with it
        instance.node()
                .member(instance.name())
                .ifPresent(self -> lastGenerations.put(instance.pod().host(), self.generation()));
    }

    /** Returns false if the process has exited at once, as it does on a full disk. */
    private boolean tryBoot(Pod pod, Revision.Defect defect, @Nullable Integer index) {
        booting = pod;
        bootingDefect = defect;
        try {
            if (index == null) simulated.add();
            else simulated.start(index);
            return true;
        } catch (UncheckedIOException e) {
            if (!history.had(history.now(), history.now(), Cause.DISK)) throw e;
            return false;
        } finally {
            booting = null;
        }
    }

    private Grapevine.Builder builder(int index) {
        Pod pod = booting;
        if (pod == null) return Grapevine.builder("unused");
        clocks.applyTo(simulation().hosts().get(pod.host()));
        Grapevine.Builder builder = NodeBuilders.forPod(setup, pod, topology.zone(pod.host()), bootingDefect);
        if (setup.has(Option.TLS) && bootingDefect != Revision.Defect.WRONG_KEY) builder.tls(simulated.tls(index));
        if (pod.hasArbiter())
            builder.arbiter(platform.arbiterFor(pod.host(), bootingDefect == Revision.Defect.OTHER_ARBITER));
        customizer.accept(builder);
        return builder;
    }

    private Grapevine open(Grapevine node) {
        Pod pod = booting;
        if (pod == null) return node;
        Instance instance = writer.start(history.instances().size(), pod, node, new ProcessTime(pod.host()));
        Instance before = latest.put(pod.host(), instance);
        if (before == null) NetworkFaults.applyLastingDefects(this, instance);
        else writer.forgetNode(before);
        String disk = pod.disk() == Pod.NO_DISK ? "" : " with disk " + pod.disk();
        begin(Cause.START, instance, "starts on host " + pod.host() + disk, 0);
        if (bootingDefect == Revision.Defect.BLOCKED_PORT) NetworkFaults.blockWhileRunning(this, instance);
        if (cutsOffNextStart != null) NetworkFaults.isolate(cutsOffNextStart, List.of(instance));
        cutsOffNextStart = null;
        workloads.forEach(workload -> workload.start(instance));
        instance.after(0, () -> synchronize(instance));
        if (instance.random().nextBoolean()) onStart.accept(instance);
        return node;
    }

    private void synchronize(Instance instance) {
        if (instance.stoppedAt() != History.NEVER) return;
        instance.call(
                        new Lifecycle.InitialSync(SYNC_TIMEOUT),
                        () -> instance.node().initialSync(duration(SYNC_TIMEOUT)))
                .whenComplete((done, error) -> {
                    if (!instance.isRunning()) return;
                    if (error != null) instance.after(0.1, () -> synchronize(instance));
                    else {
                        instance.record(new Lifecycle.Ready(peers(instance)));
                        sample(instance);
                    }
                });
    }

    /** Keeps the seeds' DNS record current. */
    private void publishAddresses() {
        network()
                .setDnsRecord(
                        NodeBuilders.SERVICE,
                        history.running().stream()
                                .flatMap(instance -> host(instance).addresses().stream())
                                .toList());
    }

    // ---- stopping ----

    /** Returns the processes that are awake, and that no step is about to end. */
    List<Instance> available() {
        return unclaimed().stream().filter(Instance::isAwake).toList();
    }

    /** Returns the processes that no step is about to end, frozen or not. */
    List<Instance> unclaimed() {
        return history.running().stream()
                .filter(instance -> !claimed.contains(instance))
                .toList();
    }

    /** Reserves a process for the step that will end it. Returns false if another step has done so. */
    boolean claim(Instance victim) {
        return claimed.add(victim);
    }

    /** Lets a process that is about to end make its last calls. */
    void lastCalls(Instance victim, RandomGenerator random) {
        if (victim.isAwake()) victim.after(0, () -> workloads.forEach(workload -> workload.beforeEnd(victim)));
        sleep(1e-6 + random.nextDouble(random.nextBoolean() ? 0.003 : 0.3));
    }

    void kill(Instance victim, boolean losesPower) {
        beforeEnd(victim);
        begin(Cause.CRASH, victim, losesPower ? "loses power" : "is killed", 0);
        victim.record(new Lifecycle.Ended());
        if (losesPower) simulated.powerOff(index(victim));
        else simulated.crash(index(victim));
        publishAddresses();
    }

    /** Stops a process gracefully, and blocks until it has ended. One that is frozen or takes too long is killed. */
    void stop(Instance victim) {
        if (victim.isFrozen()) {
            kill(victim, false);
            return;
        }
        Disturbance leaving = begin(Cause.LEAVE, victim, "stops gracefully", History.NEVER);
        victim.call(new Lifecycle.Leave(LEAVE_TIMEOUT), victim.node()::leave).whenComplete((result, error) -> {
            if (error == null) victim.record(new Lifecycle.Left(result.unconfirmed()));
            if (victim.isRunning()) victim.after(0, () -> exit(victim));
        });
        if (!await(() -> !victim.isRunning(), 2 * LEAVE_TIMEOUT)) kill(victim, false);
        end(leaving);
    }

    private void exit(Instance leaver) {
        beforeEnd(leaver);
        try {
            leaver.node().close();
        } catch (RejectedException e) {
            if (!history.had(leaver.startedAt(), history.now(), Cause.DISK)) throw e;
        }
        leaver.record(new Lifecycle.Ended());
        publishAddresses();
    }

    void freeze(Instance victim, boolean stopsClock, double seconds) {
        if (!victim.isRunning() || victim.isFrozen()) return;
        Disturbance pause = begin(Cause.PAUSE, victim, stopsClock ? "is suspended" : "is paused", seconds);
        victim.record(new Lifecycle.Frozen());
        if (stopsClock) simulation().suspend(host(victim));
        else simulation().pause(host(victim));
        inBackground(() -> {
            if (await(() -> !victim.isRunning(), seconds)) {
                end(pause);
                return;
            }
            victim.record(new Lifecycle.Resumed());
            simulation().resume(host(victim));
            victim.after(0, () -> sample(victim));
        });
    }

    // ---- recording ----

    Disturbance begin(Cause cause, Instance victim, String description, double seconds) {
        return begin(cause, Topology.hosts(List.of(victim)), victim + " " + description, seconds);
    }

    Disturbance begin(Cause cause, BitSet hosts, String description, double seconds) {
        if (seconds > 0 && seconds != History.NEVER) after(seconds, () -> onChange.run());
        onChange.run();
        return writer.begin(cause, hosts, description, seconds);
    }

    void end(Disturbance disturbance) {
        writer.end(disturbance);
        onChange.run();
    }

    void sample(Instance instance) {
        if (instance.isRunning() && !instance.isFrozen()) for (Workload workload : workloads) workload.sample(instance);
    }

    /** Records whether every member is ready and lists exactly the running members as live, and waits for no lost voters. */
    void inspect() {
        List<Instance> running = history.running();
        Set<String> names = running.stream().map(Instance::name).collect(Collectors.toSet());
        writer.setAgreed(!running.isEmpty()
                && running.stream()
                        .allMatch(instance -> instance.isReady()
                                && instance.isAwake()
                                && instance.node().liveMembers() == names.size()
                                && instance.node().members().stream()
                                        .allMatch(member -> member.isLive() == names.contains(member.name()))
                                && !awaitsLostVoters(instance)));
    }

    /** The members that have replaced all voters keep their leases, so only their health shows that the fault is not over. */
    private boolean awaitsLostVoters(Instance instance) {
        return instance.pod().hasArbiter()
                && history.instances().size() > history.setup().limit(Limit.VOTERS)
                && instance.node().health().reasons().stream()
                        .anyMatch(reason -> reason.message().contains("has lost all its voters"));
    }

    private static List<String> peers(Instance instance) {
        return instance.node().members().stream()
                .filter(member -> member.isLive() && !member.name().equals(instance.name()))
                .map(Member::name)
                .toList();
    }

    // ---- the simulation ----

    Simulation simulation() {
        return simulated.simulation();
    }

    Network network() {
        return simulation().network();
    }

    Host host(Instance instance) {
        return simulation().hosts().get(instance.pod().host());
    }

    /** Returns the index of a process in the {@link SimulatedCluster}. */
    int index(Instance instance) {
        return Objects.requireNonNull(indexes.get(instance.pod().host()));
    }

    void after(double seconds, Runnable action) {
        simulated.after(duration(seconds), action);
    }

    /** Runs a script that may block. The faults are not over until it has returned. */
    void inBackground(Runnable script) {
        scripts++;
        after(0, () -> {
            try {
                script.run();
            } finally {
                scripts--;
            }
        });
    }

    /** Runs a script for each of several things at once, and blocks until all have returned. */
    <T> void inParallel(List<T> things, Consumer<T> script) {
        int[] left = {things.size()};
        for (T thing : things)
            inBackground(() -> {
                script.accept(thing);
                left[0]--;
            });
        await(() -> left[0] == 0, History.NEVER);
    }

    boolean hasFaults() {
        return scripts > 0 || !writer.active().isEmpty();
    }

    void sleep(double seconds) {
        simulated.runFor(duration(seconds));
    }

    /** Blocks until a condition holds, which is tested up to a hundred times a second. Returns false after so many seconds. */
    boolean await(BooleanSupplier condition, double seconds) {
        return simulated.runUntil(condition, duration(Math.min(seconds, FOR_EVER))) || condition.getAsBoolean();
    }

    static Duration duration(double seconds) {
        return Duration.ofNanos(Math.round(seconds * 1e9));
    }

    @Override
    public void close() {
        writer.finish();
        history.instances().forEach(writer::forgetNode);
        simulated.close();
    }

    /** The time of the process that is starting on a host. */
    private final class ProcessTime implements Instance.Scheduler {
        private final int host;
        private final int id = history.instances().size();

        ProcessTime(int host) {
            this.host = host;
        }

        @Override
        public long wallMillis() {
            return simulation().epochMillis(simulation().hosts().get(host));
        }

        @Override
        public void after(double seconds, Runnable action) {
            Instance instance = history.instances().get(id);
            if (instance.isRunning())
                simulated.after(index(instance), duration(seconds), () -> {
                    if (instance.isRunning()) action.run();
                });
        }

        @Override
        public void sleep(double seconds) {
            Cluster.this.sleep(seconds);
        }
    }
}
