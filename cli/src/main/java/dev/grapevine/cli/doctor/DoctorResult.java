package dev.grapevine.cli.doctor;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code grapevine doctor}. The components are the keys of the {@code --json} output, in order.
 *
 * @param address the address that was checked; null if the name did not resolve
 * @param member the name of the member there; null if it is unknown
 * @param healthy whether no check is degraded or failed
 * @param peerCount the other members that it knows, except for replaced ones; null if that is unknown
 * @param peers those whose paths were checked
 */
record DoctorResult(
        String target,
        @Nullable String address,
        @Nullable String member,
        boolean healthy,
        List<Finding> checks,
        @Nullable Integer peerCount,
        List<PeerPath> peers) {
    /**
     * The path from the member to one of its peers.
     *
     * @param udp {@code works}, {@code blocked} or {@code unknown}; likewise {@code tcp}
     * @param maxPacketBytes the largest UDP payload that passed; 0 for none
     * @param relay the member that relays the traffic; null for none
     */
    record PeerPath(
            String member,
            String address,
            String status,
            String udp,
            String tcp,
            int maxPacketBytes,
            boolean mtuReduced,
            @Nullable String relay) {}

    Page page() {
        Page page = new Page(member == null ? target : member + " at " + target);
        for (Finding finding : checks) {
            String status = "%-8s".formatted(finding.status());
            String painted = finding.hasProblem()
                    ? Output.red(status)
                    : finding.status().equals("ok") ? Output.green(status) : Output.faint(status);
            String subject = finding.peer() == null ? finding.check() : "peer " + finding.peer();
            String remedy = finding.remedy() == null ? "" : ". " + finding.remedy();
            page.plain("%s  %-18s  %s%s".formatted(painted, subject, finding.detail(), remedy));
        }
        return page;
    }
}
