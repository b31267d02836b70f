package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TcpTransportTest {
    private final Simulation sim = ToyMachine.cluster(3, 1);
    private final EventLog log = EventLog.of(sim);
    private final Host client = sim.hosts().get(0);
    private final Host server = sim.hosts().get(1);

    private void open(int bytes, boolean thenClose) {
        sim.runFor(Duration.ofMillis(1));
        sim.command(client, new ToyMachine.Open(server.address(), bytes, thenClose));
    }

    @Test
    void allBytesArriveAndBothSidesClose() {
        open(1_000_000, true);
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.lines)
                .containsSubsequence(
                        "0 StreamEvent[description=connected]", "1 StreamEvent[description=ended after 1000000]")
                .contains(
                        "1 StreamEvent[description=accepted 10.0.0.1]",
                        "0 StreamEvent[description=closed REMOTE]",
                        "1 StreamEvent[description=closed REMOTE]");
    }

    @Test
    void lossDelaysAStreamAndLosesNothing() {
        sim.network().link(Link.LAN.loss(0.2));
        open(1_000_000, true);
        sim.runFor(Duration.ofSeconds(50));
        assertThat(log.lines).contains("1 StreamEvent[description=ended after 1000000]");
    }

    @Test
    void aDrainedStreamIsReported() {
        open(10, false);
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.lines).contains("0 StreamEvent[description=drained]");
    }

    @Test
    void crashedHostRefusesAndPoweredOffHostTimesOut() {
        sim.runFor(Duration.ofMillis(1));
        sim.crash(server);
        open(10, true);
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.lines).containsExactly("0 StreamEvent[description=closed REFUSED]");
        sim.powerOff(server);
        open(10, true);
        sim.runFor(Duration.ofSeconds(4));
        assertThat(log.lines).hasSize(1);
        sim.runFor(Duration.ofSeconds(2));
        assertThat(log.lines).contains("0 StreamEvent[description=closed TIMED_OUT]");
    }

    @Test
    void anAddressWithoutAHostTimesOut() {
        sim.runFor(Duration.ofMillis(1));
        sim.command(client, new ToyMachine.Open(Address.ipv4(0x0B00_0001, 1), 1, true));
        sim.runFor(Duration.ofSeconds(6));
        assertThat(log.lines).containsExactly("0 StreamEvent[description=closed TIMED_OUT]");
    }

    @Test
    void aCrashResetsOpenStreams() {
        open(10, false);
        sim.runFor(Duration.ofSeconds(1));
        sim.crash(server);
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.lines).contains("0 StreamEvent[description=closed RESET]");
    }

    @Test
    void partitionStallsAStreamUntilItHeals() {
        open(10, true);
        Partition partition = Partition.split(3, 3);
        sim.network().partition(partition);
        sim.runFor(Duration.ofSeconds(2));
        assertThat(log.count("accepted")).isZero();
        sim.network().heal(partition);
        sim.runFor(Duration.ofSeconds(3));
        assertThat(log.lines).contains("1 StreamEvent[description=ended after 10]");
    }

    @Test
    void blockedDatagramsLeaveStreamsOpen() {
        sim.network().partition(Partition.split(3, 3), Partition.Scope.UDP);
        open(10, true);
        sim.command(client, new ToyMachine.Publish(1));
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.lines).contains("1 StreamEvent[description=ended after 10]");
        assertThat(log.count("Received")).isEqualTo(1);
    }

    private void write(int bytes) {
        sim.command(client, new ToyMachine.Write(1, bytes));
        sim.runFor(Duration.ofSeconds(1));
    }

    private void connect() {
        open(10, false);
        sim.runFor(Duration.ofSeconds(1));
    }

    @Test
    void aRejectingFirewallRefusesNewStreamsAndResetsOpenOnes() {
        connect();
        sim.network().partition(new Partition.Everywhere(), Partition.Scope.TCP_REJECTED);
        open(10, false);
        write(10);
        assertThat(log.lines)
                .contains("0 StreamEvent[description=closed REFUSED]", "0 StreamEvent[description=closed RESET]");
        assertThat(log.count("1 StreamEvent[description=closed")).isZero();
    }

    @Test
    void aHostThatReturnsAfterAPowerCutResetsAStreamThatIsWrittenTo() {
        connect();
        sim.powerOff(server);
        sim.restart(server);
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.count("closed")).isZero();
        write(10);
        assertThat(log.lines).contains("0 StreamEvent[description=closed RESET]");
    }

    @Test
    void aHostThatReturnsAfterAPowerCutResetsAStreamWhoseBytesWereInFlight() {
        connect();
        sim.command(client, new ToyMachine.Write(1, 10));
        sim.runFor(Duration.ofNanos(1));
        sim.powerOff(server);
        sim.runFor(Duration.ofSeconds(2));
        assertThat(log.count("closed")).isZero();
        sim.restart(server);
        sim.runFor(Duration.ofSeconds(2));
        assertThat(log.lines).contains("0 StreamEvent[description=closed RESET]");
    }

    @Test
    void aHostThatTakesOverAnAddressResetsTheStreamsOfItsPredecessor() {
        connect();
        sim.swapAddresses(server, sim.hosts().get(2));
        write(10);
        assertThat(log.lines).contains("0 StreamEvent[description=closed RESET]");
    }

    @Test
    void aSidecarPassesAStreamOnAfterTheFirstBytesAndHidesItsSource() {
        sim.addSidecar(server);
        open(0, false);
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.lines).containsExactly("0 StreamEvent[description=connected]");
        write(10);
        assertThat(log.lines).contains("1 StreamEvent[description=accepted 127.0.0.6]");
    }

    @Test
    void aSidecarAcceptsStreamsWhileTheProcessIsDown() {
        sim.addSidecar(server);
        sim.runFor(Duration.ofMillis(1));
        sim.crash(server);
        connect();
        assertThat(log.lines)
                .containsSubsequence("0 StreamEvent[description=connected]", "0 StreamEvent[description=closed RESET]");
    }

    @Test
    void aStreamNeedsACommonAddressFamily() {
        sim.move(server, IpStack.IPV6.addresses(1));
        connect();
        assertThat(log.lines).containsExactly("0 StreamEvent[description=closed UNREACHABLE]");
        sim.move(client, IpStack.DUAL.addresses(0));
        connect();
        assertThat(log.lines).contains("1 StreamEvent[description=accepted 2001:db8::1]");
    }

    @Test
    void anIdleStreamIsClosed() {
        open(10, false);
        sim.runFor(Duration.ofSeconds(59));
        assertThat(log.count("closed")).isZero();
        sim.runFor(Duration.ofSeconds(3));
        assertThat(log.count("closed")).isEqualTo(2);
    }

    @Test
    void bandwidthDelaysBytes() {
        sim.bandwidth(client, 100_000);
        open(1_000_000, true);
        sim.runFor(Duration.ofSeconds(9));
        assertThat(log.count("ended")).isZero();
        sim.runFor(Duration.ofSeconds(3));
        assertThat(log.lines).contains("1 StreamEvent[description=ended after 1000000]");
    }
}
