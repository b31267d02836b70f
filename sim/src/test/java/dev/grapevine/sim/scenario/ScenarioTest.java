package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Profile;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.TestRuns;
import dev.grapevine.sim.internal.Rng;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MembershipSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScenarioTest {
    private static final long SECOND = 1_000_000_000L;

    @TempDir
    Path folder;

    static Stream<String> library() {
        return Scenario.LIBRARY.stream();
    }

    private String file(String text) throws IOException {
        return Files.writeString(folder.resolve("mine.conf"), text).toString();
    }

    @ParameterizedTest
    @MethodSource("library")
    @Tag("slow")
    void everyScenarioOfTheLibraryCanBeReadAndStarted(String name) {
        Scenario scenario = Scenario.read(name, 1, Map.of());
        ScenarioRun run = new ScenarioRun(Scenario.read(name, 1, Map.of("nodes", "100", "ramp-up", "0s")));
        assertThat(run.runUntilNanos(200_000_000)).isTrue();
        assertThat(run.events()).isGreaterThan(100);
        assertThat(scenario.nodes()).isPositive();
    }

    @Test
    @Tag("slow")
    void theFailoversOfARingAreMeasured() {
        ScenarioRun run = new ScenarioRun(Scenario.read("failover", 1, Map.of()));
        assertThat(run.run().violations()).isEmpty();
        assertThat(run.ownership().failovers())
                .allMatch(failover -> failover.seconds() != null)
                .extracting(Ownership.Failover::cause)
                .contains("stopped", "paused");
    }

    @Test
    @Tag("slow")
    void anOldBackupDoesNotBringDeletedKeysBack() throws IOException {
        String source = file("""
                nodes = 4
                duration = 90s
                state { persistent = true }
                writes = [{ at = 3s, over = 1s, keys = 50 }, { at = 20s, over = 1s, keys = 40, delete-fraction = 1 }]
                faults = [{ kind = backup, at = 12s, for = 50s, hosts = 2 }]
                expect { state-converged-within = 20s }
                """);
        ScenarioRun run = new ScenarioRun(Scenario.read(source, 1, Map.of()));
        run.runUntilNanos(11 * SECOND);
        assertThat(run.finish().metrics()).containsEntry("stateKeys", 50);
        run.runUntilNanos(61 * SECOND);
        assertThat(run.finish().metrics()).containsEntry("stateKeys", 10).containsEntry("stateTombstones", 0);

        assertThat(run.run().violations()).isEmpty();
        assertThat(run.simulation().hosts())
                .filteredOn(host -> host.boots() == 2)
                .hasSize(2);
        assertThat(run.simulation().hosts())
                .allMatch(host -> ((NodeMachine) host.machine()).state().store().size() == 10);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void replicasConvergeAfterAProcessHasRunWithACopyOfADiskDuringAPartition(long seed) throws IOException {
        String source = file("""
                nodes = 4
                seeds = 3
                duration = 120s
                state { persistent = true }
                writes = [{ at = 3s, for = 50s, every = 5s, delete-fraction = 0.3 }]
                faults = [{ kind = clone, at = 15s, for = 30s }, { kind = partition, at = 20s, for = 20s, hosts = 2 }]
                expect { converged-within = 1m, state-converged-within = 1m }
                """);
        assertThat(new ScenarioRun(Scenario.read(source, seed, Map.of())).run().violations())
                .isEmpty();
    }

    /** Under load, packets are slow, and joining must not depend on a member list that is still in flight. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("slow")
    void joinStormConvergesWithHighLatency(long seed) {
        Map<String, String> slow = Map.of(
                "nodes", "100",
                "duration", "1s",
                "network.latency", "{ min = 5ms, max = 15ms }",
                "expect", "{ joined-within = 400ms, seed-share = 12 }");
        assertThat(new ScenarioRun(Scenario.read("join-storm", seed, slow))
                        .run()
                        .violations())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "nodes = 3; nods = 4 | mine.conf:2: unknown key nods",
                "nodes = 0 | mine.conf:1: nodes must be between 1 and 100000: 0",
                "nodes = [9, 3] | mine.conf:1: nodes must be a range [min, max]: [9, 3]",
                "duration = 5 parsecs | mine.conf:1: duration has an invalid value: 5 parsecs, expected a duration such as 250ms or 10s",
                "faults = [{ kind = crahs }] | mine.conf:1: faults[0].kind must be one of crash",
                "nodes = 3; faults = [{ kind = crash, hosts = 4 }] | mine.conf:2: faults[0].hosts must not exceed the 3 nodes: 4",
                "duration = 5s; faults = [{ kind = crash, at = 9s }] | mine.conf:2: faults[0]: 'at' must be before the end",
                "faults = [{ kind = pair, hosts = 3 }] | mine.conf:1: faults[0]: pair requires 2 hosts, not 3",
                "faults = [{ kind = mtu, bytes = 9 }] | mine.conf:1: faults[0].bytes must be between 64 and 65507: 9",
                "transport = udp | mine.conf:1: transport must be one of auto, tcp",
                "network { loss = 1.5 } | mine.conf:1: network.loss must be between 0 and 1: 1.5",
                "nodes = { | mine.conf:",
                "clusters = 11 | mine.conf:1: clusters must be between 1 and 10: 11",
                "protocol = carrier-pigeon | mine.conf:1: protocol must be one of native",
                "settings { probes = 1s } | mine.conf:1: unknown key settings.probes",
                "settings { probe-interval = 0 } | probeIntervalNanos must be positive",
                "rumors { mode = shove } | mine.conf:1: rumors.mode must be one of push, pull, push-pull: \"shove\"",
                "faults = [{ kind = churn }] | mine.conf:1: faults[0]: churn requires a positive 'for' and interval",
                "network { latency { model = matrix } } | mine.conf:1: network.latency.between must be rows",
                "network { latency { model = matrix, between = [[1ms], [2ms]] } } | network.latency.between must be square",
                "network { latency { model = matrix, between = [[far]] } } | network.latency.between has an invalid duration: far",
            })
    void errorIsOneLineWithItsLocation(String text, String message) throws IOException {
        String source = file(text.replace("; ", "\n"));
        assertThatThrownBy(() -> Scenario.read(source, 1, Map.of()))
                .isInstanceOf(ScenarioException.class)
                .satisfies(e -> assertThat(e.getMessage()).contains(message).doesNotContain("\n"));
    }

    @Test
    void anUnknownScenarioNamesTheLibrary() {
        assertThatThrownBy(() -> Scenario.read("nonesuch", 1, Map.of())).hasMessageContaining("halves");
    }

    @Test
    void overridingOneRangeLeavesOtherSamplesUnchanged() throws IOException {
        String source = file("network { latency { model = log-normal, median = [100us, 20ms] }, loss = [0, 0.05] }");
        Scenario scenario = Scenario.read(source, 1, Map.of());
        assertThat(scenario.link).isEqualTo(Scenario.read(source, 1, Map.of()).link);
        assertThat(scenario.link).isNotEqualTo(Scenario.read(source, 2, Map.of()).link);
        Scenario set = Scenario.read(source, 1, Map.of("network.loss", "0.5"));
        assertThat(set.link.latency()).isEqualTo(scenario.link.latency());
    }

    @Test
    void crashIsDetectedByAllAndMeasured() throws IOException {
        String source = file("""
                nodes = 20
                duration = 30s
                faults = [{ kind = power-off, at = 10s, hosts = 2 }]
                expect { joined-within = 5s, converged-within = 15s, false-positives-by-healthy = 0 }
                """);
        ScenarioResult result = new ScenarioRun(Scenario.read(source, 3, Map.of())).run();
        assertThat(result.violations()).isEmpty();
        assertThat(result.metrics()).containsEntry("undetectedPairs", 0L);
        assertThat(result.metrics().get("detectionPairsSeconds")).asString().contains("count=36");
    }

    @Test
    void theDetectionOfACrashIsJudgedAlthoughTheHostReturns() throws IOException {
        String source = file("""
                nodes = 4
                duration = 20s
                faults = [{ kind = crash, at = 5s, for = 10s }]
                expect { detect-median = 1ms }
                """);
        assertThat(new ScenarioRun(Scenario.read(source, 1, Map.of())).run().violations())
                .extracting(Violation::invariant)
                .containsExactly("detect-median");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "clusters = 2, faults = [{ kind = crash, at = 5s }]",
                "faults = [{ kind = crash, at = 5s }, { kind = join, at = 15s }]",
                "faults = [{ kind = leave, at = 2s, hosts = 2 }, { kind = crash, at = 10s, hosts = 3 }]"
            })
    void aNodeThatDoesNotCountOnACrashedOneHasNothingToDetect(String situation) throws IOException {
        String source = file("nodes = 6, duration = 25s, expect { detect-p999 = 10s }, " + situation);
        ScenarioResult result = new ScenarioRun(Scenario.read(source, 1, Map.of())).run();
        assertThat(result.violations()).isEmpty();
        assertThat(result.metrics()).containsEntry("undetectedPairs", 0L);
    }

    @Test
    void theTrafficOfAShortRunIsNotSpreadOverAMinute() throws IOException {
        String source = file("nodes = 4, duration = 5s, expect { idle-bytes = 50 }");
        assertThat(new ScenarioRun(Scenario.read(source, 1, Map.of())).run().violations())
                .extracting(Violation::invariant)
                .containsExactly("idle-bytes");
    }

    /** A joining node fails if its only seed is permanently unreachable, and succeeds if it has several. */
    @ParameterizedTest
    @CsvSource({"1, false", "3, true"})
    void joiningNeedsAReachableSeed(int seeds, boolean passes) throws IOException {
        String source = file("""
                nodes = 3
                duration = 40s
                faults = [{ kind = join, at = 10s }]
                expect { converged-within = 25s }
                """);
        ScenarioRun run = new ScenarioRun(Scenario.read(source, 1, Map.of("seeds", "" + seeds)));
        run.runUntilNanos(5 * SECOND);
        run.simulation().powerOff(run.simulation().hosts().getFirst());
        assertThat(run.run().passed()).isEqualTo(passes);
    }

    @Test
    void everySettingOfMembershipCanBeChanged() throws IOException {
        String source = file("""
                settings { probe-interval = 250ms, indirect-probes = 1, self-preservation-threshold = 0.5 }
                rumors { mode = push, fanout = 2 }
                """);
        Scenario scenario = Scenario.read(source, 1, Map.of());
        assertThat(scenario.settings.probeIntervalNanos()).isEqualTo(250_000_000);
        assertThat(scenario.settings.indirectProbes()).isEqualTo(1);
        assertThat(scenario.settings.selfPreservationThreshold()).isEqualTo(0.5);
        assertThat(scenario.settings.gossipIntervalNanos())
                .isEqualTo(MembershipSettings.of(Profile.LAN).gossipIntervalNanos());
        assertThat(scenario.rumors.mode()).isEqualTo(GossipMode.PUSH);
        assertThat(scenario.rumors.fanout()).isEqualTo(2);
    }

    @Test
    void aMatrixOfLatenciesIsRead() throws IOException {
        String source = file("network { latency { model = matrix, between = [[1ms, 40ms], [50ms, 2ms]] } }");
        Latency latency = Scenario.read(source, 1, Map.of()).link.latency();
        var random = Rng.generator(1);
        assertThat(latency.sampleNanos(0, 1, random)).isEqualTo(40_000_000);
        assertThat(latency.sampleNanos(3, 2, random)).isEqualTo(50_000_000);
        assertThat(latency.sampleNanos(2, 4, random)).isEqualTo(1_000_000);
    }

    @Test
    @Tag("slow")
    void clustersStayIsolatedDespiteSwappedAddressesAndSeeds() {
        ScenarioResult result = new ScenarioRun(Scenario.read("two-clusters", 2, Map.of())).run();
        assertThat(result.violations()).isEmpty();
        assertThat((Double) result.metrics().get("convergedSeconds")).isNotNegative();
    }

    @Test
    void reachableMemberConsideredFailedTooLongIsAViolation() throws IOException {
        String source = file("""
                nodes = 8
                duration = 60s
                faults = [{ kind = drop-outbound, at = 10s, for = 20s, hosts = 1 }]
                expect { failed-at-most = 0s }
                """);
        ScenarioResult strict = new ScenarioRun(Scenario.read(source, 1, Map.of())).run();
        assertThat(strict.violations())
                .isNotEmpty()
                .allMatch(violation -> violation.invariant().equals("failed-at-most"));
        // While the node's packets are dropped, the failure declaration is correct. Afterwards it must be revoked.
        assertThat(strict.violations()).allMatch(violation -> violation.atNanos() >= 30_000_000_000L);
        Map<String, String> lenient = Map.of("expect.failed-at-most", "20s");
        assertThat(new ScenarioRun(Scenario.read(source, 1, lenient)).run().violations())
                .isEmpty();
        assertThat(strict.metrics().get("silentFirstSeconds")).asString().contains("count=1");
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 50, 100})
    @Tag("slow")
    void cpuStarvationCausesNoFalsePositives(int percent) {
        String starved = "[{ kind = starve, at = 15s, for = 1m, hosts = \"%d%%\" }]".formatted(percent);
        // These faults replace the crash, so there is no detection to measure.
        Map<String, String> overrides =
                Map.of("nodes", "20", "duration", "90s", "faults", starved, "expect.detect-p999", "null");
        for (long seed = 1; seed <= TestRuns.size(1, 3); seed++)
            assertThat(new ScenarioRun(Scenario.read("overload", seed, overrides))
                            .run()
                            .violations())
                    .as("seed %d", seed)
                    .isEmpty();
    }

    @Test
    void churnBringsHostsDownAndBack() throws IOException {
        String source = file("""
                nodes = 10
                duration = 60s
                faults = [{ kind = churn, at = 10s, for = 20s, every = 2s, down = 1s }]
                expect { converged-within = 25s }
                """);
        List<String> lines = transcript(source);
        long crashes = lines.stream().filter(line -> line.endsWith("! crashes")).count();
        assertThat(crashes).isBetween(3L, 25L);
        assertThat(lines.stream().filter(line -> line.endsWith("! restarts")).count())
                .isEqualTo(crashes);
    }

    @Test
    void aOneWayPartitionLetsTheOtherDirectionPass() throws IOException {
        String source = file("""
                nodes = 4
                duration = 12s
                faults = [{ kind = partition, at = 5s, for = 6s, one-way = true }]
                """);
        List<String> lost = transcript(source).stream()
                .filter(line -> line.endsWith("PARTITION"))
                .toList();
        assertThat(lost).isNotEmpty().allMatch(line -> line.contains(" n0 ") || line.contains(" n1 "));
    }

    @Test
    void faultWithAChanceOccursForSomeSeeds() throws IOException {
        String source = file("faults = [{ kind = crash, at = 1s, chance = 0.5 }]");
        long occurrences = LongStream.range(0, 100)
                .map(seed -> Scenario.read(source, seed, Map.of()).faults.size())
                .sum();
        assertThat(occurrences).isBetween(30L, 70L);
    }

    @Test
    @Tag("slow")
    void theSameSeedHasTheSameHash() {
        Map<String, String> small = Map.of("nodes", "8");
        long first =
                new ScenarioRun(Scenario.read("state-churn", 5, small)).run().hash();
        assertThat(new ScenarioRun(Scenario.read("state-churn", 5, small)).run().hash())
                .isEqualTo(first);
    }

    @Test
    @Tag("slow")
    void anOrdinaryHourLeaksNoMemoryOrTraffic() throws IOException {
        String source = file("""
                nodes = 5
                join-by-name = 1
                encrypted = 1
                duration = 60m
                faults = [
                  { kind = publish, at = 6m, for = 10m, every = 10s }
                  { kind = clock, at = 12m, for = 5m, seconds = -100000, hosts = 2 }
                  { kind = suspend, at = 35m, for = 5m }
                  { kind = clone, at = 42m, for = 10s }
                  { kind = restart, at = 45m, down = 1s }
                ]
                expect { converged-within = 1m, idle-bytes = 400, memory-ratio = 5 }
                """);
        ScenarioRun run = new ScenarioRun(Scenario.read(source, 3, Map.of()));
        PacketCapture attacker = PacketCapture.on(run.simulation(), 2_000);
        run.runUntilNanos(30 * 60 * SECOND);
        attacker.replayAll(null, null);
        attacker.replayAll(null, run.simulation().hosts().getLast().address());
        assertThat(run.run().violations()).isEmpty();
    }

    @Test
    void duplicatedPacketsCauseNoLivelock() throws IOException {
        String source = file("""
                nodes = 20
                duration = 40s
                network { duplicate = 1 }
                faults = [{ kind = lose-sent, at = 10s, hosts = 3, loss = 0.8 }]
                """);
        ScenarioRun run = new ScenarioRun(Scenario.read(source, 1, Map.of()));
        ScenarioResult result = run.run();
        assertThat(result.events()).isLessThan(100_000);
        assertThat(result.violations()).isEmpty();
    }

    @Test
    void aTranscriptIsTheSameInEveryRun() throws IOException {
        String source = file("nodes = 3\nduration = 3s\nfaults = [{ kind = crash, at = 1s }]");
        assertThat(transcript(source)).isEqualTo(transcript(source)).anyMatch(line -> line.endsWith("! crashes"));
    }

    private static List<String> transcript(String source) {
        List<String> lines = new ArrayList<>();
        ScenarioRun run = new ScenarioRun(Scenario.read(source, 1, Map.of()));
        run.onEvent(new Transcript(lines::add, -1));
        run.run();
        return lines;
    }

    @Test
    void renamedKeysKeepTheirSalts() {
        assertThat(SeedSalts.of("faults[0].max-pause")).isEqualTo("faults[0].longest".hashCode());
        assertThat(SeedSalts.of("nodes")).isEqualTo("nodes".hashCode());
    }

    @Test
    void aScenarioWithZonesReportsTheBytesBetweenThem() {
        Scenario scenario = Scenario.read("zones", "nodes = 4, zones = 2, duration = 5s", 1, Map.of());
        Map<String, Object> metrics = new ScenarioRun(scenario).run().metrics();
        Map<?, ?> byZone = (Map<?, ?>) metrics.get("bytesByZone");
        assertThat(byZone).hasSize(4);
        assertThat(metrics.get("bytesBetweenZones")).isEqualTo((Long) byZone.get("z0-z1") + (Long) byZone.get("z1-z0"));
    }

    @ParameterizedTest(name = "{0} with {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "state-converged-within = 1m | []",
                "state-stale-at-most = 1m    | []",
                "growth = 2                  | []",
                "detect-median = 1m          | []",
                "detect-p999 = 1m            | [{ kind = crash, at = 2s, chance = 0 }]"
            })
    void aGoalWithNothingToMeasureIsNotMet(String goal, String faults) throws IOException {
        String source = file("nodes = 3, duration = 20s, faults = " + faults + ", expect { " + goal + " }");
        assertThat(new ScenarioRun(Scenario.read(source, 1, Map.of())).run().violations())
                .singleElement()
                .asString()
                .startsWith(goal.split(" ")[0])
                .contains("not measured");
    }

    @Test
    void theDetectionOfACrashCountsAlthoughTheNodeHasRestarted() throws IOException {
        String source = file("""
                nodes = 3
                duration = 40s
                faults = [{ kind = crash, at = 5s, for = 25s }]
                expect { detect-median = 1ns, detect-p999 = 25s }
                """);
        assertThat(new ScenarioRun(Scenario.read(source, 1, Map.of())).run().violations())
                .singleElement()
                .asString()
                .startsWith("detect-median")
                .contains("expected at most");
    }
}
