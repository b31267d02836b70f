package dev.grapevine.agent.health;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
class CheckRunnerIT {
    /** How many generations of threads may descend from this one, before the next fails as at the process's limit. */
    private static final InheritableThreadLocal<Integer> GENERATIONS = new InheritableThreadLocal<>() {
        @Override
        protected Integer childValue(Integer parent) {
            if (parent == 0) throw new OutOfMemoryError("unable to create native thread");
            return parent - 1;
        }
    };

    /** Without a result, a check would keep its status and never run again. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1}) // the worker, or the thread of the probe itself
    void aProbeThatGetsNoThreadFailsAndTheTicksGoOn(int generations) throws IOException, InterruptedException {
        BlockingQueue<CheckResult> results = new LinkedBlockingQueue<>();
        BlockingQueue<Long> laterTicks = new LinkedBlockingQueue<>();
        AtomicBoolean isFirst = new AtomicBoolean(true);
        try (ServerSocket service = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
                CheckRunner runner = new CheckRunner()) {
            String definition = "{\"TCP\": \"127.0.0.1:" + service.getLocalPort() + "\", \"Interval\": \"1s\"}";
            CheckSpec spec = Json.read(definition.getBytes(UTF_8), CheckSpec.class);
            runner.onTick(() -> {
                if (!isFirst.getAndSet(false)) {
                    laterTicks.add(runner.nowNanos());
                    return;
                }
                GENERATIONS.set(generations);
                try {
                    runner.probe(spec, results::add);
                } finally {
                    GENERATIONS.remove();
                }
            });

            laterTicks.take();
            CheckResult result = results.take();
            assertThat(result.health()).isEqualTo(Health.CRITICAL);
            assertThat(result.output()).contains("unable to create native thread");
        }
    }

    /** Each run would leave further processes, which count toward the same limit. */
    @Test
    void aScriptWhoseOutputGetsNoThreadIsKilled() throws Exception {
        String definition = "{\"Args\": [\"sleep\", \"20\"], \"Interval\": \"1s\"}";
        CheckSpec spec = Json.read(definition.getBytes(UTF_8), CheckSpec.class);
        List<ProcessHandle> before = ProcessHandle.current().children().toList();
        CompletableFuture<CheckResult> result = new CompletableFuture<>();
        try (CheckRunner runner = new CheckRunner()) {
            GENERATIONS.set(1);
            try {
                runner.probe(spec, result::complete);
            } finally {
                GENERATIONS.remove();
            }

            assertThat(result.get().output()).contains("unable to create native thread");
            for (ProcessHandle child : ProcessHandle.current().children().toList())
                if (!before.contains(child)) child.onExit().get(5, TimeUnit.SECONDS);
        }
    }
}
