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
        if (placement.index() == 0) RedisPeer.startServer(placement);
        Config config = new Config();
        config.useSingleServer().setAddress("redis://" + placement.seed());
        client = Redisson.create(config);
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
