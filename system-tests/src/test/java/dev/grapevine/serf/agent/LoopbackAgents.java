package dev.grapevine.serf.agent;

import dev.grapevine.system.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * Runs agents on distinct loopback addresses and stops them all at the end. Ours share the test's JVM, since starting one
 * each takes a second of CPU time, except those named in {@link #fork}.
 */
final class LoopbackAgents implements AutoCloseable {
    private static final int GOSSIP_PORT = 7946;

    final Path folder;
    private final String network;
    private final ArrayDeque<SerfProcess> started = new ArrayDeque<>();
    private int lastHost;
    private String forkedNames = "";

    /** Requires Serf to be installed. */
    LoopbackAgents() {
        SerfProcess.requireSerf();
        try {
            folder = Files.createTempDirectory("serf-agents");
            network = freeNetwork();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String freeNetwork() {
        while (true) {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            String network = "127." + random.nextInt(64, 250) + "." + random.nextInt(1, 250) + ".";
            if (Ports.isFree(new InetSocketAddress(network + 1, GOSSIP_PORT))) return network;
        }
    }

    /** Gives the agents whose names match this regex a process each, so that they can be signaled, killed or measured. */
    void fork(String names) {
        forkedNames = names;
    }

    /** Returns the address of the n-th agent, counting from 1. */
    String ip(int host) {
        return network + host;
    }

    /** Starts an agent on the next address. */
    SerfProcess start(SerfProcess.Kind kind, String name, String... flags) throws IOException {
        return startAt(++lastHost, kind, name, flags);
    }

    /** Starts an agent on the n-th address, which must be free. */
    SerfProcess startAt(int host, SerfProcess.Kind kind, String name, String... flags) throws IOException {
        lastHost = Math.max(lastHost, host);
        return launchAt(host, kind, name, flags).awaitUp();
    }

    /** Starts an agent with the profile {@code local} on the next address: see {@link #joinLocalAt}. */
    SerfProcess joinLocal(SerfProcess.Kind kind, String name, String... flags) throws IOException {
        return joinLocalAt(++lastHost, kind, name, flags);
    }

    /**
     * Starts an agent with the profile {@code local} that joins the first one. That profile gives a join one second, which
     * a busy host may exceed, and an agent exits if its {@code -join} fails.
     */
    SerfProcess joinLocalAt(int host, SerfProcess.Kind kind, String name, String... flags) throws IOException {
        Stream<String> join = Stream.of("-profile=local", "-retry-join=" + ip(1), "-retry-interval=1s");
        return startAt(host, kind, name, Stream.concat(join, Stream.of(flags)).toArray(String[]::new));
    }

    /** Starts an agent on the next address, without waiting for it. */
    SerfProcess launch(SerfProcess.Kind kind, String name, String... flags) throws IOException {
        return launchAt(++lastHost, kind, name, flags);
    }

    private SerfProcess launchAt(int host, SerfProcess.Kind kind, String name, String... flags) throws IOException {
        Path log = folder.resolve(name + ".log");
        SerfProcess process = kind == SerfProcess.Kind.REAL || name.matches(forkedNames)
                ? SerfProcess.start(kind, name, ip(host), Ports.free(), log, flags)
                : SerfProcess.startThread(name, ip(host), Ports.free(), log, flags);
        started.add(process);
        return process;
    }

    @Override
    public void close() {
        for (SerfProcess process : started) process.close();
    }
}
