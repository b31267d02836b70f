package dev.grapevine.caffeine;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.sim.Link;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterCacheTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    record Price(String product, List<Long> regions, TimeUnit unit) {}

    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);

    private final List<ClusterCache<Object, String>> caches = new ArrayList<>();

    private static ClusterCache<Object, String> cacheOn(Grapevine node) {
        return ClusterCache.of(
                node, "c", Caffeine.newBuilder().executor(Runnable::run).build());
    }

    @BeforeEach
    void join() {
        cluster.awaitJoined();
        for (Grapevine node : cluster.nodes()) caches.add(cacheOn(node));
    }

    private void load(Object... keys) {
        for (ClusterCache<Object, String> cache : caches) for (Object key : keys) cache.get(key, missing -> "old");
    }

    private List<@Nullable String> cached(Object key) {
        return caches.stream().map(cache -> cache.getIfPresent(key)).toList();
    }

    static List<Object> keys() {
        return List.of(
                "text",
                7L,
                7,
                new UUID(1, 2),
                BigDecimal.TEN,
                Instant.EPOCH,
                new Price("a", List.of(1L), TimeUnit.DAYS));
    }

    @ParameterizedTest
    @MethodSource("keys")
    void anEvictionReachesAllMembersAndNoOtherKey(Object key) {
        Price other = new Price("a", List.of(2L), TimeUnit.DAYS);
        load(key, "other", other);
        caches.get(0).invalidate(key);
        cluster.runFor(Duration.ofMillis(20));
        assertThat(cached(key)).containsOnlyNulls();
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(cached("other")).containsOnly("old");
        assertThat(cached(other)).containsOnly("old");
    }

    @Test
    void twoCachesOfOneNameOnOneNodeEvictEachOther() {
        caches.add(cacheOn(cluster.node(0)));
        load("k");
        caches.get(0).invalidate("k");
        cluster.runFor(SECOND);
        assertThat(cached("k")).containsOnlyNulls();
    }

    @Test
    void aKeyThatOthersCannotIdentifyClearsTheirCaches() {
        load(Set.of(1, 2), "other");
        caches.get(0).invalidate(Set.of(2, 1));
        cluster.runFor(SECOND);
        assertThat(cached(Set.of(1, 2))).containsOnlyNulls();
        assertThat(cached("other")).containsExactly("old", null, null);
    }

    @Test
    void aLoadThatRacesWithAnEvictionLeavesNoStaleEntry() {
        for (int evicting = 0; evicting < 2; evicting++)
            for (Object key : keys()) {
                ClusterCache<Object, String> writer = caches.get(evicting);
                caches.get(0).get(key, missing -> {
                    writer.invalidate(key);
                    cluster.runFor(SECOND);
                    // A call after the eviction does not share the load that began before it.
                    assertThat(caches.get(0).get(key, again -> "new")).isEqualTo("new");
                    return "old";
                });
                assertThat(caches.get(0).getIfPresent(key)).isEqualTo("new");
                caches.get(0).invalidate(key);
            }
    }

    @Test
    void anUpdateIsKeptOnlyIfNoOtherFollowedIt() {
        load("k");
        long first = caches.get(0).stamp();
        caches.get(1).update("k", "second", caches.get(1).stamp());
        cluster.runFor(SECOND);
        assertThat(cached("k")).containsExactly(null, "second", null);
        caches.get(0).update("k", "first", first);
        cluster.runFor(SECOND);
        assertThat(cached("k")).containsOnlyNulls();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30, 600})
    void aPartitionLeavesNothingStale(int seconds) {
        Fault partition = cluster.partition(2);
        cluster.runFor(Duration.ofSeconds(seconds).dividedBy(2));
        load("k");
        caches.get(0).invalidate("k");
        cluster.runFor(Duration.ofSeconds(seconds).dividedBy(2));
        partition.heal();
        cluster.awaitJoined();
        cluster.eventually(
                "the eviction", Duration.ofSeconds(3), () -> caches.get(2).getIfPresent("k") == null);
    }

    @Test
    void anEvictionIsNotLostWithItsPublisher() {
        load("k");
        cluster.partition(0);
        caches.get(0).invalidate("k");
        cluster.crash(0);
        cluster.eventually(
                "the eviction", Duration.ofSeconds(10), () -> caches.get(1).getIfPresent("k") == null);
    }

    @Test
    void membersThatMeetLateClearWhatTheyCachedBefore() {
        try (SimulatedCluster islands = SimulatedCluster.of(2, 1)) {
            Fault partition = islands.partition(1);
            ClusterCache<Object, String> reader = cacheOn(islands.node(1));
            reader.get("k", missing -> "old");
            cacheOn(islands.node(0)).invalidate("k");
            islands.runFor(Duration.ofMinutes(10));
            partition.heal();
            islands.awaitJoined();
            islands.eventually("the eviction", Duration.ofSeconds(5), () -> reader.getIfPresent("k") == null);
        }
    }

    @Test
    void aRollingRestartClearsNobodyElse() {
        caches.get(2).invalidate("other");
        load("k");
        cluster.runFor(SECOND);
        cluster.node(2).close();
        cluster.runFor(SECOND);
        ClusterCache<Object, String> restarted = cacheOn(cluster.start(2));
        cluster.awaitJoined();
        restarted.invalidate("other");
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(cached("k").subList(0, 2)).containsOnly("old");
    }

    /** A data directory brings back the note that the node's last process has evicted something. */
    @GrapevineTest(nodes = 3, seeds = 6)
    @Tag("slow")
    void aRestartWithADataDirectoryClearsNobodyElseEither(SimulatedCluster disks) {
        disks.simulateDisks();
        disks.settings(index -> Grapevine.builder("n" + index).dataDirectory(Path.of("data-" + index)));
        disks.link(Link.LAN.jitter(5_000_000));
        disks.awaitJoined();
        ClusterCache<Object, String> reader = cacheOn(disks.node(0));
        ClusterCache<Object, String> writer = cacheOn(disks.node(2));
        disks.runFor(SECOND.multipliedBy(5));
        reader.get("k", missing -> "old");

        for (int restart = 0; restart < 4; restart++) {
            if (restart != 2) writer.invalidate("other");
            disks.runFor(SECOND.multipliedBy(5));
            disks.node(2).close();
            disks.runFor(SECOND);
            writer = cacheOn(disks.start(2));
            disks.runFor(SECOND.multipliedBy(5));
            assertThat(reader.getIfPresent("k")).as("after restart " + restart).isEqualTo("old");
        }
    }

    enum End {
        STAYS_FAILED,
        RESTARTS_IN_PLACE,
        IS_REMOVED,
        WAS_REMOVED_BEFORE
    }

    @ParameterizedTest
    @EnumSource
    void anEvictionOfAMemberThatWasCutOffLeavesNothingStale(End end) {
        cluster.runFor(SECOND);
        String name = cluster.node(2).name();
        Fault partition = cluster.partition(2);
        cluster.runFor(Duration.ofSeconds(15));
        if (end == End.WAS_REMOVED_BEFORE) cluster.await(cluster.node(0).forceLeave(name));
        cluster.runFor(SECOND);
        load("k");
        caches.get(2).invalidate("k");
        cluster.crash(2);
        partition.heal();
        if (end == End.RESTARTS_IN_PLACE) cluster.start(2);
        if (end == End.IS_REMOVED) cluster.node(0).forceLeave(name);
        // Its failure has cleared the caches once, so the entry has to expire.
        cluster.runFor(end == End.STAYS_FAILED ? Duration.ofHours(2) : Duration.ofSeconds(30));
        assertThat(cached("k")).containsOnlyNulls();
    }

    @Test
    void theFaultsOfAMemberWithoutTheCacheClearNothing() {
        ClusterCache.announceApplication(cluster.node(0), "orders");
        ClusterCache.announceApplication(cluster.add(), "reports");
        String name = cluster.node(3).name();
        cluster.runFor(SECOND);
        load("k");
        List<Runnable> faults = List.of(
                () -> cluster.pause(3),
                () -> cluster.resume(3),
                () -> cluster.restart(3),
                () -> cluster.crash(3),
                () -> cluster.node(0).forceLeave(name));
        for (Runnable fault : faults) {
            fault.run();
            cluster.runFor(Duration.ofSeconds(40));
        }
        assertThat(cached("k")).containsOnly("old");
    }

    @Test
    void anInstanceOfTheApplicationMayOpenTheCacheAfterItWasCutOff() {
        cluster.add();
        for (Grapevine node : cluster.nodes()) ClusterCache.announceApplication(node, "orders");
        cluster.runFor(Duration.ofSeconds(5));
        load("k");
        cluster.partition(3);
        cacheOn(cluster.node(3)).invalidate("k");
        cluster.crash(3);
        cluster.runFor(Duration.ofSeconds(15));
        assertThat(cached("k")).containsOnlyNulls();
    }

    @Test
    void aLaterMemberIsToldOfOneThatMayEvictUnheard() {
        cluster.runFor(SECOND);
        cluster.partition(2);
        cluster.runFor(Duration.ofSeconds(15));
        cluster.await(cluster.node(0).forceLeave(cluster.node(2).name()));
        cluster.runFor(SECOND);
        caches.add(cacheOn(cluster.add()));
        cluster.runFor(Duration.ofSeconds(10));
        load("k");
        caches.get(2).invalidate("k");
        cluster.runFor(
                Duration.ofMinutes(1)); // the removal covers 30 s, in which a process ends, and a pass takes 30 s more
        assertThat(cached("k")).containsOnlyNulls();
    }

    @Test
    void aCacheThatIsCutOffSaysSo() {
        cluster.runFor(SECOND);
        Fault partition = cluster.partition(0);
        cluster.runFor(Duration.ofSeconds(30));
        assertThat(cluster.node(0)
                        .health()
                        .reason(NodeHealth.Kind.CACHE_UNRELIABLE)
                        .orElseThrow()
                        .affected())
                .containsExactly("c");
        assertThat(cluster.node(1).health().reasons()).isEmpty();
        partition.heal();
        cluster.eventually(
                "healthy",
                Duration.ofSeconds(60),
                () -> cluster.node(0).health().reasons().isEmpty());
    }
}
