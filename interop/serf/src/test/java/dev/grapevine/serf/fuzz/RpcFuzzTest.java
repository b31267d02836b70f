package dev.grapevine.serf.fuzz;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.rpc.RpcCommand;
import dev.grapevine.serf.rpc.RpcFrames;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import org.junit.jupiter.api.Tag;

/** Fuzzes the RPC request decoder: input is either rejected or survives a round trip. */
@Tag("slow")
class RpcFuzzTest {
    @FuzzTest
    void decodedRequestsRoundTrip(byte[] input) {
        MsgPackReader in = new MsgPackReader(Bytes.of(input));
        RpcRequest request;
        RpcFrames.Request header;
        try {
            header = RecordCodec.read(RpcFrames.Request.class, in);
            RpcCommand command = RpcCommand.fromWireName(header.command());
            if (command == null) return;
            request = command.readRequest(in);
        } catch (MalformedMessageException e) {
            return;
        }
        MsgPackWriter out = new MsgPackWriter(Encoding.MODERN);
        RpcFrames.write(request, header.seq(), out);
        MsgPackReader again = new MsgPackReader(out.toBytes());
        RpcFrames.Request headerAgain = RecordCodec.read(RpcFrames.Request.class, again);
        RpcCommand command = RpcCommand.fromWireName(headerAgain.command());
        if (command == null || !headerAgain.equals(header))
            throw new IllegalStateException(header + " became " + headerAgain);
        RpcRequest requestAgain = command.readRequest(again);
        if (!requestAgain.equals(request)) throw new IllegalStateException(request + " became " + requestAgain);
    }
}
