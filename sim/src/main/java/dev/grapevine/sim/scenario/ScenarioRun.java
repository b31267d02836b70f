package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One run of a scenario. It can be advanced in steps, so that callers can show progress and stop early. */
public final class ScenarioRun {
    private static final long SECOND = 1_000_000_000L;
    /** Interval of the convergence check. */
    private static final long CONVERGENCE_CHECK_NANOS = SECOND / 20;

    private static final long DNS_REFRESH_NANOS = 20 * SECOND;
    private static final String SEED_NAME = "cluster.sim:7946";
    /** Time after the last node has started by which the initial member list exchanges are over. */
    private static final long SETTLE_NANOS = 5 * SECOND;

    private static final int MAX_SAMPLES = 10_000;

    private final Scenario scenario;
    private final Simulation sim;
    private final NodeFactory factory;
    private final RunMetrics runMetrics;
    private final FaultInjector faults;
    private final StateMetrics state;
    private final @Nullable RingApplication ring;
    private final Ownership ownership = new Ownership();
    private final DailyUsage days;
    private long bytesBeforeLastMinute;
    private long settledBytes;
    private long joinedAtNanos = -1;
    private long convergedAtNanos = -1;
    private long lastStartNanos;
    private long lastFaultNanos;
    private long lastWriteNanos;
    private long stateConvergedAtNanos = -1;
    private long ownedAtNanos = -1; // when every key had an owner after the last fault
    private double seedShare = -1;

    /** Sets up a run without starting it. */
    public ScenarioRun(Scenario scenario) {
        this.scenario = scenario;
        sim = Simulation.of(scenario.seed);
        factory = new NodeFactory(scenario);
        runMetrics = new RunMetrics(sim, factory, scenario.expect);
        sim.onEvent(runMetrics);
        sim.network().link(scenario.link);
        ring = scenario.ringExpectedMembers == 0 ? null : new RingApplication(sim, scenario.ringExpectedMembers);
        if (ring != null) sim.onEvent(ring);
        days = new DailyUsage(sim);
        if (scenario.joinByName) every(DNS_REFRESH_NANOS, this::refreshDns);
        lastStartNanos = scenario.rampUpNanos;
        for (int i = 0; i < scenario.nodes; i++) addNode(i * scenario.rampUpNanos / scenario.nodes);
        refreshDns();
        faults = new FaultInjector(this, sim, runMetrics);
        for (int i = 0; i < scenario.faults.size(); i++) {
            Fault fault = scenario.faults.get(i);
            faults.schedule(fault, i);
            lastFaultNanos = Math.max(lastFaultNanos, fault.endsNanos());
            if (fault.kind().equals("join")) lastStartNanos = Math.max(lastStartNanos, fault.endsNanos());
        }
        sim.at(lastStartNanos + SETTLE_NANOS, () -> settledBytes = bytesSent());
        state = new StateMetrics(sim);
        // Long runs need fewer samples.
        long sampleNanos = Math.max(SECOND, scenario.durationNanos / MAX_SAMPLES);
        if (!scenario.writes.isEmpty()) scheduleWrites(sampleNanos);
        every(sampleNanos, () -> runMetrics.sample(sampleNanos));
        every(Math.max(CONVERGENCE_CHECK_NANOS, sampleNanos / 20), this::checkConvergence);
        every(DailyUsage.DAY_NANOS, () -> days.sample(bytesSent()));
        if (scenario.durationNanos > 60 * SECOND)
            sim.at(scenario.durationNanos - 60 * SECOND, () -> bytesBeforeLastMinute = bytesSent());
        if (scenario.expect.has("failed-at-most")) every(SECOND, runMetrics::checkStaleFailures);
    }

    /** Updates the cluster's DNS record to the running hosts. Runs periodically, so the record can be stale. */
    private void refreshDns() {
        sim.network()
                .setDnsRecord(
                        SEED_NAME.substring(0, SEED_NAME.indexOf(':')),
                        sim.hosts().stream()
                                .filter(host -> !factory.isClone(host) && (host.isUp() || sim.nowNanos() == 0))
                                .flatMap(host -> host.addresses().stream())
                                .toList());
    }

    private long bytesSent() {
        return sim.hosts().stream()
                .mapToLong(host -> host.traffic().bytesSent())
                .sum();
    }

    private void scheduleWrites(long sampleNanos) {
        sim.onEvent(state);
        every(sampleNanos, () -> state.sample(sampleNanos));
        WorkloadRunner runner = new WorkloadRunner(sim, state, scenario.awaitFraction);
        for (int i = 0; i < scenario.writes.size(); i++) {
            runner.schedule(scenario.writes.get(i), i);
            lastWriteNanos = Math.max(lastWriteNanos, scenario.writes.get(i).endsNanos());
        }
    }

    /** Adds an observer, such as a {@link Transcript}. */
    public void onEvent(Observer observer) {
        sim.onEvent(observer);
    }

    /** Collects data for a report from now on. This does not change the run. */
    public Timeline timeline() {
        Timeline timeline = new Timeline(sim);
        sim.onEvent(timeline);
        runMetrics.setTimeline(timeline);
        return timeline;
    }

    /** Returns the detection time in seconds for every pair of a crashed and a live host, ascending. */
    public double[] detectionSeconds() {
        return runMetrics.pairDetection.seconds();
    }

    /** Returns the history of the ring; null if the scenario has none. */
    public @Nullable Ownership ownership() {
        return ring == null ? null : ownership;
    }

    Simulation simulation() {
        return sim;
    }

    NodeFactory nodes() {
        return factory;
    }

    RunMetrics runMetrics() {
        return runMetrics;
    }

    /** Returns the scenario of this run. */
    public Scenario scenario() {
        return scenario;
    }

    /** Returns the virtual time in nanoseconds. */
    public long nowNanos() {
        return sim.nowNanos();
    }

    /** Returns the number of events processed. */
    public long events() {
        return sim.events();
    }

    /** Runs until the given virtual time or the end of the scenario. Returns false at the end. */
    public boolean runUntilNanos(long untilNanos) {
        sim.runUntilNanos(Math.min(untilNanos, scenario.durationNanos));
        return sim.nowNanos() < scenario.durationNanos;
    }

    /** Runs to the end and returns the result. */
    public ScenarioResult run() {
        runUntilNanos(scenario.durationNanos);
        return finish();
    }

    /** Returns the result so far. End-of-run expectations are checked only if the end was reached. */
    public ScenarioResult finish() {
        runMetrics.finish();
        if (sim.nowNanos() >= scenario.durationNanos) checkExpectations();
        Map<String, @Nullable Object> metrics = new LinkedHashMap<>();
        metrics.put("detectionFirstSeconds", runMetrics.firstDetection.inSeconds());
        metrics.put("detectionPairsSeconds", runMetrics.pairDetection.inSeconds());
        metrics.put("detectionAllSeconds", runMetrics.fullDetection.inSeconds());
        metrics.put("undetectedPairs", runMetrics.undetected());
        metrics.put("silentFirstSeconds", runMetrics.silenceDetection.inSeconds());
        metrics.put("falsePositivesByHealthy", runMetrics.falseByHealthy);
        metrics.put("falsePositivesByUnhealthy", runMetrics.falseByUnhealthy);
        metrics.put("liveMembersFailed", runMetrics.liveFailed.cardinality());
        metrics.put("bytesPerNodePerSecond", runMetrics.bytesPerSecond.asRate());
        metrics.put("bytesReceivedPerNodePerSecond", runMetrics.receivedPerSecond.asRate());
        metrics.put("packetsPerNodePerSecond", runMetrics.packetsPerSecond.asRate());
        if (scenario.zones > 0) {
            metrics.put("bytesBetweenZones", sim.bytesBetweenZones());
            metrics.put("bytesByZone", runMetrics.bytesByZone());
        }
        metrics.put("largestPacketBytes", runMetrics.largestPacketBytes);
        metrics.put("distinctSizesSeen", runMetrics.sizesSeen.cardinality());
        metrics.put("joinedSeconds", joinedAtNanos < 0 ? null : (joinedAtNanos - lastStartNanos) / 1e9);
        metrics.put("convergedSeconds", convergedAtNanos < 0 ? null : (convergedAtNanos - lastFaultNanos) / 1e9);
        double settledSeconds = (sim.nowNanos() - lastStartNanos - SETTLE_NANOS) / 1e9;
        metrics.put(
                "settledBytesPerNodePerSecond",
                settledSeconds <= 0
                        ? null
                        : Math.round((bytesSent() - settledBytes) / settledSeconds / scenario.nodes * 10) / 10.0);
        metrics.put("seedShare", seedShare < 0 ? null : seedShare);
        if (days.growth() > 0) metrics.put("days", days.rows());
        Map<String, Object> events = new LinkedHashMap<>();
        for (MembershipEvent.Kind kind : MembershipEvent.Kind.values())
            events.put(kind.name().toLowerCase(java.util.Locale.ROOT), runMetrics.events.getOrDefault(kind, 0L));
        metrics.put("memberEvents", events);
        if (ring != null) {
            ownership.addMetrics(metrics);
            metrics.put("ownedSeconds", ownedAtNanos < 0 ? null : (ownedAtNanos - lastFaultNanos) / 1e9);
        }
        if (!scenario.writes.isEmpty()) {
            metrics.putAll(state.metrics());
            metrics.put(
                    "stateConvergedSeconds",
                    stateConvergedAtNanos < 0 ? null : sinceQuiet(stateConvergedAtNanos) / 1e9);
        }
        return new ScenarioResult(
                scenario.name,
                scenario.seed,
                scenario.nodes,
                sim.nowNanos(),
                sim.events(),
                sim.traceHash(),
                metrics,
                List.copyOf(runMetrics.violations));
    }

    /** Adds a node that starts after {@code delayNanos} and joins through the first members. */
    Host addNode(long delayNanos) {
        int index = sim.hosts().size();
        IpStack stack = scenario.ipStacks.get(index / scenario.clusters % scenario.ipStacks.size());
        Host host = sim.add(stack.addresses(index).getFirst(), factory, Duration.ofNanos(delayNanos));
        if (stack == IpStack.DUAL) sim.move(host, stack.addresses(index));
        if (scenario.bytesPerSecond > 0) sim.bandwidth(host, scenario.bytesPerSecond);
        sim.after(Duration.ofNanos(delayNanos), () -> join(host));
        return host;
    }

    /**
     * Restores a newly started machine's state and has it join. Its seeds are the first hosts of its cluster that have
     * not left, as an operator would list them.
     */
    void join(Host host) {
        if (scenario.protocolSettings.persistState() && host.boots() > 1)
            sim.command(host, PersistedState.restore(sim.backup(host)));
        announceBothFamilies(host);
        if (ring != null) ring.open(host);
        if (scenario.joinByName) {
            sim.command(host, new MemberCommand.Join(List.of(SEED_NAME)));
            return;
        }
        int first = factory.clusterOf(host.index());
        // The first host has no member to join when it starts. After a restart it joins the next ones.
        if (host.index() == first && host.boots() <= 1) return;
        List<Host> seeds = new ArrayList<>();
        for (int i = first; i < sim.hosts().size() && seeds.size() < scenario.seeds; i += scenario.clusters)
            if (i != host.index() && !hasLeft(sim.hosts().get(i)))
                seeds.add(sim.hosts().get(i));
        join(host, seeds.isEmpty() ? List.of(sim.hosts().get(first)) : seeds);
    }

    /** Tells the machine of a dual-stack host its addresses, as the socket driver does. */
    void announceBothFamilies(Host host) {
        if (IpStack.of(host) == IpStack.DUAL) sim.command(host, new MemberCommand.SetListenAddresses(host.addresses()));
    }

    /** Returns whether a host is among the first of its cluster, through which the others join. */
    boolean isSeed(Host host) {
        return host.index() / scenario.clusters <= scenario.seeds; // a seed joins through the host after the seeds
    }

    /** Makes a host leave gracefully, after it has handed off its keys. */
    void leave(Host host) {
        Runnable leave = () -> sim.command(host, new MemberCommand.Leave());
        if (ring == null) leave.run();
        else {
            CommandResult handOff = sim.command(host, new RingCommand.HandOff());
            handOff.whenDone(() -> {
                if (handOff.rejectionReason() == null) leave.run();
            });
        }
    }

    static boolean hasLeft(Host host) {
        MembershipView node = NodeFactory.view(host);
        return node != null && node.isLeaving();
    }

    /** Makes a host join through a seed of another cluster, as after a misconfiguration. */
    void joinWrongCluster(Host host) {
        join(host, List.of(sim.hosts().get((host.index() + 1) % sim.hosts().size())));
    }

    private void join(Host host, List<Host> seeds) {
        sim.command(
                host,
                new MemberCommand.Join(seeds.stream()
                        .flatMap(seed -> seed.addresses().stream())
                        .map(Address::toString)
                        .toList()));
    }

    private void every(long nanos, Runnable action) {
        sim.after(Duration.ofNanos(nanos), () -> {
            action.run();
            every(nanos, action);
        });
    }

    private void checkConvergence() {
        long now = sim.nowNanos();
        if (stateConvergedAtNanos < 0
                && !scenario.writes.isEmpty()
                && sinceQuiet(now) > 0
                && state.isConverged(ScenarioRun::isMember)) stateConvergedAtNanos = now;
        if (ring != null) ownership.sample(now, ring.owners());
        if (ring != null && ownedAtNanos < 0 && now > lastFaultNanos && ring.isFullyOwned()) ownedAtNanos = now;
        boolean joining = joinedAtNanos < 0 && now >= lastStartNanos;
        boolean healing = now > lastFaultNanos && convergedAtNanos < 0;
        if (!joining && !healing || !viewsAreEqual()) return;
        if (joining) {
            joinedAtNanos = now;
            double mean = 0;
            for (Host host : sim.hosts())
                mean += host.traffic().bytesSent() / (double) sim.hosts().size();
            seedShare =
                    mean == 0 ? -1 : Math.round(sim.hosts().getFirst().traffic().bytesSent() / mean * 100) / 100.0;
        }
        if (healing) convergedAtNanos = now;
    }

    /** Returns whether every running node sees exactly the running nodes of its cluster alive. */
    private boolean viewsAreEqual() {
        int[] running = new int[scenario.clusters];
        for (Host host : sim.hosts()) if (isMember(host)) running[factory.clusterOf(host.index())]++;
        int[] digest = new int[scenario.clusters];
        boolean[] hasDigest = new boolean[scenario.clusters];
        boolean anyMember = false;
        for (Host host : sim.hosts()) {
            MembershipView node = NodeFactory.view(host);
            if (node == null || !isMember(host)) continue;
            int cluster = factory.clusterOf(host.index());
            if (node.liveMembers() != running[cluster]) return false;
            if (hasDigest[cluster] && node.digest() != digest[cluster]) return false;
            digest[cluster] = node.digest();
            hasDigest[cluster] = true;
            anyMember = true;
        }
        return anyMember;
    }

    /** Returns the nanoseconds since the last write or the end of the last fault, whichever is later. */
    private long sinceQuiet(long nanos) {
        return nanos - Math.max(lastWriteNanos, lastFaultNanos);
    }

    private static boolean isMember(Host host) {
        MembershipView node = NodeFactory.view(host);
        return host.isUp() && node != null && !node.isLeaving();
    }

    private void checkExpectations() {
        Expectations expect = scenario.expect;
        expectWithin("joined-within", joinedAtNanos < 0 ? -1 : joinedAtNanos - lastStartNanos);
        expectWithin("converged-within", convergedAtNanos < 0 ? -1 : convergedAtNanos - lastFaultNanos);
        if (scenario.writes.isEmpty())
            notMeasured("the scenario has no writes", "state-converged-within", "state-stale-at-most");
        else {
            expectWithin("state-converged-within", stateConvergedAtNanos < 0 ? -1 : sinceQuiet(stateConvergedAtNanos));
            expectWithin("state-stale-at-most", state.maxStalenessNanos());
        }
        expectWithin("owned-within", ownedAtNanos < 0 ? -1 : ownedAtNanos - lastFaultNanos);
        long up = sim.hosts().stream().filter(Host::isUp).count();
        double idleSeconds = Math.min(60, scenario.durationNanos / 1e9);
        expectAtMost("idle-bytes", (bytesSent() - bytesBeforeLastMinute) / idleSeconds / Math.max(1, up));
        if (days.growth() > 0) expectAtMost("growth", days.growth());
        else notMeasured("the run is shorter than three days", "growth");
        if (expect.has("memory-ratio")) checkMemoryRatio(expect.limit("memory-ratio"));
        boolean allDetected = runMetrics.undetected() == 0;
        if (allDetected && runMetrics.pairDetection.size() == 0)
            notMeasured("no node stayed down until its crash was detected", "detect-median", "detect-p999");
        else {
            expectWithin("detect-median", allDetected ? runMetrics.pairDetection.quantile(0.5) : -1);
            expectWithin("detect-p999", allDetected ? runMetrics.pairDetection.quantile(0.999) : -1);
        }
        expectAtMost("false-positives-by-healthy", runMetrics.falseByHealthy);
        expectAtMost("false-positives", runMetrics.falseByHealthy + runMetrics.falseByUnhealthy);
        if (seedShare >= 0) expectAtMost("seed-share", seedShare);
        else notMeasured("the nodes never all knew each other", "seed-share");
        if (expect.exactlyFaulty()) checkExactlyFaulty();
    }

    private void checkMemoryRatio(double ratio) {
        List<Host> hosts = sim.hosts().stream()
                .filter(host -> host.isUp() && !hasLeft(host))
                .toList();
        if (hosts.isEmpty()) return;
        Comparator<Host> byFootprint = Comparator.comparingLong(host -> Footprint.of(host.machine()));
        Host smallest = Collections.min(hosts, byFootprint);
        Host largest = Collections.max(hosts, byFootprint);
        Map<String, Long> small = Footprint.byClass(smallest.machine());
        Map<String, Long> large = Footprint.byClass(largest.machine());
        long largestBytes = Footprint.of(largest.machine());
        if (largestBytes <= ratio * Footprint.of(smallest.machine())) return;
        String breakdown = large.entrySet().stream()
                .sorted(Comparator.comparingLong(
                        (Map.Entry<String, Long> entry) -> small.getOrDefault(entry.getKey(), 0L) - entry.getValue()))
                .limit(4)
                .map(entry -> entry.getKey() + " " + entry.getValue() + " instead of "
                        + small.getOrDefault(entry.getKey(), 0L))
                .collect(Collectors.joining(", "));
        runMetrics.violation(
                "memory-ratio",
                largest + " uses " + largestBytes + " bytes, " + smallest + " " + Footprint.of(smallest.machine())
                        + ": " + breakdown);
    }

    /** A goal without a measurement is not met. Only the run can tell, since a fault may be left to chance. */
    private void notMeasured(String reason, String... goals) {
        for (String goal : goals)
            if (scenario.expect.has(goal)) runMetrics.violation(goal, "not measured, because " + reason);
    }

    /** @param nanos the measured duration; -1 if the event did not occur */
    private void expectWithin(String name, long nanos) {
        double limit = scenario.expect.limit(name);
        if (limit == Double.POSITIVE_INFINITY || nanos >= 0 && nanos <= limit) return;
        String observed = nanos < 0 ? "not reached by the end of the run" : "%.3f s".formatted(nanos / 1e9);
        runMetrics.violation(name, observed + ", expected at most %.3f s".formatted(limit / 1e9));
    }

    private void expectAtMost(String name, double value) {
        double limit = scenario.expect.limit(name);
        if (value > limit) runMetrics.violation(name, value + ", expected at most " + limit);
    }

    private void checkExactlyFaulty() {
        for (Host host : sim.hosts()) {
            MembershipView node = NodeFactory.view(host);
            if (node == null || runMetrics.faulty.get(host.index())) continue;
            for (Member member : node.members()) {
                boolean faulty = runMetrics.faulty.get(NodeFactory.host(member.name()));
                if (faulty == (member.status() == Status.FAILED || member.status() == Status.LEFT)) continue;
                runMetrics.violation(
                        "exactly-faulty",
                        host + " sees " + member + (faulty ? ", which is faulty" : ", which is healthy"));
                return;
            }
        }
    }
}
