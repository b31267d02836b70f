package dev.grapevine.rpc;

import java.util.LinkedHashMap;
import java.util.Objects;

/**
 * Remembers the last request from each process whose channel was closed, as TCP's TIME-WAIT does for a connection. A caller's
 * first frames name no session of the callee, so a copy that is late would be accepted by the next channel too.
 */
final class ClosedChannels {
    // A copy would have to be under way while the channels of this many other processes are closed.
    private static final int MAX_PROCESSES = 10_000;

    private final LinkedHashMap<String, Long> lastRequestIds = new LinkedHashMap<>(); // oldest first

    void add(RpcChannel closed) {
        if (closed.lastRequestId == 0) return;
        lastRequestIds.putLast(process(closed), closed.lastRequestId);
        if (lastRequestIds.size() > MAX_PROCESSES) lastRequestIds.pollFirstEntry();
    }

    /** Lets a new channel go on where the last one with the same process has stopped. */
    void handOverTo(RpcChannel opened) {
        opened.lastRequestId = Objects.requireNonNullElse(lastRequestIds.remove(process(opened)), 0L);
    }

    private static String process(RpcChannel channel) {
        return channel.peerSession.generation() + " " + channel.peer;
    }
}
