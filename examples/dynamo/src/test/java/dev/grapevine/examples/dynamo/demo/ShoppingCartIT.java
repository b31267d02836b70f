package dev.grapevine.examples.dynamo.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs what {@code examples/dynamo/demo} runs after its build. */
class ShoppingCartIT {
    @Test
    void playsTheCartAndLeavesNothingBehind(@TempDir Path directory) throws Exception {
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        Path log = directory.resolve("output");
        Process demo = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        ShoppingCart.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(demo.waitFor(5, TimeUnit.MINUTES)).as("ends").isTrue();
        } finally {
            demo.destroy();
        }
        String output = Files.readString(log);
        assertThat(demo.exitValue()).as(output).isZero();
        assertThat(output)
                .containsPattern("GET at c -> 300 .*(book,milk.*book,tea|book,tea.*book,milk)")
                .contains("[\"book,milk,tea\"", "nothing was lost");
        assertThat(Pattern.compile("is process (\\d+)").matcher(output).results())
                .hasSize(5)
                .allMatch(process ->
                        ProcessHandle.of(Long.parseLong(process.group(1))).isEmpty());
        assertThat(temporary).isEmptyDirectory();
    }
}
