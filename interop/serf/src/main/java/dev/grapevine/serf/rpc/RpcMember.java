package dev.grapevine.serf.rpc;

import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A member in the RPC protocol: a map with eleven keys.
 *
 * @param addr 4 or 16 bytes
 * @param port {@code 0..65535}
 * @param status {@code none}, {@code alive}, {@code leaving}, {@code left} or {@code failed}
 * @param protocolMin memberlist's protocol versions, each {@code 0..255}
 * @param delegateMin Serf's protocol versions, each {@code 0..255}
 */
public record RpcMember(
        String name,
        @Nullable Bytes addr,
        int port,
        @Nullable Map<String, String> tags,
        String status,
        @Unsigned(8) int protocolMin,
        @Unsigned(8) int protocolMax,
        @Unsigned(8) int protocolCur,
        @Unsigned(8) int delegateMin,
        @Unsigned(8) int delegateMax,
        @Unsigned(8) int delegateCur) {}
