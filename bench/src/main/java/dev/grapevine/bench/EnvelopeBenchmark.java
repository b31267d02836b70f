package dev.grapevine.bench;

import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/** Measures framing a packet for sending and unwrapping it on receipt, in plaintext and encrypted. */
public class EnvelopeBenchmark extends Microbenchmark {
    @Param({"false", "true"})
    boolean encrypted;

    /** Bytes in the body: a bare probe, and a packet full of updates. */
    @Param({"20", "1200"})
    int bodyBytes;

    private Envelope envelope = new Envelope("", null, ProcessSecret.simulated(0));
    private final ByteBuffer outgoing = ByteBuffer.allocate(1500);
    private ByteBuffer received = ByteBuffer.allocate(0);
    private byte[] content = new byte[0];

    @Setup
    public void encodeOnce() {
        envelope =
                new Envelope("bench", encrypted ? EncryptionKeys.of(new byte[32]) : null, ProcessSecret.simulated(42));
        content = new byte[bodyBytes];
        send();
        received = ByteBuffer.wrap(java.util.Arrays.copyOf(outgoing.array(), outgoing.position()));
    }

    @Benchmark
    public ByteBuffer send() {
        outgoing.clear();
        envelope.beginPacket(outgoing);
        outgoing.put(content);
        envelope.finishPacket(outgoing, 0);
        return outgoing;
    }

    @Benchmark
    public int receive() {
        return envelope.body(received).remaining();
    }
}
