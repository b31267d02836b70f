package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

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
}
