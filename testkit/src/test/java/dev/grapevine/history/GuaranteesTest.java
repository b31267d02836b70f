package dev.grapevine.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GuaranteesTest {
    private static final Path PAGE = Path.of("../docs/reference/guarantees.md");
    private static final Pattern ROW =
            Pattern.compile("^\\| \\[`([a-z-]+)`]\\[(\\w+)] \\| (.+) \\|$", Pattern.MULTILINE);
    private static final int SEEDS = 24;
    private static final int ZONE_SEEDS = 3;

    @Test
    @Tag("slow")
    void historiesSatisfyEveryInvariant() {
        Long seed = Long.getLong("grapevine.seed");
        List<Outcome> outcomes = new ArrayList<>(seed == null ? Search.check(1, SEEDS) : Search.check(seed, 1));
        if (seed == null) outcomes.addAll(Search.check(Plan.FIRST_ZONE_SEED, ZONE_SEEDS));
        int fresh = Integer.getInteger("grapevine.randomSeeds", 0);
        outcomes.addAll(Search.check(Search.freshSeed(), fresh));

        assertThat(outcomes.stream()
                        .flatMap(outcome -> outcome.violations().values().stream())
                        .limit(3))
                .isEmpty();
    }

    /** In this seed a minority restarted, forgot a member that was cut off, and folded the runs that it had deleted. */
    @Test
    @Tag("slow")
    void aRestartedMinorityFoldsNoCounter() {
        assertThat(Outcome.of(1_000_000_041_770L, false).violations()).isEmpty();
    }

    /** In this seed a newcomer skipped a batch, and reported it as gone with the age of the one before. */
    @Test
    @Tag("slow")
    void aSkippedBatchKeepsItsAge() {
        assertThat(Outcome.of(1_000_000_050_310L, false).violations()).isEmpty();
    }

    /** In this seed calling initialSync again counted as a success, and so ended the report of its timeout. */
    @Test
    @Tag("slow")
    void aRetryDoesNotHideAFailingInitialSync() {
        assertThat(Outcome.of(1_000_000_010_303L, false).violations()).isEmpty();
    }

    /** In this seed a NAT sent the acks of probes from another port, and no TCP made up for it. */
    @Test
    @Tag("slow")
    void anAckFromATranslatedPortCounts() {
        assertThat(Outcome.of(33_535_421_809L, false).violations()).isEmpty();
    }

    /** This seed awaited a write while a pending large value held back the writer's visible version. */
    @Test
    @Tag("slow")
    void aWriteCanBeAwaitedBeforeEarlierOnesAreVisible() {
        assertThat(Outcome.of(312368481887L, false).violations()).isEmpty();
    }

    /** In this seed a join arrived after its dual-stack sender had swapped its addresses, and looked like a new process. */
    @Test
    @Tag("slow")
    void aDelayedJoinFromTheOtherFamilyKeepsTheGeneration() {
        assertThat(Outcome.of(43, false).violations()).isEmpty();
    }

    /** In this seed a dual-stack member swapped its addresses while it was failed, and the old path stayed "blocked". */
    @Test
    @Tag("slow")
    void aPathDoesNotOutliveTheMainAddress() {
        assertThat(Outcome.of(431093676498L, false).violations()).isEmpty();
    }

    /** In this seed a newcomer without UDP changed its address, and its connections went on naming the old one. */
    @Test
    @Tag("slow")
    void connectionsDoNotOutliveAnAddress() {
        assertThat(Outcome.of(176, false).violations()).isEmpty();
    }

    /** In this seed a member left whose address an earlier one had had, and health went on naming it. */
    @Test
    @Tag("slow")
    void aPathReportEndsWithItsMember() {
        assertThat(Outcome.of(462_744_637_228L, false).violations()).isEmpty();
    }

    /** In this seed a node slept through a rolling deploy, and then required a majority of the old and new members. */
    @Test
    @Tag("slow")
    void membersThatCameAndWentDuringAPauseBlockNoWait() {
        assertThat(Outcome.of(431_093_673_484L, false).violations()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aSeedAlwaysGivesTheSameHistory() {
        assertThat(history(3)).isEqualTo(history(3));
    }

    @Test
    void thePageHasOneSentenceForEachInvariant() throws IOException {
        Map<String, String> sentences = new LinkedHashMap<>();
        for (Matcher row = ROW.matcher(Files.readString(PAGE)); row.find(); )
            assertThat(sentences.put(row.group(1), row.group(3)))
                    .as("an earlier row for " + row.group(1))
                    .isNull();

        assertThat(sentences.keySet()).containsExactlyInAnyOrderElementsOf(names());
        assertThat(sentences.values())
                .allSatisfy(text -> assertThat(text).endsWith(".").doesNotContain(". "));
    }

    @Test
    void eachSentenceLinksToTheFileThatDefinesItsInvariant() throws IOException {
        String page = Files.readString(PAGE);
        for (Matcher row = ROW.matcher(page); row.find(); ) {
            Matcher link =
                    Pattern.compile("(?m)^\\[" + row.group(2) + "]: (.+)$").matcher(page);
            assertThat(link.find()).as("the target of [%s]", row.group(2)).isTrue();
            String source = Files.readString(PAGE.resolveSibling(link.group(1))).replaceAll("\\s", "");
            assertThat(source.contains("newInvariant(\"" + row.group(1) + "\","))
                    .as("%s defines %s", link.group(1), row.group(1))
                    .isTrue();
        }
    }

    private static List<String> names() {
        return Invariant.ALL.stream().map(Invariant::name).toList();
    }

    private static List<String> history(long seed) {
        try (Cluster cluster = new Cluster(seed)) {
            new Run(cluster).perform();
            return cluster.history.events().stream().map(Event::toString).toList();
        }
    }

    /** In this seed a dual-stack member swapped its addresses, and watches kept going to the old one. */
    @Test
    @Tag("slow")
    void aWaitFollowsAMemberToItsNewAddress() {
        assertThat(Outcome.of(60538524073L, false).violations()).isEmpty();
    }

    /** In this seed a remembered peer's address went to a stranger while it was still the last result for a seed's name. */
    @Test
    @Tag("slow")
    void onlyTheRememberedPeerAcceptsAJoinAtItsAddress() {
        assertThat(Outcome.of(743_555_371_464L, false).violations()).isEmpty();
    }

    /** In this seed a member was declared failed as a probe to it began, and its own ack passed for that of a successor. */
    @Test
    @Tag("slow")
    void aMemberDoesNotReplaceItself() {
        assertThat(Outcome.of(155_842_894_990L, false).violations()).isEmpty();
    }

    /** In this seed the only other replica was gone by the end of a wait, whose timeout then named nobody. */
    @Test
    @Tag("slow")
    void aTimeoutNamesAMemberThatIsGone() {
        assertThat(Outcome.of(493_129_058_248L, false).violations()).isEmpty();
    }

    /** In this seed calls had failed until a ring recovered, and health went on saying that it had no quorum. */
    @Test
    @Tag("slow")
    void aRecoveredRingIsNotReportedAsUnavailable() {
        assertThat(Outcome.of(818_079_798_139L, false).violations()).isEmpty();
    }

    /** In this seed runs of a counter were folded into one that a failed member had not seen when it deleted them. */
    @Test
    @Tag("slow")
    void aFoldDoesNotUndoADelete() {
        assertThat(Outcome.of(818_079_799_088L, false).violations()).isEmpty();
    }
}
