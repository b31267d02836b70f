package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.management.IdentityReport;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementMessage;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Diagnostic;
import dev.grapevine.management.PathsReport;
import dev.grapevine.management.PathsReport.CheckedPath;
import dev.grapevine.management.PeersReport;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import dev.grapevine.transport.engine.Delivery;
import dev.grapevine.transport.engine.Source;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.MalformedPacketException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Receives the requests of tools. It answers the {@link Diagnostic} ones, and leaves the others to the node's worker threads. It probes
 * only members and the requester's own, validated host, so it cannot be aimed at a third party.
 */
final class ManagementServer {
    private static final int MAX_RUNNING = 16; // each takes a connection; further checks start when they are repeated
    private static final int MAX_DIAGNOSTIC_BYTES =
            4_096; // above the largest valid one; they are decoded on the event loop
    private static final int MAX_RESULTS = 256;
    private static final int MAX_STREAM_ITEM_BYTES = 32 << 10;

    private record Check(int run, Address to) {}

    private final NodeSettings settings;
    private final Membership membership;
    private final Transport transport;
    private final List<Check> running = new ArrayList<>();
    private final LinkedHashMap<Check, PathStatus> results = new LinkedHashMap<>(); // oldest first
    private @Nullable String version; // null while requests are rejected

    ManagementServer(NodeSettings settings, Membership membership, Transport transport) {
        this.settings = settings;
        this.membership = membership;
        this.transport = transport;
    }

    /** Starts answering, as a node of this software version. */
    void allow(String version) {
        this.version = version;
    }

    void onMessage(ManagementMessage message, Source from, ProtocolDispatcher.NodeContext context) {
        if (message.isResponse() || !transport.hasProvenAddress(from)) return;
        if (ManagementCodec.isOneOf(Diagnostic.class, message.body())) {
            Diagnostic<?> request = decode(message.body());
            if (request == null) transport.reject(from);
            else if (version == null) reply(message, from, ManagementCodec.encodeDisabled());
            else
                reply(
                        message,
                        from,
                        ManagementCodec.encodeResponse(answer(request, version, from, context.epochMillis())));
        } else if (from.exchange() == 0) {
            reply(
                    message,
                    from,
                    ManagementCodec.encodeRejection(ManagementException.refused("this request needs TCP")));
        } else {
            context.publish(new NodeEvent.ManagementRequested(
                    from.exchange(),
                    message,
                    from.replyTo(),
                    from.peer() == null ? null : from.peer().identity()));
        }
    }

    private static @Nullable Diagnostic<?> decode(byte[] request) {
        try {
            return request.length > MAX_DIAGNOSTIC_BYTES
                    ? null
                    : ManagementCodec.decodeRequest(Diagnostic.class, request);
        } catch (MalformedPacketException e) {
            return null;
        }
    }

    private void reply(ManagementMessage request, Source from, byte[] body) {
        ManagementMessage response = new ManagementMessage(request.id(), true, body);
        if (from.exchange() != 0) transport.reply(from.exchange(), new TypedMessage(ManagementMessage.TYPE, response));
        else transport.send(from.replyTo(), ManagementMessage.TYPE, response, Delivery.DIRECT);
    }

    private Record answer(Diagnostic<?> request, String version, Source from, long epochMillis) {
        int maxBytes = from.exchange() == 0 ? Diagnostic.MAX_DATAGRAM_ITEM_BYTES : MAX_STREAM_ITEM_BYTES;
        return switch (request) {
            case ManagementRequest.Identify() -> identity(version, from.replyTo(), epochMillis);
            case ManagementRequest.ListPeers(int offset) -> peers(offset, maxBytes);
            case ManagementRequest.CheckBack(int run, int port) -> {
                PathStatus path = check(new Check(run, from.replyTo().withPort(port)));
                yield new PathsReport(path == null ? List.of() : List.of(CheckedPath.of(path.member(), path)));
            }
            case ManagementRequest.CheckPeers(int run, List<String> names) -> checkPeers(run, names, maxBytes);
        };
    }

    private IdentityReport identity(String version, Address requester, long epochMillis) {
        Member self = membership.self();
        Address alternate = self.alternateAddress();
        return new IdentityReport(
                self.name(),
                self.generation(),
                alternate == null ? List.of(self.address()) : List.of(self.address(), alternate),
                requester,
                version,
                epochMillis,
                settings.transport().mode(),
                settings.transport().maxPacketBytes(),
                settings.transport().encryption(),
                settings.keys() != null,
                settings.transport().tls() != null,
                membership.isJoining(),
                membership.conflictingMember() != null);
    }

    private PeersReport peers(int offset, int maxBytes) {
        Map<String, PathStatus> degraded = new HashMap<>(); // never iterated
        for (PathStatus path : transport.degradedPaths()) degraded.put(path.member(), path);
        List<Member> members = membership.members();
        List<PeersReport.Peer> page = new ArrayList<>();
        int bytes = 0;
        for (int i = offset; i < members.size(); i++) {
            Member member = members.get(i);
            if (member.status() == Status.LEFT || member.name().equals(settings.name())) continue;
            PathStatus path = degraded.get(member.name());
            String relay = path == null ? "" : Objects.requireNonNullElse(path.relay(), "");
            PeersReport.Peer peer =
                    new PeersReport.Peer(member.name(), member.address(), member.status(), path != null, relay);
            bytes += ManagementCodec.sizeBytes(peer);
            if (bytes > maxBytes && !page.isEmpty()) return new PeersReport(page, i);
            page.add(peer);
        }
        return new PeersReport(page, 0);
    }

    private PathsReport checkPeers(int run, List<String> names, int maxBytes) {
        List<CheckedPath> finished = new ArrayList<>();
        int bytes = 0;
        for (String name : names) {
            CheckedPath path = checkPeer(run, name);
            if (path == null) continue;
            bytes += ManagementCodec.sizeBytes(path);
            if (bytes <= maxBytes || finished.isEmpty()) finished.add(path);
        }
        return new PathsReport(finished);
    }

    private @Nullable CheckedPath checkPeer(int run, String name) {
        Member member = membership.member(name);
        // A failed member's address may be another's by now, and that one's answers would say nothing about it.
        if (member == null || !member.equals(membership.memberAt(member.address())))
            return new CheckedPath(name, settings.address(), Reachability.UNKNOWN, Reachability.UNKNOWN, 0, false);
        PathStatus path = check(new Check(run, member.address()));
        return path == null ? null : CheckedPath.of(name, path);
    }

    /** Returns the result of a check, or starts it if there is room and returns null. */
    private @Nullable PathStatus check(Check check) {
        PathStatus result = results.get(check);
        if (result != null || running.size() >= MAX_RUNNING || running.contains(check)) return result;
        boolean hasStarted = transport.checkPath(check.to(), path -> {
            running.remove(check);
            results.put(check, path);
            if (results.size() > MAX_RESULTS) results.pollFirstEntry();
        });
        if (hasStarted) running.add(check);
        return null;
    }
}
