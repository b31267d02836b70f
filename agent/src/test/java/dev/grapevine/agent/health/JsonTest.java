package dev.grapevine.agent.health;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.agent.http.Json;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonTest {
    private static final String WEB = """
            {"NAME": "wéb", "Port": "80", "Tags": ["a", 1.10, null], "Meta": {"a_b": true}, "Weights": {"Passing": ""},
             "Connect": {"unknown": [{}]},
             "Checks": [{"service_id": "x", "TLSSkipVerify": true, "Header": {"A": ["b"]}, "HTTP": "http://x"}]}""";

    private static Registration read(String text) {
        return Json.read(text.getBytes(UTF_8), Registration.class);
    }

    @Test
    void readsNamesAndValuesAsClientsSpellThem() {
        Registration web = read(WEB);
        assertThat(web.name()).isEqualTo("wéb");
        assertThat(web.port()).isEqualTo(80);
        assertThat(web.tags()).containsExactly("a", "1.10", null);
        assertThat(web.meta()).isEqualTo(Map.of("a_b", "true"));
        assertThat(web.weights()).isEqualTo(new Registration.Weights(null, null));
        CheckSpec check = web.allChecks().getFirst();
        assertThat(check.serviceId()).isEqualTo("x");
        assertThat(check.tlsSkipVerify()).isTrue();
        assertThat(check.header()).isEqualTo(Map.of("A", List.of("b")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                         | expected a single JSON object
            null                       | expected a single JSON object
            []                         | expected a single JSON object
            {} {}                      | expected a single JSON object
            {"Tags": [                 | invalid JSON: Unexpected end-of-input
            {"Port": 4294967376}       | invalid value for field Port
            {"Name": {}}               | invalid value for field Name
            {"Tags": "a"}              | invalid value for field Tags
            {"Check": {"Args": [[]]}}  | invalid value for field Check.Args
            """)
    void namesTheProblem(String text, String message) {
        assertThatIllegalArgumentException().isThrownBy(() -> read(text)).withMessageStartingWith(message);
    }

    @Test
    void rejectsExcessiveNesting() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read("{\"Connect\": " + "[".repeat(1_000) + "]".repeat(1_000) + "}"))
                .withMessageContaining("depth");
    }
}
