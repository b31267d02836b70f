package dev.grapevine.agent.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class FilterTest {
    @Test
    void aQuotedTextMayBeAsLongAsARequest() {
        Filter filter = Filter.parse("Name == \"" + "x\\\"".repeat(10_000) + "\"");
        assertThat(filter.matches(Map.of("Name", "x\"".repeat(10_000)))).isTrue();
        assertThat(filter.matches(Map.of("Name", "x"))).isFalse();
    }
}
