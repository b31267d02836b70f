package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One node on a disk in memory, so that no peer can repair what it loses. */
class SimulatedDisksTest {
    private static final Path DIRECTORY = Path.of("simulated-volume");

    private static SimulatedCluster cluster(long seed) {
        SimulatedCluster cluster = SimulatedCluster.of(1, seed);
        cluster.simulateDisks();
        cluster.settings(index ->
                Grapevine.builder("node-" + index).dataDirectory(DIRECTORY).fsyncInterval(ofSeconds(5)));
        cluster.runFor(ofSeconds(10));
        return cluster;
    }

    private static LwwMap<String> map(Grapevine node) {
        return node.state().lwwMap("m", Codec.STRING);
    }

    private static void write(SimulatedCluster cluster, int from, int to) {
        for (int i = from; i < to; i++) {
            map(cluster.node(0)).put("k" + i, "v").join();
            cluster.runFor(ofMillis(20));
        }
    }

    private static CompletableFuture<Void> flush(SimulatedCluster cluster) {
        return cluster.node(0).state().flush(ofMinutes(5));
    }

    private static List<Kind> health(SimulatedCluster cluster) {
        return cluster.node(0).health().reasons().stream().map(Reason::kind).toList();
    }

    @Test
    void aCrashLosesNothingAndTheDirectoryMovesToAnotherHost() {
        try (SimulatedCluster cluster = cluster(1)) {
            write(cluster, 0, 10);
            cluster.crash(0);
            assertThat(map(cluster.add()).keys()).hasSize(10);
            assertThatThrownBy(() -> cluster.start(0)).hasMessageContaining("in use");
            assertThat(DIRECTORY).doesNotExist();
        }
    }

    @Test
    void aPowerLossTakesSomeOfWhatWasNotFsyncedAndTheSeedDecidesHowMuch() {
        List<Integer> kept =
                LongStream.range(0, 8).mapToObj(this::keptAfterPowerLoss).toList();
        assertThat(kept).allMatch(count -> count >= 10).anyMatch(count -> count > 10 && count < 20);
        assertThat(LongStream.range(0, 8).mapToObj(this::keptAfterPowerLoss)).isEqualTo(kept);
    }

    private int keptAfterPowerLoss(long seed) {
        try (SimulatedCluster cluster = cluster(seed)) {
            write(cluster, 0, 10);
            cluster.runFor(ofSeconds(5));
            write(cluster, 10, 20);
            cluster.powerOff(0);
            return map(cluster.start(0)).keys().size();
        }
    }

    @Test
    void whatWasFlushedSurvivesCompactionsAndAPowerLoss() {
        try (SimulatedCluster cluster = cluster(1)) {
            for (int i = 0; i < 100; i++) {
                map(cluster.node(0)).put("k", i + " ".repeat(10_000)).join();
                flush(cluster).join();
            }
            cluster.powerOff(0);
            assertThat(map(cluster.start(0)).get("k").map(String::strip)).hasValue("99");
        }
    }

    @Test
    void aFullDiskFailsFlushesHealthAndStartsUntilItIsHealed() {
        try (SimulatedCluster cluster = cluster(1)) {
            Fault full = cluster.fillDisk(0);
            write(cluster, 0, 1);
            assertThatThrownBy(() -> flush(cluster).join()).hasMessageContaining("No space");
            assertThat(health(cluster)).contains(Kind.DISK_FAILING);
            full.heal();
            cluster.runFor(ofSeconds(2));
            assertThat(health(cluster)).doesNotContain(Kind.DISK_FAILING);

            full = cluster.fillDisk(0);
            assertThatThrownBy(() -> cluster.restart(0))
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContaining("No space");
            full.heal();
            assertThat(map(cluster.start(0)).keys()).containsExactly("k0");
        }
    }

    @Test
    void eachFlushTimesOutAtItsOwnDeadline() {
        try (SimulatedCluster cluster = cluster(1)) {
            cluster.node(0).state().flush(ofSeconds(1)).join(); // its timer is still set
            cluster.slowDisk(0, ofMinutes(1));
            write(cluster, 0, 1);
            List<CompletableFuture<Void>> flushes = LongStream.of(6, 2, 4)
                    .mapToObj(seconds -> cluster.node(0).state().flush(ofSeconds(seconds)))
                    .toList();
            cluster.runFor(ofMillis(1_900));
            assertThat(flushes).extracting(CompletableFuture::isDone).containsExactly(false, false, false);
            cluster.runFor(ofSeconds(2));
            assertThat(flushes).extracting(CompletableFuture::isDone).containsExactly(false, true, false);
            cluster.runFor(ofSeconds(2));
            assertThat(flushes).extracting(CompletableFuture::isDone).containsExactly(false, true, true);
            assertThatThrownBy(flushes.getFirst()::join).hasMessageContaining("within 6000 ms");
        }
    }

    @Test
    void aSlowDiskDelaysFlushesAlsoAfterARestart() {
        try (SimulatedCluster cluster = cluster(1)) {
            Fault slow = cluster.slowDisk(0, ofSeconds(30));
            cluster.restart(0);
            cluster.runFor(ofMinutes(2));
            map(cluster.node(0)).put("k", "v").join();
            Duration start = cluster.now();
            flush(cluster).join();
            assertThat(cluster.now().minus(start)).isEqualTo(ofSeconds(30));

            write(cluster, 0, 1);
            CompletableFuture<Void> flushed = flush(cluster);
            cluster.runFor(ofSeconds(25));
            assertThat(health(cluster)).contains(Kind.DISK_FAILING);
            slow.heal();
            cluster.runFor(ofMillis(1));
            assertThat(flushed).isCompleted();
        }
    }

    @Test
    void healthCountsTheTimeForWhichAWriteWaitsBehindAnEarlierFsync() {
        try (SimulatedCluster cluster = cluster(1)) {
            cluster.runFor(ofSeconds(5));
            cluster.slowDisk(0, ofSeconds(18));
            map(cluster.node(0)).put("first", "v").join();
            flush(cluster);
            cluster.runFor(ofSeconds(2));
            map(cluster.node(0)).put("second", "v").join();
            CompletableFuture<Void> flushed = flush(cluster);
            cluster.runFor(ofSeconds(25));
            assertThat(flushed).isNotDone();
            assertThat(health(cluster)).contains(Kind.DISK_FAILING);
        }
    }

    /** A reason that came and went with each fsync would take the node out of service and put it back by turns. */
    @ParameterizedTest(name = "fsyncs of {0} s")
    @ValueSource(ints = {12, 19, 30})
    void aDiskThatCannotKeepUpIsReportedUntilItDoes(int fsyncSeconds) {
        try (SimulatedCluster cluster = cluster(1)) {
            cluster.runFor(ofSeconds(5));
            Fault slow = cluster.slowDisk(0, ofSeconds(fsyncSeconds));
            StringBuilder reports = new StringBuilder();
            for (int second = 0; second < 200; second++) {
                if (second == 140) slow.heal();
                map(cluster.node(0)).put("key", "v" + second).join();
                var unused = flush(cluster);
                cluster.runFor(ofSeconds(1));
                reports.append(health(cluster).contains(Kind.DISK_FAILING) ? 'F' : '.');
            }
            assertThat(reports).matches("\\.+F{100,}\\.+");
        }
    }

    @Test
    void closingWritesWhatASlowDiskHasHeldUp() {
        try (SimulatedCluster cluster = cluster(1)) {
            cluster.slowDisk(0, ofMinutes(10));
            write(cluster, 0, 1);
            cluster.runFor(ofSeconds(6));
            write(cluster, 1, 2);
            cluster.node(0).close();
            assertThat(map(cluster.start(0)).keys()).hasSize(2);
        }
    }
}
