package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A thread that sends while the event loop is asleep runs the machine itself. */
@Timeout(30)
class CallerRunsIT {
    private static final String LOOP = "loop-under-test";

    private final ScriptedMachine machine = new ScriptedMachine();
    private EventLoop loop;
    private SocketDriver driver;

    @BeforeEach
    void start() throws Exception {
        loop = EventLoop.start(LOOP);
        driver = start(machine);
        machine.await(Input.Tick.class);
    }

    @AfterEach
    void stop() {
        loop.close();
    }

    private SocketDriver start(Machine started) throws IOException {
        return loop.start(started, Sockets.bind(Address.loopback(0)), DriverSettings.named("toy"), event -> {});
    }

    private void awaitSleep() {
        while (!loop.isAsleep()) Thread.onSpinWait();
    }

    /** Returns the name of the thread that has run the command. */
    private String send(long deadlineNanos, Effect... effects) throws InterruptedException {
        awaitSleep();
        driver.send(new ScriptedMachine.Perform(List.of(effects), deadlineNanos));
        boolean wasInterrupted = Thread.interrupted();
        String thread = machine.await(Input.CommandReceived.class).thread();
        if (wasInterrupted) Thread.currentThread().interrupt();
        return thread;
    }

    private void sendOnThisThread(Effect... effects) throws InterruptedException {
        assertThat(send(0, effects)).isEqualTo(Thread.currentThread().getName());
    }

    private Socket connect() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            sendOnThisThread(new Effect.OpenStream(1, Address.loopback(server.getLocalPort()), 60_000_000_000L));
            machine.await(Input.StreamConnected.class);
            Socket socket = server.accept();
            socket.setSoTimeout(10_000);
            return socket;
        }
    }

    @Test
    void aCallerWhoseStackIsNearlyFullLeavesTheStepToTheLoop() throws Exception {
        AtomicInteger begun = new AtomicInteger();
        AtomicInteger ended = new AtomicInteger();
        Runnable step = () -> {
            begun.incrementAndGet();
            nest(100);
            ended.incrementAndGet();
        };
        Thread caller = new Thread(null, () -> recurseUntilOverflow(step), "recursion", 256 << 10);
        caller.start();
        caller.join();
        driver.read(() -> true);
        assertThat(ended.get()).isPositive().isEqualTo(begun.get());
    }

    private static void nest(int frames) {
        if (frames > 0) nest(frames - 1);
    }

    @SuppressWarnings("InfiniteRecursion")
    private void recurseUntilOverflow(Runnable step) {
        try {
            nest(30); // so that the overflow is not in the middle of waking the loop, which has no timer here
            awaitSleep();
            loop.runOrSubmit(step);
            recurseUntilOverflow(step);
        } catch (StackOverflowError expected) {
            // The application's own fault.
        }
    }

    @Test
    void anInterruptedCallerClosesNoSocket() throws Exception {
        try (Socket peer = connect()) {
            Thread.currentThread().interrupt();
            sendOnThisThread(
                    new Effect.WriteStream(1, ByteBuffer.wrap(new byte[] {7})),
                    new Effect.SendDatagram(driver.address(), ByteBuffer.wrap(new byte[] {8})));
            assertThat(Thread.interrupted()).isTrue();
            assertThat(peer.getInputStream().read()).isEqualTo(7);
            assertThat(machine.await(Input.Datagram.class).bytes()).containsExactly(8);
        }
    }

    @Test
    void theLoopWritesWhatTheSocketDidNotTakeFromTheCaller() throws Exception {
        byte[] bytes = new byte[6 << 20];
        new Random(1).nextBytes(bytes);
        try (Socket peer = connect()) {
            sendOnThisThread(new Effect.WriteStream(1, ByteBuffer.wrap(bytes)));
            assertThat(ByteBuffer.wrap(peer.getInputStream().readNBytes(bytes.length)))
                    .isEqualTo(ByteBuffer.wrap(bytes));
        }
    }

    @Test
    void theLoopWakesForADeadlineThatTheCallerHasSet() throws Exception {
        assertThat(send(1_000_000)).isEqualTo(Thread.currentThread().getName());
        assertThat(machine.await(Input.Tick.class).thread()).isEqualTo(LOOP);
    }

    @Test
    void aVirtualThreadLeavesItToTheLoop() throws Exception {
        awaitSleep();
        Thread.startVirtualThread(() -> driver.send(new ScriptedMachine.Perform(List.of(), 0)))
                .join();
        assertThat(machine.await(Input.CommandReceived.class).thread()).isEqualTo(LOOP);
    }

    private record Numbered(int caller, int number) implements Command {}

    @Test
    void inputsNeverOverlapAndKeepEachCallersOrder() throws Exception {
        int commands = 2_000;
        int[] next = new int[3];
        AtomicBoolean isHandling = new AtomicBoolean();
        AtomicBoolean hasFailed = new AtomicBoolean();
        SocketDriver counting = start(new Machine() {
            @Override
            public void handle(Input input, long nowNanos, Effects effects) {
                if (isHandling.getAndSet(true)) hasFailed.set(true);
                if (input instanceof Input.CommandReceived(long id, Numbered(int caller, int number))
                        && number != next[caller]++) hasFailed.set(true);
                isHandling.set(false);
            }

            @Override
            public long nextDeadlineNanos() {
                return Long.MAX_VALUE;
            }
        });
        List<Thread> callers = new ArrayList<>();
        for (int i = 0; i < next.length; i++) {
            int caller = i;
            callers.add(Thread.ofPlatform().start(() -> {
                for (int number = 0; number < commands; number++) {
                    Numbered command = new Numbered(caller, number);
                    if (number % 20 == 0) awaitSleep();
                    if (number % 7 == 0) counting.submit(() -> command, outcome -> {});
                    else counting.send(command);
                }
            }));
        }
        for (Thread caller : callers) caller.join();
        assertThat(counting.read(next::clone)).containsOnly(commands);
        assertThat(hasFailed).isFalse();
    }
}
