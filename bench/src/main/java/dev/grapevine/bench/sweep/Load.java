package dev.grapevine.bench.sweep;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.library.Peer;
import java.util.List;

/** An {@link Operation}, ready to run on a cluster. */
interface Load {
    /** Operations that may be under way hold at most this many bytes, or one operation for each caller. */
    int WINDOW_BYTES = 8 << 20;

    /** Runs operations on one of the calling threads until the end, and returns their number. */
    long runUntil(long endNanos) throws Exception;

    /** Waits until all operations so far count. */
    default void drain() {}

    static Load prepare(Trial trial, List<Peer> members) throws Exception {
        return switch (trial.series().operation()) {
            case PUT, QUORUM, COUNTER -> new StateLoad(trial, members);
            case PUBLISH -> new TopicLoad(trial, members);
            case RPC -> {
                Peer.Rpc rpc = members.getFirst().rpc();
                for (Peer other : members.subList(1, members.size())) other.rpc();
                yield end ->
                        Callers.repeat(end, () -> rpc.call(1 + Callers.random(members.size() - 1), trial.payload()));
            }
        };
    }
}
