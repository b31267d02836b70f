package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.stack.Diagnosis.Body;
import dev.grapevine.swim.Membership;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import dev.grapevine.transport.engine.Delivery;
import dev.grapevine.transport.engine.Source;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.transport.engine.TypedMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@link Diagnosis} requests. It probes only members and the requester's own, validated host, so it cannot be
 * aimed at a third party.
 */
final class DiagnosisServer {
    private static final int MAX_RUNNING = 16; // each takes a connection; further checks start when they are repeated
    private static final int MAX_RESULTS = 256;
    private static final int MAX_STREAM_ITEM_BYTES = 32 << 10;

    private record Check(int run, Address to) {}

    private final NodeSettings settings;
    private final Membership membership;
    private final Transport transport;
    private final List<Check> running = new ArrayList<>();
    private final LinkedHashMap<Check, PathStatus> results = new LinkedHashMap<>(); // oldest first
    private @Nullable String version; // null while requests are rejected

    DiagnosisServer(NodeSettings settings, Membership membership, Transport transport) {
        this.settings = settings;
        this.membership = membership;
        this.transport = transport;
    }

    /** Starts answering, as a node of this software version. */
    void allow(String version) {
        this.version = version;
    }

    void onMessage(Diagnosis message, Source from, long epochMillis) {
        if (!transport.hasProvenAddress(from) || !(message.body() instanceof Diagnosis.Request request)) return;
        Diagnosis response = new Diagnosis(message.id(), respond(request, from, epochMillis));
        if (from.exchange() != 0) transport.reply(from.exchange(), new TypedMessage(Diagnosis.TYPE, response));
        else transport.send(from.replyTo(), Diagnosis.TYPE, response, Delivery.DIRECT);
    }

    private Body respond(Diagnosis.Request request, Source from, long epochMillis) {
        if (version == null) return new Diagnosis.Rejected();
        int maxBytes = from.exchange() == 0 ? Diagnosis.MAX_DATAGRAM_ITEM_BYTES : MAX_STREAM_ITEM_BYTES;
        return switch (request) {
            case Diagnosis.Identify() -> identity(version, from.replyTo(), epochMillis);
            case Diagnosis.ListPeers(int offset) -> peers(offset, maxBytes);
            case Diagnosis.CheckBack(int run, int port) -> {
                PathStatus path = check(new Check(run, from.replyTo().withPort(port)));
                yield new Diagnosis.Paths(path == null ? List.of() : List.of(path));
            }
            case Diagnosis.CheckPeers(int run, List<String> names) -> checkPeers(run, names, maxBytes);
        };
    }

    private Body identity(String version, Address requester, long epochMillis) {
        Member self = membership.self();
        Address alternate = self.alternateAddress();
        return new Diagnosis.Identity(
                self.name(),
                self.generation(),
                alternate == null ? List.of(self.address()) : List.of(self.address(), alternate),
                requester,
                version,
                epochMillis,
                settings.transport(),
                settings.keys() != null,
                membership.isJoining(),
                membership.conflictingMember() != null,
                settings.transport().tls() != null);
    }

    private Body peers(int offset, int maxBytes) {
        Map<String, PathStatus> degraded = new HashMap<>(); // never iterated
        for (PathStatus path : transport.degradedPaths()) degraded.put(path.member(), path);
        List<Member> members = membership.members();
        List<Diagnosis.Peer> page = new ArrayList<>();
        int bytes = 0;
        for (int i = offset; i < members.size(); i++) {
            Member member = members.get(i);
            if (member.status() == Status.LEFT || member.name().equals(settings.name())) continue;
            PathStatus path = degraded.get(member.name());
            String relay = path == null ? "" : Objects.requireNonNullElse(path.relay(), "");
            Diagnosis.Peer peer =
                    new Diagnosis.Peer(member.name(), member.address(), member.status(), path != null, relay);
            bytes += peer.sizeBytes();
            if (bytes > maxBytes && !page.isEmpty()) return new Diagnosis.Peers(page, i);
            page.add(peer);
        }
        return new Diagnosis.Peers(page, 0);
    }

    private Body checkPeers(int run, List<String> names, int maxBytes) {
        List<PathStatus> finished = new ArrayList<>();
        int bytes = 0;
        for (String name : names) {
            PathStatus path = checkPeer(run, name);
            if (path == null) continue;
            bytes += Diagnosis.sizeBytes(path);
            if (bytes <= maxBytes || finished.isEmpty()) finished.add(path);
        }
        return new Diagnosis.Paths(finished);
    }

    private @Nullable PathStatus checkPeer(int run, String name) {
        Member member = membership.member(name);
        // A failed member's address may be another's by now, and that one's answers would say nothing about it.
        if (member == null || !member.equals(membership.memberAt(member.address())))
            return new PathStatus(name, settings.address(), Reachability.UNKNOWN, Reachability.UNKNOWN, 0, false, null);
        PathStatus path = check(new Check(run, member.address()));
        return path == null
                ? null
                : new PathStatus(
                        name, path.address(), path.udp(), path.tcp(), path.maxPacketBytes(), path.isMtuReduced(), null);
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
