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
}
