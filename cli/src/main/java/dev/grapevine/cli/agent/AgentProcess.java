package dev.grapevine.cli.agent;

import dev.grapevine.agent.Agent;
import dev.grapevine.agent.Settings;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.runtime.Signals;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** An agent that has its process to itself: it heeds signals, and keeps the heap small. */
final class AgentProcess {
    private static final Duration TIDY = Duration.ofSeconds(5);

    private AgentProcess() {}

    /** Returns when the agent has ended. */
    static void serve(Agent agent, Settings started, Supplier<Settings> sources, Output output)
            throws InterruptedException {
        Runtime runtime = Runtime.getRuntime();
        runtime.addShutdownHook(new Thread(agent::close));
        Signals.on("HUP", () -> reload(agent, started, sources, output));
        output.print(agent.started(), new Page(agent.started().sentence()));
        // Java 25 lets the heap grow to its limit before it looks for garbage among older objects.
        long heapBytes = runtime.totalMemory();
        while (!agent.awaitEnd(TIDY)) {
            if (runtime.totalMemory() <= heapBytes) continue;
            System.gc();
            heapBytes = runtime.totalMemory();
        }
    }

    private static void reload(Agent agent, Settings started, Supplier<Settings> sources, Output output) {
        try {
            Settings settings = sources.get();
            agent.reload(settings);
            List<String> later = settings.changedSince(started);
            output.printLine("read the settings again"
                    + (later.isEmpty() ? "" : "; restart the agent to change " + String.join(", ", later)));
        } catch (RuntimeException wrong) {
            output.complain("grapevine agent: the old settings stay: " + wrong.getMessage());
        }
    }
}
