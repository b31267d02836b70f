package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.TransportSettings.MIN_PACKET_BYTES;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import dev.grapevine.transport.engine.TransportMessage.PathAck;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/** Runs {@link CheckPath} commands. They test every route afresh and change nothing about the paths in use. */
final class Diagnoses {
    static final int MAX_RUNNING = 64;
    private static final int ROUNDS = 6;

    private static final class Diagnosis {
        final Consumer<PathStatus> callback;
        final Address peer;
        final int token;
        int round;
        int ackedBytes;
        Reachability tcp = Reachability.UNKNOWN;

        Diagnosis(Consumer<PathStatus> callback, Address peer, int token) {
            this.callback = callback;
            this.peer = peer;
            this.token = token;
        }
    }

    private final TransportContext context;
    private final PacketSender packetSender;
    private final Streams streams;
    private final Map<Integer, Diagnosis> running = new HashMap<>(); // by token; never iterated
    private final Timers<Diagnosis> timers = new Timers<>();

    Diagnoses(TransportContext context, PacketSender packetSender, Streams streams) {
        this.context = context;
        this.packetSender = packetSender;
        this.streams = streams;
    }

    /** Returns false if too many are running. */
    boolean start(Address peer, Consumer<PathStatus> callback) {
        if (running.size() >= MAX_RUNNING) return false;
        Diagnosis diagnosis = new Diagnosis(callback, peer, context.newToken());
        running.put(diagnosis.token, diagnosis);
        TcpProbe.start(context, streams, peer, works -> {
            diagnosis.tcp = works ? Reachability.WORKS : Reachability.BLOCKED;
            completeIfDone(diagnosis);
        });
        if (context.usesUdp()) nextRound(diagnosis);
        return true;
    }

    private void nextRound(Diagnosis diagnosis) {
        if (++diagnosis.round > ROUNDS) {
            completeIfDone(diagnosis);
            return;
        }
        timers.set(diagnosis, context.nowNanos + context.timeoutNanos);
        if (diagnosis.ackedBytes == 0) {
            packetSender.probeUdp(diagnosis.peer, diagnosis.token, MIN_PACKET_BYTES);
            return;
        }
        int maxBytes = context.settings.maxPacketBytes();
        packetSender.probeUdp(diagnosis.peer, diagnosis.token, maxBytes);
        for (int bytes : PathCheck.sizesBetween(diagnosis.ackedBytes, maxBytes))
            packetSender.probeUdp(diagnosis.peer, diagnosis.token, bytes);
    }

    void onAck(PathAck ack, Route via) {
        Diagnosis diagnosis = running.get(ack.token());
        if (diagnosis == null || !via.isUdp()) return;
        int maxBytes = context.settings.maxPacketBytes();
        boolean isFirst = diagnosis.ackedBytes == 0;
        diagnosis.ackedBytes =
                Math.max(diagnosis.ackedBytes, Math.clamp(ack.packetBytes(), MIN_PACKET_BYTES, maxBytes));
        if (isFirst && diagnosis.ackedBytes < maxBytes) {
            // Larger sizes go only to an address that has answered, and get rounds of their own.
            diagnosis.round = ROUNDS / 2;
            timers.set(diagnosis, context.nowNanos + context.timeoutNanos);
            packetSender.probeUdp(diagnosis.peer, diagnosis.token, maxBytes);
        }
        completeIfDone(diagnosis);
    }

    private void completeIfDone(Diagnosis diagnosis) {
        boolean isFullSize = diagnosis.ackedBytes == context.settings.maxPacketBytes();
        boolean isUdpDone = !context.usesUdp() || isFullSize || diagnosis.round > ROUNDS;
        if (!isUdpDone || diagnosis.tcp == Reachability.UNKNOWN || running.remove(diagnosis.token) == null) return;
        timers.cancel(diagnosis);
        boolean isAcked = diagnosis.ackedBytes > 0;
        Reachability udp =
                isAcked ? Reachability.WORKS : context.usesUdp() ? Reachability.BLOCKED : Reachability.UNKNOWN;
        Member member = context.host.memberAt(diagnosis.peer);
        diagnosis.callback.accept(new PathStatus(
                member == null ? "" : member.name(),
                diagnosis.peer,
                udp,
                diagnosis.tcp,
                diagnosis.ackedBytes,
                isAcked && !isFullSize,
                null));
    }

    long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    void tick() {
        for (Diagnosis due; (due = timers.pollDue(context.nowNanos)) != null; ) nextRound(due);
    }
}
