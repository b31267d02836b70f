package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberHashes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongBiFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The membership protocol of one node: SWIM with Lifeguard, anti-entropy for the member table, seeds, and reconnecting
 * to failed members.
 *
 * <p>This class dispatches inputs. {@link MemberUpdates} merges updates, {@link Prober} probes members, {@link
 * SuspicionTracker} declares them failed, {@link AntiEntropy} compares tables, {@link SeedList} finds the cluster,
 * {@link LocalMember} refutes claims about this node, {@link LocalHealth} and {@link FlapDamper} track this node's own
 * condition, and a {@link ViewStrategy} decides whether the table holds all members or a few neighbors.
 */
public final class Membership {
    /** The inputs of this machine. */
    public sealed interface Input {
        /** A validated message from a peer. */
        record Received(ReturnAddress from, Message message) implements Input {}

        /** The host accepted the TCP connection for {@link Effect.SendByStream}. Its process has not replied yet. */
        record StreamAccepted(Address to, int sequence) implements Input {}

        /** A stream opened for {@link Effect.SendByStream} failed; {@code sequence} is the one given there. */
        record StreamFailed(Address to, int sequence, CloseReason reason) implements Input {}

        /** A command of the application. */
        record CommandReceived(MemberCommand command) implements Input {}

        /** Members persisted by an earlier run, tried like seeds. */
        record KnownPeers(List<KnownPeer> peers) implements Input {}

        /** The result of a {@link Effect.Resolve}. */
        record Resolved(String host, int port, List<Address> addresses) implements Input {}

        /** Gives this node a new generation. */
        record NewGeneration() implements Input {}

        /** Replaces the rings in this node's record. */
        record SetRings(List<OpenRing> rings) implements Input {}

        /** This process was paused or starved for this long. */
        record Paused(long pauseNanos) implements Input {}

        /** Time has passed; timers may be due. */
        record Tick() implements Input {}
    }

    /** An action for the driver. */
    public sealed interface Effect {
        /** Send a message; consecutive ones to one peer may share a packet. */
        record Send(ReturnAddress to, Message message) implements Effect {}

        /** Send up to {@code packets} packets of queued updates, none if there are none. */
        record Gossip(Address to, int packets) implements Effect {}

        /** Open a TCP stream and send the message on it. Replies arrive on the same stream. */
        record SendByStream(Address to, int sequence, Message message, long timeoutNanos) implements Effect {}

        /** Publish an event to the application. */
        record Publish(MembershipEvent event) implements Effect {}

        /** Resolve a host name. */
        record Resolve(String host, int port) implements Effect {}

        /**
         * A peer's digest differs from ours. The difference may lie in the member table or in the state behind {@link
         * #extraDigest}.
         */
        record DigestMismatch(Address peer) implements Effect {}

        /** A peer itself acked a probe that carried this node's digest as of {@code sentNanos}. */
        record DigestCompared(Address peer, boolean isEqual, long sentNanos) implements Effect {}

        /** A member acked a direct probe after {@code roundTripNanos}. */
        record RttMeasured(Member member, long roundTripNanos) implements Effect {}

        /** A member acked an indirect or TCP probe, but not the direct one. */
        record DirectProbeFailed(Address peer) implements Effect {}

        /** This node's leave has been gossiped. */
        record LeaveDone() implements Effect {}
    }

    private static final int LONG_PAUSE_INTERVALS =
            2; // probe intervals: a full probe takes this long and may start a suspicion

    private final MembershipContext context;
    private final SeedList seeds;
    private final MemberUpdates memberUpdates;
    private final LocalMember self;
    private final SuspicionTracker suspicions;
    private final Prober prober;
    private final AntiEntropy antiEntropy;
    private final MemberAnnouncer announcer;
    private final JoinHandler joinHandler;
    private final LeaveAnnouncer leaveAnnouncer;
    private final ViewStrategy view;
    private BooleanSupplier isNeeded = () -> false;
    private boolean started;
    private boolean leaving;
    private boolean left;
    private long leaveNanos;
    private long leaveGossipNanos;

    /** Creates the machine for {@code self}, a live member. {@code random} must belong to this node alone. */
    public Membership(Member self, MembershipSettings settings, RandomGenerator random) {
        this(self, settings, Limits.DEFAULT, random);
    }

    /** Likewise, with other limits than the defaults. */
    public Membership(Member self, MembershipSettings settings, Limits limits, RandomGenerator random) {
        context = new MembershipContext(settings, limits, self, random);
        seeds = new SeedList(context);
        memberUpdates = new MemberUpdates(context, seeds);
        this.self = memberUpdates.self;
        suspicions = new SuspicionTracker(context, memberUpdates);
        prober = suspicions.prober;
        antiEntropy = new AntiEntropy(context, memberUpdates, prober, seeds);
        announcer = new MemberAnnouncer(context, memberUpdates, antiEntropy);
        joinHandler = new JoinHandler(context, memberUpdates, prober, announcer);
        leaveAnnouncer = new LeaveAnnouncer(context, prober);
        view = settings.partialView()
                ? new PartialView(context, memberUpdates, seeds, prober, antiEntropy)
                : new FullView(context, memberUpdates, suspicions, prober, antiEntropy, announcer, joinHandler);
        context.setView(view);
    }

    /** Applies one input and appends what the driver must do, in order, to {@code effects}. */
    public void handle(Input input, long nowNanos, List<Effect> effects) {
        context.begin(nowNanos, effects);
        if (left) return;
        if (!started) start();
        // Overdue timers wait for the tick, which a driver delivers after the packets that it has buffered. One of
        // those may be the ack that cancels a timeout, and a node that is behind should finish work before it starts
        // more.
        boolean isBehind = context.timers.nextDeadlineNanos() < nowNanos;
        switch (input) {
            case Input.Received(ReturnAddress from, Message message) -> {
                if (self.conflicting() == null || isAllowedDuringConflict(message)) onMessage(from, message);
            }
            case Input.StreamAccepted(Address to, int sequence) -> prober.onStreamAccepted(sequence);
            case Input.StreamFailed(Address to, int sequence, CloseReason reason) -> {
                prober.onStreamFailed(sequence, reason);
                announcer.onStreamFailed(sequence);
            }
            case Input.CommandReceived(MemberCommand command) -> onCommand(command);
            case Input.KnownPeers(List<KnownPeer> peers) -> seeds.addKnownPeers(peers, 0);
            case Input.Resolved(String host, int port, List<Address> addresses) ->
                seeds.onResolved(host, port, addresses);
            case Input.NewGeneration() -> self.supersede(context.self.member.generation());
            case Input.SetRings(List<OpenRing> rings) -> setRings(rings);
            case Input.Paused(long pauseNanos) -> onPause(pauseNanos);
            case Input.Tick() -> {}
        }
        if (!isBehind || input instanceof Input.Tick) tick();
    }

    private void onCommand(MemberCommand command) {
        switch (command) {
            case MemberCommand.Join(List<String> names) -> seeds.join(names);
            case MemberCommand.ExpectSeeds(long timeoutNanos) -> seeds.expectSeeds(timeoutNanos);
            case MemberCommand.ProvideSeeds provided -> seeds.provide(provided);
            case MemberCommand.Leave() -> leave();
            case MemberCommand.SetTags(Tags tags) -> changeSelf(context.self.member.address(), tags);
            case MemberCommand.SetAddress(Address address) -> changeSelf(address, context.self.member.tags());
            case MemberCommand.SetListenAddresses(List<Address> interfaces, List<Address> preferred) ->
                self.setListenAddresses(interfaces, preferred);
            case MemberCommand.ForceLeave(String name) -> {
                memberUpdates.forceLeave(name);
                seeds.forgetKnownPeer(name);
            }
        }
    }

    private static boolean isAllowedDuringConflict(Message message) {
        return message instanceof Message.ObservedAddress
                || message instanceof Message.Announce
                || message instanceof Message.NameConflict;
    }

    /** Returns when the next {@link Input.Tick} is due. */
    public long nextDeadlineNanos() {
        if (!started) return 0;
        return left ? Long.MAX_VALUE : context.timers.nextDeadlineNanos();
    }

    private void start() {
        started = true;
        prober.start();
        // A random phase, so that nodes started together do not probe together.
        context.timers.set(
                new Timer.ProbeDue(),
                context.nowNanos + context.random.nextLong(context.settings.probeIntervalNanos()));
        view.tick();
    }

    private void onMessage(ReturnAddress from, Message message) {
        // The joiner remembers a member at this address, and belongs to another cluster for all we know.
        if (message instanceof Message.Join join
                && join.receiver() != 0
                && join.receiver() != MemberHashes.nameTag(context.self.member)) return;
        if (!from.address().equals(context.self.member.address())) {
            if (context.health.onPacket(from.address())) antiEntropy.startCatchUp();
        }
        if (message instanceof Message.Join(Member joiner, Address to, int receiver)
                && joiner.generation() == context.self.member.generation()
                && joiner.address().equals(context.self.member.address())) seeds.reachedSelf(from.address());
        view.onMessage(from, message, leaving);
    }

    private void tick() {
        for (Timer due; (due = context.timers.pollDue(context.nowNanos)) != null; ) {
            switch (due) {
                case Timer.ProbeDue() -> {
                    context.health.checkIsolation(hasPartialView() ? !seeds.isEmpty() : seeds.isJoining());
                    self.expireConflict();
                    suspicions.checkSelfPreservation();
                    if (context.flapDamper.tryRelease())
                        self.announce(
                                MemberOrder.supersede(context.self.member, context.flapDamper.claimedIncarnation()));
                    MemberState next = view.nextToProbe();
                    if (next != null) prober.probe(next, Prober.Purpose.ROUTINE);
                    view.onProbeInterval();
                    context.timers.set(new Timer.ProbeDue(), context.nowNanos + antiEntropy.nextProbeDelayNanos());
                }
                case Timer.ProbeTimeout(int sequence) -> prober.timeout(sequence);
                case Timer.RelayNack(int sequence) -> prober.onRelayTimeout(sequence);
                case Timer.GossipDue() -> context.gossip();
                case Timer.MemberTimeout() -> {
                    MemberState state = memberUpdates.timeouts.fire(context.nowNanos);
                    if (state.member.isLive()) suspicions.expire(state);
                    else memberUpdates.reap(state);
                }
                case Timer.ReconnectDue() -> suspicions.reconnect(memberUpdates.reconnects.fire(context.nowNanos));
                case Timer.SeedDue(int seed) -> seeds.onRetryDue(seed);
                case Timer.ProvidedSeedsDue() -> seeds.provided.onRetryDue();
                case Timer.AnnounceDue(Message.Announce.Kind kind) -> joinHandler.flushBatch(kind);
                case Timer.OverlayDue() -> view.tick();
                case Timer.LeaveEnd() -> {
                    leaveAnnouncer.retryOverTcp();
                    long endNanos = context.handshakes.allSentNanos(leaveNanos) + leaveGossipNanos;
                    if (endNanos <= context.nowNanos && isNeeded.getAsBoolean())
                        endNanos = context.nowNanos + context.settings.gossipIntervalNanos();
                    if (endNanos > context.nowNanos) {
                        context.timers.set(due, endNanos);
                        continue;
                    }
                    left = true;
                    context.effects.add(new Effect.LeaveDone());
                    return;
                }
            }
        }
    }

    private void setRings(List<OpenRing> rings) {
        Member member = context.self.member;
        if (!leaving)
            self.announce(MemberOrder.supersede(member, member.incarnation()).withRings(rings));
    }

    private void changeSelf(Address address, Tags tags) {
        if (leaving) return;
        Member next = MemberOrder.supersede(context.self.member, context.self.member.incarnation());
        self.announce(next.withAddress(address, next.incarnation()).withTags(tags, next.incarnation()));
    }

    private void leave() {
        if (leaving) return;
        leaving = true;
        int rounds = view.beginLeave();
        self.announceLeave();
        leaveNanos = context.nowNanos;
        leaveGossipNanos = rounds * context.settings.gossipIntervalNanos();
        // Without peers there is nobody to notify, except a seed whose answer to a join may be under way.
        if (!leaveAnnouncer.announce() && context.table.live() == 0)
            leaveGossipNanos = Math.max(0, context.lastJoinNanos + leaveGossipNanos - leaveNanos);
        // Peers have the first round to ack, and TCP has the others.
        context.timers.set(
                new Timer.LeaveEnd(), leaveNanos + Math.min(leaveGossipNanos, context.settings.gossipIntervalNanos()));
    }

    private void onPause(long pauseNanos) {
        context.health.onPause(pauseNanos);
        prober.onPause();
        seeds.onPause(pauseNanos);
        suspicions.onPause(pauseNanos);
        if (pauseNanos >= LONG_PAUSE_INTERVALS * context.settings.probeIntervalNanos() && !leaving) self.onLongPause();
    }

    /** Returns the updates that wait to be piggybacked. */
    public UpdateQueue queue() {
        return context.queue;
    }

    /** Returns the retransmit limit of an update at the current cluster size. */
    public int retransmitLimit() {
        return context.retransmitLimit();
    }

    /**
     * Returns the member that already holds this node's name and so excludes it from the cluster; null if there is
     * none.
     */
    public @Nullable Member conflictingMember() {
        return self.conflicting();
    }

    /** Returns this node's own member record. */
    public Member self() {
        return context.self.member;
    }

    /** Returns whether this node has seeds but has not yet reached another member. */
    public boolean isJoining() {
        return seeds.isJoining();
    }

    /**
     * Returns whether this node is alone only because it has given up the others, while some seed may still be one. It cannot
     * tell that from a partition.
     */
    public boolean isCutOffFromSeeds() {
        return liveMembers() == 1
                && (memberUpdates.wasLastDepartureAssumed || hasPartialView())
                && !seeds.isJoining()
                && (seeds.hasSilentSeed() || seeds.provided.listsUnreachablePeer());
    }

    /** Returns whether no packet has arrived since the last {@link MembershipEvent.Isolated}. */
    public boolean isIsolated() {
        return context.health.isIsolated();
    }

    /** Returns whether this process was paused or starved within its last two probes. */
    public boolean wasPausedRecently() {
        return context.health.wasPausedRecently();
    }

    /** Returns whether this node has yet to meet a majority of its seeds, or of the peers that it had before a restart. */
    public boolean hasStartedInMinority() {
        return seeds.hasStartedInMinority();
    }

    /** Returns the peers from before a restart that are missing; none once this node has met a majority of them. */
    public List<KnownPeer> awaitedPeers() {
        return seeds.awaitedPeers();
    }

    /** Returns the seeds' host names whose latest DNS lookup found no address, sorted. Thread-safe. */
    public List<String> unresolvedSeeds() {
        return seeds.unresolvedHosts();
    }

    /** Returns whether some seed is neither this node nor a live member, and the cold start timeout has not passed. */
    public boolean isAwaitingSeeds(long nowNanos) {
        return seeds.isAwaitingSeeds(nowNanos);
    }

    /** Notes that the process at this address has another key, certificate, cluster name or version. */
    public void onMismatch(Address peer, long nowNanos) {
        context.nowNanos = nowNanos;
        seeds.onMismatch(peer);
    }

    /** Returns why this node will not assume a cold start however long it waits; empty if it will. */
    public String coldStartWaitReason() {
        return seeds.coldStartWaitReason(context.nowNanos);
    }

    /** Returns whether some seed, configured or provided, is neither this node nor a live member, or may not be. */
    public boolean hasSilentSeeds() {
        return seeds.hasSilentSeed() || !List.of().equals(unreachableSeeds());
    }

    /** Returns what the seed providers list besides the live members; null while one fails or has dropped this node. */
    public @Nullable List<Address> unreachableSeeds() {
        return seeds.provided.unreachable();
    }

    /** Returns the number of members that are alive or suspect. Includes this node until it has left. */
    public int liveMembers() {
        return context.table.live();
    }

    /** Returns the number of failed members. */
    public int failedMembers() {
        return context.table.failed();
    }

    /** Returns all known members, including this node, in table order. */
    public List<Member> members() {
        return context.table.members();
    }

    /** Returns the member with that name; null if it is unknown. */
    public @Nullable Member member(String name) {
        return context.table.member(name);
    }

    /** Returns whether a member with that name is listed, or is known to have left. */
    public boolean hasHeardOf(String name) {
        return context.hasHeardOf(name);
    }

    /** Returns the member with this address, a live one if there are several; null for none. */
    public @Nullable Member memberAt(Address address) {
        return context.table.addresses.memberAt(address);
    }

    /** See {@link dev.grapevine.protocol.ProtocolContext#livePeersInArc}. */
    public List<Member> livePeersInArc(long start, long length) {
        return context.livePeersInArc(start, length);
    }

    /** Returns the {@link dev.grapevine.protocol.MemberHashes#nameTag} of the member that has or last had this address; 0 if that is not known. */
    public int nameTagAt(Address address) {
        // Neighbors in a partial view come and go, so their former addresses say nothing.
        return hasPartialView() && memberAt(address) == null ? 0 : context.table.addresses.nameTagAt(address);
    }

    /** Returns the smoothed round trip to the member at this address; until it has been probed, that of others. 0 if there is none. */
    public long roundTripNanos(Address address) {
        Member member = memberAt(address);
        MemberState state = member == null ? null : context.table.state(member.name());
        return state == null ? 0 : prober.roundTripNanos(state);
    }

    /** Returns the live member that last relayed an ack where neither UDP nor TCP got through; null for none. */
    public @Nullable Member provenRelay() {
        return prober.provenRelay();
    }

    /** Tells the failure detector to which addresses its direct probes take TCP, for its evidence. */
    public void setUsesTcp(Predicate<Address> usesTcp) {
        context.usesTcp = usesTcp;
    }

    /** Shares records and evidence with the other nodes in this JVM. */
    public void setInterner(Interner interner) {
        context.interner = interner;
    }

    /** Delays the end of a leave that has been announced, for as long as the condition holds. */
    public void stayWhile(BooleanSupplier isNeeded) {
        this.isNeeded = isNeeded;
    }

    /** Makes probes and a leave wait for TLS handshakes. */
    public void setHandshakes(Handshakes handshakes) {
        context.handshakes = handshakes;
    }

    /** Returns a counter that changes whenever the result of {@link #members} changes. */
    public long version() {
        return memberUpdates.version();
    }

    /** Returns the same object until another probe is answered. */
    public ProbeTotals probeTotals() {
        return prober.totals();
    }

    /** Returns Lifeguard's local health score; 0 is healthy. */
    public int localHealth() {
        return context.health.score();
    }

    /** Returns whether dead members may be listed as live: there are suspects, or so many probes fail that suspicions lag. */
    public boolean hasUnresponsiveMembers() {
        return context.table.suspects() > 0 || context.health.areProbesFailing();
    }

    /** Returns whether the cluster seems overloaded or this node unhealthy, so that silence says little and extra traffic does harm. */
    public boolean isCongested() {
        return context.table.size() > LocalHealth.MAX_MEMBERS_WITHOUT_OVERLOAD
                && (context.health.isCongested() || context.health.hasHighScore());
    }

    /** Returns a 32-bit digest of the member table without members that left. Nodes that agree have the same digest. */
    public int digest() {
        return context.table.digest();
    }

    /**
     * Sets the digest of other replicated state. It is folded into the digest in probes, so comparing it needs no extra
     * messages.
     */
    public void extraDigest(int digest) {
        context.extraDigest = digest;
    }

    /** Returns whether this node tracks a few neighbors instead of all members. */
    public boolean hasPartialView() {
        return context.settings.partialView();
    }

    /** Sets the wall clock as of {@code nowNanos}. */
    public void wallClock(long epochMillis, long nowNanos) {
        context.startMillis = epochMillis - nowNanos / 1_000_000;
    }

    /** Returns the passive view of a node with {@link MembershipSettings#partialView}; empty on other nodes. */
    public List<Address> passiveView() {
        return view.passiveView();
    }

    /**
     * Returns the addresses of up to {@code limit} distinct live peers, sampled uniformly. With a partial view they
     * come from both views. The passive view alone is no sample of the cluster, because it lacks the neighbors: among seven
     * nodes it holds one peer, so the nodes would gossip in pairs.
     */
    public List<Address> samplePeers(int limit, RandomGenerator random) {
        List<Address> peers = new ArrayList<>(passiveView());
        List<Member> members = peers.isEmpty()
                ? context.table.sample(limit, context.self, null, random)
                : context.liveMembersExcept(context.selfName());
        for (Member member : members) peers.add(member.address());
        while (peers.size() > limit) peers.remove(random.nextInt(peers.size()));
        return peers;
    }

    /** Turns a uniformly random peer into one to gossip with, which is mostly of this node's zone. */
    public Address preferOwnZone(Address peer, RandomGenerator random) {
        Member member = context.zones.hasSeveral() ? memberAt(peer) : null;
        return member == null
                ? peer
                : context.zones
                        .preferOwnZone(List.of(member), random)
                        .getFirst()
                        .address();
    }

    /** Like {@link #samplePeers}, but only from this node's zone, and the oldest process first. Empty unless several zones are known. */
    public List<Address> sampleZonePeers(int limit, RandomGenerator random) {
        if (!context.zones.hasSeveral()) return List.of();
        return context.zones.sampleOwnZone(limit, random).stream()
                .map(Member::address)
                .toList();
    }

    /** Returns whether a peer is known to be in another zone. A partial view ignores zones. */
    public boolean isInOtherZone(Address peer) {
        return context.zones.hasSeveral()
                && memberAt(peer) instanceof Member member
                && !member.zone().equals(self().zone());
    }

    /**
     * Makes indirect probes prefer relays with a short {@code detour}. One relay per probe stays random.
     *
     * @param detour estimated nanoseconds from this node via a relay to the target and back; -1 if unknown
     */
    public void preferRelays(ToLongBiFunction<Member, Member> detour) {
        context.detour = detour;
    }

    /** Returns the evidence for a member's present status, oldest first; empty if the member is unknown. */
    public List<Evidence> why(String name) {
        return memberUpdates.why(name);
    }

    /** Returns when this node first listed each of these names, in epoch milliseconds. A restart of the member does not change that. */
    public Map<String, Long> listedSince(List<String> names) {
        Map<String, Long> times = new LinkedHashMap<>();
        for (String name : names) {
            int row = context.table.row(name);
            if (row >= 0) times.put(name, context.epochMillis(context.table.insertedNanos(row)));
        }
        return times;
    }

    /** Returns the member's suspicion level (phi); 0 if no probe is outstanding or phi accrual is off. */
    public OptionalDouble phi(String name) {
        MemberState state = context.table.state(name);
        return state == null || state.phiAccrual == null
                ? OptionalDouble.empty()
                : OptionalDouble.of(state.phiAccrual.phi(context.nowNanos));
    }

    /** Returns whether this node stays out of the cluster for now, because it has flapped. */
    public boolean isQuarantined() {
        return context.flapDamper.isQuarantined();
    }

    /** Returns whether this node is leaving. */
    public boolean isLeaving() {
        return leaving;
    }
}
