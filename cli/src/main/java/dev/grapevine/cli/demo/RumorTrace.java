package dev.grapevine.cli.demo;

import dev.grapevine.rumor.RumorMessage;
import dev.grapevine.sim.epidemic.Summary;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Follows one rumor until every running node has it. Times are in rounds since it started. Not thread-safe. */
final class RumorTrace {
    /** A browser that is further behind has no use for the packets. */
    private static final long KEPT_NANOS = 3_000_000_000L;

    /**
     * A packet to draw.
     *
     * @param id counts from 1
     */
    record Packet(int id, double round, int from, int to, Kind kind, boolean isLost) {}

    enum Kind {
        /** The rumor itself. */
        PAYLOAD,
        /** A call between two nodes that both know the rumor. */
        REDUNDANT,
        /** A call from a node that knows the rumor to one that does not. It is drawn only if it is lost. */
        CALL
    }

    /**
     * The trace so far.
     *
     * @param id tells this rumor from the others
     * @param round the time now
     * @param lastRound when the last node got it; null until then
     * @param informedAt for each node; null if it lacks the rumor
     * @param redundant for each round, the calls between two nodes that both knew the rumor
     * @param payloads the packets that were sent with the rumor itself
     * @param theory the nodes that the model expects to know it, at the start and after each round
     * @param theoryRounds the mean of {@code lastRound} in the model
     * @param notes what has happened to the cluster meanwhile that the model does not cover
     */
    record View(
            String id,
            String exchange,
            int fanout,
            double loss,
            int origin,
            double round,
            @Nullable Double lastRound,
            List<@Nullable Double> informedAt,
            List<Integer> redundant,
            int payloads,
            List<Double> theory,
            double theoryRounds,
            List<String> notes,
            List<Packet> packets) {}

    /** The text of the rumor. */
    final String id = UUID.randomUUID().toString();

    private final byte[] payload = id.getBytes(StandardCharsets.UTF_8);
    private final GossipOptions options;
    private final double loss;
    private final int origin;
    private final Summary theory;
    private final int reachable;
    private final long startNanos = System.nanoTime();
    private final @Nullable Double[] informedAt;
    private final BitSet awaited;
    private final BitSet isUnderway = new BitSet();
    private final List<Integer> redundant = new ArrayList<>();
    private final Deque<Packet> packets = new ArrayDeque<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private int packetCount;
    private int payloads;

    /**
     * Starts the clock.
     *
     * @param running the nodes to wait for
     * @param reachable the number of nodes that the theory is for
     */
    RumorTrace(GossipOptions options, double loss, int origin, BitSet running, int reachable, Summary theory) {
        this.options = options;
        this.loss = loss;
        this.origin = origin;
        this.reachable = reachable;
        this.theory = theory;
        informedAt = new Double[options.nodes()];
        awaited = (BitSet) running.clone();
    }

    private double round() {
        return (System.nanoTime() - startNanos) / (double) options.interval().toNanos();
    }

    void onSent(int from, int to, RumorMessage message, boolean isRound, boolean isLost) {
        if (awaited.isEmpty()) return;
        if (message instanceof RumorMessage.Payloads(var batch)
                && batch.stream().anyMatch(copy -> Arrays.equals(copy.payload(), payload))) {
            add(from, to, Kind.PAYLOAD, isLost);
            if (!isLost) isUnderway.set(to);
        } else if (isRound
                && message instanceof RumorMessage.Digest digest
                && !digest.complete()
                && informedAt[from] != null) {
            if (informedAt[to] != null) add(from, to, Kind.REDUNDANT, isLost);
            else if (isLost) add(from, to, Kind.CALL, true);
        }
    }

    void onDelivered(int node, int from, byte[] delivered) {
        if (!Arrays.equals(delivered, payload)) return;
        // A packet that takes a detour through a third node is opaque on its way.
        if (node != origin && !isUnderway.get(node)) add(from, node, Kind.PAYLOAD, false);
        informedAt[node] = node == origin ? 0 : round();
        awaited.clear(node);
    }

    void note(String disturbance) {
        if (!awaited.isEmpty()) notes.add(disturbance);
    }

    void onKilled(int node) {
        note("node killed");
        awaited.clear(node);
    }

    private void add(int from, int to, Kind kind, boolean isLost) {
        double now = round();
        while (redundant.size() <= now) redundant.add(0);
        if (kind == Kind.PAYLOAD) payloads++;
        if (kind == Kind.REDUNDANT) redundant.set((int) now, redundant.getLast() + 1);
        packets.add(new Packet(++packetCount, now, from, to, kind, isLost));
        while ((now - packets.getFirst().round()) * options.interval().toNanos() > KEPT_NANOS) packets.removeFirst();
    }

    /** Returns the trace, with the packets after the one with this id. */
    View view(int afterPacket) {
        List<@Nullable Double> times = Arrays.asList(informedAt.clone());
        double last = 0;
        for (Double time : times) if (time != null) last = Math.max(last, time);
        return new View(
                id,
                options.exchangeName(),
                options.fanout(),
                loss,
                origin,
                round(),
                awaited.isEmpty() ? (Double) last : null,
                times,
                List.copyOf(redundant),
                payloads,
                Arrays.stream(theory.curve())
                        .mapToObj(share -> share * reachable)
                        .toList(),
                theory.rounds().mean(),
                List.copyOf(notes),
                packets.stream().filter(packet -> packet.id() > afterPacket).toList());
    }
}
