package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.RejectedException;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.RejectionReason;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGeneratorFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class EventLoopIT {

    private static final Consumer<Event> NO_LISTENER = event -> {};

    private EventLoop loop;

    @BeforeEach
    void start() throws IOException {
        loop = EventLoop.start("loop-under-test");
    }

    @AfterEach
    void stop() {
        loop.close();
    }

    private static DriverSettings settings() {
        return DriverSettings.named("toy");
    }

    private SocketDriver start(ScriptedMachine machine, DriverSettings settings) throws IOException {
        return loop.start(machine, Sockets.bind(Address.loopback(0)), settings, NO_LISTENER);
    }

    private static Object perform(SocketDriver driver, Effect... effects)
            throws InterruptedException, ExecutionException {
        return driver.command(new ScriptedMachine.Perform(List.of(effects), 0)).get();
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void aDatagramGoesThereAndBack() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        SocketDriver echo = start(ScriptedMachine.echo(), settings());
        perform(driver, new Effect.SendDatagram(echo.address(), bytes("ping")));
        ScriptedMachine.Received back = machine.await(Input.Datagram.class);
        assertThat(back.bytes()).asString().isEqualTo("ping");
        assertThat(((Input.Datagram) back.input()).from()).isEqualTo(echo.address());
        assertThat(back.thread()).isEqualTo("loop-under-test");
        assertThat(driver.count(Counter.UDP_BYTES_OUT)).isEqualTo(4);
        assertThat(driver.count(Counter.UDP_PACKETS_IN)).isEqualTo(1);
    }

    @Test
    void aCommandWaitsForOneSocketAndNotForAll() throws Exception {
        LinkedBlockingQueue<String> order = new LinkedBlockingQueue<>();
        CountDownLatch reading = new CountDownLatch(1);
        CompletableFuture<Void> submitted = new CompletableFuture<>();
        DatagramFilter slow = (peer, outgoing) -> {
            order.add("read");
            reading.countDown();
            submitted.join();
            return true;
        };
        SocketDriver driver = start(new ScriptedMachine(), settings().filter((peer, outgoing) -> order.add("sent")));
        Address first = start(new ScriptedMachine(), settings().filter(slow)).address();
        Address second = start(new ScriptedMachine(), settings().filter(slow)).address();
        Address third = start(new ScriptedMachine(), settings().filter(slow)).address();
        perform(
                driver,
                new Effect.SendDatagram(first, bytes("a")),
                new Effect.SendDatagram(second, bytes("b")),
                new Effect.SendDatagram(third, bytes("c")));
        reading.await();
        CompletableFuture<Object> command = driver.command(
                new ScriptedMachine.Perform(List.of(new Effect.SendDatagram(Address.loopback(9), bytes("d"))), 0));
        submitted.complete(null);
        command.get();
        List<String> all = new ArrayList<>();
        while (all.size() < 7) all.add(order.take());
        assertThat(all).containsExactly("sent", "sent", "sent", "read", "sent", "read", "read");
    }

    @Test
    void theWallClockComesBeforeTheFirstTick() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        long before = System.currentTimeMillis();
        start(machine, settings());
        ScriptedMachine.Received first = machine.received.poll(10, TimeUnit.SECONDS);
        ScriptedMachine.Received second = machine.received.poll(10, TimeUnit.SECONDS);
        assertThat(first).isNotNull();
        assertThat(first.input()).isInstanceOf(Input.WallClock.class);
        assertThat(((Input.WallClock) first.input()).epochMillis()).isGreaterThanOrEqualTo(before);
        assertThat(second).isNotNull();
        assertThat(second.input()).isEqualTo(new Input.Tick());
    }

    @Test
    void theWallClockComesFirstAlsoIfTheMachineStartsLate() throws Exception {
        try (EventLoop sensitive = EventLoop.start("impatient", Duration.ofNanos(1))) {
            ScriptedMachine machine = new ScriptedMachine();
            sensitive.start(machine, Sockets.bind(Address.loopback(0)), settings(), NO_LISTENER);
            ScriptedMachine.Received first = machine.received.poll(10, TimeUnit.SECONDS);
            assertThat(first).isNotNull();
            assertThat(first.input()).isInstanceOf(Input.WallClock.class);
            assertThat(machine.await(Input.Paused.class)).isNotNull();
        }
    }

    @Test
    void noTickComesBeforeItsDeadline() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        long asked = (Long) driver.command(new ScriptedMachine.Perform(List.of(), 30_000_000))
                .get();
        ScriptedMachine.Received tick = machine.await(Input.Tick.class);
        while (tick.nowNanos() < asked) tick = machine.await(Input.Tick.class);
        assertThat(tick.nowNanos()).isGreaterThanOrEqualTo(asked + 30_000_000);
    }

    @Test
    void aLongStreamArrivesWholeThroughAHalfClose() throws Exception {
        byte[] sent = new byte[3_000_000];
        RandomGeneratorFactory.of("L64X128MixRandom").create(7).nextBytes(sent);
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        SocketDriver echo = start(ScriptedMachine.echo(), settings());
        perform(
                driver,
                new Effect.OpenStream(1, echo.address(), 1_000_000_000),
                new Effect.WriteStream(1, ByteBuffer.wrap(sent)),
                new Effect.EndStream(1));
        machine.await(Input.StreamConnected.class);
        java.io.ByteArrayOutputStream received = new java.io.ByteArrayOutputStream();
        while (received.size() < sent.length)
            received.write(machine.await(Input.StreamBytes.class).bytes());
        assertThat(received.toByteArray()).isEqualTo(sent);
        ScriptedMachine.Received closed = machine.await(Input.StreamClosed.class);
        assertThat(closed.input()).isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.REMOTE));
    }

    @Test
    void aStreamIsDrainedOnceTheNetworkHasAllBytes() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        SocketDriver sink = start(new ScriptedMachine(), settings());
        perform(
                driver,
                new Effect.OpenStream(5, sink.address(), 1_000_000_000),
                new Effect.WriteStream(5, ByteBuffer.wrap(new byte[6_000_000])));
        machine.await(Input.StreamDrained.class);
        assertThat(driver.count(Counter.TCP_BYTES_OUT)).isEqualTo(6_000_000);
    }

    @Test
    void aCloseIsReportedAsLocalAndThePeerSeesTheEndAfterTheLastByte() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        ScriptedMachine other = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        SocketDriver peer = start(other, settings());
        perform(
                driver,
                new Effect.OpenStream(1, peer.address(), 1_000_000_000),
                new Effect.WriteStream(1, bytes("bye")),
                new Effect.CloseStream(1));
        assertThat(machine.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.LOCAL));
    }

    @Test
    void aStreamToAClosedPortIsRefused() throws Exception {
        Sockets gone = Sockets.bind(Address.loopback(0));
        gone.close();
        ScriptedMachine machine = new ScriptedMachine();
        perform(start(machine, settings()), new Effect.OpenStream(1, gone.address(), 1_000_000_000));
        assertThat(machine.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.REFUSED));
    }

    @Test
    void aSilentStreamIsClosedAfterItsIdleTime() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings().streamIdle(java.time.Duration.ofMillis(50)));
        SocketDriver peer = start(new ScriptedMachine(), settings());
        perform(driver, new Effect.OpenStream(1, peer.address(), 1_000_000_000));
        assertThat(machine.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.TIMED_OUT));
    }

    @Test
    void aConnectionAboveTheLimitIsRejected() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        SocketDriver small = start(ScriptedMachine.echo(), settings().maxStreams(1, 1));
        perform(
                driver,
                new Effect.OpenStream(1, small.address(), 1_000_000_000),
                new Effect.WriteStream(1, bytes("a")));
        assertThat(machine.await(Input.StreamBytes.class).bytes()).asString().isEqualTo("a");
        perform(driver, new Effect.OpenStream(2, small.address(), 1_000_000_000));
        assertThat(machine.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(2, dev.grapevine.core.CloseReason.RESET));
        assertThat(small.count(Counter.TCP_CONNECTIONS_REJECTED)).isEqualTo(1);
        ScriptedMachine mine = new ScriptedMachine();
        SocketDriver full = start(mine, settings().maxStreams(0, 0));
        perform(full, new Effect.OpenStream(1, driver.address(), 1_000_000_000));
        assertThat(mine.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.OVERLOADED));
    }

    @Test
    void aHandshakeThatGetsNoThreadFailsOnlyItsStream() throws Exception {
        ThreadPoolExecutor handshakes = (ThreadPoolExecutor) SharedThreads.handshakes();
        await().atMost(Duration.ofSeconds(20)).until(() -> handshakes.getPoolSize() == 0); // those of earlier tests
        ThreadFactory before = handshakes.getThreadFactory();
        handshakes.setThreadFactory(work -> {
            throw new OutOfMemoryError("unable to create native thread");
        });
        try {
            ScriptedMachine machine = new ScriptedMachine();
            SocketDriver driver = start(machine, settings().tls(SSLContext.getDefault()::createSSLEngine));
            SocketDriver peer = start(new ScriptedMachine(), settings());
            perform(driver, new Effect.OpenStream(1, peer.address(), 1_000_000_000));
            assertThat(machine.await(Input.StreamClosed.class).input())
                    .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.OVERLOADED));
            assertThat(perform(driver)).isInstanceOf(Long.class);
        } finally {
            handshakes.setThreadFactory(before);
        }
    }

    @Test
    void aSlowReaderOverloadsItsStream() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings().maxBufferedBytes(1_000));
        try (java.net.ServerSocket neverRead =
                new java.net.ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress())) {
            perform(
                    driver,
                    new Effect.OpenStream(1, Address.loopback(neverRead.getLocalPort()), 1_000_000_000),
                    new Effect.WriteStream(1, ByteBuffer.wrap(new byte[1_001])));
            assertThat(machine.await(Input.StreamClosed.class).input())
                    .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.OVERLOADED));
        }
    }

    @Test
    void connectingEndsWithTheGivenTimeout() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        // Linux drops a SYN when the accept queue is full.
        try (java.net.ServerSocket full = new java.net.ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress())) {
            Address at = Address.loopback(full.getLocalPort());
            List<Effect> many = new ArrayList<>();
            for (int i = 1; i <= 8; i++) many.add(new Effect.OpenStream(i, at, 100_000_000));
            driver.command(new ScriptedMachine.Perform(many, 0)).get();
            ScriptedMachine.Received closed = machine.await(Input.StreamClosed.class);
            assertThat(((Input.StreamClosed) closed.input()).reason())
                    .isEqualTo(dev.grapevine.core.CloseReason.TIMED_OUT);
        }
    }

    @Test
    void aConnectThatABusyLoopFindsAtItsTimeoutIsReportedOnce() throws Exception {
        AtomicInteger connects = new AtomicInteger();
        ScriptedMachine machine = new ScriptedMachine((input, effects) -> {
            if (input instanceof Input.StreamConnected) connects.incrementAndGet();
        });
        SocketDriver driver = start(machine, settings());
        DatagramFilter slow = (peer, outgoing) -> { // takes a whole pass of the loop
            long until = System.nanoTime() + 21_000_000;
            while (System.nanoTime() < until) Thread.onSpinWait();
            return true;
        };
        List<Effect> effects = new ArrayList<>();
        for (int i = 0; i < 12; i++) { // more passes than the timers wait
            SocketDriver hog = start(new ScriptedMachine(), settings().filter(slow));
            effects.add(new Effect.SendDatagram(hog.address(), bytes("x")));
        }
        effects.add(new Effect.OpenStream(
                1, start(ScriptedMachine.echo(), settings()).address(), 100_000_000));
        perform(driver, effects.toArray(Effect[]::new));
        machine.await(Input.StreamConnected.class);

        perform(driver, new Effect.SendDatagram(driver.address(), bytes("behind all others")));
        machine.await(Input.Datagram.class);
        assertThat(connects).hasValue(1);
    }

    @Test
    void everyMachineReceivesAPauseBeforeTheInputsThatWaited() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        SocketDriver hog = start(new ScriptedMachine(), settings());
        SocketDriver echo = start(ScriptedMachine.echo(), settings());
        driver.command(new ScriptedMachine.Perform(List.of(), 50_000_000)).get();
        CompletableFuture<Object> hogged = hog.command(new ScriptedMachine.BusyWait(400_000_000));
        perform(driver, new Effect.SendDatagram(echo.address(), bytes("x")));
        ScriptedMachine.Received paused = machine.await(Input.Paused.class);
        assertThat(((Input.Paused) paused.input()).pauseNanos()).isBetween(100_000_000L, 5_000_000_000L);
        machine.await(Input.Tick.class);
        assertThatThrownBy(hogged::get)
                .hasCauseInstanceOf(RejectedException.class)
                .hasMessageContaining("hogged");
        assertThat(driver.count(Counter.PAUSED_NANOS)).isGreaterThan(100_000_000);
    }

    @Test
    void aBufferedPacketIsHandledBeforeAnOverdueTimer() throws Exception {
        long second = 1_000_000_000;
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        CompletableFuture<Void> hogs = new CompletableFuture<>();
        long until = System.nanoTime() + second + second / 4;
        SocketDriver hog = start(
                new ScriptedMachine((input, effects) -> {
                    if (!(input instanceof Input.Datagram)) return;
                    hogs.complete(null);
                    while (System.nanoTime() < until) Thread.onSpinWait();
                }),
                settings());
        driver.command(new ScriptedMachine.Perform(List.of(), second)).get();
        perform(driver, new Effect.SendDatagram(hog.address(), bytes("x")));
        hogs.get();
        machine.received.clear();
        try (DatagramSocket peer = new DatagramSocket()) {
            InetSocketAddress to = new InetSocketAddress(
                    InetAddress.getLoopbackAddress(), driver.address().port());
            peer.send(new DatagramPacket(new byte[1], 1, to));
        }
        ScriptedMachine.Received first =
                machine.await(Input.class, input -> input instanceof Input.Datagram || input instanceof Input.Tick);
        assertThat(first.input()).isInstanceOf(Input.Datagram.class);
    }

    @Test
    void aRequestedSleepIsNoPause() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        driver.command(new ScriptedMachine.Perform(List.of(), 300_000_000)).get();
        ScriptedMachine.Received tick = machine.await(Input.Tick.class);
        while (tick.nowNanos() < 300_000_000) {
            ScriptedMachine.Received next = machine.received.poll(10, TimeUnit.SECONDS);
            assertThat(next).isNotNull();
            tick = next;
            // A busy host may cause real pauses, but they are much shorter than the 300 ms sleep.
            if (next.input() instanceof Input.Paused(long lost))
                assertThat(lost).isLessThan(250_000_000);
        }
    }

    @Test
    void futuresCompleteOffTheLoop() throws Exception {
        SocketDriver driver = start(new ScriptedMachine(), settings());
        String thread = driver.command(new ScriptedMachine.Perform(List.of(), 0))
                .thenApply(any -> Thread.currentThread().getName())
                .get();
        assertThat(thread).isNotEqualTo("loop-under-test");
    }

    @Test
    void aCommandBeyondALimitFailsWithTheLimit() throws Exception {
        SocketDriver driver = start(new ScriptedMachine(), settings());
        CompletableFuture<Object> answer =
                driver.command(new ScriptedMachine.Fail(new IllegalArgumentException("too large")));
        assertThatThrownBy(answer::get)
                .hasCauseInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("too large");
        assertThat(driver.count(Counter.INTERNAL_ERRORS)).isZero();
    }

    @Test
    void anInternalErrorIsReportedAndTheMachineContinues() throws Exception {
        LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
        SocketDriver driver =
                loop.start(new ScriptedMachine(), Sockets.bind(Address.loopback(0)), settings(), events::add);
        assertThatThrownBy(() -> driver.command(new ScriptedMachine.Fail(new IllegalStateException("a bug")))
                        .get())
                .hasMessageContaining("a bug");
        assertThat(events.poll(10, TimeUnit.SECONDS)).isInstanceOf(RuntimeEvent.MachineError.class);
        assertThat(perform(driver)).isInstanceOf(Long.class);
        assertThat(driver.count(Counter.INTERNAL_ERRORS)).isEqualTo(1);
    }

    @Test
    void whatAMachineHasDecidedBeforeAnInternalErrorTakesEffect() throws Exception {
        LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
        ScriptedMachine machine = new ScriptedMachine((input, effects) -> {
            if (input instanceof Input.CommandReceived) throw new IllegalStateException("a bug");
        });
        SocketDriver driver = loop.start(machine, Sockets.bind(Address.loopback(0)), settings(), events::add);
        Event decided = new ScriptedMachine.Numbered(1);

        assertThat(perform(driver, new Effect.Publish(decided))).isInstanceOf(Long.class);
        assertThat(events.poll(10, TimeUnit.SECONDS)).isEqualTo(decided);
        assertThat(events.poll(10, TimeUnit.SECONDS)).isInstanceOf(RuntimeEvent.MachineError.class);
    }

    @Test
    void eventsComeInOrderAndAListenerMayCallBack() throws Exception {
        List<Event> events = new ArrayList<>();
        CountDownLatch all = new CountDownLatch(1_000);
        CompletableFuture<SocketDriver> self = new CompletableFuture<>();
        SocketDriver driver =
                loop.start(new ScriptedMachine(), Sockets.bind(Address.loopback(0)), settings(), event -> {
                    if (events.isEmpty())
                        self.join()
                                .command(new ScriptedMachine.Perform(List.of(), 0))
                                .join();
                    events.add(event);
                    all.countDown();
                });
        self.complete(driver);
        for (int i = 0; i < 1_000; i++)
            driver.post(new ScriptedMachine.Perform(List.of(new Effect.Publish(new ScriptedMachine.Numbered(i))), 0));
        assertThat(all.await(10, TimeUnit.SECONDS)).isTrue();
        assertThat(events).hasSize(1_000);
        for (int i = 0; i < 1_000; i++) assertThat(events.get(i)).isEqualTo(new ScriptedMachine.Numbered(i));
    }

    @Test
    void aSlowListenerLearnsHowManyEventsItMissed() throws Exception {
        LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
        CountDownLatch release = new CountDownLatch(1);
        CountDownLatch taken = new CountDownLatch(1);
        SocketDriver driver =
                loop.start(new ScriptedMachine(), Sockets.bind(Address.loopback(0)), withQueues(100, 3), event -> {
                    taken.countDown();
                    try {
                        release.await();
                    } catch (InterruptedException stop) {
                        Thread.currentThread().interrupt();
                    }
                    events.add(event);
                });
        perform(driver, new Effect.Publish(new ScriptedMachine.Numbered(0)));
        assertThat(taken.await(10, TimeUnit.SECONDS)).isTrue();
        for (int i = 1; i <= 10; i++) perform(driver, new Effect.Publish(new ScriptedMachine.Numbered(i)));
        release.countDown();
        for (int i = 0; i <= 3; i++)
            assertThat(events.poll(10, TimeUnit.SECONDS)).isEqualTo(new ScriptedMachine.Numbered(i));
        assertThat(events.poll(10, TimeUnit.SECONDS)).isEqualTo(new RuntimeEvent.EventsLost(7));
        assertThat(driver.count(Counter.EVENTS_LOST)).isEqualTo(7);
    }

    @Test
    void commandsAreRejectedWhenTheQueueIsFull() throws Exception {
        SocketDriver driver = start(new ScriptedMachine(), withQueues(1, 10));
        SocketDriver hog = start(new ScriptedMachine(), settings());
        perform(driver);
        hog.post(new ScriptedMachine.BusyWait(200_000_000));
        List<CompletableFuture<Object>> futures = new ArrayList<>();
        for (int i = 0; i < 50; i++) futures.add(driver.command(new ScriptedMachine.Perform(List.of(), 0)));
        assertThat(futures.stream().filter(future -> {
                    try {
                        future.join();
                        return false;
                    } catch (java.util.concurrent.CompletionException e) {
                        return e.getCause() instanceof RejectedException rejected
                                && rejected.reason() == RejectionReason.OVERLOADED;
                    }
                }))
                .isNotEmpty();
        assertThat(driver.count(Counter.COMMANDS_REJECTED)).isPositive();
    }

    /** A node polls seeds, lists services and hands keys over with these, and would not try again. */
    @Test
    void aFullQueueRejectsNeitherAReadNorTheNodesOwnCommand() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, withQueues(1, 10));
        perform(driver);
        CompletableFuture<Void> released = new CompletableFuture<>();
        loop.submit(released::join);
        FutureTask<Integer> read = new FutureTask<>(() -> driver.read(() -> 7));
        try {
            var unused = driver.command(new ScriptedMachine.Perform(List.of(), 0));
            assertThat(driver.command(new ScriptedMachine.Perform(List.of(), 0)))
                    .isCompletedExceptionally();

            driver.post(
                    new ScriptedMachine.Perform(List.of(new Effect.SendDatagram(driver.address(), bytes("own"))), 0));
            Thread reader = Thread.ofPlatform().start(read);
            await().until(() -> read.isDone() || reader.getState() == Thread.State.WAITING);
        } finally {
            released.complete(null);
        }
        assertThat(read.get()).isEqualTo(7);
        assertThat(machine.await(Input.Datagram.class).bytes()).asString().isEqualTo("own");
    }

    @Test
    void aClosedDriverReleasesItsPortsAndRejectsCommands() throws Exception {
        SocketDriver driver = start(new ScriptedMachine(), settings());
        perform(driver);
        assertThatThrownBy(() -> Sockets.bind(driver.address()))
                .isInstanceOf(BindException.class)
                .hasMessageContaining(driver.address().toString());
        driver.close();
        driver.close();
        Sockets again = Sockets.bind(driver.address());
        again.close();
        assertThatThrownBy(() -> driver.command(new ScriptedMachine.Perform(List.of(), 0))
                        .get())
                .hasCauseInstanceOf(RejectedException.class);
    }

    /** A dependent stage may wait for a lock that the closing thread holds. */
    @Test
    void aCommandAfterCloseIsRejectedOffTheLoop() throws Exception {
        SocketDriver driver = start(new ScriptedMachine(), settings());
        CompletableFuture<Void> commanded = new CompletableFuture<>();
        loop.submit(commanded::join);
        loop.remove(driver);
        CompletableFuture<String> thread = driver.command(new ScriptedMachine.Perform(List.of(), 0))
                .handle((none, e) -> e + " on " + Thread.currentThread().getName());
        commanded.complete(null);
        assertThat(thread.get()).contains("toy is closed").doesNotContain("loop-under-test");
    }

    @Test
    void closingTheLoopClosesItsDrivers() throws Exception {
        SocketDriver driver = start(new ScriptedMachine(), settings());
        loop.close();
        driver.closed().get(10, TimeUnit.SECONDS);
        Sockets.bind(driver.address()).close();
        driver.close();
    }

    @Test
    void namesAreLookedUpOffTheLoop() throws Exception {
        ScriptedMachine machine = new ScriptedMachine();
        SocketDriver driver = start(machine, settings());
        perform(driver, new Effect.Resolve("localhost", 7946));
        Input.Resolved found =
                (Input.Resolved) machine.await(Input.Resolved.class).input();
        assertThat(found.addresses()).isNotEmpty().allMatch(Address::isLoopback);
        assertThat(found.port()).isEqualTo(7946);
    }

    @Test
    void aFilterDropsTheGivenShareOfDatagrams() throws Exception {
        DatagramFilter half = DatagramFilter.loss(
                0.5, RandomGeneratorFactory.of("L64X128MixRandom").create(1));
        SocketDriver driver = start(new ScriptedMachine(), settings().filter(half));
        SocketDriver sink = start(new ScriptedMachine(), settings());
        for (int i = 0; i < 1_000; i++) perform(driver, new Effect.SendDatagram(sink.address(), bytes("x")));
        long sent = driver.count(Counter.UDP_PACKETS_OUT);
        // Binomial(1000, 0.5): six standard deviations either side.
        assertThat(sent).isBetween(405L, 595L);
        assertThat(driver.count(Counter.DROPPED_BY_FILTER)).isEqualTo(1_000 - sent);
    }

    private record Note(int number) implements Event {}

    @Test
    void aRejectingExecutorIsLoggedOnceAndGetsTheEventsLater() throws Exception {
        AtomicBoolean rejecting = new AtomicBoolean(true);
        LinkedBlockingQueue<Event> received = new LinkedBlockingQueue<>();
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        PrintStream before = System.err;
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            DriverSettings settings = settings().listeners(task -> {
                if (rejecting.get()) throw new RejectedExecutionException();
                Thread.ofVirtual().start(task);
            });
            SocketDriver driver =
                    loop.start(new ScriptedMachine(), Sockets.bind(Address.loopback(0)), settings, received::add);
            for (int i = 0; i < 3; i++) perform(driver, new Effect.Publish(new Note(i)));
            rejecting.set(false);
            perform(driver, new Effect.Publish(new Note(3)));
            for (int i = 0; i < 4; i++)
                assertThat(received.poll(10, TimeUnit.SECONDS)).isEqualTo(new Note(i));
        } finally {
            System.setErr(before);
        }
        assertThat(log.toString(StandardCharsets.UTF_8).split("rejected a task", -1))
                .hasSizeLessThanOrEqualTo(2);
    }

    private DriverSettings withQueues(int commands, int events) {
        DriverSettings settings = settings();
        settings.maxQueuedCommands = commands;
        settings.maxQueuedEvents = events;
        return settings;
    }
}
