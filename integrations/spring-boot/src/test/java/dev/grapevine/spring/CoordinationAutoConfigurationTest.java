package dev.grapevine.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.coordination.JobStatus;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;

/** Real application contexts around a simulated node. */
class CoordinationAutoConfigurationTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(1, 1);
    private final List<String> events = new ArrayList<>();
    private final ApplicationContextRunner unsized = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(CoordinationAutoConfiguration.class))
            .withUserConfiguration(NodeProperties.class)
            .withBean(Grapevine.class, () -> cluster.node(0), bean -> bean.setDestroyMethodName(""))
            .withPropertyValues("spring.application.name=shop", "grapevine.coordination.rate-limits.logins.permits=1");
    private final ApplicationContextRunner application =
            unsized.withPropertyValues("grapevine.coordination.expected-members=1");

    @EnableConfigurationProperties(GrapevineProperties.class)
    static class NodeProperties {}

    static class Configurable {
        @GrapevineJob(
                name = "${job.name:report}",
                cron = "${job.cron:}",
                zone = "${job.zone:}",
                fixedRate = "${job.rate:}",
                retries = 1,
                retryDelay = "${job.delay:3s}")
        void run(JobRun run) throws IOException {
            if (run.attempt() == 1) throw new IOException("disk full");
        }
    }

    class Slow implements SmartLifecycle {
        @GrapevineJob(name = "slow", fixedRate = "1s", misfire = JobOptions.Misfire.SKIP, misfireThreshold = "5s")
        void run(JobRun run) {
            events.add("running");
            try {
                cluster.runFor(ofSeconds(10));
            } finally {
                events.add(run.isCancelled() ? "cancelled" : "done");
            }
        }

        @Override
        public void start() {
            cluster.runFor(ofSeconds(10));
            events.add("started");
        }

        @Override
        public void stop() {
            events.add("stopped");
        }

        @Override
        public boolean isRunning() {
            return !events.isEmpty() && !events.getLast().equals("stopped");
        }
    }

    static class WithArgument {
        @GrapevineJob(name = "a", fixedRate = "1s")
        void run(String text) {}
    }

    static class Asynchronous {
        @GrapevineJob(name = "a", fixedRate = "1s")
        @Async
        void run() {}
    }

    static class AlsoScheduled {
        @GrapevineJob(name = "a", fixedRate = "1s")
        @Scheduled(fixedRate = 1)
        void run() {}
    }

    static class Twins {
        @GrapevineJob(name = "a", fixedRate = "1s")
        void one() {}

        @GrapevineJob(name = "a", fixedRate = "1s")
        void other() {}
    }

    @AfterEach
    void closeCluster() {
        cluster.close();
    }

    private static JobStatus job(ApplicationContext context) {
        return context.getBean(Coordination.class).jobs().list().getFirst();
    }

    private static void becomeReady(ApplicationContext context) {
        context.getBean(GroupStartup.class).run(new DefaultApplicationArguments());
    }

    @Test
    void aJobFollowsItsPlaceholdersAndIsRetried() {
        application
                .withBean(Configurable.class)
                .withPropertyValues("job.name=nightly", "job.cron=0 * * * * *", "job.zone=Asia/Tokyo")
                .run(context -> {
                    becomeReady(context);
                    cluster.runFor(ofSeconds(1));
                    cluster.eventually(
                            "a retry", ofSeconds(70), () -> job(context).runs().size() == 2);
                    JobStatus job = job(context);
                    assertThat(job.name()).isEqualTo("nightly");
                    assertThat(job.schedule()).isEqualTo("0 * * * * * Asia/Tokyo");
                    assertThat(job.runs().getLast().error()).isEqualTo("java.io.IOException: disk full");
                    assertThat(Duration.between(
                                    job.runs().getLast().started(),
                                    job.runs().getFirst().started()))
                            .isBetween(ofSeconds(3), ofSeconds(4));
                });
    }

    @ParameterizedTest
    @CsvSource({"20s, done", "2s, cancelled"})
    void jobsStartAfterAndEndBeforeTheApplicationsBeans(String timeout, String end) {
        application
                .withBean(Slow.class, Slow::new)
                .withPropertyValues("grapevine.coordination.shutdown-timeout=" + timeout)
                .run(context -> cluster.eventually("a run", ofSeconds(30), () -> events.contains("running")));
        cluster.runFor(ofSeconds(30));
        assertThat(events).containsExactly("started", "running", end, "stopped");
    }

    @Test
    void aStoppedContextRunsNoJobAndThenAppliesTheMisfirePolicy() {
        application.withBean(Slow.class, Slow::new).run(context -> {
            cluster.eventually("a run", ofSeconds(30), () -> events.contains("running"));
            context.stop();
            cluster.runFor(ofSeconds(20));
            assertThat(job(context).runs()).hasSize(1);
            context.start();
            cluster.runFor(ofSeconds(1));
            List<JobStatus.Run> started = job(context).runs().stream()
                    .filter(run -> run.outcome() != JobStatus.Outcome.SKIPPED)
                    .toList();
            JobStatus.Run next = started.get(started.size() - 2);
            assertThat(Duration.between(next.scheduledTime(), next.started())).isBetween(ofSeconds(4), ofSeconds(5));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "job.rate=, set either cron or fixedRate",
        "job.rate=1s job.cron=@daily, set either cron or fixedRate",
        "job.rate=soon, fixedRate must be a time",
        "job.rate=1s job.zone=UTC, a zone needs cron",
        "job.cron=@daily job.zone=Mars, zone must be",
        "job.cron=never, invalid cron expression"
    })
    void aBadScheduleStopsTheStart(String properties, String message) {
        application
                .withBean(Configurable.class)
                .withPropertyValues(properties.split(" ", -1))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("Configurable.run: " + message));
    }

    @Test
    void soDoesAMethodThatCannotKeepThePromise() {
        Map.of(
                        WithArgument.class,
                        "a JobRun or nothing",
                        Asynchronous.class,
                        "not be @Async",
                        AlsoScheduled.class,
                        "remove @Scheduled",
                        Twins.class,
                        "the name a is taken")
                .forEach((type, message) -> application
                        .withBean(type)
                        .run(context -> assertThat(context).getFailure().hasMessageContaining(message)));
    }

    @ParameterizedTest
    @CsvSource({
        "expected-members=0, expected-members",
        "lease-time=1h, lease-time",
        "grace-period=2h, grace-period",
        "group=, group",
        "rate-limits.logins.burst=0, rate-limits.logins"
    })
    void aBadPropertyIsNamed(String setting, String property) {
        application
                .withPropertyValues("grapevine.coordination." + setting)
                .run(context -> assertThatThrownBy(() -> context.getBean(RateLimiter.class))
                        .hasMessageContaining("grapevine.coordination." + property + ": "));
    }

    @Test
    void onlyAGroupThatIsUsedNeedsAQuorumAndReadinessGivesUpOnIt() {
        unsized.withBean(Configurable.class)
                .withPropertyValues(
                        "job.cron=-",
                        "grapevine.coordination.expected-members=3",
                        "grapevine.coordination.rate-limits.logins.fail-open=false")
                .run(context -> {
                    becomeReady(context);
                    cluster.runFor(ofSeconds(90));
                    assertThat(cluster.node(0).health().reasons()).isEmpty();
                    Duration before = cluster.now();
                    RateLimiter logins = context.getBean(RateLimiter.class);
                    assertThat(cluster.now().minus(before)).isBetween(ofSeconds(20), ofSeconds(21));
                    assertThat(logins.tryAcquire("ann").join().isAllowed()).isFalse();
                    cluster.runFor(ofSeconds(90));
                    assertThat(cluster.node(0).health().reasons().toString())
                            .contains("group/shop", "2 members are needed and 1 can be reached");
                });
    }

    @Test
    void onANetworkTheSizeIsNotGuessedButAnArbiterNeedsNone() {
        unsized.withBean(Configurable.class)
                .withPropertyValues("job.rate=1s")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll("coordination.expected-members", "grapevine.arbiter"));
        cluster.settings(index -> Grapevine.builder("node-" + index).arbiter(new InMemoryArbiter()));
        cluster.restart(0);
        unsized.run(context -> {
            RateLimiter logins = context.getBean(RateLimiter.class);
            becomeReady(context);
            assertThat(logins.tryAcquire("ann").join().isFallback()).isFalse();
            assertThat(context.getBean(Coordination.class))
                    .isSameAs(Coordination.open(cluster.node(0), "shop", RingOptions.exclusive()));
        });
    }
}
