package dev.grapevine.node.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.NodeHealth;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.runtime.Binding;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.MachineObserver;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EventLoopWatchdogIT {
    private static final class Idle implements Machine {
        @Override
        public void handle(Input input, long nowNanos, Effects effects) {}

        @Override
        public long nextDeadlineNanos() {
            return Long.MAX_VALUE;
        }
    }

    @Test
    void aBlockedLoopIsReportedAndAnIdleOneIsNot() throws IOException {
        CompletableFuture<Void> gate = new CompletableFuture<>();
        CompletableFuture<Void> entered = new CompletableFuture<>();
        try (Binding binding = Environment.current().bind("a", Address.loopback(0), TransportMode.AUTO);
                Driver driver = binding.run(new Idle(), DriverSettings.named("a"), MachineObserver.NONE)) {
            EventLoopWatchdog watchdog = new EventLoopWatchdog(driver);
            driver.executor().execute(() -> driver.read(() -> entered.complete(null) && gate.join() == null));
            entered.join();
            for (int second = 0; second <= HealthMonitor.STALL_SECONDS; second++) watchdog.onSecond();
            NodeHealth blocked = new NodeHealth(watchdog.reasons(), Duration.ZERO, false);
            gate.complete(null);
            assertThat(blocked.isLive()).isFalse();
            await().until(() -> watchdog.reasons().isEmpty());
        }
    }
}
