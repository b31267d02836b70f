package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.DrivenNode.LAN;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Of two processes with one name, exactly one keeps it. */
@Tag("mutation")
class NameConflictTest {
    private static DrivenNode processAt(int addressId) {
        DrivenNode node = new DrivenNode(member(0).withAddress(address(addressId), 0), LAN);
        node.learnOf(member(1));
        return node;
    }

    /** Returns the claim to the name with which {@code node} answers a join of {@code rival}. */
    private static Message.NameConflict claim(DrivenNode node, DrivenNode rival) {
        Member joiner = rival.membership.self();
        node.receive(
                joiner.address(),
                new Message.Join(joiner, node.membership.self().address(), 0));
        return node.sentTo(joiner.address(), Message.NameConflict.class).getLast();
    }

    private static void deliver(Message.NameConflict claim, DrivenNode to) {
        to.receive(claim.other().address(), claim);
    }

    @Test
    void ofTwoProcessesOfTheSameAgeOnlyOneYields() {
        DrivenNode low = processAt(10);
        DrivenNode high = processAt(20);
        Message.NameConflict ofLow = claim(low, high);
        Message.NameConflict ofHigh = claim(high, low);
        deliver(ofLow, high);
        deliver(ofHigh, low);
        assertThat(high.membership.conflictingMember()).isNull();
        assertThat(low.membership.conflictingMember()).isEqualTo(high.membership.self());
    }

    @Test
    void theOlderProcessAnswersAClaimSoThatTheYoungerYields() {
        DrivenNode older = processAt(10);
        older.runFor(5 * INTERVAL);
        DrivenNode younger = processAt(20);
        deliver(claim(younger, older), older);
        for (var answer : older.sentTo(address(20), Message.NameConflict.class)) deliver(answer, younger);
        assertThat(older.membership.conflictingMember()).isNull();
        assertThat(younger.membership.conflictingMember()).isEqualTo(older.membership.self());
    }

    /** A member that still lists the loser admits it at once, and the winner challenges it again. */
    @Test
    void theLoserWaitsBeforeItJoinsAgain() {
        DrivenNode older = processAt(10);
        older.runFor(5 * INTERVAL);
        DrivenNode younger = processAt(20);
        deliver(claim(older, younger), younger);
        assertThat(younger.membership.conflictingMember()).isNotNull();
        assertThat(younger.sentTo(address(1), Message.Join.class)).isEmpty();
        younger.runFor(LAN.seedRetryNanos());
        assertThat(younger.sentTo(address(1), Message.Join.class)).isNotEmpty();
    }

    @Test
    void aLoneMemberKeepsItsNameWhenTheJoinerSwapsItsTwoAddresses() {
        DrivenNode seed = new DrivenNode(member(0).withAddress(address(10), 0), LAN);
        seed.runFor(5 * INTERVAL);
        Address v6 = Address.parse("2001:db8::20", 7946);
        Member joiner = member(0).withAddress(address(20), 0).withAlternateAddress(v6);
        seed.receive(address(20), new Message.Join(joiner, address(10), 0));
        seed.receive(v6, new Message.NameConflict(joiner.withAddress(v6, 1).withAlternateAddress(address(20)), 0));
        assertThat(seed.membership.conflictingMember()).isNull();
    }

    /** Over TCP, and through a NAT, a join does not come from the address that the joiner advertises. */
    @ParameterizedTest
    @CsvSource({"5, 1, 20", "1, 5, 20", "5, 1, 21", "1, 5, 21"})
    void ofTwoLoneProcessesTheSeedKeepsTheNameWhateverTheirAgesAndSourceAddresses(
            int seedAge, int joinerAge, int joinerSource) {
        DrivenNode seed = new DrivenNode(member(0).withAddress(address(10), 0), LAN);
        DrivenNode joiner = new DrivenNode(member(0).withAddress(address(20), 0), LAN);
        seed.runFor(seedAge * INTERVAL);
        joiner.runFor(joinerAge * INTERVAL);
        seed.receive(address(joinerSource), new Message.Join(joiner.membership.self(), address(10), 0));
        for (var claim : seed.sentTo(address(20), Message.NameConflict.class)) joiner.receive(address(11), claim);
        for (var answer : joiner.sentTo(address(10), Message.NameConflict.class)) deliver(answer, seed);
        assertThat(seed.membership.conflictingMember()).isNull();
        assertThat(joiner.membership.conflictingMember()).isEqualTo(seed.membership.self());
        assertThat(seed.events(MembershipEvent.NameConflict.class)).hasSize(1);
    }

    @Test
    void aProcessThatWasPausedYieldsToItsReplacement() {
        DrivenNode paused = DrivenNode.withPeers(2);
        paused.runFor(60 * DrivenNode.INTERVAL);
        paused.handle(new Membership.Input.Paused(30 * DrivenNode.INTERVAL));
        Member replacement = member(0).withAddress(address(9), 0);
        paused.receive(address(9), new Message.NameConflict(replacement, LocalMember.HAS_PEERS_BONUS_MILLIS + 10_000));
        assertThat(paused.membership.conflictingMember()).isEqualTo(replacement);
    }
}
