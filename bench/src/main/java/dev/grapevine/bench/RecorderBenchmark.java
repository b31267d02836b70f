package dev.grapevine.bench;

import dev.grapevine.bench.harness.Site;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.recorder.Recorder;
import dev.grapevine.recorder.RecorderSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/** Measures the overhead of recording on one received packet and its reply. */
public class RecorderBenchmark extends Microbenchmark {
    record NoSettings() {}

    /** Echoes packets. */
    private static final class Echo implements Machine {
        @Override
        public void handle(Input input, long nowNanos, Effects effects) {
            if (!(input instanceof Input.Datagram(Address from, ByteBuffer packet))) return;
            ByteBuffer reply = effects.buffer(packet.remaining());
            reply.put(packet.array(), packet.position(), packet.remaining());
            effects.add(new Effect.SendDatagram(from, reply.flip()));
        }

        @Override
        public long nextDeadlineNanos() {
            return Long.MAX_VALUE;
        }
    }

    @Param({"60", "1400"})
    int sizeBytes;

    @Param({"false", "true"})
    boolean recorded;

    private final Effects effects = new Effects();
    private Site site;
    private Recorder recorder;
    private Machine machine;
    private Input input;
    private long now;

    @Setup
    public void begin() throws IOException {
        site = new Site(1);
        recorder = Recorder.open(RecorderSettings.in(site.member(0).directory()), "echo", "bench", 1, new NoSettings());
        machine = recorded ? recorder.wrap(new Echo()) : new Echo();
        input = new Input.Datagram(Address.loopback(7946), ByteBuffer.wrap(new byte[sizeBytes]));
    }

    @Benchmark
    public int packetAndReply() {
        machine.handle(input, now += 1_000, effects);
        int count = effects.list().size();
        effects.clear();
        return count;
    }

    /** Prints how many inputs were dropped, since a benchmark produces them much faster than a network. */
    @TearDown
    public void end() throws IOException {
        recorder.close();
        if (recorded) System.out.println("inputs lost to the disk: " + recorder.lostInputs());
        site.close();
    }
}
