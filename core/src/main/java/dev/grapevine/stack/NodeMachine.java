package dev.grapevine.stack;

import dev.grapevine.coordinates.engine.CoordinateProtocol;
import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Limits;
import dev.grapevine.core.Machine;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.management.ManagementMessage;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.WallClock;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryMessage;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.ring.RingProtocol;
import dev.grapevine.ring.RingView;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rumor.RumorProtocol;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateReplica;
import dev.grapevine.swim.Handshakes;
import dev.grapevine.swim.KnownPeer;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.Membership;
import dev.grapevine.swim.Message;
import dev.grapevine.swim.ReturnAddress;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicProtocol;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.CheckPath;
import dev.grapevine.transport.engine.Delivery;
import dev.grapevine.transport.engine.PeerRefused;
import dev.grapevine.transport.engine.Source;
import dev.grapevine.transport.engine.TlsCommand;
import dev.grapevine.transport.engine.TlsPeer;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.transport.engine.TransportHost;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Encodable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A complete node: membership and the protocols above it, over the native wire format ({@code
 * docs/explanation/protocols/native.md}). A packet is fully decoded before any of its messages is handled, so a malformed packet is
 * only counted and changes nothing.
 *
 * <p>An exception, which is a bug, ends only the step that threw it. The other steps are owed to peers and protocols that
 * would never learn of their loss, so the input is finished first, and {@link #handle} throws the exception at its end.
 */
public final class NodeMachine implements Machine {
    /** The name of this kind of machine in recordings. */
    public static final String KIND = "node";

    /** The protocol version of this code, which is also the oldest that it supports. */
    public static final int PROTOCOL = 1;

    private static final String HAS_LEFT = "the node has left the cluster";
    static final long SNAPSHOT_NANOS_PER_MEMBER =
            500_000; // a snapshot of 1,000 members is rebuilt at most twice a second
    private static final long MIN_ACK_TIMEOUT_NANOS = 200_000_000L;
    private static final long MAX_ACK_TIMEOUT_NANOS = 500_000_000L; // a relay must be found within a request's timeout
    private static final int MAX_RETAINED_EFFECTS = 256;

    private final NodeSettings settings;
    private final Transport transport;
    private final Membership membership;
    private final ProtocolDispatcher protocols;
    private final ManagementServer management;
    private final Interner interner;
    private final TagsInterner tags = new TagsInterner();
    private ArrayList<Membership.Effect> membershipEffects = new ArrayList<>();
    private final Context context = new Context();
    private final WallClock clock = new WallClock();
    private final StoredPeers storedPeers;
    private boolean hasTicked; // the first tick gives the stored peers to the membership protocol
    private long joinDueNanos = Long.MAX_VALUE; // pending joins complete at this time even if no seed has responded
    private final List<Long> pendingJoins = new ArrayList<>(); // ids of pending join commands
    private final Set<Long> openCommands = new LinkedHashSet<>(); // neither completed nor rejected yet
    private long leaveCommandId = -1;
    private boolean stopped;

    /**
     * Creates a node.
     *
     * @param random exclusive to this node; it is split for the protocols
     */
    public NodeMachine(NodeSettings settings, SplittableGenerator random) {
        this(settings, random, Interner.NONE);
    }

    /**
     * Creates a node.
     *
     * @param interner shared by the nodes that run on one thread
     */
    public NodeMachine(NodeSettings settings, SplittableGenerator random, Interner interner) {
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
        membership =
                new Membership(self, settings.membership(), settings.protocols().limits(), random.split());
        transport = new Transport(
                new Transport.Config(
                        settings.cluster(),
                        settings.keys(),
                        settings.secret(),
                        settings.transport(),
                        Math.clamp(
                                settings.membership().maxProbeTimeoutNanos() / 2,
                                MIN_ACK_TIMEOUT_NANOS,
                                MAX_ACK_TIMEOUT_NANOS),
                        settings.protocols().bufferBytes(),
                        settings.protocols().historyNanos() / 2),
                self,
                new Host());
        membership.setUsesTcp(transport::usesTcp);
        membership.setInterner(interner);
        if (settings.transport().dialsTls())
            membership.setHandshakes(new Handshakes(
                    transport::handshakeEndNanos, transport::lastHandshakeEndNanos, Transport.HANDSHAKE_TIMEOUT_NANOS));
        storedPeers = new StoredPeers(settings, membership);
        protocols = new ProtocolDispatcher(settings, random);
        management = new ManagementServer(settings, membership, transport);
        CoordinateProtocol coordinates = protocols.get(CoordinateProtocol.class);
        membership.preferRelays(coordinates::detourNanos);
        membership.stayWhile(() -> protocols.get(Drain.class).hasTimeLeft(context.nowNanos)
                && protocols.get(RpcProtocol.class).isServing(context));
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        if (stopped) {
            if (input instanceof Input.CommandReceived onCommand)
                effects.add(new Effect.Reject(onCommand.id(), RejectionReason.CLOSED, HAS_LEFT));
            return;
        }
        transport.begin(nowNanos, effects, membership.self(), membership.liveMembers());
        context.begin(nowNanos, effects);
        try {
            // Early, because a flood of bad packets must cost little.
            if (!transport.handle(input)) return;
            onInput(input, nowNanos);
        } catch (RuntimeException e) {
            context.onFailure(e);
        }
        finishInput(nowNanos);
        if (context.failure != null) throw context.failure;
    }

    private void onInput(Input input, long nowNanos) {
        switch (input) {
            case Input.CommandReceived(long id, Command command) -> handleCommand(id, command);
            case Input.WallClock(long epochMillis) -> {
                // A clone of this process must not reuse nonces.
                if (clock.isDiscontinuity(epochMillis)) transport.renewNonces(epochMillis ^ nowNanos);
                long jumpNanos = clock.update(epochMillis, nowNanos);
                if (jumpNanos > 0) transport.onSuspend(jumpNanos);
                if (jumpNanos != 0) protocols.onClockJump(jumpNanos, context);
                membership.wallClock(epochMillis, nowNanos);
            }
            case Input.Resolved(String host, int port, List<Address> addresses) ->
                toMembership(new Membership.Input.Resolved(host, port, addresses));
            case Input.Paused(long lostNanos) -> toMembership(new Membership.Input.Paused(lostNanos));
            case Input.Tick() -> tick();
            default -> {} // the transport has handled it
        }
    }

    private void finishInput(long nowNanos) {
        perform();
        if (stopped) return;
        protocols.flush(context);
        if (!pendingJoins.isEmpty()) resolveJoins();
        transport.flush();
        while (!membershipEffects.isEmpty() && !stopped) { // closing a connection may end a probe
            perform();
            transport.flush();
        }
        storedPeers.noteChanges(nowNanos);
    }

    @Override
    public long nextDeadlineNanos() {
        if (stopped) return Long.MAX_VALUE;
        if (!hasTicked) return 0;
        return Math.min(
                Math.min(Math.min(storedPeers.nextDeadlineNanos(), joinDueNanos), transport.nextDeadlineNanos()),
                Math.min(membership.nextDeadlineNanos(), protocols.nextDeadlineNanos()));
    }

    // ---- inputs ----

    private void toMembership(Membership.Input input) {
        membership.extraDigest(protocols.digest());
        membership.handle(input, context.nowNanos, membershipEffects);
    }

    private void tick() {
        if (!hasTicked && !settings.knownPeers().isEmpty())
            toMembership(new Membership.Input.KnownPeers(settings.knownPeers()));
        hasTicked = true;
        if (storedPeers.tick(context.nowNanos)) context.publish(new NodeEvent.KnownPeersChanged(storedPeers.list()));
        if (context.nowNanos >= joinDueNanos) completeJoins();
        toMembership(new Membership.Input.Tick());
        protocols.tick(context);
    }

    private void handleCommand(long id, Command command) {
        openCommands.add(id);
        try {
            Member conflicting = membership.conflictingMember();
            if (conflicting != null && needsCluster(command))
                throw new CommandRejectedException(RejectionReason.CONFLICT, nameConflictMessage(conflicting));
            if (membership.hasPartialView() && needsFullView(command))
                throw new CommandRejectedException(
                        RejectionReason.UNSUPPORTED,
                        "not supported with a partial view: "
                                + command.getClass().getSimpleName());
            if (protocols.onCommand(id, command, context)) return;
            switch (command) {
                case MemberCommand memberCommand -> onCommand(id, memberCommand);
                case CheckPath check -> transport.checkPath(check, path -> context.complete(id, path));
                case TlsCommand tls -> {
                    transport.onCommand(tls);
                    context.complete(id, NodeCommand.Done.DONE);
                }
                case NodeCommand nodeCommand -> {
                    onCommand(nodeCommand);
                    context.complete(id, NodeCommand.Done.DONE);
                }
                default ->
                    throw new CommandRejectedException(RejectionReason.UNSUPPORTED, "unknown command: " + command);
            }
        } catch (CommandRejectedException e) {
            context.reject(id, e.reason(), e.getMessage());
        } catch (IllegalArgumentException e) {
            context.reject(id, RejectionReason.INVALID, String.valueOf(e.getMessage()));
        }
    }

    /** Returns whether the command is unavailable during a name conflict. What must hold after it remains possible. */
    private static boolean needsCluster(Command command) {
        return !(command instanceof RingCommand
                || command instanceof TopicCommand.Publish publish && publish.isOnCredit()
                || command instanceof TopicCommand.Subscribe
                || command instanceof TopicCommand.Pause
                || command instanceof TopicCommand.Resume
                || command instanceof MemberCommand.Join
                || command instanceof MemberCommand.ProvideSeeds
                || command instanceof MemberCommand.Leave
                || command instanceof Drain.Request
                || command instanceof StateCommand.AcceptedBatch
                || command instanceof CheckPath
                || command instanceof TlsCommand
                || command instanceof MemberCommand.SetAddress
                || command instanceof MemberCommand.SetListenAddresses
                || command instanceof NodeCommand.RespondToTool);
    }

    private static boolean needsFullView(Command command) {
        return command instanceof StateCommand
                || command instanceof QueryCommand
                || command instanceof RingCommand.Open
                || command instanceof RpcCommand
                || command instanceof TopicCommand.CountDeliveries
                || command instanceof MemberCommand.ForceLeave
                || command instanceof MemberCommand.SetAddress;
    }

    private void onCommand(long id, MemberCommand command) {
        // The announcement of the leave is the last version of this node's record.
        if (membership.isLeaving()
                && (command instanceof MemberCommand.SetTags || command instanceof MemberCommand.SetAddress))
            throw new CommandRejectedException(RejectionReason.CLOSED, "the node is leaving the cluster");
        if (command instanceof MemberCommand.ForceLeave(String name)) {
            Member member = membership.member(name);
            // A ring may still wait for a member that the member list has dropped.
            boolean isAwaited = (member == null || !member.isLive())
                    && protocols.get(RingProtocol.class).onForceLeave(name);
            boolean isOnlyOnDisk = member == null
                    && settings.knownPeers().stream()
                            .anyMatch(peer -> peer.name().equals(name));
            if (member == null && !isAwaited && !isOnlyOnDisk)
                throw new CommandRejectedException(RejectionReason.UNKNOWN_MEMBER, "unknown member: " + name);
            if (member != null && member.status() != Status.FAILED && !isAwaited)
                throw new CommandRejectedException(
                        RejectionReason.CONFLICT, "cannot force " + name + " to leave: it has not failed");
        }
        if (command instanceof MemberCommand.Leave) leaveCommandId = id;
        Member before = membership.self();
        toMembership(new Membership.Input.CommandReceived(command));
        if (command instanceof MemberCommand.SetTags) protocols.onTagsChanged(before, context);
        if (command instanceof MemberCommand.ForceLeave(String name)) {
            storedPeers.remove(name); // at once, since a restart often follows
            context.publish(new NodeEvent.KnownPeersChanged(storedPeers.list()));
        }
        switch (command) {
            case MemberCommand.Join join -> {
                protocols.onSeedsAdded(context);
                pendingJoins.add(id);
                joinDueNanos = context.nowNanos + settings.membership().seedRetryNanos();
            }
            case MemberCommand.Leave leave -> tellCallersOfLeave(); // completes on LeaveDone
            default -> context.complete(id, NodeCommand.Done.DONE);
        }
    }

    /** In a large cluster, gossip would reach some of them only when this node has stopped. */
    private void tellCallersOfLeave() {
        Member self = membership.self();
        Message.Update.Left left =
                new Message.Update.Left(self.name(), self.generation(), self.incarnation(), self.name(), 0);
        for (Address peer : protocols.get(RpcProtocol.class).peers(context)) send(ReturnAddress.datagram(peer), left);
    }

    private void onCommand(NodeCommand command) {
        switch (command) {
            case NodeCommand.RespondToTool(long stream, int id, byte[] body) ->
                transport.reply(
                        stream, new TypedMessage(ManagementMessage.TYPE, new ManagementMessage(id, true, body)));
            case NodeCommand.AllowDiagnosis(String version) -> management.allow(version);
            case NodeCommand.InstallKey(byte[] key) -> transport.changeKeys(ring -> ring.install(key), false);
            case NodeCommand.UseKey(byte[] key) -> transport.changeKeys(ring -> ring.use(key), true);
            case NodeCommand.RemoveKey(byte[] key) -> transport.changeKeys(ring -> ring.remove(key), false);
        }
    }

    /** Completes pending joins once this node has joined or lost a name conflict. */
    private void resolveJoins() {
        Member conflicting = membership.conflictingMember();
        if (conflicting != null) {
            for (long id : pendingJoins) context.reject(id, RejectionReason.CONFLICT, nameConflictMessage(conflicting));
            pendingJoins.clear();
        } else if (membership.liveMembers() > 1) completeJoins();
    }

    private void completeJoins() {
        for (long id : pendingJoins) context.complete(id, NodeCommand.Done.DONE);
        pendingJoins.clear();
        joinDueNanos = Long.MAX_VALUE;
    }

    private String nameConflictMessage(Member conflicting) {
        return new MembershipEvent.NameConflict(conflicting, membership.self(), true, conflicting.address()).message();
    }

    // ---- packets ----

    private @Nullable Encodable read(int type, ByteBuffer fields, UnaryOperator<Member> onMember) {
        if (type == ManagementMessage.TYPE) return ManagementMessage.decode(fields);
        return protocols.hasProtocol(type) ? protocols.decode(type, fields) : Message.decode(type, fields, onMember);
    }

    private static TypedMessage typed(Message message) {
        return new TypedMessage(message.type(), message);
    }

    private final class Host implements TransportHost {
        @Override
        public @Nullable Encodable decode(int type, ByteBuffer fields) {
            return read(type, fields, this::onMemberDecoded);
        }

        private Member onMemberDecoded(Member member) {
            transport.onMemberSeen(member);
            return interner.intern(tags.intern(member));
        }

        @Override
        public void onMessage(TypedMessage typed, Source from) {
            switch (typed.message()) {
                case Encodable message
                when from.isTool() && !(message instanceof ManagementMessage) -> transport.reject(from);
                case QueryMessage.Relay relay
                when transport.wouldUpgrade() -> {} // the other relays may be in the sender's stage
                case Message.Join join when !from.isValidated() -> {} // the source address may be spoofed
                case Message message ->
                    toMembership(new Membership.Input.Received(
                            new ReturnAddress(from.replyTo(), from.exchange(), from.isTcp(), from.sender()), message));
                case ManagementMessage message -> management.onMessage(message, from, context);
                case Encodable message
                when transport.claimsOtherAddress(from) -> transport.reject(from); // until membership says who is there
                case Encodable message -> {
                    context.sender = from.peer();
                    protocols.onMessage(typed.type(), from.sender(), message, context);
                }
            }
        }

        @Override
        public void onSendFailed(Address peer) {
            protocols.onSendFailed(peer, context);
        }

        @Override
        public void onRefused(PeerRefused refused) {
            protocols.onRefused(refused.address(), refused.message(), context);
        }

        @Override
        public void onMismatch(Address peer) {
            membership.onMismatch(peer, context.nowNanos);
        }

        @Override
        public void onExchangeAccepted(Address peer, int id) {
            toMembership(new Membership.Input.StreamAccepted(peer, id));
        }

        @Override
        public void onExchangeFailed(Address peer, int id, CloseReason reason) {
            toMembership(new Membership.Input.StreamFailed(peer, id, reason));
        }

        @Override
        public @Nullable Member memberAt(Address address) {
            return membership.memberAt(address);
        }

        @Override
        public int receiverTag(Address address) {
            return membership.nameTagAt(address);
        }

        @Override
        public boolean isMember() {
            return true;
        }

        @Override
        public boolean knowsAllMembers() {
            return !membership.hasPartialView();
        }

        @Override
        public List<Address> sampleRelays(int count) {
            List<Address> relays = new ArrayList<>(context.samplePeers(count));
            Member proven = membership.provenRelay();
            if (proven != null && !relays.contains(proven.address())) relays.addFirst(proven.address());
            return relays;
        }

        @Override
        public long roundTripNanos(Address address) {
            return membership.roundTripNanos(address);
        }

        @Override
        public boolean isCongested() {
            return membership.isCongested();
        }

        @Override
        public void piggyback(Predicate<TypedMessage> packer) {
            if (membership.queue().size() > 0)
                membership.queue().drain(update -> packer.test(typed(update)), membership.retransmitLimit());
        }
    }

    // ---- effects ----

    private void perform() {
        // The list may grow meanwhile, since protocols may cause more effects.
        for (int i = 0; i < membershipEffects.size() && !stopped; i++) {
            try {
                perform(membershipEffects.get(i));
            } catch (RuntimeException e) {
                context.onFailure(e);
            }
        }
        if (membershipEffects.size() > MAX_RETAINED_EFFECTS) membershipEffects = new ArrayList<>(); // free memory
        else membershipEffects.clear();
    }

    private void perform(Membership.Effect effect) {
        switch (effect) {
            case Membership.Effect.Send(ReturnAddress to, Message message) -> send(to, message);
            case Membership.Effect.Gossip(Address to, int packets) -> {
                for (int i = 0; i < packets && membership.queue().size() > 0; i++) transport.sendPiggybacked(to);
            }
            case Membership.Effect.SendByStream(Address to, int sequence, Message message, long timeoutNanos) -> {
                if (!(message instanceof Message.Join)) transport.exchange(to, sequence, typed(message), timeoutNanos);
                else if (!joinsOverTcp()) // otherwise it has gone that way already
                transport.sendToAnyProcess(to, typed(message), true);
            }
            case Membership.Effect.DirectProbeFailed(Address peer) -> transport.verifyPath(peer);
            case Membership.Effect.Publish(MembershipEvent event) -> {
                context.publish(event);
                if (event instanceof MembershipEvent.MemberChanged change)
                    transport.onMemberChanged(change.before(), change.member());
                protocols.onMembershipEvent(event, context);
            }
            case Membership.Effect.Resolve(String host, int port) ->
                context.effects.add(new Effect.Resolve(host, port));
            case Membership.Effect.DigestMismatch(Address peer) -> protocols.onDigestMismatch(peer, context);
            case Membership.Effect.DigestCompared(Address peer, boolean isEqual, long sentNanos) ->
                protocols.onDigestCompared(new StalenessTracker.DigestCompared(peer, isEqual, sentNanos), context);
            case Membership.Effect.RttMeasured(Member member, long elapsedNanos) ->
                protocols.onRttMeasured(member, transport.onRoundTrip(member.address(), elapsedNanos), context);
            case Membership.Effect.LeaveDone() -> {
                transport.close();
                if (leaveCommandId >= 0) context.complete(leaveCommandId, NodeCommand.Done.DONE);
                // No tick will come to time them out.
                for (long id : List.copyOf(openCommands)) context.reject(id, RejectionReason.CLOSED, HAS_LEFT);
                stopped = true;
            }
        }
    }

    private boolean joinsOverTcp() {
        return settings.transport().mode() == TransportMode.TCP
                || settings.transport().dialsTls();
    }

    private void send(ReturnAddress to, Message message) {
        if (to.stream() != 0) {
            transport.reply(to.stream(), typed(message));
        } else if (message instanceof Message.Join) {
            transport.sendToAnyProcess(to.address(), typed(message), joinsOverTcp());
        } else if (message instanceof Message.ConfirmRequest) {
            transport.sendNamed(
                    to.address(), message.type(), message); // its answer takes a probe, and is no direct reply
        } else if (message instanceof Message.Ping ping && ping.digest() != 0) {
            // A ping without a digest is part of a bulk check or is relayed for another node.
            protocols.beforeProbe(to.address(), context);
            // In an overlay the receiver checks that the sender is its neighbor.
            if (membership.hasPartialView()) transport.sendNamed(to.address(), ping.type(), ping);
            else transport.send(to.address(), ping.type(), ping, Delivery.DIRECT);
        } else {
            // Only neighbors are probed, so nothing else would find the way to another node of an overlay.
            boolean isOverlay = message instanceof Message.Overlay && membership.memberAt(to.address()) == null;
            // A failed member must hear of its failure to return, even if by now only TCP reaches it.
            boolean asksToReturn = message instanceof Message.MemberRecord(Member member, long failedMillis)
                    && member.status() == Status.FAILED
                    && member.address().equals(to.address());
            transport.send(
                    to.address(),
                    message.type(),
                    message,
                    asksToReturn || isOverlay ? Delivery.BEST_EFFORT : Delivery.DIRECT);
        }
    }

    private final class Context implements ProtocolDispatcher.NodeContext {
        private long nowNanos;
        private Effects effects = new Effects();
        private MemberSnapshot snapshot = MemberSnapshot.EMPTY;
        private long snapshotVersion = -1;
        private long snapshotNanos;
        private @Nullable TlsPeer sender;
        private @Nullable RuntimeException failure; // the first of the current input

        void begin(long nowNanos, Effects effects) {
            this.nowNanos = nowNanos;
            this.effects = effects;
            failure = null;
        }

        @Override
        public void onFailure(RuntimeException e) {
            if (failure == null) failure = e;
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
            long maxAgeNanos = Math.max(
                    settings.rumors().intervalNanos() / 2, membership.liveMembers() * SNAPSHOT_NANOS_PER_MEMBER);
            return snapshotVersion >= 0 && nowNanos - snapshotNanos < maxAgeNanos ? snapshot : freshSnapshot();
        }

        @Override
        public MemberSnapshot freshSnapshot() {
            if (membership.version() == snapshotVersion) return snapshot;
            snapshotVersion = membership.version();
            snapshotNanos = nowNanos;
            snapshot = MemberSnapshot.of(membership.members(), settings.name());
            return snapshot;
        }

        @Override
        public Interner interner() {
            return interner;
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
        public @Nullable PeerIdentity senderIdentity() {
            return sender == null ? null : sender.identity();
        }

        @Override
        public boolean batchesReliable() {
            return transport.batchesReliable(membership.liveMembers());
        }

        @Override
        public long backlogBytes(Address peer) {
            return transport.backlogBytes(peer);
        }

        @Override
        public boolean isReceivingFrom(Address peer) {
            return transport.isReceivingFrom(peer);
        }

        @Override
        public boolean isJoining() {
            return membership.isJoining();
        }

        @Override
        public boolean isInSync() {
            return NodeMachine.this.isInSync();
        }

        @Override
        public boolean isIsolated() {
            return membership.isIsolated();
        }

        @Override
        public boolean wasPausedRecently() {
            return membership.wasPausedRecently();
        }

        @Override
        public boolean hasStartedInMinority() {
            return membership.hasStartedInMinority();
        }

        @Override
        public List<String> awaitedPeers() {
            return membership.awaitedPeers().stream()
                    .map(KnownPeer::name)
                    .distinct()
                    .sorted()
                    .toList();
        }

        @Override
        public List<String> unmetPeers() {
            return storedPeers.unmet();
        }

        @Override
        public boolean isAwaitingSeeds() {
            return membership.isAwaitingSeeds(nowNanos);
        }

        @Override
        public String coldStartWaitReason() {
            return membership.coldStartWaitReason();
        }

        @Override
        public boolean hasSilentSeeds() {
            return membership.hasSilentSeeds();
        }

        @Override
        public @Nullable List<Address> unreachableSeeds() {
            return membership.unreachableSeeds();
        }

        @Override
        public List<Address> samplePeers(int count) {
            return membership.samplePeers(count, protocols.samplingRandom());
        }

        @Override
        public List<Member> livePeersInArc(long start, long length) {
            return membership.livePeersInArc(start, length);
        }

        @Override
        public boolean hasLiveMemberAt(Address address) {
            return membership.memberAt(address) instanceof Member member && member.isLive();
        }

        @Override
        public Address preferOwnZone(Address peer) {
            return membership.preferOwnZone(peer, protocols.samplingRandom());
        }

        @Override
        public List<Address> sampleZonePeers(int count) {
            return membership.sampleZonePeers(count, protocols.samplingRandom());
        }

        @Override
        public boolean isInOtherZone(Address peer) {
            return membership.isInOtherZone(peer);
        }

        @Override
        public int maxDatagramBytes() {
            return transport.maxDatagramBytes();
        }

        @Override
        public boolean send(int number, Address to, Encodable message, Delivery delivery) {
            return transport.send(to, number, message, delivery);
        }

        @Override
        public void newGeneration() {
            toMembership(new Membership.Input.NewGeneration());
        }

        @Override
        public void announceRings(List<OpenRing> rings) {
            toMembership(new Membership.Input.SetRings(rings));
        }

        @Override
        public boolean hasNameConflict() {
            return membership.conflictingMember() != null;
        }

        @Override
        public Limits limits() {
            return settings.protocols().limits();
        }

        @Override
        public void publish(Event event) {
            effects.add(new Effect.Publish(event));
        }

        @Override
        public void complete(long id, Object result) {
            openCommands.remove(id);
            effects.add(new Effect.Complete(id, result));
        }

        @Override
        public void reject(long id, RejectionReason reason, String message) {
            openCommands.remove(id);
            effects.add(new Effect.Reject(id, reason, message));
        }
    }

    // ---- accessors ----

    /**
     * Returns the membership machine. Like the protocols below, it may only be read, between inputs and on the driver's
     * thread.
     */
    public Membership membership() {
        return membership;
    }

    /** Returns the transport, for its counters, paths and keys. */
    public Transport transport() {
        return transport;
    }

    /** Returns the rumor protocol. */
    public RumorProtocol rumors() {
        return protocols.get(RumorProtocol.class);
    }

    /** Returns whether the initial sync has completed. */
    public boolean isInSync() {
        return protocols.get(InitialSync.class).isInSync();
    }

    /** Returns whether this node is in sync, or has assumed a cold start. */
    public boolean isReady() {
        return isInSync() || context.isColdStart();
    }

    /** Returns the time of the latest input. */
    public long nowNanos() {
        return context.nowNanos();
    }

    /** Returns the topic protocol. */
    public TopicProtocol topics() {
        return protocols.get(TopicProtocol.class);
    }

    /** Returns the replicated state of this node. */
    public StateReplica state() {
        return protocols.get(StateReplica.class);
    }

    /** Returns whether neither this node nor a member that it knows has completed an initial sync. */
    public boolean lacksInSyncPeer() {
        return protocols.get(InitialSync.class).lacksInSyncPeer();
    }

    /** Returns what tracks how current that state is. */
    public StalenessTracker staleness() {
        return protocols.get(StalenessTracker.class);
    }

    /** Returns the message bytes sent, by protocol name, excluding headers, encryption overhead and retransmissions. */
    public SortedMap<String, Long> sentBytes() {
        return protocols.byName(transport::sentBytes);
    }

    /**
     * Passes the handshake and the messages of a datagram to {@code consumer} without handling them; an unknown message
     * is passed as null. Returns false instead if packets are encrypted.
     */
    public boolean peek(ByteBuffer packet, Consumer<@Nullable Encodable> consumer) {
        return transport.peek(packet, (type, fields) -> read(type, fields, UnaryOperator.identity()), consumer);
    }

    /** Returns the settings that this node was created with. */
    public NodeSettings settings() {
        return settings;
    }

    /** Returns what this node knows about each ring that it has opened. */
    public List<RingView> ringViews() {
        return protocols.get(RingProtocol.class).views();
    }
}
