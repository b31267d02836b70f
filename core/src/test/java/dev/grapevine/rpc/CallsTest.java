package dev.grapevine.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Event;
import dev.grapevine.protocol.ProtocolNet;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class CallsTest {
    private static final long SECOND = 1_000_000_000L;

    private final ProtocolNet<RpcMessage, RpcCommand, RpcProtocol> net = net(1);

    private static ProtocolNet<RpcMessage, RpcCommand, RpcProtocol> net(long seed) {
        return new ProtocolNet<>(RpcMessage::decode, (self, random) -> new RpcProtocol(), seed);
    }

    /** Two nodes that know each other and answer with the payload of the call. */
    private void echo() {
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void published(int node, Event event) {
                if (event instanceof RequestReceived call)
                    net.ask(node, new RpcCommand.Respond(call, RpcStatus.OK, call.payload()));
            }
        });
        add(net, 2);
        net.run(SECOND);
    }

    private static void add(ProtocolNet<RpcMessage, RpcCommand, RpcProtocol> net, int nodes) {
        net.add(nodes);
        for (int i = 0; i < nodes; i++) net.ask(i, new RpcCommand.SetHandler("echo", true));
    }

    private static RpcCommand call(int member, String text) {
        return new RpcCommand.Request("n" + member, "echo", "", text.getBytes(StandardCharsets.UTF_8), 5 * SECOND);
    }

    private static String describe(ProtocolNet.Reply reply) {
        RpcProtocol.Result result = (RpcProtocol.Result) reply.result();
        return result.status() + " " + new String(result.payload(), StandardCharsets.UTF_8);
    }

    @Test
    void aCallCostsAQuestionAnAnswerAndAConfirmation() {
        echo();
        var reply = net.ask(0, call(1, "hello"));
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("ANSWERED hello");
        assertThat(net.messages()).isEqualTo(3);
    }

    @Test
    void aStreamRepeatsWhatDatagramsLost() {
        echo();
        net.loss(1);
        var reply = net.ask(0, call(1, "hello"));
        net.run(SECOND / 5);
        assertThat(reply.isDone()).isFalse();
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("ANSWERED hello");
    }

    @Test
    void aNodeCallsItselfWithoutAMessage() {
        echo();
        assertThat(describe(net.ask(0, call(0, "me")))).isEqualTo("ANSWERED me");
        assertThat(net.messages()).isZero();
    }

    @Test
    void aMemberWithoutTheHandlerRefusesTheCall() {
        echo();
        net.ask(1, new RpcCommand.SetHandler("echo", false));
        var reply = net.ask(0, call(1, "hello"));
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("NO_HANDLER ");
    }

    @Test
    void anUnansweredCallTimesOutAndItsLateAnswerIsRefused() {
        add(net, 2);
        net.run(SECOND);
        var reply = net.ask(0, call(1, "hello"));
        net.run(6 * SECOND);
        assertThat(describe(reply)).isEqualTo("TIMED_OUT ");
        RequestReceived late = (RequestReceived) net.events().getFirst().event();
        assertThat(net.ask(1, new RpcCommand.Respond(late, RpcStatus.OK, new byte[0]))
                        .refusal())
                .isEqualTo("the answer is too late: n0 has stopped waiting");
    }

    @Test
    void aRestartEndsTheCallsToTheEarlierProcess() {
        add(net, 2);
        net.run(SECOND);
        var reply = net.ask(0, call(1, "hello"));
        net.run(SECOND);
        net.restart(1);
        net.run(SECOND);
        assertThat(describe(reply)).isEqualTo("RESTARTED ");
    }

    @Test
    void aRefusedCallGetsASentenceWithTheReason() {
        add(net, 2);
        net.run(SECOND);
        assertThat(net.ask(0, call(7, "hello")).refusal()).isEqualTo("no member is called n7");
        assertThat(net.ask(0, new RpcCommand.Request("n1", "", "", new byte[0], 1))
                        .refusal())
                .isEqualTo("a handler's name has 1 to 128 bytes of UTF-8, not 0");
        assertThat(net.ask(0, new RpcCommand.Request("n1", "a", "", new byte[(16 << 20) + 1], 1))
                        .refusal())
                .isEqualTo("a call of 16777217 bytes is refused: the limit is 16777216 bytes");
    }

    @Test
    void largeCallsWaitForConfirmations() {
        echo();
        List<ProtocolNet.Reply> replies = new ArrayList<>();
        for (int i = 0; i < 20; i++)
            replies.add(net.ask(0, new RpcCommand.Request("n1", "echo", "", new byte[3 << 20], 60 * SECOND)));
        assertThat(net.messages()).isEqualTo(1);
        net.run(30 * SECOND);
        assertThat(replies).allMatch(reply -> ((RpcProtocol.Result) reply.result()).status() == RpcStatus.OK);
    }

    @Test
    void aMemberThatHangsHurtsOnlyTheCallsToItself() {
        echo();
        net.add();
        net.run(SECOND);
        net.suspend(2, 60 * SECOND);
        RpcCommand large = new RpcCommand.Request("n2", "echo", "", new byte[1 << 20], 5 * SECOND);
        for (int i = 0; i < 64; i++) assertThat(net.ask(0, large).isDone()).isFalse();
        assertThat(net.ask(0, large).refusal()).isEqualTo("64 MiB wait for n2: call again when some calls have ended");
        var healthy = net.ask(0, call(1, "hello"));
        net.run(7 * SECOND);
        assertThat(describe(healthy)).isEqualTo("ANSWERED hello");
        assertThat(net.ask(0, large).isDone())
                .as("calls that timed out make room")
                .isFalse();
    }

    @Test
    void answersDoNotPileUpForACallerThatTakesNone() {
        add(net, 2);
        net.run(SECOND);
        List<ProtocolNet.Reply> replies = new ArrayList<>();
        for (int i = 0; i < 10; i++) replies.add(net.ask(0, call(1, "")));
        net.run(SECOND);
        net.suspend(0, SECOND);
        byte[] largest = new byte[RpcMessage.MAX_PAYLOAD_BYTES];
        for (int i = 0; i < 9; i++)
            net.ask(
                    1,
                    new RpcCommand.Respond((RequestReceived) net.events().get(i).event(), RpcStatus.OK, largest));
        net.run(2 * SECOND);
        net.ask(1, new RpcCommand.Respond((RequestReceived) net.events().get(9).event(), RpcStatus.OK, new byte[] {'x'
        }));
        net.run(SECOND / 2);
        assertThat(replies.subList(0, 8))
                .allMatch(reply -> ((RpcProtocol.Result) reply.result()).status() == RpcStatus.OK);
        assertThat(((RpcProtocol.Result) replies.get(8).result()).status()).isEqualTo(RpcStatus.FAILED);
        assertThat(describe(replies.get(8))).contains("128 MiB wait for the caller");
        assertThat(describe(replies.get(9))).isEqualTo("ANSWERED x");
    }

    /** Every call ends once. It is handled at most once and in order, and never by a process that started later. */
    @Test
    void callsKeepTheirPromisesOnABadNetwork() {
        int seeds = Integer.getInteger("grapevine.hunt", 300);
        for (int seed = 0; seed < seeds; seed++) trouble(seed);
    }

    private record Made(int caller, long life, ProtocolNet.Reply reply) {}

    private static void trouble(long seed) {
        var net = net(seed);
        RandomGenerator random = net.random();
        Map<String, Long> last = new HashMap<>();
        Set<Long> handled = new HashSet<>();
        List<String> wrong = new ArrayList<>();
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void published(int node, Event event) {
                RequestReceived call = (RequestReceived) event;
                String[] words = new String(call.payload(), StandardCharsets.UTF_8).split(" ");
                long number = Long.parseLong(words[0]);
                if (!handled.add(number)) wrong.add("handled twice: " + call);
                if (last.merge(call.sender() + call.generation() + "-" + node, number, Math::max) != number)
                    wrong.add("out of order: " + call);
                if (life(net, node) > Long.parseLong(words[1])) wrong.add("reached a later life: " + call);
                if (random.nextInt(4) > 0) net.ask(node, new RpcCommand.Respond(call, RpcStatus.OK, call.payload()));
            }
        });
        int nodes = 2 + random.nextInt(4);
        add(net, nodes);
        net.notice(random.nextLong(2 * SECOND));
        net.loss(random.nextInt(3) * 0.1);
        net.duplicates(random.nextInt(2) * 0.1);
        net.run(3 * SECOND);
        List<Made> made = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            int from = random.nextInt(nodes);
            int to = random.nextInt(nodes);
            switch (random.nextInt(40)) {
                case 0 -> {
                    net.restart(from);
                    net.ask(from, new RpcCommand.SetHandler("echo", true));
                }
                case 1 -> net.partition(0, random.nextInt(2), 0, 1);
                case 2, 3 -> net.heal();
                case 4, 5, 6 -> net.breakStream(from, to);
                default -> {
                    // Large calls travel by stream, between small ones that do not.
                    String text = i + " " + life(net, to) + " " + "x".repeat(random.nextInt(8) == 0 ? 2_000 : 0);
                    made.add(new Made(from, life(net, from), net.ask(from, call(to, text))));
                }
            }
            net.run(random.nextLong(SECOND / 5));
        }
        net.run(20 * SECOND);
        assertThat(wrong).as("seed %d", seed).isEmpty();
        assertThat(made)
                .as("seed %d: only calls of a life that is over have no end", seed)
                .filteredOn(call -> call.life() == life(net, call.caller()))
                .allMatch(call -> call.reply().isDone());
    }

    private static long life(ProtocolNet<?, ?, ?> net, int node) {
        return net.moment(node).self().generation();
    }
}
