package dev.grapevine.cli.doctor;

import dev.grapevine.inspect.node.Attempt;
import dev.grapevine.inspect.node.ClientTransport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.MembersReport;
import dev.grapevine.management.Paging;
import dev.grapevine.management.PathsReport;
import dev.grapevine.management.PeersReport;
import dev.grapevine.transport.PathStatus;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Requests to a member that has responded, on the protocol that reached it. Its checks are polled until they finish. */
final class MemberSession {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final long MAX_STALL_NANOS = 15_000_000_000L; // a check with the wan profile takes up to 8 s
    private static final int MAX_PEERS = 1_000_000;

    private final ClientTransport client;
    private final Contact contact;
    private final int run = new SecureRandom().nextInt();

    MemberSession(ClientTransport client, Contact contact) {
        this.client = client;
        this.contact = contact;
    }

    <R extends Record> Attempt<R> ask(ManagementRequest.Diagnostic<R> request) {
        return client.ask(contact.address(), request, contact.needsTcp()).join();
    }

    /** Returns the path from the member to a port of this host; null if the member does not say. */
    @Nullable
    PathStatus checkBack(int port) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < MAX_STALL_NANOS) {
            PathsReport finished =
                    ask(new ManagementRequest.CheckBack(run, port)).report();
            if (finished == null) return null;
            if (!finished.paths().isEmpty()) return finished.paths().getFirst().status();
            Thread.sleep(POLL_INTERVAL);
        }
        return null;
    }

    /** Returns the member's peers; null if it stops responding. */
    @Nullable
    List<PeersReport.Peer> listPeers() {
        Map<String, PeersReport.Peer> peers = new LinkedHashMap<>();
        for (int offset = 0; peers.size() < MAX_PEERS; ) {
            PeersReport page = ask(new ManagementRequest.ListPeers(offset)).report();
            if (page == null) return null;
            for (PeersReport.Peer peer : page.peers()) peers.put(peer.name(), peer);
            if (page.nextOffset() <= offset) return List.copyOf(peers.values());
            offset = page.nextOffset();
        }
        return null;
    }

    /** Returns the failed members that have a successor, as far as the member tells. That request needs TCP. */
    Set<String> listReplaced() {
        Set<String> replaced = new HashSet<>();
        if (!contact.tcp().hasResponse()) return replaced;
        var request = new ManagementRequest.Members("failed", new Paging("", Paging.MAX_LIMIT));
        MembersReport failed =
                client.ask(contact.address(), request, true).join().report();
        if (failed != null)
            for (MembersReport.MemberInfo member : failed.members())
                if (!member.successor().isEmpty()) replaced.add(member.name());
        return replaced;
    }

    /** Returns the paths to these peers by name. Some are missing if the member stops responding. */
    Map<String, PathStatus> checkPeers(List<String> names, IntConsumer progress) throws InterruptedException {
        Map<String, PathStatus> paths = new HashMap<>();
        List<String> remaining = new ArrayList<>(names);
        long progressNanos = System.nanoTime();
        while (!remaining.isEmpty() && System.nanoTime() - progressNanos < MAX_STALL_NANOS) {
            PathsReport finished = ask(new ManagementRequest.CheckPeers(run, window(remaining)))
                    .report();
            if (finished == null) break;
            int before = paths.size();
            for (PathsReport.CheckedPath path : finished.paths())
                if (remaining.remove(path.member())) paths.put(path.member(), path.status());
            progress.accept(paths.size());
            if (paths.size() > before) progressNanos = System.nanoTime();
            else Thread.sleep(POLL_INTERVAL);
        }
        return paths;
    }

    /** Returns the first names that fit in one request. */
    private static List<String> window(List<String> names) {
        int count = 0;
        for (int bytes = 0; count < Math.min(names.size(), ManagementRequest.CheckPeers.MAX_NAMES); count++) {
            bytes += 2 + names.get(count).getBytes(StandardCharsets.UTF_8).length;
            if (bytes > ManagementRequest.Diagnostic.MAX_DATAGRAM_ITEM_BYTES) break;
        }
        return List.copyOf(names.subList(0, count));
    }
}
