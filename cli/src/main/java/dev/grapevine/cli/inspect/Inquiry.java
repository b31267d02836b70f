package dev.grapevine.cli.inspect;

import dev.grapevine.core.Effects;
import dev.grapevine.stack.FrameDecoder;
import dev.grapevine.stack.Inspection;
import dev.grapevine.stack.InspectionReport;
import dev.grapevine.stack.StreamSession;
import dev.grapevine.stack.TypedMessage;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.KeyRing;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The tool's side of one {@link Inspection}: the bytes to send on a connection, and the answer in those that come. */
final class Inquiry {
    private static final int MAX_ANSWER_BYTES = 17 << 20;

    private final StreamSession seal;
    private final FrameDecoder frames = new FrameDecoder(MAX_ANSWER_BYTES);
    private final TypedMessage question;
    private boolean asked;

    /**
     * @param keys null for a cluster in clear
     * @param secret 64 random bits, new for every question
     * @param member the member to ask about; empty for all
     */
    Inquiry(String cluster, @Nullable KeyRing keys, long secret, String member) {
        seal = new StreamSession(new Envelope(cluster, keys, secret));
        question = new TypedMessage(Inspection.TYPE, new Inspection.Request(member));
    }

    /** What to send next: at first, and after each call of {@link #received}. Mostly empty. */
    byte[] next() {
        if (asked || !seal.isReady()) return new byte[0];
        asked = true;
        Effects buffers = new Effects();
        ByteBuffer first = seal.encodeFrame(buffers); // the node first wants a packet without messages
        ByteBuffer second = seal.encodeFrame(buffers, question);
        ByteBuffer both = ByteBuffer.allocate(first.remaining() + second.remaining());
        return both.put(first).put(second).array();
    }

    /**
     * Takes bytes from the node.
     *
     * @return the answer, once it is complete
     * @throws dev.grapevine.wire.MalformedPacketException if the node has another key or cluster, or is none
     * @throws IllegalStateException if the owner of the node refuses questions
     */
    @Nullable
    InspectionReport received(ByteBuffer piece) {
        frames.add(piece);
        for (ByteBuffer packet; (packet = frames.next()) != null; ) {
            if (!seal.isReady()) {
                seal.onHello(packet);
                continue;
            }
            List<byte[]> reports = new ArrayList<>();
            TypedMessage.forEach(seal.decode(packet), (fields, type) -> {
                if (type == Inspection.TYPE) reports.add(Fields.reader(fields).raw(new byte[0], fields.remaining()));
            });
            if (reports.isEmpty()) continue;
            if (reports.getFirst().length == 0)
                throw new IllegalStateException("the node's owner refuses questions of tools");
            return InspectionReport.decode(reports.getFirst());
        }
        return null;
    }
}
