package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdvertisedHostIT {
    @Test
    void findsInterfacesAndHosts() throws Exception {
        String loopback = NetworkInterface.getByInetAddress(InetAddress.getByName("127.0.0.1"))
                .getName();
        assertThat(AdvertisedHost.find(loopback, 7946).address()).isEqualTo(Address.loopback(7946));
        assertThat(AdvertisedHost.find("localhost", 7946).address().isLoopback())
                .isTrue();
        assertThatThrownBy(() -> AdvertisedHost.find("no-such-host.invalid", 7946))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("or a known host");
    }

    @Test
    void followsAddressChangesButNotRoundRobinOrder() {
        Address one = Address.ipv4(1, 1);
        Address two = Address.ipv4(2, 1);
        List<List<Address>> answers = List.of(List.of(), List.of(two, one), List.of(), List.of(two));
        AdvertisedHost name = new AdvertisedHost(answers::get, one);
        assertThat(name.refresh()).as("two addresses, ours among them").isFalse();
        assertThat(name.refresh()).as("the name server is down").isFalse();
        assertThat(name.refresh()).isTrue();
        assertThat(name.address()).isEqualTo(two);
    }
}
