package dev.grapevine.node.management;

import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.HealthReport;
import dev.grapevine.management.HistoryReport;
import dev.grapevine.management.KeysReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.management.TopicsReport;
import java.util.Map;

/**
 * What a member asks others to answer an operator. Each answers only for itself. The records are the wire format, see {@link ManagementCodec}.
 *
 * @param <R> the response
 */
sealed interface PeerRequest<R extends Record> {
    record Done() {}

    record OwnHealth() implements PeerRequest<HealthReport.MemberHealth> {}

    record OwnHistory() implements PeerRequest<HistoryReport> {}

    record OwnEvidence(String member) implements PeerRequest<MemberReports.Account> {}

    record OwnFailureTimes() implements PeerRequest<Replacements.FailureTimes> {}

    record OwnRings(String key) implements PeerRequest<RingReports.OpenRings> {}

    record OwnTopics(String topic, Paging paging) implements PeerRequest<TopicsReport> {}

    record OwnCoordination(ManagementRequest.Coordination request) implements PeerRequest<CoordinationReport> {}

    /** @param forWrite whether a member that allows no writes rejects it */
    record OwnKeys(boolean forWrite) implements PeerRequest<KeysReport.MemberKeys> {}

    /** A member's part in a write that another has checked. */
    sealed interface Write extends PeerRequest<Done> {
        Audit audit();
    }

    /** What the log says about a write. */
    record Audit(String caller, String plan) {}

    record RemoveMember(String member, Audit audit) implements Write {}

    record DeleteOwnState(ManagementRequest.Selection selection, Audit audit) implements Write {}

    /** @param wrapped see {@link KeyRotation#wrap} */
    record InstallOwnKey(Map<String, String> wrapped, Audit audit) implements Write {}

    record ControlOwnJob(ManagementRequest.ControlJob request, Audit audit) implements Write {}

    record ReleaseOwnLock(ManagementRequest.ReleaseLock request, Audit audit) implements Write {}

    record UseOwnKey(String fingerprint, Audit audit) implements Write {}

    record RemoveOwnKey(String fingerprint, Audit audit) implements Write {}
}
