package dev.grapevine.inspect.consul;

import static dev.grapevine.inspect.MemberNames.abbreviate;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.Responses;
import dev.grapevine.inspect.consul.ConsulRpc.NodeCoordinate;
import dev.grapevine.inspect.consul.ConsulRpc.Server;
import dev.grapevine.inspect.serf.SerfState;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.SocketException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests whether Consul's agents reach the servers. The evidence is what an agent has written to the catalog, and a
 * read through its HTTP API, unless that listens only on loopback, as it does by default.
 */
final class ConsulAgents {

    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
    private static final int MAX_ERROR_BYTES = 200;
    private static final int MAX_SELF_BYTES = 1 << 20;
    private static final Set<Integer> ERROR_STATUSES = Set.of(403, 429, 500, 503);

    // An agent sends its coordinate after one to two intervals, and the interval grows with the cluster.
    private static final int MIN_COORDINATE_INTERVAL_SECONDS = 15;
    private static final int COORDINATES_PER_SECOND = 64;
    private static final int MAX_SILENT_INTERVALS = 5;

    private final ConsulRpc rpc;
    private final Map<String, InetSocketAddress> givenApis = new TreeMap<>();
    private Map<NodeCoordinate, Long> firstSeenNanos = Map.of();

    ConsulAgents(ConsulRpc rpc, List<InetSocketAddress> httpApis) {
        this.rpc = rpc;
        for (InetSocketAddress api : httpApis) givenApis.put(SerfState.format(api), api);
    }

    /**
     * Returns the conditions {@code agents} and {@code http}.
     *
     * @param leader null if none was found
     */
    List<Condition> conditions(Map<String, SerfState.Member> members, Set<String> responding, @Nullable Server leader)
            throws InterruptedException {
        Responses<Boolean> reads = Responses.of(apis(members, responding), (name, api) -> read(api));
        return List.of(reachServers(members, reads, leader), serveHttp(members, responding, reads));
    }

    /** From another host, a firewall that rejects the port looks the same as an API that listens only on loopback. */
    private Condition serveHttp(Map<String, SerfState.Member> members, Set<String> responding, Responses<Boolean> reads)
            throws InterruptedException {
        Condition.Builder http = new Condition.Builder("http", "every agent serves its HTTP API");
        Map<String, InetSocketAddress> given = new TreeMap<>(givenApis);
        given.keySet().removeIf(name -> !reads.byName().getOrDefault(name, false));
        Responses<String> owners = Responses.of(given, (name, api) -> nodeName(api));
        List<String> unseen = new ArrayList<>();
        for (String name : new TreeSet<>(responding)) {
            SerfState.Member member = members.get(name);
            if (member == null || !member.status().equals("alive")) continue;
            String datacenter = "." + member.tags().get("dc"); // a WAN pool appends it
            if (reads.byName().getOrDefault(name, false)
                    || owners.byName().values().stream()
                            .anyMatch(node -> name.equals(node) || name.equals(node + datacenter)))
                http.verified("each agent that was asked serves a read");
            else unseen.add(name);
        }
        if (!unseen.isEmpty())
            http.notObserved(
                    "the HTTP API of " + abbreviate(unseen) + " serves no read from this host: check the firewall,"
                            + " name its address with --agent, or use --ignore http if it listens only on loopback");
        return http.build();
    }

    /** Returns whose API this is. It fails if ACLs hide that. */
    private static String nodeName(InetSocketAddress api) throws IOException {
        HttpURLConnection http = open(api, "/v1/agent/self");
        try (InputStream body = http.getInputStream()) {
            return JsonMapper.shared()
                    .readTree(body.readNBytes(MAX_SELF_BYTES))
                    .at("/Config/NodeName")
                    .asString("");
        } finally {
            http.disconnect();
        }
    }

    private Condition reachServers(
            Map<String, SerfState.Member> members, Responses<Boolean> reads, @Nullable Server leader) {
        Condition.Builder condition = new Condition.Builder("agents", "every agent has reached the servers");
        Map<String, SerfState.Member> clients = new TreeMap<>(members);
        clients.values()
                .removeIf(member -> !member.status().equals("alive")
                        || !"node".equals(member.tags().get("role")));
        if (clients.isEmpty()) condition.verified("every live agent is a server");

        reads.forEachError(
                (names, error) -> condition.down("a read through the HTTP API of " + names + " fails: " + error));
        clients.keySet().removeAll(reads.errors().keySet());
        reads.byName().forEach((name, isServed) -> {
            // A read does not use the agent token, so the catalog must still show that the agent can write.
            if (isServed) condition.verified("every HTTP API within reach serves a consistent read");
            else if (givenApis.containsKey(name)) condition.notObserved("no HTTP API of Consul responds at " + name);
        });

        Map<NodeCoordinate, Long> previous = firstSeenNanos;
        firstSeenNanos = new HashMap<>(); // silence counts only while the catalog can be read
        if (clients.isEmpty()) return condition.build();
        if (leader == null) condition.notObserved("the catalog cannot be read without a leader");
        else
            try {
                checkRegistrations(clients, leader, condition);
                long now = System.nanoTime();
                for (NodeCoordinate coordinate : rpc.coordinates(leader))
                    if (clients.containsKey(coordinate.node()))
                        firstSeenNanos.put(coordinate, previous.getOrDefault(coordinate, now));
                checkSilence(members.size(), condition);
            } catch (IOException e) {
                condition.notObserved("cannot read the catalog: " + e.getMessage());
            }
        return condition.build();
    }

    /** Gossip does not carry the HTTP port, so this assumes the default for each member that is alone on its host. */
    private Map<String, InetSocketAddress> apis(Map<String, SerfState.Member> members, Set<String> responding) {
        Map<InetAddress, List<String>> byHost = new HashMap<>();
        members.forEach((name, member) -> {
            InetSocketAddress address = member.address();
            if (address != null && responding.contains(name))
                byHost.computeIfAbsent(address.getAddress(), absent -> new ArrayList<>())
                        .add(name);
        });
        Map<String, InetSocketAddress> apis = new TreeMap<>(givenApis);
        byHost.forEach((host, names) -> {
            if (names.size() == 1) apis.put(names.getFirst(), new InetSocketAddress(host, ConsulPool.HTTP_PORT));
        });
        return apis;
    }

    /** Returns false if there is no plaintext API of Consul, and throws if there is one that fails. Sends no token. */
    private static boolean read(InetSocketAddress api) throws IOException {
        HttpURLConnection http = open(api, "/v1/health/node/" + ConsulPool.PROBE + "?consistent");
        try {
            http.connect();
        } catch (IOException closed) {
            return false;
        }
        try {
            int status = http.getResponseCode();
            if (!ERROR_STATUSES.contains(status)) return status == 200 && http.getHeaderField("X-Consul-Index") != null;
            InputStream body = Objects.requireNonNullElse(http.getErrorStream(), InputStream.nullInputStream());
            throw new IOException((status + " " + new String(body.readNBytes(MAX_ERROR_BYTES), UTF_8)).strip());
        } catch (SocketException closed) {
            return false; // a port forward accepts the connection even if the API listens only on loopback behind it
        } finally {
            http.disconnect();
        }
    }

    private static HttpURLConnection open(InetSocketAddress api, String path) throws IOException {
        URI uri = URI.create("http://" + SerfState.format(api) + path);
        HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        http.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
        http.setReadTimeout((int) ConsulRpc.TIMEOUT.toMillis());
        http.setInstanceFollowRedirects(false);
        return http;
    }

    private void checkRegistrations(Map<String, SerfState.Member> clients, Server leader, Condition.Builder condition)
            throws IOException {
        Map<String, ConsulRpc.Node> catalog = new HashMap<>();
        for (ConsulRpc.Node node : rpc.nodes(leader)) catalog.put(node.node(), node);
        List<String> hidden = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        clients.forEach((name, member) -> {
            ConsulRpc.Node node = catalog.get(name);
            if (node == null && !"0".equals(member.tags().get("acls"))) hidden.add(name);
            else if (node == null || !node.isRegisteredBy(member.tags().getOrDefault("id", ""))) missing.add(name);
        });
        if (!hidden.isEmpty())
            condition.notObserved(
                    "ACLs may hide " + abbreviate(hidden) + " in the catalog: " + rpc.adviceFor(leader, "node:read"));
        if (!missing.isEmpty())
            condition.degraded("the catalog has no registration by " + abbreviate(missing)
                    + ": check the route to the RPC port, TLS, the agent token and the node ID");
        condition.verified(abbreviate(List.copyOf(clients.keySet()))
                + " registered in the catalog earlier (--agent tests an agent now)");
    }

    private void checkSilence(int members, Condition.Builder condition) {
        long seconds = (long) MAX_SILENT_INTERVALS
                * Math.max(MIN_COORDINATE_INTERVAL_SECONDS, members / COORDINATES_PER_SECOND);
        List<String> silent = firstSeenNanos.entrySet().stream()
                .filter(seen -> System.nanoTime() - seen.getValue() > TimeUnit.SECONDS.toNanos(seconds))
                .map(seen -> seen.getKey().node())
                .sorted()
                .toList();
        if (!silent.isEmpty())
            condition.degraded("the servers got no coordinate update from " + abbreviate(silent) + " for " + seconds
                    + " s: check the route to the RPC port, TLS and the agent token");
    }
}
