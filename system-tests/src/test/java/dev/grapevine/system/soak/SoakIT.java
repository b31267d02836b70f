package dev.grapevine.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.SpringBuild;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The soak test: the checker's workloads and invariants on real processes. Embedded members and agents, one process each,
 * run under TLS while a {@link Nemesis} rolls them out, kills, suspends and partitions them, fills their disks, blocks UDP
 * and skews their clocks. Each member writes a {@link Journal}, a {@link Replay} merges them into one history, and {@link
 * SoakInvariants} judges that. The test also checks what only real processes show: health reports the lasting faults, the
 * agents answer by HTTP and DNS, HTTP sessions keep their promises ({@link SessionLoad}), no call fails in a graceful rollout
 * ({@link FailedCalls}), and {@link ResourceUse} does not grow. Its log says how idle the machine was, for the choice of a rate.
 * Needs Linux with {@code unshare}, {@code ip}, {@code nft} and libfaketime.
 *
 * <pre>
 * scripts/long-runs soak
 * </pre>
 *
 * Properties: {@code grapevine.minutes} (120), {@code grapevine.members} (5), {@code grapevine.seed} (1),
 * {@code grapevine.rate} (10; see {@link SoakSetup#RATE}), {@code grapevine.separationMinutes} (10; see
 * {@link SoakSetup#MAX_SEPARATION}), {@code grapevine.onlyRollouts} (false), and {@code
 * grapevine.upgradeFrom}, an older checkout built with {@code scripts/maven -DskipTests package}, which the cluster runs
 * until the rolling restart halfway through. It must have the API that the workloads of this build use.
 */
@Tag("long")
class SoakIT {
    @Test
    void nothingIsLostDuplicatedOrLeakedUnderFaults(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        // In its own namespaces, the run can add hosts and disks without root.
        List<String> command = new ArrayList<>(List.of("unshare", "-rnm", SoakCluster.JAVA));
        for (String name : System.getProperties().stringPropertyNames())
            if (name.startsWith("grapevine.")) command.add("-D" + name + "=" + System.getProperty(name));
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path"),
                SoakRun.class.getName(),
                directory.toString(),
                SpringBuild.soakSessions(directory, SoakCluster.location(SoakIT.class))));
        Process run = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            run.inputReader().lines().forEach(System.out::println);

            assertThat(run.waitFor())
                    .as("exit code; logs and journals are in " + directory)
                    .isZero();
        } finally {
            run.descendants().forEach(ProcessHandle::destroyForcibly);
            run.destroyForcibly();
        }
    }
}
