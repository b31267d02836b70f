package dev.grapevine.inspect.redis;

import static dev.grapevine.inspect.redis.RedisServers.addressOf;
import static dev.grapevine.inspect.redis.RedisServers.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.InspectionSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.args.ClientPauseMode;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.MigrateParams;

/** Provokes outages, and compares the health via each server with what a cluster client gets meanwhile. */
@Tag("long")
@Timeout(240)
class RedisHealthIT {
    private static final String KEY = "b";
    private static final int SLOT = 3300; // of KEY, on the first master
    private static final String MEGABYTE = "x".repeat(1_000_000);
    private static final RedisClient ADMIN = new RedisClient(null, null, null);
    private static final RedisClient READER = new RedisClient("reader", "secret", null);
    private static final RedisClient MONITOR = new RedisClient("monitor", "secret", null);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Jedis> all = new ArrayList<>();
    private final List<Future<?>> loads = new ArrayList<>();
    private RedisServers servers;
    private Jedis master;
    private Jedis other;

    String executable() throws Exception {
        return "redis-server";
    }

    @BeforeEach
    void start() throws Exception {
        String monitoring = " on >secret +info +cluster|nodes +cluster|info +acl|list";
        String options = "--cluster-node-timeout 5000 --enable-debug-command yes --user monitor" + monitoring
                + " --user reader" + monitoring + " +cluster|slots +get +pfcount ~grapevine:probe:*";
        servers = new RedisServers(executable(), options.split(" ", -1));
        all.addAll(servers.cluster());
        master = all.get(0);
        other = all.get(1);
    }

    @AfterEach
    void stop() throws Exception {
        threads.shutdown();
        if (servers != null) servers.close();
        threads.close();
    }

    private Jedis replicate(Jedis server) throws Exception {
        all.add(servers.replicate(server));
        await(() -> all.stream().allMatch(each -> each.clusterNodes().contains("slave")));
        await(() -> all.getLast().clusterInfo().contains("cluster_state:ok"));
        server.set(server.equals(master) ? KEY : "c", "1");
        await(() -> server.waitReplicas(1, 1_000) == 1);
        return all.getLast();
    }

    /** Returns what a new cluster client gets: the reply, or the error with its causes. */
    private String clientGets(Function<RedisClusterClient, Object> request) {
        try (RedisClusterClient client = RedisClusterClient.builder()
                .nodes(Set.of(addressOf(all.get(2))))
                .maxAttempts(2)
                .build()) {
            return String.valueOf(request.apply(client));
        } catch (JedisException e) {
            return e + " " + e.getCause() + " " + List.of(e.getSuppressed());
        }
    }

    private String write(String value) {
        return clientGets(client -> client.set(KEY, value));
    }

    /** Repeats an action until the test ends. */
    private void repeat(Runnable action) {
        loads.add(threads.submit(() -> {
            while (!threads.isShutdown()) action.run();
        }));
    }

    /** Inspects once via each server, without retries, and expects the same health from all. */
    private List<InspectionSnapshot> assertHealth(RedisClient user, Status status, String evidence) throws Exception {

        return assertHealth(all, user, status, evidence);
    }

    /** A master that describes no cluster may have been replaced, so only the others can tell that it is an outage. */
    private List<InspectionSnapshot> assertTurnsAllAway(String evidence) throws Exception {
        List<InspectionSnapshot> snapshots =
                new ArrayList<>(assertHealth(all.subList(1, all.size()), ADMIN, Status.DOWN, evidence));
        snapshots.addAll(assertHealth(List.of(master), ADMIN, Status.UNKNOWN, evidence));
        return snapshots;
    }

    private List<InspectionSnapshot> assertHealth(
            List<Jedis> contacts, RedisClient user, Status status, String evidence) throws Exception {
        List<Future<InspectionSnapshot>> running = contacts.stream()
                .map(contact -> new RedisInspector(user, new RedisClient.Endpoint(addressOf(contact), List.of())))
                .map(inspector -> threads.submit(inspector::snapshot))
                .toList();
        List<InspectionSnapshot> snapshots = new ArrayList<>();
        for (Future<InspectionSnapshot> snapshot : running) snapshots.add(snapshot.get());
        for (InspectionSnapshot snapshot : snapshots)
            assertThat(snapshot.health().describe("Redis"))
                    .as("via " + snapshot.source())
                    .contains(" is " + status + ": ", evidence);
        System.out.println(snapshots.getLast().health().describe("Redis"));
        assertThat(loads).as("the load goes on without errors").noneMatch(Future::isDone);
        return snapshots;
    }

    private void assertHealthy(RedisClient... users) throws Exception {
        for (RedisClient user : users)
            assertThat(assertHealth(user, Status.HEALTHY, "slots are served"))
                    .flatExtracting(InspectionSnapshot::warnings)
                    .isEmpty();
    }

    private static long number(Jedis server, String field) {
        return Long.parseLong(server.info().replaceFirst("(?s).*\n" + field + ":(\\d+).*", "$1"));
    }

    private void limitMemory(long freeBytes, String policy) {
        master.configSet("maxmemory-policy", policy);
        master.configSet("maxmemory", "" + (number(master, "used_memory") + freeBytes));
    }

    private void openSlot() {
        other.clusterSetSlotImporting(SLOT, master.clusterMyId());
        master.clusterSetSlotMigrating(SLOT, other.clusterMyId());
    }

    @Test
    void anIdleClusterIsHealthyAndNothingIsWritten() throws Exception {
        assertHealthy(ADMIN, READER);
        for (Jedis server : all) {
            assertThat(number(server, "rdb_changes_since_last_save")).isZero();
            assertThat(server.info("commandstats")).contains("cmdstat_discard:").doesNotContain("cmdstat_set:");
        }
    }

    @Test
    void aBusyFullCacheIsHealthy() throws Exception {
        replicate(master);
        master.configSet("repl-backlog-size", "1mb"); // Valkey's default would take all of the memory
        limitMemory(10_000_000, "allkeys-lru");
        AtomicInteger keys = new AtomicInteger();
        try (RedisClusterClient client = RedisClusterClient.create(addressOf(master))) {
            repeat(() -> client.set("key" + keys.incrementAndGet() % 10_000, "x".repeat(10_000)));
            await(() -> number(master, "evicted_keys") > 0);
            assertHealthy(ADMIN, READER, MONITOR);
        }
    }

    @Test
    void reshardingIsHealthy() throws Exception {
        String source = master.clusterMyId();
        String target = other.clusterMyId();
        AtomicInteger slots = new AtomicInteger();
        repeat(() -> {
            int slot = slots.getAndIncrement();
            other.clusterSetSlotImporting(slot, source);
            master.clusterSetSlotMigrating(slot, target);
            for (int i = 0; i < 50; i++) master.clusterGetKeysInSlot(slot, 10);
            for (Jedis server : List.of(other, master, all.get(2))) server.clusterSetSlotNode(slot, target);
        });
        assertHealthy(ADMIN, READER);
        assertThat(write("1")).isEqualTo("OK");
    }

    @Test
    void movingALargeSlotIsHealthy() throws Exception {
        for (int batch = 0; batch < 40; batch++)
            master.eval("for i = 1, 5000 do redis.call('set', KEYS[1] .. i, i) end", 1, "{b}" + batch + ":");
        openSlot();
        repeat(() -> master.migrate(
                "127.0.0.1",
                addressOf(other).getPort(),
                5_000,
                new MigrateParams(),
                master.clusterGetKeysInSlot(SLOT, 1).getFirst()));
        assertHealthy(ADMIN);
        assertThat(write("1")).isEqualTo("OK");
    }

    @Test
    void writesFailBelowTheMemoryLimit() throws Exception {
        limitMemory(10_000_000, "noeviction");
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 20; i++) master.set("{b}" + i, MEGABYTE);
                })
                .hasMessageStartingWith("OOM");
        master.del("{b}0");
        await(() -> number(master, "used_memory") < number(master, "maxmemory") - 500_000);
        assertThat(write(MEGABYTE.repeat(3))).contains("OOM");
        assertThat(write("small")).isEqualTo("OK");
        assertHealth(ADMIN, Status.DEGRADED, "larger writes fail with OOM");

        master.flushAll();
        assertThat(write(MEGABYTE.repeat(3))).isEqualTo("OK");
        assertHealthy(ADMIN);
    }

    @Test
    void evictionCannotFreeEnough() throws Exception {
        limitMemory(1_500_000, "allkeys-lru");
        assertThat(write(MEGABYTE.repeat(3))).contains("OOM");
        repeat(() -> write(MEGABYTE.repeat(3)));
        assertHealth(ADMIN, Status.DOWN, "writes (OOM");
        assertHealth(MONITOR, Status.DOWN, "writes (OOM");
    }

    @Test
    void writesArePaused() throws Exception {
        master.clientPause(200_000, ClientPauseMode.WRITE);
        assertThat(write("1")).contains("timed out");
        assertHealth(ADMIN, Status.DOWN, "leaves writes unanswered");
        assertHealth(READER, Status.DOWN, "leaves writes unanswered");
        assertHealth(MONITOR, master.info().contains("paused_actions") ? Status.DOWN : Status.UNKNOWN, "paused");
        master.clientUnpause();
        assertThat(write("1")).isEqualTo("OK");
        assertHealthy(ADMIN);
    }

    @Test
    void allClientsArePaused() throws Exception {
        master.clientPause(200_000, ClientPauseMode.ALL);
        assertThat(write("1")).contains("timed out");
        assertTurnsAllAway("leaves requests unanswered");
    }

    @Test
    void aSlotIsLeftOpen() throws Exception {
        master.set(KEY, "1");
        openSlot();
        assertThat(write("2")).isEqualTo("OK");
        assertThat(clientGets(client -> client.mget(KEY, "{b}2"))).contains("TRYAGAIN");
        assertHealth(ADMIN, Status.DEGRADED, "slot 3300 is left open");

        other.clusterSetSlotStable(SLOT);
        assertThat(clientGets(client -> client.set("{b}2", "1"))).contains("No more cluster attempts");
        assertHealth(ADMIN, Status.DOWN, "which is not importing");

        RedisServers.cli("--cluster", "fix", addressOf(master).toString()); // the advice works
        assertHealthy(ADMIN);
    }

    @Test
    void theTargetOfAnOpenSlotFailsOver() throws Exception {
        Jedis replica = replicate(other);
        openSlot();
        replica.clusterFailover();
        await(() -> other.info().contains("master_link_status:up"));
        await(() -> replica.clusterInfo().contains("cluster_state:ok"));
        boolean isServed = write("1").equals("OK");
        assertThat(isServed)
                .as("only Valkey replicates open slots")
                .isEqualTo(master.info().contains("valkey_version"));
        assertHealth(ADMIN, isServed ? Status.DEGRADED : Status.DOWN, "slot 3300 is");
    }

    @Test
    void aReplicaIsBehindWithFreshAcks() throws Exception {
        Jedis replica = replicate(master);
        replica.clientPause(200_000, ClientPauseMode.WRITE);
        for (int i = 0; i < 29; i++) master.set(KEY, MEGABYTE);
        replica.readonly();
        assertHealth(ADMIN, Status.DEGRADED, addressOf(replica) + " is 29 MB behind");
        assertThat(replica.strlen(KEY)).as("a stale read").isOne();
        await(() -> master.info().contains(",lag=0"));
    }

    /** Makes a server load its data, at ten keys a second. */
    private void reload(Jedis server) {
        master.eval("for i = 1, 2000 do redis.call('set', '{b}' .. i, string.rep('x', 1100)) end", 1, KEY);
        await(() -> server.dbSize() >= 2_000);
        server.configSet(Map.of(
                "rdbcompression", "no", "key-load-delay", "100000", "loading-process-events-interval-bytes", "1024"));
        threads.execute(() -> sendAndForget(server, "DEBUG", "RELOAD"));
        await(() -> number(server, "loading") == 1);
    }

    private static void sendAndForget(Jedis server, String command, String... arguments) {
        try (Jedis connection = new Jedis(addressOf(server))) {
            connection.sendCommand(() -> command.getBytes(UTF_8), arguments);
        } catch (JedisConnectionException e) {
            // The command outlasts the client's timeout, or the test.
        }
    }

    /** Valkey does so while it loads its data, but Redis 7.0 does not. */
    private static boolean describesCluster(Jedis server) {
        try {
            return server.clusterNodes().contains("myself");
        } catch (JedisException loading) {
            return false;
        }
    }

    @Test
    void aMasterIsLoading() throws Exception {
        reload(master);
        assertThat(write("1")).contains("LOADING");
        String evidence = addressOf(master) + " is loading its data";
        for (InspectionSnapshot snapshot :
                describesCluster(master) ? assertHealth(ADMIN, Status.DOWN, evidence) : assertTurnsAllAway(evidence))
            assertThat(snapshot.warnings().toString()).contains("Wait until").doesNotContain("Bring");
    }

    @Test
    void aReplicaIsLoading() throws Exception {
        reload(replicate(master));
        assertThat(write("1")).isEqualTo("OK");
        assertHealth(ADMIN, Status.DEGRADED, "which is loading its data");
    }

    @Test
    void aScriptRunsTooLong() throws Exception {
        master.configSet("busy-reply-threshold", "100");
        threads.execute(() -> sendAndForget(
                master,
                "EVAL",
                "local start = redis.call('time')[1] repeat until redis.call('time')[1] - start > 60",
                "0"));
        await(() -> write("1").contains("BUSY"));
        assertTurnsAllAway("refuses requests (BUSY");
    }

    /** A new connection's first reply can take three passes of the server's event loop, which must fit the inspector's 3 s. */
    @Test
    void slowCommandsDelayAllClients() throws Exception {
        Jedis connection =
                new Jedis(addressOf(master).getHost(), addressOf(master).getPort(), 60_000);
        repeat(() -> connection.sendCommand(() -> "DEBUG".getBytes(UTF_8), "SLEEP", "0.6"));
        await(() -> master.slowlogLen() > 0);
        assertHealth(ADMIN, Status.DEGRADED, "SLOWLOG");
        assertThatThrownBy(() -> {
                    try (Jedis impatient = new Jedis(
                            addressOf(master).getHost(), addressOf(master).getPort(), 300)) {
                        while (loads.stream().noneMatch(Future::isDone)) impatient.get(KEY);
                    }
                })
                .hasMessageContaining("timed out");
    }

    @Test
    void noConnectionIsLeft() throws Exception {
        master.configSet("maxclients", "1");
        assertThat(write("1")).isNotEqualTo("OK");
        assertTurnsAllAway("max number of clients");
    }

    @Test
    void repliesExceedTheOutputBufferLimit() throws Exception {
        master.set(KEY, MEGABYTE);
        master.configSet("client-output-buffer-limit", "normal 200kb 0 0");
        Function<RedisClusterClient, Object> read =
                client -> client.getrange(KEY, 0, -1).length();
        assertThat(clientGets(read)).contains("end of stream");
        repeat(() -> clientGets(read));
        boolean isCounted = master.info().contains("client_output_buffer_limit_disconnections");
        assumeTrue(isCounted, "Redis 7.0 only logs it");
        assertHealth(ADMIN, Status.DOWN, "disconnected clients");
    }

    @Test
    void aReplicaExceedsTheOutputBufferLimit() throws Exception {
        String counter = "client_output_buffer_limit_disconnections";
        assumeTrue(master.info().contains(counter), "Redis 7.0 only logs it");
        replicate(master);
        master.configSet(Map.of("repl-backlog-size", "1mb", "client-output-buffer-limit", "replica 1mb 0 0"));
        RedisInspector watching = RedisServers.inspector(addressOf(master));
        watching.snapshot();
        assertThat(write(MEGABYTE.repeat(5))).isEqualTo("OK");
        await(() -> number(master, counter) > 0);
        assertThat(watching.snapshot().health().describe("Redis"))
                .contains(" is degraded: ", "has just disconnected a replica");

        master.configSet("client-output-buffer-limit", "normal 200kb 0 0");
        assertThat(clientGets(client -> client.getrange(KEY, 0, -1))).contains("end of stream");
        assertThat(watching.snapshot().health().describe("Redis")).contains(" is down: ", "disconnected clients");
    }

    @Test
    void clientsAreEvicted() throws Exception {
        master.configSet("maxmemory-clients", "1mb");
        assertThat(write(MEGABYTE.repeat(3))).contains("JedisConnectionException");
        repeat(() -> write(MEGABYTE.repeat(3)));
        assertHealth(ADMIN, Status.DOWN, "evicted_clients");
    }

    @Test
    void anAnnouncedHostNameDoesNotResolve() throws Exception {
        for (Jedis server : all)
            server.configSet(
                    Map.of("cluster-announce-hostname", "localhost", "cluster-preferred-endpoint-type", "hostname"));
        await(() -> all.stream()
                .flatMap(server -> server.clusterNodes().lines())
                .allMatch(line -> line.contains("localhost")));
        assertHealthy(ADMIN);
        master.configSet("cluster-announce-hostname", "redis.invalid");
        await(() -> !write("1").equals("OK"));
        assertHealth(ADMIN, Status.DOWN, "announced as redis.invalid");
    }

    @Test
    void anAnnouncedHostNameLeadsToAnUnrelatedServer() throws Exception {
        for (Jedis server : all)
            server.configSet(
                    Map.of("cluster-announce-hostname", "localhost", "cluster-preferred-endpoint-type", "hostname"));
        master.configSet("cluster-announce-hostname", "127.0.0.2");
        await(() -> all.stream()
                .flatMap(server -> server.clusterNodes().lines())
                .allMatch(line -> line.contains(",localhost") || line.contains(",127.0.0.2")));
        Jedis unrelated = servers.start("--cluster-enabled", "no");
        unrelated.ping(); // connects, before the server moves
        unrelated.configSet("bind", "127.0.0.2");
        unrelated.configSet("port", "" + addressOf(master).getPort());
        assertHealth(ADMIN, Status.DOWN, "another server responds there");

        unrelated.configSet("requirepass", "other");
        assertHealth(ADMIN, Status.DOWN, "another server responds there: NOAUTH");
    }

    @Test
    void anAnnouncedPortIsWrong() throws Exception {
        master.configSet("cluster-announce-port", "1");
        await(() -> all.stream().allMatch(server -> server.clusterNodes().contains(":1@")));
        assertThat(write("1")).contains("127.0.0.1:1");
        assertHealth(ADMIN, Status.DOWN, "127.0.0.1:1 cannot be reached");
    }

    @Test
    void oneMasterHasAnotherAcl() throws Exception {
        master.aclSetUser("default", "-@write");
        assertThat(write("1")).contains("NOPERM");
        assertHealth(ADMIN, Status.DOWN, "NOPERM");
        for (Jedis server : all) server.aclSetUser("default", "-@write");
        assertHealth(ADMIN, Status.UNKNOWN, "NOPERM");
    }

    @Test
    void theOrderOfAclRulesCountsOnlyWhereItChangesThem() throws Exception {
        for (Jedis server : all) server.aclSetUser("shop", "on", "~a", "~b", "+get", "+set", "(~c +del +ttl +type)");
        master.aclSetUser("shop", "reset", "on", "~b", "~a", "+set", "+get", "(~c +type +ttl +del)");
        assertHealthy(ADMIN);
        for (Jedis server : all) server.aclSetUser("shop", "reset", "on", "+@read", "-@string");
        master.aclSetUser("shop", "reset", "on", "-@string", "+@read");
        assertHealth(ADMIN, Status.DEGRADED, "user shop");
    }

    @Test
    void tooFewReplicasAreLeft() throws Exception {
        replicate(master);
        master.configSet("min-replicas-to-write", "2");
        for (Jedis server : all) server.aclSetUser("default", "-config"); // as in managed services
        assertHealth(READER, Status.UNKNOWN, "+config|get");
        assertThat(write("1")).contains("NOREPLICAS");
        assertHealth(ADMIN, Status.DOWN, "NOREPLICAS");
    }

    @Test
    void aPasswordWasChangedBeforeItsClients() throws Exception {
        master.aclSetUser("reader", "resetpass", ">changed");
        Runnable login =
                () -> assertThatThrownBy(() -> master.auth("reader", "secret")).hasMessageStartingWith("WRONGPASS");
        login.run();
        repeat(login);
        assertHealth(ADMIN, Status.DEGRADED, "WRONGPASS");
    }

    @Test
    void theApplicationMayNoLongerWrite() throws Exception {
        for (Jedis server : all) server.aclSetUser("shop", "on", ">secret", "~*", "+@all", "-@write");
        try (Jedis shop = new Jedis(addressOf(master))) {
            shop.auth("shop", "secret");
            repeat(() -> assertThatThrownBy(() -> shop.set(KEY, "1")).hasMessageStartingWith("NOPERM"));
            for (RedisClient user : List.of(ADMIN, READER, MONITOR)) assertHealth(user, Status.DEGRADED, "NOPERM");
        }
    }

    @Test
    void aPasswordWasSetBeforeItsClientsHadOne() throws Exception {
        for (Jedis server : all) server.configSet("requirepass", "secret");
        repeat(() -> assertThat(write("1")).isNotEqualTo("OK"));
        await(() -> all.get(2).info("errorstats").contains("NOAUTH"));
        assertHealth(new RedisClient(null, "secret", null), Status.DEGRADED, "NOAUTH");
    }

    @Test
    void refusalsOfInspectorsAndLivenessProbesAreNoFault() throws Exception {
        for (Jedis server : all) {
            server.aclSetUser("viewer", "on", ">secret", "~*", "+@all", "-@write");
            server.configSet("requirepass", "secret");
        }
        try (Jedis anonymous = new Jedis(addressOf(master))) {
            repeat(() -> assertThatThrownBy(anonymous::ping).hasMessageStartingWith("NOAUTH"));
            repeat(() -> assertThatThrownBy(() -> other.get(KEY)).hasMessageStartingWith("MOVED"));
            for (RedisClient user : List.of(READER, MONITOR, new RedisClient("viewer", "secret", null))) {
                RedisInspector watching =
                        new RedisInspector(user, new RedisClient.Endpoint(addressOf(master), List.of()));
                for (int poll = 0; poll < 2; poll++) { // the second sees the refusals of the first
                    assertThat(watching.snapshot().health().conditions())
                            .filteredOn(condition -> condition.name().equals("reads"))
                            .singleElement()
                            .satisfies(reads -> assertThat(reads.status())
                                    .as(reads.evidence())
                                    .isEqualTo(Status.HEALTHY));
                }
            }
            assertThat(loads).noneMatch(Future::isDone);
        }
    }
}
