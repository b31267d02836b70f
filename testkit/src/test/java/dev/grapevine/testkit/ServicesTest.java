package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.ServiceRegistry.Instance;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServicesTest {
    private static List<String> healthy(Grapevine node, String service) {
        return node.services().healthy(service).stream()
                .map(instance ->
                        instance.node().name() + ":" + instance.service().port().orElse(0))
                .toList();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aNodeReadsItsOwnRegistrationsAndReportsEachOnce(SimulatedCluster cluster) {
        ServiceRegistry services = cluster.node(0).services();
        List<String> changed = new ArrayList<>();
        services.onChange(changed::add);

        services.register(Service.named("web").id("a")).join();
        assertThat(services.find("web")).hasSize(1);
        cluster.runFor(Duration.ofSeconds(1));
        services.register(Service.named("api").id("a")).join();
        assertThat(services.names()).containsExactly("api");
        cluster.runFor(Duration.ofSeconds(1));
        services.deregister("a").join();
        assertThat(services.names()).isEmpty();
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(changed).containsExactlyInAnyOrder("web", "web", "api", "api");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void registrationsAreNotPartOfTheApplicationsNodeState(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        var state = node.state().nodeState(Codec.STRING);
        List<String> changed = new ArrayList<>();
        state.onChange(change -> changed.add(change.key()));

        node.services().register(Service.named("web"));
        node.services().setNodeChecks(List.of(new Check("disk", "Disk", Health.PASSING, "")));
        state.put("services", "mine");
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(state.keys(node.name())).containsExactly("services");
        assertThat(changed).containsExactly("services");
    }

    /** So many changes at once that the registry's own listener merges them. */
    @GrapevineTest(nodes = 2, seeds = 1)
    void renamedInstancesAreListedOnlyUnderTheirLastName(SimulatedCluster cluster) {
        ServiceRegistry services = cluster.node(0).services();
        for (String name : List.of("first", "second", "Third")) {
            for (int id = 0; id < 1_500; id++)
                services.register(Service.named(name).id("id-" + id));
            if (name.equals("first")) cluster.runFor(Duration.ofSeconds(1));
        }
        services.register(Service.named("third").id("id-0a"));
        cluster.runFor(Duration.ofSeconds(2));

        for (Grapevine node : cluster.nodes()) {
            assertThat(node.services().names()).containsExactly("Third", "third");
            assertThat(node.services().find("THIRD"))
                    .hasSize(1_501)
                    .map(found -> found.service().id())
                    .isSorted();
            assertThat(node.services().of("no such member")).isEmpty();
        }
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    void aServiceExpiresAfterItsNodeFailedAndReturnsWithIt(SimulatedCluster cluster) {
        for (int i : List.of(0, 3))
            cluster.node(i).services().register(Service.named("brief-" + i).expiry(Duration.ofSeconds(90)));
        cluster.node(3).services().register(Service.named("lasting"));
        cluster.runFor(Duration.ofSeconds(1));
        var partition = cluster.partition(3);
        cluster.runFor(Duration.ofSeconds(80));
        assertThat(cluster.node(0).services().names()).hasSize(3);
        cluster.runFor(Duration.ofSeconds(40));
        assertThat(cluster.node(0).services().names()).containsExactly("brief-0", "lasting");
        assertThat(cluster.node(3).services().names())
                .as("at the node that is cut off")
                .hasSize(3);
        partition.heal();
        cluster.runFor(Duration.ofSeconds(60));
        assertThat(healthy(cluster.node(0), "brief-3")).hasSize(1);
    }

    @GrapevineTest(nodes = 3, seeds = 10)
    @Tag("slow")
    void aMemberThatStartsLaterCountsFromTheFailureToo(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) node.services().names();
        cluster.node(2).services().register(Service.named("brief").expiry(Duration.ofSeconds(60)));
        cluster.node(2).services().register(Service.named("longer").expiry(Duration.ofSeconds(200)));
        cluster.runFor(Duration.ofSeconds(1));
        cluster.crash(2);
        cluster.runFor(Duration.ofSeconds(120));
        ServiceRegistry atOnce = cluster.add().services();
        Grapevine joined = cluster.add();
        cluster.runFor(Duration.ofSeconds(10));
        ServiceRegistry later = joined.services();
        cluster.runFor(Duration.ofSeconds(5));
        for (ServiceRegistry registry : List.of(atOnce, later))
            assertThat(registry.names()).containsExactly("longer");
        cluster.runFor(Duration.ofSeconds(60));
        for (ServiceRegistry registry : List.of(atOnce, later))
            assertThat(registry.names()).containsExactly("longer");
        cluster.runFor(Duration.ofSeconds(20));
        for (ServiceRegistry registry : List.of(atOnce, later))
            assertThat(registry.names()).isEmpty();
    }

    @Test
    void aFailedMemberCostsTheSameWithManyServicesAndAfterManyFailures() {
        assertThat(stepsOfTenMinutes(200, 3)).isCloseTo(stepsOfTenMinutes(1, 1), withinPercentage(10));
    }

    /** Returns the number of simulation steps while a failed member's services wait to expire. */
    private static long stepsOfTenMinutes(int services, int failures) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            ServiceRegistry watcher = cluster.node(0).services();
            for (int i = 0; i < services; i++)
                cluster.node(2).services().register(Service.named("s" + i).expiry(Duration.ofHours(1)));
            cluster.eventually(
                    "all are known",
                    Duration.ofMinutes(1),
                    () -> watcher.names().size() == services);
            for (int i = 1; i < failures; i++) {
                cluster.pause(2);
                cluster.eventually(
                        "it fails",
                        Duration.ofMinutes(1),
                        () -> healthy(cluster.node(0), "s0").isEmpty());
                cluster.resume(2);
                cluster.eventually(
                        "it returns",
                        Duration.ofMinutes(1),
                        () -> !healthy(cluster.node(0), "s0").isEmpty());
            }
            cluster.crash(2);
            cluster.runFor(Duration.ofMinutes(2));
            long before = cluster.simulation().events();
            cluster.runFor(Duration.ofMinutes(10));
            assertThat(watcher.names()).hasSize(services);
            return cluster.simulation().events() - before;
        }
    }

    @Test
    void aProcessThatGetsANewGenerationHasNotRestarted() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(number -> Grapevine.builder("shop-" + number).maxSeparation(Duration.ofSeconds(60)));
            cluster.awaitJoined();
            Grapevine node = cluster.node(2);
            node.services().registerUntilRestart(Service.named("web"));
            cluster.await(cluster.await(node.state().counter("visits").add(1)).replicatedToAll());
            long generation = node.member("shop-2").orElseThrow().generation();

            var partition = cluster.partition(2);
            cluster.runFor(Duration.ofMinutes(3));
            partition.heal();
            cluster.runFor(Duration.ofMinutes(1));

            assertThat(node.member("shop-2").orElseThrow().generation()).isGreaterThan(generation);
            assertThat(healthy(cluster.node(0), "web")).containsExactly("shop-2:0");
            cluster.restart(2);
            cluster.runFor(Duration.ofSeconds(2));
            assertThat(healthy(cluster.node(0), "web")).isEmpty();
        }
    }

    @Test
    void aServiceBridgesACrashWithoutADiskUntilTheNextWriteOrForTenSeconds() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(number -> Grapevine.builder("shop-" + number));
            cluster.awaitJoined();
            for (int i = 1; i <= 2; i++) {
                cluster.await(cluster.await(cluster.node(i).services().register(Service.named("web")))
                        .replicatedToAll());
                cluster.crash(i);
                cluster.start(i);
            }
            cluster.runFor(Duration.ofSeconds(5));
            assertThat(healthy(cluster.node(0), "web")).containsExactly("shop-1:0", "shop-2:0");

            cluster.node(1).services().register(Service.named("db"));
            cluster.runFor(Duration.ofSeconds(1));
            assertThat(healthy(cluster.node(0), "web")).containsExactly("shop-2:0");
            cluster.runFor(Duration.ofSeconds(5));
            assertThat(healthy(cluster.node(0), "web")).isEmpty();
        }
    }

    /** Node state belongs to the member and survives a restart; services belong to the process. */
    @Test
    void aRestoredServiceIsRemovedUnlessRegisteredAgain(@TempDir Path directory) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(
                    number -> Grapevine.builder("shop-" + number).dataDirectory(directory.resolve("" + number)));
            cluster.awaitJoined();
            for (String name : List.of("web", "old")) cluster.node(1).services().register(Service.named(name));
            cluster.node(1).state().nodeState(Codec.STRING).put("role", "db");
            cluster.runFor(Duration.ofSeconds(1));
            cluster.node(1).state().flush().join();
            cluster.restart(1);
            cluster.node(1).services().register(Service.named("web"));
            cluster.always(
                    "a restart causes no gap",
                    Duration.ofSeconds(50),
                    () -> cluster.node(0).services().names().equals(Set.of("old", "web")));
            cluster.runFor(Duration.ofSeconds(20));
            for (Grapevine node : cluster.nodes()) {
                assertThat(node.services().names()).containsExactly("web");
                assertThat(node.state().nodeState(Codec.STRING).get("shop-1", "role"))
                        .contains("db");
            }
        }
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    void allNodesKnowTheServicesAndTheirHealth(SimulatedCluster cluster) {
        // State learns of a new member up to half a gossip interval late. Until then it leaves its writes to
        // anti-entropy.
        cluster.runFor(Duration.ofMillis(200));
        List<String> changes = new ArrayList<>();
        cluster.node(4).services().onChange(changes::add);
        Service web = Service.named("web")
                .port(8080)
                .tags("v2", "a:b&c=d?")
                .metadata(Map.of("zone", "é 1"))
                .weight(3)
                .warningWeight(0)
                .taggedAddresses(Map.of("wan", new Service.Endpoint("2001:db8::1", 443)))
                .with(new Check("disk", "Disk", Health.PASSING, "", "script", "see: the wiki"))
                .with(new Check("http", "It answers", Health.PASSING, "200 OK: fine"));
        for (int i = 0; i < 3; i++) cluster.node(i).services().register(web);
        cluster.node(0).services().register(web.id("web-2").port(8081));
        cluster.node(2).services().register(Service.named("only-there"));
        cluster.runFor(Duration.ofSeconds(1));
        for (Grapevine node : cluster.up())
            assertThat(healthy(node, "web"))
                    .containsExactly("node-0:8080", "node-0:8081", "node-1:8080", "node-2:8080");
        Instance read = cluster.node(4).services().find("web").get(2);
        assertThat(read.service()).isEqualTo(web);
        assertThat(changes).containsOnly("web", "only-there").hasSizeLessThanOrEqualTo(5); // simultaneous ones merge

        cluster.node(1).services().register(web.with(new Check("http", "It answers", Health.CRITICAL, "refused")));
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(healthy(cluster.node(4), "web")).containsExactly("node-0:8080", "node-0:8081", "node-2:8080");

        cluster.node(2).services().setNodeChecks(List.of(new Check("disk", "Disk", Health.CRITICAL, "full")));
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(healthy(cluster.node(4), "WEB")).containsExactly("node-0:8080", "node-0:8081");
        cluster.node(2).services().setNodeChecks(List.of());
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(healthy(cluster.node(4), "web")).hasSize(3);

        cluster.crash(2);
        cluster.runFor(Duration.ofSeconds(15));
        assertThat(healthy(cluster.node(4), "web"))
                .as("without the failed node")
                .containsExactly("node-0:8080", "node-0:8081");
        assertThat(cluster.node(4).services().find("web")).hasSize(4);

        cluster.node(0).services().deregister("web");
        cluster.node(4).forceLeave("node-2");
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(healthy(cluster.node(4), "web")).containsExactly("node-0:8081");
        assertThat(cluster.node(4).services().names()).containsExactly("web");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aBusyListenerHearsOfManyRegistrationsOnce(SimulatedCluster cluster) {
        List<String> heard = new ArrayList<>();
        cluster.node(0).services().onChange(name -> {
            heard.add(name);
            cluster.runFor(Duration.ofSeconds(1));
        });
        for (int i = 0; i < 100; i++)
            cluster.node(0)
                    .services()
                    .register(Service.named("web").id("web-" + i))
                    .join();
        cluster.runFor(Duration.ofSeconds(10));
        assertThat(heard).hasSizeBetween(1, 2);
    }
}
