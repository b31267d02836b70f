/** The Redis Cluster bus: wire format, state machine, and {@code RedisNode} on real sockets. */
module dev.grapevine.redis {
    requires static transitive org.jspecify;
    requires transitive dev.grapevine.core;
    requires transitive dev.grapevine;
    requires org.slf4j;

    exports dev.grapevine.redis;
    exports dev.grapevine.redis.node;
}
