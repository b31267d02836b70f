package dev.grapevine.stack;

import dev.grapevine.coordinates.CoordinateProtocol;
import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.WallClock;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rumor.RumorProtocol;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateReplica;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.Membership;
import dev.grapevine.swim.Message;
import dev.grapevine.swim.Route;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicProtocol;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Handshake;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a whole node: membership and the protocols above it, over the native wire format ({@code
 * docs/protocols/native.md}). The node checks a packet completely before it handles any of its messages. A bad packet
 * is counted by its reason and changes nothing.
 */
public final class NodeMachine implements Machine {
    /** The name of this kind of machine in recordings. */
    public static final String KIND = "node";

    /** The protocol version of this code, and the oldest that it understands. */
    public static final int PROTOCOL = 1;

    private static final long FIRST_REMEMBER_NANOS = 1_000_000_000L; // the wait doubles each time
    private static final long REMEMBER_NANOS = 64_000_000_000L;
    private static final int REMEMBERED = 256;
    private static final long ROSTER_NANOS_PER_MEMBER = 500_000; // a list of a thousand is made at most twice a second
    private static final int PART_HEADER_BYTES = 8; // type and length of a message, with some reserve
    private static final int MAX_MESSAGES = 4096; // in one packet of a stream
    private static final int MANY_EFFECTS = 256;

    private final NodeSettings settings;
    private final Envelope envelope;
    private final PeerSessions contacts;
    private final Membership membership;
    private final ProtocolDispatcher protocols;
    private final PacketWriter writer;
    private final NodeStreams streams;
    private final UnaryOperator<Member> interner;
    private final RandomGenerator samples; // separate, so that protocols do not change the random draws of membership
    private ArrayList<Membership.Effect> membershipEffects = new ArrayList<>();
    private final List<TypedMessage> decoded = new ArrayList<>();
    private final Context context = new Context();
    private final WallClock clock = new WallClock();
    private long received;
    private long rememberedVersion;
    private long rememberNanos = FIRST_REMEMBER_NANOS;
    private long rememberDueNanos; // when to check whether the addresses to remember have changed; 0 at the start
    private long joinDueNanos = Long.MAX_VALUE; // the application need not wait longer for an answer of a seed
    private final List<Long> joins = new ArrayList<>(); // join commands without an answer yet
    private long leaveCommand = -1;
    private boolean done;

    /** @param random for this node alone; the constructor splits it for the protocols */
    public NodeMachine(NodeSettings settings, SplittableGenerator random) {
        this(settings, random, UnaryOperator.identity());
    }

    /** @param interner may return an equal member seen before, so that nodes in one process share objects */
    public NodeMachine(NodeSettings settings, SplittableGenerator random, UnaryOperator<Member> interner) {
        this.settings = settings;
        this.interner = interner;
        Member self = new Member(
                settings.name(),
                settings.generation(),
                0,
                Status.ALIVE,
                settings.address(),
                settings.tags(),
                PROTOCOL,
                PROTOCOL);
        envelope = new Envelope(settings.cluster(), settings.keys(), settings.secret());
        membership = new Membership(self, settings.membership(), random.split());
        contacts = new PeerSessions(envelope, settings.protocols().historyNanos() / 2);
        writer = new PacketWriter(envelope, contacts, membership.queue(), membership::transmissions);
        streams = new NodeStreams(new Arrivals(), writer, envelope);
        protocols = new ProtocolDispatcher(settings, random);
        samples = random.split();
        CoordinateProtocol coordinates = protocols.get(CoordinateProtocol.class);
        membership.preferRelays(coordinates::detourNanos);
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        if (done) {
            if (input instanceof Input.CommandReceived commanded)
                effects.add(new Effect.Reject(commanded.id(), "it has left"));
            return;
        }
        contacts.begin(nowNanos, effects, membership.self(), membership.liveMembers());
        writer.begin(effects);
        streams.begin(nowNanos, effects, membership.self());
        context.begin(nowNanos, effects);
        switch (input) {
            case Input.Datagram(Address from, ByteBuffer packet) -> {
                ByteBuffer body = contacts.open(from, packet);
                // Return early: a flood of bad packets must cost little.
                if (body == null || !messages(body, Route.datagram(from), null)) return;
            }
            case Input.StreamAccepted(long stream, Address from) -> streams.accepted(stream, from);
            case Input.StreamConnected(long stream) -> streams.connected(stream);
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> streams.bytes(stream, bytes);
            case Input.StreamDrained(long stream) -> streams.drained(stream);
            case Input.StreamEnded(long stream) -> streams.finish(stream);
            case Input.StreamClosed(long stream, CloseReason reason) -> streams.closed(stream, reason);
            case Input.CommandReceived(long id, Command command) -> command(id, command);
            case Input.WallClock(long epochMillis) -> {
                // A copy of this process must not use the same counters again.
                if (envelope.isEncrypted() && clock.isDiscontinuity(epochMillis))
                    envelope.renewSalt(epochMillis ^ nowNanos);
                long sleptNanos = clock.update(epochMillis, nowNanos);
                if (sleptNanos != 0) protocols.slept(sleptNanos, context);
                membership.wallClock(epochMillis, nowNanos);
            }
            case Input.Resolved(String host, int port, List<Address> addresses) ->
                toMembership(new Membership.Input.Resolved(host, port, addresses));
            case Input.Paused(long lostNanos) -> toMembership(new Membership.Input.Paused(lostNanos));
            case Input.Tick() -> tick();
        }
        perform();
        protocols.send(context);
        if (!joins.isEmpty()) settleJoins();
        writer.flush();
        streams.closeFinished();
    }

    @Override
    public long nextDeadlineNanos() {
        if (done) return Long.MAX_VALUE;
        return Math.min(
                Math.min(Math.min(rememberDueNanos, joinDueNanos), streams.nextDeadlineNanos()),
                Math.min(membership.nextDeadlineNanos(), protocols.nextDeadlineNanos()));
    }

    // ---- inputs ----

    private void toMembership(Membership.Input input) {
        membership.extraDigest(protocols.digest());
        membership.handle(input, context.nowNanos, membershipEffects);
    }

    private void tick() {
        if (context.nowNanos >= rememberDueNanos) {
            if (rememberDueNanos > 0) remember();
            else if (!settings.knownPeers().isEmpty())
                toMembership(new Membership.Input.KnownPeers(settings.knownPeers()));
            rememberDueNanos = context.nowNanos + rememberNanos;
            rememberNanos = Math.min(2 * rememberNanos, REMEMBER_NANOS);
        }
        if (context.nowNanos >= joinDueNanos) joined();
        streams.tick();
        toMembership(new Membership.Input.Tick());
        protocols.tick(context);
    }

    private void remember() {
        if (membership.version() == rememberedVersion) return;
        rememberedVersion = membership.version();
        List<Address> addresses = new ArrayList<>();
        for (Member member : membership.members())
            if (addresses.size() < REMEMBERED
                    && member.status() != Status.LEFT
                    && !member.name().equals(settings.name())) addresses.add(member.address());
        context.publish(new NodeEvent.KnownPeersChanged(addresses));
    }

    private void command(long id, Command command) {
        try {
            Member holder = membership.conflictingMember();
            if (holder != null && needsCluster(command)) throw new IllegalStateException(nameTaken(holder));
            if (settings.membership().partialView() && needsEverybody(command))
                throw new IllegalArgumentException("a node that knows its neighbours only cannot do this: "
                        + command.getClass().getSimpleName());
            if (protocols.commanded(id, command, context)) return;
            switch (command) {
                case MemberCommand about -> commanded(id, about);
                case NodeCommand ours -> {
                    commanded(ours);
                    context.answer(id, NodeCommand.Done.DONE);
                }
                default -> throw new IllegalArgumentException("not a command of a node: " + command);
            }
        } catch (IllegalArgumentException | IllegalStateException e) {
            String reason = e.getMessage();
            context.refuse(id, reason == null ? e.toString() : reason);
        }
    }

    /** Whether a node that stays outside cannot do this. Its address may change there like anywhere. */
    private static boolean needsCluster(Command command) {
        return !(command instanceof MemberCommand.Join
                || command instanceof MemberCommand.Leave
                || command instanceof MemberCommand.SetAddress
                || command instanceof MemberCommand.SetListenAddresses
                || command instanceof NodeCommand.RespondToInspection);
    }

    private static boolean needsEverybody(Command command) {
        return command instanceof StateCommand
                || command instanceof QueryCommand
                || command instanceof RpcCommand
                || command instanceof TopicCommand.CountDeliveries
                || command instanceof MemberCommand.ForceLeave
                || command instanceof MemberCommand.SetAddress;
    }

    private void commanded(long id, MemberCommand command) {
        if (command instanceof MemberCommand.ForceLeave(String name)) {
            Member member = membership.member(name);
            if (member == null) throw new IllegalArgumentException("no member is called " + name);
            if (member.status() != Status.FAILED)
                throw new IllegalArgumentException(name + " has not failed: only a failed member can be forgotten");
        }
        if (command instanceof MemberCommand.Leave) leaveCommand = id;
        toMembership(new Membership.Input.CommandReceived(command));
        switch (command) {
            case MemberCommand.Join join -> {
                joins.add(id);
                joinDueNanos = context.nowNanos + settings.membership().seedRetryNanos();
            }
            case MemberCommand.Leave leave -> {} // answered when it is done
            default -> context.answer(id, NodeCommand.Done.DONE);
        }
    }

    private void commanded(NodeCommand command) {
        switch (command) {
            case NodeCommand.RespondToInspection(long stream, byte[] report) ->
                streams.write(stream, new TypedMessage(Inspection.TYPE, new Inspection.Response(report)));
            case NodeCommand.InstallKey(byte[] key) -> envelope.changeKeys(ring -> ring.install(key));
            case NodeCommand.UseKey(byte[] key) -> {
                envelope.changeKeys(ring -> ring.use(key));
                contacts.forgetKeys();
                streams.renew();
            }
            case NodeCommand.RemoveKey(byte[] key) -> envelope.changeKeys(ring -> ring.remove(key));
        }
    }

    /** Answers join commands once this node has joined or was refused. */
    private void settleJoins() {
        Member holder = membership.conflictingMember();
        if (holder != null) {
            for (long id : joins) context.refuse(id, nameTaken(holder));
            joins.clear();
        } else if (membership.liveMembers() > 1) joined();
    }

    private void joined() {
        for (long id : joins) context.answer(id, NodeCommand.Done.DONE);
        joins.clear();
        joinDueNanos = Long.MAX_VALUE;
    }

    private String nameTaken(Member holder) {
        return new MembershipEvent.NameConflict(holder, membership.self(), true, holder.address()).message();
    }

    // ---- packets ----

    /**
     * Checks all messages of a packet, then handles them. Returns false and counts the packet if one message is bad.
     */
    private boolean messages(ByteBuffer body, Route from, NodeStreams.@Nullable Stream stream) {
        decoded.clear();
        try {
            TypedMessage.forEach(body, this::decode);
        } catch (MalformedPacketException e) {
            contacts.bad(e.reason(), from.address());
            return false;
        }
        received++;
        for (int i = 0; i < decoded.size(); i++) {
            TypedMessage part = decoded.get(i);
            switch (part.message()) {
                case Message.Join join when !contacts.isSenderProven() -> {} // the answer might go to a forged address
                case Message message -> toMembership(new Membership.Input.Received(from, message));
                case Inspection.Request(String member) -> {
                    if (stream != null) context.publish(new NodeEvent.InspectionRequested(stream.id, member));
                }
                case Encodable message -> protocols.received(part.type(), sender(from, stream), message, context);
            }
        }
        return true;
    }

    // A stream's remote port is random, so the first message on a protocol stream names the sender.
    private Address sender(Route from, NodeStreams.@Nullable Stream stream) {
        if (stream == null) return from.address();
        if (stream.sender == null && decoded.getFirst().message() instanceof Message.MemberRecord(Member sender))
            stream.sender = sender.address();
        return stream.sender == null ? from.address() : stream.sender;
    }

    private void decode(ByteBuffer fields, int type) {
        Encodable read = read(type, fields, this::met);
        if (read == null) return; // a newer version sent it
        if (decoded.size() >= MAX_MESSAGES) throw new MalformedPacketException(Reason.TOO_LARGE, fields.position());
        decoded.add(new TypedMessage(type, read));
    }

    private @Nullable Encodable read(int type, ByteBuffer fields, UnaryOperator<Member> met) {
        if (type == Inspection.TYPE) return new Inspection.Request("").visitFields(Fields.reader(fields));
        return protocols.hasProtocol(type) ? protocols.decode(type, fields) : Message.decode(type, fields, met);
    }

    private Member met(Member member) {
        contacts.met(member);
        return interner.apply(member);
    }

    private final class Arrivals implements NodeStreams.Receiver {
        @Override
        public boolean messages(ByteBuffer body, NodeStreams.Stream from) {
            return NodeMachine.this.messages(body, new Route(from.peer, from.id), from);
        }

        @Override
        public void probed(Membership.Input outcome) {
            toMembership(outcome);
        }

        @Override
        public void broken(Address peer) {
            protocols.broken(peer, context);
        }

        @Override
        public void bad(Reason reason, Address from) {
            contacts.bad(reason, from);
        }
    }

    // ---- effects ----

    private void perform() {
        // The list may grow meanwhile, since protocols may cause more effects.
        for (int i = 0; i < membershipEffects.size(); i++) perform(membershipEffects.get(i));
        if (membershipEffects.size() > MANY_EFFECTS) membershipEffects = new ArrayList<>(); // free memory
        else membershipEffects.clear();
    }

    private void perform(Membership.Effect effect) {
        switch (effect) {
            case Membership.Effect.Send(Route to, Message message) -> {
                if (to.stream() != 0) streams.write(to.stream(), TypedMessage.of(message));
                else {
                    // A probe without a digest is one of many, or is made for another node.
                    if (message instanceof Message.Ping ping && ping.digest() != 0)
                        protocols.probing(to.address(), context);
                    writer.datagram(to.address(), message.type(), message);
                }
            }
            case Membership.Effect.Gossip(Address to, int packets) -> writer.gossip(to, packets);
            case Membership.Effect.SendByStream(Address to, int sequence, Message message, long timeoutNanos) ->
                streams.open(to, sequence, message, timeoutNanos);
            case Membership.Effect.Publish(MembershipEvent event) -> {
                context.publish(event);
                protocols.memberChanged(event, context);
            }
            case Membership.Effect.Resolve(String host, int port) ->
                context.effects.add(new Effect.Resolve(host, port));
            case Membership.Effect.DigestMismatch(Address peer) -> protocols.differs(peer, context);
            case Membership.Effect.RttMeasured(Member member, long roundTripNanos) -> {
                contacts.proven(member.address()); // the answer had a number that only this member received
                protocols.measured(member, roundTripNanos, context);
            }
            case Membership.Effect.LeaveDone() -> {
                writer.flush();
                if (leaveCommand >= 0) context.answer(leaveCommand, NodeCommand.Done.DONE);
                streams.closeAll();
                done = true;
            }
        }
    }

    private final class Context implements ProtocolDispatcher.Surroundings {
        private long nowNanos;
        private Effects effects = new Effects();
        private MemberSnapshot roster = MemberSnapshot.EMPTY;
        private long rosterVersion = -1;
        private long rosterNanos;

        void begin(long nowNanos, Effects effects) {
            this.nowNanos = nowNanos;
            this.effects = effects;
        }

        @Override
        public long nowNanos() {
            return nowNanos;
        }

        @Override
        public long epochMillis() {
            return clock.epochMillis(nowNanos);
        }

        @Override
        public MemberSnapshot snapshot() {
            long atLeastNanos =
                    Math.max(settings.rumors().intervalNanos() / 2, membership.liveMembers() * ROSTER_NANOS_PER_MEMBER);
            return rosterVersion >= 0 && nowNanos - rosterNanos < atLeastNanos ? roster : freshSnapshot();
        }

        @Override
        public MemberSnapshot freshSnapshot() {
            if (membership.version() == rosterVersion) return roster;
            rosterVersion = membership.version();
            rosterNanos = nowNanos;
            roster = MemberSnapshot.of(membership.members(), settings.name());
            return roster;
        }

        @Override
        public Member self() {
            return membership.self();
        }

        @Override
        public @Nullable Member member(String name) {
            return membership.member(name);
        }

        @Override
        public int liveMembers() {
            return membership.liveMembers();
        }

        @Override
        public boolean isJoining() {
            return membership.isJoining();
        }

        @Override
        public List<Address> samplePeers(int count) {
            return membership.samplePeers(count, samples);
        }

        @Override
        public int maxDatagramBytes() {
            return writer.bodyBytes() - PART_HEADER_BYTES;
        }

        @Override
        public boolean send(int number, Address to, Encodable message, boolean byStream) {
            if (byStream)
                return streams.send(
                        to, number, message, 4 * settings.membership().maxProbeTimeoutNanos());
            writer.datagram(to, number, message);
            return true;
        }

        @Override
        public void renew() {
            toMembership(new Membership.Input.NewGeneration());
        }

        @Override
        public void publish(Event event) {
            effects.add(new Effect.Publish(event));
        }

        @Override
        public void answer(long id, Object result) {
            effects.add(new Effect.Complete(id, result));
        }

        @Override
        public void refuse(long id, String reason) {
            effects.add(new Effect.Reject(id, reason));
        }
    }

    // ---- reading ----

    /**
     * Membership, for reading only, between two inputs and on the driver's thread. The same holds for the protocols
     * below.
     */
    public Membership membership() {
        return membership;
    }

    /** The rumors of this node. */
    public RumorProtocol rumors() {
        return protocols.get(RumorProtocol.class);
    }

    /** The topics of this node. */
    public TopicProtocol topics() {
        return protocols.get(TopicProtocol.class);
    }

    /** The replicated state of this node. */
    public StateReplica state() {
        return protocols.get(StateReplica.class);
    }

    /** Bytes of the messages that this node has sent, by protocol; headers, seals and retransmissions not counted. */
    public SortedMap<String, Long> sentBytes() {
        return protocols.byName(writer.sentBytes);
    }

    /** Packets dropped for this reason since the start. */
    public long badPackets(Reason reason) {
        return contacts.badPackets(reason);
    }

    /** Number of valid packets since the start. */
    public long goodPackets() {
        return received;
    }

    /**
     * Passes the introduction and the messages of a datagram to {@code each}, null for an unknown one, and handles none
     * of them. Returns false instead if packets are sealed.
     */
    public boolean peek(ByteBuffer packet, Consumer<@Nullable Encodable> each) {
        if (envelope.isEncrypted()) return false;
        ByteBuffer body = envelope.body(packet);
        if (envelope.hasHandshake(packet)) each.accept(Handshake.decode(body, false));
        TypedMessage.forEach(body, (fields, type) -> each.accept(read(type, fields, UnaryOperator.identity())));
        return true;
    }
}
