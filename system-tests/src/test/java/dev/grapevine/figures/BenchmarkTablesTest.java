package dev.grapevine.figures;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class BenchmarkTablesTest {
    @Test
    void theReadmeShowsTheWorstWorkloadAsWellAsTheBest() {
        JsonNode app = new JsonMapper().readTree("""
                {"rows": [
                  {"workload": "middle", "perSecond": {}, "ratio": 2},
                  {"workload": "fast", "perSecond": {}, "ratio": 10},
                  {"workload": "slow", "perSecond": {}, "ratio": 0.5}]}""");
        assertThat(WorkloadTables.bestAndWorst(app))
                .contains("best: `fast`", "worst: `slow`")
                .doesNotContain("middle");
    }

    @Test
    void thePagesShowTheRecordedResults() throws IOException {
        for (Section section : new BenchmarkTables(Path.of("..")).sections())
            assertThat(Files.readString(section.page()))
                    .as("%s is out of date: run scripts/figures tables", section.page())
                    .isEqualTo(section.updatedPage());
    }
}
