package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;

/**
 * A minimal machine for testing the simulator: push rumor mongering with feedback and a counter (Demers et al. 1987,
 * §1.4).
 */
final class ToyMachine implements Machine {
    record Publish(long id) implements Command {}

    record Received(long id, long atNanos) implements Event {}

    record Paused(long nanos) implements Event {}

    /** Reports a stream input, for the TCP tests. */
    record StreamEvent(String description) implements Event {}

    record Open(Address to, int bytes, boolean thenClose) implements Command {}

    record Write(long stream, int bytes) implements Command {}

    /** Sends a datagram that the receiver ignores, unless it has exactly the size of a rumor. */
    record Send(Address to, int bytes) implements Command {}

    static final long ROUND_NANOS = 100_000_000;
    private static final int FANOUT = 2;
    private static final int INTEREST_LIMIT = 3;

    private final List<Address> peers;
    private final RandomGenerator random;
    private final Map<Long, Long> known = new LinkedHashMap<>();
    private final Map<Long, Integer> redundantPushes = new LinkedHashMap<>();
    private final Map<Long, Open> opening = new LinkedHashMap<>();
    private long nextRoundNanos;
    private long nextStream = 1;
    private long received;

    ToyMachine(List<Address> peers, RandomGenerator random) {
        this.peers = new ArrayList<>(peers);
        this.random = random;
    }

    /** Creates a simulation of fully meshed toy machines. */
    static Simulation cluster(int nodes, long seed) {
        Simulation sim = Simulation.of(seed);
        List<Address> all = new ArrayList<>();
        for (int i = 0; i < nodes; i++) all.add(Address.ipv4(0x0A00_0001 + i, 7946));
        for (Address address : all) {
            List<Address> others = new ArrayList<>(all);
            others.remove(address);
            sim.add(address, start -> new ToyMachine(others, start.random()));
        }
        return sim;
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        switch (input) {
            case Input.Datagram(Address from, ByteBuffer packet) -> onPacket(from, packet, nowNanos, effects);
            case Input.CommandReceived(long id, Publish(long rumor)) -> {
                learn(rumor, nowNanos, effects);
                effects.add(new Effect.Complete(id, rumor));
            }
            case Input.CommandReceived(long id, Open open) -> {
                opening.put(nextStream, open);
                effects.add(new Effect.OpenStream(nextStream, open.to(), 5_000_000_000L));
                effects.add(new Effect.Complete(id, nextStream++));
            }
            case Input.CommandReceived(long id, Write(long stream, int bytes)) -> {
                effects.add(new Effect.WriteStream(stream, ByteBuffer.allocate(bytes)));
                effects.add(new Effect.Complete(id, stream));
            }
            case Input.CommandReceived(long id, Send(Address to, int bytes)) -> {
                effects.add(new Effect.SendDatagram(to, ByteBuffer.allocate(bytes)));
                effects.add(new Effect.Complete(id, bytes));
            }
            case Input.CommandReceived(long id, Command other) ->
                effects.add(new Effect.Reject(id, RejectionReason.UNSUPPORTED, "not " + other));
            case Input.Tick() -> {
                if (nowNanos >= nextRoundNanos) push(nowNanos, effects);
            }
            case Input.Paused(long pausedNanos) -> effects.add(new Effect.Publish(new Paused(pausedNanos)));
            case Input.WallClock ignored -> {}
            case Input.Resolved resolved -> report(effects, resolved.toString());
            case Input.StreamAccepted(long stream, Address from) -> report(effects, "accepted " + from.host());
            case Input.StreamConnected(long stream) -> onConnected(stream, effects);
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> received += bytes.remaining();
            case Input.StreamSecured secured -> {}
            case Input.StreamDrained(long stream) -> report(effects, "drained");
            case Input.StreamEnded(long stream) -> {
                report(effects, "ended after " + received);
                effects.add(new Effect.EndStream(stream));
            }
            case Input.StreamClosed(long stream, var reason) -> report(effects, "closed " + reason);
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return nextRoundNanos;
    }

    private void onConnected(long stream, Effects effects) {
        report(effects, "connected");
        Open open = opening.remove(stream);
        effects.add(new Effect.WriteStream(stream, ByteBuffer.allocate(open.bytes())));
        if (open.thenClose()) effects.add(new Effect.EndStream(stream));
    }

    private void onPacket(Address from, ByteBuffer packet, long nowNanos, Effects effects) {
        if (packet.remaining() != 13) return;
        byte kind = packet.get();
        long id = packet.getLong();
        // Without a checksum, each corrupted ID would become a new rumor, and those multiply faster than they die out.
        if (packet.getInt() != checksum(kind, id)) return;
        if (kind == 1 && known.containsKey(id)) send(from, (byte) 2, id, effects);
        else if (kind == 1) learn(id, nowNanos, effects);
        else if (kind == 2)
            redundantPushes.computeIfPresent(id, (key, count) -> count + 1 < INTEREST_LIMIT ? count + 1 : null);
    }

    private void learn(long id, long nowNanos, Effects effects) {
        if (known.putIfAbsent(id, nowNanos) != null) return;
        redundantPushes.put(id, 0);
        nextRoundNanos = Math.min(nextRoundNanos, nowNanos + ROUND_NANOS);
        effects.add(new Effect.Publish(new Received(id, nowNanos)));
    }

    private void push(long nowNanos, Effects effects) {
        Collections.shuffle(peers, random);
        for (long id : redundantPushes.keySet())
            for (Address peer : peers.subList(0, Math.min(FANOUT, peers.size()))) send(peer, (byte) 1, id, effects);
        nextRoundNanos = redundantPushes.isEmpty() ? Long.MAX_VALUE : nowNanos + ROUND_NANOS;
    }

    private static void send(Address to, byte kind, long id, Effects effects) {
        effects.add(new Effect.SendDatagram(
                to,
                effects.buffer(13)
                        .put(kind)
                        .putLong(id)
                        .putInt(checksum(kind, id))
                        .flip()));
    }

    private static int checksum(byte kind, long id) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(9).put(kind).putLong(id).flip());
        return (int) crc.getValue();
    }

    private static void report(Effects effects, String description) {
        effects.add(new Effect.Publish(new StreamEvent(description)));
    }
}
