package dev.grapevine.agent.keyring;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Rotates keys on all agents by RPC. Each step first checks that the step before it is complete everywhere, so that no
 * order of commands can split the cluster. Keys are named by their fingerprints: only a new one is sent, and none is returned.
 */
public final class ClusterKeyring {
    private static final String HANDLER = "grapevine/keyring";
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_NAMES = 10; // in a message

    private enum Operation {
        LIST,
        INSTALL,
        USE,
        REMOVE
    }

    /** The component names of this and {@link Reply} are the JSON keys between agents. */
    private record Request(Operation operation, String key) {}

    private record Reply(
            List<String> keys, boolean persistent, @Nullable String error) {}

    /**
     * The keys of all members.
     *
     * @param keys the fingerprints of each agent that responded, the primary one first
     * @param errors why a member that has not left is missing from {@code keys}
     * @param warnings what else an operator should know about a member
     */
    public record Report(
            SortedMap<String, List<String>> keys,
            SortedMap<String, String> errors,
            SortedMap<String, String> warnings) {
        private List<String> agents(Predicate<List<String>> test) {
            return keys.keySet().stream()
                    .filter(name -> test.test(keys.get(name)))
                    .toList();
        }
    }

    private final Grapevine node;
    private final RpcMethod<byte[], byte[]> method;
    private final LocalKeyring local;
    private final boolean isEncrypted;

    /** @param isEncrypted whether all traffic is, without which keys must neither be sent nor be taken from peers */
    public ClusterKeyring(Grapevine node, LocalKeyring local, boolean isEncrypted) {
        this.node = node;
        this.local = local;
        this.isEncrypted = isEncrypted;
        this.method = node.rpc().method(HANDLER, Codec.BYTES, Codec.BYTES);
        method.onRequest(request -> request.respond(Json.write(apply(Json.read(request.value(), Request.class)))));
    }

    private Reply apply(Request request) {
        if (!isEncrypted) return new Reply(List.of(), false, "its encryption-mode is not require");
        try {
            switch (request.operation()) {
                case LIST -> {}
                case INSTALL -> local.install(Key.parse(request.key()));
                case USE ->
                    local.use(local.find(request.key())
                            .orElseThrow(() -> new IllegalArgumentException("the key is not installed")));
                case REMOVE -> {
                    Key key = local.find(request.key()).orElse(null);
                    if (key != null) local.remove(key);
                }
            }
            return new Reply(local.keys().stream().map(Key::fingerprint).toList(), local.isPersistent(), null);
        } catch (IOException e) {
            return new Reply(List.of(), false, "cannot store its keys: " + e);
        } catch (IllegalArgumentException e) {
            return new Reply(List.of(), false, e.getMessage());
        }
    }

    /** Returns whether this agent has a key and accepts no plaintext. */
    public boolean isEncrypted() {
        return isEncrypted;
    }

    /** Returns the key with this fingerprint in Base64 if this agent has it, and otherwise the fingerprint. */
    public String reveal(String fingerprint) {
        return local.find(fingerprint).map(Key::base64).orElse(fingerprint);
    }

    /** @throws HttpException if this agent does not encrypt all traffic */
    public Report list() {
        return send(Operation.LIST, "");
    }

    /**
     * Adds a key for decrypting on all agents.
     *
     * @param force whether to succeed although some members do not take part
     * @throws HttpException if the step is refused or incomplete
     */
    public Report install(Key key, boolean force) {
        requireAll(list(), force, "nothing was changed");
        return requireAll(send(Operation.INSTALL, key.base64()), force, "the key is not installed on all members");
    }

    /** Makes the key with this fingerprint the primary one; see {@link #install}. */
    public Report use(String key, boolean force) {
        List<String> lacking = requireAll(list(), force, "nothing was changed").agents(keys -> !keys.contains(key));
        if (!lacking.isEmpty())
            throw new HttpException(409, "install the key first: it is missing on " + names(lacking));
        return requireAll(send(Operation.USE, key), force, "not all members use the key");
    }

    /** Removes a key that no agent uses as its primary one; see {@link #install}. */
    public Report remove(String key, boolean force) {
        Report before = requireAll(list(), force, "nothing was changed");
        List<String> using = before.agents(keys -> keys.getFirst().equals(key));
        if (!using.isEmpty())
            throw new HttpException(409, "use another key first: this is the primary key of " + names(using));
        for (String primary :
                before.keys().values().stream().map(List::getFirst).distinct().toList()) {
            List<String> lacking = before.agents(keys -> !keys.contains(primary));
            if (!lacking.isEmpty())
                throw new HttpException(
                        409, "install the primary key " + primary + " first: it is missing on " + names(lacking));
        }
        return requireAll(send(Operation.REMOVE, key), force, "the key is not removed from all members");
    }

    private static Report requireAll(Report report, boolean force, String consequence) {
        if (force || report.errors().isEmpty()) return report;
        List<String> errors = report.errors().entrySet().stream()
                .map(error -> error.getKey() + " (" + error.getValue() + ")")
                .toList();
        throw new HttpException(
                500, consequence + ": " + names(errors) + ". Try again, or leave these members out with force");
    }

    private static String names(Collection<String> names) {
        return names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "))
                + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
    }

    private Report send(Operation operation, String key) {
        if (!isEncrypted)
            throw new HttpException(
                    500, "keys can be changed only on an agent with a key and encryption-mode = require");
        Report report = new Report(new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
        byte[] request = Json.write(new Request(operation, key));
        Map<String, CompletableFuture<Reply>> replies = new TreeMap<>();
        for (Member member : node.members()) {
            if (member.status() == Status.FAILED) report.errors().put(member.name(), "has failed");
            if (member.isLive())
                replies.put(
                        member.name(),
                        method.request(member.name(), request, TIMEOUT)
                                .thenApply(response -> Json.read(response.value(), Reply.class)));
        }
        replies.forEach((member, reply) -> add(member, reply, report));
        return report;
    }

    private static void add(String member, CompletableFuture<Reply> pending, Report report) {
        try {
            Reply reply = pending.join();
            List<String> keys = Json.orEmpty(reply.keys());
            if (!keys.stream().allMatch(Key::isFingerprint)) throw new IllegalArgumentException("not a fingerprint");
            if (keys.isEmpty()) report.errors().put(member, Objects.requireNonNullElse(reply.error(), "has no key"));
            else report.keys().put(member, keys);
            if (!keys.isEmpty() && !reply.persistent())
                report.warnings().put(member, "has no data-directory, and restarts with its configured keys");
        } catch (CompletionException | IllegalArgumentException e) {
            String error = !(e.getCause() instanceof RpcException failure)
                    ? "sent an invalid response"
                    : failure.reason() == RpcException.Reason.NO_HANDLER
                            ? "is not an agent: its application must change the keys"
                            : "did not respond";
            report.errors().put(member, error);
        }
    }
}
