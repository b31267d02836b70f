package dev.grapevine.testkit.faults;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.membership.Member;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.scenario.Footprint;
import dev.grapevine.sim.scenario.SimulatedTls;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Performs one plan: a cold start, the faults under load, the recovery, a quiet period, and the final reads. */
@SuppressWarnings("FutureReturnValueIgnored") // what an operator calls shows in its effect
public final class Run {
    /** How long the members may take to agree after the last fault. */
    public static final double RECOVERY = 600;

    /** Shortened, since the usual day would outlast a quiet night. */
    static final Duration MESSAGE_HISTORY = Duration.ofMinutes(20);

    /** Longer than departed members and the markers of removed keys are kept. */
    private static final double NIGHT = 23 * 60;

    private static final double WARM_UP = 120;

    /** Idle traffic is random: if packets are reordered, it varies by a tenth in two minutes, and so by 3 % in this time. */
    private static final double MEASUREMENT = 20 * 60;

    private static final double STEP_INTERVAL = 0.25;
    private static final double SAMPLE_INTERVAL = 0.5;
    private static final double MAX_SAMPLE_INTERVAL = 30; // health reports a failed call for 40 s
    private static final double LAST_LOAD = 4;
    private static final double UNNOTICED = 0.05;

    /** After so long, an operator looks at members that are not ready. */
    private static final double OPERATOR_DELAY = 100;

    /** An operator's commands, and the time that a ring may then take to restart. */
    private static final double REPAIR = 20;

    /** Health tells of a loss for 40 s, which may come to light late. */
    private static final double ALARM = 45;

    /** The process is asked to do what an operator does about a ring that has stopped. Workloads see it in {@code sample}. */
    public record OperatorArrives() {}

    /** From now on there is no path between this process and another. */
    public record Disconnected(String peer) {}

    private final Plan plan;
    private final Cluster cluster;
    private final History history;
    private final List<Workload> workloads;
    private final Workload endlessLoad;
    private final RandomGenerator random;
    private boolean isLoaded = true;
    private volatile double progress;
    private volatile boolean isCancelled;

    /** @param endlessLoad what goes on after the other workloads have stopped, if the plan has that option */
    public Run(Plan plan, List<Workload> workloads, Workload endlessLoad, Consumer<Grapevine.Builder> customizer) {
        this.plan = plan;
        this.workloads = workloads;
        this.endlessLoad = endlessLoad;
        cluster = new Cluster(plan.setup(), workloads, customizer);
        history = cluster.history;
        random = plan.setup().random("load");
    }

    /** Returns the history, which is finished once {@link #perform} has returned or thrown. */
    public History history() {
        return history;
    }

    /** Returns the virtual time that has passed. Any thread may call it. */
    public double progress() {
        return progress;
    }

    /** Makes {@link #perform} throw soon. Any thread may call it. */
    public void cancel() {
        isCancelled = true;
    }

    /** Throws what a machine or a workload has thrown. */
    public void perform() {
        Setup setup = plan.setup();
        try (cluster) {
            Pacer load = new Pacer(
                    cluster,
                    STEP_INTERVAL * (setup.has(Option.LIGHT_LOAD) ? 8 : 1),
                    setup.has(Option.ENDLESS_LOAD) ? 0.01 : 0.05,
                    History.NEVER,
                    this::step);
            Pacer samples = new Pacer(cluster, SAMPLE_INTERVAL, 0.02, MAX_SAMPLE_INTERVAL, this::sample);
            cluster.onChange = () -> {
                load.onChange();
                samples.onChange();
            };
            cluster.onStart = instance -> instance.after(0, () -> stepAll(instance, 2)); // before it has joined
            heartbeat();
            cluster.install();
            if (setup.has(Option.AGED)) age();
            if (setup.has(Option.QUIET_NIGHTS)) warmUp();
            for (Step step : plan.steps()) perform(step);
            settle();
            finish();
        }
    }

    private void heartbeat() {
        if (isCancelled) throw new CancellationException();
        progress = history.now();
        cluster.after(10, this::heartbeat);
    }

    private void perform(Step step) {
        if (step.kind() == FaultKind.SETTLE) {
            settle();
            return;
        }
        if (step.after() > 0) cluster.sleep(step.after());
        Injection fault = new Injection(cluster, plan.setup().random("step " + step.variant()), step.seconds());
        cluster.inBackground(() -> step.kind().inject(fault));
        // What is done before anybody has noticed a fault is the most at risk.
        cluster.after(UNNOTICED, () -> history.running().forEach(instance -> stepAll(instance, 2)));
    }

    /** Waits until all faults have ended and the cluster is healthy, or should have been. */
    private void settle() {
        do cluster.await(() -> !cluster.hasFaults(), History.NEVER);
        while (!isFreeOfFaults());
        double faultsEndedAt = history.now();
        double slowness = plan.setup().slowness();
        if (!cluster.await(cluster.writer::isCalm, OPERATOR_DELAY)) {
            for (double end = faultsEndedAt + RECOVERY * slowness; history.now() < end && !cluster.writer.isCalm(); ) {
                history.running().forEach(this::unblock);
                cluster.await(cluster.writer::isCalm, Cluster.SYNC_TIMEOUT + 1);
            }
        }
        cluster.writer.addRecovery(faultsEndedAt);
        cluster.sleep(History.SETTLING * slowness + 0.5);
        if (cluster.writer.isCalm() && !cluster.await(this::hasRecovered, History.EVENTUALLY * slowness)) {
            history.running().forEach(instance -> instance.record(new OperatorArrives()));
            cluster.onChange.run();
            cluster.await(this::hasRecovered, REPAIR * slowness);
        }
        cluster.onChange.run();
    }

    private boolean hasRecovered() {
        return history.running().stream()
                .noneMatch(instance -> workloads.stream().anyMatch(workload -> workload.isRecovering(instance)));
    }

    /** What ends a fault may begin another disturbance at the same instant. */
    private boolean isFreeOfFaults() {
        cluster.sleep(0.001);
        return !cluster.hasFaults();
    }

    /** Removes the dead members that the initial sync of a process waits for. */
    private void unblock(Instance instance) {
        if (instance.isReady()) return;
        Set<String> running = history.running().stream().map(Instance::name).collect(Collectors.toSet());
        List<String> dead = history.calls(Lifecycle.InitialSync.class).stream()
                .filter(sync -> sync.caller() == instance)
                .flatMap(sync -> sync.failure().stream())
                .reduce((earlier, later) -> later)
                .stream()
                .flatMap(failure -> failure.missing().stream())
                .filter(name -> !running.contains(name) && Member.isValidName(name))
                .toList();
        if (dead.isEmpty()) return;
        instance.record(new Lifecycle.Unblocked(dead));
        dead.forEach(instance.node()::forceLeave);
    }

    private void finish() {
        Setup setup = plan.setup();
        List<Instance> survivors = history.running();
        if (setup.has(Option.DISCONNECTED_PAIR) && survivors.size() > 2) disconnect(survivors.get(1), survivors.get(2));
        cluster.sleep(LAST_LOAD);
        isLoaded = false;
        cluster.sleep(History.EVENTUALLY * setup.slowness());
        cluster.await(() -> survivors.stream().noneMatch(Run::hasPassingAlarm), ALARM * setup.slowness());
        if (setup.has(Option.QUIET_NIGHTS)) measure(true);
        sample();
        for (Instance survivor : survivors) for (Workload workload : workloads) workload.finish(survivor);
    }

    private void disconnect(Instance one, Instance other) {
        cluster.simulated.disconnect(cluster.index(one), cluster.index(other));
        cluster.begin(
                Disturbance.Cause.NETWORK,
                Topology.all(),
                one + " and " + other + " lose the path between them for good",
                0);
        one.record(new Disconnected(other.name()));
        other.record(new Disconnected(one.name()));
        settle();
    }

    private static boolean hasPassingAlarm(Instance instance) {
        return instance.node().health().reasons().stream()
                .anyMatch(reason -> reason.feature() != NodeHealth.Feature.NETWORK);
    }

    private void age() {
        Injection churn = new Injection(cluster, plan.setup().random("aging"), 0.01);
        for (int left = churn.random.nextInt(2, 7); left > 0; left--) {
            cluster.await(() -> history.running().stream().allMatch(Instance::isReady), Cluster.SYNC_TIMEOUT);
            history.running().forEach(instance -> stepAll(instance, 2));
            cluster.sleep(1);
            churn.victim().ifPresent(victim -> Rollouts.replace(churn, victim, churn.random.nextBoolean()));
        }
    }

    /** Lets the cluster see a rollout and some load, so that the first night does not measure an empty one. */
    private void warmUp() {
        settle();
        Rollouts.roll(new Injection(cluster, plan.setup().random("warm-up"), 60));
        cluster.sleep(WARM_UP);
        isLoaded = false;
        measure(false);
        isLoaded = true;
    }

    private void measure(boolean isLastNight) {
        cluster.sleep(NIGHT);
        Map<Instance, Long> before = new LinkedHashMap<>();
        for (Instance instance : history.running())
            before.put(instance, cluster.host(instance).traffic().bytesSent());
        cluster.sleep(MEASUREMENT);
        before.forEach((instance, bytes) -> {
            Host host = cluster.host(instance);
            long heapBytes = Grapevine.class.getModule().isNamed() ? 0 : Footprint.of(SimulatedTls.unwrap(host));
            int defectivePaths = instance.node().health().reasons().stream()
                    .filter(reason -> reason.feature() == NodeHealth.Feature.NETWORK)
                    .mapToInt(reason -> reason.affected().size())
                    .sum();
            instance.record(new Lifecycle.Idle(
                    isLastNight,
                    heapBytes,
                    (long) ((host.traffic().bytesSent() - bytes) / MEASUREMENT),
                    defectivePaths,
                    cluster.clocks.isWrong(instance.pod().machine())));
        });
    }

    private void step() {
        List<Instance> awake =
                history.running().stream().filter(Instance::isAwake).toList();
        if (awake.isEmpty()) return;
        if (isLoaded) for (Workload workload : workloads) step(workload, awake);
        if (plan.setup().has(Option.ENDLESS_LOAD)) step(endlessLoad, awake);
    }

    private void stepAll(Instance instance, int times) {
        for (int i = 0; i < times && isLoaded; i++)
            for (Workload workload : workloads)
                instance.after(0, () -> {
                    if (instance.isAwake()) workload.step(instance);
                });
    }

    private void step(Workload workload, List<Instance> awake) {
        Instance instance = awake.get(random.nextInt(awake.size()));
        instance.after(random.nextDouble(STEP_INTERVAL), () -> {
            if (instance.isAwake()) workload.step(instance);
        });
    }

    private void sample() {
        cluster.inspect();
        history.running().forEach(cluster::sample);
    }
}
