package dev.grapevine.bench.membership;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.harness.Site;
import dev.grapevine.bench.library.GrapevinePeer;
import dev.grapevine.bench.library.Library;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Grapevine nodes in this process that share event loops, so that a small machine can run hundreds. */
final class Nodes implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    /** Whether a node starts only when the one before it has joined. */
    enum Start {
        ONE_AFTER_ANOTHER,
        AT_ONCE
    }

    final List<Grapevine> all = new ArrayList<>();
    final Site site;

    /** From the start of the first node until each knew all others. */
    final double joinSeconds;

    private final List<EventLoop> loops = new ArrayList<>();

    Nodes(int count, int loopCount, Start start) throws IOException, GeneralSecurityException {
        site = new Site(count);
        for (int i = 0; i < loopCount; i++) loops.add(EventLoop.start("bench-" + i));
        long startNanos = System.nanoTime();
        for (int i = 0; i < count; i++) {
            Grapevine.Builder builder = GrapevinePeer.builder(Library.GRAPEVINE, site.member(i));
            all.add(SocketEnvironment.on(loops.get(i % loopCount)).start(builder::start));
            if (start == Start.ONE_AFTER_ANOTHER && i > 0) all.getLast().awaitMembers(2, TIMEOUT);
        }
        awaitMembers(count);
        joinSeconds = (System.nanoTime() - startNanos) / 1e9;
    }

    void awaitMembers(int count) {
        for (Grapevine node : all) node.awaitMembers(count, TIMEOUT);
    }

    /** Returns the total of a counter over all nodes. */
    double sum(String counter) {
        return all.stream()
                .mapToDouble(node -> node.metrics().getOrDefault(counter, 0L))
                .sum();
    }

    @Override
    public void close() throws IOException {
        loops.forEach(EventLoop::close);
        site.close();
    }
}
