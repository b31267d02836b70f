package dev.grapevine.cli.doctor;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.node.ClientTransport;
import dev.grapevine.management.IdentityReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.PeersReport;
import dev.grapevine.membership.Status;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.TransportSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the checks of one address, after the first {@link Contact}. */
final class Examination {
    /** The checks that follow name resolution, in the order in which they are shown. */
    static final List<String> CHECKS = List.of(
            "udp",
            "tcp",
            "mtu",
            "udp-back",
            "tcp-back",
            "mtu-back",
            "cluster",
            "key",
            "tls",
            "version",
            "advertised-address",
            "clock",
            "peers");

    private static final int CLOCK_SAMPLES = 4;

    private final ClientTransport.Settings settings;
    private final int port;
    private final Contact contact;
    private final List<Finding> findings = new ArrayList<>();
    private @Nullable PeerFindings peers;

    /** @param port the local port that the member tries to reach; 0 for any */
    Examination(ClientTransport.Settings settings, int port, Contact contact) {
        this.port = port;
        this.settings = settings;
        this.contact = contact;
    }

    /** Runs all checks that are possible; the others are missing from {@link #findings}. */
    void run(int maxPeers, Output output) throws IOException, InterruptedException {
        String refusal = contact.refusal();
        if (refusal != null && !contact.hasResponse()) {
            findings.add(Finding.ok("tcp", "connected"));
            findings.add(IdentityFindings.refused(refusal, settings));
            return;
        }
        IdentityFindings identityFindings = new IdentityFindings(contact, settings);
        findings.addAll(List.of(
                PathFindings.tcp(contact),
                identityFindings.cluster(),
                identityFindings.key(),
                identityFindings.tls(),
                identityFindings.version()));
        IdentityReport identity = contact.identity();
        int maxPacketBytes = identity == null ? TransportSettings.DEFAULT.maxPacketBytes() : identity.maxPacketBytes();
        boolean usesUdp = identity == null || identity.mode() != TransportMode.TCP;
        if (usesUdp) findings.add(PathFindings.udp(contact));
        else
            for (String check : List.of("udp", "mtu", "udp-back", "mtu-back"))
                findings.add(Finding.skipped(check, "the member has transport=tcp"));
        if (!contact.hasResponse()) return;
        try (ClientTransport client =
                ClientTransport.listening(settings, 0, TransportSettings.DEFAULT.withMaxPacketBytes(maxPacketBytes))) {
            CompletableFuture<PathStatus> path = contact.needsTcp() ? null : client.checkPath(contact.address());
            if (identity != null) {
                MemberSession session = new MemberSession(client, contact);
                checkBack(session, identity, usesUdp);
                findings.add(clock(session));
                findings.add(advertisedAddress(client, identity));
                checkPeers(session, identity, maxPeers, output);
            }
            if (usesUdp) findings.add(PathFindings.mtu("mtu", path == null ? null : path.join()));
        }
    }

    private void checkBack(MemberSession session, IdentityReport identity, boolean usesUdp)
            throws IOException, InterruptedException {
        boolean isFirstStage = identity.encryption() == EncryptionMode.ACCEPT;
        boolean probesWithTls = identity.hasTls() && !isFirstStage;
        boolean probesWithKey = identity.hasKey() && identity.hasTls() == isFirstStage;
        if (probesWithTls && settings.tls() == null || probesWithKey && settings.keys() == null) {
            for (String check : List.of("udp-back", "tcp-back", "mtu-back"))
                findings.add(Finding.unknown(
                        check,
                        "needs " + (probesWithTls ? "a certificate" : "the key")
                                + ", because the member's probes are encrypted"));
            return;
        }
        PathStatus path;
        // A port that has sent nothing, or a stateful firewall would take the member's probes for replies.
        try (ClientTransport listener = ClientTransport.listening(
                settings,
                port,
                new TransportSettings(TransportMode.AUTO, identity.maxPacketBytes(), identity.encryption(), null))) {
            path = session.checkBack(listener.port());
        }
        if (path == null) return;
        boolean isTranslated = !isOwn(identity.requester())
                || identity.requester().isLoopback() && !contact.address().isLoopback();
        if (usesUdp) {
            findings.add(back(PathFindings.udpBlocked("udp-back", path.address()), path.udp(), path, isTranslated));
            findings.add(PathFindings.mtu("mtu-back", path));
        }
        findings.add(back(PathFindings.tcpBlocked("tcp-back", path.address()), path.tcp(), path, isTranslated));
    }

    private Finding back(Finding blocked, Reachability reachability, PathStatus path, boolean isTranslated) {
        if (reachability == Reachability.WORKS)
            return Finding.ok(blocked.check(), "the member reaches " + path.address());
        if (isTranslated)
            return Finding.unknown(
                    blocked.check(),
                    "a NAT or proxy hides this host, which appears as "
                            + path.address().host());
        if (port != 0) return blocked;
        return Finding.degraded(
                blocked.check(),
                String.valueOf(blocked.cause()),
                "the member's " + blocked.detail(),
                "Let the member reach this host; if only the gossip port is open here, test that with --port");
    }

    private static boolean isOwn(Address address) throws IOException {
        return address.isLoopback()
                || NetworkInterface.getByInetAddress(InetAddress.getByAddress(address.ip())) != null;
    }

    private static Finding clock(MemberSession session) {
        return ClockOffset.judge(Stream.generate(() -> session.ask(new ManagementRequest.Identify()))
                .limit(CLOCK_SAMPLES)
                .takeWhile(attempt -> attempt.report() != null)
                .toList());
    }

    private Finding advertisedAddress(ClientTransport client, IdentityReport identity) {
        String check = "advertised-address";
        String remedy = "Set advertise to the address at which the other members reach this one";
        if (identity.advertised().contains(contact.address()))
            return Finding.ok(check, contact.address().toString());
        for (Address advertised : identity.advertised()) {
            Contact other = Contact.with(advertised, client);
            IdentityReport there = other.identity();
            if (there != null && there.name().equals(identity.name()) && there.generation() == identity.generation())
                return Finding.ok(check, advertised + " leads to the same process");
            if (other.hasBytes())
                return Finding.failed(
                        check,
                        "advertised-other-process",
                        advertised + " leads to " + (there == null ? "another process" : there.name()),
                        remedy);
        }
        return Finding.failed(
                check,
                "advertised-unreachable",
                "no answer from "
                        + String.join(
                                " or ",
                                identity.advertised().stream()
                                        .map(Address::toString)
                                        .toList()),
                remedy + ", unless this host is outside their network");
    }

    private void checkPeers(MemberSession session, IdentityReport identity, int maxPeers, Output output)
            throws InterruptedException {
        if (identity.hasNameConflict()) {
            findings.add(Finding.failed(
                    "peers",
                    "name-conflict",
                    "another member has the name " + identity.name(),
                    "Give each a unique name"));
            return;
        }
        if (identity.isJoining()) {
            findings.add(Finding.failed(
                    "peers",
                    "not-joined",
                    "none of the member's seeds has responded",
                    "Run doctor from its host to a seed"));
            return;
        }
        List<PeersReport.Peer> all = session.listPeers();
        if (all == null) return;
        // Killed pods stay failed for days. As in 'health --all', those that were replaced are no fault.
        Set<String> replaced =
                all.stream().anyMatch(peer -> peer.status() == Status.FAILED) ? session.listReplaced() : Set.of();
        List<PeersReport.Peer> current =
                all.stream().filter(peer -> !replaced.contains(peer.name())).toList();
        List<PeersReport.Peer> chosen = PeerFindings.choose(current, maxPeers);
        try (Progress progress = output.progress("peers", chosen.size()).withLogLines()) {
            List<String> names = chosen.stream().map(PeersReport.Peer::name).toList();
            peers = new PeerFindings(current.size(), chosen, session.checkPeers(names, progress::stepTo));
            findings.addAll(peers.findings());
        }
    }

    /** Returns the findings in the order of {@link #CHECKS}, followed by those about single peers. */
    List<Finding> findings() {
        List<Finding> ordered = new ArrayList<>();
        for (String check : CHECKS)
            ordered.add(findings.stream()
                    .filter(finding -> finding.check().equals(check))
                    .findFirst()
                    .orElseGet(() -> missing(check)));
        findings.stream().filter(finding -> finding.peer() != null).forEach(ordered::add);
        return ordered;
    }

    private Finding missing(String check) {
        if (!contact.hasResponse()) return Finding.unknown(check, "needs a response from the member");
        if (contact.identity() == null) return Finding.unknown(check, "inspection is disabled on the member");
        return check.equals("peers")
                ? PeerFindings.noResponse("the member has stopped responding")
                : Finding.unknown(check, "the member has stopped responding");
    }

    /** Returns null if the peers were not checked. */
    @Nullable
    PeerFindings peers() {
        return peers;
    }
}
