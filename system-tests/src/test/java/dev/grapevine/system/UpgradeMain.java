package dev.grapevine.system;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.ReplicatedState;
import dev.grapevine.RingOptions;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.compatibility.Releases;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Lease;
import dev.grapevine.core.Guarantee;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;

/** A member of {@link UpgradeIT}. It writes, publishes and locks as fast as it can. Arguments: its data directory, its address, the seeds. */
public final class UpgradeMain {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private UpgradeMain() {}

    /** Files beside the data directory tell it to stop writing, and to leave. */
    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        String name = directory.getFileName().toString();
        try (Grapevine node = Grapevine.builder(name)
                .bind(args[1])
                .seeds(args[2])
                .cluster(Releases.CLUSTER)
                .encryptionKey(Releases.key())
                .dataDirectory(directory)
                .topicBufferBytes(256 << 20) // every newcomer must get all messages
                .start(UpgradeMain::beforeJoin)) {
            node.initialSync(TIMEOUT).join();
            System.out.println("sample " + sample(node.state()));
            Coordination group = Coordination.open(node, "locks", RingOptions.exclusive(UpgradeIT.MEMBERS));
            for (int round = 1; !Files.deleteIfExists(directory.resolveSibling(name + ".leave")); round++) {
                if (Files.exists(directory.resolveSibling("stop-writes"))) report(node);
                else work(node, group, round);
            }
            System.out.println("metrics " + node.metrics());
        }
    }

    /** Returns a value of each type from the frozen data directory, on which the first node has started. */
    private static List<Object> sample(ReplicatedState state) {
        return List.of(
                state.lwwMap("map", Codec.STRING).get("kept").orElse("nothing"),
                state.lwwMap("map", Codec.STRING).get("removed").orElse("nothing"),
                new TreeSet<>(state.set("set", Codec.STRING).elements()),
                state.counter("counter").value(),
                new TreeSet<>(
                        state.multiValueMap("siblings", Codec.STRING).get("key").values()));
    }

    private static LwwMap<String> map(Grapevine node) {
        return node.state().lwwMap("written", Codec.STRING);
    }

    private static Topic<String> topic(Grapevine node) {
        // Longer than the test: a newcomer may skip what expires while it catches up.
        return node.topic(
                "events",
                Codec.STRING,
                TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO).withRetention(Duration.ofHours(1)));
    }

    private static void beforeJoin(Grapevine node) {
        System.out.println(
                "recovered " + String.join(" ", new TreeSet<>(map(node).keys())));
        topic(node).onLost(loss -> System.out.println("lost " + loss));
        topic(node).onMessage(message -> System.out.println("received " + message.value()));
    }

    private static void work(Grapevine node, Coordination group, int round) {
        String id = ProcessHandle.current().pid() + "-" + round;
        String lock = "lock-" + round % 8;
        try (Lease lease = group.lock(lock).acquire(TIMEOUT).join()) {
            long from = System.nanoTime(); // one clock for all processes of a host
            map(node).put(id, id).join();
            node.state().counter("writes").add(1).join();
            node.state().flush().join();
            System.out.println("wrote " + id);
            long to = System.nanoTime();
            if (lease.isHeld()) System.out.println("held " + lock + " " + from + " " + to + " " + lease.fencingToken());
        }
        topic(node).publish(id).join();
    }

    private static void report(Grapevine node) throws InterruptedException {
        System.out.println("state " + node.state().counter("writes").value() + " "
                + node.state().status().digest() + " "
                + String.join(" ", new TreeSet<>(map(node).keys())));
        Thread.sleep(500); // paces the reports
    }
}
