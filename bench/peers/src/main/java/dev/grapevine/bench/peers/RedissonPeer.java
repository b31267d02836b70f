package dev.grapevine.bench.peers;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.io.IOException;
import java.util.function.Consumer;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** RLock on one local Redis, without replicas or persistence. The first member starts {@code redis-server} from the path. */
public final class RedissonPeer implements Peer {
    private final RedissonClient client;

    public RedissonPeer(Library variant, Placement placement) throws IOException {
        if (placement.index() == 0) startServer(placement.port());
        Config config = new Config();
        config.useSingleServer().setAddress("redis://" + placement.seed());
        client = Redisson.create(config);
    }

    private static void startServer(int port) throws IOException {
        Process server =
                new ProcessBuilder("redis-server", "--bind", Placement.HOST, "--port", "" + port, "--save", "").start();
        if (server.inputReader().lines().noneMatch(line -> line.contains("Ready to accept connections")))
            throw new IOException("redis-server has ended");
    }

    @Override
    public Consumer<String> lockAndUnlock() {
        return name -> {
            RLock lock = client.getLock(name);
            lock.lock();
            lock.unlock();
        };
    }
}
