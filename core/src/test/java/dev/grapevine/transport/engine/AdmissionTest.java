package dev.grapevine.transport.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.core.PeerIdentity;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AdmissionTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            *.orders.svc,          a,   A.Orders.svc,              true
            *.orders.svc,          a,   a.orders-svc,              false
            *.orders.svc,          a,   a.orders.svc.other,        false
            *.orders.svc,          a,   spiffe://x/a.orders.svc,   false
            *.orders.svc,          a,   someone@a.orders.svc,      false
            spiffe://x/ns/*/web,   a,   spiffe://x/ns/prod/web,    true
            spiffe://x/ns/*/web,   a,   spiffe://x/ns/a/b/web,     false
            spiffe://x/web,        a,   spiffe://x/WEB,            false
            {name}.svc,            a,   a.svc,                     true
            {name}.svc,            b,   a.svc,                     false
            {name}.svc,            *,   a.svc,                     false
            {name}.svc,            a,   *.svc,                     false
            """)
    void aPatternMatchesAWholeName(String pattern, String member, String alternativeName, boolean matches) {
        TlsPeer peer = new TlsPeer(member, new PeerIdentity("", List.of("other", alternativeName), 1));
        List<String> none = List.of();
        assertThat(new Admission(List.of(pattern), none, "").check(peer, 0))
                .isEqualTo(matches ? null : Refusal.NOT_ALLOWED);
        assertThat(new Admission(none, List.of(pattern), "").check(peer, 0)).isEqualTo(matches ? Refusal.DENIED : null);
        assertThat(new Admission(none, none, pattern).check(peer, 0)).isEqualTo(matches ? null : Refusal.WRONG_NAME);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.1.0.0/16", "fd12:3456::/48", "example.org/orders", "*/orders"})
    void aSubnetOrAUriWithoutItsSchemeIsRejectedBecauseItWouldDenyNobody(String pattern) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Admission.checked(List.of(pattern)))
                .withMessageContaining(pattern);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.1.*", "fd12::1", "spiffe://example.org/16", "*://example.org/*", "a/b@example.org"})
    void aPatternThatCanMatchIsAccepted(String pattern) {
        assertThat(Admission.checked(List.of(pattern))).containsExactly(pattern);
    }
}
