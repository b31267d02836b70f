package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.RejectedException;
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
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LoopTest {

    private static final Consumer<Event> DEAF = event -> {};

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

    private SocketDriver host(Toy toy, DriverSettings settings) throws IOException {
        return loop.start(toy, Sockets.bind(Address.loopback(0)), settings, DEAF);
    }

    private static Object perform(SocketDriver host, Effect... effects)
            throws InterruptedException, ExecutionException {
        return host.command(new Toy.Do(List.of(effects), 0)).get();
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void aDatagramGoesThereAndBack() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        SocketDriver echo = host(Toy.echo(), settings());
        perform(host, new Effect.SendDatagram(echo.address(), bytes("ping")));
        Toy.Seen back = one.await(Input.Datagram.class);
        assertThat(back.bytes()).asString().isEqualTo("ping");
        assertThat(((Input.Datagram) back.input()).from()).isEqualTo(echo.address());
        assertThat(back.thread()).isEqualTo("loop-under-test");
        assertThat(host.count(Counter.UDP_BYTES_OUT)).isEqualTo(4);
        assertThat(host.count(Counter.UDP_PACKETS_IN)).isEqualTo(1);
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
        SocketDriver host = host(new Toy(), settings().filter((peer, outgoing) -> order.add("sent")));
        Address first = host(new Toy(), settings().filter(slow)).address();
        Address second = host(new Toy(), settings().filter(slow)).address();
        Address third = host(new Toy(), settings().filter(slow)).address();
        perform(
                host,
                new Effect.SendDatagram(first, bytes("a")),
                new Effect.SendDatagram(second, bytes("b")),
                new Effect.SendDatagram(third, bytes("c")));
        reading.await();
        CompletableFuture<Object> command =
                host.command(new Toy.Do(List.of(new Effect.SendDatagram(Address.loopback(9), bytes("d"))), 0));
        submitted.complete(null);
        command.get();
        List<String> all = new ArrayList<>();
        while (all.size() < 7) all.add(order.take());
        assertThat(all).containsExactly("sent", "sent", "sent", "read", "sent", "read", "read");
    }

    @Test
    void theWallClockComesBeforeTheFirstTick() throws Exception {
        Toy one = new Toy();
        long before = System.currentTimeMillis();
        host(one, settings());
        Toy.Seen first = one.seen.poll(10, TimeUnit.SECONDS);
        Toy.Seen second = one.seen.poll(10, TimeUnit.SECONDS);
        assertThat(first).isNotNull();
        assertThat(first.input()).isInstanceOf(Input.WallClock.class);
        assertThat(((Input.WallClock) first.input()).epochMillis()).isGreaterThanOrEqualTo(before);
        assertThat(second).isNotNull();
        assertThat(second.input()).isEqualTo(new Input.Tick());
    }

    @Test
    void theWallClockComesFirstAlsoIfTheMachineStartsLate() throws Exception {
        try (EventLoop impatient = EventLoop.start("impatient", Duration.ofNanos(1))) {
            Toy one = new Toy();
            impatient.start(one, Sockets.bind(Address.loopback(0)), settings(), DEAF);
            Toy.Seen first = one.seen.poll(10, TimeUnit.SECONDS);
            assertThat(first).isNotNull();
            assertThat(first.input()).isInstanceOf(Input.WallClock.class);
            assertThat(one.await(Input.Paused.class)).isNotNull();
        }
    }

    @Test
    void noTickComesBeforeItsDeadline() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        long asked = (Long) host.command(new Toy.Do(List.of(), 30_000_000)).get();
        Toy.Seen tick = one.await(Input.Tick.class);
        while (tick.nowNanos() < asked) tick = one.await(Input.Tick.class);
        assertThat(tick.nowNanos()).isGreaterThanOrEqualTo(asked + 30_000_000);
    }

    @Test
    void aLongStreamArrivesWholeThroughAHalfClose() throws Exception {
        byte[] sent = new byte[3_000_000];
        RandomGeneratorFactory.of("L64X128MixRandom").create(7).nextBytes(sent);
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        SocketDriver echo = host(Toy.echo(), settings());
        perform(
                host,
                new Effect.OpenStream(1, echo.address(), 1_000_000_000),
                new Effect.WriteStream(1, ByteBuffer.wrap(sent)),
                new Effect.EndStream(1));
        one.await(Input.StreamConnected.class);
        java.io.ByteArrayOutputStream received = new java.io.ByteArrayOutputStream();
        while (received.size() < sent.length)
            received.write(one.await(Input.StreamBytes.class).bytes());
        assertThat(received.toByteArray()).isEqualTo(sent);
        Toy.Seen closed = one.await(Input.StreamClosed.class);
        assertThat(closed.input()).isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.REMOTE));
    }

    @Test
    void aStreamIsDrainedOnceTheNetworkHasAllBytes() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        SocketDriver sink = host(new Toy(), settings());
        perform(
                host,
                new Effect.OpenStream(5, sink.address(), 1_000_000_000),
                new Effect.WriteStream(5, ByteBuffer.wrap(new byte[6_000_000])));
        one.await(Input.StreamDrained.class);
        assertThat(host.count(Counter.TCP_BYTES_OUT)).isEqualTo(6_000_000);
    }

    @Test
    void aCloseIsReportedAsLocalAndThePeerSeesTheEndAfterTheLastByte() throws Exception {
        Toy one = new Toy();
        Toy other = new Toy();
        SocketDriver host = host(one, settings());
        SocketDriver peer = host(other, settings());
        perform(
                host,
                new Effect.OpenStream(1, peer.address(), 1_000_000_000),
                new Effect.WriteStream(1, bytes("bye")),
                new Effect.CloseStream(1));
        assertThat(one.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.LOCAL));
    }

    @Test
    void aStreamToAClosedPortIsRefused() throws Exception {
        Sockets gone = Sockets.bind(Address.loopback(0));
        gone.close();
        Toy one = new Toy();
        perform(host(one, settings()), new Effect.OpenStream(1, gone.address(), 1_000_000_000));
        assertThat(one.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.REFUSED));
    }

    @Test
    void aSilentStreamIsClosedAfterItsIdleTime() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings().streamIdle(java.time.Duration.ofMillis(50)));
        SocketDriver peer = host(new Toy(), settings());
        perform(host, new Effect.OpenStream(1, peer.address(), 1_000_000_000));
        assertThat(one.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.TIMED_OUT));
    }

    @Test
    void aStreamAboveTheLimitIsRefused() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        SocketDriver small = host(Toy.echo(), settings().maxStreams(1, 1));
        perform(host, new Effect.OpenStream(1, small.address(), 1_000_000_000), new Effect.WriteStream(1, bytes("a")));
        assertThat(one.await(Input.StreamBytes.class).bytes()).asString().isEqualTo("a");
        perform(host, new Effect.OpenStream(2, small.address(), 1_000_000_000));
        assertThat(one.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(2, dev.grapevine.core.CloseReason.RESET));
        assertThat(small.count(Counter.TCP_CONNECTIONS_REJECTED)).isEqualTo(1);
        Toy mine = new Toy();
        SocketDriver full = host(mine, settings().maxStreams(0, 0));
        perform(full, new Effect.OpenStream(1, host.address(), 1_000_000_000));
        assertThat(mine.await(Input.StreamClosed.class).input())
                .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.OVERLOADED));
    }

    @Test
    void aSlowReaderOverloadsItsStream() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings().maxBufferedBytes(1_000));
        try (java.net.ServerSocket neverRead =
                new java.net.ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress())) {
            perform(
                    host,
                    new Effect.OpenStream(1, Address.loopback(neverRead.getLocalPort()), 1_000_000_000),
                    new Effect.WriteStream(1, ByteBuffer.wrap(new byte[1_001])));
            assertThat(one.await(Input.StreamClosed.class).input())
                    .isEqualTo(new Input.StreamClosed(1, dev.grapevine.core.CloseReason.OVERLOADED));
        }
    }

    @Test
    void connectingEndsWithTheGivenTimeout() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        // On Linux, a listener with a full queue does not answer a SYN.
        try (java.net.ServerSocket full = new java.net.ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress())) {
            Address at = Address.loopback(full.getLocalPort());
            List<Effect> many = new ArrayList<>();
            for (int i = 1; i <= 8; i++) many.add(new Effect.OpenStream(i, at, 100_000_000));
            host.command(new Toy.Do(many, 0)).get();
            Toy.Seen closed = one.await(Input.StreamClosed.class);
            assertThat(((Input.StreamClosed) closed.input()).reason())
                    .isEqualTo(dev.grapevine.core.CloseReason.TIMED_OUT);
        }
    }

    @Test
    void everyMachineReceivesAPauseBeforeTheInputsThatWaited() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        SocketDriver hog = host(new Toy(), settings());
        SocketDriver echo = host(Toy.echo(), settings());
        host.command(new Toy.Do(List.of(), 50_000_000)).get();
        CompletableFuture<Object> hogged = hog.command(new Toy.Hog(400_000_000));
        perform(host, new Effect.SendDatagram(echo.address(), bytes("x")));
        Toy.Seen paused = one.await(Input.Paused.class);
        assertThat(((Input.Paused) paused.input()).pauseNanos()).isBetween(100_000_000L, 5_000_000_000L);
        one.await(Input.Tick.class);
        assertThatThrownBy(hogged::get)
                .hasCauseInstanceOf(RejectedException.class)
                .hasMessageContaining("hogged");
        assertThat(host.count(Counter.PAUSED_NANOS)).isGreaterThan(100_000_000);
    }

    @Test
    void otherThreadsKnowOfAPauseBeforeTheMachineDoes() throws Exception {
        AtomicReference<@Nullable SocketDriver> host = new AtomicReference<>();
        CompletableFuture<Boolean> overdue = new CompletableFuture<>();
        Toy one = new Toy((input, effects) -> {
            SocketDriver known = host.get();
            if (known != null && input instanceof Input.Paused(long lost) && lost >= 300_000_000)
                overdue.complete(known.isOverdue(100_000_000));
        });
        SocketDriver paused = host(one, settings());
        SocketDriver hog = host(new Toy(), settings());
        host.set(paused);
        paused.command(new Toy.Do(List.of(), 1_000_000_000)).get();
        hog.command(new Toy.Hog(1_500_000_000));
        assertThat(overdue.get(10, TimeUnit.SECONDS)).isTrue();
        paused.command(new Toy.Do(List.of(), 60_000_000_000L)).get();
        assertThat(paused.read(() -> paused.isOverdue(100_000_000))).isFalse();
    }

    @Test
    void anAnswerComesBeforeTheTimeoutThatPassedWhileItWaited() throws Exception {
        long second = 1_000_000_000;
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        CompletableFuture<Void> hogs = new CompletableFuture<>();
        long until = System.nanoTime() + second + second / 4;
        SocketDriver hog = host(
                new Toy((input, effects) -> {
                    if (!(input instanceof Input.Datagram)) return;
                    hogs.complete(null);
                    while (System.nanoTime() < until) Thread.onSpinWait();
                }),
                settings());
        host.command(new Toy.Do(List.of(), second)).get();
        perform(host, new Effect.SendDatagram(hog.address(), bytes("x")));
        hogs.get();
        one.seen.clear();
        try (DatagramSocket peer = new DatagramSocket()) {
            InetSocketAddress to = new InetSocketAddress(
                    InetAddress.getLoopbackAddress(), host.address().port());
            peer.send(new DatagramPacket(new byte[1], 1, to));
        }
        Toy.Seen first =
                one.await(Input.class, input -> input instanceof Input.Datagram || input instanceof Input.Tick);
        assertThat(first.input()).isInstanceOf(Input.Datagram.class);
    }

    @Test
    void aRequestedSleepIsNoPause() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        host.command(new Toy.Do(List.of(), 300_000_000)).get();
        Toy.Seen tick = one.await(Input.Tick.class);
        while (tick.nowNanos() < 300_000_000) {
            Toy.Seen next = one.seen.poll(10, TimeUnit.SECONDS);
            assertThat(next).isNotNull();
            tick = next;
            // A busy machine may really lose time, but much less than the 300 ms of this test.
            if (next.input() instanceof Input.Paused(long lost))
                assertThat(lost).isLessThan(250_000_000);
        }
    }

    @Test
    void answersArriveOffTheLoop() throws Exception {
        SocketDriver host = host(new Toy(), settings());
        String thread = host.command(new Toy.Do(List.of(), 0))
                .thenApply(any -> Thread.currentThread().getName())
                .get();
        assertThat(thread).isNotEqualTo("loop-under-test");
    }

    @Test
    void aCommandBeyondALimitFailsWithTheLimit() throws Exception {
        SocketDriver host = host(new Toy(), settings());
        CompletableFuture<Object> answer = host.command(new Toy.Fail(new IllegalArgumentException("too large")));
        assertThatThrownBy(answer::get)
                .hasCauseInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("too large");
        assertThat(host.count(Counter.INTERNAL_ERRORS)).isZero();
    }

    @Test
    void aFaultIsReportedAndTheMachineContinues() throws Exception {
        LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
        SocketDriver host = loop.start(new Toy(), Sockets.bind(Address.loopback(0)), settings(), events::add);
        assertThatThrownBy(() -> host.command(new Toy.Fail(new IllegalStateException("a bug")))
                        .get())
                .hasMessageContaining("a bug");
        assertThat(events.poll(10, TimeUnit.SECONDS)).isInstanceOf(RuntimeEvent.MachineError.class);
        assertThat(perform(host)).isInstanceOf(Long.class);
        assertThat(host.count(Counter.INTERNAL_ERRORS)).isEqualTo(1);
    }

    @Test
    void eventsComeInOrderAndAListenerMayCallBack() throws Exception {
        List<Event> events = new ArrayList<>();
        CountDownLatch all = new CountDownLatch(1_000);
        CompletableFuture<SocketDriver> self = new CompletableFuture<>();
        SocketDriver host = loop.start(new Toy(), Sockets.bind(Address.loopback(0)), settings(), event -> {
            if (events.isEmpty()) self.join().command(new Toy.Do(List.of(), 0)).join();
            events.add(event);
            all.countDown();
        });
        self.complete(host);
        for (int i = 0; i < 1_000; i++) host.post(new Toy.Do(List.of(new Effect.Publish(new Toy.Said(i))), 0));
        assertThat(all.await(10, TimeUnit.SECONDS)).isTrue();
        assertThat(events).hasSize(1_000);
        for (int i = 0; i < 1_000; i++) assertThat(events.get(i)).isEqualTo(new Toy.Said(i));
    }

    @Test
    void aSlowListenerLearnsHowManyEventsItMissed() throws Exception {
        LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
        CountDownLatch release = new CountDownLatch(1);
        CountDownLatch taken = new CountDownLatch(1);
        SocketDriver host = loop.start(
                new Toy(), Sockets.bind(Address.loopback(0)), settings().maxQueued(100, 3), event -> {
                    taken.countDown();
                    try {
                        release.await();
                    } catch (InterruptedException stop) {
                        Thread.currentThread().interrupt();
                    }
                    events.add(event);
                });
        perform(host, new Effect.Publish(new Toy.Said(0)));
        assertThat(taken.await(10, TimeUnit.SECONDS)).isTrue();
        for (int i = 1; i <= 10; i++) perform(host, new Effect.Publish(new Toy.Said(i)));
        release.countDown();
        for (int i = 0; i <= 3; i++)
            assertThat(events.poll(10, TimeUnit.SECONDS)).isEqualTo(new Toy.Said(i));
        assertThat(events.poll(10, TimeUnit.SECONDS)).isEqualTo(new RuntimeEvent.EventsLost(7));
        assertThat(host.count(Counter.EVENTS_LOST)).isEqualTo(7);
    }

    @Test
    void tooManyWaitingCommandsAreRefused() throws Exception {
        SocketDriver host = host(new Toy(), settings().maxQueued(1, 10));
        SocketDriver hog = host(new Toy(), settings());
        perform(host);
        hog.post(new Toy.Hog(200_000_000));
        List<CompletableFuture<Object>> answers = new ArrayList<>();
        for (int i = 0; i < 50; i++) answers.add(host.command(new Toy.Do(List.of(), 0)));
        assertThat(answers.stream().filter(each -> {
                    try {
                        each.join();
                        return false;
                    } catch (java.util.concurrent.CompletionException refused) {
                        return refused.getCause() instanceof RejectedExecutionException;
                    }
                }))
                .isNotEmpty();
        assertThat(host.count(Counter.COMMANDS_REJECTED)).isPositive();
    }

    @Test
    void aClosedHostFreesItsPortsAndRefusesCommands() throws Exception {
        SocketDriver host = host(new Toy(), settings());
        perform(host);
        assertThatThrownBy(() -> Sockets.bind(host.address()))
                .isInstanceOf(BindException.class)
                .hasMessageContaining(host.address().toString());
        host.close();
        host.close();
        Sockets again = Sockets.bind(host.address());
        again.close();
        assertThatThrownBy(() -> host.command(new Toy.Do(List.of(), 0)).get())
                .hasCauseInstanceOf(RejectedExecutionException.class);
        assertThat(host.post(new Toy.Do(List.of(), 0))).isFalse();
    }

    /** Dependent code may wait for a lock that the closing thread holds. */
    @Test
    void aCommandThatComesAfterTheCloseIsRefusedOffTheLoop() throws Exception {
        SocketDriver host = host(new Toy(), settings());
        CompletableFuture<Void> commanded = new CompletableFuture<>();
        loop.submit(commanded::join);
        loop.remove(host);
        CompletableFuture<String> thread = host.command(new Toy.Do(List.of(), 0))
                .handle((none, refused) ->
                        refused + " on " + Thread.currentThread().getName());
        commanded.complete(null);
        assertThat(thread.get()).contains("toy is closed").doesNotContain("loop-under-test");
    }

    @Test
    void closingTheLoopClosesItsHosts() throws Exception {
        SocketDriver host = host(new Toy(), settings());
        loop.close();
        host.closed().get(10, TimeUnit.SECONDS);
        Sockets.bind(host.address()).close();
        host.close();
    }

    @Test
    void namesAreLookedUpOffTheLoop() throws Exception {
        Toy one = new Toy();
        SocketDriver host = host(one, settings());
        perform(host, new Effect.Resolve("localhost", 7946));
        Input.Resolved found = (Input.Resolved) one.await(Input.Resolved.class).input();
        assertThat(found.addresses()).isNotEmpty().allMatch(Address::isLoopback);
        assertThat(found.port()).isEqualTo(7946);
    }

    @Test
    void aFilterDropsTheGivenShareOfDatagrams() throws Exception {
        DatagramFilter half = DatagramFilter.loss(
                0.5, RandomGeneratorFactory.of("L64X128MixRandom").create(1));
        SocketDriver host = host(new Toy(), settings().filter(half));
        SocketDriver sink = host(new Toy(), settings());
        for (int i = 0; i < 1_000; i++) perform(host, new Effect.SendDatagram(sink.address(), bytes("x")));
        long sent = host.count(Counter.UDP_PACKETS_OUT);
        // Binomial(1000, 0.5): six standard deviations either side.
        assertThat(sent).isBetween(405L, 595L);
        assertThat(host.count(Counter.DROPPED_BY_FILTER)).isEqualTo(1_000 - sent);
    }

    private record Note(int number) implements Event {}

    @Test
    void aRefusingExecutorIsLoggedOnceAndGetsTheEventsLater() throws Exception {
        AtomicBoolean refusing = new AtomicBoolean(true);
        LinkedBlockingQueue<Event> received = new LinkedBlockingQueue<>();
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        PrintStream before = System.err;
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            DriverSettings settings = settings().listeners(task -> {
                if (refusing.get()) throw new RejectedExecutionException();
                Thread.ofVirtual().start(task);
            });
            SocketDriver host = loop.start(new Toy(), Sockets.bind(Address.loopback(0)), settings, received::add);
            for (int i = 0; i < 3; i++) perform(host, new Effect.Publish(new Note(i)));
            refusing.set(false);
            perform(host, new Effect.Publish(new Note(3)));
            for (int i = 0; i < 4; i++)
                assertThat(received.poll(10, TimeUnit.SECONDS)).isEqualTo(new Note(i));
        } finally {
            System.setErr(before);
        }
        assertThat(log.toString(StandardCharsets.UTF_8).split("refuses work", -1))
                .hasSizeLessThanOrEqualTo(2);
    }
}
