package dev.grapevine.bench.harness;

import dev.grapevine.bench.library.Placement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The ports and the temporary directory of one cluster. */
public final class Site implements AutoCloseable {
    private static final int LOWEST_PORT = 17_000;
    private static final int HIGHEST_PORT = 32_000; // below those that Linux gives to outgoing connections
    private static final int SPARE_PORTS = 200; // for late members, and for JGroups' failure detector at 100 above each

    // Each cluster gets other ports than the last, whose sockets may not all be closed yet.
    private static int nextPort = LOWEST_PORT;

    private final Placement first;

    public Site(int members) throws IOException {
        first = new Placement(0, members, reservePorts(members + SPARE_PORTS), Files.createTempDirectory("cluster"));
    }

    private static synchronized int reservePorts(int count) {
        if (nextPort + count > HIGHEST_PORT) nextPort = LOWEST_PORT;
        nextPort += count;
        return nextPort - count;
    }

    public Placement member(int index) {
        return first.member(index);
    }

    @Override
    public void close() throws IOException {
        try (Stream<Path> files = Files.walk(first.directory())) {
            for (Path file : files.toList().reversed()) Files.delete(file);
        }
    }
}
