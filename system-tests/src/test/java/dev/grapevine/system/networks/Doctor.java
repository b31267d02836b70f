package dev.grapevine.system.networks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Distribution;
import java.io.IOException;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs {@code grapevine doctor} on a host that has no member. */
final class Doctor {
    private Doctor() {}

    /** Examines a member. Returns each problem as {@code CHECK: CAUSE}, or as {@code PEER: CAUSE} if it is a peer's. */
    static List<String> problems(RealCluster cluster, int host) throws IOException, InterruptedException {
        List<String> command = cluster.on(RealCluster.OUTSIDE);
        command.addAll(Distribution.command("doctor", cluster.address(host), "--json"));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("GRAPEVINE_KEY", MemberMain.KEY);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        try {
            JsonNode checks =
                    JsonMapper.shared().readTree(process.getInputStream()).path("checks");
            assertThat(checks).isNotEmpty();
            List<String> problems = checks.valueStream()
                    .filter(check -> check.hasNonNull("cause"))
                    .map(Doctor::describe)
                    .toList();
            assertThat(process.waitFor()).as("the exit code for %s", checks).isEqualTo(problems.isEmpty() ? 0 : 1);
            return problems;
        } finally {
            process.destroyForcibly();
        }
    }

    private static String describe(JsonNode problem) {
        System.out.println("doctor: " + problem);
        String subject =
                problem.path(problem.hasNonNull("peer") ? "peer" : "check").asString();
        return subject + ": " + problem.path("cause").asString();
    }
}
