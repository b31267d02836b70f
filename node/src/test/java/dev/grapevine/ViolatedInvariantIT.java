package dev.grapevine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.internal.Invariant;
import dev.grapevine.internal.InvariantViolation;
import dev.grapevine.recorder.Recorder;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.runtime.Binding;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.MachineObserver;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ViolatedInvariantIT {
    record Withdraw(int amount) implements Command {}

    /** Confirms a withdrawal before it notices the overdraft. */
    private static final class Account implements Machine {
        volatile int balance = 10;

        @Override
        public void handle(Input input, long nowNanos, Effects effects) {
            if (!(input instanceof Input.CommandReceived(long id, Withdraw(int amount)))) return;
            int rest = balance - amount;
            balance = rest;
            effects.add(new Effect.Complete(id, rest));
            Invariant.check(rest >= 0, "an account is never overdrawn");
        }

        @Override
        public long nextDeadlineNanos() {
            return Long.MAX_VALUE;
        }
    }

    @TempDir
    Path directory;

    @Test
    void theMachineStopsWithoutEffectAndTheInputIsRecorded() throws IOException {
        Account account = new Account();
        Recorder recorder = Recorder.open(RecorderSettings.in(directory), "account", "a", 1, new Withdraw(0));
        try (recorder;
                Binding binding = Environment.current().bind("a", Address.loopback(0), TransportMode.AUTO);
                Driver driver = binding.run(recorder.wrap(account), DriverSettings.named("a"), MachineObserver.NONE)) {
            assertThat(driver.command(new Withdraw(3)))
                    .succeedsWithin(Clusters.TIMEOUT)
                    .isEqualTo(7);
            for (CompletableFuture<Object> result :
                    List.of(driver.command(new Withdraw(8)), driver.command(new Withdraw(-100))))
                assertThat(result)
                        .failsWithin(Clusters.TIMEOUT)
                        .withThrowableOfType(ExecutionException.class)
                        .withMessageContaining("a is closed");
            assertThat(driver.closed()).succeedsWithin(Clusters.TIMEOUT);
            assertThat(driver.violation()).hasMessage("an account is never overdrawn");
            assertThat(account.balance).isEqualTo(-1);
        }
        assertThat(recorded()).contains(InvariantViolation.class.getName());
    }

    @Test
    void healthNamesTheInvariantAndTheRecordingIsWritten() {
        try (Grapevine node = Clusters.local("a").record(directory).start()) {
            node.state()
                    .lwwMap("config", Codec.STRING)
                    .put("the last key", "value")
                    .join();
            ExtensionHost.of(node).driver().abort(new AssertionError("an account is never overdrawn"));

            Clusters.eventually("the node stops", node::isClosed);
            assertThat(node.health().isLive()).isFalse();
            assertThat(node.health()
                            .reason(NodeHealth.Kind.CLOSED)
                            .orElseThrow()
                            .message())
                    .contains("an account is never overdrawn", "a bug in Grapevine");
            Clusters.eventually("the recording is written", () -> recorded().contains("the last key"));
        }
    }

    private String recorded() {
        StringBuilder bytes = new StringBuilder();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList())
                bytes.append(Files.readString(file, ISO_8859_1));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return bytes.toString();
    }
}
