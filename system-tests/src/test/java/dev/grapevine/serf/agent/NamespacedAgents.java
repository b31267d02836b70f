package dev.grapevine.serf.agent;

import dev.grapevine.system.TestNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;

/** Runs each agent in its own network namespace, so that a test can partition them. */
final class NamespacedAgents implements AutoCloseable {
    final TestNetwork network;
    private final ArrayDeque<SerfProcess> started = new ArrayDeque<>();

    /** Requires Serf and permission to create network namespaces. */
    NamespacedAgents() {
        SerfProcess.requireSerf();
        network = new TestNetwork();
    }

    /** Starts an agent on the n-th host. */
    SerfProcess start(int host, SerfProcess.Kind kind, String name, String... flags) throws IOException {
        String address = network.address(host);
        Path log = Files.createTempFile("serf-", name + ".log");
        SerfProcess agent =
                SerfProcess.startUnder(network.on(host), kind, name, address, address + ":7373", log, flags);
        started.add(agent);
        return agent.awaitUp();
    }

    @Override
    public void close() throws IOException {
        for (SerfProcess process : started) process.close();
        network.close();
    }
}
