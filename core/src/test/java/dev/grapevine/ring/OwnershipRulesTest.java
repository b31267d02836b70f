package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.Handoff.Progress;
import dev.grapevine.ring.OwnerTable.Participant;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who may own which slots. */
@Tag("mutation")
class OwnershipRulesTest {
    private static OwnerTable table(String... names) {
        return new OwnerTable(
                Stream.of(names).map(name -> new Participant(name, 1, "")).toList());
    }

    @Test
    void aNewcomerWaitsForExactlyTheSlotsThatASilentParticipantMayHold() {
        OwnerTable table = table("early", "late", "newcomer", "silent");
        List<Progress> progress = List.of(
                new Progress(2, 4, null), new Progress(3, 4, null), new Progress(4, 4, null), new Progress(1, 2, null));
        assertThat(Handoff.available(Slots.all(), table, 2, progress))
                .isEqualTo(Slots.all().filter(slot -> table.outranks(0, 3, slot)));
    }

    @Test
    void aMemberWithoutWeightOrWithoutTheRingsQuorumOwnsNothing() {
        RingMembers members = RingMembers.of(
                FixedContext.RING,
                List.of(
                        FixedContext.participant(1, 3, 1),
                        FixedContext.participant(2, 3, 0),
                        FixedContext.participant(3, 0, 1)));
        assertThat(members.owners(OwnerTable.EMPTY).participants())
                .extracting(Participant::name)
                .containsExactly("n1");
        assertThat(members.misconfiguration(3, true)).contains("not exclusive at n3");
    }

    @Test
    void theLastParticipantOwnsEverySlot() {
        OwnSlots own = new OwnSlots();
        assertThat(own.in(table("a", "b"), "a", 1).size()).isLessThan(Slots.COUNT);
        assertThat(own.in(table("a"), "a", 1)).isEqualTo(Slots.all());
    }

    @Test
    void ownSlotsFollowAChangeOfWeightOrName() {
        OwnSlots own = new OwnSlots();
        OwnerTable table = table("c");
        own.in(table, "a", 1);
        assertThat(own.in(table, "a", 3)).isEqualTo(new OwnSlots().in(table, "a", 3));
        assertThat(own.in(table, "b", 3)).isEqualTo(new OwnSlots().in(table, "b", 3));
    }

    @Test
    void aVoterThatMayBeGivingUpItsEntryDoesNotCountForAChangeOfVoters() {
        List<Process> voters = List.of(new Process("a", 1), new Process("b", 2), new Process("c", 3));
        List<Configuration.Entry> entries = voters.stream()
                .limit(2)
                .map(voter -> new Configuration.Entry(voter, 1, FixedContext.ATTRIBUTES, 1, 1))
                .toList();
        Planner planner = new Planner(
                new Configuration(1, 1, 1, 3, voters, "", entries, Attributes.NO_ARBITER, 0), 1, Limits.DEFAULT);
        planner.onJoin(3, report("c"));
        planner.onJoin(4, report("d"));
        Supplier<List<Process>> next = () -> planner.plan(voters.getLast(), Set.of(1L), Set.of(), Set.of(2L, 3L), false)
                .voters();
        assertThat(next.get()).as("b alone has the records of a group").isEqualTo(voters);
        planner.onReport(2, report(""));
        assertThat(next.get()).contains(new Process("d", 4));
    }

    private static RingMessage.Report report(String joinAs) {
        return new RingMessage.Report(joinAs, 1, FixedContext.ATTRIBUTES, false, false, false, false);
    }

    @Test
    void aRepeatedPrepareGetsItsPromiseAgain() {
        Voter voter = new Voter(1);
        voter.onConfiguration(
                new Configuration(1, 1, 1, 1, List.of(new Process("a", 1)), "", List.of(), Attributes.NO_ARBITER, 0),
                1,
                0);
        voter.onPrepare(new RingMessage.Prepare(1, 7), 0);
        assertThat(voter.onPrepare(new RingMessage.Prepare(1, 7), 0)).isInstanceOf(RingMessage.Promise.class);
    }

    @Test
    void aBusyMemberIsStillBusyAfterDecoding() {
        var busy = new RingMessage.PollReply(
                1, new Process("a", 1), 1, FixedContext.ATTRIBUTES, 1, 1, RingMessage.PollReply.BUSY);
        Fields out = Fields.growingWriter();
        busy.visitFields(out);
        assertThat(busy.visitFields(Fields.reader(ByteBuffer.wrap(out.toByteArray()))))
                .isEqualTo(busy);
    }
}
