package dev.grapevine.stack;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.aggregate.AggregateMessage;
import dev.grapevine.coordinates.engine.CoordinateMessage;
import dev.grapevine.management.ManagementMessage;
import dev.grapevine.query.QueryMessage;
import dev.grapevine.rpc.RpcMessage;
import dev.grapevine.transport.engine.TransportMessages;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Handshake;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;

/** Fuzzes the small codecs, of which the first byte selects one: an input is either rejected or survives a round trip. */
@Tag("slow")
class ProtocolMessageFuzzTest {
    private static final List<Function<ByteBuffer, Encodable>> DECODERS = List.of(
            AggregateMessage::decode,
            CoordinateMessage::decode,
            ManagementMessage::decode,
            DrainMessage::decode,
            QueryMessage::decode,
            RpcMessage::decode,
            StalenessMessage::decode,
            SyncMessage::decode,
            TransportMessages::decode,
            in -> Handshake.decode(in, false),
            in -> Handshake.decode(in, true),
            in -> TreeBroadcast.Packet.decode(in, (number, inner) -> SyncMessage.decode(inner)));

    @FuzzTest
    void decodeRejectsOrRoundTrips(byte[] input) {
        if (input.length == 0) return;
        Function<ByteBuffer, Encodable> decoder = DECODERS.get(Math.floorMod(input[0], DECODERS.size()));
        Encodable message;
        try {
            message = decoder.apply(ByteBuffer.wrap(input, 1, input.length - 1));
        } catch (MalformedPacketException expected) {
            return;
        }
        ByteBuffer encoded = encode(message);
        if (!encode(decoder.apply(encoded.duplicate())).equals(encoded))
            throw new AssertionError("changed in a round trip: " + message);
    }

    private static ByteBuffer encode(Encodable message) {
        ByteBuffer bytes = ByteBuffer.allocate(message.sizeBytes());
        message.encode(bytes);
        if (bytes.hasRemaining()) throw new AssertionError("wrong sizeBytes(): " + message);
        return bytes.flip();
    }
}
