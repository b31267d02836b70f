package dev.grapevine.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules of membership that whole-cluster tests reach seldom or late. */
@Tag("mutation")
class MembershipRulesTest {
    private static final long SECOND = 1_000_000_000L;
    private static final MembershipSettings LAN = MembershipSettings.of(Profile.LAN);

    @Test
    void anAddressBelongsToTheAliveMemberRatherThanToALaterSuspect() {
        MemberTable table = new MemberTable();
        Member alive = Members.member(1, 1000, 0, Status.ALIVE);
        table.add(alive, Members.NO_PROVENANCE);
        table.add(Members.member(2, 2000, 0, Status.SUSPECT).withAddress(alive.address(), 0), Members.NO_PROVENANCE);
        assertThat(table.addresses.memberAt(alive.address())).isEqualTo(alive);
    }

    /** The one that is leaving still waits for acks. But it may be the earlier of the two, so the other gets its turn. */
    @Test
    void anAddressBelongsToAMemberThatHasJustLeftUntilAFailedOneIsProbedThere() {
        MemberTable table = new MemberTable();
        Member failed = Members.member(1, 1000, 0, Status.FAILED);
        Member left = Members.member(2, 2000, 0, Status.LEFT).withAddress(failed.address(), 0);
        MemberState probed = table.state(table.add(failed, Members.NO_PROVENANCE));
        probed.probedNanos = SECOND;
        table.add(left, new Provenance(2 * SECOND, null, 0));
        assertThat(table.addresses.memberAt(left.address())).isEqualTo(left);

        probed.probedNanos = 3 * SECOND;
        assertThat(table.addresses.memberAt(left.address())).isEqualTo(failed);
    }

    @Test
    void retransmissionsGrowWithTheLogarithmOfTheClusterSize() {
        int unit = LAN.retransmitLimit(4);
        assertThat(unit).isPositive();
        assertThat(IntStream.of(5, 99, 100, 1_000).map(LAN::retransmitLimit))
                .containsExactly(2 * unit, 2 * unit, 3 * unit, 4 * unit);
    }

    @Test
    void aNodeWhoseSeedsNeverAnswerReportsItsIsolation() {
        Membership node = new Membership(Members.member(0), LAN, Members.random(1));
        List<Membership.Effect> effects = new ArrayList<>();
        var join = new MemberCommand.Join(List.of(Members.address(1).toString()));
        node.handle(new Membership.Input.CommandReceived(join), 0, effects);
        for (long now = 0; now < 120 * SECOND; now += SECOND) node.handle(new Membership.Input.Tick(), now, effects);
        assertThat(effects)
                .anyMatch(effect -> effect instanceof Membership.Effect.Publish(MembershipEvent.Isolated isolated));
    }
}
