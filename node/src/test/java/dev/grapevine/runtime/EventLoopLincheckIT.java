package dev.grapevine.runtime;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every accepted task runs, also in a race with {@code close()}. The loop has no timer, so a lost wake-up leaves it asleep.
 * This is a stress test, since the model checker cannot schedule a thread that blocks in a selector.
 */
@Tag("long")
public class EventLoopLincheckIT {
    private final EventLoop loop;

    public EventLoopLincheckIT() throws IOException {
        loop = EventLoop.start("stressed");
    }

    @Operation
    public boolean run() throws Exception {
        var done = new CompletableFuture<Boolean>();
        return loop.submit(() -> done.complete(true)) && done.get(10, TimeUnit.SECONDS);
    }

    @Operation(runOnce = true)
    public void close() {
        loop.close();
    }

    @Validate
    public void tearDown() {
        loop.close();
    }

    public static class Model {
        private boolean open = true;

        public boolean run() {
            return open;
        }

        public void close() {
            open = false;
        }
    }

    @Test
    void acceptedTasksRun() {
        new StressOptions()
                .iterations(10)
                .invocationsPerIteration(200)
                .threads(3)
                .actorsBefore(0)
                .actorsPerThread(6)
                .actorsAfter(1)
                .minimizeFailedScenario(false)
                .sequentialSpecification(Model.class)
                .check(getClass());
    }
}
