package dev.grapevine.node.management;

import dev.grapevine.RejectedException;
import dev.grapevine.StateBackup;
import dev.grapevine.management.ExportReport;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.SetAsideReport;
import dev.grapevine.node.backup.ExportPage;
import dev.grapevine.node.backup.ImportPlan;
import dev.grapevine.node.backup.LocalStateBackup;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.state.CollectionType;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Plans an operator's imports and puts, and what becomes of the state that was set aside. */
record StateImports(MemberList memberList, LocalStateBackup backup, StateReports reports, Uploads uploads) {
    // Together they are less than the time for which a tool waits.
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration TIMEOUT = Duration.ofSeconds(12);

    ExportReport export(ManagementRequest.Export request) {
        ExportPage page = request.ofSetAside()
                ? backup.exportSetAsidePage(request.collections(), request.from())
                : backup.exportPage(request.collections(), request.from());
        boolean isCurrent = request.ofSetAside() || backup.isExportCurrent(request.from());
        return new ExportReport(memberList.self(), isCurrent, page.text(), page.keys(), page.next());
    }

    SetAsideReport listSetAside() {
        return new SetAsideReport(
                memberList.self(),
                backup.setAside().stream()
                        .map(row -> new SetAsideReport.SetAsideInfo(
                                row.collection(),
                                row.type(),
                                row.keys(),
                                row.lostKeys(),
                                row.reason(),
                                row.since().toString()))
                        .toList());
    }

    WritePlan planImport(ManagementRequest.Import request) {
        try (InputStream in = uploads.open(request.upload())) {
            Supplier<ImportPlan> planner = backup.read(in, existing(request.overwrites()));
            if (request.mode() != ManagementRequest.Mode.DRY_RUN) uploads.remove(request.upload());
            return plan(planner, "import", "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    WritePlan planPut(ManagementRequest.Put request) {
        String name = request.collection();
        boolean hasKey = !request.key().isEmpty();
        String type = reports.typeOf(new ManagementRequest.Selection(name, request.type(), "", List.of()))
                .map(CollectionType::toString)
                .orElse(request.type());
        if (type.isEmpty() && !hasKey)
            throw ManagementException.invalid(
                    "there is no set or counter '" + name + "': give a key and a value, or choose one with --type");
        if (type.isEmpty()) type = CollectionType.LWW_MAP.toString();
        if (type.equals(CollectionType.NODE_STATE.toString()))
            throw ManagementException.invalid("'" + name + "' is node state, which only its member writes");
        boolean isMap = !type.equals(CollectionType.SET.toString()) && !type.equals(CollectionType.COUNTER.toString());
        if (isMap != hasKey)
            throw ManagementException.invalid(
                    type + " '" + name + "' takes " + (isMap ? "a key and a value" : "a value without a key"));
        try (InputStream in = uploads.open(request.upload())) {
            String key = hasKey ? request.key().getFirst() : "";
            return plan(
                    backup.readValue(type, name, key, in.readAllBytes(), request.timeToLiveMillis()),
                    hasKey ? "put '" + key + "'" : "put",
                    "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    WritePlan planImportSetAside(ManagementRequest.ImportSetAside request) {
        return plan(
                backup.readSetAside(request.collections(), existing(request.overwrites())),
                "import what " + memberList.self() + " has set aside",
                "; keys that the cluster has deleted come back; then " + describeDiscard(request.collections()));
    }

    WritePlan planDiscardSetAside(List<String> collections) {
        return new WritePlan(describeDiscard(collections), List.of(), audit -> {
            backup.discardSetAside(collections.toArray(String[]::new));
            return List.of();
        });
    }

    private String describeDiscard(List<String> collections) {
        Map<String, Long> keys = new TreeMap<>();
        for (StateBackup.SetAside row : backup.setAside()) keys.merge(row.collection(), row.keys(), Long::sum);
        if (keys.isEmpty() || !keys.keySet().containsAll(collections))
            throw ManagementException.invalid(memberList.self() + " has set aside "
                    + (keys.isEmpty() ? "nothing" : "only " + PeerClient.list(keys.keySet())));
        if (!collections.isEmpty()) keys.keySet().retainAll(collections);
        long total = keys.values().stream().mapToLong(Long::longValue).sum();
        return "discard what " + memberList.self() + " has set aside of " + PeerClient.list(keys.keySet()) + ": "
                + total + (total == 1 ? " key" : " keys");
    }

    private static StateBackup.Existing existing(boolean overwrites) {
        return overwrites ? StateBackup.Existing.OVERWRITE : StateBackup.Existing.KEEP;
    }

    private WritePlan plan(Supplier<ImportPlan> planner, String verb, String afterwards) {
        List<String> risks = new ArrayList<>();
        boolean hasCaughtUp = backup.catchUp(CATCH_UP_TIMEOUT)
                .handle((done, error) -> error == null)
                .join();
        if (!hasCaughtUp || !backup.isCurrent())
            risks.add("the replica of " + memberList.self() + " is not current, so others may have newer values");
        ImportPlan plan;
        try {
            plan = planner.get();
        } catch (RejectedException doesNotFit) {
            throw ManagementException.invalid(String.valueOf(doesNotFit.getMessage()));
        }
        List<String> collections = new ArrayList<>();
        for (StateKey key : plan.collections()) {
            collections.add(CollectionType.of(key).orElseThrow() + " '" + Namespaces.collectionOf(key) + "'");
            if (!Namespaces.isUserData(key)) risks.add(collections.getLast() + " is Grapevine's own control data");
        }
        return new WritePlan(
                verb + (collections.isEmpty() ? "" : " into " + PeerClient.list(collections)) + ": "
                        + describe(plan.outcome()) + afterwards,
                risks,
                audit -> failuresOf(backup.apply(plan, TIMEOUT)));
    }

    private static String describe(StateBackup.Imported keys) {
        return "add " + keys.added() + (keys.added() == 1 ? " key" : " keys") + ", overwrite " + keys.overwritten()
                + (keys.kept() == 0 ? "" : ", keep the cluster's value of " + keys.kept())
                + (keys.unchanged() == 0 ? "" : ", skip " + keys.unchanged() + " unchanged")
                + (keys.expired() == 0 ? "" : ", skip " + keys.expired() + " expired");
    }

    private static List<String> failuresOf(CompletableFuture<?> running) {
        return running.handle((result, error) -> error == null
                        ? List.<String>of()
                        : List.of(String.valueOf(
                                LocalManagement.rejectionFor(error).getMessage())))
                .completeOnTimeout(
                        List.of("the import is still in progress: follow it with 'grapevine state'"),
                        TIMEOUT.toSeconds() + 1,
                        TimeUnit.SECONDS)
                .join();
    }
}
