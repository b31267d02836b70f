package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.node.SerfNode;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcCommand;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Clock;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an in-process RPC server with valid, out-of-order and malicious requests. */
class RpcServerIT {
    private static final HexFormat HEX = HexFormat.of();
    private static final String SECRET = "secret";

    /** The threads that inherit this can start no others while it is true, as at the process's limit. */
    private static final InheritableThreadLocal<AtomicBoolean> AT_LIMIT = new InheritableThreadLocal<>() {
        @Override
        protected AtomicBoolean childValue(AtomicBoolean isAtLimit) {
            if (isAtLimit.get()) throw new OutOfMemoryError("unable to create native thread");
            return isAtLimit;
        }
    };

    private final AtomicBoolean isAtLimit = new AtomicBoolean();
    private SerfAgent agent;
    private RpcServer open;
    private RpcServer locked;
    private ScheduledThreadPoolExecutor timer;

    @BeforeEach
    void start() throws IOException {
        AT_LIMIT.set(isAtLimit);
        AgentLog log = new AgentLog(Clock.systemUTC(), Ui.plain(new PrintWriter(Writer.nullWriter())), LogLevel.INFO);
        var handlers = new CopyOnWriteArrayList<Consumer<SerfEvent>>();
        SerfNode node = SerfNode.builder()
                .name("solo")
                .bind(Address.loopback(0))
                .tags(Map.of("role", "web"))
                .onEvent(event -> SerfAgent.onEvent(event, log, handlers))
                .start();
        timer = new ScheduledThreadPoolExecutor(1);
        ScriptRunner scripts = new ScriptRunner(log, timer, new AgentConfig());
        agent = new SerfAgent(node, log, Map.of("role", "web"), null, handlers, scripts);
        InetSocketAddress any = new InetSocketAddress("127.0.0.1", 0);
        open = new RpcServer(any, agent, "", timer).start();
        locked = new RpcServer(any, agent, SECRET, timer).start();
    }

    @AfterEach
    void stop() {
        AT_LIMIT.remove();
        isAtLimit.set(false);
        open.close();
        locked.close();
        agent.close();
        timer.shutdownNow();
    }

    private static String address(RpcServer server) {
        return "127.0.0.1:" + server.port();
    }

    private static RpcClient connect(RpcServer server) throws UserError {
        return RpcClient.connect(address(server), "");
    }

    private void assertServes() throws UserError {
        try (RpcClient client = connect(open)) {
            RpcBody members = client.call(new RpcRequest.Members());
            assertThat(((RpcBody.Members) Objects.requireNonNull(members)).members())
                    .hasSize(1);
        }
    }

    /** Sends raw bytes and returns the response, up to EOF or {@code maxBytes}. */
    private static String exchange(RpcServer server, String hex, int maxBytes) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", server.port())) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write(HEX.parseHex(hex));
            InputStream in = socket.getInputStream();
            return HEX.formatHex(in.readNBytes(maxBytes));
        }
    }

    @Test
    void aClientThatGetsNoThreadIsDisconnectedAndTheNextIsServed() throws Exception {
        AT_LIMIT.remove();
        isAtLimit.set(true);
        assertThat(exchange(open, "", 1)).isEmpty();
        isAtLimit.set(false);
        assertServes();
    }

    @Test
    void aHandlerRunsForAnEventWhoseNameHasANul() throws Exception {
        AgentConfig config = new AgentConfig();
        config.set("event_handlers", List.of("user=echo \"got $SERF_USER_EVENT\""));
        CompletableFuture<String> output = new CompletableFuture<>();
        agent.log().addMonitor((level, line) -> {
            if (line.contains("script output")) output.complete(line);
        });
        try (ScriptRunner scripts = new ScriptRunner(agent.log(), timer, config)) {
            scripts.start(agent);
            agent.addHandler(scripts::offer);
            agent.userEvent("deploy\0", null, false);
            assertThat(output.get(10, TimeUnit.SECONDS)).endsWith("got deploy");
        }
    }

    /** It would wait for its input for ever. */
    @Test
    void aHandlerWhoseOutputGetsNoThreadIsKilledAndReported() throws Exception {
        AgentConfig config = new AgentConfig();
        config.set("event_handlers", List.of("exec cat"));
        List<ProcessHandle> before = ProcessHandle.current().children().toList();
        CompletableFuture<String> error = new CompletableFuture<>();
        agent.log().addMonitor((level, line) -> {
            if (level == LogLevel.ERR) error.complete(line);
        });
        try (ScriptRunner scripts = new ScriptRunner(agent.log(), timer, config)) {
            scripts.offer(new SerfEvent.UserEventReceived(1, "deploy", null, false));
            AT_LIMIT.remove();
            isAtLimit.set(true);
            scripts.start(agent);

            assertThat(error.get(10, TimeUnit.SECONDS)).endsWith("'exec cat': unable to create native thread");
            isAtLimit.set(false);
            for (ProcessHandle child : ProcessHandle.current().children().toList())
                if (!before.contains(child)) child.onExit().get(5, TimeUnit.SECONDS);
        }
    }

    @Test
    void anythingBeforeTheHandshakeEndsTheConnection() throws Exception {
        // header{Command: members, Seq: 0}; answered with {Error: Handshake required, Seq: 0}, then closed.
        String response = exchange(open, "82a7436f6d6d616e64a76d656d62657273a353657100", 1_000);
        assertThat(response).isEqualTo("82a54572726f72b248616e647368616b65207265717569726564a353657100");
    }

    @Test
    void handshakesAreCheckedAndNotRepeated() throws Exception {
        try (RpcClient client = connect(open)) {
            assertThat(client.exchange(new RpcRequest.Handshake(1)).error()).isEqualTo("Handshake already performed");
            assertThat(client.exchange(new RpcRequest.Handshake(2)).error()).isEqualTo("Unsupported IPC version");
            assertThat(client.exchange(new RpcRequest.Auth("x")).error()).isEqualTo("Invalid authentication token");
            assertThat(client.exchange(new RpcRequest.Auth("")).error()).isEmpty();
        }
    }

    @Test
    void onlyClientsWithTheSecretGetAnswers() throws Exception {
        assertThatThrownBy(() -> RpcClient.connect(address(locked), "wrong"))
                .hasMessage("Invalid authentication token");
        try (RpcClient client = connect(locked)) {
            RpcClient.Reply rejected = client.exchange(new RpcRequest.MembersFiltered(Map.of("a", "b"), "", ""));
            assertThat(rejected.error()).isEqualTo("Authentication required");
            assertThat(rejected.body()).isNull();
            assertThat(client.exchange(new RpcRequest.Auth(SECRET)).error()).isEmpty();
            assertThat(client.exchange(new RpcRequest.Members()).body()).isInstanceOf(RpcBody.Members.class);
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"HANDSHAKE", "AUTH"})
    void everyCommandNeedsTheSecret(RpcCommand command) throws Exception {
        try (RpcClient client = connect(locked)) {
            RpcRequest request = command.readRequest(new MsgPackReader(Bytes.of(HEX.parseHex("80")))); // no fields
            assertThat(client.exchange(request).error()).isEqualTo("Authentication required");
        }
        assertServes();
    }

    @Test
    void streamsShowEventsAndQueriesThatCanBeAnswered() throws Exception {
        try (RpcClient stream = connect(open);
                RpcClient sender = connect(open)) {
            assertThatThrownBy(() -> stream.open(new RpcRequest.Stream("nonsense")))
                    .hasMessage("Invalid event filter");
            long seq = stream.open(new RpcRequest.Stream("user:deploy,query"));
            sender.call(new RpcRequest.Event("other", null, false));
            sender.call(new RpcRequest.Event("deploy", Bytes.utf8("v1"), false));
            RpcBody user = SerfProcess.awaitRecord(stream, body -> true);
            assertThat(user).isEqualTo(new RpcBody.UserEvent(2, "deploy", Bytes.utf8("v1"), false));
            long query =
                    sender.open(new RpcRequest.Query(null, null, true, 0, 1_500_000_000L, "load", Bytes.utf8("?")));
            var received = (RpcBody.QueryEvent) SerfProcess.awaitRecord(stream, body -> true);
            assertThat(received.name()).isEqualTo("load");
            stream.call(new RpcRequest.Respond(received.id(), Bytes.utf8("0.5")));
            assertThatThrownBy(() -> stream.call(new RpcRequest.Respond(received.id() + 1, null)))
                    .hasMessage("No pending queries matching ID");
            assertThatThrownBy(() -> stream.call(new RpcRequest.Respond(received.id(), null)))
                    .hasMessageContaining("response already sent");
            List<RpcBody> records = new CopyOnWriteArrayList<>();
            SerfProcess.awaitRecord(sender, body -> {
                records.add(body);
                return body instanceof RpcBody.QueryRecord record
                        && record.type().equals("done");
            });
            assertThat(records)
                    .containsExactlyInAnyOrder(
                            new RpcBody.QueryRecord("ack", "solo", null),
                            new RpcBody.QueryRecord("response", "solo", Bytes.utf8("0.5")),
                            new RpcBody.QueryRecord("done", "", null));
            assertThat(query).isPositive();
            stream.call(new RpcRequest.Stop(seq));
            sender.call(new RpcRequest.Event("deploy", null, false));
            // The next message is the answer to the next request, with no record before it.
            stream.send(new RpcRequest.Stats());
            assertThat(stream.next().body()).isInstanceOf(RpcBody.Stats.class);
        }
    }

    @Test
    void aMonitorGetsTheOldLinesOfItsLevelAndThenTheNewOnes() throws Exception {
        try (RpcClient client = connect(open)) {
            agent.log().debug("agent: too little");
            agent.log().warn("agent: one");
            client.open(new RpcRequest.Monitor("warn"));
            RpcBody one = SerfProcess.awaitRecord(client, body -> true);
            assertThat(((RpcBody.Log) one).log())
                    .matches("\\d{4}/\\d\\d/\\d\\d \\d\\d:\\d\\d:\\d\\d \\[WARN] agent: one");
            assertThatThrownBy(() -> client.open(new RpcRequest.Monitor("warn")))
                    .hasMessage("Monitor already exists");
            agent.log().error("agent: two");
            RpcBody two = SerfProcess.awaitRecord(client, body -> true);
            assertThat(((RpcBody.Log) two).log()).endsWith("[ERR] agent: two");
        }
    }

    @Test
    void aClientThatDoesNotReadLosesRecordsAndDelaysNoOther() throws Exception {
        try (RpcClient stalled = connect(open);
                RpcClient client = connect(open)) {
            stalled.open(new RpcRequest.Stream("user"));
            // More than the socket buffers and the stream's own buffer can hold.
            Bytes payload = Bytes.of(new byte[450]);
            String dropped = "[WARN] agent.ipc: Dropping event to ipc.client";
            boolean[] seen = new boolean[1];
            agent.log().addMonitor((level, line) -> seen[0] |= line.contains(dropped));
            for (int i = 0; i < 60_000 && !seen[0]; i++) client.call(new RpcRequest.Event("abc", payload, false));
            assertThat(seen[0]).isTrue();
            assertServes();
        }
    }

    @Test
    void aMonitorThatDoesNotReadDoesNotFloodTheLog() throws Exception {
        try (RpcClient stalled = connect(open)) {
            stalled.open(new RpcRequest.Monitor("warn"));
            AtomicInteger warnings = new AtomicInteger();
            agent.log().addMonitor((level, line) -> {
                if (line.contains("Dropping logs")) warnings.incrementAndGet();
            });
            agent.log().warn("x".repeat(32 << 20)); // more than the socket buffers hold
            for (int i = 0; i < 513; i++) agent.log().warn("agent: the last of these overflows the monitor's buffer");
            for (int i = 0; i < 10; i++) timer.submit(() -> {}).get(); // the timer logs the warnings
            assertThat(warnings).hasValue(1);
        }
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void hostileBytesEndTheirOwnConnectionOnly(long seed) throws Exception {
        var random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        String handshake = "82a7436f6d6d616e64a968616e647368616b65a35365710181a756657273696f6e01";
        for (int round = 0; round < 200; round++) {
            byte[] noise = new byte[1 + random.nextInt(400)];
            random.nextBytes(noise);
            try (Socket socket = new Socket("127.0.0.1", open.port())) {
                if (random.nextBoolean()) socket.getOutputStream().write(HEX.parseHex(handshake));
                socket.getOutputStream().write(noise);
            } catch (IOException closedByServer) {
                // as expected
            }
        }
        assertServes();
    }

    @Test
    void eventNamesCannotInjectLogLinesOrEscapes() {
        List<String> lines = new CopyOnWriteArrayList<>();
        agent.log().addMonitor((level, line) -> lines.add(line));
        SerfEvent event = new SerfEvent.UserEventReceived(1, "x\n[INFO] forged\u001b[2J", null, false);
        SerfAgent.onEvent(event, agent.log(), List.of());
        assertThat(lines).anyMatch(line -> line.endsWith("user-event: x?[INFO] forged?[2J"));
    }

    @Test
    void unauthenticatedClientsAreLimitedInTimeAndSize() throws Exception {
        String handshake = "82a7436f6d6d616e64a968616e647368616b65a35365710181a756657273696f6e01";
        String handshakeResponse = "82a54572726f72a0a353657101";
        String event = "82a7436f6d6d616e64a56576656e74a353657102";
        String announces64KiB = "81a75061796c6f6164c600010000";
        assertThat(exchange(locked, handshake + event + announces64KiB, 1_000)).isEqualTo(handshakeResponse);
        try (Socket socket = new Socket("127.0.0.1", locked.port())) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write(HEX.parseHex(handshake));
            assertThat(HEX.formatHex(socket.getInputStream().readNBytes(handshakeResponse.length() / 2)))
                    .isEqualTo(handshakeResponse);
            for (Runnable due : timer.getQueue().toArray(Runnable[]::new)) due.run(); // fire the authentication timeout
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void declaredSizesAreNotTrusted() throws Exception {
        String handshake = "82a7436f6d6d616e64a968616e647368616b65a35365710181a756657273696f6e01";
        String event = "82a7436f6d6d616e64a56576656e74a353657102";
        // A payload of 4 GiB, a map of 2^32-1 pairs, a list inside a list inside …
        for (String bomb : List.of("81a75061796c6f6164c6ffffffff", "dfffffffff", "81a1" + "78" + "91".repeat(5_000))) {
            String response = exchange(open, handshake + event + bomb, 10_000);
            assertThat(response).isEqualTo("82a54572726f72a0a353657101");
        }
        assertServes();
    }
}
