package dev.grapevine.spring;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RejectedException;
import dev.grapevine.core.Limit;
import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.springframework.session.Session;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;

/** The promises of docs/how-to/sessions.md, on repositories in a simulated cluster. */
class SessionRepositoryTest {
    private static final Duration TIMEOUT = ofMinutes(3);

    /** One process of the application. */
    private static final class Shop {
        final List<String> events = new ArrayList<>();
        final GrapevineSessionRepository sessions;
        Runnable afterEvent = () -> {};

        Shop(Grapevine node, SimulatedCluster cluster) {
            sessions = new GrapevineSessionRepository(
                    node,
                    "shop",
                    TIMEOUT,
                    new AllowListCodec(List.of(), null),
                    () -> "s" + cluster.random().nextLong(),
                    this::note);
            sessions.afterSingletonsInstantiated();
        }

        private void note(Object event) {
            Session session = ((AbstractSessionEvent) event).getSession();
            events.add(event.getClass().getSimpleName() + " " + session.getId() + " "
                    + session.getAttribute(PRINCIPAL_NAME_INDEX_NAME));
            afterEvent.run();
        }

        String logIn(String user) {
            GrapevineSession session = sessions.createSession();
            session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
            sessions.save(session);
            return session.getId();
        }

        /** Begins a request, as Spring Session's filter does. */
        GrapevineSession open(String id) {
            GrapevineSession session = sessions.findById(id);
            assertThat(session).as("the session").isNotNull();
            session.setLastAccessedTime(Instant.now());
            return session;
        }

        String request(String id, Consumer<Session> work) {
            GrapevineSession session = open(id);
            work.accept(session);
            sessions.save(session);
            return session.getId();
        }

        void touch(String id) {
            request(id, session -> {});
        }

        Object get(String id, String name) {
            return open(id).getAttribute(name);
        }

        boolean has(String id) {
            return sessions.findById(id) != null;
        }
    }

    private static IntFunction<Shop> deploy(SimulatedCluster cluster) {
        Deployment<Shop> shops = cluster.deploy(node -> new Shop(node, cluster));
        cluster.nodes().forEach(node -> node.initialSync().join());
        return index -> shops.on(cluster.node(index));
    }

    private static void heal(SimulatedCluster cluster, Fault fault) {
        fault.heal();
        cluster.eventually(
                "the replicas agree",
                ofMinutes(2),
                () -> cluster.up().stream()
                                        .map(node -> List.of(
                                                node.liveMembers(),
                                                node.state().status().digest()))
                                        .distinct()
                                        .count()
                                == 1
                        && cluster.node(0).liveMembers() == cluster.size());
    }

    private static void assertNothingIsLeft(SimulatedCluster cluster) {
        // The time of access and then the mark of the end are purged, each up to ten seconds after its deadline.
        cluster.runFor(TIMEOUT.plusMinutes(5).plusSeconds(2 * 10 + 5));
        for (Grapevine node : cluster.up())
            assertThat(node.state().status().usedBytes()).as("what is left").isZero();
    }

    /** The others list it as failed, so their requests do not wait for it, although its own probes find it current. */
    @GrapevineTest(nodes = 3, seeds = 2)
    void aQuarantinedInstanceSeesALogoutAtOnce(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (int cuts = 0; cuts < 3; cuts++) {
            cluster.runFor(ofSeconds(25));
            Fault cut = cluster.partition(2);
            cluster.runFor(ofSeconds(15));
            cut.heal();
        }
        cluster.runFor(ofSeconds(5));
        assertThat(cluster.node(0).liveMembers()).isEqualTo(2);

        for (int i = 0; i < 60; i++) {
            String id = shop.apply(0).logIn("ann");
            assertThat(shop.apply(2).has(id)).isTrue();
            shop.apply(0).sessions.deleteById(id);
            assertThat(shop.apply(2).has(id)).isFalse();
            cluster.runFor(Duration.ofMillis(500));
        }
        assertThat(cluster.node(0).liveMembers()).isEqualTo(3);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aSessionDoesNotExpireUnderARequestThatHasFoundItJustInTime(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        cluster.runFor(TIMEOUT.minusSeconds(1));

        shop.apply(1).request(id, session -> {
            cluster.runFor(ofSeconds(15));
            session.setAttribute("cart", "tea");
        });

        assertThat(shop.apply(2).get(id, "cart")).isEqualTo("tea");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void theNextRequestSeesWhatTheLastOneWroteOnAnyInstanceDespiteLoss(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        cluster.loss(0.1);
        String id = shop.apply(0).logIn("ann");
        for (int i = 1; i <= 100; i++) {
            int count = i;
            shop.apply(cluster.random().nextInt(3)).request(id, session -> {
                assertThat(session.getAttributeOrDefault("count", 0)).isEqualTo(count - 1);
                session.setAttribute("count", count);
            });
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anInstanceThatResumesCatchesUpBeforeItAnswers(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (Duration pause : List.of(ZERO, ofSeconds(1), ofSeconds(2), ofSeconds(20), ofMinutes(2))) {
            String id = shop.apply(0).logIn("ann");
            assertThat(shop.apply(2).has(id)).isTrue();
            Fault full = cluster.partition(2); // as when its socket's buffer overflows
            cluster.pause(2);
            cluster.runFor(pause);
            shop.apply(0).sessions.deleteById(id);
            full.heal();
            cluster.resume(2);
            assertThat(shop.apply(2).has(id)).as("after " + pause).isFalse();
            cluster.runFor(ofSeconds(30));
        }
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void anInstanceThatResumesWaitsForResponsesThatQueueBehindItsBacklog(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (Duration backlog : List.of(ofMillis(1_500), ofSeconds(4), ofSeconds(10))) {
            String id = shop.apply(0).logIn("ann");
            Fault full = cluster.partition(4);
            cluster.pause(4);
            cluster.runFor(ofSeconds(30));
            shop.apply(0).sessions.deleteById(id);
            cluster.after(backlog, full::heal);
            cluster.resume(4);
            assertThat(shop.apply(4).has(id)).as("behind " + backlog).isFalse();
            cluster.runFor(ofMinutes(10));
        }
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void aLogoutOnAnInstanceWithABacklogEndsOnlyOnceTheOthersHaveIt(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (Duration backlog : List.of(ofMillis(2_500), ofSeconds(4), ofSeconds(10))) {
            String id = shop.apply(4).logIn("ann");
            Fault full = cluster.partition(4);
            cluster.after(ofMillis(1), () -> cluster.pause(4));
            cluster.after(ofSeconds(30), () -> cluster.resume(4));
            cluster.after(backlog.plusSeconds(30), full::heal);
            shop.apply(4).sessions.deleteById(id);
            assertThat(shop.apply(0).has(id)).as("behind " + backlog).isFalse();
            cluster.runFor(ofMinutes(10));
        }
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    void instancesThatResumeTogetherDoNotVouchForEachOther(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (Duration silence : List.of(ofMillis(700), ofMillis(2_500), ofSeconds(5))) {
            for (Duration delay : List.of(ZERO, ofMillis(10), ofMillis(100), ofMillis(500), ofSeconds(2))) {
                String id = shop.apply(0).logIn("ann");
                Fault full = cluster.partition(3, 4); // two pods of one machine
                cluster.pause(3);
                cluster.pause(4);
                cluster.runFor(ofSeconds(30));
                shop.apply(0).sessions.deleteById(id);
                cluster.after(silence, full::heal); // the machine's network comes back after its processes
                cluster.resume(3);
                cluster.resume(4);
                cluster.runFor(delay);
                assertThat(shop.apply(4).has(id))
                        .as("after %s of a silence of %s", delay, silence)
                        .isFalse();
                cluster.runFor(ofMinutes(10));
            }
        }
    }

    @GrapevineTest(nodes = 20, seeds = 2)
    void instancesThatResumeIntoAPartitionGoOnBeforeARequestTimesOut(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        for (int[] side : List.of(new int[] {1}, new int[] {2, 3})) {
            Fault cut = cluster.partition(side);
            for (int node : side) cluster.pause(node);
            cluster.runFor(ofSeconds(30));
            for (int node : side) cluster.resume(node);
            assertThat(shop.apply(side[0]).has(id)).isTrue();
            heal(cluster, cut);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void anInstanceInQuarantineServesNoStaleSession(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (int pauses = 0; !cluster.node(2).health().has(NodeHealth.Kind.ISOLATED); pauses++) {
            assertThat(pauses).as("pauses before the quarantine").isLessThan(10);
            cluster.pause(2);
            cluster.runFor(ofSeconds(25));
            cluster.resume(2);
            cluster.runFor(ofSeconds(5));
        }
        String id = shop.apply(0).logIn("ann");
        assertThat(shop.apply(2).has(id)).as("a login on another").isTrue();
        shop.apply(2).sessions.deleteById(id);
        assertThat(shop.apply(0).has(id)).as("its own logout").isFalse();
    }

    @GrapevineTest(nodes = 20, seeds = 2)
    void aSmallSideOfAPartitionGoesOnLongBeforeItHasDeclaredTheOthersFailed(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        for (int[] side : List.of(new int[] {1}, new int[] {2, 3})) {
            Fault cut = cluster.partition(side);
            List<Duration> waits = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                Duration start = cluster.now();
                assertThat(shop.apply(side[0]).has(id)).isTrue();
                waits.add(cluster.now().minus(start));
                cluster.runFor(ofMillis(500));
            }
            waits.sort(Collections.reverseOrder());
            assertThat(waits.get(0)).as("two failed probes").isLessThan(ofSeconds(10));
            assertThat(waits.get(1)).isLessThan(ofMillis(1_100));
            heal(cluster, cut);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void anInstanceThatPausesInALogoutAnswersOnlyOnceTheOthersHaveIt(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (Duration pause : List.of(ofMillis(2_900), ofSeconds(4), ofSeconds(20))) {
            String id = shop.apply(0).logIn("ann");
            Fault unsent = cluster.partition(0);
            cluster.after(ofMillis(1), () -> cluster.pause(0));
            cluster.after(pause, () -> {
                unsent.heal();
                cluster.resume(0);
            });
            shop.apply(0).sessions.deleteById(id);
            assertThat(shop.apply(2).has(id)).as("after " + pause).isFalse();
            cluster.runFor(ofMinutes(1));
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aNewInstanceAnswersOnlyOnceItHasTheSessionsAndAnnouncesNoneOfThem(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        cluster.after(0, ZERO, () -> shop.apply(0).logIn("bob")); // in the millisecond of the start
        cluster.add();
        cluster.runFor(ofSeconds(1));
        assertThat(shop.apply(3).events).isEmpty();

        String id = shop.apply(0).logIn("ann");
        cluster.add();
        assertThat(shop.apply(4).has(id)).isTrue();
        cluster.runFor(ofSeconds(1));
        assertThat(shop.apply(4).events).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anInstanceThatCannotGetTheSessionsWaitsOnceAndThenFailsFastUntilItHasThem(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("shop-" + i).coldStartTimeout(ofMinutes(10)));
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        cluster.crash(2);
        Fault cut = cluster.partition(2);
        cluster.start(2);

        for (int seconds : List.of(30, 1, 1, 1)) { // Spring's filters look a session up again after each failure
            Duration start = cluster.now();
            assertThatThrownBy(() -> shop.apply(2).has(id)).isInstanceOf(ClusterTimeoutException.class);
            assertThat(cluster.now().minus(start).toSeconds()).isEqualTo(seconds);
        }
        cut.heal();
        cluster.node(2).initialSync(ofMinutes(2)).join();
        assertThat(shop.apply(2).has(id)).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void parallelRequestsThatChangeDifferentAttributesLoseNeither(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        shop.apply(0).request(id, session -> session.setAttribute("coupon", "old"));
        List<GrapevineSession> requests = List.of(
                shop.apply(0).open(id), shop.apply(0).open(id), shop.apply(2).open(id));
        requests.get(0).setAttribute("cart", "tea");
        requests.get(1).removeAttribute("coupon");
        requests.get(2).setAttribute("locale", "de");
        cluster.after(0, ZERO, () -> shop.apply(0).sessions.save(requests.get(0)));
        cluster.after(0, ZERO, () -> shop.apply(0).sessions.save(requests.get(1)));
        cluster.after(2, ZERO, () -> shop.apply(2).sessions.save(requests.get(2)));
        cluster.runFor(ofSeconds(1));
        assertThat(cluster.node(1)
                        .state()
                        .multiValueMap("shop.sessions.attributes", Codec.BYTES)
                        .get(id)
                        .hasSiblings())
                .as("the writes were concurrent")
                .isTrue();
        assertThat(shop.apply(1).open(id).getAttributeNames())
                .containsExactlyInAnyOrder("cart", "locale", PRINCIPAL_NAME_INDEX_NAME);
    }

    /** Spring Session's filter saves when the container's thread leaves it, while the handler runs on another. */
    @GrapevineTest(nodes = 2, seeds = 1)
    void whatAnAsynchronousHandlerChangesDuringASaveIsWrittenByTheNextOne(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        GrapevineSession request = shop.apply(0).sessions.createSession();
        request.setAttribute("report", "pending");
        cluster.after(0, ZERO, () -> shop.apply(0).sessions.save(request));
        cluster.after(0, ZERO, () -> {
            assertThat(request.isNew()).as("the save is under way").isTrue();
            request.setAttribute("report", "done");
            request.setAttribute("cart", "tea");
            request.setMaxInactiveInterval(ofMinutes(10));
        });
        cluster.runFor(ofSeconds(1));

        shop.apply(0).sessions.save(request);

        GrapevineSession next = shop.apply(1).open(request.getId());
        assertThat(next.<String>getAttribute("report")).isEqualTo("done");
        assertThat(next.<String>getAttribute("cart")).isEqualTo("tea");
        assertThat(next.getMaxInactiveInterval()).isEqualTo(ofMinutes(10));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aParallelRequestUndoesNeitherALogoutNorANewId(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String first = shop.apply(0).logIn("ann");
        GrapevineSession writing = shop.apply(1).open(first);
        String second = shop.apply(0).request(first, Session::changeSessionId);
        writing.setAttribute("planted", "yes");
        shop.apply(1).sessions.save(writing);
        assertThat(shop.apply(2).has(first)).isFalse();
        assertThat(shop.apply(2).get(second, "planted")).isNull();

        GrapevineSession renaming = shop.apply(1).open(second);
        shop.apply(0).sessions.deleteById(second);
        String third = renaming.changeSessionId();
        shop.apply(1).sessions.save(renaming);
        assertThat(List.of(first, second, third)).noneMatch(shop.apply(2)::has);

        String beforeLogout = shop.apply(0).logIn("bob");
        String renamed = shop.apply(0).request(beforeLogout, Session::changeSessionId);
        shop.apply(1).sessions.deleteById(beforeLogout);
        assertThat(shop.apply(2).has(renamed))
                .as("a logout that overlaps the change")
                .isFalse();
        assertNothingIsLeft(cluster);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLogoutThatRacesWithARequestLeavesNothingOfASessionWithoutATimeout(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0)
                .request(shop.apply(0).logIn("ann"), session -> session.setMaxInactiveInterval(ofSeconds(-1)));
        assertThat(shop.apply(1).has(id)).isTrue(); // only an instance's first read waits
        cluster.runFor(ofSeconds(2));
        cluster.after(0, ZERO, () -> shop.apply(0).sessions.deleteById(id));
        cluster.after(1, ZERO, () -> shop.apply(1).request(id, session -> session.setAttribute("cart", "tea")));
        cluster.runFor(ofSeconds(1));
        assertThat(shop.apply(1).has(id)).isFalse();
        assertNothingIsLeft(cluster);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void whatTheOtherSideOfALongPartitionWritesBringsNoSessionBack(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String loggedOut = shop.apply(0).logIn("ann");
        String renamedThere = shop.apply(0).logIn("bob");
        String renamedHere = shop.apply(0).logIn("eve");
        Fault cut = cluster.partition(2);
        shop.apply(2).sessions.deleteById(loggedOut);
        shop.apply(2).sessions.deleteById(renamedThere);
        String ofMinority = shop.apply(2).request(renamedHere, Session::changeSessionId);
        String ofMajority = shop.apply(0).request(renamedThere, Session::changeSessionId);
        for (int i = 0; i < 3; i++) { // longer than any entry of a session lives
            cluster.runFor(ofMinutes(2));
            for (String id : List.of(loggedOut, ofMajority, renamedHere))
                shop.apply(1).request(id, session -> session.setAttribute("planted", cluster.now()));
            shop.apply(2).touch(ofMinority);
        }
        heal(cluster, cut);
        for (int i = 0; i < 3; i++) {
            assertThat(List.of(loggedOut, renamedThere, ofMajority, renamedHere))
                    .noneMatch(shop.apply(i)::has);
            assertThat(shop.apply(i).open(ofMinority).getAttributeNames()).containsExactly(PRINCIPAL_NAME_INDEX_NAME);
        }
        assertNothingIsLeft(cluster);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aRequestThatChangesTheIdAndThenLogsOutEndsTheSession(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        GrapevineSession request = shop.apply(0).open(id);
        request.changeSessionId();
        shop.apply(0).sessions.deleteById(request.getId());
        assertThat(shop.apply(1).has(id)).isFalse();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aLogoutEndsASessionWhoseIdWasChangedBeforeItsFirstSave(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        GrapevineSession login = shop.apply(0).sessions.createSession();
        login.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "ann");
        String id = login.changeSessionId(); // as Spring Security does at each login in WebFlux
        shop.apply(0).sessions.save(login);
        assertThat(shop.apply(1).has(id)).isTrue();
        shop.apply(0).sessions.deleteById(id);
        assertThat(shop.apply(1).has(id)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void withDataDirectoriesSessionsOutlastAStopOfAllMembers(SimulatedCluster cluster) {
        cluster.simulateDisks();
        cluster.settings(i -> Grapevine.builder("shop-" + i).dataDirectory(Path.of("shop-" + i)));
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        for (int i = 0; i < 3; i++) cluster.crash(i);
        for (int i = 0; i < 3; i++) cluster.start(i);
        assertThat(shop.apply(1).has(id)).isTrue();
        assertThat(new SpringSessionBackedSessionRegistry<>(shop.apply(2).sessions).getAllSessions("ann", false))
                .hasSize(1);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void theLastOfTwoKeepsExpiredSessionsUntilTheOtherIsReplaced(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        cluster.crash(1);
        cluster.runFor(ofMinutes(10));
        assertThat(shop.apply(0).has(id)).isFalse();
        assertThat(shop.apply(0).events).hasSize(1);
        assertThat(cluster.node(0).health().has(NodeHealth.Kind.ISOLATED)).isTrue();
        cluster.add();
        assertNothingIsLeft(cluster);
        assertThat(shop.apply(0).events).last().isEqualTo("SessionExpiredEvent " + id + " ann");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anOldDiskBringsNoSessionBack(SimulatedCluster cluster) {
        cluster.simulateDisks();
        cluster.settings(i -> Grapevine.builder("shop-" + i).dataDirectory(Path.of("shop-" + i)));
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(2).logIn("ann");
        cluster.node(2).state().flush().join();
        cluster.crash(2);
        shop.apply(0).sessions.deleteById(id);
        cluster.runFor(ofMinutes(1));
        cluster.start(2);
        assertThat(cluster.node(2).state().lwwMap("shop.sessions", Codec.STRING).keys())
                .as("its disk has it")
                .isNotEmpty();
        assertThat(shop.apply(2).has(id)).isFalse();
        assertThat(shop.apply(0).has(id)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aTouchReplicatesNoAttributesAndWaitsForNobody(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        shop.apply(0).request(id, session -> session.setAttribute("report", new byte[100_000]));
        assertThat(shop.apply(1).has(id)).isTrue(); // only an instance's first read waits
        cluster.runFor(ofSeconds(10));
        assertThat(cluster.node(1).state().status().usedBytes())
                .as("about 2 KiB beside the attributes")
                .isBetween(101_800L, 102_300L);
        long sentBytes = cluster.node(1).state().status().sentBytes();
        Duration start = cluster.now();
        shop.apply(1).request(id, session -> session.setAttribute("report", session.getAttribute("report")));
        assertThat(cluster.now()).isEqualTo(start);
        cluster.runFor(ofSeconds(1));
        assertThat(cluster.node(1).state().status().sentBytes() - sentBytes).isBetween(1L, 1_000L);

        Instant accessed = shop.apply(0).sessions.findById(id).getLastAccessedTime();
        shop.apply(0).touch(id);
        assertThat(shop.apply(0).sessions.findById(id).getLastAccessedTime())
                .as("a second later")
                .isEqualTo(accessed);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void failedInstancesFailNoRequestDownToTheLastOne(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(2).logIn("ann");
        for (int crashed = 2; crashed > 0; crashed--) {
            cluster.crash(crashed);
            Duration slowest = ZERO;
            Duration last = ZERO;
            for (int i = 0; i < 120; i++) {
                Duration start = cluster.now();
                shop.apply(0).request(id, session -> session.setAttribute("time", start));
                last = cluster.now().minus(start);
                slowest = Collections.max(List.of(slowest, last));
                cluster.runFor(ofMillis(500));
            }
            assertThat(slowest).as("two reads and a write").isLessThan(ofMillis(5_100));
            assertThat(last).as("once the failure is known").isLessThan(ofMillis(100));
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void everyInstanceHearsOnceOfACreationALogoutAndAnExpiry(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String ann = shop.apply(0).logIn("ann");
        String bob = shop.apply(0).logIn("bob");
        cluster.runFor(ofMinutes(2));
        shop.apply(1).sessions.deleteById(ann);
        String renamed = shop.apply(2).request(bob, Session::changeSessionId);
        cluster.runFor(TIMEOUT.minusSeconds(1));
        assertThat(shop.apply(0).has(renamed)).isTrue();
        cluster.runFor(ofSeconds(1));
        assertThat(shop.apply(0).has(renamed)).isFalse();
        cluster.runFor(ofSeconds(2));
        for (int i = 0; i < 3; i++)
            assertThat(shop.apply(i).events)
                    .containsExactly(
                            "SessionCreatedEvent " + ann + " ann", "SessionCreatedEvent " + bob + " bob",
                            "SessionDeletedEvent " + ann + " ann", "SessionExpiredEvent " + renamed + " bob");
        assertNothingIsLeft(cluster);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anApplicationStartsWithoutWaitingForSessionsWhoseIdHasChanged(SimulatedCluster cluster) {
        cluster.nodes().forEach(node -> node.initialSync().join());
        Shop running = new Shop(cluster.node(0), cluster);
        String id = running.request(running.logIn("ann"), Session::changeSessionId);
        Duration start = cluster.now();

        Shop starting = new Shop(cluster.node(1), cluster);

        assertThat(cluster.now()).as("the simulated time").isEqualTo(start);
        assertThat(starting.has(id)).isTrue();
        cluster.runFor(ofSeconds(2));
        assertThat(starting.events).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void anInstanceHearsOnceOfASessionWhoseIdChangedBeforeItArrived(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        Fault cut = cluster.partition(2);
        cluster.runFor(ofMinutes(1)); // so that it gets the resulting state, and not each write
        String id = shop.apply(0).request(shop.apply(0).logIn("ann"), Session::changeSessionId);
        heal(cluster, cut);
        cluster.runFor(ofSeconds(2));
        shop.apply(0).request(id, Session::changeSessionId);
        cluster.runFor(ofSeconds(2));

        assertThat(shop.apply(2).events).containsExactly("SessionCreatedEvent " + id + " ann");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aSlowListenerHearsOfASessionWhoseIdHasChangedMeanwhile(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        CompletableFuture<Boolean> gate = cluster.node(2).newFuture();
        shop.apply(2).afterEvent = gate::join;
        String ann = shop.apply(0).logIn("ann");
        cluster.runFor(ofSeconds(1));
        String bob = shop.apply(0).request(shop.apply(0).logIn("bob"), Session::changeSessionId);

        gate.complete(true);
        cluster.runFor(ofSeconds(2));

        assertThat(shop.apply(2).events)
                .containsExactly("SessionCreatedEvent " + ann + " ann", "SessionCreatedEvent " + bob + " bob");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aListenerThatIsFarBehindHearsOnceOfASessionThatHasComeAndGone(SimulatedCluster cluster) {
        cluster.shrinkLimits(Map.of(Limit.QUEUED_CHANGES, 2));
        IntFunction<Shop> shop = deploy(cluster);
        CompletableFuture<Boolean> gate = cluster.node(2).newFuture();
        shop.apply(2).afterEvent = gate::join;
        String ann = shop.apply(0).logIn("ann");
        cluster.runFor(ofSeconds(1));
        String eve = shop.apply(0).logIn("eve"); // fills the queue
        String bob = shop.apply(0).logIn("bob");
        shop.apply(0).sessions.deleteById(bob);
        cluster.runFor(ofSeconds(1));

        gate.complete(true);
        cluster.runFor(ofSeconds(5));

        for (int node = 0; node < 3; node++)
            assertThat(shop.apply(node).events)
                    .containsExactly(
                            "SessionCreatedEvent " + ann + " ann",
                            "SessionCreatedEvent " + eve + " eve",
                            "SessionCreatedEvent " + bob + " bob",
                            "SessionDeletedEvent " + bob + " bob");
    }

    /** The others have removed all of these sessions by then, so its own sweep need not wait for its listener. */
    @GrapevineTest(nodes = 3, seeds = 2)
    void anInstanceThatWasCutOffForLongHearsOfEachLogoutAlthoughItsListenerTakesAMoment(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 30; i++) ids.add(shop.apply(0).logIn("ann"));
        cluster.runFor(ofSeconds(1));
        shop.apply(2).events.clear();
        shop.apply(2).afterEvent = () -> cluster.runFor(ofMillis(200));
        Fault cut = cluster.partition(2);
        ids.forEach(shop.apply(0).sessions::deleteById);
        cluster.runFor(ofMinutes(6));

        heal(cluster, cut);
        cluster.runFor(ofSeconds(30));

        assertThat(shop.apply(2).events).map(event -> event.split(" ", -1)[1]).containsExactlyInAnyOrderElementsOf(ids);
        assertNothingIsLeft(cluster);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anInstanceThatWasCutOffForLongTellsALogoutFromAnExpiry(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String idle = shop.apply(0).logIn("bob");
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 20; i++)
            ids.add(shop.apply(0)
                    .request(shop.apply(0).logIn("ann"), session -> session.setMaxInactiveInterval(ofMinutes(30))));
        shop.apply(2).afterEvent = () -> cluster.runFor(ofMillis(200));
        Fault cut = cluster.partition(2);
        ids.forEach(shop.apply(0).sessions::deleteById);
        cluster.runFor(ofMinutes(10));

        heal(cluster, cut);
        cluster.runFor(ofSeconds(30));

        assertThat(shop.apply(2).events)
                .filteredOn(event -> event.startsWith("SessionExpiredEvent"))
                .map(event -> event.split(" ", -1)[1])
                .containsExactly(idle);
        assertThat(shop.apply(2).events)
                .filteredOn(event -> event.startsWith("SessionDeletedEvent"))
                .hasSameSizeAs(ids);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anInstanceThatWasPausedOrCutOffEndsNoSessionThatIsInUse(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        shop.apply(0).request(id, session -> session.setMaxInactiveInterval(ofMinutes(1)));
        for (boolean isPaused : List.of(false, true)) {
            Fault cut = cluster.partition(2);
            if (isPaused) cluster.pause(2);
            for (int i = 0; i < 6; i++) {
                cluster.runFor(ofSeconds(20));
                shop.apply(0).touch(id);
            }
            if (isPaused) cluster.resume(2);
            heal(cluster, cut);
            cluster.runFor(ofSeconds(5));
            shop.apply(2).touch(id);
        }
        assertThat(shop.apply(2).events).hasSize(1);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void sessionsExpireAmongMoreFailedMembersThanLiveOnes(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        for (int i = 2; i < 6; i++) {
            cluster.crash(i);
            cluster.add();
            cluster.runFor(ofSeconds(40));
        }
        assertThat(cluster.node(0).health().has(NodeHealth.Kind.QUORUM_LOST)).isTrue();
        String id = shop.apply(0).logIn("ann");
        shop.apply(6).request(id, session -> session.setMaxInactiveInterval(ofSeconds(5)));
        cluster.runFor(ofSeconds(7));
        assertThat(shop.apply(1).events).last().isEqualTo("SessionExpiredEvent " + id + " ann");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLookupByPrincipalHasTheLastLoginAndNoEndedSession(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String phone = shop.apply(0).logIn("ann");
        String shared = shop.apply(0).logIn("ann");
        shop.apply(0).sessions.deleteById(shop.apply(1).logIn("ann"));
        shop.apply(1).request(shared, session -> session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "bob"));
        String laptop = shop.apply(1).request(shop.apply(0).logIn("ann"), Session::changeSessionId);
        assertThat(shop.apply(2).sessions.findByPrincipalName("ann")).containsOnlyKeys(phone, laptop);
        assertThat(shop.apply(2).sessions.findByPrincipalName("bob")).containsOnlyKeys(shared);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aSlowRequestShortensNoSessionAndANegativeTimeoutNeverEnds(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        String forEver = shop.apply(0)
                .request(shop.apply(0).logIn("bob"), session -> session.setMaxInactiveInterval(ofSeconds(-1)));
        GrapevineSession slow = shop.apply(0).open(id);
        cluster.runFor(ofMinutes(2));
        shop.apply(1).touch(id);
        cluster.runFor(ofSeconds(1));
        shop.apply(0).sessions.save(slow);
        cluster.runFor(ofMinutes(2));
        assertThat(List.of(id, forEver)).allMatch(shop.apply(1)::has);
    }

    /** A slow request extends the timeout while the page polls another instance, which gets the time of access first. */
    @GrapevineTest(nodes = 2, seeds = 1)
    void aParallelRequestDoesNotUndoALongerTimeout(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        cluster.loss(0.1);
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            String id = shop.apply(0).logIn("ann");
            GrapevineSession slow = shop.apply(0).open(id);
            slow.setMaxInactiveInterval(Duration.ofHours(1));
            cluster.runFor(ofSeconds(2));
            cluster.after(0, ZERO, () -> shop.apply(0).sessions.save(slow));
            cluster.after(1, Duration.ofNanos(i * 100_000L), () -> shop.apply(1).touch(id));
            cluster.runFor(ofSeconds(1));
            ids.add(id);
        }
        cluster.runFor(TIMEOUT.plusMinutes(1));
        assertThat(ids).allMatch(shop.apply(0)::has);
    }

    /** The renewal of the expiry is the last write of such a request. A crash after the response must not lose it. */
    @GrapevineTest(nodes = 2, seeds = 1)
    void allThatALongerTimeoutWritesIsReplicatedWhenItsRequestEnds(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        shop.apply(0).request(id, session -> session.setMaxInactiveInterval(Duration.ofHours(1)));
        assertThat(cluster.node(1).state().status().digest())
                .isEqualTo(cluster.node(0).state().status().digest());
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aSlowRequestThatIsSavedTwiceShortensNoSession(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        cluster.runFor(ofSeconds(10));
        GrapevineSession slow = shop.apply(0).open(id);
        cluster.runFor(ofMinutes(2));
        shop.apply(1).touch(id);
        cluster.runFor(ofSeconds(1));
        shop.apply(0).sessions.save(slow); // Spring Session's filter saves when the response is committed
        shop.apply(0).sessions.save(slow); // and when the request ends
        cluster.runFor(ofMinutes(2));
        assertThat(shop.apply(1).has(id)).isTrue();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aSlowRequestOnAnInstanceWhoseClockIsBehindShortensNoSession(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        cluster.simulation().setWallOffset(cluster.host(1), 200);
        cluster.runFor(ofSeconds(2));
        String id = shop.apply(1).logIn("ann");
        GrapevineSession slow = shop.apply(0).open(id);
        cluster.runFor(ofMinutes(2));
        shop.apply(1).touch(id);
        cluster.runFor(ofSeconds(1));
        shop.apply(0).sessions.save(slow);
        cluster.runFor(ofMinutes(2));
        assertThat(shop.apply(1).has(id)).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aClockThatIsAheadEndsNoSessionOnTheOtherInstances(SimulatedCluster cluster) {
        assertThatOnlyTheFastClockMissesASession(cluster, () -> {}, ofSeconds(3));
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aClockThatIsAheadEndsNoSessionWhoseLastRequestWentToAnInstanceThatIsGone(SimulatedCluster cluster) {
        assertThatOnlyTheFastClockMissesASession(cluster, () -> cluster.node(0).close(), ofSeconds(25));
    }

    /** The clock of instance 1 jumps past the timeout of a session that instance 0 has served. */
    private void assertThatOnlyTheFastClockMissesASession(
            SimulatedCluster cluster, Runnable afterLogin, Duration untilEvent) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        shop.apply(0).request(id, session -> session.setMaxInactiveInterval(ofSeconds(300)));
        Duration due = cluster.now().plusSeconds(300);
        afterLogin.run();
        cluster.simulation().setWallOffset(cluster.host(1), Duration.ofHours(2).toMillis());

        cluster.runFor(due.minus(cluster.now()).minusSeconds(5));
        assertThat(shop.apply(1).has(id)).isFalse();
        assertThat(shop.apply(2).has(id)).isTrue();
        cluster.runFor(ofSeconds(6));
        assertThat(shop.apply(2).has(id)).isFalse();
        cluster.runFor(untilEvent);
        assertThat(shop.apply(2).events).last().isEqualTo("SessionExpiredEvent " + id + " ann");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void newSessionsLeaveRoomForThoseThatExist(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("shop").heapBytes(64 << 20));
        Shop shop = deploy(cluster).apply(0);
        String id = shop.logIn("ann");
        assertThatThrownBy(() -> {
                    while (true)
                        shop.request(shop.logIn("crawler"), session -> session.setAttribute("page", new byte[100_000]));
                })
                .hasMessageStartingWith("shop.sessions has no room for new sessions");
        assertThat(cluster.node(0).health().has(NodeHealth.Kind.COLLECTION_FULL))
                .isTrue();
        shop.request(id, session -> session.setAttribute("cart", new byte[300_000]));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aQuotaRefusesALoginButNoLogout(SimulatedCluster cluster) {
        IntFunction<Shop> shop = deploy(cluster);
        String id = shop.apply(0).logIn("ann");
        for (String name : List.of("shop.sessions", "shop.sessions.accessed", "shop.sessions.attributes"))
            cluster.node(0).state().setQuota(name, 1).join();
        assertThatThrownBy(() -> shop.apply(0).logIn("bob"))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("shop.sessions");
        shop.apply(0).sessions.deleteById(id);
        assertThat(shop.apply(1).has(id)).isFalse();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anIdThatNoSessionCanHaveIsUnknown(SimulatedCluster cluster) {
        Shop shop = deploy(cluster).apply(0);
        for (String id : List.of("", "x".repeat(5_000), "\ud800", "\0")) {
            assertThat(shop.has(id)).isFalse();
            shop.sessions.deleteById(id);
        }
    }
}
