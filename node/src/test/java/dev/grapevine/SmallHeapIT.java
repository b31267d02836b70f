package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Guarantee;
import dev.grapevine.store.ChildProcess;
import java.nio.ByteBuffer;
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
    private static final int FLOOD_MESSAGES = 300_000; // of 1 KiB, through heaps of 64 MiB

    @Test
    void floodingAStoppedMemberAndABlockedSubscriberEndsNoNode() throws Exception {
        try (Grapevine healthy = Grapevine.start("healthy");
                ChildProcess stopped = ChildProcess.start(Stopped.class, healthy.address())) {
            healthy.rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .onRequest(request -> request.respond(request.value()));
            try (ChildProcess flooder = ChildProcess.start(Flooder.class, healthy.address(), stopped.line())) {
                assertThat(flooder.line()).isEqualTo("alive");
            }
        }
    }

    @Test
    void aFloodOfManyHeapsLosesNothingToAStalledSubscriberOrAStoppedProcess() throws Exception {
        try (Grapevine seed = Grapevine.start("seed");
                ChildProcess subscriber = ChildProcess.start(StallingSubscriber.class, seed.address());
                ChildProcess publisher = ChildProcess.start(Publisher.class, seed.address(), subscriber.line())) {
            assertThat(subscriber.line()).isEqualTo("all in order");
            assertThat(publisher.line()).isEqualTo("delivered to 3");
        }
    }

    static final class StallingSubscriber {
        private StallingSubscriber() {}

        /** Arguments: the seed. Reports its process id, and then the outcome. */
        public static void main(String[] arguments) throws InterruptedException {
            Thread.setDefaultUncaughtExceptionHandler((thread, error) -> ChildProcess.report(error.toString()));
            Topic<byte[]> topic = Grapevine.start("subscriber", arguments[0]).topic("t", Codec.BYTES);
            long[] received = new long[1];
            topic.onLost(loss -> ChildProcess.report(loss.toString()));
            topic.onMessage(message -> {
                if (message.asByteBuffer().getLong() != ++received[0]) ChildProcess.report("unexpected " + message);
                if (received[0] == 1_000) LockSupport.parkNanos(2_000_000_000L);
                if (received[0] == FLOOD_MESSAGES) ChildProcess.report("all in order");
            });
            ChildProcess.report(Long.toString(ProcessHandle.current().pid()));
            Thread.sleep(Duration.ofMinutes(2));
        }
    }

    static final class Publisher {
        private Publisher() {}

        /** Arguments: the seed, and the process to stop for a second. */
        public static void main(String[] arguments) throws Exception {
            Thread.setDefaultUncaughtExceptionHandler((thread, error) -> ChildProcess.report(error.toString()));
            Grapevine node = Grapevine.start("publisher", arguments[0]);
            node.awaitMembers(3, TIMEOUT);
            Topic<byte[]> topic = node.topic("t", Codec.BYTES, TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO));
            ByteBuffer message = ByteBuffer.allocate(1_024); // reused, because publish copies it
            for (long i = 1; i < FLOOD_MESSAGES; i++) {
                topic.publish(message.putLong(0, i).array()).join();
                if (i == FLOOD_MESSAGES / 2)
                    new ProcessBuilder("sh", "-c", "kill -STOP $0; sleep 1; kill -CONT $0", arguments[1]).start();
            }
            Topic.Publication last =
                    topic.publish(message.putLong(0, FLOOD_MESSAGES).array()).join();
            ChildProcess.report("delivered to " + last.deliveredToAll().join().received());
        }
    }

    static final class Stopped {
        private Stopped() {}

        /** Arguments: the seed. Reports its process id. */
        public static void main(String[] arguments) throws InterruptedException {
            Grapevine.start("stopped", arguments[0])
                    .rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .onRequest(request -> request.respond(new byte[0]));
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
                for (int i = 0; i < 200_000; i++)
                    node.rpc().method("echo", Codec.BYTES, Codec.BYTES).request("stopped", payload, TIMEOUT);
            }
            node.topic("t", Codec.BYTES).onMessage(message -> LockSupport.parkNanos(TIMEOUT.toNanos()));
            for (int i = 0; i < 1_000; i++)
                node.topic("t", Codec.BYTES).publish(new byte[100_000]).get(30, TimeUnit.SECONDS);
            String response = node.rpc()
                    .method("echo", Codec.STRING, Codec.STRING)
                    .request("healthy", "alive", TIMEOUT)
                    .join()
                    .value();
            ChildProcess.report(node.metrics().get("internal_errors") == 0 ? response : "internal errors");
        }
    }
}
