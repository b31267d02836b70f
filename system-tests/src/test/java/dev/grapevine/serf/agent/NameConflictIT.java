package dev.grapevine.serf.agent;

import static dev.grapevine.serf.agent.SerfProcess.Kind.OURS;
import static dev.grapevine.serf.agent.SerfProcess.Kind.REAL;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests name conflicts between our agent and Serf, with voters of both kinds. */
@Tag("serf")
@Execution(ExecutionMode.CONCURRENT)
class NameConflictIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration FAILURE_TIMEOUT = Duration.ofSeconds(120);

    @AutoClose
    private final LoopbackAgents fixture = new LoopbackAgents();

    /** Starts two voters and the current holder of the name on hosts 1 to 3. */
    private List<SerfProcess> voters(SerfProcess.Kind holder) throws IOException {
        SerfProcess real = fixture.start(REAL, "real", "-profile=local");
        SerfProcess ours = fixture.joinLocal(OURS, "ours");
        SerfProcess named = fixture.joinLocal(holder, "name");
        for (SerfProcess agent : List.of(real, ours, named)) agent.awaitAlive(3);
        return List.of(real, ours, named);
    }

    private static String addressOf(SerfProcess viewer, String member) {
        return viewer.members().stream()
                .filter(candidate -> candidate.name().equals(member))
                .findFirst()
                .map(candidate -> String.valueOf(candidate.addr()))
                .orElse("");
    }

    @ParameterizedTest(name = "rightful holder {0}")
    @EnumSource
    void ourSecondHolderWaitsForTheNameAndGetsIt(SerfProcess.Kind holder) throws Exception {
        fixture.fork("name");
        List<SerfProcess> all = voters(holder);
        String before = addressOf(all.get(0), "name");
        SerfProcess second = fixture.joinLocalAt(4, OURS, "name");
        second.awaitOutput("our name is held by", TIMEOUT);
        second.awaitOutput("waiting for", TIMEOUT);
        for (SerfProcess voter : all.subList(0, 2)) {
            voter.awaitStatus("name", "alive", TIMEOUT);
            assertThat(addressOf(voter, "name")).isEqualTo(before);
        }
        all.get(2).kill();
        second.awaitOutput("our name is ours again", FAILURE_TIMEOUT.multipliedBy(2));
        for (SerfProcess voter : all.subList(0, 2))
            SerfProcess.await(
                    voter.name + " sees the name at its new address",
                    FAILURE_TIMEOUT,
                    () -> "alive".equals(voter.statuses().get("name"))
                            && !addressOf(voter, "name").equals(before),
                    voter::output);
    }

    @Test
    void aRealSecondHolderLosesTheVoteAgainstOurs() throws Exception {
        List<SerfProcess> all = voters(OURS);
        SerfProcess second = fixture.joinLocalAt(4, REAL, "name");
        assertThat(second.awaitExit()).isZero();
        for (SerfProcess agent : all) {
            agent.awaitAlive(3);
            assertThat(agent.output()).doesNotContain("EventMemberFailed: name");
        }
    }
}
