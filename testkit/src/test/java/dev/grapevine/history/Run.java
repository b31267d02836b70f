package dev.grapevine.history;

import dev.grapevine.membership.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One seed: a cold start, a storm of overlapping faults, recovery, single faults in the healthy cluster (whose effects
 * are timed), and a quiet period before the final reads.
 */
final class Run {
    /** How long the member lists may take to agree after the last fault. */
    static final double RECOVERY = 600;

    static final double QUIET = 35;
    private static final double LOSS_ALARM = 40; // NodeHealth.Kind.MESSAGES_LOST

    private static final double CALL_INTERVAL = 0.2;

    private final Cluster cluster;
    private boolean working;

    Run(Cluster cluster) {
        this.cluster = cluster;
    }

    void perform() {
        Plan plan = cluster.plan;
        RingWorkload rings = plan.has(Plan.Feature.RINGS) ? new RingWorkload(cluster) : null;
        StateWorkload state = plan.has(Plan.Feature.STATE) ? new StateWorkload(cluster) : null;
        if (rings != null) cluster.install(rings);
        if (state != null) cluster.install(state);
        if (plan.expiry()) cluster.install(new ExpiryWorkload(cluster));
        if (plan.has(Plan.Feature.TOPICS)) cluster.install(new TopicWorkload(cluster));
        if (plan.has(Plan.Feature.RPC)) cluster.install(new RpcWorkload(cluster));
        Nemesis nemesis = new Nemesis(cluster, rings == null ? instance -> {} : rings::sample);
        Map<Instance, Long> generations = new HashMap<>();
        cluster.every(0.5, () -> cluster.inspect(generations));
        cluster.every(HealthInvariants.SAMPLE_INTERVAL, () -> HealthInvariants.Alarms.sample(cluster));
        cluster.every(CALL_INTERVAL, this::callWorkloads);

        cluster.coldStart();
        cluster.runUntil(() -> cluster.active().stream().allMatch(Instance::isReady), Cluster.SYNC_TIMEOUT + 1);
        if (state != null) state.preload();
        working = true;
        cluster.sleep(cluster.random.nextDouble(1, 8));
        nemesis.storm(cluster.random.nextDouble(5, 40));
        for (int drills = cluster.random.nextInt(1, 3); recover() && drills > 0; drills--) {
            cluster.sleep(History.SETTLING + 1);
            working = true;
            cluster.sleep(RpcInvariants.PATIENCE + 1);
            nemesis.drill();
        }
        cluster.sleep(History.SETTLING + 1);
        if (rings != null && cluster.isCalm()) rings.restartIfStopped();
        if (state != null) state.lastWrites();
        cluster.sleep(QUIET);
        awaitEndOfLossAlarm();
        for (Instance survivor : cluster.active()) {
            cluster.workloads().forEach(workload -> workload.finish(survivor));
            cluster.history.add(
                    survivor,
                    new NetworkInvariants.FinalHealth(
                            survivor.node.health(),
                            survivor.node.members().stream()
                                    .filter(member -> member.status() == Status.FAILED)
                                    .count()));
        }
    }

    /** A message that died with its publisher is given up late, since a member that has it may return. */
    private void awaitEndOfLossAlarm() {
        double end = cluster.history.events(TopicWorkload.Lost.class).stream()
                .filter(loss -> !loss.fact().topic().equals(TopicWorkload.BRIEF))
                .mapToDouble(loss -> loss.at() + LOSS_ALARM + HealthInvariants.SAMPLE_INTERVAL)
                .max()
                .orElse(0);
        if (end > cluster.history.now()) cluster.sleep(end - cluster.history.now());
    }

    /** Waits for the faults to end and the member lists to agree. The workloads rest meanwhile, to save time. */
    private boolean recover() {
        working = false;
        cluster.runUntil(() -> !cluster.hasFaults(), 3600);
        cluster.history.add(null, new Nemesis.FaultsEnded());
        return cluster.runUntil(cluster::isCalm, RECOVERY + 1);
    }

    private void callWorkloads() {
        if (!working) return;
        for (Workload workload : cluster.workloads())
            cluster.after(cluster.random.nextDouble(CALL_INTERVAL), () -> {
                List<Instance> active = cluster.active();
                if (!active.isEmpty()) workload.step(cluster.pick(active));
            });
    }
}
