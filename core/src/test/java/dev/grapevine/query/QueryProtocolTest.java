package dev.grapevine.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Event;
import dev.grapevine.core.TestRuns;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.ProtocolNet.Reply;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueryProtocolTest {
    private static final long MS = 1_000_000;

    /**
     * Members that respond to every query with their name, unless disabled. Even members have the role web, odd ones
     * db.
     */
    private static final class Cluster {
        final ProtocolNet<QueryMessage, QueryCommand, QueryProtocol> net =
                new ProtocolNet<>(QueryMessage::decode, (self, random) -> new QueryProtocol(200 * MS, random), 3);
        boolean responding = true;
        long lastQueryId;

        Cluster(int size) {
            net.network().delay(MS, MS);
            net.probeInterval(0);
            net.observe(new ProtocolNet.Observer<>() {
                @Override
                public void sent(int from, int to, QueryMessage message, int sizeBytes) {
                    assertThat(sizeBytes).isLessThan(1_400);
                }

                @Override
                public void published(int node, Event event) {
                    if (!(event instanceof QueryReceived query)) return;
                    lastQueryId = query.id();
                    if (responding) respond(node, query.id(), ("n" + node).getBytes(StandardCharsets.UTF_8));
                }
            });
            for (int i = 0; i < size; i++) net.setTags(net.add(), Tags.of(Map.of("role", i % 2 == 0 ? "web" : "db")));
            net.run(MS);
        }

        Reply respond(int node, long query, byte[] payload) {
            return net.submit(node, new QueryCommand.Respond("n0", query, payload));
        }

        long handled() {
            return net.events().stream()
                    .filter(published -> published.event() instanceof QueryReceived)
                    .count();
        }

        Reply start(Map<String, String> tags) {
            return net.submit(0, new QueryCommand.Start("load", new byte[3], tags, 0));
        }

        QueryProtocol.Result result(Map<String, String> tags, long nanos) {
            Reply reply = start(tags);
            net.run(nanos);
            return (QueryProtocol.Result) reply.result();
        }
    }

    @Test
    void theQueryCompletesWhenEveryMemberHasResponded() {
        Cluster cluster = new Cluster(300);
        QueryProtocol.Result result = cluster.result(Map.of(), 200 * MS);
        assertThat(result.recipients()).isEqualTo(300);
        assertThat(result.acknowledged()).hasSize(300);
        assertThat(result.responses()).hasSize(300);
        assertThat(cluster.net.messages()).isEqualTo(299 * 3); // one request, ack and response each
    }

    @Test
    void repeatsThatWaitedDuringAPauseAreNotHandledAgain() {
        Cluster cluster = new Cluster(2);
        cluster.responding = false;
        cluster.start(Map.of("role", "db"));
        cluster.net.run(10 * MS);
        cluster.net.pause(1, 10_000 * MS);
        cluster.net.run(20_000 * MS);

        assertThat(cluster.handled()).isOne();
    }

    @Test
    void aMemberWithChangedTagsDoesNotRespond() {
        Cluster cluster = new Cluster(10);
        assertThat(cluster.result(Map.of("role", "web"), 200 * MS).responses())
                .extracting(QueryProtocol.MemberResponse::member)
                .containsExactlyInAnyOrder("n0", "n2", "n4", "n6", "n8");
        cluster.net.detectionDelay(60_000 * MS);
        cluster.net.setTags(2, Tags.of(Map.of("role", "db")));
        QueryProtocol.Result result = cluster.result(Map.of("role", "web"), 20_000 * MS);
        assertThat(result.recipients()).isEqualTo(5);
        assertThat(result.responses()).hasSize(4);
    }

    @Test
    void relaysRouteRequestAndResponseAroundABrokenLink() {
        Cluster cluster = new Cluster(20);
        cluster.net.network().packetFilter((from, to) -> !(from == 0 && to == 7 || from == 7 && to == 0));
        assertThat(cluster.result(Map.of(), 20_000 * MS).responses()).hasSize(20);
    }

    @Test
    void lostRequestsAreRetried() {
        Cluster cluster = new Cluster(100);
        cluster.net.network().loss(0.1);
        QueryProtocol.Result result = cluster.result(Map.of(), 20_000 * MS);
        assertThat(result.acknowledged()).hasSize(100);
        assertThat(result.responses()).hasSizeGreaterThanOrEqualTo(90); // a response may be lost after its ack
    }

    @Test
    void aResponseThatIsLostAfterTheDirectRoundsIsSentAgain() {
        Cluster cluster = new Cluster(4);
        cluster.responding = false;
        Reply reply = cluster.net.submit(0, new QueryCommand.Start("load", new byte[0], Map.of(), 10_000 * MS));
        cluster.net.run(3_000 * MS);
        cluster.net.network().packetFilter((from, to) -> from != 1);
        for (int node = 0; node < 4; node++) cluster.respond(node, cluster.lastQueryId, new byte[1]);
        cluster.net.run(10 * MS);
        cluster.net.network().packetFilter((from, to) -> true);
        cluster.net.run(10_000 * MS);

        assertThat(((QueryProtocol.Result) reply.result()).missing()).isEmpty();
    }

    @Test
    void aQueryStaysWithinMaxMessagesPerMember() {
        Cluster cluster = new Cluster(30);
        cluster.net
                .network()
                .packetFilter((from, to) -> to != 0); // no response arrives, so the sender uses all its retries
        assertThat(cluster.result(Map.of(), 60_000 * MS).responses()).hasSize(1); // the sender's own response
        assertThat(cluster.net.messages()).isLessThanOrEqualTo(30 * QueryProtocol.MAX_MESSAGES_PER_MEMBER);
    }

    @Test
    void aSlowQueryIsHandledOnceAndAnsweredWhileManyOthersPass() {
        Cluster cluster = new Cluster(2);
        cluster.responding = false;
        Map<String, String> db = Map.of("role", "db");
        Reply slow = cluster.net.submit(0, new QueryCommand.Start("backup", new byte[0], db, 600_000 * MS));
        cluster.net.run(10 * MS);
        long id = cluster.lastQueryId;
        cluster.responding = true;
        for (int i = 0; i < 1_500; i++) { // ten a second, past the slow query's second round
            cluster.net.submit(0, new QueryCommand.Start("load", new byte[0], db, 120_000 * MS));
            cluster.net.run(100 * MS);
        }

        assertThat(cluster.net.events())
                .filteredOn(published -> published.event() instanceof QueryReceived query && query.id() == id)
                .hasSize(1);
        assertThat(cluster.respond(1, id, new byte[1]).rejection()).isNull();
        cluster.net.run(10 * MS);
        assertThat(((QueryProtocol.Result) slow.result()).missing()).isEmpty();
    }

    @Test
    void aQueryWhoseResponseWasLostIsHandledOnceWhileManyOthersPass() {
        Cluster cluster = new Cluster(2);
        Map<String, String> db = Map.of("role", "db");
        cluster.net.network().packetFilter((from, to) -> from != 1);
        Reply first = cluster.net.submit(0, new QueryCommand.Start("backup", new byte[0], db, 600_000 * MS));
        cluster.net.run(10 * MS);
        cluster.net.network().packetFilter((from, to) -> true);
        for (int i = 0; i < 1_500; i++) { // ten a second, past the first query's second round
            cluster.net.submit(0, new QueryCommand.Start("load", new byte[0], db, 120_000 * MS));
            cluster.net.run(100 * MS);
        }

        assertThat(((QueryProtocol.Result) first.result()).missing()).isEmpty();
        assertThat(cluster.handled()).isEqualTo(1 + 1_500);
    }

    @Test
    void eachQueryIsHandledOnceWhileAllMembersRunAsManyAsTheyMay() {
        Cluster cluster = new Cluster(20);
        cluster.responding = false;
        Map<String, String> cache = Map.of("role", "cache");
        cluster.net.setTags(0, Tags.of(cache));
        cluster.net.run(10_000 * MS);
        for (int node = 0; node < 20; node++)
            for (int i = 0; i < 64; i++)
                cluster.net.submit(node, new QueryCommand.Start("load", new byte[0], cache, 0));
        cluster.net.run(10_000 * MS);

        assertThat(cluster.handled()).isEqualTo(20 * 64);
    }

    @Test
    void aRequestThatArrivesAfterItsQueryHasEndedIsNotHandledAgain() {
        Cluster cluster = new Cluster(2);
        Map<String, String> db = Map.of("role", "db");
        cluster.net.network().delay(30_000 * MS, 30_000 * MS);
        Reply overtaken = cluster.net.submit(0, new QueryCommand.Start("load", new byte[0], db, 60_000 * MS));
        cluster.net.run(MS);
        cluster.net.network().delay(MS, MS);
        cluster.net.run(13_000 * MS); // the second round
        assertThat(((QueryProtocol.Result) overtaken.result()).missing()).isEmpty();

        assertThat(cluster.result(db, 60_000 * MS).missing()).isEmpty();
        assertThat(cluster.handled()).isEqualTo(2);
    }

    @Test
    void theFirstQueryAfterARestartIsNotTakenForAnEarlierOne() {
        Cluster cluster = new Cluster(2);
        Map<String, String> db = Map.of("role", "db");
        cluster.net.submit(0, new QueryCommand.Start("load", new byte[0], db, 600_000 * MS));
        cluster.net.run(10 * MS);
        cluster.net.crash(0);
        cluster.net.restart(0);
        cluster.net.run(10_000 * MS);

        assertThat(cluster.result(db, 10 * MS).responses()).hasSize(1);
        assertThat(cluster.handled()).isEqualTo(2);
    }

    @Test
    void aNodeWhoseSlotsAreFullIsReportedAsMissingUntilTheyExpire() {
        Cluster cluster = new Cluster(2);
        cluster.responding = false;
        for (int i = 0; i < 2_000; i++) {
            var request = new QueryMessage.Request(1, "gone" + i, "", "load", 5_000, Map.of(), new byte[0]);
            cluster.net.inject(1, new Input.Received<>(cluster.net.address(0), request));
        }
        assertThat(cluster.handled()).isEqualTo(2 * 64 + 1_024);

        cluster.responding = true;
        assertThat(cluster.result(Map.of(), 7_000 * MS).missing()).containsExactly("n1");
        assertThat(cluster.result(Map.of(), 10 * MS).missing()).isEmpty();
    }

    @Test
    void aSenderThatIsPausedPastTheDeadlineEndsTheQuery() {
        Cluster cluster = new Cluster(2);
        cluster.responding = false;
        Reply reply = cluster.start(Map.of());
        cluster.net.run(10 * MS);
        long messages = cluster.net.messages();
        cluster.net.pause(0, 5_000 * MS);
        cluster.net.run(6_000 * MS);

        assertThat(((QueryProtocol.Result) reply.result()).missing()).containsExactly("n0", "n1");
        assertThat(cluster.net.messages()).isEqualTo(messages);
    }

    @ParameterizedTest(name = "{0} members: {1} ms")
    @CsvSource({"1, 3200", "9, 3200", "10, 6400", "99, 6400", "100, 9600", "1000, 12800"})
    void theDefaultTimeoutGrowsWithTheClusterSize(int members, long millis) {
        assertThat(QueryProtocol.defaultTimeoutNanos(members, 200 * MS)).isEqualTo(millis * MS);
    }

    @Test
    void limitsAreEnforcedAndALateOrSecondResponseIsRejected() {
        Cluster cluster = new Cluster(2);
        assertThat(cluster.net
                        .submit(0, new QueryCommand.Start("x", new byte[1025], Map.of(), 0))
                        .rejection())
                .contains("the limit is 1024 bytes");
        cluster.responding = false;
        cluster.start(Map.of("role", "db"));
        cluster.net.run(10 * MS);
        long id = cluster.lastQueryId;
        assertThat(cluster.respond(1, id, new byte[] {1}).rejection()).isNull();
        assertThat(cluster.respond(1, id, new byte[] {1}).rejection()).contains("already responded");
        assertThat(cluster.respond(1, 77, new byte[] {1}).rejection()).contains("too late");
        Reply last = cluster.start(Map.of());
        for (int i = 0; i < 70; i++) last = cluster.start(Map.of());
        assertThat(last.rejection()).contains("too many running queries: the limit is 64");
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2})
    void hostileBytesAreRejectedOrFormAValidMessage(long seed) {
        RandomGenerator random =
                RandomGeneratorFactory.of("L64X128MixRandom").create(Long.getLong("grapevine.seed", seed));
        var query = new QueryMessage.Request(9, "a", "r", "load", 3000, Map.of("k", "v", "j", "w"), new byte[5]);
        List<QueryMessage> samples = List.of(
                query, new QueryMessage.Relay("t", query), new QueryMessage.Response(1, "a", "b", true, new byte[9]));
        int runs = TestRuns.size(10_000, 50_000);
        int valid = 0;
        for (int i = 0; i < runs; i++) {
            QueryMessage sample = samples.get(i % samples.size());
            ByteBuffer bytes = ByteBuffer.allocate(sample.sizeBytes());
            sample.encode(bytes);
            for (int flips = random.nextInt(4); flips > 0; flips--)
                bytes.put(random.nextInt(bytes.capacity()), (byte) random.nextInt());
            bytes.flip().limit(random.nextInt(8) == 0 ? random.nextInt(bytes.capacity()) : bytes.capacity());
            try {
                QueryMessage decoded = QueryMessage.decode(bytes);
                decoded.encode(ByteBuffer.allocate(decoded.sizeBytes()));
                valid++;
            } catch (MalformedPacketException malformed) {
                assertThat(malformed.getStackTrace()).isEmpty();
            }
        }
        assertThat(valid).isGreaterThan(runs / 5);
    }
}
