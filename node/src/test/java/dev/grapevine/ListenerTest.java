package dev.grapevine;

import static dev.grapevine.Clusters.SOON;
import static dev.grapevine.Clusters.local;
import static dev.grapevine.Clusters.next;
import static dev.grapevine.Clusters.rumors;
import static dev.grapevine.Clusters.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Whatever a listener does, its node and the other listeners continue, and all its calls complete. */
@Timeout(60)
class ListenerTest {
    @Test
    void servicesAreReadAgainAfterASlowListenerHasCostEvents() throws Exception {
        try (Grapevine a = local("a").start()) {
            CompletableFuture<Void> slow = new CompletableFuture<>();
            CompletableFuture<String> changed = new CompletableFuture<>();
            a.services().listen(changed::complete);
            a.topic("t").subscribe(message -> slow.join());
            for (int i = 0; i < 17_000; i++) a.topic("t").publish("").join();
            a.services().register(Service.named("web")).join();
            slow.complete(null);
            assertThat(changed.get(20, TimeUnit.SECONDS)).isEqualTo("web");
        }
    }

    @Test
    void anErrorInOneListenerStopsNoOther() throws Exception {
        try (Grapevine a = local("a").start()) {
            AssertionError same = new AssertionError("a bug in two listeners");
            for (int i = 0; i < 2; i++)
                a.onRumor(rumor -> {
                    throw same; // as the JVM does with exceptions that are thrown often
                });
            BlockingQueue<String> received = rumors(a);
            a.gossip("one").join();
            a.gossip("two").join();
            assertThat(next(received)).isEqualTo("one");
            assertThat(next(received)).isEqualTo("two");
        }
    }

    @Test
    void aListenerMayWaitForAQuery() throws Exception {
        try (Grapevine a = local("a").start();
                Grapevine b = local("b").seeds(seed(a)).start()) {
            a.awaitMembers(2, SOON);
            b.awaitMembers(2, SOON);
            a.onQuery(question -> question.respond("here"));
            BlockingQueue<Integer> answers = new LinkedBlockingQueue<>();
            b.onRumor(rumor ->
                    answers.add(b.query("who").send().join().responses().size()));
            b.gossip("go");
            assertThat(answers.poll(20, TimeUnit.SECONDS)).isEqualTo(1);
        }
    }

    @Test
    void aQueryEndsWhenItsNodeIsClosedOrKilled() {
        for (boolean orderly : new boolean[] {true, false}) {
            Grapevine a = local("a").start();
            a.onQuery(question -> {}); // without an answer the query runs until its timeout
            CompletableFuture<Query.Result> asked =
                    a.query("slow").timeout(Duration.ofMinutes(30)).send();
            if (orderly) a.close();
            else a.kill();
            assertThatThrownBy(() -> asked.get(10, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(RejectedExecutionException.class);
        }
    }

    @Test
    void anExecutorOnTheNodesOwnThreadIsNotUsed() throws Exception {
        BlockingQueue<Integer> known = new LinkedBlockingQueue<>();
        try (Grapevine a = local("a").executor(Runnable::run).start()) {
            a.onRumor(rumor -> known.add(a.members().size()));
            a.gossip("x");
            assertThat(known.poll(10, TimeUnit.SECONDS)).isEqualTo(1);
        }
    }
}
