package dev.grapevine.serf.agent;

import dev.grapevine.system.TestNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;

/** Runs each agent on its own host, so that a test can cut the network between them. */
final class NetLab implements AutoCloseable {
    final TestNetwork network;
    private final ArrayDeque<SerfProcess> started = new ArrayDeque<>();

    /** Skips the test if the real program, or the right to create networks, is missing. */
    NetLab() {
        SerfProcess.assumeInstalled();
        network = new TestNetwork();
    }

    /** Starts an agent on the n-th host. */
    SerfProcess start(int host, SerfProcess.Kind kind, String name, String... more) throws IOException {
        String address = network.address(host);
        Path log = Files.createTempFile("serf-", name + ".log");
        SerfProcess agent = SerfProcess.startUnder(network.on(host), kind, name, address, address + ":7373", log, more);
        started.add(agent);
        return agent.awaitUp();
    }

    @Override
    public void close() throws IOException {
        for (SerfProcess process : started) process.close();
        network.close();
    }
}
