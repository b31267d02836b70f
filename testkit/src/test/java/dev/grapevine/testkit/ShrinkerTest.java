package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs failing tests as JUnit does, and reads their reports. */
class ShrinkerTest {
    private record Finished(String name, TestExecutionResult result) {}

    private static List<Finished> run(String method) {
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(selectMethod(BrokenOnPurpose.class, method, SimulatedCluster.class))
                .build();
        Launcher launcher = LauncherFactory.create(LauncherConfig.builder()
                .enableTestExecutionListenerAutoRegistration(false)
                .build());
        List<Finished> finished = new ArrayList<>();
        launcher.execute(request, new TestExecutionListener() {
            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                if (test.isTest() || result.getThrowable().isPresent())
                    finished.add(new Finished(test.getDisplayName(), result));
            }
        });
        return finished;
    }

    private final Properties original = System.getProperties();

    /** The nested runs must not see this build's seed properties, nor leak their own. */
    @BeforeEach
    void isolateProperties() {
        Properties copy = (Properties) original.clone();
        copy.keySet().removeIf(key -> key.toString().startsWith("grapevine."));
        System.setProperties(copy);
    }

    @AfterEach
    void restoreProperties() {
        System.setProperties(original);
    }

    @Test
    void randomSeedsFollowTheFixedOnesAndDifferBetweenRuns() {
        System.setProperty(Trial.RANDOM_SEEDS, "2");

        List<String> first = run("fine").stream().map(Finished::name).toList();
        List<String> second = run("fine").stream().map(Finished::name).toList();

        assertThat(first).hasSize(5).startsWith("-Dgrapevine.seed=1", "-Dgrapevine.seed=2", "-Dgrapevine.seed=3");
        assertThat(second).hasSize(5).doesNotContainAnyElementsOf(first.subList(3, 5));
    }

    @Test
    void theFirstFailingSeedIsShrunkAndReportedWithACommandToRepeatIt() {
        List<Finished> finished = run("threeAreEnough");
        assertThat(finished)
                .extracting(Finished::name)
                .containsExactly(
                        "-Dgrapevine.seed=1", "-Dgrapevine.seed=2", "-Dgrapevine.seed=3", "-Dgrapevine.seed=4");
        Throwable failure = finished.getLast().result().getThrowable().orElseThrow();
        assertThat(failure).isInstanceOf(SeedFailure.class).hasCauseInstanceOf(AssertionError.class);
        assertThat(failure.getMessage())
                .contains("node-2 is down")
                .contains("seed 4, 3 nodes (of 20), 1 faults (of 3)")
                .contains("#2 at ")
                .contains("node-2 crashes")
                .doesNotContain("node-1 pauses")
                .contains("reproduce with: -Dgrapevine.seed=4 -Dgrapevine.nodes=3 -Dgrapevine.without=0,1");
    }

    @Test
    void thePropertiesRepeatTheFailure() {
        System.setProperty(Trial.SEED, "4");
        System.setProperty(Trial.NODES, "3");
        System.setProperty(Trial.WITHOUT, "0,1");
        List<Finished> finished = run("threeAreEnough");
        assertThat(finished).hasSize(1);
        assertThat(finished.getFirst().result().getThrowable().orElseThrow().getMessage())
                .contains("seed 4, 3 nodes (of 20), 1 faults (of 3)")
                .contains("node-2 is down");
        System.setProperty(Trial.SEED, "3");
        assertThat(run("threeAreEnough").getFirst().result().getStatus())
                .isEqualTo(TestExecutionResult.Status.SUCCESSFUL);
    }

    @Test
    void seedsThatHoldAreAllRun() {
        assertThat(run("fine"))
                .hasSize(3)
                .allSatisfy(
                        test -> assertThat(test.result().getStatus()).isEqualTo(TestExecutionResult.Status.SUCCESSFUL));
    }

    @Test
    void wrongSettingsAreNamed() {
        assertThat(run("noNodes").getFirst().result().getThrowable().orElseThrow())
                .hasMessage("nodes must be at least 1: 0");
        System.setProperty(Trial.SEED, "seven");
        assertThat(run("fine").getFirst().result().getThrowable().orElseThrow())
                .hasMessage("-Dgrapevine.seed=seven: not an integer");
    }
}
