package dev.grapevine.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The soak test: embedded members and agents, one process each, use every feature while a {@link Nemesis} restarts,
 * kills, suspends and partitions them and skews their clocks. {@link History} then checks that nothing was lost or
 * duplicated, that no key of a ring had two owners, and that resource use did not grow. One member has no UDP
 * throughout. Needs Linux with {@code unshare}, {@code ip} and {@code nft}, and libfaketime for clock faults.
 *
 * <pre>
 * scripts/long-runs soak
 * </pre>
 *
 * Properties: {@code grapevine.minutes} (60), {@code grapevine.members} (20), {@code grapevine.seed} (1), and {@code
 * grapevine.upgradeFrom}, an older checkout built with {@code scripts/maven -DskipTests package}, which the cluster runs
 * until the rolling restart halfway through.
 */
@Tag("long")
class SoakIT {
    @Test
    void nothingIsLostDuplicatedOrLeakedUnderFaults(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        // In its own network namespace, the run can add addresses and routing rules without root.
        List<String> command = new ArrayList<>(List.of("unshare", "-rn", SoakCluster.JAVA));
        for (String name : System.getProperties().stringPropertyNames())
            if (name.startsWith("grapevine.")) command.add("-D" + name + "=" + System.getProperty(name));
        command.addAll(
                List.of("-cp", System.getProperty("java.class.path"), SoakRun.class.getName(), directory.toString()));
        Process run = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            run.inputReader().lines().forEach(System.out::println);

            assertThat(run.waitFor())
                    .as("exit code; logs and histories are in " + directory)
                    .isZero();
        } finally {
            run.descendants().forEach(ProcessHandle::destroyForcibly);
            run.destroyForcibly();
        }
    }
}
