package dev.grapevine.node.management;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ManagementHandlerTest {
    @ParameterizedTest
    @CsvSource({"10.0.0.6, true, false", "10.0.0.5, true, true", "127.0.0.1, true, true", "10.0.0.6, false, true"})
    void aMemberThatAcceptsPlaintextTrustsOnlyItsOwnHost(String from, boolean acceptsPlaintext, boolean isTrusted) {
        Address own = Objects.requireNonNull(Address.parse("10.0.0.5", 7946));
        assertThat(ManagementHandler.callerOf(
                                Objects.requireNonNull(Address.parse(from, 50_000)), null, own, acceptsPlaintext)
                        .isTrusted())
                .isEqualTo(isTrusted);
    }
}
