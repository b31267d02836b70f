package dev.grapevine.system.soak;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.caffeine.ClusterCache;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.ThreadLocalRandom;

/** A cluster cache in front of a directory. Each host has a row there, which holds the time of its last update. */
final class CacheLoad {
    private static final long MAX_STALE_NANOS = 5_000_000_000L;

    private final Tasks tasks;
    private final String ownHost;
    private final Path database;
    private final ClusterCache<String, Long> cache;
    private boolean isStopped;

    CacheLoad(Tasks tasks, String ownHost, Path database) {
        this.tasks = tasks;
        this.ownHost = ownHost;
        this.database = database;
        cache = ClusterCache.of(
                tasks.instance.node(), "rows", Caffeine.newBuilder().<String, Long>build());
    }

    void start() {
        int members = SoakSetup.SETUP.members();
        tasks.every(10_000, this::update);
        tasks.every(200, () -> read("m" + ThreadLocalRandom.current().nextInt(1, members + 1)));
    }

    /** An application must not change rows once it has closed the node, since it cannot evict them any more. */
    synchronized void stop() {
        isStopped = true;
    }

    private synchronized void update() {
        if (isStopped) return;
        try {
            Path next = Files.writeString(database.resolve(ownHost + ".next"), String.valueOf(System.nanoTime()));
            Files.move(next, database.resolve(ownHost + ".row"), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        cache.invalidate(ownHost).join();
    }

    private void read(String host) {
        long updated = load(host);
        if (System.nanoTime() - updated > MAX_STALE_NANOS && cache.get(host, this::load) < updated)
            tasks.complain(Complaint.Kind.FAILED, "the cached row of " + host + " is stale");
    }

    private long load(String host) {
        try {
            return Long.parseLong(Files.readString(database.resolve(host + ".row")));
        } catch (NoSuchFileException notStarted) {
            return 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
