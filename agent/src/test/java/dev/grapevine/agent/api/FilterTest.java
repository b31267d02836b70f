package dev.grapevine.agent.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.agent.http.HttpException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FilterTest {
    record Check(String status) {}

    record Document(
            String name,
            int port,
            boolean enabled,
            String notes,
            List<String> tags,
            List<Check> checks,
            List<Check> results,
            Map<String, String> labels,
            Map<String, String> meta) {}

    private static final Document SERVICE = named("web server");

    private static Document named(String name) {
        return new Document(
                name,
                80,
                true,
                "",
                List.of("v1", "blue"),
                List.of(),
                List.of(new Check("passing"), new Check("critical")),
                Map.of(),
                Map.of("zone", "a", "a.b", "c"));
    }

    private static Predicate<Object> parse(String expression) {
        return Filter.parse(expression, Document.class);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            Port == 80                                | true
            Port==81                                  | false
            Port != 81                                | true
            Port != 80                                | false
            Enabled == true                           | true
            Name == "web server"                      | true
            Name == `web server`                      | true
            Name == web                               | false
            meta.zone == a                            | true
            Meta.ZONE == a                            | false
            Meta["a.b"] == c                          | true
            Results.Status == critical                | true
            Results.Status != critical                | true
            Results.Status == warning                 | false
            Checks.Status != critical                 | false
            Enabled == T                              | true
            Name matches `^\\w+ `                      | true
            Meta.zone == A                            | false
            Meta.missing == a                         | false
            Meta.missing != a                         | true
            Notes is empty                            | true
            Checks is empty                           | true
            Labels is empty                           | true
            Meta.missing is empty                     | true
            Tags is empty                             | false
            Meta is not empty                         | true
            Checks is not empty                       | false
            v1 in Tags                                | true
            v in Tags                                 | false
            zone in Meta                              | true
            a in Meta                                 | false
            serv in Name                              | true
            v2 not in Tags                            | true
            v1 not in Tags                            | false
            Tags contains blue                        | true
            Tags contains "and"                       | false
            Tags not contains red                     | true
            Tags not contains blue                    | false
            Name matches "b s.r"                      | true
            Name matches "^server"                    | false
            Name not matches "^server"                | true
            Name not matches "^web"                   | false
            not Port == 80                            | false
            not not Port == 80                        | true
            Port == 80 and v1 in Tags                 | true
            Port == 80 and v2 in Tags                 | false
            Port == 81 or v1 in Tags                  | true
            Port == 81 or v2 in Tags                  | false
            Port == 80 or Port == 81 and Port == 82   | true
            (Port == 80 or Port == 81) and Port == 82 | false
            not Port == 81 and Port == 82             | false
            not (Port == 81 and Port == 82)           | true
            """)
    void evaluatesEveryOperator(String expression, boolean expected) {
        assertThat(parse(expression).test(SERVICE)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Port",
                "Missing is empty",
                "Results.Statuss == passing",
                "Port == eighty",
                "Tags == v1",
                "Port ==",
                "Port = 80",
                "Port > 80",
                "Tags is full",
                "(Port == 80",
                "Port == 80)",
                "Port == 80 and",
                "Name == \"open",
                "Name matches \"(\""
            })
    void rejectsAMalformedExpression(String expression) {
        assertThatThrownBy(() -> parse(expression))
                .isInstanceOfSatisfying(
                        HttpException.class, e -> assertThat(e.status).isEqualTo(400));
    }

    @Test
    void rejectsExcessiveNesting() {
        assertThatThrownBy(() -> parse("not ".repeat(100) + "Port == 80")).hasMessageContaining("nested too deeply");
    }

    @Test
    void aQuotedStringMayBeAsLongAsARequest() {
        Predicate<Object> filter = parse("Name == \"" + "x\\\"".repeat(10_000) + "\"");
        assertThat(filter.test(named("x\"".repeat(10_000)))).isTrue();
        assertThat(filter.test(named("x"))).isFalse();
    }
}
