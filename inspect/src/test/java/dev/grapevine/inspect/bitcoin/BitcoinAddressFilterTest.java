package dev.grapevine.inspect.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BitcoinAddressFilterTest {
    @ParameterizedTest
    @CsvSource({
        "10.0.0.1, false",
        "fc00::1, false",
        "fdff::1, false",
        "100.64.0.0, false",
        "100.127.255.255, false",
        "100.63.255.255, true",
        "100.128.0.0, true",
        "2001:db8::1, true"
    })
    void privateBitcoinAddressesAreRecognized(String ip, boolean isPublic) {
        assertThat(BitcoinAddressFilter.isPublic(Objects.requireNonNull(Address.parse(ip, 8333))))
                .isEqualTo(isPublic);
    }
}
