package dev.grapevine.inspect.redis;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.SnapshotSource;
import dev.grapevine.inspect.redis.RedisClient.Endpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;

/**
 * Inspects a Redis or Valkey cluster without changing its data. After the first contact it asks every server that it has
 * learned of, so it outlives any of them. Thread-safe.
 */
public final class RedisInspector implements SnapshotSource {
    /** The least time between two polls whose counters, offsets and open slots are compared. */
    private static final Duration WINDOW = Duration.ofSeconds(1);

    private final RedisClient client;
    private final Endpoint contact;
    private volatile List<RedisNodeLine> known = List.of();
    private volatile String contactId = "";
    private volatile boolean contactResponds;
    private final List<Sample> samples = new ArrayList<>(); // oldest first; guarded by this

    private record Sample(RedisTopology cluster, long endNanos) {
        Duration untilComparable() {
            return WINDOW.minusNanos(System.nanoTime() - endNanos);
        }
    }

    /** @param serverName the name in the first server's certificate */
    public RedisInspector(RedisClient client, String host, int port, String serverName) {
        this(client, new Endpoint(RedisClient.address(host, port), List.of(serverName)));
    }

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
     * Asks all servers and judges their replies. The first call asks twice, a second apart.
     *
     * @throws IOException if none responds
     */
    @Override
    public synchronized InspectionSnapshot snapshot() throws IOException, InterruptedException {
        try {
            RedisTopology earlier = awaitBaseline();
            Poll poll = new Poll();
            RedisTopology cluster = poll.run();
            samples.add(new Sample(cluster, System.nanoTime()));
            return toSnapshot(
                    cluster,
                    new RedisDiagnosis(cluster, earlier, probe(cluster), probeReplicas(cluster), poll.duplicates));
        } catch (TurnedAwayException e) {
            RedisDiagnosis diagnosis = new RedisDiagnosis(e.server, e.failure, e.isEverywhere);
            List<MemberInfo> members = (known.isEmpty()
                            ? Stream.of(e.server)
                            : known.stream().map(RedisNodeLine::name))
                    .map(name -> new MemberInfo(name, name, "unknown", Map.of()))
                    .toList();
            return new InspectionSnapshot(
                    "Redis", e.server, diagnosis.health(), members, List.of(), diagnosis.warnings(), List.of());
        }
    }

    /** Returns the latest poll that is old enough to be compared with the next. */
    private RedisTopology awaitBaseline() throws IOException, InterruptedException {
        if (samples.isEmpty()) samples.add(new Sample(topology(), System.nanoTime()));
        while (samples.size() > 1 && samples.get(1).untilComparable().isNegative()) samples.removeFirst();
        Thread.sleep(samples.getFirst().untilComparable());
        return samples.getFirst().cluster();
    }

    /** Probes each responding master wherever clients are sent to it, and returns the results by its id. */
    private Map<String, List<RedisProbe>> probe(RedisTopology cluster) {
        Map<String, List<RedisProbe>> probes = new HashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Map<String, CompletableFuture<List<RedisProbe>>> running = new HashMap<>();
            for (RedisNodeLine master : cluster.masters())
                if (cluster.responds(master))
                    running.put(master.id(), CompletableFuture.supplyAsync(() -> probe(cluster, master), threads));
            running.forEach((id, results) -> probes.put(id, results.join()));
        }
        return probes;
    }

    private List<RedisProbe> probe(RedisTopology cluster, RedisNodeLine master) {
        return cluster.routesTo(master).stream()
                .map(address -> RedisProbe.run(client, client.endpoint(address, master, contact), master))
                .toList();
    }

    /** Connects to each responding replica wherever clients would be sent to it, and returns the failures by its id. */
    private Map<String, RedisFailure> probeReplicas(RedisTopology cluster) {
        Map<String, RedisFailure> failures = new ConcurrentHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (RedisNodeLine node : cluster.responding())
                for (HostAndPort address : cluster.routesTo(node))
                    // The poll has already tried the listed address.
                    if (node.is("slave") && !address.toString().equals(node.name()))
                        threads.execute(() -> {
                            try {
                                client.callNode(node, client.endpoint(address, node, contact), Jedis::isConnected);
                            } catch (RedisFailure e) {
                                failures.put(
                                        node.id(),
                                        new RedisFailure(e.kind(), "announced as " + address + ": " + e.reason()));
                            }
                        });
        }
        return failures;
    }

    private InspectionSnapshot toSnapshot(RedisTopology cluster, RedisDiagnosis diagnosis) {
        List<MemberInfo> members = new ArrayList<>();
        List<MemberView> views = new ArrayList<>();
        for (RedisNodeLine node : cluster.nodes()) {
            members.add(new MemberInfo(node.name(), node.name(), cluster.statusOf(node), tags(cluster, node)));
            if (cluster.responds(node)) views.add(MemberView.of(node.name(), view(cluster, node)));
            else if (!node.isObserver())
                views.add(MemberView.unreachable(
                        node.name(), cluster.errorOf(node).reason()));
        }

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
                List.of(),
                diagnosis.notes());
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

    /** No server describes the cluster, but one is there and serves no client. */
    private static final class TurnedAwayException extends IOException {
        private static final long serialVersionUID = 1;

        private final String server;
        private final RedisFailure failure;
        private final boolean isEverywhere;

        TurnedAwayException(String server, RedisFailure failure, boolean isEverywhere) {
            super(server + ": " + failure.reason());
            this.server = server;
            this.failure = failure;
            this.isEverywhere = isEverywhere;
        }
    }

    /** One round of queries, which goes on until the replies name no address that was not asked. */
    private final class Poll {
        private final Map<HostAndPort, Future<RedisReply>> queries = new HashMap<>();
        private final Map<String, RedisReply> replies = new TreeMap<>();
        private final Map<String, HostAndPort> responders = new HashMap<>();
        private final Set<String> atListedAddress = new HashSet<>();
        private final Map<String, RedisFailure> errors = new HashMap<>();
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
            // What only the given address reveals would make the health status depend on which server was given.
            if (replies.keySet().stream().anyMatch(atListedAddress::contains))
                replies.keySet().retainAll(atListedAddress);
            RedisTopology cluster = new RedisTopology(replies, errors);
            if (cluster.responding().isEmpty()) throw noResponse();
            known = List.copyOf(cluster.nodes());
            return cluster;
        }

        private IOException noResponse() {
            for (RedisNodeLine node : known) {
                RedisFailure failure = errors.get(node.id());
                if (failure != null && failure.affectsAllClients())
                    return new TurnedAwayException(
                            node.name(), failure, known.stream().allMatch(this::servesNobody));
            }
            return new IOException(errors.values().stream()
                    .map(RedisFailure::reason)
                    .distinct()
                    .sorted()
                    .collect(Collectors.joining(", ", "no server responds (", ")")));
        }

        private boolean servesNobody(RedisNodeLine node) {
            RedisFailure failure = errors.get(node.id());
            return failure == null // it has no address for clients
                    || failure.affectsAllClients()
                    || failure.kind() == RedisFailure.Kind.WRONG_ADDRESS;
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
                RedisFailure failure = failureOf(e);
                try {
                    Endpoint master = failure.isLoading() ? client.masterOf(contact) : null;
                    if (master != null)
                        return List.copyOf(client.query(master).nodes().values());
                } catch (RedisFailure ignored) {
                    // After a restart of all servers, the master may be down or loading too.
                }
                if (failure.affectsAllClients())
                    throw new TurnedAwayException(contact.address().toString(), failure, false);
                throw new IOException(contact.address() + ": " + failure.reason());
            }
        }

        /** Also tries the given address, which counts only if the same server as at first responds there. */
        private void askContact(ExecutorService threads) throws InterruptedException {
            String id = contactId;
            try {
                contactResponds =
                        accept(id, contact.address(), ask(contact, threads).get());
            } catch (ExecutionException e) {
                errors.putIfAbsent(id, failureOf(e));
                contactResponds = false;
            }
        }

        private void collect(RedisNodeLine node) throws InterruptedException {
            HostAndPort address = client.endpoint(node, contact).address();
            Future<RedisReply> query = queries.get(address);
            if (query == null) return;
            try {
                if (accept(node.id(), address, query.get())) atListedAddress.add(node.id());
                else
                    errors.put(
                            node.id(),
                            new RedisFailure(RedisFailure.Kind.WRONG_ADDRESS, "another node responds at its address"));
            } catch (ExecutionException e) {
                errors.put(node.id(), failureOf(e));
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

        private static RedisFailure failureOf(ExecutionException error) {
            return error.getCause() instanceof RedisFailure failure
                    ? failure
                    : new RedisFailure(RedisFailure.Kind.UNREACHABLE, String.valueOf(error.getMessage()));
        }
    }
}
