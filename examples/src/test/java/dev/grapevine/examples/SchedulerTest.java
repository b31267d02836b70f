package dev.grapevine.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;

/** The scheduler's guarantees, with and without faults. For more seeds: {@code -Dgrapevine.seeds=10000}. */
class SchedulerTest {
    private static final int MEMBERS = 5;
    private static final int COLD_START_SECONDS = 5; // a ring waits out one lease
    private static final int MAX_DELAY_SECONDS = 15; // maximum failover time

    /**
     * One run of a job.
     *
     * @param lateSeconds delay after its scheduled time
     */
    private record Run(String member, long lateSeconds) {}

    /** A simulated cluster with seven jobs, and all their runs. */
    private static final class Jobs {
        final SimulatedCluster cluster;
        final Deployment<Scheduler> schedulers;
        final Map<String, List<Run>> runs = new TreeMap<>();
        final Map<String, Long> tokens = new TreeMap<>();
        int paused = -1;

        Jobs(SimulatedCluster cluster) {
            this.cluster = cluster;
            schedulers = cluster.deploy(node -> {
                Scheduler scheduler = new Scheduler(node, MEMBERS);
                for (int period = 17; period < 24; period++) {
                    String job = "every-" + period;
                    scheduler.every(Duration.ofSeconds(period), job, run -> ran(job, run, node));
                }
                return scheduler;
            });
            advance(COLD_START_SECONDS);
        }

        private void ran(String job, Scheduler.Run run, Grapevine node) {
            long due = run.due().getEpochSecond();
            assertThat(run.fencingToken()).isGreaterThanOrEqualTo(tokens.getOrDefault(job, 1L));
            tokens.put(job, run.fencingToken());
            runs.computeIfAbsent(job + " at " + due, key -> new ArrayList<>()).add(new Run(node.name(), now() - due));
        }

        long now() {
            return time().getEpochSecond();
        }

        /** The jobs' wall clock. The first runs are due soon after the start. */
        Instant time() {
            return Instant.ofEpochSecond(700).plus(cluster.now());
        }

        void advance(int seconds) {
            for (int half = 0; half < 2 * seconds; half++) {
                cluster.runFor(Duration.ofMillis(500));
                Instant now = time();
                for (int i = 0; i < cluster.size(); i++)
                    if (i != paused && !cluster.node(i).isClosed())
                        schedulers.on(cluster.node(i)).tick(now);
            }
        }

        /** Checks the runs scheduled in {@code [fromSecond, toSecond)}. */
        void check(long fromSecond, long toSecond, int maxRuns) {
            for (int period = 17; period < 24; period++) {
                for (long due = (fromSecond + period - 1) / period * period; due < toSecond; due += period) {
                    String run = "every-" + period + " at " + due;
                    assertThat(runs.getOrDefault(run, List.of()))
                            .as(run)
                            .hasSizeBetween(1, maxRuns)
                            .anyMatch(actual -> actual.lateSeconds() <= MAX_DELAY_SECONDS);
                }
            }
        }
    }

    @GrapevineTest(nodes = MEMBERS, seeds = 8)
    @Tag("slow")
    void eachRunHappensOnceWhileMembersLeaveAndJoin(SimulatedCluster cluster) {
        Jobs jobs = new Jobs(cluster);
        long from = jobs.now();
        for (int i = 0; i < 2; i++) {
            int member = cluster.random().nextInt(cluster.size());
            if (cluster.fault(cluster.node(member).name() + " closes"))
                cluster.node(member).close();
            jobs.advance(1 + cluster.random().nextInt(10));
            cluster.start(member);
            jobs.advance(1 + cluster.random().nextInt(10));
        }
        jobs.advance(MAX_DELAY_SECONDS);
        jobs.check(from, jobs.now() - MAX_DELAY_SECONDS, 1);
    }

    private static void tickAll(SimulatedCluster cluster, Deployment<Scheduler> schedulers, int seconds) {
        for (int tenth = 0; tenth < 10 * seconds; tenth++) {
            cluster.runFor(Duration.ofMillis(100));
            for (Grapevine node : cluster.up()) schedulers.on(node).tick(Instant.EPOCH);
        }
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aLeavingMemberFinishesItsRunFirst(SimulatedCluster cluster) {
        List<String> events = new ArrayList<>();
        Grapevine node = cluster.node(0);
        Deployment<Scheduler> schedulers = cluster.deploy(member -> new Scheduler(member, 1));
        schedulers.on(node).every(Duration.ofDays(1), "long", due -> {
            node.leave().thenRun(() -> events.add("left"));
            cluster.runFor(Duration.ofSeconds(20));
            events.add("ended");
        });
        tickAll(cluster, schedulers, 5);
        assertThat(events).containsExactly("ended", "left");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNewMemberRepeatsNoRunDuringInitialSync(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).stateBytesPerSecond(8_192));
        for (int i = 0; i < 100; i++)
            cluster.node(i % 2).state().lwwMap("other", Codec.BYTES).put("key-" + i, new byte[1_000]);
        cluster.runFor(Duration.ofSeconds(20));
        List<String> runs = new ArrayList<>();
        Deployment<Scheduler> schedulers = cluster.deploy(node -> {
            Scheduler scheduler = new Scheduler(node, 3);
            for (char c = 'a'; c <= 'z'; c++) {
                String job = "job-" + c;
                scheduler.every(Duration.ofDays(1), job, due -> runs.add(job));
            }
            return scheduler;
        });
        tickAll(cluster, schedulers, COLD_START_SECONDS);
        cluster.add();
        tickAll(cluster, schedulers, 15);
        assertThat(runs).hasSize(26).doesNotHaveDuplicates();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void aMemberWithQueuedWritesRepeatsNoRun(SimulatedCluster cluster) {
        List<Scheduler.Run> runs = new ArrayList<>();
        Scheduler scheduler = new Scheduler(cluster.node(0), 1).every(Duration.ofDays(1), "job", runs::add);
        cluster.runFor(Duration.ofSeconds(COLD_START_SECONDS));
        LwwMap<String> other = cluster.node(0).state().lwwMap("other", Codec.STRING);
        for (int i = 0; i < 2_000; i++) other.put("key-" + i, "");
        scheduler.tick(Instant.EPOCH);
        scheduler.tick(Instant.EPOCH);
        assertThat(runs).hasSize(1);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aJobThatThrowsStopsNoOther(SimulatedCluster cluster) {
        List<String> runs = new ArrayList<>();
        Deployment<Scheduler> schedulers = cluster.deploy(node -> new Scheduler(node, 1));
        for (String job : List.of("a", "b"))
            schedulers.on(cluster.node(0)).every(Duration.ofDays(1), job, due -> {
                runs.add(job);
                if (job.equals("a")) throw new StackOverflowError("this test breaks the job on purpose");
                throw new IllegalStateException("this test breaks the job on purpose");
            });
        tickAll(cluster, schedulers, COLD_START_SECONDS);
        assertThat(runs).containsExactlyInAnyOrder("a", "b");
    }

    @GrapevineTest(nodes = MEMBERS, seeds = 15)
    @Tag("slow")
    void aFaultMayRepeatARunButLosesNone(SimulatedCluster cluster) {
        Jobs jobs = new Jobs(cluster);
        long from = jobs.now();
        jobs.advance(cluster.random().nextInt(10));
        int member = cluster.random().nextInt(cluster.size());
        int seconds = 1 + cluster.random().nextInt(20);
        long begin = jobs.now();
        switch (cluster.random().nextInt(4)) {
            case 0 -> {
                cluster.crash(member);
                jobs.advance(seconds);
                cluster.start(member);
            }
            case 1 -> cluster.restart(member);
            case 2 -> {
                Fault split = cluster.partition(member, (member + 1) % cluster.size());
                jobs.advance(seconds);
                split.heal();
            }
            default -> {
                cluster.pause(member);
                jobs.paused = member;
                jobs.advance(seconds);
                cluster.resume(member);
                jobs.paused = -1;
            }
        }
        long end = jobs.now() + MAX_DELAY_SECONDS;
        jobs.advance(2 * MAX_DELAY_SECONDS);
        jobs.check(from, begin, 1);
        jobs.check(begin, end, 2);
        jobs.check(end, jobs.now() - 2, 1);
    }
}
