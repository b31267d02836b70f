package dev.grapevine.node.management;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.ServiceRegistry;
import dev.grapevine.core.Address;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.ManagementRequest.Selection;
import dev.grapevine.management.Paging;
import dev.grapevine.management.WritableReport;
import dev.grapevine.management.WriteReport;
import dev.grapevine.node.backup.LocalStateBackup;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.keys.LocalKeyring;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.node.state.LocalReplicatedState;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.topic.PublishBuffer;
import dev.grapevine.runtime.ExternalInstance;
import dev.grapevine.stack.NodeMachine;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/** Answers operators, and the members that ask on their behalf. Every write passes here to be authorized and logged. */
public final class LocalManagement {

    /**
     * Who has sent a request.
     *
     * @param isTrusted false if it may be anybody on the network
     */
    record Caller(String description, boolean isTrusted) {}

    private final MemberList memberList;
    private final HealthMonitor health;
    private final Supplier<Map<String, Long>> metrics;
    private final Supplier<? extends ServiceRegistry> services;
    private final Address address;
    private final boolean allowsWrites;
    private final Replacements replacements;
    private final MemberReports members;
    private final RingReports rings;
    private final MemberRemoval removal;
    private final StateReports state;
    private final StateRepairs repairs;
    private final VerifyRuns verifications;
    private final StateImports imports;
    private final TopicReports topics;
    private final CoordinationReports groups;
    private final KeyRotation ownKeys;
    private final ClusterKeyring keys;
    private volatile Supplier<List<ExternalInstance>> externalServices = List::of;

    public LocalManagement(
            MemberList memberList,
            HealthMonitor health,
            Supplier<Map<String, Long>> metrics,
            Supplier<? extends ServiceRegistry> services,
            LocalReplicatedState replicated,
            LocalStateBackup backup,
            NodeMachine machine,
            RingRegistry openRings,
            PublishBuffer published,
            Supplier<? extends List<?>> extensions,
            LocalKeyring keyring,
            boolean allowsWrites) {
        this.memberList = memberList;
        this.health = health;
        this.metrics = metrics;
        this.services = services;
        this.allowsWrites = allowsWrites;
        Replica replica = replicated.replica();
        address = replica.driver().address();
        PeerClient peers = new PeerClient(memberList, replica.driver(), this::answer);
        replacements = new Replacements(
                memberList,
                services,
                peers,
                names -> replica.driver().read(() -> machine.membership().listedSince(names)));
        members = new MemberReports(memberList, health, services, peers, replacements);
        rings = new RingReports(memberList, openRings, () -> replica.driver().read(machine::ringViews), peers);
        removal = new MemberRemoval(memberList, rings, peers);
        state = new StateReports(memberList, health, replica);
        verifications = new VerifyRuns(replicated);
        repairs = new StateRepairs(memberList, health, replicated, replica, state, peers);
        // Escapes can double the size of a value.
        Uploads uploads =
                new Uploads(replica.driver(), 2 * replica.machine().settings().maxBytes());
        imports = new StateImports(memberList, backup, state, uploads);
        topics = new TopicReports(memberList, replica.listeners(), published, peers);
        groups = new CoordinationReports(memberList, extensions, peers);
        ownKeys = new KeyRotation(memberList, keyring, machine.settings());
        keys = new ClusterKeyring(ownKeys, peers);
    }

    public void reportExternalServices(Supplier<List<ExternalInstance>> instances) {
        externalServices = instances;
    }

    /** Returns the rejection that tells an operator of this failure. */
    static ManagementException rejectionFor(Throwable failure) {
        return switch (failure) {
            case ManagementException rejection -> rejection;
            case CompletionException wrapper -> rejectionFor(Objects.requireNonNull(wrapper.getCause()));
            case IllegalArgumentException invalid -> ManagementException.invalid(String.valueOf(invalid.getMessage()));
            default -> ManagementException.refused(Objects.toString(failure.getMessage(), failure.toString()));
        };
    }

    /** Returns a view for a caller in this process, whom the log describes so. */
    public Management as(String caller) {
        return as(new Caller(Objects.requireNonNull(caller, "caller must not be null"), true));
    }

    /** Returns a view whose requests are those of this caller. */
    Management as(Caller caller) {
        return new Management() {
            @Override
            @SuppressWarnings("unchecked") // a response has the type that its request declares
            public <R extends Record> R ask(ManagementRequest<R> request) {
                try {
                    return (R) serve(request, caller);
                } catch (RuntimeException e) {
                    ManagementException rejection = rejectionFor(e);
                    if (request instanceof ManagementRequest.Write || request instanceof ManagementRequest.Upload)
                        audit(
                                caller.description,
                                "was refused " + request.getClass().getSimpleName() + ": " + rejection.getMessage());
                    throw rejection;
                }
            }
        };
    }

    private Record serve(ManagementRequest<?> request, Caller caller) {
        return switch (request) {
            case ManagementRequest.Health(boolean all) -> members.health(all);
            case ManagementRequest.Members(String status, Paging paging) -> members.list(status, paging);
            case ManagementRequest.Overview(String member) -> members.overview(member, address, metrics.get());
            case ManagementRequest.History(String member) -> members.history(member);
            case ManagementRequest.Writable() -> {
                authorize(caller);
                yield new WritableReport(memberList.self());
            }
            case ManagementRequest.Why(String member) -> members.why(member);
            case ManagementRequest.Rings(String ring, String key) -> rings.report(ring, key);
            case ManagementRequest.State(String prefix, Paging paging) -> state.collections(prefix, paging);
            case ManagementRequest.Entries(Selection selection, Paging paging) -> state.entries(selection, paging);
            case ManagementRequest.Topics(String topic, Paging paging) -> topics.report(topic, paging);
            case ManagementRequest.Services(String service, Paging paging) ->
                ServiceReports.report(
                        memberList.self(),
                        services.get(),
                        externalServices.get(),
                        health.health().isCurrent(),
                        replacements.successors().keySet(),
                        service,
                        paging);
            case ManagementRequest.Coordination list -> groups.report(list);
            case ManagementRequest.VerifyState verify -> verifications.poll(memberList.self(), verify);
            case ManagementRequest.Keys() -> keys.list();
            case ManagementRequest.Export export -> imports.export(export);
            case ManagementRequest.ListSetAside() -> imports.listSetAside();
            case ManagementRequest.Upload upload -> {
                authorize(caller);
                yield imports.uploads().add(upload);
            }
            case ManagementRequest.Diagnostic<?> diagnostic ->
                throw ManagementException.invalid("only a tool on the network can ask this");
            case ManagementRequest.Write write -> write(write, caller);
        };
    }

    private void authorize(Caller caller) {
        checkWritable();
        if (!caller.isTrusted)
            throw ManagementException.refused(memberList.self()
                    + " accepts plaintext, so it takes writes only from its own host: run the command there, with --addr "
                    + (address.isWildcard() ? Address.loopback(address.port()) : address));
    }

    private WriteReport write(ManagementRequest.Write write, Caller caller) {
        authorize(caller);
        WritePlan plan = plan(write);
        boolean isSafe = plan.risks().isEmpty();
        boolean applies = write.mode() == Mode.FORCE || write.mode() == Mode.IF_SAFE && isSafe;
        if (write.mode() != Mode.DRY_RUN)
            audit(
                    caller.description,
                    (isSafe ? "ordered: " : applies ? "forced: " : "was refused: ")
                            + plan.description()
                            + (isSafe ? "" : "; risks: " + String.join("; ", plan.risks())));
        List<String> failures = applies
                ? plan.action().apply(new PeerRequest.Audit(caller.description, plan.description()))
                : List.of();
        for (String failure : failures) audit(caller.description, "was told: " + failure);
        return new WriteReport(
                memberList.self(), plan.description(), plan.risks(), applies, failures, plan.nextSteps());
    }

    private WritePlan plan(ManagementRequest.Write write) {
        return switch (write) {
            case ManagementRequest.ForceLeave leave -> removal.plan(leave.members());
            case ManagementRequest.Delete delete -> repairs.planDelete(delete.selection());
            case ManagementRequest.SetQuota quota -> repairs.planQuota(quota.collection(), quota.bytes());
            case ManagementRequest.Import input -> imports.planImport(input);
            case ManagementRequest.Put put -> imports.planPut(put);
            case ManagementRequest.ImportSetAside input -> imports.planImportSetAside(input);
            case ManagementRequest.DiscardSetAside discard -> imports.planDiscardSetAside(discard.collections());
            case ManagementRequest.ControlJob control -> groups.plan(control);
            case ManagementRequest.ReleaseLock release -> groups.plan(release);
            case ManagementRequest.InstallKey install -> keys.planInstall(install.key());
            case ManagementRequest.UseKey use -> keys.planUse(use.fingerprint());
            case ManagementRequest.RemoveKey remove -> keys.planRemove(remove.fingerprint());
        };
    }

    /** Answers another member. */
    Record servePeer(PeerRequest<?> request, String peer) {
        if (request instanceof PeerRequest.Write write)
            audit(
                    write.audit().caller() + " through " + peer,
                    (allowsWrites ? "ordered: " : "was refused: ")
                            + write.audit().plan());
        return answer(request);
    }

    private Record answer(PeerRequest<?> request) {
        return switch (request) {
            case PeerRequest.OwnHealth() -> members.ownHealth();
            case PeerRequest.OwnHistory() -> health.history();
            case PeerRequest.OwnEvidence(String member) -> members.ownAccount(member);
            case PeerRequest.OwnFailureTimes() -> replacements.ownFailureTimes();
            case PeerRequest.OwnRings(String key) -> rings.own(key);
            case PeerRequest.OwnTopics(String topic, Paging paging) -> topics.own(topic, paging);
            case PeerRequest.OwnCoordination list -> groups.own(list.request());
            case PeerRequest.OwnKeys(boolean forWrite) -> {
                if (forWrite) checkWritable();
                yield ownKeys.describe();
            }
            case PeerRequest.Write write -> {
                checkWritable();
                apply(write);
                yield new PeerRequest.Done();
            }
        };
    }

    private void apply(PeerRequest.Write write) {
        switch (write) {
            case PeerRequest.RemoveMember remove -> removal.removeHere(remove.member());
            case PeerRequest.DeleteOwnState delete -> repairs.deleteOwnState(delete.selection());
            case PeerRequest.ControlOwnJob control -> groups.controlHere(control.request());
            case PeerRequest.ReleaseOwnLock release -> groups.releaseHere(release.request());
            case PeerRequest.InstallOwnKey install -> ownKeys.install(install.wrapped());
            case PeerRequest.UseOwnKey use -> ownKeys.use(use.fingerprint());
            case PeerRequest.RemoveOwnKey remove -> ownKeys.remove(remove.fingerprint());
        }
    }

    private void checkWritable() {
        if (!allowsWrites)
            throw ManagementException.refused(
                    "writes are off on " + memberList.self() + ": start it with the setting allow-management-writes");
    }

    private void audit(String caller, String event) {
        LOG.info(
                "{}: audit: {}",
                memberList.self(),
                (caller + " " + event).replaceAll("\\p{Cc}", "?")); // a key must not forge a line
    }
}
