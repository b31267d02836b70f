package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.SeedProvider;
import dev.grapevine.SeedProvider.Listing;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.scenario.Footprint;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a failed member stops counting, and when a newcomer must not start a cluster of its own. */
class GoneForGoodTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);

    @AfterEach
    void close() {
        cluster.close();
    }

    private static List<String> addresses(List<Grapevine> nodes) {
        return nodes.stream().map(node -> node.address().toString()).toList();
    }

    private static SeedProvider provider(Supplier<SeedProvider.Listing> listing) {
        return new SeedProvider() {
            @Override
            public List<String> seeds(Context node) {
                return list(node).seeds();
            }

            @Override
            public Listing list(Context node) {
                return listing.get();
            }
        };
    }

    private void run(int seconds) {
        cluster.runFor(Duration.ofSeconds(seconds));
    }

    private Evidence latest(String member) {
        return cluster.up().getFirst().why(member).getLast();
    }

    @Test
    void podsThatLiveForSecondsDoNotAddToTheQuorum() {
        cluster.seedProvider(node -> addresses(cluster.up()));
        run(30);
        for (int pod = 3; pod < 20; pod++) {
            cluster.add();
            run(2);
            cluster.crash(pod);
            run(5);
        }
        run(10);
        assertThat(cluster.node(0).members()).noneMatch(member -> member.status() == Status.FAILED);
        assertThat(latest("node-19").reason()).isEqualTo("it had failed, and the seed provider no longer lists it");
        cluster.node(0)
                .state()
                .counter("starts")
                .add(1)
                .join()
                .replicatedToQuorum()
                .join();
    }

    @Test
    void aMemberIsGoneOnceAnotherAnswersAtItsAddress() {
        AtomicInteger starts = new AtomicInteger();
        cluster.settings(index -> Grapevine.builder("pod-" + starts.getAndIncrement()));
        run(10);
        cluster.restart(2);
        run(15);
        assertThat(latest("pod-2").reason()).isEqualTo("it had failed, and pod-3 has taken its address");
    }

    @Test
    void aMemberThatWasDeletedBeforeThisNodeFirstAskedIsGoneOnceItFails() {
        cluster.seedProvider(provider(() -> new SeedProvider.Listing(
                addresses(cluster.nodes().subList(0, 2)), List.of(), SeedProvider.Coverage.ALL_MEMBERS)));
        run(10);
        cluster.crash(2);
        run(15);
        assertThat(latest("node-2").status()).isEqualTo(Status.LEFT);
    }

    @ParameterizedTest
    @CsvSource({"SOME_MEMBERS,3", "ALL_MEMBERS,90"})
    void aListingSaysNothingAboutAnotherApplication(SeedProvider.Coverage coverage, int seconds) {
        cluster.seedProvider(provider(() -> new SeedProvider.Listing(
                addresses(cluster.up().stream()
                        .filter(up -> !up.name().equals("node-2"))
                        .toList()),
                List.of(),
                coverage)));
        run(seconds);
        cluster.crash(1);
        cluster.partition(2);
        run(60);
        assertThat(latest("node-1").status()).isEqualTo(Status.LEFT);
        assertThat(latest("node-2").status()).isEqualTo(Status.FAILED);
    }

    @Test
    void anIncompleteListingRemovesNobody() {
        cluster.seedProvider(provider(
                () -> new SeedProvider.Listing(addresses(cluster.up()), List.of(), SeedProvider.Coverage.SAMPLE)));
        run(30);
        cluster.crash(2);
        run(60);
        assertThat(latest("node-2").status()).isEqualTo(Status.FAILED);
    }

    @Test
    void aForceDeletedPodStaysWhileItAnswersAndReturnsAfterAPartition() {
        List<String> pods = new ArrayList<>(addresses(cluster.up()));
        cluster.seedProvider(node -> pods);
        run(30);
        pods.removeLast();
        run(30);
        assertThat(latest("node-2").status()).isEqualTo(Status.ALIVE);
        Fault cut = cluster.partition(2);
        run(30);
        assertThat(latest("node-2").status()).isEqualTo(Status.LEFT);
        cut.heal();
        cluster.awaitJoined();
    }

    @ParameterizedTest
    @CsvSource({"key,AUTO,true", "key,TCP,false", "plaintext,AUTO,false", "plaintext,TCP,true", "name,AUTO,true"})
    @Tag("slow")
    void podsThatTheClusterRejectsAreNotReadyUntilItHasStopped(
            String mistake, TransportMode transport, boolean hasProvider) {
        cluster.settings(index -> {
            Grapevine.Builder builder = Grapevine.builder("node-" + index).transport(transport);
            byte[] key = new byte[32];
            if (index >= 3 && mistake.equals("key")) key[0] = 1;
            if (index >= 3 && mistake.equals("name")) builder.cluster("typo");
            return index >= 3 && mistake.equals("plaintext") ? builder : builder.encryptionKey(key);
        });
        if (hasProvider) cluster.seedProvider(node -> addresses(cluster.up()));
        run(10);
        assertNoColdStartUntilTheOldPodsStop(
                List.of(cluster.add(), cluster.add()),
                "another key, certificate, cluster name",
                mistake.equals("name") ? "another key, certificate, cluster name" : "no encryption key in common");
    }

    /** The others still encrypt their probes for the process that has ended. */
    @ParameterizedTest
    @CsvSource({"key", "tls"})
    void packetsForAnEarlierProcessAreNoSignOfAnotherKey(String protection) {
        cluster.settings(index -> protection.equals("key")
                ? Grapevine.builder("node-" + index).encryptionKey(new byte[32])
                : Grapevine.builder("node-" + index).tls(cluster.tls(index)));
        cluster.awaitJoined();
        run(10);
        cluster.oneWay(2, 0);
        cluster.oneWay(2, 1);
        cluster.restart(2);
        run(5);

        assertThat(cluster.node(2).metrics().get("bad_packets_decryption_failed"))
                .isPositive();
        assertThat(cluster.node(2).health().reasons())
                .extracting(NodeHealth.Reason::message)
                .anyMatch(message -> message.startsWith("no seed has responded"))
                .noneMatch(message -> message.contains("runs with another key"));
    }

    @Test
    void aPodIsReadyOnceTheProviderListsNoSeedThatHasRejectedIt() {
        cluster.settings(index -> Grapevine.builder("node-" + index).cluster(index < 3 ? "old" : "new"));
        cluster.seedProvider(node -> addresses(cluster.up()));
        run(10);
        Grapevine newcomer = cluster.add();
        Ring ring = newcomer.ring("work", RingOptions.DEFAULT);
        CompletableFuture<Void> synced = newcomer.initialSync(Duration.ofMinutes(10));
        run(30);
        assertThat(newcomer.health().reasons().getFirst().message()).contains("runs with another key");

        for (int old = 0; old < 3; old++) cluster.crash(old);
        cluster.eventually("it owns keys", Duration.ofSeconds(30), () -> ring.owns("key"));
        assertThat(synced).isCompleted();
        assertThat(newcomer.health().reasons()).isEmpty();
    }

    @Test
    @Tag("slow")
    void podsThatCannotReachReadyPeersAreNotReady() {
        cluster.seedProvider(provider(() -> new SeedProvider.Listing(
                addresses(cluster.up()),
                addresses(cluster.nodes().stream()
                        .limit(3)
                        .filter(node -> !node.isClosed())
                        .toList()),
                SeedProvider.Coverage.ALL_MEMBERS)));
        run(10);
        cluster.partition(0, 1, 2);
        assertNoColdStartUntilTheOldPodsStop(
                List.of(cluster.add(), cluster.add()), "lists ready peers that do not answer");
    }

    @Test
    void aNewcomerThatHasReapedItsReadyPeersDoesNotBecomeReadyWithoutTheirData() {
        List<String> ready = addresses(cluster.nodes());
        cluster.seedProvider(
                provider(() -> new Listing(addresses(cluster.up()), ready, SeedProvider.Coverage.ALL_MEMBERS)));
        cluster.settings(index -> Grapevine.builder("node-" + index).reapFailedAfter(Duration.ofSeconds(10)));
        cluster.node(0).state().lwwMap("m", Codec.BYTES).put("k", new byte[1_000_000]);
        run(10);
        cluster.dropTcp(0, 1, 2); // so that the value takes a while
        Grapevine newcomer = cluster.add();
        CompletableFuture<Void> synced = newcomer.initialSync(Duration.ofMinutes(10));
        cluster.runUntil(() -> newcomer.members().size() == 4, Duration.ofSeconds(30));
        Fault partition = cluster.partition(3);

        run(120);
        assertThat(newcomer.members())
                .filteredOn(member -> member.status() == Status.LEFT)
                .hasSize(3);
        assertThat(synced).isNotDone();
        assertThat(newcomer.health().reasons().getFirst().message()).contains("lists ready peers that do not answer");
        partition.heal();
        synced.join();
        assertThat(newcomer.state().lwwMap("m", Codec.BYTES).get("k")).isPresent();
    }

    private void assertNoColdStartUntilTheOldPodsStop(List<Grapevine> newcomers, String reason) {
        assertNoColdStartUntilTheOldPodsStop(newcomers, reason, reason);
    }

    private void assertNoColdStartUntilTheOldPodsStop(List<Grapevine> newcomers, String reason, String inHealth) {
        for (Grapevine node : newcomers) {
            Ring ring = node.ring("jobs", RingOptions.exclusive(1));
            assertThatThrownBy(() -> node.initialSync(Duration.ofMinutes(2)).join())
                    .hasMessageContaining(reason);
            assertThat(node.health()
                            .reason(NodeHealth.Kind.NOT_JOINED)
                            .orElseThrow()
                            .message())
                    .contains(inHealth);
            assertThat(ring.owner("leader")).isEmpty();
        }
        for (int old = 0; old < 3; old++) cluster.crash(old);
        newcomers.getFirst().initialSync(Duration.ofSeconds(30)).join();
    }

    @Test
    @Tag("slow")
    void aLongLivedPodForgetsThoseThatCameAndWent() {
        cluster.settings(index ->
                Grapevine.builder("node-" + index).encryptionKey(new byte[32]).reapFailedAfter(Duration.ofDays(1)));
        cluster.node(2).close();
        cluster.node(1).close();
        run(900);
        long before = Footprint.of(cluster.host(0).machine());
        for (int pod = 0; pod < 300; pod++) {
            cluster.add();
            run(1);
            cluster.nodes().getLast().close();
        }
        cluster.runFor(Duration.ofHours(25));
        assertThat(Footprint.of(cluster.host(0).machine()) - before)
                .as("bytes: slots in arrays, but no object for each pod")
                .isLessThan(300 * 100);
    }

    @Test
    void aPodThatIsStoppedAsItsPartitionHealsHandsOverItsWrites() {
        AtomicBoolean isCutOff = new AtomicBoolean();
        cluster.seedProvider(node -> {
            if (isCutOff.get() && node.name().equals("node-2")) throw new IOException("unreachable");
            return addresses(cluster.up());
        });
        run(10);
        Fault cut = cluster.partition(2);
        isCutOff.set(true);
        run(400);
        cluster.node(2).state().counter("orders").add(1).join();
        cut.heal();
        isCutOff.set(false);
        cluster.node(2).close();
        assertThat(cluster.node(0).state().counter("orders").value()).isEqualTo(1);
    }
}
