package dev.grapevine.inspect.cassandra;

import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Partitioner;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.cassandra.CqlConnection.Consistency;
import dev.grapevine.inspect.cassandra.CqlConnection.Outcome;
import dev.grapevine.inspect.cassandra.CqlConnection.Query;
import dev.grapevine.inspect.cassandra.CqlConnection.Response;
import java.io.EOFException;
import java.io.IOException;
import java.math.BigInteger;
import java.net.ProtocolException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The requests that show whether one node serves clients as their coordinator. */
final class CassandraProbe {
    /** Every cluster has it and no application depends on it, but with authorization only superusers may write to it. */
    private static final String TRACES = "system_traces.sessions";
    /** A table that the operator may create for writes, in any keyspace. */
    private static final String SCRATCH = "grapevine_probe";

    private static final JsonMapper JSON = new JsonMapper();

    enum Subject {
        CLIENTS,
        READS,
        WRITES,
        WRITE_QUEUES
    }

    /** @param text a clause without the node's name, so that equal findings of many nodes can be merged */
    record Finding(Subject subject, Status status, String text) {}

    /** The bounds of how far a node's clock is ahead of the local one. */
    record ClockOffset(long minMillis, long maxMillis) {}

    /** @param reads how many were sent */
    record Result(
            List<Finding> findings,
            List<String> notes,
            @Nullable ClockOffset clock,
            int reads) {
        static Result notConnected(Status status, String reason) {
            return new Result(List.of(new Finding(Subject.CLIENTS, status, reason)), List.of(), null, 0);
        }

        boolean hasFailures() {
            return findings.stream().anyMatch(finding -> finding.status.compareTo(Status.DEGRADED) >= 0);
        }
    }

    private record Table(String keyspace, String name, CassandraReplication replication) {
        @Override
        public String toString() {
            return keyspace + "." + name;
        }
    }

    private record Read(Table table, BigInteger token) {}

    private final CqlConnection connection;
    private final Endpoint node;
    private final CassandraPlacement placement;
    private final Map<Table, SortedMap<Integer, String>> partitionKeys = new LinkedHashMap<>();
    private final List<Finding> findings = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private @Nullable ClockOffset clock;
    private int readCount;

    CassandraProbe(CqlConnection connection, Endpoint node, CassandraPlacement placement) {
        this.connection = connection;
        this.node = node;
        this.placement = placement;
    }

    /** @param writeWith the cluster's partitioner, or null to write nothing */
    Result run(@Nullable Partitioner writeWith) throws InterruptedException {
        try {
            if (!readIdentityAndClock())
                return Result.notConnected(Status.UNKNOWN, "the CQL address leads to another node");
            findings.add(new Finding(Subject.CLIENTS, Status.HEALTHY, "a new connection was served"));
            readSchema();
            readReplicas(readTables());
            if (writeWith != null && node.isInRing()) write(writeWith);
            watchWriteQueues();
        } catch (ProtocolException | JacksonException e) {
            findings.add(new Finding(Subject.READS, Status.UNKNOWN, "a response is not understood: " + e.getMessage()));
        } catch (EOFException | SocketException | SSLException e) {
            // As when the node is restarted. Drivers turn to another node, just as if it had refused the connection.
            findings.removeIf(finding -> finding.subject == Subject.CLIENTS);
            findings.add(new Finding(
                    Subject.CLIENTS, Status.DEGRADED, "CQL connections are lost: " + CassandraCql.describe(e)));
        } catch (IOException e) {
            findings.add(new Finding(Subject.READS, Status.DOWN, "queries fail: " + CassandraCql.describe(e)));
        }
        return new Result(findings, notes, clock, readCount);
    }

    /** Returns whether this is the expected node. */
    private boolean readIdentityAndClock() throws IOException {
        long before = System.currentTimeMillis();
        List<JsonNode> rows = select("host_id, toUnixTimestamp(currentTimestamp()) AS millis", "system.local");
        if (rows.isEmpty()) throw new ProtocolException("system.local cannot be read");
        long millis = rows.getFirst().path("millis").asLong();
        clock = new ClockOffset(millis - System.currentTimeMillis(), millis - before);
        return rows.getFirst().path("host_id").asString().equals(node.hostId());
    }

    private void readSchema() throws IOException {
        Map<String, CassandraReplication> keyspaces = new HashMap<>();
        for (JsonNode row : select("keyspace_name, replication", "system_schema.keyspaces")) {
            Map<String, String> options = new TreeMap<>();
            row.path("replication").forEachEntry((name, value) -> options.put(name, value.asString()));
            keyspaces.put(row.path("keyspace_name").asString(), new CassandraReplication(options));
        }
        keyspaces.keySet().removeAll(Set.of("system", "system_schema", "system_distributed", "system_auth"));

        for (JsonNode row : select("keyspace_name, table_name, column_name, kind, position", "system_schema.columns")) {
            String keyspace = row.path("keyspace_name").asString();
            CassandraReplication replication = keyspaces.get(keyspace);
            if (replication == null || !row.path("kind").asString().equals("partition_key")) continue;
            partitionKeys
                    .computeIfAbsent(
                            new Table(keyspace, row.path("table_name").asString(), replication),
                            table -> new TreeMap<>())
                    .put(
                            row.path("position").asInt(),
                            quote(row.path("column_name").asString()));
        }
        // With two replicas, traces are often unavailable while the application's data is not.
        if (!placement.allOwnersAreUp()) partitionKeys.keySet().removeIf(CassandraProbe::isTraces);
    }

    /** Reads every table once, and returns one that can be read for each kind of replication. */
    private Collection<Table> readTables() throws IOException {
        BigInteger token =
                node.tokens().isEmpty() ? BigInteger.ZERO : node.tokens().getFirst();
        List<Read> served = read(
                partitionKeys.keySet().stream()
                        .map(table -> new Read(table, token))
                        .toList(),
                this::quorum);

        if (!served.isEmpty()) findings.add(new Finding(Subject.READS, Status.HEALTHY, "reads succeeded"));
        Map<CassandraReplication, Table> samples = new LinkedHashMap<>();
        for (Read read : served)
            samples.merge(read.table.replication, read.table, (first, next) -> isTraces(first) ? next : first);
        return samples.values();
    }

    /** Only a read at ALL shows that every replica responds to this node; where it fails, a quorum may remain. */
    private void readReplicas(Collection<Table> tables) throws IOException {
        List<Read> reads = new ArrayList<>();
        for (Table table : tables)
            for (BigInteger token : placement.tokens(table.replication, node.dataCenter()))
                reads.add(new Read(table, token));
        if (placement.allOwnersAreUp()) reads.removeAll(Set.copyOf(read(reads, this::all)));
        read(reads, this::quorum);
    }

    /** Returns the reads that were served. A single token almost never holds a row, so no data is sent or repaired. */
    private List<Read> read(List<Read> reads, Function<Table, Consistency> level) throws IOException {
        List<Query> queries = new ArrayList<>();
        for (Read read : reads) {
            String key = partitionKey(read.table);
            queries.add(new Query(
                    "SELECT JSON token(%s) FROM %s.%s WHERE token(%s) = %s LIMIT 1"
                            .formatted(key, quote(read.table.keyspace), quote(read.table.name), key, read.token),
                    level.apply(read.table)));
        }
        readCount += reads.size();

        Iterator<Response> responses = connection.execute(queries).iterator();
        List<Read> served = new ArrayList<>();
        for (Read read : reads) {
            Response response = responses.next();
            switch (response.outcome()) {
                case SERVED -> served.add(read);
                case REJECTED -> reportRejection(read.table, level.apply(read.table), response.error());
                case FAILED -> reportFailure(Subject.READS, read.table, level.apply(read.table), response.error());
            }
        }
        return served;
    }

    /** The notes name every keyspace, and the finding only the first table that an application may depend on. */
    private void reportRejection(Table table, Consistency level, String error) {
        notes.add("Reads of " + table.keyspace + " at " + level + " were not permitted, so they are not checked.");
        // A read at ALL follows one that was served, so a guardrail has rejected the level and not the table.
        if (isTraces(table) || level == Consistency.ALL) return;
        if (findings.stream().noneMatch(finding -> finding.subject == Subject.READS))
            findings.add(new Finding(
                    Subject.READS,
                    Status.UNKNOWN,
                    "reads of " + table + " are rejected: " + error + "; see GRANT SELECT ON ALL KEYSPACES"));
    }

    /** Keeps only the first of the worst failures; the others have the same cause, as a rule. */
    private void reportFailure(Subject subject, Table table, Consistency level, String error) {
        Status status = level == Consistency.ALL || isTraces(table) ? Status.DEGRADED : Status.DOWN;
        findings.removeIf(finding -> finding.subject == subject && finding.status.compareTo(status) < 0);
        if (findings.stream().noneMatch(finding -> finding.subject == subject))
            findings.add(new Finding(
                    subject,
                    status,
                    (subject == Subject.READS ? "reads of " : "writes to ") + table + " at " + level + " fail: "
                            + error));
    }

    private Consistency quorum(Table table) {
        return isTraces(table) ? Consistency.ONE : table.replication.quorum(node.dataCenter());
    }

    private Consistency all(Table table) {
        return isTraces(table) && !placement.satisfies(table.replication) ? Consistency.ONE : Consistency.ALL;
    }

    private static boolean isTraces(Table table) {
        return table.keyspace.equals("system_traces");
    }

    private void watchWriteQueues() throws IOException, InterruptedException {
        // Without a third replica, no quorum can do without this one.
        boolean isNeeded =
                partitionKeys.keySet().stream().anyMatch(table -> !isTraces(table) && table.replication.factor() < 3);
        CassandraWriteQueues queues = this::busyWriteStages;
        findings.addAll(queues.stalls(isNeeded ? Status.DOWN : Status.DEGRADED));
    }

    private Map<String, Long> busyWriteStages() throws IOException {
        Map<String, Long> stages = new TreeMap<>();
        List<JsonNode> pools =
                select("name, active_tasks, pending_tasks, completed_tasks", "system_views.thread_pools");
        if (!pools.isEmpty()) findings.add(CassandraWriteQueues.NOT_STALLED);
        for (JsonNode pool : pools)
            if (CassandraWriteQueues.STAGES.contains(pool.path("name").asString())
                    && pool.path("active_tasks").asLong()
                                    + pool.path("pending_tasks").asLong()
                            > 0)
                stages.put(
                        pool.path("name").asString(),
                        pool.path("completed_tasks").asLong());
        return stages;
    }

    /** Writes a row that expires after a minute, and of which this node is a replica. */
    private void write(Partitioner partitioner) throws IOException {
        Optional<Table> target = partitionKeys.keySet().stream()
                .filter(table -> table.name.equals(SCRATCH) || table.toString().equals(TRACES))
                .min(Comparator.comparing(CassandraProbe::isTraces));
        Optional<UUID> key = placement.keyOf(node, partitioner);
        if (target.isEmpty() || key.isEmpty()) {
            findings.add(new Finding(Subject.WRITES, Status.UNKNOWN, "no write was tried, for lack of replicas"));
            return;
        }
        Table table = target.get();
        if (placement.allOwnersAreUp() && insert(table, key.get(), all(table)) == Outcome.SERVED) return;
        if (insert(table, key.get(), quorum(table)) == Outcome.REJECTED)
            findings.add(new Finding(
                    Subject.WRITES,
                    Status.UNKNOWN,
                    "a write to " + table + " is rejected; --probe-writes needs MODIFY on a table " + SCRATCH
                            + " (id uuid PRIMARY KEY), in any keyspace"));
    }

    private Outcome insert(Table table, UUID key, Consistency level) throws IOException {
        String text = "INSERT INTO %s.%s (%s) VALUES (%s) USING TTL 60"
                .formatted(quote(table.keyspace), quote(table.name), partitionKey(table), key);
        Response response = connection.execute(List.of(new Query(text, level))).getFirst();
        if (response.outcome() == Outcome.SERVED)
            findings.add(new Finding(Subject.WRITES, Status.HEALTHY, "a write succeeded"));
        if (response.outcome() == Outcome.FAILED) reportFailure(Subject.WRITES, table, level, response.error());
        return response.outcome();
    }

    private String partitionKey(Table table) {
        return String.join(
                ", ", Objects.requireNonNull(partitionKeys.get(table)).values());
    }

    /** Reads one of the node's local tables; nothing if that is not permitted. */
    private List<JsonNode> select(String columns, String table) throws IOException {
        Response response = connection
                .execute(List.of(new Query("SELECT JSON " + columns + " FROM " + table, Consistency.ONE)))
                .getFirst();
        if (response.outcome() == Outcome.FAILED) throw new IOException(response.error());

        return response.rows().stream().map(JSON::readTree).toList();
    }

    private static String quote(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }
}
