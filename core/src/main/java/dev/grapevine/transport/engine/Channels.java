package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Timers;
import dev.grapevine.transport.engine.TransportMessage.Segment;
import dev.grapevine.transport.engine.TransportMessage.SegmentAck;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Reliable, ordered delivery to members that TCP does not reach. It runs on best-effort packets, and so over UDP or
 * through a relay.
 */
final class Channels {
    private static final int GIVE_UP_TIMEOUTS = 12; // without progress; twice what a path check may take
    private static final int RECEIVER_IDLE_TIMEOUTS = 5 * GIVE_UP_TIMEOUTS;
    private static final int MAX_RECEIVERS = 1024;

    private record Key(Address peer, int channel) {}

    private final TransportContext context;
    private final Paths paths;
    private final PacketWriter writer;
    private final Inbox inbox;
    private final Predicate<Address> hasConnection;
    private final BiPredicate<Address, Encodable> resend;
    private final Consumer<Address> onFailed;
    private final Map<Address, ChannelSender> senders = new HashMap<>(); // never iterated
    private final LinkedHashMap<Key, ChannelReceiver> receivers = new LinkedHashMap<>(); // least recently active first
    private final Timers<Address> timers = new Timers<>();

    Channels(
            TransportContext context,
            Paths paths,
            PacketWriter writer,
            Inbox inbox,
            Predicate<Address> hasConnection,
            BiPredicate<Address, Encodable> resend,
            Consumer<Address> onFailed) {
        this.hasConnection = hasConnection;
        this.resend = resend;
        this.context = context;
        this.paths = paths;
        this.writer = writer;
        this.inbox = inbox;
        this.onFailed = onFailed;
    }

    // ---- sending

    /** Returns whether later messages must follow earlier ones here to keep their order. */
    boolean isBusy(Address peer) {
        ChannelSender sender = senders.get(peer);
        return sender != null && !sender.isIdle();
    }

    long backlogBytes(Address peer) {
        ChannelSender sender = senders.get(peer);
        return sender == null ? 0 : sender.unsentBytes();
    }

    /** Returns false if the backlog is full. */
    boolean send(Address peer, Encodable messages) {
        ChannelSender sender = senders.get(peer);
        if (sender == null || sender.isIdle() && context.nowNanos >= giveUpNanos(sender)) {
            sender = new ChannelSender(
                    context.newToken(),
                    segmentBytes(peer),
                    context.timeoutNanos,
                    context.host.roundTripNanos(peer),
                    segment -> writer.add(peer, TransportMessage.TYPE, segment, true));
            senders.put(peer, sender);
        }
        if (sender.unsentBytes() > context.maxQueuedBytes) return false;
        if (!sender.isIdle() && hasConnection.test(peer)) sender.drain();
        sender.add(messages, context.nowNanos);
        schedule(peer, sender);
        return true;
    }

    // Segments cannot be split later, so they fit every route.
    private int segmentBytes(Address peer) {
        int packetBytes = Math.min(context.basePacketBytes(), paths.packetBytes(peer));
        return context.capacityBytes(packetBytes) - Segment.MAX_HEADER_BYTES;
    }

    void onAck(Address peer, SegmentAck ack) {
        ChannelSender sender = senders.get(peer);
        if (sender == null) return;
        if (hasConnection.test(peer)) sender.drain(); // a backlog would otherwise never return to TCP
        sender.onAck(ack, context.nowNanos);
        schedule(peer, sender);
        if (sender.isIdle())
            for (Encoded unsent : sender.takeUnsent()) if (!resend.test(peer, unsent)) onFailed.accept(peer);
    }

    private long giveUpNanos(ChannelSender sender) {
        return sender.progressNanos() + GIVE_UP_TIMEOUTS * context.timeoutNanos;
    }

    private void schedule(Address peer, ChannelSender sender) {
        timers.set(peer, Math.max(context.nowNanos, Math.min(sender.retransmitNanos(), giveUpNanos(sender))));
    }

    /** Ends the channel to a peer, and reports what was not acked. */
    void close(Address peer) {
        ChannelSender sender = senders.remove(peer);
        timers.cancel(peer);
        if (sender != null && !sender.isIdle()) onFailed.accept(peer);
    }

    // ---- receiving

    boolean isReceivingFrom(Address peer) {
        long sinceNanos = context.nowNanos - GIVE_UP_TIMEOUTS * context.timeoutNanos;
        return receivers.entrySet().stream()
                .anyMatch(item -> item.getKey().peer.equals(peer)
                        && item.getValue().bufferedBytes() > 0
                        && item.getValue().activeNanos() > sinceNanos);
    }

    void onSegment(Segment segment, Inbox.Arrival arrival) {
        Address peer = arrival.source().sender();
        if (!inbox.believes(peer, arrival.protection())) return;
        Key key = new Key(peer, segment.channel());
        ChannelReceiver receiver = receivers.get(key);
        if (receiver == null && segment.sequence() >= ChannelSender.WINDOW) return; // began with an earlier process
        if (!context.mayBuffer(segment.bytes().length)) return;
        if (receiver == null) {
            if (receivers.size() >= MAX_RECEIVERS) return; // forgetting one could deliver its messages twice
            receiver = new ChannelReceiver(segment.channel());
        }
        receivers.putLast(key, receiver);
        Inbox.Arrival whole = receiver.isOnlyFrom(arrival.source().peer()) ? arrival : arrival.withoutPeer();
        int bufferedBytes = receiver.bufferedBytes();
        SegmentAck ack = receiver.add(segment, context.nowNanos);
        try {
            for (ByteBuffer frame; (frame = receiver.nextFrame()) != null; ) inbox.onReassembled(frame, whole);
            writer.addNamed(arrival.source().replyTo(), TransportMessage.TYPE, ack);
            context.addIncompleteBytes(receiver.bufferedBytes() - bufferedBytes);
        } catch (MalformedPacketException e) {
            context.onBadPacket(e.reason(), peer);
            context.addIncompleteBytes(-bufferedBytes);
            receivers.remove(key);
        }
    }

    // ---- time

    long nextDeadlineNanos() {
        return Math.min(timers.nextDeadlineNanos(), receiverExpiryNanos());
    }

    private long receiverExpiryNanos() {
        if (receivers.isEmpty()) return Long.MAX_VALUE;
        return receivers.firstEntry().getValue().activeNanos() + RECEIVER_IDLE_TIMEOUTS * context.timeoutNanos;
    }

    void tick() {
        while (context.nowNanos >= receiverExpiryNanos())
            context.addIncompleteBytes(-receivers.pollFirstEntry().getValue().bufferedBytes());
        for (Address peer; (peer = timers.pollDue(context.nowNanos)) != null; ) {
            ChannelSender sender = senders.get(peer);
            if (sender == null) continue;
            if (context.nowNanos >= giveUpNanos(sender) || sender.segmentBytes() > segmentBytes(peer)) {
                close(peer);
                continue;
            }
            if (context.nowNanos >= sender.retransmitNanos()) sender.onTimeout(context.nowNanos);
            schedule(peer, sender);
        }
    }
}
