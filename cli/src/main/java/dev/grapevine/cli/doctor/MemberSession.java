package dev.grapevine.cli.doctor;

import dev.grapevine.stack.Diagnosis;
import dev.grapevine.transport.PathStatus;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Requests to a member that has responded, on the protocol that reached it. Its checks are polled until they finish. */
final class MemberSession {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final long MAX_STALL_NANOS = 15_000_000_000L; // a check with the wan profile takes up to 8 s
    private static final int MAX_PEERS = 1_000_000;

    private final Client client;
    private final Contact contact;
    private final int run = new SecureRandom().nextInt();

    MemberSession(Client client, Contact contact) {
        this.client = client;
        this.contact = contact;
    }

    Attempt ask(Diagnosis.Request request) {
        return client.ask(contact.address(), request, contact.needsTcp()).join();
    }

    /** Returns the path from the member to a port of this host; null if the member does not say. */
    @Nullable
    PathStatus checkBack(int port) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < MAX_STALL_NANOS) {
            if (!(ask(new Diagnosis.CheckBack(run, port)).response() instanceof Diagnosis.Paths finished)) return null;
            if (!finished.paths().isEmpty()) return finished.paths().getFirst();
            Thread.sleep(POLL_INTERVAL);
        }
        return null;
    }

    /** Returns the member's peers; null if it stops responding. */
    @Nullable
    List<Diagnosis.Peer> listPeers() {
        Map<String, Diagnosis.Peer> peers = new LinkedHashMap<>();
        for (int offset = 0; peers.size() < MAX_PEERS; ) {
            if (!(ask(new Diagnosis.ListPeers(offset)).response() instanceof Diagnosis.Peers page)) return null;
            for (Diagnosis.Peer peer : page.peers()) peers.put(peer.name(), peer);
            if (page.nextOffset() <= offset) return List.copyOf(peers.values());
            offset = page.nextOffset();
        }
        return null;
    }

    /** Returns the paths to these peers by name. Some are missing if the member stops responding. */
    Map<String, PathStatus> checkPeers(List<String> names, IntConsumer progress) throws InterruptedException {
        Map<String, PathStatus> paths = new HashMap<>();
        List<String> remaining = new ArrayList<>(names);
        long progressNanos = System.nanoTime();
        while (!remaining.isEmpty() && System.nanoTime() - progressNanos < MAX_STALL_NANOS) {
            if (!(ask(new Diagnosis.CheckPeers(run, window(remaining))).response() instanceof Diagnosis.Paths finished))
                break;
            int before = paths.size();
            for (PathStatus path : finished.paths())
                if (remaining.remove(path.member())) paths.put(path.member(), path);
            progress.accept(paths.size());
            if (paths.size() > before) progressNanos = System.nanoTime();
            else Thread.sleep(POLL_INTERVAL);
        }
        return paths;
    }

    /** Returns the first names that fit in one request. */
    private static List<String> window(List<String> names) {
        int count = 0;
        for (int bytes = 0; count < Math.min(names.size(), Diagnosis.MAX_CHECKED_PEERS); count++) {
            bytes += 2 + names.get(count).getBytes(StandardCharsets.UTF_8).length;
            if (bytes > Diagnosis.MAX_DATAGRAM_ITEM_BYTES) break;
        }
        return List.copyOf(names.subList(0, count));
    }
}
