package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import dev.grapevine.swim.Message.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the SWIM state machine of one node, n0. Each test sets up a state, passes an input and checks the exact
 * effects.
 */
class MembershipTest {
    private static final long MS = 1_000_000;
    private static final long SECOND = 1_000 * MS;
    private static final MembershipSettings LAN = MembershipSettings.of(Profile.LAN);

    private final Membership node = new Membership(member(0), LAN, random(1));
    private final List<Effect> effects = new ArrayList<>();
    private long now;

    private List<Effect> handle(Input input) {
        effects.clear();
        node.handle(input, now, effects);
        return List.copyOf(effects);
    }

    private List<Effect> receive(int from, Message message) {
        return handle(new Input.Received(ReturnAddress.datagram(address(from)), message));
    }

    /** Runs the node tick by tick until time {@code nanos}, and returns all effects. */
    private List<Effect> runUntil(long nanos) {
        List<Effect> all = new ArrayList<>();
        while (node.nextDeadlineNanos() <= nanos) {
            now = Math.max(now, node.nextDeadlineNanos());
            all.addAll(handle(new Input.Tick()));
        }
        now = nanos;
        return all;
    }

    private void addMembers(int... ids) {
        for (int id : ids) receive(id, new Update.Alive(member(id), 0));
    }

    private static Effect send(int to, Message message) {
        return new Effect.Send(ReturnAddress.datagram(address(to)), message);
    }

    private static <T> List<T> messages(List<Effect> effects, Class<T> type) {
        List<T> found = new ArrayList<>();
        for (Effect effect : effects)
            if (effect instanceof Effect.Send(ReturnAddress to, Message message) && type.isInstance(message))
                found.add(type.cast(message));
        return found;
    }

    private static <T> List<T> events(List<Effect> effects, Class<T> type) {
        List<T> found = new ArrayList<>();
        for (Effect effect : effects)
            if (effect instanceof Effect.Publish(MembershipEvent event) && type.isInstance(event))
                found.add(type.cast(event));
        return found;
    }

    private static List<Kind> kinds(List<Effect> effects) {
        return events(effects, MemberChanged.class).stream()
                .map(MemberChanged::kind)
                .toList();
    }

    private Status status(int id) {
        for (Member member : node.members()) if (member.name().equals("n" + id)) return member.status();
        throw new AssertionError("n" + id + " is unknown");
    }

    private static Update.Suspect suspect(int id, long incarnation, String reporter) {
        return new Update.Suspect("n" + id, 1000, incarnation, reporter, 0);
    }

    private static Update.Failed failed(int id, long incarnation) {
        return new Update.Failed(
                "n" + id,
                1000,
                incarnation,
                new Message.FailureReport(
                        "n9",
                        List.of("n8"),
                        List.of(new Message.FailureReport.Probe(ProbeType.TCP, ProbeResult.REFUSED, 12)),
                        2,
                        700),
                4);
    }

    private static Effect findPing(List<Effect> effects, int target) {
        for (Effect effect : effects)
            if (effect instanceof Effect.Send(ReturnAddress to, Message.Ping ping)
                    && to.address().equals(address(target))) return effect;
        throw new AssertionError("no ping to n" + target + " among " + effects);
    }

    private static int sequence(Effect ping) {
        return ((Message.Ping) ((Effect.Send) ping).message()).sequence();
    }

    // ---- probing ----

    @Test
    void aPingIsAckedWithItsSequenceAndOurDigest() {
        addMembers(1);
        int digest = node.digest();
        assertThat(receive(1, new Message.Ping(77, MemberHashes.identityTag(member(0)), digest)))
                .containsExactly(send(1, new Message.Ack(77, 0)));
        assertThat(receive(1, new Message.Ping(78, 0, 0))).containsExactly(send(1, new Message.Ack(78, digest)));
    }

    @Test
    void aPingForAnEarlierProcessAtThisAddressGetsTheCurrentRecord() {
        addMembers(1);
        assertThat(receive(1, new Message.Ping(77, 12345, 0)))
                .containsExactly(send(1, new Message.MemberRecord(member(0))));
    }

    @Test
    void aRelayForwardsTheAckWithTheRequestersSequence() {
        addMembers(1, 2);
        List<Effect> sent = receive(1, new Message.PingRequest(9, 5, address(2)));
        assertThat(sent).hasSize(1);
        Effect ping = findPing(sent, 2);
        assertThat(receive(2, new Message.Ack(sequence(ping), 33))).containsExactly(send(1, new Message.Ack(9, 0)));
        assertThat(receive(2, new Message.Ack(sequence(ping), 33))).isEmpty();
    }

    @Test
    void aRelayWithoutAnAckSendsANack() {
        addMembers(1, 2);
        receive(1, new Message.PingRequest(9, 5, address(2)));
        List<Effect> later = runUntil(now + 500 * MS * 4 / 5);
        assertThat(later).contains(send(1, new Message.Nack(9)));
    }

    @Test
    void anAckFromAnotherNodeDoesNotCount() {
        addMembers(1, 2);
        receive(1, new Message.PingRequest(9, 5, address(2)));
        for (int sequence = 0; sequence < 1 << 14; sequence++)
            assertThat(receive(3, new Message.Ack(sequence, 0))).isEmpty();
    }

    /** Probes n1, which never answers. Returns all effects from the first ping to the end. */
    private List<Effect> failProbe() {
        List<Effect> all = new ArrayList<>();
        while (messages(all, Message.ConfirmRequest.class).isEmpty()) {
            assertThat(now).isLessThan(20 * SECOND);
            List<Effect> step = runUntil(now + 10 * MS);
            all.addAll(step);
            for (Effect effect : step) {
                if (effect instanceof Effect.Send(ReturnAddress to, Message.Ping(int sequence, int tag, int digest))
                        && !to.address().equals(address(1)))
                    handle(new Input.Received(to, new Message.Ack(sequence, node.digest())));
                if (effect
                        instanceof
                        Effect.Send(ReturnAddress to, Message.PingRequest(int sequence, int tag, Address target)))
                    handle(new Input.Received(to, new Message.Nack(sequence)));
                if (effect instanceof Effect.SendByStream(Address to, int sequence, Message message, long timeout)) {
                    all.addAll(handle(new Input.StreamFailed(to, sequence, CloseReason.REFUSED)));
                }
            }
        }
        return all;
    }

    @Test
    void aProbeTriesUdpThenRelaysAndTcpAndThenSuspects() {
        addMembers(1, 2, 3, 4, 5, 6);
        List<Effect> all = failProbe();
        assertThat(messages(all, Message.PingRequest.class))
                .hasSize(3)
                .allMatch(request -> request.address().equals(address(1))
                        && request.target() == MemberHashes.identityTag(member(1)));
        assertThat(all.stream().filter(Effect.SendByStream.class::isInstance)).hasSize(1);
        assertThat(messages(all, Message.ConfirmRequest.class))
                .hasSize(4)
                .containsOnly(new Message.ConfirmRequest("n1", 1000, 0));
        MemberChanged change = events(all, MemberChanged.class).getFirst();
        assertThat(change.kind()).isEqualTo(Kind.SUSPECTED);
        assertThat(change.evidence().source()).isEqualTo("n0");
        assertThat(change.evidence().observations())
                .extracting(Observation::type, Observation::result)
                .contains(
                        org.assertj.core.groups.Tuple.tuple(ProbeType.UDP, ProbeResult.TIMEOUT),
                        org.assertj.core.groups.Tuple.tuple(ProbeType.TCP, ProbeResult.REFUSED),
                        org.assertj.core.groups.Tuple.tuple(ProbeType.INDIRECT, ProbeResult.NACK));
        assertThat(node.localHealth())
                .as("a refused connection shows that our network works")
                .isZero();
        assertThat(status(1)).isEqualTo(Status.SUSPECT);
    }

    @Test
    void aProbeOfASuspectCarriesTheSuspicion() {
        addMembers(1);
        receive(2, suspect(1, 0, "n2"));
        List<Effect> all = runUntil(2 * SECOND);
        int index = all.indexOf(findPing(all, 1));
        assertThat(all.get(index + 1)).isEqualTo(send(1, suspect(1, 0, "n0")));
    }

    @Test
    void aConfirmRequestTriggersUdpAndTcpProbes() {
        addMembers(1, 2);
        List<Effect> sent = receive(2, new Message.ConfirmRequest("n1", 1000, 0));
        assertThat(messages(sent, Message.Ping.class)).hasSize(1);
        assertThat(sent.stream().filter(Effect.SendByStream.class::isInstance)).hasSize(1);
        assertThat(messages(receive(2, new Message.ConfirmRequest("n1", 1000, 0)), Message.Ping.class))
                .as("only one probe at a time")
                .isEmpty();
    }

    /** The reporter may reach the suspect only by indirect probes, which do not carry the suspicion. */
    @Test
    void aSuspectThatAnswersAConfirmerIsAskedToRefute() {
        addMembers(1, 2);
        Message request = new Message.ConfirmRequest("n1", 1000, 0);
        int sequence = sequence(findPing(receive(2, request), 1));
        assertThat(receive(1, new Message.Ack(sequence, 0))).contains(send(1, request));
    }

    @Test
    void aStaleConfirmRequestGetsTheCurrentRecord() {
        addMembers(2);
        receive(1, new Update.Alive(member(1, 1000, 3, Status.ALIVE), 0));
        assertThat(receive(2, new Message.ConfirmRequest("n1", 1000, 2)))
                .containsExactly(send(2, new Message.MemberRecord(member(1, 1000, 3, Status.ALIVE))));
        assertThat(receive(2, new Message.ConfirmRequest("n1", 999, 9))).isEmpty();
        assertThat(receive(2, new Message.ConfirmRequest("n7", 1000, 0))).isEmpty();
    }

    // ---- suspicion ----

    /**
     * Makes this node suspect n1 after a failed probe of its own. n1's host either accepts TCP connections or is
     * unreachable.
     */
    private void suspectAfterOwnProbe(boolean acceptsConnections) {
        int sequence = sequence(findPing(receive(2, new Message.ConfirmRequest("n1", 1000, 0)), 1));
        if (acceptsConnections) handle(new Input.StreamAccepted(address(1), sequence));
        else handle(new Input.StreamFailed(address(1), sequence, CloseReason.UNREACHABLE));
        while (status(1) == Status.ALIVE) runUntil(now + MS);
    }

    @Test
    void confirmationsShortenASuspicionToItsMinimum() {
        addMembers(1, 2, 3, 4, 5, 6);
        suspectAfterOwnProbe(false);
        long startNanos = now;
        for (int reporter = 3; reporter <= 5; reporter++) receive(reporter, suspect(1, 0, "n" + reporter));
        assertThat(kinds(runUntil(startNanos + 400 * MS - 1))).doesNotContain(Kind.FAILED);
        List<Effect> all = runUntil(startNanos + 400 * MS);
        MemberChanged change = events(all, MemberChanged.class).getFirst();
        assertThat(change.kind()).isEqualTo(Kind.FAILED);
        assertThat(change.evidence().source()).isEqualTo("n0");
        assertThat(change.evidence().confirmers()).containsExactly("n3", "n4", "n5");
    }

    @Test
    void aBusyProcessHasFiveIntervalsToRefute() {
        addMembers(1, 2, 3, 4, 5, 6);
        suspectAfterOwnProbe(true);
        long startNanos = now;
        for (int reporter = 3; reporter <= 5; reporter++) receive(reporter, suspect(1, 0, "n" + reporter));
        assertThat(kinds(runWithAcks(startNanos + 5 * SECOND))).doesNotContain(Kind.FAILED);
        assertThat(kinds(runWithAcks(startNanos + 8 * SECOND)))
                .as("after one more probe")
                .contains(Kind.FAILED);
    }

    /** Advances time while all members but n1 ack, and relays nack. */
    private List<Effect> runWithAcks(long nanos) {
        List<Effect> all = new ArrayList<>();
        while (now < nanos) {
            List<Effect> step = runUntil(Math.min(nanos, now + MS));
            all.addAll(step);
            for (Effect effect : step)
                if (effect instanceof Effect.Send(ReturnAddress to, Message.Ping(int sequence, int tag, int digest))
                        && !to.address().equals(address(1)))
                    handle(new Input.Received(to, new Message.Ack(sequence, node.digest())));
                else if (effect instanceof Effect.Send(ReturnAddress to, Message.PingRequest request))
                    all.addAll(handle(new Input.Received(to, new Message.Nack(request.sequence()))));
        }
        return all;
    }

    @Test
    void aClosedPortConfirmsAnotherMembersSuspicionImmediately() {
        addMembers(1, 2, 3, 4, 5, 6);
        receive(2, suspect(1, 0, "n2"));
        receive(2, new Message.ConfirmRequest("n1", 1000, 0));
        int sent = sequence(findPing(receive(3, new Message.ConfirmRequest("n3", 1000, 0)), 3));
        List<Effect> all = new ArrayList<>();
        for (int sequence = sent - 1; sequence <= sent; sequence++)
            all.addAll(handle(new Input.StreamFailed(address(1), sequence, CloseReason.REFUSED)));
        assertThat(kinds(all)).as("its ack may be in flight").isEmpty();
        receive(4, new Message.Ping(1, 0, 0));
        assertThat(kinds(runUntil(LAN.maxProbeTimeoutNanos())))
                .as("no other member suspects n3")
                .containsExactly(Kind.FAILED, Kind.SUSPECTED);
        assertThat(status(1)).isEqualTo(Status.FAILED);
    }

    @Test
    void anUnconfirmedSuspicionLastsSixTimesAsLongAndEndsWithAProbe() {
        addMembers(1, 2, 3, 4, 5, 6);
        suspectAfterOwnProbe(false);
        long deadlineNanos = now + 2_400 * MS;
        assertThat(kinds(runWithAcks(deadlineNanos - 1))).doesNotContain(Kind.FAILED);
        List<Effect> sent = runUntil(deadlineNanos);
        assertThat(kinds(sent)).isEmpty();
        findPing(sent, 1);
        List<Effect> later = new ArrayList<>();
        while (now < deadlineNanos + 3 * SECOND) {
            later.addAll(runUntil(now + 100 * MS));
            receive(3, new Message.Ping(1, 0, 0)); // shows that this node is not isolated
        }
        assertThat(kinds(later)).contains(Kind.FAILED);
    }

    @Test
    void onlyANewerIncarnationClearsASuspicion() {
        addMembers(1, 2);
        assertThat(kinds(receive(2, suspect(1, 0, "n2")))).containsExactly(Kind.SUSPECTED);
        assertThat(receive(1, new Update.Alive(member(1), 0))).isEmpty();
        assertThat(kinds(receive(1, new Update.Alive(member(1, 1000, 1, Status.ALIVE), 0))))
                .containsExactly(Kind.REFUTED);
        assertThat(receive(2, suspect(1, 0, "n3"))).as("stale").isEmpty();
        assertThat(node.why("n1")).extracting(Evidence::status).startsWith(Status.ALIVE, Status.SUSPECT, Status.ALIVE);
    }

    @Test
    void aSuspicionOfANewerIncarnationReplacesTheOldOne() {
        addMembers(1, 2);
        receive(2, suspect(1, 0, "n2"));
        assertThat(kinds(receive(2, suspect(1, 5, "n3")))).containsExactly(Kind.SUSPECTED);
    }

    @Test
    void aLeaveOfANewerGenerationIsAccepted() {
        addMembers(1, 2);
        assertThat(kinds(receive(2, new Update.Left("n1", 2000, 3, "n1", 0)))).containsExactly(Kind.LEFT);
        assertThat(status(1)).isEqualTo(Status.LEFT);
        assertThat(receive(2, new Update.Left("n1", 1500, 9, "n1", 0)))
                .as("stale")
                .isEmpty();
        assertThat(receive(1, new Update.Alive(member(1), 0)))
                .as("an older generation is stale too")
                .isEmpty();
    }

    /**
     * A pod has restarted at another address behind a partition, and was reaped there although it runs. This node hears of that
     * removal first. If it kept the old address, it would take the pod for yet another process with that generation.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aProcessThatWasRemovedBeforeThisNodeKnewItKeepsItsGeneration(boolean isRecord) {
        addMembers(1, 2);
        receive(1, new Update.Left("n1", 1000, 1, "n1", 0));
        Member restarted = member(1, 2000, 0, Status.ALIVE).withAddress(address(7), 0);
        receive(
                2,
                isRecord
                        ? new Message.MemberRecord(restarted.withStatus(Status.LEFT, 1))
                        : new Update.Left("n1", 2000, 1, "", 0, Update.Left.Cause.REAPED));

        receive(7, new Message.Join(restarted, address(0), 0));
        runUntil(now + SECOND / 2);

        assertThat(node.member("n1"))
                .extracting(Member::generation, Member::address)
                .containsExactly(2000L, address(7));
    }

    // ---- updates about the local node ----

    @Test
    void aNodeSupersedesALeaveOfItsOwnNewerGeneration() {
        addMembers(1);
        receive(1, new Update.Left("n0", 2000, 3, "n0", 0));
        assertThat(node.self().generation()).isEqualTo(2001);
        assertThat(node.self().status()).isEqualTo(Status.ALIVE);
    }

    @Test
    void aSuspectSendsItsRefutationToTheReporterFirst() {
        addMembers(1);
        assertThat(receive(1, suspect(0, 4, "n1")))
                .startsWith(send(1, new Update.Alive(member(0, 1000, 5, Status.ALIVE), 0)));
        assertThat(node.self().incarnation()).isEqualTo(5);
        assertThat(node.localHealth()).isOne();
        assertThat(messages(receive(1, suspect(0, 4, "n1")), Update.Alive.class))
                .as("already refuted")
                .isEmpty();
    }

    @Test
    void aNodeAlsoRefutesItsOwnFailureAndLeave() {
        addMembers(1);
        receive(1, failed(0, 0));
        assertThat(node.self()).isEqualTo(member(0, 1000, 1, Status.ALIVE));
        receive(1, new Update.Left("n0", 1000, 7, "n1", 0));
        assertThat(node.self()).isEqualTo(member(0, 1000, 8, Status.ALIVE));
    }

    private static Membership node(Member self) {
        return new Membership(self, LAN, random(2));
    }

    private static List<Effect> receive(Membership node, long now, int from, Message message) {
        List<Effect> replies = new ArrayList<>();
        node.handle(new Input.Received(ReturnAddress.datagram(address(from)), message), now, replies);
        return replies;
    }

    @Test
    void aNodeRefutesWithANewGenerationAtTheMaxIncarnation() {
        Membership old = node(member(0, 1000, Member.MAX_INCARNATION - 1, Status.ALIVE));
        receive(old, 0, 1, suspect(0, Member.MAX_INCARNATION, "n1"));
        assertThat(old.self()).isEqualTo(member(0, 1001, 0, Status.ALIVE));
    }

    @Test
    void theMaxGenerationAndIncarnationDoNotThrow() {
        Membership last = node(member(0, Member.MAX_GENERATION - 1, Member.MAX_INCARNATION, Status.ALIVE));
        receive(
                last,
                0,
                1,
                new Update.Alive(member(0, Member.MAX_GENERATION - 1, Member.MAX_INCARNATION, Status.SUSPECT), 0));
        receive(last, 0, 1, new Update.Alive(member(0, Member.MAX_GENERATION, 0, Status.ALIVE), 0));
        receive(last, 0, 1, new Update.Suspect("n0", Member.MAX_GENERATION, Member.MAX_INCARNATION, "n1", 0));
        for (Input input : List.of(
                new Input.CommandReceived(new MemberCommand.SetTags(Tags.of(Map.of("a", "b")))),
                new Input.CommandReceived(new MemberCommand.SetAddress(address(40))),
                new Input.Paused(9 * SECOND),
                new Input.CommandReceived(new MemberCommand.Leave()))) last.handle(input, 0, new ArrayList<>());
        assertThat(last.self().status()).isEqualTo(Status.LEFT);
    }

    @Test
    void impossiblyHighNumbersChangeNothing() {
        addMembers(1, 2);
        List<Member> before = node.members();
        for (int id : new int[] {0, 1}) {
            String name = "n" + id;
            for (Message message : List.of(
                    suspect(id, Member.MAX_INCARNATION, "n2"),
                    failed(id, Member.MAX_INCARNATION),
                    new Update.Left(name, 1000, Member.MAX_INCARNATION, name, 0),
                    new Update.Left(name, Member.MAX_GENERATION, 0, name, 0),
                    new Update.Alive(member(id, 1000, Member.MAX_INCARNATION, Status.ALIVE), 0),
                    new Update.Alive(member(id, Member.MAX_GENERATION, 0, Status.ALIVE), 0),
                    new Message.MemberRecord(member(id, Member.MAX_GENERATION, 0, Status.FAILED)),
                    new Message.Join(member(id, Member.MAX_GENERATION, 0, Status.ALIVE), address(0), 0),
                    new Message.Announce(
                            0,
                            0,
                            -1,
                            Message.Announce.Kind.RETURNED,
                            List.of(member(id, Member.MAX_GENERATION, 0, Status.ALIVE)),
                            List.of()),
                    new Message.ConfirmRequest(name, 1000, Member.MAX_INCARNATION))) receive(2, message);
        }
        assertThat(node.members()).isEqualTo(before);
    }

    // ---- name conflicts ----

    private static Message admission(Member joiner, Member... others) {
        return new Message.Announce(0, 0, 0, Message.Announce.Kind.JOINED, List.of(joiner), List.of(others));
    }

    /** Returns a different process, at another address, with the name of member {@code id}. */
    private static Member sameNameProcess(int id, long generation) {
        return member(id, generation, 0, Status.ALIVE).withAddress(address(30), 0);
    }

    private static int pingSequence(List<Effect> effects, int target) {
        return sequence(findPing(effects, target));
    }

    @Test
    void aJoinerWithTheNameOfALiveMemberIsRejected() {
        addMembers(1, 2);
        List<Effect> sent = receive(30, new Message.Join(sameNameProcess(1, 2000), address(0), 0));
        assertThat(messages(sent, Message.Announce.class)).isEmpty();
        now += 40 * MS;
        assertThat(receive(1, new Message.Ack(pingSequence(sent, 1), node.digest())))
                .contains(send(30, new Message.NameConflict(member(1), LocalMember.HAS_PEERS_BONUS_MILLIS + 40)));
        assertThat(node.member("n1")).isEqualTo(member(1));
    }

    @Test
    void aRestartAtAnotherAddressTakesOverOnceTheOldAddressIsSilent() {
        addMembers(1, 2);
        List<Effect> sent = receive(30, new Message.Join(sameNameProcess(1, 500), address(0), 0));
        List<Effect> refused = handle(new Input.StreamFailed(address(1), pingSequence(sent, 1), CloseReason.REFUSED));
        assertThat(kinds(refused)).as("a firewall may have refused").isEmpty();
        List<Effect> timedOut = runUntil(now + LAN.maxProbeTimeoutNanos());
        assertThat(kinds(timedOut)).as("a relay may still reach it").isEmpty();
        List<Effect> silent = receive(2, new Message.Nack(pingSequence(sent, 1)));
        Member admitted = sameNameProcess(1, Generations.after(1000, 500));
        assertThat(admitted.generation()).isGreaterThan(1000);
        assertThat(silent).contains(send(30, admission(admitted, member(0), member(2))));
        assertThat(kinds(silent)).containsExactly(Kind.RESTARTED);
        assertThat(node.member("n1")).isEqualTo(admitted);
    }

    /** TCP delivers a join from before a partition when that heals, possibly long after its sender's refutation. */
    @Test
    void aDelayedJoinGivesItsSenderNoNewGeneration() {
        addMembers(1, 2);
        Member refuted = member(1, 1000, 3, Status.ALIVE);
        receive(1, new Message.MemberRecord(refuted));
        for (long end = now + 10 * SECOND; now < end; ) ackAllExcept(99, 99, new ArrayList<>());
        assertThat(receive(1, new Message.Join(member(1), address(0), 0)))
                .contains(send(1, new Message.MemberRecord(refuted)));
        assertThat(node.member(refuted.name())).isEqualTo(refuted);
    }

    @Test
    void aDelayedJoinWithAnOlderGenerationAndTheOtherAddressGivesItsSenderNoNewGeneration() {
        Address v6 = new Address(0x2001_0db8_0000_0000L, 1, address(1).port(), true);
        Member swapped = member(1).withAddress(v6, 1).withAlternateAddress(address(1));
        receive(1, new Update.Alive(swapped, 0));
        assertThat(receive(1, new Message.Join(member(1, 400, 0, Status.ALIVE), address(0), 0)))
                .contains(send(1, new Message.MemberRecord(swapped)));
        assertThat(node.member("n1")).isEqualTo(swapped);
    }

    @Test
    void aJoinerTakesANewGenerationOnlyIfAnEarlierProcessHadItsOwn() {
        receive(1, new Message.MemberRecord(member(0)));
        assertThat(node.self().generation()).isEqualTo(1000);
        receive(1, new Message.MemberRecord(member(0, 1000, 3, Status.FAILED)));
        assertThat(node.self().generation()).isEqualTo(1001);
    }

    @Test
    void aDelayedJoinFromBeforeAMemberSwappedItsAddressesKeepsItsGeneration() {
        Address v6 = new Address(0xFD00L << 48, 1, 7000, true);
        Member joiner = member(1).withAlternateAddress(v6);
        Member swapped = member(1).withAddress(v6, 1).withAlternateAddress(address(1));
        receive(1, new Update.Alive(swapped, 0));
        receive(2, failed(1, 1)); // so no probe can show that it still runs
        assertThat(status(1)).isEqualTo(Status.FAILED);

        List<Effect> effects = receive(1, new Message.Join(joiner, address(0), 0));

        assertThat(node.member("n1")).isEqualTo(swapped.withStatus(Status.FAILED, 1));
        assertThat(messages(effects, Message.MemberRecord.class)).hasSize(1);
    }

    @Test
    void aRestartWithAnEarlierClockGetsAHigherGeneration() {
        addMembers(1, 2);
        // It may also be a delayed join of the known process, so the joiner gets the record and decides.
        assertThat(receive(1, new Message.Join(member(1, 400, 0, Status.ALIVE), address(0), 0)))
                .contains(send(1, new Message.MemberRecord(member(1))));
        assertThat(node.member(member(1).name())).isEqualTo(member(1));
        receive(1, new Message.MemberRecord(member(0, 5000, 0, Status.ALIVE)));
        assertThat(node.self().generation()).isEqualTo(5001);
        List<Effect> effects = receive(2, admission(member(0, 7000, 0, Status.ALIVE)));
        assertThat(events(effects, MembershipEvent.SelfChanged.class))
                .containsExactly(new MembershipEvent.SelfChanged(
                        member(0, 7000, 0, Status.ALIVE), member(0, 5001, 0, Status.ALIVE)));
    }

    @Test
    void anEstablishedNodeWinsANameConflictRegardlessOfClocks() {
        addMembers(1);
        now = 100 * SECOND;
        List<Effect> all = receive(1, new Update.Alive(sameNameProcess(0, 5000), 2));
        Member winner = member(0, 5001, 0, Status.ALIVE);
        assertThat(all)
                .contains(send(30, new Message.NameConflict(winner, LocalMember.HAS_PEERS_BONUS_MILLIS + 100_000)));
        assertThat(node.self()).isEqualTo(winner);
        assertThat(events(
                        receive(30, new Message.NameConflict(sameNameProcess(0, 5000), 3_000)),
                        MembershipEvent.NameConflict.class))
                .containsExactly(
                        new MembershipEvent.NameConflict(winner, sameNameProcess(0, 5000), false, address(30)));
    }

    @Test
    void theLoserOfANameConflictJoinsOnceTheNameIsFree() {
        addMembers(1);
        List<Effect> lost = receive(
                1, new Message.NameConflict(sameNameProcess(0, 1000), LocalMember.HAS_PEERS_BONUS_MILLIS + 60_000));
        assertThat(events(lost, MembershipEvent.NameConflict.class))
                .containsExactly(
                        new MembershipEvent.NameConflict(sameNameProcess(0, 1000), member(0), true, address(1)));
        assertThat(node.members()).containsExactly(member(0));
        assertThat(receive(1, new Message.Ping(1, 0, 0))).isEmpty();
        List<Effect> later = runUntil(now + 20 * SECOND);
        assertThat(messages(later, Message.Ping.class)).isEmpty();
        assertThat(messages(later, Message.Join.class)).isNotEmpty();
        receive(1, admission(member(0, 1001, 0, Status.ALIVE), member(1)));
        assertThat(node.conflictingMember()).isNull();
        assertThat(node.members()).containsExactly(member(0, 1001, 0, Status.ALIVE), member(1));
    }

    @Test
    void aLoneNodeReclaimsItsNameAfterTheWinnerFallsSilent() {
        receive(30, new Message.NameConflict(sameNameProcess(0, 1000), 60_000));
        runUntil(now + 50 * SECOND);
        assertThat(node.conflictingMember()).isEqualTo(sameNameProcess(0, 1000));
        runUntil(now + 20 * SECOND);
        assertThat(node.conflictingMember()).isNull();
        assertThat(node.self().generation()).isEqualTo(1001);
    }

    @Test
    void aNameConflictBetweenEquallyOldNodesHasOneWinner() {
        Membership first = node(member(0));
        Membership other = node(sameNameProcess(0, 1000));
        List<Effect> replies = receive(first, 0, 30, new Message.NameConflict(other.self(), 0));
        for (Message.NameConflict reply : messages(replies, Message.NameConflict.class)) receive(other, 0, 0, reply);
        assertThat(first.conflictingMember() == null).isNotEqualTo(other.conflictingMember() == null);
    }

    @Test
    void aNodeSupersedesANewerGenerationOfItselfAtItsOwnAddress() {
        List<Effect> all = receive(1, new Update.Alive(member(0, 5000, 9, Status.ALIVE), 0));
        assertThat(node.self()).isEqualTo(member(0, 5001, 0, Status.ALIVE));
        assertThat(events(all, MembershipEvent.NameConflict.class)).isEmpty();
    }

    @Test
    void aSuspicionOfANewerGenerationIsNotANameConflict() {
        assertThat(receive(1, new Update.Suspect("n0", 5000, 0, "n1", 0))).isEmpty();
        assertThat(node.self()).isEqualTo(member(0));
    }

    // ---- status of others ----

    @Test
    void aFailureReportIsAcceptedWithTheReportersEvidence() {
        addMembers(1, 2);
        List<Effect> all = receive(2, failed(1, 0));
        MemberChanged change = events(all, MemberChanged.class).getFirst();
        assertThat(change.kind()).isEqualTo(Kind.FAILED);
        assertThat(change.before()).isEqualTo(member(1));
        Evidence evidence = change.evidence();
        assertThat(evidence.source()).isEqualTo("n9");
        assertThat(evidence.confirmers()).containsExactly("n8");
        assertThat(evidence.receivedFrom()).isEqualTo(address(2));
        assertThat(evidence.hops()).isEqualTo(4);
        assertThat(evidence.observations())
                .containsExactly(new Observation("n9", ProbeType.TCP, "", ProbeResult.REFUSED, -1, 12 * MS));
        assertThat(receive(2, failed(1, 0))).as("known already").isEmpty();
        assertThat(node.liveMembers()).isEqualTo(2);
    }

    @Test
    void aMemberThatFailsAsAProbeBeginsIsNotReplacedByItsOwnAck() {
        addMembers(1);
        List<Effect> tick;
        do tick = runUntil(node.nextDeadlineNanos());
        while (messages(tick, Message.Ping.class).isEmpty());
        assertThat(kinds(receive(2, failed(1, 0)))).containsExactly(Kind.FAILED);

        now += MS;
        List<Effect> acked = receive(1, new Message.Ack(sequence(findPing(tick, 1)), 0));

        assertThat(acked).hasAtLeastOneElementOfType(Effect.RttMeasured.class);
        assertThat(status(1)).isEqualTo(Status.FAILED);
    }

    @Test
    void aFailedMemberIsProbedWithBackoffAndReturnsWithANewerIncarnation() {
        addMembers(1);
        receive(2, failed(1, 0));
        List<Effect> first = runUntil(now + 600 * SECOND);
        int early = messages(first, Message.Ping.class).size();
        runUntil(now + 20_000 * SECOND);
        int late = messages(runUntil(now + 600 * SECOND), Message.Ping.class).size();
        assertThat(late).isBetween(10, 40); // a node without live peers probes once in 30 s
        assertThat(early).isGreaterThan(2 * late);
        assertThat(kinds(receive(1, new Update.Alive(member(1), 0))))
                .as("the same incarnation is stale")
                .isEmpty();
        assertThat(kinds(receive(1, new Update.Alive(member(1, 1000, 1, Status.ALIVE), 0))))
                .containsExactly(Kind.RETURNED);
    }

    @Test
    void aRestartWithoutAFailureIsReportedAsRestartedNotReturned() {
        addMembers(1, 2);
        assertThat(kinds(receive(1, new Update.Alive(member(1, 2000, 0, Status.ALIVE), 0))))
                .containsExactly(Kind.RESTARTED);
        assertThat(receive(2, failed(1, 99)))
                .as("about the previous generation")
                .isEmpty();
        receive(2, failed(2, 0));
        assertThat(kinds(receive(2, new Update.Alive(member(2, 2000, 0, Status.ALIVE), 0))))
                .containsExactly(Kind.RETURNED);
    }

    @Test
    void aChangeOfAddressOrTagsIsAnUpdate() {
        addMembers(1);
        Member moved = member(1).withAddress(address(31), 1);
        assertThat(kinds(receive(31, new Update.Alive(moved, 0)))).containsExactly(Kind.UPDATED);
        Member tagged = moved.withTags(Tags.of(Map.of("role", "db")), 2);
        assertThat(kinds(receive(31, new Update.Alive(tagged, 0)))).containsExactly(Kind.UPDATED);
        assertThat(node.members()).contains(tagged);
    }

    @Test
    void newTagsOrAddressesRaiseTheIncarnationOfThisNode() {
        Tags tags = Tags.of(Map.of("role", "db"));
        handle(new Input.CommandReceived(new MemberCommand.SetTags(tags)));
        assertThat(node.self()).isEqualTo(member(0).withTags(tags, 1));
        handle(new Input.CommandReceived(new MemberCommand.SetAddress(address(40))));
        assertThat(node.self()).isEqualTo(member(0).withTags(tags, 1).withAddress(address(40), 2));
    }

    @Test
    void aTombstoneBlocksStaleUpdatesUntilItIsReaped() {
        addMembers(1, 2);
        assertThat(kinds(receive(1, new Update.Left("n1", 1000, 1, "n1", 0)))).containsExactly(Kind.LEFT);
        assertThat(receive(2, new Update.Alive(member(1, 1000, 1, Status.ALIVE), 3)))
                .as("stale")
                .isEmpty();
        long left = now;
        assertThat(kinds(runUntil(left + LAN.tombstoneTimeoutNanos() - 1))).doesNotContain(Kind.REAPED);
        assertThat(kinds(runUntil(left + LAN.tombstoneTimeoutNanos()))).contains(Kind.REAPED);
        assertThat(node.why("n1")).isEmpty();
    }

    @Test
    void aReapedMemberIsNotResurrectedByAStaleUpdate() {
        addMembers(1, 2);
        Member left = member(1, 1000, 1, Status.LEFT);
        receive(1, new Update.Left("n1", 1000, 1, "n1", 0));
        runUntil(LAN.tombstoneTimeoutNanos());
        assertThat(receive(2, new Update.Alive(member(1), 3))).contains(send(2, new Message.MemberRecord(left)));
        assertThat(receive(2, new Message.MemberRecord(member(1, 1000, 0, Status.FAILED))))
                .containsExactly(send(2, new Message.MemberRecord(left)));
        assertThat(node.member("n1")).isNull();
        // The process still runs and refutes its removal, or starts again.
        assertThat(kinds(receive(1, new Update.Alive(member(1, 1000, 2, Status.ALIVE), 0))))
                .containsExactly(Kind.JOINED);
    }

    @Test
    @Tag("slow")
    void aMemberThatFailedThreeDaysAgoIsRemovedAndNoLongerProbed() {
        addMembers(1);
        receive(2, failed(1, 0));
        long day = 24 * 3600 * SECOND;
        assertThat(kinds(runUntil(3 * day - 1))).doesNotContain(Kind.LEFT);
        List<Effect> removed = runUntil(3 * day);
        assertThat(kinds(removed)).containsExactly(Kind.LEFT);
        assertThat(events(removed, MemberChanged.class).getFirst().evidence().reason())
                .contains("failed");
        assertThat(kinds(runUntil(4 * day))).containsExactly(Kind.REAPED);
        assertThat(messages(runUntil(5 * day), Message.Ping.class)).isEmpty();
    }

    @Test
    void reapFailedAfterSetsWhenAFailedMemberIsRemoved() {
        Membership configured = new Membership(member(0), LAN.reapFailedAfter(Duration.ofMinutes(1)), random(1));
        receive(configured, 0, 1, new Update.Alive(member(1), 0));
        receive(configured, 0, 2, failed(1, 0));
        configured.handle(new Input.Tick(), 60 * SECOND - 1, new ArrayList<>());
        assertThat(configured.member("n1")).isEqualTo(member(1, 1000, 0, Status.FAILED));
        configured.handle(new Input.Tick(), 60 * SECOND, new ArrayList<>());
        assertThat(configured.member("n1")).isEqualTo(member(1, 1000, 1, Status.LEFT));
    }

    @Test
    void onlyFailedMembersCanBeForcedToLeave() {
        addMembers(1, 2);
        receive(2, failed(1, 0));
        assertThat(handle(new Input.CommandReceived(new MemberCommand.ForceLeave("n2"))))
                .isEmpty();
        assertThat(kinds(handle(new Input.CommandReceived(new MemberCommand.ForceLeave("n1")))))
                .containsExactly(Kind.LEFT);
        assertThat(status(1)).isEqualTo(Status.LEFT);
    }

    @Test
    void theOldestFailedMemberIsReapedAtTheLimit() {
        for (int i = 100; i < 10_100; i++) receive(2, new Message.MemberRecord(member(i, 1000, 0, Status.FAILED)));
        addMembers(1);
        List<Effect> all = receive(2, failed(1, 0));
        assertThat(events(all, MemberChanged.class).getLast().member().name()).isEqualTo("n100");
        assertThat(kinds(all)).containsExactly(Kind.FAILED, Kind.REAPED);
        receive(2, new Message.MemberRecord(member(20_000, 1000, 0, Status.FAILED)));
        assertThat(node.members()).hasSize(10_001);
    }

    // ---- self-preservation, pauses, isolation ----

    @Test
    void selfPreservationDefersFailuresAndThenProbesEverySuspectAgain() {
        for (int i = 1; i <= 20; i++) addMembers(i);
        List<Effect> all = new ArrayList<>();
        for (int i = 1; i <= 9; i++) {
            all.addAll(receive(20, suspect(i, 0, "n20")));
            for (int reporter = 17; reporter <= 19; reporter++)
                all.addAll(receive(reporter, suspect(i, 0, "n" + reporter)));
        }
        assertThat(events(all, MembershipEvent.SelfPreservationStarted.class)).hasSize(1);
        assertThat(receive(20, failed(1, 0)))
                .as("a failure report is deferred too")
                .isEmpty();
        List<Effect> during = new ArrayList<>();
        while (now < 4 * SECOND) ackAllExcept(1, 9, during);
        assertThat(kinds(during)).doesNotContain(Kind.FAILED);
        receive(1, new Update.Alive(member(1, 1000, 1, Status.ALIVE), 0));
        // All members but n2..n9 ack, so that the node's own probes start no new suspicion.
        List<Effect> after = new ArrayList<>();
        while (now < 15 * SECOND
                && events(after, MembershipEvent.SelfPreservationEnded.class).isEmpty()) ackAllExcept(2, 9, after);
        assertThat(events(after, MembershipEvent.SelfPreservationEnded.class)).hasSize(1);
        assertThat(kinds(after)).doesNotContain(Kind.FAILED);
        long ended = now;
        List<Effect> finalProbes = new ArrayList<>();
        while (now < ended + 8 * SECOND) ackAllExcept(2, 9, finalProbes);
        for (int i = 2; i <= 9; i++) assertThat(status(i)).as("n" + i).isEqualTo(Status.FAILED);
        for (int i = 10; i <= 20; i++) assertThat(status(i)).as("n" + i).isEqualTo(Status.ALIVE);
    }

    @Test
    void selfPreservationEndsOnTimeAlthoughTheNodeProbesRarely() {
        for (int i = 1; i <= 20; i++) addMembers(i);
        handle(new Input.Paused(10 * SECOND));
        runUntil(SECOND); // the next probe is due nine periods after this one
        for (int i = 1; i <= 9; i++)
            for (int reporter = 17; reporter <= 20; reporter++) receive(reporter, suspect(i, 0, "n" + reporter));
        assertThat(events(runUntil(7 * SECOND), MembershipEvent.SelfPreservationEnded.class))
                .hasSize(1);
    }

    private void ackAllExcept(int first, int last, List<Effect> all) {
        List<Effect> step = runUntil(now + MS);
        all.addAll(step);
        for (Effect effect : step) {
            if (!(effect instanceof Effect.Send(ReturnAddress to, Message message))) continue;
            int id = (int) (to.address().low() & 0xFF);
            if (id >= first && id <= last) continue;
            if (message instanceof Message.Ping ping)
                all.addAll(handle(new Input.Received(to, new Message.Ack(ping.sequence(), node.digest()))));
            if (message instanceof Message.PingRequest request)
                all.addAll(handle(new Input.Received(to, new Message.Nack(request.sequence()))));
        }
    }

    @Test
    void aPauseRaisesTheLocalHealthScoreAndExtendsEverySuspicion() {
        addMembers(1, 2, 3, 4, 5);
        receive(2, suspect(1, 0, "n2"));
        now += 30 * SECOND;
        List<Effect> all = handle(new Input.Paused(30 * SECOND));
        assertThat(events(all, MembershipEvent.Paused.class))
                .containsExactly(new MembershipEvent.Paused(30 * SECOND, 8));
        assertThat(kinds(all)).doesNotContain(Kind.FAILED);
    }

    @Test
    void afterAPauseANodeAsksWhetherItWasSuspectedAndRefutesOnlyThen() {
        addMembers(1, 2, 3, 4, 5);
        now += 2 * SECOND;
        Message own = new Message.MemberRecord(node.self());
        assertThat(handle(new Input.Paused(2 * SECOND)))
                .filteredOn(effect ->
                        effect instanceof Effect.Send send && send.message().equals(own))
                .hasSize(3);
        assertThat(node.self().incarnation()).isZero();
        int score = node.localHealth();
        receive(1, new Message.MemberRecord(node.self().withStatus(Status.FAILED, 0)));
        assertThat(node.self().incarnation()).isOne();
        assertThat(node.localHealth()).as("the pause has been counted").isEqualTo(score);
    }

    @Test
    void anAckThatWaitedInTheSocketBufferIsSeenBeforeItsTimeout() {
        addMembers(1);
        Message.Ping ping = null;
        while (ping == null)
            for (Effect effect : runUntil(now + MS))
                if (effect instanceof Effect.Send send && send.message() instanceof Message.Ping sent) ping = sent;
        now += SECOND;
        List<Effect> all = new ArrayList<>(receive(1, new Message.Nack(0)));
        all.addAll(receive(1, new Message.Ack(ping.sequence(), 0)));
        all.addAll(handle(new Input.Tick()));
        assertThat(all).noneMatch(Effect.SendByStream.class::isInstance);
    }

    @Test
    void requestsForConfirmationOpenABoundedNumberOfConnections() {
        List<Effect> all = new ArrayList<>();
        for (int i = 1; i <= 200; i++) addMembers(i);
        for (int i = 2; i <= 200; i++) all.addAll(receive(1, new Message.ConfirmRequest("n" + i, 1000, 0)));
        assertThat(all).filteredOn(Effect.SendByStream.class::isInstance).hasSizeBetween(1, 32);
    }

    @Test
    void aSilentNetworkIsolatesANodeUntilTheFirstPacket() {
        addMembers(1, 2);
        List<Effect> all = runUntil(10 * SECOND);
        assertThat(events(all, MembershipEvent.Isolated.class)).hasSize(1);
        List<Effect> effects = receive(1, new Message.Nack(1));
        assertThat(events(effects, MembershipEvent.Rejoined.class)).hasSize(1);
        assertThat(events(runUntil(now + SECOND), MembershipEvent.Isolated.class))
                .isEmpty();
    }

    @Test
    void aNodeWithoutSeedsOrPeersIsNotIsolated() {
        assertThat(events(runUntil(60 * SECOND), MembershipEvent.Isolated.class))
                .isEmpty();
    }

    // ---- seeds ----

    @Test
    void aSeedHostnameIsResolvedAgainWithBackoffAndAlsoTriedOverTcp() {
        handle(new Input.CommandReceived(new MemberCommand.Join(List.of("seed.example:7000"))));
        List<Effect> hour = runUntil(3600 * SECOND);
        long resolves = hour.stream().filter(Effect.Resolve.class::isInstance).count();
        assertThat(resolves).isBetween(300L, 1000L); // without peers: every 8 s, with 50% jitter
        assertThat(handle(new Input.Resolved("seed.example", 7000, List.of(address(5)))))
                .contains(send(5, new Message.Join(member(0), address(5), 0)));
        List<Effect> next = runUntil(now + 20 * SECOND);
        assertThat(messages(next, Message.Join.class))
                .as("an address is contacted only after a lookup")
                .isEmpty();
        assertThat(handle(new Input.Resolved("seed.example", 7000, List.of())))
                .as("the name of a dead pod, whose last address may be a stranger's")
                .isEmpty();
        assertThat(handle(new Input.Resolved("seed.example", 7000, List.of(address(5)))))
                .anyMatch(Effect.SendByStream.class::isInstance);
        receive(5, new Message.Announce(0, 0, 0, Message.Announce.Kind.JOINED, List.of(member(0)), List.of(member(5))));
        List<Effect> effectsAfterJoin =
                new ArrayList<>(handle(new Input.Resolved("seed.example", 7000, List.of(address(5)))));
        for (long end = now + 60 * SECOND; now < end; ) ackAllExcept(99, 99, effectsAfterJoin);
        assertThat(messages(effectsAfterJoin, Message.Join.class))
                .as("it has joined")
                .isEmpty();
    }

    @Test
    void aNodeWhoseSeedsAreOnlyItselfIsNotJoining() {
        handle(new Input.CommandReceived(
                new MemberCommand.Join(List.of("127.0.1.1:7000", address(5).toString()))));
        assertThat(node.isJoining()).isTrue();
        handle(new Input.Received(
                ReturnAddress.datagram(Address.loopback(7000)), new Message.Join(member(0), address(0), 0)));
        assertThat(node.isJoining()).as("the other seed may be a real member").isTrue();
        handle(new Input.Received(ReturnAddress.datagram(address(5)), new Message.Join(member(0), address(0), 0)));
        assertThat(node.isJoining()).isFalse();
    }

    @Test
    void aJoinerReceivesAFewMembersAndItsOwnFailedRecord() {
        addMembers(1, 2);
        receive(2, failed(1, 0));
        List<Effect> all = receive(1, new Message.Join(member(1), address(0), 0));
        assertThat(all)
                .contains(
                        send(1, admission(member(1), member(0), member(2))),
                        send(1, new Message.MemberRecord(member(1, 1000, 0, Status.FAILED))));
    }

    // ---- anti-entropy ----

    @Test
    void equalTablesCostOneMessage() {
        addMembers(1, 2);
        int bits = 4;
        MemberTable same = new MemberTable();
        for (int i = 0; i <= 2; i++) same.add(member(i), Members.NO_PROVENANCE);
        assertThat(receive(1, new Message.SyncRequest(bits, TableDigest.buckets(same, bits))))
                .singleElement()
                .satisfies(e -> {
                    assertThat(((Effect.Send) e).message()).isInstanceOf(Message.SyncPull.class);
                    assertThat(((Message.SyncPull) ((Effect.Send) e).message()).nameTags())
                            .isEmpty();
                });
    }

    @Test
    void onlyDifferentRowsAreSent() {
        for (int i = 1; i <= 100; i++) addMembers(i);
        MemberTable remote = new MemberTable();
        for (int i = 0; i <= 100; i++) if (i != 50) remote.add(member(i), Members.NO_PROVENANCE);
        int bits = TableDigest.bits(100);
        List<Effect> all = receive(1, new Message.SyncRequest(bits, TableDigest.buckets(remote, bits)));
        List<Message.SyncSummary> summaries = messages(all, Message.SyncSummary.class);
        List<Message.MemberRecord> rows = messages(all, Message.MemberRecord.class);
        assertThat(summaries.size() + (rows.isEmpty() ? 0 : 1)).as("one bucket").isOne();
        if (!summaries.isEmpty())
            assertThat(summaries.getFirst().nameTags())
                    .contains(TableDigest.nameTag(MemberHashes.hash("n50")))
                    .hasSizeLessThan(20);
        int[] requested = {TableDigest.nameTag(MemberHashes.hash("n50"))};
        assertThat(receive(1, new Message.SyncPull(requested)))
                .containsExactly(send(1, new Message.MemberRecord(member(50))));
    }

    @Test
    void aFailureInAPeersTableCausesOnlyASuspicion() {
        addMembers(1, 2);
        List<Effect> all = receive(2, new Message.MemberRecord(member(1, 1000, 0, Status.FAILED)));
        assertThat(kinds(all)).isEmpty();
        assertThat(messages(all, Message.Ping.class)).as("probed immediately").hasSize(1);
        assertThat(all)
                .as("the member is sent its failed record, so that it can refute")
                .contains(send(1, new Message.MemberRecord(member(1, 1000, 0, Status.FAILED))));
        assertThat(status(1)).isEqualTo(Status.ALIVE);
    }

    @Test
    void aSuspicionInAPeersTableReachesTheSuspectAsASuspicion() {
        Message.MemberRecord suspicion = new Message.MemberRecord(member(1, 1000, 0, Status.SUSPECT));
        assertThat(receive(2, suspicion))
                .as("a failure would count toward its quarantine")
                .contains(send(1, suspicion))
                .doesNotContain(send(1, new Message.MemberRecord(member(1, 1000, 0, Status.FAILED))));
    }

    @Test
    void aStaleRecordGetsTheNewerOneInReply() {
        receive(1, new Update.Alive(member(1, 1000, 4, Status.ALIVE), 0));
        assertThat(receive(2, new Message.MemberRecord(member(1, 1000, 3, Status.ALIVE))))
                .containsExactly(send(2, new Message.MemberRecord(member(1, 1000, 4, Status.ALIVE))));
        assertThat(receive(2, new Message.MemberRecord(member(1, 1000, 4, Status.ALIVE))))
                .isEmpty();
    }

    // ---- leaving ----

    @Test
    void aLeavingNodeAnnouncesItForThreeRoundsAndThenStops() {
        addMembers(1, 2);
        List<Effect> first = handle(new Input.CommandReceived(new MemberCommand.Leave()));
        assertThat(first.stream().filter(Effect.Gossip.class::isInstance)).hasSize(2);
        assertThat(receive(1, new Message.Ping(1, 0, 0)))
                .as("a leaving node does not ack")
                .isEmpty();
        List<Effect> all = runUntil(now + 3 * LAN.gossipIntervalNanos());
        assertThat(all).endsWith(new Effect.LeaveDone());
        assertThat(node.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(receive(1, suspect(0, 0, "n1"))).isEmpty();
    }

    @Test
    void aLoneNodeLeavesImmediately() {
        assertThat(handle(new Input.CommandReceived(new MemberCommand.Leave()))).endsWith(new Effect.LeaveDone());
    }
}
