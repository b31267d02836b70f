package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Timeout(30)
class LeaveIT {
    /** Requests run on virtual threads. Those that inherit this can start no others, as at the process's limit. */
    private static final InheritableThreadLocal<Boolean> AT_LIMIT = new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(Boolean parent) {
            if (Thread.currentThread().isVirtual()) throw new OutOfMemoryError("unable to create native thread");
            return parent;
        }
    };

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    @Test
    void anAgentThatHasLeftStopsAlsoAtTheLimitOfThreads() throws Exception {
        Agent agent;
        AT_LIMIT.set(true);
        try {
            agent = agents.start("a", Map.of("dns.address", ""));
        } finally {
            AT_LIMIT.remove();
        }

        agents.put(agent, "/v1/agent/leave", "");

        agent.awaitTermination();
        assertThat(agent.node().isClosed()).isTrue();
    }

    @Test
    void anAgentThatHasLeftStopsAlsoIfItsDiskFails(@TempDir Path directory) throws Exception {
        Agent agent = agents.start("a", Map.of("dns.address", "", "data-directory", directory.toString()));
        LwwMap<String> map = agent.node().state().lwwMap("m", Codec.STRING);
        // The node cannot create the directory again, because a file has its name.
        Files.move(directory.resolve("entries"), directory.resolve("moved"));
        Files.createFile(directory.resolve("entries"));
        await().atMost(TestAgents.TIMEOUT).until(() -> {
            map.put("k", "v").join();
            return catchThrowable(agent.node().state().flush()::join) != null;
        });

        agents.put(agent, "/v1/agent/leave", "");

        assertThatThrownBy(agent::awaitTermination)
                .isInstanceOfSatisfying(
                        RejectedException.class,
                        rejected -> assertThat(rejected.reason()).isEqualTo(RejectionReason.STORAGE));
    }
}
