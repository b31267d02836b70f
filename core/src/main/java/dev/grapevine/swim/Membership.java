package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongBiFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the membership protocol of one node: SWIM with Lifeguard, anti-entropy of the member table, seeds, and the
 * return of failed members.
 *
 * <p>This class receives all inputs and passes each to the part in charge. {@link View} keeps the members, {@link
 * Prober} probes them, {@link Suspicions} declares them failed, {@link Sync} compares tables, {@link Seeds} finds the
 * cluster, {@link Self} refutes claims about this node, and {@link Health} tracks how well this node itself works.
 */
public final class Membership {
    /** Everything that this machine reacts to. */
    public sealed interface Input {
        /** A message of a peer, already checked. */
        record Received(Route from, Message message) implements Input {}

        /** The host accepted the stream opened for {@link Effect.SendByStream}. Its process has not answered yet. */
        record StreamAccepted(Address to, int sequence) implements Input {}

        /** A stream opened for {@link Effect.SendByStream} failed; {@code sequence} is the one given there. */
        record StreamFailed(Address to, int sequence, CloseReason reason) implements Input {}

        /** A command of the application. */
        record CommandReceived(MemberCommand command) implements Input {}

        /** Addresses remembered from an earlier run, tried like seeds. */
        record KnownPeers(List<Address> addresses) implements Input {}

        /** The result of a {@link Effect.Resolve}. */
        record Resolved(String host, int port, List<Address> addresses) implements Input {}

        /** Gives this node a new generation. */
        record NewGeneration() implements Input {}

        /** This process was paused or starved for this long. */
        record Paused(long pauseNanos) implements Input {}

        /** Time has passed; timers may be due. */
        record Tick() implements Input {}
    }

    /** An action for the driver. */
    public sealed interface Effect {
        /** Send a message; consecutive ones to one peer may share a packet. */
        record Send(Route to, Message message) implements Effect {}

        /** Send up to {@code packets} packets of queued updates, none if there are none. */
        record Gossip(Address to, int packets) implements Effect {}

        /** Open a stream and send the message on it. Answers arrive on the same stream. */
        record SendByStream(Address to, int sequence, Message message, long timeoutNanos) implements Effect {}

        /** Publish an event to the application. */
        record Publish(MembershipEvent event) implements Effect {}

        /** Look up a name. */
        record Resolve(String host, int port) implements Effect {}

        /**
         * A peer's digest differs from ours. The difference may lie in the member table or in the state behind {@link
         * #extraDigest}.
         */
        record DigestMismatch(Address peer) implements Effect {}

        /** A member answered a datagram after {@code roundTripNanos}. */
        record RttMeasured(Member member, long roundTripNanos) implements Effect {}

        /** The other members have been informed that this node leaves. */
        record LeaveDone() implements Effect {}
    }

    private static final int DECIDING_PERIODS = 2; // a full probe takes this long; a suspicion may follow
    private static final int RENEWAL_PERIODS = 10;
    private static final int FEW = 16; // up to this size every member can compare tables with every other

    private final Turn turn;
    private final Seeds seeds;
    private final View view;
    private final Self self;
    private final Suspicions suspicions;
    private final Prober prober;
    private final Sync sync;
    private final Announcements announcements;
    private final Admission admission;
    private boolean started;
    private boolean leaving;
    private boolean left;
    private long renewedNanos = Long.MIN_VALUE / 2;

    /** Creates the machine for {@code self}, a live member. {@code random} must belong to this node alone. */
    public Membership(Member self, MembershipSettings settings, RandomGenerator random) {
        turn = new Turn(settings, self, random);
        seeds = new Seeds(turn);
        view = new View(turn, seeds);
        this.self = view.self;
        suspicions = new Suspicions(turn, view);
        prober = suspicions.prober;
        sync = new Sync(turn, view, prober);
        announcements = new Announcements(turn, view, sync);
        admission = new Admission(turn, view, prober, announcements);
    }

    /** Applies one input and appends what the driver must do, in order, to {@code effects}. */
    public void handle(Input input, long nowNanos, List<Effect> effects) {
        turn.begin(nowNanos, effects);
        if (left) return;
        if (!started) start();
        switch (input) {
            case Input.Received(Route from, Message message) -> {
                if (self.holder() == null || isForOutsiders(message)) received(from, message);
            }
            case Input.StreamAccepted(Address to, int sequence) -> prober.streamAccepted(sequence);
            case Input.StreamFailed(Address to, int sequence, CloseReason reason) -> {
                prober.streamFailed(sequence, reason);
                announcements.streamFailed(sequence);
            }
            case Input.CommandReceived(MemberCommand command) -> commanded(command);
            case Input.KnownPeers(List<Address> addresses) -> seeds.remember(addresses);
            case Input.Resolved(String host, int port, List<Address> addresses) ->
                seeds.resolved(host, port, addresses);
            case Input.NewGeneration() -> self.outbid(turn.self.member.generation());
            case Input.Paused(long pauseNanos) -> paused(pauseNanos);
            case Input.Tick() -> {}
        }
        tick();
    }

    private void commanded(MemberCommand command) {
        switch (command) {
            case MemberCommand.Join(List<String> names) -> seeds.join(names);
            case MemberCommand.Leave() -> leave();
            case MemberCommand.SetTags(Tags tags) -> changeSelf(turn.self.member.address(), tags);
            case MemberCommand.SetAddress(Address address) -> changeSelf(address, turn.self.member.tags());
            case MemberCommand.SetListenAddresses(List<Address> interfaces) -> self.listensOn(interfaces);
            case MemberCommand.ForceLeave(String name) -> view.forget(name);
        }
    }

    private static boolean isForOutsiders(Message message) {
        return message instanceof Message.ObservedAddress
                || message instanceof Message.Announce
                || message instanceof Message.NameConflict;
    }

    /** When the driver owes the next {@link Input.Tick}. */
    public long nextDeadlineNanos() {
        if (!started) return 0;
        return left ? Long.MAX_VALUE : turn.timers.nextDeadlineNanos();
    }

    private void start() {
        started = true;
        // A random phase, so that nodes started together do not probe together.
        turn.timers.set(new Timer.ProbeDue(), turn.nowNanos + turn.random.nextLong(turn.settings.probeIntervalNanos()));
        if (view.neighbors != null) view.neighbors.tick();
    }

    private void received(Route from, Message message) {
        if (!from.address().equals(turn.self.member.address())) {
            if (turn.health.received(from.address())) sync.checkSoon();
        }
        if (message instanceof Message.Join(Member joiner, Address to)
                && joiner.generation() == turn.self.member.generation()
                && joiner.address().equals(turn.self.member.address())) seeds.reachedSelf(from.address());
        if (view.neighbors != null) {
            if (!leaving) view.neighbors.received(from, message, prober, sync);
            return;
        }
        switch (message) {
            case Message.Ping ping -> prober.onPing(ping, from, leaving, sync);
            case Message.Ack ack -> {
                announcements.acked(ack.sequence());
                prober.onAck(ack, from, sync);
            }
            case Message.PingRequest request -> prober.onPingRequest(request, from);
            case Message.Nack nack -> prober.onNack(nack, from);
            case Message.ConfirmRequest accuse -> prober.onAccuse(accuse, from);
            case Message.Join join -> {
                if (!leaving) admission.onJoin(join, from);
            }
            case Message.Announce announce -> {
                if (!leaving) announcements.onAnnounce(announce, from);
            }
            case Message.SyncRequest request -> sync.onRequest(request, from);
            case Message.SyncSummary summary -> sync.onSummary(summary, from);
            case Message.SyncPull pull -> sync.onPull(pull, from);
            case Message.MemberRecord known -> sync.onKnown(known, from);
            case Message.NameConflict duplicate -> self.onDuplicate(duplicate.other(), duplicate.ageMillis(), from);
            case Message.ObservedAddress(Address address) -> self.seenAt(address, from);
            case Message.Overlay views -> {} // only nodes with partial views use it
            case Update.Alive alive -> onAlive(alive, from);
            case Update.Suspect suspect -> suspicions.onSuspect(suspect, from);
            case Update.Failed failed -> suspicions.onFailed(failed, from);
            case Update.Left left -> view.onLeft(left, from);
        }
    }

    private void onAlive(Update.Alive alive, Route from) {
        Member known = turn.table.member(alive.name());
        boolean failed = known != null && known.status() == Status.FAILED;
        boolean news = known == null && sync.isBehind()
                ? view.learnQuietly(alive.member(), alive.hops(), from)
                : view.learn(alive.member(), alive.hops(), from);
        if (alive.hops() == 0) admission.sendSeenAddress(alive.member(), from);
        boolean firstHand =
                alive.hops() == 0 && from.address().equals(alive.member().address());
        if (!news || !failed || !firstHand) return;
        // A failed member is back. If a partition healed, its whole side returns with it. In a large cluster many nodes
        // learn this at once, so only nodes whose own probe the member answered follow up.
        Entry entry = turn.table.entry(alive.name());
        boolean answers = entry != null && entry.answeredNanos == turn.nowNanos;
        if (answers) admission.returned(alive.member());
        if (answers || turn.table.size() <= FEW) sync.onReturn(from);
    }

    private void tick() {
        for (Timer due; (due = turn.timers.pollDue(turn.nowNanos)) != null; ) {
            switch (due) {
                case Timer.ProbeDue() -> {
                    turn.health.checkIsolation(!seeds.isEmpty());
                    self.checkHolder();
                    suspicions.checkStorm();
                    if (turn.health.mayReturn())
                        self.announce(turn.self.member.supersede(turn.health.accusedIncarnation()));
                    Entry next = view.nextToProbe(sync.isBehind());
                    if (next != null) prober.probe(next, Prober.Purpose.ROUTINE);
                    if (view.neighbors != null) view.neighbors.lookAround();
                    turn.timers.set(new Timer.ProbeDue(), turn.nowNanos + sync.probeNanos());
                }
                case Timer.ProbeTimeout(int sequence) -> prober.timeout(sequence);
                case Timer.RelayNack(int sequence) -> prober.relayNack(sequence);
                case Timer.GossipDue() -> turn.gossip();
                case Timer.SuspicionEnd(String name) -> suspicions.expire(name);
                case Timer.ReviveDue(String name) -> suspicions.revive(name);
                case Timer.Forget(String name) -> view.forgetDue(name);
                case Timer.SeedDue(int seed) -> seeds.due(seed);
                case Timer.AnnounceDue(Message.Announce.Kind kind) -> admission.due(kind);
                case Timer.ViewsDue() -> {
                    if (view.neighbors != null) view.neighbors.tick();
                }
                case Timer.LeaveEnd() -> {
                    left = true;
                    turn.effects.add(new Effect.LeaveDone());
                    return;
                }
            }
        }
    }

    private void changeSelf(Address address, Tags tags) {
        if (leaving) return;
        Member next = turn.self.member.supersede(turn.self.member.incarnation());
        self.announce(next.withAddress(address, next.incarnation()).withTags(tags, next.incarnation()));
    }

    private void leave() {
        if (leaving) return;
        leaving = true;
        if (view.neighbors != null) view.neighbors.leave();
        self.announceLeave();
        // Three rounds are enough to spread the news. With no peers there is nothing to wait for.
        int rounds = turn.table.live() == 0 || view.neighbors != null ? 0 : 3;
        turn.timers.set(new Timer.LeaveEnd(), turn.nowNanos + rounds * turn.settings.gossipIntervalNanos());
    }

    private void paused(long pauseNanos) {
        turn.health.paused(pauseNanos);
        prober.paused();
        suspicions.paused(pauseNanos);
        // After a long pause others may be about to declare this node failed. A newer incarnation stops them. A short
        // pause can wait for an accusation, and a node that pauses often must not flood the cluster with incarnations.
        long probe = turn.settings.probeIntervalNanos();
        boolean renewed = turn.nowNanos - renewedNanos < RENEWAL_PERIODS * probe;
        if (pauseNanos < DECIDING_PERIODS * probe || renewed || leaving || turn.health.isRestrained()) return;
        renewedNanos = turn.nowNanos;
        self.renew();
    }

    /** Updates waiting to be piggybacked on packets. */
    public UpdateQueue queue() {
        return turn.queue;
    }

    /** How often each update is sent at the present cluster size. */
    public int transmissions() {
        return turn.settings.transmissions(turn.table.live(), turn.queue.size());
    }

    /** The node that already uses this node's name and so keeps it out of the cluster; null if there is none. */
    public @Nullable Member conflictingMember() {
        return self.holder();
    }

    /** This node as others know it. */
    public Member self() {
        return turn.self.member;
    }

    /** Whether this node has never met another member although it was given seeds. */
    public boolean isJoining() {
        return seeds.isSeeking();
    }

    /** Number of members that are alive or suspect. Includes this node until it has left. */
    public int liveMembers() {
        return turn.table.live();
    }

    /** All known members, this node included, in the order in which this node learned of them. */
    public List<Member> members() {
        List<Member> members = new ArrayList<>(turn.table.size());
        for (int i = 0; i < turn.table.size(); i++) members.add(turn.table.member(i));
        return members;
    }

    /** The member with that name; null if it is unknown. */
    public @Nullable Member member(String name) {
        return turn.table.member(name);
    }

    /** Changes whenever the result of {@link #members} changes. */
    public long version() {
        return view.version();
    }

    /** Lifeguard's local health score; 0 is healthy. */
    public int localHealth() {
        return turn.health.score();
    }

    /** A 32-bit digest of the member table without members that left. Nodes that agree have the same digest. */
    public int digest() {
        return turn.table.digest();
    }

    /**
     * Combines the digest of other replicated state with the one in probes, so that comparing it needs no extra
     * messages.
     */
    public void extraDigest(int digest) {
        turn.extraDigest = digest;
    }

    /** Whether this node knows some neighbours and not all members. */
    public boolean hasPartialView() {
        return turn.settings.partialView();
    }

    /** The wall clock at {@code nowNanos}. */
    public void wallClock(long epochMillis, long nowNanos) {
        turn.startMillis = epochMillis - nowNanos / 1_000_000;
    }

    /** Reserve addresses of a node with {@link MembershipSettings#partialView}; empty on other nodes. */
    public List<Address> passiveView() {
        return view.neighbors == null ? List.of() : view.neighbors.reserve();
    }

    /**
     * Draws up to {@code wanted} distinct live members other than this node, uniformly, and returns their addresses. A
     * node with a partial view draws from its reserve, which samples the whole cluster.
     */
    public List<Address> samplePeers(int wanted, RandomGenerator random) {
        List<Address> passiveView = new ArrayList<>(passiveView());
        if (!passiveView.isEmpty()) {
            while (passiveView.size() > wanted) passiveView.remove(random.nextInt(passiveView.size()));
            return passiveView;
        }
        List<Address> peers = new ArrayList<>();
        for (Member member : turn.table.sample(wanted, turn.self, null, random)) peers.add(member.address());
        return peers;
    }

    /**
     * Prefers probe helpers with a short {@code detour} from now on. One helper per probe stays random.
     *
     * @param detour nanoseconds from this node to a helper, on to the probed member, and back; -1 if unknown
     */
    public void preferRelays(ToLongBiFunction<Member, Member> detour) {
        prober.prefer(detour);
    }

    /** The evidence for a member's present status, oldest first; empty if the member is unknown. */
    public List<Evidence> why(String name) {
        return view.why(name);
    }

    /** How unlikely the member's present silence is; 0 while it owes this node no answer, and without phi accrual. */
    public double phi(String name) {
        Entry entry = turn.table.entry(name);
        return entry == null || entry.silence == null ? 0 : entry.silence.phi(turn.nowNanos);
    }

    /** Whether this node is leaving. */
    public boolean isLeaving() {
        return leaving;
    }
}
