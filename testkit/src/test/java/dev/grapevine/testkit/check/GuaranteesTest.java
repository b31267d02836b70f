package dev.grapevine.testkit.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.testkit.faults.Swarm;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.guarantees.KnownFault;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Setup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The page of guarantees says what the checker checks, and a short search finds them kept. */
class GuaranteesTest {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| \\[?`([a-z0-9-]+)`\\S* \\| (.*) \\|$");

    /** Two newcomers each suspect the other of having the data, and respond from another address than the one that was noted. */
    @Test
    @Tag("slow")
    void dualStackMembersGetReadyAfterAllHaveRestartedWithinMilliseconds() {
        new Checker()
                .replay(
                        "seed=700878 members=4 zones kubernetes ipv6 endless-load full-stop(26.886,1,6) full-stop(4.318,0.012,7)")
                .assertPassed();
    }

    /** Two nodes go on after their size is raised to four, because only three would vote. They are too few to start again. */
    @ParameterizedTest
    @CsvSource({"crash", "restart"})
    void aRingWithFewerVotersThanItsSizeNeedsAMajorityOfItsSizeToStart(String fault) {
        var report = new Checker()
                .replay("seed=1799407231561 members=2 rings three-voters voters=3 settle(0,0,0)"
                        + " change-settings(26.083,0.144,3) settle(0,0,0) " + fault + "(5,1,4)");
        report.assertPassed();
        assertThat(report.excuses().get("lost-majority")).isPositive();
    }

    /** All nodes stop, but one waits for a job. Another restarts, becomes the second voter, and is killed for good. */
    @Test
    void aRingMayStopWhenItsLastVoterHandsOverToANewcomerThatCrashes() {
        var report = new Checker()
                .replay("seed=1799443896866 members=3 jobs disks kubernetes settle(0,0,0)"
                        + " full-stop(3.901,0.258,3) crash-on-event(1.695,0.002,5)");
        report.assertPassed();
        assertThat(report.excuses().get("lost-majority")).isPositive();
    }

    @Test
    void aRingThatHasShrunkToTwoVotersMayStopWhenOneCrashesForGood() {
        new Checker()
                .replay(
                        "seed=5620075 members=3 jobs disks new-addresses settle(0,0,0) mass-crash(1.03,20.869,2) crash-on-event(20.891,0.002,3)")
                .assertPassed();
    }

    @Test
    void aLoneMemberWithAnotherArbiterLeavesNoJobRecordToItsSuccessor() {
        new Checker()
                .replay(
                        "seed=5688908 members=1 jobs kubernetes three-voters add-arbiter(0.849,1,1) settle(0,0,0) bad-rollout(5.455,7,5) crash(0.002,6.975,6)")
                .assertPassed();
    }

    @Test
    void expiredValuesMayStayOnTheLastHostWhileAMemberIsFailed() {
        new Checker()
                .replay(
                        "seed=5648067 members=2 counters shared-machines arbiter settle(0,0,0) partition-with-churn(0.964,86.157,2) partition-with-churn(4.474,1,3)")
                .assertPassed();
    }

    @Test
    void aWriteMayWaitBehindItsOwnThrottledBurstWhileANodeJoins() {
        new Checker()
                .replay("seed=5658663 members=4 ledger slow-replication bursts crash-on-event(0,22.993,1)")
                .assertPassed();
    }

    @Test
    void aMemberThatJoinsOnlyMillisecondsBeforeAVoterCrashesHasNoVote() {
        new Checker()
                .replay(
                        "seed=5700681 members=3 rings staggered-start new-addresses database-seeds plain-listing long-cold-start three-voters one-ring encryption-key light-load seeds-outage(0,3.096,1) crash-on-event(1.837,2.162,2)")
                .assertPassed();
    }

    @Test
    void anOldDiskThatStartsWhileTheNextInstallationStillDrainsGivesWayToIt() {
        new Checker()
                .replay(
                        "seed=6023914 members=3 ledger disks settle(0,0,0) reinstall(4.363,1,2) partition-on-event(0.003,5.627,3) partition-on-event(0.603,3.09,4) reinstall(4.272,1,5) partition-on-event(4.863,4,6)")
                .assertPassed();
    }

    @Test
    void aLoneMemberNeedNotHandOverAMessageThatHasExpiredByItsClock() {
        new Checker()
                .replay(
                        "seed=6102254 members=2 topics database-seeds hanging-code(0,1,1) hanging-code(0.002,0.057,2) rollout(0.071,1.815,3) clock-jump(1.168,0.036,4)")
                .assertPassed();
    }

    @Test
    void aDelayedWriteOfADeadLeaderStartsTheGracePeriodAnew() {
        new Checker()
                .replay(
                        "seed=27 members=2 rings arbiter one-ring light-load settle(0,0,0) arbiter-outage(0,1.5,2) full-stop(2,0.1,3)")
                .assertPassed();
    }

    @Test
    @Tag("slow")
    void aSurvivorThatWasTheOnlyListedPodForLongHasMissedNoMessages() {
        new Checker()
                .replay(
                        "seed=1 members=2 rpc new-addresses kubernetes arbiter light-load quiet-nights settle(0,0,0) crash(1,3000,2)")
                .assertPassed();
    }

    /** A late ack causes a probe over TCP with a TLS handshake, so two minutes can have twice as many as the next two. */
    @Test
    @Tag("slow")
    void randomIdleTrafficIsNoGrowth() {
        new Checker()
                .replay(
                        "seed=1799429309332 members=2 rpc zones shared-machines staggered-start kubernetes arbiter tls reordering quiet-nights settle(0,0,0) crash(0.002,3.285,2) firewall(3.499,0.002,3) settle(0,0,0) restart(3.605,9.682,5) crash(1.139,1.229,6) settle(0,0,0) stop(2.621,8.425,8) settle(0,0,0) stop(2.202,0.028,10) crash(0.22,4.29,11) firewall(0.368,3.911,12)")
                .assertPassed();
    }

    /** The clock of one of two nodes stays eight minutes ahead, which costs a constant traffic and no memory. */
    @Test
    @Tag("slow")
    void aClockThatStaysWrongCausesNoGrowth() {
        List<String> lines = new ArrayList<>();
        new Checker()
                .replay(
                        "seed=1799429298055 members=2 registers kubernetes quiet-nights clock-jump(0,0.004,1)",
                        line -> lines.add(line.toString()))
                .assertPassed();
        assertThat(lines).anyMatch(line -> line.contains("hasWrongClock=true"));
    }

    /** A node returns from a pause that outlasts the cluster's memory, sets its state aside, and is killed before the next sample. */
    @Test
    void whatANodeReportsJustBeforeItIsKilledCounts() {
        var report = new Checker()
                .replay(
                        "seed=6306845 members=4 sessions history-kibibytes=9 deletes-per-checkpoint=2 settle(0,0,0) pause(4.095,98.044,2) restart(98.26,0.002,4)");
        report.assertPassed();
        assertThat(report.excuses().get("set-aside")).isPositive();
    }

    /** Each of 27 nodes makes a last write as all are stopped, and 18 of those go to a map with room for 12. */
    @Test
    @Tag("nightly")
    void aCollectionThatTheWorkloadHasFilledIsNoFalseAlarm() {
        new Checker()
                .replay(
                        "seed=6304549 members=27 expiry jobs new-addresses kubernetes long-cold-start arbiter no-ring-size one-ring large-values settle(0,0,0) full-stop(4.325,3709.189,2)")
                .assertPassed();
    }

    /** One of two clocks is eight minutes behind, and so are the jobs. Ten minutes after the jump, that is still so. */
    @Test
    @Tag("nightly")
    void jobsThatALastingWrongClockDelaysAreNoFalseAlarm() {
        new Checker()
                .replay(
                        "seed=1799032296155 members=2 jobs staggered-start kubernetes arbiter clock-jump(3.261,838.14,2)")
                .assertPassed();
    }

    /** Two of three pods are down for 105 s. The survivor's waits time out, and it still reports that when they return. */
    @Test
    @Tag("nightly")
    void waitsThatHaveJustTimedOutInAMinorityAreNoFalseAlarm() {
        new Checker()
                .replay("seed=1799032299462 members=3 ledger kubernetes arbiter mass-crash(1.687,105,2)")
                .assertPassed();
    }

    /** Thirteen nodes sync over a megabyte from one, at 64 KiB a second. So that one's waits for a quorum really time out. */
    @Test
    @Tag("nightly")
    void waitsThatTheBandwidthLimitMakesTimeOutAreNoFalseAlarm() {
        new Checker()
                .replay(
                        "seed=1799042039259 members=13 ledger disks shared-machines short-separation arbiter slow-replication large-values settle(0,0,0) reinstall(0.039,1,2) scale-in(9.364,3,3)")
                .assertPassed();
    }

    /** A wait fails after more than an hour without any change. Health says so for 40 s, in which a sample must fall. */
    @Test
    void aReportLateInALongFaultIsSeen() {
        new Checker()
                .replay("seed=6834415 members=2 topics partition(1.086,6922,2) crash-on-event(13.746,120,3)")
                .assertPassed();
    }

    /** An empty cluster splits. One node makes the first write before it notices, and is stopped. Then the other writes. */
    @Test
    void sidesThatPartAtTheFirstWriteMayBecomeTwoInstallations() {
        var report = new Checker()
                .replay(
                        "seed=6729331 members=2 ledger disks database-seeds light-load settle(0,0,0) partition(2.254,4,2) scale-in(2.984,5.901,3)");
        report.assertPassed();
        assertThat(report.excuses().get("first-write")).isPositive();
    }

    @Test
    void replacementsThatJoinBeforeTheCrashesAreDetectedMayBeAMinority() {
        new Checker()
                .replay(
                        "seed=862981 members=2 ledger rings staggered-start new-addresses arbiter crash-on-event(0,3.06,1) crash-on-event(3.902,0.075,2)")
                .assertPassed();
    }

    @Test
    void theNodeStateOfAMemberThatWasReapedIsFetchedAnewThoughAWrongClockHadHiddenIt() {
        new Checker()
                .replay(
                        "seed=1164926 members=3 expiry early-reaping clock-jump(1.568,1,4) clock-jump(0.018,1,6) shifting-partition(8.454,1,7)")
                .assertPassed();
    }

    @Test
    void theFirstRingKeepsItsTokensIfASecondOneEndsBeforeTheyMeet() {
        new Checker()
                .replay(
                        "seed=873203 members=4 rings zones three-voters one-ring settle(0,0,0) partition-with-churn(4.503,38.708,2) rollout(5.392,1,4) settle(0,0,0) rollout(1.007,1,6)")
                .assertPassed();
    }

    @Test
    void theWrongClockOfAMemberThatIsLeavingCountsTowardsAMajority() {
        new Checker()
                .replay(
                        "seed=873501 members=3 jobs shared-machines settle(0,0,0) change-settings(0.002,1,2) clock-jump(0.013,1,3)")
                .assertPassed();
    }

    /** Both sides fold the same runs. One sums its lines up while the other, which has both ledgers, is a minority. */
    @Test
    void runsThatWereFoldedTwiceCountOnceAfterOneSideHasSummedThem() {
        new Checker()
                .replay(
                        "seed=1197892 members=4 counters disks early-reaping short-separation pause(0.154,7.596,2) rollout(0.003,13.042,3) shifting-partition(2.379,5.215,4) shifting-partition(5.232,3.311,6) shifting-partition(3.585,17.524,7)")
                .assertPassed();
    }

    /** With phi accrual, a node that is cut off starts a probe whose timeout ends a minute after the partition has healed. */
    @Test
    @Tag("slow")
    void aProbeThatOutlastsTheOutageOfItsNodeDeclaresNobodyFailed() {
        new Checker()
                .replay(
                        "seed=2701070 members=5 jobs zones shared-machines new-addresses long-cold-start three-voters one-ring custom-times light-load relayed-probes=2 settle(0,0,0) pause(1.973,43.404,2) pause(9.547,1.914,3) settle(0,0,0) pause(3.357,10.054,5) settle(0,0,0) partition(2.638,6.556,7) settle(0,0,0) partition(0.817,48.35,9)")
                .assertPassed();
    }

    @Test
    void growthIsNotMeasuredUnderAWorkloadWhoseDataGrows() {
        Swarm named = new Swarm(List.of("sessions", "rings"), List.of(), Set.of("sessions"), Set.of(), 0, 0);
        Swarm own = new Swarm(List.of("rings"), List.of("tickets"), Set.of(), Set.of(), 0, 0);
        Swarm bounded = new Swarm(List.of("sessions", "rings"), List.of(), Set.of("rings"), Set.of(), 0, 0);

        assertThat(Stream.of(named, own, bounded)
                        .map(swarm -> LongStream.range(0, 1_000)
                                .anyMatch(seed -> swarm.draw(seed).setup().has(Setup.Option.QUIET_NIGHTS))))
                .containsExactly(false, false, true);
    }

    /** The only holder of a message steps its clock, and refutes a mere suspicion afterwards. */
    @Test
    void aClockStepOnTheOnlyHolderHidesNoLoss() {
        new Checker()
                .replay("seed=4220138 members=4 topics partition-with-churn(3.574,1,2) clock-jump(0.002,0.524,3)")
                .assertPassed();
    }

    /** Two of three clocks have gained 42 s by drift. Their side of a partition runs the schedule ahead, and then it waits. */
    @Test
    @Tag("nightly")
    void clocksThatHaveDriftedApartAreNoMinority() {
        var report = new Checker()
                .replay(
                        "seed=9620489 members=3 jobs locks rate-limits rings new-addresses kubernetes plain-listing early-reaping short-grace-period three-voters one-ring reordering clock-drift(2.266,944.842,1) rollout(0.005,0.006,2) settle(0,0,0) partition(1.947,13.479,4)");
        report.assertPassed();
        assertThat(report.excuses().get("drifted-clocks")).isPositive();
    }

    /** A machine's clock is behind by more than maxSeparation. A process there writes to a new disk, and is killed before it joins. */
    @Test
    void aClockThatWasWrongBeforeTheStartMisdatesADisk() {
        var report = new Checker()
                .replay(
                        "seed=1799141313325 members=2 expiry disks zones shared-machines aged new-addresses kubernetes long-cold-start short-separation short-grace-period three-voters ipv6 settle(0,0,0) clock-jump(0.187,4.674,2) settle(0,0,0) pause(3.699,4.297,4) clock-jump(1.352,2.946,5) settle(0,0,0) crash-loop(3.576,10.306,7)");
        report.assertPassed();
        assertThat(report.excuses().get("misdated-writes")).isPositive();
    }

    /** A newcomer whose clock is two minutes behind founds a cluster with another. Its clock steps ahead as they meet the rest. */
    @Test
    void aClockThatIsCorrectedBeforeTheJoinLooksLikeASuspend() {
        var report = new Checker()
                .replay("seed=1799473953648 members=2 expiry short-separation settle(0,0,0) suspend(587.586,3.545,5)"
                        + " clock-jump(0.659,2.886,6) bad-rollout(2.869,1,7)");
        report.assertPassed();
        assertThat(report.excuses().get("misdated-writes")).isPositive();
    }

    /** A job has thrown for 107 s. Its eleven occurrences are retried one after another, and the last has only just begun. */
    @Test
    void retriesMayWaitForEachOther() {
        new Checker()
                .replay("seed=1799477480023 members=1 jobs settle(0,0,0) throwing-code(1.932,107.474,2)"
                        + " pause(108.26,2.38,4) settle(0,0,0) throwing-code(2.315,1.851,6)")
                .assertPassed();
    }

    /** The node whose TCP is dropped is replaced. The two then send as much as any healthy pair, which is a fifth more. */
    @Test
    void theTrafficOfARepairedPathIsNoGrowth() {
        new Checker()
                .replay(
                        "seed=1799510972330 members=2 rpc shared-machines kubernetes long-cold-start arbiter short-grace-period"
                                + " no-ring-size tcp-dropped reordering quiet-nights stop(0,3.402,1) settle(0,0,0)")
                .assertPassed();
    }

    /** While the arbiter is being rolled out, the only voter leaves behind a partition. The ring stays stopped, and says so. */
    @Test
    void theReportOfARingThatHasLostItsMajorityIsNoFalseAlarm() {
        var report = new Checker()
                .replay(
                        "seed=1799507175444 members=1 rate-limits kubernetes add-arbiter(4.82,1,3) partition(7.813,9.365,4)");
        report.assertPassed();
        assertThat(report.excuses().get("lost-majority")).isPositive();
    }

    /** After the last member has left, one with another arbiter starts the ring, is cut off, and is removed unseen. */
    @Test
    void aRingWaitsForAMemberThatMayRunItWithAnotherArbiter() {
        var report = new Checker()
                .replay("seed=1799489198718 members=3 jobs bystanders database-seeds arbiter settle(0,0,0)"
                        + " mass-crash(0.005,19,2) settle(0,0,0) bad-rollout(1.774,8,4) settle(0,0,0)"
                        + " mass-crash(4.044,0.507,6) arbiter-outage(0.456,10,7) bad-rollout(0.954,8,8)");
        report.assertPassed();
        assertThat(report.excuses().get("lost-majority")).isPositive();
    }

    /** A partition ends, and two of the three that are back in the group share a clock. Its jump has cost one its lease. */
    @Test
    void theWrongClockOfAMemberThatHasJustLostItsLeaseCountsTowardsAMajority() {
        var report = new Checker()
                .replay(
                        "seed=1799148535265 members=4 jobs shared-machines staggered-start early-reaping arbiter no-ring-size one-ring encryption-key voters=3 settle(0,0,0) isolate-all(0.001,23.679,2) clock-jump(0.015,23.487,3) churn(6.901,16.586,4) clock-jump(16.872,0.583,5)");
        report.assertPassed();
        assertThat(report.excuses().get("clock-set-back")).isPositive();
    }

    /**
     * All three voters crash, and a member without a vote replaces them. It cannot know that they are dead, so locks and jobs wait
     * for their grace period, while the survivors keep their leases. In the second plan all survivors pause meanwhile, and in the third a rollout replaces them, so that the wait starts again.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "459 | locks jobs | mass-crash(1,68,2)",
                "420 | locks | mass-crash(1,15,2) pause(36,5,3)",
                "4348 | rings | mass-crash(1,79,2) rollout(49,8,3)"
            })
    void survivorsWaitOutTheGracePeriodOfVotersThatWereReplaced(long seed, String workloads, String faults) {
        var report = new Checker()
                .replay("seed=" + seed + " members=6 " + workloads
                        + " arbiter one-ring light-load new-addresses kubernetes voters=3 settle(0,0,0) " + faults);
        report.assertPassed();
        assertThat(report.unreached()).doesNotContain("voters-replaced");
    }

    /** A zone fails before the ring has ever run. Its nodes are a minority of six, but could be a majority of three voters. */
    @Test
    void aFirstStartWaitsForFailedNodesThatCouldBeMostOfTheVoters() {
        var report = new Checker().replay("seed=9710083 members=6 locks zones arbiter voters=3 zone-outage(0.042,1,2)");
        report.assertPassed();
        assertThat(report.excuses().get("first-start")).isPositive();
    }

    /** A newcomer that loses most packets gives up the earlier messages of the only other node, which then leaves. */
    @Test
    void aLeaverReportsTheMessagesThatItsOnlyPeerHasGivenUp() {
        new Checker()
                .replay(
                        "seed=1799148547330 members=2 topics new-addresses short-separation short-grace-period one-ring port-mappings disconnected-pair settle(0,0,0) loss(0.778,85.22,2) restart(10.91,9.28,3) stop(74.406,1.214,4)")
                .assertPassed();
    }

    /** A node starts cold behind a partition, and meets the one with the data a tenth of a second before that crashes. */
    @Test
    void aNodeThatHasMetTheOnlyHolderOnlyBrieflyVouchesForNobody() {
        var report = new Checker()
                .replay(
                        "seed=1799151053896 members=1 expiry sets shared-machines new-addresses short-separation arbiter no-ring-size one-ring custom-times slow-replication large-values settle(0,0,0) scale-out(0.344,23.587,2) crash-on-event(23.704,0.569,3)");
        report.assertPassed();
        assertThat(report.excuses().get("failed-holders")).isPositive();
    }

    /** The others declare a node failed half a second after its fault has ended. A second process would rightly get its name then. */
    @Test
    void noDuplicateStartsWhileItsNameIsListedAsFailed() {
        new Checker()
                .replay(
                        "seed=1799151053984 members=3 topics new-addresses short-grace-period encryption-key port-mappings disconnected-pair small-topic-buffer bursts light-load duplicate-name(0,0.073,1) firewall(0.058,1.053,2) partition(0.201,8.813,3) one-way(13.614,0.94,4) duplicate-name(1.55,2.479,5)")
                .assertPassed();
    }

    /** A node sets its state aside while a message waits. A newcomer gets that one before those of the earlier generation. */
    @Test
    void aMessageThatWaitedForANewGenerationBelongsToThat() {
        var report = new Checker()
                .replay(
                        "seed=1799151057233 members=3 ledger topics shared-machines staggered-start kubernetes early-reaping short-separation arbiter short-grace-period no-ring-size encryption-key reordering sidecars disconnected-pair flat-tree-members=2 return-group=2 members-per-summary=3 all-to-all-sync-members=2 history-kibibytes=8 counter-runs=2 counters-per-compaction=2 ended-set-siblings=2 writes-per-input=2 buffered-ranges=3 listed-buckets=2 reconciliation-sessions=2 forwarded-watches=3 batches-in-flight=2 batches-ahead=33 gap-batches=3 running-queries=2 renewals-per-batch=2 queued-changes=3 settle(0,0,0) loss(0.445,42.148,2) crash(0.001,1.433,3) crash(2.367,42.237,4) slow-arbiter(13.747,88.478,5) one-way(27.601,4.187,6)");
        report.assertPassed();
        assertThat(report.excuses().get("set-aside")).isPositive();
    }

    /** A newcomer gets the history of a publisher's old generation, and is cut off while the new one's first message expires. */
    @Test
    void aNewGenerationsMessageFromBeforeANodesStartIsNoGap() {
        var report = new Checker()
                .replay(
                        "seed=1799151057233 members=3 ledger topics shared-machines staggered-start kubernetes early-reaping short-separation arbiter short-grace-period no-ring-size encryption-key reordering sidecars disconnected-pair flat-tree-members=2 return-group=2 members-per-summary=3 all-to-all-sync-members=2 history-kibibytes=8 counter-runs=2 counters-per-compaction=2 ended-set-siblings=2 writes-per-input=2 buffered-ranges=3 listed-buckets=2 reconciliation-sessions=2 forwarded-watches=3 batches-in-flight=2 batches-ahead=33 gap-batches=3 running-queries=2 renewals-per-batch=2 queued-changes=3 settle(0,0,0) loss(0.445,42.148,2) crash(0.001,1.433,3) crash(2.367,40.586,4) slow-arbiter(13.100,88.792,5) one-way(27.588,4.827,6)");
        report.assertPassed();
        assertThat(report.excuses().get("set-aside")).isPositive();
    }

    /** Fifteen of sixteen nodes crash, four in each second, so that every new set of voters has lost one before it can grant. */
    @Test
    @Tag("nightly")
    void aLeaseThatEndsInTheMiddleOfACascadeIsExcused() {
        StringBuilder plan = new StringBuilder("seed=17 members=16 locks arbiter one-ring light-load settle(0,0,0)");
        for (int i = 2; i <= 16; i++) plan.append(" crash(0.25,8,").append(i).append(')');
        var report = new Checker().replay(plan.toString());
        report.assertPassed();
        assertThat(report.excuses().get("cascade")).isPositive();
    }

    /** The count of one burst came late, and had the tombstones of the next. */
    @Test
    @Tag("nightly")
    void aSlowClockDoesNotMakeTombstonesLookUncollected() {
        new Checker()
                .replay(
                        "seed=3400523 members=3 counters expiry ledger registers sessions sets tombstones kubernetes short-separation one-ring custom-gossip bursts settle(0,0,0) restart(0.006,6.973,2) settle(0,0,0) clock-drift(0.359,23.336,4) settle(0,0,0) clock-drift(4.374,17.445,6)")
                .assertPassed();
    }

    /** Four nodes of a ring of three split and forget each other while they wait for a seed. Only a ring without a quorum had run. */
    @Test
    @Tag("nightly")
    void twoFirstStartsAfterReapingAreExcused() {
        var report = new Checker()
                .replay(
                        "seed=24 members=4 rings new-addresses long-cold-start early-reaping three-voters bursts light-load crash-on-event(0,5.705,1) partition(3.972,1.733,2) settle(0,0,0) partition(2.011,17.965,4)");
        report.assertPassed();
        assertThat(report.excuses().get("second-cold-start")).isPositive();
    }

    /** A newcomer is cut off during its sync, and reaps its only peer before the cold start timeout has passed. */
    @Test
    @Tag("nightly")
    void aColdStartAfterReapingIsExcusedIfTheListingDoesNotSayWhoIsReady() {
        var report = new Checker()
                .replay(
                        "seed=4655835 members=2 ledger registers rings kubernetes plain-listing early-reaping slow-replication large-values settle(0,0,0) restart(4.702,880.17,2) stuck-pods(380.274,210,3) partition-on-event(500.093,40.644,4) settle(0,0,0) seeds-outage(0.39,40.907,6) partition-with-churn(12.876,41.159,7) partition-on-event(31.228,7.897,8) partition-with-churn(1.789,45.8,9)");
        report.assertPassed();
        assertThat(report.excuses().get("cold-start")).isPositive();
    }

    /** Two rings have started in a partition. When they meet, one records the other's run as lost, although it succeeds. */
    @Test
    @Tag("nightly")
    void aRunThatASecondRingTakesForLostIsExcused() {
        new Checker()
                .replay(
                        "seed=4665894 members=4 counters jobs disks staggered-start three-voters one-ring tcp-only light-load full-stop(0,5.831,1)")
                .assertPassed();
    }

    /** Newcomers in a partition hear from a node outside the ring that its members have failed. That is no excuse for a second ring. */
    @Test
    @Tag("nightly")
    void newcomersThatHaveHeardOfTheRingsMembersStartNoSecondOne() {
        new Checker()
                .replay(
                        "seed=2 members=4 rings bystanders new-addresses three-voters one-ring light-load settle(0,0,0) partition(1,110,2) scale-out(25,0.1,3) scale-out(1,0.1,4)")
                .assertPassed();
    }

    /** Four nodes of three part during the first start. The side that starts the ring cannot renew its rows in the seed table. */
    @Test
    @Tag("nightly")
    void aSecondRingIsExcusedIfTheSeedProviderDroppedTheFirstBeforeItWasSeenToRun() {
        new Checker()
                .replay(
                        "seed=7301255 members=4 rings staggered-start database-seeds three-voters partition(0,28.306,1)")
                .assertPassed();
    }

    /** Two rings start in a partition. Only the one with the higher tokens runs a job, and it ends before they meet. */
    @Test
    @Tag("nightly")
    void aLowerTokenAfterASecondRingIsExcusedAlsoForALockThatWasFreeInTheFirst() {
        var report = new Checker()
                .replay(
                        "seed=4740373 members=1 jobs tombstones shared-machines new-addresses short-separation short-grace-period one-ring add-arbiter(0,78.855,1) add-arbiter(9.017,0.093,2) settle(0,0,0) bad-rollout(4.33,15.2,4)");
        report.assertPassed();
        assertThat(report.excuses().get("second-cold-start")).isPositive();
    }

    /** A newcomer whose port is blocked starts a second ring, with a bucket of its own. A period that is checked ends after it has left. */
    @Test
    void requestsThatASecondRingHasPassedAreExcusedAlsoAfterItHasEnded() {
        var report = new Checker().replay("seed=4842079 members=1 rate-limits bad-rollout(4.451,46,1)");
        report.assertPassed();
        assertThat(report.excuses().get("second-cold-start")).isPositive();
    }

    /** A run that ignores its interrupt is cancelled three minutes after the last fault, when samples are seconds apart. */
    @Test
    @Tag("nightly")
    void aCancellationIsRecordedWhenItHappens() {
        new Checker()
                .replay("seed=4934142 members=2 jobs arbiter reordering settle(0,0,0) crash-on-event(2.634,10.196,2)"
                        + " pause(0.001,5.595,3) hanging-code(10.709,0.068,4) hanging-code(3.351,1,5)")
                .assertPassed();
    }

    /** A request waits through the pause, and its reply is not sent at once. The NAT has forgotten its flow by then. */
    @Test
    void withTlsNoLateReplyGoesIntoAnExpiredNatFlow() {
        new Checker()
                .replay("seed=5611713 members=4 tls port-mappings pause(1.129,45,1) one-way(0.006,1.111,2)")
                .assertPassed();
    }

    /** Two nodes of a host are suspended. A request to confirm that one has failed waits at the other, which answers it a second late. */
    @Test
    void noConfirmationOfASuspicionGoesIntoAnExpiredNatFlow() {
        new Checker()
                .replay(
                        "seed=1799161091851 members=6 jobs shared-machines new-addresses kubernetes early-reaping short-grace-period three-voters one-ring port-mappings slow-replication voters=3 settle(0,0,0) suspend(0.001,59.314,2) shifting-partition(0.98,58.334,3)")
                .assertPassed();
    }

    /** The last member with the data admits a newcomer and is then paused. The listing does not say that it is ready. */
    @Test
    void twoNewcomersWaitForAListedSeedThatFailsBeforeItSaysThatItHasData() {
        new Checker()
                .replay(
                        "seed=5678965 members=3 ledger sessions staggered-start kubernetes plain-listing early-reaping reordering history-kibibytes=8 writes-per-input=2 settle(0,0,0) restart(3.55,21.758,2) crash-loop(21.783,0.002,3) settle(0,0,0) settle(0,0,0) restart(1.45,0.046,7) crash-loop(0.007,1,8) pause-on-event(0.011,8.979,9)")
                .assertPassed();
    }

    /** A dual-stack node behind a port mapping answers probes from its other address and another port, and TCP is blocked. */
    @Test
    void anAckCountsFromEitherAddressOfAMember() {
        new Checker()
                .replay("seed=5209635 members=2 kubernetes ipv6 tcp-dropped port-mappings firewall(0,1,1)")
                .assertPassed();
    }

    /** One of three pods needs 88 s to restart, and a second one is replaced again and again. */
    @Test
    @Tag("nightly")
    void theLastNodeMayReportIsolationWhileAListedPodIsDown() {
        new Checker()
                .replay("seed=5209011 members=3 kubernetes arbiter restart(1.834,87.781,2) churn(57.669,30.112,3)")
                .assertPassed();
    }

    /** Two of five pods need two minutes to restart. A scale-in meanwhile leaves two of four nodes, or only one. */
    @ParameterizedTest
    @CsvSource({"8, QUORUM_LOST", "2, STATE_LAGGING"})
    @Tag("slow")
    void aScaleInMayLeaveAMinorityWhileListedPodsAreDown(int variant, String alarm) {
        List<String> lines = new ArrayList<>();
        String plan =
                "seed=1 members=5 kubernetes arbiter settle(0,0,0) restart(1,120,%d) restart(1,120,%d) scale-in(95,1,%d)";
        new Checker()
                .replay(plan.formatted(variant, variant + 1, variant + 2), line -> lines.add(line.toString()))
                .assertPassed();
        assertThat(lines).anyMatch(line -> line.contains(alarm));
    }

    /** A run is lost, and then all clocks are set back by eight minutes. So the next success comes long after the last fault. */
    @Test
    @Tag("nightly")
    void aLostRunIsNoFalseAlarmUntilTheNextSuccess() {
        List<String> lines = new ArrayList<>();
        new Checker()
                .replay(
                        "seed=1798991644560 members=2 jobs shared-machines kubernetes early-reaping arbiter short-grace-period quiet-nights settle(0,0,0) clock-jump(2.518,6.589,2) settle(0,0,0) clock-jump(1.977,10.382,4) settle(0,0,0) crash-on-event(1.163,10.205,6) clock-jump(3.87,1.202,7) hanging-code(3.158,2.22,8) settle(0,0,0) hanging-code(4.988,21.473,10) clock-jump(12.973,8.5,11) clock-jump(5.166,3.334,12)",
                        line -> lines.add(line.toString()))
                .assertPassed();
        assertThat(lines).anyMatch(line -> line.contains("kinds=[JOB_FAILING]") && line.contains("job/once was lost"));
    }

    /** A burst of 1 MB at a cold start of 29 nodes under a bandwidth limit. Its writer, and then a relay, gathered followers. */
    @Test
    @Tag("nightly")
    void aThrottledBurstReachesALargeCluster() {
        new Checker()
                .replay("seed=5205482 members=29 ledger disks custom-gossip slow-replication bursts")
                .assertPassed();
    }

    /** Nine members may have two requests under way each. While the owner is paused, each passes one of a limit of three. */
    @Test
    @Tag("nightly")
    void overloadedMembersPassTheirSharesOfARateLimit() {
        new Checker()
                .replay("seed=4861064 members=9 rate-limits pending-charges=2 settle(0,0,0) pause(3.38,5,2)")
                .assertPassed();
    }

    /** A node that was alone for three times maxSeparation meets a newcomer, and both then meet the deleter. */
    @Test
    @Tag("nightly")
    void aWriteThatOutwaitsADeleteIsExcused() {
        var report = new Checker()
                .replay(
                        "seed=4436109 members=3 registers sessions database-seeds early-reaping short-separation arbiter tls slow-replication endless-load settle(0,0,0) partition-with-churn(3.171,469.01,2) partition-with-churn(11.912,155,3) partition-with-churn(422.105,35.002,4)");
        report.assertPassed();
        assertThat(report.excuses().get("late-write")).isPositive();
    }

    @Test
    void eachInvariantIsASentenceOfThePage() throws IOException {
        List<String> names = new ArrayList<>(List.of(Guarantees.NO_EXCEPTION));
        Guarantees.INVARIANTS.stream().map(Invariant::name).forEach(names::add);

        assertThat(rows("# Guarantees", "## Excuses")).containsExactlyInAnyOrderElementsOf(names);
    }

    @Test
    void eachExcuseIsASentenceOfThePage() throws IOException {
        assertThat(rows("## Excuses", "## Known faults")).containsExactlyElementsOf(Guarantees.excuses());
    }

    @Test
    void eachKnownFaultIsASentenceOfThePageAndNamesInvariants() throws IOException {
        assertThat(rows("## Known faults", "## Guarantees that a history cannot show"))
                .containsExactlyElementsOf(
                        KnownFault.ALL.stream().map(KnownFault::name).toList());
        assertThat(Guarantees.INVARIANTS.stream().map(Invariant::name))
                .containsAll(KnownFault.ALL.stream()
                        .flatMap(known -> known.invariants().stream())
                        .toList());
    }

    @Test
    void eachPartOfAHistoryIsExplained() throws IOException {
        String page = Files.readString(Path.of("../docs/reference/checker-parts.md"));
        List<String> parts = new ArrayList<>(List.of("caches")); // the command adds this workload
        new Checker().parts().values().forEach(parts::addAll);
        assertThat(ROW.matcher(page).results().map(row -> row.group(1))).containsExactlyInAnyOrderElementsOf(parts);
    }

    @Test
    void aFewHistoriesKeepThem() {
        new Checker().threads(1).members(3).faults(2).histories(4).run().assertPassed();
    }

    @Test
    @Tag("slow")
    void aShortSearchKeepsThem() {
        new Checker().threads(1).histories(20).run().assertPassed();
    }

    /** Returns the names in the tables between two headings, each of which has one sentence. */
    private static List<String> rows(String from, String to) throws IOException {
        String page = Files.readString(Path.of("../docs/reference/guarantees.md"));
        return ROW.matcher(page.substring(page.indexOf(from), page.indexOf(to)))
                .results()
                .map(row -> {
                    assertThat(row.group(2)).endsWith(".").doesNotContain(". ");
                    return row.group(1);
                })
                .toList();
    }
}
