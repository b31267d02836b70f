package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Service;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.membership.MembershipEvent.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;

/** A listener that blocks delays no other, and afterwards gets the latest values or learns what it lost. */
class SlowListenerTest {
    private static final Duration BLOCKED = Duration.ofSeconds(30);
    private static final long SMALL_HEAP = 64 << 20; // queues of 4 MiB

    /** Returns an action that blocks the first time it runs. */
    private static Runnable blockOnce(SimulatedCluster cluster) {
        boolean[] blocked = new boolean[1];
        return () -> {
            if (blocked[0]) return;
            blocked[0] = true;
            cluster.runFor(BLOCKED);
        };
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void aMapListenerThatBlocksDuringAJoinDelaysNoSubscriberAndMissesNoKey(SimulatedCluster cluster) {
        LwwMap<String> map = cluster.node(0).state().lwwMap("m", Codec.STRING);
        for (int i = 0; i < 20_000; i++) map.put("k" + i, "v").join();
        Map<String, String> cache = new HashMap<>();
        List<String> heard = new ArrayList<>();
        Runnable block = blockOnce(cluster);
        Grapevine joiner = cluster.add();
        joiner.state().lwwMap("m", Codec.STRING).onChange(change -> {
            block.run();
            cache.put(change.key(), change.value());
        });
        joiner.topic("t", Codec.STRING).onMessage(message -> heard.add(message.value()));
        joiner.initialSync(BLOCKED).join();

        for (int i = 0; i < 10; i++)
            cluster.node(0)
                    .topic("t", Codec.STRING)
                    .publish("m" + i)
                    .join()
                    .deliveredToAll()
                    .join();

        assertThat(heard).hasSize(10);
        assertThat(cache).isEmpty();
        cluster.runFor(BLOCKED);
        assertThat(cache).hasSize(20_000);
    }

    @GrapevineTest(nodes = 1, seeds = 3)
    @Tag("slow")
    void listenersThatFallBehindGetTheLatestValueOfEachKey(SimulatedCluster cluster) {
        var state = cluster.node(0).state();
        Map<String, String> cache = new HashMap<>();
        List<String> elements = new ArrayList<>();
        List<Long> counts = new ArrayList<>();
        int[] calls = new int[1];
        Runnable blockMap = blockOnce(cluster);
        Runnable blockSet = blockOnce(cluster);
        Runnable blockCounter = blockOnce(cluster);
        state.lwwMap("m", Codec.STRING).onChange(change -> {
            blockMap.run();
            calls[0]++;
            cache.compute(change.key(), (key, before) -> change.value());
        });
        state.set("s", Codec.STRING).onChange(change -> {
            blockSet.run();
            if (change.present()) elements.add(change.element());
            else assertThat(elements.remove(change.element())).isTrue();
        });
        state.counter("c").onChange(value -> {
            blockCounter.run();
            counts.add(value);
        });

        for (int i = 0; i < 4_000; i++) {
            String key = "k" + cluster.random().nextInt(50);
            boolean remove = cluster.random().nextInt(3) == 0;
            (remove
                            ? state.lwwMap("m", Codec.STRING).remove(key)
                            : state.lwwMap("m", Codec.STRING).put(key, "v" + i))
                    .join();
            (remove
                            ? state.set("s", Codec.STRING).remove(key)
                            : state.set("s", Codec.STRING).add(key))
                    .join();
            state.counter("c").add(1).join();
        }
        cluster.runFor(BLOCKED.multipliedBy(2));

        assertThat(cache.keySet()).isEqualTo(state.lwwMap("m", Codec.STRING).keys());
        cache.forEach((key, value) ->
                assertThat(state.lwwMap("m", Codec.STRING).get(key)).contains(value));
        assertThat(calls[0]).isLessThanOrEqualTo(1 + 1_024 + 50);
        assertThat(elements)
                .containsExactlyInAnyOrderElementsOf(
                        state.set("s", Codec.STRING).elements());
        assertThat(counts).last().isEqualTo(4_000L);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aSubscriberGetsEachMessageOrALossEvent(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(SMALL_HEAP));
        Topic<String> topic = cluster.node(0).topic("t", Codec.STRING);
        List<Long> slow = new ArrayList<>();
        List<Long> quick = new ArrayList<>();
        List<Long> lost = new ArrayList<>();
        Runnable block = blockOnce(cluster);
        topic.onMessage(message -> {
            block.run();
            slow.add(message.sequence());
        });
        topic.onMessage(message -> quick.add(message.sequence()));
        topic.onLost(loss -> {
            var range = (Topic.Loss.Range) loss;
            LongStream.rangeClosed(range.first(), range.last()).forEach(lost::add);
        });

        for (int i = 0; i < 100; i++) topic.publish("x".repeat(100_000)).join();
        cluster.runFor(Duration.ofSeconds(1));

        List<Long> all = LongStream.rangeClosed(1, 100).boxed().toList();
        assertThat(quick).isEqualTo(all);
        assertThat(lost).as("reported while the subscriber still blocks").isNotEmpty();
        assertThat(cluster.node(0).metrics()).containsEntry("events_lost", (long) lost.size());
        cluster.runFor(BLOCKED);
        slow.addAll(lost);
        assertThat(slow).isEqualTo(all);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aRumorListenerLearnsHowManyItLost(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(SMALL_HEAP));
        long[] heardAndLost = new long[2];
        Runnable block = blockOnce(cluster);
        cluster.node(0)
                .onRumor(
                        Codec.BYTES,
                        rumor -> {
                            block.run();
                            heardAndLost[0]++;
                        },
                        count -> heardAndLost[1] += count);

        for (int i = 0; i < 8; i++) {
            cluster.node(0).gossip(Codec.BYTES, new byte[1 << 20]).join();
            cluster.runFor(Duration.ofSeconds(3));
        }
        cluster.runFor(BLOCKED);

        assertThat(heardAndLost).containsExactly(5, 3);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void blockedServiceAndMemberListenersDelayNeitherOthersNorLookups(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        List<String> services = new ArrayList<>();
        List<Kind> changes = new ArrayList<>();
        node.services().onChange(name -> cluster.runFor(Duration.ofMinutes(10)));
        node.onMember(change -> cluster.runFor(Duration.ofMinutes(10)));
        node.services().onChange(services::add);
        node.onMember(change -> changes.add(change.kind()));

        cluster.crash(2);
        cluster.node(1).services().register(Service.named("web"));
        cluster.node(1).services().register(Service.named("db"));
        cluster.runFor(BLOCKED);

        assertThat(services).contains("web", "db");
        assertThat(node.services().names()).containsExactly("db", "web");
        assertThat(changes).contains(Kind.FAILED);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void closingASubscriptionDiscardsItsQueue(SimulatedCluster cluster) {
        List<String> heard = new ArrayList<>();
        Subscription subscription = cluster.node(0).onRumor(Codec.STRING, rumor -> {
            cluster.runFor(Duration.ofSeconds(1));
            heard.add(rumor.value());
        });
        cluster.node(0).gossip(Codec.STRING, "running").join();
        cluster.node(0).gossip(Codec.STRING, "queued").join();

        subscription.close();
        cluster.runFor(Duration.ofSeconds(5));

        assertThat(heard).containsExactly("running");
    }
}
