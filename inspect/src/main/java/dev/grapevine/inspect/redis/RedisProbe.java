package dev.grapevine.inspect.redis;

import dev.grapevine.inspect.redis.RedisFailure.Kind;
import dev.grapevine.redis.engine.Slots;
import java.time.Duration;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;

/**
 * What a master did with real requests for a key that does not exist. None of them changes data.
 *
 * @param address where the cluster sends this master's clients
 * @param read how {@code GET} failed; null if it did not
 * @param isSlow whether two reads in a row each took longer than {@link #SLOW}
 * @param write how a queued {@code SET} failed; null if it did not
 * @param pause how a command that waits while writes are paused failed; null if it did not
 */
record RedisProbe(
        HostAndPort address,
        @Nullable RedisFailure read,
        boolean isSlow,
        @Nullable RedisFailure write,
        @Nullable RedisFailure pause,
        boolean hasOwnUser) {
    static final Duration SLOW = Duration.ofMillis(500);
    private static final String VALUE = "x".repeat(2_000); // more than a packet, to find a wrong MTU

    static final String KEY_PREFIX = "grapevine:probe:";

    static RedisProbe run(RedisClient client, RedisClient.Endpoint server, RedisNodeLine master) {
        String key = keyOf(master);
        try {
            return client.callNode(master, server, jedis -> {
                long startNanos = System.nanoTime();
                RedisFailure read = client.attempt(() -> jedis.get(key));
                if (read != null && read.kind() != Kind.DENIED) return failed(server, read);
                boolean isSlow = isSlowSince(startNanos);
                if (isSlow) {
                    startNanos = System.nanoTime();
                    isSlow = client.attempt(() -> jedis.get(key)) == null && isSlowSince(startNanos);
                }
                RedisFailure write = client.attempt(() -> queueWrite(jedis, key));
                // PFCOUNT is a read to the ACL, but may be replicated, so CLIENT PAUSE WRITE holds it up.
                RedisFailure pause =
                        write != null && write.kind() == Kind.DENIED ? client.attempt(() -> jedis.pfcount(key)) : write;
                return new RedisProbe(server.address(), read, isSlow, write, pause, client.hasOwnUser());
            });
        } catch (RedisFailure failure) {
            return failed(server, failure);
        }
    }

    boolean isGetDenied() {
        return read != null && read.kind() == Kind.DENIED;
    }

    /** Returns false if {@code MULTI} was denied, since no {@code SET} is sent then. */
    boolean isSetDenied() {
        return write != null && write.kind() == Kind.DENIED && !write.reason().contains("'multi'");
    }

    private static RedisProbe failed(RedisClient.Endpoint server, RedisFailure failure) {
        return new RedisProbe(server.address(), failure, false, failure, failure, true);
    }

    private static boolean isSlowSince(long startNanos) {
        return System.nanoTime() - startNanos > SLOW.toNanos();
    }

    /** A server makes all its checks before it queues a command of a transaction, so the command need not run. */
    private static void queueWrite(Jedis jedis, String key) {
        jedis.sendCommand(Command.MULTI);
        try {
            jedis.sendCommand(Command.SET, key, VALUE, "XX");
        } finally {
            if (!jedis.isBroken()) jedis.sendCommand(Command.DISCARD);
        }
    }

    /** Returns a key in a master's last slot that is not open: resharding starts with the first. */
    private static String keyOf(RedisNodeLine master) {
        BitSet stable = (BitSet) master.slots().clone();
        master.migrations().forEach(migration -> stable.clear(migration.slot()));
        int slot = (stable.isEmpty() ? master.slots() : stable).length() - 1;
        for (int i = 0; ; i++) if (Slots.of(KEY_PREFIX + i) == slot) return KEY_PREFIX + i;
    }
}
