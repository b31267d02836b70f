package dev.grapevine.inspect.node;

import dev.grapevine.core.Effects;
import dev.grapevine.stack.Inspection;
import dev.grapevine.transport.engine.FrameDecoder;
import dev.grapevine.transport.engine.Refusal;
import dev.grapevine.transport.engine.StreamSession;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.ProcessSecret;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The client side of one inspection request, without I/O: produces the bytes to send and parses the response. */
final class InspectionClient {
    private static final int MAX_RESPONSE_BYTES = 17 << 20;

    private final StreamSession cipher;
    private final FrameDecoder frames = new FrameDecoder(MAX_RESPONSE_BYTES);
    private final TypedMessage request;
    private boolean helloSent;
    private boolean requestSent;

    /**
     * Prepares a request.
     *
     * @param keys null for a plaintext cluster
     *
     */
    InspectionClient(String cluster, @Nullable EncryptionKeys keys, boolean isInsideTls, Inspection.Request request) {
        Envelope envelope =
                new Envelope(cluster, isInsideTls ? null : keys, ProcessSecret.generate(new SecureRandom()));
        cipher = isInsideTls ? StreamSession.insideTls(envelope, 1, "") : new StreamSession(envelope, 1, 0);
        this.request = new TypedMessage(Inspection.TYPE, request);
    }

    /** Returns the bytes to send next, usually none. Call it first, and after each {@link #received}. */
    byte[] nextOutput() {
        if (!helloSent) {
            helloSent = true;
            return cipher.clientHello(0).array();
        }
        if (requestSent || !cipher.isReady()) return new byte[0];
        requestSent = true;
        Effects buffers = new Effects();
        ByteBuffer first = cipher.encodeFrame(buffers); // the node expects an empty packet first
        ByteBuffer second = cipher.encodeFrame(buffers, request);
        ByteBuffer both = ByteBuffer.allocate(first.remaining() + second.remaining());
        return both.put(first).put(second).array();
    }

    /**
     * Consumes bytes from the node.
     *
     * @return the response, or null while it is incomplete
     * @throws dev.grapevine.wire.MalformedPacketException if the peer has another key or cluster name, or is not a
     *     Grapevine node
     * @throws IllegalStateException if the node has disabled inspection
     */
    byte @Nullable [] received(ByteBuffer chunk, String node) throws IOException {
        for (ByteBuffer packet; (packet = frames.next(chunk)) != null; ) {
            Refusal refusal = Refusal.in(packet);
            if (refusal == Refusal.TLS_REQUIRED)
                throw new IOException(node + " requires TLS: see --tls-ca, --tls-cert and --tls-key");
            if (refusal != null) throw new IOException(node + " refused this client, which " + refusal.predicate());
            if (!cipher.isReady()) {
                cipher.onServerHello(packet);
                continue;
            }
            List<byte[]> reports = new ArrayList<>();
            TypedMessage.forEach(cipher.decode(packet), (fields, type) -> {
                if (type == Inspection.TYPE) reports.add(Fields.reader(fields).raw(new byte[0], fields.remaining()));
            });
            if (reports.isEmpty()) continue;
            if (reports.getFirst().length == 0) throw new IllegalStateException("inspection is disabled on this node");
            return reports.getFirst();
        }
        return null;
    }

    boolean hasSentRequest() {
        return requestSent;
    }
}
