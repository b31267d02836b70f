package dev.grapevine.serf;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends and answers the queries that rotate keys. Source: hashicorp/serf, serf/keymanager.go and
 * serf/internal_query.go.
 */
final class KeyQueries {
    static final String INSTALL = "_serf_install-key";
    static final String USE = "_serf_use-key";
    static final String REMOVE = "_serf_remove-key";
    static final String LIST = "_serf_list-keys";

    private final SerfContext context;
    private final Map<Long, QueryKey> unstored = new LinkedHashMap<>();
    private long changes;

    KeyQueries(SerfContext context) {
        this.context = context;
    }

    /** Sends a key query to all members on behalf of command {@code id}. */
    void ask(long id, String name, Bytes key) {
        int asked = 0;
        for (MemberTable.Entry entry : context.members.all())
            if (entry.status == MemberStatus.ALIVE || entry.status == MemberStatus.LEAVING) asked++;
        Collected collected = new Collected(id, asked);
        SerfCommand.Query query = SerfCommand.Query.toAll(name, new SerfMessage.KeyRequest(key).encoded());
        // A node without a new key is cut off as soon as the key is used. So the query goes out again, directly, to
        // each node that has not answered.
        String error = context.queries.ask(
                query,
                collected,
                started -> context.timers.set(
                        new Timer.Reminder(started), context.now() + context.queries.defaultTimeoutNanos() / 4));
        if (error != null) context.refuse(id, error);
    }

    /** Answers to one key query. */
    private final class Collected implements Queries.Listener {
        private final long id;
        private final int numNodes;
        private final Map<String, String> messages = new LinkedHashMap<>();
        private final Map<String, Integer> keys = new LinkedHashMap<>();
        private int numResp;
        private int numErr;

        Collected(long id, int numNodes) {
            this.id = id;
            this.numNodes = numNodes;
        }

        @Override
        public void onResponse(QueryKey key, String from, @Nullable Bytes payload) {
            numResp++;
            SerfMessage.KeyResponse response = decoded(payload);
            if (response == null) {
                messages.put(from, "Invalid key query response type: " + payload);
                numErr++;
            } else {
                if (!response.result()) numErr++;
                if (!response.result() || !response.message().isEmpty()) messages.put(from, response.message());
                if (response.keys() != null) for (String one : response.keys()) keys.merge(one, 1, Integer::sum);
            }
            if (numResp < numNodes) return;
            context.queries.forget(key);
            onDone(key);
        }

        @Override
        public void onDone(QueryKey key) {
            String error = null;
            if (numErr > 0) error = numErr + "/" + numNodes + " nodes reported failure";
            else if (numResp != numNodes) error = numResp + "/" + numNodes + " nodes reported success";
            context.answer(id, new SerfCommand.KeyResult(messages, numNodes, numErr, numResp, keys, error));
        }
    }

    private static SerfMessage.@Nullable KeyResponse decoded(@Nullable Bytes payload) {
        try {
            return SerfMessage.decode(payload, SerfMessage.KeyResponse.class);
        } catch (MalformedMessageException e) {
            return null;
        }
    }

    /** Answers a key query of another node, or our own. */
    void answer(String name, SerfMessage.Query query) {
        QueryKey key = new QueryKey(query.lTime(), query.id());
        Bytes named;
        try {
            SerfMessage.KeyRequest request = SerfMessage.decode(query.payload(), SerfMessage.KeyRequest.class);
            if (request == null) return;
            named = Objects.requireNonNullElse(request.key(), Bytes.EMPTY);
        } catch (MalformedMessageException e) {
            return;
        }
        if (!context.keyring.isEmpty()) context.info("Received " + name.substring("_serf_".length()) + " query");
        if (name.equals(LIST)) {
            list(key, query);
            return;
        }
        if (context.keyring.isEmpty()) {
            refuse(key, "", "No keyring to modify (encryption not enabled)");
            return;
        }
        List<Bytes> before = context.keyring.keys();
        String error = switch (name) {
            case INSTALL -> context.keyring.add(named);
            case USE -> context.keyring.use(named);
            default -> context.keyring.remove(named);
        };
        if (error != null) {
            String doing = switch (name) {
                case INSTALL -> "install key";
                case USE -> "change primary key";
                default -> "remove key";
            };
            refuse(key, "Failed to " + doing + ": ", error);
            return;
        }
        boolean stored = context.settings.keyringStored;
        if (stored || !before.equals(context.keyring.keys()))
            context.publish(new SerfEvent.KeyringChanged(++changes, context.keyring.keys()));
        if (!stored) reply(key, true, "");
        else {
            unstored.put(changes, key);
            if (unstored.size() > 64)
                unstored.remove(unstored.keySet().iterator().next());
        }
    }

    /** The application stored the keyring, or failed to. */
    void stored(long change, @Nullable String error) {
        QueryKey key = unstored.remove(change);
        if (key == null) return;
        if (error == null) reply(key, true, "");
        else refuse(key, "", error);
    }

    private void refuse(QueryKey key, String doing, String why) {
        context.notice(SerfEvent.Severity.ERR, "serf", doing + why);
        reply(key, false, why);
    }

    private void reply(QueryKey key, boolean result, String message) {
        context.queries.respond(key, new SerfMessage.KeyResponse(result, message, null, "").encoded());
    }

    private void list(QueryKey key, SerfMessage.Query query) {
        if (context.keyring.isEmpty()) {
            refuse(key, "", "Keyring is empty (encryption not enabled)");
            return;
        }
        List<String> keys = new ArrayList<>();
        for (Bytes one : context.keyring.keys()) keys.add(Base64.getEncoder().encodeToString(one.array()));
        int all = keys.size();
        while (true) {
            String note = keys.size() == all
                    ? ""
                    : "truncated key list response, showing first " + keys.size() + " of " + all + " keys";
            Bytes payload = new SerfMessage.KeyResponse(
                            true,
                            note,
                            List.copyOf(keys),
                            Base64.getEncoder()
                                    .encodeToString(
                                            context.keyring.keys().get(0).array()))
                    .encoded();
            Bytes response = new SerfMessage.QueryResponse(query.lTime(), query.id(), context.settings.name, 0, payload)
                    .encoded();
            if (response.size() <= context.settings.queryResponseSizeLimit || keys.isEmpty()) {
                context.queries.respond(key, payload);
                return;
            }
            keys.remove(keys.size() - 1);
        }
    }
}
