package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcCommand;
import dev.grapevine.serf.rpc.RpcFrames;
import dev.grapevine.serf.rpc.RpcMember;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Between a query's end and its timer, a busy Serf 0.9.4 sends thousands of acks without a sender. */
class QueryEndIT {
    private static final RpcMember ALPHA =
            new RpcMember("alpha", Bytes.of(new byte[] {127, 0, 0, 1}), 7946, Map.of(), "alive", 1, 5, 2, 2, 5, 5);

    @ParameterizedTest
    @ValueSource(strings = {"reachability -verbose", "query -format=json q"})
    void recordsWithoutASenderEndAQuery(String line) throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread agent = Thread.ofPlatform().daemon().start(() -> serve(server));
            StringWriter out = new StringWriter();
            int status = SerfMain.run(
                    new PrintWriter(out),
                    new PrintWriter(out),
                    Map.of("SERF_RPC_ADDR", "127.0.0.1:" + server.getLocalPort()),
                    List.of(line.split(" ")));
            agent.join(10_000);
            assertThat(out.toString()).contains("alpha").doesNotContain("''").doesNotContain("\"\"");
            assertThat(status).isZero();
        }
    }

    private static void serve(ServerSocket server) {
        try (Socket socket = server.accept()) {
            RpcInput in = new RpcInput(socket.getInputStream(), 1 << 16);
            for (boolean queried = false; !queried; ) {
                RpcFrames.Request header = in.next(reader -> RecordCodec.read(RpcFrames.Request.class, reader));
                RpcCommand command = RpcCommand.fromWireName(header.command());
                if (command == null) throw new IOException("unknown: " + header.command());
                in.next(command::readRequest);
                RpcBody body = command == RpcCommand.MEMBERS ? new RpcBody.Members(List.of(ALPHA)) : null;
                send(socket, header.seq(), body);
                queried = command == RpcCommand.QUERY;
                if (!queried) continue;
                for (String from : new String[] {"alpha", "", "", ""})
                    send(socket, header.seq(), new RpcBody.QueryRecord(RpcBody.QueryRecord.ACK, from, null));
                send(socket, header.seq(), new RpcBody.QueryRecord(RpcBody.QueryRecord.DONE, "", null));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void send(Socket socket, long seq, @Nullable RpcBody body) throws IOException {
        MsgPackWriter out = new MsgPackWriter(Encoding.MODERN);
        RpcFrames.write("", seq, body, out);
        socket.getOutputStream().write(out.toBytes().array());
    }
}
