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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two agents with one name, ours and the real one, among agents of both kinds that vote. */
@Tag("serf")
class ConflictTest {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final Duration SUSPICION = Duration.ofSeconds(120);

    @AutoClose
    private final SerfLab lab = new SerfLab();

    /** Two voters and the rightful holder of the name. The next agent is the fourth host. */
    private List<SerfProcess> voters(SerfProcess.Kind holder) throws IOException {
        SerfProcess real = lab.start(REAL, "real", "-profile=local");
        SerfProcess ours = lab.start(OURS, "ours", "-profile=local", "-join=" + lab.ip(1));
        SerfProcess named = lab.start(holder, "name", "-profile=local", "-join=" + lab.ip(1));
        for (SerfProcess each : List.of(real, ours, named)) each.awaitAlive(3);
        return List.of(real, ours, named);
    }

    private static String addressOf(SerfProcess viewer, String member) {
        return viewer.members().stream()
                .filter(each -> each.name().equals(member))
                .findFirst()
                .map(each -> String.valueOf(each.addr()))
                .orElse("");
    }

    @ParameterizedTest(name = "rightful holder {0}")
    @EnumSource
    void ourSecondHolderWaitsForTheNameAndGetsIt(SerfProcess.Kind holder) throws Exception {
        List<SerfProcess> all = voters(holder);
        String before = addressOf(all.get(0), "name");
        SerfProcess second = lab.startAt(4, OURS, "name", "-profile=local", "-retry-join=" + lab.ip(1));
        second.awaitOutput("our name is held by", SOON);
        second.awaitOutput("waiting for", SOON);
        for (SerfProcess voter : all.subList(0, 2)) {
            voter.awaitStatus("name", "alive", SOON);
            assertThat(addressOf(voter, "name")).isEqualTo(before);
        }
        all.get(2).kill();
        second.awaitOutput("our name is ours again", SUSPICION.multipliedBy(2));
        for (SerfProcess voter : all.subList(0, 2))
            SerfProcess.await(
                    voter.name + " sees the name at its new address",
                    SUSPICION,
                    () -> "alive".equals(voter.statuses().get("name"))
                            && !addressOf(voter, "name").equals(before),
                    voter::output);
    }

    @Test
    void aRealSecondHolderLosesTheVoteAgainstOurs() throws Exception {
        List<SerfProcess> all = voters(OURS);
        SerfProcess second = lab.startAt(4, REAL, "name", "-profile=local", "-join=" + lab.ip(1));
        assertThat(second.awaitExit()).isZero();
        for (SerfProcess each : all) {
            each.awaitAlive(3);
            assertThat(each.output()).doesNotContain("EventMemberFailed: name");
        }
    }
}
