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
        String scenario = """
                nodes = 20, seeds = 3, ramp-up = 2s, duration = 120s
                network {
                  latency { model = log-normal, median = 5ms, sigma = 0.5 }
                  jitter = 2ms, loss = 0.03, duplicate = 0.03, reorder = 0.05, corrupt = 0.005
                }
                faults = [
                  { kind = publish, at = 10s, for = 60s }
                  { kind = churn, at = 10s, for = 30s, every = 5s, down = 3s }
                  { kind = partition, at = 20s, for = 20s }
                  { kind = drift, at = 5s, hosts = 2, ppm = 30000 }
                  { kind = pause, at = 45s, for = 10s }
                  { kind = slow, at = 30s, for = 20s }
                  { kind = move, at = 50s }
                  { kind = join, at = 55s, hosts = 3 }
                ]
                """;
        return Long.toHexString(new ScenarioRun(Scenario.read("faults", scenario, 9, Map.of()))
                .run()
                .hash());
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
