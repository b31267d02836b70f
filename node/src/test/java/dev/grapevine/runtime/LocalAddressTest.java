package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In the tables {@code >} marks the interface of the default route. */
class LocalAddressTest {
    /** The addresses that serf 0.9.4 advertised in network namespaces. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "172.17.0.1/16 >10.1.1.1/24, 10.1.1.1",
        ">10.1.1.1/24 192.168.1.1/24, 10.1.1.1",
        ">10.1.1.9/24 >172.16.1.1/16, 172.16.1.1",
        ">8.8.4.4/24 10.1.1.1/24 192.168.0.1/16, 192.168.0.1",
        "10.1.1.1/24 192.168.1.1/24, 10.1.1.1",
        "fd00::2/64 >100.64.2.2/24, 100.64.2.2",
        ">8.8.4.4/24,",
        ">169.254.2.2/24,"
    })
    void choosesTheSameAddressAsSerf(String addresses, String chosen) throws Exception {
        LocalAddress best = LocalAddress.chooseLikeMemberlist(parse(addresses));
        assertThat(best == null ? null : best.ip().getHostAddress()).isEqualTo(chosen);
    }

    @ParameterizedTest(name = "{0}, toward the seeds {1}")
    @CsvSource({
        "172.17.0.1/16/docker0 >8.8.4.4/24/eth0,, 8.8.4.4",
        ">8.8.4.4/24/eth0 198.18.0.1/15/eth1, 198.18.0.1, 198.18.0.1",
        "172.17.0.1/16/docker0 >2001:db8::1/64/eth0,, 2001:db8::1",
        "172.17.0.1/16/docker0 2001:db8::1/64/eth0, 2001:db8::1, 2001:db8::1",
        "fd00::1/64/eth0 10.0.0.1/24/eth0,, 10.0.0.1 fd00::1",
        "fd00::1/64/eth0 >10.0.0.1/24/eth0, fd00::1, fd00::1 10.0.0.1",
        ">10.0.0.1/24/eth0 10.1.0.1/24/eth1 fd00::1/64/eth1, fd00::1, fd00::1 10.1.0.1",
        "10.0.0.1/24/eth0 >2001:db8::1/64/eth1, 10.0.0.1, 10.0.0.1 2001:db8::1"
    })
    void prefersTheAddressThatReachesTheSeeds(String addresses, String towardSeeds, String chosen) throws Exception {
        List<InetAddress> sources = towardSeeds == null ? List.of() : List.of(InetAddress.getByName(towardSeeds));
        assertThat(LocalAddress.preferred(parse(addresses), sources))
                .extracting(local -> local.withPort(1).host())
                .containsExactly(chosen.split(" "));
    }

    private static List<LocalAddress> parse(String addresses) throws Exception {
        List<LocalAddress> all = new ArrayList<>();
        for (String address : addresses.split(" ")) {
            String[] parts = address.replace(">", "").split("/");
            all.add(new LocalAddress(
                    InetAddress.getByName(parts[0]),
                    parts.length > 2 ? parts[2] : "eth0",
                    Integer.parseInt(parts[1]),
                    address.startsWith(">")));
        }
        return all;
    }
}
