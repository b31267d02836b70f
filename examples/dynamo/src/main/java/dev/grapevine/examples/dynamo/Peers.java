package dev.grapevine.examples.dynamo;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Response;
import dev.grapevine.RpcMethod;
import dev.grapevine.jackson.JacksonCodec;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.type.TypeReference;

/** The requests between nodes, each a call to a {@link Replica}, on Grapevine's RPC. A node also sends them to itself. */
final class Peers {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Logger LOG = LoggerFactory.getLogger(Peers.class);
    private static final Codec<DottedVersionVectorSet> VERSIONS = JacksonCodec.of(DottedVersionVectorSet.class);
    private static final Codec<Write> WRITES = JacksonCodec.of(Write.class);
    private static final Codec<Written> WRITTEN = JacksonCodec.of(Written.class);
    private static final Codec<Merge> MERGES = JacksonCodec.of(Merge.class);
    private static final Codec<Map<String, String>> HASHES =
            JacksonCodec.of(new TypeReference<Map<String, String>>() {}.getType());
    private static final Codec<List<String>> PATHS = JacksonCodec.of(new TypeReference<List<String>>() {}.getType());

    enum Outcome {
        STORED,
        TOO_MANY_SIBLINGS,
        DISK_FAILED
    }

    record Write(String key, VersionVector context, Value value) {}

    record Written(Outcome outcome, DottedVersionVectorSet versions) {}

    record Merge(String key, DottedVersionVectorSet versions) {}

    private final RpcMethod<String, String> ping;
    private final RpcMethod<String, DottedVersionVectorSet> read;
    private final RpcMethod<Write, Written> write;
    private final RpcMethod<Merge, String> merge;
    private final RpcMethod<Map<String, String>, List<String>> compare;

    Peers(Grapevine node, Replica replica) {
        ping = node.rpc().method("dynamo.ping", Codec.STRING, Codec.STRING);
        read = node.rpc().method("dynamo.read", Codec.STRING, VERSIONS);
        write = node.rpc().method("dynamo.write", WRITES, WRITTEN);
        merge = node.rpc().method("dynamo.merge", MERGES, Codec.STRING);
        compare = node.rpc().method("dynamo.compare", HASHES, PATHS);

        ping.onRequest(request -> request.respond(""));
        read.onRequest(request -> request.respond(replica.read(request.value())));
        write.onRequest(request -> request.respond(onWrite(replica, request.value())));
        merge.onRequest(request -> {
            replica.merge(request.value().key(), request.value().versions());
            request.respond(""); // the acknowledgement, which therefore follows the write to disk
        });
        compare.onRequest(request -> request.respond(replica.differences(request.value())));
    }

    private static Written onWrite(Replica replica, Write request) {
        try {
            return replica.write(request.key(), request.context(), request.value())
                    .map(versions -> new Written(Outcome.STORED, versions))
                    .orElse(new Written(Outcome.TOO_MANY_SIBLINGS, DottedVersionVectorSet.EMPTY));
        } catch (UncheckedIOException e) {
            LOG.warn("refused a write to {}: {}", request.key(), e.getMessage());
            return new Written(Outcome.DISK_FAILED, DottedVersionVectorSet.EMPTY);
        }
    }

    boolean responds(String node) {
        return ping.request(node, "", TIMEOUT)
                .handle((pong, error) -> error == null)
                .join();
    }

    CompletableFuture<DottedVersionVectorSet> read(String node, String key) {
        return read.request(node, key, TIMEOUT).thenApply(Response::value);
    }

    CompletableFuture<Written> write(String node, String key, VersionVector context, Value value) {
        return write.request(node, new Write(key, context, value), TIMEOUT).thenApply(Response::value);
    }

    CompletableFuture<String> merge(String node, String key, DottedVersionVectorSet versions) {
        return merge.request(node, new Merge(key, versions), TIMEOUT).thenApply(Response::value);
    }

    /** Returns the paths of the Merkle tree at which the node has other hashes than these. */
    CompletableFuture<List<String>> compare(String node, Map<String, String> hashes) {
        return compare.request(node, hashes, TIMEOUT).thenApply(Response::value);
    }

    /** Returns the message of a failed request. */
    static String reason(Throwable error) {
        Throwable cause = error instanceof CompletionException ? error.getCause() : null;
        return String.valueOf((cause == null ? error : cause).getMessage());
    }
}
