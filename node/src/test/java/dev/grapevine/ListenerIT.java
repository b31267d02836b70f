package dev.grapevine;

import static dev.grapevine.Clusters.TIMEOUT;
import static dev.grapevine.Clusters.local;
import static dev.grapevine.Clusters.next;
import static dev.grapevine.Clusters.rumors;
import static dev.grapevine.Clusters.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Listeners that block, throw or call back into the node affect neither the node nor other listeners. */
@Timeout(60)
class ListenerIT {
    @Test
    void aSubscriberThatThrowsGetsTheRestOfItsBatch() throws Exception {
        try (Grapevine a = local("a").start()) {
            CountDownLatch received = new CountDownLatch(1_000);
            Topic<String> topic = a.topic("t", Codec.STRING);
            topic.onMessage(message -> {
                received.countDown();
                if (message.sequence() == 500) throw new IllegalStateException("expected by this test");
            });
            for (int i = 0; i < 1_000; i++) topic.publish("m");
            assertThat(received.await(20, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void aBlockedSubscriberDelaysNoServiceListener() throws Exception {
        try (Grapevine a = local("a").start()) {
            CompletableFuture<Void> slow = new CompletableFuture<>();
            CompletableFuture<String> changed = new CompletableFuture<>();
            a.services().onChange(changed::complete);
            a.topic("t", Codec.STRING).onMessage(message -> slow.join());
            for (int i = 0; i < 17_000; i++)
                a.topic("t", Codec.STRING).publish("").join();
            a.services().register(Service.named("web")).join();
            assertThat(changed.get(20, TimeUnit.SECONDS)).isEqualTo("web");
            slow.complete(null);
        }
    }

    @Test
    void aBusyListenerExecutorHidesNoService() {
        CompletableFuture<Void> busy = new CompletableFuture<>();
        try (ExecutorService onlyThread = Executors.newSingleThreadExecutor();
                Grapevine a = local("a").executor(onlyThread).start();
                Grapevine b = local("b").seeds(seed(a)).start()) {
            onlyThread.execute(busy::join);
            try {
                assertThat(a.services().find("web")).isEmpty();
                b.services().register(Service.named("web"));
                await().until(() -> a.services().find("web").size() == 1);
            } finally {
                busy.complete(null);
            }
        }
    }

    @Test
    void aSetupCallbackFindsTheServicesThatArriveDuringIt() {
        try (Grapevine a = local("a").start()) {
            a.services().register(Service.named("db")).join();
            local("b")
                    .seeds(seed(a))
                    .start(b -> {
                        b.services().register(Service.named("web"));
                        b.initialSync().join();
                        await().until(() -> b.services().find("db").size() == 1);
                    })
                    .close();
        }
    }

    @Test
    void aCounterListenerOfTheSetupCallbackHearsOfWhatArrivedBeforeIt() throws Exception {
        BlockingQueue<Long> heard = new LinkedBlockingQueue<>();
        try (Grapevine a = local("a").start()) {
            a.state().counter("visits").add(5).join();
            try (Grapevine b = local("b").seeds(seed(a)).start(node -> {
                node.initialSync().join();
                node.state().counter("visits").onChange(heard::add);
            })) {
                assertThat(b.state().counter("visits").value()).isEqualTo(5);
                assertThat(heard.poll(10, TimeUnit.SECONDS)).isEqualTo(5);
            }
        }
    }

    @Test
    void aSetupCallbackMayWaitForMembers() {
        try (Grapevine a = local("a").start();
                Grapevine b = local("b").seeds(seed(a)).start(node -> node.awaitMembers(2, Duration.ofSeconds(10)))) {
            assertThat(b.liveMembers()).isEqualTo(2);
        }
    }

    /** Throws a checked exception without declaring it, as Kotlin code does. */
    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void throwUndeclared(Throwable error) throws E {
        throw (E) error;
    }

    @Test
    void aSetupCallbackThatThrowsACheckedExceptionStopsItsNode() {
        CompletableFuture<Grapevine> started = new CompletableFuture<>();
        CompletableFuture<Boolean> disconnected = new CompletableFuture<>();
        SeedProvider registry = new SeedProvider() {
            @Override
            public List<String> seeds(Context node) {
                return List.of();
            }

            @Override
            public void disconnect() {
                disconnected.complete(true);
            }
        };
        ParseException error = new ParseException("no date", 0);

        assertThatThrownBy(() -> local("a").seedProvider(registry).start(node -> {
                    started.complete(node);
                    throwUndeclared(error);
                }))
                .isSameAs(error);

        try (Grapevine a = started.join()) {
            assertThat(a.isClosed()).isTrue();
            assertThat(disconnected).isDone();
        }
    }

    @Test
    void anErrorInOneListenerStopsNoOther() throws Exception {
        try (Grapevine a = local("a").start()) {
            AssertionError same = new AssertionError("a bug in two listeners");
            for (int i = 0; i < 2; i++)
                a.onRumor(Codec.BYTES, rumor -> {
                    throw same; // as the JVM does with preallocated exceptions
                });
            BlockingQueue<String> received = rumors(a);
            a.gossip(Codec.STRING, "one").join();
            a.gossip(Codec.STRING, "two").join();
            assertThat(next(received)).isEqualTo("one");
            assertThat(next(received)).isEqualTo("two");
        }
    }

    @Test
    void aListenerMayWaitForAQuery() throws Exception {
        try (Grapevine a = local("a").start();
                Grapevine b = local("b").seeds(seed(a)).start()) {
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT);
            a.query("who", Codec.STRING, Codec.STRING).onRequest(request -> request.respond("here"));
            BlockingQueue<Integer> responseCounts = new LinkedBlockingQueue<>();
            b.onRumor(
                    Codec.BYTES,
                    rumor -> responseCounts.add(b.query("who", Codec.STRING, Codec.STRING)
                            .send("")
                            .join()
                            .responses()
                            .size()));
            b.gossip(Codec.STRING, "go");
            assertThat(responseCounts.poll(20, TimeUnit.SECONDS)).isEqualTo(1);
        }
    }

    @Test
    void aQueryEndsWhenItsNodeIsClosedOrKilled() {
        for (boolean graceful : new boolean[] {true, false}) {
            Grapevine a = local("a").start();
            a.query("slow", Codec.STRING, Codec.STRING)
                    .onRequest(request -> {}); // without a response, the query runs until its timeout
            CompletableFuture<Query.Result<String>> result = a.query("slow", Codec.STRING, Codec.STRING)
                    .timeout(Duration.ofMinutes(30))
                    .send("");
            if (graceful) a.close();
            else a.kill();
            assertThatThrownBy(() -> result.get(10, TimeUnit.SECONDS)).hasCauseInstanceOf(RejectedException.class);
        }
    }

    @Test
    void aDirectExecutorDoesNotBlockTheEventLoop() throws Exception {
        BlockingQueue<Integer> known = new LinkedBlockingQueue<>();
        try (Grapevine a = local("a").executor(Runnable::run).start()) {
            a.onRumor(Codec.BYTES, rumor -> known.add(a.members().size()));
            a.gossip(Codec.STRING, "x");
            assertThat(known.poll(10, TimeUnit.SECONDS)).isEqualTo(1);
        }
    }

    /** Enough requests to catch any fast path that would move a short handler onto the event loop. */
    @Test
    void applicationCodeNeverRunsOnTheEventLoop() throws Exception {
        Set<String> threads = ConcurrentHashMap.newKeySet();
        Runnable recordThread = () -> threads.add(Thread.currentThread().getName());
        try (Grapevine a = local("a").executor(Runnable::run).start();
                Grapevine b = local("b").seeds(seed(a)).start()) {
            a.rpc().method("echo", Codec.STRING, Codec.STRING).onRequest(request -> {
                recordThread.run();
                request.respond("");
            });
            a.topic("t", Codec.STRING).onMessage(message -> recordThread.run());
            a.state().lwwMap("m", Codec.STRING).onChange(change -> recordThread.run());
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT);

            for (int i = 0; i < 1_000; i++) {
                b.rpc()
                        .method("echo", Codec.STRING, Codec.STRING)
                        .request("a", "", TIMEOUT)
                        .thenRun(recordThread)
                        .get();
                a.topic("t", Codec.STRING).publish("").thenRun(recordThread).get();
                a.state()
                        .lwwMap("m", Codec.STRING)
                        .put("k", "v" + i)
                        .thenRun(recordThread)
                        .get();
            }
        }

        assertThat(threads).isNotEmpty().noneMatch(name -> name.startsWith("grapevine-loop"));
    }
}
