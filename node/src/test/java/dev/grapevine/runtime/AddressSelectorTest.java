package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The addresses that serf 0.9.4 advertised in network namespaces; {@code >} marks the interface of the default route.
 */
class AddressSelectorTest {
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
        List<AddressSelector> all = new ArrayList<>();
        for (String address : addresses.split(" ")) {
            String[] parts = address.replace(">", "").split("/");
            all.add(new AddressSelector(
                    InetAddress.getByName(parts[0]), Integer.parseInt(parts[1]), address.startsWith(">")));
        }
        AddressSelector best = AddressSelector.best(all);
        assertThat(best == null ? null : best.ip().getHostAddress()).isEqualTo(chosen);
    }
}
