package dev.grapevine.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.LocalServices.StoredService;
import dev.grapevine.agent.Registration.CheckSpec;
import dev.grapevine.agent.http.Json;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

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
            ''                         | this is no JSON object
            null                       | this is no JSON object
            []                         | this is no JSON object
            {} {}                      | this is more than one JSON value
            {"Tags": [                 | this is no JSON: Unexpected end-of-input
            {"Port": 4294967376}       | the field Port has a wrong value
            {"Name": {}}               | the field Name has a wrong value
            {"Tags": "a"}              | the field Tags has a wrong value
            {"Check": {"Args": [[]]}}  | the field Check.Args has a wrong value
            """)
    void saysWhatIsWrong(String text, String sentence) {
        assertThatIllegalArgumentException().isThrownBy(() -> read(text)).withMessageStartingWith(sentence);
    }

    @Test
    void refusesWhatIsNestedTooDeeply() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read("[".repeat(1_000) + "]".repeat(1_000)))
                .withMessageContaining("depth");
    }

    /** Earlier versions wrote and read the file of services with Jackson's mapper. */
    @Test
    void agreesWithJacksonsMapper() {
        JsonMapper mapper = JsonMapper.shared();
        StoredService[] saved = {new StoredService(read(WEB), null, List.of(new Check("id", "name", Health.WARNING, "\"slow\"\n")))};
        assertThat(Json.read(mapper.writeValueAsBytes(saved), StoredService[].class)).isEqualTo(saved);
        assertThat(mapper.readValue(Json.write(List.of(saved)), StoredService[].class)).isEqualTo(saved);
        Object plain = Json.object("a", List.of(1, 2L, 0.5, Double.NaN, BigInteger.TEN.pow(19)), "b/", null, "c", true);
        assertThat(Json.write(plain)).isEqualTo(mapper.writeValueAsBytes(plain));
    }
}
