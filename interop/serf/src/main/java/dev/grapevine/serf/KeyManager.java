package dev.grapevine.serf;

import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.SerfMessage;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sends and handles the internal queries for key rotation. Source: hashicorp/serf, serf/keymanager.go and
 * serf/internal_query.go.
 */
final class KeyManager {
    static final String INSTALL = "_serf_install-key";
    static final String USE = "_serf_use-key";
    static final String REMOVE = "_serf_remove-key";
    static final String LIST = "_serf_list-keys";

    private final SerfContext context;
    private final Map<Long, QueryKey> pendingWrites = new LinkedHashMap<>();
    private long changes;

    KeyManager(SerfContext context) {
        this.context = context;
    }

    /** Sends a key query to all members on behalf of command {@code id}. */
    void broadcastQuery(long id, String name, Bytes key) {
        Set<String> nodes = new LinkedHashSet<>();
        for (MemberTable.Entry entry : context.members.all())
            if (entry.status == MemberStatus.ALIVE || entry.status == MemberStatus.LEAVING) nodes.add(entry.name);
        ResponseCollector collector = new ResponseCollector(id, nodes);
        SerfCommand.Query query = SerfCommand.Query.toAll(name, new SerfMessage.KeyRequest(key).encode());
        // A node that misses a new key is cut off as soon as the key is used, so resend the query directly to every
        // node that has not responded.
        CommandRejectedException error = context.queries.send(
                query,
                collector,
                started -> context.timers.set(
                        new Timer.QueryResend(started), context.now() + context.queries.defaultTimeoutNanos() / 4));
        if (error != null) context.reject(id, error.reason(), error.getMessage());
    }

    /** Collects the responses to one key query. */
    private final class ResponseCollector implements QueryHandler.Listener {
        private final long id;
        private final Set<String> nodes; // the members at the start, and any other that responds
        private final Map<String, String> messages = new LinkedHashMap<>();
        private final Map<String, Integer> keys = new LinkedHashMap<>();
        private int numResp;
        private int numErr;

        ResponseCollector(long id, Set<String> nodes) {
            this.id = id;
            this.nodes = nodes;
        }

        @Override
        public void onResponse(QueryKey key, String from, @Nullable Bytes payload) {
            nodes.add(from);
            numResp++;
            SerfMessage.KeyResponse response = decode(payload);
            if (response == null) {
                messages.put(from, "Invalid key query response type: " + payload);
                numErr++;
            } else {
                if (!response.result()) numErr++;
                if (!response.result() || !response.message().isEmpty()) messages.put(from, response.message());
                if (response.keys() != null)
                    for (String encodedKey : response.keys()) keys.merge(encodedKey, 1, Integer::sum);
            }
            if (numResp < nodes.size()) return;
            context.queries.cancel(key);
            onDone(key);
        }

        @Override
        public void onDone(QueryKey key) {
            int numNodes = nodes.size();
            String error = null;
            if (numErr > 0) error = numErr + "/" + numNodes + " nodes reported failure";
            else if (numResp != numNodes) error = numResp + "/" + numNodes + " nodes reported success";
            context.complete(id, new SerfCommand.KeyResult(messages, numNodes, numErr, numResp, keys, error));
        }
    }

    private static SerfMessage.@Nullable KeyResponse decode(@Nullable Bytes payload) {
        try {
            return SerfMessage.decode(payload, SerfMessage.KeyResponse.class);
        } catch (MalformedMessageException e) {
            return null;
        }
    }

    /** Handles a key query from any node, including the local one. */
    void handle(String name, SerfMessage.Query query) {
        QueryKey key = new QueryKey(query.lTime(), query.id());
        Bytes requestedKey;
        try {
            SerfMessage.KeyRequest request = SerfMessage.decode(query.payload(), SerfMessage.KeyRequest.class);
            if (request == null) return;
            requestedKey = Objects.requireNonNullElse(request.key(), Bytes.EMPTY);
        } catch (MalformedMessageException e) {
            return;
        }
        if (!context.keyring.isEmpty()) context.info("Received " + name.substring("_serf_".length()) + " query");
        if (name.equals(LIST)) {
            list(key, query);
            return;
        }
        if (context.keyring.isEmpty()) {
            fail(key, "", "No keyring to modify (encryption not enabled)");
            return;
        }
        List<Bytes> before = context.keyring.keys();
        String error = switch (name) {
            case INSTALL -> context.keyring.add(requestedKey);
            case USE -> context.keyring.use(requestedKey);
            default -> context.keyring.remove(requestedKey);
        };
        if (error != null) {
            String action = switch (name) {
                case INSTALL -> "install key";
                case USE -> "change primary key";
                default -> "remove key";
            };
            fail(key, "Failed to " + action + ": ", error);
            return;
        }
        boolean stored = context.settings.keyringStored;
        if (stored || !before.equals(context.keyring.keys()))
            context.publish(new SerfEvent.KeyringChanged(++changes, context.keyring.keys()));
        if (!stored) reply(key, true, "");
        else {
            pendingWrites.put(changes, key);
            if (pendingWrites.size() > 64)
                pendingWrites.remove(pendingWrites.keySet().iterator().next());
        }
    }

    /** Called when the application has persisted the keyring or failed to. */
    void onStored(long change, @Nullable String error) {
        QueryKey key = pendingWrites.remove(change);
        if (key == null) return;
        if (error == null) reply(key, true, "");
        else fail(key, "", error);
    }

    private void fail(QueryKey key, String action, String error) {
        context.log(SerfEvent.LogLevel.ERR, "serf", action + error);
        reply(key, false, error);
    }

    private void reply(QueryKey key, boolean result, String message) {
        context.queries.respond(key, new SerfMessage.KeyResponse(result, message, null, "").encode());
    }

    private void list(QueryKey key, SerfMessage.Query query) {
        if (context.keyring.isEmpty()) {
            fail(key, "", "Keyring is empty (encryption not enabled)");
            return;
        }
        List<String> keys = new ArrayList<>();
        for (Bytes installed : context.keyring.keys())
            keys.add(Base64.getEncoder().encodeToString(installed.array()));
        String primary = keys.getFirst();
        int total = keys.size();
        while (true) {
            String warning = keys.size() == total
                    ? ""
                    : "truncated key list response, showing first " + keys.size() + " of " + total + " keys";
            Bytes payload = new SerfMessage.KeyResponse(true, warning, List.copyOf(keys), primary).encode();
            Bytes response = new SerfMessage.QueryResponse(query.lTime(), query.id(), context.settings.name, 0, payload)
                    .encode();
            if (response.size() <= context.settings.queryResponseSizeLimit || keys.isEmpty()) {
                context.queries.respond(key, payload);
                return;
            }
            keys.remove(keys.size() - 1);
        }
    }
}
