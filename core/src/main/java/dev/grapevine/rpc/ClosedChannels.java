package dev.grapevine.rpc;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import java.util.LinkedHashMap;
import java.util.Objects;

/**
 * Remembers the last request from each process whose channel was closed, as TCP's TIME-WAIT does for a connection. A caller's
 * first frames name no session of the callee, so a copy that is late would be accepted by the next channel too.
 */
final class ClosedChannels {
    private final LinkedHashMap<String, Long> lastRequestIds = new LinkedHashMap<>(); // oldest first

    void add(RpcChannel closed, Limits limits) {
        if (closed.lastRequestId == 0) return;
        lastRequestIds.putLast(process(closed), closed.lastRequestId);
        if (limits.isExceeded(Limit.CLOSED_RPC_CHANNELS, lastRequestIds.size())) lastRequestIds.pollFirstEntry();
    }

    /** Lets a new channel go on where the last one with the same process has stopped. */
    void handOverTo(RpcChannel opened) {
        opened.lastRequestId = Objects.requireNonNullElse(lastRequestIds.remove(process(opened)), 0L);
    }

    private static String process(RpcChannel channel) {
        return channel.peerSession.generation() + " " + channel.peer;
    }
}
