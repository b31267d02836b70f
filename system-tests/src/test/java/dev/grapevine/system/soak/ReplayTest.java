package dev.grapevine.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.soak.Journal.Entry;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Lifecycle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The journals of two processes reach the checker's invariants, and can violate them. */
class ReplayTest {
    @TempDir
    Path directory;

    private Journal test;

    @BeforeEach
    void startTwoProcesses() {
        test = new Journal(directory, "test", 0);
        test.write(new Entry(0, 0, new Journal.Started("m1", 1, 1)));
        test.write(new Entry(0, 1, new Journal.Started("m2", 2, 2)));
    }

    @Test
    void overlappingHoldersAreAViolation() throws IOException {
        holds(0, 7, 1, 1);
        holds(1, 9, 2, 2);
        holds(0, 7, 3, 3);

        assertThat(violations()).containsExactly("single-owner: m2#1 gets leased/k0 while m1#0 holds it");
    }

    @Test
    void soIsOneTokenInTwoProcesses() throws IOException {
        holds(0, 7, 1, 1);
        holds(1, 7, 2, 2);

        assertThat(violations()).singleElement().asString().startsWith("token-grows");
    }

    @Test
    void soIsAnOldTokenAfterANewOne() throws IOException {
        holds(1, 9, 1, 1);
        holds(0, 7, 2, 2);

        assertThat(violations()).singleElement().asString().startsWith("token-grows");
    }

    @Test
    void aSampleThatWasSuspendedBeforeItWasWrittenIsNot() throws IOException {
        holds(1, 9, 2, 2);
        holds(0, 7, 1, 3);
        holds(1, 9, 4, 4);

        assertThat(violations()).isEmpty();
    }

    @Test
    void aLateHeartbeatIsAPauseUnlessTheProcessWasFrozen() throws IOException {
        Journal member = new Journal(directory, "m1", 0);
        for (double at : List.of(1.0, 1.5, 5.0, 9.0)) member.write(new Entry(at, 0, new Journal.Heartbeat(List.of())));
        test.write(new Entry(5.2, 0, new Lifecycle.Frozen()));
        test.write(new Entry(8.9, 0, new Lifecycle.Resumed()));

        assertThat(Replay.of(directory).disturbances(Disturbance.Cause.PAUSE))
                .singleElement()
                .returns(1.5, Disturbance::from)
                .returns(5.0, Disturbance::to);
    }

    @Test
    void aFailedCallCountsAgainstARolloutUnlessARealFaultIsRecent() throws IOException {
        Journal member = new Journal(directory, "m1", 0);
        fault(0, Disturbance.Cause.START);
        fault(100, Disturbance.Cause.LEAVE);
        fault(110, Disturbance.Cause.CRASH);
        for (double at : List.of(101.0, 111.0))
            member.write(new Entry(at, 0, new Complaint(Complaint.Kind.FAILED, "timed out")));

        assertThat(violations()).containsExactly("rollouts-fail-no-call: m1#0: timed out");
        assertThat(FailedCalls.byCause(Replay.of(directory))).isEqualTo(Map.of(FailedCalls.ROLLOUT, 1L, "CRASH", 1L));
    }

    @Test
    void onlyAPartitionAndNoCrashExplainsAStaleSession() throws IOException {
        Journal member = new Journal(directory, "m1", 0);
        fault(100, Disturbance.Cause.CRASH);
        fault(110, Disturbance.Cause.PARTITION);
        for (double at : List.of(101.0, 111.0))
            member.write(new Entry(at, 0, new Complaint(Complaint.Kind.STALE_SESSION, "gone")));

        assertThat(violations()).containsExactly("sessions-are-current: m1#0: gone");
    }

    private void fault(double at, Disturbance.Cause cause) {
        test.write(new Entry(at, Journal.CLUSTER, new Journal.Fault(cause, List.of(2), cause.name(), 2)));
    }

    /** Writes the line by hand, since the fact's class is not public. */
    private void holds(int process, long token, double since, double at) throws IOException {
        String line = """
                {"at":%s,"process":%s,"fact":["dev.grapevine.testkit.guarantees.Claims$Holds",\
                {"resource":"leased/k0","token":%s,"since":%s}]}
                """.formatted(at, process, token, since);
        Files.writeString(
                directory.resolve("m" + (process + 1) + ".journal"),
                line,
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    private List<String> violations() throws IOException {
        History history = Replay.of(directory);
        return SoakInvariants.judge(history).violations().stream()
                .map(violation -> violation.replaceFirst(" at \\S+ s", ""))
                .toList();
    }
}
