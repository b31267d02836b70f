package dev.grapevine.agent.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.Json;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InventoryTest {
    private static final long SECOND = 1_000_000_000L;

    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(1, 1);

    private final AtomicLong time = new AtomicLong();
    private final Inventory inventory =
            new Inventory(changes -> {}, new ServicePublisher(cluster.node(0)), Duration.ofMinutes(1), time::get);

    /** Registers a service whose check is critical, and tests that port or, without one, has a TTL. */
    private HealthCheck register(int port, boolean fromFile) {
        Map<String, Object> check = port == 0
                ? Map.of("TTL", "10s", "DeregisterCriticalServiceAfter", "1m")
                : Map.of("TCP", "web:" + port, "Interval", "10s", "DeregisterCriticalServiceAfter", "1m");
        Registration service = Json.convertStrictly(Map.of("Name", "web", "Check", check), Registration.class);
        inventory.putService(service, fromFile);
        inventory.putCheck(CheckDefinition.of(service, false).getFirst(), fromFile, null);
        return inventory.checksOf("web").getFirst();
    }

    // A service that has crashed is back just before its minute ends. It registers only once, and its check runs later.
    @ParameterizedTest
    @CsvSource({"80, 80", "80, 81", "0, 0"})
    void aServiceThatRegistersAgainIsNotRemovedForTheFailureOfItsPredecessor(int portBefore, int portAfter) {
        register(portBefore, false);
        time.set(59 * SECOND);

        HealthCheck check = register(portAfter, false);

        assertThat(check.health()).isEqualTo(Health.CRITICAL);
        assertThat(check.shouldDeregister(61 * SECOND)).isFalse();
        assertThat(check.shouldDeregister(120 * SECOND)).isTrue();
    }

    @Test
    void aReloadThatChangesNothingGivesACriticalServiceNoMoreTime() {
        register(80, true);
        time.set(59 * SECOND);
        assertThat(register(80, true).shouldDeregister(61 * SECOND)).isTrue();
    }
}
