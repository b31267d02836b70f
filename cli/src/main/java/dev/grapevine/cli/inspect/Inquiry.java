package dev.grapevine.cli.inspect;

import dev.grapevine.core.Effects;
import dev.grapevine.stack.Frames;
import dev.grapevine.stack.Inspection;
import dev.grapevine.stack.Part;
import dev.grapevine.stack.Report;
import dev.grapevine.stack.StreamSeal;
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

    private final StreamSeal seal;
    private final Frames frames = new Frames(MAX_ANSWER_BYTES);
    private final Part question;
    private boolean asked;

    /**
     * @param keys null for a cluster in clear
     * @param secret 64 random bits, new for every question
     * @param member the member to ask about; empty for all
     */
    Inquiry(String cluster, @Nullable KeyRing keys, long secret, String member) {
        seal = new StreamSeal(new Envelope(cluster, keys, secret));
        question = new Part(Inspection.TYPE, new Inspection.Question(member));
    }

    /** What to send next: at first, and after each call of {@link #received}. Mostly empty. */
    byte[] next() {
        if (asked || !seal.isReady()) return new byte[0];
        asked = true;
        Effects buffers = new Effects();
        ByteBuffer first = seal.frame(buffers); // the node first wants a packet without messages
        ByteBuffer second = seal.frame(buffers, question);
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
    Report received(ByteBuffer piece) {
        frames.add(piece);
        for (ByteBuffer packet; (packet = frames.next()) != null; ) {
            if (!seal.isReady()) {
                seal.greeted(packet);
                continue;
            }
            List<byte[]> reports = new ArrayList<>();
            Part.forEach(seal.open(packet), (fields, type) -> {
                if (type == Inspection.TYPE) reports.add(Fields.from(fields).raw(new byte[0], fields.remaining()));
            });
            if (reports.isEmpty()) continue;
            if (reports.getFirst().length == 0)
                throw new IllegalStateException("the node's owner refuses questions of tools");
            return Report.decode(reports.getFirst());
        }
        return null;
    }
}
