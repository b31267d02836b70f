package dev.grapevine.agent.api;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Response;
import dev.grapevine.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Sends an RPC to every live member and collects the responses. */
final class ScatterGather {
    private static final int BATCH_SIZE = 16; // more responses would queue up and skew their timing
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private ScatterGather() {}

    /** Parses one response, or returns null to skip it. {@code respondedNanos} is the midpoint of the round trip. */
    @FunctionalInterface
    interface Parser<T> {
        @Nullable
        T parse(Response<byte[]> response, long respondedNanos);
    }

    /** Returns the parsed responses. Skips members that fail to respond, such as library nodes without the handler. */
    static <T> List<T> request(Grapevine node, String handler, byte[] payload, Parser<T> parser) {
        List<String> members =
                node.members().stream().filter(Member::isLive).map(Member::name).toList();
        return inBatches(members, BATCH_SIZE, member -> {
            long sentNanos = System.nanoTime();
            return node.rpc()
                    .method(handler, Codec.BYTES, Codec.BYTES)
                    .request(member, payload, TIMEOUT)
                    .thenApply(response -> Optional.ofNullable(
                            parser.parse(response, sentNanos + (System.nanoTime() - sentNanos) / 2)));
        });
    }

    /** Runs one batch of lookups after another. Returns the results, without those that are empty or have failed. */
    static <M, T> List<T> inBatches(List<M> members, int size, Function<M, CompletableFuture<Optional<T>>> lookup) {
        List<T> results = new ArrayList<>();
        for (int i = 0; i < members.size(); i += size) {
            List<CompletableFuture<Optional<T>>> batch = members.subList(i, Math.min(i + size, members.size())).stream()
                    .map(lookup)
                    .toList();
            for (var pending : batch)
                pending.exceptionally(failure -> Optional.empty()).join().ifPresent(results::add);
        }
        return results;
    }
}
