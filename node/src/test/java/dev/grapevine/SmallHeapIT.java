package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.store.ChildProcess;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A node in a JVM with a small heap survives what its application and its peers throw at it. */
@Timeout(120)
@DisabledOnOs(OS.WINDOWS) // needs SIGSTOP
class SmallHeapIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void floodingAStoppedMemberAndABlockedSubscriberEndsNoNode() throws Exception {
        try (Grapevine healthy = Grapevine.start("healthy");
                ChildProcess stopped = ChildProcess.start(Stopped.class, healthy.address())) {
            healthy.rpc().onRequest("echo", request -> request.respond(request.bytes()));
            try (ChildProcess flooder = ChildProcess.start(Flooder.class, healthy.address(), stopped.line())) {
                assertThat(flooder.line()).isEqualTo("alive");
            }
        }
    }

    static final class Stopped {
        private Stopped() {}

        /** Arguments: the seed. Reports its process id. */
        public static void main(String[] arguments) throws InterruptedException {
            Grapevine.start("stopped", arguments[0]).rpc().onRequest("echo", request -> {});
            ChildProcess.report(Long.toString(ProcessHandle.current().pid()));
            Thread.sleep(Duration.ofMinutes(2));
        }
    }

    static final class Flooder {
        private Flooder() {}

        /** Arguments: the seed, and the process to stop. */
        public static void main(String[] arguments) throws Exception {
            Thread.setDefaultUncaughtExceptionHandler((thread, error) -> ChildProcess.report(error.toString()));
            Grapevine node = Grapevine.start("flooder", arguments[0]);
            node.awaitMembers(3, TIMEOUT);
            new ProcessBuilder("kill", "-STOP", arguments[1]).start().waitFor();
            for (int size : new int[] {1 << 20, 50_000, 0}) {
                byte[] payload = new byte[size];
                for (int i = 0; i < 200_000; i++) node.rpc().request("stopped", "echo", payload, TIMEOUT);
            }
            node.topic("t").subscribe(message -> LockSupport.parkNanos(TIMEOUT.toNanos()));
            for (int i = 0; i < 1_000; i++)
                node.topic("t").publish(new byte[100_000]).get(30, TimeUnit.SECONDS);
            String response = node.rpc()
                    .request("healthy", "echo", "alive", TIMEOUT)
                    .join()
                    .asString();
            ChildProcess.report(node.metrics().get("internal_errors") == 0 ? response : "internal errors");
        }
    }
}
