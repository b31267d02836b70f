package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that a run depends on neither the JIT compiler nor the garbage collector. */
class DeterminismIT {
    /** The entry point of the child JVM. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) {
            System.out.println(traceHash());
        }
    }

    private static String traceHash() {
        return Long.toHexString(
                new ScenarioRun(Scenario.read("swarm", 9, Map.of())).run().hash());
    }

    @Test
    void anotherJvmComputesTheSameTraceHash() throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        // The test JVM runs C1 with the serial collector.
        Process child = new ProcessBuilder(
                        java, "-XX:TieredStopAtLevel=4", "-XX:+UseParallelGC", "-cp", classPath, Child.class.getName())
                .redirectErrorStream(true)
                .start();
        String output;
        try (InputStream stream = child.getInputStream()) {
            output = new String(stream.readAllBytes(), StandardCharsets.UTF_8).trim();
        }
        assertThat(child.waitFor()).as(output).isZero();
        assertThat(output).isEqualTo(traceHash());
    }
}
