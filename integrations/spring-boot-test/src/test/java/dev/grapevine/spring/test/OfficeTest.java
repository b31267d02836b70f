package dev.grapevine.spring.test;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.spring.test.Office.Clerk;
import dev.grapevine.testkit.SimulatedCluster;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.mock.web.MockHttpServletResponse;

class OfficeTest {
    @Retention(RetentionPolicy.RUNTIME)
    @SimulatedClusterTest(classes = Office.class, shared = Diary.class, seeds = 1)
    @interface InOffice {}

    @InOffice
    @Tag("nightly")
    void jobsAndScheduledMethodsRunInVirtualTime(SimulatedApplication office, SimulatedCluster cluster, Diary diary) {
        diary.lines.clear();
        cluster.runFor(ofMinutes(5));
        assertThat(diary.startingWith("job")).hasSize(5).doesNotHaveDuplicates();
        assertThat(diary.startingWith("water")).hasSize(5);
        for (Grapevine node : cluster.nodes())
            assertThat(diary.startingWith("tidy " + node.name())).hasSize(5);

        cluster.simulation().setWallOffset(cluster.host(1), 7_000);
        Clock clock = office.bean(1, Clock.class);
        assertThat(clock.millis()).isEqualTo(cluster.simulation().epochMillis() + 7_000);
        assertThat(clock.getZone()).isEqualTo(ZoneId.of("Europe/Berlin"));
    }

    @InOffice
    @Tag("nightly")
    void listenersLimitsCachesLocksAndDiscoveryWork(
            SimulatedApplication office, SimulatedCluster cluster, Diary diary) {
        assertThat(cluster.node(0).member("office-2").orElseThrow().tags().asMap())
                .containsEntry("floor", "3");

        cluster.node(0).topic("memos", Codec.STRING).publish("hello").join();
        cluster.eventually(
                "all have it",
                ofSeconds(5),
                () -> diary.startingWith("memo hello").size() == 3);

        assertThat(IntStream.range(0, 3)
                        .mapToObj(i -> office.call(
                                        i,
                                        RateLimiter.class,
                                        coffee ->
                                                coffee.tryAcquire("ann").join().isAllowed())
                                .join()))
                .containsExactly(true, true, false);

        Runnable ask =
                () -> office.call(1, Clerk.class, clerk -> clerk.answer("why")).join();
        ask.run();
        ask.run();
        assertThat(diary.startingWith("load")).hasSize(1);
        office.run(0, Clerk.class, clerk -> clerk.forget("why")).join();
        cluster.runFor(ofSeconds(1));
        ask.run();
        assertThat(diary.startingWith("load")).hasSize(2);
        cluster.runFor(ofSeconds(61));
        ask.run();
        assertThat(diary.startingWith("load")).hasSize(3);

        IntStream.range(0, 3)
                .mapToObj(i -> office.run(i, LockRegistry.class, locks -> {
                    Lock door = locks.obtain("door");
                    assertThat(door.tryLock(1, TimeUnit.MINUTES)).isTrue();
                    diary.write("door in");
                    diary.sleep(ofSeconds(1));
                    diary.write("door out");
                    door.unlock();
                }))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(String.join("", diary.startingWith("door"))).isEqualTo("door indoor out".repeat(3));

        DiscoveryClient discovery = office.bean(0, DiscoveryClient.class);
        assertThat(discovery.getInstances("office")).hasSize(3);
        cluster.crash(2);
        cluster.eventually(
                "it is gone",
                ofSeconds(30),
                () -> discovery.getInstances("office").size() == 2);
    }

    @InOffice
    @Tag("nightly")
    void aBrowserKeepsItsCookiesAcrossInstancesUntilTheyExpire(SimulatedApplication office, SimulatedCluster cluster)
            throws Exception {
        SimulatedBrowser browser = office.newBrowser();
        for (int i = 0; i < 3; i++) {
            MockHttpServletResponse response = browser.send(i, get("/visits")).join();
            assertThat(response.getContentAsString()).isEqualTo(String.valueOf(i + 1));
            assertThat(response.getHeader("Served-By")).isEqualTo("office-" + i);
        }
        assertThat(browser.copy().cookies()).containsEntry("visits", "3");
        assertThat(office.newBrowser().cookies()).isEmpty();
        cluster.runFor(ofSeconds(10));
        assertThat(browser.send(0, get("/visits")).join().getContentAsString()).isEqualTo("1");

        MockHttpServletResponse asynchronous = browser.send(0, get("/later")).join();
        assertThat(asynchronous.getStatus()).isEqualTo(202);
        assertThat(asynchronous.getContentAsString()).isEqualTo("done");
    }

    @InOffice
    @Tag("slow")
    void aPausedInstanceRunsNoCodeAndACrashedOneNotEvenItsFinallyBlocks(
            SimulatedApplication office, SimulatedCluster cluster, Diary diary) {
        for (int i = 0; i < 2; i++)
            office.run(i, Clerk.class, clerk -> clerk.file(ofSeconds(1))).join();
        CompletableFuture<?> request = office.newBrowser().send(1, get("/slow"));
        cluster.runFor(Duration.ofMillis(500));
        cluster.pause(0);
        cluster.crash(1);
        diary.lines.clear();
        cluster.runFor(ofMinutes(2));
        assertThat(diary.lines).noneMatch(line -> line.endsWith("office-0") || line.endsWith("office-1"));
        assertThatThrownBy(request::join).hasMessageContaining("office-1 has ended during the call");
        assertThatThrownBy(office.newBrowser().send(1, get("/visits"))::join).hasMessageContaining("office-1 is down");

        cluster.resume(0);
        cluster.start(1);
        office.awaitReady();
        assertThat(diary.lines).contains("filed office-0").doesNotContain("finally office-1", "destroyed office-1");
        assertThat(office.newBrowser().send(1, get("/visits")).join().getStatus())
                .isEqualTo(200);
    }

    @InOffice
    @Tag("nightly")
    void aGracefulStopFinishesRequestsAndTasks(SimulatedApplication office, SimulatedCluster cluster, Diary diary)
            throws Exception {
        office.run(0, Clerk.class, clerk -> clerk.file(ofSeconds(20))).join();
        office.stop(0);
        assertThat(diary.lines).containsSubsequence("filed office-0", "destroyed office-0");
        assertThat(office.bean(1, DiscoveryClient.class).getInstances("office")).hasSize(2);

        CompletableFuture<MockHttpServletResponse> request = office.newBrowser().send(1, get("/slow"));
        office.stop(1);
        assertThat(request.join().getContentAsString()).isEqualTo("done");
    }

    @InOffice
    @Tag("nightly")
    void aRollingDeploymentChangesThePropertiesAndRunsNoJobTwice(
            SimulatedApplication office, SimulatedCluster cluster, Diary diary) {
        for (int i = 0; i < 3; i++) {
            office.redeploy(i, "grapevine.tags.floor=4");
            cluster.runFor(ofSeconds(45));
        }
        assertThat(cluster.node(0).members())
                .hasSize(3)
                .allMatch(member -> "4".equals(member.tags().asMap().get("floor")));
        assertThat(diary.startingWith("job")).hasSizeGreaterThan(1).doesNotHaveDuplicates();
    }

    @Tag("nightly")
    @SimulatedClusterTest(
            classes = Office.class,
            shared = Diary.class,
            seeds = 1,
            instances = 2,
            properties = {
                "grapevine.seed-provider.kubernetes.label-selector=app=office",
                "grapevine.data-directory=/var/lib/office",
                "grapevine.coordination.expected-members="
            })
    void theArbiterAndTheDataDirectoryHaveStandIns(SimulatedApplication office, SimulatedCluster cluster, Diary diary) {
        assertThat(ExtensionHost.of(cluster.node(0)).hasArbiter()).isTrue();
        cluster.node(0).state().lwwMap("desk", Codec.STRING).put("pen", "blue").join();
        cluster.crash(1);
        diary.lines.clear();
        cluster.eventually(
                "one instance is enough",
                ofMinutes(3),
                () -> !diary.startingWith("job").isEmpty());
        office.redeploy(0);
        assertThat(cluster.node(0).state().lwwMap("desk", Codec.STRING).get("pen"))
                .contains("blue");
    }

    @Tag("nightly")
    @SimulatedClusterTest(
            classes = Office.class,
            shared = Diary.class,
            seeds = 1,
            properties = "office.report=0 0 3 * * *")
    void skippedDaysCostNothingAndLoseNothing(SimulatedApplication office, SimulatedCluster cluster, Diary diary) {
        Clock clock = office.bean(0, Clock.class);
        cluster.node(0).state().lwwMap("desk", Codec.STRING).put("pen", "blue").join();
        Supplier<Boolean> drink = () -> office.call(
                        0,
                        RateLimiter.class,
                        coffee -> coffee.tryAcquire("ann").join().isAllowed())
                .join();
        Instant night = Instant.parse("2023-11-15T03:00:00Z");
        for (int days : new int[] {0, 1, 1, 30}) {
            night = night.plus(Duration.ofDays(days));
            cluster.skip(Duration.between(clock.instant(), night).minusMinutes(1));
            cluster.runFor(ofMinutes(2));
            assertThat(diary.startingWith("job")).endsWith("job " + night).doesNotHaveDuplicates();
            assertThat(Stream.generate(drink).limit(3)).containsExactly(true, true, false);
        }
        office.awaitReady();
        for (Grapevine node : cluster.nodes()) {
            assertThat(node.liveMembers()).isEqualTo(3);
            assertThat(node.state().lwwMap("desk", Codec.STRING).get("pen")).contains("blue");
        }
    }
}
