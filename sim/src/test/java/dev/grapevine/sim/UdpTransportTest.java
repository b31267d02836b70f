package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UdpTransportTest {
    private final Simulation sim = ToyMachine.cluster(3, 1);
    private final Host first = sim.hosts().get(0);
    private final Host second = sim.hosts().get(1);
    private final Host third = sim.hosts().get(2);
    private final List<Address> sources = new ArrayList<>();

    @BeforeEach
    void recordSources() {
        sim.onEvent(new Observer() {
            @Override
            public void handling(long atNanos, Host host, Input input) {
                if (input instanceof Input.Datagram datagram) sources.add(datagram.from());
            }
        });
        sim.runFor(Duration.ofMillis(1));
    }

    /** Sends a datagram and returns the source address that its receiver saw; nothing if it was dropped. */
    private List<Address> send(Host from, Address to, int bytes) {
        sources.clear();
        sim.command(from, new ToyMachine.Send(to, bytes));
        sim.runFor(Duration.ofMillis(10));
        return List.copyOf(sources);
    }

    @Test
    void anMtuLimitDropsLargerDatagramsOnItsPathsUntilItHeals() {
        Partition tunnel = new Partition.Pair(0, 1);
        sim.network().limitMtu(tunnel, 1_252);
        assertThat(send(first, second.address(), 1_252)).hasSize(1);
        assertThat(send(first, second.address(), 1_253)).isEmpty();
        assertThat(send(second, first.address(), 1_253)).isEmpty();
        assertThat(send(first, third.address(), 1_253)).hasSize(1);
        sim.network().heal(tunnel);
        assertThat(send(first, second.address(), 1_253)).hasSize(1);
    }

    @Test
    void equalPartitionsHealSeparately() {
        Partition noTcp = new Partition.Everywhere();
        sim.network().partition(new Partition.Everywhere(), Partition.Scope.UDP);
        sim.network().partition(noTcp, Partition.Scope.TCP).heal(noTcp);
        assertThat(send(first, second.address(), 1)).isEmpty();
    }

    @Test
    void aFlowFromBehindAPortMappingHasAPortThatOnlyItsPeerCanAnswerForAWhile() {
        sim.addPortMapping(first);
        Address translated = send(first, second.address(), 1).getFirst();
        assertThat(translated).isEqualTo(first.address().withPort(40_000));
        assertThat(send(second, translated, 1)).hasSize(1);
        assertThat(send(third, translated, 1)).isEmpty();
        sim.runFor(Duration.ofSeconds(30));
        assertThat(send(second, translated, 1)).isEmpty();
    }

    @Test
    void aFlowToAPublishedPortIsAnsweredFromThatPort() {
        sim.addPortMapping(first);
        assertThat(send(second, first.address(), 1)).hasSize(1);
        assertThat(send(first, second.address(), 1)).containsExactly(first.address());
    }

    @Test
    void aDatagramLeavesFromTheAddressOfItsFamily() {
        sim.move(first, IpStack.DUAL.addresses(0));
        sim.move(second, IpStack.IPV6.addresses(1));
        assertThat(send(first, second.address(), 1))
                .containsExactly(first.addresses().getLast());
        assertThat(send(first, third.address(), 1)).containsExactly(first.address());
        assertThat(send(second, first.addresses().getLast(), 1)).hasSize(1);
        assertThat(send(second, first.address(), 1)).isEmpty();
    }
}
