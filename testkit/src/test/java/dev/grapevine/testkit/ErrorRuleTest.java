package dev.grapevine.testkit;

import static dev.grapevine.core.RejectionReason.CLOSED;
import static dev.grapevine.core.RejectionReason.CONFLICT;
import static dev.grapevine.core.RejectionReason.EXPIRED;
import static dev.grapevine.core.RejectionReason.LIMIT_EXCEEDED;
import static dev.grapevine.core.RejectionReason.OVERLOADED;
import static dev.grapevine.core.RejectionReason.UNAVAILABLE;
import static dev.grapevine.core.RejectionReason.UNKNOWN_MEMBER;
import static dev.grapevine.core.RejectionReason.UNSUPPORTED;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineException;
import dev.grapevine.LwwMap;
import dev.grapevine.ORSet;
import dev.grapevine.Query;
import dev.grapevine.RejectedException;
import dev.grapevine.RingOptions;
import dev.grapevine.RingOwners;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Service;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.WriteResult;
import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.settings.InvalidSettingException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The rule for errors in {@link Grapevine}'s Javadoc: the exception that each mistake gives, and the way it comes. */
@SuppressWarnings("NullAway") // null is one of the mistakes
class ErrorRuleTest {
    private static final int MIB = 1 << 20;
    private static final byte[] EMPTY = new byte[0];
    private static final Duration NEGATIVE = Duration.ofNanos(-1);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final String LONE_SURROGATE = String.valueOf(Character.MIN_HIGH_SURROGATE);
    private static final String ACCEPTED = "accepted";
    private static final String ILLEGAL_ARGUMENT = "throws IllegalArgumentException";

    private static final Codec<String> BROKEN = Codec.of(
            text -> {
                throw new UnsupportedOperationException("cannot encode");
            },
            bytes -> "");

    private interface Call extends Function<Grapevine, Object> {}

    /** A call whose argument has a size: {@code limit} is the largest valid one. */
    private record Limit(String name, int limit, IntFunction<Call> call) {}

    private static final List<Limit> NAMES = List.of(
            new Limit(
                    "map name",
                    127,
                    size -> node -> node.state().lwwMap(text(size), Codec.BYTES).put("k", EMPTY)),
            new Limit("multi-value map name", 127, size -> node -> node.state().multiValueMap(text(size), Codec.BYTES)),
            new Limit(
                    "set name",
                    127,
                    size -> node -> node.state().set(text(size), Codec.STRING).add("e")),
            new Limit(
                    "counter name",
                    127,
                    size -> node -> node.state().counter(text(size)).add(1)),
            new Limit(
                    "topic name",
                    128,
                    size -> node -> node.topic(text(size), Codec.BYTES).publish(EMPTY)),
            new Limit(
                    "aggregate name",
                    64,
                    size -> node -> node.aggregate(text(size)).contribute(1)),
            new Limit("query name", 64, size -> node -> node.query(text(size), Codec.BYTES, Codec.BYTES)),
            new Limit(
                    "query tag",
                    255,
                    size -> node -> query(node).tag(text(size), "v").send(EMPTY)),
            new Limit("method name", 128, size -> node -> node.rpc().method(text(size), Codec.BYTES, Codec.BYTES)),
            new Limit("ring name", 128, size -> node -> node.ring(text(size))),
            new Limit(
                    "node state owner",
                    128,
                    size -> node -> node.state().nodeState(Codec.BYTES).asMap(text(size))),
            new Limit("key of owner", 1024, size -> node -> node.ring("r").owner(text(size))),
            new Limit("key of owners", 1024, size -> node -> node.ring("r").owners(text(size), 1)),
            new Limit("key of owns", 1024, size -> node -> node.ring("r").owns(text(size))),
            new Limit(
                    "key of fencingToken", 1024, size -> node -> node.ring("r").fencingToken(text(size))),
            new Limit(
                    "key of RingOwners",
                    1024,
                    size -> node -> RingOwners.of("r", List.of()).owner(text(size))),
            new Limit("name of RingOwners", 128, size -> node -> RingOwners.of(text(size), List.of())),
            new Limit("node name", 128, size -> node -> Grapevine.builder(text(size))),
            new Limit("member", 128, size -> node -> node.member(text(size))),
            new Limit("member of why", 128, size -> node -> node.why(text(size))),
            new Limit("member of phi", 128, size -> node -> node.phi(text(size))),
            new Limit("member of services", 128, size -> node -> node.services().of(text(size))),
            new Limit(
                    "member of nodeChecks", 128, size -> node -> node.services().nodeChecks(text(size))),
            new Limit(
                    "owner of get",
                    128,
                    size -> node -> node.state().nodeState(Codec.BYTES).get(text(size), "k")),
            new Limit(
                    "owner of keys",
                    128,
                    size -> node -> node.state().nodeState(Codec.BYTES).keys(text(size))),
            new Limit("fanout", 32, size -> node -> Grapevine.builder("n").fanout(size)),
            new Limit("ring key", 1024, size -> node -> method(node).requestOwner(text(size), EMPTY)));

    private static final List<Limit> SIZES = List.of(
            new Limit("map key", 255, size -> node -> map(node).put(text(size), EMPTY)),
            new Limit("watched map key", 255, size -> node -> map(node).onKeyChange(text(size), change -> {})),
            new Limit(
                    "watched multi-value key",
                    255,
                    size -> node -> node.state().multiValueMap("m", Codec.BYTES).onKeyChange(text(size), change -> {})),
            new Limit(
                    "watched node state key",
                    255,
                    size -> node -> node.state().nodeState(Codec.BYTES).onKeyChange(text(size), change -> {})),
            new Limit("removed key", 255, size -> node -> map(node).remove(text(size))),
            new Limit("putAll key", 255, size -> node -> map(node).putAll(sorted("a", text(size)))),
            new Limit(
                    "multi-value key",
                    255,
                    size -> node -> node.state().multiValueMap("m", Codec.BYTES).put(text(size), EMPTY)),
            new Limit(
                    "element",
                    255,
                    size -> node -> node.state().set("s", Codec.STRING).add(text(size))),
            new Limit(
                    "node state key",
                    255,
                    size -> node -> node.state().nodeState(Codec.BYTES).put(text(size), EMPTY)),
            new Limit(
                    "counter delta",
                    0,
                    size -> node -> node.state().counter("c").add((1L << 40) + size)),
            new Limit(
                    "service id",
                    247,
                    size -> node ->
                            node.services().register(Service.named("web").id(text(size)))),
            new Limit("node state prefix", 255, size -> node -> node.state().nodeState(text(size), Codec.BYTES)),
            new Limit("deregistered id", 247, size -> node -> node.services().deregister(text(size))),
            new Limit("tags", 507, size -> node -> node.setTags(Map.of("k", text(size)))),
            new Limit("query timeout", 3600, size -> node -> query(node).timeout(Duration.ofSeconds(size))),
            new Limit(
                    "request timeout",
                    3600,
                    size -> node -> method(node).request(node.name(), EMPTY, Duration.ofSeconds(size))));

    private static final Map<String, Call> WRONG_ARGUMENTS = table(
            entry(
                    "key of a service",
                    node -> node.state().nodeState(Codec.BYTES).put("service/web", EMPTY)),
            entry(
                    "key of the node's checks",
                    node -> node.state().nodeState("node-", Codec.BYTES).remove("checks")),
            entry("endless interval", node -> Grapevine.builder("n").probeInterval(Duration.ofSeconds(Long.MAX_VALUE))),
            entry("long ring tag", node -> RingOptions.DEFAULT.withTag("k", text(508))),
            entry("long host name", node -> node.join(text(255))),
            entry("long prefix", node -> map(node).keys(text(256))),
            entry("surrogate in a watched key", node -> map(node).onKeyChange(LONE_SURROGATE, change -> {})),
            entry("malformed seed", node -> node.join("10.0.0.9:7946", "host:port")),
            entry("empty member in forceLeave", node -> node.forceLeave("")),
            entry("long member in rtt", node -> node.rtt(node.name(), text(129))),
            entry("empty member in coordinate", node -> node.coordinate("")),
            entry("long member in request", node -> method(node).request(text(129), EMPTY)),
            entry("surrogate in a ring name", node -> node.ring(LONE_SURROGATE)),
            entry("surrogate in a rumor", node -> node.gossip(Codec.STRING, LONE_SURROGATE)),
            entry("empty tag key", node -> node.setTags(Map.of("", "v"))),
            entry("surrogate in a key", node -> map(node).put(LONE_SURROGATE, EMPTY)),
            entry("surrogate in a topic name", node -> node.topic(LONE_SURROGATE, Codec.BYTES)),
            entry("surrogate in a map name", node -> node.state().lwwMap(LONE_SURROGATE, Codec.BYTES)),
            entry("short key in install", node -> node.keyring().install(new byte[31])),
            entry("short key in use", node -> node.keyring().use(new byte[31])),
            entry("short key in remove", node -> node.keyring().remove(new byte[31])),
            entry("negative member count", node -> {
                node.awaitMembers(-1);
                return node;
            }),
            entry("NaN", node -> node.aggregate("a").contribute(Double.NaN)),
            entry("negative time to live", node -> map(node).put("k", EMPTY, NEGATIVE)),
            entry("negative initialSync", node -> node.initialSync(NEGATIVE)),
            entry("negative flush", node -> node.state().flush(NEGATIVE)),
            entry("negative request", node -> method(node).request(node.name(), EMPTY, NEGATIVE)),
            entry("negative requestOwner", node -> method(node).requestOwner("k", EMPTY, NEGATIVE)),
            entry("negative query", node -> query(node).timeout(NEGATIVE)),
            entry("negative every", node -> node.every(NEGATIVE, () -> {})),
            entry("negative awaitMembers", node -> awaitMembers(node, NEGATIVE)),
            entry("codec of a map", node -> node.state().lwwMap("m", BROKEN).put("k", "v")),
            entry("codec of a topic", node -> node.topic("t", BROKEN).publish("v")),
            entry("codec of a query", node -> node.query("q", BROKEN, BROKEN).send("v")),
            entry(
                    "codec of a request",
                    node -> node.rpc().method("r", BROKEN, BROKEN).request("n", "v")));

    private static final Map<String, Call> NULLS = table(
            entry("rumor", node -> node.gossip(Codec.BYTES, null)),
            entry("seed", node -> node.join((String) null)),
            entry("address", node -> node.setAdvertised(null)),
            entry("tags", node -> node.setTags(null)),
            entry("member", node -> node.member(null)),
            entry("forceLeave", node -> node.forceLeave(null)),
            entry("aggregate", node -> node.aggregate(null)),
            entry("key", node -> map(node).put(null, EMPTY)),
            entry("value", node -> map(node).put("k", null)),
            entry("message", node -> topic(node).publish(null)),
            entry("query tag", node -> query(node).tag("k", null)),
            entry("recipient", node -> method(node).request(null, EMPTY)),
            entry("service", node -> node.services().register(null)),
            entry("service name", node -> node.services().healthy(null)),
            entry("node name", node -> Grapevine.builder(null)),
            entry("profile", node -> Grapevine.builder("n").profile(null)),
            entry("gossipMode", node -> Grapevine.builder("n").gossipMode(null)),
            entry("dataDirectory", node -> Grapevine.builder("n").dataDirectory(null)),
            entry("executor", node -> Grapevine.builder("n").executor(null)),
            entry("record", node -> Grapevine.builder("n").record(null)),
            entry("start", node -> Grapevine.builder("n").start(null)),
            entry("prefix", node -> map(node).keys(null)),
            entry("owner", node -> node.state().nodeState(Codec.BYTES).asMap(null)),
            entry("timeout", node -> node.initialSync(null)),
            entry("map listener", node -> map(node).onChange(null)),
            entry("topic listener", node -> topic(node).onMessage(null)),
            entry("rumor listener", node -> node.onRumor(Codec.BYTES, null)),
            entry("handler", node -> method(node).onRequest(null)));

    /** What a leaving node rejects. These wait in buffers of their own, except the rumor. */
    private static final Map<String, Call> SHARED_WRITES = table(
            entry("gossip", node -> node.gossip(Codec.STRING, "x")),
            entry("publish", node -> topic(node).publish(EMPTY)),
            entry("put", node -> map(node).put("k", EMPTY)),
            entry("putAll", node -> map(node).putAll(sorted("a", "b"))),
            entry("remove", node -> map(node).remove("k")),
            entry(
                    "multi-value put",
                    node -> node.state().multiValueMap("m", Codec.BYTES).put("k", EMPTY)),
            entry("set add", node -> node.state().set("s", Codec.STRING).add("e")),
            entry("counter add", node -> node.state().counter("c").add(1)));

    private static final Map<String, Call> OWN_WRITES = table(
            entry("node state put", node -> node.state().nodeState(Codec.BYTES).put("k", EMPTY)),
            entry("register", node -> node.services().register(Service.named("web"))),
            entry("deregister", node -> node.services().deregister("web")),
            entry("setNodeChecks", node -> node.services().setNodeChecks(List.of())));

    private static final Map<String, Call> OPENINGS = table(
            entry("ring", node -> node.ring("new")),
            entry("topic", node -> node.topic("new", Codec.BYTES)),
            entry("RPC handler", node -> method(node).onRequest(request -> {})),
            entry("query handler", node -> query(node).onRequest(request -> {})));

    /** The operations that go through the command queue. */
    private static final Map<String, Call> COMMANDS = table(
            entry("gossip", node -> node.gossip(Codec.STRING, "x")),
            entry("join", node -> node.join("10.0.0.9:7946")),
            entry("initialSync", node -> node.initialSync()),
            entry("setTags", node -> node.setTags(Map.of())),
            entry("setAdvertised", node -> node.setAdvertised(node.address())),
            entry("forceLeave", node -> node.forceLeave("other")),
            entry("rtt", node -> node.rtt("a", "b")),
            entry("coordinate", node -> node.coordinate("a")),
            entry("install", node -> node.keyring().install(new byte[32])),
            entry("contribute", node -> node.aggregate("a").contribute(1)),
            entry("withdraw", node -> node.aggregate("a").withdraw()),
            entry("read", node -> node.aggregate("a").read()),
            entry("query", node -> query(node).send(EMPTY)),
            entry("request", node -> method(node).request(node.name(), EMPTY)),
            entry("requestOwner", node -> method(node).requestOwner("k", EMPTY)),
            entry("registerUntilRestart", node -> node.services().registerUntilRestart(Service.named("web"))));

    @GrapevineTest(nodes = 1, seeds = 1)
    void aWrongArgumentThrowsAndChangesNothingBeforeAndAfterClose(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        Map<String, Call> wrong = new TreeMap<>(WRONG_ARGUMENTS);
        for (Limit name : NAMES) wrong.put("empty " + name.name(), name.call().apply(0));
        for (Limit limit : limits())
            wrong.put("oversized " + limit.name(), limit.call().apply(limit.limit() + 1));
        topic(node);
        node.ring("r");
        long digest = node.state().status().digest();

        assertAll(node, wrong, ILLEGAL_ARGUMENT);
        assertAll(node, NULLS, "throws NullPointerException");
        cluster.runFor(SECOND);
        assertThat(node.state().status().digest()).isEqualTo(digest);

        node.close();
        assertAll(node, wrong, ILLEGAL_ARGUMENT);
        assertAll(node, NULLS, "throws NullPointerException");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNodeThatHasAnnouncedItsLeaveRejectsNewTagsAndAddresses(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        CompletableFuture<?> left = node.leave();
        cluster.eventually(
                "the leave is announced",
                Duration.ofMinutes(1),
                () -> cluster.node(1).members().stream().anyMatch(member -> !member.isLive()));
        assertThat(left).isNotDone();

        for (CompletableFuture<Void> change :
                List.of(node.setTags(Map.of("k", "v")), node.setAdvertised(node.address())))
            assertThatThrownBy(change::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RejectedException.class, e -> assertThat(e.reason()).isEqualTo(CLOSED));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anArgumentAtItsLimitIsAccepted(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.ring("r");
        method(node).onRequest(request -> request.respond(EMPTY));
        Map<String, Call> largest = new TreeMap<>();
        for (Limit limit : limits()) largest.put(limit.name(), limit.call().apply(limit.limit()));
        assertAll(node, largest, ACCEPTED);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void theArgumentsOfAHandleAreCheckedAtOnce(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        WriteResult write = map(node).put("k", EMPTY).join();
        Topic.Publication publication = topic(node).publish(EMPTY).join();
        Query.Request<byte[], byte[]> request = receiveQuery(cluster);
        assertThat(List.of(
                        outcome(() -> write.replicatedToAll(NEGATIVE)),
                        outcome(() -> write.replicatedToQuorum(NEGATIVE)),
                        outcome(() -> write.replicatedTo(0)),
                        outcome(() -> publication.deliveredToAll(NEGATIVE))))
                .containsOnly(ILLEGAL_ARGUMENT);
        assertThat(outcome(() -> request.respond(new byte[1025]))).isEqualTo(fails(RejectionReason.TOO_LARGE));
        assertThat(outcome(() -> request.respond(new byte[1024]))).isEqualTo(ACCEPTED);
        assertThat(outcome(() -> request.respond(EMPTY))).isEqualTo(fails(CONFLICT));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void theContextOfAnotherKeySupersedesNothing(SimulatedCluster cluster) {
        var map = cluster.node(0).state().multiValueMap("m", Codec.STRING);
        var other = cluster.node(0).state().multiValueMap("n", Codec.STRING);
        map.put("a", "unread").join();
        map.put("b", "later").join();
        other.put("a", "later").join();

        assertThat(outcome(() -> map.put("a", "new", map.get("b")))).isEqualTo(ILLEGAL_ARGUMENT);
        assertThat(outcome(() -> map.remove("a", other.get("a")))).isEqualTo(ILLEGAL_ARGUMENT);
        map.put("a", "sibling", map.get("never written")).join();
        assertThat(map.get("a").values()).containsExactlyInAnyOrder("unread", "sibling");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aClosedOrKilledNodeRejectsEveryOperation(SimulatedCluster cluster) {
        List<Grapevine> nodes = List.copyOf(cluster.nodes());
        nodes.forEach(ErrorRuleTest::topic);
        nodes.forEach(node -> node.ring("open"));
        nodes.get(0).close();
        nodes.get(1).kill();
        for (Grapevine node : nodes) {
            for (Map<String, Call> calls : List.of(SHARED_WRITES, OWN_WRITES, COMMANDS))
                assertAll(node, calls, fails(CLOSED));
            assertThat(outcome(() -> awaitMembers(node, SECOND))).isEqualTo(thrown(CLOSED));
            assertThat(outcome(() -> {
                        node.awaitMembers(members -> true, SECOND);
                        return node;
                    }))
                    .isEqualTo(thrown(CLOSED));
            assertAll(node, OPENINGS, thrown(CLOSED));
            assertThat(node.ring("open").owns("k")).isFalse();
            assertThat(node.members()).isNotEmpty();
        }
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aLeavingNodeRejectsSharedWrites(SimulatedCluster cluster) {
        cluster.awaitJoined();
        Grapevine node = cluster.node(0);
        cluster.pause(1); // so that the drain lasts
        map(node).put("unconfirmed", EMPTY).join();
        CompletableFuture<?> left = node.leave();
        cluster.runFor(Duration.ofMillis(10));
        assertAll(node, SHARED_WRITES, fails(CLOSED));
        assertThat(left).isNotDone();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aFullCommandQueueRejectsAsOverloaded(SimulatedCluster cluster) {
        boolean[] isFull = {false};
        Grapevine node = OverloadedNode.addTo(cluster, () -> isFull[0]);
        isFull[0] = true;
        Map<String, Call> commands = new TreeMap<>(COMMANDS);
        commands.remove("registerUntilRestart"); // only reads the member list, which is never rejected
        commands.remove("requestOwner");
        assertAll(node, commands, fails(OVERLOADED));
        isFull[0] = false;
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anOversizedMessageIsTooLarge(SimulatedCluster cluster) {
        Topic<byte[]> topic = topic(cluster.node(0));
        assertThat(outcome(() -> topic.publish(new byte[MIB]))).isEqualTo(ACCEPTED);
        assertThat(outcome(() -> topic.publish(new byte[MIB + 1]))).isEqualTo(fails(RejectionReason.TOO_LARGE));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aFullBufferRejectsAsOverloaded(SimulatedCluster cluster) {
        byte[] large = new byte[MIB];
        List<Call> calls = List.of(
                node -> map(node).put("k", large),
                node -> topic(node).publish(large),
                node -> method(node).request(node.name(), large));
        for (Call call : calls) {
            for (int i = 0; i < 64; i++) {
                Object unused = call.apply(cluster.node(0)); // no time passes, so nothing drains
            }
            assertThat(outcome(() -> call.apply(cluster.node(0)))).isEqualTo(fails(OVERLOADED));
        }
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aPartialViewRejectsHandlers(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("partial-" + index).partialView());
        Grapevine node = cluster.add();
        node.services(); // registers a handler of the node's own

        assertThat(outcome(() -> method(node).onRequest(request -> {}))).isEqualTo(thrown(UNSUPPORTED));
        assertThat(outcome(() -> node.query("q", Codec.BYTES, Codec.BYTES).onRequest(request -> {})))
                .isEqualTo(thrown(UNSUPPORTED));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void eachStateHasItsReason(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        assertThat(outcome(() -> method(node).request("nobody", EMPTY))).isEqualTo(fails(UNKNOWN_MEMBER));
        assertThat(outcome(() -> node.rtt(node.name(), "nobody"))).isEqualTo(fails(UNKNOWN_MEMBER));
        assertThat(outcome(() -> node.forceLeave("nobody"))).isEqualTo(fails(UNKNOWN_MEMBER));
        assertThat(outcome(() -> node.forceLeave(node.name()))).isEqualTo(fails(CONFLICT));
        assertThat(outcome(() -> node.aggregate("none").read())).isEqualTo(fails(UNAVAILABLE));
        assertThat(outcome(() -> map(node).put("k", EMPTY).join().replicatedTo(2)))
                .isEqualTo(fails(UNAVAILABLE));
        assertThat(outcome(() -> node.state().flush())).isEqualTo(fails(UNSUPPORTED));
        assertThat(outcome(() -> node.keyring().install(new byte[32]))).isEqualTo(fails(UNSUPPORTED));

        method(node).onRequest(request -> {});
        assertThat(outcome(() -> method(node).onRequest(request -> {}))).isEqualTo(thrown(CONFLICT));
        Topic<byte[]> open = topic(node);
        assertThat(outcome(
                        () -> node.topic(open.name(), Codec.BYTES, TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO))))
                .isEqualTo(thrown(CONFLICT));
        for (int i = 0; i < 64; i++) node.ring("r" + i);
        assertThat(outcome(() -> node.ring("r0", RingOptions.exclusive(3)))).isEqualTo(thrown(CONFLICT));
        assertThat(outcome(() -> node.ring("one more"))).isEqualTo(thrown(LIMIT_EXCEEDED));

        Query.Request<byte[], byte[]> request = receiveQuery(cluster);
        Topic.Publication publication = open.publish(EMPTY).join();
        cluster.runFor(Duration.ofMinutes(3));
        assertThat(outcome(() -> request.respond(EMPTY))).isEqualTo(fails(EXPIRED));
        assertThat(outcome(publication::delivery)).isEqualTo(fails(EXPIRED));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void timeoutsAndMissingOwnersAreRetryableAndMissingHandlersAreNot(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        assertThat(outcome(() -> awaitMembers(node, SECOND))).isEqualTo("throws ClusterTimeoutException, retryable");
        assertThat(outcome(() -> method(node).requestOwner("k", EMPTY))).isEqualTo("fails with NOT_OWNER, retryable");
        assertThat(outcome(() -> method(node).request(node.name(), EMPTY))).isEqualTo("fails with NO_HANDLER");
        map(node).put("k", new byte[] {-1}).join();
        assertThat(outcome(() -> node.state().lwwMap("m", Codec.STRING).get("k")))
                .isEqualTo("throws DecodingException");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aRequestUnderWayWhenItsSenderStopsIsNotReportedAsRejected(SimulatedCluster cluster) {
        cluster.awaitJoined();
        Grapevine sender = cluster.node(0);
        cluster.node(1).ring("r");
        cluster.runFor(Duration.ofSeconds(10));
        cluster.pause(1);
        CompletableFuture<?> toMember = method(sender).request(cluster.node(1).name(), EMPTY);
        CompletableFuture<?> toOwner = method(sender).requestOwner("k", EMPTY);
        cluster.runFor(Duration.ofMillis(10));
        sender.kill();
        assertThat(outcome(() -> toMember)).isEqualTo("fails with ABORTED");
        assertThat(outcome(() -> toOwner)).isEqualTo("fails with ABORTED");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void whatIsUnderWayWhenANodeHasLeftFailsWithoutWaitingForItsClose(SimulatedCluster cluster) {
        cluster.awaitJoined();
        Grapevine leaver = cluster.node(0);
        Duration hour = Duration.ofHours(1);
        cluster.pause(1);
        CompletableFuture<?> request = method(leaver).request(cluster.node(1).name(), EMPTY);
        CompletableFuture<?> sync = leaver.initialSync(hour);
        leaver.leave().join();
        cluster.runFor(Duration.ofMillis(1));
        assertThat(request).isDone();
        assertThat(sync).isDone();
        assertThat(outcome(() -> request)).isEqualTo("fails with ABORTED");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aConflictNamesBothOptions(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.ring("r", RingOptions.exclusive(3));
        assertThatThrownBy(() -> node.ring("r", RingOptions.exclusive(5)))
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll(
                        RingOptions.exclusive(3).toString(),
                        RingOptions.exclusive(5).toString());
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aSetAddsAllElementsOrNoneAndItsViewIsLiveAndReadOnly(SimulatedCluster cluster) {
        ORSet<String> set = cluster.node(0).state().set("s", Codec.STRING);
        Set<?> view = set.asSet();
        assertThat(outcome(() -> set.addAll(List.of("c", text(256))))).isEqualTo(ILLEGAL_ARGUMENT);
        set.addAll(List.of("b", "a", "b")).join();
        assertThat(view).isEqualTo(Set.of("a", "b"));
        assertThat(Arrays.<Object>asList("a", "c", 7, null, text(256)))
                .filteredOn(view::contains)
                .containsExactly("a");
        assertThatThrownBy(view::clear).isInstanceOf(UnsupportedOperationException.class);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void whatAServiceLacksIsEmpty(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.services().register(Service.named("web")).join();
        cluster.runFor(SECOND);
        Service found = node.services().find("web").getFirst().service();
        assertThat(found.address()).isEmpty();
        assertThat(found.port()).isEmpty();
        assertThat(found.expiry()).isEmpty();
        assertThat(List.of(outcome(() -> found.port(-1)), outcome(() -> found.expiry(NEGATIVE))))
                .containsOnly(ILLEGAL_ARGUMENT);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aRumorThatCannotBeDecodedIsSkippedAndReported(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        List<String> heard = new ArrayList<>();
        node.onRumor(Codec.STRING, rumor -> heard.add(rumor.value()));
        node.gossip(Codec.BYTES, new byte[] {-1}).join();
        node.gossip(Codec.STRING, "text").join();
        cluster.runFor(SECOND);
        assertThat(heard).containsExactly("text");
        assertThat(node.metrics()).containsEntry("decoding_failures", 1L);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anRpcResponseFailsLikeThatToAQuery(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        List<String> outcomes = new ArrayList<>();
        method(node).onRequest(request -> {
            cluster.runFor(SECOND.multipliedBy(2));
            outcomes.add(outcome(() -> request.respond(EMPTY)));
            outcomes.add(outcome(() -> request.respond(EMPTY)));
        });
        method(node).request(node.name(), EMPTY).join();
        method(node).request(node.name(), EMPTY, SECOND);
        cluster.runFor(SECOND.multipliedBy(3));
        assertThat(outcomes).containsExactly(ACCEPTED, fails(CONFLICT), fails(EXPIRED), fails(CONFLICT));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anOversizedRumorQueryRequestOrResponseIsTooLarge(SimulatedCluster cluster) {
        Grapevine self = cluster.node(0);
        self.ring("r");
        Subscription handler = method(self).onRequest(request -> request.respond(EMPTY));
        for (Limit limit : List.of(
                new Limit("rumor", MIB, size -> node -> node.gossip(Codec.BYTES, new byte[size])),
                new Limit("query", 1024, size -> node -> query(node).send(new byte[size])),
                new Limit("request", 16 * MIB, size -> node -> method(node).request(node.name(), new byte[size])),
                new Limit("requestOwner", 16 * MIB, size -> node -> method(node).requestOwner("k", new byte[size])))) {
            assertAll(self, Map.of(limit.name(), limit.call().apply(limit.limit())), ACCEPTED);
            assertAll(
                    self,
                    Map.of(limit.name(), limit.call().apply(limit.limit() + 1)),
                    fails(RejectionReason.TOO_LARGE));
        }
        handler.close();

        List<String> outcomes = new ArrayList<>();
        method(self).onRequest(request -> outcomes.add(outcome(() -> request.respond(new byte[16 * MIB + 1]))));
        assertThat(outcome(() -> method(self).request(self.name(), EMPTY))).isEqualTo("fails with FAILED");
        assertThat(outcomes).containsExactly(fails(RejectionReason.TOO_LARGE));
    }

    @Test
    void anAddressThatNoPeerCanSendToIsNotAdvertised() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            Grapevine node = cluster.node(0);
            Address bound = node.address();
            for (Address address :
                    List.of(bound.withPort(0), Address.parse("0.0.0.0", 7946), Address.parse("::", 7946))) {
                assertThatThrownBy(() -> Grapevine.builder("a").advertise(address.toString()))
                        .isInstanceOf(InvalidSettingException.class)
                        .hasMessageContaining(address.toString());
                assertThatThrownBy(() -> node.setAdvertised(address))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(address.toString());
            }
            assertThat(node.member(node.name()).orElseThrow().address()).isEqualTo(bound);
        }
    }

    @Test
    void theDocumentedReasonsAreRetryable() {
        assertThat(Arrays.stream(RejectionReason.values()).filter(RejectionReason::isRetryable))
                .containsExactly(OVERLOADED, UNKNOWN_MEMBER, UNAVAILABLE, RejectionReason.STORAGE);
    }

    private static void assertAll(Grapevine node, Map<String, Call> calls, String expected) {
        Map<String, String> others = new TreeMap<>();
        calls.forEach((name, call) -> others.put(name, outcome(() -> call.apply(node))));
        others.values().removeIf(expected::equals);
        assertThat(others).as("calls whose outcome is not: %s", expected).isEmpty();
    }

    /** Describes how a call ends: the way, the exception or its reason, and whether it is retryable. */
    private static String outcome(Supplier<Object> call) {
        Object result;
        try {
            result = call.get();
        } catch (RuntimeException e) {
            return "throws " + describe(e);
        }
        try {
            if (result instanceof CompletableFuture<?> future) future.join();
            return ACCEPTED;
        } catch (CompletionException e) {
            return "fails with " + describe(e.getCause());
        }
    }

    private static String describe(Throwable error) {
        if (error instanceof InvalidSettingException)
            return IllegalArgumentException.class.getSimpleName(); // it is one
        String name = switch (error) {
            case RejectedException rejected -> rejected.reason().name();
            case RpcException failed -> failed.reason().name();
            default -> error.getClass().getSimpleName();
        };
        return name + (error instanceof GrapevineException ours && ours.isRetryable() ? ", retryable" : "");
    }

    private static String fails(RejectionReason reason) {
        return "fails with " + describe(new RejectedException(reason, ""));
    }

    private static String thrown(RejectionReason reason) {
        return "throws " + describe(new RejectedException(reason, ""));
    }

    private static Query.Request<byte[], byte[]> receiveQuery(SimulatedCluster cluster) {
        CompletableFuture<Query.Request<byte[], byte[]>> received =
                cluster.node(0).newFuture();
        query(cluster.node(0)).onRequest(received::complete);
        query(cluster.node(0)).send(EMPTY);
        return received.join();
    }

    private static Object awaitMembers(Grapevine node, Duration timeout) {
        node.awaitMembers(3, timeout);
        return node;
    }

    private static LwwMap<byte[]> map(Grapevine node) {
        return node.state().lwwMap("m", Codec.BYTES);
    }

    private static Topic<byte[]> topic(Grapevine node) {
        return node.topic("t", Codec.BYTES);
    }

    private static Query<byte[], byte[]> query(Grapevine node) {
        return node.query("q", Codec.BYTES, Codec.BYTES);
    }

    private static RpcMethod<byte[], byte[]> method(Grapevine node) {
        return node.rpc().method("r", Codec.BYTES, Codec.BYTES);
    }

    private static String text(int size) {
        return "x".repeat(size);
    }

    private static Map<String, byte[]> sorted(String first, String second) {
        return new TreeMap<>(Map.of(first, EMPTY, second, EMPTY));
    }

    private static List<Limit> limits() {
        List<Limit> all = new ArrayList<>(NAMES);
        all.addAll(SIZES);
        return all;
    }

    @SafeVarargs
    private static Map<String, Call> table(Map.Entry<String, Call>... rows) {
        Map<String, Call> table = new TreeMap<>();
        for (Map.Entry<String, Call> row : rows) table.put(row.getKey(), row.getValue());
        return table;
    }
}
