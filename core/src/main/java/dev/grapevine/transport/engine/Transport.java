package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.engine.TransportMessage.Forward;
import dev.grapevine.transport.engine.TransportMessage.Forwarded;
import dev.grapevine.transport.engine.TransportMessage.PathAck;
import dev.grapevine.transport.engine.TransportMessage.PathProbe;
import dev.grapevine.transport.engine.TransportMessage.Segment;
import dev.grapevine.transport.engine.TransportMessage.SegmentAck;
import dev.grapevine.transport.engine.TransportMessage.Sender;
import dev.grapevine.transport.engine.TransportMessage.StreamAck;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Handshake;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Carries the messages of a machine to its peers ({@code docs/explanation/protocols/transport.md}). The machine names a member by its
 * advertised address and says which {@link Delivery} a message needs. Only the transport knows whether that takes UDP,
 * TCP or a relay, how large a packet may be, and from which address a peer's packets arrive.
 *
 * <p>For each input, the machine calls {@link #begin}, then {@link #handle} or whatever it sends, then {@link #flush}.
 */
public final class Transport {
    /**
     * What a transport is created with.
     *
     * @param cluster packets of other clusters are dropped
     * @param keys null for plaintext
     * @param secret see {@link dev.grapevine.wire.ProcessSecret}
     * @param ackTimeoutNanos how long an ack may take, {@code > 0}; 250 ms suit a LAN
     * @param bufferBytes the unit of the limits on queued and incomplete messages
     * @param sessionIdleNanos a sender that was silent for this long must complete a new handshake
     */
    public record Config(
            String cluster,
            @Nullable EncryptionKeys keys,
            byte[] secret,
            TransportSettings settings,
            long ackTimeoutNanos,
            long bufferBytes,
            long sessionIdleNanos) {}

    /** The wire type of the transport's own messages. */
    public static final int MESSAGE_TYPE = TransportMessage.TYPE;

    /** How long a TLS handshake may take. */
    public static final long HANDSHAKE_TIMEOUT_NANOS = Streams.AUTHENTICATION_TIMEOUT_NANOS;

    private static final int MESSAGE_HEADER_BYTES = 3; // type and length

    private final TransportContext context;
    private final Inbox inbox;
    private final Streams streams;
    private final ConnectionPool pool;
    private final PairwiseSessions pairwise;
    private final PacketSender packetSender;
    private final Paths paths;
    private final PacketWriter writer;
    private final Channels channels;
    private final Diagnoses diagnoses;
    private final Set<Address> failedPeers = new LinkedHashSet<>(); // to report at the end of the input

    private long reauthenticateNanos = Long.MAX_VALUE; // when the handshakes with an old certificate are over

    /** @param self this process; a client that is no member makes up a name */
    public Transport(Config config, Member self, TransportHost host) {
        context = new TransportContext(config, self, host);
        inbox = new Inbox(context, this::onMessage);
        streams = new Streams(context);
        pool = new ConnectionPool(context, streams, new PoolListener());
        pairwise = new PairwiseSessions(context, pool, config.sessionIdleNanos());
        packetSender = new PacketSender(context, streams, pool, pairwise, config.sessionIdleNanos(), this::directRoute);
        paths = new Paths(context, packetSender, streams, this::resend);
        writer = new PacketWriter(context, paths, packetSender, inbox);
        channels = new Channels(context, paths, writer, inbox, pool::isReady, this::sendReliably, failedPeers::add);
        diagnoses = new Diagnoses(context, packetSender, streams);
    }

    // ---- inputs

    /**
     * Prepares for one input.
     *
     * @param self this node's current record; packets for its recent generations are still accepted
     * @param members number of nodes that may send to this one
     */
    public void begin(long nowNanos, Effects effects, Member self, int members) {
        context.nowNanos = nowNanos;
        context.effects = effects;
        context.members = members;
        boolean hasMoved = !self.address().equals(context.self.address());
        boolean hasNewAlternate = !Objects.equals(self.alternateAddress(), context.self.alternateAddress());
        context.self = self;
        if (hasMoved) pool.closeReady();
        if (hasMoved) pairwise.rekeyAll();
        if (hasMoved || hasNewAlternate) removePathsToSelf(self);
        inbox.begin();
        packetSender.begin(members);
    }

    /** A failed member may have had an address before this node moved to it. Its path would lead here, and look alive. */
    private void removePathsToSelf(Member self) {
        paths.remove(self.address());
        Address alternate = self.alternateAddress();
        if (alternate != null) paths.remove(alternate);
    }

    /**
     * Handles datagrams, stream events, pauses and ticks, and ignores other inputs.
     *
     * @return false for a datagram without valid messages; the machine then has nothing to do, not even {@link #flush}
     */
    public boolean handle(Input input) {
        switch (input) {
            case Input.Datagram(Address from, ByteBuffer packet) -> {
                return context.usesUdp() && packetSender.onDatagram(from, packet, inbox);
            }
            case Input.StreamAccepted(long stream, Address from) -> pool.onAccepted(stream, from);
            case Input.StreamConnected(long stream) -> streams.onConnected(stream);
            case Input.StreamSecured(long stream, PeerIdentity peer, byte[] random) ->
                streams.onSecured(stream, peer, random);
            case Input.WallClock(long epochMillis) -> {
                if (context.gate.onWallClock(epochMillis)) evict(context.gate::hasExpired);
                if (context.nowNanos >= reauthenticateNanos) {
                    reauthenticateNanos = Long.MAX_VALUE;
                    streams.closeTls(true);
                    pairwise.rekeyAll();
                }
            }
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> streams.onBytes(stream, bytes);
            case Input.StreamDrained(long stream) -> streams.onDrained(stream);
            case Input.StreamEnded(long stream) -> streams.finish(stream);
            case Input.StreamClosed(long stream, CloseReason reason) -> streams.onClosed(stream, reason);
            case Input.Paused(long pauseNanos) -> {
                context.onPause(pauseNanos);
                streams.onPause(pauseNanos);
            }
            case Input.Tick() -> {
                streams.tick();
                paths.tick();
                channels.tick();
                diagnoses.tick();
            }
            default -> {}
        }
        return true;
    }

    /** Ends an input: reports failures to the host, and sends what is batched. */
    public void flush() {
        for (PeerRefused refused; (refused = streams.pollRefusal()) != null; )
            if (!paths.isRelayed(refused.address())) context.host.onRefused(refused);
        do {
            while (!failedPeers.isEmpty()) {
                Address peer = failedPeers.iterator().next();
                failedPeers.remove(peer);
                context.host.onSendFailed(peer);
            }
            writer.flush();
            pool.openWaiting();
        } while (streams.closeFinished() || !failedPeers.isEmpty());
    }

    /** Returns when the next tick is due. */
    public long nextDeadlineNanos() {
        return Math.min(
                Math.min(streams.nextDeadlineNanos(), paths.nextDeadlineNanos()),
                Math.min(channels.nextDeadlineNanos(), diagnoses.nextDeadlineNanos()));
    }

    /** Sends what is batched and closes all connections. No call may follow. */
    public void close() {
        writer.flush();
        streams.closeAll();
    }

    private void onMessage(TransportMessage message, Inbox.Arrival arrival) {
        Source from = arrival.source();
        switch (message) {
            case PathProbe probe -> {
                paths.onProbe(from.sender(), arrival.route());
                int packetBytes = context.usesUdp() ? probe.packetBytes() : PathAck.NO_UDP;
                writer.add(from.replyTo(), MESSAGE_TYPE, new PathAck(probe.token(), packetBytes), false);
            }
            case PathAck ack -> {
                if (!paths.onAck(ack, arrival.route())) diagnoses.onAck(ack, arrival.route());
            }
            case Forward forward when from.isTool() -> reject(from);
            case Forwarded forwarded when from.isTool() -> reject(from);
            case Segment segment when from.isTool() || claimsOtherAddress(from) -> reject(from);
            case Forward(Address to, byte[] body) -> {
                boolean isOneHop = !arrival.route().isRelay() && !to.equals(context.self.address());
                if (isOneHop && context.mayAnswer(to) && inbox.believes(from.sender(), arrival.protection()))
                    packetSender.forward(to, new Forwarded(from.sender(), body, arrival.protection()));
            }
            case Forwarded forwarded -> inbox.onForwarded(forwarded, arrival, pairwise);
            case Segment segment -> channels.onSegment(segment, arrival);
            case SegmentAck ack -> channels.onAck(from.sender(), ack);
            case TransportMessage.KeyRequest request -> {
                Stream stream = tlsStream(arrival);
                if (stream != null)
                    packetSender.send(from.sender(), arrival.route(), pairwise.grant(from.sender(), stream));
            }
            case TransportMessage.UdpKeys keys -> {
                Stream stream = tlsStream(arrival);
                if (stream != null) pairwise.onKeys(keys, from.sender(), stream);
            }
            case Sender sender -> {} // these concern the packet or connection, and the inbox has handled them
            case StreamAck ack -> {}
            case TransportMessage.Authenticator authenticator -> {}
        }
    }

    /** Returns the TLS stream of a key exchange; null if there is none, or it has had so many that they would displace others' sessions. */
    private @Nullable Stream tlsStream(Inbox.Arrival arrival) {
        Stream stream = arrival.source().peer() == null ? null : streams.get(arrival.route().stream());
        if (stream == null || ++stream.keyExchanges <= PairwiseSessions.MAX_PER_STREAM) return stream;
        streams.finish(stream.id);
        return null;
    }

    // ---- sending

    /**
     * Sends a message of up to 16 MiB. One that does not fit a packet on the path is sent reliably.
     *
     * @return false if it was dropped because too much is queued for that peer
     */
    public boolean send(Address to, int type, Encodable message, Delivery delivery) {
        if (delivery != Delivery.RELIABLE && writer.add(to, type, message, delivery == Delivery.BEST_EFFORT))
            return true;
        TypedMessage typed = TypedMessage.measured(type, message);
        context.count(typed);
        if (delivery != Delivery.DIRECT && typed.sizeBytes() > maxDatagramBytes()) paths.onLargeMessage(to);
        Route reply = delivery == Delivery.DIRECT ? inbox.replyRoute(to) : null;
        if (reply == null || context.host.memberAt(to) != null) return sendReliably(to, typed);
        packetSender.send(
                to, reply, encode(typed)); // the address may be a NAT's, so IP fragmentation is the best chance
        return true;
    }

    /** Sends a small {@link Delivery#DIRECT} message whose receiver must know the {@link Source#sender}, also behind a NAT. */
    public void sendNamed(Address to, int type, Encodable message) {
        writer.addNamed(to, type, message);
    }

    private boolean sendReliably(Address to, Encodable messages) {
        PooledConnection connection = pool.find(to);
        boolean lacksTcp = paths.hasTcpFailed(to) && (connection == null || !connection.isReady())
                || connection != null && connection.isBypassed();

        if (channels.isBusy(to) || lacksTcp && context.mayAnswer(to)) return channels.send(to, messages);
        return pool.send(to, messages, true);
    }

    private void resend(Address to, byte[] messages) {
        TypedMessage.forEach(ByteBuffer.wrap(messages), (fields, type) -> {
            if (type == MESSAGE_TYPE) writer.add(to, type, Encoded.copyOf(fields), true);
            else send(to, type, Encoded.copyOf(fields), Delivery.BEST_EFFORT);
        });
    }

    private static ByteBuffer encode(TypedMessage message) {
        Fields body = Fields.growingWriter();
        message.visitFields(body);
        return body.asByteBuffer();
    }

    /** Sends a packet that has only what the host {@linkplain TransportHost#piggyback piggybacks}. */
    public void sendPiggybacked(Address to) {
        for (TypedMessage oversized : writer.sendPiggybacked(to))
            send(to, oversized.type(), oversized.message(), Delivery.RELIABLE);
    }

    /**
     * Sends a request to whichever process has this address, even if a member with another name had it last. It arrives
     * from a {@linkplain Source#isValidated validated} source, and several replies may follow.
     *
     * @param overTcp whether to use TCP although this node has UDP
     */
    public void sendToAnyProcess(Address to, TypedMessage request, boolean overTcp) {
        if (overTcp || !context.usesUdp()) {
            Runnable onReply = context.settings.dialsTls() ? () -> {} : paths::onJoinedOverTcp; // UDP was not tried
            new Exchange(context, streams, inbox, -1, request, onReply)
                    .open(to, 0, PooledConnection.CONNECT_TIMEOUTS * context.timeoutNanos, Exchange.SILENCE_NANOS);
        } else {
            writer.flush();
            context.count(request);
            packetSender.sendJoin(to, encode(request));
        }
    }

    /**
     * Sends a request on a TCP connection of its own, which is closed after the first reply.
     *
     * @param id {@code >= 0}; for {@link TransportHost#onExchangeAccepted} and {@link TransportHost#onExchangeFailed}
     */
    public void exchange(Address to, int id, TypedMessage request, long connectTimeoutNanos) {
        exchange(to, id, request, connectTimeoutNanos, Exchange.SILENCE_NANOS);
    }

    /** An exchange that fails when no bytes have arrived for {@code silenceNanos}. */
    public void exchange(Address to, int id, TypedMessage request, long connectTimeoutNanos, long silenceNanos) {
        new Exchange(context, streams, inbox, id, request, () -> {})
                .open(to, context.host.receiverTag(to), connectTimeoutNanos, silenceNanos);
    }

    /** Replies on a {@link Source#exchange}, if it is still open. */
    public void reply(long exchange, TypedMessage message) {
        Stream stream = streams.get(exchange);
        if (stream == null) return;
        context.count(message);
        streams.write(stream, message);
    }

    /** Returns the size of the largest message that fits in one packet on a path that has not been probed. */
    public int maxDatagramBytes() {
        return context.capacityBytes(context.basePacketBytes()) - MESSAGE_HEADER_BYTES;
    }

    /** Returns whether each member can have a connection, whose writes the driver batches. */
    public boolean batchesReliable(int members) {
        return members <= ConnectionPool.MAX_OPENED;
    }

    /** Returns how many bytes wait to be sent to this peer. */
    public long backlogBytes(Address peer) {
        return pool.backlogBytes(peer) + channels.backlogBytes(peer);
    }

    /** Returns whether a reliable message from this peer has arrived in part, and has not stalled. */
    public boolean isReceivingFrom(Address peer) {
        return pool.isReceivingFrom(peer) || channels.isReceivingFrom(peer);
    }

    // ---- paths

    private Route directRoute(Address to) {
        return paths.route(to, false);
    }

    /** Returns whether {@link Delivery#DIRECT} messages to this address take TCP. */
    public boolean usesTcp(Address to) {
        return directRoute(to).isTcp();
    }

    /**
     * Notes that a member has answered a {@link Delivery#DIRECT} message with a value that only it had received.
     *
     * @return the round-trip time without the time that it took to connect
     */
    public long onRoundTrip(Address peer, long elapsedNanos) {
        Route route = inbox.replyRoute(peer);
        if (route != null && route.isUdp()) {
            packetSender.markValidated(peer);
            paths.onUdpRoundTrip(peer);
            return elapsedNanos;
        }
        PooledConnection connection = pool.find(peer);
        return connection == null ? elapsedNanos : Math.min(elapsedNanos, context.nowNanos - connection.readyNanos());
    }

    /** Checks the path to a member that is alive but has not answered a {@link Delivery#DIRECT} message. */
    public void verifyPath(Address peer) {
        paths.verify(peer);
    }

    /**
     * Starts a {@link CheckPath} command.
     *
     * @throws CommandRejectedException if too many are running
     */
    public void checkPath(long id, CheckPath command) {
        checkPath(command, path -> context.effects.add(new Effect.Complete(id, path)));
    }

    /** Like {@link #checkPath(long, CheckPath)}, for a host that completes the command itself. */
    public void checkPath(CheckPath command, Consumer<PathStatus> callback) {
        if (!checkPath(command.address(), callback))
            throw new CommandRejectedException(
                    RejectionReason.OVERLOADED, "too many path checks at once: the limit is " + Diagnoses.MAX_RUNNING);
    }

    /** Like a {@link CheckPath} command, with a callback during a later input. Returns false if too many are running. */
    public boolean checkPath(Address to, Consumer<PathStatus> callback) {
        return diagnoses.start(to, callback);
    }

    /** Returns whether the message being handled came from {@link Source#replyTo}, and did not just claim to. */
    public boolean hasProvenAddress(Source from) {
        Route route = inbox.replyRoute(from.replyTo());
        return from.isValidated() && (from.exchange() != 0 || route != null && route.isUdp());
    }

    /** Returns the paths to live members that are {@linkplain PathStatus#isDegraded degraded}. */
    public List<PathStatus> degradedPaths() {
        return paths.degraded();
    }

    // ---- members

    /** Records the identity of a member that appeared in a valid packet. */
    public void onMemberSeen(Member member) {
        packetSender.onMemberSeen(member);
    }

    /** Handles a change of the member list, which the host already reflects; {@code before} is null for a join. */
    public void onMemberChanged(@Nullable Member before, Member member) {
        if (before != null) removePathUnlessMain(before.address());
        if (before != null && context.host.knowsAllMembers() && context.host.memberAt(before.address()) == null)
            packetSender.forget(before.address());
        Address alternate = member.alternateAddress();
        if (alternate != null)
            removePathUnlessMain(alternate); // the record of a failed member changes without an event
        Address address = member.address();
        if (before != null
                && before.generation() == member.generation()
                && !before.address().equals(address)) pool.closeReady(before.address());
        boolean isSameProcess = before != null && before.generation() == member.generation();
        if (isSameProcess && before != null && before.isLive() == member.isLive()) return;
        boolean hasLostAddress = before != null && !member.equals(context.host.memberAt(address));
        if (hasLostAddress || isSameProcess && member.status() == Status.LEFT) { // the path is still in use
            paths.updateReport(address);
            return;
        }
        paths.onMemberChanged(address);
        if (isSameProcess && member.status() != Status.FAILED) return;
        if (before != null) pool.onPeerEnded(address);
        if (before != null && !isSameProcess) pairwise.onRestarted(address);
        if (before != null) pairwise.rekey(address);
        channels.close(address); // also for a new member: it would be the channel to the last one at that address
    }

    /** A path is known by a member's main address, which a dual-stack member may swap with its alternate. */
    private void removePathUnlessMain(Address address) {
        Member holder = context.host.memberAt(address);
        if (holder == null || !holder.address().equals(address)) paths.remove(address);
        else paths.updateReport(address);
    }

    // ---- encryption and counters

    /**
     * Changes the keyring from the next packet on.
     *
     * @param changesPrimary whether every member is known to have the primary key, so that all sessions switch to it
     * @throws CommandRejectedException if this node has no key
     */
    public void changeKeys(UnaryOperator<EncryptionKeys> change, boolean changesPrimary) {
        context.keyedEnvelope().changeKeys(change);
        if (changesPrimary) packetSender.onKeyChanged();
    }

    /** Applies a change of the TLS configuration. */
    public void onCommand(TlsCommand command) {
        switch (command) {
            case TlsCommand.SetAdmission(Admission admission) -> {
                context.gate.set(admission);
                evict(peer -> context.gate.check(peer) != null);
            }
            case TlsCommand.Reauthenticate(boolean distrustsPeers) -> {
                if (streams.closeTls(!distrustsPeers)) reauthenticateNanos = context.nowNanos + HANDSHAKE_TIMEOUT_NANOS;
                pairwise.removeIf(peer -> distrustsPeers);
                pairwise.rekeyAll();
            }
        }
    }

    private void evict(Predicate<TlsPeer> isRefused) {
        streams.evict(isRefused);
        pairwise.removeIf(isRefused);
    }

    /** Returns until when a TLS handshake has held back {@link Delivery#DIRECT} messages to this address: now if it still does. */
    public long handshakeEndNanos(Address to) {
        return packetSender.handshakeEndNanos(to);
    }

    /** Like {@link #handshakeEndNanos}, for any address. */
    public long lastHandshakeEndNanos() {
        return pool.lastHandshakeEndNanos();
    }

    /** Returns whether a TLS peer gives the address of another live member as its own. It may have taken that address over. */
    public boolean claimsOtherAddress(Source from) {
        return context.isOtherThanMemberAt(from.sender(), from.peer()) && context.isLiveMember(from.sender());
    }

    /** Counts the message being handled as bad, and closes its stream without an ack, so that its sender knows of the loss. */
    public void reject(Source from) {
        context.onBadPacket(claimsOtherAddress(from) ? Reason.ADDRESS_CONFLICT : Reason.BAD_VALUE, from.replyTo());
        Route route = inbox.replyRoute(from.replyTo());
        Stream stream = route == null ? null : streams.get(route.stream());
        if (stream == null) return;
        stream.isRefused = true;
        streams.finish(stream.id);
    }

    /** Returns whether passing on the message being handled would make it seem better protected than it has arrived. */
    public boolean wouldUpgrade() {
        return !inbox.protection().isAtLeast(context.sendsWith());
    }

    /** Handles a forward jump of the wall clock, which is all that shows of a host suspend. */
    public void onSuspend(long suspendNanos) {
        context.onPause(suspendNanos);
    }

    /** Switches to new nonces, because this process may be the clone of another. */
    public void renewNonces(long entropy) {
        pairwise.rekeyAll();
        if (context.keyedEnvelope().isEncrypted()) context.keyedEnvelope().renewSalt(entropy);
    }

    /** Returns the bytes of the messages of one type that were sent, without headers and retransmissions by TCP. */
    public long sentBytes(int type) {
        return context.sentBytes[type];
    }

    /** Returns the UDP and TCP payload bytes sent while this node had a zone, by the zone of the receiver. */
    public SortedMap<String, Long> sentBytesByZone() {
        return context.zoneTraffic.totals();
    }

    /** Returns the number of valid packets since the start. */
    public long goodPackets() {
        return inbox.goodPackets();
    }

    /** Returns the number of packets dropped for this reason. */
    public long badPackets(Reason reason) {
        return context.badPackets.count(reason);
    }

    /**
     * Passes the handshake and the messages of a datagram for any receiver to {@code consumer} without handling them; an
     * unknown message is passed as null. Returns false instead if packets are encrypted.
     *
     * @param decoder as {@link TransportHost#decode}
     */
    public boolean peek(
            ByteBuffer packet,
            BiFunction<Integer, ByteBuffer, @Nullable Encodable> decoder,
            Consumer<@Nullable Encodable> consumer) {
        if (context.envelope.isEncrypted()) return false;
        ByteBuffer body = context.envelope.uncheckedBody(packet);
        if (context.envelope.hasHandshake(packet)) consumer.accept(Handshake.decode(body, false));
        TypedMessage.forEach(
                body,
                (fields, type) -> consumer.accept(Fields.readKnown(
                        () -> type == MESSAGE_TYPE ? TransportMessage.decode(fields) : decoder.apply(type, fields))));
        return true;
    }

    private final class PoolListener implements ConnectionPool.Listener {
        @Override
        public boolean onPacket(PooledConnection connection, Stream stream, ByteBuffer body) {
            return inbox.onConnection(body, stream, connection, pool);
        }

        @Override
        public void onTcpResult(Address peer, boolean works) {
            paths.onTcpResult(peer, works);
        }

        @Override
        public boolean givesUp(Address peer, long stalledSinceNanos) {
            return paths.givesUpConnection(peer, stalledSinceNanos);
        }

        @Override
        public boolean hasOtherWay(Address peer) {
            return context.mayAnswer(peer)
                    && !paths.route(peer, true).isTcp()
                    && packetSender.handshakeEndNanos(peer) < context.nowNanos
                    && (!context.host.isCongested() || paths.isConfirmed(peer));
        }

        @Override
        public void onLost(Address peer) {
            failedPeers.add(peer);
        }

        @Override
        public void onUnsent(Address peer, List<Encodable> messages) {
            for (Encodable unsent : messages)
                if (!context.mayAnswer(peer) || !channels.send(peer, unsent)) failedPeers.add(peer);
        }
    }

    /** Returns the installed keys; null without a shared key. */
    public @Nullable EncryptionKeys keys() {
        return context.keyedEnvelope().keys();
    }
}
