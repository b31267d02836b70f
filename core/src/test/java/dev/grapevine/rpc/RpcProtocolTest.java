package dev.grapevine.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Event;
import dev.grapevine.core.Limit;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolNet;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RpcProtocolTest {
    private static final long SECOND = 1_000_000_000L;

    private final ProtocolNet<RpcMessage, RpcCommand, RpcProtocol> net = net(1);

    private static ProtocolNet<RpcMessage, RpcCommand, RpcProtocol> net(long seed) {
        return new ProtocolNet<>(RpcMessage::decode, (self, random) -> new RpcProtocol(64 << 20, 200_000_000), seed);
    }

    /** Starts two nodes that echo each request's payload. */
    private void startEchoNodes() {
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void published(int node, Event event) {
                if (event instanceof RequestReceived request)
                    net.submit(node, new RpcCommand.Respond(request, RpcStatus.OK, request.payload()));
            }
        });
        net.add(2);
        net.run(SECOND);
    }

    private static RpcCommand request(int member, String text) {
        return new RpcCommand.Request("n" + member, "echo", "", text.getBytes(StandardCharsets.UTF_8), 5 * SECOND);
    }

    private static String describe(ProtocolNet.Reply reply) {
        RpcProtocol.Result result = (RpcProtocol.Result) reply.result();
        return result.status() + " " + new String(result.payload(), StandardCharsets.UTF_8);
    }

    @Test
    void anRpcCostsARequestAResponseAndAnAck() {
        startEchoNodes();
        var reply = net.submit(0, request(1, "hello"));
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("OK hello");
        assertThat(net.messages()).isEqualTo(3);
    }

    @Test
    void framesLostOverUdpAreRetransmittedOverTcp() {
        startEchoNodes();
        net.network().loss(1);
        var reply = net.submit(0, request(1, "hello"));
        net.run(SECOND / 5);
        assertThat(reply.isDone()).isFalse();
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("OK hello");
    }

    @Test
    void framesThatAreLostWhileThePeerChangesItsAddressAreRetransmitted() {
        startEchoNodes();
        var reply = net.submit(0, request(1, "x".repeat(5_000)));
        net.breakStream(0, 1); // reported for an address that is not the channel's at that moment
        net.changePort(1, 7_999);
        net.run(3 * SECOND);
        assertThat(reply.isDone()).isTrue();
        assertThat(describe(reply)).startsWith("OK x");
    }

    /** The caller's connection breaks with the ack of a large response on it. The next response waits for that ack. */
    @Test
    void anAckThatIsLostWithItsConnectionIsRepeated() {
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void published(int node, Event event) {
                if (event instanceof RequestReceived request)
                    net.submit(node, new RpcCommand.Respond(request, RpcStatus.OK, new byte[600_000]));
            }
        });
        net.add(2);
        net.run(SECOND);
        AtomicBoolean hasBroken = new AtomicBoolean();
        net.intercept(arrival -> {
            boolean isAck = arrival.from() == 0 && arrival.message().get().sequence() == 0;
            if (isAck && arrival.isReliable() && !hasBroken.getAndSet(true)) net.breakStream(0, 1);
            arrival.deliver().run();
        });
        net.submit(0, request(1, "first"));
        var second = net.submit(0, request(1, "second"));
        net.run(6 * SECOND);

        assertThat(hasBroken).isTrue();
        assertThat(((RpcProtocol.Result) second.result()).status()).isEqualTo(RpcStatus.OK);
    }

    @Test
    void membersThatHaveGoneLeaveRoomForACallerThatIsNotKnownYet() {
        startEchoNodes();
        for (int i = 0; i < 70; i++) {
            int caller = net.add();
            net.run(SECOND / 10);
            net.submit(caller, request(1, "hello"));
            net.run(SECOND / 10);
            net.crash(caller);
        }
        net.run(SECOND);
        callAsStranger("new", 5_000);

        assertThat(net.events().getLast().event())
                .isInstanceOfSatisfying(
                        RequestReceived.class,
                        request -> assertThat(request.sender()).isEqualTo("new"));
    }

    /** Its frame has arrived reliably, so nothing would send it again, and all later ones would wait behind it. */
    @Test
    void aCallerThatWasRefusedAsUnknownGetsThroughOnceItIsKnown() {
        startEchoNodes();
        for (int i = 0; i < 70; i++) callAsStranger("stranger" + i, 60_000);
        net.detectionDelay(10 * SECOND);
        int caller = net.add();
        boolean isEarly = net.runUntil(() -> net.context(caller).member("n1") != null, 20 * SECOND)
                && net.context(1).member("n" + caller) == null;
        assertThat(isEarly).isTrue();
        net.submit(caller, request(1, "x".repeat(5_000)));
        net.run(20 * SECOND);
        net.submit(caller, request(1, "ends the refused session"));
        net.run(SECOND);

        var reply = net.submit(caller, request(1, "hello"));
        net.run(6 * SECOND);
        assertThat(describe(reply)).isEqualTo("OK hello");
    }

    /** Such callers had been reaped when their last frame came, or ended before their join was gossiped. */
    @Test
    void callersThatNeverBecameKnownLeaveRoomOnceTheirRequestsHaveEnded() {
        startEchoNodes();
        for (int i = 0; i < 70; i++) callAsStranger("stranger" + i, 5_000);
        assertThat(net.events()).hasSize(64);
        net.run(6 * SECOND);

        callAsStranger("new", 5_000);
        assertThat(net.events()).hasSize(65);
    }

    @Test
    void aCopyOfARequestIsRecognizedUntilTenThousandMoreCallersHaveGone() {
        startEchoNodes();
        int callers = Limit.CLOSED_RPC_CHANNELS.defaultValue() + 64; // the last of them still have channels
        for (int i = 0; i < callers; i++) {
            callAsStranger("stranger" + i, 1);
            net.run(SECOND / 500);
        }
        assertThat(net.events().size()).isEqualTo(callers);

        callAsStranger("stranger1", 1);
        assertThat(net.events().size()).isEqualTo(callers);
        callAsStranger("stranger0", 1);
        assertThat(net.events().size()).isEqualTo(callers + 1);
    }

    private void callAsStranger(String name, int timeoutMillis) {
        var request = new RpcMessage.Body.Request(1, "echo", "", timeoutMillis, 0, new byte[1], new byte[0]);
        Session callee = new Session(net.context(1).self().generation(), 0);
        net.inject(
                1,
                new Input.Received<>(
                        net.address(0), new RpcMessage(name, new Session(1, 1), callee, true, 1, 0, request)));
    }

    /** The caller has had no ack, so its first frame does not name the callee's session, and fits the next one too. */
    @Test
    void aRequestThatIsRetransmittedAfterItsCallerWasReapedIsNotHandledAgain() {
        startEchoNodes();
        net.intercept(arrival -> {
            if (arrival.from() == 0) arrival.deliver().run();
        });
        net.submit(0, request(1, "first"));
        net.run(SECOND / 10);
        net.reportReaped(1, 0);
        net.intercept(arrival -> arrival.deliver().run());
        net.run(SECOND);
        assertThat(net.events()).hasSize(1);

        var reply = net.submit(0, request(1, "second"));
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("OK second");
    }

    @Test
    void aRetransmittedRequestKeepsItsDeadline() {
        net.add(2);
        net.run(SECOND);
        net.network().loss(1);
        net.submit(0, request(1, "hello"));
        net.run(SECOND);
        assertThat(((RequestReceived) net.events().getFirst().event()).deadlineNanos())
                .isBetween(5_900_000_000L, 6_100_000_000L);
    }

    @Test
    void aNodeCallsItselfWithoutAMessage() {
        startEchoNodes();
        assertThat(describe(net.submit(0, request(0, "me")))).isEqualTo("OK me");
        assertThat(net.messages()).isZero();
    }

    @Test
    void aRequestForAnUnknownHandlerFails() {
        net.add(2);
        net.run(SECOND);
        var reply = net.submit(0, request(1, "hello"));
        net.run(SECOND);
        RequestReceived request = (RequestReceived) net.events().getLast().event();
        net.submit(1, new RpcCommand.Respond(request, RpcStatus.NO_HANDLER, new byte[0]));
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("NO_HANDLER ");
    }

    @Test
    void aRequestTimesOutAndItsLateResponseIsRejected() {
        net.add(2);
        net.run(SECOND);
        var reply = net.submit(0, request(1, "hello"));
        net.run(6 * SECOND);
        assertThat(describe(reply)).isEqualTo("TIMED_OUT ");
        RequestReceived late = (RequestReceived) net.events().getFirst().event();
        assertThat(net.submit(1, new RpcCommand.Respond(late, RpcStatus.OK, new byte[0]))
                        .rejection())
                .isEqualTo("response is too late: the request from n0 has timed out");
    }

    @Test
    void aRestartFailsTheRequestsToTheOldProcess() {
        net.add(2);
        net.run(SECOND);
        var reply = net.submit(0, request(1, "hello"));
        net.run(SECOND);
        net.restart(1);
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("RESTARTED ");
    }

    @Test
    void anInvalidRequestIsRejectedWithTheReason() {
        net.add(2);
        net.run(SECOND);
        assertThat(net.submit(0, request(7, "hello")).rejection()).isEqualTo("unknown member: n7");
        assertThat(net.submit(0, new RpcCommand.Request("n1", "", "", new byte[0], 1))
                        .rejection())
                .isEqualTo("handler name must be 1 to 128 bytes of UTF-8: 0");
        assertThat(net.submit(0, new RpcCommand.Request("n1", "a", "", new byte[(16 << 20) + 1], 1))
                        .rejection())
                .isEqualTo("request payload is 16777217 bytes, the limit is 16777216 bytes");
    }

    @Test
    @Tag("slow")
    void largeRequestsWaitForTheSendWindow() {
        startEchoNodes();
        List<ProtocolNet.Reply> replies = new ArrayList<>();
        for (int i = 0; i < 20; i++)
            replies.add(net.submit(0, new RpcCommand.Request("n1", "echo", "", new byte[3 << 20], 60 * SECOND)));
        assertThat(net.messages()).isEqualTo(1);
        net.run(30 * SECOND);
        assertThat(replies).allMatch(reply -> ((RpcProtocol.Result) reply.result()).status() == RpcStatus.OK);
    }

    @Test
    void aHungMemberBlocksOnlyTheRequestsToItself() {
        startEchoNodes();
        net.add();
        net.run(SECOND);
        net.pause(2, 60 * SECOND);
        RpcCommand large = new RpcCommand.Request("n2", "echo", "", new byte[1 << 20], 5 * SECOND);
        for (int i = 0; i < 64; i++) assertThat(net.submit(0, large).isDone()).isFalse();
        assertThat(net.submit(0, large).rejection()).isEqualTo("send queue for n2 is full (64 MiB); retry later");
        var healthy = net.submit(0, request(1, "hello"));
        net.run(7 * SECOND);
        assertThat(describe(healthy)).isEqualTo("OK hello");
        assertThat(net.submit(0, large).isDone())
                .as("requests that timed out free the queue")
                .isFalse();
    }

    @Test
    void theResponseQueueOfAStalledCallerIsBounded() {
        net.add(2);
        net.run(SECOND);
        List<ProtocolNet.Reply> replies = new ArrayList<>();
        for (int i = 0; i < 10; i++) replies.add(net.submit(0, request(1, "")));
        net.run(SECOND);
        net.pause(0, SECOND);
        byte[] largest = new byte[RpcMessage.MAX_PAYLOAD_BYTES];
        for (int i = 0; i < 9; i++)
            net.submit(
                    1,
                    new RpcCommand.Respond((RequestReceived) net.events().get(i).event(), RpcStatus.OK, largest));
        net.run(2 * SECOND);
        net.submit(
                1,
                new RpcCommand.Respond((RequestReceived) net.events().get(9).event(), RpcStatus.OK, new byte[] {'x'}));
        net.run(SECOND / 2);
        assertThat(replies.subList(0, 8))
                .allMatch(reply -> ((RpcProtocol.Result) reply.result()).status() == RpcStatus.OK);
        assertThat(((RpcProtocol.Result) replies.get(8).result()).status()).isEqualTo(RpcStatus.FAILED);
        assertThat(describe(replies.get(8))).contains("128 MiB are already queued for the caller");
        assertThat(describe(replies.get(9))).isEqualTo("OK x");
    }

    /**
     * Every request completes once. It is handled at most once and in order, and never by a process that started later.
     */
    @Test
    @Tag("slow")
    void deliveryIsAtMostOnceAndOrderedUnderFaults() {
        TestRuns.forEachSeed(50, 300, RpcProtocolTest::runWithFaults);
    }

    private record SentRequest(int caller, long generation, ProtocolNet.Reply reply) {}

    private static void runWithFaults(long seed) {
        var net = net(seed);
        RandomGenerator random = net.random();
        Map<String, Long> lastSequence = new HashMap<>();
        Set<Long> handled = new HashSet<>();
        List<String> violations = new ArrayList<>();
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void published(int node, Event event) {
                RequestReceived request = (RequestReceived) event;
                String[] words = new String(request.payload(), StandardCharsets.UTF_8).split(" ");
                long sequence = Long.parseLong(words[0]);
                if (!handled.add(sequence)) violations.add("handled twice: " + request);
                if (lastSequence.merge(request.sender() + request.generation() + "-" + node, sequence, Math::max)
                        != sequence) violations.add("out of order: " + request);
                if (generationOf(net, node) > Long.parseLong(words[1]))
                    violations.add("reached a later generation: " + request);
                if (random.nextInt(4) > 0)
                    net.submit(node, new RpcCommand.Respond(request, RpcStatus.OK, request.payload()));
            }
        });
        int nodes = 2 + random.nextInt(4);
        net.add(nodes);
        net.detectionDelay(random.nextLong(2 * SECOND));
        net.network().loss(random.nextInt(3) * 0.1);
        net.network().duplicates(random.nextInt(2) * 0.1);
        net.run(3 * SECOND);
        List<SentRequest> sent = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            int from = random.nextInt(nodes);
            int to = random.nextInt(nodes);
            switch (random.nextInt(40)) {
                case 0 -> net.restart(from);
                case 1 -> net.partition(0, random.nextInt(2), 0, 1);
                case 2, 3 -> net.heal();
                case 4, 5, 6 -> net.breakStream(from, to);
                case 7, 8 -> net.reportReaped(from, (from + 1) % nodes);
                default -> {
                    // Large requests use TCP, interleaved with small ones over UDP.
                    String text =
                            i + " " + generationOf(net, to) + " " + "x".repeat(random.nextInt(8) == 0 ? 2_000 : 0);
                    sent.add(new SentRequest(from, generationOf(net, from), net.submit(from, request(to, text))));
                }
            }
            net.run(random.nextLong(SECOND / 5));
        }
        net.run(20 * SECOND);
        assertThat(violations).as("seed %d", seed).isEmpty();
        assertThat(sent)
                .as("seed %d: only requests of an ended process may stay incomplete", seed)
                .filteredOn(request -> request.generation() == generationOf(net, request.caller()))
                .allMatch(request -> request.reply().isDone());
    }

    private static long generationOf(ProtocolNet<?, ?, ?> net, int node) {
        return net.context(node).self().generation();
    }
}
