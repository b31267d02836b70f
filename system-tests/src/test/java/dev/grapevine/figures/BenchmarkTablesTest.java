package dev.grapevine.figures;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class BenchmarkTablesTest {
    @Test
    void thePagesShowTheRecordedResults() throws IOException {
        for (Section section : new BenchmarkTables(Path.of("..")).sections())
            assertThat(Files.readString(section.page()))
                    .as("%s is out of date: run scripts/figures tables", section.page())
                    .isEqualTo(section.updatedPage());
    }
}
