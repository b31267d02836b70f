package dev.grapevine.serf.agent;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.ThreadLocalRandom;

/** Runs agents that talk to each other on loopback: gives them their own addresses, and stops them all at the end. */
final class SerfLab implements AutoCloseable {
    private static final int GOSSIP_PORT = 7946;

    final Path folder;
    private final String network;
    private final ArrayDeque<SerfProcess> started = new ArrayDeque<>();
    private int lastHost;

    /** A lab without agents. Skips the test if the real program is missing. */
    SerfLab() {
        SerfProcess.assumeInstalled();
        try {
            folder = Files.createTempDirectory("serf-lab");
            network = freeNetwork();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static String freeNetwork() throws IOException {
        while (true) {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            String network = "127." + random.nextInt(64, 250) + "." + random.nextInt(1, 250) + ".";
            try (ServerSocket probe = new ServerSocket(GOSSIP_PORT, 1, InetAddress.getByName(network + 1))) {
                if (probe.isBound()) return network;
            } catch (java.net.BindException taken) {
                // another lab uses it
            }
        }
    }

    /** The address of the n-th agent, from 1. */
    String ip(int host) {
        return network + host;
    }

    /** Starts an agent on the next address. */
    SerfProcess start(SerfProcess.Kind kind, String name, String... more) throws IOException {
        return startAt(++lastHost, kind, name, more);
    }

    /** Starts an agent on the n-th address, which must be free. */
    SerfProcess startAt(int host, SerfProcess.Kind kind, String name, String... more) throws IOException {
        lastHost = Math.max(lastHost, host);
        return launchAt(host, kind, name, more).awaitUp();
    }

    /** Starts an agent on the next address, without waiting for it. */
    SerfProcess launch(SerfProcess.Kind kind, String name, String... more) throws IOException {
        return launchAt(++lastHost, kind, name, more);
    }

    private SerfProcess launchAt(int host, SerfProcess.Kind kind, String name, String... more) throws IOException {
        SerfProcess process = SerfProcess.start(kind, name, ip(host), freePort(), folder.resolve(name + ".log"), more);
        started.add(process);
        return process;
    }

    /** A port of loopback that was free just now. */
    static int freePort() throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            return probe.getLocalPort();
        }
    }

    @Override
    public void close() {
        for (SerfProcess process : started) process.close();
    }
}
