package dev.grapevine.cli.replay;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Records a cluster on real sockets that exercises most features. */
final class RecordedCluster {
    static final byte[] KEY = new byte[32];
    static final byte[] NEW_KEY = new byte[32];

    static {
        for (int i = 0; i < KEY.length; i++) {
            KEY[i] = (byte) (i * 7 + 1);
            NEW_KEY[i] = (byte) (i * 3 + 5);
        }
    }

    private RecordedCluster() {}

    /** Runs joins, small and large rumors, a tag change, key rotation, a crash and a graceful leave. */
    static void run(UnaryOperator<Grapevine.Builder> configure, boolean encrypted, int nodes) {
        Duration timeout = Duration.ofSeconds(30);
        List<Grapevine> cluster = new ArrayList<>();
        try {
            for (int i = 0; i < nodes; i++) {
                Grapevine.Builder builder = configure.apply(
                        Grapevine.builder("node-" + i).cluster("recorded").profile(Profile.LOCAL));
                if (encrypted) builder.encryptionKey(KEY);
                if (i > 0) builder.seeds("localhost:" + cluster.getFirst().port());
                cluster.add(builder.start());
            }
            for (Grapevine node : cluster) node.awaitMembers(nodes, timeout);
            List<CountDownLatch> receipts = new ArrayList<>();
            for (Grapevine node : cluster) {
                var latch = new CountDownLatch(2);
                node.onRumor(Codec.BYTES, rumor -> latch.countDown());
                receipts.add(latch);
            }
            cluster.get(0).gossip(Codec.STRING, "Secret Code: 1234").join();
            cluster.get(1).gossip(Codec.BYTES, new byte[60_000]).join(); // sent over TCP
            for (var latch : receipts) await(latch);
            cluster.get(1).setTags(Map.of("role", "db", "az", "2")).join();
            if (encrypted) {
                for (Grapevine node : cluster) node.keyring().install(NEW_KEY).join();
                for (Grapevine node : cluster) node.keyring().use(NEW_KEY).join();
            }
            cluster.get(2).kill();
            for (int i = 0; i < nodes; i++)
                if (i != 2)
                    cluster.get(i)
                            .awaitMembers(
                                    members -> members.stream()
                                            .anyMatch(member ->
                                                    member.name().equals("node-2") && member.status() == Status.FAILED),
                                    timeout);
            cluster.get(3).close();
            cluster.get(0)
                    .awaitMembers(
                            members -> members.stream()
                                    .anyMatch(
                                            member -> member.name().equals("node-3") && member.status() == Status.LEFT),
                            timeout);
        } finally {
            for (Grapevine node : cluster) node.kill();
        }
    }

    static void run(Path directory, boolean encrypted) {
        run(node -> node.record(directory), encrypted, 5);
    }

    private static void await(CountDownLatch latch) {
        try {
            if (!latch.await(30, TimeUnit.SECONDS)) throw new AssertionError("rumors were not delivered");
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
