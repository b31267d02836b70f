package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lets each clock of a group of two or three jump in each direction, by a little and by a lot, and back again. */
class JobClockScopeTest {
    private static final List<Duration> JUMPS = List.of(ofHours(-5), ofMinutes(-1), ofMinutes(1), ofHours(5));

    @Test
    @Tag("slow")
    void noSingleClockMakesTheScheduleGoBack() {
        for (int members : List.of(2, 3))
            for (int node = 0; node < members; node++) for (Duration jump : JUMPS) run(members, node, jump);
    }

    private static void run(int members, int node, Duration jump) {
        try (SimulatedCluster cluster = SimulatedCluster.of(members, 1)) {
            List<Instant> occurrences = new ArrayList<>();
            cluster.deploy(each -> group(each)
                    .jobs()
                    .schedule(
                            "j",
                            Schedule.fixedRate(ofSeconds(1)),
                            JobOptions.DEFAULT,
                            run -> occurrences.add(run.scheduledTime())));
            cluster.eventually("the job runs", ofSeconds(20), () -> occurrences.size() > 1);
            for (Duration offset : List.of(jump, Duration.ZERO)) {
                cluster.simulation().setWallOffset(cluster.host(node), offset.toMillis());
                cluster.runFor(ofSeconds(5));
            }
            assertThat(occurrences)
                    .as("the clock of node %d of %d jumps by %s", node, members, jump)
                    .hasSizeGreaterThan(4)
                    .isSorted()
                    .doesNotHaveDuplicates();
        }
    }
}
