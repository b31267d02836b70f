package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.PacketCapture;
import dev.grapevine.sim.Simulation;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One run of a scenario, step by step, so that callers can show progress and stop early. */
public final class ScenarioRun {
    private static final long SECOND = 1_000_000_000L;
    /** How often to check whether all views are equal. */
    private static final long LOOK_NANOS = SECOND / 20;

    private static final long NAME_NANOS = 20 * SECOND;
    private static final String NAME = "cluster.sim:7946";
    /** After this time without new nodes, all have exchanged their lists of members. */
    private static final long SETTLES_NANOS = 5 * SECOND;

    private static final int MAX_SAMPLES = 10_000;
    private static final int RECORDED = 2_000;

    private final Scenario scenario;
    private final Simulation sim;
    private final NodeFactory factory;
    private final RunMetrics measures;
    private final FaultInjector faults;
    private final StateMetrics state;
    private final DeliveryChecker deliveries;
    private final DailyUsage days;
    private final @Nullable PacketCapture tap;
    private long quietBytes;
    private long settledBytes;
    private long joinedAtNanos = -1;
    private long convergedAtNanos = -1;
    private long lastStartNanos;
    private long lastFaultNanos;
    private long lastWriteNanos;
    private long sameStateAtNanos = -1;
    private double seedShare = -1;

    /** Prepares a run; nothing happens yet. */
    public ScenarioRun(Scenario scenario) {
        this.scenario = scenario;
        sim = Simulation.of(scenario.seed);
        factory = new NodeFactory(
                scenario.settings,
                scenario.rumors,
                scenario.parts,
                scenario.clusters,
                scenario.protocol,
                scenario.sealed);
        measures = new RunMetrics(sim, factory, scenario.expect);
        sim.observe(measures);
        sim.network().link(scenario.link);
        deliveries = new DeliveryChecker(sim, factory, scenario.retentionMillis, measures::breach);
        sim.observe(deliveries);
        days = new DailyUsage(sim);
        tap = scenario.faults.stream()
                        .anyMatch(fault -> List.of("replay", "extreme-values").contains(fault.kind()))
                ? PacketCapture.on(sim, RECORDED)
                : null;
        if (scenario.named) every(NAME_NANOS, this::rename);
        lastStartNanos = scenario.startOverNanos;
        for (int i = 0; i < scenario.nodes; i++) addNode(i * scenario.startOverNanos / scenario.nodes);
        rename();
        faults = new FaultInjector(this, sim, measures);
        for (int i = 0; i < scenario.faults.size(); i++) {
            Fault fault = scenario.faults.get(i);
            faults.arrange(fault, i);
            lastFaultNanos = Math.max(lastFaultNanos, fault.endsNanos());
            if (fault.kind().equals("join")) lastStartNanos = Math.max(lastStartNanos, fault.endsNanos());
        }
        sim.at(lastStartNanos + SETTLES_NANOS, () -> settledBytes = bytesSent());
        state = new StateMetrics(sim, measures::breach, measures::forgedNanos);
        if (!scenario.writes.isEmpty()) arrangeWrites(Math.max(SECOND, scenario.durationNanos / MAX_SAMPLES));
        // Long runs need fewer samples.
        long sampleNanos = Math.max(SECOND, scenario.durationNanos / MAX_SAMPLES);
        every(sampleNanos, () -> measures.sample(sampleNanos));
        every(sampleNanos, () -> deliveries.sample(sampleNanos));
        every(Math.max(LOOK_NANOS, sampleNanos / 20), this::look);
        every(DailyUsage.DAY_NANOS, days::sample);
        if (scenario.durationNanos > 60 * SECOND)
            sim.at(scenario.durationNanos - 60 * SECOND, () -> quietBytes = bytesSent());
        if (scenario.expect.has("failed-at-most")) every(SECOND, measures::lookForWronglyFailed);
    }

    /** Points the cluster's name to its running hosts, with some delay. */
    private void rename() {
        sim.network()
                .setDnsRecord(
                        NAME.substring(0, NAME.indexOf(':')),
                        sim.hosts().stream()
                                .filter(host -> !factory.isClone(host) && (host.isUp() || sim.nowNanos() == 0))
                                .map(Host::address)
                                .toList());
    }

    private long bytesSent() {
        return sim.hosts().stream()
                .mapToLong(host -> host.traffic().bytesSent())
                .sum();
    }

    private void arrangeWrites(long sampleNanos) {
        sim.observe(state);
        every(sampleNanos, () -> state.sample(sampleNanos));
        WorkloadRunner writers = new WorkloadRunner(sim, state, scenario.awaits);
        for (int i = 0; i < scenario.writes.size(); i++) {
            writers.arrange(scenario.writes.get(i), i);
            lastWriteNanos = Math.max(lastWriteNanos, scenario.writes.get(i).endsNanos());
        }
    }

    /** Adds an observer, such as a {@link Transcript}. */
    public void observe(Observer observer) {
        sim.observe(observer);
    }

    /** Collects data for a report from now on. This does not change the run. */
    public Timeline timeline() {
        Timeline chronicle = new Timeline(sim);
        sim.observe(chronicle);
        measures.chronicle(chronicle);
        return chronicle;
    }

    /** Seconds from a crash to its detection, for every pair of a crashed and a living host, ascending. */
    public double[] detectionSeconds() {
        return measures.pairs.seconds();
    }

    Simulation simulation() {
        return sim;
    }

    NodeFactory nodes() {
        return factory;
    }

    /** Records datagrams; null if no fault needs that. */
    @Nullable
    PacketCapture tap() {
        return tap;
    }

    boolean isSealed() {
        return scenario.sealed;
    }

    RunMetrics measures() {
        return measures;
    }

    /** The scenario of this run. */
    public Scenario scenario() {
        return scenario;
    }

    /** Virtual time so far, nanoseconds. */
    public long nowNanos() {
        return sim.nowNanos();
    }

    /** Events so far. */
    public long events() {
        return sim.events();
    }

    /** Runs until a moment of virtual time, but not beyond the end; false when the end is reached. */
    public boolean runUntilNanos(long untilNanos) {
        sim.runUntilNanos(Math.min(untilNanos, scenario.durationNanos));
        return sim.nowNanos() < scenario.durationNanos;
    }

    /** Runs to the end and checks the rules. */
    public ScenarioResult run() {
        runUntilNanos(scenario.durationNanos);
        return finish();
    }

    /** Checks the rules for the part that was run. The final rules apply only if the end was reached. */
    public ScenarioResult finish() {
        measures.finish();
        state.finish();
        if (sim.nowNanos() >= scenario.durationNanos) judge();
        Map<String, @Nullable Object> metrics = new LinkedHashMap<>();
        metrics.put("detectionFirstSeconds", measures.first.inSeconds());
        metrics.put("detectionPairsSeconds", measures.pairs.inSeconds());
        metrics.put("detectionAllSeconds", measures.all.inSeconds());
        metrics.put("undetectedPairs", measures.missing());
        metrics.put("silentFirstSeconds", measures.silent.inSeconds());
        metrics.put("falsePositivesByHealthy", measures.falseByHealthy);
        metrics.put("falsePositivesByUnhealthy", measures.falseByUnhealthy);
        metrics.put("liveMembersFailed", measures.liveFailed.cardinality());
        metrics.put("bytesPerNodePerSecond", measures.bytesPerSecond.asRate());
        metrics.put("bytesReceivedPerNodePerSecond", measures.receivedPerSecond.asRate());
        metrics.put("packetsPerNodePerSecond", measures.packetsPerSecond.asRate());
        metrics.put("largestPacketBytes", measures.largestPacketBytes);
        metrics.put("distinctSizesSeen", measures.sizesSeen.cardinality());
        metrics.put("joinedSeconds", joinedAtNanos < 0 ? null : (joinedAtNanos - lastStartNanos) / 1e9);
        metrics.put("convergedSeconds", convergedAtNanos < 0 ? null : (convergedAtNanos - lastFaultNanos) / 1e9);
        double settledSeconds = (sim.nowNanos() - lastStartNanos - SETTLES_NANOS) / 1e9;
        metrics.put(
                "settledBytesPerNodePerSecond",
                settledSeconds <= 0
                        ? null
                        : Math.round((bytesSent() - settledBytes) / settledSeconds / scenario.nodes * 10) / 10.0);
        metrics.put("seedShare", seedShare < 0 ? null : seedShare);
        if (days.growth() > 0) metrics.put("days", days.rows());
        Map<String, Object> events = new LinkedHashMap<>();
        measures.events().forEach((kind, count) -> events.put(kind.name().toLowerCase(java.util.Locale.ROOT), count));
        metrics.put("memberEvents", events);
        if (!scenario.writes.isEmpty()) {
            metrics.putAll(state.metrics());
            metrics.put("stateConvergedSeconds", sameStateAtNanos < 0 ? null : sinceQuiet(sameStateAtNanos) / 1e9);
        }
        return new ScenarioResult(
                scenario.name,
                scenario.seed,
                scenario.nodes,
                sim.nowNanos(),
                sim.events(),
                sim.traceHash(),
                metrics,
                List.copyOf(measures.breaches));
    }

    /** Adds a node that starts after {@code delayNanos} and joins through the first members. */
    Host addNode(long delayNanos) {
        int index = sim.hosts().size();
        Host host = sim.add(Address.ipv4(0x0A00_0001 + index, 7946), factory, Duration.ofNanos(delayNanos));
        if (scenario.bytesPerSecond > 0) sim.bandwidth(host, scenario.bytesPerSecond);
        sim.after(Duration.ofNanos(delayNanos), () -> join(host));
        return host;
    }

    /**
     * Gives a machine that has just started the state from its disk, and the members to join: the first ones of its
     * cluster that have not left, as an operator would list them.
     */
    void join(Host host) {
        if (scenario.parts.persistState() && host.boots() > 1)
            sim.command(host, PersistedState.restore(sim.backup(host)));
        if (scenario.named) {
            sim.command(host, new MemberCommand.Join(List.of(NAME)));
            return;
        }
        int first = factory.clusterOf(host.index());
        // The first host has no member to join when it starts. After a restart it joins the next ones.
        if (host.index() == first && host.boots() <= 1) return;
        List<Host> asked = new ArrayList<>();
        for (int i = first; i < sim.hosts().size() && asked.size() < scenario.seeds; i += scenario.clusters)
            if (i != host.index() && !hasLeft(sim.hosts().get(i)))
                asked.add(sim.hosts().get(i));
        join(host, asked.isEmpty() ? List.of(sim.hosts().get(first)) : asked);
    }

    static boolean hasLeft(Host host) {
        MembershipView node = NodeFactory.beliefs(host);
        return node != null && node.isLeaving();
    }

    /** Makes a host join a host of another cluster, by mistake. */
    void joinStrangers(Host host) {
        join(host, List.of(sim.hosts().get((host.index() + 1) % sim.hosts().size())));
    }

    private void join(Host host, List<Host> asked) {
        sim.command(
                host,
                new MemberCommand.Join(
                        asked.stream().map(each -> each.address().toString()).toList()));
    }

    private void every(long nanos, Runnable action) {
        sim.after(Duration.ofNanos(nanos), () -> {
            action.run();
            every(nanos, action);
        });
    }

    private void look() {
        long now = sim.nowNanos();
        if (sameStateAtNanos < 0
                && !scenario.writes.isEmpty()
                && sinceQuiet(now) > 0
                && state.isSame(ScenarioRun::isMember)) sameStateAtNanos = now;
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

    /** Whether every running node sees exactly the running nodes of its cluster alive. */
    private boolean viewsAreEqual() {
        int[] running = new int[scenario.clusters];
        for (Host host : sim.hosts()) if (isMember(host)) running[factory.clusterOf(host.index())]++;
        int[] digest = new int[scenario.clusters];
        boolean[] any = new boolean[scenario.clusters];
        boolean some = false;
        for (Host host : sim.hosts()) {
            MembershipView node = NodeFactory.beliefs(host);
            if (node == null || !isMember(host)) continue;
            int cluster = factory.clusterOf(host.index());
            if (node.liveMembers() != running[cluster]) return false;
            if (any[cluster] && node.digest() != digest[cluster]) return false;
            digest[cluster] = node.digest();
            any[cluster] = true;
            some = true;
        }
        return some;
    }

    /** Time since the last write and the end of the last fault, nanoseconds. */
    private long sinceQuiet(long nanos) {
        return nanos - Math.max(lastWriteNanos, lastFaultNanos);
    }

    private static boolean isMember(Host host) {
        MembershipView node = NodeFactory.beliefs(host);
        return host.isUp() && node != null && !node.isLeaving();
    }

    private void judge() {
        Expectations expect = scenario.expect;
        within("joined-within", joinedAtNanos < 0 ? -1 : joinedAtNanos - lastStartNanos);
        within("converged-within", convergedAtNanos < 0 ? -1 : convergedAtNanos - lastFaultNanos);
        if (!scenario.writes.isEmpty()) {
            // A stranger may have written anything.
            if (!measures.isForged())
                within("state-converged-within", sameStateAtNanos < 0 ? -1 : sinceQuiet(sameStateAtNanos));
            within("state-stale-at-most", state.mostStaleNanos());
        }
        deliveries.judge();
        long up = sim.hosts().stream().filter(Host::isUp).count();
        atMost("idle-bytes", (bytesSent() - quietBytes) / 60.0 / Math.max(1, up));
        atMost("growth", days.growth());
        if (expect.has("memory-ratio")) memory(expect.limit("memory-ratio"));
        if (measures.hasCrashes()) {
            boolean found = measures.missing() == 0;
            within("detect-median", found ? measures.pairs.quantile(0.5) : -1);
            within("detect-p999", found ? measures.pairs.quantile(0.999) : -1);
        }
        atMost("false-positives-by-healthy", measures.falseByHealthy);
        atMost("false-positives", measures.falseByHealthy + measures.falseByUnhealthy);
        atMost("seed-share", seedShare);
        if (expect.exactlyFaulty()) exactlyFaulty();
    }

    private void memory(double ratio) {
        Host least = null;
        Host most = null;
        for (Host host : sim.hosts()) {
            if (!host.isUp() || hasLeft(host)) continue;
            if (least == null || Footprint.of(host.machine()) < Footprint.of(least.machine())) least = host;
            if (most == null || Footprint.of(host.machine()) > Footprint.of(most.machine())) most = host;
        }
        if (least == null || most == null) return;
        Map<String, Long> small = Footprint.byClass(least.machine());
        Map<String, Long> large = Footprint.byClass(most.machine());
        long all = Footprint.of(most.machine());
        if (all <= ratio * Footprint.of(least.machine())) return;
        String where = large.entrySet().stream()
                .sorted(Comparator.comparingLong(
                        (Map.Entry<String, Long> entry) -> small.getOrDefault(entry.getKey(), 0L) - entry.getValue()))
                .limit(4)
                .map(entry -> entry.getKey() + " " + entry.getValue() + " instead of "
                        + small.getOrDefault(entry.getKey(), 0L))
                .collect(Collectors.joining(", "));
        measures.breach(
                "memory-ratio",
                most + " takes " + all + " bytes, " + least + " " + Footprint.of(least.machine()) + ": " + where);
    }

    /** @param nanos the time it took; -1 if it did not happen */
    private void within(String rule, long nanos) {
        double limit = scenario.expect.limit(rule);
        if (limit == Double.POSITIVE_INFINITY || nanos >= 0 && nanos <= limit) return;
        String seen = nanos < 0 ? "not by the end" : "%.3f s".formatted(nanos / 1e9);
        measures.breach(rule, seen + ", asked were %.3f s".formatted(limit / 1e9));
    }

    private void atMost(String rule, double value) {
        double limit = scenario.expect.limit(rule);
        if (value > limit) measures.breach(rule, value + ", asked was at most " + limit);
    }

    private void exactlyFaulty() {
        for (Host host : sim.hosts()) {
            MembershipView node = NodeFactory.beliefs(host);
            if (node == null || measures.afflicted.get(host.index())) continue;
            for (Member member : node.members()) {
                boolean faulty = measures.afflicted.get(NodeFactory.host(member.name()));
                if (faulty == (member.status() == Status.FAILED || member.status() == Status.LEFT)) continue;
                measures.breach(
                        "exactly-faulty",
                        host + " holds " + member + (faulty ? ", which is faulty" : ", which is well"));
                return;
            }
        }
    }
}
