package dev.grapevine.agent.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Service;
import dev.grapevine.agent.http.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ExternalRecordTest {
    private static final Service BARE = Service.named("db");

    @Test
    void aServiceSurvivesStorage() {
        Service full = BARE.address("db.example.org")
                .port(5432)
                .expiry(Duration.ofMinutes(1))
                .taggedAddresses(Map.of("wan", new Service.Endpoint("192.0.2.1", 0)));
        for (Service service : List.of(BARE, full)) {
            ExternalRecord record = new ExternalRecord.OfService(service, List.of("ping"));
            assertThat(Json.read(Json.write(record), ExternalRecord.class)).isEqualTo(record);
        }
    }

    @Test
    void storedZerosAreAbsentValues() {
        String stored = """
                {"id": "db", "name": "db", "address": "", "port": 0, "tags": [], "metadata": {}, "weight": 1,
                 "warningWeight": 1, "taggedAddresses": {}, "checks": [], "expiry": "PT0S"}
                """;
        assertThat(Json.read(stored.getBytes(UTF_8), Service.class)).isEqualTo(BARE);
    }
}
