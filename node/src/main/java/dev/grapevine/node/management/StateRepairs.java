package dev.grapevine.node.management;

import dev.grapevine.ReplicatedState;
import dev.grapevine.WriteResult;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest.Selection;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.state.CollectionType;
import dev.grapevine.node.state.Replica;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Quotas;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Plans an operator's deletes and quotas. */
record StateRepairs(
        MemberList memberList,
        HealthMonitor health,
        ReplicatedState state,
        Replica replica,
        StateReports reports,
        PeerClient peers) {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    WritePlan planDelete(Selection selection) {
        String name = selection.collection();
        CollectionType type = reports.typeOf(selection)
                .orElseThrow(() -> ManagementException.invalid(
                        memberList.self() + " has no collection '" + name + "': 'grapevine state' lists them"));
        String collection = type + " '" + name + "'";
        Set<String> keys = keys(type, selection);
        List<String> absent =
                selection.keys().stream().filter(key -> !keys.contains(key)).toList();
        if (!absent.isEmpty()) throw ManagementException.invalid(collection + " has no key " + PeerClient.list(absent));
        if (keys.isEmpty())
            throw ManagementException.invalid("no key of " + collection + " begins with '" + selection.prefix() + "'");
        List<String> risks = new ArrayList<>();
        if (selection.keys().isEmpty()
                && keys.size()
                        == keys(type, new Selection(name, "", "", List.of())).size())
            risks.add("this deletes all of " + collection + ", and cannot be undone");
        if (Namespaces.isControl(type.collection(name))) risks.add(collection + " is Grapevine's own control data");
        if (!health.health().isCurrent())
            risks.add("the replica of " + memberList.self() + " is not current, so others may have newer values");
        String what = type == CollectionType.COUNTER
                ? collection
                : keys.size() + (keys.size() == 1 ? " key" : " keys") + " (" + PeerClient.list(keys) + ") of "
                        + collection;
        return new WritePlan(
                "delete " + what + " on all members",
                risks,
                audit -> type == CollectionType.NODE_STATE
                        ? peers.ask(List.of(name), new PeerRequest.DeleteOwnState(selection, audit))
                                .describeErrors("node state is written only by its owner")
                        : awaitReplication(delete(type, name, keys)));
    }

    private Set<String> keys(CollectionType type, Selection selection) {
        Set<String> keys = new TreeSet<>();
        reports.forEach(
                type.collection(selection.collection()),
                selection.prefix(),
                selection.keys(),
                (key, entry) -> keys.add(key.name()));
        return keys;
    }

    void deleteOwnState(Selection selection) {
        delete(CollectionType.NODE_STATE, memberList.self(), keys(CollectionType.NODE_STATE, selection))
                .join();
    }

    private CompletableFuture<WriteResult> delete(CollectionType type, String name, Set<String> keys) {
        if (type == CollectionType.COUNTER) return state.counter(name).delete();
        StateKey collection = type.collection(name);
        return replica.writeInParts(
                collection,
                keys,
                key -> new StateCommand.Write(
                        new StateKey(collection.owner(), collection.namespace(), key),
                        null,
                        null,
                        type == CollectionType.LWW_MAP));
    }

    private static List<String> awaitReplication(CompletableFuture<WriteResult> write) {
        return write.thenCompose(result -> result.replicatedToAll(TIMEOUT.dividedBy(2)))
                .handle((result, error) -> error == null
                        ? List.<String>of()
                        : List.of(String.valueOf(
                                LocalManagement.rejectionFor(error).getMessage())))
                .completeOnTimeout(
                        List.of("the write is still in progress: follow it with 'grapevine state'"),
                        TIMEOUT.toSeconds(),
                        TimeUnit.SECONDS)
                .join();
    }

    WritePlan planQuota(String collection, long bytes) {
        if (bytes < 0) throw ManagementException.invalid("the quota must not be negative: " + bytes);
        Quotas quotas = replica.machine().quotas();
        StateCommand.Write override = Quotas.override(collection, bytes);
        if (bytes == 0 && !quotas.isOverridden(collection))
            throw ManagementException.invalid("no operator has set a quota of '" + collection
                    + "': 'grapevine state get grapevine/quotas' lists those that are set");
        return new WritePlan(
                bytes == 0
                        ? "reset the quota of '" + collection + "' to that of the application on all members"
                        : "set the quota of '" + collection + "' to " + bytes
                                + " bytes on all members, until it is reset",
                bytes == 0 ? List.of() : risksOfQuota(quotas, collection, bytes),
                audit -> awaitReplication(replica.writeInParts(override.key(), Set.of(collection), name -> override)));
    }

    private static List<String> risksOfQuota(Quotas quotas, String collection, long bytes) {
        long used = quotas.usedBytes(collection);
        List<String> risks = new ArrayList<>();
        if (used == 0) risks.add("no map, set or counter '" + collection + "' has entries: check the name");
        if (bytes < used) risks.add("it takes " + used + " bytes already, so writes that enlarge it will fail");
        if (bytes > quotas.limitBytes())
            risks.add("all collections together may take only " + quotas.limitBytes()
                    + " bytes, so it can leave no room for the others");
        if (Namespaces.isControl(CollectionType.SET.collection(collection)))
            risks.add("'" + collection + "' is Grapevine's own control data");
        return risks;
    }
}
