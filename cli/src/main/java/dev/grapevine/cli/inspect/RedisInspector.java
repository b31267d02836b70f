package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.cli.inspect.RedisClient.Endpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import redis.clients.jedis.HostAndPort;

/**
 * Inspects a Redis or Valkey cluster with read-only commands. After the first contact it asks every server that it has
 * learned of, so it outlives any of them. Thread-safe.
 */
final class RedisInspector {
    private final RedisClient client;
    private final Endpoint contact;
    private volatile List<RedisNodeLine> known = List.of();
    private volatile String contactId = "";
    private volatile boolean contactResponds;

    RedisInspector(RedisClient client, Endpoint contact) {
        this.client = client;
        this.contact = contact;
    }

    RedisClient client() {
        return client;
    }

    /** Returns the nodes of the last poll in which any server responded. */
    List<RedisNodeLine> known() {
        return known;
    }

    /** Returns how to reach a node. The address given by the user may be the only one that works from here. */
    Endpoint endpoint(RedisNodeLine node) {
        return contactResponds && node.id().equals(contactId) ? contact : client.endpoint(node, contact);
    }

    /**
     * Asks all servers and judges their replies.
     *
     * @throws IOException if none responds
     */
    InspectionSnapshot snapshot() throws IOException, InterruptedException {
        Poll poll = new Poll();
        RedisTopology cluster = poll.run();
        List<MemberInfo> members = new ArrayList<>();
        List<MemberView> views = new ArrayList<>();
        for (RedisNodeLine node : cluster.nodes()) {
            members.add(new MemberInfo(node.name(), node.name(), cluster.statusOf(node), tags(cluster, node)));
            if (cluster.responds(node)) views.add(MemberView.of(node.name(), view(cluster, node)));
            else if (!node.isObserver()) views.add(MemberView.unreachable(node.name(), cluster.errorOf(node)));
        }
        RedisDiagnosis diagnosis = new RedisDiagnosis(cluster, poll.duplicates);
        return new InspectionSnapshot(
                "Redis",
                !contactResponds
                        ? cluster.responding().getFirst().name()
                        : contact.address().toString(),
                diagnosis.health(),
                members,
                MemberView.ofLists(
                        views,
                        cluster.servers().stream().map(RedisNodeLine::name).toList()),
                diagnosis.warnings(),
                List.of());
    }

    /**
     * Asks all servers.
     *
     * @throws IOException if none responds
     */
    RedisTopology topology() throws IOException, InterruptedException {
        return new Poll().run();
    }

    private static Map<String, String> tags(RedisTopology cluster, RedisNodeLine node) {
        Map<String, String> tags = new LinkedHashMap<>();
        String master = node.master().equals("-") ? "unknown" : cluster.nameOf(node.master());
        tags.put("role", node.isObserver() ? "observer" : node.is("slave") ? "replica of " + master : "master");
        tags.put("slots", RedisNodeLine.ranges(node.slots()));
        tags.put("epoch", String.valueOf(node.epoch()));
        tags.put("id", node.id());
        return tags;
    }

    private static Map<String, String> view(RedisTopology cluster, RedisNodeLine server) {
        Map<String, String> view = new TreeMap<>();
        // A reset node has two lines with the same address; keep the status that is not alive.
        for (RedisNodeLine node : cluster.replyOf(server).nodes().values())
            view.merge(cluster.nameOf(node.id()), node.status(), (one, other) -> one.equals("alive") ? other : one);
        return view;
    }

    /** One round of queries, which goes on until the replies name no address that was not asked. */
    private final class Poll {
        private final Map<HostAndPort, Future<RedisReply>> queries = new HashMap<>();
        private final Map<String, RedisReply> replies = new TreeMap<>();
        private final Map<String, HostAndPort> responders = new HashMap<>();
        private final Map<String, String> errors = new HashMap<>();
        private final List<String> duplicates = new ArrayList<>();

        RedisTopology run() throws IOException, InterruptedException {
            try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                Map<String, RedisNodeLine> listed = new LinkedHashMap<>(); // by id and address
                add(known.isEmpty() ? firstContact(threads) : known, listed);
                for (int done = 0; done < listed.size(); ) {
                    List<RedisNodeLine> batch = List.copyOf(listed.values()).subList(done, listed.size());
                    done = listed.size();
                    for (RedisNodeLine node : batch) ask(client.endpoint(node, contact), threads);
                    if (!contactId.isEmpty()) askContact(threads);
                    for (RedisNodeLine node : batch) collect(node);
                    for (RedisReply reply : replies.values())
                        add(List.copyOf(reply.nodes().values()), listed);
                }
            }
            for (String id : List.copyOf(replies.keySet())) if (wasRemoved(id)) replies.remove(id);
            contactResponds &= replies.containsKey(contactId);
            RedisTopology cluster = new RedisTopology(replies, errors);
            if (cluster.responding().isEmpty())
                throw new IOException("no server responds (" + String.join(", ", new TreeSet<>(errors.values())) + ")");
            known = List.copyOf(cluster.nodes());
            return cluster;
        }

        /** Returns whether a server still runs but has left: it has no slots, and the cluster no longer lists it. */
        private boolean wasRemoved(String id) {
            boolean isClusterKnown = false;
            for (Map.Entry<String, RedisReply> reply : replies.entrySet()) {
                Map<String, RedisNodeLine> nodes = reply.getValue().nodes();
                RedisNodeLine line = nodes.get(id);
                boolean isOwnView = reply.getKey().equals(id);
                if (line != null && !(isOwnView && line.slots().isEmpty())) return false;
                isClusterKnown |= !isOwnView
                        && nodes.values().stream()
                                .anyMatch(node -> !node.slots().isEmpty());
            }
            return isClusterKnown;
        }

        private static void add(List<RedisNodeLine> nodes, Map<String, RedisNodeLine> listed) {
            for (RedisNodeLine node : nodes) if (node.port() != 0) listed.putIfAbsent(node.id() + node.name(), node);
        }

        private Future<RedisReply> ask(Endpoint server, ExecutorService threads) {
            return queries.computeIfAbsent(server.address(), key -> threads.submit(() -> client.query(server)));
        }

        private List<RedisNodeLine> firstContact(ExecutorService threads) throws IOException, InterruptedException {
            try {
                RedisReply reply = ask(contact, threads).get();
                contactId = reply.self().map(RedisNodeLine::id).orElse("");
                return List.copyOf(reply.nodes().values());
            } catch (ExecutionException e) {
                throw new IOException(contact.address() + ": " + reason(e));
            }
        }

        /** Also tries the given address, which counts only if the same server as at first responds there. */
        private void askContact(ExecutorService threads) throws InterruptedException {
            String id = contactId;
            try {
                contactResponds =
                        accept(id, contact.address(), ask(contact, threads).get());
            } catch (ExecutionException e) {
                errors.put(id, reason(e));
                contactResponds = false;
            }
        }

        private void collect(RedisNodeLine node) throws InterruptedException {
            HostAndPort address = client.endpoint(node, contact).address();
            Future<RedisReply> query = queries.get(address);
            try {
                if (query != null && !accept(node.id(), address, query.get()))
                    errors.put(node.id(), "another node responds at its address");
            } catch (ExecutionException e) {
                errors.put(node.id(), reason(e));
            }
        }

        /** Keeps a reply if it is from the expected node; another one may belong to another cluster. */
        private boolean accept(String id, HostAndPort address, RedisReply reply) {
            if (!reply.self().map(RedisNodeLine::id).orElse(id).equals(id)) return false;
            RedisReply first = replies.putIfAbsent(id, reply);
            HostAndPort firstAddress = responders.putIfAbsent(id, address);
            if (first != null && !first.field("run_id").equals(reply.field("run_id")))
                duplicates.add(firstAddress + " and " + address + " both have the node id " + id);
            return true;
        }

        private static String reason(ExecutionException error) {
            Throwable cause = error.getCause();
            return String.valueOf((cause == null ? error : cause).getMessage());
        }
    }
}
