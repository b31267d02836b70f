package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.ReplicationProgress;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that node names stay unique across restarts, clock errors, address changes and name conflicts. */
class NodeIdentityTest {
    private static final int NODES = 5;
    private static final long SEED = 11;

    private final Simulation sim = Simulation.of(SEED);
    private MembershipSettings settings = MembershipSettings.of(Profile.LAN);

    private MachineFactory named(String name) {
        return start -> machine(name, start, start.address());
    }

    private Machine machine(String name, BootContext start, Address address) {
        return TestNodes.node(name, start, address, settings, null);
    }

    private Host add(String name) {
        Host host = sim.add(named(name));
        sim.runFor(Duration.ofMillis(10));
        return host;
    }

    private CommandResult join(Host host, Host seed) {
        return sim.command(host, new MemberCommand.Join(List.of(seed.address().toString())));
    }

    private void cluster() {
        for (int i = 0; i < NODES; i++) join(add("n" + i), sim.hosts().get(0));
        sim.runFor(Duration.ofSeconds(10));
        assertConverged();
    }

    private static NodeMachine node(Host host) {
        if (host.machine() instanceof NodeMachine node) return node;
        throw new AssertionError(host + " is down");
    }

    /** Asserts that every node sees five live members and agrees with n2 about n2. */
    private void assertConverged() {
        assertConverged(sim.hosts().get(2));
    }

    private void assertConverged(Host second) {
        for (Host host : sim.hosts()) {
            if (host.machine() == null || node(host).membership().conflictingMember() != null) continue;
            assertThat(node(host).membership().liveMembers()).isEqualTo(NODES);
            assertThat(node(host).membership().member("n2"))
                    .isEqualTo(node(second).membership().self());
        }
    }

    @ParameterizedTest(name = "stopped by {0}, seed n{1}")
    @CsvSource({"LEAVE, 0", "CRASH, 0", "LEAVE, 2", "CRASH, 2", "CRASH, 4"})
    void duplicateNameIsRejectedWithoutAffectingTheOriginal(String end, int seed) {
        cluster();
        Member before = node(sim.hosts().get(2)).membership().self();
        Host duplicate = add("n2");
        CommandResult joined = join(duplicate, sim.hosts().get(seed));
        sim.runFor(Duration.ofSeconds(3));
        assertThat(joined.rejectionMessage())
                .contains(duplicate.address().toString(), before.address().toString(), "name conflict");
        assertConverged();
        if (end.equals("LEAVE")) sim.command(duplicate, new MemberCommand.Leave());
        else sim.crash(duplicate);
        sim.runFor(Duration.ofMinutes(2));
        assertConverged();
        assertThat(node(sim.hosts().get(2)).membership().self()).isEqualTo(before);
    }

    /** If updates rode on the replies to a join, the joiner would learn of members, and gossip its own record to them. */
    @Test
    void aDuplicateWithUpdatesOfItsOwnStaysOutOfAClusterThatIsGossiping() {
        cluster();
        Member before = node(sim.hosts().get(2)).membership().self();
        // It advertises another address than it sends from, so that the seed replies to its join at once.
        Host duplicate = sim.add(start -> machine("n2", start, start.address().withPort(7000)));
        sim.command(duplicate, new MemberCommand.SetTags(Tags.of(Map.of("role", "copy"))));
        sim.command(sim.hosts().get(0), new MemberCommand.SetTags(Tags.of(Map.of("role", "seed"))));
        join(duplicate, sim.hosts().get(0));
        sim.runFor(Duration.ofMinutes(1));
        assertThat(node(duplicate).membership().conflictingMember()).isNotNull();
        assertThat(node(sim.hosts().get(2)).membership().self()).isEqualTo(before);
        assertConverged();
    }

    @Test
    void aMemberKeepsItsNameAlthoughAFirewallRejectsTcp() {
        cluster();
        sim.network().partition(Partition.split(NODES, NODES), Partition.Scope.TCP_REJECTED);
        Member before = node(sim.hosts().get(2)).membership().self();
        join(add("n2"), sim.hosts().get(0));
        sim.runFor(Duration.ofMinutes(1)); // in some of its attempts the refusal overtakes the member's ack
        assertThat(node(sim.hosts().get(2)).membership().self()).isEqualTo(before);
        assertConverged();
    }

    @ParameterizedTest(name = "first node is joining: {0}")
    @ValueSource(booleans = {false, true})
    void seedWinsNameConflictBetweenTwoSingleNodes(boolean waiting) {
        Host first = add("n2");
        if (waiting) sim.command(first, new MemberCommand.Join(List.of("10.9.9.9:7946")));
        sim.runFor(Duration.ofMinutes(1));
        Host second = add("n2");
        CommandResult joined = join(second, first);
        sim.runFor(Duration.ofSeconds(3));
        assertThat(joined.rejectionMessage())
                .contains(first.address().toString(), second.address().toString(), "name conflict");
        assertThat(node(first).membership().conflictingMember()).isNull();
    }

    @ParameterizedTest(name = "its address changes meanwhile: {0}")
    @ValueSource(booleans = {false, true})
    void rejectedNodeJoinsAfterTheOriginalStops(boolean moves) {
        cluster();
        Host second = add("n2");
        join(second, sim.hosts().get(0));
        sim.runFor(Duration.ofSeconds(3));
        if (moves) {
            Address newAddress = Address.ipv4((int) second.address().low() + 100, 7946);
            sim.move(second, newAddress);
            sim.command(second, new MemberCommand.SetAddress(newAddress));
        }
        sim.crash(sim.hosts().get(2));
        sim.runFor(Duration.ofSeconds(30));
        assertThat(node(second).membership().conflictingMember()).isNull();
        assertThat(node(second).membership().self().address()).isEqualTo(second.address());
        assertConverged(second);
    }

    @ParameterizedTest(name = "clock moved by {0} ms, elsewhere {1}, down for {2} s")
    @CsvSource({
        "-3600000, false, 0",
        "3600000, false, 0",
        "-3600000, true, 0",
        "3600000, true, 0",
        "0, true, 0",
        "-3600000, true, 60",
        "-3600000, false, 60",
        "-1, false, 0",
        "-100000000000, true, 0"
    })
    @Tag("slow")
    void restartedNodeReclaimsItsNameDespiteClockSkew(long offset, boolean elsewhere, int downSeconds) {
        cluster();
        Host host = sim.hosts().get(2);
        long generation = node(host).membership().self().generation();
        sim.crash(host);
        sim.runFor(Duration.ofSeconds(downSeconds));
        sim.setWallOffset(host, offset);
        if (elsewhere) sim.move(host, Address.ipv4(0x0A00_0099, 7946));
        sim.restart(host);
        sim.runFor(Duration.ofMillis(1));
        StateKey early = StateKey.nodeState("n2", "early");
        LocalWrite first = write(host, early);
        LocalWrite second = write(host, early);
        LocalWrite shared = write(host, StateKey.shared("map", "key"));
        join(host, sim.hosts().get(0));
        sim.runFor(Duration.ofSeconds(2));
        assertConverged();
        assertThat(node(host).membership().self().generation()).isGreaterThan(generation);
        for (LocalWrite update : List.of(first, second, shared, write(host, StateKey.nodeState("n2", "late")))) {
            CommandResult replicated = sim.command(host, new StateCommand.AwaitReplication(update, -1));
            sim.runFor(Duration.ofSeconds(20));
            assertThat(replicated.result()).isInstanceOf(ReplicationProgress.class);
        }
        for (Host observer : sim.hosts())
            assertThat(node(observer).state().store().get(early).hasValue()).isTrue();
    }

    private LocalWrite write(Host host, StateKey key) {
        CommandResult written = sim.command(host, new StateCommand.Write(key, new byte[] {1}, null, false));
        sim.runFor(Duration.ofMillis(1));
        return (LocalWrite) written.result();
    }

    @ParameterizedTest(name = "the minority includes n{0}")
    @ValueSource(ints = {1, 4})
    @Tag("slow")
    void nameConflictAcrossPartitionHasOneWinner(int peer) {
        cluster();
        Partition partition =
                new Partition.Groups(peer == 1 ? new int[] {0, 0, 1, 1, 1, 0} : new int[] {0, 0, 1, 0, 1, 0});
        sim.network().partition(partition);
        sim.runFor(Duration.ofSeconds(60));
        Host replacement = add("n2");
        join(replacement, sim.hosts().get(0));
        sim.runFor(Duration.ofSeconds(60));
        assertThat(node(replacement).membership().conflictingMember()).isNull();
        sim.network().heal(partition);
        sim.runFor(Duration.ofMinutes(3));
        Host old = sim.hosts().get(2);
        boolean oldStays = node(old).membership().conflictingMember() == null;
        assertThat(node(replacement).membership().conflictingMember() == null).isNotEqualTo(oldStays);
        assertConverged(oldStays ? old : replacement);
    }

    @ParameterizedTest(name = "the seed itself: {0}")
    @ValueSource(booleans = {false, true})
    void multihomedNodeAdvertisesItsReachableAddress(boolean isSeed) {
        Address elsewhere = Address.ipv4(0xAC10_0001, 7946);
        if (!isSeed) cluster();
        Host host = sim.add(start -> machine("two", start, elsewhere));
        sim.runFor(Duration.ofMillis(10));
        sim.command(host, new MemberCommand.SetListenAddresses(List.of(elsewhere, host.address())));
        if (isSeed) join(add("other"), host);
        else join(host, sim.hosts().get(0));
        sim.runFor(Duration.ofSeconds(3));
        for (Host observer : sim.hosts())
            assertThat(node(observer).membership().member("two").address()).isEqualTo(host.address());
    }

    @Test
    void aNodeKeepsItsAddressWhileThatIsAmongItsListenAddresses() {
        cluster();
        Host host = sim.hosts().get(2);
        Address other = Address.ipv4(1, 7946);
        Address v6 = new Address(0xFD00L << 48, 1, 7946, true);
        sim.command(host, new MemberCommand.SetListenAddresses(List.of(other, v6, host.address())));
        sim.runFor(Duration.ofSeconds(3));
        Member seen = node(sim.hosts().get(0)).membership().member("n2");
        assertThat(seen.address()).isEqualTo(host.address());
        assertThat(seen.alternateAddress()).isEqualTo(v6);

        sim.command(host, new MemberCommand.SetListenAddresses(List.of(host.address())));
        sim.runFor(Duration.ofSeconds(3));
        assertThat(node(sim.hosts().get(0)).membership().member("n2").alternateAddress())
                .isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNodeWhoseAddressChangesStaysAMember(boolean knowsAtOnce) {
        cluster();
        Host host = sim.hosts().get(2);
        Address old = host.address();
        Address newAddress = Address.ipv4((int) old.low() + 100, old.port());
        Address elsewhere = Address.ipv4(0xAC10_0001, old.port());
        sim.command(host, new MemberCommand.SetListenAddresses(List.of(elsewhere, old)));
        sim.move(host, newAddress);
        if (!knowsAtOnce) { // its other address seems good until a peer reports where its packets come from
            sim.command(host, new MemberCommand.SetAddress(elsewhere));
            sim.runFor(Duration.ofSeconds(30));
        }
        sim.command(host, new MemberCommand.SetListenAddresses(List.of(elsewhere, newAddress)));
        sim.runFor(Duration.ofSeconds(30));
        for (Host observer : sim.hosts()) {
            Member member = node(observer).membership().member("n2");
            assertThat(member.address()).isEqualTo(newAddress);
            assertThat(member.status()).isEqualTo(Status.ALIVE);
        }
    }

    @Test
    @Tag("slow")
    void failedMemberIsReapedAfterThreeDays() {
        assertThat(settings.reapFailedAfterNanos()).isEqualTo(Duration.ofDays(3).toNanos());
        Duration hour = Duration.ofMinutes(TestRuns.size(2, 60)); // an ordinary build compresses time
        settings = settings.reapFailedAfter(hour.multipliedBy(72));
        cluster();
        sim.crash(sim.hosts().get(2));
        sim.runFor(hour.multipliedBy(48));
        for (Host host : sim.hosts())
            if (host.machine() != null)
                assertThat(node(host).membership().member("n2").status()).isEqualTo(Status.FAILED);
        sim.runFor(hour.multipliedBy(24).plusHours(2)); // the tombstone timeout is not compressed
        for (Host host : sim.hosts())
            if (host.machine() != null)
                assertThat(node(host).membership().member("n2")).isNull();
    }
}
