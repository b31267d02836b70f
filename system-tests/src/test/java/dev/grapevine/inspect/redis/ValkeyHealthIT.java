package dev.grapevine.inspect.redis;

import dev.grapevine.system.Prerequisites;

/** Provokes the same outages in Valkey. */
class ValkeyHealthIT extends RedisHealthIT {
    @Override
    String executable() throws Exception {
        return Prerequisites.condaProgram("valkey-server");
    }
}
