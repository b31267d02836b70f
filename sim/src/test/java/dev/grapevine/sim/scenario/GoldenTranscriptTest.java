package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares runs with the golden files in {@code src/test/resources/transcripts}, so that a protocol change shows up as
 * a readable diff. After an intended change, regenerate them with {@code -Dgrapevine.golden=write} and review the diff.
 */
class GoldenTranscriptTest {
    private static final Path FOLDER = Path.of("src", "test", "resources", "transcripts");

    @ParameterizedTest
    @ValueSource(strings = {"three-join", "one-of-four-crashes", "halves-meet-again"})
    void theTranscriptHasNotChanged(String name) throws IOException {
        List<String> lines = new ArrayList<>();
        ScenarioRun run =
                new ScenarioRun(Scenario.read(FOLDER.resolve(name + ".conf").toString(), 1, Map.of()));
        run.onEvent(new Transcript(lines::add, -1));
        run.run();
        Path golden = FOLDER.resolve(name + ".txt");
        // The longer transcripts contain only faults and events, not packets.
        if (!name.equals("three-join")) lines.removeIf(line -> !line.contains(" ! ") && !line.contains(" * "));
        if ("write".equals(System.getProperty("grapevine.golden"))) Files.write(golden, lines);
        assertThat(lines)
                .as("the transcript of %s has changed; if intended, run with -Dgrapevine.golden=write", name)
                .isEqualTo(Files.readAllLines(golden));
    }
}
