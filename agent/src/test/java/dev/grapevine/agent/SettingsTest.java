package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsTest {
    @ParameterizedTest
    @CsvSource({
        "GRAPEVINE_DATA_DIR, x, 1",
        "GRAPEVINE_TAGS, x, 1",
        "GRAPEVINE_HTTP_PORT, 8500, 1",
        "GRAPEVINE_DATA_DIRECTORY, x, 0",
        "GRAPEVINE_OPTS, -Xmx1g, 0",
        "GRAPEVINE_SERVICE_HOST, 192.0.2.1, 0",
        "GRAPEVINE_UI_PORT_8500_TCP_PROTO, tcp, 0",
        "GRAPEVINE_UI_PORT, tcp://192.0.2.1:8500, 0",
        "HOME, x, 0"
    })
    void aVariableThatSetsNothingIsNamed(String variable, String value, int unknown) {
        assertThat(Settings.of(Map.of(), null, Map.of(variable, value)).unknownVariables())
                .hasSize(unknown);
    }
}
