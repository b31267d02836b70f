package dev.grapevine.inspect.cassandra;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Evidence;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.Condition;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CassandraProbeTest {
    private static final Address ADDRESS = Address.loopback(1);
    private static final Endpoint NODE = new Endpoint(
            ADDRESS,
            new EndpointState(
                    1,
                    9,
                    new TreeMap<>(Map.of(
                            ApplicationState.STATUS_WITH_PORT.ordinal(),
                            new VersionedValue("NORMAL", 1),
                            ApplicationState.HOST_ID.ordinal(),
                            new VersionedValue("id", 3),
                            ApplicationState.TOKENS.ordinal(),
                            new VersionedValue("\0\0\0\10" + "\0".repeat(12), 2)))),
            Liveness.UP,
            new Evidence(ADDRESS, 0, ""),
            0);

    @Test
    void aTableThatTheRoleMayNotReadLeavesReadsUnobserved() throws Exception {
        Condition reads = readsWithoutPermissionFor("shop");

        assertThat(reads.status()).isEqualTo(Status.UNKNOWN);
        assertThat(reads.evidence()).contains("shop.items", "GRANT SELECT");
    }

    @Test
    void theRoleNeedNotReadSystemKeyspaces() throws Exception {
        for (String keyspace : List.of("system_traces", "system_auth", "system_distributed"))
            assertThat(readsWithoutPermissionFor(keyspace).status())
                    .as(keyspace)
                    .isEqualTo(Status.HEALTHY);
    }

    @Test
    void aNodeThatClosesItsConnectionsIsNoOutage() throws Exception {
        assertOnlyClientsAreDegraded(new byte[0]);
    }

    @Test
    void aNodeThatSaysItIsShuttingDownIsNoOutage() throws Exception {
        String message = "Server is shutting down";
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream frame = new DataOutputStream(bytes);
        frame.write(new byte[] {(byte) 0x84, 0, 0, 0, 0}); // an error on the first stream
        frame.writeInt(6 + message.length());
        frame.writeInt(0x1001); // Overloaded
        frame.writeUTF(message);
        assertOnlyClientsAreDegraded(bytes.toByteArray());
    }

    private static void assertOnlyClientsAreDegraded(byte[] responses) throws Exception {
        CqlConnection connection = new CqlConnection(new ByteArrayInputStream(responses), new ByteArrayOutputStream());
        CassandraProbe.Result result =
                new CassandraProbe(connection, NODE, new CassandraPlacement(List.of(NODE))).run(null);

        assertThat(result.findings()).singleElement().satisfies(finding -> {
            assertThat(finding.subject()).isEqualTo(CassandraProbe.Subject.CLIENTS);
            assertThat(finding.status()).isEqualTo(Status.DEGRADED);
        });
    }

    private static Condition readsWithoutPermissionFor(String keyspace) throws Exception {
        try (PipedInputStream responses = new PipedInputStream(1 << 16)) {
            CqlConnection connection =
                    new CqlConnection(responses, new FakeNode(keyspace, new PipedOutputStream(responses)));
            CassandraProbe.Result result =
                    new CassandraProbe(connection, NODE, new CassandraPlacement(List.of(NODE))).run(null);
            return new CassandraService(List.of(NODE), Map.of(ADDRESS, result), Map.of())
                    .conditions().stream()
                            .filter(condition -> condition.name().equals("reads"))
                            .findFirst()
                            .orElseThrow();
        }
    }

    /** Answers each query when it is flushed. Every keyspace has one table. */
    private static final class FakeNode extends ByteArrayOutputStream {
        private final String forbidden;
        private final DataOutputStream responses;

        FakeNode(String forbidden, PipedOutputStream responses) {
            this.forbidden = forbidden;
            this.responses = new DataOutputStream(responses);
        }

        @Override
        public void flush() throws IOException {
            short stream = ByteBuffer.wrap(toByteArray()).getShort(2);
            String query = toString(UTF_8);
            reset();
            boolean isRejected = query.contains("FROM \"" + forbidden + "\"");
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            DataOutputStream body = new DataOutputStream(bytes);
            if (isRejected) {
                body.writeInt(0x2100); // Unauthorized
                body.writeUTF("User monitor has no SELECT permission");
            } else {
                List<String> rows = rows(query);
                for (int field : new int[] {2, 4, 1, rows.size()}) body.writeInt(field); // rows, no metadata, a column
                for (String row : rows) {
                    body.writeInt(row.length());
                    body.writeBytes(row.replace('\'', '"'));
                }
            }
            responses.writeShort(0x8400); // a response of version 4, without flags
            responses.writeShort(stream);
            responses.writeByte(isRejected ? 0x00 : 0x08);
            responses.writeInt(bytes.size());
            bytes.writeTo(responses);
        }

        private static List<String> rows(String query) {
            if (query.contains("system.local")) return List.of("{'host_id': 'id', 'millis': 0}");
            if (!query.contains("system_schema")) return List.of();
            return Stream.of("cache", "shop", "system_traces", "system_auth", "system_distributed")
                    .map(keyspace -> "{'keyspace_name': '" + keyspace + "', 'replication': {'replication_factor': '1'},"
                            + " 'table_name': 'items', 'column_name': 'id', 'kind': 'partition_key', 'position': 0}")
                    .toList();
        }
    }
}
